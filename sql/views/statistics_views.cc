// The statistics views of tables and indexes. Isochron counts no accesses by relation, so the
// counters are null. The session fills in n_live_tup, for which it has to ask the shards.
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
  };
  return kViews;
}

}  // namespace sql
