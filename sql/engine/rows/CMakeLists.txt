add_floor(
  sql/engine/rows
  SOURCES
    block_decoder.cc bucket_keys.cc column_coding.cc extent.cc index_classes.cc
    key_datum.cc
    key_names.cc
    row_codec.cc
    row_family.cc
    sql_cutter.cc
    nested_key.cc
          inverted_codec.cc
  FLOORS storage txn sql/engine/types sql/engine/catalog
  PACKAGES absl::status absl::statusor absl::strings xxhash)
