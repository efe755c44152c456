// Type: the SQL type of a column, an expression or a parameter.
//
// It includes the type modifier (the 20 of varchar(20), or numeric's precision and scale). The
// modifier uses PostgreSQL's encoding, because it is sent to clients. An array type is its element
// type with `array` set.
//
// The types of users and anonymous records also have a definition (type_definition.h). A domain has
// the `id`, `array` and `modifier` of its base type, so most code can ignore domains.
#ifndef SQL_ENGINE_TYPES_TYPE_H_
#define SQL_ENGINE_TYPES_TYPE_H_

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "runtime/levels/release.h"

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
  kRecord,  // A composite type, the row type of a table, or an anonymous record.
  kVoid,
  kRegprocedure,
  kJson,
  kJsonpath,
  kEnum,
  kTimetz,
  kInet,
  kCidr,
  kMacaddr,
  kBit,
  kVarbit,
  kInt4Range,
  kInt8Range,
  kNumRange,
  kDateRange,
  kTsRange,
  kTstzRange,
  kRegrole,
  kTsvector,
  kTsquery,
  kRegconfig,
  kRegdictionary,
  kCitext,  // The types of extensions (ExtensionOf()).
  kHstore,
  kRefcursor,
  kRegoperator,
  kPgLsn,
  kXid8,
  kXid,
  kCid,
  kPgSnapshot,
  kTxidSnapshot,
  kTid,
  kMoney,
  kMacaddr8,
  kXml,
  kRegoper,
  kRegcollation,
  kVector,
  kHalfvec,
  kSparsevec,
  kPoint,
  kLseg,
  kPath,
  kBox,
  kPolygon,
  kLine,
  kCircle,
  kCube,
  kLtree,
  kLquery,
  kLtxtquery,
  kQueryInt,
  kInt4Multirange,
  kInt8Multirange,
  kNumMultirange,
  kDateMultirange,
  kTsMultirange,
  kTstzMultirange,
  kMultirange,  // This and the next come from CREATE TYPE ... AS RANGE.
  kRange,
};
// Nodes send these numbers to each other, so new types are added at the end.
inline constexpr TypeId kLastTypeId = TypeId::kRange;
// The first level whose nodes have the type. A type after those of the last release has the newest.
constexpr runtime::Level SinceOf(TypeId id) {
  if (id <= TypeId::kTstzRange) return runtime::Level::k1;
  if (id <= TypeId::kRegoperator) return runtime::Level::k2;
  return id <= TypeId::kRange ? runtime::Level::k3 : runtime::kNewestLevel;
}

struct TypeDefinition;  // Defined in type_definition.h.

// Shares an immutable TypeDefinition between threads. Unlike std::shared_ptr it takes one word, and
// it lets built-in types be constexpr.
class DefinitionPtr {
 public:
  constexpr DefinitionPtr() = default;
  explicit DefinitionPtr(TypeDefinition definition);
  constexpr DefinitionPtr(const DefinitionPtr& other) : definition_(other.definition_) {
    if (definition_ != nullptr) Retain();
  }
  constexpr DefinitionPtr(DefinitionPtr&& other) noexcept
      : definition_(std::exchange(other.definition_, nullptr)) {}
  constexpr DefinitionPtr& operator=(DefinitionPtr other) noexcept {
    std::swap(definition_, other.definition_);
    return *this;
  }
  constexpr ~DefinitionPtr() {
    if (definition_ != nullptr) Release();
  }

  explicit operator bool() const { return definition_ != nullptr; }
  const TypeDefinition& operator*() const { return *definition_; }
  const TypeDefinition* operator->() const { return definition_; }

  // Compares the definitions' contents.
  bool operator==(const DefinitionPtr& other) const {
    return definition_ == other.definition_ || HasSameContents(other);
  }

 private:
  void Retain() const;
  void Release() const;
  bool HasSameContents(const DefinitionPtr& other) const;

  const TypeDefinition* definition_ = nullptr;
};

class Collation;  // Defined in collation.h.

// The collation of a string type, or null for the default one, which compares bytes. Collations
// that all compare bytes count as equal.
class CollationPtr {
 public:
  constexpr CollationPtr() = default;
  explicit constexpr CollationPtr(const Collation* collation) : collation_(collation) {}

  explicit operator bool() const { return collation_ != nullptr; }
  const Collation* get() const { return collation_; }
  const Collation* operator->() const { return collation_; }
  bool compares_bytes() const { return collation_ == nullptr || IsBytewise(); }

  bool operator==(const CollationPtr& other) const {
    return collation_ == other.collation_ || (compares_bytes() && other.compares_bytes());
  }

 private:
  bool IsBytewise() const;

  const Collation* collation_ = nullptr;
};

struct Type {
  TypeId id = TypeId::kUnknown;
  bool array = false;
  // Encoded as in pg_attribute.atttypmod; -1 means no modifier.
  int32_t modifier = -1;
  // Null for built-in types. Without it, an id that NeedsDefinition() stands for any such type.
  DefinitionPtr definition = {};
  CollationPtr collation = {};

  friend bool operator==(const Type&, const Type&) = default;
};

