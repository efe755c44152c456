// Datum: one SQL value, or null. It does not know its type: the column or expression does.
//
// Each type has one representation:
//   boolean                                 bool
//   smallint, integer, bigint, oid, reg*    int64_t
//   date                                    int64_t, days since 2000-01-01
//   time                                    int64_t, microseconds since midnight
//   timestamp, timestamptz (in UTC)         int64_t, microseconds since 2000-01-01
//   real, double precision                  double
//   numeric                                 Decimal
//   string types, "char", bytea, json       std::string (raw bytes for bytea)
//   bit, varbit, jsonpath                   std::string, the text format
//   jsonb, enums, inet, cidr, macaddr       std::string (jsonb.h, enum_value.h, network.h)
//   tsvector, tsquery                       std::string (search/tsvector.h, search/tsquery.h)
//   citext, hstore                          std::string (as written; as jsonb)
//   timetz                                  int64_t (zoned_time.h)
//   pg_lsn, xid8                            int64_t (unsigned_value.h)
//   records, composite types                Record
//   ranges, multiranges                     Array (range.h)
//   uuid                                    Uuid
//   interval                                Interval
//   arrays                                  Array
// In dates and timestamps, the smallest and largest int64_t are -infinity and infinity.
//
// Copies of a value share a numeric, an array, a record or a long string, so the cost of a copy
// does not depend on the size of the value. What is shared never changes.
#ifndef SQL_ENGINE_TYPES_DATUM_H_
#define SQL_ENGINE_TYPES_DATUM_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/recycled.h"
#include "sql/engine/types/type.h"

namespace sql {

class Datum;
class Decimal;  // Defined in decimal.h.

// A statement makes and drops many rows, so they are recycled memory.
using Row = runtime::RecycledVector<Datum>;

using Uuid = std::array<uint8_t, 16>;

struct Interval {
  int32_t months = 0;
  int32_t days = 0;
  int64_t microseconds = 0;

  friend bool operator==(const Interval&, const Interval&) = default;
};

struct ArrayDimension {
  int32_t length = 0;
  int32_t lower = 1;  // The subscript of the first element.

  friend bool operator==(const ArrayDimension&, const ArrayDimension&) = default;
};

struct Array {
  Row elements;  // The last subscript varies fastest.
  // Empty if there are no elements, or one dimension that starts at 1. See array_shape.h.
  std::vector<ArrayDimension> shape = {};
};

// A record knows its type, because the values of one `record` expression may differ in their
// fields.
struct Record {
  Type type;  // Has a definition, and is not a domain.
  Row fields;
};

class Datum {
 public:
  constexpr Datum() : plain_() {}  // Constructs SQL NULL.
  explicit Datum(bool value) : plain_{.boolean = value}, kind_(Kind::kBoolean) {}
  explicit Datum(int64_t value) : plain_{.integer = value}, kind_(Kind::kInteger) {}
  explicit Datum(double value) : plain_{.real = value}, kind_(Kind::kReal) {}
  explicit Datum(std::string value)
      : text_(std::move(value)), kind_(Kind::kText), storage_(Storage::kText) {
    if (text_.size() > kCopiedTextBytesMax) ShareText();
  }
  explicit Datum(const char* value) : Datum(std::string(value)) {}
  explicit Datum(Uuid value) : plain_{.uuid = value}, kind_(Kind::kUuid) {}
  explicit Datum(Interval value) : plain_{.interval = value}, kind_(Kind::kInterval) {}
  explicit Datum(Decimal value);
  explicit Datum(Array value);
  explicit Datum(Record value);

  // Most values own no memory. For them, each of these is a test and a few moves.
  Datum(const Datum& other) : plain_(), kind_(other.kind_), storage_(other.storage_) {
    if (is_plain()) {
      plain_ = other.plain_;
    } else {
      CopyOwned(other);
    }
  }
  Datum(Datum&& other) noexcept : plain_() { MoveFrom(&other); }
  Datum& operator=(const Datum& other) {
    if (this != &other) *this = Datum(other);  // `other` may be a part of this value.
    return *this;
  }
  Datum& operator=(Datum&& other) noexcept {
    if (this == &other) return *this;
    if (!is_plain()) DestroyOwned();
    MoveFrom(&other);
    return *this;
  }
  ~Datum() {
    if (!is_plain()) DestroyOwned();
  }

  bool is_null() const { return kind_ == Kind::kNull; }
  // The representation, for code that serializes values without their types.
  enum class Kind : uint8_t {
    kNull,
    kBoolean,
    kInteger,
    kReal,
    kText,
    kUuid,
    kInterval,
    kDecimal,
    kArray,
    kRecord,
  };
  Kind kind() const { return kind_; }

