// JoinProbe: joins one batch of left rows with a JoinTable, for every kind of join.
//
//   while (!probe.done()) {
//     ASSIGN_OR_RETURN(ColumnBatch joined, probe.Next(kColumnBatchRows));
//     if (probe.waits()) co_await probe.Wait();
//   }
//
// Guarantees:  the output, the first error and the count of removed pairs are those of a join that
//              tests one pair after the other, in the order of the left rows. It does just that if
//              the condition waits, is volatile, or has failed for a batch of pairs.
// Rules:       call it within Guarded().
// Concurrency: the probes of a table may run at once if JoinShape::probes_on_any_thread.
#ifndef SQL_ENGINE_EXEC_JOIN_JOIN_PROBE_H_
#define SQL_ENGINE_EXEC_JOIN_JOIN_PROBE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/join/join_table.h"
#include "sql/engine/expression/evaluator.h"

namespace sql {

// Left rows for a probe.
struct LeftRows {
  // They have their keys (KeyColumns) unless the table is empty. All are selected.
  ColumnBatch batch;
  // The last column numbers the rows, and becomes the last column of the output too.
  bool is_numbered = false;
  // These are for rows that meet several tables in turn. The flags say which rows have had a match,
  // and outlive the probe.
  absl::Span<uint8_t> matched = {};
  bool is_last_table = true;
};

class JoinProbe {
 public:
  // `table` is indexed, and outlives the probe.
  JoinProbe(JoinTable* table, LeftRows left, const Evaluation& in)
      : table_(*table), shape_(table->shape()), left_(std::move(left)), in_(in) {}
  JoinProbe(const JoinProbe&) = delete;
  JoinProbe& operator=(const JoinProbe&) = delete;

  size_t size() const { return left_.batch.size; }
  bool done() const { return at_.row == size() && error_.ok() && !ahead_; }
  // Returns at most `room` rows, and perhaps none. It tests no pair beyond the last of `room` rows.
  absl::StatusOr<ColumnBatch> Next(size_t room);
  // Does the work of the next call now. It uses nothing of the session.
  absl::Status RunAhead(size_t room);

  // Whether the condition has stopped at a step that waits.
  bool waits() const { return waits_; }
  runtime::Task<> Wait() {
    waits_ = false;
    return evaluator_->Finish();
  }
  // The number of pairs that have failed the condition since the last call.
  uint64_t TakeRemoved() { return std::exchange(removed_, 0); }

 private:
  struct Position {
    uint32_t row = 0;
    size_t candidate = 0;  // Among the right rows with the row's key.
  };
  // A right row may be ColumnValues::kNullRow. The output of semi and anti joins has none.
  struct Pairs {
    void Add(uint32_t left_row, uint32_t right_row) {
      left.push_back(left_row);
      right.push_back(right_row);
    }
    size_t size() const { return left.size(); }

    std::vector<uint32_t> left;
    std::vector<uint32_t> right;
  };

  void FindKeys();
  RowNumbers CandidatesOf(uint32_t row) const {
    return firsts_[row] == ProbeTable::kAbsent ? RowNumbers()
                                               : table_.index()->RowsOf(firsts_[row]);
  }
  bool GivesUnmatched(uint32_t row) const {
    return left_.matched[row] == 0 && left_.is_last_table && shape_.keeps_unmatched_left();
  }

  // These add to `output_`. The first two return false, and do nothing, if the condition fails.
  bool JoinByBatch(size_t room);
  bool DecideByBatch(size_t room);
  absl::Status JoinPairByPair(size_t room);

  // Lists the pairs with equal keys from `*at` on, and advances it.
  Pairs ListPairs(size_t room, Position* at) const;
  // Returns the positions of the pairs that pass the condition.
  std::optional<Selection> Test(const Pairs& pairs) const;
  // Returns false while the condition waits.
  absl::StatusOr<bool> TestOne(uint32_t right);
  ColumnBatch TakeOutput();

  JoinTable& table_;
  const JoinShape& shape_;
  LeftRows left_;
  Evaluation in_;
  std::vector<uint32_t> firsts_;  // For each left row, the result of ProbeTable::Find().
  RowFlags own_matched_;
  Position at_;
  Pairs output_;
  bool output_has_nulls_ = false;
  absl::Status error_;  // It follows the rows before it.
  std::optional<ColumnBatch> ahead_;
  uint64_t removed_ = 0;
  bool by_pair_ = shape_.rules.plan.condition != nullptr && !shape_.filter;
  Row both_;
  std::optional<Evaluator> evaluator_;  // Runs the condition on `both_`.
  bool waits_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_JOIN_JOIN_PROBE_H_
