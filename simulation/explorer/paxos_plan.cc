#include "simulation/explorer/paxos_plan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace simulation::explorer {
namespace {

constexpr char kPaxosModel[] =
    "The Paxos kernel, with 3 replicas and a lease of 100. A search's inputs happen in their "
    "order. "
    "At any point, any message that was ever sent may arrive: late, again, or never. A replica "
    "finishes each save before its next event, unless it crashes. Membership changes, fetches, "
    "snapshots and supports are left out.";

constexpr std::pair<const char*, bool paxos::Without::*> kPaxosSwitches[] = {
    {"PX-PROMISE", &paxos::Without::promise},
    {"PX-QUORUM", &paxos::Without::quorum},
    {"PX-ADOPT", &paxos::Without::adopt},
    {"PX-LEASE", &paxos::Without::lease},
    {"PX-WITHIN-LEASE", &paxos::Without::within_lease},
    {"PX-ABDICATE", &paxos::Without::abdicate},
    {"PX-CEILING", &paxos::Without::ceiling},
    {"PX-MONOTONE", &paxos::Without::monotone},
};

std::vector<Plan> Plans() {
  using enum Input::Kind;
  const auto clocks = [](int index) { return Input{kClocks, 0, index}; };
  const std::vector<Input> first_leads = {{kStand, 1}};
  const std::vector<Clocks> leases_end = {{}, {1200}, {1400}};
  return {
      {.name = "duel", .inputs = {{kStand, 1}, {kStand, 2}, {kPropose}}},
      {.name = "crash", .inputs = {{kStand, 1}, {kPropose, 1}, {kStand}}, .crashes = 1},
      {.name = "pipeline",
       .setup = {{kStand, 1}, {kTick, 1}, {kPropose, 1}, {kTick, 1}},
       .inputs = {{kPropose, 1}, {kPropose, 1}, {kTick, 1}, {kPropose, 1}, {kPropose, 1, kLease}}},
      {.name = "learner",
       .inputs = {{kStand, 1}, {kPropose, 1}, {kTick, 1}},
       .crashes = 1,
       .learner = true},
      {.name = "late-votes", .inputs = {{kStand, 1}, clocks(1), {kStand, 2}}, .clocks = leases_end},
      {.name = "failover",
       .setup = first_leads,
       .inputs = {{kPropose, 1, 10}, {kPropose, 1, 20}, clocks(1), {kStand, 2}, {kPropose, 2}},
       .clocks = leases_end},
      {.name = "two-failovers",
       .setup = first_leads,
       .inputs = {{kPropose, 1}, clocks(1), {kStand, 2}, clocks(2), {kStand}},
       .clocks = leases_end},
      {.name = "hand-over",
       .setup = first_leads,
       .inputs = {{kGuard, 1, 20},
                  {kAbdicate, 1, 2},
                  {kTick, 1},
                  clocks(1),
                  {kTick, 1},
                  {kPropose, 2},
                  clocks(2),
                  {kTick, 1},
                  {kPropose, 2}},
       .clocks = {{}, {1015, {{{0, 10}}}}, {1025}}},
      {.name = "narrowing-clocks",
       .setup = first_leads,
       .inputs = {clocks(1), {kStand, 2}, clocks(2), {kStand, 2}, {kPropose}},
       .clocks = {{1000, {{{0, 0}, {-50, 0}, {-50, 0}}}}, {1060}, {1101}},
       .crashes = 2},
      {.name = "wrong-clocks",
       .setup = first_leads,
       .inputs =
           {{kGuard, 1, 50}, {kPropose, 1, 20}, clocks(1), {kStand, 2}, clocks(0), {kPropose, 2}},
       .clocks = {{}, {1000, {{{0, 0}, {200, 200}, {200, 200}}}}}},
  };
}

std::string DescribeClocks(const Clocks& clocks) {
  std::string text = absl::StrCat("the time is ", clocks.now);
  for (int replica = 1; const auto& [low, high] : clocks.errors) {
    if (low != 0 || high != 0)
      absl::StrAppend(&text, ", and clock ", replica, " reads [", clocks.now + low, ", ",
                      clocks.now + high, "]");
    ++replica;
  }
  return text;
}

std::string BoundsOf(const Plan& plan) {
  const auto describe = [&plan](std::string* out, const Input& input) {
    *out += plan.Describe(input);
  };
  return absl::StrCat(
      "At first ", DescribeClocks(plan.clocks[0]), plan.learner ? ". Replica 3 is a learner" : "",
      plan.setup.empty() ? "" : ". Setup, in one order: ",
      absl::StrJoin(plan.setup, "; ", describe),
      ". Inputs: ", absl::StrJoin(plan.inputs, "; ", describe), ". Crashes: ", plan.crashes, ".");
}

}  // namespace

bool Plan::honest() const {
  return std::ranges::all_of(clocks, [](const Clocks& one) {
    return std::ranges::all_of(one.errors,
                               [](auto error) { return error[0] <= 0 && error[1] >= 0; });
  });
}

std::string Plan::Describe(const Input& input) const {
  const std::string who =
      input.replica == 0 ? "any replica" : absl::StrCat("replica ", input.replica);
  const std::string ahead = input.argument == 0 ? "" : absl::StrCat(" ", input.argument, " ahead");
  switch (input.kind) {
    case Input::Kind::kStand:
      return who + " tries to stand";
    case Input::Kind::kTick:
      return who + " runs its timers";
    case Input::Kind::kPropose:
      return who + " tries to propose" + ahead;
    case Input::Kind::kGuard:
      return who + " tries to guard" + ahead;
    case Input::Kind::kAbdicate:
      return absl::StrCat(who, " tries to hand over to ", input.argument);
    case Input::Kind::kClocks:
      return DescribeClocks(clocks[input.argument]);
    case Input::Kind::kReceive:
    case Input::Kind::kRestart:
      break;
  }
  return who + " crashes and restarts";
}

std::vector<Search> PaxosSearches() {
  std::set<std::string> switches;
  for (const auto& [rule, member] : kPaxosSwitches) switches.insert(rule);
  std::vector<Search> searches;
  for (const Plan& plan : Plans()) {
    const auto run = [plan](const std::set<std::string>& rules) {
      paxos::Without without;
      for (const auto& [rule, member] : kPaxosSwitches) without.*member = rules.contains(rule);
      return SearchPaxos(plan, without);
    };
    searches.push_back({plan.name, kPaxosModel, BoundsOf(plan), switches, run});
  }
  return searches;
}

}  // namespace simulation::explorer
