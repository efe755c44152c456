// Protocol: a test fixture that sends individual RPCs to the groups of a simulated cluster.
#ifndef TESTS_TXN_PROTOCOL_FIXTURE_H_
#define TESTS_TXN_PROTOCOL_FIXTURE_H_

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/group.h"
#include "tests/txn/shard_calls.h"
#include "tests/txn/transaction_cluster.h"

namespace txn {

// Group 1 has the keys below "h", group 2 those below "p", group 3 the others.
class Protocol : public ::testing::Test {
 protected:
  explicit Protocol(TransactionClusterOptions options = {})
      : cluster(7, std::move(options)), calls(&cluster) {}

  runtime::Timestamp Now() { return cluster.universe().true_time(); }
  std::shared_ptr<paxos::Group> Group(int node, int group) {
    return cluster.program(node)->host()->FindGroup(storage::GroupId(static_cast<uint64_t>(group)));
  }
  // Moves the group's leadership to another replica.
  void HandOver(int group) {
    const int leader = cluster.AwaitLeader(group);
    const int next = cluster.FollowerOf(group);
    (void)cluster.Await(leader,
                        Group(leader, group)->Abdicate(Group(next, group)->replica().self()));
    ASSERT_TRUE(cluster.RunUntil([&] { return Group(next, group)->leading().has_value(); }));
  }
  // Starts a transaction with exclusive locks on "a" (group 1) and "k" (group 2).
  Caller BeginInBothGroups() {
    Caller caller = calls.Begin();
    CHECK(calls.LockKey(&caller, 1, "a").ok() && calls.LockKey(&caller, 2, "k").ok());
    return caller;
  }
  runtime::Timestamp MustCommit(int group, std::vector<Write> writes) {
    const absl::StatusOr<runtime::Timestamp> committed =
        calls.Commit(calls.Begin(), group, std::move(writes));
    CHECK(committed.ok()) << committed.status();
    return *committed;
  }
  std::string Row(int node, int group, const Key& key, std::optional<runtime::Timestamp> at,
                  runtime::Duration wait_max = std::chrono::seconds(5)) {
    const auto read = calls.Read(node, group, key, at, wait_max);
    if (!read.ok()) return std::string(read.status().message());
    return read->cells(0).has_value() ? read->cells(0).value() : "-";
  }

  TransactionCluster cluster;
  ShardCalls calls;
};

}  // namespace txn

#endif  // TESTS_TXN_PROTOCOL_FIXTURE_H_
