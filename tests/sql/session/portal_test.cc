// Tests a session's side of the extended protocol: Prepare, Bind, Execute and Sync.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

using runtime::Task;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class PortalTest : public testing::Test {
 protected:
  PortalTest() {
    cluster_.Run("ada", "CREATE TABLE t (id int PRIMARY KEY, v text)");
    cluster_.Run("ada", "INSERT INTO t VALUES (1, 'one'), (2, 'two'), (3, 'three')");
    CHECK(client().status().ok()) << client().status();
  }

  Client& client() { return *cluster_.client("ada"); }
  Session& session() { return client().session(); }

  // Runs a task on the session's node and returns its result.
  template <typename T>
  T Await(Task<T> task) {
    std::optional<T> result = cluster_.cluster().Await(1, std::move(task));
    CHECK(result.has_value());
    return *std::move(result);
  }
  absl::Status Prepare(const std::string& name, const std::string& text) {
    return Await(session().Prepare(name, text, {}));
  }
  absl::Status Bind(const std::string& portal, const std::string& statement, Row parameters = {}) {
    return session().Bind(portal, statement, std::move(parameters));
  }
  // Returns the portal's rows, followed by its command tag if it has completed.
  std::vector<std::string> Execute(const std::string& portal, uint64_t rows_max = 0,
                                   bool last = false) {
    client().results().clear();
    const absl::StatusOr<bool> more = Await(session().Execute(portal, rows_max, &client(), last));
    if (!more.ok()) return {ReportOf(more.status()).sqlstate};
    std::vector<std::string> told = client().TakeRows();
    if (!*more) told.push_back(client().results().back().tag);
    return told;
  }
  absl::Status Sync() { return Await(session().Sync()); }
  std::vector<std::string> Query(const std::string& text) {
    Client& other = cluster_.Run("other", text);
    CHECK(other.status().ok()) << other.status();
    return other.results().back().rows;
  }

  SqlCluster cluster_;
};

TEST_F(PortalTest, DescribesParametersAndColumns) {
  ASSERT_TRUE(Prepare("get", "SELECT v, id + $2 FROM t WHERE id = $1").ok());
  const StatementDescription get = **session().DescribeStatement("get");
  EXPECT_THAT(get.parameters, ElementsAre(kIntegerType, kIntegerType));
  ASSERT_THAT(*get.columns, SizeIs(2));
  EXPECT_EQ((*get.columns)[0].name, "v");
  ASSERT_TRUE(Prepare("put", "INSERT INTO t VALUES ($1, $2)").ok());
  EXPECT_EQ((*session().DescribeStatement("put"))->columns, std::nullopt);
  ASSERT_TRUE(Prepare("show", "SHOW timezone").ok());
  EXPECT_EQ((*session().DescribeStatement("show"))->columns->front().name, "TimeZone");
  ASSERT_TRUE(Prepare("none", "").ok());
  EXPECT_EQ((*session().DescribeStatement("none"))->columns, std::nullopt);
}

TEST_F(PortalTest, RunsAgainWithOtherParameters) {
  ASSERT_TRUE(Prepare("get", "SELECT v FROM t WHERE id = $1").ok());
  for (const auto& [id, v] : {std::pair{1, "one"}, {3, "three"}}) {
    ASSERT_TRUE(Bind("", "get", {Datum(int64_t{id})}).ok());
    EXPECT_THAT(Execute("", 0, true), ElementsAre(v, "SELECT 1"));
    EXPECT_TRUE(Sync().ok());
  }
}

TEST_F(PortalTest, IsFetchedIncrementallyInATransactionBlock) {
  cluster_.Run("ada", "BEGIN");
  ASSERT_TRUE(Prepare("", "SELECT id FROM t ORDER BY id").ok());
  ASSERT_TRUE(Bind("c", "").ok());
  EXPECT_THAT(Execute("c", 2), ElementsAre("1", "2"));
  ASSERT_TRUE(Sync().ok());
  EXPECT_THAT(Execute("c", 2), ElementsAre("3", "SELECT 1"));
  cluster_.Run("ada", "COMMIT");
  EXPECT_THAT(Execute("c", 2), ElementsAre("34000"));
}

