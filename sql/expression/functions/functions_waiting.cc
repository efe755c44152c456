// The signatures of the functions on sequences, advisory locks, large objects and sizes. They read
// or write stored rows, so the session runs them (sql/frame/calls/waiting_calls.h).
#include "absl/strings/str_cat.h"
#include "sql/expression/registry.h"
#include "sql/types/error.h"

namespace sql {

namespace {

absl::Status NeedsSession(const Function& self, Arguments, const Evaluation&, Datum*) {
  return NotSupported(absl::StrCat(self.name, "() in this place"));
}

constexpr FunctionEntry kWaitingFunctions[] = {
    {"nextval(regclass) int8", NeedsSession, kWaits},
    {"currval(regclass) int8", NeedsSession, kWaits},
    {"lastval() int8", NeedsSession, kWaits},
    {"setval(regclass, int8) int8", NeedsSession, kWaits},
    {"setval(regclass, int8, bool) int8", NeedsSession, kWaits},
    {"pg_sequence_last_value(regclass) int8", NeedsSession, kWaits},

    {"pg_advisory_lock(int8) void", NeedsSession, kWaits},
    {"pg_advisory_lock(int4, int4) void", NeedsSession, kWaits},
    {"pg_advisory_lock_shared(int8) void", NeedsSession, kWaits},
    {"pg_advisory_lock_shared(int4, int4) void", NeedsSession, kWaits},
    {"pg_advisory_xact_lock(int8) void", NeedsSession, kWaits},
    {"pg_advisory_xact_lock(int4, int4) void", NeedsSession, kWaits},
    {"pg_advisory_xact_lock_shared(int8) void", NeedsSession, kWaits},
    {"pg_advisory_xact_lock_shared(int4, int4) void", NeedsSession, kWaits},
    {"pg_try_advisory_lock(int8) bool", NeedsSession, kWaits},
    {"pg_try_advisory_lock(int4, int4) bool", NeedsSession, kWaits},
    {"pg_try_advisory_lock_shared(int8) bool", NeedsSession, kWaits},
    {"pg_try_advisory_lock_shared(int4, int4) bool", NeedsSession, kWaits},
    {"pg_try_advisory_xact_lock(int8) bool", NeedsSession, kWaits},
    {"pg_try_advisory_xact_lock(int4, int4) bool", NeedsSession, kWaits},
    {"pg_try_advisory_xact_lock_shared(int8) bool", NeedsSession, kWaits},
    {"pg_try_advisory_xact_lock_shared(int4, int4) bool", NeedsSession, kWaits},
    {"pg_advisory_unlock(int8) bool", NeedsSession, kWaits},
    {"pg_advisory_unlock(int4, int4) bool", NeedsSession, kWaits},
    {"pg_advisory_unlock_shared(int8) bool", NeedsSession, kWaits},
    {"pg_advisory_unlock_shared(int4, int4) bool", NeedsSession, kWaits},
    {"pg_advisory_unlock_all() void", NeedsSession, kWaits},

    {"pg_notify(text, text) void", NeedsSession, kWaits | kTakesNulls},

    {"lo_creat(int4) oid", NeedsSession, kWaits},
    {"lo_create(oid) oid", NeedsSession, kWaits},
    {"lo_from_bytea(oid, bytea) oid", NeedsSession, kWaits},
    {"lo_get(oid) bytea", NeedsSession, kWaits},
    {"lo_get(oid, int8, int4) bytea", NeedsSession, kWaits},
    {"lo_put(oid, int8, bytea) void", NeedsSession, kWaits},
    {"lo_unlink(oid) int4", NeedsSession, kWaits},
    {"lo_open(oid, int4) int4", NeedsSession, kWaits},
    {"lo_close(int4) int4", NeedsSession, kWaits},
    {"loread(int4, int4) bytea", NeedsSession, kWaits},
    {"lowrite(int4, bytea) int4", NeedsSession, kWaits},
    {"lo_lseek(int4, int4, int4) int4", NeedsSession, kWaits},
    {"lo_lseek64(int4, int8, int4) int8", NeedsSession, kWaits},
    {"lo_tell(int4) int4", NeedsSession, kWaits},
    {"lo_tell64(int4) int8", NeedsSession, kWaits},
    {"lo_truncate(int4, int4) int4", NeedsSession, kWaits},
    {"lo_truncate64(int4, int8) int4", NeedsSession, kWaits},

    {"pg_blocking_pids(int4) int4[]", NeedsSession, kWaits},
    {"pg_isolation_test_session_is_blocked(int4, int4[]) bool", NeedsSession, kWaits},
    {"pg_cancel_backend(int4) bool", NeedsSession, kWaits},
    {"pg_terminate_backend(int4) bool", NeedsSession, kWaits},
    {"pg_terminate_backend(int4, int8) bool", NeedsSession, kWaits},

    {"pg_relation_is_updatable(regclass, bool) int4", NeedsSession, kWaits},
    {"pg_column_is_updatable(regclass, int2, bool) bool", NeedsSession, kWaits},

    {"pg_relation_size(regclass) int8", NeedsSession, kWaits},
    {"pg_relation_size(regclass, text) int8", NeedsSession, kWaits},
    {"pg_table_size(regclass) int8", NeedsSession, kWaits},
    {"pg_indexes_size(regclass) int8", NeedsSession, kWaits},
    {"pg_total_relation_size(regclass) int8", NeedsSession, kWaits},
    {"pg_database_size(name) int8", NeedsSession, kWaits},
    {"pg_database_size(oid) int8", NeedsSession, kWaits},
    {"pg_tablespace_size(oid) int8", NeedsSession, kWaits},
};

}  // namespace

FunctionEntries WaitingFunctions() { return kWaitingFunctions; }

}  // namespace sql
