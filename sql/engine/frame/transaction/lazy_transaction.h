// LazyTransaction: the txn::Transaction below an SQL transaction. It begins when it is first
// needed, and keeps what was asked of it until then.
//
// Retries:     when it ends, it counts an abort and leaves its age to the next attempt (TX-LOCKS).
// Savepoints:  undo its writes, and keep its locks.
// Owner:       a TransactionCore, on its loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_LAZY_TRANSACTION_H_
#define SQL_ENGINE_FRAME_TRANSACTION_LAZY_TRANSACTION_H_

#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/transaction_part.h"
#include "sql/engine/frame/transaction/transaction_options.h"
#include "sql/engine/migration/schema_service.h"
#include "txn/gateway/read_point.h"
#include "txn/gateway/transaction.h"

namespace sql {

class LazyTransaction : public TransactionPart {
 public:
  // The arguments must outlive this object.
  LazyTransaction(SchemaService* schema, const SqlTransactionOptions* options,
                  txn::Premise* definitions);
  ~LazyTransaction() override;

  // Returns null until Begin().
  txn::Transaction* get() const { return transaction_.get(); }
  txn::Transaction& Begin();
  // Returns the transaction's age. If it has not begun, it will have the age of this moment.
  txn::Age FixAge();
  // Returns `status`. If it is ABORTED, the next attempt inherits this one's age.
  absl::Status NoteLoss(absl::Status status);

  // Returns the transaction with its locks and without its writes, or null if it cannot go on.
  std::unique_ptr<txn::Transaction> LeaveLocks();
  // Makes Begin() go on with what LeaveLocks() of the previous attempt has returned.
  void InheritLocks(std::unique_ptr<txn::Transaction> holder) { inherited_ = std::move(holder); }

  // These are like the methods of txn::Transaction, but do not begin it.
  void Speculate(bool may_draw);
  bool speculates() const {
    return transaction_ != nullptr ? transaction_->IsDue(txn::Effect::kRow) : speculates_;
  }
  // Confirms the reads, under the lock timeout, if the effect must wait for that (TX-GATE).
  runtime::Task<absl::Status> PassGate(txn::Effect effect);
  void StopDeferring();
  bool may_give_way() const { return transaction_ != nullptr && transaction_->may_give_way(); }
  std::optional<txn::GivenWay> given_way() const {
    return transaction_ != nullptr ? transaction_->given_way() : std::nullopt;
  }
  absl::Status KeepLocks();
  txn::ReadPoint TakeReadPoint();
  // Whether it is a serializable block that has neither read nor written (TX-GIVE-WAY).
  bool awaits_snapshot() const;

  // The limit on the lock waits of one call. Nullopt means no limit.
  std::optional<runtime::Duration> lock_timeout() const { return lock_timeout_; }
  void set_lock_timeout(std::optional<runtime::Duration> timeout) { lock_timeout_ = timeout; }

  Saved Save() override;
  void RollBackTo(const Saved& saved) override;

 private:
  runtime::Task<absl::Status> ConfirmReads();

  SchemaService& schema_;
  const SqlTransactionOptions& options_;
  txn::Premise* const definitions_;
  std::optional<txn::Age> age_;
  std::optional<runtime::Duration> lock_timeout_;
  bool speculates_ = false;  // It counts only until Begin().
  bool lost_ = false;
  // A savepoint or a read point is older than `transaction_`. Without one, writes need no undo
  // records, and a load can send them early (TX-STAGE-AHEAD).
  bool saves_beginning_ = false;
  bool defers_locks_ = options_.of_block;
  bool gives_way_ = options_.of_block;
  bool may_draw_ = false;
  std::unique_ptr<txn::Transaction> transaction_;
  std::unique_ptr<txn::Transaction> inherited_;  // Null after Begin().
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_LAZY_TRANSACTION_H_
