// ShardMaster: collects a picture of the cluster, runs Decide() on it and sends the resulting
// orders (SH-MASTER). It is the paper's placement driver and zonemaster in one. It knows the data
// only as ranges of keys, for which the floor above has wishes (range_wishes.h).
//
// Place:       one per node, on its loop. Only the one on the first shard's leader is active. The
//              others can take pictures and send an operator's manual orders.
// Crash:       operators' requests are stored in rows, and the next picture shows unfinished work.
//              Two masters may safely be active at once (SH-FENCE).
// Health:      the active master sends every node a heartbeat each second and feeds an accrual
//              failure detector (shardmaster/kernel/failure_detector.h).
// Load:        each node's ShardMaster measures that node (node_meter.h). If a reply to a heartbeat
//              says that a load has begun, the next round starts at once.
// Concurrency: one loop. A helper thread reads the leaders' reports and runs Decide().
#ifndef SHARDMASTER_MASTER_H_
#define SHARDMASTER_MASTER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/directory/shard_directory.h"
#include "cluster/loops/shard_loops.h"
#include "runtime/metrics/processor_time.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"
#include "shardmaster/kernel/failure_detector.h"
#include "shardmaster/kernel/known_loads.h"
#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/picture.h"
#include "shardmaster/kernel/splits/common_tables.h"
#include "shardmaster/kernel/splits/trials.h"
#include "shardmaster/master_rows.h"
#include "shardmaster/node_gauge.h"
#include "shardmaster/node_meter.h"
#include "shardmaster/range_wishes.h"

namespace isochron::server {
class HealthReply;
class LeadsReply;
}  // namespace isochron::server

namespace shardmaster {

struct ShardMasterOptions {
  // The default rules, which operators can override.
  Rules rules = {};
  double requests_max = Picture().requests_max;
  // The pause between rounds: when idle, after a round with orders, and when a replica is ready for
  // its next step.
  runtime::Duration look_every = std::chrono::seconds(5);
  runtime::Duration look_again = std::chrono::milliseconds(500);
  runtime::Duration look_soon = std::chrono::milliseconds(20);
  // The heartbeat interval, and how long a node may be unreachable before it is replaced.
  runtime::Duration beat_every = std::chrono::seconds(1);
  runtime::Duration replace_after = std::chrono::minutes(10);
  runtime::Duration call_timeout = std::chrono::seconds(1);
  // The timeout for an order. A promotion may have to wait for the learner to catch up.
  runtime::Duration change_timeout = std::chrono::seconds(10);
  // The delay before a refused order is retried.
  runtime::Duration refused_pause = std::chrono::seconds(5);
  // Reads this node's processor time from its world. With the default, the node is never busy.
  std::function<runtime::ProcessorTime()> processor_time = [] { return runtime::ProcessorTime(); };
};

class ShardMaster {
 public:
  using Picture = Picture;

  // All pointer arguments must outlive this object.
  ShardMaster(runtime::World* world, cluster::ShardDirectory* directory, txn::Gateway* gateway,
              ShardMasterOptions options);

  // Starts the background work and serves requests. `loops`, the gateways and whatever `wishes`
  // uses must stay alive until Close() completes.
  void Start(const cluster::ShardLoops* loops, WishSource wishes,
             std::vector<ClientGateway> clients);
  runtime::Task<void> Close();

  // Asks all nodes in parallel for the shards that they lead.
  runtime::Task<Picture> TakePicture();
  // Like TakePicture(), but adds the nodes' loads, the samples of busy shards, the operators'
  // requests and the RangeWishes.
  runtime::Task<absl::StatusOr<Picture>> TakeWholePicture();
  // Sends the order to the shard's leader and records its completion, or returns the leader's
  // error.
  runtime::Task<absl::Status> Give(Order order, runtime::NodeId leader);
  // Keeps the shard's load from undoing a manual change for a minute.
  runtime::Task<absl::Status> Hold(storage::GroupId group);
  // Whether the local directory lists this shard with a non-empty range.
  bool Knows(storage::GroupId group) const;
  // Removes the node permanently. Its replicas are then rebuilt on other nodes.
  runtime::Task<absl::Status> RemoveNode(runtime::NodeId node);
  MasterRows& rows() { return rows_; }
  // The ids of the tables to which the active master has given local reads, sorted (SH-COMMON).
  const std::vector<uint64_t>& common_tables() const { return common_; }

 private:
  // An order that is running or was recently refused.
  struct UnderWay {
    MasterRows::Operation operation;
    bool waits = true;  // True until the leader replies.
    runtime::MonotonicTime again_at = runtime::MonotonicTime::Min();
  };
  using OrderKey = std::pair<storage::GroupId, Order::Kind>;
  struct Health {
    FailureDetector detector;
    bool asking = false;
    bool heard = false;
  };

  // Returns a task that runs `job` on a helper thread.
  template <typename Job>
  auto OffLoop(Job job);

  bool AtWork() const;
  runtime::Task<void> Work();
  // Sleeps for `pause`, or until shortly after `news_` is set. `looked` is the duration of the
  // last round.
  runtime::Task<absl::Status> Rest(runtime::Duration pause, runtime::Duration looked);
  // Runs one round. Returns true if it produced orders.
  runtime::Task<bool> LookAfterAll();
  void BeginOrders(std::vector<Order> orders,
                   const std::map<storage::GroupId, runtime::NodeId>& leaders);
  runtime::Task<void> CarryOut(Order order, runtime::NodeId leader);
  // Deletes the stored requests for completed moves.
  runtime::Task<void> EndMoves(std::vector<Picture::Move> done);
  runtime::Task<absl::Status> ForgetCuts(std::vector<storage::Key> cuts);
  // No shard has the keys between the founding shards and the first table with shards of its own.
  // Once that table is dropped, this founds one, so that the table's shard can be merged leftwards.
  runtime::Task<absl::Status> BridgeGap(const Picture* picture);
  // Stores `origin` together with the number, so no failure leaves a shard without it (SH-MASTER).
  runtime::Task<absl::StatusOr<storage::GroupId>> TakeNumber(storage::Key start,
                                                             MasterRows::Origin origin);

  runtime::Task<void> Beat();
  runtime::Task<void> AskHealth(runtime::NodeId node);
  void JudgeNodes(Picture* picture) const;

  runtime::Task<absl::StatusOr<isochron::server::LeadsReply>> AskLeads(
      runtime::NodeId node, std::vector<storage::GroupId> sampled = {});
  runtime::Task<absl::StatusOr<isochron::server::HealthReply>> Answer(bool with_load);
  runtime::Task<absl::StatusOr<isochron::server::HealthReply>> AskLoad(runtime::NodeId node);
  runtime::Task<void> AddNodeLoads(Picture* picture);
  runtime::Task<void> AddSamples(Picture* picture);

  runtime::World& world_;
  cluster::ShardDirectory& directory_;
  txn::Gateway& gateway_;
  const ShardMasterOptions options_;
  MasterRows rows_;
  const cluster::ShardLoops* loops_ = nullptr;
  WishSource wish_source_;
  std::map<OrderKey, UnderWay> under_way_;
  KnownLoads loads_;
  SplitTrials trials_;
  CommonTables common_judge_;
  std::vector<uint64_t> common_;
  NodeMeter meter_;
  runtime::Event news_;  // Set when a replica is added or promoted, and when a load begins.
  std::map<runtime::NodeId, Health> health_;  // Collected since this master became active.
  runtime::Duration replace_after_;           // The operator's setting, or the default.
  runtime::Network::Registration answering_;
  runtime::TaskScope scope_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_MASTER_H_
