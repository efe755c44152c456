// Runs the engine without the product's services, and tests when it calls its hooks.
#include "sql/engine/frame/shared/services.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/tasks/done.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/observer.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/session_hooks.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/session/database.h"
#include "sql/engine/session/session.h"
#include "sql/engine/views/catalog_builtins.h"
#include "tests/txn/transaction_cluster.h"

namespace sql {
namespace {

struct HookLog {
  // Fails if this is the event to refuse.
  absl::Status Note(std::string event) {
    const bool refuses = event == refused;
    events.push_back(std::move(event));
    return refuses ? SqlError(sqlstate::kInsufficientPrivilege, "refused") : absl::OkStatus();
  }

  std::vector<std::string> events;
  std::string refused;
};

class LoggingObserver final : public SessionObserver {
 public:
  explicit LoggingObserver(HookLog* log) : log_(*log) {}

  void BeginTransaction() override { log_.events.emplace_back("transaction"); }
  std::optional<runtime::Task<absl::Status>> AdmitPlan(const Frame* /*frame*/,
                                                       const PlannedStatement* /*plan*/) override {
    return runtime::Done(log_.Note("plan"));
  }
  runtime::Task<absl::Status> BeforeViewRead(const Frame* /*frame*/,
                                             const ViewRequest* /*request*/) override {
    return runtime::Done(log_.Note("view"));
  }
  absl::Status BeforeAction(const Frame& /*frame*/, const Table& /*child*/) override {
    return log_.Note("action");
  }
  WaitingBody BodyFor(const Function& function) const override {
    return std::get<WaitingBody>(function.body);
  }
  absl::Status AfterSchemaChange(const Frame& /*frame*/, const SchemaStep& /*step*/) override {
    return log_.Note("schema");
  }
  absl::Status AfterIdentityChange(const Frame& /*frame*/, absl::string_view /*name*/) override {
    return log_.Note("identity");
  }
  absl::Status AfterError(const Frame& /*frame*/, const absl::Status& /*error*/) override {
    return log_.Note("error");
  }
  void AfterCommit() override { log_.events.emplace_back("committed"); }

 private:
  HookLog& log_;
};

class LoggingNodeObserver final : public NodeObserver {
 public:
  explicit LoggingNodeObserver(HookLog* log) : log_(log) {}

  void AfterLogin(LoginAttempt /*login*/, const absl::Status& /*outcome*/) const override {}
  std::unique_ptr<SessionObserver> ObserveSession() const override {
    return std::make_unique<LoggingObserver>(log_);
  }

 private:
  HookLog* const log_;
};

class LoggingHooks final : public SessionHooks {
 public:
  explicit LoggingHooks(HookLog* log) : log_(*log) {}
  static std::unique_ptr<SessionHooks> Make(SessionState* session) {
    return std::make_unique<LoggingHooks>(session->database.services().Find<HookLog>());
  }

  void NoteCatalog(const Catalog& /*catalog*/) override {}
  void BeginRequest() override { log_.events.emplace_back("request"); }
  std::optional<runtime::Task<void>> BeforeRun() override { return NoteRun(); }
  absl::Status BeforeCommit(SqlTransaction* /*transaction*/) override {
    return log_.Note("commit");
  }

 private:
  runtime::Task<void> NoteRun() {
    log_.events.emplace_back("run");
    co_return;
  }

  HookLog& log_;
};

class EngineHooksTest : public testing::Test {
 protected:
  EngineHooksTest() { EXPECT_EQ(cluster_.Await(1, Open()), true); }
  ~EngineHooksTest() override { EXPECT_EQ(cluster_.Await(1, Close()), true); }

  // Returns the events of the text.
  std::vector<std::string> EventsOf(std::string text) {
    log_.events.clear();
    EXPECT_EQ(cluster_.Await(1, RunText(std::move(text))), true);
    return log_.events;
  }

  HookLog log_;
  absl::Status status_;
  std::optional<Datum> value_;

 private:
  static txn::TransactionClusterOptions Options() {
    txn::TransactionClusterOptions options;
    options.shards.programs = &ScanProgram::Read;
    return options;
  }
  runtime::Task<bool> Open() {
    Services services(&CatalogBuiltins(), std::make_shared<const LoggingNodeObserver>(&log_));
    services.Keep(&log_);
    services.session_hooks.push_back(LoggingHooks::Make);
    database_ = std::make_unique<Database>(&cluster_.world(1), &cluster_.program(1)->truetime(),
                                           cluster_.gateway(1), /*cluster=*/nullptr,
                                           std::move(services), DatabaseOptions());
    session_ = std::make_unique<Session>(database_.get(), SessionOptions());
    co_return session_->opened().ok();
  }
  runtime::Task<bool> RunText(std::string text) {
    FirstValue first;
    status_ = co_await session_->Run(std::move(text), &first);
    value_ = first.value();
    co_return true;
  }
  runtime::Task<bool> Close() {
    session_.reset();
    co_await database_->Close();
    database_.reset();
    co_return true;
  }

  txn::TransactionCluster cluster_{1, Options()};
  std::unique_ptr<Database> database_;
  std::unique_ptr<Session> session_;
};

TEST_F(EngineHooksTest, AStatementPassesTheHooksInOrder) {
  using testing::ElementsAre;
  EXPECT_THAT(EventsOf("CREATE TABLE t (id int PRIMARY KEY)"),
              testing::IsSupersetOf({"schema", "committed"}));
  EXPECT_THAT(EventsOf("INSERT INTO t VALUES (7)"),
              ElementsAre("transaction", "request", "run", "plan", "commit", "committed"));
  EXPECT_THAT(EventsOf("SELECT id FROM t"), ElementsAre("transaction", "request", "run", "plan"));
  ASSERT_TRUE(value_.has_value()) << status_;
  EXPECT_EQ(value_->integer(), 7);

  EventsOf("BEGIN");
  EXPECT_THAT(EventsOf("DELETE FROM t"), ElementsAre("request", "run", "plan"));
  EXPECT_THAT(EventsOf("COMMIT"), ElementsAre("request", "run", "commit", "committed"));
}

TEST_F(EngineHooksTest, ARefusalOfAHookWritesNothing) {
  EventsOf("CREATE TABLE t (id int PRIMARY KEY)");
  for (const char* const event : {"plan", "commit"}) {
    log_.refused = event;
    EXPECT_THAT(EventsOf("INSERT INTO t VALUES (7)"), testing::Contains("error")) << event;
    EXPECT_TRUE(HasState(status_, sqlstate::kInsufficientPrivilege)) << status_;
  }
  log_.refused.clear();
  EventsOf("SELECT count(*) FROM t");
  ASSERT_TRUE(value_.has_value()) << status_;
  EXPECT_EQ(value_->integer(), 0);
}

}  // namespace
}  // namespace sql
