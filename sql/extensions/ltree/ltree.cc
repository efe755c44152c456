#include "sql/extensions/ltree/ltree.h"

#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <algorithm>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/error.h"
#include "sql/extensions/ltree/boolean_query.h"

namespace sql::ltree {
namespace {

constexpr size_t kLabelCharactersMax = 255;

absl::Status BadSyntax(const char* type, absl::string_view reason) {
  return SqlError(sqlstate::kSyntaxError, absl::StrCat(type, " syntax error: ", reason));
}

absl::Status CheckLabel(const char* type, absl::string_view label) {
  if (label.empty()) return BadSyntax(type, "a label is empty");
  const auto* const bytes = reinterpret_cast<const uint8_t*>(label.data());
  for (size_t at = 0, characters = 0; at < label.size(); ++characters) {
    if (characters == kLabelCharactersMax) {
      return SqlError("42622",
                      absl::StrCat("a label has more than ", kLabelCharactersMax, " characters"));
    }
    const size_t start = at;
    UChar32 character = 0;
    // NOLINTNEXTLINE(bugprone-inc-dec-in-conditions): the macro is ICU's.
    U8_NEXT_OR_FFFD(bytes, at, label.size(), character);
    if (character == '_' || u_isalnum(character) || u_isUAlphabetic(character)) continue;
    return BadSyntax(
        type, absl::StrCat("a label cannot contain \"", label.substr(start, at - start), "\""));
  }
  return runtime::CheckInterrupt();
}

absl::StatusOr<std::string> CheckedText(const char* type, const LabelPattern& pattern) {
  RETURN_IF_ERROR(CheckLabel(type, pattern.label));
  return absl::StrCat(pattern.label, pattern.by_words ? "%" : "", pattern.any_case ? "@" : "",
                      pattern.prefix ? "*" : "");
}

absl::StatusOr<size_t> ReadBound(absl::string_view digits, size_t if_empty) {
  if (digits.empty()) return if_empty;
  if (!std::ranges::all_of(digits, absl::ascii_isdigit))
    return BadSyntax("lquery", "a count must be a number");
  size_t bound = 0;
  RETURN_IF_ERROR(CheckDepth(absl::SimpleAtoi(digits, &bound) ? bound : SIZE_MAX));
  return bound;
}

// `text` follows the opening brace.
absl::Status ReadCount(absl::string_view text, Level* level) {
  if (!absl::ConsumeSuffix(&text, "}") || text.empty())
    return BadSyntax("lquery", "a count must have the form {n}, {n,}, {,m} or {n,m}");
  const size_t comma = text.find(',');
  level->has_count = true;
  ASSIGN_OR_RETURN(level->min, ReadBound(text.substr(0, comma), 0));
  ASSIGN_OR_RETURN(level->max,
                   ReadBound(comma == text.npos ? text : text.substr(comma + 1), kLabelsMax));
  if (level->min <= level->max) return absl::OkStatus();
  return BadSyntax("lquery", "the low limit of a count is greater than its high limit");
}

std::string CountText(const Level& level) {
  const bool unlimited = level.min == 0 && level.max == kLabelsMax;
  if (!level.has_count || (level.choices.empty() && unlimited)) return "";
  if (level.min == level.max) return absl::StrCat("{", level.min, "}");
  return absl::StrCat("{", level.min == 0 ? "" : absl::StrCat(level.min), ",",
                      level.max == kLabelsMax ? "" : absl::StrCat(level.max), "}");
}

}  // namespace

Labels Split(absl::string_view text, char separator) {
  return absl::StrSplit(text, separator, absl::SkipEmpty());
}

size_t DepthOf(absl::string_view path) {
  return path.empty() ? 0 : std::ranges::count(path, '.') + 1;
}

absl::Status CheckDepth(size_t depth) {
  if (depth <= kLabelsMax) return absl::OkStatus();
  return SqlError(sqlstate::kLimitExceeded,
                  absl::StrCat("a path or a pattern can have at most ", kLabelsMax, " labels"));
}

LabelPattern ReadLabelPattern(absl::string_view text) {
  const size_t end = text.find_last_not_of("%@*") + 1;
  const auto has = [&](char modifier) { return absl::StrContains(text.substr(end), modifier); };
  return {text.substr(0, end), has('%'), has('@'), has('*')};
}

absl::StatusOr<std::vector<Level>> ReadLevels(absl::string_view text) {
  if (text.empty()) return BadSyntax("lquery", "the pattern is empty");
  RETURN_IF_ERROR(CheckDepth(DepthOf(text) + std::ranges::count(text, '|')));
  std::vector<Level> levels;
  for (const absl::string_view part : absl::StrSplit(text, '.')) {
    Level& level = levels.emplace_back();
    const size_t brace = part.find('{');
    absl::string_view choices = part.substr(0, brace);
    if (choices == "*") {
      level.min = 0;
      level.max = kLabelsMax;
    } else {
      level.negated = absl::ConsumePrefix(&choices, "!");
      for (const absl::string_view choice : absl::StrSplit(choices, '|'))
        level.choices.push_back(ReadLabelPattern(choice));
    }
    if (brace != part.npos) RETURN_IF_ERROR(ReadCount(part.substr(brace + 1), &level));
  }
  return levels;
}

absl::StatusOr<std::string> ParsePath(absl::string_view text) {
  if (text.empty()) return "";
  RETURN_IF_ERROR(CheckDepth(DepthOf(text)));
  for (const absl::string_view label : absl::StrSplit(text, '.'))
    RETURN_IF_ERROR(CheckLabel("ltree", label));
  return std::string(text);
}

absl::StatusOr<std::string> ParseLquery(absl::string_view text) {
  ASSIGN_OR_RETURN(const std::vector<Level> levels, ReadLevels(text));
  std::string held;
  for (const Level& level : levels) {
    absl::StrAppend(&held, held.empty() ? "" : ".", level.negated ? "!" : "");
    for (const LabelPattern& choice : level.choices) {
      ASSIGN_OR_RETURN(const std::string spelling, CheckedText("lquery", choice));
      absl::StrAppend(&held, &choice == level.choices.data() ? "" : "|", spelling);
    }
    absl::StrAppend(&held, level.choices.empty() ? "*" : "", CountText(level));
  }
  return held;
}

absl::StatusOr<std::string> ParseLtxtquery(absl::string_view text) {
  return ParseBooleanQuery(text, [](absl::string_view word) {
    return CheckedText("ltxtquery", ReadLabelPattern(word));
  });
}

}  // namespace sql::ltree
