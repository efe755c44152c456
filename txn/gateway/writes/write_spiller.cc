#include "txn/gateway/writes/write_spiller.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <tuple>
#include <utility>

#include "runtime/admission/account.h"
#include "runtime/admission/memory_gauge.h"
#include "runtime/base/status_macros.h"

namespace txn {

namespace {

constexpr ptrdiff_t kRunsPerMerge = 8;

}  // namespace

absl::StatusOr<std::shared_ptr<WriteRun::File>> WriteSpiller::NewFile(bool shared) {
  ASSIGN_OR_RETURN(auto scratch, scratch_->Create());
  return std::make_shared<WriteRun::File>(WriteRun::File{std::move(scratch), shared});
}

// A shared file takes runs until it is half as large as all of them. So the number of such files is
// logarithmic, and the space of runs that were merged or rolled back is freed in time.
absl::StatusOr<std::shared_ptr<WriteRun::File>> WriteSpiller::FileForSpill() {
  uint64_t bytes = 0;
  for (const SpilledRun& one : writes_.runs_) bytes += one.run->bytes();
  std::shared_ptr<WriteRun::File> file = shared_.lock();
  // Early spills are small, and many transactions make them at once.
  const uint64_t bytes_min = runtime::IsMemoryTight() ? bytes_max_ : 0;
  if (file == nullptr || (2 * file->bytes >= bytes && file->bytes >= bytes_min)) {
    ASSIGN_OR_RETURN(file, NewFile(/*shared=*/true));
    shared_ = file;
  }
  return file;
}

bool WriteSpiller::Accepts(const SortedRows& rows) const {
  if (scratch_ == nullptr || rows.empty() || rows.row_bytes_max() > WriteRun::kSmallValueBytesMax ||
      (writes_.runs_.empty() && writes_.bytes_ + rows.buffer_bytes() <= bytes_max_)) {
    return false;
  }
  const auto next = writes_.writes_.lower_bound(Key(rows.first_key()));
  if (next != writes_.writes_.end() && next->first <= rows.last_key()) return false;
  return !HasOpenRun() || open_->builder.HasGapFor(rows);
}

bool WriteSpiller::HasOpenRun() const {
  return open_ != nullptr && !writes_.runs_.empty() &&
         writes_.runs_.back() == open_->builder.so_far();
}

absl::Status WriteSpiller::AddSorted(const SortedRows& rows) {
  const size_t layer = writes_.boundaries_.size();
  if (!HasOpenRun() || writes_.runs_.back().layer_max != layer ||
      open_->builder.work() > bytes_max_) {
    RETURN_IF_ERROR(EndOpenRun());
    ASSIGN_OR_RETURN(auto file, FileForSpill());
    open_ = std::make_unique<OpenRun>(OpenRun{{std::move(file), /*level=*/0}});
  }
  RETURN_IF_ERROR(open_->builder.Insert(rows, layer));
  if (open_->covered.empty()) writes_.runs_.push_back(open_->builder.so_far());
  open_->covered.push_back({Key(rows.first_key()), storage::KeyAfter(rows.last_key())});
  if (const Key* const before = open_->builder.KeyBefore(rows.first_key())) {
    open_->ends.erase(*before);
  }
  open_->ends.emplace(rows.last_key());
  // Only the last boundary is ever removed, so this keeps the earlier ones too.
  if (layer > 0) writes_.boundaries_.back().permanent = true;
  writes_.saved_ = false;
  writes_.spilled_bytes_ += rows.buffer_bytes();
  return absl::OkStatus();
}

absl::Status WriteSpiller::EndOpenRun() {
  spilled_.clear();
  const bool has_rows = HasOpenRun();
  const std::unique_ptr<OpenRun> open = std::move(open_);
  if (!has_rows) return absl::OkStatus();
  spilled_.push_back(
      {writes_.runs_.back(),
       {.ends = {open->ends.begin(), open->ends.end()}, .covered = std::move(open->covered)}});
  return AdvanceAll(2 * open->builder.work());
}

// The node's own work has no account, and keeps its whole buffer.
void WriteSpiller::SpillIfShortOfMemory() {
  const runtime::MemoryPressure pressure = runtime::LastMemoryPressure();
  if (pressure == runtime::MemoryPressure::kNone || scratch_ == nullptr || !may_spill_early_ ||
      runtime::CurrentAccount() == nullptr) {
    return;
  }
  if (pressure == runtime::MemoryPressure::kTight && writes_.bytes_ < 4 * kEarlySpillBytesMin)
    return;
  // Without a file, the writes stay in memory.
  may_spill_early_ = Spill().ok();
}

absl::Status WriteSpiller::Spill() {
  RETURN_IF_ERROR(EndOpenRun());
  std::vector<const WriteBuffer::Before*> older;
  for (const WriteBuffer::Before& before : writes_.undo_) {
    if (before.written) older.push_back(&before);
  }
  std::ranges::sort(older, [](const auto* a, const auto* b) {
    return std::tie(a->key, b->written->layer) < std::tie(b->key, a->written->layer);
  });

  WriteOrder order = writes_.Order();
  const bool ends_load =
      all_ascend_ && !order.ascends && !writes_.runs_.empty() && writes_.boundaries_.empty();
  ASSIGN_OR_RETURN(auto file, FileForSpill());
  WriteRun::Builder builder(std::move(file), /*level=*/0);
  auto next = older.begin();
  for (const auto& [key, written] : writes_.writes_) {
    RETURN_IF_ERROR(builder.Add(key, ends_load ? 1 : written.layer, written.value));
    for (; next != older.end() && (*next)->key == key; ++next) {
      RETURN_IF_ERROR(builder.Add(key, (*next)->written->layer, (*next)->written->value));
    }
  }
  ASSIGN_OR_RETURN(SpilledRun run, builder.Finish());
  const uint64_t bytes = 2 * builder.work();
  all_ascend_ = all_ascend_ && order.ascends;
  spilled_.push_back({run, std::move(order)});
  writes_.runs_.push_back(std::move(run));
  writes_.writes_.clear();
  writes_.streams_ = {};
  writes_.undo_.clear();
  if (ends_load) writes_.boundaries_.emplace_back();
  for (WriteBuffer::Boundary& boundary : writes_.boundaries_) {
    boundary.undo_size = 0;
    boundary.permanent = true;
  }
  writes_.spilled_bytes_ += std::exchange(writes_.bytes_, 0);
  return AdvanceAll(bytes);
}

absl::Status WriteSpiller::AdvanceAll(uint64_t bytes) {
  for (size_t level = 0; level <= writes_.runs_.front().run->level(); ++level) {
    if (const absl::Status merged = Advance(level, bytes); !merged.ok()) {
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
    ASSIGN_OR_RETURN(auto file, NewFile(/*shared=*/false));
    Merge merge{inputs, {}, WriteRun::Builder(std::move(file), level + 1)};
    for (size_t i = inputs.size(); i-- > 0;) {
      merge.cursors.emplace_back(inputs[i], KeyRange(), /*backward=*/false);
    }
    merges_.insert_or_assign(level, std::move(merge));
  }
  Merge& merge = merges_.at(level);
  for (const uint64_t end = merge.output.work() + bytes; merge.output.work() < end;) {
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
  WriteRun::Cursor* lowest = nullptr;
  std::optional<absl::string_view> second;  // The lowest key of the other cursors.
  for (WriteRun::Cursor& cursor : merge->cursors) {
    RETURN_IF_ERROR(cursor.status());
    if (!cursor.valid() || (second && cursor.key() >= *second)) continue;
    if (lowest != nullptr) second = std::max(cursor.key(), lowest->key());
    if (lowest == nullptr || cursor.key() < lowest->key()) lowest = &cursor;
  }
  if (lowest == nullptr) return false;
  ASSIGN_OR_RETURN(const bool referred, merge->output.AddBlocks(lowest, second));
  if (referred) return true;
  size_t layer = std::numeric_limits<size_t>::max();
  std::string large;
  const auto copy = [&](const WriteRun::Cursor& cursor) -> absl::Status {
    for (const WriteRun::Version& version : cursor.versions()) {
      if (version.layer >= layer) continue;  // It was overwritten within its layer.
      layer = version.layer;
      ASSIGN_OR_RETURN(const auto value, WriteRun::ValueOf(version, &large));
      RETURN_IF_ERROR(merge->output.Add(version.key, layer, value));
    }
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(copy(*lowest));
  if (second == lowest->key()) {
    for (WriteRun::Cursor& cursor : merge->cursors) {
      if (&cursor == lowest || !cursor.valid() || cursor.key() != lowest->key()) continue;
      RETURN_IF_ERROR(copy(cursor));
      cursor.Next();
    }
  }
  lowest->Next();
  return true;
}

}  // namespace txn
