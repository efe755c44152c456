add_floor(
  cli/simulator EXCEPTIONS
  SOURCES explore_flags.cc playground_command.cc shape_flags.cc sim_command.cc story_flags.cc
  FLOORS runtime/real runtime/simulated server/http simulation/explorer simulation/playground
         simulation/protocol cli/common)

# The core's program. The other presets build it too, so that their tests notice if it breaks.
if(ISOCHRON_CORE)
  set(program isochron)
  add_isochron_executable(${program} cli core_main.cc)
else()
  set(program isochron_core)
  add_isochron_executable(${program} cli/simulator core_main.cc)
  set_property(TARGET ${program} PROPERTY OUTPUT_NAME ${program})
endif()
target_link_libraries(${program} PRIVATE cli_simulator)
link_hot_floors_first(${program})
