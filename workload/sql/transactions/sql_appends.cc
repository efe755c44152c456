#include "workload/sql/transactions/sql_appends.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/types/error.h"
#include "workload/sql/sql_trouble.h"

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

Task<absl::Status> SqlAppends::Run(SqlConnection* connection, Attempt* attempt) {
  const bool reads_only =
      std::ranges::all_of(attempt->steps, [](const Step& step) { return step.appended == 0; });
  const bool read_only_block = reads_only && random_.Chance(0.5);
  std::vector<std::string> statements;
  for (const Step& step : attempt->steps) statements.push_back(StatementOf(step, !read_only_block));
  const std::string begin = BeginAt(attempt->isolation) + (read_only_block ? ", READ ONLY" : "");
  const std::string end = attempt->rolls_back ? "ROLLBACK" : "COMMIT";
  if (attempt->form == Form::kStepByStep) {
    CO_RETURN_IF_ERROR((co_await connection->Run(begin)).status());
    for (const std::string& statement : statements) {
      CO_ASSIGN_OR_RETURN(std::vector<SqlResult> one, co_await connection->Run(statement));
      attempt->results.push_back(std::move(one.back()));
    }
    attempt->may_commit = !attempt->rolls_back;
    co_return (co_await connection->Run(end)).status();
  }
  std::string text = absl::StrJoin(statements, "; ");
  if (attempt->form == Form::kBlock) text = absl::StrCat(begin, "; ", text, "; ", end);
  attempt->may_commit = !attempt->rolls_back;
  CO_ASSIGN_OR_RETURN(attempt->results, co_await connection->Run(std::move(text)));
  if (attempt->form == Form::kBlock) {
    attempt->results.erase(attempt->results.begin());
    attempt->results.pop_back();
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SqlAppends::Transact(SqlConnection* connection, Steps steps) {
  const int64_t process = ++processes_;
  const auto form = static_cast<Form>(random_.Uniform(0, 2));
  const bool is_block = form != Form::kOneText;
  Attempt attempt{
      .steps = steps,
      .form = form,
      .isolation = SomeIsolation(is_block ? options_.levels : SqlLevels::kSerializable, &random_),
      .rolls_back = is_block && random_.Chance(0.15)};
  std::vector<checker::EventOperation> operations;
  for (const Step& step : steps) {
    operations.push_back(step.appended == 0 ? checker::Read(step.list)
                                            : checker::Append(step.list, step.appended));
  }
  history_.Invoke(process, operations, checker::kUntold, attempt.isolation);
  std::map<std::string, int64_t> earlier = acknowledged_;
  const absl::Status done = co_await Run(connection, &attempt);
  operations.resize(attempt.results.size());
  for (size_t i = 0; i < operations.size(); ++i) {
    if (steps[i].appended != 0) continue;
    std::vector<int64_t> list = ListOf(attempt.results[i]);
    // The weaker levels promise the checker no real-time order, but their snapshots are fresh too.
    const int64_t due = earlier[steps[i].list];
    const bool is_weak = attempt.isolation != checker::Isolation::kSerializable;
    if (is_weak && due != 0 && std::ranges::count(list, due) == 0) {
      co_return absl::DataLossError(absl::StrCat("a read at ", IsolationName(attempt.isolation),
                                                 " misses an append that was acknowledged before"));
    }
    operations[i] = checker::ReadList(steps[i].list, std::move(list));
  }
  if (done.ok() && !attempt.rolls_back) {
    history_.Ok(process, std::move(operations));
    ++committed_;
    for (const Step& step : steps) {
      if (step.appended != 0) acknowledged_[step.list] = step.appended;
    }
  } else if (!attempt.may_commit || IsConflict(done)) {
    history_.FailAfter(process, std::move(operations));
  } else {
    history_.Info(process);
  }
  if (!done.ok() && !IsBroken(done)) (co_await connection->Run("ROLLBACK")).status().IgnoreError();
  co_return done;
}

Task<void> SqlAppends::Client() {
  std::unique_ptr<SqlConnection> connection;
  while (working()) {
    absl::Status done;
    if (connection == nullptr) {
      absl::StatusOr<std::unique_ptr<SqlConnection>> made =
          co_await ConnectFor(options_.levels, &connector_);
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
