#include "sql/types/datum.h"

#include <algorithm>
#include <memory>
#include <type_traits>

#include "absl/strings/string_view.h"
#include "sql/types/containers/array_shape.h"
#include "sql/types/containers/range.h"
#include "sql/types/enum_value.h"
#include "sql/types/internal_error.h"
#include "sql/types/json/jsonb.h"
#include "sql/types/large_values.h"
#include "sql/types/numbers/decimal.h"
#include "sql/types/plain_values.h"
#include "sql/types/search/tsquery.h"
#include "sql/types/text/blanks.h"
#include "sql/types/text/citext.h"
#include "sql/types/text/collation.h"

namespace sql {
namespace {

// A month is 30 days long, a day 24 hours.
__int128 LengthOf(const Interval& interval) {
  constexpr int64_t kDay = int64_t{86'400} * 1'000'000;
  const int64_t days = int64_t{interval.months} * 30 + interval.days;
  return static_cast<__int128>(days) * kDay + interval.microseconds;
}

int CompareArrays(const Type& type, const Array& a, const Array& b) {
  const Type element{.id = type.id, .collation = type.collation};
  const size_t common = std::min(a.elements.size(), b.elements.size());
  for (size_t i = 0; i < common; ++i) {
    const int order = CompareForSort(element, {}, a.elements[i], b.elements[i]);
    if (order != 0) return order;
  }
  if (a.elements.size() != b.elements.size())
    return ComparePlain(a.elements.size(), b.elements.size());
  return a.shape == b.shape ? 0 : ComparePlain(ShapeSortKey(a), ShapeSortKey(b));
}

// Anonymous records can differ in their fields. Fields of unrelated types sort by type.
int CompareRecords(const Record& a, const Record& b, CollationPtr of_database = {}) {
  const auto family = [](const Type& type) {
    const bool is_string = type.id == TypeId::kVarchar || type.id == TypeId::kUnknown;
    return std::pair(type.array, is_string            ? TypeId::kText
                                 : IsInteger(type.id) ? TypeId::kBigint
                                                      : type.id);
  };
  const std::vector<RecordField>& a_fields = FieldsOf(a.type);
  const std::vector<RecordField>& b_fields = FieldsOf(b.type);
  for (size_t i = 0; i < std::min(a.fields.size(), b.fields.size()); ++i) {
    const bool has_null = a.fields[i].is_null() || b.fields[i].is_null();
    const Type& own = a_fields[i].type;
    const Type ordered{.id = own.id, .array = own.array, .collation = of_database};
    const Type& type = of_database && TakesDatabaseOrder(own) ? ordered : own;
    int order = has_null ? 0 : ComparePlain(family(type), family(b_fields[i].type));
    if (order == 0) order = CompareForSort(type, {}, a.fields[i], b.fields[i]);
    if (order != 0) return order;
  }
  return ComparePlain(a.fields.size(), b.fields.size());
}

int CompareByLocale(const Type& type, const Datum& a, const Datum& b) {
  if (type.id == TypeId::kRecord) return CompareRecords(a.record(), b.record(), type.collation);
  if (type.id == TypeId::kJsonb)
    return CompareJsonb(Jsonb(a.text()), Jsonb(b.text()), type.collation.get());
  return type.collation->Compare(ComparedText(type.id, a.text()), ComparedText(type.id, b.text()));
}

size_t HashOfRecord(const Record& record) {
  const std::vector<RecordField>& fields = FieldsOf(record.type);
  size_t hash = fields.size();
  for (size_t i = 0; i < fields.size(); ++i)
    hash = MixBits(hash + Hash(fields[i].type, record.fields[i]));
  return hash;
}

size_t HashOfRange(TypeId type, const Datum& range) {
  const RangeBounds bounds = BoundsOfRange(range).value_or(RangeBounds());
  return MixBits(Hash(SubtypeOf(type), bounds.lower.value)) +
         Hash(SubtypeOf(type), bounds.upper.value);
}

Datum::Kind HeldKindOf(TypeId id) {
  switch (id) {
    case TypeId::kBoolean:
      return Datum::Kind::kBoolean;
    case TypeId::kReal:
    case TypeId::kDouble:
      return Datum::Kind::kReal;
    case TypeId::kNumeric:
      return Datum::Kind::kDecimal;
    case TypeId::kUnknown:
    case TypeId::kText:
    case TypeId::kVarchar:
    case TypeId::kBpchar:
    case TypeId::kName:
    case TypeId::kChar:
    case TypeId::kBytea:
    case TypeId::kJson:
    case TypeId::kJsonb:
    case TypeId::kJsonpath:
    case TypeId::kRefcursor:
    case TypeId::kEnum:
    case TypeId::kInet:
    case TypeId::kCidr:
    case TypeId::kMacaddr:
    case TypeId::kBit:
    case TypeId::kVarbit:
    case TypeId::kTsvector:
    case TypeId::kTsquery:
    case TypeId::kCitext:
    case TypeId::kHstore:
    case TypeId::kVoid:
      return Datum::Kind::kText;
    case TypeId::kRecord:
      return Datum::Kind::kRecord;
    case TypeId::kInt4Range:
    case TypeId::kInt8Range:
    case TypeId::kNumRange:
    case TypeId::kDateRange:
    case TypeId::kTsRange:
    case TypeId::kTstzRange:
      return Datum::Kind::kArray;
    case TypeId::kInterval:
      return Datum::Kind::kInterval;
    case TypeId::kUuid:
      return Datum::Kind::kUuid;
    case TypeId::kSmallint:
    case TypeId::kInteger:
    case TypeId::kBigint:
    case TypeId::kDate:
    case TypeId::kTime:
    case TypeId::kTimetz:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
    case TypeId::kOid:
    case TypeId::kRegclass:
    case TypeId::kRegtype:
    case TypeId::kRegproc:
    case TypeId::kRegprocedure:
    case TypeId::kRegnamespace:
    case TypeId::kRegrole:
    case TypeId::kRegoperator:
    case TypeId::kRegconfig:
    case TypeId::kRegdictionary:
    case TypeId::kPgLsn:
    case TypeId::kXid8:
      return Datum::Kind::kInteger;
  }
  return Datum::Kind::kNull;
}

size_t BytesOfAll(const Row& values) {
  size_t bytes = 0;
  for (const Datum& value : values) bytes += value.bytes();
  return bytes;
}

}  // namespace

template <typename T>
void Datum::Share(size_t heap_bytes, T value) {
  // The copies of an array or a record share its large parts.
  NoteValueBytes(heap_bytes, std::is_same_v<T, Array> || std::is_same_v<T, Record> ? 2 : 8);
  auto shared = std::make_shared<Shared<T>>();
  shared->bytes = sizeof(T) + heap_bytes;
  shared->value = std::move(value);
  std::construct_at(&shared_, std::shared_ptr<const SharedHead>(std::move(shared)));
  storage_ = Storage::kShared;
}

Datum::Datum(Decimal value)
    : shared_(
          std::allocate_shared<Decimal>(runtime::RecyclingAllocator<Decimal>(), std::move(value))),
      kind_(Kind::kDecimal),
      storage_(Storage::kShared) {}

Datum::Datum(Array value) : plain_(), kind_(Kind::kArray) {
  const size_t bytes = BytesOfAll(value.elements);
  Share(bytes, std::move(value));
}

Datum::Datum(Record value) : plain_(), kind_(Kind::kRecord) {
  const size_t bytes = BytesOfAll(value.fields);
  Share(bytes, std::move(value));
}

void Datum::MoveOwned(Datum* other) {
  if (storage_ == Storage::kText) {
    std::construct_at(&text_, std::move(other->text_));
  } else {
    std::construct_at(&shared_, std::move(other->shared_));
  }
}

void Datum::CopyOwned(const Datum& other) {
  if (storage_ == Storage::kText) {
    std::construct_at(&text_, other.text_);
  } else {
    std::construct_at(&shared_, other.shared_);
  }
}

void Datum::DestroyOwned() {
  if (storage_ == Storage::kText) {
    std::destroy_at(&text_);
  } else {
    std::destroy_at(&shared_);
  }
}

void Datum::SetElement(size_t index, Datum element) {
  if (kind_ != Kind::kArray || copies() > 1) *this = Datum(Array(array()));
  auto& own = const_cast<Shared<Array>&>(*static_cast<const Shared<Array>*>(head()));
  Row& elements = own.value.elements;
  if (index >= elements.size()) {
    own.bytes += (index + 1 - elements.size()) * sizeof(Datum);
    elements.resize(index + 1);
    if (!own.value.shape.empty()) own.value.shape[0].length = static_cast<int32_t>(index + 1);
  }
  own.bytes -= elements[index].bytes();
  elements[index] = std::move(element);
  own.bytes += elements[index].bytes();
  own.kept.type = KeptHash::kNone;
}

void Datum::ShareText() {
  std::string text = std::move(text_);
  DestroyOwned();
  const size_t bytes = text.capacity() + 1;
  Share(bytes, std::move(text));
}

template <typename T>
const T& Datum::WrongKind() const {
  BrokenInvariant(is_null() ? "a value is unexpectedly null" : "a value has an unexpected type");
  static const T kEmpty = T();
  return kEmpty;
}
template const bool& Datum::WrongKind() const;
template const int64_t& Datum::WrongKind() const;
template const double& Datum::WrongKind() const;
template const std::string& Datum::WrongKind() const;
template const Uuid& Datum::WrongKind() const;
template const Interval& Datum::WrongKind() const;
template const Decimal& Datum::WrongKind() const;
template const Array& Datum::WrongKind() const;
template const Record& Datum::WrongKind() const;

Datum::Kind RepresentationOf(const Type& type) {
  return type.array ? Datum::Kind::kArray : HeldKindOf(type.id);
}

bool IsHeldAs(const Type& type, const Datum& value) {
  if (value.is_null() || type.id == TypeId::kVoid) return true;
  if (!type.array) return value.kind() == HeldKindOf(type.id);
  if (value.kind() != Datum::Kind::kArray) return false;
  const Row& elements = value.array().elements;
  return std::all_of(elements.begin(), elements.end(),
                     [&](const Datum& element) { return IsHeldAs({type.id}, element); });
}

size_t Datum::OwnedBytes() const {
  if (storage_ == Storage::kText)
    return text_.capacity() >= sizeof(std::string) / 2 ? text_.capacity() + 1 : 0;
  return kind_ == Kind::kDecimal ? sizeof(Decimal) + decimal().heap_bytes() : head()->bytes;
}

std::string ComparedText(TypeId type, const std::string& text) {
  if (type == TypeId::kCitext) return FoldCitext(text);
  return type == TypeId::kBpchar ? std::string(WithoutBlanks(text)) : text;
}

int Compare(const Type& type, const Datum& a, const Datum& b) {
  if (type.array) return a.Shares(b) ? 0 : CompareArrays(type, a.array(), b.array());
  if (!type.collation.compares_bytes()) [[unlikely]]
    return CompareByLocale(type, a, b);
  switch (type.id) {
    case TypeId::kBoolean:
      return a.boolean() - b.boolean();
    case TypeId::kReal:
    case TypeId::kDouble:
      return CompareReals(a.real(), b.real());
    case TypeId::kNumeric:
      return Decimal::Compare(a.decimal(), b.decimal());
    case TypeId::kBpchar:
      return WithoutBlanks(a.text()).compare(WithoutBlanks(b.text()));
    case TypeId::kUnknown:
    case TypeId::kText:
    case TypeId::kVarchar:
    case TypeId::kName:
    case TypeId::kChar:
    case TypeId::kBytea:
    case TypeId::kJson:
    case TypeId::kJsonpath:
    case TypeId::kRefcursor:
    case TypeId::kInet:
    case TypeId::kCidr:
    case TypeId::kMacaddr:
    case TypeId::kBit:
    case TypeId::kVarbit:
    case TypeId::kTsvector:
      return &a.text() == &b.text() ? 0 : a.text().compare(b.text());
    case TypeId::kTsquery:
      return search::SortKeyOfTsquery(a).compare(search::SortKeyOfTsquery(b));
    case TypeId::kCitext:
      return CompareCitext(a.text(), b.text());
    case TypeId::kHstore:
    case TypeId::kJsonb:
      return a.Shares(b) ? 0 : CompareJsonb(Jsonb(a.text()), Jsonb(b.text()));
    case TypeId::kEnum:
      return EnumKeyOf(a).compare(EnumKeyOf(b));
    case TypeId::kInterval:
      return ComparePlain(LengthOf(a.interval()), LengthOf(b.interval()));
    case TypeId::kUuid:
      return ComparePlain(a.uuid(), b.uuid());
    case TypeId::kRecord:
      return CompareRecords(a.record(), b.record());
    case TypeId::kVoid:
      return 0;
    default:
      if (IsRange(type.id)) return CompareRanges(type.id, a, b);
      return ComparePlain(a.integer(), b.integer());
  }
}

namespace {

bool IgnoresDifferences(const Type& type) {
  return type.collation && !type.collation->spec().deterministic;
}

size_t HashOfContent(const Type& type, const Datum& value) {
  if (value.is_null()) return kHashOfNull;
  if (type.array) {
    size_t hash = value.array().elements.size();
    for (const Datum& element : value.array().elements) {
      hash = MixBits(hash + Hash({.id = type.id, .collation = type.collation}, element));
    }
    return hash;
  }
  if (IgnoresDifferences(type))
    return HashOfText(type.collation->KeyOf(ComparedText(type.id, value.text())));
  switch (type.id) {
    case TypeId::kBoolean:
      return HashOfBoolean(value.boolean());
    case TypeId::kReal:
    case TypeId::kDouble:
      return HashOfReal(value.real());
    case TypeId::kNumeric:
      return MixBits(value.decimal().Hash());
    case TypeId::kBpchar:
      return HashOfText(WithoutBlanks(value.text()));
    case TypeId::kUnknown:
    case TypeId::kText:
    case TypeId::kVarchar:
    case TypeId::kName:
    case TypeId::kChar:
    case TypeId::kBytea:
    case TypeId::kJson:
    case TypeId::kJsonpath:
    case TypeId::kRefcursor:
    case TypeId::kInet:
    case TypeId::kCidr:
    case TypeId::kMacaddr:
    case TypeId::kBit:
    case TypeId::kVarbit:
    case TypeId::kTsvector:
      return HashOfText(value.text());
    case TypeId::kTsquery:
      return HashOfText(search::SortKeyOfTsquery(value));
    case TypeId::kCitext:
      return HashOfText(FoldCitext(value.text()));
    case TypeId::kHstore:
    case TypeId::kJsonb:
      return MixBits(HashJsonb(Jsonb(value.text())));
    case TypeId::kEnum:
      return HashOfText(EnumKeyOf(value));
    case TypeId::kInterval:
      return MixBits(static_cast<uint64_t>(LengthOf(value.interval())));
    case TypeId::kUuid: {
      const Uuid& uuid = value.uuid();
      return HashOfText({reinterpret_cast<const char*>(uuid.data()), uuid.size()});
    }
    case TypeId::kRecord:
      return HashOfRecord(value.record());
    case TypeId::kVoid:
      return 0;
    default:
      if (IsRange(type.id)) return HashOfRange(type.id, value);
      return HashOfInteger(value.integer());
  }
}

}  // namespace

size_t Hash(const Type& type, const Datum& value) {
  Datum::KeptHash* const kept = value.head() != nullptr ? &value.head()->kept : nullptr;
  if (kept == nullptr || IgnoresDifferences(type)) return HashOfContent(type, value);
  const int id = static_cast<int>(type.id);
  if (kept->type.load(std::memory_order_acquire) == id) return kept->hash;
  const size_t hash = HashOfContent(type, value);
  int unset = Datum::KeptHash::kNone;
  if (kept->type.compare_exchange_strong(unset, Datum::KeptHash::kBeingSet)) {
    kept->hash = hash;
    kept->type.store(id, std::memory_order_release);
  }
  return hash;
}

int CompareForSort(const Type& type, SortOrder order, const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) {
    const int nulls = a.is_null() - b.is_null();
    return order.nulls_first ? -nulls : nulls;
  }
  const int compared = Compare(type, a, b);
  return order.descending ? (compared < 0) - (compared > 0) : compared;
}

}  // namespace sql
