// Throttle: charges work to its class, and counts the work that waits for the node's processors.
//
// The *backlog* is the number of accounts that compute beside a loop, have work for a helper
// thread, or rest. Work that waits for a lock, a client or another node is not in it.
//
// Transactions that wait for locks make each other dearer: their requests are repeated, searched
// for deadlocks and kept alive, and their data leaves the processor's caches. So a node has no room
// either while it is *crowded*: many wait, and its processors are saturated.
//
// This class asks for no rests, which suits the simulator, where computing takes no time. A real
// node's throttle gets them from Shares.
//
// Owner:       the World, through its Blocking.
// Concurrency: any thread.
#ifndef RUNTIME_ADMISSION_THROTTLE_H_
#define RUNTIME_ADMISSION_THROTTLE_H_

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

#include "absl/status/status.h"
#include "runtime/admission/account.h"
#include "runtime/admission/kernel/priority.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/world/blocking.h"

namespace runtime {

class Throttle {
 public:
  // A class has room while it and the higher ones have a smaller backlog than this for each core.
  static constexpr ByPriority<int> kBacklogPerCore{{8, 4, 2}};
  // Work that has used this much processor time may not end soon, so waiting for it is useless.
  // Such work never fills the last place of each core.
  static constexpr Duration kLongWorkMin = std::chrono::milliseconds(250);
  // A saturated node is crowded if each core has this many lock waits, and this many lock waits and
  // newcomers together.
  static constexpr int kLockWaitsPerCore = 2;
  static constexpr int kCrowdPerCore = 32;

  // Counts a member of the crowd while it lives.
  class InCrowd {
   public:
    enum class As : uint8_t {
      kLockWait,  // A lock request of this node's clients.
      kNewcomer,  // A transaction that has just left the queue. Its waits would show too late.
    };
    InCrowd(Throttle* throttle, As as)
        : count_(as == As::kLockWait ? throttle->lock_waits_ : throttle->newcomers_) {
      ++count_;
    }
    ~InCrowd() { --count_; }
    InCrowd(const InCrowd&) = delete;
    InCrowd& operator=(const InCrowd&) = delete;

   private:
    std::atomic<int>& count_;
  };

  // Keeps an account in the backlog while it lives. Parts of the same work count once.
  class InBacklog {
   public:
    InBacklog(Throttle* throttle, Account* account);
    ~InBacklog();
    InBacklog(const InBacklog&) = delete;
    InBacklog& operator=(const InBacklog&) = delete;

    // Counts the account by its present class and work.
    void Update();

   private:
    void Count(int change);

    Throttle& throttle_;
    const Account& account_;
    const Account::Part part_;
    const int weight_;  // 0 or 1.
    Priority priority_;
    bool is_long_;
  };

  // A node with one core gets the backlog of two, because work also waits for the disk.
  explicit Throttle(int cores = 1) : cores_(std::max(cores, 2)) {}
  virtual ~Throttle() = default;
  Throttle(const Throttle&) = delete;
  Throttle& operator=(const Throttle&) = delete;

  bool HasRoom(Priority priority);
  bool IsCrowded();

  // Counts short statements, reads or commits. The lower classes give way only to these.
  void NoteShortWork(uint64_t count) { short_work_.fetch_add(count, std::memory_order_relaxed); }
  // Adds work that has just ended to the account, with the rest that must follow.
  void Charge(Account* account, Duration work, MonotonicTime now);
  // Counts work of a lower class, and returns the rest that must follow.
  virtual Duration Spend(Priority /*priority*/, Duration /*work*/, MonotonicTime /*now*/) {
    return {};
  }
  // The processor time that the calling thread has used.
  virtual Duration ThreadTime() { return {}; }

  // Takes the rest that the account owes, if it may rest. Await it at once.
  Task<absl::Status> Rest(Account* account);
  // Rests in any case. `account` may be null.
  Task<absl::Status> RestUntil(Account* account, MonotonicTime end);

 protected:
  // Whether the node has just now used nearly all the processor time that it can get.
  virtual bool IsSaturated() { return false; }
  uint64_t TakeShortWork() { return short_work_.exchange(0, std::memory_order_relaxed); }

 private:
  const int cores_;
  ByPriority<std::atomic<int>> backlog_;  // Without long work.
  std::atomic<uint64_t> short_work_ = 0;
  ByPriority<std::atomic<int>> long_backlog_;
  std::atomic<int> lock_waits_ = 0;
  std::atomic<int> newcomers_ = 0;
};

inline Throttle& ThrottleOf(Blocking* blocking) { return blocking->throttle(); }

}  // namespace runtime

#endif  // RUNTIME_ADMISSION_THROTTLE_H_
