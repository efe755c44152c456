// Functions of regular expressions. Positions count characters; the first is 1.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/letters.h"
#include "sql/engine/expression/patterns/like.h"
#include "sql/engine/expression/patterns/regex.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

Datum TextOf(const std::optional<absl::string_view>& part) {
  return part ? Datum(std::string(*part)) : Datum();
}

// Removes the flag `g` and returns whether it was set. It selects all matches and is not a pattern
// option.
bool TakeGlobal(std::string* flags) { return std::erase(*flags, 'g') > 0; }

// The captures of the first match, or the match itself if the pattern has no groups. The result is
// empty if there is no match.
absl::StatusOr<RegexMatcher::Groups> FirstCaptures(absl::string_view text,
                                                   absl::string_view pattern,
                                                   absl::string_view flags) {
  ASSIGN_OR_RETURN(RegexMatcher matcher, RegexMatcher::Make(text, pattern, flags));
  ASSIGN_OR_RETURN(const bool found, matcher.Next());
  if (!found) return RegexMatcher::Groups();
  ASSIGN_OR_RETURN(RegexMatcher::Groups groups, matcher.Captures());
  if (groups.size() > 1) groups.erase(groups.begin());
  return groups;
}

absl::StatusOr<Datum> MatchFirst(const std::string& text, const std::string& pattern,
                                 const std::string& flags) {
  if (flags.find('g') != flags.npos) {
    return SqlError({.sqlstate = sqlstate::kInvalidParameter,
                     .message = "regexp_match() does not support the \"global\" option",
                     .hint = "Use the regexp_matches function instead."});
  }
  ASSIGN_OR_RETURN(const RegexMatcher::Groups groups, FirstCaptures(text, pattern, flags));
  if (groups.empty()) return Datum();
  ArrayBuilder parts;
  for (const auto& group : groups) RETURN_IF_ERROR(parts.Add(TextOf(group)));
  return Datum(parts.Finish());
}
absl::StatusOr<Datum> MatchFirstPlain(const std::string& text, const std::string& pattern) {
  return MatchFirst(text, pattern, "");
}

// Implements regexp_matches(). Each row is itself an array, which the type text[] of the call
// cannot express. The planner knows this, and the function is stable so that it never becomes a
// constant.
absl::StatusOr<Array> MatchEach(const std::string& text, const std::string& pattern,
                                Arguments arguments) {
  std::string flags = arguments.size() > 2 ? arguments[2].text() : "";
  const bool all = TakeGlobal(&flags);
  ASSIGN_OR_RETURN(RegexMatcher matcher, RegexMatcher::Make(text, pattern, flags));
  ArrayBuilder rows;
  do {
    ASSIGN_OR_RETURN(const bool found, matcher.Next());
    if (!found) break;
    ASSIGN_OR_RETURN(const RegexMatcher::Groups groups, matcher.Captures());
    ArrayBuilder row;
    for (size_t i = groups.size() > 1 ? 1 : 0; i < groups.size(); ++i)
      RETURN_IF_ERROR(row.Add(TextOf(groups[i])));
    RETURN_IF_ERROR(rows.Add(Datum(row.Finish())));
  } while (all);
  return rows.Finish();
}

// Returns the first capture group, or the whole match if the pattern has no groups.
absl::StatusOr<Datum> SubstringOfMatch(const std::string& text, const std::string& pattern) {
  ASSIGN_OR_RETURN(const RegexMatcher::Groups groups, FirstCaptures(text, pattern, ""));
  return groups.empty() ? Datum() : TextOf(groups[0]);
}

absl::StatusOr<bool> MatchesWithFlags(const std::string& text, const std::string& pattern,
                                      const std::string& flags) {
  ASSIGN_OR_RETURN(RegexMatcher matcher, RegexMatcher::Make(text, pattern, flags));
  return matcher.MatchesAnywhere();
}
absl::StatusOr<bool> MatchesPlain(const std::string& text, const std::string& pattern) {
  return MatchesWithFlags(text, pattern, "");
}

// --- Replacing ---

