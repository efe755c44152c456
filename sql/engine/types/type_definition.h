// TypeDefinition: the contents of an enum, a composite type, an anonymous record, a domain,
// or a user's range type or multirange type.
//
// A Type carries its definition, so values are parsed, compared and printed without the catalog.
// Definitions are immutable and may be shared between threads. ALTER TYPE makes a new definition
// with the same OID, and Redefined() brings the types that use it up to date.
#ifndef SQL_ENGINE_TYPES_TYPE_DEFINITION_H_
#define SQL_ENGINE_TYPES_TYPE_DEFINITION_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sql/engine/types/type.h"

namespace sql {

struct EnumLabel {
  std::string name;
  // The stored form. Keys sort bytewise in the enum's order, and never change (enum_value.h).
  std::string key;

  friend bool operator==(const EnumLabel&, const EnumLabel&) = default;
};

struct RecordField {
  std::string name;
  Type type;
  // Identifies the field in stored values. Ids ascend from 1 and are not reused.
  uint32_t id = 0;

  friend bool operator==(const RecordField&, const RecordField&) = default;
};

struct DomainCheck {
  std::string name;
  std::string text;  // Only nodes of level 1 read it. The binder asks the catalog.
  bool validated = true;

  friend bool operator==(const DomainCheck&, const DomainCheck&) = default;
};

struct TypeDefinition {
  enum class Kind : uint8_t { kEnum, kRecord, kDomain, kRange, kMultirange };

  Kind kind = Kind::kRecord;
  uint32_t oid = 0;  // 0 for an anonymous record.
  uint32_t array_oid = 0;
  std::string schema = {};
  std::string name = {};

  std::vector<EnumLabel> labels = {};    // An enum's labels, in ascending order.
  std::vector<RecordField> fields = {};  // A record's fields.

  // The base type of a domain, the subtype of a range, or the range type of a multirange.
  Type base = {};

  // Only a domain has the following.
  bool not_null = false;
  std::string default_text = {};  // Like DomainCheck::text.
  std::vector<DomainCheck> checks = {};

  friend bool operator==(const TypeDefinition&, const TypeDefinition&) = default;
};

Type DefinedType(TypeDefinition definition);
// Numbers the fields from 1.
Type AnonymousRecordType(std::vector<RecordField> fields);

// These look through arrays and domains. The result is empty for any other type.
const std::vector<RecordField>& FieldsOf(const Type& type);
const std::vector<EnumLabel>& LabelsOf(const Type& type);

// Whether `test` holds for the type, or for a field, a subtype or a base type at any depth.
bool AnyNestedType(const Type& type, absl::FunctionRef<bool(const Type&)> test);
// Whether `type` is the defined type `oid`, or contains it as an element, a field or a base type.
bool UsesType(const Type& type, uint32_t oid);
// Replaces every definition in `type` that has the OID of `changed`.
Type Redefined(const Type& type, const Type& changed);
// Whether a domain anywhere in `type` has a constraint.
bool HasDomainChecks(const Type& type);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TYPE_DEFINITION_H_
