#include "tests/sql/session/sql_cluster.h"

#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/assembly/assembly.h"
#include "sql/assembly/session_builtins.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/syntax/scanning/text_template.h"
#include "sql/engine/types/format.h"
#include "sql/engine/views/catalog_builtins.h"

namespace sql {

using runtime::Task;

// --- Client ---

Task<bool> Client::Run(std::string text, std::string copy_data) {
  running_ = true;
  results_.clear();
  result_ = {};
  copy_data_ = std::move(copy_data);
  status_ = co_await session_.Run(std::move(text), this);
  if (!status_.ok()) co_await session_.Failed();
  running_ = false;
  co_return true;
}

std::vector<std::string> Client::TakeRows() {
  std::vector<std::string> rows;
  for (Result& result : results_) {
    std::move(result.rows.begin(), result.rows.end(), std::back_inserter(rows));
    result.rows.clear();
  }
  std::move(result_.rows.begin(), result_.rows.end(), std::back_inserter(rows));
  result_.rows.clear();
  return rows;
}

Task<absl::Status> Client::Columns(ResultColumns columns) {
  result_.columns = *columns;
  co_return absl::OkStatus();
}

Task<absl::Status> Client::Rows(std::vector<Row> rows) {
  for (const Row& row : rows) {
    CHECK(row.size() == result_.columns.size()) << row.size();
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) {
      absl::StrAppend(
          &line, i == 0 ? "" : "|",
          row[i].is_null() ? "NULL" : ToText(result_.columns[i].type, row[i], session_.format()));
    }
    result_.rows.push_back(std::move(line));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Client::Complete(std::string tag) {
  result_.tag = std::move(tag);
  results_.push_back(std::exchange(result_, {}));
  co_return absl::OkStatus();
}

Task<absl::Status> Client::BeginCopyIn(CopyFormat) { co_return absl::OkStatus(); }

// Returns the data in small chunks, as a network might deliver it.
Task<absl::StatusOr<std::optional<std::string>>> Client::CopyData() {
  constexpr size_t kPiece = 7;
  while (copy_paused_)
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::milliseconds(50)));
  if (copy_data_.empty()) co_return std::nullopt;
  std::string piece = copy_data_.substr(0, kPiece);
  copy_data_.erase(0, kPiece);
  co_return piece;
}

Task<absl::Status> Client::BeginCopyOut(CopyFormat) { co_return absl::OkStatus(); }

Task<absl::Status> Client::PutCopyData(std::string data) {
  if (!data.empty() && data.back() == '\n') data.pop_back();
  result_.rows.push_back(std::move(data));
  co_return absl::OkStatus();
}

Task<absl::Status> Client::EndCopyOut() { co_return absl::OkStatus(); }

// --- SqlCluster ---

namespace {

// run_sql(text) runs statements inside the calling query, as a stored function would. It returns
// the first value of their result, which must be text.
Task<absl::StatusOr<Datum>> RunSqlInQuery(const Function*, Row arguments, Frame* frame) {
  FirstValue result;
  CO_RETURN_IF_ERROR(co_await RunText(frame, std::string(arguments[0].text()), &result));
  co_return result.value().value_or(Datum());
}

class ServicesForTests final : public ClusterServices {
 public:
  const Builtins& builtins() const override {
    static constexpr FunctionEntry kFunctions[] = {
        {"run_sql(text) text", RunSqlInQuery, kInTransaction | kReadsRows | kWritesRows}};
    static const auto* const builtins =
        new Builtins(ExtendBuiltins(SessionBuiltins(), {{"Tests", kFunctions}}, {}));
    return *builtins;
  }
};

Task<bool> OpenDatabase(txn::TransactionCluster* cluster, int node, RowCounter* counter,
                        bool spread_tables, std::unique_ptr<Database>* database) {
  static auto* const services = new ServicesForTests();
  *database = std::make_unique<Database>(
      &cluster->world(node), &cluster->program(node)->truetime(), cluster->gateway(node), services,
      AssembleServices(), DatabaseOptions{.spread_tables = spread_tables, .row_counter = counter});
  co_return true;
}

Task<bool> CloseDatabase(Database* database) {
  co_await database->Close();
  co_return true;
}

Task<bool> OpenSession(Database* database, std::string user, std::string address,
                       std::unique_ptr<Session>* session) {
  *session = std::make_unique<Session>(
      database, SessionOptions{.user = std::move(user), .client_address = std::move(address)});
  co_return (*session)->opened().ok();
}

Task<bool> CloseSession(std::unique_ptr<Session>* session) {
  session->reset();
  co_return true;
}

Task<void> Detached(Task<bool> task) { (void)co_await std::move(task); }

// Changes the last digit of each literal, or else its last letter. It mostly stays valid.
std::string WithOtherLiterals(std::string text, const syntax::TextTemplate& made, int step) {
  for (const syntax::TextTemplate::Place& place : made.places) {
    const size_t found = text.substr(place.start, place.size).find_last_of("0123456789");
    char& last = text[place.start + (found != std::string::npos ? found : place.size - 2)];
    if (last == '\'' || (last & 0x80) != 0) continue;
    const bool is_digit = last >= '0' && last <= '9';
    last = static_cast<char>(is_digit ? '0' + (last - '0' + step) % 10 : 'p' + step);
  }
  return text;
}

// A failure changes nothing in the session, because only its caller would fail the block.
Task<bool> DescribeOnly(Session* session, std::string text) {
  (co_await session->Prepare("", std::move(text), {})).IgnoreError();
  session->CloseStatement("");
  co_return true;
}

txn::TransactionClusterOptions WithPrograms(txn::TransactionClusterOptions options) {
  options.shards.programs = &ScanProgram::Read;
  return options;
}

}  // namespace

