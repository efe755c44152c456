#include "sql/services/subscriptions/apply/apply_loops.h"

#include <tuple>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/when.h"
#include "sql/engine/session/database.h"

namespace sql::subscriptions {

using runtime::Task;

namespace {

// This is a coroutine, so that no code of `work` runs before it has reached its loop.
Task<absl::Status> WorkWith(Database* database, ApplyLoops::Work work) {
  co_return co_await work(database);
}

}  // namespace

Task<absl::Status> ApplyLoops::Run(Database* own, Work work) {
  if (databases_.empty()) co_return co_await work(own);
  Database* const database = databases_[next_++ % databases_.size()];
  std::vector<Task<absl::Status>> race;
  race.push_back(runtime::RunOn(database->loop(), WorkWith(database, std::move(work))));
  race.push_back(AwaitClosing());
  ++running_;
  const absl::Status status = (co_await runtime::WhenAny(std::move(race))).second;
  if (--running_ == 0 && closing_.is_set()) closed_.Set();
  co_return status;
}

Task<absl::Status> ApplyLoops::AwaitClosing() {
  CO_RETURN_IF_ERROR(co_await closing_.Wait());
  co_return absl::UnavailableError("the node is stopping");
}

Task<void> ApplyLoops::Close() {
  databases_.clear();
  closing_.Set();
  if (running_ > 0) std::ignore = co_await closed_.Wait();
}

}  // namespace sql::subscriptions
