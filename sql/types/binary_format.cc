// Implements AppendBinary() and FromBinary() from format.h, the equivalents of PostgreSQL's typsend
// and typreceive functions.
#include <algorithm>
#include <bit>
#include <boost/endian/conversion.hpp>
#include <cstdint>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/check.h"
#include "runtime/status_macros.h"
#include "sql/types/containers/array_shape.h"
#include "sql/types/containers/hstore.h"
#include "sql/types/containers/range.h"
#include "sql/types/containers/tuple_text.h"
#include "sql/types/error.h"
#include "sql/types/format.h"
#include "sql/types/network.h"
#include "sql/types/numbers/decimal.h"
#include "sql/types/numbers/unsigned_value.h"
#include "sql/types/search/tsquery.h"
#include "sql/types/search/tsvector.h"
#include "sql/types/text/utf8.h"
#include "sql/types/time/calendar.h"
#include "sql/types/time/zoned_time.h"
#include "sql/types/type_definition.h"
#include "sql/types/value_limit.h"

namespace sql {
namespace {

template <typename Integer>
void Append(Integer value, std::string* out) {
  unsigned char bytes[sizeof(Integer)];
  boost::endian::endian_store<Integer, sizeof(Integer), boost::endian::order::big>(bytes, value);
  out->append(reinterpret_cast<const char*>(bytes), sizeof(bytes));
}

absl::Status InvalidBinary(absl::string_view message) {
  return SqlError(sqlstate::kInvalidBinary, message);
}

// Reads from the front of a value's bytes.
class BinaryReader {
 public:
  explicit BinaryReader(absl::string_view bytes) : rest_(bytes) {}

  template <typename Integer>
  absl::StatusOr<Integer> Read() {
    ASSIGN_OR_RETURN(const absl::string_view bytes, ReadBytes(sizeof(Integer)));
    return boost::endian::endian_load<Integer, sizeof(Integer), boost::endian::order::big>(
        reinterpret_cast<const unsigned char*>(bytes.data()));
  }

  absl::StatusOr<absl::string_view> ReadBytes(size_t count) {
    if (rest_.size() < count) {
      return SqlError(sqlstate::kProtocolViolation, "insufficient data left in message");
    }
    const absl::string_view bytes = rest_.substr(0, count);
    rest_.remove_prefix(count);
    return bytes;
  }

  // Reads text that ends with a zero byte.
  absl::StatusOr<absl::string_view> ReadTerminated() {
    ASSIGN_OR_RETURN(const absl::string_view text, ReadBytes(rest_.find('\0')));
    rest_.remove_prefix(1);
    RETURN_IF_ERROR(CheckText(text));
    return text;
  }

  size_t left() const { return rest_.size(); }

