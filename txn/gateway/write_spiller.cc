#include "txn/gateway/write_spiller.h"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

#include "runtime/status_macros.h"

namespace txn {

namespace {

constexpr ptrdiff_t kRunsPerMerge = 8;

}  // namespace

absl::Status WriteSpiller::Spill() {
  std::vector<const WriteBuffer::Before*> older;
  for (const WriteBuffer::Before& before : writes_.undo_) {
    if (before.written) older.push_back(&before);
  }
  std::ranges::sort(older, [](const auto* a, const auto* b) {
    return std::tie(a->key, b->written->layer) < std::tie(b->key, a->written->layer);
  });

  ASSIGN_OR_RETURN(auto file, scratch_->Create());
  WriteRun::Builder builder(std::move(file), /*level=*/0);
  auto next = older.begin();
  for (const auto& [key, written] : writes_.writes_) {
    RETURN_IF_ERROR(builder.Add(key, written.layer, written.value));
    for (; next != older.end() && (*next)->key == key; ++next) {
      RETURN_IF_ERROR(builder.Add(key, (*next)->written->layer, (*next)->written->value));
    }
  }
  ASSIGN_OR_RETURN(SpilledRun run, builder.Finish());
  spilled_ = run;
  writes_.runs_.push_back(std::move(run));
  writes_.writes_.clear();
  writes_.undo_.clear();
  for (WriteBuffer::Boundary& boundary : writes_.boundaries_) {
    boundary.undo_size = 0;
    boundary.permanent = true;
  }
  writes_.spilled_bytes_ += std::exchange(writes_.bytes_, 0);

  for (size_t level = 0; level <= writes_.runs_.front().run->level(); ++level) {
    if (const absl::Status merged = Advance(level, 2 * builder.bytes()); !merged.ok()) {
      merges_.clear();
      return merged;
    }
  }
  return absl::OkStatus();
}

absl::Status WriteSpiller::Advance(size_t level, uint64_t bytes) {
  // Older runs have higher levels, so the runs of a level are adjacent.
  std::vector<SpilledRun>& runs = writes_.runs_;
  const auto has_level = [level](const SpilledRun& one) { return one.run->level() == level; };
  if (std::ranges::count_if(runs, has_level) < kRunsPerMerge) {
    merges_.erase(level);
    return absl::OkStatus();
  }
  const auto first = std::ranges::find_if(runs, has_level);
  const std::vector<SpilledRun> inputs(first, first + kRunsPerMerge);
  // A rollback that changes the inputs restarts the merge.
  if (!merges_.contains(level) || merges_.at(level).inputs != inputs) {
    ASSIGN_OR_RETURN(auto file, scratch_->Create());
    Merge merge{inputs, {}, WriteRun::Builder(std::move(file), level + 1)};
    for (size_t i = inputs.size(); i-- > 0;) {
      merge.cursors.emplace_back(inputs[i], KeyRange(), /*backward=*/false);
    }
    merges_.insert_or_assign(level, std::move(merge));
  }
  Merge& merge = merges_.at(level);
  for (const uint64_t end = merge.output.bytes() + bytes; merge.output.bytes() < end;) {
    ASSIGN_OR_RETURN(const bool more, MergeKey(&merge));
    if (more) continue;
    ASSIGN_OR_RETURN(*first, merge.output.Finish());
    runs.erase(first + 1, first + kRunsPerMerge);
    merges_.erase(level);
    break;
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> WriteSpiller::MergeKey(Merge* merge) {
  const WriteRun::Cursor* lowest = nullptr;
  for (const WriteRun::Cursor& cursor : merge->cursors) {
    RETURN_IF_ERROR(cursor.status());
    if (cursor.valid() && (lowest == nullptr || cursor.key() < lowest->key())) lowest = &cursor;
  }
  if (lowest == nullptr) return false;
  const Key key(lowest->key());
  size_t layer = std::numeric_limits<size_t>::max();
  for (WriteRun::Cursor& cursor : merge->cursors) {
    if (!cursor.valid() || cursor.key() != key) continue;
    for (const WriteRun::Version& version : cursor.versions()) {
      if (version.layer >= layer) continue;  // It was overwritten within its layer.
      layer = version.layer;
      ASSIGN_OR_RETURN(const WriteBuffer::Value value, cursor.run().ValueOf(version));
      RETURN_IF_ERROR(merge->output.Add(key, layer, value));
    }
    cursor.Next();
  }
  return true;
}

}  // namespace txn
