// Helps steps to keep calls with effects in PostgreSQL's order (CursorHints::alternate).
#ifndef SQL_ENGINE_EXEC_PACING_H_
#define SQL_ENGINE_EXEC_PACING_H_

#include <cstddef>

#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

// Whether a run of the plan may make a call with effects, or a write that such a call can see.
bool RunHasEffects(const Plan& plan, const ExecutionContext& context);

// Returns the rows of `input` one at a time, and makes it alternate.
CursorPtr OneByOne(CursorPtr input);
// Reads all rows of `input` before it returns the first. They can spill to disk.
CursorPtr AllFirst(CursorPtr input, const ExecutionContext* context);

// Implements CursorHints::rows for a join that reads all its right rows. The hint goes to the left
// input only if the plan needs few of its rows, because it keeps a long scan from reading ahead.
// Returns the number of rows that suffice for the join's first batch.
size_t ExpectOfLeftInput(size_t rows, const Plan& plan, Cursor* left);

// The BatchMeter of a join. Once the join alternates with its reader, one row fills a batch.
class JoinMeter {
 public:
  JoinMeter() = default;
  // If the join's condition has effects, `left` alternates with it. The condition may be null.
  JoinMeter(const ExpressionPtr& condition, Cursor* left)
      : has_effects_(condition != nullptr && HasEffects(condition)) {
    if (has_effects_) left->Hint({.alternate = true});
  }

  // Implements CursorHints::alternate, given the answer of the join's inputs.
  bool Alternate(bool inputs_alternate) {
    single_ = single_ || has_effects_ || inputs_alternate;
    return single_;
  }
  bool alternates() const { return has_effects_ || single_; }
  bool IsFull(const Batch& batch) { return single_ ? !batch.empty() : meter_.IsFull(batch); }
  // The most rows that fit into a batch that is not full.
  size_t RoomIn(const Batch& batch) const { return single_ ? 1 : kBatchRows - batch.size(); }

 private:
  bool has_effects_ = false;
  bool single_ = false;
  BatchMeter meter_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_PACING_H_
