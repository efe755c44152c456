#include "sql/exec/aggregate_calls.h"

#include <algorithm>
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
    call.states = GroupStates::Of(plan.aggregate);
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
    call.states->Grow(call.states->size() + 1);
    RETURN_IF_ERROR(Count(&call));
  }
  return absl::OkStatus();
}

absl::Status AggregateCalls::Add(const Row& row, size_t group) {
  for (Call& call : calls_) {
    const AggregateCallPlan& plan = *call.plan;
    if (plan.filter != nullptr) {
      ASSIGN_OR_RETURN(const bool holds, Holds(*plan.filter, On(&context_, &row)));
      if (!holds) continue;
    }
    if (plan.distinct || call.sorter) {
      RETURN_IF_ERROR(AddEntry(row, group, &call));
    } else if (call.only_column != nullptr) {
      RETURN_IF_ERROR(Accumulate({&row[call.only_column->slot], 1}, group, &call));
    } else {
      RETURN_IF_ERROR(EvaluateAll(plan.arguments, &context_, &row, &arguments_));
      RETURN_IF_ERROR(Accumulate(arguments_, group, &call));
    }
  }
  return absl::OkStatus();
}

absl::Status AggregateCalls::AddColumns(const GroupRules& rules, ColumnBatch batch,
                                        absl::Span<const uint32_t> groups) {
  absl::Status error;
  for (size_t i = 0; i < calls_.size(); ++i) {
    absl::Status earlier =
        rules.calls[i].Add(On(&context_, nullptr), groups, calls_[i].states.get(), &batch);
    if (!earlier.ok()) error = std::move(earlier);
    RETURN_IF_ERROR(Count(&calls_[i]));
  }
  return error;
}

absl::Status AggregateCalls::Accumulate(absl::Span<const Datum> arguments, size_t group,
                                        Call* call) {
  RETURN_IF_ERROR(call->states->Add(group, arguments));
  return Count(call);
}

absl::Status AggregateCalls::Count(Call* call) {
  const size_t bytes = call->states->bytes();
  if (bytes <= call->bytes) return absl::OkStatus();
  RETURN_IF_ERROR(memory_.Take(bytes - call->bytes));
  call->bytes = bytes;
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
  const auto group = static_cast<size_t>(entry[0].integer());
  if (call->sorter == nullptr) return Accumulate(arguments, group, call);
  call->states->Preview(group, arguments);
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
    const size_t count = call.states->saved_values(group);
    RETURN_IF_ERROR(call.states->Merge(group, values.first(count)));
    RETURN_IF_ERROR(Count(&call));
    values.remove_prefix(count);
  }
  return absl::OkStatus();
}

absl::Status AggregateCalls::Finish(size_t group, Row* results) {
  for (Call& call : calls_) {
    ASSIGN_OR_RETURN(Datum result, call.states->Finish(group));
    results->push_back(std::move(result));
    const size_t freed = call.bytes - std::min(call.bytes, call.states->bytes());
    memory_.Give(freed);
    call.bytes -= freed;
  }
  return absl::OkStatus();
}

}  // namespace sql
