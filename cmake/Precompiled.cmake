# Precompiles the common library headers in four variants: for hot floors, cold floors, the tests
# and the command line. `add_floor` and `add_isochron_test` use these variants. A precompiled header
# can hide a missing include, so tests/house_rules/includes.py checks for those.
#
# The first two have a twin, *_frame, which adds the project's headers that the upper floors of SQL
# share. Only the units that read sql/engine/frame/frame.h anyway use it, so a changed header
# rebuilds few units that do not include it. clang-tidy and the check of single sources use the
# plain variant.

# CMake would mark the precompiled headers as the system's, which would hide the warnings in ours.
set(CMAKE_PCH_PROLOGUE "")

# With CMake's default flags, ccache does not recognise <PCH_FILE> as a path.
set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -include-pch <PCH_FILE>)

set(ISOCHRON_PRECOMPILED
    <algorithm> <atomic> <charconv> <chrono> <coroutine> <cstdint> <deque> <functional> <map>
    <memory> <optional> <random> <set> <span> <sstream> <string> <utility> <variant> <vector>
    <absl/functional/any_invocable.h> <absl/status/status.h> <absl/status/statusor.h>
    <absl/strings/str_cat.h> <absl/strings/str_format.h> <absl/strings/str_join.h>
    <boost/intrusive/list.hpp> <google/protobuf/extension_set.h>
    <google/protobuf/generated_message_reflection.h> <google/protobuf/generated_message_util.h>
    <google/protobuf/message.h> <google/protobuf/repeated_field.h>
    <google/protobuf/unknown_field_set.h> <leveldb/env.h> <cmath> <list> <ranges>
    <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h>
    <absl/container/inlined_vector.h> <absl/functional/function_ref.h> <absl/strings/match.h>
    <absl/strings/numbers.h> <absl/strings/str_split.h> <absl/time/time.h> <leveldb/db.h>
    <google/protobuf/generated_enum_reflection.h> <google/protobuf/io/coded_stream.h>)

set(ISOCHRON_FRAME_HEADER sql/engine/frame/frame.h)
set(ISOCHRON_FRAME_PRECOMPILED
    ${ISOCHRON_FRAME_HEADER}
    sql/engine/catalog/rights/privileges.h
    sql/engine/frame/run_statement.h
    txn/gateway/snapshots/range_reader.h)

# An upgrade of the system may rename a library, and gives its files old dates, which Ninja ignores.
# So each change of the packages configures the build again, and that removes the stale objects.
if(EXISTS /var/lib/dpkg/status)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS /var/lib/dpkg/status)
endif()
execute_process(COMMAND python3 -B ${CMAKE_CURRENT_LIST_DIR}/stale_objects.py
                WORKING_DIRECTORY ${CMAKE_BINARY_DIR} COMMAND_ERROR_IS_FATAL ANY)

# Test code is not optimised, which halves its compile time. The code under test keeps its flags.
# The thread sanitizer is the exception. Unoptimised code exports its own std::string functions and
# gRPC calls these, so tests/tsan.supp could no longer tell gRPC's accesses from ours.
if(NOT ISOCHRON_SANITIZE STREQUAL "thread")
  set(ISOCHRON_TEST_OPTIONS -O0 $<$<CONFIG:Release>:-g0>)
endif()

# All that a tool needs before it can parse a source: the precompiled and the protobuf headers.
add_custom_target(generated_headers)
add_custom_target(generated_messages)
add_dependencies(generated_headers generated_messages)

# Adds the twin of a variant. It is built only if a unit needs it.
function(add_frame_twin variant hash)
  set(target ${variant}_frame)
  add_library(${target} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/precompiled.cc)
  target_link_libraries(${target} PRIVATE isochron_compile isochron_warnings)
  list(TRANSFORM ISOCHRON_FRAME_PRECOMPILED REPLACE ".+" "\"\\0\"" OUTPUT_VARIABLE ours)
  target_precompile_headers(${target} PRIVATE ${ARGN} ${ours})
  target_compile_options(${target} PRIVATE $<TARGET_PROPERTY:${variant},COMPILE_OPTIONS>)
  add_dependencies(${target} generated_messages)
  # It names our headers by their full paths, so ccache must not hand it to another clone. The units
  # that use it are still shared: their keys include the contents of all headers in it.
  set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "")
  file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx.pch.sum ${hash})
endfunction()

# Gives one unit the precompiled header of <variant> instead of its floor's, or none for "".
function(use_precompiled unit variant)
  set_property(SOURCE ${unit} PROPERTY SKIP_PRECOMPILE_HEADERS ON)
  if(variant)
    set(header ${CMAKE_BINARY_DIR}/CMakeFiles/${variant}.dir/cmake_pch.hxx.pch)
    set_property(SOURCE ${unit} APPEND PROPERTY COMPILE_OPTIONS -include-pch ${header})
    set_property(SOURCE ${unit} APPEND PROPERTY OBJECT_DEPENDS ${header})
  endif()
endfunction()

