#include "sql/extensions/trigrams/trigrams.h"

#include <algorithm>
#include <string>
#include <utility>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/letters.h"
#include "sql/engine/expression/patterns/regex_pattern.h"
#include "sql/engine/expression/terms/distinct_list.h"
#include "sql/engine/expression/terms/value_terms.h"
#include "sql/extensions/search/tsquery.h"

namespace sql {
namespace {

uint32_t CodeOfTrigram(char32_t first, char32_t second, char32_t third) {
  if ((first | second | third) < 0x80) return first << 16 | second << 8 | third;
  std::string bytes;
  for (const char32_t character : {first, second, third}) AppendCharacter(&bytes, character);
  const uint32_t sum = search::ChecksumOf(bytes);
  return (sum & 0xFF) << 16 | (sum & 0xFF00) | (sum >> 16 & 0xFF);
}

// Collects the trigrams of a text of which only fragments may be known.
class TrigramCollector {
 public:
  void Add(char32_t character) {
    character = LowerCharacter(character);
    if (!IsOfClass(character, CharacterClass::kAlnum)) return AddBoundary();
    if (first_ != kUnknown)
      trigrams_.push_back({CodeOfTrigram(first_, second_, character), second_ == ' '});
    first_ = std::exchange(second_, character);
  }
  // Moves at most `count` characters from the start of `text`.
  void AddText(absl::string_view* text, size_t count) {
    for (; !text->empty() && count > 0; --count) {
      Add(FirstCharacter(*text));
      text->remove_prefix(std::min(text->size(), CharacterBytes(text->front())));
    }
  }
  // Adds a place that is not inside a word.
  void AddBoundary() {
    if (first_ != kUnknown && second_ != ' ')
      trigrams_.push_back({.code = CodeOfTrigram(first_, second_, ' '), .ends_word = true});
    first_ = second_ = ' ';
  }
  // Adds unknown text.
  void AddGap() { first_ = second_ = kUnknown; }

  std::vector<Trigram> Take() { return std::exchange(trigrams_, {}); }

 private:
  static constexpr char32_t kUnknown = 0;

