#include "sql/extensions/search/lexeme_terms.h"

#include <utility>
#include <vector>

#include "sql/extensions/search/tsquery.h"
#include "sql/extensions/search/tsvector.h"

namespace sql {
namespace {

// A phrase needs both of its operands. No term shows that a lexeme is absent.
TermQuery QuerySubtree(const TermRequest& request, const search::Query& query, size_t at) {
  using search::ItemKind;
  const search::QueryItem& item = query[at];
  if (item.kind == ItemKind::kNot) return {};
  if (item.kind == ItemKind::kLexeme)
    return item.prefix ? request.Range(item.lexeme, item.lexeme) : request.Each({item.lexeme})[0];
  std::vector<TermQuery> parts;
  for (; query[at].kind == item.kind; at = query.Left(at))
    parts.push_back(QuerySubtree(request, query, search::Query::Right(at)));
  parts.push_back(QuerySubtree(request, query, at));
  return item.kind == ItemKind::kOr ? TermQuery::AnyOf(std::move(parts))
                                    : TermQuery::AllOf(std::move(parts));
}

absl::StatusOr<TermQuery> QueryLexemes(const TermRequest& request) {
  const search::Query query = search::ReadTsquery(request.value);
  return query.empty() ? TermQuery::AnyOf({}) : QuerySubtree(request, query, query.root());
}

}  // namespace

const IndexSupport kVectorMatchesSupport{kLexemeTerms, QueryLexemes};
const IndexSupport kQueryMatchesSupport{kLexemeTerms, nullptr, QueryLexemes};

Terms TermsOfTsvector(size_t, const Type&, const Datum& value) {
  Terms terms;
  for (const search::StoredLexeme& lexeme : search::ReadTsvector(value))
    terms.emplace_back(lexeme.text);
  return terms;
}

}  // namespace sql
