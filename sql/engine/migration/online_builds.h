// OnlineBuilds: one transaction's row work on tables that others continue to write (SC-BUILD).
//
// 1. Start() puts the transaction's claim on the input tables. From then on, their writers log the
//    keys that they change. They know nothing of the new definitions.
// 2. It runs the job on a snapshot. The entries go under index ids that no committed catalog uses.
// 3. Finish() replays the logs until few changes are left. It then locks the logs in the client's
//    transaction, which holds up further writers, and replays the rest.
//
// Requires:    the transaction has not written the inputs, and calls Finish() before it reads them.
// Ends:        with the destructor. Entries that the transaction has not committed are then
//              removed.
// Concurrency: one loop, one call at a time.
#ifndef SQL_ENGINE_MIGRATION_ONLINE_BUILDS_H_
#define SQL_ENGINE_MIGRATION_ONLINE_BUILDS_H_

#include <map>
#include <memory>
#include <set>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/migration/build.h"
#include "sql/engine/migration/schema_service.h"
#include "sql/engine/migration/transaction_catalog.h"

namespace sql {

class OnlineBuilds {
 public:
  // `catalog`, `rows` and `age` belong to the client's transaction. All must outlive this object.
  OnlineBuilds(SchemaService* service, TransactionCatalog* catalog, RowAccess* rows, txn::Age age)
      : service_(*service), catalog_(*catalog), rows_(*rows), age_(age) {}
  ~OnlineBuilds();
  OnlineBuilds(const OnlineBuilds&) = delete;
  OnlineBuilds& operator=(const OnlineBuilds&) = delete;

  // 0 before the first build.
  uint64_t claim() const { return claim_; }
  // The tables that have the claim. The transaction's commit must clear it.
  const std::set<TableId>& claimed() const { return claimed_; }

  runtime::Task<absl::Status> Start(std::unique_ptr<RowJob> job, runtime::Random* random);
  // Whether Finish() must precede a read of keys that start with this id.
  bool IsUnfinished(TableId table) const;
  // Whether an index of the table is incomplete until Finish().
  bool IsFilling(TableId table) const;
  // Whether Finish() will write entries in the client's transaction. After a later savepoint, a
  // rollback could undo those writes and keep the index.
  bool MustFinishWithStatement() const;
  // Completes all builds. An error is repeated until these builds are rolled back.
  runtime::Task<absl::Status> Finish();
  // Ends the jobs under which the builds are listed, from the build with number `first` on.
  void EndJobs(const absl::Status& outcome, size_t first = 0);

  // For savepoints: RollBackTo() abandons the builds since an earlier value of started().
  size_t started() const { return started_; }
  void RollBackTo(size_t started);

 private:
  runtime::Task<absl::Status> Claim(std::set<TableId> tables,
                                    const std::vector<RemovedIndex>* outputs);
  runtime::Task<absl::Status> TryClaim(const std::set<TableId>* tables,
                                       const std::vector<RemovedIndex>* outputs,
                                       TransactionCatalog* claiming, txn::Transaction* transaction);
  runtime::Task<absl::Status> Complete();
  runtime::Task<absl::Status> LockLog(TableId root);
  // Deletes the part of a log that `replayed` sees, and returns its number of rows.
  runtime::Task<absl::StatusOr<size_t>> TrimLog(TableId root, txn::ReadOnly* replayed);

  SchemaService& service_;
  TransactionCatalog& catalog_;
  RowAccess& rows_;
  const txn::Age age_;

  uint64_t claim_ = 0;
  std::shared_ptr<runtime::Event> released_;
  std::set<TableId> claimed_;
  std::set<TableId> locked_logs_;
  size_t started_ = 0;
  std::map<size_t, Build> unfinished_;                   // By the number of earlier builds.
  std::map<size_t, std::shared_ptr<AttachedJob>> jobs_;  // Likewise.
  bool finishing_ = false;
  absl::Status failure_;
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_ONLINE_BUILDS_H_