// Returns the OID of the user's type under any arrays and domains, or 0 if there is none.
uint32_t IdentityOf(const Type& type);

// Whether two types are equal, ignoring modifiers, domains and the fields of anonymous records.
inline bool SameKind(const Type& a, const Type& b) {
  return a.id == b.id && a.array == b.array &&
         ((!a.definition && !b.definition) || IdentityOf(a) == IdentityOf(b));
}

// These keep the modifier, the definition and the collation, which Type{array.id} would lose.
Type ElementTypeOf(const Type& array);
Type ArrayTypeOf(const Type& element);
// Whether the type is a domain. An array of a domain is not one.
bool IsDomain(const Type& type);
// Returns the type under all domains. Clients see it as the type of a result column.
Type BaseTypeOf(const Type& type);
// Returns the type without a modifier and without domains, also those of an array's elements.
Type PlainTypeOf(const Type& type);

// Whether the type or its elements are strings, which have a collation.
bool IsCollatable(const Type& type);
// A type that is not collatable stays as it is.
Type WithCollation(Type type, CollationPtr collation);

inline constexpr Type kUnknownType{TypeId::kUnknown};
inline constexpr Type kBooleanType{TypeId::kBoolean};
inline constexpr Type kIntegerType{TypeId::kInteger};
inline constexpr Type kBigintType{TypeId::kBigint};
inline constexpr Type kDoubleType{TypeId::kDouble};
inline constexpr Type kNumericType{TypeId::kNumeric};
inline constexpr Type kTextType{TypeId::kText};
inline constexpr Type kJsonType{TypeId::kJson};
inline constexpr Type kJsonbType{TypeId::kJsonb};
inline constexpr Type kPgLsnType{TypeId::kPgLsn};

// int2vector and oidvector occur only in the system catalog. They are arrays of smallint and oid
// with their own type OIDs and the text format "1 2". Functions and operators treat them as
// ordinary arrays.
inline constexpr int32_t kVectorModifier = 1;
inline constexpr Type kInt2VectorType{TypeId::kSmallint, /*array=*/true, kVectorModifier};
inline constexpr Type kOidVectorType{TypeId::kOid, /*array=*/true, kVectorModifier};
inline bool IsVector(const Type& type) { return type == kInt2VectorType || type == kOidVectorType; }

// Returns the type's pg_type.oid, by which drivers identify it.
uint32_t OidOf(const Type& type);
// Returns nullopt if no built-in type has this OID. OID 0 is kUnknown.
std::optional<Type> TypeOfOid(uint32_t oid);

// Returns pg_type.typlen: the size of a value in bytes, or -1 if it varies.
int16_t LengthOf(const Type& type);

// Returns the display name: "character varying(20)", "integer[]".
std::string TypeName(const Type& type);
// Returns the name in pg_type.typname, such as "varchar" or "int4".
absl::string_view ShortTypeName(TypeId id);
// Looks up a type by any of its lower-case names, without a modifier: "int4", "integer", "int".
std::optional<TypeId> FindType(absl::string_view name);
// The type of an extension has a name only after CREATE EXTENSION, so FindType() does not know it.
std::optional<TypeId> FindExtensionType(absl::string_view name);
// Returns the extension that brings the type, or an empty name for a type of pg_catalog.
absl::string_view ExtensionOf(TypeId id);

bool IsInteger(TypeId id);     // True for smallint, integer and bigint.
bool IsNumber(TypeId id);      // The integers, real, double precision and numeric.
bool IsText(TypeId id);        // True for text, varchar, char(n) and name.
bool IsRegistered(TypeId id);  // oid, regclass and the other OID alias types.
// Whether it is a string type that compares in lower case (text/folded_text.h).
constexpr bool IgnoresCase(TypeId id) { return id == TypeId::kCitext; }
// Whether it is a geometric type or cube.
constexpr bool IsSpatial(TypeId id) { return id >= TypeId::kPoint && id <= TypeId::kCube; }
constexpr bool IsRange(TypeId id) {
  return (id >= TypeId::kInt4Range && id <= TypeId::kTstzRange) || id == TypeId::kRange;
}
constexpr bool IsMultirange(TypeId id) {
  return id >= TypeId::kInt4Multirange && id <= TypeId::kMultirange;
}
constexpr bool HasBounds(TypeId id) { return IsRange(id) || IsMultirange(id); }
// Whether many types share the id, and only their definitions tell them apart.
constexpr bool NeedsDefinition(TypeId id) {
  return id == TypeId::kEnum || id == TypeId::kRecord || id == TypeId::kRange ||
         id == TypeId::kMultirange;
}
// Whether the id alone means anyenum, anyrange or anymultirange.
constexpr bool IsPolymorphicId(TypeId id) { return NeedsDefinition(id) && id != TypeId::kRecord; }
// Whether values can be compared, and therefore sorted and grouped. This is false for json.
bool IsComparable(const Type& type);
// Release 0.2.0 returned text in place of pg_lsn and of a client's address, and bigint in place of
// xid8. A value converts to that type where its own does not fit. Returns nullopt for other types.
std::optional<Type> FormerTypeOf(const Type& type);

std::ostream& operator<<(std::ostream& out, const Type& type);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TYPE_H_
