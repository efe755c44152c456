#include "sql/engine/plan/bind/row_function.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

absl::StatusOr<Datum> OnlyElement(const Array& rows, const std::string& function) {
  if (rows.elements.size() > 1) {
    return SqlError(sqlstate::kCardinalityViolation,
                    absl::StrCat("more than one row returned by ", function, "()"));
  }
  return rows.elements.empty() ? Datum() : rows.elements[0];
}

// The call may stand within the checks of its rows' domains.
const Call& SetCallOf(const ExpressionPtr& call) {
  const auto* const checked = As<LetExpression>(call);
  return *As<Call>(checked != nullptr ? checked->operand : call);
}

Type RowTypeOf(const ExpressionPtr& call) {
  if (const Function& function = *SetCallOf(call).function; function.routine != nullptr)
    return function.result;
  return SetCallOf(call).function->result.array ? call->type : ElementTypeOf(call->type);
}

}  // namespace

RowFunction RowFunctionOf(Binding* binding, const ExpressionPtr& call) {
  const auto& [function, arguments] = SetCallOf(call);
  const bool named = !function->column.empty();
  RowFunction rows{.function = function,
                   .arguments = arguments,
                   .columns = {{named ? function->column : function->name, RowTypeOf(call)}},
                   .named_columns = named};
  if (!std::holds_alternative<SetBody>(function->body)) {
    const Overloads unnest = binding->resolver().BuiltIn("unnest");
    rows.function = *std::ranges::find_if(unnest.functions, &Function::variadic);
    rows.arguments = {call};
  } else if (function->variadic) {
    rows.columns.clear();
    for (const ExpressionPtr& array : arguments)
      rows.columns.push_back({function->name, ElementTypeOf(array->type)});
  }
  return rows;
}

ExpressionPtr OnlyRowOf(const ExpressionPtr& call) {
  const Datum name(QualifiedName(*As<Call>(call)->function));
  return InternalCall<OnlyElement, true>("only_row", RowTypeOf(call),
                                         {call, MakeConstant(kTextType, name)});
}

absl::Status CheckPlainCall(const syntax::FunctionCall& node, int position) {
  if (!node.star && !node.distinct && node.order_by.empty() && node.filter == nullptr)
    return absl::OkStatus();
  const char* const what = node.star       ? "(*)"
                           : node.distinct ? "DISTINCT"
                           : node.filter   ? "FILTER"
                                           : "ORDER BY";
  return SqlError(
      sqlstate::kWrongObjectType,
      absl::StrCat(what, " specified, but ", node.name.back(), " is not an aggregate function"),
      position);
}

}  // namespace sql
