#include "sql/engine/exec/write/table_triggers.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/write/constraint_queue.h"
#include "sql/engine/rows/column_coding.h"
#include "sql/engine/types/altered_types.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {

using runtime::Task;

namespace {

// PostgreSQL enforces foreign keys with triggers whose names begin like this.
constexpr char kForeignKeyTriggers[] = "RI_ConstraintTrigger_";

// A pending commit timestamp has no value yet, so a trigger sees a null.
Datum SeenByTrigger(const Table& table, const Row* row, size_t column) {
  const bool unknown =
      row == nullptr || IsPendingCommitTimestamp(table.columns[column].type, (*row)[column]);
  return unknown ? Datum() : (*row)[column];
}

void AppendVisible(const Table& table, const Row* row, Row* values) {
  for (size_t i = 0; row != nullptr && i < table.columns.size(); ++i) {
    if (!table.columns[i].hidden) values->push_back(SeenByTrigger(table, row, i));
  }
}

Datum TriggerRecord(const TableRules& rules, const Row* row) {
  if (row == nullptr) return {};
  Record record{rules.row_type, {}};
  AppendVisible(*rules.table, row, &record.fields);
  return Datum(std::move(record));
}

absl::Status CheckReturnedRow(const Record& returned, const Type& row_type) {
  const std::vector<RecordField>& found = FieldsOf(returned.type);
  const std::vector<RecordField>& expected = FieldsOf(row_type);
  std::string detail;
  for (size_t i = 0; i < std::min(found.size(), expected.size()) && detail.empty(); ++i) {
    const Type& type = expected[i].type;
    if (SameType(found[i].type, type) && (type.modifier < 0 || found[i].type == type)) continue;
    detail = absl::StrCat("Returned type ", TypeName(found[i].type),
                          " does not match expected type ", TypeName(type), " in column ", i + 1);
  }
  if (detail.empty() && found.size() != expected.size()) {
    detail = absl::StrCat("Number of returned columns (", found.size(),
                          ") does not match expected column count (", expected.size(), ")");
  }
  if (detail.empty()) return absl::OkStatus();
  return SqlError(
      {.sqlstate = sqlstate::kDatatypeMismatch,
       .message = "returned row structure does not match the structure of the triggering table",
       .detail = detail + "."});
}

}  // namespace

TableTriggers::TableTriggers(const TableRules* rules, const std::vector<size_t>* assigned,
                             ExecutionContext* context)
    : rules_(*rules), table_(*rules->table), context_(*context) {
  for (const BoundTrigger& bound : rules->triggers) {
    const Trigger& trigger = *bound.definition;
    if (!context->session->Fires(trigger)) continue;
    enabled_.push_back(&bound);
    if (!trigger.for_each_row) continue;
    if (trigger.timing != Trigger::Timing::kAfter) preceded_ |= trigger.events;
    conditions_wait_ |= bound.condition != nullptr && Waits(*bound.condition);
  }
  if (assigned == nullptr) return;
  for (const size_t column : *assigned) updated_.push_back(table_.columns[column].id);
  for (const Column& column : table_.columns) {
    const auto is_read = [&](ColumnId input) { return column.generation.Reads(table_.id, input); };
    if (column.generated() && (Precede(Trigger::kUpdate) || std::ranges::any_of(updated_, is_read)))
      updated_.push_back(column.id);
  }
  const auto updates_first = [this](const BoundTrigger* bound) {
    const Trigger& trigger = *bound->definition;
    return trigger.for_each_row && trigger.timing != Trigger::Timing::kAfter &&
           Selects(trigger, Trigger::kUpdate);
  };
  if (std::ranges::none_of(enabled_, updates_first)) preceded_ &= ~unsigned{Trigger::kUpdate};
}

bool TableTriggers::Selects(const Trigger& trigger, Trigger::Event event) const {
  return trigger.Has(event) &&
         (event != Trigger::kUpdate || trigger.columns.empty() ||
          std::ranges::find_first_of(trigger.columns, updated_) != trigger.columns.end());
}

Task<absl::StatusOr<bool>> TableTriggers::Holds(const BoundTrigger* trigger, const Row* before,
                                                const Row* after) const {
  if (trigger->condition == nullptr) co_return true;
  Row both;
  both.reserve(2 * table_.columns.size());
  for (const Row* const row : {before, after}) {
    for (size_t i = 0; i < table_.columns.size(); ++i)
      both.push_back(SeenByTrigger(table_, row, i));
  }
  Evaluator condition(*trigger->condition, On(&context_, &both), Evaluator::Use::kFilter);
  if (!condition.Run()) co_await condition.Finish();
  co_return condition.TakeIsTrue();
}

Task<absl::Status> TableTriggers::BeginStatement(Trigger::Event event) {
  ChangeSet& changes = context_.constraints->ChangesOf(rules_, event);
  const bool first = !std::exchange(changes.begun, true);
  for (const BoundTrigger* const bound : enabled_) {
    const Trigger& trigger = *bound->definition;
    if (!Selects(trigger, event)) continue;
    if (!trigger.old_table.empty()) captures_old_ |= event;
    if (!trigger.new_table.empty()) captures_new_ |= event;
    if (!first || trigger.for_each_row || trigger.timing != Trigger::Timing::kBefore) continue;
    CO_ASSIGN_OR_RETURN(const bool holds, co_await Holds(bound, nullptr, nullptr));
    const TriggerCall call{&table_, &trigger, event, rules_.row_type};
    if (holds) CO_RETURN_IF_ERROR((co_await context_.session->Fire(&call)).status());
  }
  if (((captures_old_ | captures_new_) & event) != 0 && changes.rows == nullptr)
    changes.rows = std::make_shared<TransitionTables>(context_.memory);
  co_return absl::OkStatus();
}

