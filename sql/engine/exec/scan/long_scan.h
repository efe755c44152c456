// The part of a scan that follows its first full page. It reads large pages in parallel, and the
// shards filter and pack their entries.
#ifndef SQL_ENGINE_EXEC_SCAN_LONG_SCAN_H_
#define SQL_ENGINE_EXEC_SCAN_LONG_SCAN_H_

#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/scan/scan_hints.h"
#include "sql/engine/exec/step.h"
#include "txn/calls/row_program.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

// Returns the rows of `ranges` that pass the plan's filter. It applies no limit. The index must
// cover the plan's columns, and `plan` and `context` must outlive the cursor. `reads_all` says that
// the caller is unlikely to stop early.
CursorPtr OpenLongScan(const ScanPlan& plan, std::vector<txn::KeyRange> ranges, ScanHints hints,
                       bool reads_all, ExecutionContext* context);

// Runs a program over one page of each query, and counts what it has read. `figures` may be null.
runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanAndTally(
    RowAccess* rows, UsageTally* usage, const ScanPlan* plan, txn::RowProgramPtr program,
    StepFigures* figures, std::vector<txn::ScanQuery> queries);

// Reads the ranges with `read`, several pages at a time, from a small first page on. `ranges` are
// disjoint. They are in the plan's order if `in_order`, and else ascend. `also_locked` are the
// columns that a program reads of other tables in the ranges.
txn::RangeReader ReadInParallel(const ScanPlan& plan, std::vector<txn::KeyRange> ranges,
                                txn::RangeReader::ReadPages read, bool in_order,
                                const ExecutionContext& context, txn::ColumnMask also_locked = 0);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_LONG_SCAN_H_
