#include "simulation/protocol/transactions/lock_watcher.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "simulation/protocol/transactions/guard_truth.h"
#include "simulation/protocol/transactions/lock_sights.h"
#include "txn/gateway/read_write/read_write.h"
#include "txn/leader/shard.h"
#include "workload/keys/answers/answer_log.h"

namespace simulation {

using storage::GroupId;
using storage::KeyRange;
using txn::Lock;
using txn::TransactionId;

namespace {

// A larger ledger is not compared with the table after each new lock, which would take quadratic
// time. It still is after any other change at the leader, and at the commit.
constexpr size_t kLedgerRangesMax = 64;

template <typename... Parts>
void Mix(uint64_t* fingerprint, Parts... parts) {
  constexpr uint64_t kOdd = 0x9e3779b97f4a7c15;
  ((*fingerprint = (*fingerprint + static_cast<uint64_t>(parts)) * kOdd), ...);
}

uint64_t FingerprintOf(const LeaderSight& leader) {
  const txn::LockTable& table = leader.table();
  uint64_t fingerprint = 1;
  Mix(&fingerprint, table.counts().granted, table.locks(), table.transactions(),
      table.segments().entries(), leader.machine().descriptor().generation,
      leader.machine().prepared().size(), leader.participant->closed().has_value());
  for (const auto& [id, open] : leader.participant->transactions()) {
    Mix(&fingerprint, id.sequence, open.guard.nanoseconds(), open.promised.nanoseconds(),
        open.moved_in, open.asked_to_commit, open.committing, open.withdrawals);
  }
  return fingerprint;
}

std::vector<Lock> LocksWithin(const std::vector<Lock>& locks, const txn::KeySet& keys) {
  std::vector<Lock> within;
  for (const Lock& lock : locks) {
    for (const KeyRange& range : keys.Within(lock.range))
      within.push_back({range, lock.mode, lock.columns});
  }
  return within;
}

// Returns a transaction other than `id` whose lock in `table` conflicts with `lock`, or null.
const TransactionId* FindRival(const txn::LockTable& table, const TransactionId& id,
                               const Lock& lock) {
  const TransactionId* rival = nullptr;
  if (lock.range.empty()) return rival;
  table.segments().ForEach(lock.range, [&](const txn::LockSegments::Segment& segment) {
    for (const txn::LockSegments::Holder& holder : segment.holders) {
      if (holder.owner->id != id && Conflicts(holder.strength, lock.strength()))
        rival = &holder.owner->id;
    }
  });
  return rival;
}

std::string DescribeLock(const TransactionId& id, const Lock& lock) {
  return absl::StrCat("the ", LockModeName(lock.mode), " lock of transaction ", ToText(id), " on ",
                      txn::PrintKeys(lock.range));
}

class LeaderForDues final : public workload::DueLocks::Leader {
 public:
  LeaderForDues(const LeaderSight& sight, runtime::Timestamp now) : sight_(sight) {
    table = &sight.table();
    group = sight.group->id();
    round = sight.participant->ballot().value_or(paxos::Ballot()).round;
    keys = sight.keys();
    serves = sight.MayServe(now);
    // A write gets a timestamp above all three. No lock is in the empty range, so its guard is the
    // one that covers all keys (TX-COMMIT-TS, PX-MONOTONE, TX-READ-GUARD).
    floor =
        std::max({now, sight.group->last_timestamp(), sight.participant->GuardedIn({"-", "-"})});
  }