  // Asking for another kind is a broken invariant (internal_error.h) and gives an empty value.
  bool boolean() const { return Is(Kind::kBoolean) ? plain_.boolean : WrongKind<bool>(); }
  int64_t integer() const { return Is(Kind::kInteger) ? plain_.integer : WrongKind<int64_t>(); }
  double real() const { return Is(Kind::kReal) ? plain_.real : WrongKind<double>(); }
  const std::string& text() const {
    return storage_ == Storage::kText ? text_ : SharedAs<std::string>(Kind::kText);
  }
  const Uuid& uuid() const { return Is(Kind::kUuid) ? plain_.uuid : WrongKind<Uuid>(); }
  const Interval& interval() const {
    return Is(Kind::kInterval) ? plain_.interval : WrongKind<Interval>();
  }
  const Decimal& decimal() const {
    return Is(Kind::kDecimal) ? *static_cast<const Decimal*>(shared_.get()) : WrongKind<Decimal>();
  }
  const Array& array() const { return SharedAs<Array>(Kind::kArray); }
  const Record& record() const { return SharedAs<Record>(Kind::kRecord); }

  // Returns the value's size in memory, for memory budgets. It takes constant time.
  size_t bytes() const { return sizeof(Datum) + (is_plain() ? 0 : OwnedBytes()); }
  // Whether both are copies of one array, record or long string.
  bool Shares(const Datum& other) const {
    return shared() != nullptr && shared() == other.shared();
  }
  // The array, record or long string that copies share, or null for other values.
  const void* shared() const {
    return storage_ == Storage::kShared && kind_ != Kind::kDecimal ? shared_.get() : nullptr;
  }
  // The number of values that share it at present.
  size_t copies() const { return shared() != nullptr ? shared_.use_count() : 1; }
  // Sets an element of an array, in place if no other value shares it. `index` counts from 0. An
  // array with fewer than two dimensions grows up to it, and has nulls in the gap.
  void SetElement(size_t index, Datum element);

 private:
  // Sharing costs one more allocation, which a short string does not repay.
  static constexpr size_t kCopiedTextBytesMax = 512;

  // The hash of a shared value, under the first type that asks for it. Threads may share a value.
  struct KeptHash {
    static constexpr int kNone = -1;
    static constexpr int kBeingSet = -2;
    std::atomic<int> type = kNone;
    size_t hash = 0;
  };
  struct SharedHead {
    size_t bytes = 0;
    mutable KeptHash kept = {};
  };
  template <typename T>
  struct Shared : SharedHead {
    T value = {};
  };

  // Which member of the union below is in use.
  enum class Storage : uint8_t { kPlain, kText, kShared };
  union Plain {
    Uuid uuid = {};
    bool boolean;
    int64_t integer;
    double real;
    Interval interval;
  };

  bool is_plain() const { return storage_ == Storage::kPlain; }
  bool Is(Kind kind) const { return __builtin_expect(static_cast<int>(kind_ == kind), 1) != 0; }
  // These four overwrite the union, which must own nothing.
  void MoveFrom(Datum* other) {
    kind_ = other->kind_;
    storage_ = other->storage_;
    if (is_plain()) {
      std::construct_at(&plain_, other->plain_);
    } else {
      MoveOwned(other);
    }
  }
  void MoveOwned(Datum* other);
  void CopyOwned(const Datum& other);
  template <typename T>
  void Share(size_t heap_bytes, T value);

  void DestroyOwned();
  size_t OwnedBytes() const;
  void ShareText();
  // Null unless shared() is set.
  const SharedHead* head() const { return static_cast<const SharedHead*>(shared()); }
  friend size_t Hash(const Type& type, const Datum& value);
  template <typename T>
  const T& SharedAs(Kind kind) const {
    if (!Is(kind)) return WrongKind<T>();
    return static_cast<const Shared<T>*>(static_cast<const SharedHead*>(shared_.get()))->value;
  }
  template <typename T>
  [[gnu::cold]] const T& WrongKind() const;

  union {
    Plain plain_;
    std::string text_;
    std::shared_ptr<const void> shared_;  // Points to a Decimal, or else to a SharedHead.
  };
  Kind kind_ = Kind::kNull;
  Storage storage_ = Storage::kPlain;
};

Datum::Kind RepresentationOf(const Type& type);
// Whether `value` is null or has the representation of `type`.
bool IsHeldAs(const Type& type, const Datum& value);

// Returns the part of a string that its collation compares: citext in lower case, char(n) trimmed.
std::string ComparedText(TypeId type, const std::string& text);
// Compares two non-null values of one type in SQL order. The result is negative, zero or positive.
// NaN is above all numbers and equals itself, and -0 equals 0. Text compares by the collation of
// the type, and char(n) ignores trailing blanks.
int Compare(const Type& type, const Datum& a, const Datum& b);
// Equal values have equal hashes; null has one too. A shared value is hashed only once.
size_t Hash(const Type& type, const Datum& value);

// How rows sort by one column.
struct SortOrder {
  bool descending = false;
  bool nulls_first = false;

  friend bool operator==(const SortOrder&, const SortOrder&) = default;
};
// Like Compare(), but applies `order` and accepts nulls, which equal each other.
int CompareForSort(const Type& type, SortOrder order, const Datum& a, const Datum& b);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_DATUM_H_
