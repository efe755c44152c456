#include "txn/gateway/snapshots/replica_caller.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "paxos/routing.h"
#include "runtime/admission/account.h"
#include "runtime/admission/throttle.h"
#include "runtime/base/backoff.h"
#include "runtime/base/check.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/done.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/experiments.h"
#include "txn/calls/bills.h"
#include "txn/calls/call_parts.h"
#include "txn/calls/no_memory.h"
#include "txn/calls/second_try.h"
#include "txn/gateway/first_error.h"
#include "txn/leader/shard_server.h"
#include "txn/shard/refusal.h"

namespace txn {

using runtime::Duration;
using runtime::Executor;
using runtime::NodeId;
using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

constexpr runtime::Threshold kSpreadPageRows{PageSpreader::kLongPageRows, 1};

using runtime::Now;

// A page of a program takes much longer than other reads. Hedging it as early would run most pages
// on several replicas.
constexpr int kProgramPatience = 10;
// The first round may reach only followers. Their refusals after this wait name the leader.
constexpr Duration kFirstWaitMax = std::chrono::milliseconds(250);
// A replica is near if its round trip exceeds the shortest by no more than this.
constexpr Duration kNearSlack = std::chrono::milliseconds(5);

bool IsLongPage(const ReplicaRead& read) {
  return read.wanted.program != nullptr && read.at == ReplicaRead::At::kTimestamp &&
         read.wanted.scan && read.wanted.scan->rows_max >= kSpreadPageRows;
}

// Whether the leader is installing a large commit. Reads wait for that as long as it takes.
bool MeetsInstall(const absl::Status& error) {
  const std::optional<Refusal> refusal = RefusalOf(error);
  return refusal && refusal->installing;
}

// Whether every other replica would return the same error.
bool IsFinal(const ShardMap& map, GroupId group, const absl::Status& error) {
  const std::optional<Refusal> refusal = RefusalOf(error);
  if (!refusal) return false;
  if (refusal->installing) return true;
  if (refusal->kind == Refusal::Kind::kWrongRange) {
    // A lagging replica may not yet have the keys that its shard gained in a merge (SH-MERGE).
    const std::optional<ShardLocation> known = map.FindGroup(group);
    return !known || refusal->shard.generation >= known->generation;
  }
  return refusal->kind == Refusal::Kind::kTooOld || refusal->kind == Refusal::Kind::kInvalid;
}

// Returns the account that pays for the read. A lookup of a few keys is not worth charging.
runtime::Account* AccountFor(const RowsWanted& wanted) {
  constexpr size_t kUnchargedKeysMax = 16;
  const bool may_be_long = wanted.scan || wanted.versions || wanted.get.size() > kUnchargedKeysMax;
  return may_be_long ? runtime::CurrentAccount() : nullptr;
}

// Takes the rest that reads have earned. No replica waits for it, and no read is hedged for it.
Task<absl::Status> RestAfterReads(runtime::World* world, runtime::Account* account) {
  if (account == nullptr || account->rests_until() == MonotonicTime::Min()) return runtime::Done();
  return runtime::ThrottleOf(&world->blocking()).Rest(account);
}

template <typename T>
Task<T> RunBilledOn(Executor* loop, runtime::Account* account, Task<T> task) {
  const runtime::Account::Part part(account);
  const auto kind =
      part.is_first() ? runtime::Account::Kind::kCallInBacklog : runtime::Account::Kind::kCall;
  std::pair<T, runtime::Bill> billed = co_await runtime::RunOn(
      loop, runtime::Billed(account->priority(), kind, std::move(task), account->work()));
  account->Pay(billed.second);
  co_return std::move(billed.first);
}

// Runs a read on a shard loop of this node. `account` may be null.
template <typename T>
Task<T> RunReadOn(Executor* loop, runtime::Account* account, Task<T> task) {
  if (account == nullptr) return runtime::RunOn(loop, std::move(task));
  return RunBilledOn(loop, account, std::move(task));
}

proto::ReadRequest ToRequest(const ReplicaRead& read) {
  proto::ReadRequest request;
  request.set_group(read.group.value());
  switch (read.at) {
    case ReplicaRead::At::kTimestamp:
      request.set_at(read.timestamp.nanoseconds());
      break;
    case ReplicaRead::At::kAtLeast:
      request.set_at_least(read.timestamp.nanoseconds());
      break;
    case ReplicaRead::At::kNewest:
      request.set_newest(true);
      break;
  }
  wire::SetWanted(read.wanted, &request);
  if (read.wanted.program != nullptr) request.set_program(read.wanted.program->ToBytes());
  if (read.wanted.versions) wire::Encode(*read.wanted.versions, request.mutable_versions());
  request.set_skips_cache(read.wanted.skips_cache);
  request.set_tells_followers(read.tells_followers);
  request.set_client(read.client.value());
  request.set_wait_max(read.wait_max.count());
  request.set_priority(wire::EncodePriority(AccountFor(read.wanted)));
  return request;
}

absl::StatusOr<ReplicaRows> FromReply(const ReplicaRead& read, proto::ReadReply reply) {
  if (runtime::Account* const account = AccountFor(read.wanted))
    account->Pay({Duration(reply.work()), wire::DecodeRest(reply.rest_after())});
  ReplicaRows rows{.timestamp = Timestamp(reply.timestamp()),
                   .safe_time = Timestamp(reply.safe_time()),
                   .leader = NodeId(reply.leader())};
  ASSIGN_OR_RETURN(rows.found, wire::TakeFound(read.wanted, &reply));
  return rows;
}

Task<absl::Status> AwaitEvent(runtime::Event* event) { co_return co_await event->Wait(); }

Task<absl::StatusOr<ReplicaRows>> ReadLocally(ShardServer* local, ReplicaRead read) {
  ShardServer& server = local->ServerOf(read.group);
  runtime::Account* const account = AccountFor(read.wanted);
  return RunReadOn(server.loop(), account, server.reads().Read(std::move(read)));
}

using EachFound = std::vector<absl::StatusOr<ReplicaRows>>;

Task<EachFound> ReadEachRemotely(runtime::Network* network, NodeId node,
                                 const std::vector<ReplicaRead>* reads, Duration timeout) {
  proto::ReadEachRequest request;
  request.set_group(reads->front().group.value());
  for (const ReplicaRead& read : *reads) *request.add_reads() = ToRequest(read);
  absl::StatusOr<proto::ReadEachReply> reply =
      co_await CallNode(network, kReadEach, node, std::move(request), timeout);
  if (reply.ok() && reply->reads_size() != std::ssize(*reads)) {
    reply = absl::DataLossError("a node answered other reads than were asked for");
  }
  if (!reply.ok()) co_return EachFound(reads->size(), reply.status());
  EachFound found;
  found.reserve(reads->size());
  for (proto::ReadReply& one : *reply->mutable_reads()) {
    if (one.has_refusal()) {
      found.emplace_back(ToStatus(Decode(one.refusal())));
    } else {
      found.push_back(FromReply((*reads)[found.size()], std::move(one)));
    }
  }
  co_return found;
}

// A replica that has left its group may still exist, but gets no more commits.
bool IsMember(const ShardMap& map, GroupId group, NodeId node) {
  const std::optional<ShardLocation> shard = map.FindGroup(group);
  return shard && std::ranges::count(shard->nodes, node) > 0;
}

}  // namespace

