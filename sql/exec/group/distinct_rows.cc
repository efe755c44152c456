#include "sql/exec/group/distinct_rows.h"

#include <iterator>

#include "runtime/status_macros.h"

namespace sql {

absl::StatusOr<bool> DistinctRows::Add(Row* key, const Row& row) {
  if (deferred_ == nullptr) {
    ASSIGN_OR_RETURN(const KeyTable::Added added, seen_.Add(key));
    if (added.is_new && seen_.IsFull(level_, 0))
      deferred_ = std::make_unique<Partitions>(context_.memory, level_);
    return added.is_new;
  }
  if (seen_.Find(*key)) return false;
  const size_t hash = seen_.HashOf(*key);
  width_ = row.size();
  Row entry = std::move(*key);
  entry.reserve(entry.size() + width_ + 1);
  entry.insert(entry.end(), row.begin(), row.end());
  entry.emplace_back(next_number_++);
  RETURN_IF_ERROR(deferred_->Add(hash, std::move(entry)));
  return false;
}

absl::Status DistinctRows::Finish() {
  seen_.Clear();
  if (deferred_ == nullptr) return absl::OkStatus();
  RETURN_IF_ERROR(deferred_->Flush());
  firsts_ =
      std::make_unique<RowSorter>(std::vector<SortColumn>{{width_, kBigintType}}, context_.memory);
  for (size_t part = 0; part < Partitions::kCount; ++part) {
    RETURN_IF_ERROR(AddFirstsOf(deferred_->Take(part).get()));
  }
  return firsts_->Finish();
}

absl::Status DistinctRows::AddFirstsOf(RowStore* part) {
  DistinctRows inner(seen_.types(), &context_, level_ + 1);
  for (size_t i = 0; i < part->size(); ++i) {
    ASSIGN_OR_RETURN(Row row, part->Take(i));
    const auto key_end = row.begin() + std::ssize(seen_.types());
    Row key(std::make_move_iterator(row.begin()), std::make_move_iterator(key_end));
    row.erase(row.begin(), key_end);
    ASSIGN_OR_RETURN(const bool first, inner.Add(&key, row));
    if (first) RETURN_IF_ERROR(firsts_->AddToRun(std::move(row)));
  }
  RETURN_IF_ERROR(inner.Finish());
  while (inner.remaining() > 0) {
    ASSIGN_OR_RETURN(Row row, inner.Take());
    RETURN_IF_ERROR(firsts_->AddToRun(std::move(row)));
  }
  return firsts_->EndRun();
}

void DistinctRows::Rewind() {
  seen_.Rewind();
  deferred_.reset();
  firsts_.reset();
  width_ = 0;
  next_number_ = 0;
}

absl::StatusOr<Row> DistinctRows::Take() {
  ASSIGN_OR_RETURN(Row row, firsts_->Take());
  row.pop_back();
  return row;
}

}  // namespace sql
