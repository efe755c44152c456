// Collation: an order of strings. It is either that of their bytes, or one of ICU's.
//
// A Type points to its collation, so values are compared, hashed and indexed without the catalog.
// ICU's order can change with its version. So a Collation has the version with which a column was
// defined, and is *outdated* if this process has another. Its keys must then not be searched.
//
// Lifetime:    the process. There is one object for each CollationSpec. Threads may share it.
#ifndef SQL_ENGINE_TYPES_TEXT_COLLATION_H_
#define SQL_ENGINE_TYPES_TEXT_COLLATION_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/type.h"

struct UCollator;

namespace sql {

struct CollationSpec {
  std::string name;
  uint32_t oid = 0;         // 0 for a built-in collation, which has only its name.
  std::string locale = {};  // In ICU's notation.
  bool icu = false;
  // Strings are equal only if their bytes are. Otherwise the locale may ignore case or accents.
  bool deterministic = true;
  std::string version = {};

  friend bool operator==(const CollationSpec&, const CollationSpec&) = default;
};

class Collation {
 public:
  // An empty version means that of this process. A locale that ICU refuses is outdated.
  static CollationPtr Of(const CollationSpec& spec);
  // The collation of an expression whose operands have different ones. It cannot compare.
  static CollationPtr Undetermined();

  Collation(const Collation&) = delete;
  Collation& operator=(const Collation&) = delete;
  ~Collation();

  const CollationSpec& spec() const { return spec_; }
  bool outdated() const { return outdated_; }
  // Whether both are the same object of the catalog.
  bool IsNamedLike(const Collation& other) const;

  // The rest requires spec().icu.
  int Compare(absl::string_view a, absl::string_view b) const;
  // The bytes sort as Compare() does.
  std::string KeyOf(absl::string_view text) const;
  // Reverses KeyOf() if the collation is deterministic.
  static absl::string_view TextOfKey(absl::string_view key);

  enum class Case : uint8_t { kLower, kUpper, kTitle };
  std::string ToCase(Case wanted, absl::string_view text) const;

 private:
  explicit Collation(CollationSpec spec);

  CollationSpec spec_;
  UCollator* collator_ = nullptr;
  bool outdated_ = false;
};

// Returns the version of ICU's order for a locale. Fails with 22023 if ICU refuses the locale.
absl::StatusOr<std::string> VersionOfLocale(const std::string& locale);

// The collations of pg_catalog.
struct BuiltInCollation {
  CollationSpec spec;
  uint32_t oid = 0;
};
inline constexpr uint32_t kDefaultCollationOid = 100, kBytesCollationOid = 950;
const std::vector<BuiltInCollation>& BuiltInCollations();
// Returns null if there is none.
const BuiltInCollation* FindBuiltInCollation(absl::string_view name);
// Whether this is a built-in name like "en_US.utf8". It needs level 3, and yields to a user's own.
bool IsLibcCollationName(absl::string_view name);
// Whether the values are documents or records, or arrays of them. The strings inside them sort in
// the database's order. Only the type of an operand that is being sorted has that as its collation.
bool MayHoldStrings(const Type& type);
// Whether the type has no collation, and so takes that of the database. `name` compares bytes.
bool TakesDatabaseOrder(const Type& type);
// Returns pg_attribute.attcollation for a column of the type.
uint32_t CollationOidOf(const Type& type);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TEXT_COLLATION_H_
