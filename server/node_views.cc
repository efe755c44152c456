#include "server/node_views.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "paxos/group.h"
#include "runtime/clocks.h"
#include "runtime/executor.h"
#include "server/sql_values.h"
#include "txn/leader/shard.h"

namespace server {

using sql::Datum;
using sql::Row;
using txn::ToText;

namespace {

// Limits on the size of the lock views. Longer lists would not help a reader.
constexpr size_t kLocksMax = 10'000;
constexpr size_t kWaitsMax = 10'000;
constexpr size_t kWaitsForMax = 100;

Datum GroupNumber(storage::GroupId group) { return Datum(static_cast<int64_t>(group.value())); }

// Names the cause that holds back the safe time: the log, rest or a prepared transaction.
std::string HeldBackBy(const txn::ShardMachine& machine, runtime::Timestamp paxos_safe,
                       bool rests) {
  if (machine.prepared().SafeTime() >= paxos_safe) return rests ? "rest" : "the log";
  const auto& entries = machine.prepared().entries();
  const auto first = std::ranges::min_element(
      entries, {}, [](const auto& entry) { return entry.second->timestamp; });
  return absl::StrCat("transaction ", ToText(first->first), ", which is prepared");
}

// Lists each waiting transaction once, although a long wait has two requests (TX-PATIENT).
std::vector<txn::WaitView> WaitsIn(const txn::LockTable& table) {
  std::vector<txn::WaitView> waits;
  std::set<txn::TransactionId> listed;
  for (txn::WaitView& wait : table.ListWaits(kWaitsMax, kWaitsForMax)) {
    if (listed.insert(wait.transaction).second) waits.push_back(std::move(wait));
  }
  return waits;
}

// Calls `take` with the lock table of each shard that the loop leads.
template <typename Take>
void ForEachLockTable(cluster::ShardLoop* loop, Take take) {
  for (const std::shared_ptr<paxos::Group>& group : loop->host()->groups()) {
    txn::Shard* const shard = loop->shards().FindShard(group->id());
    const txn::LockTable* const locks =
        shard == nullptr ? nullptr : shard->participant().lock_table();
    if (locks != nullptr) take(group->id(), *locks);
  }
}

}  // namespace

runtime::Task<std::vector<Row>> NodeViews::OfAllLoops(
    Rows (NodeViews::*rows_of)(cluster::ShardLoop*) const) const {
  std::vector<Rows> parts = co_await loops_.OnEach([this, rows_of](cluster::ShardLoop* loop) {
    return loop->host() == nullptr ? Rows() : (this->*rows_of)(loop);
  });
  Rows rows;
  for (Rows& part : parts) std::ranges::move(part, std::back_inserter(rows));
  co_return rows;
}

std::vector<Row> NodeViews::LoopRow(cluster::ShardLoop* loop) const {
  sql::Array shards;
  int64_t leaders = 0;
  for (const std::shared_ptr<paxos::Group>& group : loop->host()->groups()) {
    shards.elements.push_back(GroupNumber(group->id()));
    if (group->leading()) ++leaders;
  }
  const absl::Status status = loop->host()->status();
  return {{node(), Datum(int64_t{loop->number()}), Datum(std::move(shards)), Datum(leaders),
           status.ok() ? Datum() : Datum(std::string(status.message()))}};
}

runtime::Task<std::vector<Row>> NodeViews::Sessions() const {
  if (database_ == nullptr) co_return Rows();
  co_return co_await database_->ReadSessions();
}

std::vector<Row> NodeViews::GroupsOf(cluster::ShardLoop* loop) const {
  std::vector<Row> rows;
  const runtime::Timestamp now = truetime_.Now().middle();
  for (const std::shared_ptr<paxos::Group>& group : loop->host()->groups()) {
    const paxos::GroupStatus status = group->status();
    const auto& machine = static_cast<const txn::ShardMachine&>(group->state_machine());
    const runtime::Timestamp safe = std::min(status.safe_time, machine.prepared().SafeTime());
    const std::optional<runtime::NodeId> leader = group->leader_node();
    const bool leads = group->leading().has_value();
    rows.push_back(
        {node(), GroupNumber(status.group), Datum(leads ? "leader" : paxos::RoleName(status.role)),
         leader ? Datum(int64_t{leader->value()}) : Datum(),
         Datum(absl::StrCat(status.promised.round, ".", status.promised.replica.value())),
         leads ? ToTimestamptz(status.lease_end) : Datum(),
         Datum(static_cast<int64_t>(status.applied.value())),
         Datum(static_cast<int64_t>(status.chosen_through.value())),
         leads ? ToTimestamptz(group->last_timestamp()) : Datum(), ToTimestamptz(safe),
         safe == runtime::Timestamp::Min() ? Datum() : ToInterval(now - safe),
         Datum(HeldBackBy(machine, status.safe_time, group->rests()))});
  }
  return rows;
}

std::vector<Row> NodeViews::TrueTime() const {
  const truetime::Interval now = truetime_.Now();
  const runtime::Timestamp system_clock = world_.clocks().Realtime();
  sql::Array liars;
  for (const runtime::NodeId liar : truetime_.peers().detector().liars()) {
    liars.elements.emplace_back(int64_t{liar.value()});
  }
  const truetime::TaintList& taints = truetime_.peers().taints();
  const auto tainted = static_cast<int64_t>(taints.tainted().size() + taints.dropped());
  const truetime::ClockStateChange& state = truetime_.history().back();
  return {{node(), Datum(std::string(truetime::ClockStateName(state.state))),
           ToTimestamptz(now.earliest), ToTimestamptz(now.latest), ToInterval(now.epsilon()),
           Datum(truetime_.source().name()), Datum(state.why), Datum(std::move(liars)),
           Datum(tainted), ToTimestamptz(system_clock)}};
}

std::vector<Row> NodeViews::TaintedCommits() const {
  std::vector<Row> rows;
  for (const runtime::Timestamp commit : truetime_.peers().taints().tainted()) {
    rows.push_back({node(), ToTimestamptz(commit)});
  }
  return rows;
}

std::vector<Row> NodeViews::LocksOf(cluster::ShardLoop* loop) const {
  std::vector<Row> rows;
  ForEachLockTable(loop, [&](storage::GroupId group, const txn::LockTable& table) {
    for (const txn::LockView& held : table.ListLocks(kLocksMax)) {
      rows.push_back({node(), GroupNumber(group), Datum(txn::PrintKeys(held.lock.range)),
                      Datum(txn::LockModeName(held.lock.mode)), Datum(ToText(held.transaction)),
                      Datum(true)});
    }
    for (const txn::WaitView& wait : WaitsIn(table)) {
      for (const txn::Lock& lock : wait.wants) {
        rows.push_back({node(), GroupNumber(group), Datum(txn::PrintKeys(lock.range)),
                        Datum(txn::LockModeName(lock.mode)), Datum(ToText(wait.transaction)),
                        Datum(false)});
      }
    }
  });
  return rows;
}

std::vector<Row> NodeViews::LockWaitsOf(cluster::ShardLoop* loop) const {
  std::vector<Row> rows;
  const runtime::MonotonicTime now = runtime::Executor::Current().Now();
  ForEachLockTable(loop, [&](storage::GroupId group, const txn::LockTable& table) {
    for (const txn::WaitView& wait : WaitsIn(table)) {
      const txn::Lock& first = wait.wants.front();
      for (const txn::TransactionId& holder : wait.waits_for) {
        rows.push_back({node(), GroupNumber(group), Datum(txn::PrintKeys(first.range)),
                        Datum(txn::LockModeName(first.mode)), Datum(ToText(wait.transaction)),
                        Datum(ToText(holder)), ToInterval(now - wait.since)});
      }
    }
  });
  return rows;
}

// Lists the transactions that hold locks, wait for locks or are prepared on this loop.
std::vector<Row> NodeViews::TransactionsOf(cluster::ShardLoop* loop) const {
  struct Seen {
    std::string state;
    Datum coordinator = {};
  };
  std::map<txn::TransactionId, Seen> seen;
  ForEachLockTable(loop, [&](storage::GroupId group, const txn::LockTable& table) {
    for (const txn::LockView& held : table.ListLocks(kLocksMax)) {
      seen.try_emplace(held.transaction, Seen{held.prepared ? "commits" : "open"});
    }
    for (const txn::WaitView& wait : table.ListWaits(kWaitsMax, 1)) {
      seen[wait.transaction] = {"waits for a lock"};
    }
    const auto& machine =
        static_cast<const txn::ShardMachine&>(loop->host()->FindGroup(group)->state_machine());
    for (const auto& [id, prepared] : machine.prepared().entries()) {
      seen[id] = {"prepared", GroupNumber(prepared->coordinator)};
    }
  });
  std::vector<Row> rows;
  const runtime::Timestamp now = truetime_.Now().middle();
  for (auto& [id, one] : seen) {
    rows.push_back({Datum(int64_t{id.gateway.value()}), Datum(ToText(id)), Datum(),
                    Datum(std::move(one.state)), ToTimestamptz(id.begun),
                    ToInterval(now - id.begun), std::move(one.coordinator), Datum()});
  }
  return rows;
}

}  // namespace server
