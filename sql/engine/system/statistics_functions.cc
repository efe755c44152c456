// pg_stat_get_live_tuples(), and the other functions that stand behind a view in PostgreSQL. Here
// each reads its view, so it shows and hides what that view does.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/frame/builtin_calls.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/types/type_definition.h"

namespace sql {

using runtime::Task;

namespace {

struct StatisticsSource {
  const char* view;
  const char* key = nullptr;    // The column that has the function's argument.
  bool counts_missing = false;  // A number is 0, and not null, if the view has no such row.
};
constexpr StatisticsSource kOfTable = {"pg_stat_all_tables", "relid", true};
constexpr StatisticsSource kOfIndex = {"pg_stat_all_indexes", "indexrelid", true};
constexpr StatisticsSource kOfBlocks = {"pg_statio_all_tables", "relid"};
constexpr StatisticsSource kOfDatabase = {"pg_stat_database", "datid", true};
constexpr StatisticsSource kOfConflicts = {"pg_stat_database_conflicts", "datid", true};
constexpr StatisticsSource kOfFunction = {"pg_stat_user_functions", "funcid"};
constexpr StatisticsSource kOfWriter = {"pg_stat_bgwriter"};
constexpr StatisticsSource kOfBackend = {"pg_stat_activity", "pid"};
constexpr StatisticsSource kOfArchiver = {"pg_stat_archiver"};
constexpr StatisticsSource kOfSenders = {"pg_stat_replication"};
constexpr StatisticsSource kOfReceiver = {"pg_stat_wal_receiver"};
constexpr StatisticsSource kOfSubscription = {"pg_stat_subscription", "subid"};
constexpr StatisticsSource kOfOwnCalls = {"pg_stat_xact_user_functions", "funcid"};
constexpr StatisticsSource kOfSettings = {"pg_settings"};
constexpr StatisticsSource kOfFileSettings = {"pg_file_settings"};
constexpr StatisticsSource kOfCursors = {"pg_cursors"};
constexpr StatisticsSource kOfPrepared = {"pg_prepared_statements"};
constexpr StatisticsSource kOfPreparedXacts = {"pg_prepared_xacts"};
constexpr StatisticsSource kOfLocks = {"pg_locks"};
constexpr StatisticsSource kOfSlots = {"pg_replication_slots"};
constexpr StatisticsSource kOfSlotUse = {"pg_stat_replication_slots", "slot_name"};
constexpr StatisticsSource kOfFailures = {"pg_stat_subscription_stats", "subid"};
constexpr StatisticsSource kOfOrigins = {"pg_replication_origin_status"};
constexpr StatisticsSource kOfVersions = {"pg_available_extension_versions"};
constexpr StatisticsSource kOfZones = {"pg_timezone_names"};
constexpr StatisticsSource kOfAbbreviations = {"pg_timezone_abbrevs"};
constexpr StatisticsSource kOfCaches = {"pg_stat_slru"};
constexpr StatisticsSource kOfLog = {"pg_stat_wal"};

struct StatisticsFunction {
  const char* signature;
  const StatisticsSource* source;
  const char* column = nullptr;        // Null for a function that returns rows.
  const char* index_column = nullptr;  // For the OID of an index, it reads this one of kOfIndex.
};

constexpr StatisticsFunction kStatisticsFunctions[] = {
    {"pg_stat_get_numscans(oid) int8", &kOfTable, "seq_scan", "idx_scan"},
    {"pg_stat_get_tuples_returned(oid) int8", &kOfTable, "seq_tup_read", "idx_tup_read"},
    {"pg_stat_get_tuples_inserted(oid) int8", &kOfTable, "n_tup_ins"},
    {"pg_stat_get_tuples_updated(oid) int8", &kOfTable, "n_tup_upd"},
    {"pg_stat_get_tuples_deleted(oid) int8", &kOfTable, "n_tup_del"},
    {"pg_stat_get_tuples_hot_updated(oid) int8", &kOfTable, "n_tup_hot_upd"},
    {"pg_stat_get_live_tuples(oid) int8", &kOfTable, "n_live_tup"},
    {"pg_stat_get_dead_tuples(oid) int8", &kOfTable, "n_dead_tup"},
    {"pg_stat_get_mod_since_analyze(oid) int8", &kOfTable, "n_mod_since_analyze"},
    {"pg_stat_get_ins_since_vacuum(oid) int8", &kOfTable, "n_ins_since_vacuum"},
    {"pg_stat_get_last_vacuum_time(oid) timestamptz", &kOfTable, "last_vacuum"},
    {"pg_stat_get_last_autovacuum_time(oid) timestamptz", &kOfTable, "last_autovacuum"},
    {"pg_stat_get_last_analyze_time(oid) timestamptz", &kOfTable, "last_analyze"},
    {"pg_stat_get_last_autoanalyze_time(oid) timestamptz", &kOfTable, "last_autoanalyze"},
    {"pg_stat_get_vacuum_count(oid) int8", &kOfTable, "vacuum_count"},
    {"pg_stat_get_autovacuum_count(oid) int8", &kOfTable, "autovacuum_count"},
    {"pg_stat_get_analyze_count(oid) int8", &kOfTable, "analyze_count"},
    {"pg_stat_get_autoanalyze_count(oid) int8", &kOfTable, "autoanalyze_count"},
    {"pg_stat_get_tuples_fetched(oid) int8", &kOfIndex, "idx_tup_fetch"},
    {"pg_stat_get_blocks_fetched(oid) int8", &kOfBlocks, "heap_blks_read"},
    {"pg_stat_get_blocks_hit(oid) int8", &kOfBlocks, "heap_blks_hit"},

    {"pg_stat_get_db_numbackends(oid) int4", &kOfDatabase, "numbackends"},
    {"pg_stat_get_db_xact_commit(oid) int8", &kOfDatabase, "xact_commit"},
    {"pg_stat_get_db_xact_rollback(oid) int8", &kOfDatabase, "xact_rollback"},
    {"pg_stat_get_db_blocks_fetched(oid) int8", &kOfDatabase, "blks_read"},
    {"pg_stat_get_db_blocks_hit(oid) int8", &kOfDatabase, "blks_hit"},
    {"pg_stat_get_db_tuples_returned(oid) int8", &kOfDatabase, "tup_returned"},
    {"pg_stat_get_db_tuples_fetched(oid) int8", &kOfDatabase, "tup_fetched"},
    {"pg_stat_get_db_tuples_inserted(oid) int8", &kOfDatabase, "tup_inserted"},
    {"pg_stat_get_db_tuples_updated(oid) int8", &kOfDatabase, "tup_updated"},
    {"pg_stat_get_db_tuples_deleted(oid) int8", &kOfDatabase, "tup_deleted"},
    {"pg_stat_get_db_conflict_all(oid) int8", &kOfDatabase, "conflicts"},
    {"pg_stat_get_db_temp_files(oid) int8", &kOfDatabase, "temp_files"},
    {"pg_stat_get_db_temp_bytes(oid) int8", &kOfDatabase, "temp_bytes"},
    {"pg_stat_get_db_deadlocks(oid) int8", &kOfDatabase, "deadlocks"},
    {"pg_stat_get_db_checksum_failures(oid) int8", &kOfDatabase, "checksum_failures"},
    {"pg_stat_get_db_checksum_last_failure(oid) timestamptz", &kOfDatabase,
     "checksum_last_failure"},
    {"pg_stat_get_db_blk_read_time(oid) float8", &kOfDatabase, "blk_read_time"},
    {"pg_stat_get_db_blk_write_time(oid) float8", &kOfDatabase, "blk_write_time"},
    {"pg_stat_get_db_session_time(oid) float8", &kOfDatabase, "session_time"},
    {"pg_stat_get_db_active_time(oid) float8", &kOfDatabase, "active_time"},
    {"pg_stat_get_db_idle_in_transaction_time(oid) float8", &kOfDatabase,
     "idle_in_transaction_time"},
    {"pg_stat_get_db_sessions(oid) int8", &kOfDatabase, "sessions"},
    {"pg_stat_get_db_sessions_abandoned(oid) int8", &kOfDatabase, "sessions_abandoned"},
    {"pg_stat_get_db_sessions_fatal(oid) int8", &kOfDatabase, "sessions_fatal"},
    {"pg_stat_get_db_sessions_killed(oid) int8", &kOfDatabase, "sessions_killed"},
    {"pg_stat_get_db_stat_reset_time(oid) timestamptz", &kOfDatabase, "stats_reset"},

    {"pg_stat_get_db_conflict_tablespace(oid) int8", &kOfConflicts, "confl_tablespace"},
    {"pg_stat_get_db_conflict_lock(oid) int8", &kOfConflicts, "confl_lock"},
    {"pg_stat_get_db_conflict_snapshot(oid) int8", &kOfConflicts, "confl_snapshot"},
    {"pg_stat_get_db_conflict_bufferpin(oid) int8", &kOfConflicts, "confl_bufferpin"},
    {"pg_stat_get_db_conflict_startup_deadlock(oid) int8", &kOfConflicts, "confl_deadlock"},

    {"pg_stat_get_function_calls(oid) int8", &kOfFunction, "calls"},
    {"pg_stat_get_function_total_time(oid) float8", &kOfFunction, "total_time"},
    {"pg_stat_get_function_self_time(oid) float8", &kOfFunction, "self_time"},

    {"pg_stat_get_bgwriter_timed_checkpoints() int8", &kOfWriter, "checkpoints_timed"},
    {"pg_stat_get_bgwriter_requested_checkpoints() int8", &kOfWriter, "checkpoints_req"},
    {"pg_stat_get_bgwriter_buf_written_checkpoints() int8", &kOfWriter, "buffers_checkpoint"},
    {"pg_stat_get_bgwriter_buf_written_clean() int8", &kOfWriter, "buffers_clean"},
    {"pg_stat_get_bgwriter_maxwritten_clean() int8", &kOfWriter, "maxwritten_clean"},
    {"pg_stat_get_bgwriter_stat_reset_time() timestamptz", &kOfWriter, "stats_reset"},
    {"pg_stat_get_checkpoint_write_time() float8", &kOfWriter, "checkpoint_write_time"},
    {"pg_stat_get_checkpoint_sync_time() float8", &kOfWriter, "checkpoint_sync_time"},
    {"pg_stat_get_buf_written_backend() int8", &kOfWriter, "buffers_backend"},
    {"pg_stat_get_buf_fsync_backend() int8", &kOfWriter, "buffers_backend_fsync"},
    {"pg_stat_get_buf_alloc() int8", &kOfWriter, "buffers_alloc"},

    // The id of a backend is its process id.
    {"pg_stat_get_backend_idset() setof int4", &kOfBackend, "pid"},
    {"pg_stat_get_backend_pid(int4) int4", &kOfBackend, "pid"},
    {"pg_stat_get_backend_dbid(int4) oid", &kOfBackend, "datid"},
    {"pg_stat_get_backend_userid(int4) oid", &kOfBackend, "usesysid"},
    {"pg_stat_get_backend_activity(int4) text", &kOfBackend, "query"},
    {"pg_stat_get_backend_activity_start(int4) timestamptz", &kOfBackend, "query_start"},
    {"pg_stat_get_backend_xact_start(int4) timestamptz", &kOfBackend, "xact_start"},
    {"pg_stat_get_backend_start(int4) timestamptz", &kOfBackend, "backend_start"},
    {"pg_stat_get_backend_wait_event(int4) text", &kOfBackend, "wait_event"},
    {"pg_stat_get_backend_wait_event_type(int4) text", &kOfBackend, "wait_event_type"},
    {"pg_stat_get_backend_client_addr(int4) inet", &kOfBackend, "client_addr"},
    {"pg_stat_get_backend_client_port(int4) int4", &kOfBackend, "client_port"},

    {"pg_stat_get_activity(int4) setof datid oid, pid int4, usesysid oid, application_name text, "
     "state text, query text, wait_event_type text, wait_event text, xact_start timestamptz, "
     "query_start timestamptz, backend_start timestamptz, state_change timestamptz, client_addr "
     "inet, client_hostname text, client_port int4, backend_xid xid, backend_xmin xid, "
     "backend_type text, ssl bool, sslversion text, sslcipher text, sslbits int4, ssl_client_dn "
     "text, ssl_client_serial numeric, ssl_issuer_dn text, gss_auth bool, gss_princ text, gss_enc "
     "bool, leader_pid int4, query_id int8",
     &kOfBackend},
    {"pg_stat_get_archiver() archived_count int8, last_archived_wal text, last_archived_time "
     "timestamptz, failed_count int8, last_failed_wal text, last_failed_time timestamptz, "
     "stats_reset timestamptz",
     &kOfArchiver},
    {"pg_stat_get_wal_senders() setof pid int4, state text, sent_lsn pg_lsn, write_lsn pg_lsn, "
     "flush_lsn pg_lsn, replay_lsn pg_lsn, write_lag interval, flush_lag interval, replay_lag "
     "interval, sync_priority int4, sync_state text, reply_time timestamptz",
     &kOfSenders},
    {"pg_stat_get_wal_receiver() pid int4, status text, receive_start_lsn pg_lsn, "
     "receive_start_tli int4, written_lsn pg_lsn, flushed_lsn pg_lsn, received_tli int4, "
     "last_msg_send_time timestamptz, last_msg_receipt_time timestamptz, latest_end_lsn pg_lsn, "
     "latest_end_time timestamptz, slot_name text, sender_host text, sender_port int4, conninfo "
     "text",
     &kOfReceiver},
    {"pg_stat_get_subscription(oid) setof subid oid, relid oid, pid int4, received_lsn pg_lsn, "
     "last_msg_send_time timestamptz, last_msg_receipt_time timestamptz, latest_end_lsn pg_lsn, "
     "latest_end_time timestamptz",
     &kOfSubscription},
};

constexpr StatisticsFunction kStatisticsFunctionsOfLevel4[] = {
    {"pg_stat_get_xact_function_calls(oid) int8", &kOfOwnCalls, "calls"},
    {"pg_stat_get_xact_function_total_time(oid) float8", &kOfOwnCalls, "total_time"},
    {"pg_stat_get_xact_function_self_time(oid) float8", &kOfOwnCalls, "self_time"},
    {"pg_show_all_settings() setof name text, setting text, unit text, category text, short_desc "
     "text, extra_desc text, context text, vartype text, source text, min_val text, max_val text, "
     "enumvals text[], boot_val text, reset_val text, sourcefile text, sourceline int4, "
     "pending_restart bool",
     &kOfSettings},
    {"pg_show_all_file_settings() setof sourcefile text, sourceline int4, seqno int4, name text, "
     "setting text, applied bool, error text",
     &kOfFileSettings},
    {"pg_cursor() setof name text, statement text, is_holdable bool, is_binary bool, is_scrollable "
     "bool, creation_time timestamptz",
     &kOfCursors},
    {"pg_prepared_statement() setof name text, statement text, prepare_time timestamptz, "
     "parameter_types regtype[], from_sql bool, generic_plans int8, custom_plans int8",
     &kOfPrepared},
    {"pg_prepared_xact() setof transaction xid, gid text, prepared timestamptz, ownerid oid, dbid "
     "oid",
     &kOfPreparedXacts},
    {"pg_lock_status() setof locktype text, database oid, relation oid, page int4, tuple int2, "
     "virtualxid text, transactionid xid, classid oid, objid oid, objsubid int2, "
     "virtualtransaction text, pid int4, mode text, granted bool, fastpath bool, waitstart "
     "timestamptz",
     &kOfLocks},
    {"pg_get_replication_slots() setof slot_name name, plugin name, slot_type text, datoid oid, "
     "temporary bool, active bool, active_pid int4, xmin xid, catalog_xmin xid, restart_lsn "
     "pg_lsn, confirmed_flush_lsn pg_lsn, wal_status text, safe_wal_size int8, two_phase bool",
     &kOfSlots},
    {"pg_stat_get_replication_slot(slot_name text) slot_name text, spill_txns int8, spill_count "
     "int8, spill_bytes int8, stream_txns int8, stream_count int8, stream_bytes int8, total_txns "
     "int8, total_bytes int8, stats_reset timestamptz",
     &kOfSlotUse},
    {"pg_stat_get_subscription_stats(subid oid) subid oid, apply_error_count int8, "
     "sync_error_count int8, stats_reset timestamptz",
     &kOfFailures},
    {"pg_show_replication_origin_status() setof local_id oid, external_id text, remote_lsn pg_lsn, "
     "local_lsn pg_lsn",
     &kOfOrigins},
    {"pg_available_extension_versions() setof name name, version text, superuser bool, trusted "
     "bool, relocatable bool, schema name, requires name[], comment text",
     &kOfVersions},
    {"pg_timezone_names() setof name text, abbrev text, utc_offset interval, is_dst bool",
     &kOfZones},
    {"pg_timezone_abbrevs() setof abbrev text, utc_offset interval, is_dst bool",
     &kOfAbbreviations},
    {"pg_stat_get_slru() setof name text, blks_zeroed int8, blks_hit int8, blks_read int8, "
     "blks_written int8, blks_exists int8, flushes int8, truncates int8, stats_reset timestamptz",
     &kOfCaches},
    {"pg_stat_get_wal() wal_records int8, wal_fpi int8, wal_bytes numeric, wal_buffers_full int8, "
     "wal_write int8, wal_sync int8, wal_write_time float8, wal_sync_time float8, stats_reset "
     "timestamptz",
     &kOfLog},
};

absl::Span<const StatisticsFunction> StatisticsFunctionsOf(runtime::Level since) {
  if (since == runtime::Level::k4) return kStatisticsFunctionsOfLevel4;
  return kStatisticsFunctions;
}

// Returns the column's values in the rows with the key. Without a key, it takes all rows.
Task<absl::StatusOr<Row>> ReadStatisticsColumn(Frame* frame, const StatisticsSource* source,
                                               const char* column, Row key) {
  const Table* const view = frame->catalog().FindTable("pg_catalog", source->view);
  std::vector<size_t> columns = {*view->FindColumn(column)};
  ViewRequest request{.view = view, .columns = &columns, .keys = key};
  if (!key.empty()) {
    columns.push_back(*view->FindColumn(source->key));
    for (const ViewLookup& lookup : SystemViewOf(frame->catalog(), *view)->lookups) {
      if (lookup.column == source->key) request.lookup = &lookup;
    }
  }
  CO_ASSIGN_OR_RETURN(const std::vector<Row> rows, co_await ReadViewInFrame(frame, &request));
  Row values;
  for (const Row& row : rows) {
    if (key.empty() || row[columns[1]].integer() == key[0].integer())
      values.push_back(row[columns[0]]);
  }
  co_return values;
}

StatisticsFunction StatisticsFunctionOf(const Function& self, const Row& arguments,
                                        const Catalog& catalog) {
  const std::string start = self.name + "(";
  const absl::Span<const StatisticsFunction> listed = StatisticsFunctionsOf(self.since);
  const StatisticsFunction& found = *std::ranges::find_if(
      listed,
      [&start](const StatisticsFunction& each) { return absl::StartsWith(each.signature, start); });
  if (found.index_column != nullptr &&
      FindObject(catalog, static_cast<uint32_t>(arguments[0].integer())).index != nullptr)
    return {found.signature, &kOfIndex, found.index_column};
  return found;
}

Task<absl::StatusOr<Datum>> ReadStatistic(const Function* self, Row arguments, Frame* frame) {
  const StatisticsFunction wanted = StatisticsFunctionOf(*self, arguments, frame->catalog());
  CO_ASSIGN_OR_RETURN(Row values, co_await ReadStatisticsColumn(frame, wanted.source, wanted.column,
                                                                std::move(arguments)));
  if (self->returns_set) co_return Datum(Array{std::move(values)});
  if (!values.empty()) co_return values.front();
  if (!wanted.source->counts_missing || !IsNumber(self->result.id)) co_return Datum();
  co_return IsInteger(self->result.id) ? Datum(int64_t{0}) : Datum(0.0);
}

// A null argument selects all rows. A field is null unless the view has it with the same type.
Task<absl::StatusOr<Datum>> ReadStatisticsRows(const Function* self, Row arguments, Frame* frame) {
  const StatisticsSource& source = *StatisticsFunctionOf(*self, arguments, frame->catalog()).source;
  const Table* const view = frame->catalog().FindTable("pg_catalog", source.view);
  std::vector<size_t> columns(view->columns.size());
  std::iota(columns.begin(), columns.end(), 0);
  const ViewRequest request{.view = view, .columns = &columns};
  CO_ASSIGN_OR_RETURN(const std::vector<Row> rows, co_await ReadViewInFrame(frame, &request));
  const bool all = arguments.empty() || arguments[0].is_null();
  Array records;
  for (const Row& row : rows) {
    if (!all) {
      const Datum& key = row[*view->FindColumn(source.key)];
      if (key.is_null() || Compare(self->arguments[0], key, arguments[0]) != 0) continue;
    }
    Row fields;
    for (const RecordField& field : FieldsOf(self->result)) {
      const std::optional<size_t> column = view->FindColumn(field.name);
      fields.push_back(column && view->columns[*column].type == field.type ? row[*column]
                                                                           : Datum());
    }
    records.elements.emplace_back(Record{self->result, std::move(fields)});
  }
  if (self->returns_set) co_return Datum(std::move(records));
  co_return records.elements.empty() ? Datum() : records.elements.front();
}

std::vector<FunctionEntry> StatisticsEntries() {
  std::vector<FunctionEntry> entries;
  for (const runtime::Level since : {runtime::Level::k3, runtime::Level::k4}) {
    for (const StatisticsFunction& each : StatisticsFunctionsOf(since)) {
      entries.push_back(
          each.column != nullptr
              ? FunctionEntry{each.signature, ReadStatistic, kRecorded, since}
              : FunctionEntry{each.signature, ReadStatisticsRows, kRecorded | kTakesNulls, since});
    }
  }
  return entries;
}

}  // namespace

FunctionEntries StatisticsFunctions() {
  static const auto* const kEntries = new std::vector<FunctionEntry>(StatisticsEntries());
  return *kEntries;
}

}  // namespace sql
