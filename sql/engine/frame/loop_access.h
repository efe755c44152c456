// LoopRows: the way from a running plan to its transaction, which belongs to the session loop.
//
// A plan is self-contained (runtime/tasks/interrupt.h), so it may be computing beside the loop.
// Each call first returns to the loop, and stays there until it has ended.
#ifndef SQL_ENGINE_FRAME_LOOP_ACCESS_H_
#define SQL_ENGINE_FRAME_LOOP_ACCESS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/row_access.h"
#include "sql/engine/exec/usage_tally.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "txn/calls/shard_map.h"

namespace sql {

class Frame;

// Runs `task` under a scope that is not self-contained.
template <typename T>
runtime::Task<T> StayOnLoop(runtime::Task<T> task) {
  runtime::CancelScope scope(co_await runtime::CurrentCancelScope());
  co_return co_await runtime::Under(&scope, std::move(task));
}

class LoopRows final : public RowAccess {
 public:
  // Reads see the transaction's writes before `*read_point`, or all if either pointer is null.
  // The session of `frame` learns of all rows that are found (step_inputs.h).
  LoopRows(const Frame* frame, SqlTransaction* transaction, txn::ReadPoint* read_point);
  // Adds the tally to the usage counts of the loop. `frame` must still exist.
  ~LoopRows() override;
  LoopRows(const LoopRows&) = delete;
  LoopRows& operator=(const LoopRows&) = delete;

  // Charges round trips and shards to `context->running`. Without `send_programs`, scan
  // programs run at the gateway. The pointers must outlive this object.
  void Measure(const ExecutionContext* context, const txn::ShardMap* map, bool send_programs) {
    measured_ = context;
    map_ = map;
    send_programs_ = send_programs;
  }

  // Says that the plan shows only these columns of the rows that it updates (TX-FOLLOW-BLOCK).
  void ShowOnly(txn::ColumnMask columns) { shown_ = columns; }

  runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<txn::Key> keys,
                                                 RowLock lock) override {
    return GetColumns(std::move(keys), lock, {});
  }
  runtime::Task<absl::StatusOr<txn::Values>> GetColumns(std::vector<txn::Key> keys, RowLock lock,
                                                        ColumnUse use) override;
  runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, RowLock lock) override;
  runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanEach(
      std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) override;
  std::vector<txn::KeyRange> CutAtShards(std::vector<txn::KeyRange> ranges) const override;
  runtime::Task<absl::StatusOr<std::vector<bool>>> LockExistence(
      std::vector<txn::Key> keys) override;
  runtime::Task<absl::StatusOr<std::vector<bool>>> TryLock(std::vector<txn::Key> keys,
                                                           RowLock lock) override;
  Isolation isolation() const override { return rows_->isolation(); }
  runtime::Task<absl::Status> LockUnchanged(std::vector<txn::Key> keys, RowLock lock) override;
  runtime::Task<absl::StatusOr<storage::VersionPage>> ScanVersions(
      storage::VersionQuery query) override;
  void Foresee(std::vector<txn::Lock>&& locks) override;
  absl::Status Reach(TableId table) override;
  bool AsksAtOnce(const std::vector<const Table*>& partitions) const override;
  bool IsDistant(const Table& table) const override;
  PendingChecks* pending_checks() override { return rows_->pending_checks(); }
  UsageTally* usage() override { return &usage_; }
  bool has_read_point() const override { return read_point_ != nullptr && *read_point_ != nullptr; }
  absl::StatusOr<bool> IsWrittenAfterReadPoint(const txn::Key& key) const override;
  void DropReadPoint() override;
  uint64_t NextMarkNumber() override;
  absl::StatusOr<bool> HasDeleted(const txn::Key& key) const override;
  void NoteInsertion(TableId table) override;
  bool RecordsPassingRows(const Table& table) const override;
  absl::Status RecordIfWritten(const Table& table, const txn::Key& key) override;
  absl::Status Put(txn::Key key, std::string value) override {
    return Update(std::move(key), std::move(value), txn::kAllColumns);
  }
  absl::Status Update(txn::Key key, std::string value, txn::ColumnMask columns) override;
  absl::Status Delete(txn::Key key) override;
  absl::Status PutAll(const txn::SortedRows& rows) override;
  bool MayHaveDeleted(const txn::SortedRows& rows) const override;

 private:
  // What a replay must learn of the rows that a read finds, besides their contents.
  enum class Hold : uint8_t { kNothing, kTheirKeys, kUntracedLock };
  // `key` is the first one of the read.
  Hold HoldOf(const txn::Key& key, RowLock lock) const;
  void NoteFound(absl::string_view key, absl::string_view value, Hold hold) const;
  // These tell a replay at a weaker level about the locks that guard the result of a check.
  bool NotesCheckLocks(RowLock lock) const;
  void NoteCheckLocks(absl::Span<const txn::Key> keys, RowLock lock) const;
  void NoteCheckLocks(absl::Span<const txn::ScanQuery> queries, RowLock lock) const;
  // The parts of a read, in order, with nullopt where no locking clause asks for the lock. It is
  // empty if none does.
  using Asked = std::vector<std::optional<txn::ScanQuery>>;
  Asked ExplicitParts(absl::Span<const txn::Key> keys, RowLock lock) const;
  Asked ExplicitParts(absl::Span<const txn::ScanQuery> queries, RowLock lock) const;
  // Makes `read` tell the transaction's LockMarks what it has locked of these parts.
  template <typename T>
  runtime::Task<T> Noting(runtime::Task<T> read, Asked asked, RowLock lock) const;
  bool IsExplicitLock(const txn::Key& key, RowLock lock) const;
  // A read of single keys with kTheirKeys needs them in `keys`.
  template <typename T>
  runtime::Task<T> Read(runtime::Task<T> read, Hold hold = Hold::kNothing,
                        std::vector<txn::Key> keys = {});

  // These show keys to the statement's route, and fail if it is to run on another node.
  absl::Status CheckRoute(absl::Span<const txn::Key> keys, bool writes = false) const;
  absl::Status CheckRoute(absl::Span<const txn::ScanQuery> queries) const;

  void CountKeys(const std::vector<txn::Key>& keys) const;
  void CountPage(const txn::ScanQuery& query, const txn::ScanPage& page) const;
  runtime::Task<absl::StatusOr<txn::ScanPage>> MeasuredScan(txn::ScanQuery query, RowLock lock,
                                                            Asked asked);
  runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> MeasuredScanEach(
      std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program, Asked asked);

  const ExecutionContext* measured_ = nullptr;
  const txn::ShardMap* map_ = nullptr;
  bool send_programs_ = true;
  txn::ColumnMask shown_ = txn::kAllColumns;
  const Frame& frame_;
  SqlTransaction* const rows_;
  txn::ReadPoint* const read_point_;
  UsageTally usage_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_LOOP_ACCESS_H_
