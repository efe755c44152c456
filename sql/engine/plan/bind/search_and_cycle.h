// Binds the clauses SEARCH and CYCLE of a recursive query, as further columns of both its terms.
//
//   column                in the first term    in the recursive term
//   BREADTH FIRST         ROW(0, keys)         ROW(depth + 1, keys)
//   DEPTH FIRST; USING    ARRAY[ROW(keys)]     path || ROW(keys)
//   the mark of CYCLE     its DEFAULT          its TO, if ROW(keys) = ANY (path)
//
// The recursion does not go on from a marked row.
#ifndef SQL_ENGINE_PLAN_BIND_SEARCH_AND_CYCLE_H_
#define SQL_ENGINE_PLAN_BIND_SEARCH_AND_CYCLE_H_

#include "absl/status/statusor.h"
#include "sql/engine/plan/bind/query_binder.h"

namespace sql {

// Checks the clauses, and adds their columns to the first term and to `working`, which has the
// columns of that term. Both functions return the term as it is if `table` has neither clause.
absl::StatusOr<Query> StartSearchAndCycle(Binding* binding, const syntax::CommonTable& table,
                                          Query first, WorkingTable* working);
// Adds the columns to the recursive term, which has read `working`.
absl::StatusOr<Query> ContinueSearchAndCycle(Binding* binding, const syntax::CommonTable& table,
                                             Query next, const WorkingTable& working);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_SEARCH_AND_CYCLE_H_
