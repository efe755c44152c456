// Type: an SQL type, as a column, an expression or a parameter has it.
//
// What PostgreSQL calls a type's modifier (the 20 of varchar(20), precision and scale of numeric) is
// part of it, in PostgreSQL's own encoding, since clients are told it. An array type is that of its
// elements with `array` set.
#ifndef SQL_TYPES_TYPE_H_
#define SQL_TYPES_TYPE_H_

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "absl/strings/string_view.h"

namespace sql {

enum class TypeId : uint8_t {
  kUnknown,  // A quoted literal, NULL or parameter whose type nothing has decided yet.
  kBoolean,
  kSmallint,
  kInteger,
  kBigint,
  kReal,
  kDouble,
  kNumeric,
  kText,
  kVarchar,
  kBpchar,  // char(n)
  kName,
  kChar,  // "char", one byte, of the system catalog.
  kBytea,
  kDate,
  kTime,
  kTimestamp,
  kTimestamptz,
  kInterval,
  kUuid,
  kJsonb,
  kOid,
  kRegclass,
  kRegtype,
  kRegproc,
  kRegnamespace,
  kRecord,
  kVoid,
  kRegprocedure,
};
// Nodes send these numbers to each other, so new types are added at the end.
inline constexpr TypeId kLastTypeId = TypeId::kRegprocedure;

struct Type {
  TypeId id = TypeId::kUnknown;
  bool array = false;
  // As pg_attribute.atttypmod has it; -1 is none.
  int32_t modifier = -1;

  friend bool operator==(const Type&, const Type&) = default;
};

// The same but for the modifier.
inline bool SameKind(const Type& a, const Type& b) { return a.id == b.id && a.array == b.array; }

inline constexpr Type kUnknownType{TypeId::kUnknown};
inline constexpr Type kBooleanType{TypeId::kBoolean};
inline constexpr Type kIntegerType{TypeId::kInteger};
inline constexpr Type kBigintType{TypeId::kBigint};
inline constexpr Type kDoubleType{TypeId::kDouble};
inline constexpr Type kNumericType{TypeId::kNumeric};
inline constexpr Type kTextType{TypeId::kText};

// int2vector and oidvector, which only the system's catalog has: arrays of smallint and oid that are
// written "1 2" and have numbers of their own. To functions and operators they are such arrays.
inline constexpr int32_t kVectorModifier = 1;
inline constexpr Type kInt2VectorType{TypeId::kSmallint, /*array=*/true, kVectorModifier};
inline constexpr Type kOidVectorType{TypeId::kOid, /*array=*/true, kVectorModifier};
inline bool IsVector(const Type& type) { return type == kInt2VectorType || type == kOidVectorType; }

// PostgreSQL's number of the type (pg_type.oid), by which drivers know it.
uint32_t OidOf(const Type& type);
// None: no type of ours has that number. 0 is kUnknown.
std::optional<Type> TypeOfOid(uint32_t oid);

// pg_type.typlen: bytes of a value, or -1.
int16_t LengthOf(const Type& type);

// As people are shown it: "character varying(20)", "integer[]".
std::string TypeName(const Type& type);
// pg_type.typname: "varchar", "int4".
absl::string_view ShortTypeName(TypeId id);
// By any of its names, in lower case and without modifier: "int4", "integer", "int", "varchar"...
std::optional<TypeId> FindType(absl::string_view name);

bool IsInteger(TypeId id);     // smallint, integer, bigint
bool IsNumber(TypeId id);      // Those, real, double precision and numeric.
bool IsText(TypeId id);        // text, varchar, char(n), name
bool IsRegistered(TypeId id);  // oid, regclass and its kin: numbers of the catalog.

std::ostream& operator<<(std::ostream& out, const Type& type);

}  // namespace sql

#endif  // SQL_TYPES_TYPE_H_
