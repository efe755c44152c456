// Binds WITH RECURSIVE t AS (first UNION [ALL] next). In `next`, t is the last iteration's output.
#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/plan/bind/query_binder.h"
#include "sql/engine/plan/bind/search_and_cycle.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

constexpr char kInvalidRecursion[] = "42P19";

absl::Status CheckClauses(const syntax::Select& select) {
  const char* const clause = !select.order_by.empty()                           ? "ORDER BY"
                             : select.limit != nullptr                          ? "LIMIT"
                             : select.offset != nullptr                         ? "OFFSET"
                             : select.locking != syntax::Select::Locking::kNone ? "FOR UPDATE/SHARE"
                                                                                : nullptr;
  if (clause == nullptr) return absl::OkStatus();
  return SqlError(sqlstate::kFeatureNotSupported,
                  absl::StrCat(clause, " in a recursive query is not implemented"),
                  select.position);
}

// Casts the columns of `next` to the column types of `first`.
absl::Status Unify(Binding* binding, const syntax::CommonTable& table, const Query& first,
                   Query* next) {
  const int position = table.select->right->position;
  if (first.columns.size() != next->columns.size()) {
    return SqlError(sqlstate::kSyntaxError, "each UNION query must have the same number of columns",
                    position);
  }
  Resolver& resolver = binding->resolver();
  for (size_t i = 0; i < first.columns.size(); ++i) {
    const Type& type = first.columns[i].value->type;
    ExpressionPtr& value = next->columns[i].value;
    ASSIGN_OR_RETURN(const Type both,
                     resolver.CommonType({first.columns[i].value, value}, "UNION", position));
    // The modifier of an inet is only a mark (sql/engine/types/client_address.h).
    const bool is_address =
        type.id == TypeId::kInet && PlainTypeOf(type) == both && !type.definition;
    if (!is_address && type != WithCollation(both, type.collation)) {
      return SqlError(
          {.sqlstate = sqlstate::kDatatypeMismatch,
           .message = absl::StrCat("recursive query \"", table.name, "\" column ", i + 1,
                                   " has type ", TypeName(type), " in non-recursive term but type ",
                                   TypeName(both), " overall"),
           .hint = "Cast the output of the non-recursive term to the correct type.",
           .position = first.columns[i].value->position});
    }
    ASSIGN_OR_RETURN(value,
                     resolver.Cast(std::move(value), type, CastContext::kImplicit, position));
  }
  return absl::OkStatus();
}

// Gives each pg_lsn and xid8 of `first` its former type, if `next` has a text or a bigint in that
// column. Returns whether it has changed a column.
absl::StatusOr<bool> UseFormerTypesOfFirst(Resolver* resolver, const Query& next, Query* first) {
  bool changed = false;
  for (size_t i = 0; i < std::min(first->columns.size(), next.columns.size()); ++i) {
    ExpressionPtr& value = first->columns[i].value;
    const std::optional<Type> former = FormerTypeOf(value->type);
    if (!former) continue;
    const absl::StatusOr<Type> both = resolver->CommonType({value, next.columns[i].value}, "", -1);
    if (!both.ok() || !SameKind(*both, *former)) continue;
    ASSIGN_OR_RETURN(value, resolver->Cast(value, *former, CastContext::kImplicit, -1));
    changed = true;
  }
  return changed;
}

logical::SetOperation::Input InputOf(Query query) {
  logical::SetOperation::Input input{.relation = std::move(query.relation), .values = {}};
  for (Query::Column& column : query.columns) input.values.push_back(std::move(column.value));
  return input;
}

}  // namespace

absl::StatusOr<std::optional<Query>> BindRecursion(Binding* binding,
                                                   const syntax::CommonTable& table,
                                                   const Scope* scope, const CommonTables& before) {
  const syntax::Select& select = *table.select;
  if (!table.refers_to_itself || select.operation != syntax::Select::SetOperation::kUnion)
    return std::nullopt;
  RETURN_IF_ERROR(CheckCommonTables(binding, select.with));
  WorkingTable working{.name = table.name};
  CommonTables around = before;
  DependentQueries dependent;
  const CommonTables own{.tables = &select.with,
                         .visible = select.with.size(),
                         .scope = scope,
                         .outer = &around,
                         .dependent = &dependent};
  ASSIGN_OR_RETURN(Query first, BindQuery(binding, *select.left, scope, &own));
  RETURN_IF_ERROR(ResolveUnknown(binding, &first.columns));
  // The recursive term runs its dependent queries anew in each iteration.
  std::exchange(dependent, {}).Enclose(&first);
  working.number = binding->AddWorkingTable();
  around.working = &working;
  Query start;  // The first term with the columns of SEARCH and CYCLE.
  Query next;
  for (bool retyped = true; retyped;) {
    working.uses = 0;
    working.columns.clear();
    for (size_t i = 0; i < first.columns.size(); ++i) {
      const Query::Column& column = first.columns[i];
      const std::string_view name =
          i < table.column_aliases.size() ? std::string_view(table.column_aliases[i]) : column.name;
      working.columns.push_back({.name = name, .type = column.value->type});
    }
    ASSIGN_OR_RETURN(start, StartSearchAndCycle(binding, table, first, &working));
    ASSIGN_OR_RETURN(next, BindQuery(binding, *select.right, scope, &own));
    std::exchange(dependent, {}).Enclose(&next);
    ASSIGN_OR_RETURN(retyped, UseFormerTypesOfFirst(&binding->resolver(), next, &first));
  }
  if (working.uses == 0 && (table.search != nullptr || table.cycle != nullptr))
    return NotSupported("SEARCH or CYCLE with an unused recursive reference", table.position);
  if (working.uses == 0) return std::nullopt;  // The query does not refer to itself.
  if (working.uses > 1) {
    return SqlError(kInvalidRecursion,
                    absl::StrCat("recursive reference to query \"", table.name,
                                 "\" must not appear more than once"),
                    table.position);
  }
  RETURN_IF_ERROR(CheckClauses(select));
  RETURN_IF_ERROR(Unify(binding, table, first, &next));
  ASSIGN_OR_RETURN(next, ContinueSearchAndCycle(binding, table, std::move(next), working));

  logical::Recursion recursion{.distinct = !select.all, .table = working.number, .columns = {}};
  Query query;
  for (const Query::Column& column : start.columns) {
    recursion.columns.push_back(binding->Add(column.name, column.value->type));
    query.columns.push_back({.name = column.name, .value = binding->Ref(recursion.columns.back())});
  }
  recursion.first = InputOf(std::move(start));
  recursion.next = InputOf(std::move(next));
  query.relation = logical::Make(std::move(recursion));
  return query;
}

}  // namespace sql
