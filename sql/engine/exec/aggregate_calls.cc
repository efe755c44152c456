#include "sql/engine/exec/aggregate_calls.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/column_flow.h"
#include "sql/engine/exec/key_table.h"
#include "sql/engine/exec/step.h"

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
      std::vector<size_t> slots(types.size());
      std::iota(slots.begin(), slots.end(), 0);
      call.distinct = std::make_unique<DistinctRows>(
          types, std::move(slots), types.size() + plan.order.size(), context->memory);
      if (plan.aggregate->Has(kIgnoresOrder)) call.distinct->IgnoreOrder();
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

absl::Status AggregateCalls::Grow(size_t groups) {
  for (Call& call : calls_) {
    call.states->Grow(groups);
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
  const Evaluation in = On(&context_, nullptr);
  absl::Status error;
  for (size_t i = 0; i < calls_.size(); ++i) {
    Call& call = calls_[i];
    const auto add_entries = [&](ColumnSpan values, size_t rows, absl::Span<const uint32_t> own) {
      absl::Status added = AddEntries(values, rows, own, &call);
      return added.ok() ? AddedRows{rows} : AddedRows{0, std::move(added)};
    };
    absl::Status earlier = call.distinct || call.sorter
                               ? rules.calls[i].Add(in, groups, add_entries, &batch)
                               : rules.calls[i].Add(in, groups, call.states.get(), &batch);
    if (!earlier.ok()) error = std::move(earlier);
    RETURN_IF_ERROR(Count(&call));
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
    ASSIGN_OR_RETURN(const bool first, call->distinct->Add(arguments_, entry));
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

absl::Status AggregateCalls::AddEntries(ColumnSpan values, size_t rows,
                                        absl::Span<const uint32_t> groups, Call* call) {
  std::vector<int64_t> numbers(groups.begin(), groups.end());
  numbers.resize(rows);
  ColumnBatch entries =
      ColumnBatch::Of({ShareColumn(ColumnValues::OfIntegers(std::move(numbers)))}, rows);
  entries.columns.insert(entries.columns.end(), values.begin(), values.end());
  if (call->distinct != nullptr) RETURN_IF_ERROR(call->distinct->KeepFirsts(&entries));
  return SortOrAccumulateAll(std::move(entries), call);
}

absl::Status AggregateCalls::SortOrAccumulateAll(ColumnBatch entries, Call* call) {
  if (call->sorter != nullptr || entries.selected.empty()) {
    for (const uint32_t row : entries.selected)
      RETURN_IF_ERROR(SortOrAccumulate(RowOfBatch(entries, row), call));
    return absl::OkStatus();
  }
  if (entries.selected.size() < entries.size) entries = entries.Compacted();
  const ColumnView<int64_t> numbers = entries.columns.front()->integers();
  std::vector<uint32_t> groups(entries.size);
  for (size_t row = 0; row < groups.size(); ++row)
    groups[row] = static_cast<uint32_t>(numbers[row]);
  RETURN_IF_ERROR(call->states->AddColumns(ColumnSpan(entries.columns).subspan(1), groups).error);
  return Count(call);
}

absl::Status AggregateCalls::EndInput() {
  for (Call& call : calls_) {
    // Each stage is moved out of the call first, so its entries pass to the next stage.
    if (const std::unique_ptr<DistinctRows> distinct = std::move(call.distinct)) {
      ASSIGN_OR_RETURN(bool has_more, distinct->Finish());
      while (has_more) {
        ASSIGN_OR_RETURN(ColumnBatch entries, distinct->Take());
        has_more = !entries.selected.empty();
        RETURN_IF_ERROR(SortOrAccumulateAll(std::move(entries), &call));
      }
    }
    if (const std::unique_ptr<RowSorter> sorter = std::move(call.sorter)) {
      RETURN_IF_ERROR(sorter->Finish());
      while (sorter->remaining() > 0) {
        ASSIGN_OR_RETURN(Row entry, sorter->Take());
        RETURN_IF_ERROR(SortOrAccumulate(std::move(entry), &call));
      }
    }
  }
  return absl::OkStatus();
}

absl::Status AggregateCalls::Merge(ColumnSpan saved, size_t rows,
                                   absl::Span<const uint32_t> groups) {
  for (Call& call : calls_) {
    const size_t count = call.states->saved_values(0);
    if (saved.size() < count) return absl::DataLossError("a partial aggregate lacks a state");
    for (size_t row = 0; row < rows; ++row) {
      arguments_.clear();
      for (size_t i = 0; i < count; ++i) arguments_.push_back(saved[i]->At(row));
      RETURN_IF_ERROR(call.states->Merge(groups.empty() ? 0 : groups[row], arguments_));
    }
    RETURN_IF_ERROR(Count(&call));
    saved.remove_prefix(count);
  }
  return absl::OkStatus();
}

absl::Status AggregateCalls::Finish(size_t group, Row* results) {
  for (Call& call : calls_) {
    ASSIGN_OR_RETURN(Datum result, call.states->Finish(group));
    results->push_back(std::move(result));
    Release(&call);
  }
  return absl::OkStatus();
}

absl::Status AggregateCalls::FinishColumns(RowNumbers groups,
                                           std::vector<ColumnValuesPtr>* results) {
  for (Call& call : calls_) {
    ColumnBuilder column(groups.size());
    RETURN_IF_ERROR(call.states->FinishAll(groups, &column));
    results->push_back(ShareColumn(column.Finish()));
    Release(&call);
  }
  return absl::OkStatus();
}

void AggregateCalls::Release(Call* call) {
  const size_t freed = call->bytes - std::min(call->bytes, call->states->bytes());
  memory_.Give(freed);
  call->bytes -= freed;
}

}  // namespace sql
