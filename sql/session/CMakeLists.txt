add_floor(
  sql/session
  SOURCES database.cc request_runner.cc session.cc session_views.cc
  FLOORS sql/frame sql/commands
  PACKAGES absl::span absl::status absl::statusor absl::strings)
