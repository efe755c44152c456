#include "sql/engine/exec/scan/column_groups.h"

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/key_table.h"
#include "sql/engine/expression/batches/batch_node.h"

namespace sql {

GroupRules::GroupRules(const std::vector<ExpressionPtr>& by,
                       const std::vector<AggregateCallPlan>& plans)
    : key_types(TypesOf(by)), keys(by) {
  std::vector<ExpressionPtr> all;
  calls.reserve(plans.size());
  for (const AggregateCallPlan& plan : plans) {
    std::vector<ExpressionPtr> values = plan.arguments;
    for (const SortKey& key : plan.order) values.push_back(key.expression);
    all.insert(all.end(), values.begin(), values.end());
    calls.push_back({.aggregate = plan.aggregate, .arguments = BatchProjection(std::move(values))});
    if (plan.filter == nullptr) continue;
    calls.back().filter.emplace(plan.filter);
    all.push_back(plan.filter);
  }
  call_slots = SlotsReadBy(all);
  all.insert(all.end(), by.begin(), by.end());
  slots = SlotsReadBy(all);
}

ColumnBatch GroupRules::Gather(const ColumnBatch& from, RowNumbers rows) const {
  ColumnBatch batch =
      ColumnBatch::Of(std::vector<ColumnValuesPtr>(from.columns.size()), rows.size());
  for (const size_t slot : slots) {
    const ColumnValuesPtr& column = from.columns[slot];
    batch.columns[slot] = rows.size() == from.size ? column : ShareColumn(column->Gather(rows));
  }
  return batch;
}

absl::Status GroupRules::Call::Add(const Evaluation& in, absl::Span<const uint32_t> all_groups,
                                   GroupStates* states, ColumnBatch* batch) const {
  const auto add = [states](ColumnSpan values, size_t rows, absl::Span<const uint32_t> groups) {
    return groups.empty() ? states->AddColumnsTo(0, values, rows)
                          : states->AddColumns(values, groups);
  };
  return Add(in, all_groups, add, batch);
}

absl::Status GroupRules::Call::Add(const Evaluation& in, absl::Span<const uint32_t> all_groups,
                                   Adder add, ColumnBatch* batch) const {
  RowNumbers rows = batch->selected;
  absl::Span<const uint32_t> groups = all_groups;
  absl::Status error;
  ColumnBatch passing;
  std::vector<uint32_t> passing_groups;
  if (filter) {
    passing = *batch;
    if (const Selection failed = filter->NarrowDespiteErrors(in, &passing); !failed.empty()) {
      passing.selected = batch->selected;
      error = filter->Narrow(in, &passing);
      batch->selected.resize(failed.front());
    }
    rows = passing.selected;
    for (size_t i = 0; i < rows.size() && !all_groups.empty(); ++i)
      passing_groups.push_back(all_groups[rows[i]]);
    groups = passing_groups;
  }
  for (size_t done = 0; done < rows.size();) {
    const ComputedColumns values = arguments.Compute(in, *batch, rows.subspan(done));
    const AddedRows added = values.rows == 0
                                ? AddedRows()
                                : add(values.columns, values.rows,
                                      groups.empty() ? groups : groups.subspan(done, values.rows));
    done += added.rows;
    if (added.error.ok() && values.error.ok()) continue;
    batch->selected.resize(rows[done]);
    return added.error.ok() ? values.error : added.error;
  }
  return error;
}

ColumnGroups::ColumnGroups(const GroupRules* rules, MemoryBudget* memory)
    : rules_(*rules), keys_(rules->key_types), memory_(memory) {
  states_.reserve(rules->calls.size());
  for (const GroupRules::Call& call : rules->calls)
    states_.push_back(GroupStates::Of(call.aggregate));
}

absl::Status ColumnGroups::Add(const ColumnBatch& rows) {
  if (rows.selected.empty()) return absl::OkStatus();
  ColumnBatch batch = rules_.Gather(rows, rows.selected);
  absl::Status error = FindGroups(&batch);
  for (size_t call = 0; call < states_.size(); ++call) {
    states_[call]->Grow(size_);
    absl::Status earlier = rules_.calls[call].Add({}, groups_, states_[call].get(), &batch);
    if (!earlier.ok()) error = std::move(earlier);
  }
  RETURN_IF_ERROR(error);
  return ChargeMemory();
}

absl::Status ColumnGroups::FindGroups(ColumnBatch* batch) {
  if (rules_.key_types.empty()) {
    size_ = 1;
    return absl::OkStatus();
  }
  groups_.clear();
  absl::Status error;
  while (groups_.size() < batch->size && error.ok()) {
    const ComputedColumns keys =
        rules_.keys.Compute({}, *batch, RowNumbers(batch->selected).subspan(groups_.size()));
    const std::vector<uint32_t> numbers = keys_.Add(keys.columns, keys.rows);
    groups_.insert(groups_.end(), numbers.begin(), numbers.end());
    error = keys.error.ok() ? ChargeMemory() : keys.error;
  }
  size_ = keys_.size();
  batch->selected.resize(groups_.size());
  return error;
}

absl::Status ColumnGroups::ChargeMemory() {
  size_t bytes = keys_.bytes();
  for (const std::unique_ptr<GroupStates>& states : states_) bytes += states->bytes();
  return bytes > memory_.held() ? memory_.Take(bytes - memory_.held()) : absl::OkStatus();
}

ColumnBatch ColumnGroups::Save(RowNumbers groups) {
  ColumnBatch saved = ColumnBatch::Of({}, groups.size());
  for (size_t part = 0; part < rules_.key_types.size(); ++part)
    saved.columns.push_back(ShareColumn(keys_.column(part).Gather(groups)));
  std::vector<ColumnBuilder> builders;
  Row values;
  for (const uint32_t group : groups) {
    values.clear();
    for (const std::unique_ptr<GroupStates>& states : states_) states->Save(group, &values);
    while (builders.size() < values.size()) builders.emplace_back(groups.size());
    for (size_t i = 0; i < values.size(); ++i) builders[i].Add(values[i]);
  }
  for (ColumnBuilder& builder : builders) saved.columns.push_back(ShareColumn(builder.Finish()));
  return saved;
}

}  // namespace sql
