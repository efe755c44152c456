add_floor(
  sql/schema
  SOURCES alter_table.cc claims.cc column_definitions.cc create_table.cc drop.cc fill_indexes.cc
          index_definitions.cc relation_names.cc removal_worker.cc remove_entries.cc
          schema_changes.cc split_points.cc table_edits.cc table_placement.cc tables_editor.cc
          validate_rows.cc named_objects.cc storage_hints.cc
  FLOORS runtime truetime storage txn sql/types sql/syntax sql/catalog sql/rows sql/expression
         sql/plan
  PACKAGES absl::status absl::statusor absl::strings)