# Sets <out> to whether <file> includes <header>, directly or not. It follows only the files in
# <folders>, which is a regular expression.
function(reads_header out file header folders)
  set(waiting ${file})
  while(waiting AND NOT seen_${header})
    list(POP_BACK waiting file)
    file(STRINGS ${file} lines REGEX "^#include \"(${folders})/")
    string(REGEX MATCHALL "\"[^\"]+\"" names "${lines}")
    string(REPLACE "\"" "" names "${names}")
    foreach(name ${names})
      if(NOT seen_${name} AND EXISTS ${CMAKE_SOURCE_DIR}/${name})
        set(seen_${name} TRUE)
        list(APPEND waiting ${CMAKE_SOURCE_DIR}/${name})
      endif()
    endforeach()
  endwhile()
  set(${out} ${seen_${header}} PARENT_SCOPE)
endfunction()

# precompile_frame_where_read(<variant> <unit> ...)
function(precompile_frame_where_read variant)
  get_filename_component(frame ${ISOCHRON_FRAME_HEADER} DIRECTORY)
  list(FIND ISOCHRON_FLOORS ${frame} height)
  if(height EQUAL -1)
    return()
  endif()
  list(SUBLIST ISOCHRON_FLOORS ${height} -1 upper)
  list(JOIN upper "|" upper)
  foreach(unit ${ARGN})
    cmake_path(ABSOLUTE_PATH unit OUTPUT_VARIABLE file)
    reads_header(reads ${file} ${ISOCHRON_FRAME_HEADER} ${upper})
    if(reads)
      use_precompiled(${unit} ${variant}_frame)
    endif()
  endforeach()
endfunction()

function(add_precompiled target)
  cmake_parse_arguments(PRECOMPILED "EXCEPTIONS;FRAME_TWIN" "" "HEADERS;LINK" ${ARGN})
  add_library(${target} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/precompiled.cc)
  set_target_properties(${target} PROPERTIES ISOCHRON_EXCEPTIONS ${PRECOMPILED_EXCEPTIONS})
  target_link_libraries(${target} PRIVATE isochron_compile isochron_warnings ${PRECOMPILED_LINK})
  target_precompile_headers(${target} PRIVATE ${PRECOMPILED_HEADERS})
  # Omit timestamps, so that a cached precompiled header stays valid after a package is reinstalled.
  target_compile_options(
    ${target}
    PRIVATE "SHELL:-Xclang -fno-pch-timestamp" -fpch-instantiate-templates)

  # A precompiled header contains build paths, which would stop clones from sharing ccache entries.
  # ccache therefore reads a hash of the preprocessed headers from a .sum file. Upgrading a library
  # changes that hash.
  list(TRANSFORM PRECOMPILED_HEADERS PREPEND "#include " OUTPUT_VARIABLE lines)
  list(JOIN lines "\n" text)
  file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/${target}.h "${text}\n")
  list(TRANSFORM CMAKE_CXX_COMPILER_TARGET PREPEND --target= OUTPUT_VARIABLE processor)
  execute_process(
    COMMAND ${CMAKE_CXX_COMPILER} ${processor} -std=c++20 -E -P -x c++
            ${CMAKE_CURRENT_BINARY_DIR}/${target}.h
    OUTPUT_VARIABLE parsed COMMAND_ERROR_IS_FATAL ANY)
  string(SHA256 hash "${parsed}")
  file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx.pch.sum ${hash})
  if(PRECOMPILED_FRAME_TWIN)
    add_frame_twin(${target} ${hash} ${PRECOMPILED_HEADERS})
  endif()

  # A dependency on a custom target delays compilation; a dependency on a library does not.
  add_custom_target(${target}_ready)
  add_dependencies(${target}_ready ${target})
  add_dependencies(generated_headers ${target}_ready)
endfunction()

file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/precompiled.cc CONTENT "")
add_precompiled(isochron_precompiled FRAME_TWIN HEADERS ${ISOCHRON_PRECOMPILED})
set(ISOCHRON_COLD_PRECOMPILED isochron_precompiled)
if(ISOCHRON_COLD_OPTIONS)
  set(ISOCHRON_COLD_PRECOMPILED isochron_cold_precompiled)
  add_precompiled(isochron_cold_precompiled FRAME_TWIN
                  HEADERS ${ISOCHRON_PRECOMPILED} <nlohmann/json.hpp>)
  target_compile_options(isochron_cold_precompiled PRIVATE ${ISOCHRON_COLD_OPTIONS})
endif()
if(BUILD_TESTING)
  find_package(GTest REQUIRED)
  add_precompiled(
    isochron_test_precompiled
    HEADERS ${ISOCHRON_PRECOMPILED} <gmock/gmock.h> <gtest/gtest.h>
    LINK GTest::gmock)
  target_compile_options(isochron_test_precompiled PRIVATE ${ISOCHRON_TEST_OPTIONS})
endif()
add_precompiled(
  isochron_cli_precompiled EXCEPTIONS
  HEADERS ${ISOCHRON_PRECOMPILED} <CLI/CLI.hpp> <nlohmann/json.hpp>
  LINK CLI11::CLI11)
target_compile_options(isochron_cli_precompiled PRIVATE ${ISOCHRON_COLD_OPTIONS})
