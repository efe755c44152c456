#include "simulation/nodes/servers/session_connection.h"

#include <iterator>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/servers/server_node.h"
#include "sql/engine/session/database.h"
#include "sql/engine/session/session.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/internal_error.h"

namespace simulation {

using runtime::Duration;
using runtime::Task;
using namespace std::chrono_literals;
using workload::SqlResult;

namespace {

// The mean delay, which models both message latency and the client's own time.
constexpr Duration kDelay = 10ms;
// A client abandons its connection after this time without a reply.
constexpr Duration kStatementPatience = 15s;
// The probability that a connection breaks spontaneously during a statement.
constexpr double kBreaks = 0.005;
// The probability that the client cancels a statement.
constexpr double kCancels = 0.01;

absl::Status Broken() { return absl::UnavailableError("the connection to the server is broken"); }

// Collects a query's results in the form that a client receives.
class ResultKeeper final : public sql::ResultSink {
 public:
  ResultKeeper(const sql::Session* session, std::optional<std::string> copy_data)
      : session_(*session), copy_data_(std::move(copy_data)) {}

  std::vector<SqlResult> Take() { return std::move(results_); }

  Task<absl::Status> Columns(sql::ResultColumns columns) override {
    columns_ = *columns;
    for (const sql::OutputColumn& column : columns_)
      result_.columns.push_back({column.name, SameKind(column.type, sql::kBooleanType)});
    co_return absl::OkStatus();
  }
  Task<absl::Status> Rows(std::vector<sql::Row> rows) override {
    for (const sql::Row& row : rows) {
      std::vector<std::optional<std::string>>& texts = result_.rows.emplace_back();
      for (size_t i = 0; i < row.size(); ++i) {
        std::optional<std::string>& text = texts.emplace_back();
        if (!row[i].is_null()) text = ToText(columns_[i].type, row[i], session_.format());
      }
    }
    co_return absl::OkStatus();
  }
  Task<absl::Status> Complete(std::string tag) override {
    // The row count is the last word of a tag such as "INSERT 0 3".
    if (!absl::SimpleAtoi(tag.substr(tag.rfind(' ') + 1), &result_.changed)) result_.changed = 0;
    result_.tag = std::move(tag);
    results_.push_back(std::exchange(result_, {}));
    co_return absl::OkStatus();
  }

  Task<absl::Status> BeginCopyIn(CopyFormat) override {
    co_return copy_data_ ? absl::OkStatus() : sql::NotSupported("COPY");
  }
  Task<absl::StatusOr<std::optional<std::string>>> CopyData() override {
    co_return std::exchange(copy_data_, std::nullopt);
  }
  Task<absl::Status> BeginCopyOut(CopyFormat) override { co_return sql::NotSupported("COPY"); }
  Task<absl::Status> PutCopyData(std::string) override { co_return sql::NotSupported("COPY"); }
  Task<absl::Status> EndCopyOut() override { co_return sql::NotSupported("COPY"); }

 private:
  const sql::Session& session_;
  std::optional<std::string> copy_data_;
  std::vector<sql::OutputColumn> columns_;
  SqlResult result_;
  std::vector<SqlResult> results_;
};

// Attaches a session to a line. Marks the line dead when the task ends or the node crashes.
class Attendance {
 public:
  Attendance(SessionLine* line, sql::Session* session) : line_(*line) {
    line_.session = session;
    line_.session_loop = &runtime::Executor::Current();
  }
  ~Attendance() {
    line_.session = nullptr;
    line_.dead = true;
    line_.answer.Set(Broken());
  }
  Attendance(const Attendance&) = delete;
  Attendance& operator=(const Attendance&) = delete;

