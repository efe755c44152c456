// Divides the work of one step among the cores of the node.
#ifndef SQL_ENGINE_EXEC_SPILL_ON_CORES_H_
#define SQL_ENGINE_EXEC_SPILL_ON_CORES_H_

#include <cstddef>
#include <functional>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/spill/memory_budget.h"

namespace sql {

// The number of tasks among which a statement with this budget may divide its work.
size_t CoresOf(const MemoryBudget& budget);

// Calls `work` with each number below `shares`, within Guarded(), and returns the first error. The
// calls may run at once on other threads. So they share no state that changes, such as a budget.
runtime::Task<absl::Status> RunOnCores(size_t shares, std::function<absl::Status(size_t)> work);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_ON_CORES_H_
