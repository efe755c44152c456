// CRC-32C (Castagnoli): the checksum of everything that storage/ writes.
//
// Uses the CRC instruction on x86-64 with SSE 4.2, and lookup tables elsewhere. Stored checksums
// are masked as in LevelDB, because the CRC of data that embeds its own CRC is weak.
#ifndef STORAGE_CRC32C_H_
#define STORAGE_CRC32C_H_

#include <cstdint>

#include "absl/strings/string_view.h"

namespace storage {

// Extends the checksum `crc` by `data`. The initial value is 0.
uint32_t ExtendCrc32c(uint32_t crc, absl::string_view data);
inline uint32_t Crc32c(absl::string_view data) { return ExtendCrc32c(0, data); }

// The table-based fallback for processors without the instruction.
uint32_t ExtendCrc32cByTable(uint32_t crc, absl::string_view data);

constexpr uint32_t kCrc32cMaskDelta = 0xa282ead8u;
constexpr uint32_t MaskCrc32c(uint32_t crc) {
  return ((crc >> 15) | (crc << 17)) + kCrc32cMaskDelta;
}
constexpr uint32_t UnmaskCrc32c(uint32_t masked) {
  const uint32_t rotated = masked - kCrc32cMaskDelta;
  return (rotated >> 17) | (rotated << 15);
}

}  // namespace storage

#endif  // STORAGE_CRC32C_H_
