// The functions of PostgreSQL that concern what Isochron does not have. A call fails with 0A000.
//
// They exist because a tool may name one in a branch that it never takes, or ask for the right to
// call it. A missing function would fail that whole statement.
#include "absl/strings/str_cat.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace refused_functions {
namespace {

template <const char* kReason>
absl::StatusOr<Datum> Refuse(const Function& self, Arguments) {
  return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                   .message = absl::StrCat("function ", self.name, "() is not supported"),
                   .detail = kReason});
}

constexpr char kFiles[] = "SQL cannot reach the files of a node.";
constexpr char kLog[] = "Each shard has its own log, which only its replicas read.";
constexpr char kBackups[] = "isochron.backup() makes backups, and they restore to any time.";
constexpr char kOneServer[] = "It concerns the processes and memory of a single PostgreSQL server.";
constexpr char kOrigins[] = "Only a subscription keeps the progress of replication.";
constexpr char kOwnCounts[] = "A transaction's counts are not kept apart from those of its node.";
constexpr char kResets[] = "Only pg_stat_reset() and the reset of one table are supported.";
constexpr char kEvents[] = "Event triggers are not supported.";
constexpr char kAddresses[] = "pg_identify_object() names an object.";
constexpr char kHandlers[] = "It exists only so that pg_am can name it.";
constexpr char kCommits[] = "Only the xmin of a row has a commit timestamp.";

template <const char* kReason>
constexpr FunctionEntry Open(const char* signature) {
  return {signature, Wrap<Refuse<kReason>>, kVolatile | kTakesNulls};
}
template <const char* kReason>
constexpr FunctionEntry Guarded(const char* signature) {
  return {signature, Wrap<Refuse<kReason>>, kVolatile | kTakesNulls | kForSuperusers};
}

