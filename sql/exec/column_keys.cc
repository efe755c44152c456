#include "sql/exec/column_keys.h"

#include <algorithm>
#include <utility>

namespace sql {
namespace {

// If all parts of the keys have dictionaries, and these allow few keys, `look_up` gets only one row
// for each key. Otherwise it gets all.
template <typename LookUp>
std::vector<uint32_t> LookUpByCodes(ColumnSpan keys, size_t rows, const LookUp& look_up) {
  size_t combinations = 1;
  for (const ColumnValuesPtr& part : keys) {
    if (part->dictionary() == nullptr) return look_up(keys, rows);
    combinations *= part->dictionary()->size();
    if (2 * combinations > rows) return look_up(keys, rows);
  }
  std::vector<uint32_t> numbers(rows);
  for (const ColumnValuesPtr& part : keys) {
    const auto entries = static_cast<uint32_t>(part->dictionary()->size());
    const uint32_t* const codes = part->codes().data();
    for (size_t row = 0; row < rows; ++row) numbers[row] = (numbers[row] * entries) + codes[row];
  }
  std::vector<uint32_t> places(combinations, ColumnKeys::kAbsent);  // In `firsts`.
  Selection firsts;
  for (uint32_t row = 0; row < rows; ++row) {
    uint32_t& place = places[numbers[row]];
    if (place != ColumnKeys::kAbsent) continue;
    place = static_cast<uint32_t>(firsts.size());
    firsts.push_back(row);
  }
  const std::vector<uint32_t> found = look_up(GatherColumns(keys, firsts), firsts.size());
  for (uint32_t& number : numbers) number = found[places[number]];
  return numbers;
}

}  // namespace

ColumnKeys::ColumnKeys(const std::vector<Type>& types)
    : orders_(types.begin(), types.end()), keys_(types.size()) {}

size_t ColumnKeys::bytes() const {
  size_t total = (hashes_.capacity() * sizeof(size_t)) + (slots_.size() * sizeof(uint32_t));
  for (const ColumnBuilder& part : keys_) total += part.bytes();
  return total;
}

std::vector<uint32_t> ColumnKeys::FindLikely(ColumnSpan keys, absl::Span<const size_t> hashes,
                                             Selection* unsure) const {
  const size_t mask = slots_.size() - 1;
  std::vector<uint32_t> numbers(hashes.size());
  Selection rows(hashes.size());
  std::vector<uint32_t> likely(hashes.size());
  size_t count = 0;
  for (uint32_t row = 0; row < hashes.size(); ++row) {
    const size_t hash = hashes[row];
    size_t slot = hash & mask;
    while (slots_[slot] != kAbsent && hashes_[slots_[slot]] != hash) slot = (slot + 1) & mask;
    numbers[row] = likely[count] = slots_[slot];
    rows[count] = row;
    count += slots_[slot] != kAbsent ? 1 : 0;
  }
  if (count == 0) return numbers;
  RowFlags equal(count, 1);
  for (size_t part = 0; part < keys.size(); ++part) {
    orders_[part].KeepEqual(*keys[part], {rows.data(), count}, column(part), {likely.data(), count},
                            absl::MakeSpan(equal));
  }
  for (auto other = std::ranges::find(equal, 0); other != equal.end(); ++other) {
    if (*other == 0) unsure->push_back(rows[static_cast<size_t>(other - equal.begin())]);
  }
  return numbers;
}

size_t ColumnKeys::SlotOf(ColumnSpan keys, size_t row, size_t hash) const {
  const auto is_key = [&](uint32_t number) {
    if (hashes_[number] != hash) return false;
    for (size_t part = 0; part < keys.size(); ++part) {
      if (!orders_[part].AreEqual(*keys[part], row, column(part), number)) return false;
    }
    return true;
  };
  const size_t mask = slots_.size() - 1;
  size_t slot = hash & mask;
  while (slots_[slot] != kAbsent && !is_key(slots_[slot])) slot = (slot + 1) & mask;
  return slot;
}

std::vector<uint32_t> ColumnKeys::Find(ColumnSpan keys, size_t rows) const {
  return LookUpByCodes(keys, rows, [this](ColumnSpan some, size_t count) {
    const std::vector<size_t> hashes = HashKeyColumns(orders_, some, count);
    Selection unsure;
    std::vector<uint32_t> numbers = FindLikely(some, hashes, &unsure);
    for (const uint32_t row : unsure) numbers[row] = slots_[SlotOf(some, row, hashes[row])];
    return numbers;
  });
}

std::vector<uint32_t> ColumnKeys::Add(ColumnSpan keys, size_t rows) {
  return LookUpByCodes(keys, rows,
                       [this](ColumnSpan some, size_t count) { return AddEach(some, count); });
}

std::vector<uint32_t> ColumnKeys::AddEach(ColumnSpan keys, size_t rows) {
  const std::vector<size_t> hashes = HashKeyColumns(orders_, keys, rows);
  Selection unsure;
  std::vector<uint32_t> numbers = FindLikely(keys, hashes, &unsure);
  for (const uint32_t row : unsure) numbers[row] = kAbsent;
  for (size_t row = 0; row < rows; ++row) {
    if (numbers[row] != kAbsent) continue;
    if (4 * size() >= slots_.size()) Grow();
    uint32_t& number = slots_[SlotOf(keys, row, hashes[row])];
    if (number == kAbsent) {
      number = static_cast<uint32_t>(size());
      hashes_.push_back(hashes[row]);
      for (size_t part = 0; part < keys.size(); ++part) keys_[part].AddRow(*keys[part], row);
    }
    numbers[row] = number;
  }
  return numbers;
}

void ColumnKeys::Grow() {
  slots_.assign(2 * slots_.size(), kAbsent);
  const size_t mask = slots_.size() - 1;
  for (uint32_t number = 0; number < size(); ++number) {
    size_t slot = hashes_[number] & mask;
    while (slots_[slot] != kAbsent) slot = (slot + 1) & mask;
    slots_[slot] = number;
  }
}

}  // namespace sql
