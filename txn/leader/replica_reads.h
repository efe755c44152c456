// ReplicaReads: reads without locks at one replica of a shard (TX-READ-ONLY, TX-STALE).
//
// Place:       one per node, for all its shards. The local gateway calls it directly; remote
//              gateways go through ShardServer.
// Waiting:     a read waits up to `wait_max` for its timestamp to become safe (TX-SAFE-TIME). The
//              leader makes it safe by promising to assign only later timestamps, and waits only
//              for commits on the keys that are read (TX-OWN-KEYS). A follower waits for the
//              leader's next such promise.
// Errors:      see txn/shard/refusal.h.
// Concurrency: one loop.
#ifndef TXN_LEADER_REPLICA_READS_H_
#define TXN_LEADER_REPLICA_READS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "storage/ids.h"
#include "storage/store/view.h"
#include "txn/calls/read_rows.h"
#include "txn/leader/locked_read.h"

namespace paxos {
class Group;
class Host;
}  // namespace paxos
namespace runtime {
class World;
}
namespace truetime {
class TrueTime;
}

namespace txn {

struct ReplicaRead {
  enum class At : uint8_t {
    kTimestamp,  // Read at exactly `timestamp`.
    kAtLeast,    // Read the rows of the safe time, which must be at least `timestamp`.
    kNewest,     // Leader only: read at a timestamp that sees all earlier commits.
  };
  storage::GroupId group;
  At at = At::kTimestamp;
  runtime::Timestamp timestamp = runtime::Timestamp::Min();
  RowsWanted wanted = {};
  runtime::Duration wait_max{};
  // For the gateway: the followers are expected to be safe at the present (TX-LOCAL-READS).
  bool local_reads = false;
  // More reads at this timestamp follow, so a leader tells its followers at once that it is safe.
  bool tells_followers = false;
  runtime::NodeId client = {};  // The node that asks, for the samples of the load. It may be unset.
};

struct ReplicaRows {
  runtime::Timestamp timestamp;  // The read timestamp.
  RowsFound found = {};
  // This replica's safe time for the keys read.
  runtime::Timestamp safe_time = runtime::Timestamp::Min();
  runtime::NodeId leader = {};  // The leader known to the replica. Refusals carry it too.
};

// What a leader may have proposed for some keys, and has not applied yet.
enum class UnderWay : uint8_t { kNothing, kChangeOfOwner, kCommit };

// Makes a leader assign only timestamps above `at`, and returns the end of its log. A follower that
// has applied the last entry can then serve the safe time (TX-DEFER). Others return nullopt.
std::optional<LogEnd> PinLogEnd(paxos::Group* group, runtime::Timestamp at);

class ReplicaReads {
 public:
  // The arguments must outlive this object.
  ReplicaReads(runtime::World* world, truetime::TrueTime* truetime)
      : world_(*world), truetime_(*truetime) {}

  // Pass null while no host is open.
  void SetHost(paxos::Host* host) { host_ = host; }
  // Sets the callback that tells a leader what is under way in a range.
  using FindUnderWay = std::function<UnderWay(storage::GroupId, const KeyRange&)>;
  void SetUnderWay(FindUnderWay find) { under_way_ = std::move(find); }

  // Whether this node has a replica of the group, and whether that replica leads.
  bool Has(storage::GroupId group) const;
  bool Leads(storage::GroupId group) const;
  runtime::Task<absl::StatusOr<ReplicaRows>> Read(ReplicaRead read);
  // Does the work of Read() if the keys are safe already, and the rows are cached (TX-AT-ONCE).
  std::optional<ReplicaRows> TryRead(const ReplicaRead& read);
  // Reads the versions of several shards at once. When the pages together exceed kReadEachBytes,
  // the others are empty and have their whole query as the rest. A page that alone exceeds it is
  // refused.
  static constexpr size_t kReadEachBytes = 2 << 20;
  runtime::Task<std::vector<absl::StatusOr<ReplicaRows>>> ReadEach(std::vector<ReplicaRead> reads);

 private:
  using GroupPtr = std::shared_ptr<paxos::Group>;

  // `bytes` counts the pages of one ReadEach().
  runtime::Task<absl::StatusOr<ReplicaRows>> ReadWithin(ReplicaRead read, size_t* bytes);
  runtime::Task<absl::StatusOr<ReplicaRows>> ReadIn(GroupPtr group, ReplicaRead read);
  // Reads from the cache alone, at a timestamp that is safe.
  bool ReadFromCache(const GroupPtr& group, const RowsWanted& wanted, runtime::Timestamp at,
                     RowsFound* found);
  // Chooses, at the leader, a read timestamp that sees all earlier commits.
  absl::StatusOr<runtime::Timestamp> ChooseNewest(const GroupPtr& group,
                                                  const std::vector<KeyRange>& ranges);
  // Returns the most that is under way in any of the ranges.
  UnderWay UnderWayIn(const GroupPtr& group, const std::vector<KeyRange>& ranges) const;
  // Returns a time up to which all entries on these ranges are applied. A leader tries to raise it
  // to `at` (TX-OWN-KEYS).
  runtime::Timestamp AppliedThrough(const GroupPtr& group, const std::vector<KeyRange>& ranges,
                                    runtime::Timestamp at) const;
  // Waits until the ranges are safe at `at`, or the time is up.
  runtime::Task<void> WaitUntilSafe(GroupPtr group, std::vector<KeyRange> ranges,
                                    runtime::Timestamp at, runtime::Duration wait_max) const;

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  paxos::Host* host_ = nullptr;
  FindUnderWay under_way_;
  runtime::MonotonicTime cached_at_;  // The time of the last read of the cache.
  int cached_then_ = 0;               // The number of reads at exactly that time.
};

}  // namespace txn

#endif  // TXN_LEADER_REPLICA_READS_H_