SqlCluster::SqlCluster(uint64_t seed, txn::TransactionClusterOptions options, RowCounter* counter,
                       bool spread_tables)
    : cluster_(seed, WithPrograms(std::move(options))) {
  for (int node = 1; node <= txn::TransactionCluster::kNodes; ++node) {
    CHECK(cluster_.Await(node, OpenDatabase(&cluster_, node, counter, spread_tables,
                                            &databases_[static_cast<size_t>(node)])));
  }
}

SqlCluster::~SqlCluster() {
  for (auto& [name, connection] : connections_) {
    CHECK(!connection.client->running()) << name << " still runs a statement";
    CHECK(cluster_.Await(connection.node, CloseSession(&connection.session)));
  }
  for (int node = 1; node <= txn::TransactionCluster::kNodes; ++node) {
    CHECK(cluster_.Await(node, CloseDatabase(database(node))));
  }
}

Client* SqlCluster::client(const std::string& name, int node) {
  Connection& connection = connections_[name];
  if (connection.client == nullptr) {
    connection.node = node;
    const std::optional<bool> opened = cluster_.Await(
        node, OpenSession(database(node), name, client_address_, &connection.session));
    CHECK(opened.value_or(false));
    connection.client = std::make_unique<Client>(connection.session.get());
  }
  return connection.client.get();
}

void SqlCluster::MakeTemplate(const std::string& name, const std::string& text) {
  const std::optional<syntax::TextTemplate> made = syntax::TemplateOf(text);
  if (!uses_templates_ || !made) return;
  const Connection& connection = connections_[name];
  for (const int step : {2, 1}) {
    CHECK(cluster_.Await(connection.node, DescribeOnly(connection.session.get(),
                                                       WithOtherLiterals(text, *made, step))));
  }
}

bool SqlCluster::TryOut(const std::string& name, const std::string& text) {
  const Connection& connection = connections_[name];
  if (!uses_cursors_again_ || connection.session->state() != TransactionState::kIdle) return false;
  const auto parsed = syntax::Parse(text);
  if (!parsed.ok() || parsed->size() != 1 || !syntax::IsQuery(parsed->front())) return false;
  // The cache keeps a text when it comes a second time.
  for (int i = 0; i < 2; ++i) {
    for (const std::string& step : {std::string("BEGIN"), text, std::string("ROLLBACK")})
      CHECK(cluster_.Await(connection.node, connection.client->Run(step))) << step;
  }
  return true;
}

Client& SqlCluster::Run(const std::string& name, const std::string& text,
                        const std::string& copy_data) {
  Client* const found = client(name);
  MakeTemplate(name, text);
  const int node = connections_[name].node;
  const bool tried = TryOut(name, text);
  const uint64_t& built = database(node)->core().statements().counts().executions;
  const uint64_t built_before = built;
  CHECK(cluster_.Await(node, found->Run(text, copy_data))) << text;
  if (tried && found->status().ok() && built == built_before) ++runs_with_kept_cursors_;
  return *found;
}

void SqlCluster::Begin(const std::string& name, const std::string& text,
                       const std::string& copy_data) {
  Client* const found = client(name);
  MakeTemplate(name, text);
  cluster_.Begin(connections_[name].node, Detached(found->Run(text, copy_data)));
  // Give the statement time to start and to reach any lock wait.
  cluster_.RunFor(std::chrono::milliseconds(50));
}

bool SqlCluster::Await(const std::string& name) {
  return cluster_.RunUntil([&] { return !client(name)->running(); });
}

}  // namespace sql
