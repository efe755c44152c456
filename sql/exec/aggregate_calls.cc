#include "sql/exec/aggregate_calls.h"

#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/step.h"

namespace sql {

AggregateCalls::AggregateCalls(const std::vector<AggregateCallPlan>* calls,
                               const ExecutionContext* context)
    : context_(*context), memory_(context) {
  calls_.reserve(calls->size());
  for (const AggregateCallPlan& plan : *calls) {
    Call& call = calls_.emplace_back(Call{.plan = &plan});
    if (plan.arguments.size() == 1) call.only_column = As<ColumnRef>(plan.arguments.front());
    if (plan.distinct) {
      std::vector<Type> types = TypesOf(plan.arguments);
      types.insert(types.begin(), kBigintType);
      call.distinct = std::make_unique<DistinctRows>(std::move(types), context);
    }
    if (plan.order.empty()) continue;
    std::vector<SortColumn> columns;
    columns.reserve(plan.order.size());
    size_t slot = 1 + plan.arguments.size();
    for (const SortKey& key : plan.order)
      columns.push_back({slot++, key.expression->type, key.order});
    call.sorter = std::make_unique<RowSorter>(std::move(columns), context->memory);
  }
}

absl::Status AggregateCalls::AddGroup() {
  for (Call& call : calls_) {
    const Function& aggregate = *call.plan->aggregate;
    call.states.push_back({.accumulator = aggregate.accumulate()});
    RETURN_IF_ERROR(Count(&call.states.back()));
  }
  return absl::OkStatus();
}

absl::Status AggregateCalls::Add(const Row& row, size_t group) {
  for (Call& call : calls_) {
    const AggregateCallPlan& plan = *call.plan;
    State* const state = &call.states[group];
    if (plan.filter != nullptr) {
      ASSIGN_OR_RETURN(const bool holds, Holds(*plan.filter, On(&context_, &row)));
      if (!holds) continue;
    }
    if (plan.distinct || call.sorter) {
      RETURN_IF_ERROR(AddEntry(row, group, &call));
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

absl::Status AggregateCalls::AddEntry(const Row& row, size_t group, Call* call) {
  RETURN_IF_ERROR(EvaluateAll(call->plan->arguments, &context_, &row, &arguments_));
  arguments_.emplace(arguments_.begin(), static_cast<int64_t>(group));
  Row entry = arguments_;
  for (const SortKey& key : call->plan->order) {
    ASSIGN_OR_RETURN(entry.emplace_back(), Evaluate(*key.expression, On(&context_, &row)));
  }
  if (call->distinct != nullptr) {
    ASSIGN_OR_RETURN(const bool first, call->distinct->Add(&arguments_, entry));
    if (!first) return absl::OkStatus();
  }
  return SortOrAccumulate(std::move(entry), call);
}

absl::Status AggregateCalls::SortOrAccumulate(Row entry, Call* call) {
  const auto arguments = absl::MakeConstSpan(entry).subspan(1, call->plan->arguments.size());
  State* const state = &call->states[entry[0].integer()];
  if (call->sorter == nullptr) return Accumulate(arguments, state);
  state->accumulator->Preview(arguments);
  return call->sorter->Add(std::move(entry));
}

absl::Status AggregateCalls::EndInput() {
  for (Call& call : calls_) {
    // The stage is moved out of the call first, so its entries pass to the next stage.
    const auto drain = [&](auto stage) -> absl::Status {
      if (stage == nullptr) return absl::OkStatus();
      RETURN_IF_ERROR(stage->Finish());
      while (stage->remaining() > 0) {
        ASSIGN_OR_RETURN(Row entry, stage->Take());
        RETURN_IF_ERROR(SortOrAccumulate(std::move(entry), &call));
      }
      return absl::OkStatus();
    };
    RETURN_IF_ERROR(drain(std::move(call.distinct)));
    RETURN_IF_ERROR(drain(std::move(call.sorter)));
  }
  return absl::OkStatus();
}

absl::Status AggregateCalls::Merge(absl::Span<const Datum> values, size_t group) {
  for (Call& call : calls_) {
    State& state = call.states[group];
    const size_t count = state.accumulator->saved_values();
    RETURN_IF_ERROR(state.accumulator->Merge(values.first(count)));
    RETURN_IF_ERROR(Count(&state));
    values.remove_prefix(count);
  }
  return absl::OkStatus();
}

absl::Status AggregateCalls::Finish(size_t group, Row* results) {
  for (Call& call : calls_) {
    const State state = std::move(call.states[group]);
    ASSIGN_OR_RETURN(Datum result, state.accumulator->Finish());
    results->push_back(std::move(result));
    memory_.Give(state.bytes);
  }
  return absl::OkStatus();
}

}  // namespace sql
