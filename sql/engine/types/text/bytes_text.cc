#include "sql/engine/types/text/bytes_text.h"

#include <cstdint>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

std::optional<int> HexDigit(char c) {
  if (!absl::ascii_isxdigit(static_cast<unsigned char>(c))) return std::nullopt;
  return absl::ascii_isdigit(static_cast<unsigned char>(c)) ? c - '0' : (c | 0x20) - 'a' + 10;
}

absl::StatusOr<std::string> ParseHex(absl::string_view digits) {
  std::string bytes;
  bytes.reserve(digits.size() / 2);
  while (!digits.empty()) {
    if (absl::ascii_isspace(static_cast<unsigned char>(digits[0]))) {
      digits.remove_prefix(1);
      continue;
    }
    int byte = 0;
    for (const char c : digits.substr(0, 2)) {
      const std::optional<int> digit = HexDigit(c);
      if (!digit) {
        return SqlError(sqlstate::kInvalidParameter,
                        absl::StrCat("invalid hexadecimal digit: \"", std::string(1, c), "\""));
      }
      byte = byte * 16 + *digit;
    }
    if (digits.size() < 2) {
      return SqlError(sqlstate::kInvalidParameter,
                      "invalid hexadecimal data: odd number of digits");
    }
    bytes.push_back(static_cast<char>(byte));
    digits.remove_prefix(2);
  }
  return bytes;
}

bool IsOctal(char c, char last) { return c >= '0' && c <= last; }

}  // namespace

void AppendBytea(absl::string_view bytes, bool escape, std::string* out) {
  if (!escape) {
    absl::StrAppend(out, "\\x", absl::BytesToHexString(bytes));
    return;
  }
  for (const char c : bytes) {
    if (c == '\\') {
      out->append("\\\\");
    } else if (absl::ascii_isprint(static_cast<unsigned char>(c))) {
      out->push_back(c);
    } else {
      absl::StrAppendFormat(out, "\\%03o", static_cast<uint8_t>(c));
    }
  }
}

absl::StatusOr<std::string> ParseBytea(absl::string_view text) {
  if (absl::StartsWith(text, "\\x")) return ParseHex(text.substr(2));
  std::string bytes;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\') {
      bytes.push_back(text[at]);
    } else if (text.substr(at + 1, 1) == "\\") {
      bytes.push_back('\\');
      ++at;
    } else if (at + 3 < text.size() && IsOctal(text[at + 1], '3') && IsOctal(text[at + 2], '7') &&
               IsOctal(text[at + 3], '7')) {
      bytes.push_back(static_cast<char>((text[at + 1] - '0') * 64 + (text[at + 2] - '0') * 8 +
                                        (text[at + 3] - '0')));
      at += 3;
    } else {
      return SqlError(sqlstate::kInvalidText, "invalid input syntax for type bytea");
    }
  }
  return bytes;
}

void AppendUuid(const Uuid& uuid, std::string* out) {
  const std::string digits = absl::BytesToHexString(
      absl::string_view(reinterpret_cast<const char*>(uuid.data()), uuid.size()));
  const absl::string_view all = digits;
  absl::StrAppend(out, all.substr(0, 8), "-", all.substr(8, 4), "-", all.substr(12, 4), "-");
  absl::StrAppend(out, all.substr(16, 4), "-", all.substr(20));
}

absl::StatusOr<Uuid> ParseUuid(absl::string_view text) {
  const auto invalid = [text] {
    return SqlError(sqlstate::kInvalidText,
                    absl::StrCat("invalid input syntax for type uuid: \"", text, "\""));
  };
  absl::string_view rest = text;
  const bool in_braces = absl::ConsumePrefix(&rest, "{");
  if (in_braces && !absl::ConsumeSuffix(&rest, "}")) return invalid();
  Uuid uuid;
  for (size_t i = 0; i < uuid.size(); ++i) {
    // A hyphen may follow each group of four digits.
    if (i > 0 && i % 2 == 0) absl::ConsumePrefix(&rest, "-");
    if (rest.size() < 2) return invalid();
    const std::optional<int> high = HexDigit(rest[0]), low = HexDigit(rest[1]);
    if (!high || !low) return invalid();
    uuid[i] = static_cast<uint8_t>(*high * 16 + *low);
    rest.remove_prefix(2);
  }
  return rest.empty() ? absl::StatusOr<Uuid>(uuid) : invalid();
}

absl::StatusOr<std::string> ParseBits(absl::string_view text) {
  const char base = text.empty() ? '\0' : absl::ascii_tolower(text[0]);
  if (base == 'b' || base == 'x') text.remove_prefix(1);
  const int width = base == 'x' ? 4 : 1;
  RETURN_IF_ERROR(CheckValueBytes(width * text.size()));
  std::string bits;
  for (; !text.empty(); text.remove_prefix(1)) {
    const size_t digit = absl::string_view("0123456789abcdef").find(absl::ascii_tolower(text[0]));
    if (digit >> width != 0) {
      return SqlError(sqlstate::kInvalidText,
                      absl::StrCat("\"", text.substr(0, OffsetOf(text, 1)), "\" is not a valid ",
                                   base == 'x' ? "hexadecimal" : "binary", " digit"));
    }
    for (int i = width - 1; i >= 0; --i) bits.push_back((digit >> i & 1) != 0 ? '1' : '0');
  }
  return bits;
}

}  // namespace sql
