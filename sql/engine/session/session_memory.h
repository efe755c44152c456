// SessionMemory: makes a client's statements wait or fail while the node is short of memory.
//
// Large work:  a statement claims memory when it turns out to be large, and again for its commit.
//              While memory is tight, a kind that has been large claims before it starts, where it
//              holds nothing while it waits.
// Exhaustion:  new statements wait, and those that go on allocating are cancelled.
// Refusal:     every wait has a deadline. The statement is then cancelled with 53200.
// Exempt:      the node's own sessions, an operator's diagnosis, and statements that free memory.
// Cost:        without pressure, a small statement reads one shared byte.
// Owner:       a SessionAccount. The session must outlive it.
// Concurrency: the session's loop, and the work that has left that loop.
#ifndef SQL_ENGINE_SESSION_SESSION_MEMORY_H_
#define SQL_ENGINE_SESSION_SESSION_MEMORY_H_

#include <atomic>
#include <cstddef>
#include <functional>

#include "absl/status/status.h"
#include "runtime/admission/memory_gauge.h"
#include "runtime/base/time.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/session_state.h"

namespace sql {

// Whether a superuser looks at the node, or ends a session.
bool IsOperatorAtWork(const SessionState& session, const ParsedStatement& statement);

// Fails with 53200 if memory is exhausted. Call it before a session keeps a statement or a portal
// under a name. `statement` may be null.
absl::Status CheckMemoryToKeep(const SessionState& session, const ParsedStatement* statement);

class SessionMemory final : private runtime::Timer {
 public:
  explicit SessionMemory(SessionState* session) : session_(*session) {}

  // These enclose the work under `scope`.
  void Open(runtime::CancelScope* scope);
  void Close(bool succeeded);
  // Waits until the statement may start. It must live until Close(). Await it at once.
  runtime::Task<absl::Status> Admit(const ParsedStatement* statement);

  // See runtime::MemoryUser.
  runtime::Task<absl::Status> ClaimForLargeStatement();
  runtime::Task<absl::Status> ClaimForCommit(size_t written_bytes);
  void NoteAllocated(size_t bytes);

 private:
  void Fire() override { claim_.Settle(); }

  bool IsExempt() const;
  runtime::Duration Patience() const;
  void NoteLarge();
  bool TryAsLarge();
  bool TryClaim(runtime::MemoryPurpose purpose, size_t bytes, runtime::Duration settles_after);
  // Asks `has_room` at once, unless others wait, and then until `patience` is used up.
  runtime::Task<absl::Status> Await(runtime::MemoryPurpose purpose, std::function<bool()> has_room,
                                    runtime::Duration patience);
  runtime::Task<absl::Status> AwaitInMidStatement();
  absl::Status Refuse();

  SessionState& session_;
  // Null unless work is open, in the session of a client, on a node with a gauge.
  runtime::CancelScope* scope_ = nullptr;
  const ParsedStatement* statement_ = nullptr;  // It may be null.
  runtime::MemoryClaim claim_;
  bool is_large_ = false;
  std::atomic<bool> has_claimed_ = false;  // ClaimForLargeStatement() has nothing more to do.
  // What the work has allocated under pressure, and how much of that during exhaustion.
  std::atomic<size_t> allocated_ = 0;
  std::atomic<size_t> overdrawn_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_SESSION_MEMORY_H_
