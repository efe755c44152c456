// The passes that a ScanProgram makes over the entries of one page, and their output formats.
//
// The arguments of a pass must outlive it.
#ifndef SQL_ENGINE_EXEC_SCAN_SCAN_PASSES_H_
#define SQL_ENGINE_EXEC_SCAN_SCAN_PASSES_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/exec/scan/batch_pass.h"
#include "sql/engine/exec/scan/column_groups.h"
#include "sql/engine/exec/scan/pass_steps.h"
#include "sql/engine/rows/row_codec.h"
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

// Outputs the groups in the form that the rules ask for, or else the first error. From level 3, a
// last row has the counts of the scan and of each step.
class SummingPass : public BatchPass {
 public:
  SummingPass(const PassRules* rules, const PassSteps* steps, const GroupRules* groups);

  // A group takes several times as much memory as its output.
  size_t output_bytes() const override { return (memory_.taken() / 4) + unsummed_bytes_; }

 protected:
  // Takes the rows that have passed the scan's filter, and calls RunSteps().
  virtual absl::Status Sum(ColumnBatch batch);
  absl::Status RunSteps(ColumnBatch batch);
  std::vector<txn::ScannedRow> TakeOutput() override;
  std::vector<StepCounts>& counts() { return counts_; }

 private:
  void Consume(ColumnBatch batch) final;
  void OutputUnsummed(const ColumnBatch& rows);
  void OutputGroups();

  const SumsForm form_;
  const GroupRules& group_rules_;
  const PassSteps& steps_;
  std::vector<StepCounts> counts_;
  MemoryBudget memory_;
  ColumnGroups groups_;
  std::vector<txn::ScannedRow> output_;
  size_t unsummed_bytes_ = 0;
  absl::Status error_;
};

// One item of a SummingPass's output. It holds either the row counts of the steps, or rows.
struct PageSums {
  std::vector<StepCounts> counts = {};
  ColumnBatch rows = {};
  bool are_groups = true;  // The rows are for Groups::Merge().
};
// Decodes and removes at least the first row of `output`. Returns the pass's error if that is one.
absl::StatusOr<PageSums> TakeSums(absl::Span<txn::ScannedRow>* output);
// Whether a row of the output says that the pass has run out of memory.
bool IsOverflowOfSums(const txn::ScannedRow& row);

// A sample consists of the rows whose keys have the lowest hashes, so samples can be merged.
// The first row of the output has varints: the number of rows, and that of the rows in blocks
// unless it is 0. Each further one has a hash of at most `hash_max` as its key, and the results of
// Sampled() for all columns as its value.
ScanPassPtr BeginSampling(const PassRules* rules, uint64_t hash_max);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_SCAN_PASSES_H_
