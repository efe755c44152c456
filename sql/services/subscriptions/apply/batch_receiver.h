// BatchReceiver: starts a publisher's stream, and cuts it into batches of whole transactions.
//
// Guarantees:  it refuses a stream that would leave out commits after the position (SUB-ONCE).
// Bounds:      a batch ends when it is full, or when the stream pauses. Beyond work_mem, its
//              messages wait in a temporary file.
// Place:       the loop of the job.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_BATCH_RECEIVER_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_BATCH_RECEIVER_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/services/subscriptions/apply/following.h"
#include "sql/services/subscriptions/publisher.h"
#include "sql/services/subscriptions/stream_reader.h"
#include "sql/services/subscriptions/subscription_rows.h"

namespace sql::subscriptions {

// A whole transaction of the publisher, or a stretch of its stream that has none.
struct Stretch {
  Lsn commit = 0;  // The commit is 0 if there is no transaction.
  Lsn end = 0;
  runtime::Timestamp current_as_of = runtime::Timestamp(0);  // The time is 0 if it is not known.
  size_t first_message = 0;
  size_t end_message = 0;
};

struct SourceBatch {
  explicit SourceBatch(const MemoryLimits& limits) : memory(limits) {}

  MemoryBudget memory;
  RowStore messages{&memory};  // Each row has one text.
  std::vector<Stretch> stretches;
  bool is_full = false;                             // The follower is probably behind.
  runtime::Timestamp sent = runtime::Timestamp(0);  // The publisher's time at the last message.
};

class BatchReceiver {
 public:
  // `progress` follows each commit. The three must outlive this object.
  BatchReceiver(const Following* following, const Progress* progress, Publisher* publisher);

  // `options` are those of START_REPLICATION.
  runtime::Task<absl::Status> Start(std::string options);
  // Fills an empty batch. It has at least one stretch then.
  runtime::Task<absl::Status> Receive(SourceBatch* batch);

  // Lets the publisher forget what lies before the position. Call it after each commit.
  void Confirm();
  runtime::Task<void> KeepConfirming() { return reader_.KeepConfirming(); }

  // The stream has no commit below it. Any loop may call this after Start().
  Lsn slot_start() const { return slot_start_; }

 private:
  runtime::Task<absl::Status> CheckLogReachesPosition();
  runtime::Task<absl::Status> CheckSlotHasNoGap();
  runtime::Task<absl::StatusOr<StreamReader::Message>> Hear();
  bool IsHeldBack(Lsn commit) const { return progress_.until != 0 && commit >= progress_.until; }
  Stretch StretchUpTo(const StreamReader::Message& keepalive) const;
  runtime::Task<absl::StatusOr<Stretch>> ReceiveTransaction(std::string begin, RowStore* messages);

  const Following& following_;
  const Progress& progress_;
  Publisher& publisher_;
  const size_t batch_bytes_max_;
  StreamReader reader_;
  Lsn slot_start_ = 0;
  bool from_isochron_ = false;
  bool is_idle_ = false;  // No transaction has come since the last keepalive.
  size_t heard_ = 0;
  size_t batch_bytes_ = 0;
  runtime::Timestamp sent_ = runtime::Timestamp(0);
  runtime::MonotonicTime stored_;
};

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_BATCH_RECEIVER_H_
