add_floor(
  sql/session
  SOURCES
    database.cc
    session_copy.cc
    session_cursor.cc
    session_do.cc
    session_explain.cc
    session_fetch.cc
    session_isolation.cc
    session_portal.cc
    session_query.cc
    session_roles.cc
    session_schema.cc
    session_scroll.cc
    session_statement.cc
    session_tables.cc
    session_temporary.cc
    session_text.cc
    session_views.cc
  FLOORS sql/frame sql/commands
  PACKAGES absl::span absl::status absl::statusor absl::strings)
