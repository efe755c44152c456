// Converts function calls with their clauses (FILTER, OVER, ORDER BY), and type names.
#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

// PostgreSQL's FRAMEOPTION_... bits. Each bit for a frame's end follows the one for its start.
constexpr int32_t kFrameWritten = 0x1;
constexpr int32_t kFrameRows = 0x4;
constexpr int32_t kFrameGroups = 0x8;
constexpr int32_t kFrameBetween = 0x10;
constexpr int32_t kFrameStartCurrentRow = 0x200;
constexpr int32_t kFrameStartPreceding = 0x800;
constexpr int32_t kFrameStartFollowing = 0x2000;
constexpr int32_t kFrameExcludeCurrentRow = 0x8000;
constexpr int32_t kFrameExcludeGroup = 0x10000;
constexpr int32_t kFrameExcludeTies = 0x20000;

WindowFrame ToFrame(int32_t options) {
  const auto bound = [](int32_t bits) {
    if ((bits & kFrameStartCurrentRow) != 0) return WindowFrame::Bound::kCurrentRow;
    if ((bits & kFrameStartPreceding) != 0) return WindowFrame::Bound::kPreceding;
    if ((bits & kFrameStartFollowing) != 0) return WindowFrame::Bound::kFollowing;
    return WindowFrame::Bound::kUnbounded;
  };
  WindowFrame frame{.start = bound(options), .end = bound(options >> 1)};
  if ((options & kFrameRows) != 0) frame.unit = WindowFrame::Unit::kRows;
  if ((options & kFrameGroups) != 0) frame.unit = WindowFrame::Unit::kGroups;
  if ((options & kFrameExcludeCurrentRow) != 0)
    frame.exclusion = WindowFrame::Exclusion::kCurrentRow;
  if ((options & kFrameExcludeGroup) != 0) frame.exclusion = WindowFrame::Exclusion::kGroup;
  if ((options & kFrameExcludeTies) != 0) frame.exclusion = WindowFrame::Exclusion::kTies;
  return frame;
}

// Looks up a name in the WINDOW clause. A window `user` of that clause sees only those before it.
absl::StatusOr<const PgQuery__WindowDef*> FindWindow(absl::string_view name,
                                                     const PgQuery__WindowDef* user, int position,
                                                     const Conversion& conversion) {
  for (const PgQuery__Node* node : conversion.windows) {
    if (node->window_def == user) break;
    if (node->window_def->name == name) return node->window_def;
  }
  return SqlError(sqlstate::kUndefinedObject, absl::StrCat("window \"", name, "\" does not exist"),
                  position);
}

// Returns `window` with the PARTITION BY and ORDER BY of the windows that it builds on.
absl::StatusOr<PgQuery__WindowDef> Inherit(const PgQuery__WindowDef* window, int position,
                                           const Conversion& conversion) {
  PgQuery__WindowDef whole = *window;
  while (*window->refname != '\0') {
    ASSIGN_OR_RETURN(window, FindWindow(window->refname, window, position, conversion));
    const char* const clause = whole.n_partition_clause > 0 ? "PARTITION BY"
                               : whole.n_order_clause > 0 && window->n_order_clause > 0 ? "ORDER BY"
                               : (window->frame_options & kFrameWritten) != 0           ? "frame"
                                                                                        : nullptr;
    if (clause != nullptr) {
      return SqlError(
          "42P20",
          absl::StrCat("cannot override ", clause, " clause of window \"", window->name, "\""),
          position);
    }
    whole.n_partition_clause = window->n_partition_clause;
    whole.partition_clause = window->partition_clause;
    if (whole.n_order_clause > 0) continue;
    whole.n_order_clause = window->n_order_clause;
    whole.order_clause = window->order_clause;
  }
  return whole;
}

absl::StatusOr<std::unique_ptr<WindowDefinition>> ToWindow(const PgQuery__WindowDef* written,
                                                           Conversion* conversion) {
  if (written == nullptr) return nullptr;
  const int position = conversion->At(written->location);
  const PgQuery__WindowDef* window = written;
  if (*written->name != '\0') {
    ASSIGN_OR_RETURN(window, FindWindow(written->name, nullptr, position, *conversion));
  }
  ASSIGN_OR_RETURN(const PgQuery__WindowDef whole, Inherit(window, position, *conversion));
  auto result = std::make_unique<WindowDefinition>();
  result->frame = ToFrame(whole.frame_options);
  result->spelling = {.name = window->name,
                      .base = window->refname,
                      .own_order = window->n_order_clause > 0,
                      .frame = (window->frame_options & kFrameWritten) != 0,
                      .between = (window->frame_options & kFrameBetween) != 0};
  // A named window that uses itself would otherwise be expanded without end.
  const PgNodes windows = std::exchange(conversion->windows, {});
  const absl::Cleanup restore = [&] { conversion->windows = windows; };
  ASSIGN_OR_RETURN(result->start_offset, ToExpression(whole.start_offset, conversion));
  ASSIGN_OR_RETURN(result->end_offset, ToExpression(whole.end_offset, conversion));
  ASSIGN_OR_RETURN(
      result->partition_by,
      ToExpressions(List(whole.n_partition_clause, whole.partition_clause), conversion));
  ASSIGN_OR_RETURN(result->order_by,
                   ToOrderBy(List(whole.n_order_clause, whole.order_clause), conversion));
  return result;
}

}  // namespace

absl::StatusOr<ExpressionPtr> ToFunctionCall(const PgQuery__FuncCall& call,
                                             Conversion* conversion) {
  const int position = conversion->At(call.location);
  FunctionCall result{.name = ToStrings(List(call.n_funcname, call.funcname)),
                      .arguments = {},
                      .star = call.agg_star != 0,
                      .distinct = call.agg_distinct != 0,
                      .sql_syntax = call.funcformat == PG_QUERY__COERCION_FORM__COERCE_SQL_SYNTAX,
                      .variadic = call.func_variadic != 0,
                      .within_group = call.agg_within_group != 0};
  for (const PgQuery__Node* argument : List(call.n_args, call.args)) {
    if (argument->node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR) {
      const char* const name = argument->named_arg_expr->name;
      if (std::ranges::count(result.argument_names, name) > 0) {
        return SqlError(sqlstate::kSyntaxError,
                        absl::StrCat("argument name \"", name, "\" used more than once"),
                        conversion->At(argument->named_arg_expr->location));
      }
      result.argument_names.emplace_back(name);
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
    order.descending = written.sortby_dir == PG_QUERY__SORT_BY_DIR__SORTBY_DESC;
    if (written.sortby_dir == PG_QUERY__SORT_BY_DIR__SORTBY_USING) {
      Name name = ToStrings(List(written.n_use_op, written.use_op));
      order.by_operator = name.size() == 1;
      if (name.front() == "pg_catalog") name.erase(name.begin());
      order.descending = name == Name{">"};
      if (!order.descending && name != Name{"<"})
        return NotSupported("ORDER BY with this operator", order.expression->position);
    }
    order.nulls_first = NullsFirst(written.sortby_nulls);
  }
  return result;
}

}  // namespace sql::syntax
