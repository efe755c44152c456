// The passes that a ScanProgram makes over the entries of one page, and their output formats.
//
// The arguments of a pass must outlive it.
#ifndef SQL_EXEC_SCAN_SCAN_PASSES_H_
#define SQL_EXEC_SCAN_SCAN_PASSES_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/exec/scan/batch_pass.h"
#include "sql/exec/scan/column_groups.h"
#include "sql/exec/scan/pass_steps.h"
#include "sql/rows/row_codec.h"
#include "storage/coding.h"
#include "txn/calls/row_program.h"

namespace sql {

using ScanPassPtr = std::unique_ptr<txn::RowProgram::Pass>;

// Outputs the entries for which the filter holds or fails with an error.
ScanPassPtr BeginFiltering(const PassRules* rules);

// Does the same, but follows the hints and outputs a *pack*: one row with an empty key, whose value
// holds all the entries. No layer below SQL then spends time on each of them. With `by_column`, a
// batch in which no row has failed goes into the pack as its columns (column_pack.h).
ScanPassPtr BeginPacking(const PassRules* rules, bool by_column);

// Each item of a pack starts with this byte. An entry goes on with its key and its value.
enum class PackedItem : uint8_t {
  kUntestedEntry = 0,
  kPassedEntry = 1,  // The filter is known to hold.
  kColumns = 2,      // It holds for all their rows.
};

// Outputs one row for each group, or one for the first error. With steps, one more has their
// counts.
class SummingPass : public BatchPass {
 public:
  SummingPass(const PassRules* rules, const PassSteps* steps, const GroupRules* groups);

  // A group takes several times as much memory as its output.
  size_t output_bytes() const override { return memory_.taken() / 4; }

 protected:
  // Takes the rows that have passed the scan's filter, and calls RunSteps().
  virtual absl::Status Sum(ColumnBatch batch);
  absl::Status RunSteps(ColumnBatch batch);
  std::vector<txn::ScannedRow> TakeOutput() override;
  std::vector<StepCounts>& counts() { return counts_; }

 private:
  // The memory limit for aggregating one page.
  static constexpr size_t kMemoryMax = 64 << 20;

  void Consume(ColumnBatch batch) final;

  const PassSteps& steps_;
  std::vector<StepCounts> counts_;
  MemoryBudget memory_{kMemoryMax};
  ColumnGroups groups_;
  absl::Status error_;
};

// Decodes the value of a row of that output into the input of Groups::Merge(). If the row has
// counts, it adds them to those of the scan and of each step, and returns nullopt.
absl::StatusOr<std::optional<Row>> ReadSums(absl::string_view value, absl::Span<StepCounts> counts);

// A sample consists of the rows whose keys have the lowest hashes, so samples can be merged.
// The first row of the output has varints: the number of rows, and that of the rows in blocks
// unless it is 0. Each further one has a hash of at most `hash_max` as its key, and the results of
// Sampled() for all columns as its value.
ScanPassPtr BeginSampling(const PassRules* rules, uint64_t hash_max);

}  // namespace sql

#endif  // SQL_EXEC_SCAN_SCAN_PASSES_H_
