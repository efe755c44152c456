// CommitCall and PrepareCall: a gateway's requests to commit a transaction, and to prepare it.
//
// A gateway passes these objects to a leader on its own node. Only for another node do they become
// the CommitRequest and PrepareRequest of txn/service.proto, which describes their fields.
#ifndef TXN_LEADER_COMMIT_CALLS_H_
#define TXN_LEADER_COMMIT_CALLS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/prepared_table.h"
#include "txn/leader/attempt.h"
#include "txn/service.pb.h"

namespace txn {

struct CommitCall {
  GroupId group = {};
  Attempt attempt = {};
  std::vector<Write> writes = {};
  isochron::txn::StagedWrites staged = {};
  std::vector<Lock> locks = {};
  // The keys that were read without locks, and the timestamp of those reads (TX-READ-AHEAD).
  std::vector<Lock> watched = {};
  Timestamp unchanged_since = {};
  runtime::Duration wait_max{};
  std::vector<GroupId> writers = {};  // The other written groups, which prepare.
  std::vector<GroupId> readers = {};  // The read-only groups, which give read guards.
  Timestamp commit_by = Timestamp::Max();
  std::vector<TransactionId> follows = {};  // The proposed commits whose rows it has read.
  bool forwarded = false;                   // See ProposedCommit.
  bool timed = false;
};

struct PrepareCall {
  GroupId group = {};
  Attempt attempt = {};
  GroupId coordinator = {};
  NodeId coordinator_node = {};
  std::vector<Write> writes = {};
  isochron::txn::StagedWrites staged = {};
  bool report_here = false;
};

namespace wire {

// Both Decode() refuse a malformed request as kInvalid.
isochron::txn::CommitRequest Encode(const CommitCall& call);
absl::StatusOr<CommitCall> Decode(isochron::txn::CommitRequest* request);
isochron::txn::PrepareRequest Encode(const PrepareCall& call);
absl::StatusOr<PrepareCall> Decode(isochron::txn::PrepareRequest* request);

}  // namespace wire
}  // namespace txn

#endif  // TXN_LEADER_COMMIT_CALLS_H_
