#include "cli/client/postgres_connection.h"

#include <libpq-fe.h>
#include <sys/ioctl.h>

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/threads/loop.h"
#include "runtime/real/threads/socket_watch.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/executor.h"
#include "runtime/world/blocking.h"
#include "runtime/world/world.h"
#include "sql/engine/types/error.h"

namespace cli {

using runtime::Task;
using workload::SqlConnection;
using workload::SqlResult;

namespace {

struct CloseConnection {
  void operator()(PGconn* connection) const { PQfinish(connection); }
};
using Handle = std::unique_ptr<PGconn, CloseConnection>;

struct ClearResult {
  void operator()(PGresult* result) const { PQclear(result); }
};
using Answer = std::unique_ptr<PGresult, ClearResult>;

std::string Field(const PGresult* answer, int field) {
  const char* const text = PQresultErrorField(answer, field);
  return text == nullptr ? "" : text;
}

SqlResult ResultOf(PGresult* answer) {
  SqlResult result;
  result.rows.resize(static_cast<size_t>(PQntuples(answer)));
  for (int row = 0; row < PQntuples(answer); ++row) {
    for (int column = 0; column < PQnfields(answer); ++column) {
      std::optional<std::string>& value = result.rows[static_cast<size_t>(row)].emplace_back();
      if (PQgetisnull(answer, row, column) == 0) value = PQgetvalue(answer, row, column);
    }
  }
  if (!absl::SimpleAtoi(PQcmdTuples(answer), &result.changed)) result.changed = 0;
  return result;
}

enum class Ready : uint8_t { kToRead, kToWrite };

Task<absl::Status> Wait(real::SocketWatch* watch, Ready ready) {
  if (ready == Ready::kToRead) co_return co_await watch->Readable();
  co_return co_await watch->Writable();
}

class PostgresConnection final : public SqlConnection {
 public:
  PostgresConnection(Handle connection, runtime::Duration silence_max)
      : connection_(std::move(connection)),
        silence_max_(silence_max),
        watch_(std::in_place, &real::Loop::Current(), PQsocket(connection_.get())) {}

  // Call this only before the first request.
  absl::Status status() const { return watch_->status(); }

  Task<absl::StatusOr<std::vector<SqlResult>>> Run(std::string text) override {
    if (PQsendQuery(connection_.get(), text.c_str()) != 1) co_return Broken();
    co_return co_await Results();
  }

  Task<absl::StatusOr<SqlResult>> RunPrepared(std::string statement,
                                              std::vector<std::string> parameters) override {
    PGconn* const connection = connection_.get();
    auto prepared = names_.find(statement);
    if (prepared == names_.end()) {
      std::string name = absl::StrCat("s", names_.size());
      if (PQsendPrepare(connection, name.c_str(), statement.c_str(), 0, nullptr) != 1) {
        co_return Broken();
      }
      CO_RETURN_IF_ERROR((co_await Results()).status());
      prepared = names_.emplace(std::move(statement), std::move(name)).first;
    }
    std::vector<const char*> values;
    values.reserve(parameters.size());
    for (const std::string& parameter : parameters) values.push_back(parameter.c_str());
    if (PQsendQueryPrepared(connection, prepared->second.c_str(), static_cast<int>(values.size()),
                            values.data(), nullptr, nullptr, 0) != 1) {
      co_return Broken();
    }
    CO_ASSIGN_OR_RETURN(std::vector<SqlResult> results, co_await Results());
    co_return std::move(results.front());
  }

 private:
  // libpq closes the socket of a broken connection. The watch must end before the task suspends:
  // later it would remove from epoll whichever connection has the socket's number by then.
  absl::Status Broken() {
    watch_.reset();
    return ConnectionError(PQerrorMessage(connection_.get()));
  }

  // Sends the request and waits for all its results.
  Task<absl::StatusOr<std::vector<SqlResult>>> Results() {
    if (!watch_) co_return Broken();
    CO_RETURN_IF_ERROR(co_await Flush());
    std::vector<SqlResult> results;
    absl::Status error;
    while (true) {
      CO_RETURN_IF_ERROR(co_await WaitForAnswer());
      const Answer answer(PQgetResult(connection_.get()));
      if (answer == nullptr) break;
      const ExecStatusType status = PQresultStatus(answer.get());
      if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK) {
        results.push_back(ResultOf(answer.get()));
      } else {
        error.Update(ErrorOf(answer.get()));
      }
    }
    if (PQstatus(connection_.get()) != CONNECTION_OK) co_return Broken();
    if (!error.ok()) co_return error;
    co_return results;
  }

