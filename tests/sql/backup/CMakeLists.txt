add_isochron_test(sql_backup_test SOURCES files_test.cc LINK sql_backup)

foreach(suite Manual Objects Shared Places Bucket Large)
  string(TOLOWER ${suite} name)
  add_node_test(backup.${name} backup_test.py ${suite})
endforeach()
set_tests_properties(backup.large PROPERTIES LABELS "sql/backup;long")
add_node_test(backup.rights rights_test.py)
add_node_test(backup.stores stores_test.py Stores)
