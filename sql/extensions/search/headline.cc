#include "sql/extensions/search/headline.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/number_text.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/search/matching.h"

namespace sql::search {
namespace {

// --- Options ---

// Takes a bare value, or one in single or double quotes.
std::optional<std::string> TakeOptionValue(absl::string_view* rest) {
  if (absl::StartsWith(*rest, "E'")) rest->remove_prefix(1);
  if (rest->empty()) return std::nullopt;
  const char quote = rest->front();
  if (quote != '\'' && quote != '"') {
    const absl::string_view bare = rest->substr(0, rest->find_first_of(", \t\n\r", 1));
    rest->remove_prefix(bare.size());
    return std::string(bare);
  }
  std::string value;
  for (size_t at = 1; at < rest->size(); ++at) {
    const char next = (*rest)[at];
    const bool escapes = next == quote || (next == '\\' && quote == '\'');
    if (escapes && at + 1 < rest->size() && (*rest)[at + 1] == next) {
      ++at;
    } else if (next == quote) {
      rest->remove_prefix(at + 1);
      return value;
    }
    value.push_back(next);
  }
  return std::nullopt;
}

absl::Status SetHeadlineOption(absl::string_view name, std::string value,
                               HeadlineOptions* options) {
  for (const auto& [known, number] :
       {std::pair("MaxWords", &options->max_words), std::pair("MinWords", &options->min_words),
        std::pair("ShortWord", &options->short_word),
        std::pair("MaxFragments", &options->max_fragments)}) {
    if (!absl::EqualsIgnoreCase(name, known)) continue;
    ASSIGN_OR_RETURN(const int64_t read, ParseInteger(kIntegerType, value));
    *number = static_cast<int>(read);
    return absl::OkStatus();
  }
  for (const auto& [known, text] :
       {std::pair("StartSel", &options->start), std::pair("StopSel", &options->stop),
        std::pair("FragmentDelimiter", &options->delimiter)}) {
    if (!absl::EqualsIgnoreCase(name, known)) continue;
    *text = std::move(value);
    return absl::OkStatus();
  }
  if (!absl::EqualsIgnoreCase(name, "HighlightAll")) {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("unrecognized headline parameter: \"", name, "\""));
  }
  options->highlight_all = ParseBoolean(value).value_or(false);
  return absl::OkStatus();
}

const char* ProblemOf(const HeadlineOptions& options) {
  if (options.highlight_all) return nullptr;
  if (options.min_words >= options.max_words) return "MinWords should be less than MaxWords";
  if (options.min_words <= 0) return "MinWords should be positive";
  if (options.short_word < 0) return "ShortWord should be >= 0";
  return options.max_fragments < 0 ? "MaxFragments should be >= 0" : nullptr;
}

// --- Excerpts ---

// Such a token is followed by its parts, which stand for it.
bool HasParts(TokenKind kind) {
  return kind == TokenKind::kUrl || kind == TokenKind::kHyphenated ||
         kind == TokenKind::kAsciiHyphenated || kind == TokenKind::kNumHyphenated;
}
bool CountsAsWord(TokenKind kind) {
  return kind != TokenKind::kBlank && kind != TokenKind::kTag && !HasParts(kind);
}
bool MayEndExcerpt(TokenKind kind) {
  using enum TokenKind;
  constexpr TokenKind kOthers[] = {kScientific, kVersion,  kFloat, kSigned,
                                   kUnsigned,   kProtocol, kEntity};
  return CountsAsWord(kind) && std::ranges::count(kOthers, kind) == 0;
}

// The tokens from `first` to `last`.
struct Excerpt {
  int first = 0;
  int last = -1;
};

// A hit is a token that the query names. A cover is a shortest excerpt from a given hit on that
// matches the query.
class Highlighter {
 public:
  Highlighter(const Query* query, const HeadlineOptions* options)
      : query_(*query), options_(*options) {}

