#include "runtime/real/threads/loop.h"

#include <sched.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/stack.h"
#include "runtime/real/threads/real_throttle.h"
#include "runtime/real/threads/session_thread.h"
#include "runtime/real/threads/socket_watch.h"
#include "runtime/real/threads/thread_name.h"

namespace real {
namespace {

using runtime::Duration;
using runtime::MonotonicTime;

// The maximum number of posts, and of ready tasks, that one turn runs.
constexpr int kPiecesPerTurn = 64;
// A turn without other work handles this many events of patient sockets. A busy loop handles some
// after each poll, so none starves.
constexpr int kPatientPerTurn = 16;
constexpr int kPatientPerPoll = 4;
// How long Deliver() may run the loop before the loop's own thread takes over. It is short because
// gRPC's threads have other connections to poll.
constexpr Duration kGuestTurn = std::chrono::microseconds(200);
// How long the loop's thread runs before it looks at its descriptors again.
constexpr Duration kOwnTurn = std::chrono::milliseconds(1);

// The epoll tags of the loop's own descriptors. Socket watches are numbered from 1.
constexpr uint64_t kWakeTag = ~uint64_t{0};
constexpr uint64_t kTimerTag = kWakeTag - 1;

bool AddToEpoll(int epoll, int fd, uint64_t tag, uint32_t events) {
  epoll_event event{};
  event.events = events;
  event.data.u64 = tag;
  return epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

}  // namespace

// Measures the CPU time that a thread spends on a loop that is not its own. A reading of the
// thread's clock is a system call, so a few turns stand for all.
class Loop::GuestTurn {
 public:
  GuestTurn(Loop* loop, runtime::Counter* seconds) : loop_(*loop), seconds_(seconds) {
    if (++turns_ % kMeasuredEvery == 0) began_ = ReadClock(CLOCK_THREAD_CPUTIME_ID);
  }
  GuestTurn(const GuestTurn&) = delete;
  GuestTurn& operator=(const GuestTurn&) = delete;
  ~GuestTurn() {
    if (!began_) return;
    const Duration ended = ReadClock(CLOCK_THREAD_CPUTIME_ID);
    const Duration reading = ReadClock(CLOCK_THREAD_CPUTIME_ID) - ended;
    const Duration time = kMeasuredEvery * std::max(ended - *began_ - reading, Duration());
    loop_.guest_nanoseconds_.fetch_add(time.count(), std::memory_order_relaxed);
    if (seconds_ != nullptr) seconds_->Add(std::chrono::duration<double>(time).count());
  }

 private:
  // It is a prime, so that the steps of a repeated transaction are all measured.
  static constexpr int kMeasuredEvery = 31;
  static inline constinit thread_local uint64_t turns_ = 0;

