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
  // One run over consecutive rows, on one thread. The program must outlive it.
  class Pass {
   public:
    virtual ~Pass() = default;
    // The bytes are valid only during the call.
    virtual void Add(absl::string_view key, absl::string_view value) = 0;
    // Returns the output, in which errors are encoded too.
    virtual std::vector<ScannedRow> Finish() = 0;
  };

  virtual ~RowProgram() = default;

  virtual std::unique_ptr<Pass> Begin() const = 0;
  virtual std::string ToBytes() const = 0;

  // Makes one pass over rows that were already fetched.
  std::vector<ScannedRow> Run(const std::vector<ScannedRow>& rows) const {
    const std::unique_ptr<Pass> pass = Begin();
    for (const ScannedRow& row : rows) pass->Add(row.key, row.value);
    return pass->Finish();
  }
};
using RowProgramPtr = std::shared_ptr<const RowProgram>;

// Parses a serialized program. Fails if no node of this version could have produced the bytes.
using RowProgramReader = std::function<absl::StatusOr<RowProgramPtr>(absl::string_view bytes)>;

}  // namespace txn

#endif  // TXN_CALLS_ROW_PROGRAM_H_
