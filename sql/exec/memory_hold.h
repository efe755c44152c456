// MemoryHold: one step's share of the statement's memory budget, released on destruction.
#ifndef SQL_EXEC_MEMORY_HOLD_H_
#define SQL_EXEC_MEMORY_HOLD_H_

#include "sql/exec/execute.h"
#include "sql/exec/spill/memory_budget.h"

namespace sql {

class MemoryHold : public MemoryShare {
 public:
  explicit MemoryHold(const ExecutionContext* context) : MemoryShare(context->memory) {}
};

}  // namespace sql

#endif  // SQL_EXEC_MEMORY_HOLD_H_
