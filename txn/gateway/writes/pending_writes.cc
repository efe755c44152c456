#include "txn/gateway/writes/pending_writes.h"

#include <limits>
#include <utility>

#include "runtime/base/status_macros.h"
#include "txn/gateway/writes/sorted_rows.h"

namespace txn {

PendingWrites::PendingWrites(GatewayCore* core, const TransactionId* id, const LockLedger* ledger)
    : core_(*core),
      id_(*id),
      ledger_(*ledger),
      buffer_(core->options().scratch != nullptr ? std::numeric_limits<size_t>::max()
                                                 : core->options().write_bytes_max,
              /*bulk_bytes=*/core->options().write_bytes_max / 8),
      spiller_(&buffer_, core->options().scratch, core->options().write_bytes_max),
      after_staging_(core->options().write_bytes_max) {}

absl::Status PendingWrites::Set(Key&& key, WriteBuffer::Value&& value, ColumnMask columns) {
  if (!staged_.empty()) RETURN_IF_ERROR(after_staging_.Set(key, value));
  RETURN_IF_ERROR(buffer_.Set(std::move(key), std::move(value), columns));
  return PassOnRuns(spiller_.SpillIfFull());
}

bool PendingWrites::AcceptsSorted(const SortedRows& rows) {
  return staged_.empty() && rows.row_bytes_max() <= core_.options().value_bytes_max &&
         spiller_.Accepts(rows);
}

absl::Status PendingWrites::PassOnRuns(absl::Status result) {
  for (WriteSpiller::Spilled& ended : spiller_.TakeSpilled()) {
    sender().NoteSpill(std::move(ended), &buffer_, ledger_);
  }
  return result;
}

PartSender& PendingWrites::sender() {
  if (sender_ == nullptr) sender_ = std::make_shared<PartSender>(&core_, id_);
  return *sender_;
}

absl::StatusOr<std::shared_ptr<PartSender>> PendingWrites::BeginStaging() {
  // A sender that has staged ahead expects to be given every run.
  if (sender_ != nullptr) RETURN_IF_ERROR(PassOnRuns(spiller_.EndOpenRun()));
  sender().Stop();
  return sender_;
}

void PendingWrites::StopSending() {
  if (sender_ != nullptr) sender_->Stop();
  sender_.reset();
}

}  // namespace txn
