add_node_test(releases releases_test.py)
# Each release adds an archive, which takes minutes on a slow machine.
set_tests_properties(releases PROPERTIES TIMEOUT 1200)
add_node_test(releases.levels levels_test.py ${PROJECT_VERSION})
add_node_test(releases.stored_keys stored_keys_test.py)
add_node_test(releases.former_results former_results_test.py)
if(NOT ISOCHRON_SANITIZE)
  # The first run of each builds its release, which takes up to half an hour on two cores.
  foreach(release 0.1.0 0.2.0 0.3.0)
    set(name releases.upgrade_from_${release})
    add_node_test(${name} upgrade_test.py ${CMAKE_BINARY_DIR}/previous_release ${release})
    set_tests_properties(${name} PROPERTIES LABELS "releases;long" TIMEOUT 5400 RUN_SERIAL ON)
  endforeach()
endif()
