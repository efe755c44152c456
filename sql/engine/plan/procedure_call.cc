#include "sql/engine/plan/procedure_call.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/plan/bind/access.h"
#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/bind/routine_binder.h"
#include "sql/engine/plan/bind/row_function.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

absl::Status NoSuchProcedure(Binding* binding, const Overloads& overloads, const CallShape& shape,
                             std::vector<ExpressionPtr> arguments) {
  const std::string call = CallText(overloads.name, shape);
  if (binding->resolver().MakeCall(overloads, std::move(arguments), -1).ok()) {
    return SqlError({.sqlstate = sqlstate::kWrongObjectType,
                     .message = call + " is not a procedure",
                     .hint = "To call a function, use SELECT.",
                     .position = shape.position});
  }
  return SqlError({.sqlstate = sqlstate::kUndefinedFunction,
                   .message = absl::StrCat("procedure ", call, " does not exist"),
                   .hint = "No procedure matches the given name and argument types. You might need "
                           "to add explicit type casts.",
                   .position = shape.position});
}

}  // namespace

absl::StatusOr<BoundProcedureCall> BindProcedureCall(const syntax::CallProcedure& statement,
                                                     const Catalog& catalog,
                                                     std::vector<Type> parameters) {
  const auto& node = std::get<syntax::FunctionCall>(statement.call->node);
  const int position = statement.call->position;
  RETURN_IF_ERROR(CheckPlainCall(node, position));
  Binding binding(catalog, std::move(parameters));
  binding.access().of_statement = true;
  RETURN_IF_ERROR(UseSchemaOf(&binding, node.name, position));
  const Scope nothing;
  Found found;
  ExpressionBinder binder(&binding, &nothing, {.name = "CALL arguments", .subqueries = false},
                          &found);
  std::vector<ExpressionPtr> arguments;
  for (const syntax::ExpressionPtr& argument : node.arguments) {
    ASSIGN_OR_RETURN(arguments.emplace_back(), binder.Bind(*argument));
  }
  ASSIGN_OR_RETURN(const Overloads overloads, FindCalled(&binding, node, position));
  CallShape shape = ShapeOfCall(&binding, node, arguments, position);
  shape.of_procedure = true;
  ASSIGN_OR_RETURN(const std::optional<RoutineMatch> match,
                   MatchCall(&binding, node, overloads, shape));
  if (!match) return NoSuchProcedure(&binding, overloads, shape, std::move(arguments));
  ASSIGN_OR_RETURN(const ExpressionPtr call,
                   CallOfRoutine(&binding, *match, std::move(arguments), position));

  BoundProcedureCall bound{As<Call>(call)->function,
                           As<Call>(call)->arguments,
                           std::move(binding.parameters().types),
                           {},
                           {}};
  for (const RecordField& field : FieldsOf(call->type))
    bound.columns.push_back({.name = field.name, .type = BaseTypeOf(field.type)});
  for (size_t i = 0; i < match->routine->parameters.size(); ++i) {
    if (!match->routine->parameters[i].is_output()) continue;
    const auto written = std::ranges::find(match->parameters, i);
    bound.output_arguments.push_back(written == match->parameters.end()
                                         ? -1
                                         : static_cast<int>(written - match->parameters.begin()));
  }
  return bound;
}

}  // namespace sql
