#include "txn/leader/deadlock_detector.h"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/experiments.h"
#include "txn/calls/call_parts.h"
#include "txn/calls/calls.h"
#include "txn/features.h"

namespace txn {

using storage::GroupId;

namespace {

constexpr size_t kProbeVisitsMax = 50'000;
constexpr size_t kProbesInFlightMax = 4'000;
constexpr int kChainsPerProbe = 1'000;
// A probe that takes longer is dropped. Its request has started another one by then.
constexpr runtime::Duration kProbeTimeout = std::chrono::seconds(1);
// An inner transaction has this age in a cycle through its outer one, and so is not the victim.
constexpr Age kAgeOfInner = {};

std::string NameVictim(const TransactionId& id) {
  return absl::StrCat("transaction ", ToText(id), " was aborted for a deadlock");
}

}  // namespace

bool NamesVictim(absl::string_view why, const TransactionId& id) {
  return absl::StartsWith(why, NameVictim(id));
}

// See WaitChain::Link in txn/service.proto.
struct DeadlockDetector::Link {
  GroupId group;
  paxos::Ballot ballot;
  WaitEdge edge;
  std::string conflict = {};
  std::string owner = {};
  bool outer = false;
};

struct DeadlockDetector::Search {
  uint64_t probe = 0;
  TransactionId origin;
  // The request that started the probe, if it waits here. The requests behind it are left out: in a
  // plain queue these are many, and they wait for its blockers too.
  RequestId start = {};
  std::deque<Chain> open = {};
  std::map<GroupId, std::vector<Chain>> onward = {};
  std::vector<Chain> cycles = {};