// Expands a replacement text, in which \1 to \9 are capture groups and \& is the whole match.
absl::Status AppendReplacement(std::string* result, absl::string_view replacement,
                               RegexMatcher* matcher) {
  if (!absl::StrContains(replacement, '\\')) return AppendLimited(result, {replacement});
  ASSIGN_OR_RETURN(const RegexMatcher::Groups groups, matcher->Captures());
  for (size_t i = 0; i < replacement.size(); ++i) {
    absl::string_view part = replacement.substr(i, 1);
    const char next = part == "\\" && i + 1 < replacement.size() ? replacement[i + 1] : '\0';
    if (next == '&' || (next >= '1' && next <= '9')) {
      const size_t group = next == '&' ? 0 : static_cast<size_t>(next - '0');
      part = group < groups.size() ? groups[group].value_or("") : "";
      ++i;
    } else if (next == '\\') {
      ++i;
    }
    RETURN_IF_ERROR(AppendLimited(result, {part}));
  }
  return absl::OkStatus();
}

// Replaces match number `count`, or all matches if `count` is 0.
absl::StatusOr<std::string> ReplaceFrom(const std::string& text, const std::string& pattern,
                                        const std::string& replacement, int64_t begin,
                                        int64_t count, const std::string& flags) {
  if (begin < 1) {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("invalid value for parameter \"start\": ", begin));
  }
  if (count < 0) {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("invalid value for parameter \"n\": ", count));
  }
  std::string options = flags;
  TakeGlobal(&options);  // `count` overrides the flag `g`.
  ASSIGN_OR_RETURN(RegexMatcher matcher, RegexMatcher::Make(text, pattern, options));
  matcher.StartAfter(static_cast<size_t>(begin - 1));
  const absl::string_view source = text;
  std::string result;
  size_t copied = 0;
  // References to empty groups take time without adding to the result.
  size_t expanded = 0;
  for (int64_t number = 1; count == 0 || number <= count; ++number) {
    ASSIGN_OR_RETURN(const bool found, matcher.Next());
    if (!found) break;
    if (number < count) continue;
    expanded += replacement.size();
    if (expanded > 2 * kValueBytesMax) return MatchingBudgetExceeded();
    RETURN_IF_ERROR(AppendLimited(&result, {source.substr(copied, matcher.begin() - copied)}));
    RETURN_IF_ERROR(AppendReplacement(&result, replacement, &matcher));
    copied = matcher.end();
  }
  RETURN_IF_ERROR(AppendLimited(&result, {source.substr(copied)}));
  return result;
}
absl::StatusOr<std::string> ReplaceWithFlags(const std::string& text, const std::string& pattern,
                                             const std::string& replacement,
                                             const std::string& flags) {
  std::string left = flags;
  const bool all = TakeGlobal(&left);
  return ReplaceFrom(text, pattern, replacement, 1, all ? 0 : 1, left);
}
absl::StatusOr<std::string> ReplaceFirst(const std::string& text, const std::string& pattern,
                                         const std::string& replacement) {
  return ReplaceFrom(text, pattern, replacement, 1, 1, "");
}
absl::StatusOr<std::string> ReplaceAllFrom(const std::string& text, const std::string& pattern,
                                           const std::string& replacement, int64_t begin) {
  return ReplaceFrom(text, pattern, replacement, begin, 1, "");
}
absl::StatusOr<std::string> ReplaceNumber(const std::string& text, const std::string& pattern,
                                          const std::string& replacement, int64_t begin,
                                          int64_t count) {
  return ReplaceFrom(text, pattern, replacement, begin, count, "");
}

// --- Splitting and counting ---

absl::StatusOr<Array> SplitWithFlags(const std::string& text, const std::string& pattern,
                                     const std::string& flags) {
  if (flags.find('g') != flags.npos) {
    return SqlError(sqlstate::kInvalidParameter,
                    "regexp_split_to_array() does not support the \"global\" option");
  }
  ASSIGN_OR_RETURN(RegexMatcher matcher, RegexMatcher::Make(text, pattern, flags));
  ArrayBuilder parts;
  size_t begin = 0;
  while (true) {
    ASSIGN_OR_RETURN(const bool found, matcher.Next());
    if (!found) break;
    // An empty match at either end of a part separates nothing.
    if (matcher.end() == begin || matcher.begin() == text.size()) continue;
    RETURN_IF_ERROR(parts.Add(Datum(text.substr(begin, matcher.begin() - begin))));
    begin = matcher.end();
  }
  RETURN_IF_ERROR(parts.Add(Datum(text.substr(begin))));
  return parts.Finish();
}
absl::StatusOr<Array> SplitAtMatches(const std::string& text, const std::string& pattern) {
  return SplitWithFlags(text, pattern, "");
}