// The state of one round of hedged requests. Lives in the frame of Hedged().
struct ReplicaCaller::Race {
  ReplicaRead read;
  Duration attempt_max;
  std::optional<absl::StatusOr<ReplicaRows>> won = {};  // The first success or final error.
  NodeId winner = {};
  absl::Status last = {};
  size_t running = 0;
  runtime::Event changed = {};
};

bool ReplicaCaller::Leads(GroupId group) const {
  if (local_ == nullptr) return false;
  ShardServer& server = local_->ServerOf(group);
  // Any loop but that of the shard uses its hint, and the replica refuses a wrong one.
  if (&Executor::Current() != server.loop()) return leaders_.LeaderOf(group) == world_.node();
  return server.reads().Leads(group);
}

std::optional<NodeId> ReplicaCaller::LeaderOf(GroupId group) const {
  return Leads(group) ? world_.node() : leaders_.LeaderOf(group);
}

Task<absl::StatusOr<ReplicaRows>> ReplicaCaller::Read(ReplicaRead read, MonotonicTime deadline) {
  const bool newest = read.at == ReplicaRead::At::kNewest;
  runtime::Account* const account = AccountFor(read.wanted);
  // A leader on this node nearly always answers at once, which needs no race and no timer.
  // A follower does too, if the read accepts its safe time.
  const bool at_leader = Leads(read.group) && (newest || read.wanted.program == nullptr);
  if (at_leader ||
      (read.at == ReplicaRead::At::kAtLeast && IsMember(map_, read.group, world_.node()))) {
    if (std::optional<ReplicaRows> rows = TryReadHere(read)) {
      leaders_.Learn(read.group, rows->leader);
      if (!at_leader)
        nearest_.Behind(read.group, world_.node(), rows->safe_time, truetime_.Now().latest, Now());
      co_return *std::move(rows);
    }
  }
  if (at_leader) {
    read.wait_max = newest ? deadline - Now() : Duration(0);
    absl::StatusOr<ReplicaRows> rows = co_await ReadLocally(local_, read);
    if (rows.ok()) {
      leaders_.Learn(read.group, rows->leader);
      CO_RETURN_IF_ERROR(co_await RestAfterReads(&world_, account));
      co_return rows;
    }
    if (IsFinal(map_, read.group, rows.status()) && !MeetsInstall(rows.status())) co_return rows;
  }
  absl::StatusOr<ReplicaRows> rows = co_await (newest ? ReadNewest(std::move(read), deadline)
                                                      : ReadAtAny(std::move(read), deadline));
  if (EndedWithoutMemory(rows.status())) co_return NoMemory(Refusal::Kind::kOverloaded);
  if (rows.ok()) CO_RETURN_IF_ERROR(co_await RestAfterReads(&world_, account));
  co_return rows;
}

