add_floor(
  sql/engine/session
  SOURCES counted_statement.cc database.cc guests.cc range_walk.cc request_runner.cc session.cc
          statement_jobs.cc owner_session.cc statement_log.cc wait_watcher.cc
          session_account.cc vector_rebalancer.cc vector_step.cc recorded_text.cc
          vector_measuring.cc session_memory.cc
  FLOORS sql/engine/frame sql/engine/commands sql/engine/system
  PACKAGES absl::cleanup absl::span absl::status absl::statusor absl::strings)
