// JoinedRows: produces the output for one left row according to the join kind. The join step passes
// it each candidate right row.
//
//   joined.Begin(std::move(left));
//   while (!joined.decided() && ...) {
//     ASSIGN_OR_RETURN(bool matches, joined.Show(right, &batch));
//     if (joined.waits()) co_await joined.Wait();  // And show the same row again.
//   }
//   joined.End(&batch);
#ifndef SQL_ENGINE_EXEC_JOINED_ROWS_H_
#define SQL_ENGINE_EXEC_JOINED_ROWS_H_

#include <cstddef>
#include <optional>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

class JoinedRows {
 public:
  // `condition` is evaluated on the joined row and may be null. The widths are column counts.
  JoinedRows(JoinKind kind, const Expression* condition, size_t left_width, size_t right_width,
             const ExecutionContext* context)
      : kind_(kind),
        condition_(condition),
        left_width_(left_width),
        right_width_(right_width),
        context_(*context) {}

  void Begin(Row left);
  // Returns whether `right` matches. If so, appends the joined row, except in semi and anti joins.
  absl::StatusOr<bool> Show(const Row& right, Batch* rows);
  // Whether the condition has stopped at a step that waits. Show() has then returned false. Await
  // Wait(), and pass the same row to Show() again, which then has the result.
  bool waits() const { return waits_; }
  runtime::Task<> Wait() {
    waits_ = false;
    return evaluator_->Finish();
  }
  // Whether further right rows can no longer change the output for this left row.
  bool decided() const { return matched_ && !gives_both(); }
  // Finishes the left row, and appends it if an outer, semi or anti join requires that.
  void End(Batch* rows);
  // Drops the left row, also one that is not finished.
  void Rewind();

  // Pads an unmatched right row with nulls, for RIGHT and FULL joins.
  Row WithoutLeft(const Row& right) const;
  bool keeps_unmatched_right() const {
    return kind_ == JoinKind::kRight || kind_ == JoinKind::kFull;
  }
  // Whether Show() reads the values of the right row.
  bool needs_right() const { return gives_both() || condition_ != nullptr; }
  // The number of output columns.
  size_t width() const { return left_width_ + (gives_both() ? right_width_ : 0); }

 private:
  bool gives_both() const {
    return kind_ != JoinKind::kSemi && kind_ != JoinKind::kAnti && kind_ != JoinKind::kNullAnti;
  }
  absl::StatusOr<bool> Matches();

  const JoinKind kind_;
  const Expression* const condition_;
  const size_t left_width_;
  const size_t right_width_;
  const ExecutionContext& context_;
  Row left_;
  Row both_;  // The buffer for the next joined row, reused between candidates.
  bool matched_ = false;
  std::optional<Evaluator> evaluator_;  // Runs the condition on `both_`.
  bool waits_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_JOINED_ROWS_H_
