#include "sql/engine/expression/json/object_ids.h"

#include <algorithm>
#include <string>

namespace sql {
namespace {

// PostgreSQL stores a header, and two bytes for each digit in base 10,000 but the outer zeros.
size_t BytesOfPostgresNumeric(const Decimal& number) {
  const std::string digits = number.digits();
  const auto weight_at = [&](size_t index) {
    const int exponent = static_cast<int>(digits.size() - 1 - index) - number.scale();
    return (exponent >= 0 ? exponent : exponent - 3) / 4;
  };
  const int weight = digits.empty() ? 0 : weight_at(0);
  const int count = digits.empty() ? 0 : weight - weight_at(digits.find_last_not_of('0')) + 1;
  constexpr int kShortHeaderMax = 63;
  const size_t header = std::max(number.scale(), weight) <= kShortHeaderMax ? 6 : 8;
  return header + 2 * static_cast<size_t>(count);
}

}  // namespace

size_t JsonObjectIds::LayOut(Jsonb value, size_t offset) {
  constexpr size_t kWord = 4;
  if (value.kind() == JsonKind::kString) return offset + value.text().size();
  if (value.kind() == JsonKind::kNull || value.kind() == JsonKind::kBoolean) return offset;
  offset = (offset + kWord - 1) / kWord * kWord;
  if (value.kind() == JsonKind::kNumber) return offset + BytesOfPostgresNumeric(value.number());
  // A container has a word for itself and for each key and value, then the keys, then the values.
  if (value.is_object()) {
    objects_.push_back({OwnOffsetOf(value), offset});
    for (size_t i = 0; i < value.size(); ++i) offset += kWord + value.key(i).size();
  }
  offset += kWord * (1 + value.size());
  for (size_t i = 0; i < value.size(); ++i) offset = LayOut(value.value(i), offset);
  return offset;
}

Decimal JsonObjectIds::Of(Jsonb object) {
  constexpr __int128 kIdsPerDocument = 10'000'000'000;
  __int128 id = number_ * kIdsPerDocument;
  if (const ptrdiff_t own = OwnOffsetOf(object); own != 0) {
    if (objects_.empty()) {
      LayOut(document_, 0);
      std::ranges::sort(objects_, {}, &Offsets::own);
    }
    id += std::ranges::lower_bound(objects_, own, {}, &Offsets::own)->in_postgresql;
  }
  return Decimal::FromWideScaled(id, 0);
}

}  // namespace sql
