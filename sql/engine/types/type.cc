#include "sql/engine/types/type.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/client_address.h"
#include "sql/engine/types/modifier.h"
#include "sql/engine/types/standard_domains.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

constexpr uint32_t kInt2VectorOid = 22, kOidVectorOid = 30;

struct Alias {
  absl::string_view name;
  TypeId id;
};

// Type names in addition to those in the records.
constexpr Alias kAliases[] = {
    {"int", TypeId::kInteger},  {"decimal", TypeId::kNumeric},      {"dec", TypeId::kNumeric},
    {"float", TypeId::kDouble}, {"char varying", TypeId::kVarchar},
};

absl::string_view DisplayNameOf(const TypeRecord& record) {
  return record.display_name.empty() ? record.listing.name : record.display_name;
}

bool IsNamed(const Type& type) { return type.definition && type.definition->oid != 0; }

std::string DefinedName(const Type& type) {
  std::string name = type.definition->name;
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz_0123456789") != std::string::npos) {
    name = absl::StrCat("\"", absl::StrReplaceAll(name, {{"\"", "\"\""}}), "\"");
  }
  return type.array && !IsDomain(type) ? name + "[]" : name;
}

}  // namespace

uint32_t OidOf(const Type& type) {
  if (IsNamed(type)) {
    return type.array && !IsDomain(type) ? type.definition->array_oid : type.definition->oid;
  }
  if (type == kInt2VectorType) return kInt2VectorOid;
  if (type == kOidVectorType) return kOidVectorOid;
  const TypeListing& listing = RecordOf(type.id).listing;
  return type.array ? listing.array_oid : listing.oid;
}

std::optional<Type> TypeOfOid(uint32_t oid) {
  if (oid == 0) return kUnknownType;
  if (oid == kInt2VectorOid) return kInt2VectorType;
  if (oid == kOidVectorOid) return kOidVectorType;
  for (const TypeRecord* record : AllTypeRecords()) {
    if (record->listing.oid == oid) return Type{record->id};
    if (record->listing.array_oid == oid) return Type{record->id, /*array=*/true};
  }
  for (const Type& domain : StandardDomains()) {
    if (domain.definition->oid == oid) return domain;
    if (domain.definition->array_oid == oid) return ArrayTypeOf(domain);
  }
  return std::nullopt;
}

int16_t LengthOf(const Type& type) {
  return type.array ? int16_t{-1} : RecordOf(type.id).listing.length;
}

std::string TypeName(const Type& type) {
  if (IsNamed(type)) return DefinedName(type);
  if (IsVector(type)) return type.id == TypeId::kOid ? "oidvector" : "int2vector";
  const absl::string_view name = DisplayNameOf(RecordOf(type.id));
  // The precision of a time follows the first word: "time(3) without time zone".
  const bool is_time = type.id == TypeId::kTime || type.id == TypeId::kTimetz ||
                       type.id == TypeId::kTimestamp || type.id == TypeId::kTimestamptz;
  const size_t first = is_time ? name.find(' ') : name.size();
  return absl::StrCat(name.substr(0, first), ModifierText(type), name.substr(first),
                      type.array ? "[]" : "");
}

absl::string_view ShortTypeName(TypeId id) { return RecordOf(id).listing.name; }

std::optional<TypeId> FindType(absl::string_view name) {
  for (const TypeRecord* record : AllTypeRecords()) {
    if (IsPolymorphicId(record->id) || !record->extension.empty()) continue;
    if (record->listing.name == name || DisplayNameOf(*record) == name) return record->id;
  }
  for (const Alias& alias : kAliases) {
    if (alias.name == name) return alias.id;
  }
  return std::nullopt;
}

std::optional<TypeId> FindExtensionType(absl::string_view name) {
  for (const TypeRecord* record : AllTypeRecords()) {
    if (!record->extension.empty() && DisplayNameOf(*record) == name) return record->id;
  }
  return std::nullopt;
}

absl::string_view ExtensionOf(TypeId id) { return RecordOf(id).extension; }

bool IsInteger(TypeId id) {
  return id == TypeId::kSmallint || id == TypeId::kInteger || id == TypeId::kBigint;
}

bool IsNumber(TypeId id) {
  return IsInteger(id) || id == TypeId::kReal || id == TypeId::kDouble || id == TypeId::kNumeric;
}

bool IsText(TypeId id) {
  return id == TypeId::kText || id == TypeId::kVarchar || id == TypeId::kBpchar ||
         id == TypeId::kName;
}

bool IsCollatable(const Type& type) { return IsText(type.id) || IgnoresCase(type.id); }

Type WithCollation(Type type, CollationPtr collation) {
  if (IsCollatable(type)) type.collation = collation;
  return type;
}

bool IsRegistered(TypeId id) {
  return id == TypeId::kOid || id == TypeId::kRegclass || id == TypeId::kRegtype ||
         id == TypeId::kRegproc || id == TypeId::kRegprocedure || id == TypeId::kRegnamespace ||
         id == TypeId::kRegrole || id == TypeId::kRegconfig || id == TypeId::kRegdictionary ||
         id == TypeId::kRegoperator || id == TypeId::kRegoper || id == TypeId::kRegcollation;
}

std::optional<Type> FormerTypeOf(const Type& type) {
  if (type == kClientAddressType) return kTextType;
  if (type.id != TypeId::kPgLsn && type.id != TypeId::kXid8) return std::nullopt;
  return Type{type.id == TypeId::kPgLsn ? TypeId::kText : TypeId::kBigint, type.array};
}

std::ostream& operator<<(std::ostream& out, const Type& type) { return out << TypeName(type); }

}  // namespace sql
