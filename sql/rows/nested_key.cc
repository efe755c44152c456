#include "sql/rows/nested_key.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/status_macros.h"
#include "sql/rows/key_datum.h"
#include "sql/types/containers/array_shape.h"
#include "sql/types/containers/range.h"
#include "sql/types/json/jsonb.h"

namespace sql {
namespace {

using storage::KeyBuilder;
using storage::KeyReader;

absl::Status MalformedNestedKey() { return absl::DataLossError("a key holds a malformed value"); }

template <typename T>
absl::StatusOr<T> Present(absl::StatusOr<std::optional<T>> read) {
  ASSIGN_OR_RETURN(std::optional<T> value, std::move(read));
  if (!value) return MalformedNestedKey();
  return *std::move(value);
}

void AppendArrayKey(const Type& element, const Array& array, KeyBuilder* key) {
  for (const Datum& value : array.elements) {
    key->AppendBool(true, {});
    AppendToKey(element, {}, value, key);
  }
  key->AppendBool(false, {});
  for (const int32_t number : ShapeSortKey(array)) key->AppendInt64(number, {});
}

absl::StatusOr<Datum> TakeArrayKey(const Type& element, KeyReader* key) {
  Array array;
  while (true) {
    ASSIGN_OR_RETURN(const bool more, Present(key->ReadBool({})));
    if (!more) break;
    ASSIGN_OR_RETURN(array.elements.emplace_back(), TakeFromKey(element, {}, key));
  }
  ASSIGN_OR_RETURN(const int64_t dimensions, Present(key->ReadInt64({})));
  if (!CheckDimensionCount(static_cast<size_t>(dimensions)).ok()) return MalformedNestedKey();
  ArrayShape shape(static_cast<size_t>(dimensions));
  for (const auto member : {&ArrayDimension::length, &ArrayDimension::lower}) {
    for (ArrayDimension& dimension : shape) {
      ASSIGN_OR_RETURN(const int64_t number, Present(key->ReadInt64({})));
      dimension.*member = static_cast<int32_t>(number);
    }
  }
  ASSIGN_OR_RETURN(array, Reshaped(std::move(array), std::move(shape)));
  return Datum(std::move(array));
}

// An empty range has no bytes, so it sorts first.
void AppendRangeKey(TypeId type, const Datum& range, KeyBuilder* key) {
  const std::optional<RangeBounds> bounds = BoundsOfRange(range);
  if (!bounds) return;
  for (const RangeBound* const bound : {&bounds->lower, &bounds->upper}) {
    AppendToKey(SubtypeOf(type), {.nulls_first = !bound->is_upper}, bound->value, key);
    key->AppendBool(bound->inclusive == bound->is_upper, {});
  }
}

absl::StatusOr<Datum> TakeRangeKey(TypeId type, KeyReader* key) {
  if (key->at_end()) return EmptyRange();
  RangeBounds bounds;
  for (RangeBound* const bound : {&bounds.lower, &bounds.upper}) {
    ASSIGN_OR_RETURN(bound->value,
                     TakeFromKey(SubtypeOf(type), {.nulls_first = !bound->is_upper}, key));
    ASSIGN_OR_RETURN(const bool after_value, Present(key->ReadBool({})));
    bound->inclusive = after_value == bound->is_upper;
  }
  return MakeRange(type, std::move(bounds));
}

void AppendJsonbKey(Jsonb value, KeyBuilder* key) {
  const bool has_text = value.is_scalar() && value.kind() != JsonKind::kNumber;
  key->AppendText(has_text ? value.bytes() : value.bytes().substr(0, 1), {});
  if (value.kind() == JsonKind::kNumber) AppendToKey(kNumericType, {}, Datum(value.number()), key);
  if (value.is_scalar()) return;
  key->AppendInt64(static_cast<int64_t>(value.size()), {});
  for (size_t i = 0; i < value.size(); ++i) {
    if (value.is_object()) key->AppendText(value.key(i), {});
    AppendJsonbKey(value.value(i), key);
  }
}

absl::StatusOr<std::string> TakeJsonbKey(KeyReader* key) {
  ASSIGN_OR_RETURN(std::string head, Present(key->ReadText({})));
  const JsonKind kind = Jsonb(head).kind();
  if (kind == JsonKind::kNumber) {
    ASSIGN_OR_RETURN(const Datum number, TakeFromKey(kNumericType, {}, key));
    if (number.is_null()) return MalformedNestedKey();
    return JsonbNumber(number.decimal());
  }
  if (IsScalar(kind)) return head;
  JsonbBuilder builder(kind);
  ASSIGN_OR_RETURN(const int64_t size, Present(key->ReadInt64({})));
  for (int64_t i = 0; i < size; ++i) {
    if (kind == JsonKind::kObject) {
      ASSIGN_OR_RETURN(const std::string name, Present(key->ReadText({})));
      ASSIGN_OR_RETURN(const std::string value, TakeJsonbKey(key));
      builder.Add(name, Jsonb(value));
    } else {
      ASSIGN_OR_RETURN(const std::string value, TakeJsonbKey(key));
      builder.Add(Jsonb(value));
    }
  }
  return std::move(builder).Finish();
}

}  // namespace

std::string EncodeNestedKey(const Type& type, const Datum& value) {
  KeyBuilder key;
  if (type.array) {
    AppendArrayKey(ElementTypeOf(type), value.array(), &key);
  } else if (IsRange(type.id)) {
    AppendRangeKey(type.id, value, &key);
  } else if (const Jsonb document(value.text()); !document.is_array() || document.size() > 0) {
    AppendJsonbKey(document, &key);  // An empty array has no bytes, so it sorts first.
  }
  return key.Take();
}

absl::StatusOr<Datum> DecodeNestedKey(const Type& type, absl::string_view bytes) {
  KeyReader key(bytes);
  if (type.array) return TakeArrayKey(ElementTypeOf(type), &key);
  if (IsRange(type.id)) return TakeRangeKey(type.id, &key);
  ASSIGN_OR_RETURN(std::string document,
                   key.at_end() ? JsonbBuilder(JsonKind::kArray).Finish() : TakeJsonbKey(&key));
  return Datum(std::move(document));
}

}  // namespace sql
