// Key encoding: SQL values as bytes, such that the order of the bytes is the order of the values.
//
//   Key key = KeyBuilder().AppendInt64(7, {}).AppendText("name", {}).Take();
//   KeyReader reader(key); ... reader.ReadInt64({}) ...
//
// A key is the concatenation of its values. No encoding is a proper prefix of another, so tuples
// compare value by value, and equal values have equal bytes. Each value begins with a tag byte that
// sorts nulls first or last. The bytes of a descending value are complemented.
//
// The key does not record types or orderings, so the reader must supply them. Bytes that no builder
// produces yield DATA_LOSS.
//
// Format: docs/formats.md, "Keys".
#ifndef STORAGE_KEY_ENCODING_H_
#define STORAGE_KEY_ENCODING_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/key_range.h"

namespace storage {

enum class Direction { kAscending, kDescending };
enum class Nulls { kFirst, kLast };

// How one column sorts. The defaults are PostgreSQL's.
struct Ordering {
  Direction direction = Direction::kAscending;
  Nulls nulls = Nulls::kLast;
};

// An arbitrary-precision number, +-digits * 10^-scale, or an infinity or NaN.
// Ordered -Infinity < numbers < Infinity < NaN; NaN equals itself.
struct Numeric {
  enum class Kind { kNegativeInfinity, kNumber, kInfinity, kNaN };

  Kind kind = Kind::kNumber;
  // Only for kNumber. Empty `digits` mean zero; leading and trailing zeros are allowed.
  bool negative = false;
  std::string digits = {};
  int32_t scale = 0;

  friend bool operator==(const Numeric&, const Numeric&) = default;
};

using Uuid = std::array<uint8_t, 16>;

class KeyBuilder {
 public:
  KeyBuilder() = default;
  // Appends to the prefix `begin`.
  explicit KeyBuilder(Key begin) : key_(std::move(begin)) {}

  // In all Append functions, std::nullopt encodes SQL NULL.
  KeyBuilder& AppendBool(std::optional<bool> value, Ordering ordering);
  // Also used for dates, times, timestamps and other 64-bit counts.
  KeyBuilder& AppendInt64(std::optional<int64_t> value, Ordering ordering);
  // -0 equals 0; NaN sorts after all and equals itself.
  KeyBuilder& AppendDouble(std::optional<double> value, Ordering ordering);
  // Equal numbers of different scale are equal. CHECKs that `digits` holds digits.
  KeyBuilder& AppendNumeric(const std::optional<Numeric>& value, Ordering ordering);
  // Encodes text or bytea, in bytewise order.
  KeyBuilder& AppendText(std::optional<absl::string_view> value, Ordering ordering);
  KeyBuilder& AppendUuid(const std::optional<Uuid>& value, Ordering ordering);

  const Key& key() const { return key_; }
  Key Take() { return std::move(key_); }

 private:
  // Appends a value's null tag. Returns true if the value's bytes must follow.
  bool Begin(bool present, Ordering ordering);
  // Finishes a value: for descending order, complements the bytes appended since Begin().
  KeyBuilder& End(Ordering ordering);
  void AppendBigEndian(uint64_t bits, int bytes);
  void AppendDigits(const Numeric& number);

  Key key_;
  size_t begin_ = 0;  // Where the bytes of the current value begin.
};

// Reads values in the order in which they were appended. `key` must outlive the reader. After an
// error its position is unspecified.
class KeyReader {
 public:
  explicit KeyReader(absl::string_view key) : rest_(key) {}

  absl::StatusOr<std::optional<bool>> ReadBool(Ordering ordering);
  absl::StatusOr<std::optional<int64_t>> ReadInt64(Ordering ordering);
  absl::StatusOr<std::optional<double>> ReadDouble(Ordering ordering);
  // Returns the number without leading or trailing zeros, so 1e+6 has a negative scale.
  absl::StatusOr<std::optional<Numeric>> ReadNumeric(Ordering ordering);
  absl::StatusOr<std::optional<std::string>> ReadText(Ordering ordering);
  absl::StatusOr<std::optional<Uuid>> ReadUuid(Ordering ordering);

  bool at_end() const { return rest_.empty(); }
  absl::string_view rest() const { return rest_; }

 private:
  // Reads a null tag. Returns true if a non-null value follows.
  absl::StatusOr<bool> Begin(Ordering ordering);
  // The next byte of the value, complemented if it descends.
  absl::StatusOr<uint8_t> NextByte(Ordering ordering);
  absl::StatusOr<uint64_t> ReadBigEndian(int bytes, Ordering ordering);
  absl::StatusOr<Numeric> ReadNumber(bool negative, Ordering ordering);

  absl::string_view rest_;
};

// Appends `text` with escaped zero bytes and a terminator, like AppendText(). Used to nest keys.
void AppendEscaped(absl::string_view text, std::string* out);
// Consumes and unescapes the output of AppendEscaped() from the front of `*in`.
absl::StatusOr<std::string> TakeEscaped(absl::string_view* in);

// The range of all keys that begin with `prefix`.
KeyRange PrefixRange(absl::string_view prefix);
// The range of keys in which `prefix` is followed by a non-null value.
KeyRange NotNullRange(absl::string_view prefix);

}  // namespace storage

#endif  // STORAGE_KEY_ENCODING_H_
