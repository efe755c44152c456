// ApplyLoops: lends a node's session loops to its followers, so that a backlog uses several cores.
//
// Place:       one per node, on the loop of the jobs. It outlives them.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_APPLY_LOOPS_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_APPLY_LOOPS_H_

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"

namespace sql {
class Database;
}

namespace sql::subscriptions {

class ApplyLoops {
 public:
  using Work = std::function<runtime::Task<absl::Status>(Database*)>;

  // The Databases must stay open until Close() has ended.
  void Open(std::vector<Database*> databases) { databases_ = std::move(databases); }
  // Cancels all work, and waits for it.
  runtime::Task<void> Close();

  // Runs `work` on the next of the loops. If none is open, it gets `own`, the caller's Database.
  runtime::Task<absl::Status> Run(Database* own, Work work);

 private:
  runtime::Task<absl::Status> AwaitClosing();

  std::vector<Database*> databases_;
  size_t next_ = 0;
  size_t running_ = 0;
  runtime::Event closing_;
  runtime::Event closed_;
};

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_APPLY_LOOPS_H_
