#include "sql/engine/expression/vectors/distances.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "sql/engine/expression/batches/run_fastest.h"

namespace sql::vectors {
namespace {

// The compiler splits these over as many registers as the processor needs.
constexpr size_t kLanes = 32;
using FloatLanes [[gnu::vector_size(kLanes * sizeof(float))]] = float;
using ByteLanes [[gnu::vector_size(kLanes)]] = int8_t;

[[gnu::always_inline]] inline void LoadLanes(const float* from, size_t count, float /*scale*/,
                                             FloatLanes* to) {
  *to = FloatLanes{};
  std::memcpy(to, from, count * sizeof(float));
}

[[gnu::always_inline]] inline void LoadLanes(const char* from, size_t count, float scale,
                                             FloatLanes* to) {
  ByteLanes codes = {};
  std::memcpy(&codes, from, count);
  *to = __builtin_convertvector(codes, FloatLanes) * scale;
}

// A copy of a constant size is far faster.
[[gnu::always_inline]] inline void LoadUpTo(const float* from, size_t left, FloatLanes* to) {
  if (left >= kLanes) return LoadLanes(from, kLanes, 1, to);
  LoadLanes(from, left, 1, to);
}

enum class Summand : uint8_t { kSquaredDifference, kProduct, kAbsoluteDifference };

template <Summand kSummand, typename Element>
[[gnu::always_inline]] inline void AddLanes(const float* a, const Element* b, size_t count,
                                            float scale, FloatLanes* sums) {
  FloatLanes left;
  FloatLanes right;
  LoadLanes(a, count, scale, &left);
  LoadLanes(b, count, scale, &right);
  if constexpr (kSummand == Summand::kProduct) {
    left *= right;
  } else if constexpr (kSummand == Summand::kSquaredDifference) {
    left -= right;
    left *= left;
  } else {
    left -= right;
    left = left < 0 ? -left : left;
  }
  *sums += left;
}

template <Summand kSummand, typename Element>
[[gnu::always_inline]] inline float SumLanes(const float* a, const Element* b, size_t size,
                                             float scale) {
  FloatLanes sums = {};
  size_t done = 0;
  for (; done + kLanes <= size; done += kLanes)
    AddLanes<kSummand>(a + done, b + done, kLanes, scale, &sums);
  if (done < size) AddLanes<kSummand>(a + done, b + done, size - done, scale, &sums);
  using Four [[gnu::vector_size(4 * sizeof(float))]] = float;
  Four parts[kLanes / 4];
  std::memcpy(parts, &sums, sizeof(parts));
  const Four four = ((parts[0] + parts[2]) + (parts[4] + parts[6])) +
                    ((parts[1] + parts[3]) + (parts[5] + parts[7]));
  return (four[0] + four[1]) + (four[2] + four[3]);
}

template <Summand kSummand, typename Element>
float FastestSum(FloatSpan a, const Element* b, float scale = 1) {
  return simd::RunFastest<SumLanes<kSummand, Element>>(a.data(), b, a.size(), scale);
}

using ShortLanes [[gnu::vector_size(kLanes * sizeof(int16_t))]] = int16_t;
using IntegerLanes [[gnu::vector_size(kLanes * sizeof(int32_t))]] = int32_t;

[[gnu::always_inline]] inline ShortPoint::Sums SumCodes(const int16_t* a, const char* b,
                                                        size_t size) {
  constexpr size_t kRunMax = 512;  // A longer run could overflow its sums.
  constexpr size_t kBytesAhead = 1536;
  int64_t product = 0;
  int64_t squares = 0;
  size_t done = 0;
  while (done + kLanes <= size) {
    IntegerLanes products_of_run = {};
    IntegerLanes squares_of_run = {};
    const size_t last = std::min(size, done + kRunMax) - kLanes;
    do {
      ShortLanes shorts;
      ByteLanes bytes;
      std::memcpy(&shorts, a + done, sizeof(shorts));
      std::memcpy(&bytes, b + done, sizeof(bytes));
      __builtin_prefetch(b + done + kBytesAhead);
      products_of_run += __builtin_convertvector(shorts, IntegerLanes) *
                         __builtin_convertvector(bytes, IntegerLanes);
      // The compiler multiplies pairs at once only if no other product shares an operand.
      const IntegerLanes magnitudes = __builtin_convertvector(
          __builtin_elementwise_abs(__builtin_convertvector(bytes, ShortLanes)), IntegerLanes);
      squares_of_run += magnitudes * magnitudes;
      done += kLanes;
    } while (done <= last);
    product += __builtin_reduce_add(products_of_run);
    squares += __builtin_reduce_add(squares_of_run);
  }
  for (; done < size; ++done) {
    const auto right = int64_t{static_cast<int8_t>(b[done])};
    product += a[done] * right;
    squares += right * right;
  }
  return {static_cast<double>(product), static_cast<double>(squares)};
}

// Rounds toward zero, and returns the sum of the squares of the codes. It fills whole lanes.
[[gnu::always_inline]] inline double WriteCodes(const float* point, size_t size, float factor,
                                                int16_t* codes) {
  using LongLanes [[gnu::vector_size(kLanes * sizeof(int64_t))]] = int64_t;
  LongLanes squares = {};
  for (size_t done = 0; done < size; done += kLanes) {
    FloatLanes some;
    LoadUpTo(point + done, size - done, &some);
    const IntegerLanes rounded = __builtin_convertvector(some * factor, IntegerLanes);
    const ShortLanes shorts = __builtin_convertvector(rounded, ShortLanes);
    std::memcpy(codes + done, &shorts, sizeof(shorts));
    squares += __builtin_convertvector(rounded * rounded, LongLanes);
  }
  return static_cast<double>(__builtin_reduce_add(squares));
}

[[gnu::always_inline]] inline float LargestMagnitude(const float* point, size_t size) {
  FloatLanes largest = {};
  for (size_t done = 0; done < size; done += kLanes) {
    FloatLanes some;
    LoadUpTo(point + done, size - done, &some);
    some = some < 0 ? -some : some;
    largest = some > largest ? some : largest;
  }
  return __builtin_reduce_max(largest);
}

struct BitCounts {
  int64_t in_both = 0;
  int64_t in_either = 0;
};

[[gnu::always_inline]] inline BitCounts CountBits(const char* a, const char* b, size_t bytes) {
  BitCounts counts;
  for (size_t at = 0; at < bytes; at += sizeof(uint64_t)) {
    uint64_t left = 0;
    uint64_t right = 0;
    std::memcpy(&left, a + at, sizeof(left));
    std::memcpy(&right, b + at, sizeof(right));
    counts.in_both += std::popcount(left & right);
    counts.in_either += std::popcount(left | right);
  }
  return counts;
}

}  // namespace

float SquaredDistance(FloatSpan a, FloatSpan b) {
  return FastestSum<Summand::kSquaredDifference>(a, b.data());
}
float SquaredDistance(FloatSpan a, float scale, absl::string_view codes) {
  return FastestSum<Summand::kSquaredDifference>(a, codes.data(), scale);
}

float InnerProduct(FloatSpan a, FloatSpan b) { return FastestSum<Summand::kProduct>(a, b.data()); }

float TaxicabDistance(FloatSpan a, FloatSpan b) {
  return FastestSum<Summand::kAbsoluteDifference>(a, b.data());
}
float TaxicabDistance(FloatSpan a, float scale, absl::string_view codes) {
  return FastestSum<Summand::kAbsoluteDifference>(a, codes.data(), scale);
}

ShortPoint ShortPoint::Of(FloatSpan point) {
  constexpr float kCodeMax = 32'000;
  constexpr float kMagnitudeMin = 1e-20F;
  const float largest = simd::RunFastest<LargestMagnitude>(point.data(), point.size());
  const float factor = kCodeMax / std::max(largest, kMagnitudeMin);
  ShortPoint rounded{.scale = 1 / double{factor}, .codes = {}};
  rounded.codes.resize((point.size() + kLanes - 1) / kLanes * kLanes);
  const double squares =
      simd::RunFastest<WriteCodes>(point.data(), point.size(), factor, rounded.codes.data());
  rounded.squares = squares * rounded.scale * rounded.scale;
  // The hundredth covers the rounding of the products, and of the callers' sums of doubles.
  rounded.error = 1.01 * rounded.scale * std::sqrt(static_cast<double>(point.size()));
  return rounded;
}

ShortPoint::Sums ShortPoint::SumsWith(double other_scale, absl::string_view other_codes) const {
  const Sums sums =
      simd::RunFastest<SumCodes>(codes.data(), other_codes.data(), other_codes.size());
  return {sums.product * scale * other_scale, sums.squares * other_scale * other_scale};
}

double Norm(FloatSpan a) {
  double sum = 0;
  for (const double value : a) sum += value * value;
  return std::sqrt(sum);
}

std::string PackBits(absl::string_view digits) {
  std::string words((digits.size() + 63) / 64 * sizeof(uint64_t), '\0');
  for (size_t i = 0; i < digits.size(); ++i)
    words[i / 8] = static_cast<char>(words[i / 8] | (digits[i] - '0') << i % 8);
  return words;
}

double HammingDistance(absl::string_view a, absl::string_view b) {
  const BitCounts counts = simd::RunFastest<CountBits>(a.data(), b.data(), a.size());
  return static_cast<double>(counts.in_either - counts.in_both);
}

double JaccardDistance(absl::string_view a, absl::string_view b) {
  const BitCounts counts = simd::RunFastest<CountBits>(a.data(), b.data(), a.size());
  if (counts.in_both == 0) return 1;
  return 1 - static_cast<double>(counts.in_both) / static_cast<double>(counts.in_either);
}

}  // namespace sql::vectors
