// MemoryHold: one step's share of the statement's memory budget, released on destruction.
#ifndef SQL_ENGINE_EXEC_MEMORY_HOLD_H_
#define SQL_ENGINE_EXEC_MEMORY_HOLD_H_

#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/spill/memory_budget.h"

namespace sql {

class MemoryHold : public MemoryShare {
 public:
  explicit MemoryHold(const ExecutionContext* context) : MemoryShare(context->memory) {}
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_MEMORY_HOLD_H_