std::optional<ReplicaRows> ReplicaCaller::TryReadHere(const ReplicaRead& read) {
  return local_ != nullptr ? local_->TryRead(read) : std::nullopt;
}

Task<std::optional<Timestamp>> ReplicaCaller::SafeTimeAt(NodeId node, GroupId group, KeyRange range,
                                                         Timestamp at) {
  ReplicaRead read{.group = group, .timestamp = at};
  read.wanted.scan = ScanQuery{.range = std::move(range), .rows_max = 1};
  const MonotonicTime asked = Now();
  const absl::StatusOr<ReplicaRows> rows = co_await Ask(node, read, options_.hedge_after);
  Learn(read, node, asked, rows);
  if (!rows.ok()) {
    const std::optional<Refusal> refusal = RefusalOf(rows.status());
    if (!refusal || refusal->kind != Refusal::Kind::kNotSafeYet) co_return std::nullopt;
    at = std::min(at, refusal->safe_time);
  }
  nearest_.Reached(group, node, at);
  co_return at;
}

Task<absl::StatusOr<ReplicaRows>> ReplicaCaller::ReadAtAny(ReplicaRead read,
                                                           MonotonicTime deadline) {
  Task<absl::StatusOr<ReplicaRows>> first = ReadInRounds(read, deadline, Duration::max());
  const Duration attempt_max = options_.attempt_max + world_.network().round_trip();
  auto second = [this, read = std::move(read), deadline, attempt_max]() mutable {
    return ReadInRounds(std::move(read), deadline, attempt_max);
  };
  return WithSecondTry(std::move(first), attempt_max, std::move(second));
}

Task<absl::StatusOr<ReplicaRows>> ReplicaCaller::ReadInRounds(ReplicaRead read,
                                                              MonotonicTime deadline,
                                                              Duration attempt_max) {
  runtime::Backoff backoff(options_.backoff_min, options_.backoff_max);
  absl::Status last = Refuse(Refusal::Kind::kNotNow,
                             absl::StrCat("no replica of group ", read.group.value(), " is known"));
  // Start no round after the deadline: its timeout would hide the previous, more useful error.
  for (bool first = true; first || Now() < deadline; first = false) {
    if (const std::optional<ShardLocation> location = map_.FindGroup(read.group);
        location && !location->nodes.empty()) {
      Candidates candidates = CandidatesFor(read, *location, !first);
      auto round = first && candidates.size() > 1 && IsLongPage(read)
                       ? Spread(read, std::move(candidates), deadline, attempt_max)
                       : Hedged(read, std::move(candidates), deadline, attempt_max);
      absl::StatusOr<ReplicaRows> rows = co_await std::move(round);
      if (rows.ok()) co_return rows;
      if (MeetsInstall(rows.status())) {
        deadline = Now() + options_.call_max;
      } else if (IsFinal(map_, read.group, rows.status())) {
        co_return rows;
      }
      KeepReason(rows.status(), &last);
    }
    const Duration pause = backoff.NextWithJitter(world_.random());
    CO_RETURN_IF_ERROR(co_await runtime::SleepUntil(std::min(Now() + pause, deadline)));
  }
  co_return Refuse(Refusal::Kind::kNotNow,
                   absl::StrCat("no replica of group ", read.group.value(),
                                " could answer in time: ", std::string(last.message())));
}

