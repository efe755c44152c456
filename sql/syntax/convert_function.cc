// Converts function calls with their clauses (FILTER, OVER, ORDER BY), and type names.
#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/syntax/convert.h"
#include "sql/types/error.h"

namespace sql::syntax {
namespace {

// PostgreSQL's FRAMEOPTION_... bits: those that only record how a frame was spelled, and those of
// the default frame.
constexpr int32_t kFrameWritten = 0x1 | 0x10;
constexpr int32_t kFrameDefault = 0x2 | 0x20 | 0x400;

// Looks up the name after OVER in the WINDOW clause.
absl::StatusOr<const PgQuery__WindowDef*> FindWindow(absl::string_view name, int position,
                                                     const Conversion& conversion) {
  for (const PgQuery__Node* node : conversion.windows) {
    if (node->window_def->name == name) return node->window_def;
  }
  return SqlError(sqlstate::kUndefinedObject, absl::StrCat("window \"", name, "\" does not exist"),
                  position);
}

absl::StatusOr<std::unique_ptr<WindowDefinition>> ToWindow(const PgQuery__WindowDef* written,
                                                           Conversion* conversion) {
  if (written == nullptr) return nullptr;
  const int position = conversion->At(written->location);
  const PgQuery__WindowDef* window = written;
  if (*written->name != '\0') {
    ASSIGN_OR_RETURN(window, FindWindow(written->name, position, *conversion));
  }
  if (*window->refname != '\0')
    return NotSupported("a window that refers to another window", position);
  if ((window->frame_options & ~kFrameWritten) != kFrameDefault) {
    return NotSupported("a window frame other than the default", position);
  }
  auto result = std::make_unique<WindowDefinition>();
  ASSIGN_OR_RETURN(
      result->partition_by,
      ToExpressions(List(window->n_partition_clause, window->partition_clause), conversion));
  ASSIGN_OR_RETURN(result->order_by,
                   ToOrderBy(List(window->n_order_clause, window->order_clause), conversion));
  return result;
}

}  // namespace

absl::StatusOr<ExpressionPtr> ToFunctionCall(const PgQuery__FuncCall& call,
                                             Conversion* conversion) {
  const int position = conversion->At(call.location);
  if (call.func_variadic) return NotSupported("VARIADIC", position);
  if (call.agg_within_group) return NotSupported("WITHIN GROUP", position);
  FunctionCall result{.name = ToStrings(List(call.n_funcname, call.funcname)),
                      .arguments = {},
                      .star = call.agg_star != 0,
                      .distinct = call.agg_distinct != 0};
  conversion->functions.insert(result.name.back());
  for (const PgQuery__Node* argument : List(call.n_args, call.args)) {
    if (argument->node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR) {
      result.argument_names.emplace_back(argument->named_arg_expr->name);
      argument = argument->named_arg_expr->arg;
    } else if (!result.argument_names.empty()) {
      return SqlError(sqlstate::kSyntaxError, "positional argument cannot follow named argument",
                      position);
    }
    ASSIGN_OR_RETURN(result.arguments.emplace_back(), ToExpression(argument, conversion));
  }
  ASSIGN_OR_RETURN(result.order_by, ToOrderBy(List(call.n_agg_order, call.agg_order), conversion));
  ASSIGN_OR_RETURN(result.filter, ToExpression(call.agg_filter, conversion));
  ASSIGN_OR_RETURN(result.over, ToWindow(call.over, conversion));
  return MakeExpression(std::move(result), position);
}

absl::StatusOr<TypeName> ToTypeName(const PgQuery__TypeName& type, Conversion* conversion) {
  TypeName result{.name = ToStrings(List(type.n_names, type.names)),
                  .array = type.n_array_bounds > 0,
                  .position = conversion->At(type.location)};
  if (type.setof) return NotSupported("SETOF", result.position);
  if (type.pct_type) return NotSupported("%TYPE", result.position);
  for (const PgQuery__Node* node : List(type.n_typmods, type.typmods)) {
    if (node->node_case != PG_QUERY__NODE__NODE_A_CONST ||
        node->a_const->val_case != PG_QUERY__A__CONST__VAL_IVAL) {
      return SqlError(sqlstate::kInvalidParameter,
                      "type modifiers must be simple constants or identifiers", result.position);
    }
    result.modifiers.push_back(node->a_const->ival->ival);
  }
  return result;
}

std::optional<bool> NullsFirst(PgQuery__SortByNulls nulls) {
  switch (nulls) {
    case PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_FIRST:
      return true;
    case PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_LAST:
      return false;
    default:
      return std::nullopt;
  }
}

absl::StatusOr<std::vector<OrderBy>> ToOrderBy(PgNodes nodes, Conversion* conversion) {
  std::vector<OrderBy> result;
  result.reserve(nodes.size());
  for (const PgQuery__Node* node : nodes) {
    const PgQuery__SortBy& written = *node->sort_by;
    OrderBy& order = result.emplace_back();
    ASSIGN_OR_RETURN(order.expression, ToExpression(written.node, conversion));
    if (written.sortby_dir == PG_QUERY__SORT_BY_DIR__SORTBY_USING) {
      return NotSupported("ORDER BY ... USING", order.expression->position);
    }
    order.descending = written.sortby_dir == PG_QUERY__SORT_BY_DIR__SORTBY_DESC;
    order.nulls_first = NullsFirst(written.sortby_nulls);
  }
  return result;
}

}  // namespace sql::syntax
