// NotificationLog: carries the messages of NOTIFY to the listening sessions of all nodes.
//
// Storage:     a transaction appends numbered entries, so its messages commit with its writes. It
//              locks a counter, so entries are in commit order and have no gaps.
// Bounds:      each new entry deletes the one that is kEntriesKept older.
// Delivery:    a node with subscribers polls the log, and gives each of them every entry once, in
//              order. If it has missed entries, it gives them an error.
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
  uint64_t number = 0;
  uint64_t database = 0;
  uint32_t node = 0;
  int32_t process_id = 0;
  std::vector<std::shared_ptr<const Message>> messages = {};  // The listeners share them.
};

class NotificationLog {
 public:
  static constexpr uint64_t kEntriesKept = 10'000;
  using Delivery = absl::StatusOr<std::vector<NotificationEntry>>;
  using Subscriber = std::function<void(const Delivery&)>;

  // `gateway` must outlive this object.
  explicit NotificationLog(txn::Gateway* gateway) : gateway_(*gateway) {}
  runtime::Task<void> Close() { return scope_.Close(); }

  // Numbers the entries and writes them. Call it just before the commit. Several entries must come
  // before Transaction::Flush(), which leaves room for only one.
  static runtime::Task<absl::Status> Append(txn::Transaction* transaction,
                                            std::vector<NotificationEntry> entries);

  // Returns the number of the newest entry. As long as `subscriber` lives, it is called on the
  // caller's loop with all later entries, and maybe some earlier ones. It may subscribe repeatedly.
  runtime::Task<absl::StatusOr<uint64_t>> Subscribe(std::weak_ptr<Subscriber> subscriber);
  // Delivers the committed entries without waiting for the next poll.
  runtime::Task<absl::Status> CatchUp();

 private:
  struct Subscription {
    runtime::Executor* loop;
    std::weak_ptr<Subscriber> subscriber;  // Lock it only on `loop`.
  };

  // These run on `home_`.
  runtime::Task<absl::StatusOr<uint64_t>> SubscribeAtHome(Subscription subscription);
  runtime::Task<void> Poll();
  runtime::Task<absl::Status> ReadNewEntries();
  void Deliver(Delivery delivery);

  txn::Gateway& gateway_;
  runtime::Executor& home_ = runtime::Executor::Current();
  std::vector<Subscription> subscriptions_;  // Poll() runs while there are any.
  uint64_t delivered_ = 0;                   // The number of the last entry that was delivered.
  runtime::TaskScope scope_{home_};
};

}  // namespace sql

#endif  // SQL_ENGINE_COORDINATION_NOTIFICATION_LOG_H_
