#include "workload/sql/transactions/sql_constraints.h"

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/types/error.h"
#include "workload/sql/sql_trouble.h"

namespace workload {

using runtime::Task;

namespace {

constexpr runtime::Duration kConstraintsPause = std::chrono::milliseconds(20);
constexpr int64_t kPurses = 4;
constexpr int64_t kPursesTotal = 400;

// Each @ stands for the parameters of a key.
constexpr const char* kConstrainedTables[] = {
    "CREATE TABLE IF NOT EXISTS purses (id int PRIMARY KEY, n int) WITH (split_at = '(3)')",
    "CREATE TABLE IF NOT EXISTS totals (n int CHECK (n = 400))",
    "CREATE TABLE IF NOT EXISTS counter (id int PRIMARY KEY, n int)",
    "CREATE TABLE IF NOT EXISTS invoices (n int PRIMARY KEY@)",
    "CREATE TABLE IF NOT EXISTS parents (id int PRIMARY KEY@, name int UNIQUE@)",
    "CREATE TABLE IF NOT EXISTS children (id int PRIMARY KEY@, parent int REFERENCES parents)",
    "INSERT INTO purses VALUES (1, 100), (2, 100), (3, 100), (4, 100) ON CONFLICT DO NOTHING",
    "INSERT INTO counter VALUES (1, 0) ON CONFLICT DO NOTHING"};

constexpr const char* kGuestTables[] = {
    "CREATE TABLE IF NOT EXISTS guests (room int PRIMARY KEY, name int, bill int) "
    "WITH (split_at = '(2)')",
    "INSERT INTO guests VALUES (1, 1, 0), (2, 2, 0) ON CONFLICT DO NOTHING"};

// The expressions keep the planner from trusting a constraint or reading only its index.
constexpr char kCountBreaches[] =
    "SELECT (SELECT count(name) - count(DISTINCT name + 0 * id) FROM parents), "
    "(SELECT count(*) FROM children WHERE parent + 0 NOT IN (SELECT id FROM parents)), "
    "(SELECT n FROM counter) - (SELECT count(*) FROM invoices)";

absl::Status CheckNoBreach(const SqlResult& counted) {
  const auto& row = counted.rows.at(0);
  if (row.at(0) == "0" && row.at(1) == "0" && row.at(2) == "0") return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(
      "one statement sees ", row[0].value_or("NULL"), " repeated names, ", row[1].value_or("NULL"),
      " children without a parent and ", row[2].value_or("NULL"), " missing invoices"));
}

Task<absl::StatusOr<int64_t>> SelectNumber(SqlConnection* connection, std::string text) {
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> results, co_await connection->Run(text));
  const auto& rows = results.back().rows;
  int64_t number = 0;
  if (rows.size() == 1 && absl::SimpleAtoi(rows[0].at(0).value_or(""), &number)) co_return number;
  co_return absl::DataLossError(absl::StrCat("TX-TRUE-READS: no number comes from ", text));
}

// Runs a statement that violates no constraint in any state that existed.
Task<absl::Status> RunHarmless(SqlConnection* connection, std::string text) {
  const absl::Status done = (co_await connection->Run(text)).status();
  if (done.ok()) co_return done;
  const std::string state = sql::ReportOf(done).sqlstate;
  if (!state.starts_with("23")) co_return done;
  co_return absl::DataLossError(absl::StrCat("TX-TRUE-READS: a false ", state, " from ", text));
}

Task<absl::Status> WriteInvoice(SqlConnection* connection) {
  CO_ASSIGN_OR_RETURN(
      const int64_t number,
      co_await SelectNumber(connection, "UPDATE counter SET n = n + 1 RETURNING n"));
  co_return co_await RunHarmless(connection,
                                 absl::StrCat("INSERT INTO invoices VALUES (", number, ")"));
}

Task<absl::Status> WriteTotal(SqlConnection* connection) {
  return RunHarmless(connection, "INSERT INTO totals SELECT sum(n) FROM purses");
}

// Swaps the two guests' rooms, or charges a guest.
Task<absl::Status> ServeGuest(SqlConnection* connection, bool swaps, int64_t name) {
  if (swaps) co_return co_await RunHarmless(connection, "UPDATE guests SET room = 3 - room");
  CO_ASSIGN_OR_RETURN(
      const std::vector<SqlResult> charged,
      co_await connection->Run(absl::StrCat("UPDATE guests SET bill = bill + 1 WHERE name = ", name,
                                            " RETURNING name")));
  const size_t rows = charged.back().rows.size();
  if (rows == 1) co_return absl::OkStatus();
  co_return absl::DataLossError(absl::StrCat("TX-MOVED: a guest is charged ", rows, " times"));
}

// Adds up the purses with one statement for each of `parts`.
Task<absl::Status> AddUpPurses(SqlConnection* connection, std::vector<std::string> parts) {
  int64_t total = 0;
  for (const std::string& part : parts) {
    CO_ASSIGN_OR_RETURN(const int64_t sum,
                        co_await SelectNumber(connection, "SELECT sum(n) FROM purses" + part));
    total += sum;
  }
  if (total == kPursesTotal) co_return absl::OkStatus();
  co_return absl::DataLossError(absl::StrCat("TX-TRUE-READS: ", parts.size(),
                                             " statements see a total of ", total, ", not ",
                                             kPursesTotal));
}

}  // namespace

