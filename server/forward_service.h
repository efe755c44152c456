// ForwardService: a node's part in forwarding (TX-FORWARD). It tells the session loops which nodes
// are in which region. It hands them the statements that other nodes send, and the progress of
// their own, because a session loop serves no calls.
//
// Place:       one per node, on loop 0. The constructor's arguments outlive it. It does nothing on
//              a node without a region.
#ifndef SERVER_FORWARD_SERVICE_H_
#define SERVER_FORWARD_SERVICE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"
#include "server/regions.h"
#include "sql/engine/session/database.h"

namespace isochron::sql {
class ForwardReply;
class ForwardRequest;
}  // namespace isochron::sql

namespace sql {
class Guests;
}

namespace server {

class ForwardService {
 public:
  ForwardService(runtime::World* world, const Regions* regions);
  ~ForwardService();
  ForwardService(const ForwardService&) = delete;
  ForwardService& operator=(const ForwardService&) = delete;

  // `databases` are those of the session loops. They must stay open until Close().
  runtime::Task<void> Open(std::vector<sql::Database*> databases);
  // Ends the statements that run here for others. This node's own sessions must have ended.
  runtime::Task<void> Close();

 private:
  struct Loop {
    sql::Database* database;
    std::unique_ptr<sql::Guests> guests;  // Made, used and destroyed on the database's loop.
  };

  static runtime::Task<bool> OpenLoop(Loop* loop, uint32_t number);
  static runtime::Task<bool> CloseLoop(Loop* loop);
  runtime::Task<void> FollowRegions();
  runtime::Task<absl::StatusOr<isochron::sql::ForwardReply>> Answer(
      runtime::NodeId sender, isochron::sql::ForwardRequest request);

  runtime::World& world_;
  const Regions& regions_;
  std::vector<Loop> loops_;
  uint64_t calls_ = 0;
  std::map<uint64_t, runtime::CancelScope*> running_;  // By the number of the call.
  runtime::Event call_ended_;
  std::vector<runtime::Network::Registration> answering_;
  runtime::TaskScope scope_{runtime::Executor::Current()};
};

}  // namespace server

#endif  // SERVER_FORWARD_SERVICE_H_
