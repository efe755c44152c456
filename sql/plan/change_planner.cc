#include "sql/plan/change_planner.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/plan/rewrite.h"
#include "sql/plan/table_expression.h"
#include "sql/types/error.h"

namespace sql {
namespace {

CommonTables CommonTablesOf(const std::vector<syntax::CommonTable>& with) {
  return {.tables = &with, .visible = with.size(), .scope = nullptr, .outer = nullptr};
}

Layout LayoutOf(const Table& table, Attribute first) {
  Layout layout(table.columns.size());
  std::iota(layout.begin(), layout.end(), first);
  return layout;
}

// Returns a plain column reference for each attribute in `layout`.
std::vector<Query::Column> ColumnsOf(const Binding& binding, const Layout& layout) {
  std::vector<Query::Column> columns;
  for (const Attribute attribute : layout)
    columns.push_back({.name = binding.Info(attribute).name, .value = binding.Ref(attribute)});
  return columns;
}

absl::Status GeneratedAlways(const Column& column, std::string message, std::string hint = {}) {
  constexpr char kGeneratedAlways[] = "428C9";
  return SqlError({.sqlstate = kGeneratedAlways,
                   .message = std::move(message),
                   .detail = absl::StrCat("Column \"", column.name,
                                          "\" is an identity column defined as GENERATED ALWAYS."),
                   .hint = std::move(hint)});
}

// Applies the rules of identity columns to a value that INSERT gives explicitly. Resets `value` if
// the column's default takes its place.
absl::Status ApplyOverriding(const syntax::Insert& insert, const Column& column,
                             ExpressionPtr* value) {
  using Overriding = syntax::Insert::Overriding;
  if (column.identity == Column::Identity::kAlways && insert.overriding == Overriding::kNone) {
    return GeneratedAlways(
        column, absl::StrCat("cannot insert a non-DEFAULT value into column \"", column.name, "\""),
        "Use OVERRIDING SYSTEM VALUE to override.");
  }
  if (column.identity != Column::Identity::kNone && insert.overriding == Overriding::kUserValue) {
    *value = nullptr;
  }
  return absl::OkStatus();
}

absl::Status CheckUpdatable(const Column& column, const syntax::Expression& value) {
  if (column.identity != Column::Identity::kAlways ||
      std::holds_alternative<syntax::DefaultValue>(value.node)) {
    return absl::OkStatus();
  }
  return GeneratedAlways(
      column, absl::StrCat("column \"", column.name, "\" can only be updated to DEFAULT"));
}

}  // namespace

// --- Shared by all statements ---

absl::StatusOr<const Table*> ChangePlanner::FindTarget(const syntax::TableName& name,
                                                       int position) const {
  ASSIGN_OR_RETURN(const Table* const table, FindTable(binding_, name.name, position));
  if (table->kind == Table::Kind::kStored) return table;
  return SqlError(sqlstate::kInsufficientPrivilege,
                  absl::StrCat("permission denied for view ", table->name), position);
}

absl::StatusOr<ChangePlanner::Returning> ChangePlanner::BindReturning(
    const std::vector<syntax::SelectItem>& items, const Scope& scope) {
  Returning returning;
  ASSIGN_OR_RETURN(returning.columns,
                   BindItems(&binding_, scope, items, {.name = "RETURNING"}, &returning.found));
  RETURN_IF_ERROR(ResolveUnknown(&binding_, &returning.columns));
  return returning;
}

void ChangePlanner::AddWanted(const Returning& returning, AttributeSet* wanted) {
  for (const Query::Column& column : returning.columns) AddAttributes(*column.value, wanted);
  for (const logical::Subquery& subquery : returning.found.subqueries)
    wanted->AddAll(OuterAttributesOf(subquery));
}

template <typename Change>
Step ChangePlanner::Finish(Change change, double rows, const Layout& layout, Returning returning) {
  Layout given;
  if (!returning.found.subqueries.empty()) {
    AttributeSet wanted;
    AddWanted(returning, &wanted);
    std::copy_if(layout.begin(), layout.end(), std::back_inserter(given),
                 [&](Attribute attribute) { return wanted.Has(attribute); });
    // Keep at least one column, because a write step without output columns returns no rows.
    if (given.empty()) given.push_back(layout.front());
  }
  const std::vector<Query::Column> columns =
      returning.found.subqueries.empty() ? returning.columns : ColumnsOf(binding_, given);
  for (const Query::Column& column : columns)
    change.returning.push_back(planner_.Lower(column.value, layout));
  Step step = planner_.MakeStep(std::move(change), given, rows);
  if (returning.found.subqueries.empty()) {
    step.plan->output = planner_.OutputOf(columns);
    return step;
  }
  for (logical::Subquery& subquery : returning.found.subqueries) {
    subquery.query = Simplify(std::move(subquery.query));
    step = planner_.Apply(std::move(step), subquery);
  }
  return planner_.Project(std::move(step), returning.columns);
}

// --- UPDATE and DELETE ---

absl::StatusOr<ChangePlanner::Target> ChangePlanner::BindTarget(
    const syntax::TableName& name, const std::vector<syntax::FromItemPtr>& others,
    const syntax::ExpressionPtr& where, const CommonTables* with, int position) {
  ASSIGN_OR_RETURN(const Table* const table, FindTarget(name, position));
  Target target{.table = table,
                .first = binding_.AddTable(*table),
                .scope = Scope(nullptr, with),
                .relation = nullptr};
  RETURN_IF_ERROR(AddTableTo(&target.scope, name, *table, target.first, position));
  target.relation = logical::Make(logical::Scan{.table = binding_.ColumnsOf(*table, target.first),
                                                .lock = RowLock::kExclusive});
  if (!others.empty()) {
    ASSIGN_OR_RETURN(From from, BindFrom(&binding_, others, nullptr, with));
    RETURN_IF_ERROR(target.scope.Append(from.scope, position));
    target.relation = Combine(std::move(target.relation), std::move(from.relation));
  }
  if (where != nullptr) {
    ASSIGN_OR_RETURN(target.relation, BindWhere(&binding_, target.scope, *where, kWhere,
                                                std::move(target.relation)));
  }
  return target;
}

Step ChangePlanner::ReadTarget(Target target, bool joined, const AttributeSet& wanted) {
  if (joined) {
    // A row is changed once, however many others it is joined with.
    logical::Distinct distinct{.input = std::move(target.relation), .keys = {}};
    for (const IndexColumn& column : target.table->primary().columns)
      distinct.keys.push_back(binding_.Ref(target.first + column.column));
    target.relation = logical::Make(std::move(distinct));
  }
  return planner_.BuildWith(*Simplify(std::move(target.relation)),
                            LayoutOf(*target.table, target.first), wanted);
}

absl::StatusOr<Step> ChangePlanner::Plan(const syntax::Update& update) {
  const CommonTables with = CommonTablesOf(update.with);
  ASSIGN_OR_RETURN(Target target,
                   BindTarget(update.table, update.from, update.where, &with, update.position));
  const Table& table = *target.table;
  UpdatePlan plan{.table = &table, .input = nullptr, .columns = {}, .values = {}, .checks = {}};
  Found found;
  ExpressionBinder binder(&binding_, &target.scope, {.name = "UPDATE"}, &found);
  for (const syntax::Assignment& assignment : update.assignments) {
    ASSIGN_OR_RETURN(const size_t column,
                     FindColumn(table, assignment.column, assignment.position));
    if (std::find(plan.columns.begin(), plan.columns.end(), column) != plan.columns.end()) {
      return SqlError(
          sqlstate::kSyntaxError,
          absl::StrCat("multiple assignments to same column \"", assignment.column, "\""),
          assignment.position);
    }
    ASSIGN_OR_RETURN(ExpressionPtr value, BindValue(*assignment.value, table, column, &binder));
    RETURN_IF_ERROR(CheckUpdatable(table.columns[column], *assignment.value));
    plan.columns.push_back(column);
    plan.values.push_back(std::move(value));
  }
  ASSIGN_OR_RETURN(plan.checks, ChecksOf(binding_.catalog(), table));
  ASSIGN_OR_RETURN(Returning returning, BindReturning(update.returning, target.scope));

  target.relation = ApplySubqueries(std::move(target.relation), std::move(found.subqueries));
  AttributeSet wanted = AttributesOf(plan.values);
  AddWanted(returning, &wanted);
  Step input = ReadTarget(std::move(target), !update.from.empty(), wanted);
  plan.values = planner_.Lower(plan.values, input.layout);
  const double rows = input.plan->rows;
  plan.input = std::move(input.plan);
  return Finish(std::move(plan), rows, input.layout, std::move(returning));
}

absl::StatusOr<Step> ChangePlanner::Plan(const syntax::Delete& deletion) {
  const CommonTables with = CommonTablesOf(deletion.with);
  ASSIGN_OR_RETURN(Target target, BindTarget(deletion.table, deletion.using_tables, deletion.where,
                                             &with, deletion.position));
  ASSIGN_OR_RETURN(Returning returning, BindReturning(deletion.returning, target.scope));
  AttributeSet wanted;
  AddWanted(returning, &wanted);
  DeletePlan plan{.table = target.table, .input = nullptr};
  Step input = ReadTarget(std::move(target), !deletion.using_tables.empty(), wanted);
  const double rows = input.plan->rows;
  plan.input = std::move(input.plan);
  return Finish(std::move(plan), rows, input.layout, std::move(returning));
}

// --- INSERT ---

absl::StatusOr<std::vector<size_t>> ChangePlanner::TargetColumns(
    const Table& table, const std::vector<std::string>& names, int position) const {
  std::vector<size_t> targets;
  if (names.empty()) {
    for (size_t i = 0; i < table.columns.size(); ++i) {
      if (!table.columns[i].hidden) targets.push_back(i);
    }
    return targets;
  }
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const size_t column, FindColumn(table, name, position));
    if (std::find(targets.begin(), targets.end(), column) != targets.end()) {
      return SqlError(sqlstate::kDuplicateColumn,
                      absl::StrCat("column \"", name, "\" specified more than once"), position);
    }
    targets.push_back(column);
  }
  return targets;
}

