// What a new session makes of the stored defaults. The statements are in stored_defaults.slt.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

class StoredDefaults : public testing::Test {
 protected:
  static constexpr int kLoginNode = 4;

  void SetUp() override { Store("CREATE USER ada"); }
  void TearDown() override { cluster_.cluster().Await(kLoginNode, LogOut()); }

  void Store(const std::string& text) {
    EXPECT_EQ(cluster_.Run("admin", text).status(), absl::OkStatus());
  }
  void LogIn(SessionOptions options = {.user = "ada"}) {
    EXPECT_EQ(cluster_.cluster().Await(kLoginNode, Open(std::move(options))), true);
  }
  // Returns the rows, or the SQLSTATE of an error.
  std::string Ask(const std::string& text) {
    Client client(session_.get());
    EXPECT_TRUE(cluster_.cluster().Await(kLoginNode, client.Run(text)).has_value());
    if (!client.status().ok()) return ReportOf(client.status()).sqlstate;
    return absl::StrJoin(client.TakeRows(), " ");
  }
  std::string Describe(const std::string& name) {
    return Ask(absl::StrCat("SELECT setting, reset_val, source FROM pg_settings WHERE name = '",
                            name, "'"));
  }

  SqlCluster cluster_;
  std::unique_ptr<Session> session_;

 private:
  runtime::Task<bool> Open(SessionOptions options) {
    options.defaults = co_await cluster_.database(kLoginNode)->CatalogIfInReach();
    session_ = std::make_unique<Session>(cluster_.database(kLoginNode), std::move(options));
    co_return session_->opened().ok();
  }
  runtime::Task<bool> LogOut() {
    session_.reset();
    co_return true;
  }
};

TEST_F(StoredDefaults, ApplyInPostgresqlsOrderOfPrecedence) {
  const std::pair<const char*, const char*> steps[] = {
      {"ROLE ben SET lock_timeout = 9", "0|0|default"},
      {"DATABASE postgres SET lock_timeout = 9", "0|0|default"},
      {"ROLE ALL SET lock_timeout = 1001", "1001|1001|global"},
      {"DATABASE isochron SET lock_timeout = 1002", "1002|1002|database"},
      {"ROLE ada IN DATABASE isochron SET lock_timeout = 1004", "1004|1004|database user"},
      {"ROLE ada SET lock_timeout = 1003", "1004|1004|database user"},
      {"ROLE ada IN DATABASE isochron RESET ALL", "1003|1003|user"}};
  Store("CREATE USER ben");
  for (const auto& [change, expected] : steps) {
    Store(absl::StrCat("ALTER ", change));
    LogIn();
    EXPECT_EQ(Describe("lock_timeout"), expected) << change;
  }
  LogIn({.user = "ada", .settings = {{"Lock_Timeout", "0"}}});
  EXPECT_EQ(Describe("lock_timeout"), "0|0|client");
  LogIn({.user = "cleo", .database = "postgres", .database_id = kPostgresDatabase});
  EXPECT_EQ(Describe("lock_timeout"), "9|9|database");
}

TEST_F(StoredDefaults, KeepARoleToThePriorityThatItWasGiven) {
  Store("ALTER DATABASE isochron SET isochron.priority = job");
  LogIn();
  EXPECT_EQ(Ask("SET isochron.priority = short; SHOW isochron.priority"), "short");
  Store("ALTER ROLE ada NOSUPERUSER NOCREATEROLE; ALTER ROLE ada SET isochron.priority = 'Report'");
  LogIn({.user = "ada", .settings = {{"isochron.priority", "short"}}});
  for (const char* const raise :
       {"SET isochron.priority = short", "SELECT set_config('isochron.priority', 'short', true)",
        "ALTER ROLE ada SET isochron.priority = short", "ALTER ROLE ada RESET isochron.priority",
        "ALTER ROLE ada IN DATABASE isochron SET ISOCHRON.PRIORITY = short"}) {
    EXPECT_EQ(Ask(raise), "42501") << raise;
  }
  EXPECT_EQ(Ask("SET isochron.priority_limit = short"), "55P02");
  EXPECT_EQ(Ask("SET isochron.priority = job; SHOW isochron.priority"), "job");
  EXPECT_EQ(Ask("RESET ALL; SHOW isochron.priority"), "report");
  EXPECT_EQ(Ask("ALTER ROLE ada RESET ALL"), "");
  LogIn();
  EXPECT_EQ(Ask("SHOW isochron.priority_limit"), "report");
}

