find_package(ICU REQUIRED COMPONENTS uc)

add_floor(
  sql/engine/expression
  SOURCES array_search.cc evaluator.cc expression.cc expression_text.cc fold.cc function.cc
          function_library.cc function_text.cc letters.cc library_uses.cc library_versions.cc
          literals.cc operator_lookup.cc program.cc registered.cc routine_function.cc
          routine_text.cc row_addresses.cc shared_operands.cc type_category.cc
          batches/batch_expressions.cc batches/batch_node.cc batches/batch_order.cc
          batches/batch_run.cc batches/column_batch.cc batches/column_builder.cc
          batches/column_values.cc batches/comparison_loops.cc batches/function_loop.cc
          batches/group_states.cc batches/number_loops.cc
          casts/cast_input.cc casts/casts.cc casts/casts_number.cc casts/casts_text.cc
          casts/casts_time.cc casts/user_casts.cc
          functions/functions_system.cc functions/operators_comparison.cc
          functions/aggregates/aggregates.cc functions/aggregates/aggregates_ordered.cc
          functions/aggregates/aggregates_statistic.cc functions/aggregates/functions_window.cc
          functions/containers/functions_array.cc functions/containers/functions_enum.cc
          functions/containers/functions_range.cc functions/containers/functions_set.cc
          functions/containers/records.cc
          functions/formats/functions_moment_reading.cc functions/formats/functions_moment_text.cc
          functions/formats/functions_number_text.cc functions/formats/functions_send.cc
          functions/formats/moment_format.cc functions/formats/number_format.cc
          functions/identifiers/functions_lsn.cc functions/identifiers/functions_macaddr.cc
          functions/identifiers/functions_network.cc functions/identifiers/functions_row_id.cc
          functions/identifiers/functions_xid.cc functions/identifiers/random_uuid.cc
          functions/numbers/decimal_math.cc functions/numbers/functions_degrees.cc
          functions/numbers/functions_money.cc functions/numbers/functions_number.cc
          functions/numbers/operators_number.cc
          functions/objects/functions_catalog.cc functions/objects/functions_partition.cc
          functions/objects/functions_privilege.cc functions/objects/functions_routine.cc
          functions/objects/object_lookup.cc functions/objects/object_text.cc
          functions/objects/partition_text.cc functions/objects/stored_tree.cc
          functions/objects/trigger_text.cc
          functions/texts/functions_bits.cc functions/texts/functions_regex.cc
          functions/texts/functions_text.cc functions/texts/functions_text_format.cc
          functions/texts/functions_unicode.cc functions/texts/functions_unquote.cc
          functions/texts/identifier.cc functions/texts/operators_text.cc
          functions/times/commit_timestamp.cc functions/times/functions_time.cc
          functions/times/operators_time.cc
          json/building.cc json/document.cc json/jsonb_edits.cc json/object_ids.cc json/path_item.cc
          json/path_query.cc json/reading.cc
          patterns/like.cc patterns/regex.cc patterns/regex_automaton.cc patterns/regex_pattern.cc
          resolver/choose.cc resolver/collations.cc resolver/corrected_functions.cc
          resolver/former_types.cc resolver/missing_functions.cc resolver/missing_overloads.cc
          resolver/negators.cc resolver/polymorphism.cc resolver/range_calls.cc resolver/resolver.cc
          resolver/resolver_common.cc resolver/routine_choice.cc resolver/subscripts.cc
          resolver/unknown_literals.cc
          terms/container_terms.cc terms/inverted_index.cc terms/ordered_terms.cc
          terms/pattern_support.cc terms/term_query.cc
          vectors/clustering.cc vectors/distances.cc vectors/grown_leaves.cc vectors/recall.cc
          vectors/vector_index.cc
  FLOORS runtime sql/engine/types sql/engine/syntax sql/engine/catalog sql/engine/rows
         sql/engine/print
  PACKAGES absl::status absl::statusor absl::strings absl::str_format absl::span absl::flat_hash_map
           absl::flat_hash_set Boost::headers OpenSSL::Crypto absl::function_ref
           absl::fixed_array absl::inlined_vector mpfr stemmer ICU::uc)

# This file stays out of the unity files, so that the preset `release` can vectorise it alone.
target_sources(sql_expression PRIVATE batches/simd_loops.cc)
set_source_files_properties(batches/simd_loops.cc PROPERTIES COMPILE_OPTIONS -fvectorize
                                                             SKIP_PRECOMPILE_HEADERS ON)
