#include "sql/engine/plan/bind/query_binder.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/plan/bind/operator_binder.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/plan/bind/select_binder.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/stack_depth.h"

namespace sql {
namespace {

using logical::RelationPtr;
using SetOperation = syntax::Select::SetOperation;

const char* NameOf(SetOperation operation) {
  switch (operation) {
    case SetOperation::kIntersect:
      return "INTERSECT";
    case SetOperation::kExcept:
      return "EXCEPT";
    case SetOperation::kUnion:
    case SetOperation::kNone:
      break;
  }
  return "UNION";
}

// Returns the inputs of a chain of equal operations, from left to right.
std::vector<const syntax::Select*> InputsOf(const syntax::Select& root) {
  // A UNION removes the duplicates that an earlier UNION ALL has kept.
  const bool absorbs = root.operation == SetOperation::kUnion && !root.all;
  const auto continues = [&](const syntax::Select& left) {
    return left.operation == root.operation && (left.all == root.all || absorbs) &&
           left.with.empty() && left.order_by.empty() && left.limit == nullptr &&
           left.offset == nullptr && left.locking == syntax::Select::Locking::kNone;
  };
  std::vector<const syntax::Select*> inputs = {root.right.get()};
  const syntax::Select* left = root.left.get();
  for (; continues(*left); left = left->left.get()) inputs.push_back(left->right.get());
  inputs.push_back(left);
  std::ranges::reverse(inputs);
  return inputs;
}

// Casts column `place` of all inputs to the type that they have in common.
absl::StatusOr<Type> UnifyColumn(Binding* binding, std::vector<Query>* inputs, size_t place,
                                 const char* of_what, int position) {
  std::vector<ExpressionPtr> values;
  for (const Query& input : *inputs) values.push_back(input.columns[place].value);
  ASSIGN_OR_RETURN(const Type type, binding->resolver().CommonType(values, of_what, position));
  for (size_t i = 0; i < values.size(); ++i) {
    ASSIGN_OR_RETURN(
        (*inputs)[i].columns[place].value,
        binding->resolver().Cast(std::move(values[i]), type, CastContext::kImplicit, position));
  }
  return type;
}

// Combines the inputs in one step. Only kUnionAll may have more than two.
absl::StatusOr<Query> CombineInputs(Binding* binding, logical::SetOperation::Kind kind,
                                    const syntax::Select& select, std::vector<Query> inputs) {
  logical::SetOperation operation{.kind = kind, .all = select.all, .inputs = {}, .columns = {}};
  Query query;
  for (size_t i = 0; i < inputs.front().columns.size(); ++i) {
    ASSIGN_OR_RETURN(const Type type, UnifyColumn(binding, &inputs, i, NameOf(select.operation),
                                                  select.right->position));
    const std::string_view column = inputs.front().columns[i].name;
    operation.columns.push_back(binding->Add(column, type));
    query.columns.push_back({.name = column, .value = binding->Ref(operation.columns.back())});
    if (select.operation != SetOperation::kUnion || !select.all)
      RETURN_IF_ERROR(CheckComparable(*query.columns.back().value, "equality"));
  }
  for (Query& input : inputs) {
    logical::SetOperation::Input one{.relation = std::move(input.relation), .values = {}};
    for (Query::Column& column : input.columns) one.values.push_back(std::move(column.value));
    operation.inputs.push_back(std::move(one));
  }
  query.relation = logical::Make(std::move(operation));
  return query;
}

std::vector<Query> TakeInputs(std::vector<Query>* inputs, size_t first, size_t end) {
  const auto moved = std::make_move_iterator(inputs->begin());
  return {moved + static_cast<ptrdiff_t>(first), moved + static_cast<ptrdiff_t>(end)};
}

// Combines a chain of INTERSECT or of EXCEPT. If no conversion depends on the grouping, it groups
// the inputs so that the plan stays shallow: intersections in halves, and a EXCEPT (b UNION ALL c).
absl::StatusOr<Query> CombineInPairs(Binding* binding, const syntax::Select& select,
                                     std::vector<Query> inputs) {
  using Kind = logical::SetOperation::Kind;
  const Kind kind = select.operation == SetOperation::kExcept ? Kind::kExcept : Kind::kIntersect;
  const auto type_of = [](const Query::Column& column) -> const Type& {
    return column.value->type;
  };
  const auto is_like_first = [&](const Query& input) {
    return std::ranges::equal(input.columns, inputs[0].columns, {}, type_of, type_of);
  };
  const size_t count = inputs.size();
  if (count > 3 && std::ranges::all_of(inputs, is_like_first)) {
    const size_t middle = kind == Kind::kExcept ? 1 : count / 2;
    std::vector<Query> left = TakeInputs(&inputs, 0, middle);
    std::vector<Query> right = TakeInputs(&inputs, middle, count);
    inputs.resize(2);
    ASSIGN_OR_RETURN(inputs[0], CombineInPairs(binding, select, std::move(left)));
    ASSIGN_OR_RETURN(inputs[1],
                     kind == Kind::kExcept
                         ? CombineInputs(binding, Kind::kUnionAll, select, std::move(right))
                         : CombineInPairs(binding, select, std::move(right)));
  }
  for (size_t i = 1; i < inputs.size(); ++i) {
    ASSIGN_OR_RETURN(inputs[i],
                     CombineInputs(binding, kind, select, TakeInputs(&inputs, i - 1, i + 1)));
  }
  return std::move(inputs.back());
}

absl::StatusOr<Query> BindSetOperation(Binding* binding, const syntax::Select& select,
                                       const Scope* outer, const CommonTables* with) {
  const char* const name = NameOf(select.operation);
  std::vector<Query> inputs;
  for (const syntax::Select* input : InputsOf(select)) {
    const bool may_recurse =
        select.operation == SetOperation::kUnion ||
        (!select.all && (select.operation == SetOperation::kIntersect || inputs.empty()));
    const CommonTables within{.outer = with, .no_recursion_within = name};
    ASSIGN_OR_RETURN(Query query, BindQuery(binding, *input, outer, may_recurse ? with : &within));
    if (!inputs.empty() && query.columns.size() != inputs.front().columns.size()) {
      return SqlError(sqlstate::kSyntaxError,
                      absl::StrCat("each ", name, " query must have the same number of columns"),
                      input->position);
    }
    inputs.push_back(std::move(query));
  }
  if (select.operation != SetOperation::kUnion)
    return CombineInPairs(binding, select, std::move(inputs));
  ASSIGN_OR_RETURN(Query query, CombineInputs(binding, logical::SetOperation::Kind::kUnionAll,
                                              select, std::move(inputs)));
  if (select.all) return query;
  logical::Distinct distinct{.input = std::move(query.relation), .keys = {}};
  for (const Query::Column& column : query.columns) distinct.keys.push_back(column.value);
  query.relation = logical::Make(std::move(distinct));
  return query;
}

absl::StatusOr<Query> BindValues(Binding* binding, const syntax::Select& select, const Scope* outer,
                                 const CommonTables* with) {
  const Scope scope(outer, with);
  Found found;
  ExpressionBinder binder(binding, &scope, {.name = "VALUES"}, &found);
  // Treat each row as a query, so that column types are resolved as in a UNION.
  std::vector<Query> rows;
  for (const syntax::Expressions& row : select.values) {
    std::vector<ExpressionPtr> bound;
    for (const syntax::ExpressionPtr& value : row)
      RETURN_IF_ERROR(binder.BindValuesItem(*value, &bound));
    if (!rows.empty() && bound.size() != rows.front().columns.size()) {
      return SqlError(sqlstate::kSyntaxError, "VALUES lists must all be the same length",
                      row.empty() ? select.position : row.front()->position);
    }
    Query query;
    for (ExpressionPtr& value : bound)
      query.columns.push_back({.name = {}, .value = std::move(value)});
    rows.push_back(std::move(query));
  }
  logical::Values values;
  Query query;
  for (size_t i = 0; i < rows.front().columns.size(); ++i) {
    ASSIGN_OR_RETURN(const Type type, UnifyColumn(binding, &rows, i, "VALUES", select.position));
    const std::string_view name = binding->Keep(absl::StrCat("column", i + 1));
    values.columns.push_back(binding->Add(name, type));
    query.columns.push_back({.name = name, .value = binding->Ref(values.columns.back())});
  }
  for (Query& row : rows) {
    std::vector<ExpressionPtr> one;
    for (Query::Column& column : row.columns) one.push_back(std::move(column.value));
    values.rows.push_back(std::move(one));
  }
  query.relation = JoinSubqueries(logical::Make(std::move(values)), std::move(found.subqueries));
  return query;
}

// Binds the ORDER BY of a set operation or VALUES, which may name only output columns.
absl::Status SortByColumns(Binding* binding, const syntax::Select& select, Query* query) {
  if (select.order_by.empty()) return absl::OkStatus();
  logical::Sort sort{.input = nullptr, .keys = {}};
  for (const syntax::OrderBy& order : select.order_by) {
    ASSIGN_OR_RETURN(const std::optional<size_t> column,
                     FindOutputColumn(query->columns, *order.expression, "ORDER BY"));
    if (!column.has_value()) {
      return SqlError(
          {.sqlstate = sqlstate::kFeatureNotSupported,
           .message = "invalid UNION/INTERSECT/EXCEPT ORDER BY clause",
           .detail = "Only result column names can be used, not expressions or functions.",
           .hint = "Add the expression/function to every SELECT, or move the UNION into a "
                   "FROM clause.",
           .position = order.expression->position});
    }
    const ExpressionPtr& key = query->columns[*column].value;
    RETURN_IF_ERROR(CheckOrderOperator(binding, order, key));
    sort.keys.push_back({.expression = InDefaultOrder(binding->catalog(), key),
                         .order = {.descending = order.descending,
                                   .nulls_first = order.nulls_first.value_or(order.descending)}});
  }
  sort.input = std::move(query->relation);
  query->relation = logical::Make(std::move(sort));
  return absl::OkStatus();
}

absl::StatusOr<Query> BindAfterWith(Binding* binding, const syntax::Select& select,
                                    const Scope* outer, const CommonTables* in_force) {
  if (select.operation == SetOperation::kNone && select.values.empty())
    return SelectBinder(binding, &select, outer, in_force).Bind();
  if (select.locking != syntax::Select::Locking::kNone) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    absl::StrCat("FOR UPDATE is not allowed with ",
                                 select.values.empty() ? "UNION/INTERSECT/EXCEPT" : "VALUES"),
                    select.position);
  }
  ASSIGN_OR_RETURN(Query query, select.values.empty()
                                    ? BindSetOperation(binding, select, outer, in_force)
                                    : BindValues(binding, select, outer, in_force));
  RETURN_IF_ERROR(SortByColumns(binding, select, &query));
  std::vector<ExpressionPtr> ties;
  if (select.with_ties) {
    for (const SortKey& key : logical::As<logical::Sort>(query.relation)->keys)
      ties.push_back(key.expression);
  }
  ASSIGN_OR_RETURN(query.relation, BindLimit(binding, select, Scope(outer, in_force),
                                             std::move(query.relation), std::move(ties)));
  return query;
}

}  // namespace

