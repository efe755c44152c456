add_floor(
  sql/engine/plan
  SOURCES attribute.cc binding.cc definitions/definition_binder.cc definitions/definition_level.cc
          column_masks.cc estimates/column_shares.cc estimates/statistics.cc
          definitions/stored_results.cc estimates/estimates.cc explain/explain.cc
          explain/explain_format.cc key_tests.cc term_tests.cc family_join.cc
          trees/logical.cc named_queries.cc placement.cc planner.cc
          needs.cc write/batch_rules.cc write/stamped_columns.cc
          conditions/implied_bounds.cc conditions/normal_form.cc
          conditions/partition_pruning.cc
          conditions/partition_tree.cc conditions/spellings.cc
          bind/access.cc
          bind/call_binder.cc bind/change_target.cc bind/column_name.cc bind/comparison_binder.cc
          bind/expression_binder.cc
          bind/from_binder.cc bind/function_table.cc bind/grouping.cc
          bind/grouping_sets.cc bind/operator_binder.cc
          bind/ordered_set_binder.cc bind/query_binder.cc
          bind/record_binder.cc bind/recursion_binder.cc
          bind/search_and_cycle.cc bind/table_sample.cc bind/resolution.cc
          bind/routine_aggregate.cc bind/routine_binder.cc procedure_call.cc
          definitions/resolved_change.cc definitions/sql_body.cc
          bind/row_function.cc bind/row_identity.cc bind/row_version.cc
          bind/namesakes.cc bind/same_subquery.cc
          bind/scope.cc bind/select_binder.cc bind/subquery_binder.cc bind/table_expression.cc
          bind/type_name.cc bind/variable_binder.cc
          optimize/access_path.cc optimize/guarded_keys.cc optimize/implication.cc
          optimize/index_match.cc
          optimize/carried_constants.cc optimize/index_probes.cc optimize/join_keys.cc
          optimize/join_order.cc optimize/join_planner.cc optimize/join_way.cc
          optimize/lock_planner.cc optimize/ordering.cc optimize/physical_planner.cc
          optimize/column_costs.cc optimize/partition_scan.cc
          optimize/rewrite.cc optimize/scan_planner.cc optimize/simplified_terms.cc
          write/change_planner.cc write/insert_planner.cc write/merge_planner.cc
          write/reference_planner.cc
          trees/logical_parts.cc rewrites.cc optimize/delayed_columns.cc optimize/semi_joins.cc
          conditions/term_order.cc optimize/group_planner.cc
          optimize/efforts.cc optimize/joined_subquery.cc optimize/null_rows.cc
          optimize/pair_planner.cc optimize/set_planner.cc optimize/unique_rows.cc
          optimize/window_limits.cc optimize/nearest_planner.cc
          trees/step_parts.cc write/routine_reach.cc write/write_order.cc
          definitions/key_libraries.cc kept_calls.cc estimates/premises.cc bind/hashed_subquery.cc
          bind/inlined_table.cc optimize/decided_choices.cc optimize/search_joins.cc
          optimize/sort_planner.cc bind/field_call_binder.cc optimize/whole_keys.cc
          trees/window_reach.cc
  FLOORS runtime txn sql/engine/types sql/engine/syntax sql/engine/catalog sql/engine/rows
         sql/engine/expression
  PACKAGES absl::cleanup absl::status absl::statusor absl::strings
           absl::inlined_vector absl::function_ref)
