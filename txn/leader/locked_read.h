// LockedRead: a request to a leader to take locks and then read, and LockedRows, its result.
//
// A gateway passes these objects to a leader on its own node. Only for another node do they become
// the AccessRequest and AccessReply of txn/service.proto, which describes their fields.
#ifndef TXN_LEADER_LOCKED_READ_H_
#define TXN_LEADER_LOCKED_READ_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "paxos/kernel/ballot.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "txn/calls/read_rows.h"
#include "txn/kernel/lock.h"
#include "txn/leader/attempt.h"
#include "txn/service.pb.h"

namespace txn {

struct LockedRead {
  storage::GroupId group = {};
  Attempt attempt = {};
  std::vector<Lock> locks = {};
  isochron::txn::AccessRequest::OnConflict on_conflict = isochron::txn::AccessRequest::WOUND;
  RowsWanted wanted = {};     // It has no program.
  size_t existence_gets = 0;  // This many keys at the end of `wanted.get` need no value.
  bool may_follow = false;
  Following following = {};
  std::vector<Lock> watched = {};
  runtime::Timestamp unchanged_since = {};
  runtime::Duration wait_max{};
  runtime::Duration promise_for{};
  bool timed = false;
  // The gateway may serve the request at its own replica instead (TX-DEFER). This is not sent.
  bool lock_is_optional = false;
  std::optional<runtime::Timestamp> pin = {};
};

// The end of a leader's log: no entry has or will get a timestamp in (last_entry, safe_time].
struct LogEnd {
  runtime::Timestamp last_entry;
  runtime::Timestamp safe_time;
};

struct LockedRows {
  paxos::Ballot ballot = {};
  uint64_t generation = 0;
  runtime::Timestamp held_at = {};
  runtime::Timestamp promised = {};
  std::vector<uint32_t> skipped = {};
  RowsFound found = {};
  runtime::Timestamp read_through = {};
  std::vector<TransactionId> follows = {};
  ColumnMask doubtful = 0;
  std::optional<Key> changed = {};
  runtime::Duration lock_wait{};
  std::string waited_for = {};
  std::optional<LogEnd> log_end = {};
  bool deferred = false;  // No lock was taken, and only `found` is set. This is not sent.
};

namespace wire {

isochron::txn::AccessRequest Encode(const LockedRead& read);
// Returns INVALID_ARGUMENT if a range is empty.
absl::StatusOr<LockedRead> Decode(isochron::txn::AccessRequest* request);
isochron::txn::AccessReply Encode(LockedRows rows, bool may_pack);
// Returns DATA_LOSS if the reply does not fit `wanted`.
absl::StatusOr<LockedRows> Decode(const RowsWanted& wanted, isochron::txn::AccessReply* reply);

}  // namespace wire
}  // namespace txn

#endif  // TXN_LEADER_LOCKED_READ_H_
