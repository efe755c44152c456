// SimulatedBlocking: Blocking for the simulated world. Work runs immediately on the simulation's
// thread. Its task resumes, and its syncs become durable, only after the virtual time that its disk
// operations cost. A crash in between acts like a crash in the middle of the work.
//
// At most `threads` jobs are in progress, and the others wait in order. LevelDB's background work
// runs after each job.
#ifndef RUNTIME_SIMULATED_SIMULATED_BLOCKING_H_
#define RUNTIME_SIMULATED_SIMULATED_BLOCKING_H_

#include <cstdint>
#include <deque>

#include "runtime/admission/throttle.h"
#include "runtime/base/random.h"
#include "runtime/simulated/completion.h"
#include "runtime/simulated/scheduler.h"
#include "runtime/simulated/simulated_disk.h"

namespace simulated {

class SimulatedBlocking final : public runtime::Blocking {
 public:
  SimulatedBlocking(Scheduler* scheduler, SimulatedDisk* disk, int threads, uint64_t seed);

  runtime::Task<void> Run(absl::AnyInvocable<void()> work) override;
  runtime::Throttle& throttle() override { return throttle_; }

 private:
  class Thread;

  // Runs `work` now. After `before` plus the work's disk time, commits its disk operations and sets
  // `done`. Returns that total delay.
  Duration RunWork(absl::AnyInvocable<void()> work, Duration before, Completion<bool> done);

  Scheduler& scheduler_;
  SimulatedDisk& disk_;
  runtime::Throttle throttle_;
  runtime::Random random_;
  int free_threads_;
  std::deque<Completion<bool>> waiting_;  // The jobs that wait for a free thread.
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_SIMULATED_BLOCKING_H_