// Returns an optional integer argument. Its default is also its smallest valid value.
absl::StatusOr<int64_t> NumberAt(Arguments arguments, size_t index, const char* name,
                                 int64_t least) {
  const int64_t value = index < arguments.size() ? arguments[index].integer() : least;
  if (value >= least) return value;
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("invalid value for parameter \"", name, "\": ", value));
}

// Takes the text, the pattern and the start from the first three arguments.
absl::StatusOr<RegexMatcher> MatcherOf(Arguments arguments, size_t flags_index) {
  ASSIGN_OR_RETURN(const int64_t start, NumberAt(arguments, 2, "start", 1));
  ASSIGN_OR_RETURN(
      RegexMatcher matcher,
      RegexMatcher::Make(arguments[0].text(), arguments[1].text(),
                         flags_index < arguments.size() ? arguments[flags_index].text() : ""));
  matcher.StartAfter(static_cast<size_t>(start - 1));
  return matcher;
}

absl::StatusOr<int64_t> CountMatches(Arguments arguments) {
  ASSIGN_OR_RETURN(RegexMatcher matcher, MatcherOf(arguments, 3));
  for (int64_t count = 0;; ++count) {
    ASSIGN_OR_RETURN(const bool found, matcher.Next());
    if (!found) return count;
  }
}

// Finds the match that the fourth argument numbers, and in it the group that follows the flags.
absl::StatusOr<std::optional<absl::string_view>> NthMatch(Arguments arguments, size_t flags_index) {
  ASSIGN_OR_RETURN(int64_t left, NumberAt(arguments, 3, "n", 1));
  ASSIGN_OR_RETURN(const int64_t group, NumberAt(arguments, flags_index + 1, "subexpr", 0));
  ASSIGN_OR_RETURN(RegexMatcher matcher, MatcherOf(arguments, flags_index));
  for (; left > 0; --left) {
    ASSIGN_OR_RETURN(const bool found, matcher.Next());
    if (!found) return std::nullopt;
  }
  ASSIGN_OR_RETURN(const RegexMatcher::Groups groups, matcher.Captures());
  if (group == 1 && groups.size() == 1) return groups[0];
  return group < std::ssize(groups) ? groups[static_cast<size_t>(group)] : std::nullopt;
}
absl::StatusOr<Datum> TextOfNthMatch(Arguments arguments) {
  ASSIGN_OR_RETURN(const std::optional<absl::string_view> match, NthMatch(arguments, 4));
  return TextOf(match);
}
absl::StatusOr<int64_t> PositionOfNthMatch(const std::string& text, Arguments arguments) {
  ASSIGN_OR_RETURN(const int64_t at_end, NumberAt(arguments, 4, "endoption", 0));
  if (at_end > 1)
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("invalid value for parameter \"endoption\": ", at_end));
  ASSIGN_OR_RETURN(const std::optional<absl::string_view> match, NthMatch(arguments, 5));
  if (!match) return 0;
  const auto offset =
      static_cast<size_t>((at_end == 1 ? match->end() : match->begin()) - text.data());
  return static_cast<int64_t>(CharactersOf({text.data(), offset})) + 1;
}

// --- LIKE's escapes, and SIMILAR TO ---

absl::StatusOr<std::string> LikeEscape(const std::string& pattern, const std::string& escape) {
  return WithEscape(pattern, escape);
}

// Translates a SIMILAR TO pattern to a regular expression, character by character.
class SimilarTranslator {
 public:
  absl::Status AddEscaped(absl::string_view character) {
    at_first_ = may_negate_ = false;
    if (character != "\"" || brackets_ > 0) return AppendLimited(&out_, {"\\", character});
    if (++separators_ > 2) {
      return SqlError(
          "2200C",
          "SQL regular expression may not contain more than two escape-double-quote separators");
    }
    // The part before the first separator matches as little as possible, the middle part as much.
    return AppendLimited(&out_, {separators_ == 1 ? "){1,1}?(" : "){1,1}(?:"});
  }

  absl::Status Add(absl::string_view character) {
    const char c = character[0];
    if (brackets_ > 0) {
      if (c == '[') ++brackets_;
      if (c == ']' && !at_first_) --brackets_;
      at_first_ = std::exchange(may_negate_, false) && c == '^';
      return AppendLimited(&out_, {c == '\\' ? "\\" : "", character});
    }
    if (c == '[') {
      brackets_ = 1;
      at_first_ = may_negate_ = true;
    }
    if (c == '%') character = ".*";
    if (c == '_') character = ".";
    if (c == '(') character = "(?:";
    return AppendLimited(&out_, {absl::StrContains("\\.^$", c) ? "\\" : "", character});
  }

