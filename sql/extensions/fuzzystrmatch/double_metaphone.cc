#include "sql/extensions/fuzzystrmatch/double_metaphone.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"

namespace sql::double_metaphone {
namespace {

// Facts about the whole word.
constexpr unsigned kSlavic = 1;    // It has W, K or CZ.
constexpr unsigned kGermanic = 2;  // It starts with "VAN ", "VON " or SCH.
constexpr unsigned kSch = 4;       // It starts with SCH.
constexpr unsigned kSan = 8;       // It starts with "SAN ".
constexpr unsigned kSpanish = 16;  // It ends in A, O, AS or OS.
constexpr unsigned kAnger = 32;    // It starts with DANGER, RANGER or MANGER.
constexpr unsigned kMc = 64;       // It starts with MC.

// In a pattern, | separates alternatives, @ is a vowel, and . is any character. ^ stands before the
// word, and $ after it. A blank also matches after the word.
struct SoundRule {
  absl::string_view before;
  absl::string_view ahead;  // All alternatives start with the same character.
  size_t consumed;
  absl::string_view primary;
  absl::string_view alternate = primary;
  unsigned facts = 0;
};

// The first rule that matches applies. A character without one is silent.
// clang-format off
constexpr SoundRule kSoundRules[] = {
    {"^", "@", 1, "A"},
    {"", "BB", 2, "P"}, {"", "B", 1, "P"},

    {"", "CHIA", 2, "K"}, {"BA|MA", "CHER", 2, "K"}, {"^", "CAESAR", 2, "S"},
    {"^A|@A", "CHAE", 2, "K", "X"}, {"A", "CHAE", 2, "K"}, {".", "CHAE", 2, "K", "X"},
    {"^", "CHORE", 2, "X"}, {"^", "CHARAC|CHARIS|CHOR|CHYM|CHEM", 2, "K"},
    {"", "CH", 2, "K", "K", kGermanic}, {"", "CHT|CHS", 2, "K"},
    {"OR", "CHES|CHID", 2, "K"}, {"AR", "CHIT", 2, "K"},
    {"^|A|O|U|E", "CHL|CHR|CHN|CHM|CHB|CHH|CHF|CHV|CHW|CH ", 2, "K"},
    {"^", "CH", 2, "X"}, {"", "CH", 2, "K", "K", kMc},
    {"^A|@A", "CH", 2, "X", "K"}, {"", "CHI|CHE", 2, "X", "K"}, {"A", "CH", 2, "K"},
    {"", "CH", 2, "X", "K"},
    {"WI", "CZ", 1, "K"}, {"", "CZ", 2, "S", "X"}, {"", "CCIA", 3, "X"},
    {"^M", "CCE|CCI", 1, "K"}, {"^M", "CC", 2, "K"}, {"", "CCHU", 2, "K"},
    {"^A", "CCI|CCE|CCH", 3, "KS"}, {"U", "CCEE|CCES", 3, "KS"}, {"", "CCI|CCE|CCH", 3, "X"},
    {"", "CC|CK|CG|CQ", 2, "K"}, {"", "CIO|CIE|CIA", 2, "S", "X"}, {"", "CI|CE|CY", 2, "S"},
    {"", "C C|C Q|C G", 3, "K"}, {"", "C", 1, "K"},

    {"", "DGI|DGE|DGY", 3, "J"}, {"", "DG", 2, "TK"}, {"", "DT|DD", 2, "T"}, {"", "D", 1, "T"},
    {"", "FF", 2, "F"}, {"", "F", 1, "F"},

    {"^", "GHI", 2, "J"}, {"B@|H@|D@|B.@|H.@|D.@|B..@|H..@|I", "GH", 2, ""},
    {"C.U|G.U|L.U|R.U|T.U", "GH", 2, "F"}, {"", "GH", 2, "K"},
    {"^", "GN", 1, ""}, {"", "GN", 2, "KN", "KN", kSlavic}, {"^@", "GN", 2, "KN", "N"},
    {"", "GNEY", 2, "KN"}, {"", "GN", 2, "N", "KN"},
    {"", "GLI", 1, "K", "K", kSlavic}, {"", "GLI", 2, "KL", "L"},
    {"^", "GY|GES|GEP|GEB|GEL|GEY|GIB|GIL|GIN|GIE|GEI|GER", 2, "K", "J"},
    {"E|I", "GER|GY", 2, "K", "K", kGermanic}, {"R|O", "GY", 2, "K", "K", kGermanic},
    {"E|I", "GER|GY", 2, "J", "K"}, {"R|O", "GY", 2, "J", "K"},
    {"", "GER|GY", 2, "J", "K", kAnger}, {"", "GER|GY", 2, "K", "J"},
    {"", "GE|GI|GG", 2, "K", "K", kGermanic}, {"", "GET", 2, "K"}, {"", "GIER ", 2, "J"},
    {"", "GE|GI", 2, "J", "K"}, {"A|O", "GGI", 2, "J", "K"}, {"", "GG", 2, "K"}, {"", "G", 1, "K"},

    {"^|@", "H@", 2, "H"},
    {"", "J", 1, "H", "H", kSan}, {"^", "JOSE ", 1, "H"}, {"", "JOSE", 1, "J", "H"},
    {"^", "JJ", 2, "J", "A"}, {"^", "J", 1, "J", "A"},
    {"@", "JA|JO", 1, "J", "J", kSlavic}, {"@", "JA|JO", 1, "J", "H"}, {"", "J$", 1, "J", ""},
    {"S|K|L", "JJ", 2, ""}, {"S|K|L", "J", 1, ""}, {"", "JL|JT|JK|JS|JN|JM|JB|JZ", 1, ""},
    {"", "JJ", 2, "J"}, {"", "J", 1, "J"},
    {"^", "KN", 1, ""}, {"", "KK", 2, "K"}, {"", "K", 1, "K"},
    {"I", "LLO$|LLA$", 2, "L", ""}, {"A", "LLE$", 2, "L", ""}, {"A", "LLE", 2, "L", "", kSpanish},
    {"", "LL", 2, "L"}, {"", "L", 1, "L"},
    {"U", "MB$|MBER", 2, "M"}, {"", "MM", 2, "M"}, {"", "M", 1, "M"},
    {"", "NN", 2, "N"}, {"", "N", 1, "N"},
    {"^", "PN|PS", 1, ""}, {"", "PH", 2, "F"}, {"", "PP|PB", 2, "P"}, {"", "P", 1, "P"},
    {"", "QQ", 2, "K"}, {"", "Q", 1, "K"},
    {"", "RR", 2, "R"}, {"", "R", 1, "R", "R", kSlavic}, {"MEIE|MAIE", "R", 1, "R"},
    {"IE", "R$", 1, "", "R"}, {"", "R", 1, "R"},

    {"I|Y", "SL", 1, ""}, {"^", "SUGAR", 1, "X", "S"},
    {"", "SHEIM|SHOEK|SHOLM|SHOLZ", 2, "S"}, {"", "SH", 2, "X"},
    {"", "SIO|SIA", 3, "S", "S", kSlavic}, {"", "SIO|SIA", 3, "S", "X"},
    {"^", "SM|SN|SL|SW", 1, "S", "X"}, {"", "SZ", 2, "S", "X"},
    {"", "SCHER|SCHEN", 3, "X", "SK"}, {"", "SCHOO|SCHUY|SCHED|SCHEM", 3, "SK"},
    {"", "SCH@|SCHW", 3, "X"}, {"^", "SCH", 3, "X", "S"}, {"", "SCH", 3, "X"},
    {"", "SCI|SCE|SCY", 3, "S"}, {"", "SC", 3, "SK"},
    {"AI|OI", "S$", 1, "", "S"}, {"", "SS", 2, "S"}, {"", "S", 1, "S"},

    {"", "TION|TIA|TCH", 3, "X"}, {"", "THOM|THAM", 2, "T"}, {"", "TH|TTH", 2, "T", "T", kGermanic},
    {"", "TH|TTH", 2, "0", "T"}, {"", "TT|TD", 2, "T"}, {"", "T", 1, "T"},
    {"", "VV", 2, "F"}, {"", "V", 1, "F"},

    {"^", "WR", 1, ""}, {"", "WR", 2, "R"}, {"^", "WICZ|WITZ", 4, "ATS", "FFX"},
    {"^", "W@", 1, "A", "F"}, {"^", "WH", 1, "A"}, {"@", "W$", 1, "", "F"},
    {"E|O", "WSKI|WSKY", 1, "", "F"}, {"", "W", 1, "", "F", kSch}, {"", "WICZ|WITZ", 4, "TS", "FX"},
    {"^", "X", 1, "S"}, {"AU|OU", "X$", 1, ""}, {"", "XC|XX", 2, "KS"}, {"", "X", 1, "KS"},
    {"", "ZH", 2, "J"}, {"", "ZZO|ZZI|ZZA", 2, "S", "TS"}, {"^|T", "ZZ", 2, "S"},
    {"^|T", "Z", 1, "S"}, {"", "ZZ", 2, "S", "TS", kSlavic}, {"", "Z", 1, "S", "TS", kSlavic},
    {"", "ZZ", 2, "S"}, {"", "Z", 1, "S"},

    // PostgreSQL reads these bytes as the C with a cedilla and the N with a tilde of Latin-1.
    {"", "\xC7", 1, "S"}, {"", "\xD1", 1, "N"},
};
// clang-format on

bool SymbolMatches(char symbol, const std::string& word, ptrdiff_t at) {
  if (at < 0) return symbol == '^';
  if (at >= std::ssize(word)) return symbol == '$' || symbol == ' ';
  const char letter = word[static_cast<size_t>(at)];
  if (symbol == '@') return absl::StrContains("AEIOUY", letter);
  return symbol == '.' || (symbol == letter && symbol != '^' && symbol != '$');
}

// Whether the pattern starts at this position, or with `ends` ends just before it.
bool PatternMatches(absl::string_view pattern, const std::string& word, size_t position,
                    bool ends = false) {
  return absl::c_any_of(absl::StrSplit(pattern, '|'), [&](absl::string_view symbols) {
    ptrdiff_t at = static_cast<ptrdiff_t>(position) - (ends ? std::ssize(symbols) : 0);
    return absl::c_all_of(symbols, [&](char symbol) { return SymbolMatches(symbol, word, at++); });
  });
}

unsigned FactsOfWord(const std::string& word) {
  unsigned facts = 0;
  if (word.find_first_of("WK") != std::string::npos || absl::StrContains(word, "CZ"))
    facts |= kSlavic;
  if (PatternMatches("VAN |VON |SCH", word, 0)) facts |= kGermanic;
  if (PatternMatches("SCH", word, 0)) facts |= kSch;
  if (PatternMatches("SAN ", word, 0)) facts |= kSan;
  if (PatternMatches("A|O|AS|OS", word, word.size(), /*ends=*/true)) facts |= kSpanish;
  if (PatternMatches("DANGER|RANGER|MANGER", word, 0)) facts |= kAnger;
  if (PatternMatches("MC", word, 0)) facts |= kMc;
  return facts;
}

absl::StatusOr<std::string> CodeOf(const std::string& text, absl::string_view SoundRule::* sound) {
  constexpr size_t kCodeLength = 4;
  const std::string word = absl::AsciiStrToUpper(text);
  const unsigned facts = FactsOfWord(word);
  std::string code;
  for (size_t at = 0; at < word.size() && code.size() < kCodeLength;) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const SoundRule* const rule = std::ranges::find_if(kSoundRules, [&](const SoundRule& one) {
      return SymbolMatches(one.ahead[0], word, static_cast<ptrdiff_t>(at)) &&
             (one.facts & facts) == one.facts && PatternMatches(one.ahead, word, at) &&
             PatternMatches(one.before, word, at, /*ends=*/true);
    });
    const bool found = rule != std::end(kSoundRules);
    if (found) absl::StrAppend(&code, rule->*sound);
    at += found ? rule->consumed : 1;
  }
  return code.substr(0, kCodeLength);
}

}  // namespace

absl::StatusOr<std::string> Primary(const std::string& text) {
  return CodeOf(text, &SoundRule::primary);
}

absl::StatusOr<std::string> Alternate(const std::string& text) {
  return CodeOf(text, &SoundRule::alternate);
}

}  // namespace sql::double_metaphone
