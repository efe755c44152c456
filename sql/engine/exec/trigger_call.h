// TriggerCall: one firing of a trigger, as the trigger's function sees it (Frame::trigger()).
//
// The function is called without arguments. It returns a record with the fields of `row_type`, or
// null. Only the result of a BEFORE or INSTEAD OF row trigger is used.
#ifndef SQL_ENGINE_EXEC_TRIGGER_CALL_H_
#define SQL_ENGINE_EXEC_TRIGGER_CALL_H_

#include <memory>
#include <vector>

#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/types/datum.h"

namespace sql {

// The rows that a statement has changed in one table, with the visible columns of that table.
struct TransitionTables {
  explicit TransitionTables(MemoryBudget* memory) : old_rows(memory), new_rows(memory) {}

  RowStore old_rows;
  RowStore new_rows;
};

struct TriggerCall {
  const Table* table = nullptr;
  const Trigger* trigger = nullptr;
  Trigger::Event event = Trigger::kInsert;
  Type row_type = {};
  // Records of `row_type`. Each is null if the event has no such row.
  Datum old_row = {};
  Datum new_row = {};
  // Expires with the statement, which a cursor may outlive.
  std::weak_ptr<const TransitionTables> transition_tables = {};
  // For a BEFORE row trigger of an UPDATE: the columns that the statement assigns.
  const std::vector<ColumnId>* assigned = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_TRIGGER_CALL_H_
