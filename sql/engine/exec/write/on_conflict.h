// OnConflict: runs INSERT ... ON CONFLICT. It inserts new rows and skips or updates existing ones.
//
// It works on rows of the table that the statement names, and changes them through that table's
// RowChanger. Only the search for conflicts goes to the leaves of a partitioned table.
#ifndef SQL_ENGINE_EXEC_WRITE_ON_CONFLICT_H_
#define SQL_ENGINE_EXEC_WRITE_ON_CONFLICT_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/memory_hold.h"
#include "sql/engine/exec/write/row_changer.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

class OnConflict {
 public:
  // `plan` must have a conflict clause. All arguments must outlive this object.
  OnConflict(const InsertPlan* plan, RowChanger* changer, ExecutionContext* context);

  bool updates() const { return !conflict_.update.empty(); }
  // Whether each row must be written before the next one's conflict can be found. Write() must then
  // get one row at a time.
  bool goes_row_by_row() const { return goes_row_by_row_; }

  // Writes `rows`, which the changer has prepared, and replaces them with the rows actually
  // inserted or updated. Fails with 21000 if the command would affect a row twice.
  runtime::Task<absl::Status> Write(Batch* rows);
  // Forgets the rows that it has written, for another run.
  void Rewind();

 private:
  // What the stored rows say about a proposed row.
  struct Finding {
    bool conflicts = false;
    // For DO UPDATE: the row that it conflicts with, and that row's key.
    Row existing = {};
    txn::Key key = {};
    // Set if that row is in another leaf than the proposed one. Search() then does not read it.
    std::optional<size_t> leaf = {};
    // Without a conflict: its keys in the arbiters, if another row of its batch may want them.
    std::vector<txn::Key> claims = {};
  };
  using Findings = std::vector<Finding>;

  runtime::Task<absl::StatusOr<Findings>> SearchLeaves(const Batch* rows);
  // `rows` and `arbiter` belong to the table of `changer`, which stores rows.
  runtime::Task<absl::StatusOr<Findings>> Search(RowChanger* changer, const Index* arbiter,
                                                 const Batch* rows);
  runtime::Task<absl::Status> ReadFromOtherLeaves(Findings* findings);
  // Returns nullopt unless the table is a leaf of the one that the statement names.
  std::optional<size_t> LeafNumberOf(const Table& table) const;
  // Reads and locks the keys of the rows that have no conflict yet, and completes their findings.
  runtime::Task<absl::Status> SearchWithLocks(RowChanger* changer, const Index* arbiter,
                                              const Batch* rows, Findings* findings) const;

  // Applies DO UPDATE to `existing`, with `refused` as the row `excluded`. Returns nullopt if the
  // WHERE clause or a trigger rejects the update.
  runtime::Task<absl::StatusOr<std::optional<Row>>> Updated(const Row* existing, Row refused);

  // Whether DO UPDATE may change a column of the arbiter index.
  bool MovesArbiter() const;
  bool MustGoRowByRow() const;
  absl::Status NoteWritten(const txn::Key& key);
  // Fails with 21000 if this command, or anything else in its statement, has written the row.
  absl::Status CheckUnwritten(const txn::Key& key) const;

  const Table& table_;
  const TableRules& rules_;
  const InsertPlan::Conflict& conflict_;
  RowChanger& changer_;
  ExecutionContext& context_;
  // The keys of the rows that this command has written. Used only for DO UPDATE.
  absl::flat_hash_set<txn::Key> written_;
  MemoryHold memory_;
  size_t batch_size_ = 0;  // The number of rows in the present call of Write().
  const bool marks_updates_;
  const bool goes_row_by_row_ = MustGoRowByRow();
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_ON_CONFLICT_H_
