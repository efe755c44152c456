#include "bench/txn/workloads.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "bench/paxos/cluster.h"
#include "bench/report.h"
#include "bench/txn/shard_tenant.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/tasks/when.h"
#include "txn/gateway/timeline.h"
#include "txn/shard/commands.h"

namespace bench {
namespace {

using runtime::Task;
using txn::Key;
using txn::LockMode;

int64_t BalanceOf(const std::optional<std::string>& value) {
  int64_t balance = 0;
  if (value && !absl::SimpleAtoi(*value, &balance)) balance = 0;
  return balance;
}

Key DrawKey(Node* node, int shard, uint64_t keys) {
  return KeyIn(shard, static_cast<uint64_t>(
                          node->world().random().Uniform(0, static_cast<int64_t>(keys) - 1)));
}

// Returns two different random shards.
std::pair<int, int> DrawShards(Node* node, int shards) {
  const auto from = static_cast<int>(node->world().random().Uniform(1, shards));
  const auto to = static_cast<int>(node->world().random().Uniform(1, shards - 1));
  return {from, to >= from ? to + 1 : to};
}

// Moves 1 from one row's balance to the other's.
Task<absl::Status> Transfer(txn::Transaction* transaction, Key from, Key to) {
  std::vector<Key> keys;
  keys.push_back(from);
  keys.push_back(to);
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get(std::move(keys), LockMode::kExclusive));
  CO_RETURN_IF_ERROR(transaction->Put(std::move(from), absl::StrCat(BalanceOf(values[0]) - 1)));
  co_return transaction->Put(std::move(to), absl::StrCat(BalanceOf(values[1]) + 1));
}

Task<absl::Status> Increment(txn::Transaction* transaction, Key key) {
  std::vector<Key> keys(1, key);
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get(std::move(keys), LockMode::kExclusive));
  co_return transaction->Put(std::move(key), absl::StrCat(BalanceOf(values[0]) + 1));
}

Task<absl::Status> WriteOne(Node* node, const OneByOne* how) {
  const std::unique_ptr<txn::Transaction> transaction = GatewayOf(node).Begin();
  CO_RETURN_IF_ERROR(transaction->Put(DrawKey(node, 1, how->keys), "1"));
  co_return (co_await transaction->Commit()).status();
}

Task<absl::Status> TransferOne(Node* node, const OneByOne* how) {
  const std::unique_ptr<txn::Transaction> transaction = GatewayOf(node).Begin();
  CO_RETURN_IF_ERROR(co_await Transfer(transaction.get(), DrawKey(node, 1, how->keys),
                                       DrawKey(node, 2, how->keys)));
  co_return (co_await transaction->Commit()).status();
}

Task<absl::Status> ReadOne(Node* node, const OneByOne* how, int shard, txn::ReadBound bound) {
  const std::unique_ptr<txn::ReadOnly> reads = GatewayOf(node).BeginReadOnly(bound);
  co_return (co_await reads->Get(std::vector<Key>(1, DrawKey(node, shard, how->keys)))).status();
}

Task<absl::Status> ReadNewestOne(Node* node, const OneByOne* how) {
  txn::ReadBound bound = txn::ReadBound::Strong();
  bound.single = true;
  return ReadOne(node, how, 1, bound);
}

Task<absl::Status> ReadStaleOne(Node* node, const OneByOne* how) {
  return ReadOne(node, how, 2, txn::ReadBound::Stale(std::chrono::seconds(1)));
}

Task<absl::Status> ReplicateOne(Node* node, const OneByOne*) {
  const std::shared_ptr<paxos::Group> group = FindGroup(node, storage::GroupId(1));
  co_return (co_await group->Propose(txn::EncodeCommand(txn::Forget{}), runtime::Timestamp::Min()))
      .status();
}

Task<absl::Status> Pause(const OneByOne* how) {
  if (how->pause == runtime::Duration(0)) co_return absl::OkStatus();
  co_return co_await runtime::SleepFor(how->pause);
}

using One = Task<absl::Status> (*)(Node* node, const OneByOne* how);

Task<absl::Status> Repeat(Node* node, OneByOne how, One one) {
  for (int i = 0; i < how.count; ++i) {
    CO_RETURN_IF_ERROR(co_await Pause(&how));
    const double begin = Now();
    CO_RETURN_IF_ERROR(co_await one(node, &how));
    how.latencies->Add((Now() - begin) * 1e6);
  }
  co_return absl::OkStatus();
}

