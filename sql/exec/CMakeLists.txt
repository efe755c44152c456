add_floor(
  sql/exec
  SOURCES aggregate.cc aggregate_calls.cc constraints.cc distinct.cc execute.cc function_scan.cc
          groups.cc hash_join.cc index_reader.cc joined_rows.cc key_spans.cc key_table.cc
          locked_rows.cc lookup_join.cc merge_join.cc modify_insert.cc modify_update.cc
          nested_loop.cc on_conflict.cc program_coding.cc projection.cc recursion.cc row_access.cc
          row_order.cc row_steps.cc scan.cc scan_program.cc shard_sums.cc sort.cc subquery.cc
          table_writer.cc window.cc deferred_writes.cc
          spill/block_file.cc spill/memory_budget.cc spill/row_store.cc
          spill/sort_rows.cc spill/row_sorter.cc distinct_rows.cc join_table.cc partitioned_join.cc
  FLOORS runtime storage txn sql/types sql/catalog sql/rows sql/expression sql/plan
  PACKAGES absl::status absl::statusor absl::strings absl::span absl::flat_hash_map
           absl::flat_hash_set)
