#include "simulation/explorer/lock_clients.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"

namespace simulation::explorer {
namespace {

// The older transactions are retries that began later, so ids and ages are in opposite orders.
txn::TransactionId IdOf(uint8_t client) {
  return {txn::Timestamp(100 - client), txn::NodeId(1), client};
}
txn::Age AgeOf(uint8_t client) {
  return txn::Age::Of({txn::Timestamp(client), txn::NodeId(1), client});
}
txn::RequestId RequestOf(uint8_t client) { return txn::RequestId(client + 1); }

template <typename... Parts>
std::string LockViolation(uint8_t client, const Parts&... parts) {
  return absl::StrCat("TX-LOCKS: T", client + 1, parts...);
}

}  // namespace

std::string DescribeLock(const txn::Lock& lock) {
  return absl::StrCat(lock.mode == txn::LockMode::kDelete ? "delete" : LockModeName(lock.mode), " ",
                      txn::IsPoint(lock.range)
                          ? lock.range.start
                          : "[" + lock.range.start + ", " + lock.range.end + ")");
}

std::vector<LockEvent> LockClients::Possible() const {
  using enum LockEvent::Kind;
  size_t locks = 0;
  for (const Client& client : clients_)
    locks += std::popcount(client.held) + (client.wants ? 1 : 0);
  std::vector<LockEvent> events;
  for (uint8_t id = 0; id < kClients; ++id) {
    const Client& client = clients_[id];
    if (client.held != 0 || client.wants || client.wounded) events.push_back({kRelease, id});
    if (client.wants) events.push_back({kCancel, id});
    if (client.prepared) continue;
    events.push_back({kPrepare, id});
    for (size_t lock = 0; lock < plan_.menu.size() && locks < plan_.locks_max && !client.wants;
         ++lock) {
      if ((client.held >> lock & 1) == 0)
        events.push_back({kAcquire, id, static_cast<uint8_t>(lock)});
    }
  }
  return events;
}

void LockClients::Take(const LockEvent& event) {
  Client& client = clients_[event.client];
  switch (event.kind) {
    case LockEvent::Kind::kAcquire: {
      const txn::LockAnswer answer =
          table_.Acquire(RequestOf(event.client), IdOf(event.client), AgeOf(event.client),
                         {plan_.menu[event.lock]}, {}, plan_.on_conflict);
      if (answer == txn::LockAnswer::kGranted) client.held |= 1u << event.lock;
      if (answer == txn::LockAnswer::kWaits) client.wants = event.lock;
      break;
    }
    case LockEvent::Kind::kCancel:
      table_.CancelRequest(RequestOf(event.client), {});
      client.wants.reset();
      break;
    case LockEvent::Kind::kPrepare:
      client.prepared = table_.MarkPrepared(IdOf(event.client));
      break;
    case LockEvent::Kind::kRelease:
      table_.Release(IdOf(event.client), {});
      client = {};
      break;
  }
  const txn::LockEffects effects = table_.TakeEffects();
  for (const txn::LockConflict& wound : effects.wounded) {
    Client& loser = clients_[wound.loser.transaction.sequence];
    loser = {.wants = {}, .prepared = loser.prepared, .wounded = true};
  }
  for (const txn::RequestId request : effects.granted) {
    Client& winner = clients_[request.value() - 1];
    CHECK(winner.wants.has_value()) << "TX-LOCKS: a request is granted that does not wait";
    winner.held |= 1u << *std::exchange(winner.wants, std::nullopt);
  }
}

std::string LockClients::TakeAndJudge(const LockEvent& event) {
  const std::array<Client, kClients> before = clients_;
  Take(event);
  const bool wounds =
      event.kind == LockEvent::Kind::kAcquire && plan_.on_conflict == txn::OnConflict::kWound;
  for (uint8_t id = 0; id < kClients; ++id) {
    const Client& client = clients_[id];
    if (client.prepared && (client.wounded || client.wants))
      return LockViolation(id, " is prepared, but is wounded or waits");
    if (client.wounded && (client.held != 0 || client.wants))
      return LockViolation(id, " is wounded, but its request is taken");
    if (client.wounded && !before[id].wounded &&
        !(wounds && event.client < id && HoldsAgainst(before[id], event.lock)))
      return LockViolation(id, " is wounded, but no older transaction needs its locks");
    std::string violation = JudgeHolder(id, before[id]);
    if (violation.empty() && client.wants) violation = JudgeWaiter(id);
    if (!violation.empty()) return violation;
  }
  return "";
}

bool LockClients::Collide(uint8_t lock, uint8_t other) const {
  const txn::Lock& a = plan_.menu[lock];
  const txn::Lock& b = plan_.menu[other];
  return Conflicts(a.strength(), b.strength()) && a.range.start < b.range.end &&
         b.range.start < a.range.end;
}

bool LockClients::HoldsAgainst(const Client& holder, uint8_t lock) const {
  for (uint8_t held = 0; holder.held >> held != 0; ++held) {
    if ((holder.held >> held & 1) != 0 && Collide(held, lock)) return true;
  }
  return false;
}

bool LockClients::StandsBehind(uint8_t client, const Client& holding, uint8_t lock,
                               uint8_t other) const {
  const std::optional<uint8_t> ahead = clients_[other].wants;
  return other < client && ahead && Collide(*ahead, lock) && !HoldsAgainst(holding, *ahead);
}

std::string LockClients::JudgeHolder(uint8_t client, const Client& before) const {
  for (uint8_t lock = 0; clients_[client].held >> lock != 0; ++lock) {
    if ((clients_[client].held >> lock & 1) == 0) continue;
    const txn::Lock& held = plan_.menu[lock];
    if (!table_.Holds(IdOf(client), held))
      return LockViolation(client, " was granted ", DescribeLock(held), ", but does not hold it");
    for (uint8_t other = 0; other < kClients; ++other) {
      if (other != client && HoldsAgainst(clients_[other], lock))
        return LockViolation(client, " holds ", DescribeLock(held), " in conflict with T",
                             other + 1);
      if (StandsBehind(client, before, lock, other))
        return LockViolation(client, " gets ", DescribeLock(held), " ahead of the older T",
                             other + 1);
    }
  }
  return "";
}

std::string LockClients::JudgeWaiter(uint8_t client) const {
  const uint8_t lock = *clients_[client].wants;
  const auto lists = [client](const std::vector<txn::WaitEdge>& edges) {
    return std::ranges::count(edges, RequestOf(client), &txn::WaitEdge::request) > 0;
  };
  bool blocked = false;
  for (uint8_t other = 0; other < kClients; ++other) {
    if (other == client) continue;
    const bool holds = HoldsAgainst(clients_[other], lock);
    const bool ahead = StandsBehind(client, clients_[client], lock, other);
    blocked = blocked || holds || ahead;
    if (holds && other > client && !clients_[other].prepared &&
        plan_.on_conflict == txn::OnConflict::kWound)
      return LockViolation(client, " waits for the younger T", other + 1, ", so they can deadlock");
    // TX-DEADLOCK follows these edges.
    if (holds != lists(table_.WaitersFor(IdOf(other))) ||
        (clients_[other].wants && ahead != lists(table_.WaitersBehind(RequestOf(other)))))
      return LockViolation(client, " has a wrong edge to T", other + 1, " in the wait-for graph");
  }
  return blocked ? "" : LockViolation(client, " waits, although its request could be granted");
}

Fingerprint LockClients::fingerprint() const {
  // Constants, counters, caches, and the reasons for wounds. The clients know who is wounded.
  static constexpr std::string_view kIgnored[] = {"options_",     "counts_", "wound",
                                                  "wound_number", "wounds_", "last_wound_",
                                                  "last_found_",  "spare_",  "words_"};
  Fingerprinter fingerprinter(kIgnored);
  // The places of the words depend on their hashes and their past, so they are taken by key.
  for (const txn::Lock& lock : plan_.menu) {
    if (!txn::IsPoint(lock.range)) continue;
    table_.segments().ForEach(lock.range,
                              [&](const txn::LockSegment& segment) { fingerprinter.Of(segment); });
  }
  return fingerprinter.Of(table_, clients_);
}

}  // namespace simulation::explorer
