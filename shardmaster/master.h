// ShardMaster: takes the picture of the cluster, has Decide() make orders of it, and gives them (SH-MASTER).
//
// Place:       one per node, on its loop; that of the node that leads the first shard is at work. The others can take
//              pictures and give orders that people ask for.
// Crash:       nothing is lost that matters: what people want stands in rows, and what is half done shows in the next
//              picture. Two at work at a time do no harm (SH-FENCE).
// Health:      while at work it asks every node every second whether it lives, and suspects by accrual
//              (shardmaster/kernel/failure_detector.h).
// Concurrency: one loop.
#ifndef SHARDMASTER_MASTER_H_
#define SHARDMASTER_MASTER_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/shard_directory.h"
#include "paxos/host.h"
#include "runtime/event.h"
#include "runtime/network.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "shardmaster/kernel/failure_detector.h"
#include "shardmaster/kernel/known_loads.h"
#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/picture.h"
#include "shardmaster/master_rows.h"
#include "sql/catalog/catalog.h"

namespace isochron::server {
class HealthReply;
class LeadsReply;
}  // namespace isochron::server

namespace shardmaster {

struct ShardMasterOptions {
  // Unless people want otherwise.
  Rules rules = {};
  double requests_max = Picture().requests_max;
  // Between two looks; shorter after there was something to do, and when a replica is ready for its next step.
  runtime::Duration look_every = std::chrono::seconds(5);
  runtime::Duration look_again = std::chrono::milliseconds(500);
  runtime::Duration look_soon = std::chrono::milliseconds(20);
  // Between two questions whether a node lives, and how long it may be silent until it is replaced.
  runtime::Duration beat_every = std::chrono::seconds(1);
  runtime::Duration replace_after = std::chrono::minutes(10);
  runtime::Duration call_timeout = std::chrono::seconds(1);
  // A learner has to have caught up before it is promoted, so that may be refused for a while.
  runtime::Duration change_timeout = std::chrono::seconds(10);
  // An order that was refused is not given again before.
  runtime::Duration refused_pause = std::chrono::seconds(5);
};

class ShardMaster {
 public:
  using Picture = Picture;
  // The newest one.
  using CatalogSource =
      std::function<runtime::Task<absl::StatusOr<std::shared_ptr<const sql::Catalog>>>()>;

  // All outlive it.
  ShardMaster(runtime::World* world, cluster::ShardDirectory* directory, txn::Gateway* gateway,
              ShardMasterOptions options);

  // Begins to work and to answer. The host is there until Close() has ended.
  void Start(paxos::Host* host, CatalogSource catalog);
  runtime::Task<void> Close();

  // Asks all nodes, side by side, what they lead.
  runtime::Task<Picture> TakePicture();
  // The same with what people want.
  runtime::Task<absl::StatusOr<Picture>> TakeWholePicture();
  // Has the leader of the shard carry it out, and records it. The leader's refusal otherwise.
  runtime::Task<absl::Status> Give(Order order, runtime::NodeId leader);
  // Whether there is such a shard with keys, as far as this node has heard.
  bool Knows(storage::GroupId group) const;
  // The node does not come back: it is forgotten, and its replicas are made elsewhere.
  runtime::Task<absl::Status> RemoveNode(runtime::NodeId node);
  MasterRows& rows() { return rows_; }

 private:
  // An order under way, or refused a moment ago.
  struct UnderWay {
    MasterRows::Operation operation;
    bool waits = true;  // For the leader's answer.
    runtime::MonotonicTime again_at = runtime::MonotonicTime::Min();
  };
  using OrderKey = std::pair<storage::GroupId, Order::Kind>;
  struct Health {
    FailureDetector detector;
    bool asking = false;
    bool heard = false;
  };

  bool AtWork() const;
  runtime::Task<void> Work();
  // For so long, or until shortly after a replica is ready for its next step. The last look took `looked`.
  runtime::Task<absl::Status> Rest(runtime::Duration pause, runtime::Duration looked);
  // Whether there was something to do.
  runtime::Task<bool> LookAfterAll();
  void BeginOrders(std::vector<Order> orders, const Picture& picture);
  runtime::Task<void> CarryOut(Order order, runtime::NodeId leader);
  // Forgets wishes for moves that have come true.
  runtime::Task<void> EndMoves(std::vector<Picture::Move> done);
  runtime::Task<absl::Status> ForgetCuts(std::vector<storage::Key> cuts);
  // No shard has the keys between the founding shards and the first table with shards of its own.
  // Once that table is dropped, this founds one, so that the table's shard can be merged leftwards.
  runtime::Task<absl::Status> BridgeGap(const Picture* picture);
  runtime::Task<absl::StatusOr<storage::GroupId>> TakeNumber(storage::Key start);

  runtime::Task<void> Beat();
  runtime::Task<void> AskHealth(runtime::NodeId node);
  void JudgeNodes(Picture* picture) const;

  runtime::Task<absl::StatusOr<isochron::server::LeadsReply>> AskLeads(runtime::NodeId node);
  runtime::Task<absl::StatusOr<isochron::server::HealthReply>> Answer();

  runtime::World& world_;
  cluster::ShardDirectory& directory_;
  txn::Gateway& gateway_;
  const ShardMasterOptions options_;
  MasterRows rows_;
  paxos::Host* host_ = nullptr;
  CatalogSource catalog_;
  std::map<OrderKey, UnderWay> under_way_;
  KnownLoads loads_;
  runtime::Event stepped_;                    // A replica was added or promoted.
  std::map<runtime::NodeId, Health> health_;  // Since it began to work.
  runtime::Duration replace_after_;           // As people want it.
  runtime::Network::Registration answering_;
  runtime::TaskScope scope_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_MASTER_H_
