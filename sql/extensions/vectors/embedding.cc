#include "sql/extensions/vectors/embedding.h"

#include <bit>
#include <cmath>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/number_text.h"
#include "storage/coding.h"

namespace sql {
namespace {

static_assert(std::endian::native == std::endian::little, "stored elements are copied as they are");

constexpr float kHalfOverflow = 65'520;  // The least value that rounds to infinity.

absl::Status CheckEmbeddingElement(TypeId type, float value) {
  if (!std::isfinite(value)) {
    return SqlError(sqlstate::kDataException,
                    absl::StrCat(std::isnan(value) ? "NaN" : "infinite value", " not allowed in ",
                                 ShortTypeName(type)));
  }
  if (type != TypeId::kHalfvec || std::abs(value) < kHalfOverflow) return absl::OkStatus();
  std::string text;
  AppendReal({TypeId::kReal}, value, 1, &text);
  return SqlError(sqlstate::kNumberOutOfRange,
                  absl::StrCat("\"", text, "\" is out of range for type halfvec"));
}

absl::StatusOr<Datum> SparseDatumOf(const Embedding& vector) {
  std::string bytes;
  storage::AppendFixed32(static_cast<uint32_t>(vector.dimensions), &bytes);
  for (size_t i = 0, kept = 0; i < vector.values.size(); ++i) {
    if (vector.values[i] == 0) continue;
    if (++kept > kEmbeddingValuesMax) {
      return SqlError(sqlstate::kLimitExceeded,
                      absl::StrCat("sparsevec cannot have more than ", kEmbeddingValuesMax,
                                   " non-zero elements"));
    }
    storage::AppendFixed32(static_cast<uint32_t>(vector.PositionOf(i)), &bytes);
    storage::AppendFixed32(std::bit_cast<uint32_t>(vector.values[i]), &bytes);
  }
  return Datum(std::move(bytes));
}

}  // namespace

uint16_t HalfOf(float value) {
  const uint32_t sign = std::signbit(value) ? 0x8000 : 0;
  const float size = std::abs(value);
  if (!(size < kHalfOverflow)) return sign | 0x7c00;
  if (size < 0x1p-14F) return sign | static_cast<uint32_t>(std::nearbyint(size * 0x1p24F));
  // Changes the exponent's bias from 127 to 15, and rounds away 13 bits. A tie becomes even.
  const uint32_t bits = std::bit_cast<uint32_t>(size) - (112U << 23);
  return sign | ((bits + 0xfff + (bits >> 13 & 1)) >> 13);
}

float FloatOfHalf(uint16_t half) {
  const uint32_t size = half & 0x7fffU;
  const uint32_t not_finite = size >= 0x7c00 ? 0x7f800000 : 0;
  return std::bit_cast<float>((half & 0x8000U) << 16 | size << 13 | not_finite) * 0x1p112F;
}

size_t DimensionsOf(TypeId type, const Datum& value) {
  if (type == TypeId::kSparsevec) return storage::Decoder(value.text()).TakeFixed32();
  return value.text().size() / (type == TypeId::kHalfvec ? sizeof(uint16_t) : sizeof(float));
}

int64_t DimensionsMax(TypeId type) {
  return type == TypeId::kSparsevec ? 1'000'000'000 : int64_t{kEmbeddingValuesMax};
}

absl::Status CheckDimensions(TypeId type, int64_t dimensions) {
  if (dimensions < 1) {
    return SqlError(sqlstate::kDataException,
                    absl::StrCat(ShortTypeName(type), " must have at least 1 dimension"));
  }
  if (dimensions <= DimensionsMax(type)) return absl::OkStatus();
  return SqlError(sqlstate::kLimitExceeded,
                  absl::StrCat(ShortTypeName(type), " cannot have more than ", DimensionsMax(type),
                               " dimensions"));
}

Embedding Embedding::Dense(std::vector<float> elements) {
  return {.dimensions = elements.size(), .values = std::move(elements)};
}

Embedding Embedding::Of(TypeId type, const Datum& value) {
  const std::string& bytes = value.text();
  Embedding vector{.dimensions = DimensionsOf(type, value)};
  if (type == TypeId::kSparsevec) {
    for (size_t at = 4; at + 8 <= bytes.size(); at += 8) {
      vector.positions.push_back(storage::ReadFixed32(&bytes[at]));
      vector.values.push_back(std::bit_cast<float>(storage::ReadFixed32(&bytes[at + 4])));
    }
    return vector;
  }
  vector.values.resize(vector.dimensions);
  if (type == TypeId::kVector) {
    std::memcpy(vector.values.data(), bytes.data(), vector.dimensions * sizeof(float));
    return vector;
  }
  for (size_t i = 0; i < vector.dimensions; ++i) {
    uint16_t half = 0;
    std::memcpy(&half, &bytes[i * sizeof(half)], sizeof(half));
    vector.values[i] = FloatOfHalf(half);
  }
  return vector;
}

absl::StatusOr<Datum> Embedding::ToDatum(TypeId type) const {
  RETURN_IF_ERROR(CheckDimensions(type, static_cast<int64_t>(dimensions)));
  for (const float value : values) {
    if (!(std::abs(value) < kHalfOverflow)) RETURN_IF_ERROR(CheckEmbeddingElement(type, value));
  }
  if (type == TypeId::kSparsevec) return SparseDatumOf(*this);
  const size_t width = type == TypeId::kHalfvec ? sizeof(uint16_t) : sizeof(float);
  std::string bytes(dimensions * width, '\0');
  for (size_t i = 0; i < values.size(); ++i) {
    char* const place = &bytes[PositionOf(i) * width];
    if (type == TypeId::kVector) {
      std::memcpy(place, &values[i], sizeof(float));
    } else {
      const uint16_t half = HalfOf(values[i]);
      std::memcpy(place, &half, sizeof(half));
    }
  }
  return Datum(std::move(bytes));
}

}  // namespace sql
