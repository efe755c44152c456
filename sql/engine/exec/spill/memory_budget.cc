#include "sql/engine/exec/spill/memory_budget.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "runtime/admission/memory_gauge.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/heap_limit.h"
#include "sql/engine/exec/spill/block_file.h"
#include "sql/engine/exec/spill/statement_heap.h"
#include "sql/engine/exec/spill/workspace.h"
#include "sql/engine/types/error.h"

namespace sql {

struct PinnedValues {
  Row values;
  absl::flat_hash_map<const void*, size_t> numbers;  // By Datum::shared().
};

namespace {

constexpr size_t kPinnedBytesMin = 1 << 10;
// Pinned values may fill this many times work_mem, and one more value.
constexpr size_t kPinnedWorkMems = 16;

// A step that holds less never spills early.
constexpr size_t kEarlySpillBytesMin = 256 << 10;

bool HasManyCopies(const Datum& value) {
  // A batch holds only a few copies of a very large value.
  constexpr size_t kVeryLargeBytes = 64 << 10;
  return value.copies() >= (value.bytes() < kVeryLargeBytes ? 16 : 4);
}

bool IsShortOfMemory(const Workspace& workspace) {
  return workspace.half_full() || runtime::IsMemoryTight();
}

absl::Status NoMemoryLeft(absl::string_view user, size_t limit) {
  return SqlError({.sqlstate = sqlstate::kOutOfMemory,
                   .message = "out of memory",
                   .detail = absl::StrCat(user, " may keep at most ", limit, " bytes in memory.")});
}

absl::Status ReserveIn(Workspace* workspace, size_t bytes) {
  if (workspace->Reserve(bytes)) return absl::OkStatus();
  return NoMemoryLeft("The statements of this node (--sql-memory)", workspace->bytes_max());
}

void ReleaseBudgeted(Workspace* workspace, size_t bytes) {
  workspace->Release(bytes);
  runtime::NoteReservedHeap(-static_cast<int64_t>(bytes));
}

}  // namespace

absl::StatusOr<StatementHeap::Share> StatementHeap::Reserve(size_t bytes) {
  if (workspace_ == nullptr) return Share();
  room_ = std::max(room_, large_value_room);
  if (in_room_ == nullptr) in_room_ = std::make_shared<const char>();
  // The room includes the bytes that every statement has free.
  if (static_cast<size_t>(in_room_.use_count()) * bytes + runtime::HeapWatch::kFreeBytes <= room_)
    return in_room_;
  RETURN_IF_ERROR(ReserveIn(workspace_, bytes));
  return Share(workspace_, [bytes](Workspace* workspace) { workspace->Release(bytes); });
}

MemoryBudget::MemoryBudget(const MemoryLimits& limits) : limits_(limits) {}

MemoryBudget::~MemoryBudget() {
  if (reserved_ > 0) ReleaseBudgeted(limits_.workspace, reserved_);
}

bool MemoryBudget::Rewind() {
  if (taken() > 0) return false;
  if (reserved_ > 0) ReleaseBudgeted(limits_.workspace, reserved_);
  taken_ = reserved_ = pinned_bytes_ = 0;
  file_.reset();
  pinned_.reset();
  limits_ = {};
  return true;
}

absl::Status MemoryBudget::Take(size_t bytes) {
  const size_t total = taken_ + bytes;
  if (limits_.workspace == nullptr) {
    if (total > limits_.bytes_max) return NoMemoryLeft("The statement", limits_.bytes_max);
  } else if (total > reserved_ + limits_.step_bytes) {
    RETURN_IF_ERROR(ReserveIn(limits_.workspace, total - reserved_));
    runtime::NoteReservedHeap(static_cast<int64_t>(total - reserved_));
    reserved_ = total;
  }
  taken_ = total;
  return absl::OkStatus();
}

void MemoryBudget::Give(size_t bytes) {
  taken_ -= bytes;
  if (reserved_ <= taken_ + limits_.step_bytes) return;
  ReleaseBudgeted(limits_.workspace, reserved_ - taken_);
  reserved_ = taken_;
}

std::optional<size_t> MemoryBudget::Pin(const Datum& value) {
  if (value.kind() < Datum::Kind::kText || value.bytes() < kPinnedBytesMin) return std::nullopt;
  if (pinned_ != nullptr) {
    const auto found = pinned_->numbers.find(value.shared());
    if (found != pinned_->numbers.end()) return found->second;
  }
  const bool full = limits_.workspace == nullptr
                        ? pinned_bytes_ > limits_.bytes_max / 2
                        : pinned_bytes_ / kPinnedWorkMems > limits_.work_mem ||
                              IsShortOfMemory(*limits_.workspace);
  if (full || !HasManyCopies(value) || !Take(value.bytes()).ok()) return std::nullopt;
  pinned_bytes_ += value.bytes();
  if (pinned_ == nullptr) pinned_ = std::make_unique<PinnedValues>();
  pinned_->values.push_back(value);
  return pinned_->numbers[value.shared()] = pinned_->values.size() - 1;
}

const Datum* MemoryBudget::Pinned(size_t number) const {
  return pinned_ != nullptr && number < pinned_->values.size() ? &pinned_->values[number] : nullptr;
}

size_t MemoryBudget::OwnBytesOf(const Row& row) {
  size_t total = sizeof(Row);
  for (const Datum& value : row) {
    const size_t bytes = value.bytes();
    total += bytes >= kPinnedBytesMin && Pin(value) ? sizeof(Datum) : bytes;
  }
  return total;
}

bool MemoryBudget::ShouldSpill(size_t bytes) const {
  if (limits_.workspace == nullptr) return false;
  return bytes > limits_.work_mem ||
         (bytes > kEarlySpillBytesMin && IsShortOfMemory(*limits_.workspace));
}

BlockFile& MemoryBudget::file() {
  if (file_ == nullptr) file_ = std::make_unique<BlockFile>(&limits_.workspace->scratch());
  return *file_;
}

uint64_t MemoryBudget::file_bytes() const { return file_ == nullptr ? 0 : file_->bytes(); }

}  // namespace sql
