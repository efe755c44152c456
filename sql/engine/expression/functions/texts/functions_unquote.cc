// The functions that read SQL's notations in a string: qualified names and Unicode escapes.
#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

// Removes an identifier from the start of `rest`. Returns an empty string if there is none.
std::string TakeLeadingIdentifier(absl::string_view* rest) {
  std::string name;
  if (absl::ConsumePrefix(rest, "\"")) {
    for (size_t quote = rest->find('"'); quote != rest->npos; quote = rest->find('"')) {
      absl::StrAppend(&name, rest->substr(0, quote));
      rest->remove_prefix(quote + 1);
      if (!absl::ConsumePrefix(rest, "\"")) return name;
      name += '"';
    }
    return "";
  }
  for (; !rest->empty(); rest->remove_prefix(1)) {
    const auto c = static_cast<unsigned char>(rest->front());
    const bool may_start = absl::ascii_isalpha(c) || c == '_' || !absl::ascii_isascii(c);
    if (!may_start && (name.empty() || (!absl::ascii_isdigit(c) && c != '$'))) break;
    name += absl::ascii_tolower(c);
  }
  return name;
}

// Implements parse_ident(). If its second argument is false, other text may follow the name.
absl::StatusOr<Array> PartsOfQualifiedName(absl::string_view text, Arguments arguments) {
  const bool strict = arguments.size() == 1 || arguments[1].boolean();
  ArrayBuilder parts;
  absl::string_view rest = text;
  while (true) {
    rest = absl::StripLeadingAsciiWhitespace(rest);
    std::string part = TakeLeadingIdentifier(&rest);
    if (part.empty()) break;
    RETURN_IF_ERROR(parts.Add(Datum(std::move(part))));
    rest = absl::StripLeadingAsciiWhitespace(rest);
    if (absl::ConsumePrefix(&rest, ".")) continue;
    if (strict && !rest.empty()) break;
    return parts.Finish();
  }
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("string is not a valid identifier: \"", text, "\""));
}

// `rest` starts after the backslash.
absl::StatusOr<uint32_t> TakeEscapedCodePoint(absl::string_view* rest) {
  const size_t digits = absl::ConsumePrefix(rest, "+") ? 6 : absl::ConsumePrefix(rest, "U") ? 8 : 4;
  if (digits == 4) absl::ConsumePrefix(rest, "u");
  uint32_t code = 0;
  if (rest->size() < digits ||
      std::from_chars(rest->data(), rest->data() + digits, code, 16).ptr != rest->data() + digits) {
    return SqlError({.sqlstate = sqlstate::kSyntaxError,
                     .message = "invalid Unicode escape",
                     .hint = R"(Write \XXXX, \+XXXXXX, \uXXXX or \UXXXXXXXX.)"});
  }
  rest->remove_prefix(digits);
  if (code != 0 && code <= 0x10FFFF) return code;
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrFormat("invalid Unicode code point: %04X", code));
}

// Implements unistr().
absl::StatusOr<std::string> WithoutUnicodeEscapes(absl::string_view rest) {
  constexpr uint32_t kHigh = 0xD800, kLow = 0xDC00, kEnd = 0xE000;  // The surrogates of UTF-16.
  std::string text;
  while (true) {
    const size_t plain = std::min(rest.find('\\'), rest.size());
    absl::StrAppend(&text, rest.substr(0, plain));
    if (plain == rest.size()) return text;
    rest.remove_prefix(plain + 1);
    if (absl::ConsumePrefix(&rest, "\\")) {
      text += '\\';
      continue;
    }
    ASSIGN_OR_RETURN(uint32_t code, TakeEscapedCodePoint(&rest));
    if (code >= kHigh && code < kLow && absl::ConsumePrefix(&rest, "\\")) {
      ASSIGN_OR_RETURN(const uint32_t low, TakeEscapedCodePoint(&rest));
      if (low >= kLow && low < kEnd) code = 0x10000 + ((code - kHigh) << 10) + (low - kLow);
    }
    if (code >= kHigh && code < kEnd)
      return SqlError(sqlstate::kSyntaxError, "invalid Unicode surrogate pair");
    AppendCharacter(&text, code);
  }
}

constexpr FunctionEntry kUnquoteFunctions[] = {
    {"parse_ident(str text, strict bool = true) text[]", Wrap<PartsOfQualifiedName>},
    {"unistr(text) text", Wrap<WithoutUnicodeEscapes>},
};

}  // namespace

FunctionEntries UnquoteFunctions() { return kUnquoteFunctions; }

}  // namespace sql
