#include "runtime/simulated/simulated_executor.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "runtime/simulated/processor.h"
#include "runtime/simulated/scheduler.h"

namespace simulated {
namespace {

// The time slice after which a busy real loop stops deferring the work of ReadyLast().
constexpr Duration kGatheringMax = std::chrono::milliseconds(1);

}  // namespace

// The ready-queue entry of one posted closure.
class SimulatedExecutor::Posted final : public runtime::Runnable {
 public:
  explicit Posted(SimulatedExecutor* executor) : executor_(executor) {}

  void Run() override;

  absl::AnyInvocable<void()> work;
  runtime::ListHook owner_hook;

 private:
  SimulatedExecutor* const executor_;
};

struct SimulatedExecutor::PostedList {
  using Hook = boost::intrusive::member_hook<Posted, runtime::ListHook, &Posted::owner_hook>;

  boost::intrusive::list<Posted, Hook, boost::intrusive::constant_time_size<false>> waiting;
  std::vector<std::unique_ptr<Posted>> spent;
};

void SimulatedExecutor::Posted::Run() {
  owner_hook.unlink();
  absl::AnyInvocable<void()> running = std::move(work);
  work = nullptr;
  executor_->posted_->spent.emplace_back(this);
  running();
}

SimulatedExecutor::SimulatedExecutor(Scheduler* scheduler, NodeId node, uint64_t id, uint64_t seed,
                                     Duration start, Processor* processor)
    : scheduler_(scheduler),
      processor_(processor),
      node_(node),
      id_(id),
      start_(start),
      random_(seed),
      ties_(Mix(seed, id)),
      posted_(std::make_unique<PostedList>()) {
  scheduler_->Add(this);
}

SimulatedExecutor::~SimulatedExecutor() {
  scheduler_->Remove(this);
  DropPosted();
}

void SimulatedExecutor::ReadyLast(runtime::Runnable& runnable) {
  if (!has_budget() || crashing()) return Ready(runnable);
  if (gathering_.empty()) gathering_ends_ = scheduler_->now() + kGatheringMax;
  gathering_.push_back(runnable);
  scheduler_->Reconsider(this);
}

void SimulatedExecutor::Post(absl::AnyInvocable<void()> work) {
  if (crashing()) return;
  std::unique_ptr<Posted> posted;
  if (posted_->spent.empty()) {
    posted = std::make_unique<Posted>(this);
  } else {
    posted = std::move(posted_->spent.back());
    posted_->spent.pop_back();
  }
  posted->work = std::move(work);
  posted_->waiting.push_back(*posted);
  Ready(*posted.release());
}

bool SimulatedExecutor::TryBorrow(absl::FunctionRef<void()> work) {
  if (paused_ || crashing() || has_work()) return false;
  if (has_budget() && scheduler_->now() < paid_at_) return false;
  // The borrower pays for its work so far, and this loop for the rest.
  if (auto* const borrower = static_cast<SimulatedExecutor*>(CurrentOrNull())) borrower->Pay(0);
  Do(work);
  Pay(0);
  return true;
}

MonotonicTime SimulatedExecutor::Now() { return scheduler_->now() + start_; }

void SimulatedExecutor::SetPaused(bool paused) {
  if (!paused && suspended_since_) {
    start_ -= scheduler_->now() - *suspended_since_;
    suspended_since_.reset();
  }
  paused_ = paused;
  scheduler_->Reconsider(this);
}

void SimulatedExecutor::Suspend() {
  if (!suspended_since_) suspended_since_ = scheduler_->now();
  SetPaused(true);
}

void SimulatedExecutor::Crash() {
  gathering_.clear();
  Do([this] { DestroyAllTasks(); });
}

void SimulatedExecutor::DropPosted() {
  Do([this] {
    while (!posted_->waiting.empty()) {
      const std::unique_ptr<Posted> posted(&posted_->waiting.front());
      posted->owner_hook.unlink();
    }
  });
}

void SimulatedExecutor::BecameReady() { scheduler_->Reconsider(this); }

bool SimulatedExecutor::has_budget() const {
  return processor_ != nullptr && processor_->has_budget();
}

MonotonicTime SimulatedExecutor::FreeAt() const {
  return std::max(paid_at_, processor_->available_at());
}

bool SimulatedExecutor::can_run() const {
  return !paused_ && has_work() && (!has_budget() || FreeAt() <= scheduler_->now());
}

MonotonicTime SimulatedExecutor::NextDue() const {
  if (paused_) return MonotonicTime::Max();
  if (has_budget() && has_work()) return FreeAt();
  const MonotonicTime next = NextTimer();
  if (next == MonotonicTime::Max()) return next;
  return has_budget() ? std::max(next - start_, FreeAt()) : next - start_;
}

void SimulatedExecutor::RunNext() {
  const RunningHere here(this);
  if (!gathering_.empty() && (!has_ready() || scheduler_->now() >= gathering_ends_)) {
    while (!gathering_.empty()) {
      runtime::Runnable& runnable = gathering_.front();
      gathering_.pop_front();
      Ready(runnable);
    }
  }
  ++items_;
  RunOne();
  Pay(1);
}

void SimulatedExecutor::FireDue() {
  const RunningHere here(this);
  FireTimers(Now());
  Pay(0);
  if (has_budget()) scheduler_->Reconsider(this);
}

void SimulatedExecutor::Pay(int items) {
  if (processor_ == nullptr) return;
  const Duration time = processor_->Charge(items);
  used_ += time;
  if (has_budget()) paid_at_ = std::max(paid_at_, scheduler_->now()) + time;
}

}  // namespace simulated
