#include "sql/engine/plan/write/change_planner.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/plan/bind/row_identity.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/optimize/delayed_columns.h"
#include "sql/engine/plan/optimize/rewrite.h"
#include "sql/engine/plan/placement.h"
#include "sql/engine/plan/write/batch_rules.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

namespace {

std::vector<ExpressionPtr>& ReturningOf(Plan::Node* change) {
  if (auto* insert = std::get_if<InsertPlan>(change)) return insert->returning;
  if (auto* update = std::get_if<UpdatePlan>(change)) return update->returning;
  return std::get<DeletePlan>(*change).returning;
}

// Binds the right side of an assignment, or returns null for DEFAULT. `row` carries the values of
// SET (a, b) = (SELECT ...) from one assignment to the next.
absl::StatusOr<ExpressionPtr> BindAssigned(const syntax::Assignment& assignment,
                                           ExpressionBinder* binder,
                                           std::vector<ExpressionPtr>* row) {
  const syntax::Expression* const value = assignment.value.get();
  if (assignment.row_size == 0) {
    if (!std::holds_alternative<syntax::DefaultValue>(value->node)) return binder->Bind(*value);
    if (assignment.part == nullptr) return ExpressionPtr();
    return NotSupported("setting a part of a column to DEFAULT", value->position);
  }
  if (value != nullptr) {
    ASSIGN_OR_RETURN(
        *row, binder->BindRowSubquery(std::get<syntax::Subquery>(value->node), value->position));
    if (row->size() != assignment.row_size) {
      return SqlError(sqlstate::kSyntaxError, "number of columns does not match number of values",
                      value->position);
    }
  }
  return (*row)[assignment.row_position];
}

}  // namespace

absl::Status GeneratedAlways(const Column& column, std::string message, std::string hint) {
  const char* const kind =
      column.generated() ? "a generated column" : "an identity column defined as GENERATED ALWAYS";
  return SqlError({.sqlstate = sqlstate::kGeneratedAlways,
                   .message = std::move(message),
                   .detail = absl::StrCat("Column \"", column.name, "\" is ", kind, "."),
                   .hint = std::move(hint)});
}

// --- Shared by all statements ---

absl::StatusOr<Step> ChangePlanner::Plan(const syntax::Statement& change) {
  if (const auto* insert = std::get_if<syntax::Insert>(&change.node)) return Plan(*insert);
  const auto* const update = std::get_if<syntax::Update>(&change.node);
  const auto* const deletion = std::get_if<syntax::Delete>(&change.node);
  if (update == nullptr && deletion == nullptr)
    return InternalError("this kind of statement changes no rows");
  ASSIGN_OR_RETURN(Step step, update != nullptr ? Plan(*update) : Plan(*deletion));
  if (role_ == Role::kBatch) RETURN_IF_ERROR(CheckPlanOfBatch(*step.plan, binding_, first_));
  return step;
}

absl::Status ChangePlanner::BindWith(const std::vector<syntax::CommonTable>& with) {
  with_.tables = &with;
  with_.visible = with.size();
  if (role_ != Role::kWithQuery) RETURN_IF_ERROR(BindChanges(&binding_, with));
  return CheckCommonTables(&binding_, with);
}

absl::Status ChangePlanner::FindTarget(const syntax::TableName& name, Trigger::Event event,
                                       int position) {
  ASSIGN_OR_RETURN(target_, ChangeTarget::Find(&binding_, name, event, position));
  if (table().is_union()) {
    for (const PartitionTree::Leaf& leaf : target_->rules().partitions->leaves())
      binding_.NoteTarget(leaf.table->id);
  } else {
    binding_.NoteTarget(table().id);
  }
  if (table().is_materialized_view() && role_ != Role::kPopulation) {
    return SqlError(sqlstate::kWrongObjectType,
                    absl::StrCat("cannot change materialized view \"", table().name, "\""));
  }
  first_ = binding_.AddTableAsRange(table(), name.alias);
  stamped_.emplace(&binding_, &table());
  binding_.row_versions().locked[first_] = RowLock::kExclusive;
  return absl::OkStatus();
}

