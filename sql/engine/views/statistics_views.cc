// The statistics views of what Isochron does not have. The counters of blocks are null, and events
// that cannot occur here count 0. The views that do count are in sql/engine/system.
#include "sql/engine/views/catalog_rows.h"

namespace sql {

namespace {

void AddStatisticsRow(const Table& table, ViewRows* rows) {
  rows->AddNulls();
  rows->Amend({{"relid", Number(OidOf(table))},
               {"schemaname", Text(table.schema)},
               {"relname", Text(table.name)}});
}

void FillTableStatistics(const SessionFacts&, ViewRows* rows) {
  ForEachTable(*rows, [&](const Table& table) {
    if (table.kind == Table::Kind::kStored) AddStatisticsRow(table, rows);
  });
}

void FillIndexStatistics(const SessionFacts&, ViewRows* rows) {
  ForEachIndex(*rows, [&](const Table& table, const Index& index) {
    AddStatisticsRow(table, rows);
    rows->Amend({{"indexrelid", Number(OidOf(table, index))}, {"indexrelname", Text(index.name)}});
  });
}

void FillSequenceStatistics(const SessionFacts&, ViewRows* rows) {
  ForEachTable(*rows, [&](const Table& table) {
    if (table.sequence) AddStatisticsRow(table, rows);
  });
}

// Each shard has a log of its own, and the metrics count its writes.
void FillLogStatistics(const SessionFacts&, ViewRows* rows) { rows->AddNulls(); }

// These are conflicts with the recovery of a standby server.
void FillDatabaseConflicts(const SessionFacts& session, ViewRows* rows) {
  ForEachDatabase(session, [&](const Object& database, const std::string& name) {
    rows->Add({{"datid", Number(OidOf(database))}, {"datname", Text(name)}});
  });
}

// There is no archive of the log.
void FillIdleProcess(const SessionFacts&, ViewRows* rows) { rows->Add({}); }

constexpr absl::string_view kIndexReadColumns =
    "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, "
    "idx_blks_read int8, idx_blks_hit int8";

// clang-format off
constexpr SystemView kStatisticsViews[] = {
    {12050, "pg_catalog", "pg_statio_all_tables",
     "relid oid, schemaname name, relname name, heap_blks_read int8, heap_blks_hit int8, "
     "idx_blks_read int8, idx_blks_hit int8, toast_blks_read int8, toast_blks_hit int8, "
     "tidx_blks_read int8, tidx_blks_hit int8",
     FillTableStatistics, 0, {{"relid", ObjectWithOid}, {"relname", ObjectsNamed}}},
    {12051, "pg_catalog", "pg_statio_user_tables",
     "relid oid, schemaname name, relname name, heap_blks_read int8, heap_blks_hit int8, "
     "idx_blks_read int8, idx_blks_hit int8, toast_blks_read int8, toast_blks_hit int8, "
     "tidx_blks_read int8, tidx_blks_hit int8",
     FillTableStatistics, 0, {{"relid", ObjectWithOid}, {"relname", ObjectsNamed}}},
    {12052, "pg_catalog", "pg_statio_all_indexes",
     kIndexReadColumns,
     FillIndexStatistics, 0, {{"relid", ObjectWithOid}, {"relname", ObjectsNamed}}},
    {12053, "pg_catalog", "pg_statio_user_indexes",
     kIndexReadColumns,
     FillIndexStatistics, 0, {{"relid", ObjectWithOid}, {"relname", ObjectsNamed}}},
    {12202, "pg_catalog", "pg_stat_database_conflicts",
     "datid oid, datname name, confl_tablespace int8, confl_lock int8, confl_snapshot int8, "
     "confl_bufferpin int8, confl_deadlock int8",
     FillDatabaseConflicts, 0, {}, runtime::Level::k2},
    {12204, "pg_catalog", "pg_stat_archiver",
     "archived_count int8, last_archived_wal text, last_archived_time timestamptz, "
     "failed_count int8, last_failed_wal text, last_failed_time timestamptz, "
     "stats_reset timestamptz",
     FillIdleProcess, 0, {}, runtime::Level::k2},
    {12522, "pg_catalog", "pg_statio_all_sequences",
     "relid oid, schemaname name, relname name, blks_read int8, blks_hit int8",
     FillSequenceStatistics, 0, {}, runtime::Level::k3},
    {12523, "pg_catalog", "pg_statio_user_sequences",
     "relid oid, schemaname name, relname name, blks_read int8, blks_hit int8",
     FillSequenceStatistics, 0, {}, runtime::Level::k3},
    {12524, "pg_catalog", "pg_stat_wal",
     "wal_records int8, wal_fpi int8, wal_bytes numeric, wal_buffers_full int8, wal_write int8, "
     "wal_sync int8, wal_write_time float8, wal_sync_time float8, stats_reset timestamptz",
     FillLogStatistics, 0, {}, runtime::Level::k3},
};
// clang-format on

}  // namespace

SystemViews StatisticsViews() { return kStatisticsViews; }

}  // namespace sql