  void Add(const Analyzed& word) {
    if (word.dictionary != nullptr) place_ = std::min(place_ + 1, kPlaceMax);
    const size_t before = occurrences_.size();
    for (size_t at = 0; at < query_.items.size() && !word.lexeme.empty(); ++at) {
      const QueryItem& item = query_[at];
      if (item.kind == ItemKind::kLexeme &&
          (item.prefix ? absl::StartsWith(word.lexeme, item.lexeme) : word.lexeme == item.lexeme))
        occurrences_.push_back({at, place_});
    }
    if (occurrences_.size() > before) hits_.push_back({size(), before, occurrences_.size()});
    tokens_.push_back(word.token);
    shown_.push_back(false);
    // As in PostgreSQL, a word counts once for each lexeme of the query that it matches.
    const int count = std::max(1, static_cast<int>(occurrences_.size() - before));
    words_before_.push_back(words_before_.back() + (CountsAsWord(word.token.kind) ? count : 0));
    hits_before_.push_back(static_cast<int>(hits_.size()));
  }

  absl::StatusOr<std::string> Finish() {
    if (options_.max_fragments != 0) {
      ShowFragments();
    } else {
      Show(options_.highlight_all ? Excerpt{0, size() - 1} : BestExcerpt());
    }
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    std::string text;
    bool started = false;
    for (int at = 0; at < size(); ++at) {
      if (!shown_[at]) continue;
      if (std::exchange(started, true) && !shown_[at - 1])
        RETURN_IF_ERROR(AppendLimited(&text, {options_.delimiter}));
      const Token& token = tokens_[at];
      if (token.kind == TokenKind::kTag && !options_.highlight_all) {
        text.push_back(' ');
      } else if (!HasParts(token.kind)) {
        RETURN_IF_ERROR(IsHit(at)
                            ? AppendLimited(&text, {options_.start, token.text, options_.stop})
                            : AppendLimited(&text, {token.text}));
      }
    }
    return text;
  }

 private:
  struct Hit {
    int token;
    size_t begin, end;  // Its part of occurrences_.
  };

  int size() const { return static_cast<int>(tokens_.size()); }
  int Words(Excerpt part) const { return words_before_[part.last + 1] - words_before_[part.first]; }
  int Hits(Excerpt part) const { return hits_before_[part.last + 1] - hits_before_[part.first]; }
  bool IsHit(int at) const { return Hits({at, at}) > 0; }
  bool IsGoodEnd(int at) const {
    return IsHit(at) ||
           (MayEndExcerpt(tokens_[at].kind) && std::ssize(tokens_[at].text) > options_.short_word);
  }
  bool IsFull(Excerpt part) const { return Words(part) >= options_.max_words; }
  bool IsShort(Excerpt part) const { return Words(part) < options_.min_words; }
  void Show(Excerpt part) {
    for (int at = part.first; at <= part.last; ++at) shown_[at] = true;
  }

  std::vector<Excerpt> Covers() const {
    const double tokens_max =
        std::max(10.0 * options_.max_words, 100.0) * std::max(options_.max_fragments, 1);
    std::vector<Excerpt> covers;
    for (auto first = hits_.begin(); first != hits_.end(); ++first) {
      for (auto last = first; last != hits_.end() && last->token - first->token < tokens_max;
           ++last) {
        if (runtime::Interrupted()) return {};
        if (Matches(query_, absl::MakeConstSpan(occurrences_)
                                .subspan(first->begin, last->end - first->begin))) {
          covers.push_back({first->token, last->token});
          break;
        }
      }
    }
    return covers;
  }

  Excerpt Beginning() const {
    Excerpt part;
    while (part.last + 1 < size() && IsShort(part)) ++part.last;
    return part;
  }

  // Cuts the cover, or else lengthens it: forwards, and then backwards if the text ends.
  Excerpt Fitted(Excerpt cover) const {
    Excerpt part{cover.first, cover.first};
    while (part.last < cover.last && !IsFull(part)) ++part.last;
    if (IsFull(part)) {
      // As in PostgreSQL, the search for a good end starts one token too far, without its word.
      int words = Words(part);
      for (int at = std::min(part.last + 1, cover.last);
           words > options_.min_words && !IsGoodEnd(at); --at) {
        words -= Words({at, at});
        part.last = at - 1;
      }
      return part;
    }
    while (part.last + 1 < size() && !IsFull(part) && (IsShort(part) || !IsGoodEnd(part.last)))
      ++part.last;
    if (!IsShort(part)) return part;
    while (part.first > 0 && !IsFull(part) && (IsShort(part) || !IsGoodEnd(part.first)))
      --part.first;
    return part;
  }

