#include "sql/services/changes/slots.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "sql/engine/catalog/records/catalog_rows.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/features.h"
#include "sql/engine/frame/await_passed.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/services/changes/lsn.h"
#include "sql/services/changes/output_plugin.h"
#include "sql/services/changes/slot_keeper.h"
#include "sql/services/changes/standby_feed.h"
#include "sql/services/changes/standby_keys.h"
#include "txn/gateway/gateway_core.h"

namespace sql::changes {

using runtime::Task;
using runtime::Timestamp;

namespace {

absl::Status SlotError(const char* state, const std::string& name, const std::string& what) {
  return SqlError(state, absl::StrCat("replication slot \"", name, "\" ", what));
}

SlotUser UserOf(const Frame& frame) {
  const SessionRecord& record = frame.session().record;
  return {frame.session().database.world().node().value(), record.process_id, record.connected,
          record.user};
}

absl::Status CheckSlotName(const std::string& name) {
  constexpr size_t kNameBytesMax = 63;
  if (!name.empty() && name.size() <= kNameBytesMax &&
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos) {
    return absl::OkStatus();
  }
  return SlotError(sqlstate::kInvalidName, name,
                   "needs a name of 1 to 63 lower case letters, numbers and underscores");
}

// Edits a slot that exists and that no other session uses.
Task<absl::Status> EditFreeSlot(Frame* frame, std::string name, SlotEdit edit) {
  LoopShared& database = frame->session().database;
  const SlotUsers users = co_await SlotUsers::Find(&database);
  co_return co_await EditSlot(&database.gateway(), name, [&](std::optional<Slot>* slot) {
    users.ForgetIfGone(slot);
    if (!*slot) return SlotError(sqlstate::kUndefinedObject, name, "does not exist");
    const std::optional<SlotUser>& user = (*slot)->user;
    if (!user || user == UserOf(*frame)) return edit(slot);
    return SlotError(sqlstate::kObjectInUse, name,
                     absl::StrCat("is active for PID ", user->process_id, " on node ", user->node));
  });
}

Task<absl::Status> StoreOwnSlot(Frame* frame, Slot own) {
  LoopShared& database = frame->session().database;
  co_return co_await EditSlot(&database.gateway(), own.name, [&](std::optional<Slot>* slot) {
    if (!*slot || (*slot)->user != UserOf(*frame)) {
      return SlotError(sqlstate::kObjectInUse, own.name, "was taken over by another session");
    }
    own.confirmed = std::max(own.confirmed, (*slot)->confirmed);
    own.lease_end = database.Now() + LeaseLengthOf(own);
    *slot = own;
    return absl::OkStatus();
  });
}

// A lost slot must stay lost, even if its consumer names a later position (CS-SLOT). A recovery
// keeps no history, and the consumer may have commits that the recovered cluster lacks.
Task<absl::Status> CheckSlotHasHistory(txn::Gateway* gateway, Timestamp confirmed) {
  const auto reads = gateway->BeginReadOnly(txn::ReadBound::At(confirmed));
  co_return ExplainLostHistory((co_await ReadVersion(reads.get())).status(), confirmed);
}

// Without a position, the slot starts at the end of the stream.
Task<absl::StatusOr<Timestamp>> CreateSlotAt(Frame* frame, std::string name, std::string plugin,
                                             bool temporary, std::optional<Timestamp> position) {
  CO_RETURN_IF_ERROR(CheckSlotName(name));
  if (plugin == kStandbyPlugin) {
    CO_RETURN_IF_ERROR(co_await PrepareToFeedStandby(frame, "CREATE_REPLICATION_SLOT"));
  } else {
    CO_RETURN_IF_ERROR(MakePlugin(plugin, frame).status());
  }
  // CS-SLOT: a leader with a narrower clock could commit below a start that has not passed. The
  // wait comes first, so that it leaves no slot if it fails.
  CO_ASSIGN_OR_RETURN(const Timestamp passed, co_await AwaitEndOfStream(frame));
  LoopShared& database = frame->session().database;
  const SlotUsers users = co_await SlotUsers::Find(&database);
  Slot made{name, plugin, frame->session().scope.database(), temporary, {}};
  if (temporary) made.user = UserOf(*frame);
  const SlotEdit create = [&](std::optional<Slot>* slot) -> absl::Status {
    users.ForgetIfGone(slot);
    if (*slot) return SlotError(sqlstate::kDuplicateObject, name, "already exists");
    ASSIGN_OR_RETURN(const Timestamp end, EndOfStream(*frame));
    made.lease_end = end + LeaseLengthOf(made);
    // After a long wait for the row, the history at `passed` may be gone.
    made.confirmed = position.value_or(std::max(passed, database.gateway().core().Passed()));
    *slot = made;
    return absl::OkStatus();
  };
  CO_RETURN_IF_ERROR(co_await EditSlot(&database.gateway(), name, create));
  co_return made.confirmed;
}

}  // namespace

Task<absl::Status> CheckMayReplicate(Frame* frame) {
  LoopShared& database = frame->session().database;
  CO_RETURN_IF_ERROR(co_await database.world().level().Require(runtime::feature::kChangeStreams));
  CO_ASSIGN_OR_RETURN(const CatalogLease newest, co_await database.catalogs().Newest());
  // A standby commits many transactions as one, so it cannot tell them apart.
  if (newest.catalog->is_standby()) co_return NotSupported("replication from a standby");
  if (Rights(*newest.catalog, frame->user()).Has(&Role::Attributes::replicates)) {
    co_return absl::OkStatus();
  }
  co_return SqlError(sqlstate::kInsufficientPrivilege,
                     "must be superuser or replication role to use replication slots");
}

absl::StatusOr<Timestamp> EndOfStream(const Frame& frame) {
  const truetime::TrueTime& truetime = frame.session().database.catalogs().truetime();
  const Timestamp latest = truetime.Now().latest;
  RETURN_IF_ERROR(truetime.CheckSafe());
  return latest;
}

Task<absl::StatusOr<Timestamp>> AwaitEndOfStream(Frame* frame) {
  CO_ASSIGN_OR_RETURN(const Timestamp end, EndOfStream(*frame));
  CO_RETURN_IF_ERROR(co_await AwaitPassed(frame, end));
  co_return end;
}

Task<absl::StatusOr<Timestamp>> CreateSlot(Frame* frame, std::string name, std::string plugin,
                                           bool temporary) {
  return CreateSlotAt(frame, std::move(name), std::move(plugin), temporary, std::nullopt);
}

// If the source moves on meanwhile and its history is collected, AcquireSlot() refuses the copy.
Task<absl::StatusOr<Timestamp>> CopySlot(Frame* frame, std::string source, std::string name,
                                         std::optional<std::string> plugin,
                                         std::optional<bool> temporary) {
  LoopShared& database = frame->session().database;
  const SlotUsers users = co_await SlotUsers::Find(&database);
  CO_ASSIGN_OR_RETURN(const std::vector<Slot> slots,
                      co_await ReadSlots(&database.gateway(), txn::ReadBound::Strong()));
  std::optional<Slot> slot;
  for (const Slot& each : slots) {
    if (each.name == source) slot = each;
  }
  users.ForgetIfGone(&slot);
  if (!slot) co_return SlotError(sqlstate::kUndefinedObject, source, "does not exist");
  if (slot->database != frame->session().scope.database())
    co_return SlotError(sqlstate::kNotInPrerequisiteState, source,
                        "was not created in this database");
  if (slot->plugin == kStandbyPlugin || plugin == kStandbyPlugin)
    co_return NotSupported("copying the slot of a standby");
  CO_RETURN_IF_ERROR(co_await CheckSlotHasHistory(&database.gateway(), slot->confirmed));
  co_return co_await CreateSlotAt(frame, std::move(name), plugin.value_or(slot->plugin),
                                  temporary.value_or(slot->temporary), slot->confirmed);
}

Task<absl::Status> DropSlot(Frame* frame, std::string name) {
  return EditFreeSlot(frame, std::move(name), [](std::optional<Slot>* slot) {
    slot->reset();
    return absl::OkStatus();
  });
}

Task<absl::StatusOr<Slot>> AcquireSlot(Frame* frame, std::string name) {
  Slot acquired;
  const SlotEdit acquire = [&](std::optional<Slot>* slot) {
    if ((*slot)->database != frame->session().scope.database()) {
      return SlotError(sqlstate::kNotInPrerequisiteState, name, "was not created in this database");
    }
    (*slot)->user = UserOf(*frame);
    (*slot)->lease_end = frame->session().database.Now() + LeaseLengthOf(**slot);
    acquired = **slot;
    return absl::OkStatus();
  };
  CO_RETURN_IF_ERROR(co_await EditFreeSlot(frame, name, acquire));
  // CheckSlotCanFeedStandby() tests a standby's slot, and gives other advice.
  if (acquired.plugin == kStandbyPlugin) co_return acquired;
  const absl::Status kept =
      co_await CheckSlotHasHistory(&frame->session().database.gateway(), acquired.confirmed);
  if (kept.ok()) co_return acquired;
  (co_await ReleaseSlot(frame, acquired)).IgnoreError();  // Its lease ends anyway.
  co_return kept;
}

Task<absl::Status> RenewSlot(Frame* frame, Slot own) { return StoreOwnSlot(frame, std::move(own)); }

Task<absl::Status> ReleaseSlot(Frame* frame, Slot own) {
  constexpr runtime::Duration kWaitIfCancelled = std::chrono::seconds(2);
  own.progress.reset();
  if (!own.temporary) own.user.reset();
  const runtime::CancelScope* const caller = co_await runtime::CurrentCancelScope();
  const absl::Status stored = co_await StoreOwnSlot(frame, own);
  if (stored.ok() || caller == nullptr || !caller->cancelled()) co_return stored;
  co_return co_await runtime::Shielded(
      runtime::WithTimeout(kWaitIfCancelled, StoreOwnSlot(frame, std::move(own))));
}

absl::Status ExplainLostHistory(absl::Status error, Timestamp position) {
  if (error.ok() || ReportOf(error).sqlstate != sqlstate::kSnapshotTooOld) return error;
  // Debezium recognizes the start of the message.
  return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                   .message = absl::StrCat("requested WAL segment ", LsnText(position),
                                           " has already been removed: the changes after ",
                                           ExactText(position), " are no longer kept"),
                   .hint =
                       "Copy the tables again, with a new slot. A slot keeps changes for at most "
                       "isochron.history_hold_limit, and none through isochron recover."});
}

}  // namespace sql::changes