 private:
  SessionLine& line_;
};

void CancelStatement(const std::shared_ptr<SessionLine>& line) {
  if (line->session == nullptr) return;
  line->session_loop->Post([line] {
    if (line->session != nullptr) line->session->Cancel();
  });
}

}  // namespace

void HangUp(const std::shared_ptr<SessionLine>& line) {
  if (std::exchange(line->client_left, true)) return;
  CancelStatement(line);
  line->question.Set("");
}

Task<void> ServeSession(sql::Database* database, std::shared_ptr<SessionLine> line) {
  sql::SessionOptions options{.user = "simulated"};
  if (line->login)
    options = {.settings = *line->login, .defaults = co_await database->CatalogIfInReach()};
  sql::Session session(database, std::move(options));
  CHECK(session.opened().ok()) << session.opened();
  const Attendance attendance(line.get(), &session);
  while (!line->client_left && (co_await line->question.Wait()).ok()) {
    // A query still runs if the client leaves after sending it.
    std::string text = line->question.Take();
    line->question = {};
    ResultKeeper results(&session, std::exchange(line->copy_data, std::nullopt));
    ++line->questions;
    if (line->requests != nullptr) line->requests->Add();
    line->running = true;
    const absl::Status done = co_await session.Run(std::move(text), &results);
    CHECK_EQ(sql::InternalErrorCount(), 0u) << "a statement broke an invariant: " << done;
    if (!done.ok()) co_await session.Failed();
    line->running = false;
    line->in_block = session.state() != sql::TransactionState::kIdle;
    if (done.ok()) {
      line->answer.Set(results.Take());
    } else {
      line->answer.Set(sql::SqlError(sql::ReportOf(done)));
    }
  }
}

// --- The client's end ---

namespace {

class SessionConnection final : public workload::SqlConnection {
 public:
  SessionConnection(std::shared_ptr<SessionLine> line, runtime::Random random, bool steady,
                    Duration patience)
      : line_(std::move(line)), random_(random), steady_(steady), patience_(patience) {}
  ~SessionConnection() override { HangUp(line_); }

  Task<absl::StatusOr<std::vector<SqlResult>>> Run(std::string text) override {
    absl::StatusOr<std::vector<SqlResult>> answer = Broken();
    if (!line_->client_left) answer = co_await Ask(std::move(text));
    if (absl::IsUnavailable(answer.status()) && line_->dead) HangUp(line_);
    co_return answer;
  }

 private:
  Task<absl::StatusOr<std::vector<SqlResult>>> Ask(std::string text) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(kDelay)));
    if (line_->dead) co_return Broken();
    line_->question.Set(std::move(text));
    if (!steady_ && random_.Chance(kCancels)) {
      const Duration soon = random_.Exponential(2 * kDelay);
      if (!(co_await runtime::WithTimeout(soon, Heard(line_))).ok()) CancelStatement(line_);
    }
    const Duration patience =
        !steady_ && random_.Chance(kBreaks) ? random_.Exponential(2 * kDelay) : patience_;
    if (!(co_await runtime::WithTimeout(patience, Heard(line_))).ok()) {
      HangUp(line_);
      co_return Broken();
    }
    SessionLine::Answer answer = line_->answer.Take();
    line_->answer = {};
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(kDelay)));
    co_return answer;
  }

  static Task<absl::Status> Heard(std::shared_ptr<SessionLine> line) {
    co_return co_await line->answer.Wait();
  }

  const std::shared_ptr<SessionLine> line_;
  runtime::Random random_;
  const bool steady_;
  const Duration patience_;
};

}  // namespace

Task<absl::StatusOr<std::unique_ptr<workload::SqlConnection>>> SessionConnector::Connect() {
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(universe_.random().Exponential(kDelay)));
  const auto place =
      static_cast<ptrdiff_t>(first_ + next_++ % count_.value_or(universe_.nodes().size()));
  ServerNode* const node = FindServerNode(*std::next(universe_.nodes().begin(), place)->second);
  auto line = std::make_shared<SessionLine>();
  if (node == nullptr || !node->Connect(line))
    co_return absl::UnavailableError("nobody listens there");
  co_return std::make_unique<SessionConnection>(std::move(line), universe_.random().Fork(), steady_,
                                                kStatementPatience + extra_patience_);
}

}  // namespace simulation