  // Prefers a whole cover, then many hits, then a good end.
  Excerpt BestExcerpt() const {
    Excerpt best = Beginning();
    std::tuple<bool, int, bool> best_score = {false, -1, false};
    for (const Excerpt cover : Covers()) {
      const Excerpt part = Fitted(cover);
      const std::tuple score(part.last >= cover.last, Hits(part), IsGoodEnd(part.last));
      if (score > best_score) std::tie(best, best_score) = std::pair(part, score);
    }
    return best;
  }

  // Divides the covers into pieces that start and end with a hit, and have about MaxWords at most.
  std::vector<Excerpt> Fragments() const {
    std::vector<Excerpt> fragments;
    for (const Excerpt cover : Covers()) {
      for (int at = cover.first; at <= cover.last && !runtime::Interrupted(); ++at) {
        if (!IsHit(at)) continue;
        Excerpt part{at, at};
        while (part.last < cover.last && !IsFull({at, part.last - 1})) ++part.last;
        while (!IsHit(part.last)) --part.last;
        fragments.push_back(part);
        at = part.last;
      }
    }
    return fragments;
  }

  // Spends half of the spare words before the fragment, and the rest after it.
  Excerpt Stretched(Excerpt core) const {
    const int before_max = (options_.max_words - Words(core)) / 2;
    Excerpt part = core;
    while (part.first > 0 && !shown_[part.first - 1] && Words(part) - Words(core) < before_max)
      --part.first;
    while (!IsGoodEnd(part.first)) ++part.first;
    while (part.last + 1 < size() && !shown_[part.last + 1] && !IsFull(part)) ++part.last;
    while (!IsGoodEnd(part.last)) --part.last;
    return part;
  }

  // Prefers many hits, then few words.
  void ShowFragments() {
    std::vector<Excerpt> left = Fragments();
    if (left.empty() || options_.max_fragments < 0) return Show(Beginning());
    for (int i = 0; i < options_.max_fragments && !left.empty() && !runtime::Interrupted(); ++i) {
      const Excerpt part = Stretched(*std::ranges::min_element(
          left, {}, [&](Excerpt one) { return std::pair(-Hits(one), Words(one)); }));
      Show(part);
      std::erase_if(left,
                    [&](Excerpt one) { return one.first <= part.last && one.last >= part.first; });
    }
  }

  const Query& query_;
  const HeadlineOptions& options_;
  int place_ = 0;
  std::vector<Token> tokens_;
  std::vector<bool> shown_;
  // These two have an entry for each token, and one for the end.
  std::vector<int> words_before_ = {0};
  std::vector<int> hits_before_ = {0};
  std::vector<Hit> hits_;
  std::vector<Occurrence> occurrences_;
};

}  // namespace

absl::StatusOr<HeadlineOptions> ParseHeadlineOptions(absl::string_view text) {
  HeadlineOptions options;
  for (absl::string_view rest = text;;) {
    rest.remove_prefix(std::min(rest.size(), rest.find_first_not_of(", \t\n\r")));
    if (rest.empty()) break;
    const size_t equals = std::min(rest.find('='), rest.size());
    absl::string_view name = absl::StripTrailingAsciiWhitespace(rest.substr(0, equals));
    if (absl::ConsumePrefix(&name, "\"")) absl::ConsumeSuffix(&name, "\"");
    rest = absl::StripLeadingAsciiWhitespace(absl::ClippedSubstr(rest, equals + 1));
    std::optional<std::string> value = TakeOptionValue(&rest);
    if (!value) {
      return SqlError(sqlstate::kSyntaxError,
                      absl::StrCat("invalid parameter list format: \"", text, "\""));
    }
    RETURN_IF_ERROR(SetHeadlineOption(name, *std::move(value), &options));
  }
  if (const char* const problem = ProblemOf(options))
    return SqlError(sqlstate::kInvalidParameter, problem);
  return options;
}

absl::StatusOr<std::string> MakeHeadline(const Analyzer& analyzer, absl::string_view document,
                                         const Query& query, const HeadlineOptions& options) {
  // Each token takes about 32 bytes, and may be a single character.
  RETURN_IF_ERROR(CheckValueBytes(32 * document.size()));
  Highlighter highlighter(&query, &options);
  RETURN_IF_ERROR(analyzer.Analyze(document, [&](const Analyzed& word) { highlighter.Add(word); }));
  return highlighter.Finish();
}

}  // namespace sql::search
