// LockMarks: the explicit locks of one attempt, and the trace that its commit leaves of them for
// the replays of other blocks (TX-REPLAY).
//
// A replay must know who has held a lock while its block did not. A writer of a row leaves a
// version. A transaction that has only locked commits a mark instead, which is the deletion of a
// key that holds no row. Format: docs/formats.md, "Rows".
//
// Place:       right behind a row that was locked exclusively, so that the commit needs no other
//              shard. For other locks it is at the table's start: among the rows, it would have to
//              wait for the readers that share the lock. Each transaction has its own keys there.
//              Those for single rows sort like the rows, so a split can keep them together.
//              A holder of LOCK TABLE also marks each further shard of its rows (TX-ROW-LOCKS).
// Bounds:      beyond NotedLocks::kMax locks, a lock of rows stands for its whole table.
// Owner:       a SqlTransaction, on its loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_LOCK_MARKS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_LOCK_MARKS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/exec/transaction_part.h"
#include "sql/engine/frame/transaction/transaction_core.h"
#include "txn/gateway/read_only.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/rows.h"

namespace sql {

class LoopShared;

// Some explicit locks. Each lies within the keys of one table.
struct NotedLocks {
  static constexpr size_t kMax = 10'000;

  void Add(txn::Lock lock);
  // Whether this very range was added, in this mode or a stronger one.
  bool Has(const txn::Lock& lock) const;
  std::vector<txn::Lock> List() const;

  std::map<std::pair<txn::Key, txn::Key>, txn::LockMode> modes = {};  // By start and end.
  bool widened = false;  // Some locks stand for their tables.
};

class LockMarks : public TransactionPart {
 public:
  // `core` must outlive this object.
  explicit LockMarks(const TransactionCore* core) : core_(*core) {}

  // Notes a lock that was granted. `draws` is StepInputs::draws() from before the request.
  void Note(const txn::Lock& lock, uint64_t draws);
  // Notes a lock that an earlier attempt has taken, and that this one holds too.
  void Inherit(const txn::Lock& lock) { all_.Add(lock); }
  const NotedLocks& all() const { return all_; }
  // Returns what Note() has got since the last call.
  NotedLocks TakeRecent() { return std::exchange(recent_, {}); }
  // The definitions under which the locks were taken, without the transaction's own changes.
  std::shared_ptr<const Catalog> catalog() const { return core_.catalog.committed(); }

  // Promises the locks if a value was drawn under them (TX-DRAW). If one were lost and taken again,
  // a later value could commit first. Call this before each read, write and commit.
  void PromiseIfDrawn() const;

  // Makes the commit leave marks in any case. Otherwise it does so only if the transaction writes,
  // and has drawn a value under a lock or has run several statements.
  void Require() { required_ = true; }

  bool HasCommitWork(CommitStage stage) const override;
  runtime::Task<absl::Status> DoCommitWork(CommitStage stage, CommitContext* commit) override;

 private:
  bool HasDrawn() const;

  const TransactionCore& core_;
  std::optional<uint64_t> draws_before_;  // Those before the first lock.
  NotedLocks all_;
  NotedLocks recent_;
  bool required_ = false;
};

// The holders of a lock that a search is about.
enum class Holders : uint8_t {
  kDrawing,   // Those that have left a mark, and have drawn an id or read the clock under the lock.
  kMarking,   // All that have left a mark.
  kAll,       // Also those that have written a locked key.
  kDeleting,  // As kMarking, and those that have deleted or replaced a locked row.
};

// Whether such a holder of a lock that conflicts with one of `locks` has committed after `since`.
// The caller holds `locks`. Fails with OUT_OF_RANGE if the history is gone.
runtime::Task<absl::StatusOr<bool>> HasOtherHolder(LoopShared* database,
                                                   std::vector<txn::Lock> locks,
                                                   runtime::Timestamp since, Holders holders);
// Like HasOtherHolder(), for the rows that the caller has locked in order to write them.
runtime::Task<absl::StatusOr<bool>> HasLockMarks(LoopShared* database, std::vector<txn::Key> rows,
                                                 runtime::Timestamp since,
                                                 Holders holders = Holders::kMarking);
// Whether a holder of LOCK TABLE has committed writes after `since` and up to the time of
// `present`, in a mode that conflicts with one of these locks on markers (table_markers.h).
runtime::Task<absl::StatusOr<bool>> HasTableHolder(txn::ReadOnly* present,
                                                   std::vector<txn::Lock> markers,
                                                   runtime::Timestamp since);

// Returns a key behind the row and its lock marks that no transaction ever writes.
txn::Key UnusedKeyBehind(const txn::Key& row);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_LOCK_MARKS_H_
