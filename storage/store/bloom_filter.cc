#include "storage/store/bloom_filter.h"

#include "leveldb/filter_policy.h"
#include "leveldb/slice.h"

namespace storage {

namespace {

const leveldb::FilterPolicy& BloomPolicy() {
  static const leveldb::FilterPolicy* const kPolicy = leveldb::NewBloomFilterPolicy(16);
  return *kPolicy;
}

}  // namespace

std::string MakeBloomFilter(const std::vector<Key>& keys) {
  const std::vector<leveldb::Slice> slices(keys.begin(), keys.end());
  std::string filter;
  BloomPolicy().CreateFilter(slices.data(), static_cast<int>(slices.size()), &filter);
  filter.shrink_to_fit();
  return filter;
}

bool BloomFilterMayContain(const std::string& filter, const Key& key) {
  return BloomPolicy().KeyMayMatch(key, filter);
}

}  // namespace storage