  bool Holds(const TransactionId& id, const Lock& lock) const override {
    if (!sight_.table().Holds(id, lock)) return false;
    // The commit may outlast this leader, so a lock that the prepare does not log needs a guard.
    const txn::PreparedTransaction* const prepared = sight_.machine().prepared().Find(id);
    if (prepared == nullptr || prepared->valid_through != runtime::Timestamp::Max()) return true;
    const auto is_written = [&](const txn::Write& one) {
      return txn::PointRange(one.key) == lock.range;
    };
    const auto is_logged = [&](const KeyRange& one) { return one.Contains(lock.range); };
    return std::ranges::any_of(prepared->writes, is_written) ||
           std::ranges::any_of(prepared->locks, is_logged);
  }
  bool Commits(const TransactionId& id) const override {
    const auto& all = sight_.participant->transactions();
    const auto open = all.find(id);
    return open != all.end() && open->second.asked_to_commit && open->second.committing &&
           !sight_.participant->proposed().IsUnlocked(id);
  }
  runtime::Timestamp PromisedTo(const TransactionId& id) const override {
    const auto& all = sight_.participant->transactions();
    const auto open = all.find(id);
    return open == all.end() ? runtime::Timestamp::Min() : open->second.promised;
  }

 private:
  const LeaderSight sight_;
};

}  // namespace

class LockWatcher::Core {
 public:
  Core(simulated::Universe* universe, Faults faults)
      : universe_(*universe), faults_(faults), guards_(universe) {}

  void Watch();
  void ShowLeadersTo(workload::AnswerLog* answers, bool on_request);

 private:
  // These three hold what was seen at the previous check.
  struct Holder {
    size_t locks = 0;
    bool committing = false;
    bool writes_checked = false;
  };
  struct Leader {
    paxos::Ballot ballot;
    LeaderSight sight;
    uint64_t fingerprint = 0;
    bool hands_over = false;
    bool contested = false;  // Another replica has stood in its election.
    txn::KeySet keys = txn::KeySet::None();
    std::map<TransactionId, Holder> holders = {};
  };
  struct Node {
    uint64_t incarnation = 0;
    std::map<GroupId, Leader> leaders;
    std::vector<uint64_t> ledgers;  // A fingerprint for each transaction and group.
  };
  // The first election of a split's child.
  struct Election {
    bool over = false;
    std::map<paxos::ReplicaId, runtime::Timestamp> born;
    std::set<paxos::ReplicaId> candidates;
    std::optional<paxos::ReplicaId> first;  // The one that has stood without a delay.
  };

  void WatchFirstElection(const paxos::Host& host, GroupId id, Election* election);
  void ShowToDues(const LeaderSight& leader);
  void WatchLeaders(const NodeHosts& sight, Node* node);
  bool HasRival(const paxos::Group& leader, paxos::Ballot ballot) const;
  void NoteEnd(const Leader& leader);
  void WatchLedgers(const NodeHosts& sight, Node* node);
  void Examine(Leader* leader);
  void ExamineHolder(const LeaderSight& leader, const TransactionId& id,
                     const txn::Participant::Open& open, bool reshaped, Holder* holder);
  void ExamineNewRange(const LeaderSight& leader);
  void CheckConflicts(const LeaderSight& leader, const TransactionId& id,
                      absl::Span<const txn::HeldLock> locks);
  void CheckPrepared(Leader* leader);
  void CheckLedger(const LeaderSight& leader, const txn::ReadWrite* transaction);
  void CheckNoneLost(const LeaderSight& leader, const txn::ReadWrite* transaction);
  void Excuse(const TransactionId& id) {
    if (faults_ == Faults::kNone) excused_.insert(id);
  }

