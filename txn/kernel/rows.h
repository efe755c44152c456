// The requests and results of reads: the values of single keys, and the pages of a scan.
#ifndef TXN_KERNEL_ROWS_H_
#define TXN_KERNEL_ROWS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "txn/kernel/lock.h"

namespace txn {

// One value per requested key, in request order. Nullopt means that the row does not exist.
using Values = std::vector<std::optional<std::string>>;

struct ScanQuery {
  KeyRange range;
  bool backward = false;
  // The scan stops when it reaches either limit. One row is returned even if it is too large.
  size_t rows_max = 1000;
  size_t bytes_max = 1 << 20;
  ColumnMask columns = kAllColumns;  // Those to lock, as in ReadQuery. The rows come whole.
};

struct ScannedRow {
  Key key;
  std::string value;

  friend bool operator==(const ScannedRow&, const ScannedRow&) = default;
};

struct ScanPage {
  std::vector<ScannedRow> rows;
  // The range still to be scanned, or nullopt if the scan is complete.
  std::optional<KeyRange> rest;
};

}  // namespace txn

#endif  // TXN_KERNEL_ROWS_H_