absl::StatusOr<ChangePlanner::Values> ChangePlanner::BindAssignments(
    const std::vector<syntax::Assignment>& assignments, Attribute first, ExpressionBinder* binder) {
  Values values(table().columns.size());
  AttributeSet in_parts;
  std::vector<ExpressionPtr> row;
  for (const syntax::Assignment& assignment : assignments) {
    ASSIGN_OR_RETURN(const size_t i, target_->FindColumn(assignment.column, assignment.position));
    if (values[i] != nullptr && (assignment.part == nullptr || !in_parts.Has(i))) {
      return SqlError(
          sqlstate::kSyntaxError,
          absl::StrCat("multiple assignments to same column \"", assignment.column, "\""),
          assignment.position);
    }
    ASSIGN_OR_RETURN(ExpressionPtr value, BindAssigned(assignment, binder, &row));
    if (value == nullptr) {
      // Unlike INSERT, SET does not look for a default below the view that it names.
      const Table& named = target_->named();
      ASSIGN_OR_RETURN(const size_t own, FindColumn(named, assignment.column, assignment.position));
      ASSIGN_OR_RETURN(values[i], binding_.Use(DefaultOf(binding_.catalog(), named, own)));
      continue;
    }
    const Column& column = table().columns[i];
    if (column.generated() || column.identity == Column::Identity::kAlways) {
      return GeneratedAlways(
          column, absl::StrCat("column \"", column.name, "\" can only be updated to DEFAULT"));
    }
    if (assignment.part != nullptr) {
      const ExpressionPtr whole = values[i] != nullptr ? values[i] : binding_.Ref(first + i);
      ASSIGN_OR_RETURN(value, binder->AssignPart(whole, *assignment.part, value));
      in_parts.Add(i);
      values[i] = std::move(value);
      continue;
    }
    const int position = assignment.value ? assignment.value->position : assignment.position;
    ASSIGN_OR_RETURN(values[i], CastForColumn(&binding_, column, std::move(value), position));
  }
  for (size_t i = 0; i < values.size(); ++i) {
    if (values[i] == nullptr) continue;
    if (in_parts.Has(i)) {
      // A domain checks its value after the last part.
      ASSIGN_OR_RETURN(values[i], CastForColumn(&binding_, table().columns[i], values[i], -1));
    }
    ASSIGN_OR_RETURN(values[i], stamped_->Assign(i, values[i]));
  }
  return values;
}

absl::StatusOr<ChangePlanner::Returning> ChangePlanner::BindReturning(
    const syntax::TableName& name, const std::vector<syntax::SelectItem>& items, bool new_rows,
    std::optional<Attribute> xmax) {
  Returning returning;
  Scope scope(nullptr, &with_);
  ASSIGN_OR_RETURN(const auto views, target_->AddTo(&scope, name, first_, &returning.found));
  if (xmax) scope.AddColumn("xmax", *xmax, /*in_star=*/false);
  RETURN_IF_ERROR(scope.Append(others_, -1));
  if (new_rows) {
    binding_.row_versions().written.Add(first_);
    ASSIGN_OR_RETURN(returning.checks, target_->BindCheckOptions(views, first_, &returning.found));
  }
  ASSIGN_OR_RETURN(returning.columns,
                   BindItems(&binding_, scope, items, {.name = "RETURNING"}, &returning.found));
  RETURN_IF_ERROR(ResolveUnknown(&binding_, &returning.columns));
  const AttributeSet used = returning.Inputs();
  RETURN_IF_ERROR(stamped_->CheckUnread(AttributesOf(returning.checks), first_, "a check option"));
  RETURN_IF_ERROR(stamped_->CheckUnread(used, first_, "RETURNING"));
  std::erase_if(returning.found.subqueries,
                [&](const logical::Subquery& subquery) { return !used.Has(subquery.result); });
  return returning;
}

AttributeSet ChangePlanner::Returning::Inputs() const {
  AttributeSet inputs = AttributesOf(checks);
  for (const Query::Column& column : columns) AddAttributes(*column.value, &inputs);
  return DependenciesOf(found, std::move(inputs));
}

