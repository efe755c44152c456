// Binds the SQL text in definitions: the queries of views, and the expressions of tables.
#ifndef SQL_PLAN_DEFINITION_BINDER_H_
#define SQL_PLAN_DEFINITION_BINDER_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/catalog/catalog.h"
#include "sql/expression/function.h"
#include "sql/plan/plan.h"

namespace sql {

// What the names in a query refer to. Positions are byte offsets in its text.
struct NameUses {
  struct Relation {
    int position = -1;
    TableId table;
  };
  struct Column {
    int position = -1;       // -1 for a column of USING, of NATURAL, or of a whole row.
    std::string range = {};  // The name of its FROM item. Empty if USING has merged the column.
    std::string name = {};
    std::optional<TableId> table = {};  // Set if the FROM item is a relation of the catalog.
    ColumnId column = {};
  };
  struct Star {
    int position = -1;
    std::vector<Column> columns = {};
  };

  // Each list is sorted by position, and has each position other than -1 once.
  std::vector<Relation> relations;
  std::vector<Column> columns;
  std::vector<Star> stars;
};

struct QueryDescription {
  std::vector<OutputColumn> columns;
  NameUses uses;
  // Why a view with this query takes no writes, as a sentence. Empty if it does.
  std::string not_updatable;
  bool changes_rows = false;  // Its WITH clause has an INSERT, UPDATE or DELETE.
};

// Both functions take `dates` for a text as the user wrote it, and null for a stored text.
absl::StatusOr<QueryDescription> DescribeQuery(const Catalog& catalog, const std::string& text,
                                               std::vector<Type> parameters = {},
                                               LiteralDates* dates = nullptr);

// Binds a default, a CHECK, a generated column or an index predicate, and casts it to `type` unless
// that is kUnknownType. Column references become positions in `table`, which is null for a default.
absl::StatusOr<ExpressionPtr> BindTableExpression(const Catalog& catalog, const std::string& text,
                                                  const Table* table, const Type& type,
                                                  LiteralDates* dates = nullptr);

}  // namespace sql

#endif  // SQL_PLAN_DEFINITION_BINDER_H_
