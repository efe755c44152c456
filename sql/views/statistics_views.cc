// The statistics views. Isochron counts no accesses by relation or database, so those counters are
// null. Events that cannot occur here count 0. The session fills in n_live_tup and numbackends.
#include "sql/views/catalog_rows.h"

namespace sql {

namespace {

void AddStatisticsRow(const Table& table, ViewRows* rows) {
  rows->AddNulls();
  rows->Amend({{"relid", Number(OidOf(table))},
               {"schemaname", Text(table.schema)},
               {"relname", Text(table.name)}});
}

void FillTableStatistics(const SessionFacts& session, ViewRows* rows) {
  ForEachTable(session, [&](const Table& table) {
    if (table.kind == Table::Kind::kStored) AddStatisticsRow(table, rows);
  });
}

void FillIndexStatistics(const SessionFacts& session, ViewRows* rows) {
  ForEachIndex(session, [&](const Table& table, const Index& index) {
    AddStatisticsRow(table, rows);
    rows->Amend({{"indexrelid", Number(OidOf(table, index))}, {"indexrelname", Text(index.name)}});
  });
}

void FillDatabaseStatistics(const SessionFacts& session, ViewRows* rows) {
  ForEachDatabase(session, [&](const Object& database, const std::string& name) {
    rows->AddNulls();
    rows->Amend(
        {{"datid", Number(OidOf(database))}, {"datname", Text(name)}, {"conflicts", Number(0)}});
  });
}

// These are conflicts with the recovery of a standby server.
void FillDatabaseConflicts(const SessionFacts& session, ViewRows* rows) {
  ForEachDatabase(session, [&](const Object& database, const std::string& name) {
    rows->Add({{"datid", Number(OidOf(database))}, {"datname", Text(name)}});
  });
}

// There is neither a pool of buffers to write nor an archive of the log.
void FillIdleProcess(const SessionFacts&, ViewRows* rows) { rows->Add({}); }

}  // namespace

absl::Span<const CatalogView> StatisticsViews() {
  static constexpr CatalogView kViews[] = {
      {"pg_catalog", "pg_stat_all_tables", FillTableStatistics},
      {"pg_catalog", "pg_stat_user_tables", FillTableStatistics},
      {"pg_catalog", "pg_statio_all_tables", FillTableStatistics},
      {"pg_catalog", "pg_statio_user_tables", FillTableStatistics},
      {"pg_catalog", "pg_stat_all_indexes", FillIndexStatistics},
      {"pg_catalog", "pg_stat_user_indexes", FillIndexStatistics},
      {"pg_catalog", "pg_statio_all_indexes", FillIndexStatistics},
      {"pg_catalog", "pg_statio_user_indexes", FillIndexStatistics},
      {"pg_catalog", "pg_stat_database", FillDatabaseStatistics},
      {"pg_catalog", "pg_stat_database_conflicts", FillDatabaseConflicts},
      {"pg_catalog", "pg_stat_bgwriter", FillIdleProcess},
      {"pg_catalog", "pg_stat_archiver", FillIdleProcess},
  };
  return kViews;
}

}  // namespace sql
