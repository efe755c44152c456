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

absl::Span<const CatalogView> RelationViews();  // pg_class and other views of tables.
absl::Span<const CatalogView> TypeViews();      // pg_type, pg_proc and related views.
absl::Span<const CatalogView> ServerViews();    // Schemas, databases, tablespaces.
absl::Span<const CatalogView> InformationSchema();

// Visits the system views, then the stored tables.
void ForEachTable(const SessionFacts& session, const std::function<void(const Table&)>& visit);
// Skips indexes that clients do not see: the row id index of a table without a primary key.
void ForEachIndex(const SessionFacts& session,
                  const std::function<void(const Table&, const Index&)>& visit);

bool IsPrimary(const Table& table, const Index& index);
bool IsView(const Table& table);  // Whether PostgreSQL lists it as a view rather than a table.
// Whether clients see a default. An identity column has one only internally.
inline bool ShowsDefault(const Column& column) {
  return !column.default_text.empty() && column.identity == Column::Identity::kNone;
}
// Returns the value of pg_type.typstorage.
const char* StorageOf(const Type& type);
// Returns the value of pg_type.typcollation.
int64_t CollationOf(const Type& type);

}  // namespace sql

#endif  // SQL_VIEWS_CATALOG_ROWS_H_
