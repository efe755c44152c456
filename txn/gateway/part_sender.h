// PartSender: sends a large transaction's parts to their shards (TX-STAGE, TX-STAGE-AHEAD).
//
// Ahead:       a load's runs go out in the background while the transaction writes on. An error
//              only pauses that. The next spill or the commit sends the same parts again.
// Owner:       the transaction, and the background task while it runs.
// Concurrency: one loop. Call Stop() and await Idle() before using cutter() or Send().

#ifndef TXN_GATEWAY_PART_SENDER_H_
#define TXN_GATEWAY_PART_SENDER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>

#include "absl/status/status.h"
#include "runtime/event.h"
#include "runtime/task.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/lock_ledger.h"
#include "txn/gateway/part_cutter.h"
#include "txn/gateway/write_buffer.h"

namespace txn {

class PartSender : public std::enable_shared_from_this<PartSender> {
 public:
  PartSender(GatewayCore* core, TransactionId id);

  // Tells a load, whose keys mostly ascend, from other work. Call it for each write.
  void NoteWrite(const Key& key);
  // Call it with each run that `writes` has spilled. It may add a savepoint to `writes`.
  void NoteSpill(SpilledRun run, WriteBuffer* writes, const LockLedger& ledger);

  // Ends the background work after its current wave.
  void Stop() { stopped_ = true; }
  runtime::Task<absl::Status> Idle();

  // Gives the cutter the writes that it lacks. They must not change until it has cut them.
  void AddRest(const WriteBuffer* writes);
  PartCutter& cutter() { return cutter_; }
  // Errors are refusals.
  runtime::Task<absl::Status> Send(PartCutter::Wave wave);

 private:
  // The first run decides when the spilled writes of layer 0 are sent.
  enum class Timing : uint8_t { kUndecided, kAhead, kAtCommit };

  static runtime::Task<void> SendAhead(std::shared_ptr<PartSender> self);
  runtime::Task<absl::Status> SendPart(const PartCutter::Part* part);

  GatewayCore& core_;
  const TransactionId id_;
  PartCutter cutter_;
  Timing timing_ = Timing::kUndecided;
  Key last_key_;
  // The writes since the last spill, and those of them that were below the one before.
  size_t writes_ = 0;
  size_t descents_ = 0;
  std::set<storage::GroupId> locked_groups_;
  bool stopped_ = false;
  runtime::Event idle_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_PART_SENDER_H_
