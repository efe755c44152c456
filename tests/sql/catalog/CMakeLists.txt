add_isochron_test(
  sql_catalog_test
  SOURCES catalog_test.cc object_set_test.cc record_level_test.cc
  LINK sql_catalog)