absl::StatusOr<Query> BindQuery(Binding* binding, const syntax::Select& select, const Scope* outer,
                                const CommonTables* with) {
  RETURN_IF_ERROR(CheckStackDepth());
  RETURN_IF_ERROR(binding->CountQuery());
  const UserCasts::Only casts(&binding->user_casts(), select.stored_uses.get());
  RETURN_IF_ERROR(CheckCommonTables(binding, select.with));
  DependentQueries dependent;
  const CommonTables own{.tables = &select.with,
                         .visible = select.with.size(),
                         .scope = outer,
                         .outer = with,
                         .dependent = &dependent};
  for (size_t i = 0; i < select.with.size(); ++i)
    RETURN_IF_ERROR(InferParametersOf(binding, own, i));
  const CommonTables* const in_force = select.with.empty() ? with : &own;
  ASSIGN_OR_RETURN(Query query, BindAfterWith(binding, select, outer, in_force));
  std::move(dependent).Enclose(&query);
  // A definition must be resolved throughout, also in the WITH queries that it does not use.
  for (size_t i = select.with.size(); binding->resolution() != nullptr && i-- > 0;) {
    if (binding->resolution()->NoteUse(select.with[i]))
      RETURN_IF_ERROR(BindCommonQuery(binding, own, i, /*repeated=*/false, -1).status());
  }
  return query;
}

