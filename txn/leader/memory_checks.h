// What a node refuses to the clients of other nodes when its memory runs out.
//
// Their own nodes cannot see this one's memory, so each call is checked as it is served. Small
// calls cost no reading of the gauge. Without a gauge, nothing is refused.
//
// Concurrency: any shard loop.
#ifndef TXN_LEADER_MEMORY_CHECKS_H_
#define TXN_LEADER_MEMORY_CHECKS_H_

#include <cstddef>

#include "absl/status/status.h"
#include "txn/kernel/lock_table.h"
#include "txn/leader/attempt.h"

namespace google::protobuf {
class MessageLite;
}

namespace txn {

// These two refuse a large message with kNotNow. Its memory is needed only briefly, so the caller
// tries again.
absl::Status CheckMemoryForRequest(const google::protobuf::MessageLite& request);
absl::Status CheckMemoryForReply(const google::protobuf::MessageLite& reply);

// Refuses with kOverloaded, because locks stay, and a failure frees those that the attempt
// has. `table` is null at a follower.
absl::Status CheckMemoryForLocks(const LockTable* table, const Attempt& attempt, size_t wanted);

}  // namespace txn

#endif  // TXN_LEADER_MEMORY_CHECKS_H_
