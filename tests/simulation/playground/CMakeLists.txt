add_isochron_test(playground_test SOURCES playground_test.cc LINK simulation_playground
                  LABELS simulation LONG "ManySeeds")
