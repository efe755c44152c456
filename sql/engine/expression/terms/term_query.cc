#include "sql/engine/expression/terms/term_query.h"

#include <algorithm>
#include <utility>

namespace sql {

TermQuery TermQuery::AllOf(std::vector<TermQuery> parts) {
  const size_t needed = parts.size();
  return {.needed = needed, .parts = std::move(parts)};
}

TermQuery TermQuery::AnyOf(std::vector<TermQuery> parts) {
  return {.needed = 1, .parts = std::move(parts)};
}

TermQuery Simplified(TermQuery query) {
  constexpr size_t kIntersectedMax = 16;
  if (query.terms) return query;
  TermQuery simple{.needed = query.needed};
  for (TermQuery& part : query.parts) {
    if (simple.needed == 0) break;
    part = Simplified(std::move(part));
    if (part.holds_always()) {
      --simple.needed;
    } else if (!part.holds_never()) {
      simple.parts.push_back(std::move(part));
    }
  }
  if (simple.holds_always()) return {};
  if (simple.holds_never()) return TermQuery::AnyOf({});
  if (simple.parts.size() == 1) return std::move(simple.parts.front());
  if (simple.needed == simple.parts.size() && simple.needed > kIntersectedMax) {
    simple.needed = kIntersectedMax;
    simple.parts.resize(kIntersectedMax);
  }
  return simple;
}

std::vector<TermQuery> TermRequest::Each(std::vector<std::string> terms) const {
  std::ranges::sort(terms);
  terms.erase(std::unique(terms.begin(), terms.end()), terms.end());
  std::vector<TermQuery> queries;
  queries.reserve(terms.size());
  for (std::string& term : terms) queries.push_back({.terms = TermRange{column, std::move(term)}});
  return queries;
}

TermQuery TermRequest::Range(std::string first, std::string last) const {
  return {.terms = TermRange{column, std::move(first), std::move(last)}};
}

}  // namespace sql
