#include "sql/expression/functions/identifier.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sql/syntax/keywords.h"
#include "sql/types/error.h"

namespace sql {
namespace {

// Whether the name is a keyword that is reserved in at least some contexts.
bool IsKeyword(absl::string_view name) {
  const auto found = syntax::Keywords().find(std::string_view(name.data(), name.size()));
  return found != syntax::Keywords().end() && found->second != syntax::KeywordUse::kAnyName;
}

bool IsPlain(char c) {
  return absl::ascii_islower(static_cast<unsigned char>(c)) ||
         absl::ascii_isdigit(static_cast<unsigned char>(c)) || c == '_';
}

}  // namespace

std::string QuoteIdentifier(absl::string_view name) {
  const bool plain = !name.empty() && std::all_of(name.begin(), name.end(), IsPlain) &&
                     !absl::ascii_isdigit(static_cast<unsigned char>(name[0]));
  if (plain && !IsKeyword(name)) return std::string(name);
  return absl::StrCat("\"", absl::StrReplaceAll(name, {{"\"", "\"\""}}), "\"");
}

std::string QuoteLiteral(absl::string_view text) {
  const std::string quoted =
      absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}, {"\\", "\\\\"}}), "'");
  return absl::StrContains(text, '\\') ? absl::StrCat("E", quoted) : quoted;
}

absl::StatusOr<std::vector<std::string>> SplitIdentifiers(absl::string_view text) {
  const auto refuse = [&] { return SqlError("42602", "invalid name syntax"); };
  std::vector<std::string> parts;
  absl::string_view rest = absl::StripAsciiWhitespace(text);
  while (true) {
    std::string part;
    if (absl::ConsumePrefix(&rest, "\"")) {
      while (true) {
        const size_t quote = rest.find('"');
        if (quote == rest.npos) return refuse();
        absl::StrAppend(&part, rest.substr(0, quote));
        rest.remove_prefix(quote + 1);
        if (!absl::ConsumePrefix(&rest, "\"")) break;
        part += '"';
      }
    } else {
      const size_t end = std::min(rest.find_first_of(".\" "), rest.size());
      part = absl::AsciiStrToLower(rest.substr(0, end));
      rest.remove_prefix(end);
    }
    if (part.empty()) return refuse();
    parts.push_back(std::move(part));
    if (rest.empty()) return parts;
    if (!absl::ConsumePrefix(&rest, ".")) return refuse();
  }
}

}  // namespace sql
