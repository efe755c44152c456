// Guests: runs the statements that other nodes forward to one loop (TX-FORWARD).
//
// A guest is a session without a client, which takes the role, settings and sequence values of the
// sender's session for one statement. The session views do not list it. Idle guests are kept for
// the sake of their compiled routines.
//
// Owner:       the node, for each session loop. The LoopShared outlives it.
// Concurrency: that loop; any number of calls at a time.
#ifndef SQL_ENGINE_SESSION_GUESTS_H_
#define SQL_ENGINE_SESSION_GUESTS_H_

#include <memory>
#include <vector>

#include "runtime/base/strong_id.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/frame/forward_coding.h"
#include "sql/engine/frame/shared/loop_shared.h"

namespace sql {

class Guests {
 public:
  explicit Guests(LoopShared* database);
  ~Guests();
  Guests(const Guests&) = delete;
  Guests& operator=(const Guests&) = delete;

  runtime::Task<forward::Reply> Run(runtime::NodeId sender, forward::Request request);
  // No Run() may be in progress.
  runtime::Task<void> Close();

 private:
  struct Guest;
  class Visit;

  std::unique_ptr<Guest> TakeGuest(const isochron::sql::ForwardedSession& session);

  LoopShared& database_;
  std::vector<std::unique_ptr<Guest>> idle_;  // The most recently used one is last.
  runtime::TaskScope early_results_{runtime::Executor::Current()};
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_GUESTS_H_