TEST_F(StoredDefaults, AreWhatResetRestores) {
  Store("ALTER ROLE ada SET work_mem = 100; ALTER ROLE ada SET app.tenant = north");
  LogIn();
  for (const char* const reset : {"RESET work_mem; RESET app.tenant", "RESET ALL", "DISCARD ALL"}) {
    Ask("SET work_mem = 200; SET app.tenant = south");
    EXPECT_EQ(Describe("work_mem"), "200|100|session");
    Ask(reset);
    EXPECT_EQ(Describe("work_mem"), "100|100|user") << reset;
    EXPECT_EQ(Ask("SHOW app.tenant"), "north") << reset;
  }
}

TEST_F(StoredDefaults, AStoredIsolationLevelOptsIn) {
  const std::string named =
      "BEGIN ISOLATION LEVEL REPEATABLE READ; SHOW transaction_isolation; END";
  LogIn();
  EXPECT_EQ(Ask(named), "serializable");
  Store("ALTER ROLE ada SET default_transaction_isolation = 'read committed'");
  LogIn();
  EXPECT_EQ(Ask("DISCARD ALL"), "");
  EXPECT_EQ(Ask("SHOW transaction_isolation"), "read committed");
  EXPECT_EQ(Ask(named), "repeatable read");
  Store("ALTER DATABASE isochron SET isochron.isolation_levels = off");
  LogIn();
  EXPECT_EQ(Ask(named), "serializable");
}

TEST_F(StoredDefaults, OneThatCannotApplyIsAWarning) {
  Store("ALTER DATABASE isochron SET role = admin; ALTER ROLE ada SET jit = on");
  LogIn();
  const std::vector<ErrorReport> notices = session_->TakeNotices();
  ASSERT_EQ(notices.size(), 1u);
  EXPECT_TRUE(IsWarning(notices.front().sqlstate));
  EXPECT_EQ(Ask("SHOW role; SHOW jit"), "none on");
}

TEST_F(StoredDefaults, ReachASessionThatLoggedInWithoutTheCatalog) {
  using runtime::NodeId;
  Store("ALTER ROLE ada SET jit = on; ALTER ROLE ada SET work_mem = 100");
  cluster_.cluster().universe().Partition({{NodeId(1), NodeId(2), NodeId(3)}, {NodeId(4)}});
  cluster_.cluster().RunFor(std::chrono::seconds(30));
  LogIn();
  EXPECT_EQ(Ask("SET work_mem = 200; SHOW jit"), "off");
  cluster_.cluster().universe().Heal();
  EXPECT_EQ(Describe("jit"), "on|on|user");
  EXPECT_EQ(Describe("work_mem"), "200|100|session");
}

TEST_F(StoredDefaults, NeedLevel2) {
  cluster_.cluster().world(kLoginNode).level().Set(runtime::Level::k1);
  LogIn();
  EXPECT_EQ(Ask("ALTER DATABASE isochron SET jit = on"), "55000");
  EXPECT_EQ(Ask("ALTER ROLE ada SET jit FROM CURRENT"), "55000");
  EXPECT_EQ(Ask("CREATE TABLE t (s text CHECK (s IS NORMALIZED))"), "55000");
  for (const std::string query :
       {"SELECT usename FROM pg_shadow", "SELECT 1 FROM pg_catalog.pg_stat_database",
        "SELECT replays FROM isochron.sessions", "SELECT '1 2'::oidvector::text",
        "SELECT pg_blocking_pids(1)"}) {
    EXPECT_EQ(Ask("CREATE VIEW v AS " + query), "55000") << query;
  }
  EXPECT_EQ(Ask("CREATE VIEW v AS SELECT state AS replays FROM isochron.sessions; SELECT 1"), "1");
  EXPECT_EQ(Ask("ALTER ROLE ada RESET ALL; SELECT count(*) FROM pg_db_role_setting"), "0");
}

}  // namespace
}  // namespace sql
