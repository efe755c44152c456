add_isochron_test(
  sql_rows_test
  SOURCES block_decoder_test.cc key_datum_test.cc key_names_test.cc random_rows.cc row_codec_test.cc
  LINK sql_rows)
