// TransactionPart: state that follows a transaction's savepoints, or has work to do at its commit.
//
// A part overrides only the methods that concern it. The transaction calls them on all its parts,
// in the order in which these have joined, or for a rollback in reverse.
//
// Owner:       the transaction.
// Concurrency: the transaction's loop, one call at a time.
#ifndef SQL_ENGINE_EXEC_TRANSACTION_PART_H_
#define SQL_ENGINE_EXEC_TRANSACTION_PART_H_

#include <any>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"

namespace txn {
class Transaction;
}  // namespace txn

namespace sql {

class Catalog;
struct FormatOptions;
class RowAccess;

// The stages of a commit, in their order. An error in any but the last prevents the commit.
enum class CommitStage : uint8_t {
  kRows,        // The part may read and write rows, and may take long.
  kWrites,      // The rows are final. The part may still add any number of system rows.
  kLastWrites,  // The writes may have been flushed. The part may add only a few.
  kDeadline,    // The part limits the timestamp. This stage is repeated after TX-REOPEN.
  kCommitted,   // The transaction has committed, and the client waits for the reply.
};

struct CommitContext {
  txn::Transaction* transaction = nullptr;
  RowAccess* rows = nullptr;
  std::shared_ptr<const Catalog> catalog = {};  // As it was when the commit began. It may be null.
  const FormatOptions* format = nullptr;
  runtime::Timestamp latest = runtime::Timestamp::Max();  // Parts lower it at kDeadline.
};

class TransactionPart {
 public:
  // What a savepoint keeps of one part. It is empty if the part has joined after the savepoint.
  using Saved = std::any;

  virtual ~TransactionPart() = default;

  virtual Saved Save() { return {}; }
  virtual void RollBackTo(const Saved& /*saved*/) {}

  // DoCommitWork() is called at each stage for which this is true.
  virtual bool HasCommitWork(CommitStage /*stage*/) const { return false; }
  virtual runtime::Task<absl::Status> DoCommitWork(CommitStage /*stage*/,
                                                   CommitContext* /*commit*/) {
    co_return absl::OkStatus();
  }
  // Reports the outcome of a commit that was requested, before the stage kCommitted.
  virtual void AfterCommit(const absl::StatusOr<runtime::Timestamp>& /*committed*/) {}

 protected:
  TransactionPart() = default;
  TransactionPart(const TransactionPart&) = default;
  TransactionPart& operator=(const TransactionPart&) = default;

  // Returns the state that Save() has put into `saved`, or the initial one if that is empty.
  template <typename State>
  static State Unpack(const Saved& saved) {
    return saved.has_value() ? std::any_cast<State>(saved) : State();
  }
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_TRANSACTION_PART_H_