absl::StatusOr<ExpressionPtr> ChangePlanner::BindValue(const syntax::Expression& value,
                                                       const Table& table, size_t column,
                                                       ExpressionBinder* binder) {
  if (std::holds_alternative<syntax::DefaultValue>(value.node))
    return DefaultOf(binding_.catalog(), table, column);
  ASSIGN_OR_RETURN(ExpressionPtr bound, binder->Bind(value));
  return CastForColumn(&binding_, table.columns[column], std::move(bound), value.position);
}

absl::StatusOr<Step> ChangePlanner::PlanRows(const std::vector<syntax::Expressions>& rows,
                                             const Table& table, const std::vector<size_t>& targets,
                                             const syntax::Insert& insert, Attribute row,
                                             const CommonTables* with) {
  const Scope scope(nullptr, with);
  Found found;
  ExpressionBinder binder(&binding_, &scope, {.name = "VALUES"}, &found);
  logical::Values values{.rows = {}, .columns = LayoutOf(table, row)};
  values.rows.reserve(rows.size());
  for (const syntax::Expressions& written : rows) {
    if (written.size() > targets.size()) {
      return SqlError(sqlstate::kSyntaxError, "INSERT has more expressions than target columns",
                      written[targets.size()]->position);
    }
    if (written.size() < targets.size() && !insert.columns.empty()) {
      return SqlError(sqlstate::kSyntaxError, "INSERT has more target columns than expressions");
    }
    if (written.size() != rows.front().size())
      return SqlError(sqlstate::kSyntaxError, "VALUES lists must all be the same length");
    std::vector<ExpressionPtr> one(table.columns.size());
    for (size_t i = 0; i < written.size(); ++i) {
      ASSIGN_OR_RETURN(one[targets[i]], BindValue(*written[i], table, targets[i], &binder));
      if (std::holds_alternative<syntax::DefaultValue>(written[i]->node)) continue;
      RETURN_IF_ERROR(ApplyOverriding(insert, table.columns[targets[i]], &one[targets[i]]));
    }
    for (size_t i = 0; i < one.size(); ++i) {
      if (one[i] != nullptr) continue;
      ASSIGN_OR_RETURN(one[i], DefaultOf(binding_.catalog(), table, i));
    }
    values.rows.push_back(std::move(one));
  }
  const Layout columns = values.columns;
  logical::RelationPtr relation =
      JoinSubqueries(logical::Make(std::move(values)), std::move(found.subqueries));
  return planner_.BuildWith(*Simplify(std::move(relation)), columns, {});
}