  char32_t first_ = kUnknown;  // The last two characters.
  char32_t second_ = kUnknown;
  std::vector<Trigram> trigrams_;
};

std::string TermOfCode(uint32_t code) {
  return {static_cast<char>(code >> 16), static_cast<char>(code >> 8), static_cast<char>(code)};
}

Terms TermsOfCodes(const std::vector<Trigram>& trigrams) {
  DistinctList<std::string> terms;
  for (const Trigram& trigram : trigrams) terms.Add(TermOfCode(trigram.code));
  return terms.Take();
}

absl::StatusOr<TermQuery> QueryEqualText(const TermRequest& request) {
  return QuerySimilar(request, 1);
}

absl::StatusOr<TermQuery> QueryLike(const TermRequest& request) {
  TrigramCollector collector;
  collector.AddBoundary();
  bool escaped = false;
  for (absl::string_view rest = request.value.text(); !rest.empty();
       rest.remove_prefix(std::min(rest.size(), CharacterBytes(rest[0])))) {
    if (!escaped && (rest[0] == '%' || rest[0] == '_')) {
      collector.AddGap();
    } else if (escaped || rest[0] != '\\') {
      collector.Add(FirstCharacter(rest));
    }
    escaped = !escaped && rest[0] == '\\';
  }
  collector.AddBoundary();
  return TermQuery::AllOf(request.Each(TermsOfCodes(collector.Take())));
}

// Whether all characters of the set have the same lower case.
bool IsOneLetter(const regex::CharacterSet& set) {
  if (set.negated || !set.classes.empty() || set.ranges.size() != 1) return false;
  const auto [low, high] = set.ranges.front();
  // Some capitals have two small forms, such as the Greek sigma and the Turkish i.
  const bool ambiguous = low != LowerCharacter(low) && (low >= 0x80 || low == 'I' || low == 'S');
  return low == high && !(set.any_case && ambiguous);
}

TermQuery QueryRegexNode(const TermRequest& request, const regex::Node& node);

// Adds the node's literal characters to `collector`, and what its other parts need to `parts`.
void CollectRegexNode(const TermRequest& request, const regex::Node& node,
                      TrigramCollector* collector, std::vector<TermQuery>* parts) {
  using Kind = regex::Node::Kind;
  // Under the collation "C", a word may end at a letter that trigrams count as part of it.
  const regex::Constraint last_boundary =
      request.test.Has(kCorrected) ? regex::Constraint::kLineEnd : regex::Constraint::kWordEdge;
  if (node.kind == Kind::kSequence || node.kind == Kind::kCapture) {
    for (const regex::Node& child : node.children)
      CollectRegexNode(request, child, collector, parts);
  } else if (node.kind == Kind::kCharacter && IsOneLetter(node.characters)) {
    collector->Add(node.characters.ranges.front().first);
  } else if (node.kind == Kind::kConstraint && node.constraint <= last_boundary) {
    collector->AddBoundary();
  } else {
    collector->AddGap();
    if (node.kind != Kind::kChoice && (node.kind != Kind::kRepeat || node.min == 0)) return;
    std::vector<TermQuery> choices;
    choices.reserve(node.children.size());
    for (const regex::Node& child : node.children)
      choices.push_back(QueryRegexNode(request, child));
    parts->push_back(TermQuery::AnyOf(std::move(choices)));
  }
}

TermQuery QueryRegexNode(const TermRequest& request, const regex::Node& node) {
  TrigramCollector collector;
  std::vector<TermQuery> parts;
  CollectRegexNode(request, node, &collector, &parts);
  parts.push_back(TermQuery::AllOf(request.Each(TermsOfCodes(collector.Take()))));
  return TermQuery::AllOf(std::move(parts));
}

template <bool kAnyCase>
absl::StatusOr<TermQuery> QueryRegex(const TermRequest& request) {
  const auto pattern = regex::ParsePattern(request.value.text(), kAnyCase ? "i" : "");
  // The operator reports a bad pattern when it tests a row.
  return pattern.ok() ? QueryRegexNode(request, pattern->root) : TermQuery();
}

}  // namespace

PatternQueries TrigramQueries() {
  return {QueryEqualText, QueryLike, QueryRegex<false>, QueryRegex<true>};
}

std::vector<Trigram> TrigramsOf(absl::string_view text) {
  TrigramCollector collector;
  collector.AddBoundary();
  collector.AddText(&text, text.size());
  collector.AddBoundary();
  return collector.Take();
}

std::vector<uint32_t> TrigramSetOf(absl::string_view text) {
  constexpr size_t kCharactersAtOnce = 4096;
  DistinctList<uint32_t> codes;
  TrigramCollector collector;
  collector.AddBoundary();
  for (bool first = true; !text.empty() && (first || !runtime::Interrupted()); first = false) {
    collector.AddText(&text, kCharactersAtOnce);
    if (text.empty()) collector.AddBoundary();
    for (const Trigram& trigram : collector.Take()) codes.Add(trigram.code);
  }
  return codes.Take();
}

Terms TermsOfTrigrams(size_t, const Type&, const Datum& value) {
  const std::vector<uint32_t> codes = TrigramSetOf(value.text());
  Terms terms(codes.size());
  std::ranges::transform(codes, terms.begin(), TermOfCode);
  return terms;
}

TermQuery QuerySimilar(const TermRequest& request, double threshold) {
  TermQuery query{.parts =
                      request.Each(TermsOfTrigrams(request.column, request.type, request.value))};
  // Similarities are of the type real, and must round here as they do there.
  const auto all = static_cast<float>(query.parts.size());
  while (query.needed < query.parts.size() && static_cast<float>(query.needed) / all < threshold)
    ++query.needed;
  return query;
}

}  // namespace sql
