#include "sql/views/system_catalog.h"

#include "sql/catalog/catalog.h"
#include "sql/catalog/oids.h"
#include "sql/views/catalog_rows.h"
#include "sql/views/view_rows.h"

namespace sql {

void ForEachTable(const SessionFacts& session, const std::function<void(const Table&)>& visit) {
  for (const auto& table : session.catalog().system_views()) visit(*table);
  for (const auto& table : session.catalog().tables()) visit(*table);
}

void ForEachIndex(const SessionFacts& session,
                  const std::function<void(const Table&, const Index&)>& visit) {
  for (const auto& table : session.catalog().tables()) {
    for (const Index& index : table->indexes) {
      const bool is_internal = table->columns[index.columns.front().column].hidden;
      if (!is_internal && !index.next) visit(*table, index);
    }
  }
}

bool IsPrimary(const Table& table, const Index& index) { return &index == &table.primary(); }

bool IsView(const Table& table) {
  constexpr uint32_t kFirstView = 12'000;
  return table.kind == Table::Kind::kSystemView && OidOf(table) >= kFirstView;
}

std::vector<Row> ReadSystemCatalog(const Table& view, const SessionFacts& session) {
  ViewRows rows(view);
  for (const auto& views : {RelationViews(), TypeViews(), ServerViews(), InformationSchema()}) {
    for (const CatalogView& known : views) {
      if (known.name == view.name && known.schema == view.schema) known.fill(session, &rows);
    }
  }
  return rows.Take();
}

}  // namespace sql
