#include "sql/engine/plan/optimize/index_match.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/plan/estimates/estimates.h"

namespace sql {
namespace {

void Imply(IndexMatch* match, const KeyTest& test) {
  match->tests.push_back(test);
  if (test.exact) match->implied.push_back(test.condition);
}

// Extends each span's prefix by one column, copying the span for each value of the test.
void ExtendSpans(std::vector<KeySpan>* spans, const KeyTest& test) {
  const std::vector<ExpressionPtr>& values = test.values;
  if (test.is_null()) {
    for (KeySpan& span : *spans) {
      span.nulls.push_back(span.prefix.size());
      span.prefix.push_back(MakeConstant(kUnknownType, Datum()));
    }
    return;
  }
  if (values.size() == 1) {
    for (KeySpan& span : *spans) {
      if (test.array) span.arrays.push_back(span.prefix.size());
      span.prefix.push_back(values[0]);
    }
    return;
  }
  std::vector<KeySpan> extended;
  extended.reserve(spans->size() * values.size());
  for (const KeySpan& span : *spans) {
    for (const ExpressionPtr& value : values) {
      extended.push_back(span);
      extended.back().prefix.push_back(value);
    }
  }
  *spans = std::move(extended);
}

// An implied bound, or a further one of its end, must raise no error of its own. Nor must the
// second bound of `g BETWEEN k AND k + 1`, where k is of another table, unless a row has passed the
// first.
void AddBound(KeyTest test, size_t first_condition, IndexMatch* match) {
  const auto end = Satisfies(test.comparison, 1) ? &KeySpan::low : &KeySpan::high;
  const ExpressionPtr& value = test.values[0];
  const std::vector<KeySpan::Bound>& earlier = match->spans.front().*end;
  const bool follows = !earlier.empty() || !test.exact ||
                       (first_condition < test.condition && !AttributesOf(*value).empty());
  const KeySpan::Bound bound{.value = value,
                             .inclusive = Satisfies(test.comparison, 0),
                             .is_tested = follows && !IsHarmless(value) && !Waits(*value)};
  // A comparison of rows repeats its first bound.
  if (!earlier.empty() && bound.inclusive && Alike(*earlier.front().value, *value)) return;
  for (KeySpan& span : match->spans) (span.*end).push_back(bound);
  test.exact &= !bound.is_tested;
  match->range = true;
  Imply(match, test);
}

void AddRange(const std::vector<KeyTest>& tests, size_t column, IndexMatch* match) {
  std::optional<size_t> first_condition;
  std::array<bool, 2> has_exact = {};
  for (const KeyTest& test : tests) {
    if (test.column != column || !test.is_bound()) continue;
    // A value that waits is computed before any row, so it serves only an end without a bound.
    bool& is_bounded = has_exact[Satisfies(test.comparison, 1) ? 0 : 1];
    if (is_bounded && Waits(*test.values[0])) continue;
    is_bounded |= test.exact;
    if (!first_condition) first_condition = test.condition;
    AddBound(test, *first_condition, match);
  }
  if (first_condition) return;
  const KeyTest* const present = FindTest(
      tests, column, [](Comparison comparison) { return comparison == Comparison::kNotEqual; });
  if (present == nullptr) return;
  match->range = true;
  for (KeySpan& span : match->spans) span.not_null = true;
  Imply(match, *present);
}

void AddOverlap(const std::vector<KeyTest>& tests, size_t column, IndexMatch* match) {
  const KeyTest* const overlap = FindTest(
      tests, column, [](Comparison comparison) { return comparison == Comparison::kNone; });
  if (overlap == nullptr) return;
  match->range = true;
  match->tests.push_back(*overlap);
  for (KeySpan& span : match->spans) span.low = {{.value = overlap->values[0]}};
}

}  // namespace

IndexMatch MatchIndex(const TableColumns& table, const Index& index,
                      const std::vector<KeyTest>& tests) {
  IndexMatch match{.spans = {KeySpan{}}};
  for (const IndexColumn& column : index.columns) {
    if (column.by_extent) {
      AddOverlap(tests, column.column, &match);
      break;
    }
    const KeyTest* const equal = FindTest(tests, column.column, [](Comparison comparison) {
      return comparison == Comparison::kEqual;
    });
    if (equal == nullptr || match.spans.size() * equal->values.size() > kSpansMax) {
      AddRange(tests, column.column, &match);
      break;
    }
    ExtendSpans(&match.spans, *equal);
    match.points *= equal->length();
    if (match.single == match.prefix && match.points == 1) ++match.single;
    ++match.prefix;
    Imply(&match, *equal);
  }
  std::sort(match.implied.begin(), match.implied.end());
  match.selectivity = table.estimator->ShareOf(table, match.tests);
  return match;
}

IndexMatch MatchWholeKeys(const Table& table, const KeyTest& test) {
  IndexMatch match{.spans = {KeySpan{.whole_key = true}},
                   .prefix = table.primary().columns.size(),
                   .points = test.length(),
                   .selectivity = 0};
  ExtendSpans(&match.spans, test);
  Imply(&match, test);
  return match;
}

}  // namespace sql
