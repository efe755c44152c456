#include "sql/types/format.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "runtime/check.h"
#include "runtime/status_macros.h"
#include "sql/types/containers/array_text.h"
#include "sql/types/containers/hstore.h"
#include "sql/types/containers/tuple_text.h"
#include "sql/types/enum_value.h"
#include "sql/types/error.h"
#include "sql/types/json/json_text.h"
#include "sql/types/json/jsonpath.h"
#include "sql/types/network.h"
#include "sql/types/numbers/decimal.h"
#include "sql/types/numbers/number_text.h"
#include "sql/types/numbers/unsigned_value.h"
#include "sql/types/search/tsquery.h"
#include "sql/types/search/tsvector.h"
#include "sql/types/text/bytes_text.h"
#include "sql/types/text/utf8.h"
#include "sql/types/time/datetime_text.h"
#include "sql/types/time/interval.h"
#include "sql/types/time/interval_style.h"
#include "sql/types/time/time_zone.h"
#include "sql/types/time/zoned_time.h"

namespace sql {
namespace {

constexpr size_t kNameBytes = 63;

// Converts a StatusOr<T> to a StatusOr<Datum>.
template <typename T>
absl::StatusOr<Datum> Wrap(absl::StatusOr<T> value) {
  if (!value.ok()) return std::move(value).status();
  return Datum(*std::move(value));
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
  return Wrap(ParseInteger(type, text));
}

void AppendRegistered(const Type& type, int64_t oid, const FormatOptions& options,
                      std::string* out) {
  if (type.id == TypeId::kOid || options.names == nullptr) {
    absl::StrAppend(out, oid);
  } else {
    out->append(oid == 0 ? "-" : options.names->NameOf(type.id, static_cast<uint32_t>(oid)));
  }
}

// A "char" is one byte. Beyond ASCII its text is an octal escape, which keeps the text valid UTF-8.
std::string ParseChar(absl::string_view text) {
  if (text.size() != 4 || text[0] != '\\' || text.find_first_not_of("01234567", 1) != text.npos) {
    return std::string(text.substr(0, 1));
  }
  const auto byte = static_cast<char>((text[1] - '0') * 64 + (text[2] - '0') * 8 + (text[3] - '0'));
  return byte == '\0' ? std::string() : std::string(1, byte);
}

std::string CharText(const std::string& value) {
  const auto byte = static_cast<uint8_t>(value[0]);
  return byte < 0x80 ? value : absl::StrFormat("\\%03o", byte);
}

absl::StatusOr<Datum> StringFromText(const Type& type, absl::string_view text) {
  RETURN_IF_ERROR(CheckText(text));
  if (type.id == TypeId::kChar) return Datum(ParseChar(text));
  if (type.id == TypeId::kName && text.size() > kNameBytes) {
    // Truncate at a character boundary.
    size_t end = kNameBytes;
    while (end > 0 && (text[end] & 0xC0) == 0x80) --end;
    return Datum(std::string(text.substr(0, end)));
  }
  return Datum(std::string(text));
}

absl::StatusOr<Datum> JsonFromText(TypeId type, absl::string_view text) {
  if (type == TypeId::kJsonpath) {
    ASSIGN_OR_RETURN(const JsonPath path, ParseJsonPath(text));
    // The normalized text has more parentheses, and must still be within the parser's limit.
    std::string normalized = JsonPathText(path);
    RETURN_IF_ERROR(ParseJsonPath(normalized).status());
    return Datum(std::move(normalized));
  }
  RETURN_IF_ERROR(CheckText(text));
  if (type == TypeId::kJsonb) return Wrap(ParseJsonb(text));
  RETURN_IF_ERROR(CheckJson(text));
  return Datum(std::string(text));
}

// In the SQL standard's style, a leading minus applies to all fields if no other field has a sign.
absl::StatusOr<Interval> IntervalFromText(const Type& type, absl::string_view text,
                                          IntervalStyle style) {
  absl::string_view rest = absl::StripLeadingAsciiWhitespace(text);
  if (style == IntervalStyle::kSqlStandard && absl::ConsumePrefix(&rest, "-") &&
      !absl::StrContains(rest, " -") && !absl::StrContains(rest, '+')) {
    if (const absl::StatusOr<Interval> size = ParseInterval(type, rest); size.ok())
      return Negate(*size);
  }
  return ParseInterval(type, text);
}

absl::StatusOr<Datum> UnsignedFromText(TypeId type, absl::string_view text) {
  ASSIGN_OR_RETURN(const uint64_t number,
                   type == TypeId::kPgLsn ? ParseLsn(text) : ParseXid8(text));
  return UnsignedDatum(number);
}

void AppendZonedTime(ZonedTime zoned, std::string* out) {
  AppendTime(zoned.time, out);
  out->append(OffsetText(zoned.offset));
}

}  // namespace

void AppendText(const Type& type, const Datum& value, const FormatOptions& options,
                std::string* out) {
  if (type.array) return AppendArray(type, value.array(), options, out);
  if (IsRegistered(type.id)) return AppendRegistered(type, value.integer(), options, out);
  if (IsRange(type.id)) return AppendRangeText(type.id, value, options, out);
  switch (type.id) {
    case TypeId::kBoolean:
      return out->push_back(value.boolean() ? 't' : 'f');
    case TypeId::kSmallint:
    case TypeId::kInteger:
    case TypeId::kBigint:
      return absl::StrAppend(out, value.integer());
    case TypeId::kReal:
    case TypeId::kDouble:
      return AppendReal(type, value.real(), options.extra_float_digits, out);
    case TypeId::kNumeric:
      return absl::StrAppend(out, value.decimal().ToText());
    case TypeId::kChar:
      return absl::StrAppend(out, CharText(value.text()));
    case TypeId::kBytea:
      return AppendBytea(value.text(), options.bytea_escape, out);
    case TypeId::kDate:
      return AppendDate(value.integer(), out);
    case TypeId::kTime:
      return AppendTime(value.integer(), out);
    case TypeId::kTimetz:
      return AppendZonedTime(ZonedTime::Unpack(value.integer()), out);
    case TypeId::kTimestamp:
      return AppendTimestamp(value.integer(), out);
    case TypeId::kTimestamptz:
      return AppendTimestamptz(value.integer(), options, out);
    case TypeId::kInterval:
      return absl::StrAppend(out, StyledIntervalText(value.interval(), options.interval_style));
    case TypeId::kUuid:
      return AppendUuid(value.uuid(), out);
    case TypeId::kJsonb:
      return absl::StrAppend(out, JsonbText(Jsonb(value.text())));
    case TypeId::kHstore:
      return AppendHstoreText(Jsonb(value.text()), out);
    case TypeId::kEnum:
      return absl::StrAppend(out, EnumNameOf(value));
    case TypeId::kInet:
    case TypeId::kCidr:
      return absl::StrAppend(out, InetText(type.id, Inet::Of(value)));
    case TypeId::kMacaddr:
      return absl::StrAppend(out, MacaddrText(value.text()));
    case TypeId::kPgLsn:
      return absl::StrAppend(out, LsnText(UnsignedOf(value)));
    case TypeId::kXid8:
      return absl::StrAppend(out, UnsignedOf(value));
    case TypeId::kTsvector:
      return search::AppendTsvectorText(value, out);
    case TypeId::kTsquery:
      return search::AppendTsqueryText(value, out);
    case TypeId::kRecord:
      return AppendRecordText(value.record(), options, out);
    case TypeId::kVoid:
      return;
    default:
      out->append(value.text());
  }
}

std::string ToText(const Type& type, const Datum& value, const FormatOptions& options) {
  std::string text;
  AppendText(type, value, options, &text);
  return text;
}

absl::StatusOr<Datum> FromText(const Type& type, absl::string_view text,
                               const FormatOptions& options) {
  if (type.array) return Wrap(ParseArray(type, text, options));
  if (IsRegistered(type.id)) return RegisteredFromText(type, text, options);
  if (IsRange(type.id)) return ParseRange(type.id, text, options);
  switch (type.id) {
    case TypeId::kBoolean:
      return Wrap(ParseBoolean(text));
    case TypeId::kSmallint:
    case TypeId::kInteger:
    case TypeId::kBigint:
      return Wrap(ParseInteger(type, text));
    case TypeId::kReal:
    case TypeId::kDouble:
      return Wrap(ParseReal(type, text));
    case TypeId::kNumeric:
      return Wrap(Decimal::FromText(text));
    case TypeId::kUnknown:
    case TypeId::kText:
    case TypeId::kVarchar:
    case TypeId::kBpchar:
    case TypeId::kName:
    case TypeId::kChar:
    case TypeId::kCitext:
    case TypeId::kRefcursor:
      return StringFromText(type, text);
    case TypeId::kHstore:
      return ParseHstore(text);
    case TypeId::kBytea:
      return Wrap(ParseBytea(text));
    case TypeId::kDate:
    case TypeId::kTime:
    case TypeId::kTimetz:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
      return Wrap(ParseMoment(type, text, options));
    case TypeId::kInterval:
      return Wrap(IntervalFromText(type, text, options.interval_style));
    case TypeId::kUuid:
      return Wrap(ParseUuid(text));
    case TypeId::kJson:
    case TypeId::kJsonb:
    case TypeId::kJsonpath:
      return JsonFromText(type.id, text);
    case TypeId::kEnum:
      return EnumOfName(type, text);
    case TypeId::kInet:
    case TypeId::kCidr:
      return ParseInet(type.id, text);
    case TypeId::kMacaddr:
      return Wrap(ParseMacaddr(text));
    case TypeId::kBit:
    case TypeId::kVarbit:
      return Wrap(ParseBits(text));
    case TypeId::kPgLsn:
    case TypeId::kXid8:
      return UnsignedFromText(type.id, text);
    case TypeId::kTsvector:
      return search::ParseTsvector(text);
    case TypeId::kTsquery:
      return search::ParseTsquery(text);
    case TypeId::kRecord:
      return ParseRecord(type, text, options);
    case TypeId::kVoid:
      return Datum("");
    default:
      break;
  }
  return NotSupported(absl::StrCat("input of a value of type ", TypeName(type)));
}

}  // namespace sql
