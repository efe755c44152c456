#include "sql/exec/scan/column_groups.h"

#include <algorithm>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/key_table.h"
#include "sql/expression/batches/batch_node.h"

namespace sql {

GroupRules::GroupRules(const std::vector<ExpressionPtr>& by,
                       const std::vector<AggregateCallPlan>& plans)
    : key_types(TypesOf(by)), keys(by) {
  std::vector<ExpressionPtr> all = by;
  calls.reserve(plans.size());
  for (const AggregateCallPlan& plan : plans) {
    calls.push_back({.aggregate = plan.aggregate, .arguments = BatchProjection(plan.arguments)});
    all.insert(all.end(), plan.arguments.begin(), plan.arguments.end());
    if (plan.filter == nullptr) continue;
    calls.back().filter.emplace(plan.filter);
    all.push_back(plan.filter);
  }
  slots = SlotsReadBy(all);
}

ColumnGroups::ColumnGroups(const GroupRules* rules, MemoryBudget* memory)
    : rules_(*rules), keys_(rules->key_types), memory_(memory) {
  states_.reserve(rules->calls.size());
  for (const GroupRules::Call& call : rules->calls)
    states_.push_back(GroupStates::Of(call.aggregate));
}

absl::Status ColumnGroups::Add(const ColumnBatch& rows) {
  if (rows.selected.empty()) return absl::OkStatus();
  // The selected rows are gathered once, and not by each expression.
  ColumnBatch batch =
      ColumnBatch::Of(std::vector<ColumnValuesPtr>(rows.columns.size()), rows.selected.size());
  for (const size_t slot : rules_.slots) {
    const ColumnValuesPtr& column = rows.columns[slot];
    batch.columns[slot] =
        batch.size == rows.size ? column : ShareColumn(column->Gather(rows.selected));
  }
  absl::Status error = FindGroups(&batch);
  for (size_t call = 0; call < states_.size(); ++call) {
    states_[call]->Grow(size_);
    if (absl::Status earlier = AddToCall(call, &batch); !earlier.ok()) error = std::move(earlier);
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

absl::Status ColumnGroups::AddToCall(size_t call, ColumnBatch* batch) {
  const GroupRules::Call& rules = rules_.calls[call];
  RowNumbers rows = batch->selected;
  absl::Span<const uint32_t> groups = groups_;
  absl::Status error;
  ColumnBatch passing;
  std::vector<uint32_t> passing_groups;
  if (rules.filter) {
    passing = *batch;
    if (const Selection failed = rules.filter->NarrowDespiteErrors({}, &passing); !failed.empty()) {
      passing.selected = batch->selected;
      error = rules.filter->Narrow({}, &passing);
      batch->selected.resize(failed.front());
    }
    rows = passing.selected;
    for (size_t i = 0; i < rows.size() && !groups_.empty(); ++i)
      passing_groups.push_back(groups_[rows[i]]);
    groups = passing_groups;
  }
  for (size_t done = 0; done < rows.size();) {
    const ComputedColumns arguments = rules.arguments.Compute({}, *batch, rows.subspan(done));
    const AddedRows added =
        groups.empty()
            ? states_[call]->AddColumnsTo(0, arguments.columns, arguments.rows)
            : states_[call]->AddColumns(arguments.columns, groups.subspan(done, arguments.rows));
    done += added.rows;
    if (added.error.ok() && arguments.error.ok()) continue;
    batch->selected.resize(rows[done]);
    return added.error.ok() ? arguments.error : added.error;
  }
  return error;
}

absl::Status ColumnGroups::ChargeMemory() {
  size_t bytes = keys_.bytes();
  for (const std::unique_ptr<GroupStates>& states : states_) bytes += states->bytes();
  return bytes > memory_.held() ? memory_.Take(bytes - memory_.held()) : absl::OkStatus();
}

Row ColumnGroups::Save(size_t group) {
  Row saved;
  for (size_t part = 0; part < rules_.key_types.size(); ++part)
    saved.push_back(keys_.column(part).At(group));
  for (const std::unique_ptr<GroupStates>& states : states_) states->Save(group, &saved);
  return saved;
}

}  // namespace sql
