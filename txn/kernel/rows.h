// The requests and results of reads: the values of single keys, and the pages of a scan.
#ifndef TXN_KERNEL_ROWS_H_
#define TXN_KERNEL_ROWS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "txn/kernel/lock.h"

namespace txn {

// Of each key that was asked for, in their order; none: there is no such row.
using Values = std::vector<std::optional<std::string>>;

struct ScanQuery {
  KeyRange range;
  bool backward = false;
  // It stops after so many rows, or once they have so many bytes (at least one row is given).
  size_t rows_max = 1000;
  size_t bytes_max = 1 << 20;
};

struct ScannedRow {
  Key key;
  std::string value;

  friend bool operator==(const ScannedRow&, const ScannedRow&) = default;
};

struct ScanPage {
  std::vector<ScannedRow> rows;
  // What is left to scan; none when all of the range was.
  std::optional<KeyRange> rest;
};

}  // namespace txn

#endif  // TXN_KERNEL_ROWS_H_
