#include "storage/store/bloom_filter.h"

#include <cstddef>
#include <cstdint>

#include "storage/files/key_filter.h"

namespace storage {

namespace {

constexpr size_t kBloomBytesPerKey = 2;
constexpr int kBloomProbes = 11;

// Advances the hash, and returns the next bit of its key in a filter of fewer than 2^32 bits.
size_t NextBloomBit(uint64_t* hash, size_t filter_bytes) {
  constexpr uint64_t kOddMultiplier = 0x9e37'79b9'7f4a'7c15;
  *hash *= kOddMultiplier;
  return (*hash >> 32) * (8 * filter_bytes) >> 32;
}

}  // namespace

std::string MakeBloomFilter(const std::vector<absl::string_view>& keys) {
  std::string filter(kBloomBytesPerKey * (keys.size() + 1), '\0');
  char* const bytes = filter.data();
  const size_t size = filter.size();
  for (const absl::string_view key : keys) {
    uint64_t hash = HashForKeyFilter(key);
    for (int i = 0; i < kBloomProbes; ++i) {
      const size_t bit = NextBloomBit(&hash, size);
      bytes[bit / 8] = static_cast<char>(bytes[bit / 8] | 1 << bit % 8);
    }
  }
  return filter;
}

bool BloomFilterMayContain(const std::string& filter, absl::string_view key) {
  uint64_t hash = HashForKeyFilter(key);
  for (int i = 0; i < kBloomProbes; ++i) {
    const size_t bit = NextBloomBit(&hash, filter.size());
    if ((filter[bit / 8] >> bit % 8 & 1) == 0) return false;
  }
  return true;
}

}  // namespace storage
