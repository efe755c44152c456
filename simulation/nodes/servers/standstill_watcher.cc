#include "simulation/nodes/servers/standstill_watcher.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "simulation/nodes/servers/server_node.h"
#include "simulation/protocol/transactions/lock_sights.h"
#include "sql/engine/catalog/key_space.h"
#include "txn/gateway/read_write/read_write.h"

namespace simulation {

namespace {

constexpr runtime::Duration kStandstillLookEvery = std::chrono::milliseconds(250);
// It is longer than a schema lease and than a call, and shorter than a client's patience.
constexpr runtime::Duration kStandstillMax = std::chrono::seconds(12);
// Twice the gateway's longest limit.
constexpr runtime::Duration kLastLockWaitMax = std::chrono::seconds(4);
constexpr size_t kWatchedWaitsMax = 1000;

}  // namespace

std::optional<std::vector<uint64_t>> StandstillWatcher::QuestionsOfWaitingClients() const {
  std::vector<uint64_t> questions;
  bool any_waits = false;
  for (const auto& [id, world] : universe_.nodes()) {
    const ServerNode* const node = FindServerNode(*world);
    if (node == nullptr || !node->healthy()) return std::nullopt;
    for (const std::weak_ptr<const SessionLine>& known : node->lines()) {
      const std::shared_ptr<const SessionLine> line = known.lock();
      if (line == nullptr || line->dead || line->client_left) continue;
      if (!line->running && line->in_block) return std::nullopt;
      any_waits = any_waits || line->running;
      questions.push_back(line->questions);
    }
  }
  return any_waits ? std::optional(std::move(questions)) : std::nullopt;
}

void StandstillWatcher::NoteWait(const txn::LockTable& table, const txn::WaitView& wait,
                                 Since* blockers, Since* with_last_lock) const {
  const auto carry_over = [this](const txn::TransactionId& id, const Since& before, Since* after) {
    const auto known = before.find(id);
    after->emplace(id, known != before.end() ? known->second : universe_.now());
  };
  for (const txn::TransactionId& blocker : wait.waits_for) {
    // The locks of a transaction without a gateway expire.
    if (!table.prepared(blocker) && FindAtGateway(&universe_, blocker) != nullptr)
      carry_over(blocker, blockers_, blockers);
  }
  const auto is_of_table = [](const txn::Lock& lock) {
    return sql::TableOfKey(lock.range.start).value() >= sql::kFirstTableId;
  };
  const txn::ReadWrite* const waiter = FindAtGateway(&universe_, wait.transaction);
  if (waiter != nullptr && waiter->has_last_lock() && std::ranges::any_of(wait.wants, is_of_table))
    carry_over(wait.transaction, with_last_lock_, with_last_lock);
}

void StandstillWatcher::Look() {
  const runtime::MonotonicTime now = universe_.now();
  if (now < next_look_) return;
  next_look_ = now + kStandstillLookEvery;
  std::optional<std::vector<uint64_t>> questions = QuestionsOfWaitingClients();
  if (!questions || questions != questions_) blockers_.clear();
  questions_ = std::move(questions);

  Since blockers;
  Since with_last_lock;
  for (const LeaderSight& leader : AllLeaders(universe_)) {
    if (!leader.MayServe(universe_.true_time())) continue;
    for (const txn::WaitView& wait : leader.table().ListWaits(kWatchedWaitsMax, kWatchedWaitsMax))
      NoteWait(leader.table(), wait, &blockers, &with_last_lock);
  }
  blockers_ = std::move(blockers);
  with_last_lock_ = std::move(with_last_lock);
  for (const auto& [id, since] : blockers_) {
    if (now - since < kStandstillMax) continue;
    universe_.Fail(absl::StrCat("LIVENESS: all clients wait, and no fault is left; transaction ",
                                ToText(id), " has held up others for ",
                                runtime::FormatDuration(now - since)));
  }
  for (const auto& [id, since] : with_last_lock_) {
    if (now - since < kLastLockWaitMax) continue;
    universe_.Fail(absl::StrCat("TX-LAST-LOCK: transaction ", ToText(id),
                                " has a last lock, and has waited for a row for ",
                                runtime::FormatDuration(now - since)));
  }
}

}  // namespace simulation
