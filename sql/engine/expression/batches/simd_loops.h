// The loops that gain from the processor's vector instructions.
//
// On x86-64, each is compiled twice, and a call takes the copy for AVX2 if the processor has that.
// Both copies give the same results. Other processors have only the copy for their basic
// instructions, which on arm64 include vectors.
//
// An output has one element for each row, and does not overlap an input. A flag is 0 or 1.
// Concurrency: any thread.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_SIMD_LOOPS_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_SIMD_LOOPS_H_

#include <cstddef>
#include <cstdint>

#include "absl/types/span.h"
#include "sql/engine/expression/batches/column_view.h"

namespace sql::simd {

// While one exists, its thread uses the copies for the basic instructions. Tests compare both.
class BasicInstructionsOnly {
 public:
  BasicInstructionsOnly();
  ~BasicInstructionsOnly();
  BasicInstructionsOnly(const BasicInstructionsOnly&) = delete;
  BasicInstructionsOnly& operator=(const BasicInstructionsOnly&) = delete;

 private:
  const bool outer_;
};

// --- Flags and row numbers ---

// Writes 0, 1, 2 and so on.
void Enumerate(absl::Span<uint32_t> rows);
// Moves the rows whose flag is set to the front, in their order. Returns their number.
size_t KeepFlagged(const uint8_t* flags, absl::Span<uint32_t> rows);
// Also sets the flags that are set in `more`.
void Unite(ColumnView<uint8_t> more, absl::Span<uint8_t> flags);
// Flags the rows whose boolean is `wanted`. A null row gets the flag `for_null`.
void MatchBooleans(ColumnView<uint8_t> booleans, ColumnView<uint8_t> nulls, bool wanted,
                   bool for_null, absl::Span<uint8_t> flags);

// --- Numbers ---

// The flag that a comparison gives to each order of its left and right operands.
struct Orders {
  bool less = false;
  bool equal = false;
  bool greater = false;
};
void Compare(Orders orders, ColumnView<int64_t> a, ColumnView<int64_t> b,
             absl::Span<uint8_t> flags);
// NaN is above all numbers and equals itself.
void Compare(Orders orders, ColumnView<double> a, ColumnView<double> b, absl::Span<uint8_t> flags);

// These return false if a result does not fit a signed integer of `bits` bits. They also do so if
// an operand has more than 63 bits, or a factor more than 32. The results are then meaningless.
bool Add(ColumnView<int64_t> a, ColumnView<int64_t> b, int bits, absl::Span<int64_t> results);
bool Subtract(ColumnView<int64_t> a, ColumnView<int64_t> b, int bits, absl::Span<int64_t> results);
bool Multiply(ColumnView<int64_t> a, ColumnView<int64_t> b, int bits, absl::Span<int64_t> results);
using Arithmetic = decltype(&Add);

// There must be fewer than 2^32 values.
__int128 Sum(absl::Span<const int64_t> values);

struct Extremes {
  int64_t least = 0;
  int64_t greatest = 0;
};
// There must be at least one value.
Extremes ExtremesOf(absl::Span<const int64_t> values);

}  // namespace sql::simd

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_SIMD_LOOPS_H_
