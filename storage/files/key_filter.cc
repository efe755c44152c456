#include "storage/files/key_filter.h"

#include <xxhash.h>

namespace storage {
namespace {

constexpr size_t kFilterBitsPerKey = 10;
constexpr size_t kFilterLineBits = 8 * kKeyFilterLineBytes;
constexpr int kFilterProbes = 6;

// The top ten bits of a hash choose its line, and the others its bits in that line.
size_t FilterBitOf(uint64_t hash, int probe, size_t filter_bytes) {
  const size_t line = (hash >> 54) * (filter_bytes / kKeyFilterLineBytes) >> 10;
  return (line * kFilterLineBits) + ((hash >> (9 * probe)) % kFilterLineBits);
}

}  // namespace

uint64_t HashForKeyFilter(absl::string_view key) { return XXH3_64bits(key.data(), key.size()); }

std::string MakeKeyFilter(absl::Span<const uint64_t> hashes) {
  const size_t lines =
      ((hashes.size() * kFilterBitsPerKey) + kFilterLineBits - 1) / kFilterLineBits;
  const size_t bytes = lines * kKeyFilterLineBytes;
  std::string filter(bytes, '\0');
  char* const data = filter.data();
  for (const uint64_t hash : hashes) {
    for (int probe = 0; probe < kFilterProbes; ++probe) {
      const size_t bit = FilterBitOf(hash, probe, bytes);
      data[bit / 8] = static_cast<char>(data[bit / 8] | 1 << (bit % 8));
    }
  }
  return filter;
}

bool KeyFilterMayContain(absl::string_view filter, uint64_t hash) {
  for (int probe = 0; probe < kFilterProbes; ++probe) {
    const size_t bit = FilterBitOf(hash, probe, filter.size());
    if ((static_cast<uint8_t>(filter[bit / 8]) >> (bit % 8) & 1) == 0) return false;
  }
  return true;
}

}  // namespace storage
