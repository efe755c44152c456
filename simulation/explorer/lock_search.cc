// The search over the states of a lock table. A table cannot be copied, so a state is kept as the
// events that first led to it.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "simulation/explorer/explorer.h"
#include "simulation/explorer/lock_clients.h"
#include "simulation/explorer/numbering.h"

namespace simulation::explorer {
namespace {

constexpr char kLockModel[] =
    "The lock table, with 3 transactions; T1 is the oldest. Each may request a lock, cancel its "
    "request, prepare, or release its locks and begin again, any number of times. It has one "
    "request "
    "for one lock at a time. Passing in the queue, restored locks and a full table are left out.";

std::string DescribeEvent(const LockPlan& plan, const LockEvent& event) {
  static constexpr const char* kVerbs[] = {" requests ", " cancels its request", " prepares",
                                           " releases its locks"};
  return absl::StrCat(
      "T", event.client + 1, kVerbs[static_cast<size_t>(event.kind)],
      event.kind == LockEvent::Kind::kAcquire ? DescribeLock(plan.menu[event.lock]) : "");
}

Findings SearchLocks(const LockPlan& plan, const std::set<std::string>& rules) {
  const txn::Without without{.wound_wait = rules.contains("TX-LOCKS")};
  Findings findings;
  Numbering<std::vector<LockEvent>> states;
  states.Of({}, LockClients(&plan, without).fingerprint());
  size_t waiting_max = 0;
  for (Number next = 0; next < states.size(); ++next) {
    ++findings.states;
    LockClients present(&plan, without);
    for (const LockEvent& earlier : states[next]) present.Take(earlier);
    waiting_max = std::max(waiting_max, present.waiting());
    for (const LockEvent& event : present.Possible()) {
      ++findings.transitions;
      std::vector<LockEvent> history = states[next];
      LockClients clients(&plan, without);
      for (const LockEvent& earlier : history) clients.Take(earlier);
      findings.violation = clients.TakeAndJudge(history.emplace_back(event));
      states.Of(history, clients.fingerprint());
      if (findings.violation.empty()) continue;
      for (const LockEvent& one : history) findings.events.push_back(DescribeEvent(plan, one));
      return findings;
    }
  }
  findings.reached = absl::StrCat("waiting requests: ", waiting_max);
  return findings;
}

}  // namespace

std::vector<Search> LockSearches() {
  using enum txn::LockMode;
  const txn::KeyRange a = txn::PointRange("a");
  const txn::KeyRange b = txn::PointRange("b");
  const std::vector<txn::Lock> modes = {
      {a, kExistence}, {a, kShared}, {a, kUpdate}, {a, kExclusive}, {a, kDelete}};
  const std::vector<txn::Lock> ranges = {
      {a, kShared}, {a, kExclusive}, {b, kExclusive}, {{"a", "c"}, kShared}};
  std::vector<Search> searches;
  for (const LockPlan& plan : {LockPlan{"lock-modes", txn::OnConflict::kWait, modes, 5},
                               {"lock-ranges", txn::OnConflict::kWait, ranges, 6},
                               {"wound-wait", txn::OnConflict::kWound, ranges, 6}}) {
    const auto describe = [](std::string* out, const txn::Lock& lock) {
      *out += DescribeLock(lock);
    };
    const std::string bounds =
        absl::StrCat("Requests ", plan.on_conflict == txn::OnConflict::kWound ? "wound" : "wait",
                     ". At most ", plan.locks_max, " locks are held or awaited at a time, out of: ",
                     absl::StrJoin(plan.menu, "; ", describe), ".");
    searches.push_back(
        {plan.name, kLockModel, bounds, {"TX-LOCKS"}, std::bind_front(SearchLocks, plan)});
  }
  return searches;
}

}  // namespace simulation::explorer
