// The terms that are whole values (btree_gin). A search can use their order.
#include <string>
#include <utility>
#include <vector>

#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/terms/value_terms.h"
#include "sql/engine/rows/key_datum.h"

namespace sql {
namespace {

template <bool kColumnFirst>
absl::StatusOr<TermQuery> QueryComparison(const TermRequest& request) {
  Terms terms = TermsOfValue(request.column, request.type, request.value);
  if (request.test.comparison == Comparison::kEqual)
    return TermQuery::AllOf(request.Each(std::move(terms)));
  const bool below = Satisfies(request.test.comparison, kColumnFirst ? -1 : 1);
  return below ? request.Range("", terms.front()) : request.Range(terms.front(), "");
}

}  // namespace

const IndexSupport kComparisonSupport{kValueTerms, QueryComparison<true>, QueryComparison<false>};

Terms TermsOfValue(size_t, const Type& type, const Datum& value) {
  storage::KeyBuilder key;
  AppendToKey(type, {}, value, &key);
  return {key.Take()};
}

}  // namespace sql
