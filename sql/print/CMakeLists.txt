add_floor(
  sql/print
  SOURCES calls.cc expressions.cc names.cc piece.cc print.cc queries.cc ranges.cc xml_calls.cc
  FLOORS sql/types sql/syntax sql/catalog
  PACKAGES absl::strings)
