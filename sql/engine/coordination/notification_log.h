// NotificationLog: carries the messages of NOTIFY to the listening sessions of a node.
//
// Storage:     messages commit with the writes of their transaction (notification_store.h).
// Bounds:      a node that sends deletes its rows each second, and those of all nodes each minute.
// Delivery:    a node with subscribers reads one window of timestamps after the other, and gives
//              each of them every entry once, in commit order (NOTIFY-ORDER). If the versions of
//              its next window are gone, it gives them an error.
// Concurrency: Close() on the loop that created the object; all else on any loop.
#ifndef SQL_ENGINE_COORDINATION_NOTIFICATION_LOG_H_
#define SQL_ENGINE_COORDINATION_NOTIFICATION_LOG_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "txn/gateway/gateway.h"

namespace sql {

// The notifications of one transaction, or a part of them.
struct NotificationEntry {
  struct Message {
    std::string channel;
    std::string payload;
  };
  uint64_t number = 0;  // In a delivery, it counts the entries that this node has delivered.
  uint64_t database = 0;
  uint32_t node = 0;
  int32_t process_id = 0;
  std::vector<std::shared_ptr<const Message>> messages = {};  // The listeners share them.
};

class NotificationLog {
 public:
  using Delivery = absl::StatusOr<std::vector<NotificationEntry>>;
  using Subscriber = std::function<void(const Delivery&)>;

  // The arguments must outlive this object.
  NotificationLog(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway)
      : world_(*world), truetime_(*truetime), gateway_(*gateway) {}
  runtime::Task<void> Close() { return scope_.Close(); }

  // Calls WriteNotifications(). `map` is that of the transaction's loop.
  runtime::Task<absl::Status> Append(const txn::ShardMap* map, txn::Transaction* transaction,
                                     std::vector<NotificationEntry> entries) const;

  // Returns a number. The entries of all commits before the call have at most that number, and
  // those of all later requests a higher one. As long as `subscriber` lives, it is called on the
  // caller's loop with all higher entries, and maybe some others. It may subscribe repeatedly.
  runtime::Task<absl::StatusOr<uint64_t>> Subscribe(std::weak_ptr<Subscriber> subscriber);
  // Call it after a commit with entries. It delivers them without waiting for the next poll.
  runtime::Task<absl::Status> AfterCommit(runtime::Timestamp committed);

 private:
  struct Subscription {
    runtime::Executor* loop;
    std::weak_ptr<Subscriber> subscriber;  // Lock it only on `loop`.
  };

  // These run on `home_`.
  runtime::Task<absl::StatusOr<uint64_t>> SubscribeAtHome(Subscription subscription);
  runtime::Task<absl::Status> AfterCommitAtHome(runtime::Timestamp committed);
  runtime::Task<void> Sweep();
  runtime::Task<absl::Status> CatchUp(runtime::Timestamp through);
  runtime::Task<void> Poll();
  runtime::Task<absl::Status> DeliverNextWindow();
  void Deliver(Delivery delivery);
  bool IsBehind(runtime::Timestamp time) const {
    return !subscriptions_.empty() && delivered_through_ < time;
  }

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  txn::Gateway& gateway_;
  runtime::Executor& home_ = runtime::Executor::Current();
  std::vector<Subscription> subscriptions_;  // Poll() runs while there are any.
  uint64_t numbered_ = 0;                    // The number of the last entry that was read.
  runtime::Timestamp delivered_through_ = runtime::Timestamp::Min();
  runtime::Timestamp wanted_through_ = runtime::Timestamp::Min();  // It has passed.
  runtime::Event wanted_;  // A caller waits, so Poll() should not pause.
  runtime::Event polled_;  // It wakes the callers after each window, and is never left set.
  absl::Status last_poll_;
  bool sweeps_ = false;    // Sweep() runs.
  bool has_sent_ = false;  // It has to run once more.
  runtime::MonotonicTime next_full_sweep_ = runtime::MonotonicTime::Min();
  runtime::TaskScope scope_{home_};
};

}  // namespace sql

#endif  // SQL_ENGINE_COORDINATION_NOTIFICATION_LOG_H_
