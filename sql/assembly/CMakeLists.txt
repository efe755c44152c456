add_floor(
  sql/assembly
  SOURCES assembly.cc session_builtins.cc
  FLOORS sql/expression sql/views sql/frame sql/system sql/session sql/audit sql/check sql/changes
         sql/subscriptions sql/standby
  PACKAGES absl::strings)