absl::Status ResolveUnknown(Binding* binding, std::vector<Query::Column>* columns) {
  for (Query::Column& column : *columns) {
    if (column.value->type.id != TypeId::kUnknown) continue;
    const int position = column.value->position;
    ASSIGN_OR_RETURN(column.value, binding->resolver().Cast(std::move(column.value), kTextType,
                                                            CastContext::kImplicit, position));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<size_t>> FindOutputColumn(const std::vector<Query::Column>& columns,
                                                       const syntax::Expression& expression,
                                                       const char* clause) {
  const auto* const literal = std::get_if<syntax::Literal>(&expression.node);
  if (literal != nullptr) {
    if (literal->kind != syntax::Literal::Kind::kInteger) {
      return SqlError(sqlstate::kSyntaxError, absl::StrCat("non-integer constant in ", clause),
                      expression.position);
    }
    size_t place = 0;
    if (!absl::SimpleAtoi(literal->text, &place) || place < 1 || place > columns.size()) {
      return SqlError(sqlstate::kInvalidColumnReference,
                      absl::StrCat(clause, " position ", literal->text, " is not in select list"),
                      expression.position);
    }
    return place - 1;
  }
  const auto* const name = std::get_if<syntax::ColumnName>(&expression.node);
  if (name == nullptr || name->name.size() != 1) return std::nullopt;
  std::optional<size_t> found;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i].name != name->name[0]) continue;
    if (found.has_value() && !Alike(*columns[*found].value, *columns[i].value)) {
      return SqlError(sqlstate::kAmbiguousColumn,
                      absl::StrCat(clause, " \"", name->name[0], "\" is ambiguous"),
                      expression.position);
    }
    if (!found.has_value()) found = i;
  }
  return found;
}

absl::StatusOr<std::vector<Query::Column>> BindItems(Binding* binding, const Scope& scope,
                                                     const std::vector<syntax::SelectItem>& items,
                                                     Clause clause, Found* found) {
  ExpressionBinder binder(binding, &scope, clause, found);
  std::vector<Query::Column> columns;
  columns.reserve(items.size());
  for (const syntax::SelectItem& item : items) {
    RETURN_IF_ERROR(binder.BindItem(*item.expression, &columns));
    if (!item.alias.empty() && !columns.empty()) columns.back().name = item.alias;
  }
  return columns;
}

}  // namespace sql
