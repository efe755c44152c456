// The views of PostgreSQL's features that Isochron lacks, or keeps no record of. Clients query them
// by name, so they have PostgreSQL 15's columns.
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace {

// clang-format off
constexpr SystemView kEmptyViews[] = {
    {1417, "pg_catalog", "pg_foreign_server",
     "oid oid, srvname name, srvowner oid, srvfdw oid, srvtype text, srvversion text, "
     "srvacl text[], srvoptions text[]",
     kAlwaysEmpty},
    {2328, "pg_catalog", "pg_foreign_data_wrapper",
     "oid oid, fdwname name, fdwowner oid, fdwhandler oid, fdwvalidator oid, fdwacl text[], "
     "fdwoptions text[]",
     kAlwaysEmpty},
    {2607, "pg_catalog", "pg_conversion",
     "oid oid, conname name, connamespace oid, conowner oid, conforencoding int4, "
     "contoencoding int4, conproc regproc, condefault bool",
     kAlwaysEmpty},
    {2753, "pg_catalog", "pg_opfamily",
     "oid oid, opfmethod oid, opfname name, opfnamespace oid, opfowner oid",
     kAlwaysEmpty},
    {3118, "pg_catalog", "pg_foreign_table",
     "ftrelid oid, ftserver oid, ftoptions text[]",
     kAlwaysEmpty},
    {3381, "pg_catalog", "pg_statistic_ext",
     "oid oid, stxrelid oid, stxname name, stxnamespace oid, stxowner oid, stxstattarget int4, "
     "stxkeys int2vector, stxkind char[], stxexprs text",
     kAlwaysEmpty},
    {3466, "pg_catalog", "pg_event_trigger",
     "oid oid, evtname name, evtevent name, evtowner oid, evtfoid oid, evtenabled char, "
     "evttags text[]",
     kAlwaysEmpty},
    {1418, "pg_catalog", "pg_user_mapping",
     "oid oid, umuser oid, umserver oid, umoptions text[]",
     kAlwaysEmpty},
    {2602, "pg_catalog", "pg_amop",
     "oid oid, amopfamily oid, amoplefttype oid, amoprighttype oid, amopstrategy int2, "
     "amoppurpose char, amopopr oid, amopmethod oid, amopsortfamily oid",
     kAlwaysEmpty},
    {2603, "pg_catalog", "pg_amproc",
     "oid oid, amprocfamily oid, amproclefttype oid, amprocrighttype oid, amprocnum int2, "
     "amproc regproc",
     kAlwaysEmpty},
    {3576, "pg_catalog", "pg_transform",
     "oid oid, trftype oid, trflang oid, trffromsql regproc, trftosql regproc",
     kAlwaysEmpty},
    {3592, "pg_catalog", "pg_shseclabel",
     "objoid oid, classoid oid, provider text, label text",
     kAlwaysEmpty},
    {3596, "pg_catalog", "pg_seclabel",
     "objoid oid, classoid oid, objsubid int4, provider text, label text",
     kAlwaysEmpty},
    {6000, "pg_catalog", "pg_replication_origin",
     "roident oid, roname text",
     kAlwaysEmpty},
    {12023, "pg_catalog", "pg_rules",
     "schemaname name, tablename name, rulename name, definition text",
     kAlwaysEmpty},
    {12026, "pg_catalog", "pg_seclabels",
     "objoid oid, classoid oid, objsubid int4, objtype text, objnamespace oid, objname text, "
     "provider text, label text",
     kAlwaysEmpty},
    {12029, "pg_catalog", "pg_prepared_xacts",
     "transaction int8, gid text, prepared timestamptz, owner name, database name",
     kAlwaysEmpty},
    {12058, "pg_catalog", "pg_stat_user_functions",
     "funcid oid, schemaname name, funcname name, calls int8, total_time float8, "
     "self_time float8",
     kAlwaysEmpty},
    {12425, "pg_catalog", "pg_stat_progress_vacuum",
     "pid int4, datid oid, datname name, relid oid, phase text, heap_blks_total int8, "
     "heap_blks_scanned int8, heap_blks_vacuumed int8, index_vacuum_count int8, "
     "max_dead_tuples int8, num_dead_tuples int8",
     kAlwaysEmpty, 0, {}, runtime::Level::k2},
    {12426, "pg_catalog", "pg_stat_progress_analyze",
     "pid int4, datid oid, datname name, relid oid, phase text, sample_blks_total int8, "
     "sample_blks_scanned int8, ext_stats_total int8, ext_stats_computed int8, "
     "child_tables_total int8, child_tables_done int8, current_child_table_relid oid",
     kAlwaysEmpty, 0, {}, runtime::Level::k2},
    {12427, "pg_catalog", "pg_stat_progress_cluster",
     "pid int4, datid oid, datname name, relid oid, command text, phase text, "
     "cluster_index_relid oid, heap_tuples_scanned int8, heap_tuples_written int8, "
     "heap_blks_total int8, heap_blks_scanned int8, index_rebuild_count int8",
     kAlwaysEmpty, 0, {}, runtime::Level::k2},
    {12428, "information_schema", "foreign_tables",
     "foreign_table_catalog name, foreign_table_schema name, foreign_table_name name, "
     "foreign_server_catalog name, foreign_server_name name",
     kAlwaysEmpty, 0, {}, runtime::Level::k2},
    {12501, "pg_catalog", "pg_user_mappings",
     "umid oid, srvid oid, srvname name, umuser oid, usename name, umoptions text[]",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12502, "pg_catalog", "pg_stats_ext",
     "schemaname name, tablename name, statistics_schemaname name, statistics_name name, "
     "statistics_owner name, attnames name[], exprs text[], kinds char[], inherited bool, "
     "n_distinct text, dependencies text, most_common_vals text[], most_common_val_nulls bool[], "
     "most_common_freqs float8[], most_common_base_freqs float8[]",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12503, "pg_catalog", "pg_stat_sys_tables",
     "relid oid, schemaname name, relname name, seq_scan int8, seq_tup_read int8, idx_scan int8, "
     "idx_tup_fetch int8, n_tup_ins int8, n_tup_upd int8, n_tup_del int8, n_tup_hot_upd int8, "
     "n_live_tup int8, n_dead_tup int8, n_mod_since_analyze int8, n_ins_since_vacuum int8, "
     "last_vacuum timestamptz, last_autovacuum timestamptz, last_analyze timestamptz, "
     "last_autoanalyze timestamptz, vacuum_count int8, autovacuum_count int8, "
     "analyze_count int8, autoanalyze_count int8",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12504, "pg_catalog", "pg_stat_sys_indexes",
     "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, "
     "idx_scan int8, idx_tup_read int8, idx_tup_fetch int8",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12505, "pg_catalog", "pg_statio_sys_tables",
     "relid oid, schemaname name, relname name, heap_blks_read int8, heap_blks_hit int8, "
     "idx_blks_read int8, idx_blks_hit int8, toast_blks_read int8, toast_blks_hit int8, "
     "tidx_blks_read int8, tidx_blks_hit int8",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12506, "pg_catalog", "pg_statio_sys_indexes",
     "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, "
     "idx_blks_read int8, idx_blks_hit int8",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12507, "pg_catalog", "pg_statio_sys_sequences",
     "relid oid, schemaname name, relname name, blks_read int8, blks_hit int8",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12508, "pg_catalog", "pg_stat_xact_user_functions",
     "funcid oid, schemaname name, funcname name, calls int8, total_time float8, "
     "self_time float8",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12509, "pg_catalog", "pg_stat_slru",
     "name text, blks_zeroed int8, blks_hit int8, blks_read int8, blks_written int8, "
     "blks_exists int8, flushes int8, truncates int8, stats_reset timestamptz",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12510, "pg_catalog", "pg_stat_progress_basebackup",
     "pid int4, phase text, backup_total int8, backup_streamed int8, tablespaces_total int8, "
     "tablespaces_streamed int8",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12511, "pg_catalog", "pg_replication_origin_status",
     "local_id oid, external_id text, remote_lsn pg_lsn, local_lsn pg_lsn",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12512, "pg_catalog", "pg_file_settings",
     "sourcefile text, sourceline int4, seqno int4, name text, setting text, applied bool, "
     "error text",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12513, "information_schema", "column_options",
     "table_catalog name, table_schema name, table_name name, column_name name, "
     "option_name name, option_value text",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12514, "information_schema", "foreign_data_wrappers",
     "foreign_data_wrapper_catalog name, foreign_data_wrapper_name name, "
     "authorization_identifier name, library_name text, foreign_data_wrapper_language text",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12515, "information_schema", "foreign_data_wrapper_options",
     "foreign_data_wrapper_catalog name, foreign_data_wrapper_name name, option_name name, "
     "option_value text",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12516, "information_schema", "foreign_servers",
     "foreign_server_catalog name, foreign_server_name name, foreign_data_wrapper_catalog name, "
     "foreign_data_wrapper_name name, foreign_server_type text, foreign_server_version text, "
     "authorization_identifier name",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12517, "information_schema", "foreign_server_options",
     "foreign_server_catalog name, foreign_server_name name, option_name name, option_value text",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12518, "information_schema", "foreign_table_options",
     "foreign_table_catalog name, foreign_table_schema name, foreign_table_name name, "
     "option_name name, option_value text",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12519, "information_schema", "user_mappings",
     "authorization_identifier name, foreign_server_catalog name, foreign_server_name name",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12520, "information_schema", "user_mapping_options",
     "authorization_identifier name, foreign_server_catalog name, foreign_server_name name, "
     "option_name name, option_value text",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {12521, "information_schema", "transforms",
     "udt_catalog name, udt_schema name, udt_name name, specific_catalog name, "
     "specific_schema name, specific_name name, group_name name, transform_type text",
     kAlwaysEmpty, 0, {}, runtime::Level::k3},
    {3429, "pg_catalog", "pg_statistic_ext_data",
     "stxoid oid, stxdinherit bool, stxdndistinct text, stxddependencies text, stxdmcv text, "
     "stxdexpr text[]",
     kAlwaysEmpty, 0, {}, runtime::Level::k4},
    {12551, "pg_catalog", "pg_stats_ext_exprs",
     "schemaname name, tablename name, statistics_schemaname name, statistics_name name, "
     "statistics_owner name, expr text, inherited bool, null_frac float4, avg_width int4, "
     "n_distinct float4, most_common_vals text[], most_common_freqs float4[], "
     "histogram_bounds text[], correlation float4, most_common_elems text[], "
     "most_common_elem_freqs float4[], elem_count_histogram float4[]",
     kAlwaysEmpty, 0, {}, runtime::Level::k4},
};
// clang-format on

}  // namespace

SystemViews EmptyViews() { return kEmptyViews; }

}  // namespace sql
