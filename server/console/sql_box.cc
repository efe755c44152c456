#include "server/console/sql_box.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/session/database.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"

namespace server {

using nlohmann::json;
using runtime::Task;

namespace {

// Rows beyond these limits are only counted, and the page says so. The first limit is for one
// result, and the second for all results of a text.
constexpr size_t kShownRowsMax = 1000;
constexpr size_t kShownBytesMax = 4 << 20;

absl::Status NoCopy() { return sql::NotSupported("COPY in the console"); }

absl::Status SessionTerminated() {
  return sql::SqlError(sql::sqlstate::kAdminShutdown, "the session was ended by an administrator");
}

// Collects one object with "tag", "columns", "rows" and "count" for each statement.
class JsonResults final : public sql::ResultSink {
 public:
  explicit JsonResults(const sql::Session* session) : session_(*session) {}
  json Take() { return std::move(results_); }

  Task<absl::Status> Columns(sql::ResultColumns columns) override {
    columns_ = *columns;
    co_return absl::OkStatus();
  }
  Task<absl::Status> Rows(std::vector<sql::Row> rows) override {
    count_ += rows.size();
    for (const sql::Row& row : rows) {
      if (rows_.size() < kShownRowsMax && bytes_ < kShownBytesMax) Add(row);
    }
    co_return absl::OkStatus();
  }
  Task<absl::Status> Complete(std::string tag) override {
    json names = json::array();
    for (const sql::OutputColumn& column : std::exchange(columns_, {}))
      names.push_back(column.name);
    results_.push_back({{"tag", tag},
                        {"columns", std::move(names)},
                        {"rows", std::exchange(rows_, json::array())},
                        {"count", std::exchange(count_, 0)}});
    co_return absl::OkStatus();
  }

  Task<absl::Status> BeginCopyIn(CopyFormat) override { co_return NoCopy(); }
  Task<absl::StatusOr<std::optional<std::string>>> CopyData() override { co_return NoCopy(); }
  Task<absl::Status> BeginCopyOut(CopyFormat) override { co_return NoCopy(); }
  Task<absl::Status> PutCopyData(std::string) override { co_return NoCopy(); }
  Task<absl::Status> EndCopyOut() override { co_return NoCopy(); }

 private:
  void Add(const sql::Row& row) {
    json& values = rows_.emplace_back(json::array());
    for (size_t i = 0; i < columns_.size(); ++i) {
      json& value = values.emplace_back();
      bytes_ += sizeof(value);
      if (row[i].is_null()) continue;
      std::string text = sql::ToText(columns_[i].type, row[i], session_.format());
      bytes_ += text.size();
      value = std::move(text);
    }
  }

  const sql::Session& session_;
  json results_ = json::array();
  size_t bytes_ = 0;
  // The current statement's result.
  std::vector<sql::OutputColumn> columns_;
  json rows_ = json::array();
  size_t count_ = 0;
};

json ReportToJson(const sql::ErrorReport& report) {
  return {{"sqlstate", report.sqlstate},
          {"message", report.message},
          {"detail", report.detail},
          {"hint", report.hint}};
}

}  // namespace

SqlBox::SqlBox(sql::Database* database, std::string user, std::string client_address)
    : database_(*database),
      options_{.user = std::move(user),
               .application_name = "console",
               .client_address = std::move(client_address),
               .settings = {{"isochron.keep_timeline", "on"}}} {}

bool SqlBox::InTransaction() const {
  return session_ != nullptr && session_->state() != sql::TransactionState::kIdle;
}

Task<absl::Status> SqlBox::UseDatabase(std::string name) {
  if (session_ != nullptr && name == options_.database) co_return absl::OkStatus();
  if (InTransaction()) {
    co_return sql::SqlError(sql::sqlstate::kActiveTransaction,
                            "cannot change the database inside a transaction");
  }
  sql::TableId id = sql::kInitialDatabase;
  std::shared_ptr<const sql::Catalog> catalog;
  // The initial database needs no catalog, so it opens without a majority.
  if (name == sql::SessionOptions().database) {
    catalog = co_await database_.CatalogIfInReach();
  } else {
    CO_ASSIGN_OR_RETURN(catalog, co_await database_.CatalogForLogin());
    const sql::Object* const found = catalog->FindDatabase(name);
    if (found == nullptr) {
      co_return sql::SqlError(sql::sqlstate::kInvalidDatabase,
                              "database \"" + name + "\" does not exist");
    }
    id = found->id;
  }
  sql::SessionOptions options = options_;
  options.database = std::move(name);
  options.database_id = id;
  options.defaults = std::move(catalog);
  CO_RETURN_IF_ERROR(co_await database_.Admit(&options));
  options_.database = options.database;
  session_ = std::make_unique<sql::Session>(&database_, std::move(options));
  session_->OnTerminate([this] { Terminate(); });
  co_return absl::OkStatus();
}

Task<json> SqlBox::Run(std::string database, std::string text) {
  json reply = {{"results", json::array()},
                {"notices", json::array()},
                {"elapsed_ms", 0},
                {"in_transaction", InTransaction()}};
  const absl::Status used = std::exchange(terminated_, false)
                                ? SessionTerminated()
                                : co_await UseDatabase(std::move(database));
  if (!used.ok()) {
    reply["error"] = ReportToJson(sql::ReportOf(used));
    co_return reply;
  }
  running_ = true;
  JsonResults results(session_.get());
  const runtime::MonotonicTime start = runtime::Now();
  absl::Status status = session_->opened();
  if (status.ok()) status = co_await session_->Run(std::move(text), &results);
  const std::chrono::duration<double, std::milli> elapsed = runtime::Now() - start;
  reply["results"] = results.Take();
  reply["elapsed_ms"] = elapsed.count();
  reply["in_transaction"] = InTransaction();
  for (const sql::ErrorReport& notice : session_->TakeNotices())
    reply["notices"].push_back(ReportToJson(notice));
  if (!status.ok()) {
    const sql::ErrorReport report = sql::ReportOf(status);
    session_->RecordError(report);
    reply["error"] = ReportToJson(report);
  } else if (!InTransaction() && options_.counts_statements) {
    reply["timeline"] = co_await NewTimeline();
  }
  running_ = false;
  if (std::exchange(terminated_, false)) {
    session_.reset();
    reply["in_transaction"] = false;
    if (status.ok() || sql::HasState(status, sql::sqlstate::kQueryCancelled))
      reply["error"] = ReportToJson(sql::ReportOf(SessionTerminated()));
  }
  co_return reply;
}

Task<json> SqlBox::RunOnce(std::string database, std::string text) {
  options_.application_name = "console panel";
  options_.counts_statements = false;
  // No user's function may stand in for a built-in one, and run with the viewer's rights.
  options_.settings.emplace_back("search_path", "pg_catalog");
  json reply = co_await Run(std::move(database), std::move(text));
  session_.reset();
  co_return reply;
}

void SqlBox::Terminate() {
  terminated_ = true;
  if (running_) {
    session_->Cancel();
  } else {
    session_.reset();
  }
}

Task<json> SqlBox::NewTimeline() {
  JsonResults results(session_.get());
  if (!(co_await session_->Run("SELECT * FROM isochron.timeline", &results)).ok()) co_return json();
  json timeline = results.Take().front();
  const std::string text = timeline.dump(-1, ' ', false, json::error_handler_t::replace);
  if (timeline["rows"].empty() || std::exchange(last_timeline_, text) == text) co_return json();
  co_return timeline;
}

Task<bool> SqlBox::Close() {
  terminated_ = false;
  co_return std::exchange(session_, nullptr) != nullptr;
}

}  // namespace server
