// Blocking: runs work that would stall an event loop (fsync, LevelDB, DNS) off the loop.
//
//   absl:      Status status =
//       co_await RunBlocking(&world.blocking(), [db, batch] { return Write(db, batch); });
//
// The real world uses helper threads. The simulated world runs the work immediately, and resumes
// the task after the virtual time that the work costs. A cancelled caller still waits for the work,
// which may end early at an interrupt check. When all threads are busy, callers wait in a queue. In
// the real world, the node's own work passes that of clients there.
#ifndef RUNTIME_WORLD_BLOCKING_H_
#define RUNTIME_WORLD_BLOCKING_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <thread>
#include <type_traits>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "runtime/tasks/task.h"

namespace runtime {

class Throttle;  // Defined in admission/throttle.h.

class Blocking {
 public:
  virtual ~Blocking() = default;

  // Returns when `work` has run.
  virtual Task<void> Run(absl::AnyInvocable<void()> work) = 0;

  // Like Run(), for work that is short unless it waits for the disk, such as reading a row that is
  // usually cached. It may run inline, which saves two thread switches. It goes to a helper thread
  // while such work is observed to block.
  virtual Task<void> RunBriefly(absl::AnyInvocable<void()> work) { return Run(std::move(work)); }

  // Like Run(), for long work that a client waits for, such as a scan of many rows. It has its own
  // threads, so log writes do not queue behind it, and is served by the caller's priority. `work`
  // should call GiveWay() periodically.
  virtual Task<void> RunForClient(absl::AnyInvocable<void()> work) { return Run(std::move(work)); }

  // Like RunForClient(), for background work such as garbage collection. It runs at low priority.
  virtual Task<void> RunLong(absl::AnyInvocable<void()> work) { return Run(std::move(work)); }

  // The throttle that the node's work for clients is charged to.
  virtual Throttle& throttle() = 0;
};

// Yields the CPU to other runnable threads. Costs about a microsecond.
inline void GiveWay() { std::this_thread::yield(); }

namespace internal {

// `work` and its result, which outlive a task that is destroyed while the work still runs.
template <typename Work>
struct BlockingWork {
  Work work;
  std::optional<std::invoke_result_t<Work&>> result;
};

// RunForClient(), charged to the running task's account. A rest may follow (admission/throttle.h).
Task<void> RunOnCurrentAccount(Blocking* blocking, absl::AnyInvocable<void()> work);

}  // namespace internal

enum class Blocks : uint8_t { kOften, kSeldom, kForClient, kLong };

// Runs `work` through `blocking` and returns its result. `blocks` selects Run(), RunBriefly(),
// RunForClient() or RunLong(). No other code may touch the captures of `work` meanwhile.
template <typename Work>
Task<std::invoke_result_t<Work&>> RunBlocking(Blocking* blocking, Work work,
                                              Blocks blocks = Blocks::kOften) {
  auto state = std::make_shared<internal::BlockingWork<Work>>(
      internal::BlockingWork<Work>{std::move(work), std::nullopt});
  const auto run = [state] { state->result.emplace(state->work()); };
  switch (blocks) {
    case Blocks::kOften:
      co_await blocking->Run(run);
      break;
    case Blocks::kSeldom:
      co_await blocking->RunBriefly(run);
      break;
    case Blocks::kForClient:
      co_await internal::RunOnCurrentAccount(blocking, run);
      break;
    case Blocks::kLong:
      co_await blocking->RunLong(run);
      break;
  }
  co_return *std::move(state->result);
}

}  // namespace runtime

#endif  // RUNTIME_WORLD_BLOCKING_H_