  simulated::Universe& universe_;
  const Faults faults_;
  GuardTruth guards_;
  workload::DueLocks* dues_ = nullptr;
  workload::SkippingReads* skips_ = nullptr;
  std::map<GroupId, Election> elections_;
  std::map<runtime::NodeId, Node> nodes_;
  std::vector<uint64_t> ledgers_;    // Spares WatchLedgers() an allocation.
  std::set<TransactionId> excused_;  // The transactions that may lose locks without a fault.
  // The groups whose keys have overlapped with those of another leader, if only a deposed one.
  std::set<GroupId> contested_;
};

void LockWatcher::Core::Watch() {
  const simulated::NodeWorld* const world = universe_.FindNode(universe_.scheduler().active_node());
  if (world == nullptr) return;
  const NodeHosts sight = LookAtNode(*world);
  Node& node = nodes_[world->node()];
  const bool restarted =
      std::exchange(node.incarnation, world->incarnation()) != world->incarnation();
  if (!restarted && sight.hosts.empty() && world->running()) {
    // The node closes its shards, whose leaders may still end their guards.
    for (const auto& [id, leader] : node.leaders) guards_.Forget(id, leader.ballot);
  }
  if (restarted || sight.hosts.empty()) node.leaders.clear();
  if (!sight.hosts.empty()) WatchLeaders(sight, &node);
  WatchLedgers(sight, &node);
  while (dues_ != nullptr && dues_->TakeNews()) {
    for (const LeaderSight& leader : AllLeaders(universe_)) ShowToDues(leader);
  }
}

void LockWatcher::Core::ShowLeadersTo(workload::AnswerLog* answers, bool on_request) {
  dues_ = &answers->dues();
  if (!on_request) return;
  skips_ = &answers->skips();
  answers->SetLeaders([universe = &universe_](const workload::AnswerLog::LeaderVisit& visit) {
    for (const LeaderSight& leader : AllLeaders(*universe)) {
      visit(LeaderForDues(leader, universe->true_time()));
    }
  });
}

void LockWatcher::Core::ShowToDues(const LeaderSight& leader) {
  if (dues_ == nullptr || dues_->idle()) return;
  const runtime::Timestamp now = universe_.true_time();
  dues_->Show(LeaderForDues(leader, now), now);
}

void LockWatcher::Core::WatchFirstElection(const paxos::Host& host, GroupId id,
                                           Election* election) {
  const std::shared_ptr<paxos::Group> group = host.FindGroup(id);
  if (group == nullptr || !group->current()) return;
  // A shard that no split has made has no first candidate, and no locks to lose.
  election->over = txn::MachineOf(group).descriptor().generation == 1;
  const paxos::Replica& replica = group->replica();
  const runtime::Timestamp now = universe_.true_time();
  const runtime::Timestamp born = election->born.try_emplace(replica.self(), now).first->second;
  if (!replica.standing() || !election->candidates.insert(replica.self()).second) return;
  const runtime::Duration head_start = group->home().options().replica.election_jitter;
  if (election->over || now - born > head_start / 2 || replica.hard_state().promised.round > 0)
    return;
  if (const std::optional<paxos::ReplicaId> other =
          std::exchange(election->first, replica.self())) {
    universe_.Fail(absl::StrCat("TX-BEQUEST: replicas ", other->value(), " and ",
                                replica.self().value(), " are both the first candidate of group ",
                                id.value()));
  }
}

void LockWatcher::Core::WatchLeaders(const NodeHosts& sight, Node* node) {
  absl::InlinedVector<std::tuple<GroupId, txn::Shard*, paxos::Host*>, 16> leading;
  for (const auto& [host, shards] : sight.hosts) {
    for (const auto& [id, shard] : shards->all()) {
      if (shard->participant().ballot()) leading.emplace_back(id, shard.get(), host);
      if (faults_ != Faults::kNone) continue;
      if (Election& election = elections_[id]; !election.over)
        WatchFirstElection(*host, id, &election);
    }
  }
  std::ranges::sort(leading, {}, [](const auto& one) { return std::get<GroupId>(one); });
  // Both lists are in the order of groups.
  auto next = node->leaders.begin();
  for (const auto& [id, shard, host] : leading) {
    const std::optional<paxos::Ballot>& ballot = shard->participant().ballot();
    while (next != node->leaders.end() &&
           (next->first < id || (next->first == id && next->second.ballot != *ballot))) {
      NoteEnd(next->second);
      next = node->leaders.erase(next);
    }
    if (next == node->leaders.end() || next->first != id) {
      const std::shared_ptr<paxos::Group> group = host->FindGroup(id);
      if (group == nullptr) continue;
      next = node->leaders.emplace_hint(next, id,
                                        Leader{*ballot, {group.get(), &shard->participant()}});
      next->second.contested = faults_ == Faults::kNone && HasRival(*group, *ballot);
    }
    Leader& leader = (next++)->second;
    leader.hands_over |= leader.sight.group->replica().role() == paxos::Role::kAbdicating;
    const uint64_t fingerprint = FingerprintOf(leader.sight);
    if (std::exchange(leader.fingerprint, fingerprint) != fingerprint) Examine(&leader);
  }
  for (; next != node->leaders.end(); next = node->leaders.erase(next)) NoteEnd(next->second);
}

// Called when a leader begins. A majority has voted by then, so no later candidacy gets a ballot.
bool LockWatcher::Core::HasRival(const paxos::Group& leader, paxos::Ballot ballot) const {
  for (const auto& [node, world] : universe_.nodes()) {
    const NodeHosts sight = LookAtNode(*world);
    for (const HostSight& one : sight.hosts) {
      const std::shared_ptr<paxos::Group> other = one.host->FindGroup(leader.id());
      if (other == nullptr || other.get() == &leader) continue;
      const paxos::Replica& replica = other->replica();
      if (replica.standing() || replica.hard_state().promised > ballot) return true;
    }
  }
  return false;
}

// A rival of the same election may depose a leader without any fault. Its locks are then lost.
void LockWatcher::Core::NoteEnd(const Leader& leader) {
  if (leader.hands_over || !leader.contested) return;
  for (const auto& [id, holder] : leader.holders) Excuse(id);
}

void LockWatcher::Core::WatchLedgers(const NodeHosts& sight, Node* node) {
  ledgers_.clear();
  for (const txn::GatewayCore* const gateway : sight.gateways) {
    for (const auto& [id, transaction] : gateway->transactions()) {
      for (const auto& [group, known] : transaction->ledger().groups()) {
        const auto locked = transaction->reads().locked().find(group);
        if (!known.ballot || locked == transaction->reads().locked().end()) continue;
        uint64_t& fingerprint = ledgers_.emplace_back(id.sequence);
        Mix(&fingerprint, group.value(), known.ballot->round, known.generation);
        size_t ranges = 0;
        for (const auto& [strength, held] : locked->second.ranges) {
          Mix(&fingerprint, strength.mode, strength.columns, held.bytes());
          ranges += held.size();
        }
        if (ranges > kLedgerRangesMax || std::ranges::count(node->ledgers, fingerprint) > 0)
          continue;
        for (const LeaderSight& leader : LeadersOf(universe_, group)) {
          const auto open = leader.participant->transactions().find(id);
          if (open == leader.participant->transactions().end() || open->second.committing) continue;
          CheckLedger(leader, transaction);
        }
      }
    }
  }
  node->ledgers.swap(ledgers_);
}

void LockWatcher::Core::Examine(Leader* leader) {
  const LeaderSight& sight = leader->sight;
  const txn::KeySet before = std::exchange(leader->keys, sight.keys());
  const bool reshaped = before != leader->keys;
  const auto& all = sight.participant->transactions();
  std::erase_if(leader->holders, [&](const auto& holder) {
    if (all.contains(holder.first)) return false;
    if (!reshaped && sight.participant->HasEndedRecently(holder.first)) Excuse(holder.first);
    if (faults_ == Faults::kNone) CheckNoneLost(sight, FindAtGateway(&universe_, holder.first));
    return true;
  });
  if (reshaped) ExamineNewRange(sight);
  for (const auto& [id, open] : all) ExamineHolder(sight, id, open, reshaped, &leader->holders[id]);
  CheckPrepared(leader);
  if (faults_ == Faults::kLyingClocks) return;
  ShowToDues(sight);
  if (skips_ != nullptr) skips_->Show(sight.table(), leader->keys);
  guards_.Update(sight);
  if (reshaped) guards_.Reshaped(sight, before);
}

void LockWatcher::Core::ExamineHolder(const LeaderSight& leader, const TransactionId& id,
                                      const txn::Participant::Open& open, bool reshaped,
                                      Holder* holder) {
  const absl::Span<const txn::HeldLock> held = leader.table().HeldBy(id);
  const size_t before = std::exchange(holder->locks, held.size());
  const bool was_committing = std::exchange(holder->committing, open.committing);
  const bool shrunk = held.size() < before;
  if (open.asked_to_commit) Excuse(id);
  if (const txn::LockConflict* const wound = leader.table().WoundOf(id)) {
    const bool by_merge = std::ranges::all_of(leader.keys(), [&](const KeyRange& range) {
      return leader.table().Holds(wound->other.transaction, {range, txn::LockMode::kDelete});
    });
    // A client may lock all keys of a small shard too, but no gateway knows a merge.
    if (!by_merge || FindAtGateway(&universe_, wound->other.transaction) != nullptr) Excuse(id);
  }
  for (const txn::RequestId request : leader.table().RequestsOf(id)) {
    if (!leader.participant->locks().TermsOf(request).IsWithdrawnBy(open.withdrawals)) continue;
    universe_.Fail(absl::StrCat("TX-WITHDRAW: ", leader.Name(), " still queues a request that ",
                                ToText(id), " has withdrawn"));
  }
  if (shrunk) holder->writes_checked = false;
  if (shrunk && held.empty() && open.guard > universe_.true_time()) {
    universe_.Fail(absl::StrCat("TX-READ-GUARD: ", leader.Name(),
                                " frees the locks of transaction ", ToText(id),
                                " before its guard has ended"));
  }
  CheckConflicts(leader, id, shrunk || reshaped ? held : held.subspan(before));
  if (leader.participant->proposed().IsUnlocked(id)) return;
  const bool is_new = before == 0 && !held.empty();
  if (was_committing || !(is_new || shrunk || reshaped || open.committing)) return;
  const txn::ReadWrite* const transaction = FindAtGateway(&universe_, id);
  CheckLedger(leader, transaction);
  if (shrunk) CheckNoneLost(leader, transaction);
}

void LockWatcher::Core::ExamineNewRange(const LeaderSight& leader) {
  if (faults_ == Faults::kLyingClocks) return;
  contested_.erase(leader.group->id());
  for (const LeaderSight& other : AllLeaders(universe_)) {
    if (other.group == leader.group || !other.keys().Overlaps(leader.keys())) continue;
    contested_.insert({leader.group->id(), other.group->id()});
  }
  if (faults_ != Faults::kNone) return;
  // If the first candidate is late, others stand too. A winner that finds slot 1 filled cannot know
  // that no leader has served before it, and inherits nothing.
  Election& election = elections_[leader.group->id()];
  const bool inherits_nothing = !std::exchange(election.over, true) &&
                                election.candidates.size() > 1 &&
                                leader.group->applied() > storage::Slot(1);
  for (const auto& [node, world] : universe_.nodes()) {
    const NodeHosts sight = LookAtNode(*world);
    for (const txn::GatewayCore* const gateway : sight.gateways) {
      for (const auto& [id, transaction] : gateway->transactions()) {
        if (inherits_nothing) Excuse(id);
        CheckNoneLost(leader, transaction);
      }
    }
  }
}

void LockWatcher::Core::CheckConflicts(const LeaderSight& leader, const TransactionId& id,
                                       absl::Span<const txn::HeldLock> locks) {
  if (locks.empty()) return;
  const auto check = [&](const LeaderSight& at, const Lock& lock) {
    const TransactionId* const rival = FindRival(at.table(), id, lock);
    if (rival == nullptr) return;
    universe_.Fail(absl::StrCat("TX-LOCKS: ", DescribeLock(id, lock), " at ", leader.Name(),
                                " conflicts with a lock of transaction ", ToText(*rival), " at ",
                                at.Name()));
  };
  for (const txn::HeldLock& held : locks) check(leader, held.lock);
  const runtime::Timestamp now = universe_.true_time();
  if (!contested_.contains(leader.group->id()) || !leader.MayServe(now)) return;
  bool contested = false;
  for (const LeaderSight& other : AllLeaders(universe_)) {
    const txn::KeySet both = leader.keys().Within(other.keys());
    if (other.group == leader.group || both.empty()) continue;
    contested = true;
    if (!other.MayServe(now)) continue;
    for (const txn::HeldLock& held : locks) {
      for (const KeyRange& range : both.Within(held.lock.range))
        check(other, {range, held.lock.mode, held.lock.columns});
    }
  }
  if (!contested) contested_.erase(leader.group->id());
}

void LockWatcher::Core::CheckPrepared(Leader* leader) {
  const LeaderSight& sight = leader->sight;
  if (!sight.group->current()) return;
  for (const auto& [id, prepared] : sight.machine().prepared().entries()) {
    if (std::exchange(leader->holders[id].writes_checked, true)) continue;
    std::vector<Lock> needed;
    for (const KeyRange& range : prepared->locks)
      needed.push_back({range, txn::LockMode::kExclusive});
    for (const txn::Write& write : prepared->writes) {
      needed.push_back({txn::PointRange(write.key), txn::LockMode::kExclusive, write.columns});
    }
    for (const Lock& lock : needed) {
      if (sight.table().prepared(id) && sight.table().Holds(id, lock)) continue;
      // TX-EARLY-RELEASE: the next holder must find the write among the proposed commits.
      const txn::ProposedCommits& proposed = sight.participant->proposed();
      if (proposed.IsUnlocked(id) && proposed.WritesIn(lock.range)) continue;
      return universe_.Fail(absl::StrCat("TX-2PC: ", sight.Name(), " does not keep ",
                                         DescribeLock(id, lock), ", which is prepared there"));
    }
  }
}

void LockWatcher::Core::CheckLedger(const LeaderSight& leader, const txn::ReadWrite* transaction) {
  if (transaction == nullptr) return;
  const TransactionId& id = transaction->id();
  const txn::LockLedger::Group* const known = transaction->ledger().Find(leader.group->id());
  if (known == nullptr || !known->ballot || leader.table().WoundOf(id) != nullptr) return;
  const txn::Participant::Open& open = leader.participant->transactions().at(id);
  if (*known->ballot != open.ballot || known->generation < open.moved_in || open.suspended) {
    return;
  }
  const txn::KeySet keys = leader.keys();
  for (const Lock& lock : transaction->reads().LocksIn(leader.group->id())) {
    // The guard of a committing transaction covers the keys that a split takes away.
    // A leader that replays its log after a disk fault has the range of its checkpoint meanwhile.
    const bool owns = open.committing || !leader.group->current() || keys.Contains(lock.range);
    if (owns && leader.table().Holds(id, lock)) continue;
    return universe_.Fail(
        absl::StrCat("TX-EPOCH: ", leader.Name(), " would confirm ", DescribeLock(id, lock),
                     owns ? ", and does not have it" : ", whose keys have moved"));
  }
}

void LockWatcher::Core::CheckNoneLost(const LeaderSight& leader,
                                      const txn::ReadWrite* transaction) {
  if (faults_ != Faults::kNone || transaction == nullptr || excused_.contains(transaction->id())) {
    return;
  }
  const txn::KeySet keys = leader.keys();
  // A shard learns of its merge after its neighbour has begun to grant locks on its keys.
  const bool may_be_merged = leader.machine().prepared().offers_keys();
  for (const auto& [group, known] : transaction->ledger().groups()) {
    if (!known.ballot || (may_be_merged && group != leader.group->id())) continue;
    for (const Lock& lock : LocksWithin(transaction->reads().LocksIn(group), keys)) {
      if (leader.table().Holds(transaction->id(), lock)) {
        universe_.experiments().Probe(group == leader.group->id()
                                          ? "simulation.lock_stayed_in_shard"
                                          : "simulation.lock_went_to_child");
        continue;
      }
      return universe_.Fail(absl::StrCat("TX-BEQUEST: without any fault, ", leader.Name(),
                                         " lacks ", DescribeLock(transaction->id(), lock)));
    }
  }
}

LockWatcher::LockWatcher(simulated::Universe* universe, Faults faults)
    : core_(std::make_unique<Core>(universe, faults)) {
  universe->AddWatcher([this] { core_->Watch(); });
}

LockWatcher::~LockWatcher() = default;

void LockWatcher::ShowLeadersTo(workload::AnswerLog* answers, bool on_request) {
  core_->ShowLeadersTo(answers, on_request);
}

}  // namespace simulation
