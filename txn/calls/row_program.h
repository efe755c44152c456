// RowProgram: a filter or aggregation that is pushed down to the replica that serves a scan, so
// that fewer rows cross the network. Shards treat it as opaque.
//
// A remote node rebuilds the program from its bytes with a RowProgramReader.
//
// Concurrency: immutable. Several helper threads may run it at once, even after the caller is gone.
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

  // Transforms a batch of consecutive rows. Errors are encoded in the returned rows.
  virtual std::vector<ScannedRow> Run(std::vector<ScannedRow> rows) const = 0;
  virtual std::string ToBytes() const = 0;
};
using RowProgramPtr = std::shared_ptr<const RowProgram>;

// Parses a serialized program. Fails if no node of this version could have produced the bytes.
using RowProgramReader = std::function<absl::StatusOr<RowProgramPtr>(absl::string_view bytes)>;

}  // namespace txn

#endif  // TXN_CALLS_ROW_PROGRAM_H_
