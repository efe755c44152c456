#include "sql/engine/exec/scan/scan_hints.h"

#include <algorithm>

#include "runtime/base/status_macros.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/rows/key_datum.h"
#include "sql/engine/types/value_coding.h"
#include "storage/coding.h"
#include "storage/crc32c.h"

namespace sql {
namespace {

// The bits that stand for a value. They lie in one word, so a test reads one cache line.
struct FilterBits {
  size_t word = 0;
  uint64_t mask = 0;
};

FilterBits BitsOfNumber(const JoinFilter& filter, uint64_t hash) {
  for (int round = 0; round < 2; ++round) {
    hash *= 0x9E3779B97F4A7C15U;
    hash ^= hash >> 32;
  }
  FilterBits bits{.word = (hash >> 32) * filter.words.size() >> 32};
  for (int i = 0; i < 4; ++i) bits.mask |= uint64_t{1} << (hash >> (6 * i) & 63);
  return bits;
}

// All nodes must agree on these bits. They derive from the key encoding, because Hash() may differ
// between builds.
FilterBits BitsOf(const JoinFilter& filter, const Datum& value) {
  if (value.kind() == Datum::Kind::kInteger)
    return BitsOfNumber(filter, static_cast<uint64_t>(value.integer()));
  storage::KeyBuilder key{storage::Key()};
  AppendToKey(filter.type, {}, value, &key);
  return BitsOfNumber(filter, storage::Crc32c(key.key()));
}

}  // namespace

std::optional<JoinFilter> JoinFilter::Make(size_t slot, const Type& type, size_t values) {
  if (values > kJoinFilterValuesMax || !IsKeyType(type)) return std::nullopt;
  if (type.id == TypeId::kRecord) return std::nullopt;  // Nodes below level 3 have no key for it.
  return JoinFilter{.slot = slot,
                    .type = type,
                    .words = std::vector<uint64_t>(values / 4 + 1),
                    .min = INT64_MAX,
                    .max = INT64_MIN};
}

void JoinFilter::Add(const Datum& value) {
  const FilterBits bits = BitsOf(*this, value);
  words[bits.word] |= bits.mask;
  if (value.kind() != Datum::Kind::kInteger) return;
  min = std::min(min, value.integer());
  max = std::max(max, value.integer());
}

bool JoinFilter::MayContain(const Datum& value) const {
  const FilterBits bits = BitsOf(*this, value);
  return (words[bits.word] & bits.mask) == bits.mask;
}

bool JoinFilter::MayContainInteger(int64_t value) const {
  const FilterBits bits = BitsOfNumber(*this, static_cast<uint64_t>(value));
  return (words[bits.word] & bits.mask) == bits.mask;
}

bool JoinFilter::KeepsAllRowsWith(const Datum& value) const {
  const bool is_integer = value.kind() == Datum::Kind::kInteger;
  return (!is_integer || (value.integer() >= min && value.integer() <= max)) && MayContain(value);
}

std::vector<size_t*> ScanHints::Slots() {
  std::vector<size_t*> slots;
  slots.reserve(joins.size());
  for (JoinFilter& join : joins) slots.push_back(&join.slot);
  if (top) {
    for (SortColumn& column : top->order) slots.push_back(&column.slot);
  }
  return slots;
}

std::string ScanHints::ToBytes(bool with_bounds) const {
  std::string out;
  storage::AppendVarint(joins.size(), &out);
  for (const JoinFilter& join : joins) {
    storage::AppendVarint(join.slot, &out);
    AppendType(join.type, &out);
    storage::AppendVarint(join.words.size(), &out);
    for (const uint64_t word : join.words) storage::AppendFixed64(word, &out);
  }
  storage::AppendVarint(top ? top->count : 0, &out);
  if (top) {
    storage::AppendVarint(top->order.size(), &out);
    for (const SortColumn& column : top->order) {
      storage::AppendVarint(column.slot, &out);
      AppendType(column.type, &out);
      out.push_back(column.order.descending ? 1 : 0);
      out.push_back(column.order.nulls_first ? 1 : 0);
    }
  }
  if (!with_bounds) return out;
  for (const JoinFilter& join : joins) {
    storage::AppendFixed64(static_cast<uint64_t>(join.min), &out);
    storage::AppendFixed64(static_cast<uint64_t>(join.max), &out);
  }
  return out;
}

absl::StatusOr<ScanHints> ScanHints::Read(absl::string_view bytes, size_t width) {
  storage::Decoder in(bytes);
  ScanHints hints;
  for (uint64_t left = in.TakeVarint(); left > 0 && !in.failed(); --left) {
    hints.joins.push_back({.slot = in.TakeVarint(), .type = TakeType(&in)});
    for (uint64_t words = in.TakeVarint(); words > 0 && !in.failed(); --words) {
      hints.joins.back().words.push_back(in.TakeFixed64());
    }
  }
  if (const uint64_t count = in.TakeVarint(); count > 0) {
    TopRows& top = hints.top.emplace(TopRows{.order = {}, .count = count});
    for (uint64_t left = in.TakeVarint(); left > 0 && !in.failed(); --left) {
      top.order.push_back(
          {in.TakeVarint(), TakeType(&in), {in.TakeByte() != 0, in.TakeByte() != 0}});
    }
  }
  if (!in.at_end()) {
    for (JoinFilter& join : hints.joins) {
      join.min = static_cast<int64_t>(in.TakeFixed64());
      join.max = static_cast<int64_t>(in.TakeFixed64());
    }
  }
  RETURN_IF_ERROR(in.Finish("the hints of a scan"));
  const auto usable = [](const JoinFilter& one) {
    return !one.words.empty() && IsKeyType(one.type);
  };
  const auto in_row = [width](const size_t* slot) { return *slot < width; };
  if (std::ranges::all_of(hints.joins, usable) && std::ranges::all_of(hints.Slots(), in_row)) {
    return hints;
  }
  return absl::DataLossError("invalid hints of a scan");
}

}  // namespace sql
