#include "runtime/real/threads/helper_threads.h"

#include <sched.h>
#include <sys/resource.h>

#include <optional>
#include <utility>

#include "runtime/base/check.h"
#include "runtime/real/threads/loop.h"
#include "runtime/real/threads/remote_waiter.h"
#include "runtime/real/threads/thread_name.h"
#include "runtime/tasks/pacer.h"

namespace real {
namespace {

// Inline work may stall a loop for kBrief. After a longer stall, such work is monitored or moved to
// the threads for kCareful.
constexpr runtime::Duration kBrief = std::chrono::milliseconds(1);
constexpr runtime::Duration kCareful = std::chrono::milliseconds(100);

// Stops this thread from preempting others when it wakes: the loop that gave it a write is about to
// send messages that peers wait for. Does nothing if the process lacks the permission.
void LetOthersFinish() {
  const sched_param none{};
  (void)sched_setscheduler(0, SCHED_BATCH, &none);
}

// Under CPU contention, a thread with this nice value gets a ninth of a normal thread's share.
constexpr int kLongNiceness = 10;

// Returns this thread's number of voluntary context switches.
int64_t Waits() {
  rusage usage{};
  getrusage(RUSAGE_THREAD, &usage);
  return usage.ru_nvcsw;
}

// Lets the interrupt checks of blocking work see that its caller is cancelled.
class HelperPacer final : private runtime::Pacer {
 public:
  HelperPacer(const std::atomic<bool>* cancelled, const absl::Status* reason)
      : cancelled_(*cancelled), reason_(*reason) {}

 private:
  bool Interrupted() override { return cancelled_.load(std::memory_order_acquire); }
  absl::Status Reason() override { return reason_; }

  const std::atomic<bool>& cancelled_;
  const absl::Status& reason_;
};

}  // namespace

// One queued or running job. It lives in its caller's coroutine frame.
class HelperThreads::Call final : public RemoteWaiter, public InLine {
 public:
  Call(HelperThreads* threads, Line* line, absl::AnyInvocable<void()> work,
       runtime::Priority priority = runtime::Priority::kShort)
      : RemoteWaiter(&Loop::Current()),
        threads_(threads),
        line_(line),
        calls_(line->calls[priority]),
        work_(std::move(work)) {}

  ~Call() {
    MutexLock lock(&threads_->mutex_);
    if (state_ == State::kInLine) calls_.erase(calls_.iterator_to(*this));
    while (state_ == State::kRunning) threads_->ended_.Wait(&threads_->mutex_);
  }

  bool await_ready() const noexcept { return false; }
  template <typename Promise>
  bool await_suspend(std::coroutine_handle<Promise> coroutine) {
    if (!Suspend(coroutine, coroutine.promise().cancel)) {
      Cancelled(status());
      Suspend(coroutine, /*cancel=*/nullptr);
    }
    HelperThreads* const threads = threads_;  // *this may be destroyed once the lock is released.
    Condition* rested = nullptr;
    {
      MutexLock lock(&threads->mutex_);
      state_ = State::kInLine;
      calls_.push_back(*this);
      if (!line_->resting.empty()) {
        rested = line_->resting.back();
        line_->resting.pop_back();
      }
    }
    if (rested != nullptr) rested->NotifyOne();
    return true;
  }
  void await_resume() const noexcept {}

 private:
  friend class HelperThreads;
  enum class State { kNew, kInLine, kRunning, kEnded };

  // The caller keeps waiting, because the work uses its frame.
  void Cancelled(const absl::Status& reason) override {
    reason_ = reason;
    cancelled_.store(true, std::memory_order_release);
  }
  void Work() {
    const HelperPacer pacer(&cancelled_, &reason_);
    work_();
  }

