#include "sql/engine/rows/nested_key.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/rows/key_datum.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/json/jsonb.h"
#include "sql/engine/types/type_definition.h"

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

// An empty range or multirange has no bytes, so it sorts first.
void AppendRangeKey(const RangeList& list, KeyBuilder* key) {
  for (size_t i = 0; i < list.size(); ++i) {
    for (const RangeBound& bound : {list.lower(i), list.upper(i)}) {
      AppendToKey(list.rules().subtype(), {.nulls_first = !bound.is_upper}, bound.value, key);
      key->AppendBool(bound.inclusive == bound.is_upper, {});
    }
  }
}

absl::StatusOr<Datum> TakeRangeKey(const Type& type, KeyReader* key) {
  const RangeRules rules(type);
  Row ranges;
  while (!key->at_end()) {
    RangeBounds bounds;
    for (RangeBound* const bound : {&bounds.lower, &bounds.upper}) {
      ASSIGN_OR_RETURN(bound->value,
                       TakeFromKey(rules.subtype(), {.nulls_first = !bound->is_upper}, key));
      ASSIGN_OR_RETURN(const bool after_value, Present(key->ReadBool({})));
      bound->inclusive = after_value == bound->is_upper;
    }
    ranges.push_back(rules.Pack(std::move(bounds)));
  }
  return ValueOfRanges(type, std::move(ranges));
}

// The nulls at the end are left out, so ADD ATTRIBUTE changes no key. Nulls sort last, and so does
// the mark of the end.
void AppendRecordKey(const Type& type, const Record& record, KeyBuilder* key) {
  const std::vector<RecordField>& own = FieldsOf(record.type);
  // While DROP ATTRIBUTE builds an index again, a value may still have the attribute.
  const bool is_named = IdentityOf(type) != 0 && IdentityOf(type) == IdentityOf(record.type);
  size_t nulls = 0;
  for (const RecordField& field : is_named ? FieldsOf(type) : own) {
    const size_t place =
        std::ranges::lower_bound(own, field.id, {}, &RecordField::id) - own.begin();
    if (place == own.size() || own[place].id != field.id || record.fields[place].is_null()) {
      ++nulls;
      continue;
    }
    for (; nulls > 0; --nulls) key->AppendBool(false, {}).AppendBool(std::nullopt, OrderingOf({}));
    key->AppendBool(false, {});
    AppendToKey(field.type, {}, record.fields[place], key);
  }
  key->AppendBool(true, {});
}

absl::StatusOr<Datum> TakeRecordKey(const Type& type, KeyReader* key) {
  const std::vector<RecordField>& fields = FieldsOf(type);
  Record record{BaseTypeOf(type), Row(fields.size())};
  for (size_t i = 0; i < fields.size(); ++i) {
    ASSIGN_OR_RETURN(const bool ends, Present(key->ReadBool({})));
    if (ends) break;
    ASSIGN_OR_RETURN(record.fields[i], TakeFromKey(fields[i].type, {}, key));
  }
  return Datum(std::move(record));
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
  } else if (HasBounds(type.id)) {
    AppendRangeKey(RangeList(type, &value), &key);
  } else if (type.id == TypeId::kRecord) {
    AppendRecordKey(type, value.record(), &key);
  } else if (const Jsonb document(value.text()); !document.is_array() || document.size() > 0) {
    AppendJsonbKey(document, &key);  // An empty array has no bytes, so it sorts first.
  }
  return key.Take();
}

absl::StatusOr<Datum> DecodeNestedKey(const Type& type, absl::string_view bytes) {
  KeyReader key(bytes);
  if (type.array) return TakeArrayKey(ElementTypeOf(type), &key);
  if (HasBounds(type.id)) return TakeRangeKey(type, &key);
  if (type.id == TypeId::kRecord) return TakeRecordKey(type, &key);
  ASSIGN_OR_RETURN(std::string document,
                   key.at_end() ? JsonbBuilder(JsonKind::kArray).Finish() : TakeJsonbKey(&key));
  return Datum(std::move(document));
}

}  // namespace sql
