// OnConflict: runs INSERT ... ON CONFLICT. It inserts new rows and skips or updates existing ones.
#ifndef SQL_EXEC_WRITE_ON_CONFLICT_H_
#define SQL_EXEC_WRITE_ON_CONFLICT_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/exec/execute.h"
#include "sql/exec/memory_hold.h"
#include "sql/exec/write/row_changer.h"
#include "sql/plan/plan.h"

namespace sql {

class OnConflict {
 public:
  // `plan` must have a conflict clause. All arguments must outlive this object.
  OnConflict(const InsertPlan* plan, RowChanger* changer, ExecutionContext* context);
  ~OnConflict();

  bool updates() const { return !conflict_.update.empty(); }
  // Whether each row must be written before the next one's conflict can be found. Write() must then
  // get one row at a time.
  bool GoesRowByRow() const { return ExcludesRows() || MovesArbiter(); }

  // Writes `rows`, which the changer has prepared, and replaces them with the rows actually
  // inserted or updated. Fails with 21000 if the command would affect a row twice.
  runtime::Task<absl::Status> Write(std::vector<Row>* rows) {
    return changer_.partitions() != nullptr ? WriteToLeaves(rows) : WriteToTable(rows);
  }

 private:
  // A batch, divided into inserts and updates.
  struct Decision {
    std::vector<Row> inserted;
    std::vector<Row> refused;          // Proposed rows whose conflict leads to an update.
    std::vector<txn::Key> refused_by;  // The keys of the existing rows that they conflict with.
    std::vector<txn::Key> conflicts;   // The same for all conflicts, also those of DO NOTHING.
    std::vector<bool> is_insert;       // One flag per row that is not skipped, in input order.
  };
  // For a partitioned table: the same clause for one leaf.
  struct Leaf;
  absl::StatusOr<OnConflict*> ForLeaf(size_t leaf);
  runtime::Task<absl::Status> WriteToLeaves(std::vector<Row>* rows);
  runtime::Task<absl::Status> WriteToTable(std::vector<Row>* rows);
  // Adds a leaf's changes to the transition tables of the partitioned table.
  absl::Status Capture(const std::vector<TableWriter::Change>& changes) const;

  // Applies DO UPDATE to `existing`, with `refused` as the row `excluded`. Returns nullopt if the
  // WHERE clause or a trigger rejects the update.
  runtime::Task<absl::StatusOr<std::optional<Row>>> Updated(const Row* existing, Row refused);

  // Whether an exclusion constraint is among the arbiters.
  bool ExcludesRows() const;
  // Whether DO UPDATE may change a column of the arbiter index.
  bool MovesArbiter() const;
  absl::StatusOr<Decision> Decide(std::vector<Row> rows);
  absl::Status NoteWritten(const txn::Key& key);
  // Fails with 21000 if this command, or anything else in its statement, has written the row.
  absl::Status CheckUnwritten(const txn::Key& key) const;

  const Table& table_;
  const TableRules& rules_;
  const InsertPlan::Conflict& conflict_;
  RowChanger& changer_;
  ExecutionContext& context_;
  TableWriter& writer_;
  // The keys of the rows that this command has written. Used only for DO UPDATE.
  absl::flat_hash_set<txn::Key> written_;
  MemoryHold memory_;
  const bool keeps_order_;  // The rows are returned.
  const bool marks_updates_;
  std::map<size_t, std::unique_ptr<Leaf>> leaves_;
  // For a leaf: the changer of the partitioned table, and the leaf's number there.
  const RowChanger* root_ = nullptr;
  size_t leaf_ = 0;
};

}  // namespace sql

#endif  // SQL_EXEC_WRITE_ON_CONFLICT_H_
