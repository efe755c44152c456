#include "workload/sql/administration/sql_meddler.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/types/error.h"
#include "workload/sql/sql_trouble.h"

namespace workload {

using runtime::Task;

namespace {

constexpr runtime::Duration kPatience = std::chrono::seconds(60);
// Requests name shards from 1 to this number, whether or not they exist.
constexpr int kShards = 12;

std::string Ask(const std::string& function) { return absl::StrCat("SELECT isochron.", function); }

}  // namespace

std::string SqlMeddler::Draw() {
  const int64_t shard = random_.Uniform(1, kShards);
  const int64_t node = random_.Uniform(1, options_.nodes);
  const int64_t other = random_.Uniform(1, options_.nodes);
  const std::string place =
      absl::StrCat("('", options_.table, "', '", random_.Uniform(1, options_.keys), "')");
  switch (random_.Uniform(0, 9)) {
    case 0:
    case 1:
    case 2:
      return Ask("split_at" + place);
    case 3:
    case 4:
      return Ask("merge_at" + place);
    case 5:
      return Ask(absl::StrCat("transfer_leader(", shard, ", ", node, ")"));
    case 6:
      return Ask(absl::StrCat("move_replica(", shard, ", ", node, ", ", other, ")"));
    case 7:
      return Ask(absl::StrCat("drain(", node, ")"));
    case 8:
      return Ask(absl::StrCat("undrain(", node, ")"));
    default:
      return Ask(absl::StrCat("set_replicas(", random_.Chance(0.5) ? 3 : 1, ")"));
  }
}

Task<absl::Status> SqlMeddler::Work() {
  std::unique_ptr<SqlConnection> connection;
  while (!stopped_) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(options_.pause_mean)));
    if (connection == nullptr) {
      absl::StatusOr<std::unique_ptr<SqlConnection>> made = co_await connector_.Connect();
      if (!made.ok()) continue;
      connection = *std::move(made);
    }
    const absl::Status asked = (co_await connection->Run(Draw())).status();
    if (asked.ok()) ++done_;
    // The node is unavailable, so reconnect to the next one.
    if (absl::IsUnavailable(asked)) connection.reset();
  }
  co_return co_await SetRight();
}

Task<absl::Status> SqlMeddler::SetRight() {
  PatientClient client(&connector_, kPatience);
  std::vector<std::string> wishes;
  for (int node = 1; node <= options_.nodes; ++node) {
    wishes.push_back(Ask(absl::StrCat("undrain(", node, ")")));
  }
  wishes.push_back(Ask("set_replicas(3)"));
  for (const std::string& wish : wishes) {
    const absl::Status done = (co_await client.Run(wish)).status();
    // Ignore the error from undraining a node that was not drained.
    if (!done.ok() && !sql::HasState(done, sql::sqlstate::kInvalidParameter)) co_return done;
  }
  co_return absl::OkStatus();
}

}  // namespace workload
