// A field and a call with one argument may stand for each other: `t.label` and `label(t)`. If both
// exist, each notation means its own (PostgreSQL's manual, section 8.16.5).
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/expression/resolver/routine_choice.h"
#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/plan/bind/routine_binder.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

bool IsOneRecord(const Type& type) { return type.id == TypeId::kRecord && !type.array; }

// GREATEST and LEAST are syntax in PostgreSQL, so no field can name them.
bool TakesOneRecord(const Function* function) {
  return function->arguments.size() == 1 && !function->Has(kCommonType) &&
         (IsOneRecord(function->arguments[0]) || function->arguments[0] == kUnknownType);
}

// Returns those overloads that a call with this argument may mean, or nullopt if there are none. A
// type's name is not a function for a record, so `t.name` does not convert the row to a string.
std::optional<Overloads> OverloadsFor(Binding* binding, const Overloads& overloads,
                                      const ExpressionPtr& argument) {
  const absl::StatusOr<std::optional<RoutineMatch>> match =
      ChooseRoutine(binding->catalog(), overloads, {.types = {argument->type}});
  if (!match.ok()) return std::nullopt;
  if (match->has_value()) return Overloads{overloads.name, {}, {(*match)->routine}};
  Overloads built_in{overloads.name, overloads.functions};
  const bool fits = IsOneRecord(argument->type)
                        ? std::ranges::any_of(built_in.functions, TakesOneRecord)
                        : binding->resolver().MakeCall(built_in, {argument}, -1).ok();
  return fits ? std::optional(std::move(built_in)) : std::nullopt;
}

}  // namespace

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindAsCall(const syntax::ColumnName& node,
                                                           syntax::Expression::Node row,
                                                           int position) {
  auto call = std::make_shared<syntax::FunctionCall>();
  call->name = {node.name.back()};
  call->arguments.push_back(std::make_unique<syntax::Expression>(std::move(row), position));
  ASSIGN_OR_RETURN(const Overloads overloads, FindCalled(&binding_, *call, position));
  if (overloads.functions.empty() && overloads.routines.empty()) return nullptr;
  ASSIGN_OR_RETURN(const ExpressionPtr argument, Bind(*call->arguments[0]));
  if (!OverloadsFor(&binding_, overloads, argument)) return nullptr;
  if (Resolution* const resolution = binding_.resolution())
    call = resolution->NoteCall(&node, std::move(call));
  return BindNode(*call, position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindAsCall(const syntax::Field& node,
                                                           const ExpressionPtr& row, int position) {
  auto call = std::make_shared<syntax::FunctionCall>();
  call->name = {node.name};
  ASSIGN_OR_RETURN(const Overloads all, FindCalled(&binding_, *call, position));
  const std::optional<Overloads> overloads = OverloadsFor(&binding_, all, row);
  if (!overloads) return nullptr;
  if (overloads->are_aggregates() || overloads->are_windows() || overloads->return_sets()) {
    return NotSupported("the notation (value).function for an aggregate or a set", position);
  }
  if (Resolution* const resolution = binding_.resolution())
    call = resolution->NoteCall(&node, std::move(call));
  return CallWith(*call, *overloads, {row}, position, /*inlines=*/true);
}

ExpressionPtr ExpressionBinder::BindAsField(const syntax::FunctionCall& node,
                                            const Overloads& overloads,
                                            const std::vector<ExpressionPtr>& arguments) {
  if (arguments.size() != 1 || !IsOneRecord(arguments[0]->type) || node.name.size() != 1 ||
      !node.argument_names.empty() || node.variadic) {
    return nullptr;
  }
  const std::vector<RecordField>& fields = FieldsOf(arguments[0]->type);
  const auto field = std::ranges::find(fields, node.name[0], &RecordField::name);
  if (field == fields.end() || OverloadsFor(&binding_, overloads, arguments[0])) return nullptr;
  if (Resolution* const resolution = binding_.resolution()) resolution->NoteField(node);
  return MakeFieldAt(arguments[0], static_cast<size_t>(field - fields.begin()));
}

}  // namespace sql
