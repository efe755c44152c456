// Bloom filters in memory. They take two bytes per key, for one false match in 2,000.

#ifndef STORAGE_STORE_BLOOM_FILTER_H_
#define STORAGE_STORE_BLOOM_FILTER_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace storage {

std::string MakeBloomFilter(const std::vector<absl::string_view>& keys);
// Returns false only if `key` was not among the filter's keys.
bool BloomFilterMayContain(const std::string& filter, absl::string_view key);

}  // namespace storage

#endif  // STORAGE_STORE_BLOOM_FILTER_H_
