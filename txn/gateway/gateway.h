// Gateway: the entry point for transactions. A node has one on each of its loops.
//
//   CO_ASSIGN_OR_RETURN(Timestamp s, co_await gateway.Run([](Transaction* t) { return Pay(t); }));
//
// Place:       stays on the loop that created it. The world, the clock, the map and the local
//              shards must outlive it.
// Routing:     uses the shard map and each group's last known leader, and follows redirects.
// Retries:     a call that certainly had no effect is retried with backoff and jitter until its
//              deadline. A commit is sent once; if the reply is lost, the gateway asks for the
//              outcome (TX-ONCE). Run() retries an aborted transaction with its original age, so it
//              eventually wins.
// Keep-alives: go to the groups in which open transactions hold locks (TX-ALIVE).
// Limits:      beyond `transactions_max`, a transaction's first call fails with RESOURCE_EXHAUSTED.
// Concurrency: one loop.
#ifndef TXN_GATEWAY_GATEWAY_H_
#define TXN_GATEWAY_GATEWAY_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "storage/files/builder_options.h"
#include "storage/ids.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/shortcuts.h"
#include "txn/gateway/transaction.h"
#include "txn/kernel/outcomes.h"

namespace runtime {
class Experiments;
class ScratchSpace;
class World;
}  // namespace runtime
namespace truetime {
class TrueTime;
}

namespace txn {

class GatewayCore;
class ShardMap;
class ShardServer;

// When the reads of a table may defer their locks (calm_tables.h).
struct CalmOptions {
  int quiet_reads = 1000;  // The quiet reads in a row that make a table calm.
  // A read that finds a younger version is not quiet.
  runtime::Duration version_age = std::chrono::seconds(3);
  // A table is not calm for this long after one of its deferred reads has failed.
  runtime::Duration pause_after_change = std::chrono::hours(1);
};
// For tests: locks are deferred wherever that is possible.
inline constexpr CalmOptions kAlwaysCalm{
    .quiet_reads = 0, .version_age = {}, .pause_after_change = {}};

struct GatewayOptions {
  size_t file_bytes_max() const { return parts_per_file * part_bytes; }

  // Timeout of a whole read, commit or other call, including its retries. It includes lock waits,
  // except those of a patient transaction.
  runtime::Duration call_max = std::chrono::seconds(10);
  // Timeout of one try at one node. The next try goes to another member.
  runtime::Duration attempt_max = std::chrono::seconds(2);
  // The pause between tries starts at the minimum and doubles, with jitter, up to the maximum.
  runtime::Duration backoff_min = std::chrono::milliseconds(2);
  runtime::Duration backoff_max = std::chrono::milliseconds(200);
  // How long a snapshot read waits for one replica before it also asks the next.
  runtime::Duration hedge_after = std::chrono::milliseconds(20);
  // Limit on the attempts of one Run().
  int attempts_max = 50;
  // The interval between an open transaction's keep-alives.
  runtime::Duration keep_alive_every = std::chrono::seconds(2);
  size_t transactions_max = 10'000;
  // The size of a transaction's buffer: keys, values and a fixed overhead per write. A transaction
  // within it commits with one log entry per group. A larger one is staged (TX-STAGE).
  size_t write_bytes_max = 3 << 20;
  // Holds the writes beyond the buffer. It must outlive the gateway. If null, they are refused.
  runtime::ScratchSpace* scratch = nullptr;
  // The size of a staged part.
  size_t part_bytes = 256 << 10;
  // Limit on one value. It leaves room for a datum of 256 MiB and the rest of its row.
  size_t value_bytes_max = 257 << 20;
  // Beyond this size of a transaction's locks in one group, neighbouring locks are joined into
  // ranges (TX-ESCALATE).
  size_t lock_bytes_max = 2 << 20;
  // A transaction that has sent no request for this long confirms its locks before it commits.
  runtime::Duration confirm_after = std::chrono::milliseconds(100);
  // The length of the promise that a lock request asks for (TX-PROMISE). With zero, a read of a
  // recent row costs a second round trip, which confirms the locks in other groups.
  runtime::Duration promise_length = std::chrono::milliseconds(500);
  CalmOptions calm = {};
  // Staged rows of one index form a row file if they have this size (TX-FILE).
  size_t file_bytes_min = 64 << 10;
  // A file takes the rows of up to this number of parts. It must fit into the log's window.
  size_t parts_per_file = 8;
  storage::BuilderOptions files = {};
};

// What a gateway fixes about an attempt that another one runs for it, so that it can Conclude() the
// attempt without hearing from there (TX-FORWARD). It needs level 2.
struct Delegation {
  TransactionId id;
  storage::GroupId coordinator;
};

// The options of Gateway::Begin(). They do not change during the attempt.
struct TransactionOptions {
  bool Takes(Shortcut shortcut) const { return !disabled.Has(shortcut); }

