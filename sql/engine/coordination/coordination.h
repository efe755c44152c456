// Coordination: a node's sequences, advisory locks and notifications, which all its sessions share.
//
// Place:       one per node, created and closed on the gateway's loop. The constructor's arguments
//              must outlive it, and all sessions must end before Close().
#ifndef SQL_ENGINE_COORDINATION_COORDINATION_H_
#define SQL_ENGINE_COORDINATION_COORDINATION_H_

#include "runtime/tasks/task.h"
#include "sql/engine/coordination/advisory_locks.h"
#include "sql/engine/coordination/notification_log.h"
#include "sql/engine/coordination/sequences.h"

namespace sql {

class Coordination {
 public:
  Coordination(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
               NodeLiveness* liveness)
      : sequences_(world, truetime, gateway),
        advisory_locks_(world, truetime, gateway, liveness),
        notifications_(world, truetime, gateway) {}

  runtime::Task<void> Close() {
    co_await sequences_.Close();
    co_await advisory_locks_.Close();
    co_await notifications_.Close();
  }

  Sequences& sequences() { return sequences_; }
  AdvisoryLocks& advisory_locks() { return advisory_locks_; }
  NotificationLog& notifications() { return notifications_; }

 private:
  Sequences sequences_;
  AdvisoryLocks advisory_locks_;
  NotificationLog notifications_;
};

}  // namespace sql

#endif  // SQL_ENGINE_COORDINATION_COORDINATION_H_
