// Build: one RowJob that runs on snapshots, and writes its entries in many short transactions.
//
// Invariant:   after each successful call, the entries are exactly those of the rows in one
//              snapshot, and all those rows are valid. After an error, the build is useless.
// Concurrency: one loop, one call at a time.
#ifndef SQL_ENGINE_MIGRATION_BUILD_H_
#define SQL_ENGINE_MIGRATION_BUILD_H_

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/jobs/attached_job.h"
#include "sql/engine/migration/row_job.h"
#include "sql/engine/migration/sorted_entries.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/writes/sorted_rows.h"

namespace sql {

class TableShare;  // Defined in table_shares.h.

class Build {
 public:
  // The job's inputs must have `claim`. `roots` are the tables in whose change logs they appear.
  Build(txn::Gateway* gateway, uint64_t claim, std::unique_ptr<RowJob> job,
        std::set<TableId> roots);

  const RowJob& job() const { return *job_; }
  const std::set<TableId>& roots() const { return roots_; }

  // Runs the job on a snapshot of the present. It writes entries in key order, so that each step
  // covers few ranges of keys, and uniqueness needs no lock for each key. Entries that come in that
  // order are written during the scan, and the others are sorted and written after it.
  // `scans_by_column` is as in ExecutionContext.
  runtime::Task<absl::Status> Copy(AttachedJob* listed, bool scans_by_column);
  // Moves to a later snapshot, whose change logs must have all rows that were written in between.
  // If `target` is set, it gets the writes in place of transactions of their own.
  runtime::Task<absl::Status> CatchUp(std::shared_ptr<txn::ReadOnly> later, RowAccess* target);

 private:
  // The entries that are checked and wait for a step.
  struct Backlog;
  // The rows of the table that are read, and wait for a core.
  struct Scan;
  // The entries that one transaction writes.
  using Step = std::vector<EntryList>;
  // Adds to the backlog, or marks it as complete.
  using Supply = std::function<runtime::Task<absl::Status>(Backlog*)>;

  runtime::Task<absl::Status> ReportProgress();
  // Writes all that `supply` yields.
  runtime::Task<absl::Status> Load(Supply supply);
  // Takes the entries of the next few steps.
  runtime::Task<absl::Status> CutSteps(const Supply* supply, Backlog* backlog,
                                       std::vector<Step>* steps);
  runtime::Task<absl::Status> ScanMore(Scan* scan, SortedEntries* sorted, Backlog* backlog);
  runtime::Task<absl::Status> ReadShares(Scan* scan) const;
  runtime::Task<absl::Status> Derive(std::vector<TableShare> shares, SortedEntries* sorted,
                                     Backlog* backlog);
  // These return the entries of the share's next rows.
  runtime::Task<absl::StatusOr<SortedEntries::Page>> DeriveBesideLoop(TableShare* share);
  runtime::Task<absl::StatusOr<SortedEntries::Page>> DerivePage(TableShare* share);
  static runtime::Task<absl::Status> TakeSorted(SortedEntries* sorted, Backlog* backlog);
  // One step: a transaction that deletes some keys and stores some entries.
  runtime::Task<absl::Status> Write(std::vector<txn::Key> deleted, RowJob::Entries added);
  runtime::Task<absl::Status> TryWrite(const std::vector<txn::Key>* deleted,
                                       const RowJob::Entries* added, txn::Transaction* transaction);
  // One step of Copy(), whose entries are known to have no duplicates.
  runtime::Task<absl::Status> WriteChecked(Step step);
  runtime::Task<absl::Status> TryPutAll(const std::vector<txn::SortedRows>* stretches,
                                        txn::Transaction* transaction);
  runtime::Task<absl::Status> CheckClaim(txn::Transaction* transaction) const;
  runtime::Task<absl::Status> WriteTo(RowAccess* target, const std::vector<txn::Key>* deleted,
                                      const RowJob::Entries* added);

  enum class Pass : uint8_t { kRetract, kAdd };
  runtime::Task<absl::Status> Replay(TableId root, Pass pass, txn::ReadOnly* later);
  runtime::Task<absl::Status> ReplayRows(std::vector<txn::Key> keys, Pass pass,
                                         txn::ReadOnly* later);

  txn::Gateway& gateway_;
  const uint64_t claim_;
  std::unique_ptr<RowJob> job_;
  std::set<TableId> roots_;
  AttachedJob* listed_ = nullptr;  // Shows the progress of Copy(), and may pause or cancel it.
  RowAccess* target_ = nullptr;    // The last CatchUp() wrote here.
  std::shared_ptr<txn::ReadOnly> snapshot_;
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_BUILD_H_