ReplicaCaller::Candidates ReplicaCaller::CandidatesFor(const ReplicaRead& read,
                                                       const ShardLocation& location,
                                                       bool all_wait) const {
  const std::optional<NodeId> leader = LeaderOf(read.group);
  // After a move, the map may lack the leader, which alone can make a recent time safe at once.
  std::vector<NodeId> nodes = location.nodes;
  if (leader && std::ranges::find(nodes, *leader) == nodes.end()) nodes.push_back(*leader);
  // TX-LOCAL-READS: no replica is expected to lag, so only the distance counts.
  const Duration ago = read.local_reads ? Duration::max() : truetime_.Now().latest - read.timestamp;
  Candidates candidates = nearest_.Order({.group = read.group,
                                          .nodes = std::move(nodes),
                                          .self = world_.node(),
                                          .leader = leader,
                                          .ago = ago,
                                          .farthest = world_.network().round_trip(),
                                          .at = read.timestamp},
                                         Now());
  for (Nearest::Candidate& candidate : candidates) {
    // After a failed round the leader may have changed or died, so followers get the full wait too.
    const bool waits = all_wait || candidate.node == leader;
    const Duration round_trip = candidate.all - candidate.wait;
    candidate.wait = waits ? options_.attempt_max : 2 * std::min(candidate.wait, kFirstWaitMax);
    // A follower that is ahead may still have to apply a commit whose timestamp is just passing.
    if (read.local_reads) candidate.wait = std::max(candidate.wait, 2 * options_.hedge_after);
    if (!all_wait) candidate.wait = std::min(candidate.wait, kFirstWaitMax);
    candidate.all = candidate.wait + round_trip;
  }
  return candidates;
}

Task<absl::StatusOr<ReplicaRows>> ReplicaCaller::ReadNewest(ReplicaRead read,
                                                            MonotonicTime deadline) {
  while (true) {
    absl::StatusOr<proto::ReadReply> reply =
        co_await leaders_.CallPatiently(kRead, read.group, ToRequest(read), deadline);
    if (reply.ok()) co_return FromReply(read, *std::move(reply));
    if (!MeetsInstall(reply.status())) co_return reply.status();
    deadline = Now() + options_.call_max;
  }
}

std::vector<PageSpreader::Replica> ReplicaCaller::NearAmong(const Candidates& candidates,
                                                            const ReplicaRead& read) const {
  // A measured trip may include a wait, so the network's longest one limits it.
  const auto distance = [this](const Nearest::Candidate& one) {
    return std::pair(IsDistant(one.node),
                     std::min(one.all - one.wait, world_.network().round_trip()));
  };
  const auto [all_distant, shortest] = distance(std::ranges::min(candidates, {}, distance));
  const std::optional<NodeId> leader = LeaderOf(read.group);
  std::vector<PageSpreader::Replica> near;
  for (const Nearest::Candidate& one : candidates) {
    if (distance(one) > std::pair(all_distant, shortest + kNearSlack)) continue;
    near.push_back({.node = one.node,
                    .is_local = one.node == world_.node(),
                    .leads = one.node == leader,
                    .is_safe = one.node == leader || one.wait == Duration(0) || read.local_reads});
  }
  return near;
}

Task<absl::StatusOr<ReplicaRows>> ReplicaCaller::Spread(ReplicaRead read, Candidates candidates,
                                                        MonotonicTime deadline,
                                                        Duration attempt_max) {
  const MonotonicTime began = Now();
  const PageSpreader::Choice choice = spreader_.Choose(
      {read.wanted.program, read.group, read.timestamp, NearAmong(candidates, read)}, began);
  read.tells_followers = choice.tells_followers;
  if (!choice.node) co_return co_await Hedged(read, std::move(candidates), deadline, attempt_max);
  const NodeId node = *choice.node;
  const auto chosen = std::ranges::find(candidates, node, &Nearest::Candidate::node);
  if (node != LeaderOf(read.group) && !read.local_reads) {
    // The leader's promise is on its way. A follower that lags more is not worth the wait.
    const Duration trip = chosen->all - chosen->wait;
    chosen->wait = options_.hedge_after / 2;
    if (!IsDistant(node)) chosen->wait += world_.network().round_trip();
    chosen->all = chosen->wait + trip;
  }
  std::rotate(candidates.begin(), chosen, chosen + 1);
  NodeId winner;
  absl::StatusOr<ReplicaRows> rows =
      co_await Hedged(read, std::move(candidates), deadline, attempt_max, &winner);
  if (!rows.ok()) {
    spreader_.Dropped(node);
  } else if (winner != node) {
    spreader_.Failed(node, Now() - began, Now());
  } else {
    size_t bytes = 0;
    for (const storage::Row& row : rows->found.scanned.rows)
      bytes += row.key.size() + row.value.size();
    spreader_.Served(node, read.wanted.program, bytes, Now() - began, Now());
  }
  co_return rows;
}