  const TransactionId& EndOf(const Chain& chain) const {
    return chain.empty() ? origin : chain.back().edge.waiter;
  }
};

DeadlockDetector::DeadlockDetector(const ShardContext* context, GroupId group, LeaderLocks* locks,
                                   runtime::TaskScope* scope, HeirsOf heirs_of)
    : context_(*context),
      group_(group),
      locks_(*locks),
      scope_(*scope),
      heirs_of_(std::move(heirs_of)) {}

bool DeadlockDetector::enabled() const {
  return context_.world.level().Allows(runtime::feature::kDeadlockDetection) &&
         !context_.world.experiments().Without("TX-LOCKS");
}

// --- The search ---

void DeadlockDetector::Start(const TransactionId& id, RequestId request) {
  const WaitTerms& terms = locks_.TermsOf(request);
  const std::vector<GroupId>& groups = terms.groups;
  if ((groups.empty() && terms.outers.empty() && locks_.table().HeldBy(id).empty()) || !enabled())
    return;
  Search search{.probe = context_.world.random().Next(), .origin = id, .start = request};
  search.open.emplace_back();
  for (const GroupId group : groups) search.onward[group].emplace_back();
  ExtendByOuters({}, request, &search);
  Run(std::move(search));
}

void DeadlockDetector::Receive(const proto::ProbeRequest& message) {
  if (message.cycle().links_size() > 0) return Confirm(Decode(message.cycle()));
  if (locks_.table().waiting() == 0) visits_.clear();
  Search search{.probe = message.probe(), .origin = wire::Decode(message.origin())};
  for (const proto::WaitChain& encoded : message.chains()) {
    Chain chain = Decode(encoded);
    if (Visit(search.probe, search.EndOf(chain))) search.open.push_back(std::move(chain));
  }
  Run(std::move(search));
}

bool DeadlockDetector::Visit(uint64_t probe, const TransactionId& id) {
  if (visits_.size() >= kProbeVisitsMax) visits_.clear();
  return visits_.emplace(probe, id).second;
}

void DeadlockDetector::Run(Search search) {
  for (; !search.open.empty(); search.open.pop_front()) Extend(search.open.front(), &search);
  for (const auto& [group, chains] : search.onward) {
    for (size_t next = 0; next < chains.size();) {
      proto::ProbeRequest message;
      message.set_probe(search.probe);
      wire::Encode(search.origin, message.mutable_origin());
      while (next < chains.size() && message.chains_size() < kChainsPerProbe) {
        Encode(chains[next++], message.add_chains());
      }
      Send(group, std::move(message));
    }
  }
  // A probe reaches each transaction by only one chain, so it may have missed other cycles.
  for (const Chain& cycle : search.cycles) locks_.LookAgainSoon(cycle.back().edge.request);
  for (Chain& cycle : search.cycles) Confirm(std::move(cycle));
}

void DeadlockDetector::Extend(const Chain& chain, Search* search) {
  const LockTable& table = locks_.table();
  const TransactionId& end = search->EndOf(chain);
  for (const GroupId heir : heirs_of_(end)) search->onward[heir].push_back(chain);
  std::vector<WaitEdge> edges = table.WaitersFor(end);
  TransactionId known;
  if (!chain.empty() && chain.back().group == group_) {
    known = chain.size() == 1 ? search->origin : chain[chain.size() - 2].edge.waiter;
  }
  for (const RequestId request : table.RequestsOf(end)) {
    if (request == search->start) continue;
    const std::vector<WaitEdge> behind = table.WaitersBehind(request, known);
    edges.insert(edges.end(), behind.begin(), behind.end());
  }
  for (const WaitEdge& edge : edges) {
    const bool closes = edge.waiter == search->origin;
    const auto repeats = [&edge](const Link& link) { return link.edge.waiter == edge.waiter; };
    if (!closes && (std::ranges::any_of(chain, repeats) || !Visit(search->probe, edge.waiter))) {
      continue;
    }
    Chain longer = chain;
    longer.push_back({group_, locks_.ballot().value_or(paxos::Ballot()), edge});
    if (closes) {
      if (longer.front().outer) longer.back().edge.age = kAgeOfInner;
      search->cycles.push_back(std::move(longer));
      continue;
    }
    ExtendByOuters(longer, edge.request, search);
    for (const GroupId group : locks_.TermsOf(edge.request).groups) {
      search->onward[group].push_back(longer);
    }
    search->open.push_back(std::move(longer));
  }
}

void DeadlockDetector::ExtendByOuters(const Chain& chain, RequestId request, Search* search) {
  for (const Outer& outer : locks_.TermsOf(request).outers) {
    const auto repeats = [&outer](const Link& link) { return link.edge.waiter == outer.id; };
    if (outer.id == search->origin || std::ranges::any_of(chain, repeats) ||
        !Visit(search->probe, outer.id)) {
      continue;
    }
    Chain longer = chain;
    if (!longer.empty()) longer.back().edge.age = kAgeOfInner;
    longer.push_back({.group = group_,
                      .ballot = locks_.ballot().value_or(paxos::Ballot()),
                      .edge = {request, outer.id, outer.age},
                      .outer = true});
    for (const GroupId group : outer.groups) {
      if (group != group_) search->onward[group].push_back(longer);
    }
    search->open.push_back(std::move(longer));
  }
}

// --- A cycle ---

size_t DeadlockDetector::WeakestOf(const Chain& cycle) {
  size_t youngest = 0;
  for (size_t i = 0; i < cycle.size(); ++i) {
    const WaitEdge& edge = cycle[i].edge;
    // Prefer to let a transaction pass whose locks are wanted, so that it finishes.
    if (edge.passable && !cycle[(i + 1) % cycle.size()].edge.passable) return i;
    const WaitEdge& other = cycle[youngest].edge;
    if (edge.age != other.age ? edge.age > other.age : edge.waiter < other.waiter) youngest = i;
  }
  return youngest;
}

bool DeadlockDetector::ConfirmLink(Link* link, const TransactionId& blocker) const {
  if (locks_.ballot() != link->ballot) return false;
  const RequestId request = link->edge.request;
  if (link->outer) {
    if (std::ranges::count(locks_.table().RequestsOf(blocker), request) == 0) return false;
    const std::vector<Outer>& outers = locks_.TermsOf(request).outers;
    const auto outer = std::ranges::find(outers, link->edge.waiter, &Outer::id);
    if (outer == outers.end()) return false;
    link->conflict = absl::StrCat("transaction ", ToText(outer->id),
                                  " waited for its inner transaction ", ToText(blocker));
    link->owner = outer->owner;
    return true;
  }
  const std::optional<LockConflict> conflict =
      locks_.table().WhyWaitsFor(link->edge, blocker, runtime::Now());
  if (!conflict) return false;
  link->conflict = locks_.Describe(*conflict);
  link->owner = locks_.TermsOf(request).owner;
  return true;
}

void DeadlockDetector::Confirm(Chain cycle) {
  const auto blocker_of = [&cycle](size_t i) {
    return cycle[(i + cycle.size() - 1) % cycle.size()].edge.waiter;
  };
  const size_t weakest = WeakestOf(cycle);
  const Link& last = cycle[weakest];
  GroupId next = last.group;
  for (size_t i = 0; i < cycle.size(); ++i) {
    Link& link = cycle[i];
    if (link.group != group_) {
      // Passing harms no transaction, so it needs no proof.
      if (link.conflict.empty() && link.group != last.group && !last.edge.passable) {
        next = link.group;
      }
      continue;
    }
    if (!ConfirmLink(&link, blocker_of(i)))
      return context_.world.experiments().Probe("txn.cycle_was_gone");
  }
  if (next != group_) {
    proto::ProbeRequest message;
    Encode(cycle, message.mutable_cycle());
    Send(next, std::move(message));
  } else if (last.edge.passable) {
    context_.world.experiments().Probe("txn.cycle_undone_by_passing");
    locks_.LetPass(last.edge.request);
  } else {
    context_.world.experiments().Probe("txn.deadlock");
    // An outer transaction has no request. The gateway of its inner one passes the refusal on.
    const TransactionId refused = last.outer ? blocker_of(weakest) : last.edge.waiter;
    locks_.RefuseVictim(refused, ExplainCycle(cycle, weakest));
  }
}

std::string DeadlockDetector::ExplainCycle(const Chain& cycle, size_t victim) {
  std::string why = absl::StrCat(NameVictim(cycle[victim].edge.waiter), ", as the youngest of ",
                                 std::ranges::count(cycle, false, &Link::outer));
  std::string owners;
  for (size_t step = 0; step < cycle.size(); ++step) {
    const Link& link = cycle[(victim + cycle.size() - step) % cycle.size()];
    absl::StrAppend(&why, step == 0 ? ": " : "; ", link.conflict);
    if (link.owner.empty()) continue;
    absl::StrAppend(&owners, "\nTransaction ", ToText(link.edge.waiter), " belongs to ",
                    link.owner);
  }
  return why + owners;
}

// --- Messages ---

void DeadlockDetector::Send(GroupId group, proto::ProbeRequest message) {
  if (in_flight_ >= kProbesInFlightMax || scope_.closed()) return;
  ++in_flight_;
  scope_.Spawn(Deliver(group, std::move(message)));
}

runtime::Task<void> DeadlockDetector::Deliver(GroupId group, proto::ProbeRequest message) {
  (co_await context_.caller.Call(kProbe, group, std::move(message), runtime::Now() + kProbeTimeout))
      .IgnoreError();
  --in_flight_;
}

void DeadlockDetector::Encode(const Chain& chain, proto::WaitChain* out) {
  for (const Link& link : chain) {
    proto::WaitChain::Link& one = *out->add_links();
    one.set_group(link.group.value());
    wire::Encode(link.ballot, one.mutable_ballot());
    one.set_request(link.edge.request.value());
    wire::Encode(link.edge.waiter, one.mutable_waiter());
    wire::Encode(link.edge.age, one.mutable_age());
    one.set_passable(link.edge.passable);
    one.set_conflict(link.conflict);
    one.set_owner(link.owner);
    one.set_outer(link.outer);
  }
}

DeadlockDetector::Chain DeadlockDetector::Decode(const proto::WaitChain& in) {
  Chain chain;
  for (const proto::WaitChain::Link& one : in.links()) {
    const WaitEdge edge{RequestId(one.request()), wire::Decode(one.waiter()),
                        wire::Decode(one.age()), one.passable()};
    chain.push_back({GroupId(one.group()), wire::Decode(one.ballot()), edge, one.conflict(),
                     one.owner(), one.outer()});
  }
  return chain;
}

}  // namespace txn