absl::StatusOr<Step> ChangePlanner::PlanSource(const syntax::Insert& insert, const Table& table,
                                               Attribute row, const CommonTables* with) {
  ASSIGN_OR_RETURN(const std::vector<size_t> targets,
                   TargetColumns(table, insert.columns, insert.position));
  const bool named = !insert.columns.empty();
  if (insert.source == nullptr) {
    std::vector<syntax::Expressions> all_defaults(1);
    return PlanRows(all_defaults, table, targets, insert, row, with);
  }
  const syntax::Select& source = *insert.source;
  if (!source.values.empty() && source.with.empty() && source.order_by.empty() &&
      source.limit == nullptr && source.offset == nullptr)
    return PlanRows(source.values, table, targets, insert, row, with);

  ASSIGN_OR_RETURN(Query query, BindQuery(&binding_, source, nullptr, with));
  if (query.columns.size() > targets.size()) {
    return SqlError(sqlstate::kSyntaxError, "INSERT has more expressions than target columns",
                    query.columns[targets.size()].value->position);
  }
  if (query.columns.size() < targets.size() && named) {
    return SqlError(sqlstate::kSyntaxError, "INSERT has more target columns than expressions");
  }
  std::vector<Query::Column> columns(table.columns.size());
  for (size_t i = 0; i < query.columns.size(); ++i) {
    const int position = query.columns[i].value->position;
    ASSIGN_OR_RETURN(columns[targets[i]].value,
                     CastForColumn(&binding_, table.columns[targets[i]],
                                   std::move(query.columns[i].value), position));
    RETURN_IF_ERROR(ApplyOverriding(insert, table.columns[targets[i]], &columns[targets[i]].value));
  }
  for (size_t i = 0; i < columns.size(); ++i) {
    columns[i].name = table.columns[i].name;
    if (columns[i].value != nullptr) continue;
    ASSIGN_OR_RETURN(columns[i].value, DefaultOf(binding_.catalog(), table, i));
  }
  query.columns = std::move(columns);
  query.relation = Simplify(std::move(query.relation));
  return planner_.Build(query);
}