  std::string Finish() { return std::move(out_) + ")$"; }

 private:
  std::string out_ = "^(?:";
  int separators_ = 0;
  int brackets_ = 0;
  bool at_first_ = false;  // A closing bracket here is a member of the set.
  bool may_negate_ = false;
};

// Translates a SIMILAR TO pattern, which must match the whole text. % and _ work as in LIKE, and
// the rest as in regular expressions.
absl::StatusOr<std::string> SimilarPattern(const std::string& pattern, const std::string& escape) {
  if (CharactersOf(escape) > 1) {
    return SqlError({.sqlstate = "22025",
                     .message = "invalid escape string",
                     .hint = "Escape string must be empty or one character."});
  }
  SimilarTranslator translator;
  bool escaped = false;
  for (absl::string_view rest = pattern; !rest.empty();) {
    const absl::string_view character = rest.substr(0, CharacterBytes(rest[0]));
    rest.remove_prefix(character.size());
    if (std::exchange(escaped, false)) {
      RETURN_IF_ERROR(translator.AddEscaped(character));
    } else if (character == escape) {
      escaped = true;
    } else {
      RETURN_IF_ERROR(translator.Add(character));
    }
  }
  return translator.Finish();
}
absl::StatusOr<Datum> SubstringSimilar(const std::string& text, const std::string& pattern,
                                       const std::string& escape) {
  // The mark must stay in front.
  const size_t mark =
      absl::StartsWith(pattern, regex::kAsciiLettersMark) ? regex::kAsciiLettersMark.size() : 0;
  ASSIGN_OR_RETURN(const std::string translated, SimilarPattern(pattern.substr(mark), escape));
  return SubstringOfMatch(text, pattern.substr(0, mark) + translated);
}
absl::StatusOr<std::string> SimilarPatternPlain(const std::string& pattern) {
  return SimilarPattern(pattern, "\\");
}

constexpr FunctionEntry kRegexFunctions[] = {
    {"regexp_match(text, text) text[]", Wrap<MatchFirstPlain>},
    {"regexp_match(text, text, text) text[]", Wrap<MatchFirst>},
    {"regexp_matches(text, text, text?) setof text[]", Wrap<MatchEach>, kStable},
    {"regexp_like(text, text) bool", Wrap<MatchesPlain>},
    {"regexp_like(text, text, text) bool", Wrap<MatchesWithFlags>},
    {"regexp_substr(text, text, int4?, int4?, text?, int4?) text", Wrap<TextOfNthMatch>},
    {"regexp_instr(text, text, int4?, int4?, int4?, text?, int4?) int4", Wrap<PositionOfNthMatch>},
    {"regexp_count(text, text, int4?, text?) int4", Wrap<CountMatches>},
    {"regexp_replace(text, text, text) text", Wrap<ReplaceFirst>},
    {"regexp_replace(text, text, text, text) text", Wrap<ReplaceWithFlags>},
    {"regexp_replace(text, text, text, int4) text", Wrap<ReplaceAllFrom>},
    {"regexp_replace(text, text, text, int4, int4) text", Wrap<ReplaceNumber>},
    {"regexp_replace(text, text, text, int4, int4, text) text", Wrap<ReplaceFrom>},
    {"regexp_split_to_array(text, text) text[]", Wrap<SplitAtMatches>},
    {"regexp_split_to_array(text, text, text) text[]", Wrap<SplitWithFlags>},
    {"regexp_split_to_table(text, text) setof text", Wrap<SplitAtMatches>},
    {"regexp_split_to_table(text, text, text) setof text", Wrap<SplitWithFlags>},
    {"substring(text, text) text", Wrap<SubstringOfMatch>},
    {"substring(text, text, text) text", Wrap<SubstringSimilar>},

    {"like_escape(text, text) text", Wrap<LikeEscape>},
    {"similar_to_escape(text) text", Wrap<SimilarPatternPlain>},
    {"similar_to_escape(text, text) text", Wrap<SimilarPattern>},
};

}  // namespace

FunctionEntries RegexFunctions() { return kRegexFunctions; }

}  // namespace sql
