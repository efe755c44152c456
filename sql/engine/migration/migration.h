// Migration: the schema changes of one transaction.
//
// A statement is planned by Define(), becomes visible to the transaction in Apply(), and gets its
// work on rows done in Execute(). Everything else sees the changes when the transaction commits.
//
// Concurrency: one loop, one call at a time.
#ifndef SQL_ENGINE_MIGRATION_MIGRATION_H_
#define SQL_ENGINE_MIGRATION_MIGRATION_H_

#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/define/edit_schema.h"
#include "sql/engine/exec/transaction_part.h"
#include "sql/engine/migration/online_builds.h"

namespace sql {

struct PeerComparison;  // Defined in peer_job.h.

// The effect of one statement.
struct SchemaStep {
  std::shared_ptr<const Catalog> before;
  SchemaEdit edit;
  CatalogChanges changes;
  // Unchanged tables whose users are affected: a foreign key's target, an interleaved table's root,
  // a partition's ancestors.
  std::set<TableId> affected = {};
  std::vector<TableId> new_ids = {};  // Those that were reserved for it.
  // The ids that the statement has used, in order, for another attempt to use again. That of a
  // table with its own shards is 0, because the shards outlast the attempt.
  std::vector<TableId> ids_to_keep = {};
};

class Migration : public TransactionPart {
 public:
  // `catalog`, `rows` and `age` belong to the transaction. All must outlive this object.
  Migration(SchemaService* service, TransactionCatalog* catalog, RowAccess* rows, txn::Age age)
      : service_(*service),
        catalog_(*catalog),
        rows_(*rows),
        builds_(service, catalog, rows, age) {}

  // Supplies `context.new_id`. `context.catalog` is the transaction's catalog in some scope.
  // `kept` is empty, or the statement's `ids_to_keep` from an attempt that was aborted.
  runtime::Task<absl::StatusOr<SchemaStep>> Define(const syntax::Statement* statement,
                                                   EditContext context,
                                                   std::vector<TableId> kept = {});
  // Returns the step for definitions that come from no statement and need no work on rows.
  SchemaStep StepOf(CatalogChanges changes) const;
  // Returns a table of the step that another transaction is building on, or null. The statement
  // must then be defined again later.
  const Table* FindBusyTable(const SchemaStep& step);
  // Gives back the ids of a step that will not be applied.
  void Discard(const SchemaStep& step);
  void Apply(const SchemaStep& step);
  // Gives centroids to the vector indexes that the applied step will fill. Returns whether that has
  // changed the catalog.
  runtime::Task<absl::StatusOr<bool>> FindCentroids(const SchemaStep* step,
                                                    const RowJobContext* context);
  // Tables with at least `online_rows` rows are worked on while others write them.
  runtime::Task<absl::Status> Execute(const SchemaStep* step, RowJobContext context,
                                      size_t online_rows);

  const TransactionCatalog& catalog() const { return catalog_; }
  OnlineBuilds& builds() { return builds_; }

  Saved Save() override { return state_; }
  void RollBackTo(const Saved& saved) override;
  bool HasCommitWork(CommitStage stage) const override { return stage == CommitStage::kRows; }
  // Finishes the builds, and places the tables.
  runtime::Task<absl::Status> DoCommitWork(CommitStage stage, CommitContext* commit) override;
  void AfterCommit(const absl::StatusOr<runtime::Timestamp>& committed) override;

 private:
  // The state that a savepoint restores, apart from the transaction's writes and definitions.
  struct State {
    std::vector<std::pair<TableId, TablePlacement>> placements = {};
    size_t builds = 0;
  };

  runtime::Task<absl::Status> CreateShards(const SchemaStep* step);
  runtime::Task<absl::Status> WorkOnRows(const SchemaStep* step, const RowJobContext* context,
                                         size_t online_rows);
  runtime::Task<absl::Status> ComparePeers(PeerComparison comparison, const RowJobContext* context,
                                           size_t online_rows);
  runtime::Task<absl::Status> RunJob(std::unique_ptr<RowJob> job, const RowJobContext* context,
                                     size_t online_rows);
  runtime::Task<absl::StatusOr<bool>> SuitsOnlineBuild(const RowJob* job, size_t online_rows);
  runtime::Task<absl::Status> RunInTransaction(RowJob* job);
  runtime::Task<absl::StatusOr<bool>> HasRows(txn::KeyRange range, size_t count);
  bool HasWritten(const Table& table);
  bool IsNewAndEmpty(const Table& table);
  absl::Status RecordRemovals(const SchemaStep& step);

  SchemaService& service_;
  TransactionCatalog& catalog_;
  RowAccess& rows_;
  OnlineBuilds builds_;
  State state_;
  bool has_removals_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_MIGRATION_H_
