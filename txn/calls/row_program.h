// RowProgram: what a reader has done with the rows of a scan where they are read, before they travel: a filter, or sums
// of them. What it does is no business of the shards.
//
// On other nodes it is made again of its bytes, by the RowProgramReader that they were given.
//
// Concurrency: immutable. It runs on helper threads, any number of times at once, and outlives whoever asked.
#ifndef TXN_CALLS_ROW_PROGRAM_H_
#define TXN_CALLS_ROW_PROGRAM_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "txn/kernel/rows.h"

namespace txn {

class RowProgram {
 public:
  virtual ~RowProgram() = default;

  // What becomes of rows that follow each other. It cannot fail: what goes wrong is said in what it gives.
  virtual std::vector<ScannedRow> Run(std::vector<ScannedRow> rows) const = 0;
  virtual std::string ToBytes() const = 0;
};
using RowProgramPtr = std::shared_ptr<const RowProgram>;

// An error: no node of this version has sent these bytes.
using RowProgramReader = std::function<absl::StatusOr<RowProgramPtr>(absl::string_view bytes)>;

}  // namespace txn

#endif  // TXN_CALLS_ROW_PROGRAM_H_
