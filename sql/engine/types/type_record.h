// TypeRecord: all that the code needs to know of one built-in type. It has the type's row in
// pg_type, its text and binary formats, its order and hash, and its form in keys.
//
// To add a type, give it a TypeId and write its record. It then has an array type, casts to and
// from text, comparisons, B-tree indexes and a row in pg_type, and columns can store it. Records
// are constants, so any thread may read them. Their functions never get an array or a null.
#ifndef SQL_ENGINE_TYPES_TYPE_RECORD_H_
#define SQL_ENGINE_TYPES_TYPE_RECORD_H_

#include <array>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/type.h"

namespace sql {

class BinaryReader;  // Defined in binary_format.h.

// The values are those of pg_type.typcategory.
enum class TypeCategory : char {
  kUnknown = 'X',
  kArray = 'A',
  kBoolean = 'B',
  kNumber = 'N',
  kString = 'S',
  kDateTime = 'D',
  kTimespan = 'T',
  kUserDefined = 'U',
  kEnum = 'E',
  kComposite = 'C',
  kGeometric = 'G',
  kNetwork = 'I',
  kBitString = 'V',
  kRange = 'R',
  kInternal = 'Z',
  kPseudo = 'P',
};

// How a key holds a value (sql/engine/rows/key_datum.h).
enum class KeyForm : uint8_t {
  kBool,
  kInteger,
  kDouble,
  kNumeric,
  kText,  // This form and the next three are texts in the key.
  kBlankPadded,
  kFolded,
  kCollated,
  kUuid,
  kInterval,
  kEnum,
  kNested,
  kOwn,  // The bytes of ValueOrder::to_key.
  kNone
};

struct TextFormat {
  absl::StatusOr<Datum> (*parse)(const Type&, absl::string_view, const FormatOptions&) = nullptr;
  void (*append)(const Type&, const Datum&, const FormatOptions&, std::string*) = nullptr;
};

struct BinaryFormat {
  absl::StatusOr<Datum> (*read)(const Type&, BinaryReader*) = nullptr;
  void (*append)(const Type&, const Datum&, std::string*) = nullptr;
};

// Every type has an order, if only to tell whether two values are the same.
struct ValueOrder {
  int (*compare)(const Type&, const Datum&, const Datum&) = nullptr;
  size_t (*hash)(const Type&, const Datum&) = nullptr;
  KeyForm key = KeyForm::kNone;
  bool is_public = true;  // Whether SQL may compare, sort and group by it.
  // For KeyForm::kOwn. The bytes sort as the values do, and from_key() returns an equal value.
  std::string (*to_key)(const Type&, const Datum&) = nullptr;
  absl::StatusOr<Datum> (*from_key)(const Type&, absl::string_view) = nullptr;
};

// What MakeModifier(), ModifierText() and ApplyModifier() do with a modifier that is present.
struct ModifierRules {
  absl::StatusOr<int32_t> (*make)(TypeId, absl::Span<const int32_t> written) = nullptr;
  std::string (*text)(const Type&) = nullptr;
  absl::StatusOr<Datum> (*apply)(const Type&, Datum&& value, bool cut) = nullptr;
};

// The type's row in pg_type.
struct TypeListing {
  absl::string_view name;
  uint32_t oid = 0;
  uint32_t array_oid = 0;  // 0 if the type has no array type.
  uint32_t input_oid = 0;  // pg_proc.oid of its input function.
  int16_t length = -1;
  char alignment = 'i';
  TypeCategory category = TypeCategory::kUserDefined;
  bool preferred = false;
  char delimiter = ',';            // It parts the elements in the text of an array.
  TypeId part = TypeId::kUnknown;  // What a subscript gives, if that is part of the bytes.
};

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the fields are grouped by meaning.
struct TypeRecord {
  TypeId id = TypeId::kUnknown;
  TypeListing listing;
  absl::string_view display_name = {};  // Empty if it is the listing's name.
  absl::string_view extension = {};     // Empty for a type of pg_catalog.
  // Rows store a std::string as it is, so its bytes are a format (docs/formats.md).
  Datum::Kind held_as = Datum::Kind::kText;
  TextFormat text;
  BinaryFormat binary;
  ValueOrder order;
  const ModifierRules* modifiers = nullptr;  // Null if the type takes none.
};

// The engine's records, by family. Each list stands beside the code of its types. Extensions
// register theirs (extension_registrar.h).
absl::Span<const TypeRecord> NumberTypes();
absl::Span<const TypeRecord> MoneyTypes();
absl::Span<const TypeRecord> TransactionTypes();
absl::Span<const TypeRecord> StringTypes();
absl::Span<const TypeRecord> TimeTypes();
absl::Span<const TypeRecord> JsonTypes();
absl::Span<const TypeRecord> ContainerTypes();
absl::Span<const TypeRecord> RangeTypes();
absl::Span<const TypeRecord> NetworkTypes();

using TypeRecords = std::array<const TypeRecord*, static_cast<size_t>(kLastTypeId) + 1>;
TypeRecords GatherTypeRecords();

// In the order of TypeId.
inline const TypeRecords& AllTypeRecords() {
  static const TypeRecords kRecords = GatherTypeRecords();
  return kRecords;
}
inline const TypeRecord& RecordOf(TypeId id) { return *AllTypeRecords()[static_cast<size_t>(id)]; }

// --- Parts that several records share ---

int CompareAsIntegers(const Type& type, const Datum& a, const Datum& b);
size_t HashAsInteger(const Type& type, const Datum& value);
int CompareAsBytes(const Type& type, const Datum& a, const Datum& b);
size_t HashAsBytes(const Type& type, const Datum& value);
void AppendHeldText(const Type& type, const Datum& value, const FormatOptions& options,
                    std::string* out);

inline constexpr ValueOrder kIntegerOrder{CompareAsIntegers, HashAsInteger, KeyForm::kInteger};
inline constexpr ValueOrder kByteOrder{CompareAsBytes, HashAsBytes, KeyForm::kText};
inline constexpr ValueOrder kHiddenByteOrder{
    .compare = CompareAsBytes, .hash = HashAsBytes, .is_public = false};

extern const ModifierRules kStringModifiers;
extern const ModifierRules kBitModifiers;
extern const ModifierRules kNumericModifiers;
extern const ModifierRules kTimeModifiers;
extern const ModifierRules kIntervalModifiers;

template <typename T>
absl::StatusOr<Datum> DatumOrError(absl::StatusOr<T> value) {
  if (!value.ok()) return std::move(value).status();
  return Datum(*std::move(value));
}

// Makes TextFormat::parse of a function that needs only the text.
template <auto kParse>
absl::StatusOr<Datum> ParseWith(const Type& /*type*/, absl::string_view text,
                                const FormatOptions& /*options*/) {
  return DatumOrError(kParse(text));
}

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TYPE_RECORD_H_
