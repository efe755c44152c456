add_floor(
  sql/assembly
  SOURCES assembly.cc session_builtins.cc
  FLOORS sql/engine/expression sql/engine/views sql/engine/frame sql/engine/system
         sql/engine/session sql/services/audit sql/services/check sql/services/changes
         sql/services/subscriptions sql/services/standby
  PACKAGES absl::strings)
