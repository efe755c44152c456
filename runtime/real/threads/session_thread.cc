#include "runtime/real/threads/session_thread.h"

#include <time.h>

#include <algorithm>
#include <coroutine>
#include <utility>

#include "runtime/admission/memory_gauge.h"
#include "runtime/real/threads/allocator.h"

namespace real {
namespace {

using runtime::Duration;
using runtime::MonotonicTime;

// Self-contained work leaves the loop after this time. Leaving costs about a twentieth of it.
constexpr Duration kLeaveAfter = std::chrono::microseconds(200);
// The time slices of work that needs the loop, and of work that has left it.
constexpr Duration kLoopSlice = std::chrono::milliseconds(1);
constexpr Duration kCoreSlice = std::chrono::milliseconds(10);
// The time slice on the loop while there is no memory for more threads.
constexpr Duration kCrowdedLoopSlice = std::chrono::milliseconds(10);
// If two readings of the clock are this close, the next few checks do without one.
constexpr Duration kQuickChecks = std::chrono::microseconds(4);
constexpr int kUnclockedChecks = 3;
// Time on the loop is charged in such pieces, each to the work that is running when it is full.
constexpr Duration kChargedPiece = std::chrono::microseconds(250);

constinit thread_local SessionThread* this_session_thread = nullptr;

// Advances only at the kernel's ticks, and costs a quarter as much as the exact clock.
MonotonicTime CoarseNow() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return MonotonicTime(now.tv_sec * 1'000'000'000 + now.tv_nsec);
}

// Hides the session thread from checks in the work of a visited loop.
class VisitorPacer final : private runtime::Pacer {};

}  // namespace

// The first slice needs no core, so a statement of a few milliseconds never waits for long ones.
SessionThread::Absence::Absence(Loop* loop, Cores* cores, bool holds_locks)
    : core(cores),
      slice_end(CoarseNow() + kCoreSlice),
      loop_(*loop),
      throttle_(cores->throttle()),
      holds_locks_(holds_locks) {
  ++count_;
  if (!Suspend(std::noop_coroutine(), runtime::internal::running_scope)) core.Cancel();
  if (account_ == nullptr) return;
  charged_until_ = throttle_.ThreadTime();
  in_backlog_.emplace(&throttle_, account_);
}

bool SessionThread::Absence::IsCrowded() {
  constexpr size_t kFew = 16;
  // A thread's stack and cache, and what the parser may allocate without a check.
  constexpr size_t kBytesOfEach = 2 << 20;
  runtime::MemoryGauge* const gauge = runtime::MemoryGauge::Current();
  const size_t count = count_;
  return count >= kFew && gauge != nullptr &&
         gauge->Read() + (count * kBytesOfEach) >= gauge->marks().tight;
}

void SessionThread::Absence::Charge() {
  if (account_ == nullptr) return;
  const Duration before = std::exchange(charged_until_, throttle_.ThreadTime());
  throttle_.Charge(account_, charged_until_ - before, loop_.Now());
  in_backlog_->Update();
}

void SessionThread::Absence::Rest() {
  if (account_ == nullptr || holds_locks_ || account_->rests_until() == MonotonicTime::Min())
    return;
  const Duration length = account_->rests_until() - loop_.Now();
  if (length <= Duration(0)) return;
  account_->CountResting(1);
  core.Rest(length);
  account_->CountResting(-1);
  slice_end = CoarseNow() + kCoreSlice;
}

void SessionThread::Absence::TakeTurn() {
  Charge();
  Rest();
  const bool is_urgent = account_ == nullptr || holds_locks_;
  core.TakeTurn(is_urgent ? runtime::Priority::kShort : account_->priority());
  slice_end = CoarseNow() + kCoreSlice;
}

SessionThread::SessionThread(Loop* loop, Cores* cores)
    : loop_(*loop),
      cores_(*cores),
      heap_({HeapCounter("thread.allocatedp"), HeapCounter("thread.deallocatedp")}, loop,
            &loop->heap_limits_),
      memory_(HeapCounter("thread.allocatedp")) {
  this_session_thread = this;
}

SessionThread::~SessionThread() { this_session_thread = nullptr; }

SessionThread* SessionThread::Running() {
  SessionThread* const thread = this_session_thread;
  return thread != nullptr && Loop::CurrentOrNull() == &thread->loop_ ? thread : nullptr;
}

bool SessionThread::EndItem() {
  ReturnToLoop();
  item_began_.reset();
  borrowings_ = unclocked_checks_ = 0;
  heap_.Restart();
  memory_.EndItem();
  stays_until_.reset();
  if (!resident_ && runtime::IsMemoryTight()) EmptyThreadCache();
  return !turn_over_;
}

void SessionThread::EndTurn() {
  turn_began_.reset();
  turn_over_ = false;
  if (visit_ == nullptr) return;
  const VisitorPacer visitor;
  std::exchange(visit_, nullptr)->Visit();
  heap_.Restart();
}

bool SessionThread::PlanVisit(Loop* other) {
  // A thread that has just computed is likely to be preempted, and would hold up the other loop.
  if (resident_ && visit_ == nullptr) visit_ = other;
  return visit_ == other;
}

bool SessionThread::MayBorrow() {
  // This many reads of cached rows take much less than kLeaveAfter.
  constexpr int kBorrowingsMax = 16;
  return resident_ && ++borrowings_ <= kBorrowingsMax;
}

bool SessionThread::Interrupted() {
  heap_.Check();
  memory_.Check();
  if (!absence_) ShareLoop();
  if (!absence_) return Pacer::Interrupted();
  if (CoarseNow() >= absence_->slice_end) absence_->TakeTurn();
  return absence_->core.cancelled();
}

absl::Status SessionThread::Reason() {
  const bool absent = absence_.has_value();
  ReturnToLoop();
  absl::Status reason = Pacer::Reason();
  if (absent) LeaveLoop();  // The work may have much memory to free.
  return reason;
}

void SessionThread::ShareLoop() {
  if (unclocked_checks_ > 0) {
    --unclocked_checks_;
    return;
  }
  const MonotonicTime now = loop_.Now();
  const Duration since_reading = now - std::exchange(last_reading_, now);
  if (since_reading < kQuickChecks) unclocked_checks_ = kUnclockedChecks;
  const bool owes_rest = item_began_ && ChargeOnLoop(since_reading, now);
  if (!item_began_) item_began_ = now;
  if (!turn_began_) turn_began_ = now;
  turn_over_ = now - *turn_began_ >= kLoopSlice;
  const bool parallel = runtime::IsSelfContained();
  if (now - *item_began_ < (parallel ? kLeaveAfter : kLoopSlice) && !(parallel && owes_rest))
    return;
  LeaveLoop();
  if (absence_) absence_->Rest();
  if (!parallel) ReturnToLoop();
}

bool SessionThread::ChargeOnLoop(Duration work, MonotonicTime now) {
  // Checks are at most a time slice apart, so for the rest of the time the thread was preempted.
  uncharged_ += std::min(work, kLoopSlice);
  if (uncharged_ < kChargedPiece) return false;
  const Duration piece = std::exchange(uncharged_, {});
  runtime::Account* const account = runtime::CurrentAccount();
  if (account == nullptr) return false;
  cores_.throttle().Charge(account, piece, now);
  return account->rests_until() > now && account->MayRest();
}

void SessionThread::LeaveLoop() {
  // Work that makes no checks for a while could not pass its core on.
  if (absence_) return absence_->core.Release();
  if (resident_ && !stays_until_ && Absence::IsCrowded())
    stays_until_ = loop_.Now() + kCrowdedLoopSlice;
  if (resident_ && stays_until_ && loop_.Now() < *stays_until_) return;
  item_began_.reset();
  if (visit_ != nullptr) std::exchange(visit_, nullptr)->Wake();
  if (resident_ && !loop_.ReplaceResident().ok()) return;
  resident_ = false;
  const runtime::Account* const account = runtime::CurrentAccount();
  absence_.emplace(&loop_, &cores_, account != nullptr && account->HoldsLocks());
  loop_.Leave();
}

void SessionThread::ReturnToLoop() {
  if (!absence_) return;
  absence_->core.Release();
  absence_->Charge();
  loop_.Return();
  absence_.reset();
}

}  // namespace real
