#include "workload/sql_appends.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "runtime/check.h"
#include "runtime/executor.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/task_scope.h"
#include "sql/types/error.h"
#include "workload/sql_trouble.h"

namespace workload {

using runtime::Task;

namespace {

constexpr runtime::Duration kAppendPause = std::chrono::milliseconds(20);

// Parses a list stored as "3 17 4". A missing row is an empty list.
std::vector<int64_t> ListOf(const SqlResult& result) {
  std::vector<int64_t> values;
  if (result.rows.empty()) return values;
  for (const absl::string_view text :
       absl::StrSplit(*result.rows.front().front(), ' ', absl::SkipEmpty())) {
    CHECK(absl::SimpleAtoi(text, &values.emplace_back())) << std::string(text);
  }
  return values;
}

}  // namespace

SqlAppends::SqlAppends(runtime::Random random, SqlConnector* connector,
                       checker::HistoryRecorder* history, SqlAppendsOptions options)
    : random_(random), connector_(*connector), history_(*history), options_(options) {}

Task<absl::Status> SqlAppends::Open() {
  std::vector<std::string> points;
  for (int shard = 1; shard < options_.shards; ++shard) {
    points.push_back(absl::StrCat("(", 1 + options_.lists * shard / options_.shards, ")"));
  }
  std::string text =
      "CREATE TABLE IF NOT EXISTS lists (id integer PRIMARY KEY, items text NOT NULL)";
  if (!points.empty()) {
    absl::StrAppend(&text, " WITH (split_at = '", absl::StrJoin(points, ", "), "')");
  }
  PatientClient client(&connector_, options_.patience);
  co_return (co_await client.Run(std::move(text))).status();
}

SqlAppends::Steps SqlAppends::SomeSteps() {
  const bool reads_only = random_.Chance(0.3);
  Steps steps(static_cast<size_t>(random_.Uniform(1, 4)));
  for (Step& step : steps) {
    step.list = absl::StrCat(random_.Uniform(1, options_.lists));
    if (!reads_only && random_.Chance(0.5)) step.appended = ++appended_;
  }
  return steps;
}

std::string SqlAppends::StatementOf(const Step& step, bool may_lock) {
  if (step.appended == 0) {
    return absl::StrCat("SELECT items FROM lists WHERE id = ", step.list,
                        may_lock && random_.Chance(0.2) ? " FOR UPDATE" : "");
  }
  return absl::StrCat(
      "INSERT INTO lists VALUES (", step.list, ", '", step.appended,
      "') ON CONFLICT (id) DO UPDATE SET items = lists.items || ' ' || excluded.items");
}

Task<absl::StatusOr<std::vector<SqlResult>>> SqlAppends::Run(SqlConnection* connection,
                                                             Steps steps) {
  const bool reads_only =
      std::ranges::all_of(steps, [](const Step& step) { return step.appended == 0; });
  const bool read_only_block = reads_only && random_.Chance(0.5);
  std::vector<std::string> statements;
  for (const Step& step : steps) statements.push_back(StatementOf(step, !read_only_block));
  const Form form = static_cast<Form>(random_.Uniform(0, 2));
  if (form == Form::kOneText) co_return co_await connection->Run(absl::StrJoin(statements, "; "));
  statements.insert(statements.begin(), read_only_block ? "BEGIN READ ONLY" : "BEGIN");
  statements.emplace_back("COMMIT");
  std::vector<SqlResult> results;
  if (form == Form::kBlock) {
    CO_ASSIGN_OR_RETURN(results, co_await connection->Run(absl::StrJoin(statements, "; ")));
  } else {
    for (const std::string& statement : statements) {
      CO_ASSIGN_OR_RETURN(std::vector<SqlResult> one, co_await connection->Run(statement));
      results.push_back(std::move(one.back()));
    }
  }
  co_return std::vector<SqlResult>(results.begin() + 1, results.end() - 1);
}

Task<absl::Status> SqlAppends::Transact(SqlConnection* connection, Steps steps) {
  const int64_t process = ++processes_;
  std::vector<checker::EventOperation> operations;
  for (const Step& step : steps) {
    operations.push_back(step.appended == 0 ? checker::Read(step.list)
                                            : checker::Append(step.list, step.appended));
  }
  history_.Invoke(process, operations);
  const absl::StatusOr<std::vector<SqlResult>> results = co_await Run(connection, steps);
  if (results.ok()) {
    for (size_t i = 0; i < steps.size(); ++i) {
      if (steps[i].appended != 0) continue;
      operations[i] = checker::ReadList(steps[i].list, ListOf(results->at(i)));
    }
    history_.Ok(process, std::move(operations));
    ++committed_;
    co_return absl::OkStatus();
  }
  // Only a serialization failure proves that the transaction had no effect.
  if (sql::HasState(results.status(), sql::sqlstate::kSerializationFailure)) {
    history_.Fail(process);
  } else {
    history_.Info(process);
  }
  if (!IsBroken(results.status())) (co_await connection->Run("ROLLBACK")).status().IgnoreError();
  co_return results.status();
}

Task<void> SqlAppends::Client() {
  std::unique_ptr<SqlConnection> connection;
  while (working()) {
    absl::Status done;
    if (connection == nullptr) {
      absl::StatusOr<std::unique_ptr<SqlConnection>> made = co_await connector_.Connect();
      done = made.status();
      if (made.ok()) connection = *std::move(made);
    }
    if (connection != nullptr) done = co_await Transact(connection.get(), SomeSteps());
    if (done.ok()) continue;
    if (IsBroken(done)) {
      connection.reset();
    } else if (!IsPassing(done)) {
      if (failure_.ok()) failure_ = done;
      co_return;
    }
    if (!(co_await runtime::SleepFor(kAppendPause)).ok()) co_return;
  }
}

Task<absl::Status> SqlAppends::Work() {
  runtime::TaskScope scope(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (int i = 0; i < options_.clients; ++i) scope.Spawn(Client());
  co_await scope.Join();
  co_return failure_;
}

Task<absl::Status> SqlAppends::Close() {
  PatientClient client(&connector_, options_.patience);
  const int64_t process = ++processes_;
  std::vector<checker::EventOperation> asked;
  for (int list = 1; list <= options_.lists; ++list) {
    asked.push_back(checker::Read(absl::StrCat(list)));
  }
  history_.Invoke(process, asked);
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> all,
                      co_await client.Run("SELECT items, id FROM lists ORDER BY id"));
  std::vector<checker::EventOperation> answered;
  for (int id = 1; id <= options_.lists; ++id) {
    const std::string name = absl::StrCat(id);
    SqlResult list;
    for (const auto& row : all.back().rows) {
      if (row.at(1) == name) list.rows.push_back(row);
    }
    answered.push_back(checker::ReadList(name, ListOf(list)));
  }
  history_.Ok(process, std::move(answered));
  co_return absl::OkStatus();
}

}  // namespace workload
