#include "tests/server/simulated_node.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "cluster/founding/arrival.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/addressee.h"
#include "runtime/world/blocking.h"
#include "tests/txn/wide_source.h"

namespace server {

using runtime::NodeId;
using runtime::Task;
using namespace std::chrono_literals;

SimulatedNode::SimulatedNode(simulated::Universe* universe, simulated::NodeWorld* world, int shards,
                             runtime::Release release, AdjustNode adjust)
    : universe_(*universe),
      world_(*world),
      shards_(shards),
      release_(std::move(release)),
      adjust_(std::move(adjust)),
      scope_(world->loop(0)) {
  scope_.Spawn(Main());
}

Task<void> SimulatedNode::Main() {
  status_ = co_await Begin();
  open_ = status_.ok();
}

Task<absl::Status> SimulatedNode::Begin() {
  cluster::ArrivalOptions arrival{.data = "data", .address = {}, .join = {}, .shards = shards_};
  if (world_.node() != NodeId(1)) arrival.join = {"node 1"};
  CO_ASSIGN_OR_RETURN(const cluster::Identity identity, co_await cluster::Arrive(&world_, arrival));
  if (identity.node != world_.node()) {
    co_return absl::InternalError(absl::StrCat("it is node ", identity.node.value()));
  }
  CO_ASSIGN_OR_RETURN(std::unique_ptr<cluster::DataDirectory> data,
                      co_await runtime::RunBlocking(
                          &world_.blocking(), [files = &world_.files(), release = release_] {
                            return cluster::DataDirectory::Open(files, "data", release);
                          }));
  NodeOptions options;
  options.shard_loops = world_.loop_count();
  options.front.clients.secret = std::string(32, 's');
  options.self.address = absl::StrCat("node ", identity.node.value());
  options.self.zone = absl::StrCat("zone ", identity.node.value() % 3);
  // Much shorter than the default, which gives real machines time to return.
  options.master.replace_after = 30s;
  if (adjust_) adjust_(&world_, &options);
  node_ =
      std::make_unique<Node>(&world_, std::make_unique<txn::WideSource>(&universe_, &world_, 1ms),
                             std::move(data), options);
  co_return co_await node_->Open();
}

simulated::NodeWorld& AddMachine(simulated::Universe* universe, NodeId node, int shards,
                                 const runtime::Release* release, int shard_loops,
                                 const AdjustNode& adjust) {
  universe->wire().GiveAddress(runtime::PlaceholderNode(0), NodeId(1));
  simulated::NodeOptions options;
  options.loops = shard_loops;
  options.program = [universe, shards, release, adjust](runtime::World& world) {
    return std::make_unique<SimulatedNode>(
        universe, static_cast<simulated::NodeWorld*>(&world), shards,
        release != nullptr ? *release : runtime::ThisRelease(), adjust);
  };
  return universe->AddNode(node, options);
}

SimulatedNode* FindNode(simulated::Universe* universe, NodeId node) {
  return dynamic_cast<SimulatedNode*>(universe->node(node).program());
}

}  // namespace server
