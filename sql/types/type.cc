#include "sql/types/type.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "runtime/check.h"
#include "sql/types/modifier.h"
#include "sql/types/type_definition.h"

namespace sql {
namespace {

struct TypeFacts {
  TypeId id;
  absl::string_view name;        // The display name.
  absl::string_view short_name;  // The name in pg_type.typname.
  uint32_t oid;
  uint32_t array_oid;  // 0 if the type has no array type.
  int16_t length;
  absl::string_view extension = {};
};

// In the order of TypeId.
constexpr TypeFacts kTypes[] = {
    {TypeId::kUnknown, "unknown", "unknown", 705, 0, -2},
    {TypeId::kBoolean, "boolean", "bool", 16, 1000, 1},
    {TypeId::kSmallint, "smallint", "int2", 21, 1005, 2},
    {TypeId::kInteger, "integer", "int4", 23, 1007, 4},
    {TypeId::kBigint, "bigint", "int8", 20, 1016, 8},
    {TypeId::kReal, "real", "float4", 700, 1021, 4},
    {TypeId::kDouble, "double precision", "float8", 701, 1022, 8},
    {TypeId::kNumeric, "numeric", "numeric", 1700, 1231, -1},
    {TypeId::kText, "text", "text", 25, 1009, -1},
    {TypeId::kVarchar, "character varying", "varchar", 1043, 1015, -1},
    {TypeId::kBpchar, "character", "bpchar", 1042, 1014, -1},
    {TypeId::kName, "name", "name", 19, 1003, 64},
    {TypeId::kChar, "\"char\"", "char", 18, 1002, 1},
    {TypeId::kBytea, "bytea", "bytea", 17, 1001, -1},
    {TypeId::kDate, "date", "date", 1082, 1182, 4},
    {TypeId::kTime, "time without time zone", "time", 1083, 1183, 8},
    {TypeId::kTimestamp, "timestamp without time zone", "timestamp", 1114, 1115, 8},
    {TypeId::kTimestamptz, "timestamp with time zone", "timestamptz", 1184, 1185, 8},
    {TypeId::kInterval, "interval", "interval", 1186, 1187, 16},
    {TypeId::kUuid, "uuid", "uuid", 2950, 2951, 16},
    {TypeId::kJsonb, "jsonb", "jsonb", 3802, 3807, -1},
    {TypeId::kOid, "oid", "oid", 26, 1028, 4},
    {TypeId::kRegclass, "regclass", "regclass", 2205, 2210, 4},
    {TypeId::kRegtype, "regtype", "regtype", 2206, 2211, 4},
    {TypeId::kRegproc, "regproc", "regproc", 24, 1008, 4},
    {TypeId::kRegnamespace, "regnamespace", "regnamespace", 4089, 4090, 4},
    {TypeId::kRecord, "record", "record", 2249, 2287, -1},
    {TypeId::kVoid, "void", "void", 2278, 0, 4},
    {TypeId::kRegprocedure, "regprocedure", "regprocedure", 2202, 2207, 4},
    {TypeId::kJson, "json", "json", 114, 199, -1},
    {TypeId::kJsonpath, "jsonpath", "jsonpath", 4072, 4073, -1},
    {TypeId::kEnum, "anyenum", "anyenum", 3500, 0, 4},
    {TypeId::kTimetz, "time with time zone", "timetz", 1266, 1270, 12},
    {TypeId::kInet, "inet", "inet", 869, 1041, -1},
    {TypeId::kCidr, "cidr", "cidr", 650, 651, -1},
    {TypeId::kMacaddr, "macaddr", "macaddr", 829, 1040, 6},
    {TypeId::kBit, "bit", "bit", 1560, 1561, -1},
    {TypeId::kVarbit, "bit varying", "varbit", 1562, 1563, -1},
    {TypeId::kInt4Range, "int4range", "int4range", 3904, 3905, -1},
    {TypeId::kInt8Range, "int8range", "int8range", 3926, 3927, -1},
    {TypeId::kNumRange, "numrange", "numrange", 3906, 3907, -1},
    {TypeId::kDateRange, "daterange", "daterange", 3912, 3913, -1},
    {TypeId::kTsRange, "tsrange", "tsrange", 3908, 3909, -1},
    {TypeId::kTstzRange, "tstzrange", "tstzrange", 3910, 3911, -1},
    {TypeId::kRegrole, "regrole", "regrole", 4096, 4097, 4},
    {TypeId::kTsvector, "tsvector", "tsvector", 3614, 3643, -1},
    {TypeId::kTsquery, "tsquery", "tsquery", 3615, 3645, -1},
    {TypeId::kRegconfig, "regconfig", "regconfig", 3734, 3735, 4},
    {TypeId::kRegdictionary, "regdictionary", "regdictionary", 3769, 3770, 4},
    {TypeId::kCitext, "citext", "citext", 14'900, 14'901, -1, "citext"},
    {TypeId::kHstore, "hstore", "hstore", 14'902, 14'903, -1, "hstore"},
    {TypeId::kRefcursor, "refcursor", "refcursor", 1790, 2201, -1},
    {TypeId::kRegoperator, "regoperator", "regoperator", 2204, 2209, 4},
    {TypeId::kPgLsn, "pg_lsn", "pg_lsn", 3220, 3221, 8},
    {TypeId::kXid8, "xid8", "xid8", 5069, 271, 8},
};

constexpr uint32_t kInt2VectorOid = 22, kOidVectorOid = 30;

struct Alias {
  absl::string_view name;
  TypeId id;
};

// Type names in addition to those in kTypes.
constexpr Alias kAliases[] = {
    {"int", TypeId::kInteger},  {"decimal", TypeId::kNumeric},      {"dec", TypeId::kNumeric},
    {"float", TypeId::kDouble}, {"char varying", TypeId::kVarchar},
};

const TypeFacts& FactsOf(TypeId id) {
  const TypeFacts& facts = kTypes[static_cast<size_t>(id)];
  DCHECK(facts.id == id);
  return facts;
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
  const TypeFacts& facts = FactsOf(type.id);
  return type.array ? facts.array_oid : facts.oid;
}

std::optional<Type> TypeOfOid(uint32_t oid) {
  if (oid == 0) return kUnknownType;
  if (oid == kInt2VectorOid) return kInt2VectorType;
  if (oid == kOidVectorOid) return kOidVectorType;
  for (const TypeFacts& facts : kTypes) {
    if (facts.oid == oid) return Type{facts.id};
    if (facts.array_oid == oid) return Type{facts.id, /*array=*/true};
  }
  return std::nullopt;
}

int16_t LengthOf(const Type& type) { return type.array ? -1 : FactsOf(type.id).length; }

std::string TypeName(const Type& type) {
  if (IsNamed(type)) return DefinedName(type);
  if (IsVector(type)) return type.id == TypeId::kOid ? "oidvector" : "int2vector";
  const absl::string_view name = FactsOf(type.id).name;
  // The precision of a time follows the first word: "time(3) without time zone".
  const bool is_time = type.id == TypeId::kTime || type.id == TypeId::kTimetz ||
                       type.id == TypeId::kTimestamp || type.id == TypeId::kTimestamptz;
  const size_t first = is_time ? name.find(' ') : name.size();
  return absl::StrCat(name.substr(0, first), ModifierText(type), name.substr(first),
                      type.array ? "[]" : "");
}

absl::string_view ShortTypeName(TypeId id) { return FactsOf(id).short_name; }

std::optional<TypeId> FindType(absl::string_view name) {
  for (const TypeFacts& facts : kTypes) {
    if (facts.id == TypeId::kEnum || !facts.extension.empty()) continue;
    if (facts.short_name == name || facts.name == name) return facts.id;
  }
  for (const Alias& alias : kAliases) {
    if (alias.name == name) return alias.id;
  }
  return std::nullopt;
}

std::optional<TypeId> FindExtensionType(absl::string_view name) {
  for (const TypeFacts& facts : kTypes) {
    if (!facts.extension.empty() && facts.name == name) return facts.id;
  }
  return std::nullopt;
}

absl::string_view ExtensionOf(TypeId id) { return FactsOf(id).extension; }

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

bool IsCollatable(const Type& type) { return IsText(type.id) || type.id == TypeId::kCitext; }

Type WithCollation(Type type, CollationPtr collation) {
  if (IsCollatable(type)) type.collation = collation;
  return type;
}

bool IsRegistered(TypeId id) {
  return id == TypeId::kOid || id == TypeId::kRegclass || id == TypeId::kRegtype ||
         id == TypeId::kRegproc || id == TypeId::kRegprocedure || id == TypeId::kRegnamespace ||
         id == TypeId::kRegrole || id == TypeId::kRegconfig || id == TypeId::kRegdictionary ||
         id == TypeId::kRegoperator;
}

bool IsRange(TypeId id) { return id >= TypeId::kInt4Range && id <= TypeId::kTstzRange; }

std::optional<Type> FormerTypeOf(const Type& type) {
  if (type.id != TypeId::kPgLsn && type.id != TypeId::kXid8) return std::nullopt;
  return Type{type.id == TypeId::kPgLsn ? TypeId::kText : TypeId::kBigint, type.array};
}

std::ostream& operator<<(std::ostream& out, const Type& type) { return out << TypeName(type); }

}  // namespace sql
