#include "sql/engine/plan/definitions/sql_body.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/plan/definitions/resolved_change.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

// The name may be qualified by that of the routine, and may go on with a field.
syntax::VariableUse FindRoutineParameter(const Routine& routine, const syntax::Name& name) {
  for (const uint8_t parts : {2, 1}) {
    if (name.size() < parts || (parts == 2 && name[0] != routine.name)) continue;
    int number = 0;
    for (const Routine::Parameter& parameter : routine.parameters) {
      if (!parameter.is_input()) continue;
      ++number;
      if (parameter.name == name[parts - 1])
        return {number, parts, syntax::VariableUse::Conflict::kUseColumn};
    }
  }
  return {};
}

absl::StatusOr<std::vector<syntax::Statement>> ParseInRoutine(const Routine& routine,
                                                              const std::string& text) {
  return syntax::Parse(
      text, [&routine](const syntax::Name& name) { return FindRoutineParameter(routine, name); });
}

absl::Status ResultMismatch(const Function& function, std::string detail) {
  return SqlError({.sqlstate = sqlstate::kInvalidFunctionDefinition,
                   .message = "return type mismatch in function declared to return " +
                              KindName(function.result),
                   .detail = std::move(detail)});
}

bool IsAssignableResult(const Resolver& resolver, const Type& from, const Type& to) {
  if (from.id == TypeId::kRecord && IdentityOf(from) != 0 && IdentityOf(to) != 0)
    return SameKind(from, to);
  return resolver.Converts(from, to, CastContext::kAssignment);
}

bool IsRowResult(const Type& result) {
  return result.id == TypeId::kRecord && !result.array && !IsDomain(result);
}

bool IsWholeResult(const Resolver& resolver, const Function& function,
                   const std::vector<ExpressionPtr>& columns) {
  return columns.size() == 1 && function.routine->form != Routine::Form::kProcedure &&
         (!IsRowResult(function.result) || columns[0]->type.id == TypeId::kRecord) &&
         IsAssignableResult(resolver, columns[0]->type, function.result);
}

absl::StatusOr<ExpressionPtr> RecordOfColumns(Resolver* resolver, const Function& function,
                                              std::vector<ExpressionPtr> columns) {
  const std::vector<RecordField>& fields = FieldsOf(function.result);
  for (size_t i = 0; i < columns.size(); ++i) {
    if (i == fields.size())
      return ResultMismatch(function, "Final statement returns too many columns.");
    if (!IsAssignableResult(*resolver, columns[i]->type, fields[i].type)) {
      return ResultMismatch(
          function,
          absl::StrCat("Final statement returns ", KindName(columns[i]->type), " instead of ",
                       KindName(fields[i].type), " at column ", i + 1, "."));
    }
    ASSIGN_OR_RETURN(columns[i],
                     resolver->Cast(columns[i], fields[i].type, CastContext::kAssignment, -1));
  }
  if (columns.size() < fields.size())
    return ResultMismatch(function, "Final statement returns too few columns.");
  return MakeRecord(function.result, std::move(columns));
}

}  // namespace

absl::StatusOr<std::vector<syntax::Statement>> OpenSqlBody(const Catalog& catalog,
                                                           const Routine& routine) {
  if (!routine.statements) return ParseInRoutine(routine, routine.source);
  std::vector<syntax::Statement> statements;
  for (const Definition& definition : *routine.statements) {
    ASSIGN_OR_RETURN(syntax::Tree tree, OpenTree(catalog, definition));
    if (tree.expression != nullptr) {
      tree.query = std::make_unique<syntax::Select>();
      tree.query->items.push_back({std::move(tree.expression)});
    }
    statements.push_back(tree.change != nullptr
                             ? StatementOfChange(catalog, std::move(*tree.change))
                             : syntax::Statement{std::move(*tree.query)});
  }
  return statements;
}

absl::StatusOr<Definition> ResolveBodyStatement(const DefinitionSource& source,
                                                const Routine& routine,
                                                const syntax::BodyStatement& written) {
  ASSIGN_OR_RETURN(std::vector<syntax::Statement> parsed, ParseInRoutine(routine, written.text));
  if (parsed[0].parameters > std::ssize(source.parameters)) {
    return SqlError(sqlstate::kUndefinedParameter,
                    absl::StrCat("there is no parameter $", parsed[0].parameters));
  }
  auto* const query = std::get_if<syntax::Select>(&parsed[0].node);
  if (query == nullptr) return ResolveChange(source, std::move(parsed[0]));
  syntax::Tree tree{.query = std::make_unique<syntax::Select>(std::move(*query))};
  ASSIGN_OR_RETURN(ResolvedQuery resolved, ResolveQuery(source, &tree));
  if (!written.returns) return std::move(resolved.definition);
  syntax::Tree result{.expression = std::move(tree.query->items[0].expression)};
  return StoreTree(*source.catalog, &result, nullptr, resolved.definition.uses);
}

absl::StatusOr<ExpressionPtr> BindSqlResult(Resolver* resolver, const Function& function,
                                            std::vector<ExpressionPtr> columns) {
  const Type& result = function.result;
  if (IsWholeResult(*resolver, function, columns))
    return resolver->Cast(columns[0], result, CastContext::kAssignment, -1);
  if (!IsRowResult(result)) {
    return ResultMismatch(
        function, columns.size() == 1 ? "Actual return type is " + KindName(columns[0]->type) + "."
                                      : "Final statement must return exactly one column.");
  }
  if (result.definition) return RecordOfColumns(resolver, function, std::move(columns));
  std::vector<std::string> names;
  for (const ExpressionPtr& column : columns) {
    if (const auto* const named = As<ColumnRef>(column)) names.push_back(named->name);
  }
  return resolver->MakeRow(std::move(columns), names, -1);
}

bool AreFieldsOfResult(const Function& function, const std::vector<ExpressionPtr>& columns) {
  ParameterTypes none;
  return IsRowResult(function.result) && function.result.definition &&
         !IsWholeResult(Resolver(&none), function, columns);
}

absl::Status MissingSqlResult(const Function& function) {
  return ResultMismatch(
      function, "Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.");
}

}  // namespace sql