Step ChangePlanner::Finish(sql::Plan::Node change, double rows, const Layout& layout,
                           Returning returning) {
  std::vector<ExpressionPtr>& output = ReturningOf(&change);
  if (!returning.found.subqueries.empty() || std::ranges::any_of(returning.checks, HasSubquery) ||
      std::ranges::any_of(returning.columns, HasSubquery, &Query::Column::value))
    binding_.NeedReadPoint();
  if (returning.found.subqueries.empty() && returning.checks.empty()) {
    for (const Query::Column& column : returning.columns)
      output.push_back(planner_.Lower(column.value, layout));
    Step step = planner_.MakeStep(std::move(change), {}, rows);
    step.plan->output = planner_.OutputOf(returning.columns);
    return step;
  }
  for (const Attribute attribute : layout)
    output.push_back(planner_.Lower(binding_.Ref(attribute), layout));
  Step step = planner_.MakeStep(std::move(change), layout, rows);
  for (logical::Subquery& subquery : returning.found.subqueries) {
    subquery.query = Simplify(std::move(subquery.query), &binding_.estimator());
    step = planner_.Apply(std::move(step), subquery);
  }
  return planner_.Project(planner_.Filter(std::move(step), returning.checks), returning.columns);
}

absl::StatusOr<std::vector<PolicyCheck>> ChangePlanner::PolicyChecksOf(CheckedRow row, bool reads) {
  if (!target_->has_policies()) return std::vector<PolicyCheck>();
  const WithinView within(&binding_, target_->innermost_view());
  ASSIGN_OR_RETURN(std::vector<PolicyCheck> checks,
                   BindPolicyChecks(&binding_, table(), first_, row, reads && target_->is_read()));
  for (PolicyCheck& check : checks) {
    if (Waits(*check.condition)) binding_.NeedReadPoint();
    check.condition = planner_.Lower(check.condition, RowLayout(table(), first_));
  }
  return checks;
}

// --- UPDATE and DELETE ---

absl::StatusOr<logical::RelationPtr> ChangePlanner::TargetRows(RowLock lock, bool only) {
  if (table().kind != Table::Kind::kView) {
    TableColumns columns = binding_.ColumnsOf(table(), first_, only);
    columns.by_primary_key = role_ == Role::kBatch;
    logical::RelationPtr scan = logical::Make(logical::Scan{.table = columns, .lock = lock});
    if (!target_->has_policies()) return scan;
    barrier_ = Barrier(std::move(scan));
    return barrier_;
  }
  ASSIGN_OR_RETURN(Query query, ExpandView(&binding_, table(), -1));
  RETURN_IF_ERROR(ResolveUnknown(&binding_, &query.columns));
  logical::Extend rows{.input = std::move(query.relation), .columns = {}};
  for (size_t i = 0; i < table().columns.size(); ++i)
    rows.columns.push_back({first_ + i, query.columns[i].value});
  return logical::Make(std::move(rows));
}

absl::StatusOr<From> ChangePlanner::BindRows(const syntax::TableName& name,
                                             const std::vector<syntax::FromItemPtr>& others,
                                             const syntax::ExpressionPtr& where, bool current_of,
                                             RowLock lock, int position) {
  Scope scope(nullptr, &with_);
  Found found;
  ASSIGN_OR_RETURN(const auto views, target_->AddTo(&scope, name, first_, &found));
  const bool scan_locks = binding_.isolation() == Isolation::kSerializable;
  ASSIGN_OR_RETURN(
      logical::RelationPtr rows,
      TargetRows(scan_locks ? RowLock::kExclusive : RowLock::kPlain, target_->IsOnly(name)));
  rows = ApplySubqueries(std::move(rows), std::move(found.subqueries));
  ASSIGN_OR_RETURN(rows, target_->Restrict(views, std::move(rows)));
  if (!others.empty()) {
    ASSIGN_OR_RETURN(From from, BindFrom(&binding_, others, nullptr, &with_));
    others_ = std::move(from.scope);
    RETURN_IF_ERROR(scope.Append(others_, position));
    rows = Combine(std::move(rows), std::move(from.relation));
  }
  if (where != nullptr) {
    ASSIGN_OR_RETURN(rows, BindWhere(&binding_, scope, *where, kWhere, std::move(rows)));
  }
  if (current_of) {
    ASSIGN_OR_RETURN(std::vector<ExpressionPtr> key,
                     BindCurrentOf(&binding_, scope.tables().front()));
    rows = Filter(std::move(rows), std::move(key));
  }
  if (!scan_locks && table().kind != Table::Kind::kView) {
    rows = logical::Make(logical::LockRows{.input = std::move(rows),
                                           .tables = {binding_.ColumnsOf(table(), first_)},
                                           .lock = lock,
                                           .for_change = role_ != Role::kWithQuery});
  }
  return From{.relation = std::move(rows), .scope = std::move(scope)};
}

