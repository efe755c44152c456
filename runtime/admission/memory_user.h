// MemoryUser: an account whose work waits or fails when the node is short of memory.
//
//   CO_RETURN_IF_ERROR(co_await runtime::ClaimForLargeStatement());
//
// Code finds the user through the running task's account, so it needs no parameter for it. Work on
// any other account, or on none, claims nothing and is never refused.
//
// Concurrency: like an Account.
#ifndef RUNTIME_ADMISSION_MEMORY_USER_H_
#define RUNTIME_ADMISSION_MEMORY_USER_H_

#include <cstddef>

#include "absl/status/status.h"
#include "runtime/admission/account.h"
#include "runtime/tasks/done.h"
#include "runtime/tasks/task.h"

namespace runtime {

class MemoryUser : public Account {
 public:
  using Account::Account;

  // The user of the running task, or null.
  static MemoryUser* Current() { return dynamic_cast<MemoryUser*>(CurrentAccount()); }

  // These are the functions below.
  virtual Task<absl::Status> ClaimForLargeStatement() = 0;
  virtual Task<absl::Status> ClaimForCommit(size_t written_bytes) = 0;
  // Called at an interrupt check while memory is tight. It may cancel the work.
  virtual void NoteAllocated(size_t bytes) = 0;
};

// Call it before a statement begins to move megabytes. Only its first call may wait. Await it at
// once.
inline Task<absl::Status> ClaimForLargeStatement() {
  MemoryUser* const user = MemoryUser::Current();
  return user != nullptr ? user->ClaimForLargeStatement() : Done();
}

// Call it before a commit has any effect. Await it at once.
inline Task<absl::Status> ClaimForCommit(size_t written_bytes) {
  constexpr size_t kSmallCommitBytes = 64 << 10;
  MemoryUser* const user = written_bytes > kSmallCommitBytes ? MemoryUser::Current() : nullptr;
  return user != nullptr ? user->ClaimForCommit(written_bytes) : Done();
}

}  // namespace runtime

#endif  // RUNTIME_ADMISSION_MEMORY_USER_H_
