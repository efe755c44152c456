// SessionAccount: gives a session's statements their class, and takes its new transactions through
// the loop's gate (runtime/admission).
//
// Class:       the lowest of the setting isochron.priority, the class of the job that runs the
//              session, the gate's estimate, and what the transaction's work so far amounts to.
// Queueing:    only the first query of a transaction may wait, and only while the session holds no
//              lock. The node's own work and an operator's diagnosis never do.
// Memory:      its SessionMemory may hold back any statement.
// Cost:        while the gate is open, a short statement allocates nothing and reads no clock.
// Owner:       a RequestRunner or a guest. The session must outlive it.
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_SESSION_SESSION_ACCOUNT_H_
#define SQL_ENGINE_SESSION_SESSION_ACCOUNT_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "runtime/admission/gate.h"
#include "runtime/admission/memory_user.h"
#include "runtime/base/time.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/session_state.h"
#include "sql/engine/frame/shared/node_shared.h"
#include "sql/engine/session/session_memory.h"

namespace sql {

class SessionAccount final : public runtime::MemoryUser {
 public:
  explicit SessionAccount(SessionState* session);
  ~SessionAccount() override;

  // Call it when a request begins outside a block.
  void BeginTransaction();
  // Makes this the account of `scope`, which is new.
  void Open(runtime::CancelScope* scope);
  // Call it after Open() and before a client's statement, and await it at once under that scope.
  // Fails with 53000 if the node is overloaded, and with 53200 if it is out of memory.
  runtime::Task<absl::Status> Admit(const ParsedStatement* statement);
  // Call it before the node's own work, which may rest but never queues. Await it at once.
  runtime::Task<absl::Status> AdmitOwnWork();
  // Call it when the work under the scope has ended.
  void Close(bool succeeded);

  bool HoldsLocks() const override;
  runtime::Task<absl::Status> ClaimForLargeStatement() override {
    return memory_.ClaimForLargeStatement();
  }
  runtime::Task<absl::Status> ClaimForCommit(size_t written_bytes) override {
    return memory_.ClaimForCommit(written_bytes);
  }
  void NoteAllocated(size_t bytes) override { memory_.NoteAllocated(bytes); }

 private:
  // Counts a transaction that has queued in the node's crowd, until it ends or the timer fires.
  struct Newcomer final : runtime::Timer {
    void Fire() override { counted.reset(); }
    void Leave() {
      Stop();
      counted.reset();
    }
    std::optional<runtime::Throttle::InCrowd> counted;
  };

  bool SessionHoldsLocks() const;
  runtime::Task<absl::Status> PassGate(const ParsedStatement* statement);
  runtime::Task<absl::Status> AdmitAfter(runtime::Task<absl::Status> passing,
                                         const ParsedStatement* statement);
  runtime::Task<absl::Status> RestAndQueue();

  SessionState& session_;
  NodeShared::LoopPart& loop_part_;
  runtime::Gate& gate_;
  SessionMemory memory_{&session_};
  Newcomer newcomer_;
  runtime::Priority given_ = runtime::Priority::kShort;  // By the setting or the job.
  bool serves_job_ = false;
  bool is_admitted_ = false;  // The transaction has passed the gate.
  // The running statement, if Admit() was called for it.
  std::optional<int64_t> kind_;
  runtime::Duration work_before_{};
  bool is_lone_copy_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_SESSION_ACCOUNT_H_
