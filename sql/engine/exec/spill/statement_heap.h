// StatementHeap: counts against the node's workspace all memory that a statement allocates between
// two waits, and that no MemoryBudget counts: for its plan, index terms or a function's results.
//
// The copies of its largest value are in transit, and do not count (large_values.h).
//
// Guarantees:  if the workspace runs out, the statement's scope is cancelled with 53200.
// Place:       one for each request of a client, on its session's loop.
#ifndef SQL_ENGINE_EXEC_SPILL_STATEMENT_HEAP_H_
#define SQL_ENGINE_EXEC_SPILL_STATEMENT_HEAP_H_

#include <cstddef>

#include "absl/status/statusor.h"
#include "runtime/tasks/heap_limit.h"
#include "sql/engine/types/large_values.h"

namespace sql {

class Workspace;

class StatementHeap final : public runtime::HeapLimit {
 public:
  // Both arguments must outlive this object. A null `workspace` sets no limit.
  StatementHeap(runtime::CancelScope* scope, Workspace* workspace)
      : HeapLimit(scope), workspace_(workspace) {
    large_value_room = 0;
  }
  ~StatementHeap() { large_value_room = 0; }

  absl::StatusOr<Share> Reserve(size_t bytes) override;

 private:
  Workspace* const workspace_;
  size_t room_ = 0;  // For large values.
  Share in_room_;    // Each share that lies in that room is a copy of this one.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_STATEMENT_HEAP_H_
