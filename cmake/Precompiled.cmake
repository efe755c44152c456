# What nearly every file includes of the libraries is parsed three times per build, for the floors, the tests and the
# commands, and not once per file. No header of ours is in it: a change of one rebuilds what includes it, no more.
# `add_floor` and `add_isochron_test` use it; each header of ours still compiles alone (house_rules.headers).

# Not CMake's default, in which ccache does not see that this is a path.
set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -include-pch <PCH_FILE>)

set(ISOCHRON_PRECOMPILED
    <algorithm> <atomic> <charconv> <chrono> <coroutine> <cstdint> <deque> <functional> <map> <memory> <optional>
    <random> <set> <span> <sstream> <string> <utility> <variant> <vector> <absl/functional/any_invocable.h>
    <absl/status/status.h> <absl/status/statusor.h> <absl/strings/str_cat.h> <absl/strings/str_format.h>
    <absl/strings/str_join.h> <boost/intrusive/list.hpp> <google/protobuf/extension_set.h>
    <google/protobuf/generated_message_reflection.h> <google/protobuf/generated_message_util.h>
    <google/protobuf/message.h> <google/protobuf/repeated_field.h> <google/protobuf/unknown_field_set.h>
    <leveldb/env.h>)

# Tests are compiled more often than they run, which takes half the time like this. What they test has its own flags.
set(ISOCHRON_TEST_OPTIONS $<$<CONFIG:Release>:-O0> $<$<CONFIG:Release>:-g0>)

function(add_precompiled target)
  cmake_parse_arguments(PRECOMPILED "EXCEPTIONS" "" "HEADERS;LINK" ${ARGN})
  add_library(${target} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/precompiled.cc)
  set_target_properties(${target} PROPERTIES ISOCHRON_EXCEPTIONS ${PRECOMPILED_EXCEPTIONS})
  target_link_libraries(${target} PRIVATE isochron_compile isochron_warnings ${PRECOMPILED_LINK})
  target_precompile_headers(${target} PRIVATE ${PRECOMPILED_HEADERS})
  # ccache brings back what was parsed before a package was installed anew, with the same contents.
  target_compile_options(${target} PRIVATE "SHELL:-Xclang -fno-pch-timestamp" -fpch-instantiate-templates)

  # The bytes of a precompiled header hold paths of the build, so that ccache would share nothing between clones. It
  # takes the hash of what was parsed instead, from a file of this name. An upgraded library is seen by its headers.
  list(TRANSFORM PRECOMPILED_HEADERS PREPEND "#include " OUTPUT_VARIABLE lines)
  list(JOIN lines "\n" text)
  file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/${target}.h "${text}\n")
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -E -P -x c++ ${CMAKE_CURRENT_BINARY_DIR}/${target}.h
                  OUTPUT_VARIABLE parsed COMMAND_ERROR_IS_FATAL ANY)
  string(SHA256 hash "${parsed}")
  file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx.pch.sum ${hash})

  # Compiling waits for a custom target that it depends on, and not for a library.
  add_custom_target(${target}_ready)
  add_dependencies(${target}_ready ${target})
endfunction()

file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/precompiled.cc "")
add_precompiled(isochron_precompiled HEADERS ${ISOCHRON_PRECOMPILED})
if(BUILD_TESTING)
  find_package(GTest REQUIRED)
  add_precompiled(isochron_test_precompiled HEADERS ${ISOCHRON_PRECOMPILED} <gmock/gmock.h> <gtest/gtest.h>
                  LINK GTest::gmock)
  target_compile_options(isochron_test_precompiled PRIVATE ${ISOCHRON_TEST_OPTIONS})
endif()
add_precompiled(isochron_cli_precompiled EXCEPTIONS HEADERS ${ISOCHRON_PRECOMPILED} <CLI/CLI.hpp> LINK CLI11::CLI11)