  Loop& loop_;
  runtime::Counter* const seconds_;
  std::optional<Duration> began_;
};

Loop::~Loop() {
  CHECK(threads_.empty()) << "a loop was not stopped";
  while (unsent_wake_ups_.load(std::memory_order_acquire) > 0) sched_yield();
}

Loop& Loop::Current() {
  Executor& current = Executor::Current();
  DCHECK(dynamic_cast<Loop*>(&current) != nullptr);
  return static_cast<Loop&>(current);
}

absl::Status Loop::Start() {
  epoll_fd_ = FileDescriptor(epoll_create1(EPOLL_CLOEXEC));
  wake_fd_ = FileDescriptor(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  timer_fd_ = FileDescriptor(timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK));
  // Edge-triggered: each write and expiry is reported once, so the descriptors need not be read.
  constexpr uint32_t kEachTime = EPOLLIN | EPOLLET;
  if (!epoll_fd_.open() || !wake_fd_.open() || !timer_fd_.open() ||
      !AddToEpoll(epoll_fd_.number(), wake_fd_.number(), kWakeTag, kEachTime) ||
      !AddToEpoll(epoll_fd_.number(), timer_fd_.number(), kTimerTag, kEachTime)) {
    return absl::ResourceExhaustedError(
        absl::StrCat("cannot make an event loop: ", strerror(errno)));
  }
  return ReplaceResident();
}

void Loop::Stop() {
  std::vector<pthread_t> threads;
  {
    MutexLock lock(&mutex_);
    stopping_ = true;
    if (ClaimWakeUp()) SendWakeUp();
    vacated_.NotifyAll();
    if (!owned_ && !returning_.empty()) HandOver();
    while (owned_) released_.Wait(&mutex_);
    threads.swap(threads_);
  }
  for (const pthread_t thread : threads) pthread_join(thread, nullptr);
}

void Loop::DropAll(absl::FunctionRef<void()> drop_more) {
  const RunningHere here(this);
  DestroyAllTasks();
  drop_more();
  std::vector<Work> dropped;
  {
    MutexLock lock(&mutex_);
    CHECK(stopping_ && !owned_);
    dropped.swap(inbox_);
  }
  dropped.clear();
  batch_.clear();
}

void Loop::Post(Work work) {
  // The destructor of dropped work may post, so it must run after the lock is released. It does,
  // because parameters outlive locals.
  MutexLock lock(&mutex_);
  if (stopping_) return;
  inbox_.push_back(std::move(work));
  if (owned_) return;
  SessionThread* const caller = cores_ == nullptr ? SessionThread::Running() : nullptr;
  if ((caller != nullptr && caller->PlanVisit(this)) || !ClaimWakeUp()) return;
  lock.Unlock();
  SendWakeUp();
}

void Loop::Visit() {
  {
    MutexLock lock(&mutex_);
    if (stopping_ || owned_ || inbox_.empty()) return;
    owned_ = true;
  }
  const GuestTurn turn(this, session_guests_);
  RunAndRelease(kGuestTurn);
}

void Loop::Wake() {
  MutexLock lock(&mutex_);
  if (owned_ || !ClaimWakeUp()) return;
  lock.Unlock();
  SendWakeUp();
}

void Loop::Deliver(Work work) {
  if (CurrentOrNull() != nullptr || cores_ != nullptr) return Post(std::move(work));
  {
    MutexLock lock(&mutex_);
    if (stopping_) return;
    inbox_.push_back(std::move(work));
    if (owned_) return;
    owned_ = true;
  }
  const GuestTurn turn(this, other_guests_);
  RunAndRelease(kGuestTurn);
}

void Loop::RunOrPost(Work work) {
  if (CurrentOrNull() == this) return work();
  Post(std::move(work));
}

bool Loop::TryBorrow(absl::FunctionRef<void()> work) {
  SessionThread* const caller = cores_ == nullptr ? SessionThread::Running() : nullptr;
  if (caller == nullptr || !caller->MayBorrow()) return false;
  {
    MutexLock lock(&mutex_);
    // Posts may wait for a visit at the end of a session loop's turn. If they stopped borrowers,
    // each of those would post too.
    if (stopping_ || owned_ || next_ < batch_.size()) return false;
    owned_ = true;
  }
  {
    const GuestTurn turn(this, session_guests_);
    const RunningHere here(this);
    work();
    EndGathering();
  }
  MutexLock lock(&mutex_);
  owned_ = false;
  ArmTimer();
  // The calling thread runs this loop again only for posted work. Other work needs its own thread.
  const bool wakes = HasWork() && (inbox_.empty() || !caller->PlanVisit(this)) && ClaimWakeUp();
  if (stopping_) released_.NotifyAll();
  lock.Unlock();
  if (wakes) SendWakeUp();
  return true;
}

MonotonicTime Loop::Now() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return MonotonicTime(now.tv_sec * 1'000'000'000 + now.tv_nsec);
}

std::optional<Duration> Loop::ReadCpuTime() {
  MutexLock lock(&mutex_);
  clockid_t clock{};
  if (cores_ != nullptr || threads_.empty()) return std::nullopt;
  if (pthread_getcpuclockid(threads_.front(), &clock) != 0) return std::nullopt;
  return ReadClock(clock) + Duration(guest_nanoseconds_.load(std::memory_order_relaxed));
}

void Loop::CountGuestsIn(runtime::Metrics* metrics) {
  const auto counter = [metrics](const char* threads) {
    return &metrics->GetCounter("isochron_loop_guest_seconds_total",
                                "Processor time of other threads while they ran a shard loop",
                                {{"threads", threads}});
  };
  session_guests_ = counter("sessions");
  other_guests_ = counter("other");
}

absl::Status Loop::ReplaceResident() {
  MutexLock lock(&mutex_);
  if (spare_threads_ == 0 && !stopping_) {
    // std::thread would stop the process at the system's limit on threads.
    const auto run = [](void* loop) -> void* {
      static_cast<Loop*>(loop)->ThreadMain();
      return nullptr;
    };
    pthread_t thread{};
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, runtime::kLoopStackBytes);
    const int error = pthread_create(&thread, &attributes, run, this);
    pthread_attr_destroy(&attributes);
    if (error != 0) {
      return absl::ResourceExhaustedError(absl::StrCat("cannot start a thread: ", strerror(error)));
    }
    threads_.push_back(thread);
  }
  vacant_ = true;
  vacated_.NotifyOne();
  return absl::OkStatus();
}

void Loop::Leave() {
  EndGathering();
  MutexLock lock(&mutex_);
  // While the loop runs, the resident has a turn first, so returning threads cannot starve it.
  if (stopping_ && !returning_.empty()) return HandOver();
  owned_ = false;
  ArmTimer();
  const bool wakes = HasWork() && ClaimWakeUp();
  if (stopping_) released_.NotifyAll();
  lock.Unlock();
  if (wakes) SendWakeUp();
}

void Loop::Return() {
  MutexLock lock(&mutex_);
  // A due timer goes first too. The resident would hear of it only when the loop is taken again.
  if (!owned_ && (stopping_ || (!HasWork() && NextTimer() > Now()))) {
    owned_ = true;
    return;
  }
  Returning self;
  returning_.push_back(&self);
  if (!owned_ && ClaimWakeUp()) SendWakeUp();
  while (!self.owns) self.changed.Wait(&mutex_);
}

void Loop::HandOver() {
  owned_ = true;
  returning_.front()->owns = true;
  returning_.front()->changed.NotifyOne();
  returning_.pop_front();
}

void Loop::ThreadMain() {
  NameThisThread(cores_ == nullptr ? "loop" : "sessions");
  if (cores_ == nullptr) {
    while (RunOrSleep(nullptr)) continue;
    return;
  }
  SessionThread thread(this, cores_);
  while (WaitForVacancy()) {
    thread.BecomeResident();
    while (thread.resident() && RunOrSleep(&thread)) continue;
  }
}

bool Loop::WaitForVacancy() {
  MutexLock lock(&mutex_);
  ++spare_threads_;
  while (!vacant_ && !stopping_) vacated_.Wait(&mutex_);
  --spare_threads_;
  vacant_ = false;
  if (stopping_) return false;
  lock.Unlock();
  PollDescriptors(0);  // The previous resident may never have reached the end of a turn.
  return true;
}

bool Loop::RunOrSleep(const SessionThread* thread) {
  bool work = false;
  {
    MutexLock lock(&mutex_);
    if (stopping_) return false;
    work = !owned_ && HasWork();
    if (work) {
      owned_ = true;
    } else {
      asleep_ = true;
      if (!owned_) ArmTimer();
    }
  }
  if (!work) {
    PollDescriptors(-1);
  } else if (RunAndRelease(kOwnTurn) && (thread == nullptr || thread->resident())) {
    PollDescriptors(0);
  }
  return true;
}

void Loop::PollDescriptors(int timeout_ms) {
  std::array<epoll_event, 256> events;
  const int count = epoll_wait(epoll_fd_.number(), events.data(), events.size(), timeout_ms);
  MutexLock lock(&mutex_);
  asleep_ = false;
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<size_t>(i)];
    const uint64_t tag = event.data.u64;
    if (tag == kTimerTag) {
      armed_ = MonotonicTime::Max();
    } else if (tag != kWakeTag && !patient_.Queue(tag, event.events)) {
      PostEvent({.watch = tag, .bits = event.events});
    }
  }
  if (timeout_ms == 0) PostPatientEvents(kPatientPerPoll);
}

