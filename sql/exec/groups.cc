#include "sql/exec/groups.h"

#include <algorithm>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/column_flow.h"
#include "sql/exec/spill/kept_columns.h"
#include "sql/exec/step.h"

namespace sql {

absl::StatusOr<std::optional<size_t>> Groups::Find() {
  size_t number = 0;
  if (!by_.empty()) {
    if (closed_) return keys_.Find(key_);
    ASSIGN_OR_RETURN(const KeyTable::Added added, keys_.Add(&key_));
    number = added.number;
  }
  if (number == count_) {
    RETURN_IF_ERROR(calls_.AddGroup());
    ++count_;
  }
  return number;
}

absl::StatusOr<bool> Groups::Add(const Row& row) {
  if (!by_.empty()) RETURN_IF_ERROR(EvaluateAll(by_, &context_, &row, &key_));
  ASSIGN_OR_RETURN(const std::optional<size_t> group, Find());
  if (group) RETURN_IF_ERROR(calls_.Add(row, *group));
  return group.has_value();
}

absl::StatusOr<bool> Groups::Merge(const Row& saved) {
  key_.assign(saved.begin(), saved.begin() + std::ssize(by_));
  ASSIGN_OR_RETURN(const std::optional<size_t> group, Find());
  if (group) RETURN_IF_ERROR(calls_.Merge(absl::MakeConstSpan(saved).subspan(by_.size()), *group));
  return group.has_value();
}

bool Groups::TakesColumns() const {
  const auto runs = [](const ExpressionPtr& value) {
    return value == nullptr || RunsByBatch(*value);
  };
  return std::ranges::all_of(by_, runs) &&
         std::ranges::all_of(plans_, [&runs](const AggregateCallPlan& call) {
           return !call.distinct && call.order.empty() && runs(call.filter) &&
                  std::ranges::all_of(call.arguments, runs);
         });
}

absl::Status Groups::AddColumns(const ColumnBatch& batch, Refuse refuse) {
  if (by_column_ == nullptr) by_column_ = std::make_unique<ByColumn>(*this);
  const GroupRules& rules = by_column_->rules;
  std::vector<ColumnValuesPtr> read;
  read.reserve(rules.slots.size());
  for (const size_t slot : rules.slots) read.push_back(batch.columns[slot]);
  for (RowNumbers left = batch.selected; !left.empty();) {
    // The rows may share long values, which the states copy before their memory is counted.
    const RowNumbers some = left.first(RowsThatFit(read, left, kBatchBytes, nullptr));
    if (by_.empty()) {
      RETURN_IF_ERROR(Find().status());
      RETURN_IF_ERROR(calls_.AddColumns(rules, rules.Gather(batch, some), {}));
      left.remove_prefix(some.size());
      continue;
    }
    const ComputedColumns keys = rules.keys.Compute(On(&context_, nullptr), batch, some);
    Selection rows(left.begin(), left.begin() + keys.rows);
    left.remove_prefix(keys.rows);
    ASSIGN_OR_RETURN(std::vector<uint32_t> groups, FindAll(keys.columns, keys.rows));
    if (closed_) {
      const std::vector<size_t> hashes =
          HashKeyColumns(by_column_->recent.orders(), keys.columns, keys.rows);
      size_t kept = 0;
      for (size_t i = 0; i < keys.rows; ++i) {
        if (groups[i] == ColumnKeys::kAbsent) {
          RETURN_IF_ERROR(refuse(hashes[i], RowOfBatch(batch, rows[i])));
        } else {
          rows[kept] = rows[i];
          groups[kept++] = groups[i];
        }
      }
      rows.resize(kept);
      groups.resize(kept);
    }
    if (!rows.empty()) RETURN_IF_ERROR(calls_.AddColumns(rules, rules.Gather(batch, rows), groups));
    RETURN_IF_ERROR(keys.error);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<uint32_t>> Groups::FindAll(ColumnSpan keys, size_t rows) {
  ByColumn& own = *by_column_;
  std::vector<uint32_t> numbers = own.recent.Add(keys, rows);
  for (size_t number = own.groups.size(); number < own.recent.size(); ++number) {
    key_.clear();
    for (size_t part = 0; part < by_.size(); ++part)
      key_.push_back(own.recent.column(part).At(number));
    closed_ = closed_ || IsFull(0);
    ASSIGN_OR_RETURN(const std::optional<size_t> group, Find());
    own.groups.push_back(static_cast<uint32_t>(group.value_or(ColumnKeys::kAbsent)));
  }
  for (uint32_t& number : numbers) number = own.groups[number];
  constexpr size_t kRecentBytesMax = 2 << 20;
  const size_t bytes = own.recent.bytes();
  if (bytes > kRecentBytesMax || context_.memory->ShouldSpill(bytes) ||
      !own.memory.Take(bytes - std::min(bytes, own.memory.held())).ok()) {
    own.recent = ColumnKeys(own.rules.key_types);
    own.groups.clear();
    own.memory.GiveAll();
  }
  return numbers;
}

absl::Status Groups::EndInput() {
  by_column_.reset();
  if (by_.empty()) RETURN_IF_ERROR(Find().status());
  return calls_.EndInput();
}

absl::StatusOr<Batch> Groups::TakeBatch() {
  return CollectBatch(size(), [this]() -> absl::StatusOr<Row> {
    Row row = by_.empty() ? Row() : keys_.TakeKey(taken_);
    RETURN_IF_ERROR(calls_.Finish(taken_++, &row));
    return row;
  });
}

}  // namespace sql