Task<absl::Status> SqlConstraints::Open() {
  PatientClient client(&connector_, options_.patience);
  const std::string with =
      options_.buckets > 0 ? absl::StrCat(" WITH (buckets = ", options_.buckets, ")") : "";
  for (const char* const pattern : kConstrainedTables) {
    const std::string text = absl::StrReplaceAll(pattern, {{"@", with}});
    CO_RETURN_IF_ERROR((co_await client.Run(text)).status());
  }
  if (options_.levels != SqlLevels::kMixed) co_return absl::OkStatus();
  for (const char* const text : kGuestTables) {
    CO_RETURN_IF_ERROR((co_await client.Run(text)).status());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SqlConstraints::Transfer(SqlConnection* connection) {
  const int64_t amount = random_.Uniform(1, 9);
  for (const int64_t change : {-amount, amount}) {
    CO_RETURN_IF_ERROR(co_await RunHarmless(
        connection, absl::StrCat("UPDATE purses SET n = n + ", change,
                                 " WHERE id = ", random_.Uniform(1, kPurses))));
  }
  co_return absl::OkStatus();
}

std::string SqlConstraints::SomeRacingStatement() {
  const int64_t id = random_.Uniform(1, 3);
  const int64_t other = random_.Uniform(1, 3);
  switch (random_.Uniform(0, 6)) {
    case 0:
    case 1:
      return absl::StrCat("INSERT INTO parents VALUES (", id, ", ", other, ")");
    case 2:
      return absl::StrCat("UPDATE parents SET name = ", other, " WHERE id = ", id);
    case 3:
      return absl::StrCat("DELETE FROM parents WHERE id = ", id);
    case 4:
      return absl::StrCat("INSERT INTO children VALUES (", id, ", ", other, ")");
    case 5:
      return absl::StrCat("UPDATE children SET parent = ", other, " WHERE id = ", id);
    default:
      return absl::StrCat("DELETE FROM children WHERE parent = ", other);
  }
}

Task<absl::Status> SqlConstraints::Race(SqlConnection* connection) {
  // At REPEATABLE READ, this fixes a snapshot that the checks of constraints must not trust.
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> counted,
                      co_await connection->Run(kCountBreaches));
  CO_RETURN_IF_ERROR(CheckNoBreach(counted.back()));
  for (int64_t left = random_.Uniform(1, 2); left > 0; --left) {
    CO_RETURN_IF_ERROR((co_await connection->Run(SomeRacingStatement())).status());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SqlConstraints::Act(SqlConnection* connection, checker::Isolation isolation) {
  if (options_.levels == SqlLevels::kMixed && random_.Chance(0.25)) {
    const bool swaps = random_.Chance(0.5);
    return ServeGuest(connection, swaps, random_.Uniform(1, 2));
  }
  const double kind = random_.Fraction();
  if (kind < 0.25) return Transfer(connection);
  if (kind < 0.4) return WriteInvoice(connection);
  if (kind < 0.45) return WriteTotal(connection);
  if (kind >= 0.6) return Race(connection);
  if (kind < 0.5 || isolation == checker::Isolation::kReadCommitted) {
    return AddUpPurses(connection, {""});
  }
  return AddUpPurses(connection, {" WHERE id < 3", " WHERE id >= 3"});
}

Task<absl::Status> SqlConstraints::Transact(SqlConnection* connection) {
  if (random_.Chance(0.1)) co_return co_await WriteTotal(connection);
  const checker::Isolation isolation = SomeIsolation(options_.levels, &random_);
  absl::Status done = (co_await connection->Run(BeginAt(isolation))).status();
  if (done.ok()) done = co_await Act(connection, isolation);
  if (done.ok() && !random_.Chance(0.2)) {
    CO_RETURN_IF_ERROR((co_await connection->Run("COMMIT")).status());
    ++figures_.committed;
    co_return done;
  }
  if (!done.ok() && (sql::HasState(done, sql::sqlstate::kUniqueViolation) ||
                     sql::HasState(done, sql::sqlstate::kForeignKeyViolation))) {
    ++figures_.refused;
    done = absl::OkStatus();
  }
  ++figures_.rolled_back;
  if (done.ok() || !IsBroken(done)) done.Update((co_await connection->Run("ROLLBACK")).status());
  co_return done;
}

Task<void> SqlConstraints::Client() {
  std::unique_ptr<SqlConnection> connection;
  while (!stopped_ && failure_.ok()) {
    absl::Status done;
    if (connection == nullptr) {
      auto made = co_await ConnectFor(options_.levels, &connector_);
      done = made.status();
      if (made.ok()) connection = *std::move(made);
    }
    if (connection != nullptr) done = co_await Transact(connection.get());
    if (done.ok()) continue;
    if (absl::IsDataLoss(done) || (!IsBroken(done) && !IsPassing(done))) {
      failure_.Update(done);
      co_return;
    }
    // A cancelled COMMIT or ROLLBACK may have left the block open.
    if (IsBroken(done) || sql::HasState(done, sql::sqlstate::kQueryCancelled)) connection.reset();
    if (!(co_await runtime::SleepFor(kConstraintsPause)).ok()) co_return;
  }
}

Task<absl::Status> SqlConstraints::Work() {
  runtime::TaskScope scope(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (int i = 0; i < options_.clients; ++i) scope.Spawn(Client());
  co_await scope.Join();
  co_return failure_;
}

Task<absl::Status> SqlConstraints::Close() {
  PatientClient client(&connector_, options_.patience);
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> counted, co_await client.Run(kCountBreaches));
  co_return CheckNoBreach(counted.back());
}

}  // namespace workload
