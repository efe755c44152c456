// The sums behind the distances of vectors, computed with the processor's vector instructions.
//
// Every processor adds in the same order and fuses no multiplication, so all get the same bits.
// The entries of vector indexes depend on that, so the order must never change.
// Both operands have the same length.
#ifndef SQL_ENGINE_EXPRESSION_VECTORS_DISTANCES_H_
#define SQL_ENGINE_EXPRESSION_VECTORS_DISTANCES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/types/numbers/quantized.h"

namespace sql::vectors {

float SquaredDistance(FloatSpan a, FloatSpan b);
float InnerProduct(FloatSpan a, FloatSpan b);
float TaxicabDistance(FloatSpan a, FloatSpan b);

// The same for a second operand that is Quantized.
float SquaredDistance(FloatSpan a, float scale, absl::string_view codes);
float TaxicabDistance(FloatSpan a, float scale, absl::string_view codes);

// A point as multiples of `scale`. Sums of integers are exact, and faster than those of floats.
struct ShortPoint {
  struct Sums {
    double product = 0;  // The inner product of the two operands.
    double squares = 0;  // The squares of the second.
  };

  static ShortPoint Of(FloatSpan point);
  // The second operand is Quantized. The call starts to fetch the memory after it into the cache.
  Sums SumsWith(double other_scale, absl::string_view other_codes) const;

  double scale = 0;
  double squares = 0;
  double error = 0;  // Its Euclidean distance from the point is below this.
  std::vector<int16_t> codes;
};

// It has double precision, and so does not overflow.
double Norm(FloatSpan a);

// These take bit strings that PackBits() has converted from '0' and '1' to whole words.
std::string PackBits(absl::string_view digits);
double HammingDistance(absl::string_view a, absl::string_view b);
double JaccardDistance(absl::string_view a, absl::string_view b);

}  // namespace sql::vectors

#endif  // SQL_ENGINE_EXPRESSION_VECTORS_DISTANCES_H_
