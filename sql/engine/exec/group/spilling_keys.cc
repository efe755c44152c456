#include "sql/engine/exec/group/spilling_keys.h"

#include <algorithm>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/spill/kept_columns.h"

namespace sql {
namespace {

// Each level of partitions uses this many further bits of the hash.
constexpr int kKeyPartitionBits = 6;
constexpr size_t kKeyPartitions = size_t{1} << kKeyPartitionBits;
// A table with fewer keys is not worth dividing.
constexpr size_t kSpillingKeysMin = 8;

}  // namespace

// --- The table ---

bool SpillingKeys::CanSpill() const {
  return table_.size() >= kSpillingKeysMin && input_.level < 64 / kKeyPartitionBits &&
         memory_.budget()->limits().workspace != nullptr;
}

void SpillingKeys::CloseIfFull(size_t other_bytes) {
  constexpr size_t kKeysMax = size_t{1} << 30;  // Keys have numbers of 32 bits.
  if (closed_ || !CanSpill()) return;
  // As in PostgreSQL, a hash table may use twice work_mem.
  closed_ = table_.size() >= kKeysMax ||
            memory_.budget()->ShouldSpill((memory_.held() + other_bytes) / 2);
}

size_t SpillingKeys::RowsAtOnce(ColumnSpan entries, RowNumbers rows) const {
  constexpr size_t kLikelyKeyBytes = 64;
  const MemoryLimits& limits = memory_.budget()->limits();
  size_t bytes = kBatchBytes;
  if (!closed_ && limits.workspace != nullptr)
    bytes = std::clamp(limits.work_mem / 4, kSpillingKeysMin * kLikelyKeyBytes, kBatchBytes);
  // A value that the rows share counts for each of them, because an aggregate may copy it.
  return RowsThatFit(entries, rows.subspan(0, bytes / kLikelyKeyBytes), bytes, nullptr);
}

std::vector<ColumnValuesPtr> SpillingKeys::KeysOf(ColumnSpan entries) const {
  std::vector<ColumnValuesPtr> keys;
  keys.reserve(slots_.size());
  for (const size_t slot : slots_) keys.push_back(entries[slot]);
  return keys;
}

absl::StatusOr<uint32_t> SpillingKeys::Add(const Row& key) {
  if (closed_) return table_.Find(key);
  const size_t known = table_.size();
  const uint32_t number = table_.Add(key);
  if (number == known) RETURN_IF_ERROR(Charge(known));
  return number;
}

absl::StatusOr<std::vector<uint32_t>> SpillingKeys::Add(ColumnSpan entries, size_t rows) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (closed_) return table_.Find(KeysOf(entries), rows);
  const size_t known = table_.size();
  std::vector<uint32_t> numbers = table_.Add(KeysOf(entries), rows);
  RETURN_IF_ERROR(Charge(known));
  return numbers;
}

absl::Status SpillingKeys::Charge(size_t first) {
  for (size_t part = 0; part < slots_.size(); ++part) {
    const ColumnValues& column = table_.column(part);
    if (column.form() != ColumnValues::Form::kDatums) continue;
    for (size_t number = first; number < column.size(); ++number) {
      const Datum& value = column.datums()[number];
      if (memory_.budget()->Pin(value)) pinned_bytes_ += value.bytes() - sizeof(Datum);
    }
  }
  const size_t bytes = table_.bytes();
  const size_t counted = memory_.held() + pinned_bytes_;
  if (bytes <= counted) return absl::OkStatus();
  absl::Status taken = memory_.Take(bytes - counted);
  if (taken.ok() || !CanSpill()) return taken;
  closed_ = true;  // An array that doubles can exhaust the node's memory at once.
  return absl::OkStatus();
}

// --- Partitions ---

absl::Status SpillingKeys::Defer(Row entry) {
  deferred_rows_.push_back(std::move(entry));
  return meter_.IsFull(deferred_rows_) ? WriteDeferredRows() : absl::OkStatus();
}

absl::Status SpillingKeys::WriteDeferredRows() {
  if (deferred_rows_.empty()) return absl::OkStatus();
  const ColumnBatch entries = ColumnBatch::OfRows(deferred_rows_, deferred_rows_.front().size());
  deferred_rows_.clear();
  meter_ = {};
  return Defer(Kind::kRows, entries.columns, entries.selected);
}

absl::Status SpillingKeys::Defer(Kind kind, ColumnSpan entries, RowNumbers rows) {
  if (rows.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(WriteDeferredRows());
  filling_.resize(kKeyPartitions);
  dealt_.resize(kKeyPartitions);
  const std::vector<size_t> hashes =
      HashKeyColumns(table_.orders(), KeysOf(entries), entries.front()->size());
  const int shift = kKeyPartitionBits * input_.level;
  for (const uint32_t row : rows) dealt_[(hashes[row] >> shift) % kKeyPartitions].push_back(row);
  for (size_t i = 0; i < kKeyPartitions; ++i) {
    if (dealt_[i].empty()) continue;
    std::unique_ptr<Entries>& own = filling_[i].by_kind[static_cast<size_t>(kind)];
    if (own == nullptr) own = std::make_unique<Entries>(memory_.budget());
    RETURN_IF_ERROR(own->store.Add(entries, dealt_[i]));
    dealt_[i].clear();
  }
  return absl::OkStatus();
}

absl::Status SpillingKeys::EndPass() {
  RETURN_IF_ERROR(WriteDeferredRows());
  for (Partition& partition : std::exchange(filling_, {})) {
    for (const std::unique_ptr<Entries>& entries : partition.by_kind) {
      if (entries == nullptr) continue;
      RETURN_IF_ERROR(entries->store.Flush());
      partition.level = input_.level + 1;
    }
    if (partition.level > 0) waiting_.push_back(std::move(partition));
  }
  input_ = {};
  return absl::OkStatus();
}

void SpillingKeys::BeginPass() {
  table_.Clear();
  memory_.GiveAll();
  pinned_bytes_ = 0;
  closed_ = false;
  if (waiting_.empty()) return;
  input_ = std::move(waiting_.back());
  waiting_.pop_back();
}

absl::StatusOr<ColumnBatch> SpillingKeys::Read(Kind kind) {
  constexpr size_t kReadBytes = 128 << 10;
  const std::unique_ptr<Entries>& entries = input_.by_kind[static_cast<size_t>(kind)];
  if (entries == nullptr || entries->reader.done()) return ColumnBatch();
  return entries->reader.Next(kReadBytes);
}

void SpillingKeys::Rewind() {
  ClearBuffer(&deferred_rows_);
  meter_ = {};
  input_ = {};
  filling_.clear();
  dealt_.clear();
  ClearBuffer(&waiting_);
  BeginPass();
}

}  // namespace sql
