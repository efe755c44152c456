#include "sql/engine/exec/scan/probe_table.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"

namespace sql {

namespace {

// The rows of a partition agree in the lowest bits of their hashes.
uint32_t TagOfHash(size_t hash) { return static_cast<uint32_t>(hash >> 24); }

}  // namespace

ProbeTable::ProbeTable(const std::vector<Type>& key_types, ColumnBatch rows)
    : rows_(std::move(rows)),
      width_(rows_.columns.size() - key_types.size()),
      orders_(key_types.begin(), key_types.end()) {}

absl::StatusOr<std::shared_ptr<const ProbeTable>> ProbeTable::Make(
    const std::vector<Type>& key_types, ColumnBatch rows) {
  std::shared_ptr<ProbeTable> table(new ProbeTable(key_types, std::move(rows)));
  std::vector<uint32_t> firsts(table->rows_.size);
  if (!table->FillArray(&firsts)) RETURN_IF_ERROR(table->FillSlots(&firsts));
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (table->key_count_ < firsts.size()) table->GroupRows(firsts);
  return table;
}

bool ProbeTable::FillArray(std::vector<uint32_t>* firsts) {
  constexpr size_t kElementsForEachRow = 5;
  if (orders_.size() != 1 || rows_.size == 0) return false;
  const ColumnValues& column = *keys().front();
  if (column.form() != ColumnValues::Form::kIntegers || column.has_nulls() || column.is_constant())
    return false;
  const int64_t* const values = column.integers().data();
  const simd::Extremes extremes = simd::ExtremesOf(absl::MakeConstSpan(values, rows_.size));
  least_ = extremes.least;
  const uint64_t span = static_cast<uint64_t>(extremes.greatest) - static_cast<uint64_t>(least_);
  if (span >= kElementsForEachRow * rows_.size) return false;
  array_.assign(span + 2, kAbsent);
  for (uint32_t row = 0; row < rows_.size; ++row) {
    uint32_t& first = array_[static_cast<size_t>(values[row] - least_)];
    key_count_ += first == kAbsent ? 1 : 0;
    (*firsts)[row] = first = std::min(first, row);
  }
  return true;
}

absl::Status ProbeTable::FillSlots(std::vector<uint32_t>* firsts) {
  slots_.resize((2 * rows_.size) + 1);
  for (size_t done = 0; done < rows_.size; done += kColumnBatchRows) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const RowNumbers rows = RowNumbers(rows_.selected).subspan(done, kColumnBatchRows);
    const std::vector<size_t> hashes =
        rows.size() == rows_.size
            ? HashKeyColumns(orders_, keys(), rows.size())
            : HashKeyColumns(orders_, GatherColumns(keys(), rows), rows.size());
    for (const size_t hash : hashes) __builtin_prefetch(&slots_[HomeOf(hash)]);
    for (size_t i = 0; i < rows.size(); ++i) {
      Slot& slot = slots_[SlotOf(keys(), rows[i], hashes[i])];
      if (slot.row == kAbsent) {
        slot = {.tag = TagOfHash(hashes[i]), .row = rows[i]};
        ++key_count_;
      }
      (*firsts)[rows[i]] = slot.row;
    }
  }
  return absl::OkStatus();
}

void ProbeTable::GroupRows(const std::vector<uint32_t>& firsts) {
  by_key_.resize(rows_.size);
  starts_.resize(rows_.size + 1);
  for (const uint32_t first : firsts)
    matches_max_ = std::max<size_t>(matches_max_, ++starts_[first]);
  std::partial_sum(starts_.begin(), starts_.end(), starts_.begin());
  for (size_t row = firsts.size(); row-- > 0;)
    by_key_[--starts_[firsts[row]]] = static_cast<uint32_t>(row);
}

size_t ProbeTable::HomeOf(size_t hash) const {
  const uint64_t mixed = hash * 0x9E3779B97F4A7C15U;
  return ((mixed >> 32) * slots_.size()) >> 32;
}

size_t ProbeTable::NextWithTag(size_t slot, size_t hash) const {
  for (const uint32_t tag = TagOfHash(hash);; ++slot) {
    if (slot == slots_.size()) slot = 0;
    if (slots_[slot].tag == tag || slots_[slot].row == kAbsent) return slot;
  }
}

size_t ProbeTable::SlotOf(ColumnSpan keys, size_t row, size_t hash) const {
  const auto is_key = [&](uint32_t own) {
    for (size_t part = 0; part < keys.size(); ++part) {
      if (!orders_[part].AreEqual(*keys[part], row, *this->keys()[part], own)) return false;
    }
    return true;
  };
  size_t slot = NextWithTag(HomeOf(hash), hash);
  while (slots_[slot].row != kAbsent && !is_key(slots_[slot].row))
    slot = NextWithTag(slot + 1, hash);
  return slot;
}

std::vector<uint32_t> ProbeTable::FindInArray(const ColumnValues& keys, size_t rows) const {
  const auto find = [this, last = uint64_t{array_.size() - 1}](int64_t key) {
    return array_[std::min(static_cast<uint64_t>(key) - static_cast<uint64_t>(least_), last)];
  };
  std::vector<uint32_t> found(rows);
  if (keys.form() == ColumnValues::Form::kIntegers) {
    const ColumnView<int64_t> values = keys.integers();
    for (size_t row = 0; row < rows; ++row) found[row] = find(values[row]);
    for (size_t row = 0; row < rows && keys.has_nulls(); ++row)
      found[row] = keys.is_null(row) ? kAbsent : found[row];
  } else {
    for (size_t row = 0; row < rows; ++row)
      found[row] = keys.is_null(row) ? kAbsent : find(keys.At(row).integer());
  }
  return found;
}

// It first takes the row whose tag fits, and then compares all those pairs by column.
std::vector<uint32_t> ProbeTable::Find(ColumnSpan keys, size_t rows) const {
  if (!array_.empty()) return FindInArray(*keys.front(), rows);
  constexpr size_t kAhead = 16;
  const std::vector<size_t> hashes = HashKeyColumns(orders_, keys, rows);
  std::vector<uint32_t> found(rows);
  std::vector<uint32_t> left(rows);
  std::vector<uint32_t> right(rows);
  size_t pairs = 0;
  for (uint32_t row = 0; row < rows; ++row) {
    if (row + kAhead < rows) __builtin_prefetch(&slots_[HomeOf(hashes[row + kAhead])]);
    found[row] = right[pairs] = slots_[NextWithTag(HomeOf(hashes[row]), hashes[row])].row;
    left[pairs] = row;
    pairs += found[row] != kAbsent ? 1 : 0;
  }
  RowFlags equal(pairs, 1);
  for (size_t part = 0; part < keys.size() && pairs > 0; ++part) {
    orders_[part].KeepEqual(*keys[part], {left.data(), pairs}, *this->keys()[part],
                            {right.data(), pairs}, absl::MakeSpan(equal));
  }
  for (size_t i = 0; i < pairs; ++i) {
    if (equal[i] == 0) found[left[i]] = slots_[SlotOf(keys, left[i], hashes[left[i]])].row;
  }
  return found;
}

Selection ProbeTable::FirstRows() const {
  Selection rows = rows_.selected;
  if (matches_max_ > 1) std::erase_if(rows, [this](uint32_t row) { return RowsOf(row).empty(); });
  return rows;
}

size_t ProbeTable::bytes() const {
  return rows_.bytes() + (slots_.size() * sizeof(Slot)) +
         ((array_.size() + by_key_.size() + starts_.size()) * sizeof(uint32_t));
}

}  // namespace sql
