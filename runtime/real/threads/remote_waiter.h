// RemoteWaiter: a wait on a loop that another thread ends.
//
// An awaiter derives from this class and passes link() to the other thread in await_suspend(). That
// thread calls WakeRemotely(link) when it is done, and the coroutine then sees its writes. The link
// may outlive the waiting frame; waking it then does nothing.
#ifndef RUNTIME_REAL_THREADS_REMOTE_WAITER_H_
#define RUNTIME_REAL_THREADS_REMOTE_WAITER_H_

#include <memory>
#include <utility>
#include <vector>

#include "runtime/real/threads/by_loop.h"
#include "runtime/real/threads/loop.h"
#include "runtime/tasks/cancel_scope.h"

namespace real {

class RemoteWaiter : public runtime::Waiter {
 public:
  struct Link {
    Loop* const home;
    RemoteWaiter* waiter;  // Null once the waiter is destroyed. Accessed only on `home`.
  };

  // Ends the wait with `status`. Thread-safe. The caller must hold no lock (see Loop::Deliver).
  static void WakeRemotely(std::shared_ptr<Link> link, absl::Status status = absl::OkStatus()) {
    Loop* const home = link->home;
    if (runtime::Executor::CurrentOrNull() == home) {
      if (link->waiter != nullptr) link->waiter->Wake(std::move(status));
      return;
    }
    home->Deliver([link = std::move(link), status = std::move(status)] {
      if (link->waiter != nullptr) link->waiter->Wake(status);
    });
  }
  // Like WakeRemotely() for several waits, with one delivery per loop.
  static void WakeAllRemotely(std::vector<std::shared_ptr<Link>> links) {
    ByLoop<std::shared_ptr<Link>> by_loop;
    for (auto& link : links) {
      Loop* const home = link->home;
      if (runtime::Executor::CurrentOrNull() == home) {
        WakeRemotely(std::move(link));
      } else {
        by_loop.Add(home, std::move(link));
      }
    }
    for (auto& [home, woken] : by_loop) {
      home->Deliver([of_home = std::move(woken)] {
        for (const std::shared_ptr<Link>& link : of_home) {
          if (link->waiter != nullptr) link->waiter->Wake();
        }
      });
    }
  }

 protected:
  // Must be constructed and awaited on `home`.
  explicit RemoteWaiter(Loop* home) : link_(std::make_shared<Link>(Link{home, this})) {}
  ~RemoteWaiter() { link_->waiter = nullptr; }

  const std::shared_ptr<Link>& link() const { return link_; }

 private:
  const std::shared_ptr<Link> link_;
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_REMOTE_WAITER_H_
