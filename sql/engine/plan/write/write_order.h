// Decides whether a statement that changes rows may work in batches.
//
// PostgreSQL takes each row through all clauses, triggers and checks before it reads the next. A
// statement must do the same if anything can tell the difference:
// - It calls a volatile routine, which sees all rows that were written so far.
// - Two of its stages use one sequence, or both call other functions with effects. The stages of a
//   write are its source, its new values, its checks, and RETURNING with all that reads it.
// - A BEFORE or INSTEAD OF row trigger reaches outside its row (routine_reach.h), and the statement
//   has a call with effects or a second write.
// - It changes a setting. Or such a trigger does, and the statement has a stable call, which may
//   read the setting.
// - Two of its writes queue AFTER row triggers.
//
// Otherwise the source may run ahead. The rows that a trigger precedes are still written one by one
// (sql/engine/exec/write/row_changer.h).
#ifndef SQL_ENGINE_PLAN_WRITE_WRITE_ORDER_H_
#define SQL_ENGINE_PLAN_WRITE_WRITE_ORDER_H_

#include "absl/status/status.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/planned_statement.h"

namespace sql {

// Sets `row_by_row` and `changes_overlap`, from the plan, its WITH queries and its traits.
absl::Status ChooseWriteOrder(PlannedStatement* statement, Binding* binding);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_WRITE_WRITE_ORDER_H_
