# These test the scripts, so one build is enough.
if(ISOCHRON_SANITIZE OR NOT CMAKE_BUILD_TYPE STREQUAL "Release")
  return()
endif()
set(python ${Python3_EXECUTABLE} -B)
add_test(NAME systems.decisions COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/decisions_test.py)
add_test(NAME systems.debian_13 COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/debian_13_test.py)
add_test(NAME systems.setup COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/setup_test.py)
add_test(NAME systems.build COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/build_test.py)
set_tests_properties(systems.decisions systems.setup systems.build
                     PROPERTIES LABELS systems TIMEOUT 600 SKIP_RETURN_CODE 77)
set_tests_properties(systems.debian_13 PROPERTIES LABELS "systems;long" TIMEOUT 3600
                                                  SKIP_RETURN_CODE 77 RUN_SERIAL TRUE)

# The cross build has a root of its own, which cannot be made from inside another.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" OR DEFINED ENV{ISOCHRON_IN_ROOT})
  return()
endif()
set(long LABELS "systems\;long" TIMEOUT 3600 RUN_SERIAL TRUE)
add_test(NAME systems.arm64.build COMMAND ${CMAKE_SOURCE_DIR}/scripts/package --arch arm64
                                          --output ${CMAKE_CURRENT_BINARY_DIR}/arm64)
set_tests_properties(systems.arm64.build PROPERTIES ${long} FIXTURES_SETUP arm64)
add_test(NAME systems.arm64.packages
         COMMAND ${CMAKE_SOURCE_DIR}/scripts/run --arch arm64 python3 -B
                 ${CMAKE_SOURCE_DIR}/tests/cli/package_test.py
                 ${CMAKE_SOURCE_DIR}/build/arm64/bench/isochron)
set_tests_properties(systems.arm64.packages PROPERTIES ${long} FIXTURES_REQUIRED arm64)
foreach(part RANGE 1 2)
  add_test(NAME systems.arm64.seeds.${part}
           COMMAND ${python} ${CMAKE_SOURCE_DIR}/tests/same_in_every_build.py
                   $<TARGET_FILE:isochron> ${CMAKE_CURRENT_SOURCE_DIR}/isochron_on_arm64 ${part}/2)
  set_tests_properties(systems.arm64.seeds.${part} PROPERTIES ${long} FIXTURES_REQUIRED arm64)
endforeach()
