// The records of boolean, the numbers, the OID types, pg_lsn and xid8 (type_record.h).
#include <algorithm>
#include <bit>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/numbers/number_text.h"
#include "sql/engine/types/numbers/unsigned_value.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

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
    for (const uint16_t field : {uint16_t{0}, uint16_t{0}, sign, scale})
      AppendBigEndian(field, out);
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
  AppendBigEndian(static_cast<int16_t>(digits.size() / kGroup), out);
  AppendBigEndian(static_cast<int16_t>(digits.empty() ? 0 : weight), out);
  AppendBigEndian(number.sign() < 0 ? kNegative : kPositive, out);
  AppendBigEndian(static_cast<uint16_t>(scale), out);
  for (size_t at = 0; at < digits.size(); at += kGroup) {
    int group = 0;
    for (size_t i = at; i < at + kGroup; ++i) group = group * 10 + (digits[i] - '0');
    AppendBigEndian(static_cast<int16_t>(group), out);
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

// --- other numbers

absl::StatusOr<Datum> ReadUnsigned(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const uint64_t value, in->Read<uint64_t>());
  return UnsignedDatum(value);
}

template <typename Float, typename Bits>
absl::StatusOr<Datum> ReadReal(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const Bits bits, in->Read<Bits>());
  return Datum(double{std::bit_cast<Float>(bits)});
}

template <typename Float, typename Bits>
void SendReal(const Type& /*type*/, const Datum& value, std::string* out) {
  AppendBigEndian(std::bit_cast<Bits>(static_cast<Float>(value.real())), out);
}

absl::StatusOr<Datum> ReadBoolean(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const uint8_t value, in->Read<uint8_t>());
  return Datum(value != 0);
}

template <auto kParse>
absl::StatusOr<Datum> UnsignedFromText(absl::string_view text) {
  ASSIGN_OR_RETURN(const uint64_t number, kParse(text));
  return UnsignedDatum(number);
}

absl::StatusOr<Datum> RegisteredFromText(const Type& type, absl::string_view text,
                                         const FormatOptions& options) {
  if (type.id != TypeId::kOid && options.names != nullptr) {
    if (text == "-") return Datum(int64_t{0});
    const absl::StatusOr<int64_t> number = ParseInteger(type, text);
    if (number.ok()) return Datum(*number);
    ASSIGN_OR_RETURN(const uint32_t oid, options.names->OidOf(type.id, text));
    return Datum(int64_t{oid});
  }
  return DatumOrError(ParseInteger(type, text));
}

void AppendRegistered(const Type& type, const Datum& value, const FormatOptions& options,
                      std::string* out) {
  const int64_t oid = value.integer();
  if (type.id == TypeId::kOid || options.names == nullptr) {
    absl::StrAppend(out, oid);
  } else {
    out->append(options.names->NameOf(type.id, static_cast<uint32_t>(oid)));
  }
}

constexpr TextFormat kIntegerText = {
    [](auto& type, auto text, auto&) { return DatumOrError(ParseInteger(type, text)); },
    [](auto&, auto& value, auto&, auto* out) { absl::StrAppend(out, value.integer()); }};
constexpr TextFormat kRealText = {
    [](auto& type, auto text, auto&) { return DatumOrError(ParseReal(type, text)); },
    [](auto& type, auto& value, auto& options, auto* out) {
      AppendReal(type, value.real(), options.extra_float_digits, out);
    }};
constexpr ValueOrder kRealOrder = {
    [](auto&, auto& a, auto& b) { return CompareReals(a.real(), b.real()); },
    [](auto&, auto& value) { return HashOfReal(value.real()); }, KeyForm::kDouble};
constexpr BinaryFormat kSentAsUnsigned = {
    ReadUnsigned, [](auto&, auto& value, auto* out) { AppendBigEndian(UnsignedOf(value), out); }};

constexpr TypeRecord OidTypeRecord(TypeId id, absl::string_view name, uint32_t oid,
                                   uint32_t array_oid, uint32_t input_oid) {
  return {.id = id,
          .listing = {name, oid, array_oid, input_oid, 4, 'i', TypeCategory::kNumber,
                      /*preferred=*/id == TypeId::kOid},
          .held_as = Datum::Kind::kInteger,
          .text = {RegisteredFromText, AppendRegistered},
          .binary = kSentAsInteger<uint32_t>,
          .order = kIntegerOrder};
}

