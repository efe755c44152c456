// Counts the work of each event loop in a simulated cluster with 32 shard loops on each node.
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "bench/loops/loop_load.h"
#include "runtime/simulated/simulated_executor.h"
#include "tests/server/simulated_node.h"
#include "txn/gateway/first_error.h"

namespace server {
namespace {

class ManyLoopsTest : public testing::Test {
 protected:
  static constexpr int kLoops = 32;
  static constexpr uint32_t kNodes = 3;
  static constexpr runtime::Duration kWaitMax = std::chrono::seconds(300);
  using Tasks = std::vector<runtime::Task<absl::Status>>;

  SimulatedNode& Machine(uint32_t node) { return *FindNode(&universe_, runtime::NodeId(node)); }

  void RunAll(uint32_t node, Tasks tasks) {
    result_.reset();
    Machine(node).Spawn(
        runtime::internal::StoreResult(txn::AllOrFirstError(std::move(tasks)), &result_));
    ASSERT_TRUE(universe_.RunUntil([&] { return result_.has_value(); }, kWaitMax));
    ASSERT_EQ(*result_, absl::OkStatus());
  }

  void Join(uint32_t node) {
    const runtime::NodeId id(node);
    AddMachine(&universe_, id, kLoops + 1, nullptr, kLoops);
    ASSERT_TRUE(universe_.RunUntil(
        [&] { return FindNode(&universe_, id) != nullptr && Machine(node).open(); }, kWaitMax));
  }

  bool AllVote() {
    return std::ranges::all_of(
        Machine(1).node()->directory().known().shards(),
        [](const auto& one) { return one.second.configuration.voters() == kNodes; });
  }

  // The items that each loop has run on all nodes since the last call.
  std::vector<int64_t> TakeItems() {
    std::vector<int64_t> items(kLoops);
    for (const auto& [id, world] : universe_.nodes()) {
      for (int loop = 0; loop < kLoops; ++loop) {
        items[loop] +=
            static_cast<simulated::SimulatedExecutor&>(world->loop(loop)).TakeItemCount();
      }
    }
    return items;
  }

  simulated::Universe universe_{1};
  std::optional<absl::Status> result_;
};

TEST_F(ManyLoopsTest, NoTransactionPassesAnotherLoop) {
  Join(1);
  universe_.RunFor(std::chrono::seconds(2));
  Tasks moves;
  for (int loop = 1; loop < kLoops; ++loop) {
    moves.push_back(Machine(1).node()->loops().Move(bench::ShardOfLoop(loop), loop));
  }
  RunAll(1, std::move(moves));
  // The new nodes create their loops when the leaders' messages arrive.
  for (uint32_t node = 2; node <= kNodes; ++node) Join(node);
  ASSERT_TRUE(universe_.RunUntil([&] { return AllVote(); }, kWaitMax));
  EXPECT_EQ(Machine(kNodes).node()->loops().all().size(), kLoops);
  universe_.RunFor(std::chrono::seconds(3));

  TakeItems();
  Tasks loads;
  for (int loop = 1; loop < kLoops; ++loop) {
    loads.push_back(bench::LoadLoop(Machine(1).node(), loop, {.clients = 16, .transactions = 8}));
  }
  RunAll(1, std::move(loads));
  // Loop 0 has no load, but all of the nodes' own work. One item there for each of the nearly 4,000
  // transactions would be noticed.
  const std::vector<int64_t> items = TakeItems();
  EXPECT_LT(items[0], (kLoops - 1) * 16 * 8);
  const auto [least, most] = std::minmax_element(items.begin() + 1, items.end());
  EXPECT_LT(items[0], *least);
  EXPECT_LT(*most, 4 * *least);  // A leader on another node costs more than a local one.
}

}  // namespace
}  // namespace server
