// Term tests: the conditions that an inverted index can answer. The operator's IndexSupport and
// the column's operator class say which they are (sql/engine/expression/terms).
#ifndef SQL_ENGINE_PLAN_TERM_TESTS_H_
#define SQL_ENGINE_PLAN_TERM_TESTS_H_

#include <optional>

#include "absl/types/span.h"
#include "sql/engine/plan/key_tests.h"

namespace sql {

struct TermSpan {
  KeySpan span;
  double selectivity = 1;
};

// Returns the span in which an inverted index has the rows that satisfy all `conditions`, if it
// can answer any of them.
std::optional<TermSpan> TermSpanFor(const TableColumns& table, const Index& index,
                                    absl::Span<const ExpressionPtr> conditions);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_TERM_TESTS_H_
