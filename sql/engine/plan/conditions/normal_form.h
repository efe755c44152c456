// The normal form of conditions. Indexes, implication and pruning read only this form.
//
//   written                           normal form
//   NOT (a AND b), NOT NOT a          NOT a OR NOT b; a
//   NOT (k >= 5), NOT (s LIKE p)      k < 5; s NOT LIKE p
//   5 > k                             k < 5
//   a = true, a <> false, a = false   a; a; NOT a
//   a IS TRUE, a IS FALSE             a; NOT a, where null counts as false
//   k = ANY (ARRAY[1, 2]), k IN (1)   k IN (1, 2); k = 1
//   k IS DISTINCT FROM 5              k IS NULL OR k <> 5
//   f(k) BETWEEN 1 AND 2              f(k) >= 1 AND f(k) <= 2, if f(k) is cheap
//
// No AND has an AND as a term, and no OR an OR. NOT stands only on a test that has no opposite,
// such as IN and IS NULL. Terms keep their order, and a term that may fail keeps its guards. The
// arguments of calls stay as they are. Fold a condition first, so that its constants show.
#ifndef SQL_ENGINE_PLAN_CONDITIONS_NORMAL_FORM_H_
#define SQL_ENGINE_PLAN_CONDITIONS_NORMAL_FORM_H_

#include <optional>
#include <vector>

#include "sql/engine/expression/expression.h"

namespace sql {

// The result has the condition's value, also where that is null.
ExpressionPtr NormalForm(const ExpressionPtr& condition);
// The result is true exactly where the condition is, so it serves as a filter.
ExpressionPtr NormalFilter(const ExpressionPtr& condition);

// A term in normal form tests a boolean `key` without a comparison. Returns the value that the key
// has where the term holds, or nullopt if the term is neither the key nor its negation.
std::optional<bool> ValueThatTermGives(const ExpressionPtr& term, const ExpressionPtr& key);
// Returns the column if the term is a column or its negation, and else null.
const ColumnRef* TestedBoolean(const ExpressionPtr& term);

// Returns the elements of a constant array or of ARRAY[...], and nothing for any other array.
std::optional<std::vector<ExpressionPtr>> ElementsOf(const ExpressionPtr& array);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_CONDITIONS_NORMAL_FORM_H_