 private:
  absl::string_view rest_;
};

// --- numeric: digits of base 10000, the first one at 10000^weight.

constexpr uint16_t kPositive = 0x0000, kNegative = 0x4000, kNaN = 0xC000;
constexpr uint16_t kInfinity = 0xD000, kNegativeInfinity = 0xF000;
constexpr uint16_t kScaleOfInfinity = 0x20;  // Meaningless, but PostgreSQL sends this value.
constexpr int kGroup = 4;

void AppendNumeric(const Decimal& number, std::string* out) {
  if (!number.is_number()) {
    const uint16_t sign = number.kind() == Decimal::Kind::kNaN        ? kNaN
                          : number.kind() == Decimal::Kind::kInfinity ? kInfinity
                                                                      : kNegativeInfinity;
    const uint16_t scale = sign == kNaN ? 0 : kScaleOfInfinity;
    for (const uint16_t field : {uint16_t{0}, uint16_t{0}, sign, scale}) Append(field, out);
    return;
  }
  // Pad both ends with zeros to align the groups of digits with the decimal point.
  std::string digits = number.digits();
  const int scale = number.scale();
  const int whole = static_cast<int>(digits.size()) - scale;
  const int weight = (whole > 0 ? whole + kGroup - 1 : whole) / kGroup - 1;
  digits.insert(0, static_cast<size_t>((weight + 1) * kGroup - whole), '0');
  digits.append((kGroup - digits.size() % kGroup) % kGroup, '0');
  while (digits.size() >= kGroup && digits.compare(digits.size() - kGroup, kGroup, "0000") == 0) {
    digits.resize(digits.size() - kGroup);
  }
  Append(static_cast<int16_t>(digits.size() / kGroup), out);
  Append(static_cast<int16_t>(digits.empty() ? 0 : weight), out);
  Append(number.sign() < 0 ? kNegative : kPositive, out);
  Append(static_cast<uint16_t>(scale), out);
  for (size_t at = 0; at < digits.size(); at += kGroup) {
    int group = 0;
    for (size_t i = at; i < at + kGroup; ++i) group = group * 10 + (digits[i] - '0');
    Append(static_cast<int16_t>(group), out);
  }
}

absl::StatusOr<Decimal> ReadNumeric(BinaryReader* in) {
  ASSIGN_OR_RETURN(const uint16_t groups, in->Read<uint16_t>());
  ASSIGN_OR_RETURN(const int16_t weight, in->Read<int16_t>());
  ASSIGN_OR_RETURN(const uint16_t sign, in->Read<uint16_t>());
  ASSIGN_OR_RETURN(const uint16_t scale, in->Read<uint16_t>());
  if (sign == kNaN) return Decimal::OfKind(Decimal::Kind::kNaN);
  if (sign == kInfinity) return Decimal::OfKind(Decimal::Kind::kInfinity);
  if (sign == kNegativeInfinity) return Decimal::OfKind(Decimal::Kind::kNegativeInfinity);
  if (sign != kPositive && sign != kNegative) {
    return InvalidBinary("invalid sign in external \"numeric\" value");
  }
  if (scale > Decimal::kScaleMax)
    return InvalidBinary("invalid scale in external \"numeric\" value");
  std::string digits;
  for (int i = 0; i < groups; ++i) {
    ASSIGN_OR_RETURN(const int16_t group, in->Read<int16_t>());
    if (group < 0 || group > 9999) {
      return InvalidBinary("invalid digit in external \"numeric\" value");
    }
    absl::StrAppend(&digits, absl::Dec(group, absl::kZeroPad4));
  }
  // The number of digits after the decimal point. Digits beyond the scale are truncated.
  const int behind = (groups - 1 - weight) * kGroup;
  if (behind > Decimal::kScaleMax) {
    digits.resize(digits.size() - std::min<size_t>(digits.size(), behind - Decimal::kScaleMax));
  }
  ASSIGN_OR_RETURN(const Decimal number, Decimal::FromDigits(sign == kNegative, digits,
                                                             std::min(behind, Decimal::kScaleMax)));
  return number.Truncated(scale);
}

// --- arrays, records and ranges

// A part is preceded by its length, which is -1 for null.
void AppendSized(const Type& type, const Datum& value, std::string* out) {
  if (value.is_null()) return Append(int32_t{-1}, out);
  const std::string bytes = ToBinary(type, value);
  Append(static_cast<int32_t>(bytes.size()), out);
  out->append(bytes);
}

absl::StatusOr<Datum> ReadSized(const Type& type, BinaryReader* in) {
  ASSIGN_OR_RETURN(const int32_t length, in->Read<int32_t>());
  if (length < 0) return Datum();
  ASSIGN_OR_RETURN(const absl::string_view bytes, in->ReadBytes(static_cast<size_t>(length)));
  return FromBinary(type, bytes);
}

void AppendArray(const Type& type, const Array& array, std::string* out) {
  const Type element = ElementTypeOf(type);
  const auto is_null = [](const Datum& value) { return value.is_null(); };
  const bool has_nulls = std::any_of(array.elements.begin(), array.elements.end(), is_null);
  const ArrayShape shape = ShapeOf(array);
  Append(static_cast<int32_t>(shape.size()), out);
  Append(int32_t{has_nulls}, out);
  Append(OidOf(element), out);
  for (const ArrayDimension& dimension : shape) {
    Append(dimension.length, out);
    Append(IsVector(type) ? 0 : dimension.lower, out);
  }
  for (const Datum& value : array.elements) AppendSized(element, value, out);
}

absl::StatusOr<Array> ReadArray(const Type& type, BinaryReader* in) {
  const Type element = ElementTypeOf(type);
  ASSIGN_OR_RETURN(const int32_t dimensions, in->Read<int32_t>());
  ASSIGN_OR_RETURN(const int32_t has_nulls, in->Read<int32_t>());
  ASSIGN_OR_RETURN(const uint32_t oid, in->Read<uint32_t>());
  if (has_nulls != 0 && has_nulls != 1) return InvalidBinary("invalid array flags");
  if (oid != OidOf(element) && !element.definition) {
    return SqlError(
        sqlstate::kDatatypeMismatch,
        absl::StrCat("binary data has array element type ", oid, " instead of expected ",
                     OidOf(element), " (", TypeName(element), ")"));
  }
  if (dimensions < 0)
    return InvalidBinary(absl::StrCat("invalid number of dimensions: ", dimensions));
  RETURN_IF_ERROR(CheckDimensionCount(static_cast<size_t>(dimensions)));
  ArrayShape shape(static_cast<size_t>(dimensions));
  for (ArrayDimension& dimension : shape) {
    ASSIGN_OR_RETURN(dimension.length, in->Read<int32_t>());
    ASSIGN_OR_RETURN(const int32_t lower, in->Read<int32_t>());
    dimension.lower = IsVector(type) ? 0 : lower;
  }
  ASSIGN_OR_RETURN(const size_t count, ElementCountOf(shape));
  ArrayBuilder array;
  for (size_t i = 0; i < count; ++i) {
    ASSIGN_OR_RETURN(Datum value, ReadSized(element, in));
    RETURN_IF_ERROR(array.Add(std::move(value)));
  }
  return Reshaped(array.Finish(), std::move(shape));
}

void AppendRecord(const Record& record, std::string* out) {
  const std::vector<RecordField>& fields = FieldsOf(record.type);
  Append(static_cast<int32_t>(fields.size()), out);
  for (size_t i = 0; i < fields.size(); ++i) {
    Append(OidOf(fields[i].type), out);
    AppendSized(fields[i].type, record.fields[i], out);
  }
}

absl::StatusOr<Datum> ReadRecord(const Type& type, BinaryReader* in) {
  RETURN_IF_ERROR(CheckRecordInput(type));
  ASSIGN_OR_RETURN(const uint32_t count, in->Read<uint32_t>());
  if (count != FieldsOf(type).size()) {
    return SqlError(
        sqlstate::kDatatypeMismatch,
        absl::StrCat("wrong number of columns: ", count, ", expected ", FieldsOf(type).size()));
  }
  Record record{BaseTypeOf(type), {}};
  for (const RecordField& field : FieldsOf(type)) {
    ASSIGN_OR_RETURN(const uint32_t oid, in->Read<uint32_t>());
    // The OIDs of defined types differ between databases, so only built-in types are checked.
    if (oid != OidOf(field.type) && !field.type.definition) {
      return SqlError(
          sqlstate::kDatatypeMismatch,
          absl::StrCat("binary data has type ", oid, " instead of expected ", OidOf(field.type),
                       " in record column ", record.fields.size() + 1));
    }
    ASSIGN_OR_RETURN(Datum value, ReadSized(field.type, in));
    ASSIGN_OR_RETURN(record.fields.emplace_back(),
                     ApplyModifier(field.type, std::move(value), /*cut=*/false));
  }
  return Datum(std::move(record));
}

// The flags of a range. Those of the upper bound are one bit higher than those of the lower.
constexpr int kRangeIsEmpty = 1, kBoundIsInclusive = 2, kBoundIsInfinite = 8;

void AppendRange(TypeId type, const Datum& range, std::string* out) {
  const std::optional<RangeBounds> bounds = BoundsOfRange(range);
  if (!bounds) return out->push_back(kRangeIsEmpty);
  const auto flags = [](const RangeBound& bound) {
    return bound.value.is_null() ? kBoundIsInfinite : bound.inclusive ? kBoundIsInclusive : 0;
  };
  out->push_back(static_cast<char>(flags(bounds->lower) | flags(bounds->upper) << 1));
  for (const RangeBound* const bound : {&bounds->lower, &bounds->upper}) {
    if (!bound->value.is_null()) AppendSized(SubtypeOf(type), bound->value, out);
  }
}

absl::StatusOr<Datum> ReadRange(TypeId type, BinaryReader* in) {
  ASSIGN_OR_RETURN(const uint8_t flags, in->Read<uint8_t>());
  if ((flags & kRangeIsEmpty) != 0) return EmptyRange();
  RangeBounds bounds;
  for (RangeBound* const bound : {&bounds.lower, &bounds.upper}) {
    const int own = bound->is_upper ? flags >> 1 : flags;
    if ((own & kBoundIsInfinite) != 0) continue;
    bound->inclusive = (own & kBoundIsInclusive) != 0;
    ASSIGN_OR_RETURN(bound->value, ReadSized(SubtypeOf(type), in));
  }
  return MakeRange(type, std::move(bounds));
}

// --- network addresses and bit strings

constexpr char kIpv4Family = 2, kIpv6Family = 3;

void AppendInet(TypeId type, const Inet& inet, std::string* out) {
  out->append({inet.width == 32 ? kIpv4Family : kIpv6Family, static_cast<char>(inet.prefix),
               static_cast<char>(type == TypeId::kCidr), static_cast<char>(inet.width / 8)});
  out->append(inet.AddressBytes());
}

absl::StatusOr<Datum> ReadInet(TypeId type, BinaryReader* in) {
  ASSIGN_OR_RETURN(const absl::string_view header, in->ReadBytes(4));
  const int size = header[0] == kIpv4Family ? 4 : 16;
  ASSIGN_OR_RETURN(const absl::string_view bytes, in->ReadBytes(size));
  const Inet inet = Inet::OfBytes(bytes, static_cast<uint8_t>(header[1]));
  if ((header[0] != kIpv4Family && header[0] != kIpv6Family) || header[3] != size ||
      inet.prefix > inet.width ||
      (type == TypeId::kCidr && (inet.address & inet.host_mask()) != 0)) {
    return InvalidBinary(absl::StrCat("invalid external \"", ShortTypeName(type), "\" value"));
  }
  return inet.ToDatum();
}

void AppendBits(absl::string_view bits, std::string* out) {
  Append(static_cast<int32_t>(bits.size()), out);
  for (size_t i = 0; i < bits.size(); ++i) {
    if (i % 8 == 0) out->push_back(0);
    if (bits[i] == '1') out->back() = static_cast<char>(out->back() | 0x80 >> i % 8);
  }
}

absl::StatusOr<Datum> ReadBits(BinaryReader* in) {
  ASSIGN_OR_RETURN(const size_t count, in->Read<uint32_t>());
  RETURN_IF_ERROR(CheckValueBytes(count));
  ASSIGN_OR_RETURN(const absl::string_view bytes, in->ReadBytes((count + 7) / 8));
  std::string bits;
  for (size_t i = 0; i < count; ++i)
    bits.push_back((bytes[i / 8] & 0x80 >> i % 8) != 0 ? '1' : '0');
  return Datum(std::move(bits));
}

// --- other types

// jsonb and jsonpath are sent as this byte and their text.
constexpr char kJsonVersion = 1;

// A date has 32 bits on the wire. The smallest and largest values are the infinities.
int32_t NarrowDate(int64_t date) {
  if (date == kInfinitePast) return std::numeric_limits<int32_t>::min();
  if (date == kInfiniteFuture) return std::numeric_limits<int32_t>::max();
  return static_cast<int32_t>(date);
}

absl::StatusOr<Datum> ReadDate(BinaryReader* in) {
  ASSIGN_OR_RETURN(const int32_t date, in->Read<int32_t>());
  if (date == std::numeric_limits<int32_t>::min()) return Datum(kInfinitePast);
  if (date == std::numeric_limits<int32_t>::max()) return Datum(kInfiniteFuture);
  if (!IsDate(date)) return SqlError(sqlstate::kDatetimeOverflow, "date out of range");
  return Datum(int64_t{date});
}

absl::StatusOr<Datum> ReadTimestamp(BinaryReader* in) {
  ASSIGN_OR_RETURN(const int64_t timestamp, in->Read<int64_t>());
  if (!IsInfinite(timestamp) && !IsTimestamp(timestamp)) {
    return SqlError(sqlstate::kDatetimeOverflow, "timestamp out of range");
  }
  return Datum(timestamp);
}

absl::StatusOr<Datum> ReadTime(BinaryReader* in) {
  ASSIGN_OR_RETURN(const int64_t time, in->Read<int64_t>());
  if (time < 0 || time > kPerDay) return SqlError(sqlstate::kDatetimeOverflow, "time out of range");
  return Datum(time);
}

absl::StatusOr<Datum> ReadZonedTime(BinaryReader* in) {
  ASSIGN_OR_RETURN(const Datum time, ReadTime(in));
  ASSIGN_OR_RETURN(const int32_t west, in->Read<int32_t>());
  if (west < -ZonedTime::kOffsetMax || west > ZonedTime::kOffsetMax) {
    return SqlError(sqlstate::kZoneOverflow, "time zone displacement out of range");
  }
  return Datum(ZonedTime{time.integer(), -west}.Pack());
}

absl::StatusOr<Datum> ReadInterval(BinaryReader* in) {
  Interval interval;
  ASSIGN_OR_RETURN(interval.microseconds, in->Read<int64_t>());
  ASSIGN_OR_RETURN(interval.days, in->Read<int32_t>());
  ASSIGN_OR_RETURN(interval.months, in->Read<int32_t>());
  return Datum(interval);
}

// --- tsvector: each position has its weight in the two highest bits.

constexpr int kWeightShift = 14;

void AppendTsvector(const Datum& value, std::string* out) {
  const search::StoredLexemes lexemes = search::ReadTsvector(value);
  Append(static_cast<uint32_t>(lexemes.size()), out);
  for (const search::StoredLexeme& lexeme : lexemes) {
    out->append(lexeme.text.data(), lexeme.text.size()).push_back('\0');
    Append(static_cast<uint16_t>(lexeme.size()), out);
    for (size_t i = 0; i < lexeme.size(); ++i)
      Append(static_cast<uint16_t>(lexeme[i].weight << kWeightShift | lexeme[i].place), out);
  }
}

absl::StatusOr<Datum> ReadTsvector(BinaryReader* in) {
  ASSIGN_OR_RETURN(const uint32_t count, in->Read<uint32_t>());
  if (count > search::kContentBytesMax) return InvalidBinary("invalid size of tsvector");
  std::vector<search::Lexeme> lexemes;
  while (lexemes.size() < count) {
    ASSIGN_OR_RETURN(const absl::string_view text, in->ReadTerminated());
    ASSIGN_OR_RETURN(const uint16_t positions, in->Read<uint16_t>());
    if (text.empty() || positions > search::kPositionsMax) return InvalidBinary("invalid tsvector");
    lexemes.push_back({std::string(text)});
    for (int i = 0; i < positions; ++i) {
      ASSIGN_OR_RETURN(const uint16_t bits, in->Read<uint16_t>());
      if ((bits & search::kPlaceMax) == 0) return InvalidBinary("invalid position in tsvector");
      lexemes.back().positions.push_back({bits & search::kPlaceMax, bits >> kWeightShift});
    }
  }
  return search::MakeTsvector(std::move(lexemes));
}

template <typename Integer>
absl::StatusOr<Datum> ReadInteger(BinaryReader* in) {
  ASSIGN_OR_RETURN(const Integer value, in->Read<Integer>());
  return Datum(int64_t{value});
}

absl::StatusOr<Datum> ReadUnsigned(BinaryReader* in) {
  ASSIGN_OR_RETURN(const uint64_t value, in->Read<uint64_t>());
  return UnsignedDatum(value);
}

template <typename Float, typename Bits>
absl::StatusOr<Datum> ReadReal(BinaryReader* in) {
  ASSIGN_OR_RETURN(const Bits bits, in->Read<Bits>());
  return Datum(double{std::bit_cast<Float>(bits)});
}

absl::StatusOr<Datum> ReadString(const Type& type, BinaryReader* in) {
  if (type.id == TypeId::kJsonb || type.id == TypeId::kJsonpath) {
    ASSIGN_OR_RETURN(const int version, in->Read<uint8_t>());
    if (version != kJsonVersion) {
      return InvalidBinary(
          absl::StrCat("unsupported ", ShortTypeName(type.id), " version number ", version));
    }
  }
  const bool is_macaddr = type.id == TypeId::kMacaddr;
  ASSIGN_OR_RETURN(const absl::string_view bytes,
                   in->ReadBytes(is_macaddr ? kMacaddrBytes : in->left()));
  if (type.id == TypeId::kBytea || is_macaddr) return Datum(std::string(bytes));
  if (type.id == TypeId::kTsquery) return search::TsqueryFromBinary(bytes);
  // A "char" is any byte, even one that is not UTF-8. The zero byte is the empty value.
  if (type.id == TypeId::kChar && bytes.size() == 1)
    return Datum(std::string(bytes[0] == '\0' ? 0 : 1, bytes[0]));
  return FromText(type, bytes, {});
}

absl::StatusOr<Datum> Read(const Type& type, BinaryReader* in) {
  if (type.array) {
    ASSIGN_OR_RETURN(Array array, ReadArray(type, in));
    return Datum(std::move(array));
  }
  if (IsRange(type.id)) return ReadRange(type.id, in);
  if (IsRegistered(type.id)) return ReadInteger<uint32_t>(in);
  switch (type.id) {
    case TypeId::kBoolean: {
      ASSIGN_OR_RETURN(const uint8_t value, in->Read<uint8_t>());
      return Datum(value != 0);
    }
    case TypeId::kSmallint:
      return ReadInteger<int16_t>(in);
    case TypeId::kInteger:
      return ReadInteger<int32_t>(in);
    case TypeId::kBigint:
      return ReadInteger<int64_t>(in);
    case TypeId::kReal:
      return ReadReal<float, uint32_t>(in);
    case TypeId::kDouble:
      return ReadReal<double, uint64_t>(in);
    case TypeId::kNumeric: {
      ASSIGN_OR_RETURN(Decimal number, ReadNumeric(in));
      return Datum(std::move(number));
    }
    case TypeId::kDate:
      return ReadDate(in);
    case TypeId::kTime:
      return ReadTime(in);
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
      return ReadTimestamp(in);
    case TypeId::kInterval:
      return ReadInterval(in);
    case TypeId::kUuid: {
      Uuid uuid;
      ASSIGN_OR_RETURN(const absl::string_view bytes, in->ReadBytes(uuid.size()));
      std::copy(bytes.begin(), bytes.end(), uuid.begin());
      return Datum(uuid);
    }
    case TypeId::kPgLsn:
    case TypeId::kXid8:
      return ReadUnsigned(in);
    case TypeId::kTimetz:
      return ReadZonedTime(in);
    case TypeId::kInet:
    case TypeId::kCidr:
      return ReadInet(type.id, in);
    case TypeId::kBit:
    case TypeId::kVarbit:
      return ReadBits(in);
    case TypeId::kTsvector:
      return ReadTsvector(in);
    case TypeId::kHstore:
      return HstoreFromBinary(*in->ReadBytes(in->left()));
    case TypeId::kRecord:
      return ReadRecord(type, in);
    default:
      return ReadString(type, in);
  }
}

}  // namespace

void AppendBinary(const Type& type, const Datum& value, std::string* out) {
  if (type.array) return AppendArray(type, value.array(), out);
  if (IsRange(type.id)) return AppendRange(type.id, value, out);
  if (IsRegistered(type.id)) return Append(static_cast<uint32_t>(value.integer()), out);
  switch (type.id) {
    case TypeId::kBoolean:
      return out->push_back(value.boolean() ? 1 : 0);
    case TypeId::kSmallint:
      return Append(static_cast<int16_t>(value.integer()), out);
    case TypeId::kInteger:
      return Append(static_cast<int32_t>(value.integer()), out);
    case TypeId::kBigint:
    case TypeId::kTime:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
      return Append(value.integer(), out);
    case TypeId::kPgLsn:
    case TypeId::kXid8:
      return Append(UnsignedOf(value), out);
    case TypeId::kDate:
      return Append(NarrowDate(value.integer()), out);
    case TypeId::kReal:
      return Append(std::bit_cast<uint32_t>(static_cast<float>(value.real())), out);
    case TypeId::kDouble:
      return Append(std::bit_cast<uint64_t>(value.real()), out);
    case TypeId::kNumeric:
      return AppendNumeric(value.decimal(), out);
    case TypeId::kInterval:
      Append(value.interval().microseconds, out);
      Append(value.interval().days, out);
      return Append(value.interval().months, out);
    case TypeId::kUuid:
      out->append(value.uuid().begin(), value.uuid().end());
      return;
    case TypeId::kTimetz:
      Append(ZonedTime::Unpack(value.integer()).time, out);
      return Append(int32_t{-ZonedTime::Unpack(value.integer()).offset}, out);
    case TypeId::kJsonb:
    case TypeId::kJsonpath:
      out->push_back(kJsonVersion);
      return AppendText(type, value, {}, out);
    case TypeId::kEnum:
      return AppendText(type, value, {}, out);
    case TypeId::kInet:
    case TypeId::kCidr:
      return AppendInet(type.id, Inet::Of(value), out);
    case TypeId::kBit:
    case TypeId::kVarbit:
      return AppendBits(value.text(), out);
    case TypeId::kTsvector:
      return AppendTsvector(value, out);
    case TypeId::kHstore:
      return AppendHstoreBinary(Jsonb(value.text()), out);
    case TypeId::kRecord:
      return AppendRecord(value.record(), out);
    case TypeId::kVoid:
      return;
    default:
      out->append(value.text());
  }
}

std::string ToBinary(const Type& type, const Datum& value) {
  std::string bytes;
  AppendBinary(type, value, &bytes);
  return bytes;
}

absl::StatusOr<Datum> FromBinary(const Type& type, absl::string_view bytes) {
  BinaryReader reader(bytes);
  ASSIGN_OR_RETURN(Datum value, Read(type, &reader));
  if (reader.left() != 0) return InvalidBinary("incorrect binary data format");
  return value;
}

}  // namespace sql
