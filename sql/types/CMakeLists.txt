find_package(ICU REQUIRED COMPONENTS uc i18n)

add_floor(
  sql/types
  SOURCES apply_modifier.cc array_text.cc binary_format.cc bytes_text.cc calendar.cc datetime.cc
          datetime_input.cc datetime_text.cc datum.cc decimal.cc error.cc extract.cc format.cc
          interval.cc interval_input.cc modifier.cc number_text.cc time_field.cc time_zone.cc
          type.cc utf8.cc internal_error.cc datetime_tokens.cc posix_zone.cc value_limit.cc
          zone_names.cc type_definition.cc enum_value.cc value_coding.cc json/jsonb.cc
          json/json_text.cc array_shape.cc range.cc tuple_text.cc network.cc interval_style.cc
          absent_types.cc json/jsonpath.cc search/tsquery.cc search/tsvector.cc
          zone_list.cc altered_types.cc citext.cc collation.cc hstore.cc partition_hash.cc
          unsigned_value.cc
  FLOORS runtime storage
  PACKAGES absl::status absl::statusor absl::strings absl::str_format absl::time absl::cord
           Boost::headers absl::stacktrace absl::symbolize absl::function_ref absl::span
           ICU::uc ICU::i18n)
