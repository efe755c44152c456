// The binary form of jsonb, which is the same in memory and in rows (docs/formats.md).
//
// Every part of a document is itself a document, so selecting one copies or parses nothing. An
// element is found in constant time, and a key by binary search. As in PostgreSQL, an object's keys
// are unique and sorted by length and then by bytes, and numbers keep their scale.
#ifndef SQL_ENGINE_TYPES_JSON_JSONB_H_
#define SQL_ENGINE_TYPES_JSON_JSONB_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {

class Collation;  // Defined in collation.h.

// In the order in which jsonb values sort. The numbers are stored.
enum class JsonKind : uint8_t { kNull, kString, kNumber, kBoolean, kArray, kObject };

// Returns the name that jsonb_typeof() reports.
const char* JsonKindName(JsonKind kind);
inline bool IsScalar(JsonKind kind) { return kind < JsonKind::kArray; }

// Fails with 54001 if containers nest too deeply for the recursive functions on documents.
absl::Status CheckJsonDepth(size_t depth);

// A view of a document. The bytes must outlive it. It never reads outside them.
class Jsonb {
 public:
  explicit Jsonb(absl::string_view bytes) : bytes_(bytes) {}

  absl::string_view bytes() const { return bytes_; }
  JsonKind kind() const {
    return bytes_.empty() ? JsonKind::kNull : static_cast<JsonKind>(bytes_[0]);
  }
  bool is_array() const { return kind() == JsonKind::kArray; }
  bool is_object() const { return kind() == JsonKind::kObject; }
  bool is_scalar() const { return IsScalar(kind()); }

  // The contents of a string, or the digits of a number.
  absl::string_view text() const { return absl::ClippedSubstr(bytes_, 1); }
  Decimal number() const;
  bool boolean() const { return text() == "t"; }

  // The number of elements or members. A scalar has none.
  size_t size() const { return is_object() ? parts() / 2 : parts(); }
  // The levels of containers, including this one.
  size_t depth() const;
  Jsonb value(size_t index) const { return part(is_object() ? 2 * index + 1 : index); }
  absl::string_view key(size_t index) const { return part(2 * index).text(); }
  // Returns nullopt unless this is an object with the key.
  std::optional<Jsonb> Find(absl::string_view wanted) const;

 private:
  size_t parts() const;
  Jsonb part(size_t index) const;

  absl::string_view bytes_;
};

std::string JsonbNull();
std::string JsonbString(absl::string_view text);
std::string JsonbNumber(const Decimal& number);
std::string JsonbBoolean(bool value);

// Builds an array or an object. After an interrupt, or beyond the limits of size and depth, it
// ignores further values and Finish() fails.
class JsonbBuilder {
 public:
  explicit JsonbBuilder(JsonKind kind);

  void Add(Jsonb element);
  // Keys may come in any order. The last of equal keys wins.
  void Add(absl::string_view key, Jsonb value);
  // Adds `value` in the place of entry `index` of `container`: under its key, if it has one.
  void AddInPlaceOf(Jsonb container, size_t index, Jsonb value);
  // Adds all elements or members of a container of the same kind.
  void AddAllOf(Jsonb container);

  const absl::Status& status() const { return status_; }
  absl::StatusOr<std::string> Finish() &&;

 private:
  std::string bytes_;
  std::string ends_;
  size_t depth_ = 1;
  absl::Status status_;
};

// Strings and keys compare by `collation`, which must be deterministic, or else by their bytes.
int CompareJsonb(Jsonb a, Jsonb b, const Collation* collation = nullptr);
size_t HashJsonb(Jsonb value);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_JSON_JSONB_H_
