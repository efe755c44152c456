#include "sql/exec/aggregate_calls.h"

#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/step.h"

namespace sql {

AggregateCalls::AggregateCalls(const std::vector<AggregateCallPlan>* calls,
                               const ExecutionContext* context)
    : context_(*context), memory_(context) {
  calls_.reserve(calls->size());  // Sorters point into the calls, which must not move.
  for (const AggregateCallPlan& plan : *calls) {
    Call& call = calls_.emplace_back(Call{.plan = &plan});
    if (plan.arguments.size() == 1) call.only_column = As<ColumnRef>(plan.arguments.front());
    if (plan.order.empty()) continue;
    size_t width = plan.arguments.size();
    for (const SortKey& key : plan.order) {
      call.order.push_back({MakeColumnRef(key.expression->type, width++, ""), key.order});
    }
    call.sorter.emplace(&call.order, width, context);
  }
}

absl::StatusOr<AggregateCalls::Group> AggregateCalls::Begin() {
  Group group(calls_.size());
  for (size_t i = 0; i < calls_.size(); ++i) {
    const AggregateCallPlan& plan = *calls_[i].plan;
    State& state = group[i];
    state.accumulator = plan.aggregate->make(*plan.aggregate);
    if (plan.distinct) {
      state.seen = std::make_unique<KeyTable>(TypesOf(plan.arguments), &context_);
    }
    state.bytes = sizeof(State) + state.accumulator->bytes();
    RETURN_IF_ERROR(memory_.Take(state.bytes));
  }
  return group;
}

absl::Status AggregateCalls::Add(const Row& row, Group* group) {
  for (size_t i = 0; i < calls_.size(); ++i) {
    const Call& call = calls_[i];
    const AggregateCallPlan& plan = *call.plan;
    State* const state = &(*group)[i];
    if (plan.filter != nullptr) {
      ASSIGN_OR_RETURN(const bool holds, Holds(*plan.filter, On(&context_, &row)));
      if (!holds) continue;
    }
    if (plan.distinct || call.sorter) {
      RETURN_IF_ERROR(Collect(call, row, state));
    } else if (call.only_column != nullptr) {
      RETURN_IF_ERROR(Accumulate({&row[call.only_column->slot], 1}, state));
    } else {
      RETURN_IF_ERROR(EvaluateAll(plan.arguments, &context_, &row, &arguments_));
      RETURN_IF_ERROR(Accumulate(arguments_, state));
    }
  }
  return absl::OkStatus();
}

absl::Status AggregateCalls::Accumulate(absl::Span<const Datum> arguments, State* state) {
  RETURN_IF_ERROR(state->accumulator->Add(arguments));
  return Count(state);
}

absl::Status AggregateCalls::Count(State* state) {
  const size_t bytes = sizeof(State) + state->accumulator->bytes();
  if (bytes <= state->bytes) return absl::OkStatus();
  RETURN_IF_ERROR(memory_.Take(bytes - state->bytes));
  state->bytes = bytes;
  return absl::OkStatus();
}

absl::Status AggregateCalls::Collect(const Call& call, const Row& row, State* state) {
  RETURN_IF_ERROR(EvaluateAll(call.plan->arguments, &context_, &row, &arguments_));
  if (call.plan->distinct) {
    Row key = arguments_;
    ASSIGN_OR_RETURN(const KeyTable::Added added, state->seen->Add(&key));
    if (!added.is_new) return absl::OkStatus();
    if (!call.sorter) return Accumulate(arguments_, state);
  }
  for (const SortKey& key : call.plan->order) {
    ASSIGN_OR_RETURN(Datum value, Evaluate(*key.expression, On(&context_, &row)));
    arguments_.push_back(std::move(value));
  }
  const size_t bytes = BytesOf(arguments_);
  RETURN_IF_ERROR(memory_.Take(bytes));
  state->bytes += bytes;
  state->unsorted.push_back(std::move(arguments_));
  return absl::OkStatus();
}

void AggregateCalls::Save(const Group& group, Row* values) {
  for (const State& state : group) state.accumulator->Save(values);
}

absl::Status AggregateCalls::Merge(absl::Span<const Datum> values, Group* group) {
  for (State& state : *group) {
    const size_t count = state.accumulator->saved_values();
    RETURN_IF_ERROR(state.accumulator->Merge(values.first(count)));
    RETURN_IF_ERROR(Count(&state));
    values.remove_prefix(count);
  }
  return absl::OkStatus();
}

absl::Status AggregateCalls::Finish(Group* group, Row* results) {
  for (size_t i = 0; i < calls_.size(); ++i) {
    State& state = (*group)[i];
    if (calls_[i].sorter) {
      calls_[i].sorter->Sort(&state.unsorted);
      const size_t width = calls_[i].plan->arguments.size();
      for (const Row& row : state.unsorted) {
        RETURN_IF_ERROR(Accumulate(absl::MakeConstSpan(row).first(width), &state));
      }
    }
    ASSIGN_OR_RETURN(Datum result, state.accumulator->Finish());
    results->push_back(std::move(result));
    memory_.Give(state.bytes);
  }
  group->clear();
  return absl::OkStatus();
}

}  // namespace sql
