// Which columns a statement locks (TX-COLUMNS), and which it shows (TX-FOLLOW-BLOCK).
//
// A column's bit follows from its id, which no schema change alters or gives out again. All nodes
// must assign the same bits. Only the rows of a primary index are locked by column.
#ifndef SQL_ENGINE_PLAN_COLUMN_MASKS_H_
#define SQL_ENGINE_PLAN_COLUMN_MASKS_H_

#include <cstddef>
#include <vector>

#include "sql/engine/catalog/objects/table.h"
#include "txn/kernel/lock_mode.h"

namespace sql {

struct PlannedStatement;

// `columns` are positions in the table.
txn::ColumnMask MaskOfColumns(const Table& table, const std::vector<size_t>& columns);

// What an UPDATE does with the rows that it reads under exclusive locks.
struct UpdateMasks {
  // The columns that it expects to change. If its writes name others, the commit locks those too.
  txn::ColumnMask changed = txn::kAllColumns;
  // The columns on which its count, its results, its errors and its writes to other keys depend.
  // The others can affect only the row's new values, and whether those overflow.
  txn::ColumnMask shown = txn::kAllColumns;
};
// Returns all columns for any other statement.
UpdateMasks MasksOfUpdate(const PlannedStatement& statement);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_COLUMN_MASKS_H_
