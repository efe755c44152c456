#include "sql/engine/plan/bind/inlined_table.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "absl/cleanup/cleanup.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/plan/bind/access.h"
#include "sql/engine/plan/bind/query_binder.h"
#include "sql/engine/plan/bind/routine_binder.h"
#include "sql/engine/plan/definitions/sql_body.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

// The body gets a copy of the argument for each use. COLLATE would decide more there than it may.
bool MayCopyArgument(const ExpressionPtr& argument) {
  constexpr int kNodesMax = 100;
  int nodes = 0;
  const auto forbids = [&nodes](const Expression& part) {
    ++nodes;
    return nodes > kNodesMax || static_cast<bool>(part.written_collation);
  };
  return !IsVolatile(argument) && !HasSubquery(argument) && !AnyPart(*argument, forbids);
}

// Returns null unless the body is one SELECT.
std::unique_ptr<syntax::Select> OnlyQueryOf(const Catalog& catalog, const Routine& routine) {
  absl::StatusOr<std::vector<syntax::Statement>> body = OpenSqlBody(catalog, routine);
  if (!body.ok() || body->size() != 1 || !body->front().names_with_database.empty()) return nullptr;
  auto* const query = std::get_if<syntax::Select>(&body->front().node);
  return query != nullptr ? std::make_unique<syntax::Select>(std::move(*query)) : nullptr;
}

// A declared type without a collation stands for that of the database.
bool HasCollationOfResult(const Expression& value, const Type& declared) {
  const CollationPtr own = value.type.collation;
  return own == declared.collation || (own && !declared.collation && own->spec().name == "default");
}

// The caller compares the results by their declared types, and not by collations within the body.
ExpressionPtr WithCollationOfResult(const ExpressionPtr& value, const Type& declared) {
  return HasCollationOfResult(*value, declared) ? value : Recollated(value, declared.collation);
}

absl::StatusOr<InlinedTable> BindTableBody(Binding* binding, const Function& function,
                                           const syntax::Select& body) {
  ASSIGN_OR_RETURN(Query query, BindQuery(binding, body, nullptr, nullptr));
  RETURN_IF_ERROR(ResolveUnknown(binding, &query.columns));
  std::vector<ExpressionPtr> columns;
  columns.reserve(query.columns.size());
  for (const Query::Column& column : query.columns) columns.push_back(column.value);
  const bool has_fields = AreFieldsOfResult(function, columns);
  InlinedTable table{.rows = std::move(query.relation), .value = nullptr};
  ASSIGN_OR_RETURN(table.value, BindSqlResult(&binding->resolver(), function, std::move(columns)));
  if (has_fields) table.fields = PartsOf(*table.value);
  for (size_t i = 0; i < table.fields.size(); ++i)
    table.fields[i] = WithCollationOfResult(table.fields[i], FieldsOf(function.result)[i].type);
  table.value = WithCollationOfResult(table.value, function.result);
  return table;
}

// COLLATE in a result would overrule the collations of the caller.
bool HasDeclaredCollations(const InlinedTable& table, const Type& result) {
  const auto fits = [](const ExpressionPtr& value, const Type& type) {
    const auto is_written = [](const Expression& part) {
      return static_cast<bool>(part.written_collation);
    };
    return HasCollationOfResult(*value, type) &&
           !(IsCollatable(type) && AnyPart(*value, is_written));
  };
  return table.fields.empty()
             ? fits(table.value, result)
             : std::ranges::equal(table.fields, FieldsOf(result), fits, {}, &RecordField::type);
}

// Binds the body on its own. One that fails, locks rows or writes is left to the call, which
// reports that only if it runs. A function cannot see the transition tables of its caller.
// With its arguments in place, a value could look like the key of a grouping set, and become null.
bool IsPlainQuery(const Catalog& catalog, const Function& function, const syntax::Select& body) {
  Binding trial(catalog, function.arguments);
  RewriteSet disabled;
  disabled.Add(PlanRewrite::kInlineTables);
  trial.estimator().set_disabled(disabled);
  trial.access().of_statement = !function.routine->statements.has_value();
  const absl::StatusOr<InlinedTable> table = BindTableBody(&trial, function, body);
  return table.ok() && HasDeclaredCollations(*table, function.result) && !trial.locks_rows() &&
         (function.arguments.empty() || !trial.has_grouping_sets()) &&
         trial.transition_tables().empty() && trial.parameters().types == function.arguments;
}

// The views and policies around the call have no say in the body.
absl::StatusOr<InlinedTable> BindWithArguments(Binding* binding, const Call& call,
                                               const syntax::Select& body) {
  const Function& function = *call.function;
  std::vector<ExpressionPtr> arguments;
  arguments.reserve(call.arguments.size());
  for (size_t i = 0; i < call.arguments.size(); ++i)
    arguments.push_back(Relabelled(call.arguments[i], function.arguments[i]));

  const WithinView as_caller(binding, nullptr);
  const std::vector<ExpressionPtr>* outer_arguments = &arguments;
  std::vector<TableId> views;
  std::vector<const Definition*> policies;
  bool of_statement = !function.routine->statements.has_value();
  const auto exchange = [&] {
    std::swap(binding->arguments(), outer_arguments);
    std::swap(binding->open_views(), views);
    std::swap(binding->access().open_policies, policies);
    std::swap(binding->access().of_statement, of_statement);
  };
  exchange();
  binding->open_routines().push_back(function.routine->id);
  const absl::Cleanup leave = [&] {
    binding->open_routines().pop_back();
    exchange();
  };
  return BindTableBody(binding, function, body);
}

}  // namespace

// Precondition: the function is neither volatile nor strict, and runs with the caller's rights and
// settings. Its body is one SELECT, and no argument is volatile or has a subquery. The call counts
// among those of the statement, so each run still checks the right to make it.
absl::StatusOr<std::optional<InlinedTable>> InlineTable(Binding* binding, const Call& call,
                                                        int position) {
  const Function& function = *call.function;
  if (function.routine == nullptr || !function.returns_set || function.strict ||
      function.volatility == Volatility::kVolatile || binding->is_resolving() ||
      !binding->estimator().Allows(PlanRewrite::kInlineTables) ||
      !MayInline(binding, *function.routine) ||
      !std::ranges::all_of(call.arguments, MayCopyArgument)) {
    return std::nullopt;
  }
  std::unique_ptr<syntax::Select> body = OnlyQueryOf(binding->catalog(), *function.routine);
  if (body == nullptr || !IsPlainQuery(binding->catalog(), function, *body)) return std::nullopt;
  const Attribute first = binding->attributes();
  absl::StatusOr<InlinedTable> table =
      BindWithArguments(binding, call, *binding->KeepQuery(std::move(body)));
  // A position in the body means nothing to the client.
  if (!table.ok()) return MovedTo(position, std::move(table).status());
  binding->MarkAsInFunction(first);
  binding->inlined_routines().insert(function.routine->id);
  return *std::move(table);
}

}  // namespace sql
