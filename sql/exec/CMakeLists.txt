add_floor(
  sql/exec
  SOURCES aggregate.cc aggregate_calls.cc distinct.cc execute.cc function_scan.cc groups.cc
          hash_join.cc index_reader.cc joined_rows.cc key_spans.cc key_table.cc lookup_join.cc
          merge_join.cc nested_loop.cc program_coding.cc projection.cc recursion.cc row_access.cc
          row_order.cc row_steps.cc scan.cc scan_program.cc shard_sums.cc sort.cc subquery.cc
          window.cc spill/block_file.cc spill/memory_budget.cc spill/row_store.cc
          spill/sort_rows.cc spill/row_sorter.cc distinct_rows.cc join_table.cc
          partitioned_join.cc kept_rows.cc lock_rows.cc waiting_calls.cc
          write/constraint_queue.cc write/constraints.cc write/deferred_writes.cc
          write/foreign_key_check.cc write/index_rows.cc write/locked_rows.cc
          write/modify_insert.cc write/modify_update.cc write/on_conflict.cc
          write/pending_checks.cc write/table_writer.cc
          long_scan.cc parallel_scan.cc scan_hints.cc scan_passes.cc
          inverted_scan.cc
  FLOORS runtime storage txn sql/types sql/syntax sql/catalog sql/rows sql/expression sql/plan
  PACKAGES absl::status absl::statusor absl::strings absl::span absl::flat_hash_map
           absl::flat_hash_set)
