// How indexes serve LIKE, regular expressions and the equality of texts.
#include <algorithm>
#include <string>
#include <vector>

#include "sql/engine/expression/patterns/regex_pattern.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/types/extension_registrar.h"
#include "sql/engine/types/text/utf8.h"

namespace sql {
namespace {

// Only the extension that registers the queries has indexes that can ask for one.
template <IndexSupport::MakeQuery PatternQueries::* kQuery>
absl::StatusOr<TermQuery> QueryPattern(const TermRequest& request) {
  return (RecordsOfExtensions<PatternQueries>().at(0).*kQuery)(request);
}

std::string PrefixOfLike(const std::string& pattern) {
  std::string prefix;
  for (size_t i = 0; i < pattern.size() && pattern[i] != '%' && pattern[i] != '_'; ++i) {
    if (pattern[i] == '\\') ++i;
    if (i < pattern.size()) prefix += pattern[i];
  }
  return prefix;
}

// What every text that matches a part of a regular expression starts with.
struct RegexStart {
  bool anchored = false;
  std::string prefix = {};

  // Adds what the node matches first. Returns whether that is all that it matches.
  bool Add(const regex::Node& node) {
    using Kind = regex::Node::Kind;
    const auto add = [this](const regex::Node& child) { return Add(child); };
    switch (node.kind) {
      case Kind::kCharacter:
        return AddCharacter(node.characters);
      case Kind::kConstraint:
        anchored |= node.constraint == regex::Constraint::kTextBegin;
        return true;
      case Kind::kSequence:
      case Kind::kCapture:
        return std::ranges::all_of(node.children, add);
      case Kind::kRepeat:
        if (node.min > 0) Add(node.children.front());
        return false;
      case Kind::kChoice:
        AddChoice(node.children);
        return false;
      default:
        return node.kind == Kind::kLookaround;
    }
  }

  bool AddCharacter(const regex::CharacterSet& set) {
    if (!anchored || set.negated || set.any_case || !set.classes.empty() ||
        set.ranges.size() != 1 || set.ranges[0].first != set.ranges[0].second) {
      return false;
    }
    AppendCharacter(&prefix, set.ranges[0].first);
    return true;
  }

  void AddChoice(const std::vector<regex::Node>& choices) {
    const RegexStart before = *this;
    for (const regex::Node& choice : choices) {
      RegexStart own = before;
      own.Add(choice);
      if (&choice == &choices.front()) prefix = own.prefix;
      prefix.erase(std::ranges::mismatch(prefix, own.prefix).in1, prefix.end());
    }
  }
};

// The operator reports a bad pattern when it tests a row, so the index must not spare it all.
std::string PrefixOfRegex(const std::string& pattern) {
  const absl::StatusOr<regex::Pattern> parsed = regex::ParsePattern(pattern, "");
  RegexStart start;
  if (parsed.ok() && !parsed->any_case) start.Add(parsed->root);
  // Choices may share a part of a character, and an escape may name one that no text has.
  while (!CheckText(start.prefix).ok()) start.prefix.pop_back();
  return start.prefix;
}

std::string WholeText(const std::string& text) { return text; }

}  // namespace

const IndexSupport kLikeSupport{
    .terms = kTrigramTerms, .left = QueryPattern<&PatternQueries::like>, .prefix = PrefixOfLike};
const IndexSupport kAnyCaseLikeSupport{kTrigramTerms, QueryPattern<&PatternQueries::like>};
const IndexSupport kRegexSupport{
    .terms = kTrigramTerms, .left = QueryPattern<&PatternQueries::regex>, .prefix = PrefixOfRegex};
const IndexSupport kAnyCaseRegexSupport{kTrigramTerms,
                                        QueryPattern<&PatternQueries::any_case_regex>};
const IndexSupport kStartsWithSupport{.prefix = WholeText};
const IndexSupport kTextsEqualSupport{kTrigramTerms, QueryPattern<&PatternQueries::equal>,
                                      QueryPattern<&PatternQueries::equal>, nullptr,
                                      &kComparisonSupport};

}  // namespace sql
