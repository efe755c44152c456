// MixBits(): spreads neighbouring numbers over all bits. It is the finalizer of SplitMix64.
//
// Checksums between nodes and seeded results depend on its values, so they never change.
#ifndef RUNTIME_BASE_MIX_BITS_H_
#define RUNTIME_BASE_MIX_BITS_H_

#include <cstdint>

namespace runtime {

constexpr uint64_t MixBits(uint64_t bits) {
  bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
  bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
  return bits ^ (bits >> 31);
}

}  // namespace runtime

#endif  // RUNTIME_BASE_MIX_BITS_H_
