find_package(ICU REQUIRED COMPONENTS uc i18n)

add_floor(
  sql/engine/types
  SOURCES
    absent_types.cc
    altered_types.cc
    binary_format.cc
    datum.cc
    enum_value.cc
    error.cc
    format.cc
    internal_error.cc
    modifier.cc
    network.cc
    network_types.cc
    partition_hash.cc
    standard_domains.cc
    type.cc
    type_definition.cc
    type_record.cc
    value_coding.cc
    value_limit.cc
    containers/array_shape.cc
    containers/array_text.cc
    containers/container_types.cc
    containers/range.cc
    containers/range_algebra.cc
    containers/range_types.cc
    containers/tuple_text.cc
    json/json_text.cc
    json/json_types.cc
    json/jsonb.cc
    json/jsonpath.cc
    numbers/decimal.cc
    numbers/money.cc
    numbers/number_text.cc
    numbers/number_types.cc
    numbers/quantized.cc
    numbers/transaction_types.cc
    numbers/unsigned_value.cc
    text/bytes_text.cc
    text/charset.cc
    text/folded_text.cc
    text/collation.cc
    text/string_types.cc
    text/utf8.cc
    time/calendar.cc
    time/datetime.cc
    time/datetime_input.cc
    time/datetime_text.cc
    time/datetime_tokens.cc
    time/extract.cc
    time/interval.cc
    time/interval_input.cc
    time/interval_style.cc
    time/posix_zone.cc
    time/time_field.cc
    time/time_types.cc
    time/time_zone.cc
    time/zone_list.cc
    time/zone_names.cc
  FLOORS runtime storage
  PACKAGES absl::status absl::statusor absl::strings absl::str_format absl::time absl::cord
           Boost::headers absl::stacktrace absl::symbolize absl::function_ref absl::span
           absl::inlined_vector ICU::uc ICU::i18n gmp)
