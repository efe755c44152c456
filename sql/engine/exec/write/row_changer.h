// RowChanger: takes rows of one table through the steps of a change, in PostgreSQL's order.
//
//   1. Prepare(): BEFORE row triggers, generated columns, policies, NOT NULL and CHECK.
//   2. Write():   the row and its index entries. Foreign keys and AFTER row triggers are queued.
//
// Write steps use only the RowChanger of the table that they name, which applies its policies. For
// the other steps, a partitioned table passes each row on to its leaf (partition_changer.h).
// A view takes only the first step, in which its INSTEAD OF triggers fire. In all calls, `before`
// is null for an insert and `after` for a delete. A row may have more values than the table.
#ifndef SQL_ENGINE_EXEC_WRITE_ROW_CHANGER_H_
#define SQL_ENGINE_EXEC_WRITE_ROW_CHANGER_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/write/constraints.h"
#include "sql/engine/exec/write/table_triggers.h"
#include "sql/engine/exec/write/table_writer.h"

namespace sql {

class PartitionChanger;

class RowChanger {
 public:
  using Change = TableWriter::Change;
  using Changes = TableWriter::Changes;
  using Pass = TableWriter::Pass;

  // `assigned` lists the columns of SET, and is null without updates. All arguments must outlive
  // this object.
  RowChanger(const TableRules* rules, const std::vector<size_t>* assigned,
             ExecutionContext* context);

  ~RowChanger();

  // See Cursor::Rewind(). BeginRun() must precede all other calls of the next run.
  [[nodiscard]] bool Rewind();
  void BeginRun() { writer_.BeginRun(); }

  const TableRules& rules() const { return rules_; }
  PartitionChanger* partitions() const { return partitions_.get(); }  // May be null.
  // Makes Prepare() apply the checks of row level security, which must outlive this object.
  void Obey(const PolicyChecks* policies) {
    if (!policies->inserted.empty() || !policies->updated.empty()) policies_ = policies;
  }
  bool has_policies() const { return policies_ != nullptr; }
  // Fails with 42501 unless the policies let ON CONFLICT DO UPDATE change this row.
  runtime::Task<absl::Status> CheckConflicting(const Row* row) {
    return CheckPolicies(&policies_->conflicting, row);
  }

  // Fails with 42501 unless all checks hold for the row.
  runtime::Task<absl::Status> CheckPolicies(const std::vector<PolicyCheck>* checks, const Row* row);

  txn::Key KeyOf(const Row& row) const;
  // Null if the table has none. The caller fires the statement triggers.
  TableTriggers* triggers() const { return triggers_.get(); }
  TableWriter& writer() { return writer_; }
  const RowConstraints& constraints() const { return constraints_; }
  // For an update whose rows may lack these columns (untouched_columns.h).
  void CopyColumns(const std::vector<size_t>& columns) {
    constraints_.IgnoreColumns(columns);
    writer_.CopyColumns(columns);
  }
  // Makes the transition tables show a move between partitions as a delete and an insert, and not
  // as an update. PostgreSQL does so for MERGE.
  void SplitMoves() { splits_moves_ = true; }
  // Whether each row must be written before the next one is prepared.
  bool goes_row_by_row(Trigger::Event event) const;
  // Whether an update must pass the old row as `before`. Otherwise it may pass the new row.
  bool needs_old_rows() const { return writer_.needs_old_rows() || triggers_ || partitions_; }
  // See TableWriter for these two.
  bool moves_unique_keys() const { return writer_.moves_unique_keys() || partitions_; }
  runtime::Task<absl::Status> ReadAhead(const Batch* rows);

  // Returns false if a trigger skips the row. It may change `after`.
  runtime::Task<absl::StatusOr<bool>> Prepare(const Row* before, Row* after);
  // Whether the last Prepare() has skipped a row that had already left its partition, and so has
  // deleted it.
  bool has_dropped_row() const { return has_dropped_row_; }
  // Unless this holds, PrepareAtOnce() does the same without a coroutine.
  bool waits(Trigger::Event event) const {
    return constraints_.waits() || rules_.partition_checks_wait || Precede(event) || has_policies();
  }
  absl::Status PrepareAtOnce(Row* after) const;
  // The two parts of Prepare().
  runtime::Task<absl::StatusOr<bool>> FireBefore(const Row* before, Row* after);
  runtime::Task<absl::StatusOr<bool>> Check(const Row* before, Row* after);

  // Whether the new version of a row still belongs to the partition that stores the old one.
  runtime::Task<absl::StatusOr<bool>> StaysInPartition(const Row* after) const;

  // Whether another part of the statement, and not a trigger or a function, has changed the row.
  absl::StatusOr<bool> IsOwnChange(const txn::Key& key) const;
  // Drops the rows that another part of the statement has changed, so each changes only once.
  absl::Status SkipWritten(Batch* rows) const;
  // Fails with 27000 if a trigger or a function has changed the row since the statement read it.
  // Going on would lose that change, and leave its index entries behind. Call it before Write().
  absl::Status CheckUnchanged(const Row& before, Trigger::Event event) const;
  // See TableWriter::Write().
  runtime::Task<absl::Status> Write(Changes changes, Pass pass = Pass::kBoth);

 private:
  bool Precede(Trigger::Event event) const;
  bool is_view() const { return rules_.table->kind == Table::Kind::kView; }
  // Whether the statement's own changes must be told from those of its triggers and functions.
  bool notes_own_changes() const { return context_.changes_overlap && context_.row_by_row; }
  runtime::Task<absl::Status> NoteAndWrite(Changes changes, Pass pass);
  runtime::Task<absl::Status> WriteToTable(Changes changes, Pass pass);
  runtime::Task<absl::Status> DropMovingRow(const Row* before);
  // `after` is null if the new partition has skipped the row.
  absl::Status CaptureMove(const Row* before, const Row* after);
  runtime::Task<absl::Status> CaptureAndRoute(Changes changes, Pass pass);
  runtime::Task<absl::Status> WriteAndQueue(Changes changes, Pass pass);

  const TableRules& rules_;
  ExecutionContext& context_;
  const std::unique_ptr<TableTriggers> triggers_;
  const std::unique_ptr<PartitionChanger> partitions_;
  RowConstraints constraints_;
  TableWriter writer_;
  const PolicyChecks* policies_ = nullptr;
  bool splits_moves_ = false;
  bool has_dropped_row_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_ROW_CHANGER_H_
