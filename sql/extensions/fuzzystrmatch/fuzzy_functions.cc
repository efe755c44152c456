// The functions of the extension fuzzystrmatch: edit distances and Soundex codes.
#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/extensions/fuzzystrmatch/double_metaphone.h"
#include "sql/extensions/fuzzystrmatch/extension.h"
#include "sql/extensions/fuzzystrmatch/metaphone.h"

namespace sql {
namespace {

absl::StatusOr<std::vector<absl::string_view>> CharactersToEdit(absl::string_view text) {
  constexpr size_t kCharactersMax = 255;
  std::vector<absl::string_view> characters;
  for (; !text.empty(); text.remove_prefix(characters.back().size())) {
    if (characters.size() == kCharactersMax) {
      return SqlError(sqlstate::kInvalidParameter,
                      absl::StrCat("levenshtein argument exceeds maximum length of ",
                                   kCharactersMax, " characters"));
    }
    characters.push_back(text.substr(0, OffsetOf(text, 1)));
  }
  return characters;
}

// The arguments are two texts, and optionally the costs to insert, delete and replace a character.
absl::StatusOr<int64_t> EditDistance(Arguments arguments) {
  const auto cost = [&](size_t i) { return arguments.size() >= 5 ? arguments[i].integer() : 1; };
  const int64_t insertion = cost(2), deletion = cost(3), replacement = cost(4);
  const std::string& source = arguments[0].text();
  const std::string& target = arguments[1].text();
  if (source.empty()) return static_cast<int64_t>(CharactersOf(target)) * insertion;
  if (target.empty()) return static_cast<int64_t>(CharactersOf(source)) * deletion;
  ASSIGN_OR_RETURN(const auto from, CharactersToEdit(source));
  ASSIGN_OR_RETURN(const auto to, CharactersToEdit(target));
  // The distances from the part of the source that was read so far, to each prefix of the target.
  std::vector<int64_t> row(to.size() + 1);
  for (size_t i = 1; i < row.size(); ++i) row[i] = row[i - 1] + insertion;
  for (const absl::string_view character : from) {
    int64_t diagonal = std::exchange(row[0], row[0] + deletion);
    for (size_t i = 1; i < row.size(); ++i) {
      const int64_t replaced = diagonal + (character == to[i - 1] ? 0 : replacement);
      diagonal = row[i];
      row[i] = std::min({replaced, row[i] + deletion, row[i - 1] + insertion});
    }
  }
  return row.back();
}

// With kBounded, the last argument is a bound. A greater distance is reported as the bound plus 1.
template <bool kBounded>
absl::StatusOr<int64_t> Levenshtein(Arguments arguments) {
  ASSIGN_OR_RETURN(int64_t distance, EditDistance(arguments));
  const int64_t bound = kBounded ? arguments[arguments.size() - 1].integer() : -1;
  if (bound >= 0) distance = std::min(distance, bound + 1);
  if (std::in_range<int32_t>(distance)) return distance;
  return SqlError(sqlstate::kNumberOutOfRange, "integer out of range");
}

constexpr size_t kSoundexLength = 4;

std::string Soundex(const std::string& text) {
  constexpr absl::string_view kDigitsOfLetters = "01230120022455012623010202";
  std::string code;
  char previous = 0;
  for (const char character : absl::AsciiStrToUpper(text)) {
    const bool is_letter = character >= 'A' && character <= 'Z';
    const char digit = is_letter ? kDigitsOfLetters[character - 'A'] : character;
    if (is_letter && code.empty()) {
      code += character;
    } else if (is_letter && digit != previous && digit != '0') {
      code += digit;
    }
    previous = digit;
  }
  if (!code.empty()) code.resize(kSoundexLength, '0');
  return code;
}

// Counts the places in which the two codes agree.
int64_t SoundexAgreement(const std::string& a, const std::string& b) {
  const std::string first = Soundex(a);
  const std::string second = Soundex(b);
  if (first == second) return kSoundexLength;
  int64_t count = 0;
  for (size_t i = 0; i < std::min(first.size(), second.size()); ++i)
    count += first[i] == second[i] ? 1 : 0;
  return count;
}

constexpr FunctionEntry kFuzzyFunctions[] = {
    {"levenshtein(text, text) int4", Wrap<Levenshtein<false>>},
    {"levenshtein(text, text, int4, int4, int4) int4", Wrap<Levenshtein<false>>},
    {"levenshtein_less_equal(text, text, int4) int4", Wrap<Levenshtein<true>>},
    {"levenshtein_less_equal(text, text, int4, int4, int4, int4) int4", Wrap<Levenshtein<true>>},
    {"metaphone(text, int4) text", Wrap<metaphone::FormerEncode>},
    {"dmetaphone(text) text", Wrap<double_metaphone::Primary>},
    {"dmetaphone_alt(text) text", Wrap<double_metaphone::Alternate>},
    {"soundex(text) text", Wrap<Soundex>},
    {"text_soundex(text) text", Wrap<Soundex>},
    {"difference(text, text) int4", Wrap<SoundexAgreement>},
};

}  // namespace

FunctionEntries FuzzyFunctions() { return kFuzzyFunctions; }

}  // namespace sql
