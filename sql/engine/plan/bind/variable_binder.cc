// Decides whether a name in the body of a routine means a variable or a column.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {

namespace {

using NameConflict = syntax::VariableUse::Conflict;

// Returns null if the statement gets no value for the variable, as in a view or a default.
const Type* TypeOfVariable(const syntax::VariableUse& use, Binding* binding) {
  if (const auto* const arguments = binding->arguments()) {
    if (use.parameter == 0 || use.parameter > std::ssize(*arguments)) return nullptr;
    return &(*arguments)[static_cast<size_t>(use.parameter) - 1]->type;
  }
  const std::vector<Type>& types = binding->parameters().types;
  if (use.parameter == 0 || use.parameter > std::ssize(types)) return nullptr;
  return &types[static_cast<size_t>(use.parameter) - 1];
}

bool MayHaveFields(const Type* type) {
  return type != nullptr && type->id == TypeId::kRecord && !type->array;
}

// A read checks no domain. The fields of a row variable are null after INTO has found no row.
ExpressionPtr RowVariable(Binding* binding, const Type& type, const syntax::VariableUse& use,
                          int position) {
  const size_t index = static_cast<size_t>(use.parameter) - 1;
  if (const auto* const arguments = binding->arguments()) return (*arguments)[index];
  return MakeExpression(type, ParameterRef{index}, position);
}

absl::Status VariableOrColumn(const std::string& name, int position) {
  return SqlError({.sqlstate = sqlstate::kAmbiguousColumn,
                   .message = absl::StrCat("column reference \"", name, "\" is ambiguous"),
                   .detail = "It could refer to either a PL/pgSQL variable or a table column.",
                   .position = position});
}

}  // namespace

absl::Status RecordNotAssigned(const std::string& name) {
  return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                   .message = absl::StrCat("record \"", name, "\" is not assigned yet"),
                   .detail = "The tuple structure of a not-yet-assigned record is indeterminate."});
}

absl::Status RecordHasNoField(const std::string& name, const std::string& field) {
  return SqlError(sqlstate::kUndefinedColumn,
                  absl::StrCat("record \"", name, "\" has no field \"", field, "\""));
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindVariable(const syntax::ColumnName& node,
                                                             int position) {
  const syntax::VariableUse& use = node.variable;
  const Type* const type = TypeOfVariable(use, &binding_);
  const size_t fields = node.name.size() - use.parts;
  if (type == nullptr || fields > 1 || (fields == 1 && !MayHaveFields(type))) return nullptr;

  const absl::Status column = scope_.Find(node.name, position).status();
  const bool is_column = column.ok() || HasState(column, sqlstate::kAmbiguousColumn) ||
                         (node.name.size() == 1 && scope_.FindRange(node.name) != nullptr);
  if (fields == 1 &&
      std::ranges::count(FieldsOf(*type), node.name.back(), &RecordField::name) == 0) {
    if (is_column) return nullptr;
    // A parameter of an SQL function may be followed by the name of a function.
    if (use.conflict == NameConflict::kUseColumn) {
      ASSIGN_OR_RETURN(ExpressionPtr call,
                       BindAsCall(node, syntax::Parameter{use.parameter}, position));
      if (call != nullptr) return call;
    }
    const std::string& record = node.name[use.parts - 1];
    return type->definition ? RecordHasNoField(record, node.name.back())
                            : RecordNotAssigned(record);
  }
  if (is_column && use.conflict != NameConflict::kUseVariable) {
    if (use.conflict == NameConflict::kUseColumn) return nullptr;
    return VariableOrColumn(absl::StrJoin(node.name, "."), position);
  }
  if (Resolution* const resolution = binding_.resolution()) resolution->NoteVariable(use);
  if (!MayHaveFields(type)) return BindNode(syntax::Parameter{use.parameter}, position);
  const ExpressionPtr value = RowVariable(&binding_, *type, use, position);
  return fields == 0 ? value : Resolver::MakeField(value, node.name.back(), position);
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindVariable(const syntax::Star& node,
                                                             int position) {
  const syntax::VariableUse& use = node.variable;
  const Type* const type = TypeOfVariable(use, &binding_);
  if (!MayHaveFields(type) || node.table.size() != use.parts) return nullptr;
  if (use.conflict != NameConflict::kUseVariable && scope_.FindRange(node.table) != nullptr) {
    if (use.conflict == NameConflict::kUseColumn) return nullptr;
    return VariableOrColumn(absl::StrJoin(node.table, ".") + ".*", position);
  }
  if (!type->definition) return RecordNotAssigned(node.table.back());
  if (Resolution* const resolution = binding_.resolution()) resolution->NoteVariable(use);
  return RowVariable(&binding_, *type, use, position);
}

}  // namespace sql
