# These test the scripts, so one build is enough.
if(ISOCHRON_SANITIZE OR NOT CMAKE_BUILD_TYPE STREQUAL "Release")
  return()
endif()
set(python ${Python3_EXECUTABLE} -B)
add_test(NAME systems.decisions COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/decisions_test.py)
add_test(NAME systems.debian_13 COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/debian_13_test.py)
set_tests_properties(systems.decisions PROPERTIES LABELS systems TIMEOUT 600 SKIP_RETURN_CODE 77)
set_tests_properties(systems.debian_13 PROPERTIES LABELS "systems;long" TIMEOUT 3600
                                                  SKIP_RETURN_CODE 77 RUN_SERIAL TRUE)
