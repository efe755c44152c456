// The part of ChangePlanner that plans MERGE.
//
// The source is joined with the target, and one more column names the action for each joined row.
// At the weaker isolation levels, the rows that have an action are then locked. READ COMMITTED
// joins and chooses again for a row that has changed, so it may turn into one without a match.
#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/optimize/rewrite.h"
#include "sql/engine/plan/write/change_planner.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

using MergeVerb = syntax::Merge::When::Action;

absl::Status CheckMergeTarget(const Table& table) {
  if (table.kind == Table::Kind::kStored && !table.is_materialized_view()) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                   .message = absl::StrCat("cannot execute MERGE on relation \"", table.name, "\""),
                   .detail = "This operation is supported only for tables."});
}

ExpressionPtr HasValue(ExpressionPtr value) {
  return MakeExpression(kBooleanType, NotExpression{MakeExpression(
                                          kBooleanType, IsNullExpression{std::move(value)})});
}

}  // namespace

absl::StatusOr<From> ChangePlanner::BindMergeJoin(const syntax::Merge& merge) {
  ASSIGN_OR_RETURN(From source, BindFrom(&binding_, merge.source, nullptr, &with_));
  others_ = std::move(source.scope);
  From both{.relation = nullptr, .scope = Scope(nullptr, &with_)};
  Found found{.reach = Found::Reach::kSometimes};  // Only pairs of rows reach the condition.
  RETURN_IF_ERROR(target_->AddTo(&both.scope, merge.table, first_, &found).status());
  RETURN_IF_ERROR(both.scope.Append(others_, merge.position));
  ASSIGN_OR_RETURN(
      ExpressionPtr on,
      ExpressionBinder(&binding_, &both.scope, kJoinConditions, &found).BindCondition(*merge.on));
  const bool scan_locks = binding_.isolation() == Isolation::kSerializable;
  ASSIGN_OR_RETURN(
      logical::RelationPtr target,
      TargetRows(scan_locks ? RowLock::kExclusive : RowLock::kPlain, target_->IsOnly(merge.table)));
  if (std::ranges::all_of(merge.whens, &syntax::Merge::When::matched)) {
    both.relation =
        logical::Filter(Combine(std::move(source.relation), std::move(target)), {std::move(on)});
  } else {
    both.relation = logical::Make(logical::PairJoin{.kind = JoinKind::kLeft,
                                                    .left = std::move(source.relation),
                                                    .right = std::move(target),
                                                    .conditions = {std::move(on)}});
  }
  return both;
}

absl::StatusOr<MergePlan::Action> ChangePlanner::BindMergeAction(const syntax::Merge::When& when,
                                                                 const Scope& scope) {
  Found found{.reach = Found::Reach::kSometimes};
  MergePlan::Action action{.event = Trigger::kDelete};
  Values values;
  if (when.action == MergeVerb::kInsert) {
    action.event = Trigger::kInsert;
    std::vector<size_t> columns;
    ExpressionBinder binder(&binding_, &scope, {.name = "VALUES"}, &found);
    ASSIGN_OR_RETURN(values, BindNewRow(when.insert, when.values, &binder, &columns));
    target_->NeedToWrite(privilege::kInsert, columns);
  } else if (when.action == MergeVerb::kUpdate) {
    action.event = Trigger::kUpdate;
    ExpressionBinder binder(&binding_, &scope, {.name = "UPDATE"}, &found);
    ASSIGN_OR_RETURN(values, BindAssignments(when.assignments, first_, &binder));
  }
  for (size_t i = 0; i < values.size(); ++i) {
    if (values[i] == nullptr) continue;
    action.columns.push_back(i);
    action.values.push_back(values[i]);
  }
  if (action.event == Trigger::kUpdate) target_->NeedToWrite(privilege::kUpdate, action.columns);
  if (action.event == Trigger::kDelete) target_->NeedToWrite(privilege::kDelete, {});
  if (std::ranges::any_of(action.values, HasSubquery)) binding_.NeedReadPoint();
  return action;
}

