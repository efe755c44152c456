#include "workload/sql/administration/sql_rights.h"

#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/types/error.h"

namespace workload {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr char kRightsSchema[] = R"(
  CREATE SCHEMA vault;
  CREATE TABLE vault.secrets (id int PRIMARY KEY, uses int DEFAULT 0);
  INSERT INTO vault.secrets VALUES (1);
  CREATE TABLE notices (id int PRIMARY KEY);
  CREATE TABLE changes (number bigint PRIMARY KEY);
  CREATE ROLE staff;
  CREATE ROLE clerk IN ROLE staff;
  GRANT SELECT ON notices TO clerk;
  GRANT USAGE ON SCHEMA vault TO clerk;
  GRANT SELECT, UPDATE ON vault.secrets TO staff;
  ALTER TABLE vault.secrets ENABLE ROW LEVEL SECURITY;
  CREATE POLICY shown ON vault.secrets USING (true))";

// Each pair takes the right away and gives it back.
constexpr std::pair<const char*, const char*> kRightsChanges[] = {
    {"REVOKE SELECT ON vault.secrets FROM staff", "GRANT SELECT ON vault.secrets TO staff"},
    {"REVOKE staff FROM clerk", "GRANT staff TO clerk"},
    {"ALTER ROLE clerk NOINHERIT", "ALTER ROLE clerk INHERIT"},
    {"REVOKE USAGE ON SCHEMA vault FROM clerk", "GRANT USAGE ON SCHEMA vault TO clerk"},
    {"ALTER POLICY shown ON vault.secrets USING (false)",
     "ALTER POLICY shown ON vault.secrets USING (true)"},
};

// What a session does some time before it uses the right.
struct RightsPrelude {
  const char* text;
  bool may_write;
  // How much earlier than its beginning a statement may read, with a second for the clocks.
  runtime::Duration lag = {};
};
constexpr RightsPrelude kRightsPreludes[] = {
    {"SELECT", true},
    {"BEGIN; TABLE notices", true},
    {"SET isochron.isolation_levels = on; BEGIN; TABLE notices", true},
    {"BEGIN READ ONLY; TABLE notices", false},
    {"SET isochron.read_staleness = '2s'", false, 3s},
};

}  // namespace

Task<absl::Status> SqlRights::Open() {
  PatientClient client(&connector_, patience_);
  co_return (co_await client.Run(kRightsSchema)).status();
}

// An attempt whose outcome is unknown may arrive after the next change, so each has its number.
Task<absl::Status> SqlRights::Change(PatientClient* client, std::string change, bool grants) {
  granted_.reset();
  const absl::Status done = (co_await client->Run(absl::StrCat("INSERT INTO changes VALUES (",
                                                               ++changes_, "); ", change)))
                                .status();
  if (!sql::HasState(done, sql::sqlstate::kUniqueViolation)) CO_RETURN_IF_ERROR(done);
  granted_ = grants;
  changed_ = runtime::Now();
  co_return co_await runtime::SleepFor(random_.Exponential(2s));
}

Task<void> SqlRights::RunAdministrator() {
  PatientClient client(&connector_, patience_);
  while (working()) {
    const auto [revoke, grant] = kRightsChanges[random_.Uniform(0, std::ssize(kRightsChanges) - 1)];
    failure_.Update(co_await Change(&client, revoke, /*grants=*/false));
    failure_.Update(co_await Change(&client, grant, /*grants=*/true));
  }
}

Task<void> SqlRights::UseRight(PatientClient* client) {
  const auto [prelude, may_write, lag] =
      kRightsPreludes[random_.Uniform(0, std::ssize(kRightsPreludes) - 1)];
  const char* const level = random_.Chance(0.5) ? "read committed" : "repeatable read";
  if (!(co_await client->RunOnce(absl::StrCat(
            "RESET ALL; SET ROLE clerk; SET default_transaction_isolation = '", level, "'")))
           .ok() ||
      !(co_await client->RunOnce(prelude)).ok() ||
      !(co_await runtime::SleepFor(random_.Exponential(700ms))).ok()) {
    co_return;
  }
  const std::optional<bool> granted = granted_;
  const int64_t changes = changes_;
  const bool may_precede_change = runtime::Now() < changed_ + lag;
  const absl::StatusOr<std::vector<SqlResult>> used = co_await client->RunOnce(
      may_write && random_.Chance(0.3) ? "UPDATE vault.secrets SET uses = uses + 1 RETURNING id"
                                       : "SELECT id FROM vault.secrets");
  const bool refused = used.ok()
                           ? used->front().rows.empty()
                           : sql::HasState(used.status(), sql::sqlstate::kInsufficientPrivilege);
  if (!granted || changes != changes_ || (!used.ok() && !refused)) co_return;
  if (*granted && may_precede_change) co_return;  // It needs the right at both times.
  ++judged_;
  if (refused != *granted) co_return;
  failure_.Update(absl::DataLossError(absl::StrCat(
      "SC-RIGHTS: after change ", changes, " and \"", prelude, "\", a statement ",
      refused ? "was refused a right that had been granted" : "ran with a revoked right")));
}

Task<void> SqlRights::RunClerk() {
  PatientClient client(&connector_, patience_);
  while (working() && (co_await runtime::SleepFor(random_.Exponential(200ms))).ok()) {
    co_await UseRight(&client);
    (co_await client.Run("ROLLBACK")).IgnoreError();
  }
}

Task<absl::Status> SqlRights::Work() {
  changed_ = runtime::Now();
  runtime::TaskScope scope(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (int i = 0; i < 4; ++i) scope.Spawn(RunClerk());
  scope.Spawn(RunAdministrator());
  co_await scope.Join();
  co_return failure_;
}

// The last change was a GRANT, and none may have been lost.
Task<absl::Status> SqlRights::Close() {
  PatientClient client(&connector_, patience_);
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> results,
                      co_await client.Run("SET ROLE clerk; SELECT id FROM vault.secrets"));
  if (!results.back().rows.empty()) co_return absl::OkStatus();
  co_return absl::DataLossError("SC-RIGHTS: the last change of the policy was lost");
}

}  // namespace workload
