foreach(suite Manual Objects Team Background Levels Troubles Large)
  string(TOLOWER ${suite} name)
  add_node_test(standby.${name} standby_test.py ${suite})
endforeach()
set_tests_properties(standby.background standby.levels standby.troubles standby.large
                     PROPERTIES LABELS "sql/standby;long")
