#include "simulation/nodes/application/script_client.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/types/error.h"
#include "workload/sql/sql_trouble.h"

namespace simulation {

using runtime::Task;
namespace script = workload::script;

namespace {

constexpr double kLostReplyShare = 0.2;
constexpr runtime::Duration kPauseAfterFault = std::chrono::milliseconds(50);

SessionLine::Settings SettingsOf(const Application& application) {
  if (application.isolation.empty()) return {};
  return {{"isochron.isolation_levels", "on"},
          {"default_transaction_isolation", application.isolation}};
}

// Whether the statement is wrong whatever the data: bad syntax, an unknown name, a missing feature.
bool IsMistake(const absl::Status& error) {
  const std::string state = sql::ReportOf(error).sqlstate;
  return state == "42601" || state == "42703" || state == "42883" || state == "42P01" ||
         state == "0A000";
}

}  // namespace

bool IsCausedByFault(const absl::Status& error) {
  return !error.ok() && (workload::IsBroken(error) || sql::HasState(error, "40003") ||
                         sql::ReportOf(error).sqlstate.starts_with("53"));
}

ScriptClient::ScriptClient(simulated::Universe* universe, const Application* application, int id)
    : universe_(*universe),
      application_(*application),
      id_(id),
      session_(universe, static_cast<size_t>(id), application->timeout, SettingsOf(*application)),
      at_{.scope = {application->variables, universe->random().Fork(), application->debug}} {
  const auto hash_seed = static_cast<int64_t>(runtime::Random(universe->seed()).Next());
  at_.scope.variables.insert({{"client_id", int64_t{id}},
                              {"scale", int64_t{1}},
                              {"random_seed", static_cast<int64_t>(universe->seed())},
                              {"default_seed", hash_seed}});
}

Task<absl::StatusOr<ScriptRun>> ScriptClient::Run(size_t script) {
  const std::vector<Command>& commands = application_.scripts[script].commands;
  run_ = {.client = id_, .script = script, .began = universe_.now()};
  at_.next = 0;
  Position transaction_start = at_;
  while (at_.next < commands.size()) {
    const Command& command = commands[at_.next];
    if (command.kind == Command::Kind::kSql && !session_.in_block()) transaction_start = at_;
    ++at_.next;
    const absl::Status valid = co_await Execute(&command);
    if (!valid.ok()) co_return script::ErrorAt(command.place, valid.message());
    if (run_.status.ok()) continue;
    if (!co_await Recover()) break;
    ++run_.retries;
    run_.status = absl::OkStatus();
    at_ = transaction_start;
  }
  if (session_.in_block() || !at_.queued.empty())
    co_return script::ErrorAt(commands.back().place, "the script ends within a transaction");
  run_.ended = universe_.now();
  co_return std::move(run_);
}

Task<bool> ScriptClient::Recover() {
  const bool fault = IsCausedByFault(run_.status);
  if (fault || (session_.in_block() && !(co_await session_.Run("ROLLBACK")).ok())) {
    session_.MoveOn();
    (co_await runtime::SleepFor(kPauseAfterFault)).IgnoreError();
  }
  co_return run_.retries + 1 < application_.tries_max &&
      (fault ? application_.retry_unknown : workload::IsConflict(run_.status));
}

Task<absl::Status> ScriptClient::Execute(const Command* command) {
  CO_ASSIGN_OR_RETURN(const script::Value value, Evaluate(command->expression, &at_.scope));
  switch (command->kind) {
    case Command::Kind::kSql:
      co_return co_await Send(command);
    case Command::Kind::kQueue:
      absl::StrAppend(&at_.queued, script::Substitute(command->text, at_.scope.variables), "\n;");
      break;
    case Command::Kind::kSet:
      Set(command->name, value);
      break;
    case Command::Kind::kSleep: {
      CO_ASSIGN_OR_RETURN(const int64_t amount, script::ToInteger(value));
      if (amount > std::chrono::minutes(1) / command->unit)
        co_return absl::InvalidArgumentError("\\sleep may last a minute at most");
      co_return co_await runtime::SleepFor(std::max<int64_t>(amount, 0) * command->unit);
    }
    case Command::Kind::kShell:
      co_return RunShell(*command);
    case Command::Kind::kJumpUnless:
      if (!script::IsTrue(value)) at_.next = command->target;
      break;
  }
  co_return absl::OkStatus();
}

Task<absl::Status> ScriptClient::Send(const Command* command) {
  ScriptRun::Request request{.command = at_.next - 1,
                             .sent = universe_.now(),
                             .text = std::exchange(at_.queued, {}) +
                                     script::Substitute(command->text, at_.scope.variables)};
  SessionLine::Answer answer = co_await session_.Run(request.text);
  request.node = session_.node();
  request.answered = universe_.now();
  if (answer.ok() && !session_.in_block()) request.commit = co_await session_.TakeCommit();
  if (request.node == unreliable_ && universe_.random().Chance(kLostReplyShare))
    answer = sql::SqlError("08006", "the connection was lost");
  run_.status = request.status = answer.status();
  if (!answer.ok()) request.answer = DescribeError(answer.status());
  if (answer.ok() && !answer->empty()) request.answer = DescribeResult(answer->back());
  if (universe_.tracing())
    universe_.Trace(
        absl::StrCat("client ", id_, ": ", OneLine(request.text, 200), " -> ", request.answer));
  run_.requests.push_back(request);
  if (answer.ok()) co_return Keep(*command, *answer);
  if (!IsMistake(answer.status())) co_return absl::OkStatus();
  co_return absl::InvalidArgumentError(request.answer + " in: " + OneLine(request.text, 200));
}

absl::Status ScriptClient::Keep(const Command& command,
                                const std::vector<workload::SqlResult>& results) {
  if (command.keep == Command::Keep::kNothing) return absl::OkStatus();
  for (const workload::SqlResult& result : results) {
    if (command.keep == Command::Keep::kOnlyRow) {
      if (&result != &results.back()) continue;
      if (result.rows.size() != 1) {
        return absl::InvalidArgumentError(absl::StrCat(
            "\\gset needs one row and got ", result.rows.size(), "; \\aset takes any number"));
      }
    }
    for (size_t i = 0; !result.rows.empty() && i < result.columns.size(); ++i) {
      const std::string name = command.name + result.columns[i].name;
      if (script::NameLength(name) != name.size())
        return absl::InvalidArgumentError("the column '" + name +
                                          "' needs a variable's name: use AS");
      Set(name, result.rows.back()[i].value_or(""));
    }
  }
  return absl::OkStatus();
}

absl::Status ScriptClient::RunShell(const Command& command) {
  std::string line;
  for (const absl::string_view part :
       absl::StrSplit(command.text, absl::ByAnyChar(" \t"), absl::SkipEmpty())) {
    std::string word(part.substr(part[0] == ':' ? 1 : 0));
    if (part[0] == ':' && !word.starts_with(':')) {
      const auto found = at_.scope.variables.find(word);
      if (found == at_.scope.variables.end())
        return absl::InvalidArgumentError(":" + word + " is not set");
      word = script::ToText(found->second);
    }
    absl::StrAppend(&line, line.empty() ? "" : " ", word);
  }
  ASSIGN_OR_RETURN(const std::string output, application_.shell(line));
  if (command.name.empty()) return absl::OkStatus();
  int64_t number = 0;
  if (!absl::SimpleAtoi(output.substr(0, output.find('\n')), &number))
    return absl::InvalidArgumentError("the command of \\setshell must print an integer");
  Set(command.name, number);
  return absl::OkStatus();
}

void ScriptClient::Set(const std::string& name, const script::Value& value) {
  at_.scope.variables[name] = run_.variables[name] = value;
}

}  // namespace simulation
