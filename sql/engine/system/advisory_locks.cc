// pg_advisory_lock() and its relatives, and the view pg_locks.
#include <optional>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/coordination/coordination.h"
#include "sql/engine/coordination/held_locks.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/shared/cluster_sessions.h"
#include "sql/engine/frame/transaction/timeout_scope.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/views/view_rows.h"

namespace sql {

using runtime::Task;

namespace {

// How a function locks. Without these it tries once for an exclusive lock that the session holds.
constexpr unsigned kWait = 1, kShare = 2, kXact = 4;

AdvisoryKey AdvisoryKeyOf(const Row& arguments, const Catalog& catalog) {
  AdvisoryKey key{.database = static_cast<uint32_t>(catalog.scope().database.value()),
                  .number = static_cast<uint64_t>(arguments[0].integer()),
                  .is_pair = arguments.size() == 2};
  if (key.is_pair) key.number = key.number << 32 | static_cast<uint32_t>(arguments[1].integer());
  return key;
}

Task<absl::StatusOr<Datum>> TakeAdvisoryLock(unsigned how, AdvisoryKey key, Frame* frame) {
  if (frame->transaction() != nullptr) CO_RETURN_IF_ERROR(frame->transaction()->CheckInPresent());
  SessionState& session = frame->session();
  const AdvisoryLocks::Wanted wanted{.key = key,
                                     .process_id = frame->process_id(),
                                     .shared = (how & kShare) != 0,
                                     .wait = (how & kWait) != 0};
  std::optional<uint64_t> savepoint;
  if (how & kXact) savepoint = session.block.last_savepoint();
  TimeoutScope scope(co_await runtime::CurrentCancelScope(),
                     {.after = wanted.wait ? session.settings.effects().lock_timeout : std::nullopt,
                      .sqlstate = sqlstate::kLockNotAvailable,
                      .message = "canceling statement due to lock timeout"});
  runtime::TaskScope watcher(runtime::Executor::Current());
  const bool may_block_others =
      !session.locks.empty() || (frame->transaction() != nullptr && frame->transaction()->id());
  if (wanted.wait && may_block_others)
    watcher.Spawn(WatchForRowLockDeadlock(&session.database, frame, &scope));
  const absl::StatusOr<bool> granted =
      co_await runtime::Under(&scope, session.locks.Lock(wanted, savepoint));
  co_await watcher.Close();
  if (!granted.ok()) co_return scope.cancelled() ? scope.reason() : granted.status();
  // The client expects to see what the lock's earlier holders have written.
  if (*granted && frame->transaction() != nullptr) co_await frame->transaction()->SeeThePresent();
  co_return wanted.wait ? VoidValue() : Datum(*granted);
}

template <unsigned kHow>
// NOLINTNEXTLINE(performance-unnecessary-value-param): it has the signature of a WaitingBody.
Task<absl::StatusOr<Datum>> AdvisoryLock(const Function*, Row arguments, Frame* frame) {
  return TakeAdvisoryLock(kHow, AdvisoryKeyOf(arguments, frame->catalog()), frame);
}

template <bool kShared>
Task<absl::StatusOr<Datum>> AdvisoryUnlock(const Function*, Row arguments, Frame* frame) {
  if (frame->session().locks.Unlock(AdvisoryKeyOf(arguments, frame->catalog()), kShared))
    co_return Datum(true);
  frame->Warn("01000", absl::StrCat("you don't own a lock of type ",
                                    kShared ? "ShareLock" : "ExclusiveLock"));
  co_return Datum(false);
}

Task<absl::StatusOr<Datum>> AdvisoryUnlockAll(const Function*, Row, Frame* frame) {
  frame->session().locks.UnlockAll();
  co_return VoidValue();
}

constexpr unsigned kLockTraits = kLastingEffect | kRecorded;
constexpr FunctionEntry kAdvisoryLockFunctions[] = {
    {"pg_advisory_lock(int8) void", AdvisoryLock<kWait>, kLockTraits},
    {"pg_advisory_lock(int4, int4) void", AdvisoryLock<kWait>, kLockTraits},
    {"pg_advisory_lock_shared(int8) void", AdvisoryLock<kWait | kShare>, kLockTraits},
    {"pg_advisory_lock_shared(int4, int4) void", AdvisoryLock<kWait | kShare>, kLockTraits},
    {"pg_advisory_xact_lock(int8) void", AdvisoryLock<kWait | kXact>, kLockTraits},
    {"pg_advisory_xact_lock(int4, int4) void", AdvisoryLock<kWait | kXact>, kLockTraits},
    {"pg_advisory_xact_lock_shared(int8) void", AdvisoryLock<kWait | kXact | kShare>, kLockTraits},
    {"pg_advisory_xact_lock_shared(int4, int4) void", AdvisoryLock<kWait | kXact | kShare>,
     kLockTraits},
    {"pg_try_advisory_lock(int8) bool", AdvisoryLock<0>, kLockTraits},
    {"pg_try_advisory_lock(int4, int4) bool", AdvisoryLock<0>, kLockTraits},
    {"pg_try_advisory_lock_shared(int8) bool", AdvisoryLock<kShare>, kLockTraits},
    {"pg_try_advisory_lock_shared(int4, int4) bool", AdvisoryLock<kShare>, kLockTraits},
    {"pg_try_advisory_xact_lock(int8) bool", AdvisoryLock<kXact>, kLockTraits},
    {"pg_try_advisory_xact_lock(int4, int4) bool", AdvisoryLock<kXact>, kLockTraits},
    {"pg_try_advisory_xact_lock_shared(int8) bool", AdvisoryLock<kXact | kShare>, kLockTraits},
    {"pg_try_advisory_xact_lock_shared(int4, int4) bool", AdvisoryLock<kXact | kShare>,
     kLockTraits},
    {"pg_advisory_unlock(int8) bool", AdvisoryUnlock<false>, kLockTraits},
    {"pg_advisory_unlock(int4, int4) bool", AdvisoryUnlock<false>, kLockTraits},
    {"pg_advisory_unlock_shared(int8) bool", AdvisoryUnlock<true>, kLockTraits},
    {"pg_advisory_unlock_shared(int4, int4) bool", AdvisoryUnlock<true>, kLockTraits},
    {"pg_advisory_unlock_all() void", AdvisoryUnlockAll, kLockTraits},
};

void AddTableLocks(const SessionRecord& session, ViewRows* rows) {
  for (const ShownTableLock& lock : session.table_locks) {
    rows->Add({{"locktype", Datum("relation")},
               {"database", Number(lock.database)},
               {"relation", Number(lock.relation)},
               {"page", Datum()},
               {"tuple", Datum()},
               {"transactionid", Datum()},
               {"classid", Datum()},
               {"objid", Datum()},
               {"objsubid", Datum()},
               {"pid", Number(session.process_id)},
               {"mode", Datum(lock.mode)},
               {"granted", Datum(lock.granted)},
               {"waitstart", lock.granted ? Datum() : Datum(ToTimestamptz(session.since))}});
  }
}

// Lists the node's table locks and the cluster's advisory locks. Row locks are in isochron.locks.
Task<absl::Status> FillLocks(Frame* frame, ViewRows* rows) {
  for (const SessionRecord& session : co_await frame->session().database.shared().Sessions()) {
    AddTableLocks(session, rows);
  }
  CO_ASSIGN_OR_RETURN(const AdvisoryQueues queues,
                      co_await frame->session().database.coordination().advisory_locks().List());
  for (const auto& [key, queue] : queues) {
    for (const AdvisoryRequest& request : queue) {
      const Datum since(ToTimestamptz(runtime::Timestamp(request.since)));
      rows->Add({{"locktype", Datum("advisory")},
                 {"database", Number(key.database)},
                 {"relation", Datum()},
                 {"page", Datum()},
                 {"tuple", Datum()},
                 {"transactionid", Datum()},
                 {"classid", Number(static_cast<uint32_t>(key.number >> 32))},
                 {"objid", Number(static_cast<uint32_t>(key.number))},
                 {"objsubid", Number(key.is_pair ? 2 : 1)},
                 {"pid", Number(request.process_id)},
                 {"mode", Datum(request.shared ? "ShareLock" : "ExclusiveLock")},
                 {"granted", Datum(request.granted)},
                 {"waitstart", request.granted ? Datum() : since}});
    }
  }
  co_return absl::OkStatus();
}

// clang-format off
constexpr SystemView kAdvisoryLockViews[] = {
    {12027, "pg_catalog", "pg_locks",
     "locktype text, database oid, relation oid, page int4, tuple int2, virtualxid text, "
     "transactionid int8, classid oid, objid oid, objsubid int2, virtualtransaction text, "
     "pid int4, mode text, granted bool, fastpath bool, waitstart timestamptz",
     FillLocks},
};
// clang-format on

}  // namespace

FunctionEntries AdvisoryLockFunctions() { return kAdvisoryLockFunctions; }
SystemViews AdvisoryLockViews() { return kAdvisoryLockViews; }

}  // namespace sql
