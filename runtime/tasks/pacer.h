// Pacer: decides what an interrupt check (interrupt.h) does on one thread.
//
// A real session loop shares its time at checks, a helper thread looks at a flag, and a simulated
// loop charges virtual time. Without a pacer, a check only looks at the running task's scope.
#ifndef RUNTIME_TASKS_PACER_H_
#define RUNTIME_TASKS_PACER_H_

#include "absl/status/status.h"

namespace runtime {

class Pacer {
 public:
  Pacer(const Pacer&) = delete;
  Pacer& operator=(const Pacer&) = delete;

  // The defaults of these two report the state of the running task's scope.
  virtual bool Interrupted();
  virtual absl::Status Reason();

  // Each does nothing if the work is already where it wants to be.
  virtual void LeaveLoop() {}
  virtual void ReturnToLoop() {}

 protected:
  // The object is its thread's pacer while it lives. Pacers nest.
  Pacer();
  ~Pacer();

 private:
  Pacer* const outer_;
};

// Whether the work that this thread is running may leave its loop.
bool IsSelfContained();

// If the work on this thread has left its loop, waits until it has the loop again.
void ReturnToLoop();

}  // namespace runtime

#endif  // RUNTIME_TASKS_PACER_H_
