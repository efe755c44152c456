// The part of a scan that follows its first full page. It reads large pages in parallel, and the
// shards filter and pack their entries.
#ifndef SQL_EXEC_SCAN_LONG_SCAN_H_
#define SQL_EXEC_SCAN_LONG_SCAN_H_

#include <vector>

#include "sql/exec/scan/scan_hints.h"
#include "sql/exec/step.h"

namespace sql {

// Returns the rows of `ranges` that pass the plan's filter. It applies no limit. The index must
// cover the plan's columns, and `plan` and `context` must outlive the cursor.
CursorPtr OpenLongScan(const ScanPlan& plan, std::vector<txn::KeyRange> ranges, ScanHints hints,
                       ExecutionContext* context);

}  // namespace sql

#endif  // SQL_EXEC_SCAN_LONG_SCAN_H_
