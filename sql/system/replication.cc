// The functions and views of replication slots, and of positions in the change stream.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/catalog/catalog_rows.h"
#include "sql/catalog/rights.h"
#include "sql/changes/change_stream.h"
#include "sql/changes/slot_keeper.h"
#include "sql/changes/slots.h"
#include "sql/expression/wrap.h"
#include "sql/frame/settings/exact_time.h"
#include "sql/system/system_tables.h"
#include "sql/types/type_definition.h"
#include "sql/views/catalog_rows.h"

namespace sql {
namespace changes {

using runtime::Task;
using runtime::Timestamp;

namespace {

// --- Positions ---

Task<absl::StatusOr<Datum>> CurrentLsn(const Function*, Row, Frame* frame) {
  CO_ASSIGN_OR_RETURN(const Timestamp end, EndOfStream(*frame));
  // Later commits must lie behind the position.
  CO_RETURN_IF_ERROR(co_await frame->session().database.catalogs().truetime().WaitUntilAfter(end));
  co_return Datum(LsnText(end));
}

// No node is a standby.
Datum LsnOfStandby() { return Datum(); }

absl::StatusOr<std::string> CheckedLsn(const std::string& text) {
  RETURN_IF_ERROR(ParseLsn(text).status());
  return absl::AsciiStrToUpper(text);
}

absl::StatusOr<Decimal> LsnDifference(const std::string& end, const std::string& start) {
  ASSIGN_OR_RETURN(const Lsn to, ParseLsn(end));
  ASSIGN_OR_RETURN(const Lsn from, ParseLsn(start));
  return Decimal::FromText(to >= from ? absl::StrCat(to - from) : absl::StrCat("-", from - to));
}

// Returns the timestamp of a position, but at most the present. Null stands for the present.
absl::StatusOr<Timestamp> LimitOf(const Datum& position, const Frame& frame) {
  ASSIGN_OR_RETURN(const Timestamp end, EndOfStream(frame));
  if (position.is_null()) return end;
  ASSIGN_OR_RETURN(const Lsn lsn, ParseLsn(position.text()));
  return std::min(end, TimestampAt(lsn));
}

// --- Slots ---

Task<absl::StatusOr<Datum>> CreateLogicalSlot(const Function* self, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(co_await CheckMayReplicate(frame));
  arguments.resize(4, Datum(false));
  if (arguments[3].boolean()) co_return NotSupported("two_phase");
  CO_ASSIGN_OR_RETURN(
      const Timestamp start,
      co_await CreateSlot(frame, arguments[0].text(), arguments[1].text(), arguments[2].boolean()));
  co_return Datum(Record{self->result, {arguments[0], Datum(LsnText(start))}});
}

Task<absl::StatusOr<Datum>> DropNamedSlot(const Function*, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(co_await CheckMayReplicate(frame));
  CO_RETURN_IF_ERROR(co_await DropSlot(frame, arguments[0].text()));
  co_return VoidValue();
}

Task<absl::StatusOr<Datum>> AdvanceSlot(const Function* self, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(co_await CheckMayReplicate(frame));
  CO_ASSIGN_OR_RETURN(const Timestamp target, LimitOf(arguments[1], *frame));
  CO_ASSIGN_OR_RETURN(Slot slot, co_await AcquireSlot(frame, arguments[0].text()));
  const Timestamp least = std::exchange(slot.confirmed, target);
  CO_RETURN_IF_ERROR(co_await ReleaseSlot(frame, slot));
  if (target < least) {
    co_return SqlError(sqlstate::kNotInPrerequisiteState,
                       absl::StrCat("cannot advance replication slot to ", arguments[1].text(),
                                    ", minimum is ", LsnText(least)));
  }
  co_return Datum(Record{self->result, {arguments[0], Datum(LsnText(target))}});
}

// The arguments of pg_logical_slot_get_changes() and its relatives.
enum : size_t { kSlotName, kUpToLsn, kUpToMessages, kFirstOption };

absl::StatusOr<NamedOptions> PluginOptionsIn(const Row& arguments) {
  NamedOptions options;
  for (size_t i = kFirstOption; i < arguments.size(); i += 2) {
    if (i + 1 == arguments.size() || arguments[i].is_null() || arguments[i + 1].is_null()) {
      return SqlError(sqlstate::kInvalidParameter, "each option needs a name and a value");
    }
    RETURN_IF_ERROR(options.Add(arguments[i].text(), arguments[i + 1].text()));
  }
  return options;
}

// Moves `slot->confirmed` behind the messages that it returns.
Task<absl::StatusOr<Datum>> CollectMessages(const Function* self, Row arguments, Frame* frame,
                                            Slot* slot) {
  CO_ASSIGN_OR_RETURN(const Timestamp through, LimitOf(arguments[kUpToLsn], *frame));
  CO_ASSIGN_OR_RETURN(NamedOptions options, PluginOptionsIn(arguments));
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<ChangeStream> stream,
                      ChangeStream::Open(frame, slot->plugin, std::move(options), slot->confirmed));
  if (stream->is_binary() && self->result.definition->fields.back().type == kTextType) {
    co_return SqlError(sqlstate::kFeatureNotSupported,
                       absl::StrCat("output plugin \"", slot->plugin, "\" produces binary output, ",
                                    "but ", self->name, "() expects textual data"));
  }
  const int64_t most = arguments[kUpToMessages].is_null() ? 0 : arguments[kUpToMessages].integer();
  MemoryBudget budget(frame->memory_limits());
  MemoryShare memory(&budget);
  Array rows;
  while (stream->in_transaction() ||
         (stream->passed() < through && (most <= 0 || std::ssize(rows.elements) < most))) {
    CO_ASSIGN_OR_RETURN(std::optional<StreamMessage> message, stream->Next());
    if (!message) {
      CO_RETURN_IF_ERROR(ExplainLostHistory(co_await stream->ReadWindow(through), slot->confirmed));
      continue;
    }
    rows.elements.emplace_back(Record{
        self->result,
        {Datum(LsnText(message->lsn)), Number(message->xid), Datum(std::move(message->data))}});
    CO_RETURN_IF_ERROR(memory.Take(rows.elements.back().bytes()));
    if (rows.elements.size() % 256 == 0) CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  slot->confirmed = stream->passed();
  co_return Datum(std::move(rows));
}

template <bool kConsumes>
Task<absl::StatusOr<Datum>> ChangesOfSlot(const Function* self, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(co_await CheckMayReplicate(frame));
  if (arguments[kSlotName].is_null()) co_return SqlError("22004", "slot name must not be null");
  CO_ASSIGN_OR_RETURN(const Slot slot, co_await AcquireSlot(frame, arguments[kSlotName].text()));
  Slot advanced = slot;
  absl::StatusOr<Datum> rows = co_await CollectMessages(self, arguments, frame, &advanced);
  const absl::Status released = co_await ReleaseSlot(frame, kConsumes ? advanced : slot);
  if (rows.ok() && !released.ok()) co_return released;
  co_return rows;
}

// --- Views ---

Task<absl::StatusOr<std::vector<Slot>>> CurrentSlots(LoopShared* database) {
  CO_ASSIGN_OR_RETURN(const std::vector<Slot> stored, co_await ReadSlots(&database->gateway(), {}));
  const SlotUsers users = co_await SlotUsers::Find(database);
  std::vector<Slot> slots;
  for (std::optional<Slot> slot : stored) {
    users.ForgetIfGone(&slot);
    if (slot) slots.push_back(*std::move(slot));
  }
  co_return slots;
}

Task<absl::Status> FillReplicationSlots(Frame* frame, ViewRows* rows) {
  LoopShared& database = frame->session().database;
  CO_ASSIGN_OR_RETURN(const std::vector<Slot> slots, co_await CurrentSlots(&database));
  for (const Slot& slot : slots) {
    const Object* const home = frame->catalog().FindDatabase(slot.database);
    if (home == nullptr) continue;
    const bool own = home->id == frame->session().scope.database();
    rows->AddNulls();
    rows->Amend({{"slot_name", Text(slot.name)},
                 {"plugin", Text(slot.plugin)},
                 {"slot_type", Text("logical")},
                 {"datoid", Number(OidOf(*home))},
                 {"database", Text(own ? frame->database() : home->name)},
                 {"temporary", Datum(slot.temporary)},
                 {"active", Datum(slot.user.has_value())},
                 {"active_pid", slot.user ? Number(slot.user->process_id) : Datum()},
                 {"catalog_xmin", Number(XidOf(slot.confirmed))},
                 {"restart_lsn", Text(LsnText(slot.confirmed))},
                 {"confirmed_flush_lsn", Text(LsnText(slot.confirmed))},
                 {"two_phase", Datum(false)}});
    if (!rows->Wants("wal_status")) continue;
    const auto reads = database.gateway().BeginReadOnly(txn::ReadBound::At(slot.confirmed));
    const absl::Status read = (co_await ReadVersion(reads.get())).status();
    if (!absl::IsOutOfRange(read)) CO_RETURN_IF_ERROR(read);
    rows->Amend({{"wal_status", Text(read.ok() ? "reserved" : "lost")}});
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FillSenders(Frame* frame, ViewRows* rows) {
  LoopShared& database = frame->session().database;
  CO_ASSIGN_OR_RETURN(const std::vector<Slot> slots, co_await CurrentSlots(&database));
  const Catalog& catalog = frame->catalog();
  for (const Slot& slot : slots) {
    if (!slot.progress) continue;
    const uint32_t role =
        OidOfRole(catalog, catalog.FindRole(slot.user->role), frame->login_user());
    rows->AddNulls();
    rows->Amend({{"pid", Number(slot.user->process_id)},
                 {"usesysid", Number(role)},
                 {"usename", Text(slot.user->role)},
                 {"application_name", Text(slot.progress->application_name)}});
    if (!Rights(catalog).HasRightsOf(kReadAllStatsRole)) continue;
    const Datum confirmed(LsnText(slot.confirmed));
    const Datum lag(
        Interval{.microseconds = ToTimestamptz(database.Now()) - ToTimestamptz(slot.confirmed)});
    rows->Amend({{"backend_start", Datum(ToTimestamptz(slot.user->connected))},
                 {"state", Text("streaming")},
                 {"sent_lsn", Text(LsnText(slot.progress->sent))},
                 {"write_lsn", confirmed},
                 {"flush_lsn", confirmed},
                 {"replay_lsn", confirmed},
                 {"write_lag", lag},
                 {"flush_lag", lag},
                 {"replay_lag", lag},
                 {"sync_priority", Number(0)},
                 {"sync_state", Text("async")},
                 {"reply_time", Datum(ToTimestamptz(slot.progress->replied))}});
  }
  co_return absl::OkStatus();
}

constexpr unsigned kChangesSlot = kLastingEffect | kUnrepeatable;

constexpr FunctionEntry kReplicationFunctions[] = {
    {"pg_current_wal_lsn() text", CurrentLsn, kRecorded},
    {"pg_current_wal_flush_lsn() text", CurrentLsn, kRecorded},
    {"pg_current_wal_insert_lsn() text", CurrentLsn, kRecorded},
    {"pg_last_wal_receive_lsn() text", Wrap<LsnOfStandby>, kStable},
    {"pg_last_wal_replay_lsn() text", Wrap<LsnOfStandby>, kStable},
    {"pg_lsn(text) text", Wrap<CheckedLsn>},
    {"pg_wal_lsn_diff(text, text) numeric", Wrap<LsnDifference>},
    {"pg_create_logical_replication_slot(slot_name name, plugin name, temporary bool = false, "
     "twophase bool = false) slot_name name, lsn text",
     CreateLogicalSlot, kChangesSlot},
    {"pg_drop_replication_slot(name) void", DropNamedSlot, kChangesSlot},
    {"pg_replication_slot_advance(name, text) slot_name name, end_lsn text", AdvanceSlot,
     kChangesSlot},
    {"pg_logical_slot_get_changes(name, text, int4) "
     "setof lsn text, xid int8, data text",
     ChangesOfSlot<true>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_get_changes(name, text, int4, text...) "
     "setof lsn text, xid int8, data text",
     ChangesOfSlot<true>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_get_binary_changes(name, text, int4) "
     "setof lsn text, xid int8, data bytea",
     ChangesOfSlot<true>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_get_binary_changes(name, text, int4, text...) "
     "setof lsn text, xid int8, data bytea",
     ChangesOfSlot<true>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_peek_changes(name, text, int4) "
     "setof lsn text, xid int8, data text",
     ChangesOfSlot<false>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_peek_changes(name, text, int4, text...) "
     "setof lsn text, xid int8, data text",
     ChangesOfSlot<false>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_peek_binary_changes(name, text, int4) "
     "setof lsn text, xid int8, data bytea",
     ChangesOfSlot<false>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_peek_binary_changes(name, text, int4, text...) "
     "setof lsn text, xid int8, data bytea",
     ChangesOfSlot<false>, kChangesSlot | kTakesNulls},
};

// clang-format off
constexpr SystemView kReplicationViews[] = {
    {12205, "pg_catalog", "pg_stat_replication",
     "pid int4, usesysid oid, usename name, application_name text, client_addr inet, "
     "client_hostname text, client_port int4, backend_start timestamptz, backend_xmin int8, "
     "state text, sent_lsn text, write_lsn text, flush_lsn text, replay_lsn text, "
     "write_lag interval, flush_lag interval, replay_lag interval, sync_priority int4, "
     "sync_state text, reply_time timestamptz",
     FillSenders, 0, {}, runtime::Level::k2},
    {12206, "pg_catalog", "pg_replication_slots",
     "slot_name name, plugin name, slot_type text, datoid oid, database name, temporary bool, "
     "active bool, active_pid int4, xmin int8, catalog_xmin int8, restart_lsn text, "
     "confirmed_flush_lsn text, wal_status text, safe_wal_size int8, two_phase bool",
     FillReplicationSlots, 0, {}, runtime::Level::k2},
};
// clang-format on

}  // namespace
}  // namespace changes

FunctionEntries ReplicationFunctions() { return changes::kReplicationFunctions; }
SystemViews ReplicationViews() { return changes::kReplicationViews; }

}  // namespace sql
