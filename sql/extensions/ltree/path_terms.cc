#include "sql/extensions/ltree/path_terms.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/terms/distinct_list.h"
#include "sql/engine/expression/terms/value_terms.h"
#include "sql/extensions/ltree/ltree.h"

namespace sql::ltree {
namespace {

// A search looks at about this much of a path, since the index cuts longer terms anyway.
constexpr size_t kSearchedBytes = 128;

std::string TermOf(std::string path) {
  return TermsOfValue(0, {TypeId::kLtree}, Datum(std::move(path))).front();
}

// The slash comes right after the dot, and before every character of a label.
TermQuery Descendants(const TermRequest& request, const std::string& path) {
  return path.empty() ? TermQuery() : request.Range(TermOf(path), TermOf(path + '/'));
}

TermQuery Ancestors(const TermRequest& request, const std::string& path) {
  Terms terms = {TermOf("")};
  size_t end = 0;
  while (end < std::min(path.size(), kSearchedBytes)) {
    end = std::min(path.find('.', end + 1), path.size());
    terms.push_back(TermOf(path.substr(0, end)));
  }
  std::vector<TermQuery> parts = request.Each(std::move(terms));
  if (end < path.size()) parts.push_back(Descendants(request, path.substr(0, end)));
  return TermQuery::AnyOf(std::move(parts));
}

bool FixesStartOfLabel(const Level& level) {
  const auto is_loose = [](const LabelPattern& each) { return each.any_case || each.by_words; };
  return !level.negated && level.min > 0 && !level.choices.empty() &&
         std::ranges::none_of(level.choices, is_loose);
}

// Uses the plain labels at the start of the pattern, and the choices of the next level.
absl::StatusOr<TermQuery> PossibleMatches(const TermRequest& request, const std::string& pattern) {
  ASSIGN_OR_RETURN(const std::vector<Level> levels, ReadLevels(pattern));
  std::string start;
  for (const Level& level : levels) {
    if (!FixesStartOfLabel(level) || start.size() > kSearchedBytes)
      return Descendants(request, start);
    if (!start.empty()) start += '.';
    if (level.max == 1 && level.choices.size() == 1 && !level.choices[0].prefix) {
      absl::StrAppend(&start, level.choices[0].label);
      continue;
    }
    std::vector<TermQuery> parts;
    for (const LabelPattern& choice : level.choices) {
      const std::string path = absl::StrCat(start, choice.label);
      parts.push_back(choice.prefix ? request.Range(TermOf(path), TermOf(path + '\xFF'))
                                    : Descendants(request, path));
    }
    return TermQuery::AnyOf(std::move(parts));
  }
  return TermQuery::AnyOf(request.Each({TermOf(start)}));
}

template <auto kFind>
absl::StatusOr<TermQuery> QueryPaths(const TermRequest& request) {
  if (request.value.kind() != Datum::Kind::kArray) return kFind(request, request.value.text());
  std::vector<TermQuery> parts;
  for (const Datum& each : request.value.array().elements) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    if (each.is_null()) return TermQuery();  // The operator reports it.
    ASSIGN_OR_RETURN(parts.emplace_back(), absl::StatusOr<TermQuery>(kFind(request, each.text())));
  }
  return TermQuery::AnyOf(std::move(parts));
}

// An ltree has the first kind, which also serves comparisons. An array has the second.
constexpr auto kTermKinds = static_cast<TermKind>(kValueTerms | kPathTerms);

}  // namespace

const IndexSupport kAncestorSupport{kTermKinds, QueryPaths<Ancestors>, QueryPaths<Descendants>};
const IndexSupport kDescendantSupport{kTermKinds, QueryPaths<Descendants>, QueryPaths<Ancestors>};
const IndexSupport kPatternSupport{kTermKinds, QueryPaths<PossibleMatches>,
                                   QueryPaths<PossibleMatches>};

Terms TermsOfPaths(size_t, const Type&, const Datum& value) {
  DistinctList<std::string> terms;
  for (const Datum& path : value.array().elements) {
    if (!path.is_null() && !terms.interrupted()) terms.Add(TermOf(path.text()));
  }
  return terms.Take();
}

}  // namespace sql::ltree
