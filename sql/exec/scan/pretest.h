// A pretest drops entries at a shard before their strings and numerics are decoded.
//
// It consists of the filter's terms that read only integers, dates and times, which need no
// allocation. It only drops what the filter would drop, and stops if most entries pass.
#ifndef SQL_EXEC_SCAN_PRETEST_H_
#define SQL_EXEC_SCAN_PRETEST_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "sql/exec/scan/scan_passes.h"
#include "sql/expression/expression.h"
#include "sql/rows/row_codec.h"

namespace sql {

// Puts a pretest before `pass`, if that can save work. `pass` applies `filter` to the `columns` of
// `table`. The other arguments are as in scan_passes.h.
ScanPassPtr WithPretest(ScanPassPtr pass, const ExpressionPtr& filter, const Table& table,
                        const std::vector<size_t>& columns, const IndexCodec* codec,
                        uint64_t* removed);

// Rewrites an expression over the table columns `from` into one over `to`, which it extends.
ExpressionPtr OverColumns(const ExpressionPtr& expression, const std::vector<size_t>& from,
                          std::vector<size_t>* to);
// Returns the position of `column` in `columns`, and appends it if necessary.
size_t PlaceAmong(std::vector<size_t>* columns, size_t column);

}  // namespace sql

#endif  // SQL_EXEC_SCAN_PRETEST_H_
