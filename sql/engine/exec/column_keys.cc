#include "sql/engine/exec/column_keys.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "sql/engine/types/plain_values.h"

namespace sql {
namespace {

uint32_t TagOfKeyHash(size_t hash) { return static_cast<uint32_t>(hash >> 32); }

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
  size_t total = slots_.size() * sizeof(Slot);
  for (const ColumnBuilder& part : keys_) total += part.bytes();
  return total;
}

void ColumnKeys::Clear() {
  if (std::exchange(size_, 0) == 0) return;
  for (ColumnBuilder& part : keys_) part = ColumnBuilder();
  slots_ = std::vector<Slot>(kSlotsMin);
}

template <typename IsKey>
[[gnu::always_inline]] inline size_t ColumnKeys::Probe(size_t hash, const IsKey& is_key) const {
  const Slot* const slots = slots_.data();
  const size_t mask = slots_.size() - 1;
  const uint32_t tag = TagOfKeyHash(hash);
  size_t slot = tag & mask;
  while (slots[slot].number != kAbsent && (slots[slot].tag != tag || !is_key(slots[slot].number)))
    slot = (slot + 1) & mask;
  return slot;
}

void ColumnKeys::Reserve(size_t keys) {
  // At most half of the slots are in use. A small table can afford fewer collisions.
  constexpr size_t kSparseSlotsMax = 16 << 10;
  const size_t needed = std::max(2 * keys, std::min(4 * keys, kSparseSlotsMax));
  if (needed <= slots_.size()) return;
  std::vector<Slot> used = std::exchange(slots_, std::vector<Slot>(std::bit_ceil(needed)));
  size_t count = 0;
  for (const Slot slot : used) {
    used[count] = slot;
    count += slot.number != kAbsent ? 1 : 0;
  }
  used.resize(count);
  for (const Slot slot : used)
    slots_[Probe(size_t{slot.tag} << 32, [](uint32_t) { return false; })] = slot;
}

// --- Single keys ---

size_t ColumnKeys::HashOf(const Row& key) const {
  size_t hash = 0;
  for (size_t part = 0; part < orders_.size(); ++part)
    hash = ExtendKeyHash(hash, Hash(orders_[part].type(), key[part]));
  return hash;
}

size_t ColumnKeys::SlotOf(const Row& key, size_t hash) const {
  return Probe(hash, [&](uint32_t number) {
    Datum spare;
    for (size_t part = 0; part < orders_.size(); ++part) {
      const ColumnValues& known = column(part);
      const bool has_same_bytes =
          known.form() == ColumnValues::Form::kTexts && key[part].kind() == Datum::Kind::kText &&
          !known.is_null(number) && known.texts()[number] == key[part].text();
      if (!has_same_bytes &&
          CompareForSort(orders_[part].type(), {}, known.At(number, &spare), key[part]) != 0)
        return false;
    }
    return true;
  });
}

uint32_t ColumnKeys::Find(const Row& key) const { return slots_[SlotOf(key, HashOf(key))].number; }

uint32_t ColumnKeys::Add(const Row& key) {
  const size_t hash = HashOf(key);
  Slot& slot = slots_[SlotOf(key, hash)];
  if (slot.number != kAbsent) return slot.number;
  const auto number = static_cast<uint32_t>(size_++);
  slot = {TagOfKeyHash(hash), number};
  for (size_t part = 0; part < keys_.size(); ++part) keys_[part].Add(key[part]);
  Reserve(size_);
  return number;
}

// --- Columns ---

size_t ColumnKeys::SlotOf(ColumnSpan keys, size_t row, size_t hash) const {
  return Probe(hash, [&](uint32_t number) {
    for (size_t part = 0; part < keys.size(); ++part) {
      if (!orders_[part].AreEqual(*keys[part], row, column(part), number)) return false;
    }
    return true;
  });
}

// It compares each row with the first key that has its tag, and searches on only if they differ.
std::vector<uint32_t> ColumnKeys::FindEach(ColumnSpan keys, absl::Span<const size_t> hashes) const {
  constexpr size_t kRowsAhead = 16;
  std::vector<uint32_t> numbers(hashes.size(), kAbsent);
  if (size_ == 0) return numbers;
  Selection rows(hashes.size());
  std::vector<uint32_t> likely(hashes.size());
  size_t count = 0;
  for (uint32_t row = 0; row < hashes.size(); ++row) {
    if (row + kRowsAhead < hashes.size())
      __builtin_prefetch(&slots_[TagOfKeyHash(hashes[row + kRowsAhead]) & (slots_.size() - 1)]);
    const uint32_t number = slots_[Probe(hashes[row], [](uint32_t) { return true; })].number;
    numbers[row] = likely[count] = number;
    rows[count] = row;
    count += number != kAbsent ? 1 : 0;
  }
  if (count == 0) return numbers;
  RowFlags equal(count, 1);
  for (size_t part = 0; part < keys.size(); ++part) {
    orders_[part].KeepEqual(*keys[part], {rows.data(), count}, column(part), {likely.data(), count},
                            absl::MakeSpan(equal));
  }
  for (auto other = std::ranges::find(equal, 0); other != equal.end(); ++other) {
    const uint32_t row = rows[static_cast<size_t>(other - equal.begin())];
    if (*other == 0) numbers[row] = slots_[SlotOf(keys, row, hashes[row])].number;
  }
  return numbers;
}

std::vector<uint32_t> ColumnKeys::Find(ColumnSpan keys, size_t rows) const {
  return LookUpByCodes(keys, rows, [this](ColumnSpan some, size_t count) {
    return FindEach(some, HashKeyColumns(orders_, some, count));
  });
}

std::vector<uint32_t> ColumnKeys::Add(ColumnSpan keys, size_t rows) {
  return LookUpByCodes(keys, rows,
                       [this](ColumnSpan some, size_t count) { return AddEach(some, count); });
}

std::vector<uint32_t> ColumnKeys::AddEach(ColumnSpan keys, size_t rows) {
  const std::vector<size_t> hashes = HashKeyColumns(orders_, keys, rows);
  std::vector<uint32_t> numbers = FindEach(keys, hashes);
  if (std::ranges::find(numbers, kAbsent) == numbers.end()) return numbers;
  Selection absent(rows);
  size_t count = 0;
  for (uint32_t row = 0; row < rows; ++row) {
    absent[count] = row;
    count += numbers[row] == kAbsent ? 1 : 0;
  }
  AddNew(keys, hashes, {absent.data(), count}, numbers.data());
  return numbers;
}

void ColumnKeys::AddNew(ColumnSpan keys, absl::Span<const size_t> hashes, RowNumbers rows,
                        uint32_t* numbers) {
  Selection firsts(rows.size());  // The row of each new key.
  size_t added = 0;
  for (const uint32_t row : rows) {
    Slot& slot = slots_[Probe(hashes[row], [&](uint32_t number) {
      if (number < size_) return false;
      for (size_t part = 0; part < keys.size(); ++part) {
        if (!orders_[part].AreEqual(*keys[part], row, *keys[part], firsts[number - size_]))
          return false;
      }
      return true;
    })];
    if (slot.number == kAbsent) {
      slot = {TagOfKeyHash(hashes[row]), static_cast<uint32_t>(size_ + added)};
      firsts[added++] = row;
    }
    numbers[row] = slot.number;
    if (2 * (size_ + added) > slots_.size()) Reserve(size_ + added);
  }
  for (size_t part = 0; part < keys.size(); ++part)
    keys_[part].AddRows(*keys[part], {firsts.data(), added});
  size_ += added;
  Reserve(size_);
}

}  // namespace sql
