// Requests find the leader of a new group, and the successor of a silent leader (TX-FAILOVER).
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "paxos/group.h"
#include "tests/txn/transaction_cluster.h"
#include "tests/walk_seeds.h"
#include "txn/calls/calls.h"
#include "txn/calls/group_caller.h"
#include "txn/shard/commands.h"

namespace txn {
namespace {

using namespace std::chrono_literals;

enum class Operation : uint8_t { kBlindWrite, kLockedRead, kNewestRead, kSnapshotRead };

runtime::Task<absl::Status> Touch(Transaction* transaction, Operation operation) {
  if (operation == Operation::kBlindWrite) co_return transaction->Put("a", "1");
  co_return (co_await transaction->Get({"b"}, LockMode::kShared)).status();
}

runtime::Task<absl::Status> Perform(Gateway* gateway, Operation operation) {
  if (operation == Operation::kBlindWrite || operation == Operation::kLockedRead) {
    const Gateway::Body body = [operation](Transaction* one) { return Touch(one, operation); };
    co_return (co_await gateway->Run(body)).status();
  }
  const auto reads = gateway->BeginReadOnly(
      {.kind = ReadBound::Kind::kStrong, .single = operation == Operation::kNewestRead});
  co_return (co_await reads->Get({"a"})).status();
}

// Silences the leader, starts the operation `delay` later on a node without replicas, and returns
// the time from the election of the next leader to the operation's end.
runtime::Duration TimeAfterElection(uint64_t seed, Operation operation, runtime::Duration delay) {
  TransactionCluster cluster(seed, {.universe = {.buggify = false}});
  EXPECT_EQ(cluster.Await(4, Perform(cluster.gateway(4), operation)), absl::OkStatus());
  const int silent = cluster.AwaitLeader(1);
  cluster.world(silent).Pause();
  cluster.RunFor(delay);
  const auto result = std::make_shared<std::optional<absl::Status>>();
  cluster.Begin(4, KeepResult(Perform(cluster.gateway(4), operation), result));
  const auto leads = [&](int node) {
    return node != silent &&
           cluster.program(node)->host()->FindGroup(storage::GroupId(1))->leading();
  };
  EXPECT_TRUE(cluster.RunUntil([&] { return leads(1) || leads(2) || leads(3); }));
  const runtime::MonotonicTime elected = cluster.universe().now();
  cluster.RunUntil([&] { return result->has_value(); });
  EXPECT_EQ(*result, absl::OkStatus());
  return cluster.universe().now() - elected;
}

TEST(FailoverWalkTest, ARequestToASilentLeaderEndsSoonAfterTheElection) {
  tests::WalkSeeds(40, [](uint64_t seed) -> std::string {
    const runtime::Duration delay = 10ms + static_cast<int64_t>(seed / 4 % 10) * 400ms;
    const runtime::Duration late = TimeAfterElection(seed, static_cast<Operation>(seed % 4), delay);
    if (late < 400ms) return "";
    return absl::StrCat("TX-FAILOVER: the request ended ", late / 1ms, " ms after the election");
  });
}

// Knows no group until it is refreshed, like a node that has not heard of a split.
class OutdatedMap final : public ShardMap {
 public:
  std::optional<ShardLocation> Find(const Key&) const override { return known_; }
  std::optional<ShardLocation> FindBelow(const Key&) const override { return known_; }
  std::optional<ShardLocation> FindGroup(storage::GroupId) const override { return known_; }
  runtime::Task<absl::Status> Refresh(storage::GroupId group, uint64_t) override {
    known_ = {.group = group, .range = {}, .nodes = {runtime::NodeId(1)}};
    co_return absl::OkStatus();
  }

 private:
  std::optional<ShardLocation> known_;
};

runtime::Task<absl::Status> CallThroughOutdatedMap(runtime::World* world) {
  OutdatedMap map;
  GroupCaller caller(world, &map, {});
  const auto reply = co_await caller.Call(kRelease, storage::GroupId(1), {}, runtime::Now() + 1s);
  co_return reply.status();
}

TEST(GroupCallerTest, LooksUpAGroupThatItsMapLacks) {
  TransactionCluster cluster(1);
  EXPECT_EQ(cluster.Await(4, CallThroughOutdatedMap(&cluster.world(4))), absl::OkStatus());
}

runtime::Task<absl::Status> DeliverManyAborts(runtime::World* world, runtime::Timestamp begun) {
  isochron::txn::ResolveRequest request;
  for (uint64_t i = 1; i <= 256; ++i) {
    auto& one = *request.add_outcomes();
    one.mutable_id()->set_begun(begun.nanoseconds());
    one.mutable_id()->set_gateway(world->node().value());
    one.mutable_id()->set_sequence(i);
    one.mutable_outcome()->set_why(std::string(kWhyBytesMax, 'x'));
  }
  OutdatedMap map;
  GroupCaller caller(world, &map, {});
  const runtime::MonotonicTime deadline = runtime::Now() + 5s;
  co_return (co_await caller.Call(kResolve, storage::GroupId(1), request, deadline)).status();
}

// A coordinator collects outcomes while a participant has no leader.
TEST(FailoverTest, ABacklogOfOutcomesMayExceedTheLogWindow) {
  TransactionClusterOptions options;
  options.host.replica.open_bytes_max = 64 << 10;
  TransactionCluster cluster(1, options);
  EXPECT_EQ(cluster.Await(4, DeliverManyAborts(&cluster.world(4), cluster.universe().true_time())),
            absl::OkStatus());
}

runtime::Task<absl::Status> ReadKnowingOnly(int node, TransactionCluster* cluster) {
  StaticShardMap map(
      {{.group = storage::GroupId(1), .range = {}, .nodes = {cluster->world(node).node()}}});
  Gateway gateway(&cluster->world(4), &cluster->program(4)->truetime(), &map, nullptr, {});
  const absl::Status read = co_await Perform(&gateway, Operation::kSnapshotRead);
  co_await gateway.Close();
  co_return read;
}

// A follower's safe time advances only with the next renewal, up to a second later.
TEST(ReplicaCallerTest, FindsALeaderThatItsMapLacks) {
  TransactionCluster cluster(1);
  for (int i = 0; i < 5; ++i) {
    const runtime::MonotonicTime begin = cluster.universe().now();
    EXPECT_EQ(cluster.Await(4, ReadKnowingOnly(cluster.FollowerOf(1), &cluster)), absl::OkStatus());
    EXPECT_LT(cluster.universe().now() - begin, 400ms);
  }
}

}  // namespace
}  // namespace txn
