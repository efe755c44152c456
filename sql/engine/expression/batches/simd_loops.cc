// The compiler vectorises these loops. This file has its own options for that (CMakeLists.txt).
#include "sql/engine/expression/batches/simd_loops.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <utility>

#include "sql/engine/expression/batches/run_fastest.h"
#include "sql/engine/types/plain_values.h"

#if defined(__x86_64__)
#include <immintrin.h>
#endif

namespace sql::simd {
namespace {

constinit thread_local bool has_basic_only = false;

// --- Loops with two operands run in blocks, so that a constant needs no loop of its own ---

constexpr size_t kBlockRows = 256;

template <typename T>
class BlockOperand {
 public:
  BlockOperand(ColumnView<T> view, size_t rows) : view_(view) {
    if (view.is_constant()) std::fill_n(repeated_.begin(), std::min(rows, kBlockRows), view[0]);
  }
  const T* From(size_t row) const {
    return view_.is_constant() ? repeated_.data() : view_.data() + row;
  }

 private:
  const ColumnView<T> view_;
  std::array<T, kBlockRows> repeated_;
};

// Stops and returns false if `kLoop` does so for a block.
template <auto kLoop, typename T, typename Result, typename... More>
bool RunInBlocks(ColumnView<T> a, ColumnView<T> b, absl::Span<Result> results, More... more) {
  const BlockOperand<T> left(a, results.size());
  const BlockOperand<T> right(b, results.size());
  for (size_t row = 0; row < results.size(); row += kBlockRows) {
    const size_t rows = std::min(kBlockRows, results.size() - row);
    if (!RunFastest<kLoop>(left.From(row), right.From(row), results.data() + row, rows, more...))
      return false;
  }
  return true;
}

// --- Flags and row numbers ---

[[gnu::always_inline]] inline void EnumerateEach(uint32_t* rows, uint32_t count) {
  for (uint32_t row = 0; row < count; ++row) rows[row] = row;
}

#if defined(__x86_64__)
// For each set of eight flags, the positions of those that are set, one in each byte.
constexpr std::array<uint64_t, 256> kFlaggedPositions = [] {
  std::array<uint64_t, 256> positions{};
  for (size_t set = 0; set < positions.size(); ++set) {
    for (uint64_t bit = 8; bit-- > 0;) {
      if ((set >> bit & 1) != 0) positions[set] = positions[set] << 8 | bit;
    }
  }
  return positions;
}();

// `count` is a multiple of eight.
[[gnu::target("avx2")]] size_t KeepFlaggedWithAvx2(const uint8_t* flags, uint32_t* rows,
                                                   size_t count) {
  size_t kept = 0;
  for (size_t i = 0; i < count; i += 8) {
    uint64_t bytes = 0;
    std::memcpy(&bytes, flags + i, sizeof(bytes));
    // The product collects the lowest bit of each byte in its highest byte.
    const uint64_t set = bytes * 0x0102'0408'1020'4080 >> 56;
    const __m256i positions =
        _mm256_cvtepu8_epi32(_mm_cvtsi64_si128(static_cast<int64_t>(kFlaggedPositions[set])));
    __m256i eight = _mm256_setzero_si256();
    std::memcpy(&eight, rows + i, sizeof(eight));
    eight = _mm256_permutevar8x32_epi32(eight, positions);
    std::memcpy(rows + kept, &eight, sizeof(eight));
    kept += static_cast<size_t>(std::popcount(set));
  }
  return kept;
}
#endif

[[gnu::always_inline]] inline void UniteEach(const uint8_t* more, uint8_t* __restrict flags,
                                             size_t rows) {
  for (size_t i = 0; i < rows; ++i) flags[i] |= more[i];
}

[[gnu::always_inline]] inline bool MatchEach(const uint8_t* booleans, const uint8_t* nulls,
                                             uint8_t* __restrict flags, size_t rows,
                                             uint8_t unwanted, uint8_t for_null) {
  for (size_t i = 0; i < rows; ++i)
    flags[i] = (nulls[i] & for_null) | ((nulls[i] ^ 1) & (booleans[i] ^ unwanted));
  return true;
}

// --- Comparisons ---

struct IsLess {
  static bool Holds(int64_t a, int64_t b) { return a < b; }
  static bool Holds(double a, double b) { return CompareReals(a, b) < 0; }
};
struct IsEqual {
  static bool Holds(int64_t a, int64_t b) { return a == b; }
  static bool Holds(double a, double b) { return CompareReals(a, b) == 0; }
};

template <typename Test, typename T>
[[gnu::always_inline]] inline bool TestEach(const T* a, const T* b, uint8_t* __restrict flags,
                                            size_t rows, bool negated) {
  for (size_t i = 0; i < rows; ++i) flags[i] = Test::Holds(a[i], b[i]) != negated ? 1 : 0;
  return true;
}

// Tests for the one order whose flag differs from the other two.
template <typename T>
void CompareAll(Orders orders, ColumnView<T> a, ColumnView<T> b, absl::Span<uint8_t> flags) {
  if (orders.less != orders.greater) {
    if (orders.less == orders.equal) std::swap(a, b);
    RunInBlocks<TestEach<IsLess, T>>(a, b, flags, orders.equal);
  } else if (orders.equal != orders.less) {
    RunInBlocks<TestEach<IsEqual, T>>(a, b, flags, orders.less);
  } else {
    std::ranges::fill(flags, orders.equal ? 1 : 0);
  }
}

// --- Arithmetic. Operands of at most kOperandBits bits cannot overflow 64 bits ---

struct Addition {
  static constexpr int kOperandBits = 63;
  static uint64_t Of(uint64_t a, uint64_t b) { return a + b; }
};
struct Subtraction {
  static constexpr int kOperandBits = 63;
  static uint64_t Of(uint64_t a, uint64_t b) { return a - b; }
};
// AVX2 multiplies only integers of 32 bits.
struct Multiplication {
  static constexpr int kOperandBits = 32;
  static uint64_t Of(uint64_t a, uint64_t b) {
    return static_cast<uint64_t>(int64_t{static_cast<int32_t>(a)} * static_cast<int32_t>(b));
  }
};

// A signed value fits n bits if adding 2^(n-1) leaves all higher bits clear.
template <typename Operation>
[[gnu::always_inline]] inline bool CombineEach(const int64_t* a, const int64_t* b,
                                               int64_t* __restrict results, size_t rows, int bits) {
  constexpr uint64_t kOperandBias = uint64_t{1} << (Operation::kOperandBits - 1);
  const uint64_t result_bias = uint64_t{1} << (bits - 1);
  uint64_t operand_bits = 0;
  uint64_t result_bits = 0;
  for (size_t i = 0; i < rows; ++i) {
    const auto left = static_cast<uint64_t>(a[i]);
    const auto right = static_cast<uint64_t>(b[i]);
    const uint64_t result = Operation::Of(left, right);
    operand_bits |= (left + kOperandBias) | (right + kOperandBias);
    result_bits |= result + result_bias;
    results[i] = static_cast<int64_t>(result);
  }
  return operand_bits / 2 < kOperandBias && result_bits / 2 < result_bias;
}

// Adds 2^63 to each value, and sums the lower and the upper halves separately.
[[gnu::always_inline]] inline __int128 SumEach(const int64_t* values, size_t rows) {
  uint64_t low = 0;
  uint64_t high = 0;
  for (size_t i = 0; i < rows; ++i) {
    const uint64_t raised = static_cast<uint64_t>(values[i]) ^ (uint64_t{1} << 63);
    low += raised & UINT32_MAX;
    high += raised >> 32;
  }
  return (static_cast<__int128>(high) << 32) + low - (static_cast<__int128>(rows) << 63);
}

[[gnu::always_inline]] inline Extremes ExtremesOfEach(const int64_t* values, size_t rows) {
  int64_t least = values[0];
  int64_t greatest = values[0];
  for (size_t i = 0; i < rows; ++i) {
    least = values[i] < least ? values[i] : least;
    greatest = values[i] > greatest ? values[i] : greatest;
  }
  return {least, greatest};
}

}  // namespace

#if defined(__x86_64__)
bool UsesAvx2() { return !has_basic_only && __builtin_cpu_supports("avx2") != 0; }
#endif

BasicInstructionsOnly::BasicInstructionsOnly() : outer_(std::exchange(has_basic_only, true)) {}

BasicInstructionsOnly::~BasicInstructionsOnly() { has_basic_only = outer_; }

void Enumerate(absl::Span<uint32_t> rows) {
  RunFastest<EnumerateEach>(rows.data(), static_cast<uint32_t>(rows.size()));
}

size_t KeepFlagged(const uint8_t* flags, absl::Span<uint32_t> rows) {
  size_t next = 0;
  size_t kept = 0;
#if defined(__x86_64__)
  if (UsesAvx2()) {
    next = rows.size() - rows.size() % 8;
    kept = KeepFlaggedWithAvx2(flags, rows.data(), next);
  }
#endif
  for (uint32_t* const numbers = rows.data(); next < rows.size(); ++next) {
    numbers[kept] = numbers[next];
    kept += flags[next];
  }
  return kept;
}

void Unite(ColumnView<uint8_t> more, absl::Span<uint8_t> flags) {
  if (!more.is_constant()) {
    RunFastest<UniteEach>(more.data(), flags.data(), flags.size());
  } else if (more[0] != 0) {
    std::ranges::fill(flags, 1);
  }
}

void MatchBooleans(ColumnView<uint8_t> booleans, ColumnView<uint8_t> nulls, bool wanted,
                   bool for_null, absl::Span<uint8_t> flags) {
  RunInBlocks<MatchEach>(booleans, nulls, flags, static_cast<uint8_t>(!wanted),
                         static_cast<uint8_t>(for_null));
}

void Compare(Orders orders, ColumnView<int64_t> a, ColumnView<int64_t> b,
             absl::Span<uint8_t> flags) {
  CompareAll(orders, a, b, flags);
}

void Compare(Orders orders, ColumnView<double> a, ColumnView<double> b, absl::Span<uint8_t> flags) {
  CompareAll(orders, a, b, flags);
}

bool Add(ColumnView<int64_t> a, ColumnView<int64_t> b, int bits, absl::Span<int64_t> results) {
  return RunInBlocks<CombineEach<Addition>>(a, b, results, bits);
}

bool Subtract(ColumnView<int64_t> a, ColumnView<int64_t> b, int bits, absl::Span<int64_t> results) {
  return RunInBlocks<CombineEach<Subtraction>>(a, b, results, bits);
}

bool Multiply(ColumnView<int64_t> a, ColumnView<int64_t> b, int bits, absl::Span<int64_t> results) {
  return RunInBlocks<CombineEach<Multiplication>>(a, b, results, bits);
}

__int128 Sum(absl::Span<const int64_t> values) {
  return RunFastest<SumEach>(values.data(), values.size());
}

Extremes ExtremesOf(absl::Span<const int64_t> values) {
  return RunFastest<ExtremesOfEach>(values.data(), values.size());
}

}  // namespace sql::simd
