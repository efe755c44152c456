// Done(): the task of a function that may wait, for a call that did not have to.
//
//   Task<absl::Status> Flush() { return buffer_.empty() ? Done() : Send(); }
//
// Such a function works when it is called, not when its task is awaited. Await the task at once.
// A plain function can go on after such a call, and start a coroutine only if it has to wait:
//
//   Task<absl::Status> flushed = Flush();
//   return flushed.has_succeeded() ? Done(Close()) : CloseAfter(std::move(flushed));
#ifndef RUNTIME_TASKS_DONE_H_
#define RUNTIME_TASKS_DONE_H_

#include <utility>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"

namespace runtime {

namespace internal {
inline Task<absl::Status> FailWith(absl::Status error) { co_return error; }
}  // namespace internal

inline Task<absl::Status> Done() { return Task<absl::Status>::Succeeded(); }

inline Task<absl::Status> Done(absl::Status status) {
  return status.ok() ? Done() : internal::FailWith(std::move(status));
}

}  // namespace runtime

#endif  // RUNTIME_TASKS_DONE_H_
