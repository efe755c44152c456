// Reads and splits at the followers of a busy shard, which lag while nobody reads them (PX-LAG).
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/levels/cluster_level.h"
#include "tests/txn/protocol_fixture.h"

namespace txn {
namespace {

using namespace std::chrono_literals;

class LaggingFollowers : public Protocol {
 protected:
  LaggingFollowers() : Protocol({.universe = {.buggify = false}}) {}

  Timestamp Write() { return MustCommit(1, {Put("a", absl::StrCat(++writes_))}); }
  // Writes for longer than a read keeps a follower up to date, and until `node` is far behind.
  Timestamp WriteUntilBehind(int node) {
    const Timestamp begin = Now();
    while (Now() < begin + 2s) {
      const Timestamp last = Write();
      if (Now() > begin + 300ms && Group(node, 1)->PaxosSafeTime() < last - 20ms) return last;
    }
    ADD_FAILURE() << "node " << node << " does not lag";
    return Now();
  }
  size_t Pages(int node) {
    auto view = cluster.program(node)->host()->store()->NewView(GroupId(1));
    return view->ScanState(OutcomePageKeys({}), 1000)->size();
  }

  int writes_ = 0;
};

TEST_F(LaggingFollowers, AReadGetsTheLastCommitWithoutWaitingForThePeriod) {
  const int first = cluster.FollowerOf(1);
  for (const int node : {first, cluster.FollowerOf(1, first)}) {
    const Timestamp last = WriteUntilBehind(node);
    const Timestamp asked = Now();
    EXPECT_EQ(Row(node, 1, "a", last), absl::StrCat(writes_));
    EXPECT_LT(Now() - asked, 2ms) << node;
  }
}

TEST_F(LaggingFollowers, OutcomesGoIntoPagesOnlyFromLevelThree) {
  for (int node = 1; node <= 3; ++node) cluster.world(node).level().Set(runtime::Level::k2);
  for (const size_t pages : {0, 1}) {
    for (int i = 0; i < 20; ++i) Write();
    cluster.RunFor(1s);
    for (int node = 1; node <= 3; ++node) {
      EXPECT_EQ(std::min<size_t>(Pages(node), 1), pages) << node;
      cluster.world(node).level().Set(runtime::Level::k3);
    }
  }
}

TEST_F(LaggingFollowers, ASplitIsAppliedEverywhereAtOnce) {
  WriteUntilBehind(cluster.FollowerOf(1));
  const int leader = cluster.AwaitLeader(1);
  const Split split{.generation = calls.MachineAt(leader, 1).descriptor().generation,
                    .at = "c",
                    .child = GroupId(9)};
  const Timestamp begin = Now();
  ASSERT_TRUE(cluster.Await(leader, Group(leader, 1)->Propose(EncodeCommand(split), begin))->ok());
  for (int node = 1; node <= 3; ++node) {
    cluster.RunUntil(
        [&] { return calls.MachineAt(node, 1).descriptor().generation > split.generation; });
  }
  EXPECT_LT(Now() - begin, 10ms);
}

}  // namespace
}  // namespace txn