void Loop::PostEvent(SocketEvent event) {
  inbox_.emplace_back([this, event] {
    // The watch may have been destroyed since the event was reported.
    const auto watch = watches_.find(uint64_t{event.watch});
    if (watch != watches_.end()) watch->second->Told(event.bits);
  });
}

void Loop::PostPatientEvents(int at_most) {
  for (; at_most > 0 && patient_.has_events(); --at_most) PostEvent(patient_.Take());
}

void Loop::ReadyLast(runtime::Runnable& runnable) {
  if (!crashing()) gathering_.push_back(runnable);
}

bool Loop::EndGathering() {
  const bool any = !gathering_.empty();
  while (!gathering_.empty()) {
    runtime::Runnable& runnable = gathering_.front();
    gathering_.pop_front();
    Ready(runnable);
  }
  return any;
}

bool Loop::RunAndRelease(Duration at_most) {
  const RunningHere here(this);
  // The deadline is computed lazily, so that a short run need not read the clock.
  std::optional<MonotonicTime> end;
  while (true) {
    RunTurn();
    MutexLock lock(&mutex_);
    if (!returning_.empty()) {
      HandOver();
      return true;
    }
    bool more = HasWork();
    if (!more) more = EndGathering();
    if (more && !stopping_) {
      const MonotonicTime now = Now();
      if (!end.has_value()) end = now + at_most;
      if (now < *end) continue;
      EndGathering();  // The time slice is over, so stop deferring ReadyLast() work.
    }
    owned_ = false;
    ArmTimer();
    const bool wakes = more && ClaimWakeUp();
    if (stopping_) released_.NotifyAll();
    lock.Unlock();
    if (wakes) SendWakeUp();
    return more;
  }
}

