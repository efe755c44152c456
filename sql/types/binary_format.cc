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
#include "sql/types/calendar.h"
#include "sql/types/decimal.h"
#include "sql/types/error.h"
#include "sql/types/format.h"
#include "sql/types/utf8.h"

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

// --- arrays

void AppendArray(const Type& type, const Array& array, std::string* out) {
  const Type element{type.id};
  const auto is_null = [](const Datum& value) { return value.is_null(); };
  const bool has_nulls = std::any_of(array.elements.begin(), array.elements.end(), is_null);
  Append(int32_t{array.elements.empty() ? 0 : 1}, out);  // The number of dimensions.
  Append(int32_t{has_nulls}, out);
  Append(OidOf(element), out);
  if (array.elements.empty()) return;
  Append(static_cast<int32_t>(array.elements.size()), out);
  Append(int32_t{IsVector(type) ? 0 : 1}, out);  // The index of the first element.
  for (const Datum& value : array.elements) {
    if (value.is_null()) {
      Append(int32_t{-1}, out);
      continue;
    }
    const std::string bytes = ToBinary(element, value);
    Append(static_cast<int32_t>(bytes.size()), out);
    out->append(bytes);
  }
}

absl::StatusOr<Array> ReadArray(const Type& type, BinaryReader* in) {
  const Type element{type.id};
  ASSIGN_OR_RETURN(const int32_t dimensions, in->Read<int32_t>());
  ASSIGN_OR_RETURN(const int32_t has_nulls, in->Read<int32_t>());
  ASSIGN_OR_RETURN(const uint32_t oid, in->Read<uint32_t>());
  if (has_nulls != 0 && has_nulls != 1) return InvalidBinary("invalid array flags");
  if (oid != OidOf(element)) {
    return SqlError(
        sqlstate::kDatatypeMismatch,
        absl::StrCat("binary data has array element type ", oid, " instead of expected ",
                     OidOf(element), " (", TypeName(element), ")"));
  }
  if (dimensions == 0) return Array{};
  if (dimensions != 1) return NotSupported("an array of more than one dimension");
  ASSIGN_OR_RETURN(const int32_t count, in->Read<int32_t>());
  ASSIGN_OR_RETURN(const int32_t begin, in->Read<int32_t>());
  if (begin != (IsVector(type) ? 0 : 1)) return NotSupported("an array that does not begin at 1");
  Array array;
  for (int32_t i = 0; i < count; ++i) {
    ASSIGN_OR_RETURN(const int32_t length, in->Read<int32_t>());
    if (length < 0) {
      array.elements.emplace_back();
      continue;
    }
    ASSIGN_OR_RETURN(const absl::string_view bytes, in->ReadBytes(static_cast<size_t>(length)));
    ASSIGN_OR_RETURN(Datum value, FromBinary(element, bytes));
    array.elements.push_back(std::move(value));
  }
  return array;
}

// --- other types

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

absl::StatusOr<Datum> ReadInterval(BinaryReader* in) {
  Interval interval;
  ASSIGN_OR_RETURN(interval.microseconds, in->Read<int64_t>());
  ASSIGN_OR_RETURN(interval.days, in->Read<int32_t>());
  ASSIGN_OR_RETURN(interval.months, in->Read<int32_t>());
  return Datum(interval);
}

template <typename Integer>
absl::StatusOr<Datum> ReadInteger(BinaryReader* in) {
  ASSIGN_OR_RETURN(const Integer value, in->Read<Integer>());
  return Datum(int64_t{value});
}

template <typename Float, typename Bits>
absl::StatusOr<Datum> ReadReal(BinaryReader* in) {
  ASSIGN_OR_RETURN(const Bits bits, in->Read<Bits>());
  return Datum(double{std::bit_cast<Float>(bits)});
}

absl::StatusOr<Datum> ReadString(const Type& type, BinaryReader* in) {
  ASSIGN_OR_RETURN(const absl::string_view bytes, in->ReadBytes(in->left()));
  if (type.id == TypeId::kBytea) return Datum(std::string(bytes));
  return FromText(type, bytes, {});
}

absl::StatusOr<Datum> Read(const Type& type, BinaryReader* in) {
  if (type.array) {
    ASSIGN_OR_RETURN(Array array, ReadArray(type, in));
    return Datum(std::move(array));
  }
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
    case TypeId::kOid:
    case TypeId::kRegclass:
    case TypeId::kRegtype:
    case TypeId::kRegproc:
    case TypeId::kRegprocedure:
    case TypeId::kRegnamespace:
      return ReadInteger<uint32_t>(in);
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
    default:
      return ReadString(type, in);
  }
}

}  // namespace

void AppendBinary(const Type& type, const Datum& value, std::string* out) {
  if (type.array) return AppendArray(type, value.array(), out);
  switch (type.id) {
    case TypeId::kBoolean:
      return out->push_back(value.boolean() ? 1 : 0);
    case TypeId::kSmallint:
      return Append(static_cast<int16_t>(value.integer()), out);
    case TypeId::kInteger:
      return Append(static_cast<int32_t>(value.integer()), out);
    case TypeId::kOid:
    case TypeId::kRegclass:
    case TypeId::kRegtype:
    case TypeId::kRegproc:
    case TypeId::kRegprocedure:
    case TypeId::kRegnamespace:
      return Append(static_cast<uint32_t>(value.integer()), out);
    case TypeId::kBigint:
    case TypeId::kTime:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
      return Append(value.integer(), out);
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
    case TypeId::kRecord:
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
