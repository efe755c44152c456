// The parts of ReadSystemCatalog() (system_catalog.h): one function for each view that has rows.
#ifndef SQL_VIEWS_CATALOG_ROWS_H_
#define SQL_VIEWS_CATALOG_ROWS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/types/span.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/roles_and_comments.h"
#include "sql/expression/evaluate.h"
#include "sql/views/view_rows.h"

namespace sql {

struct CatalogView {
  std::string_view schema;
  std::string_view name;
  void (*fill)(const SessionFacts& session, ViewRows* rows);
};

absl::Span<const CatalogView> RelationViews();    // pg_class and other views of tables.
absl::Span<const CatalogView> TypeViews();        // pg_type, pg_proc and related views.
absl::Span<const CatalogView> ServerViews();      // Schemas, databases, tablespaces.
absl::Span<const CatalogView> ConstraintViews();  // pg_constraint and its standard counterparts.
absl::Span<const CatalogView> DependencyViews();  // pg_depend.
absl::Span<const CatalogView> StatisticsViews();  // pg_stat_user_tables and its relatives.
absl::Span<const CatalogView> InformationSchema();

// PostgreSQL's OIDs of the access methods, as in pg_am.
inline constexpr int64_t kHeap = 2, kBtree = 403, kGin = 2742;
// The schema isochron is listed as a built-in extension, so that pg_dump leaves it out.
inline constexpr uint32_t kIsochronExtension = 14'999;

// Visits the databases, with the names under which the session sees them.
void ForEachDatabase(const SessionFacts& session,
                     const std::function<void(const Object&, const std::string& name)>& visit);
// Visits the system views, then the relations of the session's database.
void ForEachTable(const SessionFacts& session, const std::function<void(const Table&)>& visit);
// Skips indexes that clients do not see: the row id index of a table without a primary key.
void ForEachIndex(const SessionFacts& session,
                  const std::function<void(const Table&, const Index&)>& visit);

// Visits the rows of pg_attrdef. Their OIDs are valid within one version of the catalog.
void ForEachDefault(const SessionFacts& session,
                    const std::function<void(const Table&, const Column&, uint32_t oid)>& visit);

// A constraint of a table or a domain.
struct ListedConstraint {
  CatalogObject object;
  uint32_t oid = 0;
  std::string name;
  char type = 'c';  // As in pg_constraint.contype.
  Deferral deferral = Deferral::kNotDeferrable;
  bool validated = true;
  std::vector<size_t> columns = {};  // Positions in the table.
};
std::vector<ListedConstraint> ListConstraints(const SessionFacts& session);

// Returns the system catalog that lists the object.
ObjectClass ListingOf(const Object& object);
Datum SchemaOidOf(const SessionFacts& session, const Object& object);
Datum OwnerOidOf(const SessionFacts& session, const Object& object);
Datum OwnerNameOf(const SessionFacts& session, const Object& object);
// Returns the values of pg_attribute.attnum for positions in a table; 0 for an index expression.
Datum AttributeNumbers(const Table& table, const std::vector<size_t>& columns);

bool IsPrimary(const Table& table, const Index& index);
bool IsView(const Table& table);  // Whether PostgreSQL lists it as a view rather than a table.
// Whether clients see a default. An identity column has one only internally.
inline bool ShowsDefault(const Column& column) {
  if (column.hidden) return false;
  return (column.generated() || !column.default_value.empty()) &&
         column.identity == Column::Identity::kNone;
}
// Returns the value of pg_type.typname.
std::string InternalNameOf(const Type& type);
// Returns pg_opclass.oid for an index column. An empty `name` means the type's default class.
int64_t OperatorClassOf(const Type& type, const std::string& name);
int64_t InvertedClassOf(const Type& type, const std::string& name);
// Returns the value of pg_type.typstorage.
const char* StorageOf(const Type& type);
// Returns the value of pg_type.typcollation.
int64_t CollationOf(const Type& type);

}  // namespace sql

#endif  // SQL_VIEWS_CATALOG_ROWS_H_
