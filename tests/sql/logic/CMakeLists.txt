# The files run on Isochron in tests/sql/session. This test uses no code of ours.
if(NOT ISOCHRON_SANITIZE)
  add_test(NAME sql.logic_on_postgresql COMMAND /usr/bin/python3 -B
                                                ${CMAKE_CURRENT_SOURCE_DIR}/postgresql_test.py)
  set_tests_properties(sql.logic_on_postgresql PROPERTIES LABELS sql/logic TIMEOUT 600
                                                          SKIP_RETURN_CODE 77)
endif()