  Task<absl::Status> Flush() {
    while (true) {
      const int left = PQflush(connection_.get());
      if (left == 0) co_return absl::OkStatus();
      if (left < 0) co_return Broken();
      watch_->Filled();
      CO_RETURN_IF_ERROR(co_await WaitUntil(Ready::kToWrite));
    }
  }

  // Waits until PQgetResult() would not block.
  Task<absl::Status> WaitForAnswer() {
    while (PQisBusy(connection_.get()) != 0) {
      int waiting = 0;
      if (ioctl(PQsocket(connection_.get()), FIONREAD, &waiting) == 0 && waiting == 0) {
        watch_->Drained();
      }
      CO_RETURN_IF_ERROR(co_await WaitUntil(Ready::kToRead));
      if (PQconsumeInput(connection_.get()) != 1) co_return Broken();
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> WaitUntil(Ready ready) {
    const runtime::MonotonicTime deadline = runtime::Now() + silence_max_;
    const absl::Status waited = co_await runtime::WithDeadline(deadline, Wait(&*watch_, ready));
    if (waited.ok() || runtime::Now() < deadline) co_return waited;
    watch_.reset();
    co_return absl::UnavailableError(
        absl::StrCat("the server was silent for ", runtime::FormatDuration(silence_max_)));
  }

  const Handle connection_;
  const runtime::Duration silence_max_;
  std::optional<real::SocketWatch> watch_;    // Empty once the connection is broken.
  std::map<std::string, std::string> names_;  // Maps prepared statements to their names.
};

Handle ConnectNow(const std::string& info) {
  Handle connection(PQconnectdb(info.c_str()));
  // Workloads ignore notices.
  PQsetNoticeProcessor(connection.get(), [](void*, const char*) {}, nullptr);
  return connection;
}

}  // namespace

absl::Status ErrorOf(const PGresult* answer) {
  const std::string state = Field(answer, PG_DIAG_SQLSTATE);
  if (state.empty()) return ConnectionError(PQresultErrorMessage(answer));
  int position = 0;  // In characters, starting at 1.
  if (!absl::SimpleAtoi(Field(answer, PG_DIAG_STATEMENT_POSITION), &position)) position = 0;
  return sql::SqlError({.sqlstate = state,
                        .message = Field(answer, PG_DIAG_MESSAGE_PRIMARY),
                        .detail = Field(answer, PG_DIAG_MESSAGE_DETAIL),
                        .hint = Field(answer, PG_DIAG_MESSAGE_HINT),
                        .position = position - 1,
                        .context = Field(answer, PG_DIAG_CONTEXT)});
}

absl::Status ConnectionError(const std::string& message) {
  return absl::UnavailableError(absl::StripAsciiWhitespace(message.substr(0, message.find('\n'))));
}

absl::StatusOr<std::vector<std::string>> ConnectionStrings(const std::vector<SqlTarget>& targets) {
  std::vector<std::string> strings;
  for (const SqlTarget& target : targets) {
    ASSIGN_OR_RETURN(const ConnectionOptions options, OptionsOfTarget(target));
    // An empty text would be an address, and get our defaults instead of libpq's.
    const std::string text = TextOfOptions(options);
    strings.push_back(text.empty() ? "postgresql://" : text);
  }
  return strings;
}

PostgresConnector::PostgresConnector(runtime::World* world, std::vector<std::string> addresses,
                                     runtime::Duration silence_max)
    : world_(*world), addresses_(std::move(addresses)), silence_max_(silence_max) {}

Task<absl::StatusOr<std::unique_ptr<SqlConnection>>> PostgresConnector::Connect() {
  const std::string info = ConnectionInfo(addresses_[next_++ % addresses_.size()]);
  Handle made =
      co_await runtime::RunBlocking(&world_.blocking(), [info] { return ConnectNow(info); });
  if (PQstatus(made.get()) != CONNECTION_OK || PQsetnonblocking(made.get(), 1) != 0)
    co_return ConnectionError(PQerrorMessage(made.get()));
  auto connection = std::make_unique<PostgresConnection>(std::move(made), silence_max_);
  CO_RETURN_IF_ERROR(connection->status());
  co_return connection;
}

}  // namespace cli
