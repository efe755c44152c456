#include "txn/gateway/attempts.h"

#include <memory>
#include <optional>
#include <string>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/world.h"
#include "txn/gateway/gateway_core.h"

namespace txn {

using runtime::Task;

namespace {

constexpr char kFinalAbortPayload[] = "isochron.attempts.final";

}  // namespace

absl::Status FinalAbort(absl::Status cause, absl::string_view why) {
  cause.SetPayload(kFinalAbortPayload, absl::Cord(why));
  return cause;
}

std::optional<std::string> WhyFinal(const absl::Status& status) {
  const auto why = status.GetPayload(kFinalAbortPayload);
  if (!why.has_value()) return std::nullopt;
  return std::string(*why);
}

std::unique_ptr<Transaction> Attempts::BeginWith(std::optional<Age>* age) const {
  std::unique_ptr<Transaction> transaction = gateway_.Begin({.age = *age});
  *age = transaction->age();
  return transaction;
}

Task<absl::Status> Attempts::RepeatAfter(absl::Status outcome) {
  runtime::Backoff backoff(gateway_.options().backoff_min, gateway_.options().backoff_max);
  for (int made = 1; absl::IsAborted(outcome) && !WhyFinal(outcome); ++made) {
    std::optional<std::string> obstacle = Obstacle();
    if (!obstacle && made >= attempts_max_)
      obstacle = absl::StrCat("it was aborted ", made, " times");
    if (obstacle) co_return GiveUp(outcome, *obstacle);
    Undo(outcome);
    const runtime::Duration pause = backoff.NextWithJitter(gateway_.core().world().random());
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(pause));
    outcome = co_await Try();
  }
  co_return outcome;
}

}  // namespace txn
