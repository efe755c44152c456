// Quantized: floats in one signed byte each. Element i is about scale * codes[i].
//
// Vector indexes store them (docs/formats.md, "Vectors").
#ifndef SQL_ENGINE_TYPES_NUMBERS_QUANTIZED_H_
#define SQL_ENGINE_TYPES_NUMBERS_QUANTIZED_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/types/span.h"

namespace sql {

using FloatSpan = absl::Span<const float>;

struct Quantized {
  static Quantized Of(FloatSpan values);
  float At(size_t i) const { return scale * static_cast<float>(static_cast<int8_t>(codes[i])); }

  float scale = 0;
  std::string codes = {};
};

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_NUMBERS_QUANTIZED_H_
