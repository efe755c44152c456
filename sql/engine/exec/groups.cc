#include "sql/engine/exec/groups.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/key_table.h"
#include "sql/engine/exec/spill/kept_columns.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/exec/step.h"

namespace sql {

Groups::Groups(const AggregatePlan* plan, const ExecutionContext* context)
    : plan_(*plan), context_(*context), calls_(std::in_place, &plan->aggregates, context) {
  if (plan->groups.empty()) return;
  std::vector<size_t> slots(plan->groups.size());
  std::iota(slots.begin(), slots.end(), 0);
  keys_ = std::make_unique<SpillingKeys>(TypesOf(plan->groups), std::move(slots), context->memory);
}

const GroupRules& Groups::Rules() {
  if (rules_ == nullptr) rules_ = std::make_unique<GroupRules>(plan_.groups, plan_.aggregates);
  return *rules_;
}

absl::Status Groups::Grow() {
  count_ = keys_ != nullptr ? keys_->table().size() : 1;
  return calls_->Grow(count_);
}

// --- Input ---

absl::StatusOr<bool> Groups::Add(const Row& row) {
  uint32_t group = 0;
  if (keys_ != nullptr) {
    RETURN_IF_ERROR(EvaluateAll(plan_.groups, &context_, &row, &key_));
    keys_->CloseIfFull(calls_->bytes());
    ASSIGN_OR_RETURN(group, keys_->Add(key_));
  }
  if (group == ColumnKeys::kAbsent) {
    if (plan_.sorted) return false;
    for (const size_t slot : Rules().call_slots) key_.push_back(row[slot]);
    RETURN_IF_ERROR(keys_->Defer(std::exchange(key_, {})));
    return true;
  }
  if (group == count_) RETURN_IF_ERROR(Grow());
  RETURN_IF_ERROR(calls_->Add(row, group));
  return true;
}

bool Groups::TakesColumns() const {
  const auto runs = [](const ExpressionPtr& value) {
    return value == nullptr || RunsByBatch(*value);
  };
  return std::ranges::all_of(plan_.groups, runs) &&
         std::ranges::all_of(plan_.aggregates, [&runs](const AggregateCallPlan& call) {
           return runs(call.filter) && std::ranges::all_of(call.arguments, runs) &&
                  std::ranges::all_of(call.order, runs, &SortKey::expression);
         });
}

absl::Status Groups::AddColumns(PendingColumns* input) {
  const GroupRules& rules = Rules();
  const ColumnBatch& batch = input->batch();
  // The last group of sorted input is likely to end within the first rows.
  constexpr size_t kLastGroupRows = 32;
  size_t most = plan_.sorted && count_ > 0 ? kLastGroupRows : batch.size;
  for (; !input->empty(); most = batch.size) {
    RowNumbers rows = input->rows().subspan(0, most);
    ComputedColumns keys{.rows = rows.size()};
    if (keys_ != nullptr) keys = rules.keys.Compute(On(&context_, nullptr), batch, rows);
    rows = rows.first(keys.rows);
    ColumnBatch entries = ColumnBatch::Of(std::move(keys.columns), rows.size());
    for (const size_t slot : rules.call_slots) {
      const ColumnValuesPtr& column = batch.columns[slot];
      entries.columns.push_back(rows.size() == batch.size ? column
                                                          : ShareColumn(column->Gather(rows)));
    }
    ASSIGN_OR_RETURN(const size_t added, AddEntries(Kind::kRows, entries));
    input->Skip(added);
    if (added < rows.size()) break;
    RETURN_IF_ERROR(keys.error);
  }
  return absl::OkStatus();
}

absl::Status Groups::Merge(const ColumnBatch& saved) {
  if (saved.columns.size() < plan_.groups.size())
    return absl::DataLossError("a partial aggregate lacks its keys");
  return AddEntries(Kind::kPartialStates, saved).status();
}

absl::StatusOr<size_t> Groups::AddEntries(Kind kind, const ColumnBatch& entries) {
  for (size_t done = 0; done < entries.size;) {
    const RowNumbers left = RowNumbers(entries.selected).subspan(done);
    if (keys_ != nullptr) keys_->CloseIfFull(calls_->bytes());
    // The rows may share long values, which the states copy before their memory is counted.
    const size_t count = keys_ != nullptr
                             ? keys_->RowsAtOnce(entries.columns, left)
                             : RowsThatFit(entries.columns, left, kBatchBytes, nullptr);
    ColumnBatch some =
        count == entries.size
            ? entries
            : ColumnBatch::Of(GatherColumns(entries.columns, left.first(count)), count);
    std::vector<uint32_t> groups;
    if (keys_ != nullptr) {
      ASSIGN_OR_RETURN(groups, keys_->Add(some.columns, count));
      if (keys_->is_closed()) RETURN_IF_ERROR(KeepGrouped(kind, &some, &groups));
    }
    const size_t grouped = some.size;
    if (grouped > 0) RETURN_IF_ERROR(Accumulate(kind, std::move(some), groups));
    if (plan_.sorted && grouped < count) return done + grouped;
    done += count;
  }
  return entries.size;
}

absl::Status Groups::KeepGrouped(Kind kind, ColumnBatch* entries, std::vector<uint32_t>* groups) {
  if (plan_.sorted) {
    groups->erase(std::ranges::find(*groups, ColumnKeys::kAbsent), groups->end());
    entries->selected.resize(groups->size());
  } else {
    Selection absent = entries->selected;
    const auto has_group = [groups](uint32_t row) { return (*groups)[row] != ColumnKeys::kAbsent; };
    std::erase_if(absent, has_group);
    std::erase_if(entries->selected, [&has_group](uint32_t row) { return !has_group(row); });
    std::erase(*groups, ColumnKeys::kAbsent);
    RETURN_IF_ERROR(keys_->Defer(kind, entries->columns, absent));
  }
  if (groups->size() < entries->size) *entries = entries->Compacted();
  return absl::OkStatus();
}

absl::Status Groups::Accumulate(Kind kind, ColumnBatch entries, absl::Span<const uint32_t> groups) {
  RETURN_IF_ERROR(Grow());
  const ColumnSpan values = ColumnSpan(entries.columns).subspan(plan_.groups.size());
  if (kind == Kind::kPartialStates) return calls_->Merge(values, entries.size, groups);
  const std::vector<size_t>& slots = Rules().call_slots;
  std::vector<ColumnValuesPtr> columns(slots.empty() ? 0 : slots.back() + 1);
  for (size_t i = 0; i < slots.size(); ++i) columns[slots[i]] = values[i];
  entries.columns = std::move(columns);
  return calls_->AddColumns(Rules(), std::move(entries), groups);
}

// --- Passes ---

absl::Status Groups::EndInput() {
  RETURN_IF_ERROR(keys_ != nullptr ? keys_->EndPass() : Grow());
  return calls_->EndInput();
}

void Groups::BeginPass() {
  if (keys_ != nullptr) keys_->BeginPass();
  calls_.emplace(&plan_.aggregates, &context_);
  count_ = taken_ = 0;
}

absl::Status Groups::RunFurtherPass() {
  BeginPass();
  for (const Kind kind : {Kind::kPartialStates, Kind::kRows}) {
    for (;;) {
      ASSIGN_OR_RETURN(const ColumnBatch entries, keys_->Read(kind));
      if (entries.size == 0) break;
      RETURN_IF_ERROR(AddEntries(kind, entries).status());
    }
  }
  return EndInput();
}

// --- Output ---

absl::StatusOr<Batch> Groups::TakeBatch() {
  return CollectBatch(size(), [this]() -> absl::StatusOr<Row> {
    Row row;
    row.reserve(plan_.groups.size() + plan_.aggregates.size());
    for (size_t part = 0; part < plan_.groups.size(); ++part)
      row.push_back(keys_->table().column(part).At(taken_));
    RETURN_IF_ERROR(calls_->Finish(taken_++, &row));
    return row;
  });
}

absl::StatusOr<ColumnBatch> Groups::TakeColumns() {
  if (size() == 0) return ColumnBatch();
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  const size_t key_bytes = keys_ != nullptr ? keys_->table().bytes() / count_ : 0;
  const size_t group_bytes = 1 + key_bytes + (calls_->bytes() / count_);
  Selection groups(std::min({size(), kColumnBatchRows, 1 + (kBatchBytes / group_bytes)}));
  std::iota(groups.begin(), groups.end(), static_cast<uint32_t>(taken_));
  taken_ += groups.size();
  std::vector<ColumnValuesPtr> columns;
  columns.reserve(plan_.groups.size() + plan_.aggregates.size());
  for (size_t part = 0; part < plan_.groups.size(); ++part)
    columns.push_back(ShareColumn(keys_->table().column(part).Gather(groups)));
  RETURN_IF_ERROR(calls_->FinishColumns(groups, &columns));
  return ColumnBatch::Of(std::move(columns), groups.size());
}

}  // namespace sql
