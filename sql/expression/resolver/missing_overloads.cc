#include "sql/expression/resolver/missing_overloads.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "sql/expression/resolver/missing_functions.h"
#include "sql/types/type.h"

namespace sql {
namespace {

struct MissingOverload {
  std::string_view name;
  const char* types;
};

// The built-in functions of these names take some of these calls after a conversion.
constexpr auto kMissingOverloads = std::to_array<MissingOverload>({
    {"bit_and", "bit"},
    {"bit_or", "bit"},
    {"bit_xor", "bit"},
    {"jsonb_delete", "jsonb int4"},
    {"length", "bytea name"},
    {"like_escape", "bytea bytea"},
    {"mxid_age", "xid"},
    {"pg_logical_slot_get_binary_changes", "name pg_lsn int4"},
    {"pg_logical_slot_get_changes", "name pg_lsn int4"},
    {"pg_logical_slot_peek_binary_changes", "name pg_lsn int4"},
    {"pg_logical_slot_peek_changes", "name pg_lsn int4"},
    {"pg_replication_slot_advance", "name pg_lsn"},
    {"pg_tablespace_size", "name"},
    {"stddev", "float4"},
    {"stddev_pop", "float4"},
    {"stddev_samp", "float4"},
    {"timezone", "interval timetz"},
    {"var_pop", "float4"},
    {"var_samp", "float4"},
    {"variance", "float4"},
});

// A call such as int8(n) is a cast here. PostgreSQL has a function for each of these arguments.
constexpr auto kCastFunctions = std::to_array<MissingOverload>({
    {"bool", "int4 jsonb"},
    {"bpchar", "char name"},
    {"char", "int4 text"},
    {"cidr", "inet"},
    {"date", "timestamp timestamptz"},
    {"float4", "float8 int2 int4 int8 jsonb numeric"},
    {"float8", "float4 int2 int4 int8 jsonb numeric"},
    {"int2", "float4 float8 int4 int8 jsonb numeric"},
    {"int4", "bit bool char float4 float8 int2 int8 jsonb numeric"},
    {"int8", "bit float4 float8 int2 int4 jsonb numeric oid"},
    {"interval", "time"},
    {"macaddr", "macaddr8"},
    {"macaddr8", "macaddr"},
    {"money", "int4 int8 numeric"},
    {"name", "bpchar text varchar"},
    {"numeric", "float4 float8 int2 int4 int8 jsonb money"},
    {"oid", "int8"},
    {"regclass", "text"},
    {"text", "bool bpchar char inet name xml"},
    {"time", "interval timestamp timestamptz timetz"},
    {"timestamp", "date timestamptz"},
    {"timestamptz", "date timestamp"},
    {"timetz", "time timestamptz"},
    {"varchar", "name"},
    {"xid", "xid8"},
    {"xml", "text"},
});

// Further functions that tools and administrators call. These fail as unknown ones.
constexpr char kUnlistedFunctions[] =
    "brin_desummarize_range brin_summarize_new_values brin_summarize_range getpgusername "
    "gin_clean_pending_list has_foreign_data_wrapper_privilege has_server_privilege "
    "has_tablespace_privilege lo_export lo_import makeaclitem oidvectortypes "
    "pg_available_extension_versions pg_backup_stop pg_column_compression pg_config "
    "pg_control_checkpoint pg_control_init pg_control_recovery pg_copy_physical_replication_slot "
    "pg_create_restore_point pg_current_logfile pg_cursor pg_database_collation_actual_version "
    "pg_encoding_max_length pg_event_trigger_ddl_commands pg_event_trigger_dropped_objects "
    "pg_event_trigger_table_rewrite_oid pg_event_trigger_table_rewrite_reason "
    "pg_filenode_relation pg_get_backend_memory_contexts pg_get_catalog_foreign_keys "
    "pg_get_multixact_members pg_get_object_address pg_get_replication_slots "
    "pg_get_shmem_allocations pg_get_statisticsobjdef pg_get_statisticsobjdef_expressions "
    "pg_get_wal_replay_pause_state pg_get_wal_resource_managers pg_hba_file_rules "
    "pg_ident_file_mappings pg_identify_object pg_identify_object_as_address "
    "pg_import_system_collations pg_index_has_property pg_indexam_has_property "
    "pg_indexam_progress_phasename pg_is_wal_replay_paused pg_jit_available "
    "pg_last_committed_xact pg_lock_status pg_log_backend_memory_contexts pg_ls_archive_statusdir "
    "pg_ls_logdir pg_ls_logicalmapdir pg_ls_logicalsnapdir pg_ls_replslotdir pg_ls_tmpdir "
    "pg_ls_waldir pg_mcv_list_items pg_nextoid pg_prepared_statement pg_prepared_xact "
    "pg_read_binary_file pg_relation_filenode pg_replication_origin_advance "
    "pg_replication_origin_create pg_replication_origin_drop pg_replication_origin_oid "
    "pg_replication_origin_progress pg_replication_origin_session_is_setup "
    "pg_replication_origin_session_progress pg_replication_origin_session_reset "
    "pg_replication_origin_session_setup pg_replication_origin_xact_reset "
    "pg_replication_origin_xact_setup pg_rotate_logfile pg_safe_snapshot_blocking_pids "
    "pg_sequence_parameters pg_settings_get_flags pg_show_all_file_settings pg_show_all_settings "
    "pg_show_replication_origin_status pg_sleep_for pg_sleep_until pg_stat_file "
    "pg_stat_get_replication_slot pg_stat_get_snapshot_timestamp pg_stat_get_subscription_stats "
    "pg_stat_get_xact_blocks_fetched pg_stat_get_xact_blocks_hit pg_stat_get_xact_function_calls "
    "pg_stat_get_xact_function_self_time pg_stat_get_xact_function_total_time "
    "pg_stat_get_xact_numscans pg_stat_get_xact_tuples_deleted pg_stat_get_xact_tuples_fetched "
    "pg_stat_get_xact_tuples_hot_updated pg_stat_get_xact_tuples_inserted "
    "pg_stat_get_xact_tuples_returned pg_stat_get_xact_tuples_updated pg_stat_have_stats "
    "pg_stat_reset_replication_slot pg_stat_reset_shared pg_stat_reset_single_function_counters "
    "pg_stat_reset_slru pg_stat_reset_subscription_stats pg_stop_making_pinned_objects "
    "pg_tablespace_databases pg_timezone_abbrevs pg_timezone_names pg_wal_replay_pause "
    "pg_wal_replay_resume pg_walfile_name pg_walfile_name_offset pg_xact_commit_timestamp_origin "
    "satisfies_hash_partition";

bool StandsForCastFunction(const Routine& routine) {
  const auto cast = std::ranges::find(kCastFunctions, routine.name, &MissingOverload::name);
  if (cast == kCastFunctions.end()) return false;
  const std::vector<uint32_t> types = routine.InputTypes();
  if (types.size() != 1) return false;
  return absl::c_any_of(absl::StrSplit(cast->types, ' '), [&types](absl::string_view name) {
    const std::optional<TypeId> id = FindType(name);
    return id.has_value() && types.front() == OidOf(Type{*id});
  });
}

}  // namespace

bool StandsForMissingFunction(const Routine& routine) {
  if (IsMissingFunction(routine.name) || StandsForCastFunction(routine) ||
      absl::c_linear_search(absl::StrSplit(kUnlistedFunctions, ' '), routine.name))
    return true;
  const auto missing = std::ranges::find(kMissingOverloads, routine.name, &MissingOverload::name);
  if (missing == kMissingOverloads.end()) return false;
  // Further parameters may be variadic, or have defaults.
  const std::vector<uint32_t> types = routine.InputTypes();
  size_t next = 0;
  for (const absl::string_view name : absl::StrSplit(missing->types, ' ')) {
    const std::optional<TypeId> id = FindType(name);
    if (!id || next == types.size() || types[next] != OidOf(Type{*id})) return false;
    ++next;
  }
  return true;
}

}  // namespace sql
