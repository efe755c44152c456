#include "runtime/real/loop.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/check.h"
#include "runtime/real/socket_watch.h"
#include "runtime/real/thread_name.h"

namespace real {
namespace {

using runtime::Duration;
using runtime::MonotonicTime;

// The maximum number of posts, and of ready tasks, that one turn runs.
constexpr int kPiecesPerTurn = 64;
// How long Deliver() may run the loop before the loop's own thread takes over. It is short because
// gRPC's threads have other connections to poll.
constexpr Duration kGuestTurn = std::chrono::microseconds(200);
// How long the loop's thread runs before it looks at its descriptors again.
constexpr Duration kOwnTurn = std::chrono::milliseconds(1);

// The epoll tags of the loop's own descriptors. Socket watches are numbered from 1.
constexpr uint64_t kWakeTag = ~uint64_t{0};
constexpr uint64_t kTimerTag = kWakeTag - 1;

// A socket's event bits and its watch id share one word, so posting them needs no allocation.
constexpr uint64_t kEventBits = 16;
constexpr uint64_t kEventMask = (1 << kEventBits) - 1;

bool AddToEpoll(int epoll, int fd, uint64_t tag, uint32_t events) {
  epoll_event event{};
  event.events = events;
  event.data.u64 = tag;
  return epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

}  // namespace

Loop::~Loop() { CHECK(!thread_.joinable()) << "a loop was not stopped"; }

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
  thread_ = std::thread([this] {
    NameThisThread("loop");
    ThreadMain();
  });
  return absl::OkStatus();
}

void Loop::Stop() {
  {
    MutexLock lock(&mutex_);
    stopping_ = true;
    WakeThread();
    while (owned_) released_.Wait(&mutex_);
  }
  if (thread_.joinable()) thread_.join();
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
  if (!owned_) WakeThread();
}

void Loop::Deliver(Work work) {
  if (CurrentOrNull() != nullptr) return Post(std::move(work));
  {
    MutexLock lock(&mutex_);
    if (stopping_) return;
    inbox_.push_back(std::move(work));
    if (owned_) return;
    owned_ = true;
  }
  RunAndRelease(kGuestTurn);
}

void Loop::RunOrPost(Work work) {
  if (CurrentOrNull() == this) return work();
  Post(std::move(work));
}

MonotonicTime Loop::Now() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return MonotonicTime(now.tv_sec * 1'000'000'000 + now.tv_nsec);
}

void Loop::ThreadMain() {
  while (true) {
    bool work = false;
    {
      MutexLock lock(&mutex_);
      if (stopping_) return;
      work = !owned_ && (!inbox_.empty() || HasLocalWork());
      if (work) {
        owned_ = true;
      } else {
        asleep_ = true;
        if (!owned_) ArmTimer();
      }
    }
    if (work) {
      if (RunAndRelease(kOwnTurn)) PollDescriptors(0);
    } else {
      PollDescriptors(-1);
    }
  }
}

void Loop::PollDescriptors(int timeout_ms) {
  std::array<epoll_event, 32> events;
  const int count = epoll_wait(epoll_fd_.number(), events.data(), events.size(), timeout_ms);
  MutexLock lock(&mutex_);
  asleep_ = false;
  for (int i = 0; i < count; ++i) {
    const uint64_t tag = events[static_cast<size_t>(i)].data.u64;
    if (tag == kWakeTag) {
      // This event only wakes the thread.
    } else if (tag == kTimerTag) {
      armed_ = MonotonicTime::Max();
    } else {
      const uint64_t told =
          tag << kEventBits | (events[static_cast<size_t>(i)].events & kEventMask);
      inbox_.push_back([this, told] {
        // The watch may have been destroyed since the event was posted.
        const auto watch = watches_.find(told >> kEventBits);
        if (watch != watches_.end()) watch->second->Told(static_cast<uint32_t>(told & kEventMask));
      });
    }
  }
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
    bool more = !inbox_.empty() || HasLocalWork();
    if (!more) more = EndGathering();
    if (more && !stopping_) {
      const MonotonicTime now = Now();
      if (!end.has_value()) end = now + at_most;
      if (now < *end) continue;
      EndGathering();  // The time slice is over, so stop deferring ReadyLast() work.
    }
    owned_ = false;
    ArmTimer();
    if (more) WakeThread();
    if (stopping_) released_.NotifyAll();
    return more;
  }
}

void Loop::RunTurn() {
  if (next_ == batch_.size()) {
    batch_.clear();
    next_ = 0;
    MutexLock lock(&mutex_);
    batch_.swap(inbox_);
  }
  for (int i = 0; i < kPiecesPerTurn && next_ < batch_.size(); ++i) {
    // Move the closure out, so that its captures are destroyed before the next one runs.
    Work work = std::move(batch_[next_++]);
    work();
  }
  if (TimerDue()) FireTimers(Now());
  for (int i = 0; i < kPiecesPerTurn && has_ready(); ++i) RunOne();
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

void Loop::WakeThread() {
  if (!asleep_) return;
  asleep_ = false;
  const uint64_t one = 1;
  CHECK_EQ(write(wake_fd_.number(), &one, sizeof(one)), static_cast<ssize_t>(sizeof(one)));
}

absl::StatusOr<uint64_t> Loop::Watch(int fd, SocketWatch* watch) {
  const uint64_t number = ++watches_made_;
  if (!AddToEpoll(epoll_fd_.number(), fd, number, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET)) {
    return absl::ResourceExhaustedError(absl::StrCat("cannot watch a socket: ", strerror(errno)));
  }
  watches_.emplace(number, watch);
  return number;
}

void Loop::Unwatch(uint64_t number, int fd) {
  watches_.erase(number);
  epoll_ctl(epoll_fd_.number(), EPOLL_CTL_DEL, fd, nullptr);
}

}  // namespace real
