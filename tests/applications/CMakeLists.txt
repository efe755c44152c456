if(NOT ISOCHRON_SANITIZE)
  add_node_test(applications.python applications_test.py Python)
  add_node_test(applications.ruby applications_test.py Ruby)
  add_node_test(applications.dump dump_test.py)
  add_node_test(applications.long_scans long_scans_test.py)
  add_node_test(applications.tpch tpch_test.py)
  add_node_test(applications.comparison comparison_test.py)
  add_node_test(applications.sessions sessions_test.py)
  add_node_test(applications.read_committed no_retries_test.py ReadCommitted)
  add_node_test(applications.pgbench no_retries_test.py Pgbench)
  add_node_test(applications.gitea four_users_test.py Gitea)
  add_node_test(applications.powerdns four_users_test.py PowerDns)
  set_property(TEST applications.pgbench applications.gitea applications.powerdns
               APPEND PROPERTY LABELS long)
  foreach(program Sqitch MediaWiki Exporter)
    string(TOLOWER applications.${program} name)
    add_node_test(${name} programs_test.py ${program})
    set_property(TEST ${name} APPEND PROPERTY LABELS long)
  endforeach()
  # These tests install their libraries from the npm registry.
  add_node_test(applications.examples examples_test.py)
  add_node_test(applications.node_js applications_test.py NodeJs)
  # A commit that is stalled beyond its schema lease fails with 40001.
  set_tests_properties(applications.python applications.ruby applications.node_js
                       PROPERTIES RUN_SERIAL TRUE)
  set_property(TEST applications.node_js applications.examples applications.ruby
                    applications.long_scans APPEND PROPERTY LABELS long)
endif()