  HelperThreads* const threads_;
  Line* const line_;  // The line is guarded by threads_->mutex_.
  Calls& calls_;      // The queue of this call's class in the line.
  absl::AnyInvocable<void()> work_;
  std::atomic<bool> cancelled_ = false;
  absl::Status reason_;        // Written before `cancelled_`.
  State state_ = State::kNew;  // Guarded by threads_->mutex_.
};

HelperThreads::HelperThreads(int count, runtime::Throttle* throttle) : throttle_(*throttle) {
  CHECK_GT(count, 0);
  for (int i = 0; i < count; ++i) StartThread(&line_, /*niceness=*/0);
  for (int i = 0; i < (count + 1) / 2; ++i) {
    StartThread(&client_line_, /*niceness=*/0);
    StartThread(&long_line_, kLongNiceness);
  }
}

void HelperThreads::StartThread(Line* line, int niceness) {
  Condition* const rested = &rested_.emplace_back();
  threads_.emplace_back([this, line, rested, niceness] {
    // On Linux, this sets the priority of the calling thread only.
    if (niceness != 0) (void)setpriority(PRIO_PROCESS, 0, niceness);
    ThreadMain(line, rested);
  });
}

HelperThreads::~HelperThreads() {
  {
    MutexLock lock(&mutex_);
    stopping_ = true;
    for (Line* const line : {&line_, &client_line_, &long_line_}) {
      for (const Calls& calls : line->calls.values) CHECK(calls.empty());
      for (Condition* const rested : std::exchange(line->resting, {})) rested->NotifyOne();
    }
  }
  for (std::thread& thread : threads_) thread.join();
}

// Hundreds of clients may each have a lookup in this queue, and a log write must not wait for them
// all. Only work for a client has an account, so such work gets the lower priority.
runtime::Task<void> HelperThreads::Run(absl::AnyInvocable<void()> work) {
  const bool is_of_client = runtime::CurrentAccount() != nullptr;
  co_await Call(this, &line_, std::move(work),
                is_of_client ? runtime::Priority::kReport : runtime::Priority::kShort);
}

runtime::Task<void> HelperThreads::RunForClient(absl::AnyInvocable<void()> work) {
  runtime::ReturnToLoop();
  const runtime::Account* const account = runtime::CurrentAccount();
  const runtime::Priority priority =
      account != nullptr ? account->priority_in_queues() : runtime::Priority::kShort;
  co_await Call(this, &client_line_, std::move(work), priority);
}

runtime::Task<void> HelperThreads::RunLong(absl::AnyInvocable<void()> work) {
  co_await Call(this, &long_line_, std::move(work));
}

runtime::Task<void> HelperThreads::RunBriefly(absl::AnyInvocable<void()> work) {
  const runtime::MonotonicTime begin = Loop::Current().Now();
  if (begin < careful_until_.load(std::memory_order_relaxed)) {
    co_return co_await Run(std::move(work));
  }
  const bool watched = begin < watched_until_.load(std::memory_order_relaxed);
  const int64_t waits = watched ? Waits() : 0;
  work();
  const runtime::MonotonicTime end = Loop::Current().Now();
  if (end - begin <= kBrief) co_return;
  watched_until_.store(end + kCareful, std::memory_order_relaxed);
  // If this work blocked on the disk, the next work probably will too.
  if (watched && Waits() > waits) careful_until_.store(end + kCareful, std::memory_order_relaxed);
}

HelperThreads::Call* HelperThreads::NextCall(Line* line, Condition* rested) {
  MutexLock lock(&mutex_);
  std::optional<runtime::Priority> next = line->turns.Next(line->calls);
  for (; !next && !stopping_; next = line->turns.Next(line->calls)) {
    line->resting.push_back(rested);
    rested->Wait(&mutex_);
    std::erase(line->resting, rested);  // After a spurious wake-up it is still listed.
  }
  if (!next) return nullptr;
  Call* const call = static_cast<Call*>(&line->calls[*next].front());
  line->calls[*next].pop_front();
  call->state_ = Call::State::kRunning;
  return call;
}

void HelperThreads::ThreadMain(Line* line, Condition* rested) {
  NameThisThread("helper");
  LetOthersFinish();
  while (Call* const call = NextCall(line, rested)) {
    call->Work();
    const std::shared_ptr<RemoteWaiter::Link> home = call->link();
    {
      MutexLock lock(&mutex_);
      call->state_ = Call::State::kEnded;  // From now on the caller may destroy `call`.
    }
    ended_.NotifyAll();
    RemoteWaiter::WakeRemotely(home);
  }
}

}  // namespace real
