// The parts of ReadSystemCatalog() (system_catalog.h): one function for each view that has rows.
#ifndef SQL_VIEWS_CATALOG_ROWS_H_
#define SQL_VIEWS_CATALOG_ROWS_H_

#include <cstdint>
#include <functional>
#include <string_view>

#include "absl/types/span.h"
#include "sql/expression/evaluate.h"
#include "sql/views/view_rows.h"

namespace sql {

struct CatalogView {
  std::string_view schema;
  std::string_view name;
  void (*fill)(const SessionFacts& session, ViewRows* rows);
};

absl::Span<const CatalogView> RelationViews();  // pg_class and what belongs to tables.
absl::Span<const CatalogView> TypeViews();      // pg_type, pg_proc and their kin.
absl::Span<const CatalogView> ServerViews();    // Schemas, databases, tablespaces.
absl::Span<const CatalogView> InformationSchema();

// The system's views first.
void ForEachTable(const SessionFacts& session, const std::function<void(const Table&)>& visit);
// But for those that are no client's: of a table without primary key that by its row ids.
void ForEachIndex(const SessionFacts& session,
                  const std::function<void(const Table&, const Index&)>& visit);

bool IsPrimary(const Table& table, const Index& index);
bool IsView(const Table& table);  // And no table, as PostgreSQL has it.
// Whether clients see a default. An identity column has one only internally.
inline bool ShowsDefault(const Column& column) {
  return !column.default_text.empty() && column.identity == Column::Identity::kNone;
}
// pg_type.typstorage
const char* StorageOf(const Type& type);
// pg_type.typcollation
int64_t CollationOf(const Type& type);

}  // namespace sql

#endif  // SQL_VIEWS_CATALOG_ROWS_H_
