#include "sql/engine/frame/transaction/transaction_parts.h"

#include <cstddef>

#include "runtime/base/status_macros.h"

namespace sql {

TransactionParts::Savepoint TransactionParts::Save() {
  Savepoint savepoint;
  savepoint.reserve(parts_.size());
  for (TransactionPart* const part : parts_) savepoint.push_back(part->Save());
  return savepoint;
}

// The newer parts go first, because they may refer to the state of the older ones.
void TransactionParts::RollBackTo(const Savepoint& savepoint) {
  const TransactionPart::Saved initial;
  for (size_t i = parts_.size(); i-- > 0;)
    parts_[i]->RollBackTo(i < savepoint.size() ? savepoint[i] : initial);
}

runtime::Task<absl::Status> TransactionParts::DoCommitWork(CommitStage stage,
                                                           CommitContext* commit) {
  // A part may join while another one works.
  for (size_t next = 0; next < parts_.size();) {
    TransactionPart* const part = parts_[next++];
    if (part->HasCommitWork(stage)) CO_RETURN_IF_ERROR(co_await part->DoCommitWork(stage, commit));
  }
  co_return absl::OkStatus();
}

void TransactionParts::AfterCommit(const absl::StatusOr<runtime::Timestamp>& committed) {
  for (TransactionPart* const part : parts_) part->AfterCommit(committed);
}

}  // namespace sql
