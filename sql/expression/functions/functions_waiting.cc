// The signatures of the functions on sequences, advisory locks, large objects and sizes. They read
// or write stored rows, so the session runs them (sql/frame/calls/waiting_calls.h).
#include "absl/strings/str_cat.h"
#include "sql/expression/registry.h"
#include "sql/types/error.h"

namespace sql {

namespace {

runtime::Task<absl::StatusOr<Datum>> NeedsSession(const Function* self, Row, Frame*) {
  co_return NotSupported(absl::StrCat(self->name, "() in this place"));
}

constexpr FunctionEntry kClusterFunctionStubs[] = {
    {"split_at(any, any) text", NeedsSession},
    {"merge_at(any, any) text", NeedsSession},
    {"move_replica(any, any, any) text", NeedsSession},
    {"transfer_leader(any, any) text", NeedsSession},
    {"drain(any) text", NeedsSession},
    {"undrain(any) text", NeedsSession},
    {"remove_node(any) text", NeedsSession},
    {"replace_after(any) text", NeedsSession},
    {"set_replicas(any) text", NeedsSession},
    {"plan_rebalance() setof text", NeedsSession},
    {"finalize() text", NeedsSession},
    {"set_epsilon(any, any) text", NeedsSession},
    {"set_offset(any, any) text", NeedsSession},
    {"cut_off(any, any) text", NeedsSession},
};

constexpr FunctionEntry kWaitingFunctions[] = {
    {"nextval(regclass) int8", NeedsSession},
    {"currval(regclass) int8", NeedsSession},
    {"pg_sleep(float8) void", NeedsSession},
    {"lastval() int8", NeedsSession},
    {"setval(regclass, int8) int8", NeedsSession},
    {"setval(regclass, int8, bool) int8", NeedsSession},
    {"pg_sequence_last_value(regclass) int8", NeedsSession},

    {"pg_advisory_lock(int8) void", NeedsSession},
    {"pg_advisory_lock(int4, int4) void", NeedsSession},
    {"pg_advisory_lock_shared(int8) void", NeedsSession},
    {"pg_advisory_lock_shared(int4, int4) void", NeedsSession},
    {"pg_advisory_xact_lock(int8) void", NeedsSession},
    {"pg_advisory_xact_lock(int4, int4) void", NeedsSession},
    {"pg_advisory_xact_lock_shared(int8) void", NeedsSession},
    {"pg_advisory_xact_lock_shared(int4, int4) void", NeedsSession},
    {"pg_try_advisory_lock(int8) bool", NeedsSession},
    {"pg_try_advisory_lock(int4, int4) bool", NeedsSession},
    {"pg_try_advisory_lock_shared(int8) bool", NeedsSession},
    {"pg_try_advisory_lock_shared(int4, int4) bool", NeedsSession},
    {"pg_try_advisory_xact_lock(int8) bool", NeedsSession},
    {"pg_try_advisory_xact_lock(int4, int4) bool", NeedsSession},
    {"pg_try_advisory_xact_lock_shared(int8) bool", NeedsSession},
    {"pg_try_advisory_xact_lock_shared(int4, int4) bool", NeedsSession},
    {"pg_advisory_unlock(int8) bool", NeedsSession},
    {"pg_advisory_unlock(int4, int4) bool", NeedsSession},
    {"pg_advisory_unlock_shared(int8) bool", NeedsSession},
    {"pg_advisory_unlock_shared(int4, int4) bool", NeedsSession},
    {"pg_advisory_unlock_all() void", NeedsSession},

    {"pg_notify(text, text) void", NeedsSession, kTakesNulls},

    {"lo_creat(int4) oid", NeedsSession},
    {"lo_create(oid) oid", NeedsSession},
    {"lo_from_bytea(oid, bytea) oid", NeedsSession},
    {"lo_get(oid) bytea", NeedsSession},
    {"lo_get(oid, int8, int4) bytea", NeedsSession},
    {"lo_put(oid, int8, bytea) void", NeedsSession},
    {"lo_unlink(oid) int4", NeedsSession},
    {"lo_open(oid, int4) int4", NeedsSession},
    {"lo_close(int4) int4", NeedsSession},
    {"loread(int4, int4) bytea", NeedsSession},
    {"lowrite(int4, bytea) int4", NeedsSession},
    {"lo_lseek(int4, int4, int4) int4", NeedsSession},
    {"lo_lseek64(int4, int8, int4) int8", NeedsSession},
    {"lo_tell(int4) int4", NeedsSession},
    {"lo_tell64(int4) int8", NeedsSession},
    {"lo_truncate(int4, int4) int4", NeedsSession},
    {"lo_truncate64(int4, int8) int4", NeedsSession},

    {"pg_blocking_pids(int4) int4[]", NeedsSession},
    {"pg_isolation_test_session_is_blocked(int4, int4[]) bool", NeedsSession},
    {"pg_cancel_backend(int4) bool", NeedsSession},
    {"pg_terminate_backend(int4) bool", NeedsSession},
    {"pg_terminate_backend(int4, int8) bool", NeedsSession},

    {"pg_relation_is_updatable(regclass, bool) int4", NeedsSession, kSinceLevel2},
    {"pg_column_is_updatable(regclass, int2, bool) bool", NeedsSession, kSinceLevel2},

    {"pg_relation_size(regclass) int8", NeedsSession},
    {"pg_relation_size(regclass, text) int8", NeedsSession},
    {"pg_table_size(regclass) int8", NeedsSession},
    {"pg_indexes_size(regclass) int8", NeedsSession},
    {"pg_total_relation_size(regclass) int8", NeedsSession},
    {"pg_database_size(name) int8", NeedsSession},
    {"pg_database_size(oid) int8", NeedsSession},
    {"pg_tablespace_size(oid) int8", NeedsSession},
};

}  // namespace

FunctionEntries ClusterFunctionStubs() { return kClusterFunctionStubs; }
FunctionEntries WaitingFunctions() { return kWaitingFunctions; }

}  // namespace sql