constexpr TypeRecord kNumberTypeRecords[] = {
    {.id = TypeId::kBoolean,
     .listing = {"bool", 16, 1000, 1242, 1, 'c', TypeCategory::kBoolean, /*preferred=*/true},
     .display_name = "boolean",
     .held_as = Datum::Kind::kBoolean,
     .text = {ParseWith<ParseBoolean>,
              [](auto&, auto& value, auto&, auto* out) {
                out->push_back(value.boolean() ? 't' : 'f');
              }},
     .binary = {ReadBoolean,
                [](auto&, auto& value, auto* out) { out->push_back(value.boolean() ? 1 : 0); }},
     .order = {[](auto&, auto& a, auto& b) { return ComparePlain(a.boolean(), b.boolean()); },
               [](auto&, auto& value) { return HashOfBoolean(value.boolean()); }, KeyForm::kBool}},
    {.id = TypeId::kSmallint,
     .listing = {"int2", 21, 1005, 38, 2, 's', TypeCategory::kNumber},
     .display_name = "smallint",
     .held_as = Datum::Kind::kInteger,
     .text = kIntegerText,
     .binary = kSentAsInteger<int16_t>,
     .order = kIntegerOrder},
    {.id = TypeId::kInteger,
     .listing = {"int4", 23, 1007, 42, 4, 'i', TypeCategory::kNumber},
     .display_name = "integer",
     .held_as = Datum::Kind::kInteger,
     .text = kIntegerText,
     .binary = kSentAsInteger<int32_t>,
     .order = kIntegerOrder},
    {.id = TypeId::kBigint,
     .listing = {"int8", 20, 1016, 460, 8, 'd', TypeCategory::kNumber},
     .display_name = "bigint",
     .held_as = Datum::Kind::kInteger,
     .text = kIntegerText,
     .binary = kSentAsInteger<int64_t>,
     .order = kIntegerOrder},
    {.id = TypeId::kReal,
     .listing = {"float4", 700, 1021, 200, 4, 'i', TypeCategory::kNumber},
     .display_name = "real",
     .held_as = Datum::Kind::kReal,
     .text = kRealText,
     .binary = {ReadReal<float, uint32_t>, SendReal<float, uint32_t>},
     .order = kRealOrder},
    {.id = TypeId::kDouble,
     .listing = {"float8", 701, 1022, 214, 8, 'd', TypeCategory::kNumber, /*preferred=*/true},
     .display_name = "double precision",
     .held_as = Datum::Kind::kReal,
     .text = kRealText,
     .binary = {ReadReal<double, uint64_t>, SendReal<double, uint64_t>},
     .order = kRealOrder},
    {.id = TypeId::kNumeric,
     .listing = {"numeric", 1700, 1231, 1701, -1, 'i', TypeCategory::kNumber},
     .held_as = Datum::Kind::kDecimal,
     .text = {ParseWith<Decimal::FromText>,
              [](auto&, auto& value, auto&, auto* out) { out->append(value.decimal().ToText()); }},
     .binary = {[](auto&, auto* in) { return DatumOrError(ReadNumeric(in)); },
                [](auto&, auto& value, auto* out) { AppendNumeric(value.decimal(), out); }},
     .order = {[](auto&, auto& a, auto& b) { return Decimal::Compare(a.decimal(), b.decimal()); },
               [](auto&, auto& value) { return MixBits(value.decimal().Hash()); },
               KeyForm::kNumeric},
     .modifiers = &kNumericModifiers},
    {.id = TypeId::kPgLsn,
     .listing = {"pg_lsn", 3220, 3221, 3229, 8, 'd'},
     .held_as = Datum::Kind::kInteger,
     .text = {ParseWith<UnsignedFromText<ParseLsn>>,
              [](auto&, auto& value, auto&, auto* out) {
                out->append(LsnText(UnsignedOf(value)));
              }},
     .binary = kSentAsUnsigned,
     .order = kIntegerOrder},
    {.id = TypeId::kXid8,
     .listing = {"xid8", 5069, 271, 5070, 8, 'd'},
     .held_as = Datum::Kind::kInteger,
     .text = {ParseWith<UnsignedFromText<ParseXid8>>,
              [](auto&, auto& value, auto&,
                 auto* out) { absl::StrAppend(out, UnsignedOf(value)); }},
     .binary = kSentAsUnsigned,
     .order = kIntegerOrder},
    OidTypeRecord(TypeId::kOid, "oid", 26, 1028, 1798),
    OidTypeRecord(TypeId::kRegclass, "regclass", 2205, 2210, 2218),
    OidTypeRecord(TypeId::kRegtype, "regtype", 2206, 2211, 2220),
    OidTypeRecord(TypeId::kRegproc, "regproc", 24, 1008, 44),
    OidTypeRecord(TypeId::kRegnamespace, "regnamespace", 4089, 4090, 4084),
    OidTypeRecord(TypeId::kRegprocedure, "regprocedure", 2202, 2207, 2212),
    OidTypeRecord(TypeId::kRegrole, "regrole", 4096, 4097, 4098),
    OidTypeRecord(TypeId::kRegconfig, "regconfig", 3734, 3735, 3736),
    OidTypeRecord(TypeId::kRegdictionary, "regdictionary", 3769, 3770, 3771),
    OidTypeRecord(TypeId::kRegoperator, "regoperator", 2204, 2209, 2216),
    OidTypeRecord(TypeId::kRegoper, "regoper", 2203, 2208, 2214),
    OidTypeRecord(TypeId::kRegcollation, "regcollation", 4191, 4192, 4193),
};

}  // namespace

absl::Span<const TypeRecord> NumberTypes() { return kNumberTypeRecords; }

}  // namespace sql