absl::Status ChangePlanner::Authorize(PrivilegeSet privilege, const std::vector<size_t>& columns) {
  target_->NeedToWrite(privilege, columns);
  target_->NeedToRead();
  if (barrier_ == nullptr) return absl::OkStatus();
  const WithinView within(&binding_, target_->innermost_view());
  logical::RelationPtr& rows = logical::As<logical::Limit>(barrier_)->input;
  const PrivilegeSet commands = privilege | (target_->is_read() ? privilege::kSelect : 0);
  ASSIGN_OR_RETURN(rows, KeepVisibleRows(&binding_, table(), first_, commands, rows));
  return absl::OkStatus();
}

Step ChangePlanner::ReadRows(logical::RelationPtr rows, const AttributeSet& wanted) {
  if (!others_.tables().empty() && table().kind != Table::Kind::kView) {
    // A row is changed once, however many others it is joined with.
    logical::Distinct distinct{.input = std::move(rows), .keys = {}};
    for (const size_t column : table().IdentifyingColumns())
      distinct.keys.push_back(binding_.Ref(first_ + column));
    rows = logical::Make(std::move(distinct));
  }
  return planner_.BuildWith(*Simplify(std::move(rows), &binding_.estimator()),
                            RowLayout(table(), first_), wanted);
}

absl::StatusOr<Step> ChangePlanner::Plan(const syntax::Update& update) {
  RETURN_IF_ERROR(BindWith(update.with));
  RETURN_IF_ERROR(FindTarget(update.table, Trigger::kUpdate, update.position));
  ASSIGN_OR_RETURN(From rows, BindRows(update.table, update.from, update.where, update.current_of,
                                       RowLock::kExclusive, update.position));
  Found found;
  ExpressionBinder binder(&binding_, &rows.scope, {.name = "UPDATE"}, &found);
  ASSIGN_OR_RETURN(const Values values, BindAssignments(update.assignments, first_, &binder));
  auto plan = NewPlan<UpdatePlan>();
  for (size_t i = 0; i < values.size(); ++i) {
    if (values[i] == nullptr) continue;
    plan.columns.push_back(i);
    plan.values.push_back(values[i]);
  }
  ASSIGN_OR_RETURN(Returning returning,
                   BindReturning(update.table, update.returning, /*new_rows=*/true));
  RETURN_IF_ERROR(Authorize(privilege::kUpdate, plan.columns));
  ASSIGN_OR_RETURN(plan.policies.updated, PolicyChecksOf(CheckedRow::kUpdated));
  std::vector<ExpressionPtr*> outputs;
  outputs.reserve(plan.values.size());
  for (ExpressionPtr& value : plan.values) outputs.push_back(&value);
  DelayColumns(&rows.relation, outputs, binding_.estimator());
  AttributeSet wanted = returning.Inputs();
  wanted.AddAll(AttributesOf(plan.values));
  Step input =
      ReadRows(ApplySubqueries(std::move(rows.relation), std::move(found.subqueries)), wanted);
  // Subqueries must not see the statement's writes, so they run while the rows are read.
  for (ExpressionPtr& value : plan.values) {
    if (HasSubquery(value)) value = planner_.Append(value, &input);
  }
  plan.values = planner_.Lower(plan.values, input.layout);
  plan.input = input.plan;
  return Finish(std::move(plan), input.plan->rows, input.layout, std::move(returning));
}

absl::StatusOr<Step> ChangePlanner::Plan(const syntax::Delete& deletion) {
  RETURN_IF_ERROR(BindWith(deletion.with));
  RETURN_IF_ERROR(FindTarget(deletion.table, Trigger::kDelete, deletion.position));
  ASSIGN_OR_RETURN(From rows, BindRows(deletion.table, deletion.using_tables, deletion.where,
                                       deletion.current_of, RowLock::kDelete, deletion.position));
  ASSIGN_OR_RETURN(Returning returning,
                   BindReturning(deletion.table, deletion.returning, /*new_rows=*/false));
  RETURN_IF_ERROR(Authorize(privilege::kDelete, {}));
  const Step input = ReadRows(std::move(rows.relation), returning.Inputs());
  auto plan = NewPlan<DeletePlan>();
  plan.input = input.plan;
  return Finish(std::move(plan), input.plan->rows, input.layout, std::move(returning));
}

}  // namespace sql
