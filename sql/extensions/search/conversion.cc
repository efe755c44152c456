#include "sql/extensions/search/conversion.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/letters.h"
#include "sql/extensions/search/tsquery.h"

namespace sql::search {
namespace {

// Pushes one operand: the lexemes of `written.lexeme`, joined by `kind`.
absl::Status PushWords(const Analyzer& analyzer, QueryItem written, ItemKind kind,
                       QueryBuilder* builder) {
  const std::string text = std::move(written.lexeme);
  int distance = 0;
  bool started = false;
  RETURN_IF_ERROR(analyzer.Analyze(text, [&](Analyzed word) {
    if (word.dictionary != nullptr) distance = std::min(distance + 1, kDistanceMax);
    if (word.lexeme.empty()) return;
    written.lexeme = std::move(word.lexeme);
    builder->Push(written);
    if (std::exchange(started, true)) builder->Apply(kind, distance);
    distance = 0;
  }));
  if (!started) builder->PushStopWord();
  return builder->status();
}

absl::StatusOr<Datum> QueryOfWords(const Analyzer& analyzer, absl::string_view text,
                                   ItemKind kind) {
  QueryBuilder builder;
  RETURN_IF_ERROR(PushWords(analyzer, {.lexeme = std::string(text)}, kind, &builder));
  return builder.Finish();
}

// The syntax of web search ignores the operators of tsquery.
constexpr absl::string_view kIgnoredInWebSearch = "!&|()<";

bool IsWebSeparator(absl::string_view rest) {
  return absl::StrContains(kIgnoredInWebSearch, rest[0]) ||
         IsOfClass(FirstCharacter(rest), CharacterClass::kSpace);
}

// Returns whether anything is left.
bool SkipWebSeparators(absl::string_view* rest) {
  while (!rest->empty() && IsWebSeparator(*rest))
    rest->remove_prefix(CharacterBytes(rest->front()));
  return !rest->empty();
}

// Takes a text in quotes, or a word.
absl::string_view TakeWebOperand(absl::string_view* rest) {
  const bool quoted = absl::ConsumePrefix(rest, "\"");
  size_t end = 0;
  for (; end < rest->size() && (*rest)[end] != '"'; end += CharacterBytes((*rest)[end])) {
    if (!quoted && end > 0 && ((*rest)[end] == ':' || IsWebSeparator(rest->substr(end)))) break;
  }
  const absl::string_view operand = rest->substr(0, end);
  *rest = absl::ClippedSubstr(*rest, quoted ? end + 1 : end);
  return operand;
}

// The word "or" is an operator if something follows it.
bool TakeWebOr(absl::string_view* rest) {
  if (rest->size() < 3 || !absl::StartsWithIgnoreCase(*rest, "or")) return false;
  const absl::string_view after = rest->substr(2);
  if (after[0] == '-' || IsOfClass(FirstCharacter(after), CharacterClass::kWord) ||
      absl::StripLeadingAsciiWhitespace(after.substr(CharacterBytes(after[0]))).empty())
    return false;
  *rest = after;
  return true;
}

}  // namespace

absl::Status VectorBuilder::Add(absl::string_view text, bool separate) {
  bool added = false;
  RETURN_IF_ERROR(analyzer_.Analyze(text, [&](Analyzed word) {
    if (word.dictionary != nullptr) place_ = std::min(place_ + 1, kPlaceMax);
    // Finish() fails beyond this size.
    if (word.lexeme.empty() || bytes_ > kContentBytesMax) return;
    added = true;
    const auto [entry, is_new] = lexemes_.try_emplace(std::move(word.lexeme));
    if (is_new) bytes_ += entry->first.size();
    if (entry->second.size() < kPositionsMax - 1) entry->second.push_back({place_});
  }));
  if (separate && added) ++place_;
  return absl::OkStatus();
}

absl::StatusOr<Datum> VectorBuilder::Finish() {
  std::vector<Lexeme> lexemes;
  lexemes.reserve(lexemes_.size());
  for (auto& [text, positions] : lexemes_) lexemes.push_back({text, std::move(positions)});
  return MakeTsvector(std::move(lexemes));
}

absl::StatusOr<Datum> QueryFromSyntax(const Analyzer& analyzer, absl::string_view text) {
  return ParseTsquery(text, [&](QueryItem written, QueryBuilder* builder) {
    return PushWords(analyzer, std::move(written), ItemKind::kPhrase, builder);
  });
}

absl::StatusOr<Datum> QueryFromWords(const Analyzer& analyzer, absl::string_view text) {
  return QueryOfWords(analyzer, text, ItemKind::kAnd);
}

absl::StatusOr<Datum> QueryFromPhrase(const Analyzer& analyzer, absl::string_view text) {
  return QueryOfWords(analyzer, text, ItemKind::kPhrase);
}

// The builder holds the alternatives before the last "or", and the conjunction after it.
absl::StatusOr<Datum> QueryFromWebSearch(const Analyzer& analyzer, absl::string_view text) {
  QueryBuilder builder;
  builder.PushStopWord();
  builder.PushStopWord();
  while (SkipWebSeparators(&text)) {
    size_t negations = 0;
    while (SkipWebSeparators(&text) && absl::ConsumePrefix(&text, "-")) ++negations;
    RETURN_IF_ERROR(PushWords(analyzer, {.lexeme = std::string(TakeWebOperand(&text))},
                              ItemKind::kPhrase, &builder));
    for (; negations > 0; --negations) builder.Apply(ItemKind::kNot);
    builder.Apply(ItemKind::kAnd);
    if (SkipWebSeparators(&text) && TakeWebOr(&text)) {
      builder.Apply(ItemKind::kOr);
      builder.PushStopWord();
    }
  }
  builder.Apply(ItemKind::kOr);
  return builder.Finish();
}

}  // namespace sql::search