absl::StatusOr<const Index*> ChangePlanner::FindArbiter(const syntax::OnConflict& conflict,
                                                        const Table& table) const {
  if (!conflict.constraint.empty()) {
    for (const Index& index : table.indexes) {
      if (index.unique && index.name == conflict.constraint) return &index;
    }
    return SqlError(sqlstate::kUndefinedObject,
                    absl::StrCat("constraint \"", conflict.constraint, "\" for table \"",
                                 table.name, "\" does not exist"),
                    conflict.position);
  }
  if (conflict.columns.empty()) {
    if (!conflict.update) return nullptr;
    return SqlError({.sqlstate = sqlstate::kSyntaxError,
                     .message = "ON CONFLICT DO UPDATE requires inference specification or "
                                "constraint name",
                     .hint = "For example, ON CONFLICT (column_name).",
                     .position = conflict.position});
  }
  std::vector<size_t> columns;
  for (const std::string& name : conflict.columns) {
    ASSIGN_OR_RETURN(const size_t column, FindColumn(table, name, conflict.position));
    columns.push_back(column);
  }
  const auto has = [&](const IndexColumn& column) {
    return std::find(columns.begin(), columns.end(), column.column) != columns.end();
  };
  for (const Index& index : table.indexes) {
    if (index.unique && index.state == Index::State::kPublic &&
        index.columns.size() == columns.size() &&
        std::all_of(index.columns.begin(), index.columns.end(), has))
      return &index;
  }
  return SqlError(
      sqlstate::kInvalidColumnReference,
      "there is no unique or exclusion constraint matching the ON CONFLICT specification",
      conflict.position);
}

