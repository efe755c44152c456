// FrameFinder: walks over the sorted input of a window call, and finds the partition, the peers and
// the frame of each row. All these bounds only move forward, so the walk takes linear time.
//
// The store may still grow. A bound at its end is then provisional.
#ifndef SQL_ENGINE_EXEC_GROUP_FRAME_FINDER_H_
#define SQL_ENGINE_EXEC_GROUP_FRAME_FINDER_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/exec/spill/sort_rows.h"
#include "sql/engine/expression/window_place.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

class FrameFinder {
 public:
  // `keys` are the columns of PARTITION BY and then of ORDER BY. All arguments outlive this object.
  FrameFinder(const WindowCallPlan* call, absl::Span<const SortColumn> keys, const RowStore* rows,
              const ExecutionContext* context, WindowPlace* place);

  // Updates the place for `current`, which is the row at its position `row`.
  absl::Status Arrive(const Row& current);
  // Call it when the store has grown from `old_size` rows. Then Arrive() may be repeated for a row.
  absl::Status Extend(size_t old_size);

 private:
  using Shape = syntax::WindowFrame;

  // One end of the frame.
  struct Edge {
    Shape::Bound bound = Shape::Bound::kUnbounded;
    bool is_end = false;
    RowStore::Reader reader;
    size_t operands = 0;  // Its first position in WindowCallPlan::bounds.
    int64_t offset = 0;   // In rows or peer groups. Negative for PRECEDING.
    size_t row = 0;
    int64_t group = 0;  // The number of the peer group of `row`.
  };

  absl::Status Reset(const Row& first, Edge* edge) const;
  // These return the frame's first row, or the row after its last.
  absl::StatusOr<size_t> Locate(const Row& current, Edge* edge);
  absl::StatusOr<size_t> LocateByValue(const Row& current, Edge* edge) const;
  FrameRows WithoutExcluded(RowRange whole) const;
  // Returns the end of the rows from `place` on that equal `first` in the first `keys` keys.
  absl::StatusOr<size_t> EndOfEqual(const Row& first, size_t place, size_t keys, size_t limit,
                                    RowStore::Reader* reader) const;

  const WindowCallPlan& call_;
  const absl::Span<const SortColumn> keys_;
  const RowStore& rows_;
  const ExecutionContext& context_;
  WindowPlace& at_;
  RowStore::Reader ahead_;
  Edge start_;
  Edge end_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_GROUP_FRAME_FINDER_H_