void Loop::RunTurn() {
  SessionThread* const thread = cores_ == nullptr ? nullptr : SessionThread::Running();
  if (next_ == batch_.size()) {
    batch_.clear();
    next_ = 0;
    MutexLock lock(&mutex_);
    if (inbox_.empty() && !has_ready()) PostPatientEvents(kPatientPerTurn);
    batch_.swap(inbox_);
  }
  for (int i = 0; i < kPiecesPerTurn && next_ < batch_.size(); ++i) {
    // Move the closure out, so that its captures are destroyed before the next one runs.
    Work work = std::move(batch_[next_++]);
    work();
    if (thread != nullptr && !thread->EndItem()) break;
  }
  if (NextTimer() != MonotonicTime::Max()) FireTimers(Now());
  for (int i = 0; i < kPiecesPerTurn && has_ready(); ++i) {
    RunOne();
    if (thread != nullptr && !thread->EndItem()) break;
  }
  if (thread != nullptr) thread->EndTurn();
}

void Loop::ArmTimer() {
  const MonotonicTime next = NextTimer();
  if (next >= armed_) return;
  armed_ = next;
  itimerspec when{};
  // A time of zero would disarm the timerfd and a negative time is invalid; 1 fires immediately.
  const int64_t nanoseconds = std::max<int64_t>(next.nanoseconds(), 1);
  when.it_value.tv_sec = nanoseconds / 1'000'000'000;
  when.it_value.tv_nsec = nanoseconds % 1'000'000'000;
  CHECK_EQ(timerfd_settime(timer_fd_.number(), TFD_TIMER_ABSTIME, &when, nullptr), 0);
}

bool Loop::ClaimWakeUp() {
  if (!std::exchange(asleep_, false)) return false;
  unsent_wake_ups_.fetch_add(1, std::memory_order_relaxed);
  return true;
}

void Loop::SendWakeUp() {
  const uint64_t one = 1;
  CHECK_EQ(write(wake_fd_.number(), &one, sizeof(one)), static_cast<ssize_t>(sizeof(one)));
  unsent_wake_ups_.fetch_sub(1, std::memory_order_release);
}

absl::StatusOr<uint64_t> Loop::Watch(int fd, SocketWatch* watch) {
  const uint64_t number = ++watches_made_;
  if (!AddToEpoll(epoll_fd_.number(), fd, number, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET)) {
    return absl::ResourceExhaustedError(absl::StrCat("cannot watch a socket: ", strerror(errno)));
  }
  watches_.emplace(number, watch);
  return number;
}

void Loop::SetPatient(uint64_t number, bool patient) {
  MutexLock lock(&mutex_);
  patient_.Set(number, patient);
}

void Loop::Unwatch(uint64_t number, int fd) {
  watches_.erase(number);
  epoll_ctl(epoll_fd_.number(), EPOLL_CTL_DEL, fd, nullptr);
}

}  // namespace real
