// SeededRandom: the values of random() after setseed(). A seed gives the same values as in
// PostgreSQL 15, whose generator is xoroshiro128** with a state from SplitMix64.
//
// Owner: a SessionState.
#ifndef SQL_ENGINE_FRAME_SEEDED_RANDOM_H_
#define SQL_ENGINE_FRAME_SEEDED_RANDOM_H_

#include <bit>
#include <cmath>
#include <cstdint>

#include "runtime/base/mix_bits.h"

namespace sql {

class SeededRandom {
 public:
  // `seed` is from -1 to 1.
  explicit SeededRandom(double seed) {
    constexpr uint64_t kStep = 0x9E3779B97F4A7C15;
    const auto start = static_cast<uint64_t>(static_cast<int64_t>(seed * (0x1p52 - 1)));
    first_ = runtime::MixBits(start + kStep);
    second_ = runtime::MixBits(start + 2 * kStep);
  }

  // Returns a number that is at least 0 and below 1.
  double Fraction() {
    const uint64_t bits = std::rotl(first_ * 5, 7) * 9;
    const uint64_t both = first_ ^ second_;
    first_ = std::rotl(first_, 24) ^ both ^ (both << 16);
    second_ = std::rotl(both, 37);
    return std::ldexp(static_cast<double>(bits >> 12), -52);
  }

 private:
  uint64_t first_;
  uint64_t second_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SEEDED_RANDOM_H_
