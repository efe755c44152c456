// Counts the rounds of replication of commits whose shards one node leads (TX-EARLY-RELEASE).
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "paxos/group.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "tests/txn/transaction_cluster.h"
#include "txn/leader/shard.h"

namespace txn {
namespace {

using namespace std::chrono_literals;
using runtime::Task;

// Node 1 leads all groups, and runs the transactions. Key "a" is in group 1, and "i" in group 2.
class CommitRoundsTest : public testing::Test {
 protected:
  CommitRoundsTest() : cluster_(1, {.universe = {.buggify = false}, .epsilon = 100us}) {
    for (int group = 1; group <= 3; ++group) {
      for (int leader = 0; (leader = cluster_.AwaitLeader(group)) != 1; cluster_.RunFor(100ms)) {
        (void)cluster_.Await(leader,
                             GroupOn(leader, group)->Abdicate(GroupOn(1, group)->replica().self()));
      }
    }
    CHECK(Await(Append({"a", "i"})).ok());
    cluster_.RunFor(1s);
  }

  GroupPtr GroupOn(int node, int group) {
    return cluster_.program(node)->host()->FindGroup(GroupId(static_cast<uint64_t>(group)));
  }
  template <typename T>
  T Await(Task<T> task) {
    return cluster_.Await(1, std::move(task)).value();
  }
  std::shared_ptr<std::optional<absl::Status>> Start(Task<absl::Status> task) {
    auto result = std::make_shared<std::optional<absl::Status>>();
    cluster_.Begin(1, KeepResult(std::move(task), result));
    return result;
  }

  // Reads the first key, thinks like a client, and writes all keys.
  Task<absl::Status> Append(std::vector<Key> keys) {
    const std::unique_ptr<Transaction> transaction = cluster_.gateway(1)->Begin();
    CO_ASSIGN_OR_RETURN(const Values values,
                        co_await transaction->Get({keys[0]}, LockMode::kExclusive));
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(1ms));
    for (const Key& key : keys)
      CO_RETURN_IF_ERROR(transaction->Put(key, values[0].value_or("") + "."));
    co_return (co_await transaction->Commit()).status();
  }
  // Takes the lock of "a" with a read or a scan, and keeps it.
  Task<absl::Status> Hold(bool scans) {
    std::unique_ptr<Transaction> owned = cluster_.gateway(1)->Begin();
    Transaction* const holder = owned.get();
    cluster_.Begin(1, BeOwner(std::move(owned)));
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(500us));
    if (scans) co_return (co_await holder->Scan({.range = {"a", "b"}}, LockMode::kShared)).status();
    co_return (co_await holder->Get({"a"}, LockMode::kExclusive)).status();
  }
  // Returns how long the outcome of a commit stays unsent after it has freed the lock of "a".
  runtime::Duration TimeHeld(bool scans) {
    const Participant& leader = cluster_.program(1)->shards().FindShard(GroupId(1))->participant();
    Start(Append({"a", "i"}));
    Start(Hold(scans));
    CHECK(cluster_.RunUntil([&] { return !leader.proposed().empty(); }));
    const Timestamp freed = cluster_.universe().true_time();
    const paxos::LogWindow& window = GroupOn(1, 1)->replica().window();
    const storage::Slot outcome = Next(window.chosen_through());
    cluster_.universe().RunUntil([&] { return window.Find(outcome) != nullptr; }, 10ms);
    return cluster_.universe().true_time() - freed;
  }

  TransactionCluster cluster_;
};

TEST_F(CommitRoundsTest, ATwoPhaseCommitOnAHotRowTakesOneRound) {
  constexpr int kCommits = 40;
  const paxos::Replica& hot = GroupOn(1, 1)->replica();
  storage::Slot chosen = hot.chosen_through();
  int rounds = 0;
  std::vector<std::shared_ptr<std::optional<absl::Status>>> clients;
  clients.reserve(kCommits);
  for (int i = 0; i < kCommits; ++i) clients.push_back(Start(Append({"a", absl::StrCat("i", i)})));
  for (const auto& client : clients) {
    ASSERT_TRUE(cluster_.RunUntil([&] {
      if (std::exchange(chosen, hot.chosen_through()) != hot.chosen_through()) ++rounds;
      return client->has_value();
    }));
    EXPECT_EQ(**client, absl::OkStatus());
  }
  EXPECT_NEAR(rounds, kCommits, 4);
}

TEST_F(CommitRoundsTest, AnOutcomeIsHeldOnlyBriefly) {
  const runtime::Duration held = TimeHeld(/*scans=*/false);
  EXPECT_GT(held, 1900us);
  EXPECT_LT(held, 2100us);
}

TEST_F(CommitRoundsTest, NoOutcomeIsHeldWhileAScanWaitsForIt) {
  EXPECT_LT(TimeHeld(/*scans=*/true), 100us);
}

}  // namespace
}  // namespace txn
