#include "sql/engine/expression/functions/texts/identifier.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/types/error.h"

namespace sql {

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
