#include "sql/engine/exec/spill/on_cores.h"

#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/tasks/when.h"
#include "sql/engine/exec/spill/workspace.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

namespace {

runtime::Task<absl::Status> RunShareBesideLoop(const std::function<absl::Status(size_t)>* work,
                                               size_t share) {
  const runtime::SelfContained computing;
  computing.LeaveLoop();
  co_return Guarded([&] { return (*work)(share); });
}

}  // namespace

size_t CoresOf(const MemoryBudget& budget) {
  const Workspace* const workspace = budget.limits().workspace;
  return workspace == nullptr ? 1 : workspace->cores();
}

runtime::Task<absl::Status> RunOnCores(size_t shares, std::function<absl::Status(size_t)> work) {
  if (shares == 1) co_return Guarded([&] { return work(0); });
  std::vector<runtime::Task<absl::Status>> tasks;
  tasks.reserve(shares);
  for (size_t share = 0; share < shares; ++share) tasks.push_back(RunShareBesideLoop(&work, share));
  const std::vector<absl::Status> results = co_await runtime::WhenAll(std::move(tasks));
  for (const absl::Status& result : results) CO_RETURN_IF_ERROR(result);
  co_return absl::OkStatus();
}

}  // namespace sql
