#include "server/debug/redaction.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/metrics/log.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/syntax/scanning/statement_shape.h"

namespace server {
namespace {

using sql::syntax::kHiddenValue;

// Log events with these prefixes contain no values of rows, apart from keys in quotes.
constexpr std::array kEventsBelowRows = {
    "audit.file_",        "log.",        "network.", "paxos.",    "server.", "sql.accept",
    "sql.history_holds_", "sql.region_", "storage.", "truetime.", "txn."};
// These fields hold a name or a number in any event.
constexpr std::array kFieldsOfNames = {"client", "database", "job",   "kind",  "ms",  "node",
                                       "pid",    "sqlstate", "stack", "table", "user"};

std::string RedactedField(absl::string_view event, absl::string_view name,
                          const std::string& value) {
  if (name == "statement") return sql::syntax::ShapeOfStatements(value);
  const auto begins_event = [event](const char* start) { return absl::StartsWith(event, start); };
  const auto is_name = [name](const char* listed) { return name == listed; };
  const bool is_harmless = value.empty() || std::ranges::any_of(kEventsBelowRows, begins_event) ||
                           std::ranges::any_of(kFieldsOfNames, is_name);
  return is_harmless ? RedactedMessage(value) : kHiddenValue;
}

// Removes a field's value from the start of `rest`, and undoes the quoting of FormatLogLine().
// Returns nullopt if the line ends within the value.
std::optional<std::string> TakeLoggedValue(absl::string_view* rest) {
  const bool is_quoted = absl::ConsumePrefix(rest, "\"");
  size_t end = 0;
  while (end < rest->size() && (*rest)[end] != (is_quoted ? '"' : ' '))
    end += (*rest)[end] == '\\' ? 2 : 1;
  std::string value;
  const bool is_whole =
      (!is_quoted || end < rest->size()) && absl::CUnescape(rest->substr(0, end), &value);
  *rest = absl::ClippedSubstr(*rest, is_quoted ? end + 1 : end);
  return is_whole ? std::optional(std::move(value)) : std::nullopt;
}

bool IsMadeOf(absl::string_view word, absl::string_view characters) {
  return !word.empty() && word.find_first_not_of(characters) == absl::string_view::npos;
}

std::string RedactedLine(absl::string_view line) {
  constexpr absl::string_view kNameCharacters = "abcdefghijklmnopqrstuvwxyz0123456789_.";
  const std::vector<absl::string_view> words = absl::StrSplit(line, absl::MaxSplits(' ', 3));
  if (words.size() < 3 || !IsMadeOf(words[0], "0123456789-T:.Z") ||
      !absl::EndsWith(words[0], "Z") || !IsMadeOf(words[1], kNameCharacters) ||
      !IsMadeOf(words[2], kNameCharacters)) {
    return kHiddenValue;
  }
  std::string redacted = absl::StrCat(words[0], " ", words[1], " ", words[2]);
  for (absl::string_view rest = words.size() > 3 ? words[3] : ""; !rest.empty();) {
    const absl::string_view name = rest.substr(0, rest.find('='));
    if (name.size() == rest.size() || !IsMadeOf(name, kNameCharacters))
      return absl::StrCat(redacted, " ", kHiddenValue);
    rest.remove_prefix(name.size() + 1);
    const std::optional<std::string> value = TakeLoggedValue(&rest);
    runtime::AppendLogField({name, value ? RedactedField(words[2], name, *value) : kHiddenValue},
                            &redacted);
    absl::ConsumePrefix(&rest, " ");
  }
  return redacted;
}

// Returns the position of the first word that may begin a connection string, or the text's size.
size_t StartOfConnectionString(absl::string_view text) {
  const std::string lower = absl::AsciiStrToLower(text);
  size_t first = text.size();
  for (const char* const sign : {"://", "host=", "dbname=", "user=", "password"})
    first = std::min(first, lower.find(sign));
  if (first == text.size()) return first;
  const size_t blank = text.rfind(' ', first);
  return blank == absl::string_view::npos ? 0 : blank + 1;
}

// Returns the position of the first quote that is no apostrophe, or the text's size.
size_t StartOfQuotation(absl::string_view text) {
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"' || (text[i] == '\'' && (i == 0 || !absl::ascii_isalnum(text[i - 1]))))
      return i;
  }
  return text.size();
}

}  // namespace

std::string RedactedMessage(absl::string_view text) {
  const size_t connection = StartOfConnectionString(text);
  const size_t start = std::min(connection, StartOfQuotation(text));
  if (start == text.size()) return std::string(text);
  const size_t last_quote = text.find_last_of("\"'");
  const bool has_end = connection == text.size() && last_quote > start &&
                       text[last_quote] == text[start] && text[last_quote - 1] != '\\';
  return absl::StrCat(text.substr(0, start), kHiddenValue,
                      has_end ? text.substr(last_quote + 1) : "");
}

std::string RedactedLog(absl::string_view text) {
  std::string redacted;
  for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty()))
    absl::StrAppend(&redacted, RedactedLine(line), "\n");
  return redacted;
}

}  // namespace server
