// Embedding: a value of the types vector, halfvec or sparsevec of the extension vector.
//
// A Datum holds it as a string (docs/formats.md, "Vectors"). All its elements are finite.
#ifndef SQL_EXTENSIONS_VECTORS_EMBEDDING_H_
#define SQL_EXTENSIONS_VECTORS_EMBEDDING_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

struct Embedding {
  static Embedding Of(TypeId type, const Datum& value);
  static Embedding Dense(std::vector<float> elements);

  // Converts it to any of the three types. Fails if that cannot hold its elements or their number.
  absl::StatusOr<Datum> ToDatum(TypeId type) const;
  bool sparse() const { return values.size() < dimensions; }
  size_t PositionOf(size_t value) const { return sparse() ? positions[value] : value; }

  size_t dimensions = 0;
  std::vector<float> values = {};
  // If `values` leaves out zeros, these are the ascending positions of the rest, counted from 0.
  std::vector<uint32_t> positions = {};
};

size_t DimensionsOf(TypeId type, const Datum& value);
int64_t DimensionsMax(TypeId type);
absl::Status CheckDimensions(TypeId type, int64_t dimensions);
// No vector has more elements than this, apart from the zeros of a sparsevec.
inline constexpr size_t kEmbeddingValuesMax = 16'000;

// These convert to and from IEEE 754's binary16. A value that is too large becomes infinite.
uint16_t HalfOf(float value);
float FloatOfHalf(uint16_t half);

}  // namespace sql

#endif  // SQL_EXTENSIONS_VECTORS_EMBEDDING_H_
