#include "simulation/nodes/application/invariants.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/types/error.h"

namespace simulation {

using runtime::Task;
using namespace std::chrono_literals;

InvariantChecker::InvariantChecker(simulated::Universe* universe,
                                   const std::vector<UserStatement>* invariants)
    : universe_(*universe),
      invariants_(*invariants),
      session_(universe, 0, 60s, {{"default_transaction_read_only", "on"}}) {}

Task<InvariantChecker::Verdict> InvariantChecker::Check(std::set<runtime::Timestamp> commits) {
  if (invariants_.empty()) co_return std::nullopt;
  commits.insert(universe_.true_time());
  for (const runtime::Timestamp timestamp : commits) {
    ++states_;
    CO_ASSIGN_OR_RETURN(std::optional<Breach> breach, co_await CheckAt(timestamp));
    if (!breach) continue;
    // The cause may be an earlier commit whose client has lost its connection.
    CO_ASSIGN_OR_RETURN(std::optional<Breach> earlier, co_await CheckAt(timestamp - 1ns));
    co_return earlier ? earlier : breach;
  }
  co_return std::nullopt;
}

Task<InvariantChecker::Verdict> InvariantChecker::CheckAt(runtime::Timestamp timestamp) {
  constexpr int kTriesMax = 10;
  const std::string travel =
      absl::FormatTime("SET isochron.read_timestamp = '%Y-%m-%d %H:%M:%E9S+00'",
                       absl::FromUnixNanos(timestamp.nanoseconds()), absl::UTCTimeZone());
  for (const UserStatement& invariant : invariants_) {
    SessionLine::Answer answer;
    for (int tries = 1;; ++tries) {
      answer = co_await session_.Run(travel);
      if (answer.ok()) answer = co_await session_.Run(invariant.text);
      if (!IsCausedByFault(answer.status())) break;
      if (tries == kTriesMax) co_return absl::UnavailableError(DescribeError(answer.status()));
      session_.MoveOn();
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(1s));
    }
    if (!answer.ok())
      co_return workload::script::ErrorAt(invariant.place, DescribeError(answer.status()));
    if (answer->size() != 1 ||
        (answer->front().columns.empty() && !answer->front().tag.starts_with("SELECT")))
      co_return workload::script::ErrorAt(invariant.place, "an invariant must be one query");
    workload::SqlResult& result = answer->front();
    if (result.columns.size() == 1 && result.columns[0].boolean)
      std::erase_if(result.rows, [](const auto& row) { return row[0] == "t"; });
    if (!result.rows.empty())
      co_return Breach{&invariant, DescribeResult(result), held_, timestamp};
  }
  held_ = timestamp;
  co_return std::nullopt;
}

}  // namespace simulation
