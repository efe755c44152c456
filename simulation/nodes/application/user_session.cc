#include "simulation/nodes/application/user_session.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/servers/server_node.h"
#include "sql/engine/types/error.h"

namespace simulation {

using runtime::Task;

namespace {

// The mean time between an answer and the arrival of the client's next statement.
constexpr runtime::Duration kClientTurn = std::chrono::microseconds(100);

absl::Status ConnectionFailure(const char* why) { return sql::SqlError("08006", why); }

}  // namespace

UserSession::UserSession(simulated::Universe* universe, size_t home, runtime::Duration timeout,
                         SessionLine::Settings settings)
    : universe_(*universe), home_(home), timeout_(timeout), settings_(std::move(settings)) {}

runtime::NodeId UserSession::node() const {
  return runtime::NodeId(static_cast<uint32_t>((home_ + moves_) % universe_.nodes().size()) + 1);
}

bool UserSession::in_block() const { return line_ != nullptr && line_->in_block; }

void UserSession::MoveOn() {
  if (line_ != nullptr) HangUp(std::exchange(line_, nullptr));
  ++moves_;
}

void UserSession::ReturnHome() {
  if (moves_ > 0) MoveOn();
  moves_ = 0;
}

Task<SessionLine::Answer> UserSession::Run(std::string text, std::optional<std::string> copy_data) {
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(universe_.random().Exponential(kClientTurn)));
  // Like a pool, the client notices that an idle connection was closed.
  if (line_ != nullptr && line_->dead && !in_block()) line_.reset();
  for (size_t tried = 0; line_ == nullptr; ++tried) {
    if (tried == universe_.nodes().size()) co_return ConnectionFailure("no node is listening");
    line_ = std::make_shared<SessionLine>();
    line_->login = settings_;
    ServerNode* const server = FindServerNode(universe_.node(node()));
    if (server == nullptr || !server->Connect(line_)) MoveOn();
  }
  line_->copy_data = std::move(copy_data);
  co_return co_await runtime::WithTimeout(timeout_, Exchange(std::move(text)));
}

Task<SessionLine::Answer> UserSession::Exchange(std::string text) {
  if (!line_->dead) {
    line_->question.Set(std::move(text));
    if (!(co_await line_->answer.Wait()).ok())
      co_return ConnectionFailure("no answer came within the client's timeout");
  }
  if (line_->dead) co_return ConnectionFailure("the connection was lost");
  co_return std::exchange(line_->answer, {}).Take();
}

Task<std::optional<runtime::Timestamp>> UserSession::TakeCommit() {
  const SessionLine::Answer shown =
      co_await runtime::WithTimeout(timeout_, Exchange("SHOW isochron.commit_timestamp"));
  if (!shown.ok()) {
    MoveOn();
    co_return std::nullopt;
  }
  const std::string text = *shown->front().rows.front().front();
  if (text.empty() || text == std::exchange(last_commit_, text)) co_return std::nullopt;
  absl::Time time;
  CHECK(absl::ParseTime("%Y-%m-%d %H:%M:%E*S%Ez", text, &time, nullptr)) << text;
  co_return runtime::Timestamp(absl::ToUnixNanos(time));
}

std::string DescribeError(const absl::Status& error) {
  const sql::ErrorReport report = sql::ReportOf(error);
  // Text that was copied from a web page may have spaces that SQL takes for letters.
  const bool invisible = report.message.find("\u00a0") != std::string::npos;
  return absl::StrCat(report.message, invisible ? ", which has a no-break space" : "", " (",
                      report.sqlstate, ")");
}

std::string DescribeResult(const workload::SqlResult& result) {
  constexpr size_t kShownRows = 3;
  if (result.rows.empty()) return result.columns.empty() ? result.tag : "no rows";
  std::string text;
  for (size_t row = 0; row < std::min(result.rows.size(), kShownRows); ++row) {
    for (size_t i = 0; i < result.columns.size(); ++i) {
      absl::StrAppend(&text,
                      i > 0     ? ", "
                      : row > 0 ? "; "
                                : "",
                      result.columns[i].name, " = ",
                      OneLine(result.rows[row][i].value_or("NULL"), 40));
    }
  }
  if (result.rows.size() > kShownRows)
    absl::StrAppend(&text, "; ... (", result.rows.size(), " rows)");
  return text;
}

std::string OneLine(const std::string& text, size_t columns) {
  std::string line =
      absl::StrJoin(absl::StrSplit(text, absl::ByAnyChar(" \t\n"), absl::SkipEmpty()), " ");
  if (line.size() <= columns) return line;
  size_t end = columns - 3;
  while (end > 0 && (line[end] & 0xc0) == 0x80) --end;  // A UTF-8 character stays whole.
  return line.substr(0, end) + "...";
}

}  // namespace simulation
