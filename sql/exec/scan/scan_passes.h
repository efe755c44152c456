// The passes that a ScanProgram makes over the entries of one page, and their output formats.
//
// The arguments of a pass must outlive it. A null filter lets all rows pass.
#ifndef SQL_EXEC_SCAN_SCAN_PASSES_H_
#define SQL_EXEC_SCAN_SCAN_PASSES_H_

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/exec/scan/scan_hints.h"
#include "sql/plan/plan.h"
#include "sql/rows/row_codec.h"
#include "storage/coding.h"
#include "txn/calls/row_program.h"

namespace sql {

using ScanPassPtr = std::unique_ptr<txn::RowProgram::Pass>;

// Outputs the entries for which the filter holds or fails with an error.
ScanPassPtr BeginFiltering(const RowDecoder* decoder, const Expression* filter);

// Does the same, but follows the hints and outputs a *pack*: one row with an empty key, whose value
// holds all the entries. No layer below SQL then spends time on each of them.
ScanPassPtr BeginPacking(const RowDecoder* decoder, const Expression* filter,
                         const ScanHints* hints);

struct PackedEntry {
  bool passed = false;  // The filter is known to hold.
  absl::string_view key;
  absl::string_view value;
};
inline PackedEntry TakePackedEntry(storage::Decoder* pack) {
  return {.passed = pack->TakeByte() != 0, .key = pack->TakeBytes(), .value = pack->TakeBytes()};
}

// Outputs one row for each group, or one for the first error.
ScanPassPtr BeginSumming(const RowDecoder* decoder, const Expression* filter,
                         const std::vector<ExpressionPtr>* by,
                         const std::vector<AggregateCallPlan>* calls);
// Decodes the value of such a row into the input of Groups::Merge().
absl::StatusOr<Row> ReadSums(absl::string_view value);

}  // namespace sql

#endif  // SQL_EXEC_SCAN_SCAN_PASSES_H_
