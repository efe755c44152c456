add_floor(
  cli/scale EXCEPTIONS
  SOURCES growth.cc growth_chart.cc scale_command.cc tenant_bank.cc
  FLOORS runtime/simulated simulation/nodes cli)
