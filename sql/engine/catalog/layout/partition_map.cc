#include "sql/engine/catalog/layout/partition_map.h"

#include <algorithm>

#include "sql/engine/types/partition_hash.h"

namespace sql {

std::vector<size_t> PartitionKeyColumns(const Table& table) {
  std::vector<size_t> columns;
  columns.reserve(table.partitioning->keys.size());
  for (const Partitioning::Key& key : table.partitioning->keys)
    columns.push_back(*table.FindColumn(key.column));
  return columns;
}

std::vector<Type> PartitionKeyTypes(const Table& table) {
  std::vector<Type> types;
  for (const size_t column : PartitionKeyColumns(table))
    types.push_back(table.columns[column].type);
  return types;
}

int CompareBounds(const std::vector<Type>& types, const PartitionEnd& a, const PartitionEnd& b) {
  for (size_t i = 0; i < std::min(a.values.size(), b.values.size()); ++i) {
    if (const int order = Compare(types[i], a.values[i], b.values[i]); order != 0) return order;
  }
  if (a.values.size() < b.values.size()) return a.above ? 1 : -1;
  if (a.values.size() > b.values.size()) return b.above ? -1 : 1;
  return static_cast<int>(a.above) - static_cast<int>(b.above);
}

PartitionMap::PartitionMap(const Table& table, std::vector<const Table*> partitions)
    : strategy_(table.partitioning->strategy),
      types_(PartitionKeyTypes(table)),
      partitions_(std::move(partitions)) {
  std::ranges::sort(partitions_, [this](const Table* a, const Table* b) {
    return Precedes(*a->partition, *b->partition);
  });
  for (size_t i = 0; i < partitions_.size(); ++i) {
    const PartitionBound& bound = BoundAt(i);
    if (bound.is_default) default_ = i;
    if (bound.modulus != 0) hashes_[bound.modulus][bound.remainder] = i;
    for (const Datum& value : bound.values) {
      if (value.is_null()) {
        null_ = i;
      } else {
        values_.emplace_back(value, i);
      }
    }
  }
  std::ranges::sort(values_, [this](const auto& a, const auto& b) {
    return Compare(types_[0], a.first, b.first) < 0;
  });
}

bool PartitionMap::Precedes(const PartitionBound& a, const PartitionBound& b) const {
  if (a.is_default || b.is_default) return !a.is_default;
  if (strategy_ == Partitioning::Strategy::kRange)
    return CompareBounds(types_, a.lower, b.lower) < 0;
  if (strategy_ == Partitioning::Strategy::kHash)
    return std::pair(a.modulus, a.remainder) < std::pair(b.modulus, b.remainder);
  const auto less = [this](const Datum& x, const Datum& y) {
    return CompareForSort(types_[0], {}, x, y) < 0;
  };
  return less(*std::ranges::min_element(a.values, less), *std::ranges::min_element(b.values, less));
}

std::optional<size_t> PartitionMap::FindListed(const Datum& value) const {
  if (value.is_null()) return null_;
  const auto found = std::ranges::partition_point(
      values_, [&](const auto& listed) { return Compare(types_[0], listed.first, value) < 0; });
  if (found == values_.end() || Compare(types_[0], found->first, value) != 0) return std::nullopt;
  return found->second;
}

std::optional<size_t> PartitionMap::FindBounded(const Row& key) const {
  if (std::ranges::any_of(key, &Datum::is_null)) return std::nullopt;
  const Span span = Between({key}, {key, /*above=*/true});
  return span.first < span.end ? std::optional(span.first) : std::nullopt;
}

std::optional<size_t> PartitionMap::Find(const Row& key) const {
  if (strategy_ != Partitioning::Strategy::kHash) {
    const std::optional<size_t> found =
        strategy_ == Partitioning::Strategy::kList ? FindListed(key[0]) : FindBounded(key);
    return found ? found : default_;
  }
  const uint64_t hash = PartitionHash(types_, key);
  for (const auto& [modulus, remainders] : hashes_) {
    const auto found = remainders.find(hash % modulus);
    if (found != remainders.end()) return found->second;
  }
  return std::nullopt;
}

std::optional<size_t> PartitionMap::FindOverlap(const PartitionBound& bound) const {
  if (strategy_ == Partitioning::Strategy::kRange) {
    const Span span = Between(bound.lower, bound.upper);
    return span.first < span.end ? std::optional(span.first) : std::nullopt;
  }
  for (const Datum& value : bound.values) {
    if (const std::optional<size_t> found = FindListed(value)) return found;
  }
  // The smaller of any two moduli is a factor of the larger.
  for (const auto& [modulus, remainders] : hashes_) {
    const uint32_t factor = std::min(modulus, bound.modulus);
    for (const auto& [remainder, position] : remainders) {
      if (remainder % factor == bound.remainder % factor) return position;
    }
  }
  return std::nullopt;
}

PartitionMap::Span PartitionMap::Between(const PartitionEnd& lower,
                                         const PartitionEnd& upper) const {
  if (CompareBounds(types_, lower, upper) >= 0) return {};
  const size_t count = default_.value_or(partitions_.size());
  const auto first = std::partition_point(
      partitions_.begin(), partitions_.begin() + static_cast<ptrdiff_t>(count),
      [&](const Table* each) { return CompareBounds(types_, each->partition->upper, lower) <= 0; });
  Span span{.first = static_cast<size_t>(first - partitions_.begin())};
  const PartitionEnd* reached = &lower;
  for (span.end = span.first; span.end < count; ++span.end) {
    const PartitionBound& bound = BoundAt(span.end);
    if (CompareBounds(types_, bound.lower, upper) >= 0) break;
    span.has_gap |= CompareBounds(types_, *reached, bound.lower) < 0;
    reached = &bound.upper;
  }
  span.has_gap |= CompareBounds(types_, *reached, upper) < 0;
  return span;
}

}  // namespace sql