Task<absl::StatusOr<ReplicaRows>> ReplicaCaller::Hedged(ReplicaRead read, Candidates candidates,
                                                        MonotonicTime deadline,
                                                        Duration attempt_max, NodeId* winner) {
  runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  const Duration patience =
      options_.hedge_after * (read.wanted.may_take_long() ? kProgramPatience : 1);
  Race race{.read = std::move(read), .attempt_max = attempt_max};
  runtime::TaskScope scope(Executor::Current(), cancel);
  size_t next = 0;
  while (!race.won && (cancel == nullptr || !cancel->cancelled())) {
    const bool more = next < candidates.size() && Now() < deadline;
    if (more && race.running == 0) {
      ++race.running;
      scope.Spawn(Run(&race, candidates[next++], deadline));
      continue;
    }
    if (race.running == 0) break;
    race.changed.Reset();
    // NET-DISTANCE: a replica is not late before its answer can have arrived.
    const Nearest::Candidate& asked = candidates[next - 1];
    const Duration trip = std::min(asked.all - asked.wait, world_.network().round_trip());
    // A lagging local replica would be late anyway, so a distant one is asked at the same time.
    const bool lags = asked.node == world_.node() && !Leads(race.read.group) &&
                      std::min(asked.wait / 2, world_.network().round_trip()) > patience;
    const Duration late = lags ? Duration(0) : patience + trip * 3 / 2;
    const absl::Status waited = more
                                    ? co_await runtime::WithTimeout(late, AwaitEvent(&race.changed))
                                    : co_await race.changed.Wait();
    if (more && absl::IsDeadlineExceeded(waited) && !race.won) {
      ++race.running;
      scope.Spawn(Run(&race, candidates[next++], deadline));
    }
  }
  scope.Cancel(absl::CancelledError("another replica was first"));
  co_await scope.Join();
  if (winner != nullptr) *winner = race.winner;
  if (race.won) co_return *std::move(race.won);
  if (cancel != nullptr && cancel->cancelled()) co_return cancel->reason();
  // No error was recorded, so no replica was asked.
  if (race.last.ok()) co_return Refuse(Refusal::Kind::kNotNow, "no time is left to ask a replica");
  co_return race.last;
}

Task<void> ReplicaCaller::Run(Race* race, Nearest::Candidate candidate, MonotonicTime deadline) {
  const MonotonicTime asked = Now();
  const Duration timeout = std::min(deadline - asked, race->attempt_max);
  ReplicaRead read = race->read;
  // The replica waits slightly less than the timeout, so that its refusal arrives in time.
  read.wait_max = std::min(candidate.wait, timeout - timeout / 16);
  absl::StatusOr<ReplicaRows> rows = timeout <= Duration(0)
                                         ? absl::DeadlineExceededError("no time is left")
                                         : co_await Ask(candidate.node, read, timeout);
  --race->running;
  race->changed.Set();
  if (race->won || (co_await runtime::CurrentCancelScope())->cancelled()) co_return;
  Learn(read, candidate.node, asked, rows);
  if (rows.ok() || IsFinal(map_, read.group, rows.status())) {
    race->won = std::move(rows);
    race->winner = candidate.node;
  } else {
    race->last = rows.status();
  }
}

Task<absl::StatusOr<ReplicaRows>> ReplicaCaller::Ask(NodeId node, ReplicaRead read,
                                                     Duration timeout) {
  if (node == world_.node() && local_ != nullptr) {
    absl::StatusOr<ReplicaRows> rows =
        co_await runtime::WithTimeout(timeout, ReadLocally(local_, std::move(read)));
    if (!rows.ok()) co_return ToStatus(Translate(rows.status()));
    co_return rows;
  }
  auto call = CallNode(&world_.network(), kRead, node, ToRequest(read), timeout);
  // TX-FAILOVER: a silent leader must not delay the next round.
  if (node == leaders_.LeaderOf(read.group)) {
    call = leaders_.watch().Run(read.group, node, std::move(call));
  }
  CO_ASSIGN_OR_RETURN(proto::ReadReply reply, co_await std::move(call));
  co_return FromReply(read, std::move(reply));
}