absl::StatusOr<ExpressionPtr> ChangePlanner::BindMergeClauses(const syntax::Merge& merge,
                                                              const Scope& both, MergePlan* plan) {
  Scope source(nullptr, &with_);
  RETURN_IF_ERROR(source.Append(others_, merge.position));
  const ExpressionPtr matched = HasValue(binding_.Ref(first_ + table().IdentifyingColumns()[0]));
  const ExpressionPtr nothing = MakeConstant(kIntegerType, Datum());
  CaseExpression choice{.whens = {}, .otherwise = nothing};
  for (const syntax::Merge::When& when : merge.whens) {
    const Scope& scope = when.matched ? both : source;
    ExpressionPtr applies =
        when.matched ? matched : MakeExpression(kBooleanType, NotExpression{matched});
    if (when.condition != nullptr) {
      Found found{.reach = Found::Reach::kSometimes};
      const Clause clause{.name = "MERGE WHEN conditions", .condition_name = "WHEN"};
      ASSIGN_OR_RETURN(
          ExpressionPtr condition,
          ExpressionBinder(&binding_, &scope, clause, &found).BindCondition(*when.condition));
      applies = MakeAnd({std::move(applies), std::move(condition)});
    }
    choice.whens.emplace_back(std::move(applies), nothing);
    if (when.action == MergeVerb::kNothing) continue;
    choice.whens.back().second =
        MakeConstant(kIntegerType, Datum(static_cast<int64_t>(plan->actions.size())));
    ASSIGN_OR_RETURN(plan->actions.emplace_back(), BindMergeAction(when, scope));
  }
  return MakeExpression(kIntegerType, std::move(choice));
}

// The join sees the rows that SELECT may see. An action on one that its own policies hide fails.
absl::Status ChangePlanner::AuthorizeMerge(MergePlan* plan) {
  if (target_->is_read()) {
    target_->NeedToRead();
  } else if (plan->actions.empty()) {
    target_->NeedToWrite(privilege::kSelect, {});
  }
  if (barrier_ == nullptr) return absl::OkStatus();
  logical::RelationPtr& rows = logical::As<logical::Limit>(barrier_)->input;
  ASSIGN_OR_RETURN(rows, KeepVisibleRows(&binding_, table(), first_, privilege::kSelect, rows));
  ASSIGN_OR_RETURN(plan->policies.inserted, PolicyChecksOf(CheckedRow::kInserted, /*reads=*/false));
  ASSIGN_OR_RETURN(plan->policies.updated, PolicyChecksOf(CheckedRow::kUpdated));
  for (MergePlan::Action& action : plan->actions) {
    if (action.event == Trigger::kInsert) continue;
    const CheckedRow row =
        action.event == Trigger::kUpdate ? CheckedRow::kMergeUpdates : CheckedRow::kMergeDeletes;
    ASSIGN_OR_RETURN(action.old_row_checks, PolicyChecksOf(row, /*reads=*/false));
  }
  return absl::OkStatus();
}

absl::StatusOr<Step> ChangePlanner::Plan(const syntax::Merge& merge) {
  RETURN_IF_ERROR(BindWith(merge.with));
  ASSIGN_OR_RETURN(const Table* const named, FindTable(binding_, merge.table, merge.position));
  RETURN_IF_ERROR(CheckMergeTarget(*named));
  RETURN_IF_ERROR(FindTarget(merge.table, Trigger::kUpdate, merge.position));
  ASSIGN_OR_RETURN(From join, BindMergeJoin(merge));
  auto plan = NewPlan<MergePlan>();
  ASSIGN_OR_RETURN(ExpressionPtr choose, BindMergeClauses(merge, join.scope, &plan));
  RETURN_IF_ERROR(AuthorizeMerge(&plan));

  const Attribute choice = binding_.Add("action", kIntegerType);
  logical::RelationPtr rows = logical::Make(
      logical::Extend{.input = std::move(join.relation), .columns = {{choice, std::move(choose)}}});
  if (binding_.isolation() != Isolation::kSerializable) {
    const bool deletes =
        std::ranges::count(plan.actions, Trigger::kDelete, &MergePlan::Action::event) > 0;
    rows = logical::Make(logical::LockRows{
        .input = logical::Filter(std::move(rows), {HasValue(binding_.Ref(choice))}),
        .tables = {binding_.ColumnsOf(table(), first_)},
        .lock = deletes ? RowLock::kDelete : RowLock::kExclusive,
        .rechecks_deleted = true});
  }
  AttributeSet wanted;
  wanted.Add(choice);
  std::set<size_t> assigned;
  for (const MergePlan::Action& action : plan.actions) {
    wanted.AddAll(AttributesOf(action.values));
    if (action.event == Trigger::kUpdate)
      assigned.insert(action.columns.begin(), action.columns.end());
  }
  const Step input = planner_.BuildWith(*Simplify(std::move(rows), &binding_.estimator()),
                                        RowLayout(table(), first_), wanted);
  for (MergePlan::Action& action : plan.actions)
    action.values = planner_.Lower(action.values, input.layout);
  plan.assigned.assign(assigned.begin(), assigned.end());
  plan.choice = std::ranges::find(input.layout, choice) - input.layout.begin();
  plan.input = input.plan;
  return planner_.MakeStep(std::move(plan), {}, input.plan->rows);
}

}  // namespace sql
