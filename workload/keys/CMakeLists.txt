add_floor(
  workload/keys
  SOURCES recorded.cc row_values.cc transaction_journal.cc transaction_workload.cc
          linearizability/linearizability.cc linearizability/register_history.cc
          answers/answer_log.cc answers/due_locks.cc answers/skipping_reads.cc
          answers/true_versions.cc answers/varied_reads.cc
          transactions/appends.cc transactions/bank.cc transactions/external_chains.cc
          transactions/holders.cc transactions/mixed_reads.cc transactions/phantoms.cc
          transactions/ranges.cc transactions/references.cc transactions/registers.cc
          transactions/rewrites.cc transactions/write_skew.cc transactions/drops.cc
  FLOORS runtime storage txn workload/checker
  PACKAGES absl::flat_hash_set absl::status absl::statusor absl::strings absl::str_format)