Task<std::vector<std::optional<ReplicaRows>>> ReplicaCaller::AskByNode(
    std::vector<ReplicaRead> reads) {
  struct Call {
    std::vector<ReplicaRead> reads;
    std::vector<std::optional<ReplicaRows>*> found;
  };
  std::vector<std::optional<ReplicaRows>> found(reads.size());
  std::vector<NodeId> asked(reads.size());
  for (int round = 0; round < 2; ++round) {
    std::map<std::pair<NodeId, int>, Call> calls;  // By node and host.
    for (size_t i = 0; i < reads.size(); ++i) {
      if (found[i]) continue;
      const std::optional<ShardLocation> shard =
          map_.Find(reads[i].wanted.versions->ranges.front().start);
      if (!shard || shard->group != reads[i].group || shard->nodes.empty()) continue;
      const Nearest::Candidate best = CandidatesFor(reads[i], *shard, /*all_wait=*/false).front();
      if (std::exchange(asked[i], best.node) == best.node) continue;
      const uint64_t group = shard->group.value();
      const int host = best.node == world_.node() && local_ != nullptr
                           ? paxos::OtherHostOf(&world_.network(), group, 0).value_or(0)
                           : paxos::HostToCall(&world_.network(), best.node, group);
      Call& call = calls[{best.node, host}];
      call.reads.emplace_back(reads[i]).wait_max = best.wait;
      call.found.push_back(&found[i]);
    }
    std::vector<Task<absl::Status>> tasks;
    tasks.reserve(calls.size());
    for (auto& [to, call] : calls) {
      tasks.push_back(AskHost(to.first, std::move(call.reads), std::move(call.found)));
    }
    if (tasks.empty() || !(co_await AllOrFirstError(std::move(tasks))).ok()) break;
  }
  co_return found;
}

Task<absl::Status> ReplicaCaller::AskHost(NodeId node, std::vector<ReplicaRead> reads,
                                          std::vector<std::optional<ReplicaRows>*> found) {
  const MonotonicTime asked = Now();
  runtime::Account* const account = AccountFor(reads.front().wanted);
  EachFound answers;
  if (node == world_.node() && local_ != nullptr) {
    ShardServer& server = local_->ServerOf(reads.front().group);
    answers = co_await RunReadOn(server.loop(), account, server.reads().ReadEach(reads));
  } else {
    world_.experiments().Probe("txn.shards_asked_by_node");
    // Nobody hedges this call, so it ends when a single read would have been hedged.
    const Duration timeout = kFirstWaitMax + options_.hedge_after * kProgramPatience +
                             2 * world_.network().round_trip() +
                             std::chrono::milliseconds(reads.size());
    answers = co_await ReadEachRemotely(&world_.network(), node, &reads, timeout);
  }
  const runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  if (cancel != nullptr && cancel->cancelled()) co_return cancel->reason();
  for (size_t i = 0; i < reads.size(); ++i) {
    Learn(reads[i], node, asked, answers[i]);
    if (answers[i].ok()) *found[i] = *std::move(answers[i]);
  }
  co_return co_await RestAfterReads(&world_, account);
}

void ReplicaCaller::Learn(const ReplicaRead& read, NodeId node, MonotonicTime asked,
                          const absl::StatusOr<ReplicaRows>& rows) {
  const MonotonicTime now = Now();
  const std::optional<Refusal> refusal = RefusalOf(rows.status());
  if (!rows.ok() && !refusal) return nearest_.Silent(node, now);
  // The time that a program has run says nothing about the distance.
  if (rows.ok() ? !read.wanted.may_take_long() : read.wait_max == Duration(0))
    nearest_.Answered(node, now - asked, now);
  leaders_.Learn(read.group, rows.ok() ? rows->leader : refusal->leader);
  Timestamp safe = Timestamp::Min();
  // For a long scan the leader sends an extra promise, on which other reads cannot count.
  if (rows.ok() && !IsLongPage(read)) safe = rows->safe_time;
  if (refusal && refusal->kind == Refusal::Kind::kNotSafeYet) safe = refusal->safe_time;
  if (safe != Timestamp::Min())
    nearest_.Behind(read.group, node, safe, truetime_.Now().latest, now);
}

}  // namespace txn
