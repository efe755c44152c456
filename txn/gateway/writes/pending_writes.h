// PendingWrites: the writes of one transaction, until its commit.
//
// They wait in a buffer. A large transaction moves them to temporary files, and sends them to the
// shards in parts before it commits (TX-STAGE).
//
// Owner:       an AttemptState, on its loop. No method waits.
#ifndef TXN_GATEWAY_WRITES_PENDING_WRITES_H_
#define TXN_GATEWAY_WRITES_PENDING_WRITES_H_

#include <map>
#include <memory>

#include "absl/status/status.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/lock_ledger.h"
#include "txn/gateway/writes/part_sender.h"
#include "txn/gateway/writes/write_buffer.h"
#include "txn/gateway/writes/write_spiller.h"

namespace txn {

class PendingWrites {
 public:
  using Staged = std::map<storage::GroupId, StagedInGroup>;

  // The arguments must outlive this object.
  PendingWrites(GatewayCore* core, const TransactionId* id, const LockLedger* ledger);
  ~PendingWrites() { StopSending(); }
  PendingWrites(const PendingWrites&) = delete;
  PendingWrites& operator=(const PendingWrites&) = delete;

  absl::Status Set(Key&& key, WriteBuffer::Value&& value, ColumnMask columns);
  WriteBuffer& buffer() { return buffer_; }
  const WriteBuffer& buffer() const { return buffer_; }
  // The writes that travel with the commit's own requests.
  const WriteBuffer& unstaged() const { return staged_.empty() ? buffer_ : after_staging_; }

  // --- Large transactions ---

  bool outgrown() const { return spiller_.outgrown(); }
  bool is_all_in_buffer() const { return sender_ == nullptr && staged_.empty() && !outgrown(); }
  bool NeedsStaging() const { return staged_.empty() && outgrown(); }
  // Whether AddSorted() can take these rows past the buffer.
  bool AcceptsSorted(const SortedRows& rows);
  absl::Status AddSorted(const SortedRows& rows) { return PassOnRuns(spiller_.AddSorted(rows)); }
  // Ends the sending in the background, and returns the sender for the remaining parts.
  absl::StatusOr<std::shared_ptr<PartSender>> BeginStaging();
  // What each group has received. It is empty until all parts are sent.
  Staged& staged() { return staged_; }
  const Staged& staged() const { return staged_; }
  void StopSending();

 private:
  PartSender& sender();
  // Gives the sender the runs that a call of the spiller has ended, and returns its `result`.
  absl::Status PassOnRuns(absl::Status result);

  GatewayCore& core_;
  const TransactionId& id_;
  const LockLedger& ledger_;
  WriteBuffer buffer_;
  WriteSpiller spiller_;
  std::shared_ptr<PartSender> sender_;  // Null until a spill or the staging.
  Staged staged_;
  WriteBuffer after_staging_;  // The writes that came too late for the parts.
};

}  // namespace txn

#endif  // TXN_GATEWAY_WRITES_PENDING_WRITES_H_
