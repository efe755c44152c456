#include "sql/engine/types/altered_types.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/enum_value.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

absl::StatusOr<Datum> PresentValue(const Type& type, const Datum& value);

absl::StatusOr<Datum> PresentLabel(const Type& type, const Datum& value) {
  absl::StatusOr<Datum> label = EnumOfKey(type, EnumKeyOf(value));
  // The label was added after this definition, or by a change that was rolled back.
  return label.ok() ? label : EnumOfName(type, EnumNameOf(value));
}

// Attributes are followed by id, so they may have been renamed.
absl::StatusOr<Datum> PresentRecord(const Type& type, const Datum& value) {
  const Record& old = value.record();
  const Type present = BaseTypeOf(type);
  if (!present.definition || old.type == present) return value;
  const std::vector<RecordField>& old_fields = FieldsOf(old.type);
  // The values of one expression may be anonymous records of different shapes.
  if (IdentityOf(present) == 0 && !std::ranges::equal(old_fields, FieldsOf(present), SameKind,
                                                      &RecordField::type, &RecordField::type)) {
    return value;
  }
  if (IdentityOf(present) != IdentityOf(old.type)) return value;
  Record record{present, {}};
  for (const RecordField& field : FieldsOf(present)) {
    Datum& kept = record.fields.emplace_back();
    const auto found = std::ranges::find(old_fields, field.id, &RecordField::id);
    if (found == old_fields.end()) continue;
    const Datum& old_value = old.fields[static_cast<size_t>(found - old_fields.begin())];
    if (!old_value.is_null() && !SameKind(found->type, field.type)) {
      return SqlError(sqlstate::kDatatypeMismatch,
                      absl::StrCat("attribute \"", field.name, "\" of type ", TypeName(present),
                                   " has changed its type"));
    }
    ASSIGN_OR_RETURN(kept, PresentValue(field.type, old_value));
  }
  return Datum(std::move(record));
}

// A dropped attribute can change the order of the bounds, so the ranges are made anew.
absl::StatusOr<Datum> PresentRanges(const Type& type, const Datum& value) {
  const RangeList old(type, &value);
  const Type& subtype = old.rules().subtype();
  if (!NeedsDefinition(subtype.id) || !subtype.definition) return value;
  Row ranges;
  for (size_t i = 0; i < old.size(); ++i) {
    RangeBounds bounds{old.lower(i), old.upper(i)};
    ASSIGN_OR_RETURN(bounds.lower.value, PresentValue(subtype, bounds.lower.value));
    ASSIGN_OR_RETURN(bounds.upper.value, PresentValue(subtype, bounds.upper.value));
    ASSIGN_OR_RETURN(ranges.emplace_back(), old.rules().Make(std::move(bounds)));
  }
  if (IsMultirange(type.id)) return MakeMultirange(type, std::move(ranges));
  return ValueOfRanges(type, std::move(ranges));
}

absl::StatusOr<Datum> PresentValue(const Type& type, const Datum& value) {
  if (value.is_null() || !NeedsDefinition(type.id)) return value;
  if (!type.array) {
    if (HasBounds(type.id)) return PresentRanges(type, value);
    return type.id == TypeId::kEnum ? PresentLabel(type, value) : PresentRecord(type, value);
  }
  const Type element_type = ElementTypeOf(type);
  Array array = value.array();
  for (Datum& element : array.elements) {
    ASSIGN_OR_RETURN(element, PresentValue(element_type, element));
  }
  return Datum(std::move(array));
}

}  // namespace

bool SameType(const Type& a, const Type& b) {
  if (!a.definition && !b.definition) return a == b;
  return OidOf(a) == OidOf(b) && a.modifier == b.modifier;
}

Type PresentType(const Type& type, const TypeFinder& find) {
  if (!type.definition) return type;
  Type present = type;
  if (type.definition->oid == 0) {
    TypeDefinition record = *type.definition;
    for (RecordField& field : record.fields) field.type = PresentType(field.type, find);
    present.definition = DefinitionPtr(std::move(record));
  } else if (std::optional<Type> found = find(type.definition->oid)) {
    present.definition = std::move(found->definition);
  }
  return present;
}

absl::Status UpdateValues(const std::vector<Type>& types, Row* values) {
  for (size_t i = 0; i < std::min(types.size(), values->size()); ++i) {
    if (!types[i].definition) continue;
    ASSIGN_OR_RETURN((*values)[i], PresentValue(types[i], (*values)[i]));
  }
  return absl::OkStatus();
}

}  // namespace sql
