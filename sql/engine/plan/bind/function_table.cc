#include "sql/engine/plan/bind/function_table.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/plan/bind/access.h"
#include "sql/engine/plan/bind/column_name.h"
#include "sql/engine/plan/bind/inlined_table.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/plan/bind/row_function.h"
#include "sql/engine/plan/bind/type_name.h"
#include "sql/engine/syntax/trees/resolved.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {

namespace {

// A function that returns no set is described by a null function and its call as the only argument.
absl::StatusOr<RowFunction> BindTableCall(Binding* binding, ExpressionBinder* binder,
                                          const syntax::Expression& written) {
  if (!std::holds_alternative<syntax::FunctionCall>(written.node)) {
    if (binding->resolution() != nullptr)
      return NotSupported("this function in the FROM of a definition", written.position);
    ASSIGN_OR_RETURN(const ExpressionPtr value, binder->Bind(written));
    return RowFunction{.arguments = {value}, .columns = {{ColumnNameOf(written), value->type}}};
  }
  const auto& call = std::get<syntax::FunctionCall>(written.node);
  ASSIGN_OR_RETURN(const Overloads overloads, binder->FindOverloads(call, written.position));
  if (call.over != nullptr || overloads.are_aggregates() ||
      (!overloads.return_sets() && overloads.routines.empty())) {
    ASSIGN_OR_RETURN(const ExpressionPtr value, binder->Bind(written));
    return RowFunction{.arguments = {value}, .columns = {{call.name.back(), value->type}}};
  }
  ASSIGN_OR_RETURN(const ExpressionPtr bound, binder->BindCall(call, overloads, written.position));
  if (overloads.return_sets()) return RowFunctionOf(binding, bound);
  const Call* const called = As<Call>(bound);
  const bool named = called != nullptr && !called->function->column.empty();
  return RowFunction{
      .arguments = {bound},
      .columns = {{named ? called->function->column : call.name.back(), bound->type}},
      .named_columns = named};
}

// A routine that returns `record` learns the fields that its caller expects.
absl::StatusOr<ExpressionPtr> RoutineCallReturning(const Type& record, const Call& call,
                                                   int position) {
  const Function& function = *call.function;
  if (function.result.definition) {
    return SqlError(sqlstate::kSyntaxError,
                    "a column definition list is redundant for a function with OUT parameters",
                    position);
  }
  return MakeExpression(
      function.returns_set ? ArrayTypeOf(record) : record,
      Call{FunctionOfRoutine(*function.routine, function.arguments, record), call.arguments});
}

// A built-in function that waits learns them from one more argument.
ExpressionPtr WithRowOfNulls(const ExpressionPtr& expression, const Type& record) {
  const Call* const called = As<Call>(expression);
  if (called == nullptr || !called->function->waits()) return expression;
  Call call = *called;
  call.arguments.push_back(
      MakeConstant(record, Datum(Record{record, Row(FieldsOf(record).size())})));
  return MakeExpression(expression->type, std::move(call));
}

// Gives a function that returns `record` the fields of its column definition list.
absl::Status DefineRecord(Binding* binding, const syntax::FunctionTable& node,
                          RowFunction* function) {
  Type& type = function->columns[0].type;
  const bool record = type.id == TypeId::kRecord && !type.array;
  const auto mismatch = [&](const char* rule) {
    return SqlError(
        sqlstate::kSyntaxError,
        absl::StrCat("a column definition list is ", rule, " for functions returning \"record\""),
        node.call->position);
  };
  if (node.column_types.empty())
    return record && !type.definition ? mismatch("required") : absl::OkStatus();
  if (record && IdentityOf(type) != 0) {
    return SqlError(
        sqlstate::kSyntaxError,
        "a column definition list is redundant for a function returning a named composite type",
        node.call->position);
  }
  if (!record || function->columns.size() > 1) return mismatch("only allowed");
  std::vector<RecordField> fields;
  for (size_t i = 0; i < node.column_types.size(); ++i) {
    ASSIGN_OR_RETURN(Type field, BindType(binding->catalog(), node.column_types[i]));
    RETURN_IF_ERROR(UseSchemaOf(binding, node.column_types[i].name, node.column_types[i].position));
    fields.push_back({.name = node.column_aliases[i], .type = std::move(field)});
  }
  ExpressionPtr& call = function->arguments[0];
  if (const Call* const called = As<Call>(call); called && called->function->routine != nullptr) {
    type = AnonymousRecordType(std::move(fields));
    ASSIGN_OR_RETURN(call, RoutineCallReturning(type, *called, node.call->position));
    return absl::OkStatus();
  }
  if (type.definition && !std::ranges::equal(FieldsOf(type), fields, SameKind, &RecordField::type,
                                             &RecordField::type)) {
    return SqlError(sqlstate::kDatatypeMismatch,
                    "function return row and query-specified return row do not match");
  }
  const bool has_own_fields = static_cast<bool>(type.definition);
  type = AnonymousRecordType(std::move(fields));
  if (!has_own_fields) call = WithRowOfNulls(call, type);
  ASSIGN_OR_RETURN(call, binding->resolver().WithDomainChecks(
                             Relabelled(call, call->type.array ? ArrayTypeOf(type) : type)));
  return absl::OkStatus();
}

logical::RelationPtr RowsOfCall(RowFunction function, bool with_ordinality,
                                std::vector<Attribute> columns) {
  if (function.function != nullptr) {
    return logical::Make(logical::FunctionScan{.function = function.function,
                                               .arguments = std::move(function.arguments),
                                               .with_ordinality = with_ordinality,
                                               .columns = std::move(columns)});
  }
  if (with_ordinality) function.arguments.push_back(MakeConstant(kBigintType, Datum(int64_t{1})));
  return logical::Make(
      logical::Values{.rows = {std::move(function.arguments)}, .columns = std::move(columns)});
}

// Returns nullopt unless the rows come from a routine whose body can take its place.
absl::StatusOr<std::optional<InlinedTable>> InlineCall(Binding* binding,
                                                       const syntax::FunctionTable& node,
                                                       const RowFunction& function) {
  const bool has_rows = function.function != nullptr && function.arguments.size() == 1;
  const Call* const call = has_rows ? As<Call>(function.arguments[0]) : nullptr;
  if (call == nullptr) return std::nullopt;
  return InlineTable(binding, *call, node.call->position);
}

absl::StatusOr<Query> BindOneFunction(Binding* binding, const Scope& scope,
                                      const syntax::FunctionTable& node, bool with_ordinality,
                                      Scope::TableEntry* range) {
  Found found;
  ExpressionBinder binder(binding, &scope, {.name = "functions in FROM"}, &found);
  ASSIGN_OR_RETURN(RowFunction function, BindTableCall(binding, &binder, *node.call));
  RETURN_IF_ERROR(DefineRecord(binding, node, &function));
  // The printer needs the composite type, which may gain fields after a view is defined.
  if (const Type& row = function.columns[0].type; binding->resolution() != nullptr &&
                                                  function.columns.size() == 1 &&
                                                  row.id == TypeId::kRecord && IdentityOf(row) != 0)
    binding->resolution()->NoteValue(*node.call, scope, MakeConstant(row, Datum()));
  if (range->name.empty()) range->name = ColumnNameOf(*node.call);
  if (function.columns.size() == 1 && !function.named_columns)
    function.columns[0].name = range->name;
  if (with_ordinality) {
    function.columns.push_back({.name = "ordinality", .type = kBigintType});
  }
  std::optional<InlinedTable> inlined;
  if (found.subqueries.empty() && !with_ordinality) {
    ASSIGN_OR_RETURN(inlined, InlineCall(binding, node, function));
  }
  const bool has_fields = inlined && !inlined->fields.empty();
  Query query;
  std::vector<Attribute> columns;
  bool composite = false;
  for (const auto& [name, type] : function.columns) {
    const size_t place = query.columns.size();
    columns.push_back(
        binding->Add(place < node.column_aliases.size() ? node.column_aliases[place] : name, type));
    ExpressionPtr value = binding->Ref(columns.back());
    if (type.id != TypeId::kRecord || type.array) {
      if (inlined) value = inlined->value;
      // The ordinality after a composite type keeps its number when the type gains a field.
      query.columns.push_back({name, value, {.column = composite ? UINT32_MAX : 0}});
      range->scalar = function.columns.size() == 1;
      continue;
    }
    if (inlined && !has_fields) {
      inlined->rows = logical::Make(
          logical::Extend{.input = inlined->rows, .columns = {{columns.back(), inlined->value}}});
    }
    composite = IdentityOf(type) != 0;
    for (size_t i = 0; i < FieldsOf(type).size(); ++i) {
      const RecordField& field = FieldsOf(type)[i];
      query.columns.push_back({binding->Keep(field.name),
                               has_fields ? inlined->fields[i] : MakeFieldAt(value, i),
                               {.column = composite ? field.id : 0}});
    }
  }
  query.relation =
      inlined ? std::move(inlined->rows)
              : JoinSubqueries(RowsOfCall(std::move(function), with_ordinality, std::move(columns)),
                               std::move(found.subqueries));
  return query;
}

// Puts the rows of the functions side by side, with a full join on their numbers.
absl::StatusOr<Query> BindRowsFrom(Binding* binding, const Scope& scope,
                                   const syntax::FunctionTable& node) {
  constexpr size_t kFunctionsMax = 100;  // Each adds a level to the plan.
  if (node.rows_from.size() > kFunctionsMax) {
    return SqlError(sqlstate::kStatementTooComplex,
                    absl::StrCat("ROWS FROM can have at most ", kFunctionsMax, " functions"));
  }
  Query all;
  std::vector<ExpressionPtr> numbers;
  ExpressionPtr number;
  for (const syntax::FunctionTable& function : node.rows_from) {
    Scope::TableEntry unnamed{.name = {}};
    const auto bind = [&] {
      return BindOneFunction(binding, scope, function, /*with_ordinality=*/true, &unnamed);
    };
    // A lateral function does not make the others run again.
    ASSIGN_OR_RETURN(Query one, BindToRunOnce(binding, scope.with(), bind));
    const uint32_t first_key = static_cast<uint32_t>(numbers.size()) * syntax::kColumnsPerFunction;
    for (uint32_t i = 0; i + 1 < one.columns.size(); ++i) {
      uint32_t& key = all.columns.emplace_back(one.columns[i]).key.column;
      key = first_key + (key != 0 && key != UINT32_MAX ? key : i + 1);
    }
    numbers.push_back(one.columns.back().value);
    if (number != nullptr) {
      ASSIGN_OR_RETURN(const ExpressionPtr equal,
                       binding->resolver().MakeOperator("=", {number, numbers.back()}, -1));
      one.relation = logical::Make(logical::PairJoin{.kind = JoinKind::kFull,
                                                     .left = std::move(all.relation),
                                                     .right = std::move(one.relation),
                                                     .conditions = {equal}});
    }
    all.relation = std::move(one.relation);
    ASSIGN_OR_RETURN(number, binding->resolver().MakeCoalesce(numbers, -1));
  }
  all.relation = logical::Make(logical::Sort{.input = std::move(all.relation),
                                             .keys = {{.expression = number, .order = {}}}});
  if (node.with_ordinality) all.columns.push_back({"ordinality", number, {.column = UINT32_MAX}});
  return all;
}

}  // namespace

absl::StatusOr<Query> BindFunctionTable(Binding* binding, const Scope& scope,
                                        const syntax::FunctionTable& node,
                                        Scope::TableEntry* range) {
  if (node.rows_from.empty())
    return BindOneFunction(binding, scope, node, node.with_ordinality, range);
  if (range->name.empty()) range->name = ColumnNameOf(*node.rows_from.front().call);
  return BindRowsFrom(binding, scope, node);
}

}  // namespace sql