constexpr FunctionEntry kRefusedFunctions[] = {
    Guarded<kFiles>("pg_read_file(text, int8?, int8?, bool?) text"),
    Guarded<kFiles>("pg_read_binary_file(text, int8?, int8?, bool?) bytea"),
    Guarded<kFiles>("pg_stat_file(text, bool?) size int8, access timestamptz, modification "
                    "timestamptz, change timestamptz, creation timestamptz, isdir bool"),
    Guarded<kFiles>("pg_ls_dir(text, bool?, bool?) setof text"),
    Guarded<kFiles>("pg_ls_logdir() setof name text, size int8, modification timestamptz"),
    Guarded<kFiles>("pg_ls_tmpdir(oid?) setof name text, size int8, modification timestamptz"),
    Guarded<kFiles>("pg_ls_waldir() setof name text, size int8, modification timestamptz"),
    Guarded<kFiles>(
        "pg_ls_archive_statusdir() setof name text, size int8, modification timestamptz"),
    Guarded<kFiles>("lo_import(text, oid?) oid"),
    Guarded<kFiles>("lo_export(oid, text) int4"),
    Open<kFiles>("pg_relation_filepath(regclass) text"),

    Guarded<kLog>("pg_switch_wal() pg_lsn"),
    Guarded<kLog>("pg_wal_replay_pause() void"),
    Guarded<kLog>("pg_wal_replay_resume() void"),
    Open<kLog>("pg_walfile_name(pg_lsn) text"),
    Open<kLog>("pg_walfile_name_offset(lsn pg_lsn) file_name text, file_offset int4"),
    Open<kLog>("pg_create_physical_replication_slot(slot_name name, immediately_reserve bool = "
               "false, temporary bool = false) slot_name name, lsn pg_lsn"),
    Open<kLog>(
        "pg_control_checkpoint() checkpoint_lsn pg_lsn, redo_lsn pg_lsn, redo_wal_file "
        "text, timeline_id int4, prev_timeline_id int4, full_page_writes bool, next_xid "
        "text, next_oid oid, next_multixact_id xid, next_multi_offset xid, oldest_xid xid, "
        "oldest_xid_dbid oid, oldest_active_xid xid, oldest_multi_xid xid, oldest_multi_dbid "
        "oid, oldest_commit_ts_xid xid, newest_commit_ts_xid xid, checkpoint_time "
        "timestamptz"),
    Open<kLog>(
        "pg_control_recovery() min_recovery_end_lsn pg_lsn, min_recovery_end_timeline int4, "
        "backup_start_lsn pg_lsn, backup_end_lsn pg_lsn, end_of_backup_record_required bool"),

    Guarded<kBackups>("pg_backup_start(label text, fast bool = false) pg_lsn"),
    Guarded<kBackups>("pg_backup_stop(wait_for_archive bool = true) lsn pg_lsn, labelfile text, "
                      "spcmapfile text"),
    Guarded<kBackups>("pg_create_restore_point(text) pg_lsn"),

    Guarded<kOneServer>("pg_reload_conf() bool"),
    Guarded<kOneServer>("pg_rotate_logfile() bool"),
    Guarded<kOneServer>("pg_log_backend_memory_contexts(int4) bool"),
    Guarded<kOneServer>("pg_config() setof name text, setting text"),

    Guarded<kOrigins>("pg_replication_origin_create(text) oid"),
    Guarded<kOrigins>("pg_replication_origin_drop(text) void"),
    Guarded<kOrigins>("pg_replication_origin_advance(text, pg_lsn) void"),
    Guarded<kOrigins>("pg_replication_origin_progress(text, bool) pg_lsn"),
    Guarded<kOrigins>("pg_replication_origin_session_setup(text) void"),
    Guarded<kOrigins>("pg_replication_origin_session_reset() void"),
    Guarded<kOrigins>("pg_replication_origin_session_progress(bool) pg_lsn"),
    Guarded<kOrigins>("pg_replication_origin_xact_setup(pg_lsn, timestamptz) void"),
    Guarded<kOrigins>("pg_replication_origin_xact_reset() void"),

    Open<kOwnCounts>("pg_stat_get_xact_numscans(oid) int8"),
    Open<kOwnCounts>("pg_stat_get_xact_tuples_returned(oid) int8"),
    Open<kOwnCounts>("pg_stat_get_xact_tuples_fetched(oid) int8"),
    Open<kOwnCounts>("pg_stat_get_xact_tuples_inserted(oid) int8"),
    Open<kOwnCounts>("pg_stat_get_xact_tuples_updated(oid) int8"),
    Open<kOwnCounts>("pg_stat_get_xact_tuples_deleted(oid) int8"),
    Open<kOwnCounts>("pg_stat_get_xact_tuples_hot_updated(oid) int8"),
    Open<kOwnCounts>("pg_stat_get_xact_blocks_fetched(oid) int8"),
    Open<kOwnCounts>("pg_stat_get_xact_blocks_hit(oid) int8"),

    Guarded<kResets>("pg_stat_reset_shared(text) void"),
    Guarded<kResets>("pg_stat_reset_slru(text) void"),
    Guarded<kResets>("pg_stat_reset_replication_slot(text) void"),
    Guarded<kResets>("pg_stat_reset_subscription_stats(oid) void"),
    Guarded<kResets>("pg_stat_reset_single_function_counters(oid) void"),

    Open<kEvents>("pg_event_trigger_ddl_commands() setof classid oid, objid oid, objsubid int4, "
                  "command_tag text, object_type text, schema_name text, object_identity text, "
                  "in_extension bool, command text"),
    Open<kEvents>("pg_event_trigger_dropped_objects() setof classid oid, objid oid, objsubid int4, "
                  "original bool, normal bool, is_temporary bool, object_type text, schema_name "
                  "text, object_name text, object_identity text, address_names text[], "
                  "address_args text[]"),
    Open<kEvents>("pg_event_trigger_table_rewrite_oid() oid"),
    Open<kEvents>("pg_event_trigger_table_rewrite_reason() int4"),

    Open<kAddresses>("pg_identify_object_as_address(classid oid, objid oid, objsubid int4) type "
                     "text, object_names text[], object_args text[]"),
    Open<kAddresses>("pg_get_object_address(type text, object_names text[], object_args text[]) "
                     "classid oid, objid oid, objsubid int4"),

    Open<kHandlers>("heap_tableam_handler() void"),
    Open<kHandlers>("bthandler() void"),
    Open<kHandlers>("hashhandler() void"),
    Open<kHandlers>("gisthandler() void"),
    Open<kHandlers>("ginhandler() void"),
    Open<kHandlers>("spghandler() void"),
    Open<kHandlers>("brinhandler() void"),

    Open<kCommits>("pg_last_committed_xact() xid xid, timestamp timestamptz, roident oid"),
    Open<kCommits>("pg_xact_commit_timestamp_origin(xid xid) timestamp timestamptz, roident oid"),
};

}  // namespace
}  // namespace refused_functions

FunctionEntries RefusedFunctions() { return refused_functions::kRefusedFunctions; }

}  // namespace sql
