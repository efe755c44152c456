// The views of PostgreSQL's features that Isochron lacks, or keeps no record of. Clients query them
// by name, so they have PostgreSQL 15's columns.
#include "sql/views/catalog_rows.h"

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
};
// clang-format on

}  // namespace

SystemViews EmptyViews() { return kEmptyViews; }

}  // namespace sql