Task<absl::Status> TableTriggers::EndStatement(Trigger::Event event) {
  ChangeSet& changes = context_.constraints->ChangesOf(rules_, event);
  const Datum step(++changes.steps);
  for (const BoundTrigger* const bound : enabled_) {
    const Trigger& trigger = *bound->definition;
    if (trigger.for_each_row || trigger.timing != Trigger::Timing::kAfter ||
        !Selects(trigger, event))
      continue;
    CO_ASSIGN_OR_RETURN(const bool holds, co_await Holds(bound, nullptr, nullptr));
    if (holds) CO_RETURN_IF_ERROR(context_.constraints->AddTrigger(&changes, &trigger, {step}));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<bool>> TableTriggers::FireBefore(const Row* before, Row* after) {
  TriggerCall call{.table = &table_,
                   .event = EventOf(before, after),
                   .row_type = rules_.row_type,
                   .old_row = TriggerRecord(rules_, before),
                   .assigned = &updated_};
  for (const BoundTrigger* const bound : enabled_) {
    call.trigger = bound->definition;
    if (!call.trigger->for_each_row || call.trigger->timing == Trigger::Timing::kAfter ||
        !Selects(*call.trigger, call.event))
      continue;
    CO_ASSIGN_OR_RETURN(const bool holds, co_await Holds(bound, before, after));
    if (!holds) continue;
    // A routine does not see the old generated values in NEW, but a built-in function does. The new
    // values are computed after the last of these triggers.
    if (before != nullptr && after != nullptr && call.trigger->built_in_function.empty()) {
      for (const ComputedColumn& generated : rules_.generated) (*after)[generated.column] = Datum();
    }
    call.new_row = TriggerRecord(rules_, after);
    CO_ASSIGN_OR_RETURN(const Datum returned, co_await context_.session->Fire(&call));
    if (returned.is_null()) co_return false;
    if (returned.Shares(call.new_row) || (after == nullptr && returned.Shares(call.old_row)))
      continue;
    CO_RETURN_IF_ERROR(CheckReturnedRow(returned.record(), rules_.row_type));
    for (size_t i = 0, field = 0; after != nullptr && i < table_.columns.size(); ++i) {
      if (table_.columns[i].hidden) continue;
      const Datum& value = returned.record().fields[field++];
      if (!value.is_null() || !IsPendingCommitTimestamp(table_.columns[i].type, (*after)[i]))
        (*after)[i] = value;
    }
  }
  co_return true;
}

Task<absl::Status> TableTriggers::QueueAfter(const Row* before, const Row* after,
                                             const Row* moved_to) {
  const Trigger::Event event = EventOf(before, after);
  ConstraintQueue& queue = *context_.constraints;
  bool noted = false;
  for (const BoundTrigger* const bound : enabled_) {
    const Trigger& trigger = *bound->definition;
    if (!trigger.for_each_row || trigger.timing != Trigger::Timing::kAfter ||
        !Selects(trigger, event))
      continue;
    CO_ASSIGN_OR_RETURN(const bool holds, co_await Holds(bound, before, after));
    if (!holds) continue;
    if (trigger.name > kForeignKeyTriggers && !std::exchange(noted, true))
      CO_RETURN_IF_ERROR(queue.Note(rules_, before, after, moved_to));
    Row values;
    AppendVisible(table_, before, &values);
    AppendVisible(table_, after, &values);
    CO_RETURN_IF_ERROR(
        queue.AddTrigger(&queue.ChangesOf(rules_, event), &trigger, std::move(values)));
  }
  if (!noted) CO_RETURN_IF_ERROR(queue.Note(rules_, before, after, moved_to));
  co_return Capture(event, before, after);
}

absl::Status TableTriggers::Capture(Trigger::Event event, const Row* before, const Row* after) {
  for (const bool is_new : {false, true}) {
    const Row* const row = is_new ? after : before;
    if (row == nullptr || ((is_new ? captures_new_ : captures_old_) & event) == 0) continue;
    TransitionTables& tables = *context_.constraints->ChangesOf(rules_, event).rows;
    Row values;
    AppendVisible(table_, row, &values);
    RETURN_IF_ERROR((is_new ? tables.new_rows : tables.old_rows).Add(std::move(values)));
  }
  return absl::OkStatus();
}

TriggerCall QueuedCall(const ChangeSet& changes, const Trigger* trigger, const Row& values) {
  TriggerCall call{changes.rules->table, trigger, changes.event, changes.rules->row_type};
  if (!trigger->for_each_row) return call;
  const auto width = std::ssize(FieldsOf(call.row_type));
  if (call.event != Trigger::kInsert)
    call.old_row = Datum(Record{call.row_type, Row(values.begin(), values.begin() + width)});
  if (call.event != Trigger::kDelete)
    call.new_row = Datum(Record{call.row_type, Row(values.end() - width, values.end())});
  return call;
}

Task<absl::Status> FireQueuedTrigger(ChangeSet* changes, const Trigger* trigger, Row values,
                                     const ExecutionContext* context) {
  if (!trigger->for_each_row && values.front().integer() != changes->steps)
    co_return absl::OkStatus();
  TriggerCall call = QueuedCall(*changes, trigger, values);
  if (trigger->has_transition_table()) {
    changes->closed = true;
    call.transition_tables = changes->rows;
  }
  co_return (co_await context->session->Fire(&call)).status();
}

}  // namespace sql
