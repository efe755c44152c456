add_floor(
  sql/engine/print
  SOURCES calls.cc expressions.cc names.cc piece.cc print.cc queries.cc ranges.cc xml_calls.cc
  FLOORS sql/engine/types sql/engine/syntax sql/engine/catalog
  PACKAGES absl::strings)
