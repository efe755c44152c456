// The passes that a ScanProgram makes over the entries of one page, and their output formats.
//
// The arguments of a pass must outlive it. A null filter lets all rows pass. Unless `removed` is
// null, it counts the rows that fail the filter.
#ifndef SQL_EXEC_SCAN_SCAN_PASSES_H_
#define SQL_EXEC_SCAN_SCAN_PASSES_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/exec/execute.h"
#include "sql/exec/scan/scan_hints.h"
#include "sql/plan/plan.h"
#include "sql/rows/row_codec.h"
#include "storage/coding.h"
#include "txn/calls/row_program.h"

namespace sql {

using ScanPassPtr = std::unique_ptr<txn::RowProgram::Pass>;

// Outputs the entries for which the filter holds or fails with an error.
ScanPassPtr BeginFiltering(const RowDecoder* decoder, const Expression* filter, uint64_t* removed);

// Does the same, but follows the hints and outputs a *pack*: one row with an empty key, whose value
// holds all the entries. No layer below SQL then spends time on each of them.
ScanPassPtr BeginPacking(const RowDecoder* decoder, const Expression* filter,
                         const ScanHints* hints, uint64_t* removed);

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
                         const std::vector<AggregateCallPlan>* calls, uint64_t* removed);
// Decodes the value of such a row into the input of Groups::Merge().
absl::StatusOr<Row> ReadSums(absl::string_view value);

// Runs the pass that `begin` returns, and adds a *tally* to its output, for EXPLAIN ANALYZE and the
// usage counts. That is a row with the numbers of entries that the pass has read and removed.
ScanPassPtr BeginTallying(absl::FunctionRef<ScanPassPtr(uint64_t* removed)> begin);
bool IsTally(const txn::ScannedRow& row);
// Removes the tallies from a program's output, and adds them to `figures` unless that is null.
// Returns the number of entries that they have counted.
uint64_t TakeTallies(std::vector<txn::ScannedRow>* output, StepFigures* figures);

// A sample consists of the rows whose keys have the lowest hashes, so samples can be merged.
// The first row of the output has the number of rows, as a varint. Each further one has a hash of
// at most `hash_max` as its key, and the results of Sampled() for all columns as its value.
ScanPassPtr BeginSampling(const Table* table, const IndexCodec* codec, const RowDecoder* decoder,
                          uint64_t hash_max);

}  // namespace sql

#endif  // SQL_EXEC_SCAN_SCAN_PASSES_H_
