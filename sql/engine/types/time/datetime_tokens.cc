#include "sql/engine/types/time/datetime_tokens.h"

#include <algorithm>
#include <cmath>
#include <initializer_list>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/time/time_field.h"

namespace sql::datetime {
namespace {

class Tokenizer {
 public:
  explicit Tokenizer(absl::string_view text) : rest_(text) {}

  absl::StatusOr<std::vector<Token>> Run() {
    constexpr size_t kTokensMax = 25, kTokenBytesMax = 255;
    std::vector<Token> tokens;
    while (!rest_.empty()) {
      if (absl::ascii_isspace(next()) || (absl::ascii_ispunct(next()) && !Sees("+-."))) {
        rest_.remove_prefix(1);
        continue;
      }
      ASSIGN_OR_RETURN(const Token::Kind kind, TakeToken());
      if (tokens.size() == kTokensMax || taken_.size() > kTokenBytesMax) return BadSyntax();
      tokens.push_back({kind, std::exchange(taken_, "")});
    }
    return tokens;
  }

 private:
  using enum Token::Kind;

  unsigned char next() const { return rest_.empty() ? 0 : rest_[0]; }
  bool Sees(absl::string_view any) const {
    return !rest_.empty() && absl::StrContains(any, rest_[0]);
  }
  void TakeOne() {
    taken_ += absl::ascii_tolower(next());
    rest_.remove_prefix(1);
  }
  Token::Kind TakeAll(Token::Kind kind, bool (*belongs)(unsigned char),
                      absl::string_view also = "") {
    while (belongs(next()) || Sees(also)) TakeOne();
    return kind;
  }

  absl::StatusOr<Token::Kind> TakeToken() {
    if (absl::ascii_isdigit(next())) return TakeNumeric();
    if (absl::ascii_isalpha(next())) {
      TakeAll(kWord, absl::ascii_isalpha);
      const bool continues =
          Sees("-/.") || (Sees("+0123456789") && !FindKeyword(taken_) && !FindTimeField(taken_));
      return continues ? TakeAll(kCompound, absl::ascii_isalnum, "+-/_.:") : kWord;
    }
    if (!Sees("+-.")) return BadSyntax();
    TakeOne();
    if (taken_ == ".") return TakeAll(kNumber, absl::ascii_isdigit);
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    if (absl::ascii_isdigit(next())) return TakeAll(kSigned, absl::ascii_isdigit, ":.-");
    if (absl::ascii_isalpha(next())) return TakeAll(kWord, absl::ascii_isalpha);
    return BadSyntax();
  }

  Token::Kind TakeNumeric() {
    TakeAll(kNumber, absl::ascii_isdigit);
    if (Sees(":")) return TakeAll(kClock, absl::ascii_isdigit, ":.");
    if (!Sees("-/.")) return kNumber;
    const absl::string_view delimiter = rest_.substr(0, 1);
    TakeOne();
    if (!absl::ascii_isdigit(next())) return TakeAll(kCompound, absl::ascii_isalnum, delimiter);
    TakeAll(kNumber, absl::ascii_isdigit);
    if (delimiter == "." && !Sees(".")) return kNumber;
    return TakeAll(kCompound, absl::ascii_isdigit, delimiter);
  }

  absl::string_view rest_;
  std::string taken_;
};

}  // namespace

absl::StatusOr<std::vector<Token>> Tokenize(absl::string_view text) {
  return Tokenizer(text).Run();
}

std::optional<Keyword> FindKeyword(absl::string_view lower_case) {
  using enum Keyword::Kind;
  // Returns the word's one-based position in `words`, or 0. Names may be shortened to three
  // letters.
  const auto among = [&](std::initializer_list<absl::string_view> words, bool names = false) {
    const auto* const found = std::ranges::find_if(words, [&](absl::string_view word) {
      return names && lower_case.size() >= 3 ? absl::StartsWith(word, lower_case)
                                             : word == lower_case;
    });
    return found == words.end() ? 0 : static_cast<int>(found - words.begin()) + 1;
  };
  if (among({"t", "j", "jd", "julian", "y", "m", "d", "h", "mm", "s"})) return Keyword{kLabel};
  if (const int month = among({"january", "february", "march", "april", "may", "june", "july",
                               "august", "september", "october", "november", "december"},
                              true)) {
    return Keyword{kMonth, month};
  }
  if (among({"monday", "tuesday", "wednesday", "weds", "thursday", "friday", "saturday", "sunday"},
            true)) {
    return Keyword{kWeekday};
  }
  if (const int half = among({"am", "pm"})) return Keyword{kHalfOfDay, half - 1};
  if (const int era = among({"ad", "bc"})) return Keyword{kEra, era - 1};
  if (const int day = among({"yesterday", "today", "tomorrow"}))
    return Keyword{kRelativeDay, day - 2};
  if (among({"now", "allballs", "epoch", "infinity", "-infinity"})) return Keyword{kSpecial};
  if (among({"dst"})) return Keyword{kDaylight};
  if (among({"at", "on"})) return Keyword{kNoise};
  return std::nullopt;
}

absl::StatusOr<int64_t> TakeInteger(absl::string_view* text, int64_t max) {
  const size_t sign = absl::StartsWith(*text, "-") || absl::StartsWith(*text, "+");
  size_t end = sign;
  while (end < text->size() && absl::ascii_isdigit((*text)[end])) ++end;
  if (end == sign) return 0;
  int64_t value = 0;
  if (!absl::SimpleAtoi(text->substr(0, end), &value) || value > max || value < -max - 1) {
    return FieldOverflow();
  }
  text->remove_prefix(end);
  return value;
}

absl::StatusOr<double> ParseFraction(absl::string_view text) {
  if (text.empty() || text == ".") return 0;
  double value = 0;
  if (text[0] != '.' || !absl::SimpleAtod(text, &value)) return BadSyntax();
  return value;
}

absl::StatusOr<Clock> ParseClock(absl::string_view text, bool prefer_seconds) {
  Clock time;
  ASSIGN_OR_RETURN(time.hour, TakeInteger(&text, INT64_MAX));
  if (!absl::ConsumePrefix(&text, ":")) return BadSyntax();
  ASSIGN_OR_RETURN(time.minute, TakeInteger(&text));
  if (absl::ConsumePrefix(&text, ":")) {
    ASSIGN_OR_RETURN(time.second, TakeInteger(&text));
  } else if (prefer_seconds || !text.empty()) {
    time = {.minute = time.hour, .second = time.minute};
  }
  ASSIGN_OR_RETURN(const double fraction, ParseFraction(text));
  time.microsecond = std::llrint(fraction * kPerSecond);
  if (time.minute < 0 || time.minute > 59 || time.second < 0 || time.second > 60) {
    return FieldOverflow();
  }
  return time;
}

}  // namespace sql::datetime