absl::StatusOr<InsertPlan::Conflict> ChangePlanner::PlanConflict(const syntax::Insert& insert,
                                                                 const Table& table) {
  const syntax::OnConflict& conflict = *insert.on_conflict;
  InsertPlan::Conflict plan;
  ASSIGN_OR_RETURN(plan.index, FindArbiter(conflict, table));
  if (!conflict.update) return plan;

  const Attribute existing = binding_.AddTable(table);
  const Attribute excluded = binding_.AddTable(table);
  Scope scope;
  RETURN_IF_ERROR(AddTableTo(&scope, insert.table, table, existing, insert.position));
  Scope proposed;
  const syntax::TableName excluded_name{.name = {"excluded"}, .alias = "excluded"};
  RETURN_IF_ERROR(AddTableTo(&proposed, excluded_name, table, excluded, insert.position));
  // Unqualified names refer to the existing row.
  scope.AppendQualified(proposed);
  Layout layout = LayoutOf(table, existing);
  const Layout behind = LayoutOf(table, excluded);
  layout.insert(layout.end(), behind.begin(), behind.end());

  Found found;
  ExpressionBinder binder(&binding_, &scope, {.name = "ON CONFLICT", .subqueries = false}, &found);
  for (size_t i = 0; i < table.columns.size(); ++i)
    plan.update.push_back(planner_.Lower(binding_.Ref(existing + i), layout));
  for (const syntax::Assignment& assignment : conflict.assignments) {
    ASSIGN_OR_RETURN(const size_t column,
                     FindColumn(table, assignment.column, assignment.position));
    ASSIGN_OR_RETURN(ExpressionPtr value, BindValue(*assignment.value, table, column, &binder));
    RETURN_IF_ERROR(CheckUpdatable(table.columns[column], *assignment.value));
    plan.update[column] = planner_.Lower(value, layout);
  }
  if (conflict.where != nullptr) {
    ASSIGN_OR_RETURN(ExpressionPtr condition, binder.BindCondition(*conflict.where));
    plan.condition = planner_.Lower(condition, layout);
  }
  return plan;
}

absl::StatusOr<Step> ChangePlanner::Plan(const syntax::Insert& insert) {
  const CommonTables with = CommonTablesOf(insert.with);
  ASSIGN_OR_RETURN(const Table* const table, FindTarget(insert.table, insert.position));
  const Attribute row = binding_.AddTable(*table);
  ASSIGN_OR_RETURN(Step source, PlanSource(insert, *table, row, &with));
  InsertPlan plan{.table = table, .input = nullptr, .checks = {}};
  ASSIGN_OR_RETURN(plan.checks, ChecksOf(binding_.catalog(), *table));
  if (insert.on_conflict != nullptr) {
    ASSIGN_OR_RETURN(plan.conflict, PlanConflict(insert, *table));
  }
  Scope scope(nullptr, &with);
  RETURN_IF_ERROR(AddTableTo(&scope, insert.table, *table, row, insert.position));
  ASSIGN_OR_RETURN(Returning returning, BindReturning(insert.returning, scope));
  const double rows = source.plan->rows;
  plan.input = std::move(source.plan);
  return Finish(std::move(plan), rows, LayoutOf(*table, row), std::move(returning));
}

absl::StatusOr<Step> ChangePlanner::Plan(const syntax::Copy& copy) {
  ASSIGN_OR_RETURN(const Table* const table, FindTarget(copy.table, copy.position));
  ASSIGN_OR_RETURN(const std::vector<size_t> targets,
                   TargetColumns(*table, copy.columns, copy.position));
  // A placeholder row, which the executor replaces with the client's rows.
  const Attribute source = binding_.AddTable(*table);
  ValuesPlan outside{.rows = {{}}};
  Layout given;
  std::vector<Query::Column> columns(table->columns.size());
  for (const size_t column : targets) {
    outside.rows[0].push_back(MakeConstant(table->columns[column].type, Datum()));
    given.push_back(source + column);
    columns[column].value = binding_.Ref(source + column);
  }
  for (size_t i = 0; i < columns.size(); ++i) {
    columns[i].name = table->columns[i].name;
    if (columns[i].value != nullptr) continue;
    ASSIGN_OR_RETURN(columns[i].value, DefaultOf(binding_.catalog(), *table, i));
  }
  InsertPlan plan{.table = table, .input = nullptr, .checks = {}};
  ASSIGN_OR_RETURN(plan.checks, ChecksOf(binding_.catalog(), *table));
  Step rows = planner_.MakeStep(std::move(outside), std::move(given), 1);
  plan.input = planner_.Project(std::move(rows), columns).plan;
  return Finish(std::move(plan), 1, {}, {});
}

}  // namespace sql
