#include "sql/engine/types/numbers/quantized.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace sql {

Quantized Quantized::Of(FloatSpan values) {
  float largest = 0;
  for (const float value : values) largest = std::max(largest, std::abs(value));
  Quantized result{.scale = largest / INT8_MAX, .codes = std::string(values.size(), '\0')};
  if (result.scale < std::numeric_limits<float>::min()) return result;
  for (size_t i = 0; i < values.size(); ++i) {
    const float steps = values[i] / result.scale;
    result.codes[i] = static_cast<char>(steps + std::copysign(0.5F, steps));
  }
  return result;
}

}  // namespace sql
