#include "sql/services/changes/slot_keeper.h"

#include <algorithm>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/define/features.h"

namespace sql::changes {

using runtime::Task;

Task<SlotUsers> SlotUsers::Find(LoopShared* database) {
  SlotUsers users{database->world().node().value(), database->Now(), {}};
  users.sessions = co_await database->shared().Sessions();
  co_return users;
}

void SlotUsers::ForgetIfGone(std::optional<Slot>* slot) const {
  if (!slot->has_value() || !(*slot)->user) return;
  const SlotUser& user = *(*slot)->user;
  const auto is_user = [&user](const SessionRecord& session) {
    return session.process_id == user.process_id && session.connected == user.connected;
  };
  const bool ended =
      user.node == node && user.connected < now && std::ranges::none_of(sessions, is_user);
  if (!ended && now < (*slot)->lease_end) return;
  (*slot)->user.reset();
  (*slot)->progress.reset();
  if ((*slot)->temporary) slot->reset();
}

SlotKeeper::SlotKeeper(LoopShared* database)
    : database_(*database),
      lag_(database->world().metrics().GetGauge(
          "isochron_stream_lag_seconds",
          "The age of the position that the slowest replication slot has confirmed, or 0", {})) {
  scope_.Spawn(Run());
}

Task<void> SlotKeeper::Run() {
  constexpr runtime::Duration kInspectEvery = std::chrono::seconds(5);
  while ((co_await runtime::SleepFor(kInspectEvery)).ok()) {
    if (!database_.world().level().Allows(runtime::feature::kChangeStreams)) continue;
    (co_await Inspect()).IgnoreError();  // The lag then grows until the next round succeeds.
    const runtime::Timestamp now = database_.Now();
    lag_.Set(std::chrono::duration<double>(now - slowest_.value_or(now)).count());
  }
}

Task<absl::Status> SlotKeeper::Inspect() {
  CO_ASSIGN_OR_RETURN(const std::vector<Slot> slots,
                      co_await ReadSlots(&database_.gateway(), {.single = true}));
  slowest_.reset();
  if (!slots.empty()) slowest_ = std::ranges::min(slots, {}, &Slot::confirmed).confirmed;
  for (const Slot& slot : slots) CO_RETURN_IF_ERROR(co_await Tend(slot));
  co_return absl::OkStatus();
}

Task<absl::Status> SlotKeeper::Tend(Slot seen) {
  CO_ASSIGN_OR_RETURN(const CatalogLease newest, co_await database_.catalogs().Newest());
  const bool orphaned = newest.catalog->FindDatabase(seen.database) == nullptr;
  if (!orphaned && !seen.temporary) co_return absl::OkStatus();
  const SlotUsers users = co_await SlotUsers::Find(&database_);
  const auto is_here = [&users](const Slot& slot) {
    return slot.temporary && slot.user && slot.user->node == users.node;
  };
  if (!orphaned && !is_here(seen) && users.now < seen.lease_end) co_return absl::OkStatus();
  co_return co_await EditSlot(&database_.gateway(), seen.name, [&](std::optional<Slot>* slot) {
    if (*slot && is_here(**slot)) (*slot)->lease_end = users.now + LeaseLengthOf(**slot);
    if (*slot && orphaned && (*slot)->database == seen.database) slot->reset();
    users.ForgetIfGone(slot);
    return absl::OkStatus();
  });
}

}  // namespace sql::changes
