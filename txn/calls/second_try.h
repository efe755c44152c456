// WithSecondTry() repeats a slow request without giving up the first try (TX-PATIENT).
//
// A sender cannot tell a slow node from a lost message. So the first try may take all the time of
// its call, and the ordinary tries with their short timeouts run beside it. A request that is
// answered promptly costs one timer.
//
// Concurrency: one loop.
#ifndef TXN_CALLS_SECOND_TRY_H_
#define TXN_CALLS_SECOND_TRY_H_

#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "txn/shard/refusal.h"

namespace txn {
namespace internal {

// Whether a try ran out of time, so that the other one may still succeed.
inline bool GotNoAnswer(const absl::Status& status) {
  const std::optional<Refusal> refusal = RefusalOf(status);
  return refusal && refusal->kind == Refusal::Kind::kNotNow;
}

template <typename T, typename Make>
struct SecondTry final : runtime::Timer {
  SecondTry(runtime::CancelScope* caller, Make maker)
      : parent(caller), first(caller), make(std::move(maker)) {}

  void Fire() override { second.emplace(runtime::Executor::Current(), parent).Spawn(Run()); }
  runtime::Task<void> Run() {
    result.emplace(co_await make());
    if (GotNoAnswer(result->status())) co_return;
    first.Cancel(absl::CancelledError("a later try was answered"));
  }

  runtime::CancelScope* const parent;
  runtime::CancelScope first;
  Make make;
  std::optional<T> result;  // The second try's.
  std::optional<runtime::TaskScope> second;
};

}  // namespace internal

// Runs `first`. If that takes longer than `after`, also runs the task that `make` returns. The
// earlier answer is the result, and cancels the other task. T is an absl::StatusOr.
template <typename T, typename Make>
runtime::Task<T> WithSecondTry(runtime::Task<T> first, runtime::Duration after, Make make) {
  internal::SecondTry<T, Make> tries(co_await runtime::CurrentCancelScope(), std::move(make));
  runtime::Executor::Current().StartTimer(tries, runtime::Now() + after);
  T result = co_await runtime::Under(&tries.first, std::move(first));
  tries.Stop();
  if (!tries.second) co_return result;
  if (result.ok() || (!tries.first.cancelled() && !internal::GotNoAnswer(result.status()))) {
    co_await tries.second->Close();
    co_return result;
  }
  co_await tries.second->Join();
  co_return std::move(tries.result).value_or(std::move(result));
}

}  // namespace txn

#endif  // TXN_CALLS_SECOND_TRY_H_
