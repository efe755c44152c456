// Binds a parsed query and builds its logical tree.
#ifndef SQL_ENGINE_PLAN_BIND_QUERY_BINDER_H_
#define SQL_ENGINE_PLAN_BIND_QUERY_BINDER_H_

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/bind/scope.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/trees/logical.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql {

// A bound query. Its columns are expressions on the relation's rows, evaluated as late as possible.
struct Query {
  using Column = NamedValue;
  logical::RelationPtr relation;
  std::vector<Column> columns;
};

// `outer` and `with` supply the enclosing names and WITH queries, and may be null. Columns that are
// untyped literals or parameters remain untyped.
absl::StatusOr<Query> BindQuery(Binding* binding, const syntax::Select& select, const Scope* outer,
                                const CommonTables* with);

// Casts the untyped columns to text, the default type.
absl::Status ResolveUnknown(Binding* binding, std::vector<Query::Column>* columns);

// Returns the output column that a key of ORDER BY, GROUP BY or DISTINCT ON selects by position or
// name, or nullopt for any other expression. Fails with 42P10 (bad position) or 42702 (ambiguous
// name).
absl::StatusOr<std::optional<size_t>> FindOutputColumn(const std::vector<Query::Column>& columns,
                                                       const syntax::Expression& expression,
                                                       const char* clause);

// Binds a select list or a RETURNING list.
absl::StatusOr<std::vector<Query::Column>> BindItems(Binding* binding, const Scope& scope,
                                                     const std::vector<syntax::SelectItem>& items,
                                                     Clause clause, Found* found);

inline constexpr Clause kWhere{.name = "WHERE"};
inline constexpr Clause kPolicyClause{.name = "policy expressions", .condition_name = "POLICY"};
inline constexpr Clause kJoinConditions{.name = "JOIN conditions", .condition_name = "JOIN/ON"};
// Filters `relation` by a WHERE clause or an inner join's ON clause. Top-level [NOT] EXISTS and
// [NOT] IN conjuncts become joins where possible.
absl::StatusOr<logical::RelationPtr> BindWhere(Binding* binding, const Scope& scope,
                                               const syntax::Expression& where, Clause clause,
                                               logical::RelationPtr relation);

// Binds `table` as a recursive query. `before` holds the other WITH queries that it may use.
// Returns nullopt if the query does not refer to itself.
absl::StatusOr<std::optional<Query>> BindRecursion(Binding* binding,
                                                   const syntax::CommonTable& table,
                                                   const Scope* scope, const CommonTables& before);

// Returns an expression that runs the subquery when the evaluation reaches it.
ExpressionPtr ExpressionOfSubquery(Binding* binding, logical::Subquery subquery);
// Adds the subqueries' results to `relation` as join inputs, which may reorder the rows.
logical::RelationPtr JoinSubqueries(logical::RelationPtr relation,
                                    std::vector<logical::Subquery> subqueries);
// Adds the subqueries' results to `relation` as Apply steps, which preserve the row order.
logical::RelationPtr ApplySubqueries(logical::RelationPtr relation,
                                     std::vector<logical::Subquery> subqueries);

// Moves the correlated subqueries of the select list into the expressions of its columns. In a
// subquery of FROM, they then run only where the query around it uses their column.
void MoveSubqueriesIntoColumns(Binding* binding, Query* query);

// --- WITH queries and views (named_queries.cc) ---

// The materialized queries of one WITH clause that depend on an outer row, or on the iteration of a
// recursion. They run once for each run of the query that has the clause.
struct DependentQueries {
  struct Entry {
    const syntax::CommonTable* source = nullptr;
    size_t table = 0;
    Query query;
  };
  std::vector<Entry> entries;
  size_t uses = 0;

  // Makes them available to `query`.
  void Enclose(Query* query) &&;
};

// Plans the INSERT, UPDATE and DELETE queries in the WITH clause of a whole statement.
absl::Status BindChanges(Binding* binding, const std::vector<syntax::CommonTable>& with);
// Lets a WITH query give types to its parameters. See Binding::bound_ahead().
absl::Status InferParametersOf(Binding* binding, const CommonTables& with, size_t index);
// Fails on a duplicate name, and on a data-modifying query that BindChanges() has not seen.
absl::Status CheckCommonTables(Binding* binding, const std::vector<syntax::CommonTable>& with);
// Binds one use of the query at `index`. `repeated` says that this use may run many times.
absl::StatusOr<Query> BindCommonQuery(Binding* binding, const CommonTables& with, size_t index,
                                      bool repeated, int position);
// Returns the query that `bind` makes. If that is volatile and depends on no outer row, it runs
// once for the whole statement. `with` may be null.
absl::StatusOr<Query> BindToRunOnce(Binding* binding, const CommonTables* with,
                                    absl::FunctionRef<absl::StatusOr<Query>()> binder);
absl::StatusOr<Query> ExpandView(Binding* binding, const Table& view, int position);

// --- FROM (from_binder.cc) ---

struct From {
  logical::RelationPtr relation;
  Scope scope;
};
// Unless `locked` is null, a locking clause applies to the items of these names, or to all. With
// `for_grouping_sets`, no two columns of an item share an attribute.
absl::StatusOr<From> BindFrom(Binding* binding, const std::vector<syntax::FromItemPtr>& items,
                              const Scope* outer, const CommonTables* with,
                              const std::vector<std::string>* locked = nullptr,
                              bool for_grouping_sets = false);
// Looks a table up in the catalog. Fails with 42P01 if it does not exist.
absl::StatusOr<const Table*> FindTable(const Binding& binding, const syntax::TableName& written,
                                       int position);
bool NamesTransitionTable(const Catalog& catalog, const syntax::TableName& written);
// Adds a table to a scope, under its alias if any. Fails with 42P10 on too many column aliases.
absl::Status AddTableTo(Scope* scope, const syntax::TableName& name, const Table& table,
                        Attribute first, int position);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_QUERY_BINDER_H_
