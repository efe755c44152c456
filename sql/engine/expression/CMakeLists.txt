find_package(ICU REQUIRED COMPONENTS uc)

add_floor(
  sql/engine/expression
  SOURCES array_search.cc evaluator.cc expression.cc expression_text.cc fold.cc function.cc
          letters.cc literals.cc operator_lookup.cc
          program.cc row_addresses.cc shared_operands.cc
          function_library.cc function_text.cc registered.cc routine_function.cc type_category.cc
          casts/cast_input.cc casts/casts.cc casts/casts_number.cc casts/casts_text.cc
          casts/casts_time.cc
          casts/user_casts.cc
          functions/aggregates_ordered.cc
          functions/aggregates.cc functions/aggregates_statistic.cc functions/decimal_math.cc
          functions/functions_array.cc functions/functions_bits.cc functions/functions_catalog.cc
          functions/functions_enum.cc
          functions/functions_moment_reading.cc functions/functions_moment_text.cc
          functions/functions_network.cc functions/functions_number.cc
          functions/functions_number_text.cc functions/functions_privilege.cc
          functions/functions_range.cc functions/functions_regex.cc functions/functions_row_id.cc
          functions/commit_timestamp.cc
          functions/functions_macaddr.cc functions/functions_money.cc functions/functions_xid.cc
          functions/functions_send.cc functions/functions_set.cc
          functions/functions_system.cc functions/functions_text.cc
          functions/functions_text_format.cc functions/functions_time.cc
          functions/functions_unicode.cc
          functions/functions_degrees.cc functions/functions_unquote.cc
          functions/functions_window.cc functions/identifier.cc
          functions/moment_format.cc functions/number_format.cc functions/object_lookup.cc
          functions/object_text.cc
          functions/functions_partition.cc functions/partition_text.cc functions/trigger_text.cc
          functions/operators_comparison.cc functions/operators_number.cc
          functions/operators_text.cc functions/operators_time.cc functions/records.cc
          functions/random_uuid.cc functions/stored_tree.cc
          json/building.cc json/document.cc json/jsonb_edits.cc json/object_ids.cc
          json/path_item.cc json/path_query.cc
          json/reading.cc
          patterns/like.cc patterns/regex.cc patterns/regex_automaton.cc patterns/regex_pattern.cc
          resolver/choose.cc resolver/collations.cc resolver/corrected_functions.cc
          resolver/negators.cc
          resolver/missing_overloads.cc
          resolver/missing_functions.cc resolver/resolver.cc resolver/unknown_literals.cc
          resolver/resolver_common.cc resolver/subscripts.cc
          terms/container_terms.cc terms/inverted_index.cc terms/ordered_terms.cc
          terms/pattern_support.cc terms/term_query.cc
          vectors/clustering.cc vectors/distances.cc
          vectors/grown_leaves.cc vectors/recall.cc
          vectors/vector_index.cc
          resolver/range_calls.cc
          resolver/polymorphism.cc resolver/routine_choice.cc routine_text.cc
          functions/functions_routine.cc
          library_uses.cc library_versions.cc functions/functions_lsn.cc resolver/former_types.cc
          batches/batch_expressions.cc batches/batch_node.cc batches/batch_run.cc
          batches/column_batch.cc batches/column_builder.cc batches/column_values.cc
          batches/comparison_loops.cc batches/function_loop.cc batches/group_states.cc
          batches/number_loops.cc batches/batch_order.cc
  FLOORS runtime sql/engine/types sql/engine/syntax sql/engine/catalog sql/engine/rows
         sql/engine/print
  PACKAGES absl::status absl::statusor absl::strings absl::str_format absl::span absl::flat_hash_map
           absl::flat_hash_set Boost::headers OpenSSL::Crypto absl::function_ref
           absl::fixed_array absl::inlined_vector mpfr stemmer ICU::uc)

# This file stays out of the unity files, so that the preset `release` can vectorise it alone.
target_sources(sql_expression PRIVATE batches/simd_loops.cc)
set_source_files_properties(batches/simd_loops.cc PROPERTIES COMPILE_OPTIONS -fvectorize
                                                             SKIP_PRECOMPILE_HEADERS ON)
