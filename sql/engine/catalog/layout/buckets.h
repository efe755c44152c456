// The storage parameter `buckets`, which spreads the entries of an ordered index by a hash of their
// columns. sql/engine/rows/bucket_keys.h has the keys.
//
// The number never changes for an index id: ALTER INDEX builds the index again.
#ifndef SQL_ENGINE_CATALOG_LAYOUT_BUCKETS_H_
#define SQL_ENGINE_CATALOG_LAYOUT_BUCKETS_H_

#include <cstddef>
#include <cstdint>

#include "sql/engine/catalog/objects/table.h"

namespace sql {

// Its name in WITH, and in Index::parameters.
inline constexpr const char* kBucketsParameter = "buckets";
inline constexpr uint32_t kBucketsMin = 2;
inline constexpr uint32_t kBucketsMax = 256;

// Returns 0 for an index without buckets.
inline uint32_t BucketsOf(const Index& index) {
  for (const auto& [name, value] : index.parameters) {
    if (name == kBucketsParameter) return value;
  }
  return 0;
}

// Returns the number of separate places in which the entries lie that agree in their first `fixed`
// columns. It is 1 if the index has no buckets, or if those are all of its columns.
inline uint32_t BucketsToSearch(const Index& index, size_t fixed) {
  const uint32_t buckets = BucketsOf(index);
  return buckets == 0 || fixed >= index.columns.size() ? 1 : buckets;
}

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LAYOUT_BUCKETS_H_
