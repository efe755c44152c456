// LoopRows: the way from a running plan to its transaction, which belongs to the session loop.
//
// A plan is self-contained (runtime/tasks/interrupt.h), so it may be computing beside the loop.
// Each call first returns to the loop, and stays there until it has ended.
#ifndef SQL_ENGINE_FRAME_LOOP_ACCESS_H_
#define SQL_ENGINE_FRAME_LOOP_ACCESS_H_

#include <cstdint>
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
  LoopRows(const Frame* frame, SqlTransaction* transaction, const TableLocator* locator,
           const txn::ReadPoint* read_point);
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

  ReadTask Read(RowRead read) override;
  absl::Status Write(RowWrite&& write) override;

 private:
  // What a replay must learn of the rows that a read finds, besides their contents.
  enum class Hold : uint8_t { kNothing, kTheirKeys, kUntracedLock };
  // `key` is the first one of the read.
  Hold HoldOf(const txn::Key& key, RowLock lock) const;
  void NoteFound(absl::string_view key, absl::string_view value, Hold hold) const;
  // Tells a replay at a weaker level about the locks that guard the result of a check.
  void NoteCheckLocks(const RowRead& read) const;
  bool IsExplicitLock(const txn::Key& key, RowLock lock) const;

  ReadTask ReadKeys(RowRead&& read);
  ReadTask ReadPages(RowRead&& read);
  // Passes the read on, and tells the transaction's LockMarks what a locking clause has locked.
  ReadTask ReadAndNoteLocks(RowRead&& read) const;
  // Like StayOnLoop(), at the read point. A read of keys with kTheirKeys needs them in `keys`.
  ReadTask Run(ReadTask read, Hold hold = Hold::kNothing, std::vector<txn::Key> keys = {});

  // These show keys to the statement's route, and fail if it is to run on another node.
  absl::Status CheckRoute(absl::Span<const txn::Key> keys, bool writes = false) const;
  absl::Status CheckRoute(const RowRead& read) const;

  void CountKeys(const std::vector<txn::Key>& keys) const;
  void CountPage(const txn::ScanQuery& query, const txn::ScanPage& page) const;
  ReadTask MeasurePages(RowRead read);

  const ExecutionContext* measured_ = nullptr;
  const txn::ShardMap* map_ = nullptr;
  bool send_programs_ = true;
  txn::ColumnMask shown_ = txn::kAllColumns;
  const Frame& frame_;
  SqlTransaction* const rows_;
  const txn::ReadPoint* const read_point_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_LOOP_ACCESS_H_
