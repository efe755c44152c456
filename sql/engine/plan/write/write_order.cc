#include "sql/engine/plan/write/write_order.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/setting_calls.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/definitions/table_rules.h"
#include "sql/engine/plan/trees/step_parts.h"
#include "sql/engine/plan/write/routine_reach.h"

namespace sql {
namespace {

// What a call with effects uses: the sequence with this OID, or one of the two below.
using SharedState = int64_t;
constexpr SharedState kAnySequence = 0;
constexpr SharedState kNoSequence = -1;

SharedState StateUsedBy(const Call& call, const Catalog& catalog) {
  if (!IsSequenceFunction(call.function->name)) return kNoSequence;
  if (call.arguments.empty()) return kAnySequence;
  const Call* const cast = As<Call>(call.arguments[0]);
  const Constant* const name = As<Constant>(
      cast != nullptr && cast->function->is_cast ? cast->arguments[0] : call.arguments[0]);
  if (name == nullptr || name->value.is_null()) return kAnySequence;
  if (name->value.kind() != Datum::Kind::kText) return name->value.integer();
  const Table* const sequence = catalog.FindTable("", name->value.text());
  return sequence != nullptr ? SharedState{OidOf(*sequence)} : kAnySequence;
}

class WriteSurvey {
 public:
  explicit WriteSurvey(Binding* binding) : binding_(*binding), catalog_(binding->catalog()) {}

  // Visits the plan, and those of its parts that were not yet visited.
  absl::Status Visit(const Plan& plan) {
    AddStage({.plans = {&plan}});
    while (!open_.empty()) {
      const auto [step, stage] = open_.back();
      open_.pop_back();
      if (!seen_.insert(step->step).second) continue;
      if (!IsWriteStep(*step)) {
        Add(PartsOfStep(*step), stage);
        continue;
      }
      AddStage(PartsOfStep(*step));
      RETURN_IF_ERROR(VisitWrite(*step, stage));
    }
    return absl::OkStatus();
  }

  bool changes_overlap() const { return changes_overlap_; }
  bool NeedsRowByRow(bool may_read_settings) const {
    // The statement then tells its own writes from those of the trigger (RowChanger).
    if (changes_overlap_ && has_statement_trigger_) return true;
    if (changes_setting_) return true;
    if (calls_volatile_routine_ || writes_with_queue_ > 1 || SharesState()) return true;
    const bool has_other_effects = writes_ != 1 || !stages_by_state_.empty();
    if (!has_other_effects && !may_read_settings) return false;
    return std::ranges::any_of(row_triggers_, [&](ObjectId function) {
      const Routine* const routine = catalog_.FindRoutine(function);
      if (routine == nullptr) return false;
      const RoutineReach reach = ReachOf(*routine, &binding_);
      return reach.settings || (has_other_effects && reach.outside);
    });
  }

 private:
  using Stage = size_t;

  void AddStage(const StepParts& parts) { Add(parts, stages_++); }
  void Add(const StepParts& parts, Stage stage) {
    for (const Plan* const plan : parts.plans) open_.emplace_back(plan, stage);
    for (const Call* const call : parts.calls) {
      const Function& function = *call->function;
      if (ChangesSetting(function)) {
        changes_setting_ = true;
      } else if (function.routine == nullptr) {
        stages_by_state_[StateUsedBy(*call, catalog_)].insert(stage);
      } else if (function.volatility == Volatility::kVolatile) {
        calls_volatile_routine_ = true;
      } else if (UsesSequences(*function.routine)) {
        stages_by_state_[kAnySequence].insert(stage);
      }
    }
  }
  bool UsesSequences(const Routine& routine) {
    const auto [entry, is_new] = uses_sequences_.try_emplace(routine.id);
    if (is_new) entry->second = ReachOf(routine, &binding_).sequences;
    return entry->second;
  }

  static StepParts PartsOfAll(const std::vector<ExpressionPtr>& expressions) {
    StepParts parts;
    for (const ExpressionPtr& expression : expressions) parts.Add(expression);
    return parts;
  }
  void AddPolicies(const std::vector<PolicyCheck>& checks) {
    StepParts parts;
    for (const PolicyCheck& check : checks) parts.Add(check.condition);
    AddStage(parts);
  }
  void AddPolicies(const PolicyChecks& checks) {
    for (const auto* each : {&checks.inserted, &checks.updated, &checks.conflicting})
      AddPolicies(*each);
  }

