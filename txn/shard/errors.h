// The errors of reads in a shard. Each is a refusal (refusal.h) that says where and when to retry.
#ifndef TXN_SHARD_ERRORS_H_
#define TXN_SHARD_ERRORS_H_

#include <string>

#include "absl/status/status.h"
#include "txn/shard/commands.h"

namespace txn {

// UNAVAILABLE: the replica has not restored its state yet. Retry here later.
absl::Status NoState(storage::GroupId group);
// UNAVAILABLE: retry here once the safe time has reached `at`. The message gives the lag.
absl::Status NotSafeYet(storage::GroupId group, Timestamp at, Timestamp safe);
// Describes the keys of a shard, like PrintKeys().
std::string PrintRanges(const KeySet& keys);
// FAILED_PRECONDITION: retry at the group that now has these keys.
absl::Status NotInShard(storage::GroupId group, const KeyRange& range,
                        const ShardDescriptor& descriptor);
// Returns the refusal for a key that was written after a read without a lock (TX-READ-AHEAD).
absl::Status ChangedAfterRead(const Key& key);

}  // namespace txn

#endif  // TXN_SHARD_ERRORS_H_
