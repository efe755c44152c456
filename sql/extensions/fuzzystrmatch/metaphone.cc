#include "sql/extensions/fuzzystrmatch/metaphone.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/error.h"

namespace sql::metaphone {
namespace {

// `letters` become `sound` if they stand between `before` and `after`. Fits() has the wildcards.
struct SoundRule {
  absl::string_view before, letters, after, sound;
};

// The first rule that fits applies. A letter without one is silent.
constexpr SoundRule kSoundRules[] = {
    {"^", "AE", "", "E"},  {"^", "A", "", "A"},    {"^", "E", "", "E"},   {"^", "I", "", "I"},
    {"^", "O", "", "O"},   {"^", "U", "", "U"},    {"^", "GN", "", "N"},  {"^", "KN", "", "N"},
    {"^", "PN", "", "N"},  {"^", "WH", "", "H"},   {"^", "WR", "", "R"},  {"^", "X", "", "S"},
    {"M", "B", "", ""},    {"", "B", "", "B"},     {"", "CI", "A", "X"},  {"S", "C", "e", ""},
    {"", "C", "e", "S"},   {"", "CH", "R", "K"},   {"S", "CH", "", "K"},  {"", "CH", "", "X"},
    {"", "C", "", "K"},    {"", "DG", "e", "J"},   {"", "D", "", "T"},    {"", "F", "", "F"},
    {"b..", "G", "H", ""}, {"H...", "G", "H", ""}, {"", "GH", "", "F"},   {"", "G", "N ", ""},
    {"", "G", "NED", ""},  {"", "G", "e", "J"},    {"", "G", "", "K"},    {"c", "H", "", ""},
    {"", "H", "a", "H"},   {"", "J", "", "J"},     {"C", "K", "", ""},    {"", "K", "", "K"},
    {"", "L", "", "L"},    {"", "M", "", "M"},     {"", "N", "", "N"},    {"", "P", "H", "F"},
    {"", "P", "", "P"},    {"", "Q", "", "K"},     {"", "R", "", "R"},    {"", "S", "IA", "X"},
    {"", "S", "IO", "X"},  {"", "SH", "", "X"},    {"", "SCH", "W", "X"}, {"", "S", "", "S"},
    {"", "T", "IA", "X"},  {"", "T", "IO", "X"},   {"", "TH", "", "0"},   {"", "T", "", "T"},
    {"", "V", "", "F"},    {"", "W", "a", "W"},    {"", "X", "", "KS"},   {"", "Y", "a", "Y"},
    {"", "Z", "", "S"},
};

bool Fits(absl::string_view pattern, absl::string_view text) {
  constexpr std::pair<char, absl::string_view> kGroups[] = {
      {'a', "AEIOU"}, {'b', "BDH"}, {'c', "CGPST"}, {'e', "EIY"}};
  return std::ranges::equal(pattern, text.substr(0, pattern.size()), [&](char wanted, char letter) {
    for (const auto& [name, members] : kGroups) {
      if (wanted == name) return absl::StrContains(members, letter);
    }
    return wanted == '.' || wanted == letter;
  });
}

// Returns ^, the text in upper case from its first letter on, and a blank. Other characters than
// letters become blanks.
std::string MarkedLetters(const std::string& text) {
  std::string letters = absl::AsciiStrToUpper(text);
  std::ranges::replace_if(letters, [](char each) { return each < 'A' || each > 'Z'; }, ' ');
  return absl::StrCat("^", absl::StripLeadingAsciiWhitespace(letters), " ");
}

absl::StatusOr<std::string> CodeOf(const std::string& text, int64_t length_max, bool former) {
  constexpr int64_t kWordBytesMax = 255;
  if (text.empty()) return text;
  if (std::ssize(text) > kWordBytesMax || length_max > kWordBytesMax) {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("metaphone takes and returns at most ", kWordBytesMax, " bytes"));
  }
  if (length_max <= 0) return SqlError("2200F", "the length of a metaphone code must be positive");
  const std::string marked = MarkedLetters(text);
  const absl::string_view word = marked;
  std::string code;
  for (size_t at = 1; at < word.size(); ++at) {
    if (word[at] == word[at - 1] && word[at] != 'C') continue;
    if (former && (word.substr(at, 3) == "TCH" || word.substr(at - 1, 2) == "CY")) continue;
    for (const auto& [before, letters, after, sound] : kSoundRules) {
      if (Fits(letters, word.substr(at)) && Fits(after, word.substr(at + letters.size())) &&
          before.size() <= at && Fits(before, word.substr(at - before.size()))) {
        absl::StrAppend(&code, sound);
        at += letters.size() - 1;
        break;
      }
    }
  }
  return code.substr(0, length_max);
}

}  // namespace

absl::StatusOr<std::string> Encode(const std::string& text, int64_t length_max) {
  return CodeOf(text, length_max, /*former=*/false);
}

absl::StatusOr<std::string> FormerEncode(const std::string& text, int64_t length_max) {
  return CodeOf(text, length_max, /*former=*/true);
}

}  // namespace sql::metaphone