  // `reader` is the stage that reads the step's rows.
  absl::Status VisitWrite(const Plan& step, Stage reader) {
    if (const auto* const insert = std::get_if<InsertPlan>(&step.node)) {
      Add(PartsOfAll(insert->returning), reader);
      AddPolicies(insert->policies);
      if (!insert->conflict || insert->conflict->update.empty())
        return VisitTarget(*insert->rules, Trigger::kInsert);
      StepParts parts = PartsOfAll(insert->conflict->update);
      parts.Add(insert->conflict->condition);
      AddStage(parts);
      return VisitTarget(*insert->rules, Trigger::kInsert | Trigger::kUpdate);
    }
    if (const auto* const update = std::get_if<UpdatePlan>(&step.node)) {
      Add(PartsOfAll(update->returning), reader);
      AddPolicies(update->policies);
      AddStage(PartsOfAll(update->values));
      return VisitTarget(*update->rules, Trigger::kUpdate);
    }
    if (const auto* const deletion = std::get_if<DeletePlan>(&step.node)) {
      Add(PartsOfAll(deletion->returning), reader);
      return VisitTarget(*deletion->rules, Trigger::kDelete);
    }
    const auto& merge = std::get<MergePlan>(step.node);
    AddPolicies(merge.policies);
    StepParts values;
    unsigned events = 0;
    for (const MergePlan::Action& action : merge.actions) {
      for (const ExpressionPtr& value : action.values) values.Add(value);
      AddPolicies(action.old_row_checks);
      events |= action.event;
    }
    AddStage(values);
    return VisitTarget(*merge.rules, events);
  }

  absl::Status VisitTarget(const TableRules& target, unsigned events) {
    ++writes_;
    const Table* root = target.table;
    while (root->partition) root = catalog_.ParentOf(*root);
    for (const Table* table :
         root->is_union() ? target.partitions->with_own_rules() : std::vector{root}) {
      if (events != Trigger::kInsert) changes_overlap_ |= !changed_.insert(table->id).second;
    }
    std::vector<const TableRules*> all = {&target};
    if (target.partitions != nullptr) {
      // An update may move a row, which fires the triggers of the other two events.
      if ((events & Trigger::kUpdate) != 0 && !root->is_union())
        events |= Trigger::kInsert | Trigger::kDelete;
      for (const Table* const partition : target.partitions->with_own_rules()) {
        ASSIGN_OR_RETURN(all.emplace_back(), RulesOf(catalog_, *partition));
      }
    }
    StepParts checks;
    bool queues = false;
    for (const TableRules* const rules : all) {
      queues |= (rules->ordered_events & events) != 0;
      AddRules(*rules, events, &checks);
    }
    AddStage(checks);
    writes_with_queue_ += queues ? 1 : 0;
    return absl::OkStatus();
  }

  void AddRules(const TableRules& rules, unsigned events, StepParts* checks) {
    if (events != Trigger::kDelete) {
      for (const ExpressionPtr& check : rules.checks) checks->Add(check);
      for (const ComputedColumn& generated : rules.generated) checks->Add(generated.value);
    }
    for (const BoundTrigger& bound : rules.triggers) {
      const Trigger& trigger = *bound.definition;
      if ((trigger.events & events) == 0) continue;
      checks->Add(bound.condition);
      if (trigger.timing == Trigger::Timing::kAfter) continue;
      has_statement_trigger_ |= !trigger.for_each_row;
      // It draws from sequences, which other stages may use too.
      calls_volatile_routine_ |= trigger.built_in_function == "autoinc";
      if (trigger.for_each_row && trigger.built_in_function.empty())
        row_triggers_.insert(trigger.function);
    }
  }

  bool SharesState() const {
    const auto any = stages_by_state_.find(kAnySequence);
    for (const auto& [state, stages] : stages_by_state_) {
      if (stages.size() > 1) return true;
      if (state != kNoSequence && any != stages_by_state_.end() && stages != any->second)
        return true;
    }
    return false;
  }

  Binding& binding_;
  const Catalog& catalog_;
  std::vector<std::pair<const Plan*, Stage>> open_;
  std::set<size_t> seen_;  // By Plan::step.
  Stage stages_ = 0;
  std::map<SharedState, std::set<Stage>> stages_by_state_;
  std::map<ObjectId, bool> uses_sequences_;
  std::set<ObjectId> row_triggers_;  // The functions of those that run before a row is written.
  std::set<TableId> changed_;        // The tables whose existing rows change, by their roots.
  size_t writes_ = 0;
  size_t writes_with_queue_ = 0;
  bool changes_overlap_ = false;
  bool has_statement_trigger_ = false;  // One that runs before the rows are read.
  bool calls_volatile_routine_ = false;
  bool changes_setting_ = false;
};

}  // namespace

absl::Status ChooseWriteOrder(PlannedStatement* statement, Binding* binding) {
  if (!statement->changes_rows) return absl::OkStatus();
  const bool has_stable_call = (statement->traits & kStable) != 0;
  if (statement->changes.empty() && (statement->traits & kVolatile) == 0 && !has_stable_call)
    return absl::OkStatus();
  WriteSurvey survey(binding);
  RETURN_IF_ERROR(survey.Visit(*statement->plan));
  for (const CommonTablePlan& change : statement->changes)
    RETURN_IF_ERROR(survey.Visit(*change.query));
  statement->changes_overlap = survey.changes_overlap();
  statement->row_by_row =
      (statement->traits & kWritesRows) != 0 || survey.NeedsRowByRow(has_stable_call);
  return absl::OkStatus();
}

}  // namespace sql
