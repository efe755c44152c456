// Tests how sessions wait for row locks, and what the victim of a deadlock is told.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

using namespace std::chrono_literals;

class LockWaitsTest : public testing::Test {
 protected:
  LockWaitsTest() {
    cluster_.client("ben", 2);
    cluster_.client("cy", 3);
    Must("ada", "CREATE TABLE jobs (id int PRIMARY KEY, state text)");
    Must("ada", "INSERT INTO jobs VALUES (1, 'new'), (2, 'new'), (3, 'new')");
  }

  // Returns the first row of the last result, if there is one.
  std::string Must(const std::string& session, const std::string& text) {
    cluster_.cluster().RunFor(10ms);  // Every clock agrees on the order of the transactions.
    Client& client = cluster_.Run(session, text);
    EXPECT_EQ(client.status(), absl::OkStatus()) << text;
    return client.results().empty() || client.results().back().rows.empty()
               ? ""
               : client.results().back().rows.front();
  }
  absl::Status Await(const std::string& session) {
    EXPECT_TRUE(cluster_.Await(session));
    return cluster_.client(session)->status();
  }

  SqlCluster cluster_;
};

TEST_F(LockWaitsTest, AnOlderReaderTakesNoJobFromItsWorker) {
  const std::string take =
      "BEGIN; SELECT id FROM jobs WHERE state = 'new' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED";
  Must("ada", "BEGIN; SELECT * FROM jobs WHERE id = 0");
  EXPECT_EQ(Must("ben", take), "1");
  cluster_.Begin("ada", "SELECT count(*) FROM jobs WHERE state = 'new'; COMMIT");
  cluster_.cluster().RunFor(30s);
  EXPECT_TRUE(cluster_.client("ada")->running());
  EXPECT_EQ(Must("cy", take), "2");
  Must("ben", "UPDATE jobs SET state = 'done' WHERE id = 1; COMMIT");
  Must("cy", "UPDATE jobs SET state = 'done' WHERE id = 2; COMMIT");
  EXPECT_EQ(Await("ada"), absl::OkStatus());
  EXPECT_THAT(cluster_.client("ada")->results().front().rows, testing::ElementsAre("1"));
}

TEST_F(LockWaitsTest, LockTableHoldsAgainstAnOlderWriter) {
  Must("ada", "CREATE TABLE other (id int PRIMARY KEY)");
  Must("ada", "BEGIN; SELECT * FROM other");
  Must("ben", "BEGIN; LOCK TABLE jobs");
  cluster_.Begin("ada", "DELETE FROM jobs; COMMIT");
  cluster_.cluster().RunFor(30s);
  EXPECT_EQ(Must("ben", "SELECT count(*) FROM jobs"), "3");
  Must("ben", "COMMIT");
  EXPECT_EQ(Await("ada"), absl::OkStatus());
}

// TX-WITHDRAW
TEST_F(LockWaitsTest, AnInterruptedWaitKeepsTheEarlierLocksAndLeavesTheQueue) {
  const auto is_free = [this](const std::string& id) {
    const std::string lock = "SELECT FROM jobs WHERE id = " + id + " FOR UPDATE";
    const absl::Status status = cluster_.Run("cy", "SET lock_timeout = '1s'; " + lock).status();
    EXPECT_TRUE(status.ok() || HasState(status, sqlstate::kLockNotAvailable)) << status;
    return status.ok();
  };
  Must("ada", "SET isochron.replay = off; SET isochron.isolation_levels = on");
  for (const std::string limit : {"lock_timeout", "statement_timeout"}) {
    for (const std::string level : {"serializable", "read committed"}) {
      Must("ada", "SET default_transaction_isolation = '" + level + "'");
      for (const std::string wait :
           {"UPDATE jobs SET state = 'x' WHERE id = 2", "DELETE FROM jobs WHERE id > 1",
            "SELECT FROM jobs FOR SHARE", "INSERT INTO jobs VALUES (2)", "LOCK jobs"}) {
        SCOPED_TRACE(testing::Message() << limit << ", " << level << ": " << wait);
        Must("ben", "BEGIN; DELETE FROM jobs WHERE id = 2");
        Must("ada", "BEGIN; SELECT FROM jobs WHERE id = 1 FOR UPDATE; SAVEPOINT s");
        Must("ada", "SET LOCAL " + limit + " = '300ms'");
        EXPECT_THAT(ReportOf(cluster_.Run("ada", wait).status()).sqlstate,
                    testing::AnyOf("55P03", "57014"));
        Must("ben", "ROLLBACK");
        EXPECT_TRUE(is_free("2"));
        EXPECT_FALSE(is_free("1"));
        Must("ada", "ROLLBACK TO s; UPDATE jobs SET state = 'done' WHERE id = 1; COMMIT");
      }
    }
  }
}

