add_floor(
  sql/session
  SOURCES counted_statement.cc database.cc guests.cc range_walk.cc request_runner.cc session.cc
          statement_jobs.cc owner_session.cc statement_log.cc wait_watcher.cc
          session_account.cc vector_rebalancer.cc vector_step.cc recorded_text.cc
  FLOORS sql/frame sql/commands sql/system
  PACKAGES absl::cleanup absl::span absl::status absl::statusor absl::strings)
