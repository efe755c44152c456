find_package(ICU REQUIRED COMPONENTS uc)

add_floor(
  sql/expression
  SOURCES aggregates.cc aggregates_statistic.cc cast_input.cc casts.cc casts_number.cc casts_text.cc
          casts_time.cc choose.cc decimal_math.cc evaluate.cc expression.cc expression_text.cc
          fold.cc function.cc functions_array.cc functions_catalog.cc json/building.cc
          functions_moment_reading.cc functions_moment_text.cc functions_number.cc
          functions_number_text.cc functions_regex.cc functions_row_id.cc functions_system.cc
          functions_text.cc functions_text_format.cc functions_time.cc identifier.cc letters.cc
          like.cc moment_format.cc numbered_functions.cc operators_comparison.cc operators_number.cc
          operators_text.cc operators_time.cc regex.cc regex_pattern.cc registered.cc resolver.cc
          resolver_common.cc type_category.cc regex_automaton.cc number_format.cc
          functions_privilege.cc object_lookup.cc functions_waiting.cc object_text.cc records.cc
          subscripts.cc json/document.cc json/reading.cc json/jsonb_edits.cc functions_enum.cc
          functions_range.cc functions_network.cc functions_bits.cc functions_extension.cc
          json/path_item.cc json/path_query.cc missing_functions.cc functions_unicode.cc
  FLOORS runtime sql/types sql/syntax sql/catalog
  PACKAGES absl::status absl::statusor absl::strings absl::str_format absl::span absl::flat_hash_map
           absl::flat_hash_set Boost::headers OpenSSL::Crypto absl::function_ref mpfr ICU::uc)