// Counts the attempts of one transaction.
struct Attempts {
  int count = 0;
};

using Body = Task<absl::Status> (*)(Node* node, txn::Transaction* transaction,
                                    const ManyClients* how);

Task<absl::Status> RunClient(Node* node, const ManyClients* how, Body body, ManyResult* result) {
  const double end = Now() + how->seconds;
  while (Now() < end) {
    const double begin = Now();
    Attempts attempts;
    const absl::StatusOr<runtime::Timestamp> committed =
        co_await GatewayOf(node).Run([&attempts, node, body, how](txn::Transaction* transaction) {
          ++attempts.count;
          return body(node, transaction, how);
        });
    CO_RETURN_IF_ERROR(committed.status());
    ++result->committed;
    result->attempts.push_back(attempts.count);
    result->latencies.Add((Now() - begin) * 1e6);
  }
  co_return absl::OkStatus();
}

// Proposes a 200-byte filler entry, the size that `isochron bench paxos` uses, without a commit
// wait. Call it on the shard's leader.
Task<absl::Status> ProposeFiller(Node* node, int shard, uint64_t number) {
  const std::shared_ptr<paxos::Group> group =
      FindGroup(node, storage::GroupId(static_cast<uint64_t>(shard)));
  txn::Abort filler{.id = {.begun = runtime::Timestamp(static_cast<int64_t>(number)),
                           .gateway = node->id(),
                           .sequence = number},
                    .why = std::string(160, '.')};
  co_return (
      co_await group->Propose(txn::EncodeCommand(std::move(filler)), runtime::Timestamp::Min()))
      .status();
}

Task<absl::Status> RunProposer(Node* node, const ManyClients* how, ManyResult* result) {
  const double end = Now() + how->seconds;
  while (Now() < end) {
    CO_RETURN_IF_ERROR(co_await ProposeFiller(node, 1, result->committed));
    ++result->committed;
  }
  co_return absl::OkStatus();
}

// Replicates one entry in each of two shards, in parallel.
Task<absl::Status> LogInBoth(Cluster* cluster, std::pair<int, int> shards, uint64_t number) {
  std::vector<Task<absl::Status>> entries;
  for (const int shard : {shards.first, shards.second}) {
    Node& leader = cluster->node((shard - 1) % Cluster::kNodes);
    entries.push_back(
        runtime::RunOn(&leader.world().loop(0), ProposeFiller(&leader, shard, number)));
  }
  for (absl::Status& ended : co_await runtime::WhenAll(std::move(entries))) {
    CO_RETURN_IF_ERROR(std::move(ended));
  }
  co_return absl::OkStatus();
}

Task<void> LogOutcome(Cluster* cluster, std::pair<int, int> shards, uint64_t number) {
  (co_await LogInBoth(cluster, shards, number)).IgnoreError();
}

// Repeatedly replicates a transfer's prepare entries. If `with_outcome`, also replicates its
// outcome entries in the background.
Task<absl::Status> RunLogger(Cluster* cluster, Node* node, const ManyClients* how,
                             ManyResult* result, bool with_outcome) {
  runtime::TaskScope outcomes(runtime::Executor::Current());
  const double end = Now() + how->seconds;
  absl::Status logged;
  while (Now() < end && logged.ok()) {
    const std::pair<int, int> shards = DrawShards(node, how->shards);
    logged = co_await LogInBoth(cluster, shards, 2 * result->committed);
    if (with_outcome) outcomes.Spawn(LogOutcome(cluster, shards, 2 * result->committed + 1));
    ++result->committed;
  }
  co_await outcomes.Join();
  co_return logged;
}

Task<absl::Status> TransferBody(Node* node, txn::Transaction* transaction, const ManyClients* how) {
  const auto [from, to] = DrawShards(node, how->shards);
  return Transfer(transaction, DrawKey(node, from, how->keys_per_shard),
                  DrawKey(node, to, how->keys_per_shard));
}

Task<absl::Status> HotKeyBody(Node*, txn::Transaction* transaction, const ManyClients*) {
  return Increment(transaction, KeyIn(1, 0));
}

// Runs `how.clients` tasks concurrently, each created by `client`.
template <typename Client>
Task<absl::StatusOr<ManyResult>> RunMany(ManyClients how, Client client) {
  ManyResult result;
  const double begin = Now();
  std::vector<Task<absl::Status>> clients;
  for (int i = 0; i < how.clients; ++i) clients.push_back(client(&how, &result));
  for (absl::Status& ended : co_await runtime::WhenAll(std::move(clients))) {
    if (!ended.ok()) co_return ended;
  }
  result.seconds = Now() - begin;
  co_return result;
}

