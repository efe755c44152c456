// Decides which conditions may run earlier than they are written.
//
// A term of AND may guard the later ones: in `kind = 'int' AND value::int > 5`, the cast must not
// see other kinds. So a term may pass another one only if it fails on no row.
#ifndef SQL_ENGINE_PLAN_CONDITIONS_TERM_ORDER_H_
#define SQL_ENGINE_PLAN_CONDITIONS_TERM_ORDER_H_

#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/conditions/conditions.h"

namespace sql {

// Whether the expression is known to have no effect, and to raise no error that depends on a row.
bool IsHarmless(const ExpressionPtr& expression);
// Whether a condition tells nothing about the values of `hidden`, by an error or an effect.
bool IsLeakproof(const ExpressionPtr& condition, const AttributeSet& hidden);

// Moves each harmless term before the terms that may fail and cost more. PostgreSQL tests cheap
// terms first, so queries for it may have a guard after the term that needs it.
void PutCheapTermsFirst(Conditions* terms);

// Turns (a AND b) OR (a AND c) into a AND (b OR c), so that `a` can become a key.
ExpressionPtr FactorOr(const ExpressionPtr& condition);

// Returns what an OR over several tables implies for the columns `own` alone, or null. For example,
// (a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4) implies a.x = 1 OR a.x = 3.
ExpressionPtr RestrictionOf(const ExpressionPtr& condition, const AttributeSet& own,
                            const AttributeSet& others);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_CONDITIONS_TERM_ORDER_H_
