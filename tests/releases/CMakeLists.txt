add_node_test(releases releases_test.py)
add_node_test(releases.levels levels_test.py ${PROJECT_VERSION})
if(NOT ISOCHRON_SANITIZE)
  # The first run builds the previous release, which takes up to half an hour on two cores.
  add_node_test(releases.upgrade upgrade_test.py ${CMAKE_BINARY_DIR}/previous_release)
  set_tests_properties(releases.upgrade PROPERTIES LABELS "releases;long" TIMEOUT 5400
                                                   RUN_SERIAL ON)
endif()
