// StatementHeap: counts against the node's workspace all memory that a statement allocates between
// two waits, and that no MemoryBudget counts: for its plan, index terms or a function's results.
//
// Guarantees:  if the workspace runs out, the statement's scope is cancelled with 53200.
// Place:       one for each request of a client, on its session's loop.
#ifndef SQL_EXEC_SPILL_STATEMENT_HEAP_H_
#define SQL_EXEC_SPILL_STATEMENT_HEAP_H_

#include <cstddef>

#include "absl/status/statusor.h"
#include "runtime/heap_limit.h"

namespace sql {

class Workspace;

class StatementHeap final : public runtime::HeapLimit {
 public:
  // Both arguments must outlive this object. A null `workspace` sets no limit.
  StatementHeap(runtime::CancelScope* scope, Workspace* workspace)
      : HeapLimit(scope), workspace_(workspace) {}

  absl::StatusOr<Share> Reserve(size_t bytes) override;

 private:
  Workspace* const workspace_;
};

}  // namespace sql

#endif  // SQL_EXEC_SPILL_STATEMENT_HEAP_H_
