// Tells from the bounds of a block's columns that none of its rows passes a test, so that a scan
// need not read the block.
//
// Guarantee:   a false result means that the test rejects each row, and raises no error for any.
#ifndef SQL_ENGINE_EXEC_SCAN_BLOCK_BOUNDS_H_
#define SQL_ENGINE_EXEC_SCAN_BLOCK_BOUNDS_H_

#include <cstddef>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sql/engine/exec/scan/scan_hints.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/rows/block_decoder.h"

namespace sql {

// Returns the shape of the column that a ColumnRef with this slot reads.
using ShapeOfSlot = absl::FunctionRef<ColumnShape(size_t slot)>;

// Returns the first terms of a filter, up to one that may fail. Only these may rule out a block.
std::vector<ExpressionPtr> TermsForBounds(const ExpressionPtr& filter);
// Whether one of these terms may hold for a row.
bool MayHoldInBlock(const Expression& term, ShapeOfSlot shapes);

bool MayJoinInBlock(const JoinFilter& filter, const ColumnShape& shape);
// Whether a value may sort before `last`, or equal it.
bool MayReachInBlock(const SortColumn& column, const Datum& last, const ColumnShape& shape);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_BLOCK_BOUNDS_H_
