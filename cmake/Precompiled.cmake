# Precompiles the common library headers in four variants: for hot floors, cold floors, the tests
# and the command line. No project header is precompiled, so changing one rebuilds only the files
# that include it. `add_floor` and `add_isochron_test` use these variants. A precompiled header can
# hide a missing include, so tests/house_rules/includes.py checks for those.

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

# Test code is not optimised, which halves its compile time. The code under test keeps its flags.
# The thread sanitizer is the exception. Unoptimised code exports its own std::string functions and
# gRPC calls these, so tests/tsan.supp could no longer tell gRPC's accesses from ours.
if(NOT ISOCHRON_SANITIZE STREQUAL "thread")
  set(ISOCHRON_TEST_OPTIONS -O0 $<$<CONFIG:Release>:-g0>)
endif()

# All that a tool needs before it can parse a source: the precompiled and the protobuf headers.
add_custom_target(generated_headers)

function(add_precompiled target)
  cmake_parse_arguments(PRECOMPILED "EXCEPTIONS" "" "HEADERS;LINK" ${ARGN})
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

  # A dependency on a custom target delays compilation; a dependency on a library does not.
  add_custom_target(${target}_ready)
  add_dependencies(${target}_ready ${target})
  add_dependencies(generated_headers ${target}_ready)
endfunction()

file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/precompiled.cc "")
add_precompiled(isochron_precompiled HEADERS ${ISOCHRON_PRECOMPILED})
set(ISOCHRON_COLD_PRECOMPILED isochron_precompiled)
if(ISOCHRON_COLD_OPTIONS)
  set(ISOCHRON_COLD_PRECOMPILED isochron_cold_precompiled)
  add_precompiled(isochron_cold_precompiled HEADERS ${ISOCHRON_PRECOMPILED} <nlohmann/json.hpp>)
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
