// Recognizes one condition in two spellings, so that a definition means the same after a dump.
//
// The normal form (normal_form.h) removes most differences. Beyond those, pg_dump may write IN as
// an OR and NOT IN as an AND, reorder a list, and give its values other widths.
#ifndef SQL_ENGINE_PLAN_CONDITIONS_SPELLINGS_H_
#define SQL_ENGINE_PLAN_CONDITIONS_SPELLINGS_H_

#include "absl/functional/function_ref.h"
#include "sql/engine/expression/expression.h"

namespace sql {

using SameTests = absl::FunctionRef<bool(const Expression&, const Expression&)>;

// Whether the normal forms make the same tests. The expressions then have the same value, also
// where that is null. `same_tests` compares the tests that are neither lists nor comparisons.
bool SpellOneCondition(const Expression& a, const Expression& b, SameTests same_tests);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_CONDITIONS_SPELLINGS_H_
