#include "sql/types/format.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/check.h"
#include "runtime/status_macros.h"
#include "sql/types/array_text.h"
#include "sql/types/bytes_text.h"
#include "sql/types/datetime_text.h"
#include "sql/types/decimal.h"
#include "sql/types/error.h"
#include "sql/types/interval.h"
#include "sql/types/number_text.h"
#include "sql/types/utf8.h"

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

}  // namespace

void AppendText(const Type& type, const Datum& value, const FormatOptions& options,
                std::string* out) {
  if (type.array) return AppendArray(type, value.array(), options, out);
  switch (type.id) {
    case TypeId::kBoolean:
      out->push_back(value.boolean() ? 't' : 'f');
      break;
    case TypeId::kSmallint:
    case TypeId::kInteger:
    case TypeId::kBigint:
      absl::StrAppend(out, value.integer());
      break;
    case TypeId::kReal:
    case TypeId::kDouble:
      AppendReal(type, value.real(), options.extra_float_digits, out);
      break;
    case TypeId::kNumeric:
      out->append(value.decimal().ToText());
      break;
    case TypeId::kUnknown:
    case TypeId::kText:
    case TypeId::kVarchar:
    case TypeId::kBpchar:
    case TypeId::kName:
    case TypeId::kJsonb:
      out->append(value.text());
      break;
    case TypeId::kChar:
      out->append(CharText(value.text()));
      break;
    case TypeId::kBytea:
      AppendBytea(value.text(), options.bytea_escape, out);
      break;
    case TypeId::kDate:
      AppendDate(value.integer(), out);
      break;
    case TypeId::kTime:
      AppendTime(value.integer(), out);
      break;
    case TypeId::kTimestamp:
      AppendTimestamp(value.integer(), out);
      break;
    case TypeId::kTimestamptz:
      AppendTimestamptz(value.integer(), options, out);
      break;
    case TypeId::kInterval:
      out->append(IntervalText(value.interval()));
      break;
    case TypeId::kUuid:
      AppendUuid(value.uuid(), out);
      break;
    case TypeId::kOid:
    case TypeId::kRegclass:
    case TypeId::kRegtype:
    case TypeId::kRegproc:
    case TypeId::kRegprocedure:
    case TypeId::kRegnamespace:
      AppendRegistered(type, value.integer(), options, out);
      break;
    default:
      break;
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
      return StringFromText(type, text);
    case TypeId::kBytea:
      return Wrap(ParseBytea(text));
    case TypeId::kDate:
    case TypeId::kTime:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
      return Wrap(ParseMoment(type, text, options));
    case TypeId::kInterval:
      return Wrap(ParseInterval(type, text));
    case TypeId::kUuid:
      return Wrap(ParseUuid(text));
    case TypeId::kOid:
    case TypeId::kRegclass:
    case TypeId::kRegtype:
    case TypeId::kRegproc:
    case TypeId::kRegprocedure:
    case TypeId::kRegnamespace:
      return RegisteredFromText(type, text, options);
    case TypeId::kJsonb:
    default:
      break;
  }
  return NotSupported(absl::StrCat("input of a value of type ", TypeName(type)));
}

}  // namespace sql
