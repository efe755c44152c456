// Type: the SQL type of a column, an expression or a parameter.
//
// It includes the type modifier (the 20 of varchar(20), or numeric's precision and scale). The
// modifier uses PostgreSQL's encoding, because it is sent to clients. An array type is its element
// type with `array` set.
#ifndef SQL_TYPES_TYPE_H_
#define SQL_TYPES_TYPE_H_

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "absl/strings/string_view.h"

namespace sql {

enum class TypeId : uint8_t {
  kUnknown,  // A quoted literal, NULL or parameter whose type is not resolved yet.
  kBoolean,
  kSmallint,
  kInteger,
  kBigint,
  kReal,
  kDouble,
  kNumeric,
  kText,
  kVarchar,
  kBpchar,  // The blank-padded type char(n).
  kName,
  kChar,  // The one-byte type "char" of the system catalog.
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
  // Encoded as in pg_attribute.atttypmod; -1 means no modifier.
  int32_t modifier = -1;

  friend bool operator==(const Type&, const Type&) = default;
};

// Whether two types are equal, ignoring their modifiers.
inline bool SameKind(const Type& a, const Type& b) { return a.id == b.id && a.array == b.array; }

inline constexpr Type kUnknownType{TypeId::kUnknown};
inline constexpr Type kBooleanType{TypeId::kBoolean};
inline constexpr Type kIntegerType{TypeId::kInteger};
inline constexpr Type kBigintType{TypeId::kBigint};
inline constexpr Type kDoubleType{TypeId::kDouble};
inline constexpr Type kNumericType{TypeId::kNumeric};
inline constexpr Type kTextType{TypeId::kText};

// int2vector and oidvector occur only in the system catalog. They are arrays of smallint and oid
// with their own type OIDs and the text format "1 2". Functions and operators treat them as
// ordinary arrays.
inline constexpr int32_t kVectorModifier = 1;
inline constexpr Type kInt2VectorType{TypeId::kSmallint, /*array=*/true, kVectorModifier};
inline constexpr Type kOidVectorType{TypeId::kOid, /*array=*/true, kVectorModifier};
inline bool IsVector(const Type& type) { return type == kInt2VectorType || type == kOidVectorType; }

// Returns the type's pg_type.oid, by which drivers identify it.
uint32_t OidOf(const Type& type);
// Returns nullopt if no supported type has this OID. OID 0 is kUnknown.
std::optional<Type> TypeOfOid(uint32_t oid);

// Returns pg_type.typlen: the size of a value in bytes, or -1 if it varies.
int16_t LengthOf(const Type& type);

// Returns the display name: "character varying(20)", "integer[]".
std::string TypeName(const Type& type);
// Returns the name in pg_type.typname, such as "varchar" or "int4".
absl::string_view ShortTypeName(TypeId id);
// Looks up a type by any of its lower-case names, without a modifier: "int4", "integer", "int".
std::optional<TypeId> FindType(absl::string_view name);

bool IsInteger(TypeId id);     // True for smallint, integer and bigint.
bool IsNumber(TypeId id);      // The integers, real, double precision and numeric.
bool IsText(TypeId id);        // True for text, varchar, char(n) and name.
bool IsRegistered(TypeId id);  // oid, regclass and the other OID alias types.

std::ostream& operator<<(std::ostream& out, const Type& type);

}  // namespace sql

#endif  // SQL_TYPES_TYPE_H_