TEST_F(LockWaitsTest, ATimeoutOutsideASavepointFreesAllLocks) {
  Must("ben", "BEGIN; DELETE FROM jobs WHERE id = 2");
  Must("ada", "SET lock_timeout = '1s'; BEGIN; DELETE FROM jobs WHERE id = 1");
  EXPECT_FALSE(cluster_.Run("ada", "DELETE FROM jobs WHERE id = 2").status().ok());
  EXPECT_EQ(Must("cy", "SELECT id FROM jobs WHERE id = 1 FOR UPDATE NOWAIT"), "1");
}

// An entry of an index that is not unique is locked only by the commit.
TEST_F(LockWaitsTest, StatementTimeoutEndsTheWaitOfACommit) {
  Must("ada", "CREATE INDEX ON jobs (state)");
  Must("ada", "BEGIN; SELECT id FROM jobs WHERE state = 'late'");
  Must("ben", "SET statement_timeout = '15s'");
  const absl::Status late = cluster_.Run("ben", "INSERT INTO jobs VALUES (4, 'late')").status();
  EXPECT_TRUE(HasState(late, sqlstate::kQueryCancelled)) << late;
  cluster_.Begin("cy", "INSERT INTO jobs VALUES (5, 'late')");
  cluster_.cluster().RunFor(15s);
  Must("ada", "COMMIT");
  EXPECT_EQ(Await("cy"), absl::OkStatus());
  EXPECT_EQ(Must("ada", "SELECT sum(id) FROM jobs WHERE state = 'late'"), "5");
}

TEST_F(LockWaitsTest, ADeadlockNamesTheWholeCycle) {
  Must("ada", "BEGIN; SELECT state FROM jobs WHERE id = 1 FOR UPDATE");
  Must("ben", "BEGIN; SELECT state FROM jobs WHERE id = 2 FOR UPDATE");
  Must("cy", "BEGIN; SELECT state FROM jobs WHERE id = 3 FOR UPDATE");
  cluster_.Begin("cy", "UPDATE jobs SET state = 'cy' WHERE id = 1");
  cluster_.Begin("ada", "UPDATE jobs SET state = 'ada' WHERE id = 2; COMMIT");
  cluster_.Begin("ben", "UPDATE jobs SET state = 'ben' WHERE id = 3; COMMIT");
  EXPECT_EQ(Await("ben"), absl::OkStatus());
  EXPECT_EQ(Await("ada"), absl::OkStatus());
  const absl::Status victim = Await("cy");
  ASSERT_FALSE(victim.ok());
  EXPECT_EQ(ReportOf(victim).sqlstate, "40001");
  EXPECT_THAT(ReportOf(victim).detail,
              testing::ContainsRegex("deadlock, as the youngest of 3: .*jobs.*jobs.*jobs.*\n"
                                     ".*user .* on node 3. It is running: .*'cy'.*\n"
                                     ".*user .* on node 1. It is running: .*'ada'.*\n"
                                     ".*user .* on node 2. It is running: .*'ben'"));
}

}  // namespace
}  // namespace sql
