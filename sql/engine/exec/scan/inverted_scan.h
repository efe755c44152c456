// The scan of an inverted index. It merges posting lists (posting_merge.h), fetches the
// rows that they name, and applies the scan's filter.
#ifndef SQL_ENGINE_EXEC_SCAN_INVERTED_SCAN_H_
#define SQL_ENGINE_EXEC_SCAN_INVERTED_SCAN_H_

#include "sql/engine/exec/step.h"

namespace sql {

CursorPtr OpenInvertedScan(const ScanPlan& node, ExecutionContext* context);
// Returns the same scan on the whole primary index, through which the rows are fetched.
ScanPlan OnWholeTable(ScanPlan plan);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_INVERTED_SCAN_H_
