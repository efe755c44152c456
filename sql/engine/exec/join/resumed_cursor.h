// ResumedCursor: returns a batch that was taken from a cursor, and then the rest of that cursor.
// A join by lookups hands its left rows to a hash join with it.
#ifndef SQL_ENGINE_EXEC_JOIN_RESUMED_CURSOR_H_
#define SQL_ENGINE_EXEC_JOIN_RESUMED_CURSOR_H_

#include <utility>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/expression/batches/column_batch.h"

namespace sql {

class ResumedCursor final : public Cursor {
 public:
  // `rest` must outlive this object.
  ResumedCursor(Batch taken, Cursor* rest) : taken_(std::move(taken)), rest_(*rest) {}

  runtime::Task<absl::StatusOr<Batch>> Next() override {
    if (!taken_.empty()) co_return std::exchange(taken_, {});
    co_return co_await rest_.Next();
  }
  runtime::Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    return taken_.empty() ? rest_.NextColumns() : Cursor::NextColumns();
  }
  bool TakeHints(const CursorHints& hints) override {
    return rest_.Hint({.alternate = hints.alternate});
  }

 private:
  Batch taken_;
  Cursor& rest_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_JOIN_RESUMED_CURSOR_H_
