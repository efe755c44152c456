// TransactionParts: the parts of one SqlTransaction. It passes savepoints and the stages of a
// commit on to each of them.
//
// Owner:       the SqlTransaction, on its loop. A part must live until the last call.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_PARTS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_PARTS_H_

#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/transaction_part.h"

namespace sql {

class TransactionParts {
 public:
  void Add(TransactionPart* part) { parts_.push_back(part); }

  using Savepoint = std::vector<TransactionPart::Saved>;
  Savepoint Save();
  void RollBackTo(const Savepoint& savepoint);

  // Stops at the first error.
  runtime::Task<absl::Status> DoCommitWork(CommitStage stage, CommitContext* commit);
  void AfterCommit(const absl::StatusOr<runtime::Timestamp>& committed);

 private:
  absl::InlinedVector<TransactionPart*, 12> parts_;
};

// A part that joins `parts` when it is constructed, so that no list has to name it.
template <typename Part>
class Joined final : public Part {
 public:
  template <typename... Arguments>
  explicit Joined(TransactionParts* parts, Arguments&&... arguments)
      : Part(std::forward<Arguments>(arguments)...) {
    parts->Add(this);
  }
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_PARTS_H_
