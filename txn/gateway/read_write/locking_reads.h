// LockingReads: the reads of section 4.2.1 of the Spanner paper. The leader of each key locks it,
// and returns its newest row. Unlike in the paper, a read also sees the transaction's own writes.
//
// Guarantee:   when a read returns, it and all earlier ones are true at one time (TX-TRUE-READS).
// Moved keys:  a request for keys that have moved is repeated at their new shard (TX-RECLAIM).
// Owner:       a ReadWrite, on its loop. Errors are for the session.
#ifndef TXN_GATEWAY_READ_WRITE_LOCKING_READS_H_
#define TXN_GATEWAY_READ_WRITE_LOCKING_READS_H_

#include <cstddef>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/locker.h"
#include "txn/gateway/transaction.h"
#include "txn/gateway/writes/page_maker.h"

namespace txn {

// The keys of a Lookup that one group serves.
struct LookupPart {
  storage::GroupId group;
  ColumnMask columns;                             // Those that its request locks.
  absl::InlinedVector<size_t, 4> positions = {};  // In the query's keys.
};

// A locking read of single keys that is under way.
struct Lookup {
  bool skips() const { return query.at_conflict == AtConflict::kSkip; }
  // Returns the group's part, which it adds if necessary.
  LookupPart& PartFor(storage::GroupId group);

  const ReadQuery& query;
  const LockMode mode;
  const ColumnMask columns;
  ReadResult result = {};
  absl::InlinedVector<bool, 16> written = {};  // The value is the transaction's own.
  absl::InlinedVector<bool, 16> done = {};
  absl::InlinedVector<LookupPart, 1> parts = {};  // The next requests, sorted by group.
};

class LockingReads {
 public:
  LockingReads(AttemptState* state, Locker* locker) : state_(*state), locker_(*locker) {}

  // Each of these takes a query with a lock.
  runtime::Task<absl::StatusOr<ReadResult>> Get(ReadQuery query);
  runtime::Task<absl::StatusOr<ReadResult>> ScanInTurn(ReadQuery query);
  // Scans of different groups run at once.
  runtime::Task<absl::StatusOr<ReadResult>> Scan(ReadQuery query);
  // Serves ReadQuery::changed_since.
  runtime::Task<absl::StatusOr<ReadResult>> FindChange(ReadQuery query);

  // Ends a read that has fetched its rows, or has failed with `status`.
  runtime::Task<absl::Status> Finish(absl::Status status);

 private:
  // --- Errors are refusals ---

  // Fills in the values that the transaction has written.
  absl::Status FindWrites(Lookup* lookup) const;
  // Sorts the keys that are not done into parts.
  absl::Status Route(Lookup* lookup);
  // Locks and reads the keys of a part: at once if that is allowed and possible, and else by a task
  // that it appends.
  absl::Status GetPart(LookupPart* part, Lookup* lookup, bool may_call, MonotonicTime deadline,
                       std::vector<runtime::Task<absl::Status>>* tasks);
  LockedRead RequestFor(const LookupPart& part, const Lookup& lookup);
  runtime::Task<absl::Status> AwaitRows(LockedRead read, const LookupPart* part, Lookup* lookup,
                                        MonotonicTime deadline);
  void TakeRows(LockedRead* read, LockedRows* reply, const LookupPart& part, Lookup* lookup);
  // Locks and reads one shard's part of a scan.
  runtime::Task<absl::Status> ScanIn(PageMaker::Stretch* stretch, const ReadQuery* query,
                                     MonotonicTime deadline);

  AttemptState& state_;
  Locker& locker_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_LOCKING_READS_H_