  // To retry an aborted transaction, pass its age.
  std::optional<Age> age = {};
  // Runs the attempt for another gateway. It commits under this id and coordinator, or not at all.
  std::optional<Delegation> delegation = {};
  // If set, the transaction is *patient*: its lock waits last until they are cancelled, instead of
  // at most `call_max`, and Commit() ignores cancellation while its outcome is open. The function
  // describes the user and the present statement, for the error that names a deadlock.
  std::function<std::string()> patient_owner = nullptr;
  // Lets ReadQuery::lock_is_optional take effect. It does so only in a transaction's first attempt,
  // so that a retry cannot fail for the same reason.
  bool spares_locks = false;
  // Likewise, but for reads of calm tables at this node's replica (TX-DEFER).
  bool defers_locks = false;
  // Records a latency breakdown.
  bool keeps_timeline = false;
  ShortcutSet disabled = {};
  // Until Transaction::KeepLocks(), a write or a stronger lock, its shared and update locks only
  // serve to keep its reads true. If it loses them, it goes on as a snapshot (TX-GIVE-WAY).
  bool gives_way = false;
};

class Gateway {
 public:
  // `local` gives access to this node's shards without the network. It may be null.
  Gateway(runtime::World* world, truetime::TrueTime* truetime, ShardMap* map, ShardServer* local,
          GatewayOptions options);
  // Requires that Close() has finished, or that the node has crashed.
  ~Gateway();
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  // Stops the background work. All transactions must have been destroyed.
  runtime::Task<void> Close();

  // Starts an attempt.
  std::unique_ptr<Transaction> Begin(TransactionOptions options = {});
  // Returns an id for a Delegation. Fails where the first call of a transaction would.
  absl::StatusOr<TransactionId> NewId();
  std::unique_ptr<ReadOnly> BeginReadOnly(ReadBound bound);
  // Returns the newest timestamp, at most `staleness` old, at which the near replicas can serve
  // `ranges` at once (TX-STALE). A replica is near if it is on this node, or else on one of
  // `neighbours`. A shard without a near replica that is recent enough does not count.
  runtime::Task<absl::StatusOr<runtime::Timestamp>> NewestNearby(std::vector<KeyRange> ranges,
                                                                 runtime::Duration staleness,
                                                                 std::vector<NodeId> neighbours);
  // Asks one replica once for a page of its rows at `at`. The range lies within its shard. If the
  // node has answered, an error is a refusal (txn/shard/refusal.h).
  runtime::Task<absl::StatusOr<ScanPage>> ScanReplica(NodeId node, storage::GroupId group,
                                                      runtime::Timestamp at, ScanQuery query);

  // Run() executes `body`, commits, and returns the commit timestamp. It retries on ABORTED. Any
  // other error from the body rolls the transaction back and is returned. The optional `age` passes
  // in the age of an earlier failed run, and receives this run's age. Without an age, the
  // transaction starts as the youngest.
  using Body = std::function<runtime::Task<absl::Status>(Transaction*)>;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> Run(Body body,
                                                        std::optional<Age>* age = nullptr);

  // Deletes all rows of a range that will never be written again, with one log entry in each of its
  // shards (TX-DROP). Each shard deletes at its own timestamp, after the call has begun. After an
  // error, some may have done that or may still do it; call it again. It needs MayDeleteRanges().
  runtime::Task<absl::Status> DeleteRange(KeyRange range);
  bool MayDeleteRanges() const;

  // Forces and returns the outcome of a commit that returned UNKNOWN (TX-ONCE). `coordinator` is
  // Transaction::coordinator(). Returns OUT_OF_RANGE if the outcome is no longer kept.
  runtime::Task<absl::StatusOr<Outcome>> Conclude(TransactionId id, storage::GroupId coordinator);

  // The node that last proved to lead the group, if any has. LearnLeader() passes on such a hint.
  std::optional<NodeId> KnownLeader(storage::GroupId group) const;
  void LearnLeader(storage::GroupId group, NodeId leader);
  // Tells which nodes are in other regions, so that reads try the replicas of this one first.
  void SetDistant(std::set<NodeId> nodes);
  bool IsDistant(NodeId node) const;
  // Sets the test for the keys whose leaders promise safe time ahead (TX-LOCAL-READS). It may be
  // null. A wrong answer costs only time.
  void SetLocalReads(std::function<bool(const Key&)> has_local_reads);
  // Sets further such keys, which the shard master has chosen (SH-COMMON). The ranges are sorted.
  void SetCommonKeys(std::vector<KeyRange> ranges);

  const GatewayOptions& options() const;
  runtime::Experiments& experiments();
  // This node's possibly stale map of keys to shards.
  const ShardMap& map() const;
  // For Enclosure, and the simulator's invariants.
  const GatewayCore& core() const { return *core_; }

 private:
  const std::unique_ptr<GatewayCore> core_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_GATEWAY_H_
