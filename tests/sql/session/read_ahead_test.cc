// Tests that an outdated row, which a statement has read at a follower, is in no notice or error
// and causes no long wait (TX-READ-AHEAD).
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

using namespace std::chrono_literals;

// The client "ada" is on a follower, and "ben" is on the leader. "cy" has locked row 0 of `held`.
class OutdatedRowTest : public testing::Test {
 protected:
  OutdatedRowTest() {
    Must("owner", R"(
      CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT generate_series(1, 20), 0;
      CREATE TABLE held (id int PRIMARY KEY, n int); INSERT INTO held VALUES (0, 0), (1, 0);
      CREATE FUNCTION say(v int) RETURNS int LANGUAGE plpgsql AS
        $$BEGIN RAISE NOTICE 'v=%', v; RETURN v; END$$;
      CREATE FUNCTION fail(v int, state text) RETURNS int LANGUAGE plpgsql AS
        $$BEGIN RAISE 'v=%', v USING errcode = state; END$$;
      CREATE FUNCTION spin(v int) RETURNS int LANGUAGE plpgsql AS
        $$BEGIN WHILE v = 0 LOOP NULL; END LOOP; RETURN v; END$$;
      CREATE FUNCTION run(v int) RETURNS int LANGUAGE plpgsql AS
        $$BEGIN EXECUTE 'SELECT 1 -- v=' || v; RETURN v; END$$;
      CREATE FUNCTION catch(v int) RETURNS int LANGUAGE plpgsql AS
        $$BEGIN RETURN run(v); EXCEPTION WHEN lock_not_available THEN RAISE 'v=%', v; END$$;
      CREATE SEQUENCE runs)");
    txn::TransactionCluster& nodes = cluster_.cluster();
    const std::string table = cluster_.Run("owner", "SELECT 't'::regclass::oid").TakeRows().at(0);
    const txn::Key key = IndexPrefix(TableId(std::stoul(table)), IndexId(1));
    const int group = static_cast<int>(nodes.gateway(1)->map().Find(key)->group.value());
    cluster_.client("ben", nodes.AwaitLeader(group));
    cluster_.client("ada", nodes.FollowerOf(group));
    nodes.RunFor(4s);
    Must("cy", "BEGIN; SELECT FROM held WHERE id = 0 FOR UPDATE");
    Must("ada", "SET statement_timeout = '5s'; UPDATE t SET v = 0 WHERE id = 20");
  }

  void Must(const std::string& name, const std::string& text) {
    ASSERT_EQ(cluster_.Run(name, text).status(), absl::OkStatus()) << text;
  }
  // Ben changes `v` from 0 to 1 in the next row, whose id replaces $id. If `locks` is set, he then
  // holds the row. Ada runs `text` before her node has the change. Returns all that she is told.
  std::string AfterChange(const std::string& text, bool locks = false) {
    const std::string id = absl::StrCat(++id_);
    cluster_.cluster().RunFor(1s);
    Must("ben", "UPDATE t SET v = 1 WHERE id = " + id);
    if (locks) Must("ben", "BEGIN; SELECT FROM t WHERE id = " + id + " FOR UPDATE");
    Client& ada = cluster_.Run("ada", absl::StrReplaceAll(text, {{"$id", id}}));
    if (locks) Must("ben", "ROLLBACK");
    std::string told;
    for (const ErrorReport& notice : ada.session().TakeNotices())
      absl::StrAppend(&told, notice.message, " ");
    if (ada.status().ok()) return told + ada.results().back().tag;
    const ErrorReport error = ReportOf(ada.status());
    const std::string texts = error.message + error.context;
    const size_t value = texts.find("v=");
    return told + error.sqlstate + (value == std::string::npos ? "" : " " + texts.substr(value, 3));
  }

  SqlCluster cluster_{1, {.universe = {.buggify = false}}, nullptr, /*spread_tables=*/false};
  int id_ = 0;
};

// Without a first attempt on the old row, the other tests would prove nothing.
TEST_F(OutdatedRowTest, IsReadByTheFirstAttempt) {
  const std::string update =
      "UPDATE t SET v = extract(dow FROM clock_timestamp()) WHERE id = $id AND v = 0";
  EXPECT_EQ(AfterChange(update), "UPDATE 0");
  EXPECT_EQ(AfterChange("WITH w AS (" + update + " RETURNING v) SELECT v FROM w"), "SELECT 0");
  // Only an attempt that has found the row unchanged reads the clock.
  EXPECT_EQ(cluster_.cluster().universe().probes().at("txn.drew_ahead_of_lock"), 2u);
}

TEST_F(OutdatedRowTest, IsInNoError) {
  for (const std::string state : {"P0001", "55P03", "57014", "40001", "40P01", "57P03"}) {
    EXPECT_EQ(AfterChange("UPDATE t SET v = fail(say(v), '" + state + "') WHERE id = $id"),
              "v=1 " + state + " v=1");
  }
}

TEST_F(OutdatedRowTest, IsNotShownIfItsCheckTimesOut) {
  Must("ada", "SET lock_timeout = 5");
  for (const std::string call : {"say(v)", "run(v)", "catch(v)", "fail(v, 'P0001')"}) {
    EXPECT_EQ(AfterChange("UPDATE t SET v = " + call + " WHERE id = $id", /*locks=*/true), "55P03")
        << call;
  }
  Must("ada", "RESET lock_timeout; SET statement_timeout = 5");
  for (const std::string call : {"say(v)", "run(v)"}) {
    EXPECT_EQ(AfterChange("UPDATE t SET v = " + call + " WHERE id = $id", /*locks=*/true), "57014")
        << call;
  }
}

TEST_F(OutdatedRowTest, LeadsToNoWaitForAnotherRow) {
  for (const std::string timeout : {"0", "50"}) {
    Must("ada", "SET lock_timeout = " + timeout);
    for (const char* const text : {
             "UPDATE held SET n = 1 WHERE id = (SELECT v FROM t WHERE id = $id)",
             "UPDATE t SET v = (SELECT n FROM held WHERE id = v FOR UPDATE NOWAIT) WHERE id = $id",
             "UPDATE t SET v = (SELECT sum(n) FROM held WHERE id >= v) WHERE id = $id",
         }) {
      EXPECT_EQ(AfterChange(text), "UPDATE 1") << text << " with lock_timeout " << timeout;
    }
  }
}

TEST_F(OutdatedRowTest, LeadsToNoLongWork) {
  EXPECT_EQ(AfterChange("UPDATE t SET v = v WHERE id = $id RETURNING pg_sleep(60 - 60 * v)"),
            "UPDATE 1");
  EXPECT_EQ(AfterChange("UPDATE t SET v = say(spin(v)) WHERE id = $id"), "v=1 UPDATE 1");
  // No rollback undoes nextval(), so the sequence counts the rows of all attempts.
  EXPECT_EQ(AfterChange(R"(UPDATE t SET v = say((
      WITH RECURSIVE r (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM r WHERE i < 1000 * (1 - v))
      SELECT max(nextval('runs'))::int FROM r)) WHERE id = $id)"),
            "v=1 UPDATE 1");
}

TEST_F(OutdatedRowTest, DrawsNoSeededNumber) {
  Must("ada", "SELECT setseed(0)");
  EXPECT_EQ(AfterChange("UPDATE t SET v = random() WHERE id = $id AND v = 0"), "UPDATE 0");
}

}  // namespace
}  // namespace sql
