// The lists of the catalog's views, and the code that their functions share.
#ifndef SQL_ENGINE_VIEWS_CATALOG_ROWS_H_
#define SQL_ENGINE_VIEWS_CATALOG_ROWS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/views/view_rows.h"

namespace sql {

SystemViews RelationViews();    // pg_class and other views of tables.
SystemViews TypeViews();        // pg_type and related views.
SystemViews RoutineViews();     // pg_proc, pg_aggregate and pg_language.
SystemViews ServerViews();      // Schemas, databases, tablespaces.
SystemViews ConstraintViews();  // pg_constraint and its standard counterparts.
SystemViews TriggerViews();
SystemViews DependencyViews();  // pg_depend.
SystemViews StatisticsViews();  // pg_statio_user_tables and its relatives.
SystemViews InformationSchema();
SystemViews StandardUsageViews();
SystemViews PartitionViews();
SystemViews RoleViews();
SystemViews PrivilegeViews();
SystemViews CommentViews();
SystemViews SearchViews();
SystemViews PublicationViews();
SystemViews EmptyViews();
FunctionEntries UpdatableFunctions();
FunctionEntries PublicationFunctions();
FunctionEntries StandardFunctions();
FunctionEntries DescriptionFunctions();
FunctionEntries ToolFunctions();
FunctionEntries RefusedFunctions();

// PostgreSQL's OIDs of the access methods, as in pg_am.
inline constexpr int64_t kHeap = 2;
inline constexpr int64_t kDefaultTablespace = 1663;
inline constexpr int64_t kUtf8 = 6;  // As in pg_database.encoding.
// The schema isochron is listed as a built-in extension, so that pg_dump leaves it out.
inline constexpr uint32_t kIsochronExtension = 14'999;

// Visits the databases, with the names under which the session sees them.
void ForEachDatabase(const SessionFacts& session,
                     const std::function<void(const Object&, const std::string& name)>& visit);
// Visits the system views, then the relations of the session's database. This function and those
// below leave out what the query's lookup excludes.
void ForEachTable(const ViewRows& rows, const std::function<void(const Table&)>& visit);
// Skips indexes that clients do not see: the row id index of a table without a primary key.
void ForEachIndex(const ViewRows& rows,
                  const std::function<void(const Table&, const Index&)>& visit);

// Visits the rows of pg_attrdef.
void ForEachDefault(const SessionFacts& session, const ViewRows& rows,
                    const std::function<void(const Table&, const Column&, uint32_t oid)>& visit);
// Finds a row of pg_attrdef among all tables. Both pointers are null if there is none.
std::pair<const Table*, const Column*> FindDefault(const Catalog& catalog, uint32_t oid);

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
std::vector<ListedConstraint> ListConstraints(const ViewRows& rows);

Datum SchemaOidOf(const SessionFacts& session, const Object& object);
Datum OwnerOidOf(const SessionFacts& session, const Object& object);
Datum OwnerNameOf(const SessionFacts& session, const Object& object);
// The OID and the name under which the session sees a role. PUBLIC has the OID 0.
Datum RoleOidOf(const SessionFacts& session, ObjectId role);
const std::string& RoleNameOf(const SessionFacts& session, ObjectId role);
Datum AclItems(const SessionFacts& session, const Acl& acl);
// Returns the value of relacl and similar columns, which is null for the default privileges.
Datum PrivilegesOf(const SessionFacts& session, const Object& object);
Datum PrivilegesOf(const SessionFacts& session, const Securable& securable);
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
// Returns the OID of an operator class. An empty `name` means the default one.
int64_t OperatorClassOf(IndexMethod method, const std::string& name, const Type& type);
// Returns the value of pg_type.typstorage.
const char* StorageOf(const Type& type);

}  // namespace sql

#endif  // SQL_ENGINE_VIEWS_CATALOG_ROWS_H_
