add_isochron_test(explorer_test SOURCES explorer_test.cc LINK simulation_explorer LABELS simulation
                  TIMEOUT 1800)
