// LoopBorrower: runs a short function on an idle loop of this node, as a plain call.
//
//   if (!borrower.TryRun([&] { row = shard->Find(key); })) row = co_await RunOn(loop, Find(key));
//
// The calling thread owns that loop during the function, which must not wait or block. Nothing is
// allocated or queued, and the caller does not suspend. The call fails if the loop is busy, so the
// caller also needs a way that waits (run_on.h). It may overtake earlier posts.
//
// Concurrency: any loop of the node.
#ifndef RUNTIME_TASKS_BORROW_H_
#define RUNTIME_TASKS_BORROW_H_

#include "absl/functional/function_ref.h"
#include "runtime/tasks/executor.h"

namespace runtime {

// An executor that other loops can borrow.
class Borrowable {
 public:
  // Runs `work` with this executor as the current one, or returns false.
  virtual bool TryBorrow(absl::FunctionRef<void()> work) = 0;

 protected:
  ~Borrowable() = default;
};

class LoopBorrower {
 public:
  // `loop` must outlive this object.
  explicit LoopBorrower(Executor* loop) : loop_(loop), other_(dynamic_cast<Borrowable*>(loop)) {}

  // Returns whether `work` has run. On the loop itself, it always does.
  bool TryRun(absl::FunctionRef<void()> work) const {
    if (Executor::CurrentOrNull() != loop_) return other_ != nullptr && other_->TryBorrow(work);
    work();
    return true;
  }

 private:
  Executor* const loop_;
  Borrowable* const other_;
};

}  // namespace runtime

#endif  // RUNTIME_TASKS_BORROW_H_
