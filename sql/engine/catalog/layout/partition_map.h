// PartitionMap: the partitions of one table in the order of their bounds, and the search for the
// partition of a key. A search costs O(log n).
#ifndef SQL_ENGINE_CATALOG_LAYOUT_PARTITION_MAP_H_
#define SQL_ENGINE_CATALOG_LAYOUT_PARTITION_MAP_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "sql/engine/catalog/objects/table.h"

namespace sql {

// Returns the positions of a partitioned table's key columns.
std::vector<size_t> PartitionKeyColumns(const Table& table);
std::vector<Type> PartitionKeyTypes(const Table& table);

// The result is negative, zero or positive.
int CompareBounds(const std::vector<Type>& types, const PartitionEnd& a, const PartitionEnd& b);

class PartitionMap {
 public:
  // `partitions` are some or all of those of `table`. They must outlive the map.
  PartitionMap(const Table& table, std::vector<const Table*> partitions);

  Partitioning::Strategy strategy() const { return strategy_; }
  const std::vector<Type>& types() const { return types_; }
  // The default partition comes last. All results below are positions in this list.
  const std::vector<const Table*>& partitions() const { return partitions_; }
  std::optional<size_t> default_partition() const { return default_; }

  // Returns the partition for the rows with this key, which may be the default.
  std::optional<size_t> Find(const Row& key) const;
  // Returns a partition that takes some of the keys within `bound`, but not the default.
  std::optional<size_t> FindOverlap(const PartitionBound& bound) const;

  // For LIST: each value but null with its partition, in ascending order.
  const std::vector<std::pair<Datum, size_t>>& values() const { return values_; }

  // For RANGE: the partitions from `first` to before `end` have keys between two bounds.
  struct Span {
    size_t first = 0;
    size_t end = 0;
    bool has_gap = false;  // Some keys between the bounds belong to none of them.
  };
  Span Between(const PartitionEnd& lower, const PartitionEnd& upper) const;

 private:
  const PartitionBound& BoundAt(size_t position) const { return *partitions_[position]->partition; }
  bool Precedes(const PartitionBound& a, const PartitionBound& b) const;
  std::optional<size_t> FindListed(const Datum& value) const;
  std::optional<size_t> FindBounded(const Row& key) const;

  Partitioning::Strategy strategy_;
  std::vector<Type> types_;
  std::vector<const Table*> partitions_;
  std::optional<size_t> default_;
  std::vector<std::pair<Datum, size_t>> values_;
  std::optional<size_t> null_;                             // The partition that lists null.
  std::map<uint32_t, std::map<uint64_t, size_t>> hashes_;  // By modulus and remainder.
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LAYOUT_PARTITION_MAP_H_
