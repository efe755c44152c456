// ShardCalls: sends individual RPCs to the shards of a TransactionCluster in any order, including
// sequences that no gateway would send.
#ifndef TESTS_TXN_SHARD_CALLS_H_
#define TESTS_TXN_SHARD_CALLS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "tests/txn/transaction_cluster.h"
#include "txn/calls/calls.h"
#include "txn/kernel/lock.h"
#include "txn/leader/attempt.h"
#include "txn/shard/commands.h"

namespace txn {

// A transaction whose gateway is node 4, with its ballot in each group where it has locks.
struct Caller {
  TransactionId id;
  Age age;
  std::map<int, paxos::Ballot> ballots = {};
};

class ShardCalls {
 public:
  static constexpr int kClient = 4;

  explicit ShardCalls(TransactionCluster* cluster) : cluster_(*cluster) {}

  // Starts a transaction that is younger than all earlier ones.
  Caller Begin();

  // Requests locks at the group's leader, and saves the reply's ballot in `caller`.
  absl::StatusOr<proto::AccessReply> Lock(Caller* caller, int group, std::vector<struct Lock> locks,
                                          runtime::Duration wait_max = std::chrono::seconds(1),
                                          std::vector<Key> get = {});
  absl::StatusOr<proto::AccessReply> LockKey(Caller* caller, int group, Key key,
                                             LockMode mode = LockMode::kExclusive) {
    return Lock(caller, group, {{PointRange(std::move(key)), mode}});
  }
  // With `report_here`, the report comes in the reply and is dropped, to simulate its loss.
  absl::Status Prepare(const Caller& caller, int group, int coordinator, std::vector<Write> writes,
                       bool report_here = false);
  absl::StatusOr<Timestamp> Commit(const Caller& caller, int group, std::vector<Write> writes,
                                   std::vector<int> writers = {}, std::vector<int> readers = {});
  // Sends a multi-group commit without waiting for the reply.
  void BeginCommit(const Caller& caller, int group, std::vector<Write> writes,
                   std::vector<int> writers, std::vector<int> readers = {});
  absl::StatusOr<Outcome> Conclude(const Caller& caller, int group);
  // Sends a report to `node`, which need not lead.
  absl::StatusOr<proto::ReportReply> Report(int node, int group, proto::ReportRequest request);
  // Commits a transaction without writes at `commits_at`, if it still has its locks.
  absl::Status CommitReads(const Caller& caller, int group, runtime::Timestamp commits_at);
  // `committed` is the commit timestamp, if the transaction has one.
  void Release(const Caller& caller, int group, std::optional<runtime::Timestamp> committed = {});
  // Reads one key at `node`. By default, does not wait for safe time.
  absl::StatusOr<proto::ReadReply> Read(int node, int group, Key key, std::optional<Timestamp> at,
                                        runtime::Duration wait_max = runtime::Duration(0));

  // Runs until the transaction is prepared at the leader, and returns the prepare timestamp.
  Timestamp AwaitPrepared(const Caller& caller, int group);
  ShardMachine& MachineAt(int node, int group);

 private:
  static proto::CommitRequest CommitOf(const Caller& caller, int group, std::vector<Write> writes,
                                       const std::vector<int>& writers,
                                       const std::vector<int>& readers);
  template <typename Request, typename Reply>
  absl::StatusOr<Reply> Call(runtime::Method<Request, Reply> method, int node, int group,
                             Request request);

  TransactionCluster& cluster_;
  uint64_t begun_ = 0;
};

inline Write Put(Key key, std::string value) { return {std::move(key), std::move(value)}; }

}  // namespace txn

#endif  // TESTS_TXN_SHARD_CALLS_H_
