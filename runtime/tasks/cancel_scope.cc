#include "runtime/tasks/cancel_scope.h"

#include <algorithm>
#include <utility>

#include "runtime/base/check.h"
#include "runtime/tasks/pacer.h"

namespace runtime {

bool Waiter::Suspend(std::coroutine_handle<> coroutine, CancelScope* cancel) {
  CHECK(!waiting_);
  if (cancel != nullptr && cancel->self_contained()) ReturnToLoop();
  if (cancel != nullptr) {
    if (cancel->cancelled()) {
      wait_hook.unlink();
      status_ = cancel->reason();
      return false;
    }
    cancel->waiters_.push_back(*this);
  }
  coroutine_ = coroutine;
  scope_ = cancel;
  waiting_ = true;
  return true;
}

void Waiter::Wake(absl::Status status) {
  if (!waiting_) return;
  waiting_ = false;
  wait_hook.unlink();
  cancel_hook.unlink();
  status_ = std::move(status);
  Executor::Current().Ready(*this);
}

CancelScope::CancelScope(CancelScope* parent) {
  if (parent == nullptr) return;
  if (parent->self_contained()) ReturnToLoop();
  reason_ = parent->reason_;
  set_account(parent->account());
  parent->children_.push_back(*this);
}

bool CancelScope::Contains(const CancelScope* scope) const {
  const auto contains = [scope](const CancelScope& child) { return child.Contains(scope); };
  return scope == this || std::any_of(children_.begin(), children_.end(), contains);
}

void CancelScope::Cancel(absl::Status reason) {
  CHECK(!reason.ok());
  if (cancelled()) return;
  reason_ = std::move(reason);
  // Also unlink waiters that stay suspended (see Waiter::Cancelled), so each is notified once.
  while (!waiters_.empty()) {
    Waiter& waiter = waiters_.front();
    waiters_.pop_front();
    waiter.Cancelled(reason_);
  }
  for (CancelScope& child : children_) child.Cancel(reason_);
}

}  // namespace runtime
