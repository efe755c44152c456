// The records of vector, halfvec and sparsevec (type_record.h), with pgvector's formats.
#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/charconv.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/numbers/number_text.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/vectors/embedding.h"
#include "sql/extensions/vectors/extension.h"

namespace sql {
namespace vector_types {
namespace {

absl::Status CheckElementCount(size_t count) {
  if (count <= kEmbeddingValuesMax) return absl::OkStatus();
  return SqlError(
      sqlstate::kLimitExceeded,
      absl::StrCat("sparsevec cannot have more than ", kEmbeddingValuesMax, " non-zero elements"));
}

// Each element is a position, counted from 0, and a value.
absl::StatusOr<Datum> MakeSparse(int64_t dimensions,
                                 const std::vector<std::pair<int64_t, float>>& elements) {
  RETURN_IF_ERROR(CheckDimensions(TypeId::kSparsevec, dimensions));
  Embedding vector{.dimensions = static_cast<size_t>(dimensions)};
  for (int64_t last = -1; const auto& [position, value] : elements) {
    if (position < 0 || position >= dimensions)
      return SqlError(sqlstate::kDataException, "sparsevec index out of bounds");
    if (position <= last) {
      return SqlError(sqlstate::kDataException,
                      position == last ? "sparsevec indices must not contain duplicates"
                                       : "sparsevec indices must be in ascending order");
    }
    last = position;
    vector.positions.push_back(static_cast<uint32_t>(position));
    vector.values.push_back(value);
  }
  return vector.ToDatum(TypeId::kSparsevec);
}

// --- Text: "[1,2,3]", and "{1:1,3:2}/5" for sparsevec ---

class Parser {
 public:
  Parser(TypeId type, absl::string_view text) : type_(type), text_(text), rest_(text) {}

  absl::StatusOr<Datum> Dense() {
    if (!Take("[")) return Invalid();
    std::vector<float> values;
    while (!Take("]")) {
      if (!values.empty() && !Take(",")) return Invalid();
      ASSIGN_OR_RETURN(values.emplace_back(), TakeFloat());
      RETURN_IF_ERROR(CheckDimensions(type_, std::ssize(values)));
    }
    if (!AtEnd()) return Invalid();
    return Embedding::Dense(std::move(values)).ToDatum(type_);
  }

  absl::StatusOr<Datum> Sparse() {
    if (!Take("{")) return Invalid();
    std::vector<std::pair<int64_t, float>> elements;
    while (!Take("}")) {
      if (!elements.empty() && !Take(",")) return Invalid();
      ASSIGN_OR_RETURN(const int64_t position, TakeInteger());
      if (!Take(":")) return Invalid();
      ASSIGN_OR_RETURN(const float value, TakeFloat());
      elements.emplace_back(std::max<int64_t>(position, 0) - 1, value);
      RETURN_IF_ERROR(CheckElementCount(elements.size()));
    }
    if (!Take("/")) return Invalid();
    ASSIGN_OR_RETURN(const int64_t dimensions, TakeInteger());
    if (!AtEnd()) return Invalid();
    std::ranges::sort(elements, {}, &std::pair<int64_t, float>::first);
    return MakeSparse(dimensions, elements);
  }

 private:
  bool AtEnd() {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    return rest_.empty();
  }
  bool Take(absl::string_view mark) { return !AtEnd() && absl::ConsumePrefix(&rest_, mark); }

  absl::StatusOr<float> TakeFloat() {
    if (Take("+") && absl::StartsWith(rest_, "-")) return Invalid();
    float value = 0;
    const auto [end, error] = absl::from_chars(rest_.data(), rest_.data() + rest_.size(), value);
    if (error == std::errc::invalid_argument) return Invalid();
    const absl::string_view written = rest_.substr(0, end - rest_.data());
    rest_.remove_prefix(written.size());
    // In a dense vector, a number that is too small becomes zero.
    if (error == std::errc() || (std::abs(value) < 1 && type_ != TypeId::kSparsevec)) return value;
    return SqlError(
        sqlstate::kNumberOutOfRange,
        absl::StrCat("\"", written, "\" is out of range for type ", ShortTypeName(type_)));
  }

  absl::StatusOr<int64_t> TakeInteger() {
    if (AtEnd()) return Invalid();
    const absl::string_view written = rest_.substr(0, rest_.find_first_not_of("+-0123456789"));
    rest_.remove_prefix(written.size());
    int64_t value = 0;
    if (!absl::SimpleAtoi(written, &value)) return Invalid();
    return value;
  }