Task<absl::StatusOr<ManyResult>> RunMany(Node* node, ManyClients how, Body body) {
  return RunMany(how, [node, body](const ManyClients* one, ManyResult* result) {
    return RunClient(node, one, body, result);
  });
}

// Runs `run` on every node, dividing the clients among the nodes.
template <typename Run>
Task<absl::StatusOr<ManyResult>> RunEverywhere(Cluster* cluster, ManyClients how, Run run) {
  std::vector<Task<absl::StatusOr<ManyResult>>> parts;
  for (int index = 0; index < Cluster::kNodes; ++index) {
    Node& node = cluster->node(index);
    ManyClients part = how;
    part.clients = (how.clients + index) / Cluster::kNodes;
    parts.push_back(runtime::RunOn(&node.world().loop(0), run(&node, part)));
  }
  ManyResult all;
  for (absl::StatusOr<ManyResult>& part : co_await runtime::WhenAll(std::move(parts))) {
    CO_RETURN_IF_ERROR(part.status());
    all.committed += part->committed;
    all.seconds = std::max(all.seconds, part->seconds);
  }
  co_return all;
}

Task<absl::StatusOr<ManyResult>> RunLoggers(Cluster* cluster, ManyClients how, bool with_outcome) {
  return RunEverywhere(cluster, how, [cluster, with_outcome](Node* node, ManyClients part) {
    return RunMany(part, [=](const ManyClients* one, ManyResult* result) {
      return RunLogger(cluster, node, one, result, with_outcome);
    });
  });
}

}  // namespace

Task<absl::Status> WriteInOneShard(Node* node, OneByOne how) { return Repeat(node, how, WriteOne); }

Task<absl::Status> TransferBetweenShards(Node* node, OneByOne how) {
  return Repeat(node, how, TransferOne);
}

Task<absl::Status> ReadNewest(Node* node, OneByOne how) { return Repeat(node, how, ReadNewestOne); }

Task<absl::Status> ReadStale(Node* node, OneByOne how) { return Repeat(node, how, ReadStaleOne); }

Task<absl::Status> Replicate(Node* node, OneByOne how) { return Repeat(node, how, ReplicateOne); }

Task<absl::Status> PrepareInBothShards(Node* node, OneByOne how) {
  using Kind = txn::TimelineStep::Kind;
  for (int i = 0; i < how.count; ++i) {
    CO_RETURN_IF_ERROR(co_await Pause(&how));
    const std::unique_ptr<txn::Transaction> transaction =
        GatewayOf(node).Begin({.keeps_timeline = true});
    CO_RETURN_IF_ERROR(co_await Transfer(transaction.get(), DrawKey(node, 1, how.keys),
                                         DrawKey(node, 2, how.keys)));
    CO_RETURN_IF_ERROR((co_await transaction->Commit()).status());
    runtime::Duration length{};
    for (const txn::TimelineStep& step : transaction->timeline()->steps()) {
      if (step.kind == Kind::kReplication || step.kind == Kind::kPrepare) length += step.length;
      // With exact clocks, the commit wait equals the time between the first and last timestamps.
      if (step.kind == Kind::kWholeCommitWait) length -= step.length;
    }
    how.latencies->Add(std::chrono::duration<double, std::micro>(length).count());
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<ManyResult>> RunTransfers(Cluster* cluster, ManyClients how) {
  return RunEverywhere(
      cluster, how, [](Node* node, ManyClients part) { return RunMany(node, part, TransferBody); });
}

Task<absl::StatusOr<ManyResult>> RunEntriesOfTransfers(Cluster* cluster, ManyClients how) {
  return RunLoggers(cluster, how, /*with_outcome=*/true);
}

Task<absl::StatusOr<ManyResult>> RunPreparesOfTransfers(Cluster* cluster, ManyClients how) {
  return RunLoggers(cluster, how, /*with_outcome=*/false);
}

Task<absl::StatusOr<ManyResult>> RunProposals(Node* node, ManyClients how) {
  return RunMany(how, [node](const ManyClients* one, ManyResult* result) {
    return RunProposer(node, one, result);
  });
}

Task<absl::StatusOr<ManyResult>> RunHotKey(Node* node, ManyClients how) {
  return RunMany(node, how, HotKeyBody);
}

}  // namespace bench
