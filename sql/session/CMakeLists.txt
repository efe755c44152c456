add_floor(
  sql/session
  SOURCES counted_statement.cc database.cc guests.cc request_runner.cc session.cc
  FLOORS sql/frame sql/commands sql/changes sql/system
  PACKAGES absl::span absl::status absl::statusor absl::strings)