TEST_F(PortalTest, OutsideOfABlockEndsWithSync) {
  ASSERT_TRUE(Prepare("", "SELECT id FROM t ORDER BY id").ok());
  ASSERT_TRUE(Bind("c", "").ok());
  EXPECT_THAT(Execute("c", 2, true), ElementsAre("1", "2"));
  EXPECT_TRUE(Sync().ok());
  EXPECT_THAT(Execute("c", 2, true), ElementsAre("34000"));
}

// Drivers fetch a single value with a limit of one row, which Sync follows.
TEST_F(PortalTest, ALoneQueryWithALimitIsReadOnlyOnlyByRequest) {
  Query(R"(
    CREATE SEQUENCE s;
    CREATE FUNCTION adds() RETURNS int LANGUAGE sql AS 'INSERT INTO t VALUES (4) RETURNING id';
    CREATE FUNCTION counts() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN count(*) FROM t; END';
    CREATE FUNCTION via_adds() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN adds(); END';
    CREATE FUNCTION via_counts() RETURNS int STABLE LANGUAGE plpgsql
      AS 'BEGIN RETURN counts(); END')");
  const auto first_value = [this](const std::string& call) {
    CHECK(Prepare("", "SELECT " + call).ok() && Bind("", "").ok());
    const std::string value = Execute("", 1, /*last=*/true).at(0);
    EXPECT_EQ(Sync(), absl::OkStatus());
    return value;
  };
  EXPECT_EQ(first_value("nextval('s')"), "1");
  EXPECT_EQ(first_value("setval('s', 9)"), "9");
  EXPECT_EQ(first_value("current_setting('transaction_read_only')"), "off");
  EXPECT_EQ(first_value("via_adds()"), "4");
  EXPECT_EQ(first_value("via_counts()"), "4");

  cluster_.Run("ada", "SET default_transaction_read_only = on");
  EXPECT_EQ(first_value("nextval('s')"), "25006");
  EXPECT_EQ(first_value("current_setting('transaction_read_only')"), "on");
}

TEST_F(PortalTest, AStableRoutineWithExecuteWaitsForNoLock) {
  Query(R"(
    CREATE FUNCTION first_v() RETURNS text STABLE LANGUAGE plpgsql AS $$
      DECLARE found text;
      BEGIN EXECUTE 'SELECT v FROM t WHERE id = 1' INTO found; RETURN found; END $$)");
  Query("BEGIN");
  Query("SELECT * FROM t FOR UPDATE");
  cluster_.Run("ada", "SET statement_timeout = '2s'");

  ASSERT_TRUE(Prepare("", "SELECT first_v()").ok() && Bind("", "").ok());
  EXPECT_THAT(Execute("", 1, /*last=*/true), ElementsAre("one"));
  EXPECT_EQ(Sync(), absl::OkStatus());
  EXPECT_EQ(cluster_.Run("ada", "SELECT 1; SELECT first_v()").status(), absl::OkStatus());
}

TEST_F(PortalTest, StatementsBeforeOneSyncFormOneTransaction) {
  ASSERT_TRUE(Prepare("put", "INSERT INTO t VALUES ($1, 'new')").ok());
  for (const int64_t id : {10, 11}) {
    ASSERT_TRUE(Bind("", "put", {Datum(id)}).ok());
    EXPECT_THAT(Execute(""), ElementsAre("INSERT 0 1"));
  }
  EXPECT_EQ(session().state(), TransactionState::kIdle);
  EXPECT_THAT(Query("SELECT id FROM t WHERE id >= 10"), IsEmpty());
  EXPECT_TRUE(Sync().ok());
  EXPECT_THAT(Query("SELECT id FROM t WHERE id >= 10 ORDER BY id"), ElementsAre("10", "11"));

  // An error undoes the batch.
  for (const int64_t id : {12, 1}) ASSERT_TRUE(Bind(std::to_string(id), "put", {Datum(id)}).ok());
  EXPECT_THAT(Execute("12"), ElementsAre("INSERT 0 1"));
  EXPECT_THAT(Execute("1"), ElementsAre("23505"));
  EXPECT_TRUE(Sync().ok());
  EXPECT_THAT(Query("SELECT id FROM t WHERE id = 12"), IsEmpty());
}

