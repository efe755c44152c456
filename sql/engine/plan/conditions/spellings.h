// Recognizes one condition in two spellings.
//
// pg_dump writes IN as = ANY or as OR, NOT IN as <> ALL or as AND, IS NOT DISTINCT FROM with NOT,
// and BETWEEN as two comparisons. A query must still match a definition that has passed through it.
#ifndef SQL_ENGINE_PLAN_CONDITIONS_SPELLINGS_H_
#define SQL_ENGINE_PLAN_CONDITIONS_SPELLINGS_H_

#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"

namespace sql {

// Returns the elements of a constant array or of ARRAY[...], and nothing for any other array.
std::optional<std::vector<ExpressionPtr>> ElementsOf(const ExpressionPtr& array);

// Returns the comparison that is true where this one is false.
Comparison OppositeOf(Comparison comparison);

// Whether the expressions make the same tests, once lists are written out and NOT has moved down.
// They then have the same value, also where that is null. `same_tests` compares the other tests.
bool SpellOneCondition(const Expression& a, const Expression& b,
                       absl::FunctionRef<bool(const Expression&, const Expression&)> same_tests);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_CONDITIONS_SPELLINGS_H_