  absl::Status Invalid() const {
    return SqlError(
        sqlstate::kInvalidText,
        absl::StrCat("invalid input syntax for type ", ShortTypeName(type_), ": \"", text_, "\""));
  }

  const TypeId type_;
  const absl::string_view text_;
  absl::string_view rest_;
};

absl::StatusOr<Datum> Parse(const Type& type, absl::string_view text, const FormatOptions&) {
  Parser parser(type.id, text);
  return type.id == TypeId::kSparsevec ? parser.Sparse() : parser.Dense();
}

void Print(const Type& type, const Datum& value, const FormatOptions&, std::string* out) {
  const Embedding vector = Embedding::Of(type.id, value);
  const bool sparse = type.id == TypeId::kSparsevec;
  out->push_back(sparse ? '{' : '[');
  for (size_t i = 0; i < vector.values.size(); ++i) {
    if (i > 0) out->push_back(',');
    if (sparse) absl::StrAppend(out, vector.positions[i] + 1, ":");
    AppendReal({TypeId::kReal}, vector.values[i], 1, out);
  }
  out->append(sparse ? absl::StrCat("}/", vector.dimensions) : "]");
}

// --- Binary: the counts, an unused field, a sparsevec's positions, and the elements ---

absl::Status CheckUnused(int32_t field) {
  if (field == 0) return absl::OkStatus();
  return SqlError(sqlstate::kDataException, absl::StrCat("expected unused to be 0, not ", field));
}

absl::StatusOr<Datum> ReceiveDense(const Type& type, BinaryReader* in) {
  ASSIGN_OR_RETURN(const int16_t dimensions, in->Read<int16_t>());
  ASSIGN_OR_RETURN(const int16_t unused, in->Read<int16_t>());
  RETURN_IF_ERROR(CheckDimensions(type.id, dimensions));
  RETURN_IF_ERROR(CheckUnused(unused));
  std::vector<float> values(dimensions);
  for (float& value : values) {
    if (type.id == TypeId::kHalfvec) {
      ASSIGN_OR_RETURN(const uint16_t half, in->Read<uint16_t>());
      value = FloatOfHalf(half);
    } else {
      ASSIGN_OR_RETURN(const uint32_t bits, in->Read<uint32_t>());
      value = std::bit_cast<float>(bits);
    }
  }
  return Embedding::Dense(std::move(values)).ToDatum(type.id);
}

void SendDense(const Type& type, const Datum& value, std::string* out) {
  const Embedding vector = Embedding::Of(type.id, value);
  AppendBigEndian(static_cast<int16_t>(vector.dimensions), out);
  AppendBigEndian(int16_t{0}, out);
  for (const float element : vector.values) {
    if (type.id == TypeId::kHalfvec) {
      AppendBigEndian(HalfOf(element), out);
    } else {
      AppendBigEndian(std::bit_cast<uint32_t>(element), out);
    }
  }
}

absl::StatusOr<Datum> ReceiveSparse(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const int32_t dimensions, in->Read<int32_t>());
  ASSIGN_OR_RETURN(const uint32_t count, in->Read<uint32_t>());
  ASSIGN_OR_RETURN(const int32_t unused, in->Read<int32_t>());
  RETURN_IF_ERROR(CheckElementCount(count));
  RETURN_IF_ERROR(CheckUnused(unused));
  std::vector<std::pair<int64_t, float>> elements(count);
  for (auto& element : elements) {
    ASSIGN_OR_RETURN(element.first, in->Read<int32_t>());
  }
  for (auto& element : elements) {
    ASSIGN_OR_RETURN(const uint32_t bits, in->Read<uint32_t>());
    element.second = std::bit_cast<float>(bits);
  }
  return MakeSparse(dimensions, elements);
}

void SendSparse(const Type& type, const Datum& value, std::string* out) {
  const Embedding vector = Embedding::Of(type.id, value);
  AppendBigEndian(static_cast<int32_t>(vector.dimensions), out);
  AppendBigEndian(static_cast<int32_t>(vector.values.size()), out);
  AppendBigEndian(int32_t{0}, out);
  for (const uint32_t position : vector.positions) AppendBigEndian(position, out);
  for (const float element : vector.values) AppendBigEndian(std::bit_cast<uint32_t>(element), out);
}

// --- Order: by the first element that differs. A vector precedes its extensions. ---

constexpr uint32_t kSign = 1U << 31;

// Each element that is not zero gives its position and its value. An earlier position sorts first
// if the value is negative, and last otherwise. The end counts as a value below all others.
std::string ToKey(const Type& type, const Datum& value) {
  const Embedding vector = Embedding::Of(type.id, value);
  std::string key;
  for (size_t i = 0; i < vector.values.size(); ++i) {
    if (vector.values[i] == 0) continue;
    const auto position = static_cast<uint32_t>(vector.PositionOf(i));
    const auto bits = std::bit_cast<uint32_t>(vector.values[i]);
    const bool negative = vector.values[i] < 0;
    AppendBigEndian(negative ? position : ~position, &key);
    AppendBigEndian(negative ? ~bits : bits, &key);
  }
  AppendBigEndian(static_cast<uint32_t>(vector.dimensions), &key);
  return key;
}

absl::StatusOr<Datum> FromKey(const Type& type, absl::string_view key) {
  BinaryReader in(key);
  std::vector<std::pair<int64_t, float>> elements;
  while (in.left() > sizeof(uint32_t)) {
    ASSIGN_OR_RETURN(const uint32_t position, in.Read<uint32_t>());
    ASSIGN_OR_RETURN(const uint32_t bits, in.Read<uint32_t>());
    const bool negative = position < kSign;
    elements.emplace_back(negative ? position : ~position,
                          std::bit_cast<float>(negative ? ~bits : bits));
  }
  ASSIGN_OR_RETURN(const uint32_t dimensions, in.Read<uint32_t>());
  ASSIGN_OR_RETURN(const Datum sparse, MakeSparse(dimensions, elements));
  return Embedding::Of(TypeId::kSparsevec, sparse).ToDatum(type.id);
}

int Order(const Type& type, const Datum& a, const Datum& b) {
  if (type.id == TypeId::kSparsevec) return ToKey(type, a).compare(ToKey(type, b));
  const auto order = Embedding::Of(type.id, a).values <=> Embedding::Of(type.id, b).values;
  return order < 0 ? -1 : order > 0 ? 1 : 0;
}

// --- The modifier is the number of dimensions ---

absl::StatusOr<int32_t> MakeDimensions(TypeId type, absl::Span<const int32_t> written) {
  if (written.size() != 1) return SqlError(sqlstate::kInvalidParameter, "invalid type modifier");
  if (written[0] >= 1 && written[0] <= DimensionsMax(type)) return written[0];
  return SqlError(
      sqlstate::kInvalidParameter,
      absl::StrCat("dimensions for type ", ShortTypeName(type),
                   written[0] < 1 ? " must be at least 1"
                                  : absl::StrCat(" cannot exceed ", DimensionsMax(type))));
}

absl::StatusOr<Datum> RequireDimensions(const Type& type, Datum&& value, bool /*cut*/) {
  const size_t dimensions = DimensionsOf(type.id, value);
  if (std::cmp_equal(dimensions, type.modifier)) return std::move(value);
  return SqlError(sqlstate::kDataException,
                  absl::StrCat("expected ", type.modifier, " dimensions, not ", dimensions));
}

constexpr ModifierRules kDimensions = {
    MakeDimensions, [](const Type& type) { return absl::StrCat("(", type.modifier, ")"); },
    RequireDimensions};

constexpr TypeRecord RecordFor(TypeId id, absl::string_view name, uint32_t oid,
                               BinaryFormat binary) {
  return {.id = id,
          .listing = {name, oid, oid + 1},
          .extension = "vector",
          .text = {Parse, Print},
          .binary = binary,
          .order = {.compare = Order,
                    .hash = [](auto& type, auto& value) { return HashOfText(ToKey(type, value)); },
                    .key = KeyForm::kOwn,
                    .to_key = ToKey,
                    .from_key = FromKey},
          .modifiers = &kDimensions};
}

constexpr TypeRecord kRecords[] = {
    RecordFor(TypeId::kVector, "vector", 14'904, {ReceiveDense, SendDense}),
    RecordFor(TypeId::kHalfvec, "halfvec", 14'906, {ReceiveDense, SendDense}),
    RecordFor(TypeId::kSparsevec, "sparsevec", 14'908, {ReceiveSparse, SendSparse}),
};

}  // namespace
}  // namespace vector_types

absl::Span<const TypeRecord> VectorTypes() { return vector_types::kRecords; }

}  // namespace sql
