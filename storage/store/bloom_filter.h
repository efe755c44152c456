// Bloom filters over keys, from LevelDB. They take two bytes per key, for one false match in 2,000.

#ifndef STORAGE_STORE_BLOOM_FILTER_H_
#define STORAGE_STORE_BLOOM_FILTER_H_

#include <string>
#include <vector>

#include "storage/key_range.h"

namespace storage {

std::string MakeBloomFilter(const std::vector<Key>& keys);
// Returns false only if `key` was not among the filter's keys.
bool BloomFilterMayContain(const std::string& filter, const Key& key);

}  // namespace storage

#endif  // STORAGE_STORE_BLOOM_FILTER_H_
