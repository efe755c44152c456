#include "sql/engine/types/type_definition.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/nested_bytes.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

// It saturates, because a type can double with each level.
size_t AddNestedBytes(size_t a, size_t b) { return std::min(a + b, SIZE_MAX / 4); }

size_t NestedBytesOfDefinition(const TypeDefinition& definition) {
  size_t bytes = AddNestedBytes(sizeof(definition) + definition.labels.size() * sizeof(EnumLabel),
                                NestedBytesOf(definition.base));
  for (const RecordField& field : definition.fields)
    bytes = AddNestedBytes(bytes, sizeof(field) + NestedBytesOf(field.type));
  return bytes;
}

struct CountedDefinition : TypeDefinition {
  const size_t nested_bytes = NestedBytesOfDefinition(*this);
  mutable std::atomic<size_t> references = 1;
};

const CountedDefinition* Counted(const TypeDefinition* definition) {
  return static_cast<const CountedDefinition*>(definition);
}

bool HasDomain(const Type& type) {
  return type.definition && type.definition->kind == TypeDefinition::Kind::kDomain;
}

// Returns the definition under all domains, or an empty one.
const TypeDefinition& Innermost(const Type& type) {
  if (HasDomain(type)) return Innermost(type.definition->base);
  static const auto* const kNone = new TypeDefinition();
  return type.definition ? *type.definition : *kNone;
}

template <typename Test>
bool AnyDefinition(const Type& type, const Test& test) {
  return type.definition && AnyNestedType(type, [&test](const Type& part) {
           return part.definition && test(*part.definition);
         });
}

}  // namespace

DefinitionPtr::DefinitionPtr(TypeDefinition definition)
    : definition_(new CountedDefinition{std::move(definition)}) {}

void DefinitionPtr::Retain() const {
  Counted(definition_)->references.fetch_add(1, std::memory_order_relaxed);
}

void DefinitionPtr::Release() const {
  const CountedDefinition* const counted = Counted(definition_);
  if (counted->references.fetch_sub(1, std::memory_order_acq_rel) == 1) delete counted;
}

bool DefinitionPtr::HasSameContents(const DefinitionPtr& other) const {
  return *this && other && *definition_ == *other;
}

size_t NestedBytesOf(const Type& type) {
  return type.definition ? Counted(&*type.definition)->nested_bytes : 0;
}

absl::Status CheckNestedBytes(size_t bytes) {
  constexpr size_t kNestedBytesMax = 32 << 20;
  if (bytes <= kNestedBytesMax) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kLimitExceeded,
                   .message = "row type is too large",
                   .detail = absl::StrCat("With each nested type written out, it may take at most ",
                                          kNestedBytesMax, " bytes.")});
}

uint32_t IdentityOf(const Type& type) { return Innermost(type).oid; }
const std::vector<RecordField>& FieldsOf(const Type& type) { return Innermost(type).fields; }
const std::vector<EnumLabel>& LabelsOf(const Type& type) { return Innermost(type).labels; }

bool IsDomain(const Type& type) {
  return HasDomain(type) && type.array == type.definition->base.array;
}

Type BaseTypeOf(const Type& type) {
  return IsDomain(type) ? WithCollation(BaseTypeOf(type.definition->base), type.collation) : type;
}

Type PlainTypeOf(const Type& type) {
  return {type.id, type.array, -1,
          HasDomain(type) ? PlainTypeOf(type.definition->base).definition : type.definition,
          type.collation};
}

Type ElementTypeOf(const Type& array) {
  if (!array.array) return array;
  if (IsVector(array)) return {array.id};
  Type element = BaseTypeOf(array);
  element.array = false;
  return element;
}

Type ArrayTypeOf(const Type& element) {
  if (element.array) return BaseTypeOf(element);
  return {element.id, /*array=*/true, element.modifier, element.definition, element.collation};
}

Type DefinedType(TypeDefinition definition) {
  Type type = definition.kind == TypeDefinition::Kind::kDomain ? definition.base : Type();
  if (definition.kind == TypeDefinition::Kind::kRange) type.id = TypeId::kRange;
  if (definition.kind == TypeDefinition::Kind::kMultirange) type.id = TypeId::kMultirange;
  if (definition.kind == TypeDefinition::Kind::kEnum) type.id = TypeId::kEnum;
  if (definition.kind == TypeDefinition::Kind::kRecord) type.id = TypeId::kRecord;
  type.definition = DefinitionPtr(std::move(definition));
  return type;
}

Type AnonymousRecordType(std::vector<RecordField> fields) {
  uint32_t id = 0;
  for (RecordField& field : fields) field.id = ++id;
  return DefinedType({.fields = std::move(fields)});
}

bool AnyNestedType(const Type& type, absl::FunctionRef<bool(const Type&)> test) {
  if (test(type)) return true;
  if (!type.definition) return false;
  if (type.definition->kind >= TypeDefinition::Kind::kDomain)
    return AnyNestedType(type.definition->base, test);
  return absl::c_any_of(type.definition->fields, [test](const RecordField& field) {
    return AnyNestedType(field.type, test);
  });
}

bool UsesType(const Type& type, uint32_t oid) {
  return AnyDefinition(type, [oid](const TypeDefinition& used) { return used.oid == oid; });
}

Type Redefined(const Type& type, const Type& changed) {
  const uint32_t oid = changed.definition->oid;
  if (!UsesType(type, oid)) return type;
  if (type.definition->oid == oid)
    return {type.id, type.array, type.modifier, changed.definition, type.collation};
  TypeDefinition definition = *type.definition;
  definition.base = Redefined(definition.base, changed);
  for (RecordField& field : definition.fields) field.type = Redefined(field.type, changed);
  return {type.id, type.array, type.modifier, DefinitionPtr(std::move(definition)), type.collation};
}

bool HasDomainChecks(const Type& type) {
  return AnyDefinition(
      type, [](const TypeDefinition& used) { return used.not_null || !used.checks.empty(); });
}

bool IsComparable(const Type& type) {
  return RecordOf(type.id).order.is_public &&
         absl::c_all_of(FieldsOf(type),
                        [](const RecordField& field) { return IsComparable(field.type); });
}

}  // namespace sql