TEST_F(PortalTest, SurvivesASchemaChange) {
  ASSERT_TRUE(Prepare("all", "SELECT id, v FROM t WHERE id = 1").ok());
  cluster_.Run("other", "ALTER TABLE t ADD COLUMN n int DEFAULT 7");
  ASSERT_TRUE(Bind("", "all").ok());
  EXPECT_THAT(Execute("", 0, true), ElementsAre("1|one", "SELECT 1"));
}

TEST_F(PortalTest, RefusesNamesThatAreTakenOrUnknown) {
  ASSERT_TRUE(Prepare("a", "SELECT 1").ok());
  EXPECT_EQ(ReportOf(Prepare("a", "SELECT 1")).sqlstate, "42P05");
  EXPECT_EQ(ReportOf(Prepare("b", "SELECT 1; SELECT 2")).sqlstate, "42601");
  EXPECT_EQ(ReportOf(Bind("", "nothing")).sqlstate, "26000");
  ASSERT_TRUE(Bind("p", "a").ok());
  EXPECT_EQ(ReportOf(Bind("p", "a")).sqlstate, "42P03");
  session().ClosePortal("p");
  EXPECT_TRUE(Bind("p", "a").ok());
  session().CloseStatement("a");
  EXPECT_EQ(ReportOf(Bind("q", "a")).sqlstate, "26000");
}

TEST_F(PortalTest, IsRefusedInAFailedBlock) {
  cluster_.Run("ada", "BEGIN");
  cluster_.Run("ada", "SELECT 1 / 0");
  EXPECT_EQ(session().state(), TransactionState::kFailed);
  EXPECT_EQ(ReportOf(Prepare("", "SELECT 1")).sqlstate, "25P02");
  ASSERT_TRUE(Prepare("", "ROLLBACK").ok());
  ASSERT_TRUE(Bind("", "").ok());
  EXPECT_THAT(Execute(""), ElementsAre("ROLLBACK"));
  EXPECT_EQ(session().state(), TransactionState::kIdle);
}

TEST_F(PortalTest, ALockingPortalSkipsTheRowsThatItsTransactionHasChanged) {
  cluster_.Run("ada",
               "INSERT INTO t VALUES (4, 'four'), (5, 'five');"
               "SET isochron.isolation_levels = on");
  ASSERT_TRUE(Prepare("lock", "SELECT v FROM t ORDER BY id FOR UPDATE").ok());
  for (const std::string level : {"SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"}) {
    SCOPED_TRACE(level);
    cluster_.Run("ada", "BEGIN ISOLATION LEVEL " + level);
    ASSERT_TRUE(Bind("parts", "lock").ok());
    ASSERT_TRUE(Bind("whole", "lock").ok());
    EXPECT_THAT(Execute("parts", 1), ElementsAre("one"));
    cluster_.Run("ada", "DELETE FROM t WHERE id = 2; UPDATE t SET v = 'new' WHERE id = 4");
    EXPECT_THAT(Execute("parts"), ElementsAre("three", "five", "SELECT 2"));
    EXPECT_THAT(Execute("whole"), ElementsAre("one", "three", "five", "SELECT 3"));
    cluster_.Run("ada", "ROLLBACK");
  }
}

Task<bool> CancelLater(Session* session) {
  (co_await runtime::SleepFor(std::chrono::milliseconds(100))).IgnoreError();
  session->Cancel();
  co_return true;
}

TEST_F(PortalTest, CancelEndsAStatementThatWaits) {
  cluster_.Run("other", "BEGIN");
  cluster_.Run("other", "UPDATE t SET v = 'locked'");
  cluster_.Begin("ada", "DELETE FROM t");
  EXPECT_TRUE(client().running());
  EXPECT_TRUE(Await(CancelLater(&session())));
  ASSERT_TRUE(cluster_.Await("ada"));
  EXPECT_EQ(ReportOf(client().status()).message, "canceling statement due to user request");
  cluster_.Run("other", "ROLLBACK");
  EXPECT_THAT(Query("SELECT count(*) FROM t"), ElementsAre("3"));
}

}  // namespace
}  // namespace sql
