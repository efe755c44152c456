#include "sql/exec/groups.h"

#include <utility>

#include "runtime/status_macros.h"
#include "sql/types/internal_error.h"

namespace sql {

absl::StatusOr<size_t> Groups::Find(Row* key) {
  size_t number = 0;
  if (!by_.empty()) {
    ASSIGN_OR_RETURN(const KeyTable::Added added, keys_.Add(key));
    number = added.number;
  }
  if (number == groups_.size()) {
    ASSIGN_OR_RETURN(AggregateCalls::Group group, calls_.Begin());
    groups_.push_back(std::move(group));
  }
  return number;
}

absl::Status Groups::Add(const Row& row) {
  if (!by_.empty()) RETURN_IF_ERROR(EvaluateAll(by_, &context_, &row, &key_));
  ASSIGN_OR_RETURN(const size_t number, Find(&key_));
  return calls_.Add(row, &groups_[number]);
}

absl::Status Groups::AddNoRows() {
  if (!by_.empty() || !groups_.empty()) return absl::OkStatus();
  return Find(&key_).status();
}

std::vector<Row> Groups::Save() {
  std::vector<Row> saved(groups_.size());
  for (size_t i = 0; i < groups_.size(); ++i) {
    if (!by_.empty()) saved[i] = keys_.TakeKey(i);
    AggregateCalls::Save(groups_[i], &saved[i]);
  }
  return saved;
}

absl::Status Groups::Merge(Row saved) {
  const auto values = saved.begin() + static_cast<ptrdiff_t>(by_.size());
  Row key(std::make_move_iterator(saved.begin()), std::make_move_iterator(values));
  ASSIGN_OR_RETURN(const size_t number, Find(&key));
  return calls_.Merge(absl::MakeConstSpan(saved).subspan(by_.size()), &groups_[number]);
}

absl::Status Groups::Finish(size_t count, Batch* rows) {
  for (const size_t end = finished_ + count; finished_ < end; ++finished_) {
    Row row;
    if (!by_.empty()) row = keys_.TakeKey(finished_);
    RETURN_IF_ERROR(Guarded([&] { return calls_.Finish(&groups_[finished_], &row); }));
    rows->push_back(std::move(row));
  }
  return absl::OkStatus();
}

absl::Status Groups::KeepLast() {
  Row key = keys_.TakeKey(finished_);
  AggregateCalls::Group group = std::move(groups_[finished_]);
  keys_.Clear();
  groups_.clear();
  finished_ = 0;
  groups_.push_back(std::move(group));
  return keys_.Add(&key).status();
}

}  // namespace sql
