// The functions and views of replication slots, and of positions and messages in the stream.
#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/records/catalog_rows.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/features.h"
#include "sql/engine/exec/stream_events.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/frame/await_passed.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/views/catalog_rows.h"
#include "sql/services/changes/change_stream.h"
#include "sql/services/changes/registration.h"
#include "sql/services/changes/slot_keeper.h"
#include "sql/services/changes/slots.h"

namespace sql {
namespace changes {

using runtime::Task;
using runtime::Timestamp;

namespace {

// --- Positions ---

Task<absl::StatusOr<Datum>> CurrentLsn(const Function*, Row, Frame* frame) {
  CO_ASSIGN_OR_RETURN(const Timestamp end, co_await AwaitEndOfStream(frame));
  co_return LsnDatum(end);
}

// Returns the timestamp of a position, but at most the present. Null stands for the present.
absl::StatusOr<Timestamp> LimitOf(const Datum& position, const Frame& frame) {
  ASSIGN_OR_RETURN(const Timestamp end, EndOfStream(frame));
  if (position.is_null()) return end;
  ASSIGN_OR_RETURN(const Lsn lsn, ParseLsn(position.text()));
  return std::min(end, TimestampAt(lsn));
}

// Implements pg_control_system(). There is no control file, so all but the identifier is null.
Task<absl::StatusOr<Datum>> IdentityOfCluster(const Function* self, Row, Frame* frame) {
  LoopShared& database = frame->session().database;
  CO_RETURN_IF_ERROR(co_await database.world().level().Require(runtime::feature::kChangeStreams));
  CO_ASSIGN_OR_RETURN(
      const std::string text,
      co_await SystemIdentifier(&database.gateway(), database.world().random().Next()));
  CO_ASSIGN_OR_RETURN(const Datum identifier, FromText(kBigintType, text, {}));
  co_return Datum(Record{self->result, {Datum(), Datum(), identifier, Datum()}});
}

// --- Messages ---

Task<absl::Status> WriteLoneMessage(ObjectId database, LogicalMessage message,
                                    txn::Transaction* transaction) {
  co_return WriteEvent(
      database, transaction->id(), /*number=*/0, std::move(message),
      [transaction](txn::Key mark) { return transaction->Delete(std::move(mark)); });
}

// A message has no position before its commit, so the result is one that precedes it. A replay
// writes a transactional message again, and does not repeat the other kind (TX-REPLAY).
Task<absl::StatusOr<Datum>> EmitMessage(const Function* self, Row arguments, Frame* frame) {
  SessionState& session = frame->session();
  CO_RETURN_IF_ERROR(
      co_await session.database.world().level().Require(runtime::feature::kStreamEvents));
  const ObjectId database = session.scope.database();
  const LogicalMessage message{arguments[0].boolean(), arguments[1].text(), arguments[2].text()};
  StepInputs::Call call{.text = self->name, .lasting = !message.transactional};
  if (message.transactional) {
    SqlTransaction& transaction = *frame->transaction();
    CO_RETURN_IF_ERROR(
        WriteEvent(database, transaction.underlying().id(), transaction.TakeMarkNumber(), message,
                   [&](txn::Key mark) { return transaction.Delete(std::move(mark)); }));
  } else {
    call.text += EncodeEvent(message);
  }
  if (auto old = session.inputs.Recall(call)) co_return *std::move(old);
  call.result = LsnDatum(session.database.catalogs().truetime().Now().earliest);
  if (!message.transactional) {
    const absl::Status written = co_await RunExactlyOnce(
        &session.database.gateway(), std::bind_front(&WriteLoneMessage, database, message));
    if (!written.ok()) call.result = written;
  }
  co_return session.inputs.Note(std::move(call));
}

// --- Slots ---

Task<absl::StatusOr<Datum>> CreateLogicalSlot(const Function* self, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(co_await CheckMayReplicate(frame));
  arguments.resize(4, Datum(false));
  if (arguments[3].boolean()) co_return NotSupported("two_phase");
  CO_ASSIGN_OR_RETURN(
      const Timestamp start,
      co_await CreateSlot(frame, arguments[0].text(), arguments[1].text(), arguments[2].boolean()));
  co_return Datum(Record{self->result, {arguments[0], LsnDatum(start)}});
}

Task<absl::StatusOr<Datum>> CopyLogicalSlot(const Function* self, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(co_await CheckMayReplicate(frame));
  std::optional<bool> temporary;
  std::optional<std::string> plugin;
  if (arguments.size() > 2) temporary = arguments[2].boolean();
  if (arguments.size() > 3) plugin = arguments[3].text();
  CO_ASSIGN_OR_RETURN(
      const Timestamp start,
      co_await CopySlot(frame, arguments[0].text(), arguments[1].text(), plugin, temporary));
  co_return Datum(Record{self->result, {arguments[1], LsnDatum(start)}});
}

Task<absl::StatusOr<Datum>> DropNamedSlot(const Function*, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(co_await CheckMayReplicate(frame));
  CO_RETURN_IF_ERROR(co_await DropSlot(frame, arguments[0].text()));
  co_return VoidValue();
}

Task<absl::StatusOr<Datum>> AdvanceSlot(const Function* self, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(co_await CheckMayReplicate(frame));
  CO_ASSIGN_OR_RETURN(const Timestamp target, LimitOf(arguments[1], *frame));
  // CS-SLOT: later commits must lie above the new position.
  CO_RETURN_IF_ERROR(co_await AwaitPassed(frame, target));
  CO_ASSIGN_OR_RETURN(Slot slot, co_await AcquireSlot(frame, arguments[0].text()));
  const Timestamp least = std::exchange(slot.confirmed, target);
  CO_RETURN_IF_ERROR(co_await ReleaseSlot(frame, slot));
  if (target < least) {
    co_return SqlError(sqlstate::kNotInPrerequisiteState,
                       absl::StrCat("cannot advance replication slot to ", arguments[1].text(),
                                    ", minimum is ", LsnText(least)));
  }
  co_return Datum(Record{self->result, {arguments[0], LsnDatum(target)}});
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
        {UnsignedDatum(message->lsn), Number(message->xid), Datum(std::move(message->data))}});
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

// A slot keeps no counts.
Task<absl::Status> FillSlotStatistics(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const std::vector<Slot> slots,
                      co_await CurrentSlots(&frame->session().database));
  for (const Slot& slot : slots) {
    if (frame->catalog().FindDatabase(slot.database) == nullptr) continue;
    rows->AddNulls();
    rows->Amend({{"slot_name", Text(slot.name)}});
  }
  co_return absl::OkStatus();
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
                 {"restart_lsn", LsnDatum(slot.confirmed)},
                 {"confirmed_flush_lsn", LsnDatum(slot.confirmed)},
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
    const Datum confirmed = LsnDatum(slot.confirmed);
    const Datum lag(
        Interval{.microseconds = ToTimestamptz(database.Now()) - ToTimestamptz(slot.confirmed)});
    rows->Amend({{"backend_start", Datum(ToTimestamptz(slot.user->connected))},
                 {"state", Text("streaming")},
                 {"sent_lsn", LsnDatum(slot.progress->sent)},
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

constexpr unsigned kChangesSlot = kLastingEffect | kUnrepeatable | kNeedsReplication;
constexpr unsigned kEmitsMessage = kInTransaction | kWritesRows;

// The arguments that are positions are texts, which a pg_lsn converts to.
constexpr FunctionEntry kReplicationFunctions[] = {
    {"pg_current_wal_lsn() pg_lsn", CurrentLsn, kRecorded},
    {"pg_current_wal_flush_lsn() pg_lsn", CurrentLsn, kRecorded},
    {"pg_current_wal_insert_lsn() pg_lsn", CurrentLsn, kRecorded},
    {"pg_logical_emit_message(bool, text, text) pg_lsn", EmitMessage, kEmitsMessage,
     runtime::Level::k3},
    {"pg_logical_emit_message(bool, text, bytea) pg_lsn", EmitMessage, kEmitsMessage,
     runtime::Level::k3},
    {"pg_create_logical_replication_slot(slot_name name, plugin name, temporary bool = false, "
     "twophase bool = false) slot_name name, lsn pg_lsn",
     CreateLogicalSlot, kChangesSlot},
    {"pg_copy_logical_replication_slot(name, name, bool?, name?) slot_name name, lsn pg_lsn",
     CopyLogicalSlot, kChangesSlot, runtime::Level::k3},
    {"pg_control_system() pg_control_version int4, catalog_version_no int4, "
     "system_identifier int8, pg_control_last_modified timestamptz",
     IdentityOfCluster, 0, runtime::Level::k3},
    {"pg_drop_replication_slot(name) void", DropNamedSlot, kChangesSlot},
    {"pg_replication_slot_advance(name, text) slot_name name, end_lsn pg_lsn", AdvanceSlot,
     kChangesSlot},
    {"pg_logical_slot_get_changes(name, text, int4) "
     "setof lsn pg_lsn, xid int8, data text",
     ChangesOfSlot<true>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_get_changes(name, text, int4, text...) "
     "setof lsn pg_lsn, xid int8, data text",
     ChangesOfSlot<true>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_get_binary_changes(name, text, int4) "
     "setof lsn pg_lsn, xid int8, data bytea",
     ChangesOfSlot<true>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_get_binary_changes(name, text, int4, text...) "
     "setof lsn pg_lsn, xid int8, data bytea",
     ChangesOfSlot<true>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_peek_changes(name, text, int4) "
     "setof lsn pg_lsn, xid int8, data text",
     ChangesOfSlot<false>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_peek_changes(name, text, int4, text...) "
     "setof lsn pg_lsn, xid int8, data text",
     ChangesOfSlot<false>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_peek_binary_changes(name, text, int4) "
     "setof lsn pg_lsn, xid int8, data bytea",
     ChangesOfSlot<false>, kChangesSlot | kTakesNulls},
    {"pg_logical_slot_peek_binary_changes(name, text, int4, text...) "
     "setof lsn pg_lsn, xid int8, data bytea",
     ChangesOfSlot<false>, kChangesSlot | kTakesNulls},
};

// clang-format off
constexpr SystemView kReplicationViews[] = {
    {12205, "pg_catalog", "pg_stat_replication",
     "pid int4, usesysid oid, usename name, application_name text, client_addr inet, "
     "client_hostname text, client_port int4, backend_start timestamptz, backend_xmin int8, "
     "state text, sent_lsn pg_lsn, write_lsn pg_lsn, flush_lsn pg_lsn, replay_lsn pg_lsn, "
     "write_lag interval, flush_lag interval, replay_lag interval, sync_priority int4, "
     "sync_state text, reply_time timestamptz",
     FillSenders, 0, {}, runtime::Level::k2},
    {12206, "pg_catalog", "pg_replication_slots",
     "slot_name name, plugin name, slot_type text, datoid oid, database name, temporary bool, "
     "active bool, active_pid int4, xmin int8, catalog_xmin int8, restart_lsn pg_lsn, "
     "confirmed_flush_lsn pg_lsn, wal_status text, safe_wal_size int8, two_phase bool",
     FillReplicationSlots, 0, {}, runtime::Level::k2},
    {12541, "pg_catalog", "pg_stat_replication_slots",
     "slot_name text, spill_txns int8, spill_count int8, spill_bytes int8, stream_txns int8, "
     "stream_count int8, stream_bytes int8, total_txns int8, total_bytes int8, "
     "stats_reset timestamptz",
     FillSlotStatistics, 0, {}, runtime::Level::k3},
};
// clang-format on

}  // namespace
}  // namespace changes

FunctionEntries ReplicationFunctions() { return changes::kReplicationFunctions; }
SystemViews ReplicationViews() { return changes::kReplicationViews; }

}  // namespace sql
