add_floor(
  cli/reference EXCEPTIONS
  SOURCES functions_page.cc generate_command.cc metrics_page.cc settings_page.cc views_page.cc
  FLOORS server cli)
