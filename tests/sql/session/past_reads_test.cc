// Under isochron.read_timestamp or isochron.read_staleness, a statement reads the past, or a notice
// says that it does not.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/replay_fixture.h"

namespace sql {
namespace {

// The row of `v` is 'old' at the time that Ada asks for, and 'new' now.
class PastReadsTest : public ReplayTest {
 protected:
  // Takes the routines, which must exist at that time.
  void Travel(const std::string& definitions) {
    ASSERT_EQ(Bob(absl::StrCat("CREATE TABLE v (s text); CREATE TABLE log (comment text);",
                               definitions, "; INSERT INTO v VALUES ('old')")),
              "INSERT 0 1");
    set_ = "SET isochron.read_timestamp = '" + Bob("SHOW isochron.commit_timestamp") + "'";
    cluster_.cluster().RunFor(std::chrono::seconds(5));
    Bob("UPDATE v SET s = 'new'");
    ASSERT_EQ(Ada(set_), "SET");
  }
  static std::string Routine(const std::string& name, const std::string& body) {
    return absl::StrCat("CREATE FUNCTION ", name, "() RETURNS text LANGUAGE plpgsql AS $$ BEGIN ",
                        body, "; RETURN (TABLE v); END $$;");
  }
  // Adds a "!" for each notice about the present.
  std::string WithNotices(std::string outcome) {
    for (const ErrorReport& notice : session().TakeNotices()) {
      if (absl::StrContains(notice.message, "sees the present")) outcome += "!";
    }
    return outcome;
  }
  std::string Ask(const std::string& text) { return WithNotices(Ada(text)); }
  std::string AskForOneRow(const std::string& text) {
    Bind("", text);
    Client* const client = cluster_.client("ada");
    client->results().clear();
    EXPECT_EQ(Call(session().Execute("", 1, client, /*last=*/true)).status(), absl::OkStatus());
    const std::string rows = absl::StrJoin(client->TakeRows(), " ");
    EXPECT_EQ(Call(session().Sync()), absl::OkStatus());
    return WithNotices(rows);
  }

  std::string set_;
};

TEST_F(PastReadsTest, AVolatileRoutineThatOnlyReadsSeesThePast) {
  Travel(Routine("f", "PERFORM comment FROM log") + Routine("nested", "PERFORM f()") +
         "CREATE FUNCTION quoted(int = 1) RETURNS text LANGUAGE sql AS 'TABLE v';"
         "CREATE FUNCTION standard() RETURNS text RETURN (TABLE v);"
         "CREATE FUNCTION inlined() RETURNS text LANGUAGE sql AS $$ SELECT 'old' $$;"
         "CREATE FUNCTION steady() RETURNS text STABLE LANGUAGE sql AS 'SELECT f() FROM v'");
  for (const std::string& setting : {set_, std::string("SET isochron.read_staleness = '4s'")}) {
    Ada(setting);
    for (const char* const name : {"f", "nested", "quoted", "standard", "inlined", "steady"}) {
      const std::string query = absl::StrCat("SELECT ", name, "(), s FROM v");
      EXPECT_EQ(Ask(query), "old|old") << name;
      EXPECT_EQ(Ask("SELECT 1; " + query), "old|old") << name;
      EXPECT_EQ(AskForOneRow(query), "old|old") << name;
    }
  }
  EXPECT_EQ(Ask("PREPARE p AS SELECT f()"), "PREPARE");
  EXPECT_EQ(Ask("EXECUTE p"), "old");
  EXPECT_EQ(Ask("COPY (SELECT f()) TO STDOUT"), "old");
  EXPECT_EQ(Ask("DECLARE held CURSOR WITH HOLD FOR SELECT f()"), "DECLARE CURSOR");
  EXPECT_EQ(Ask("FETCH held"), "old");
}

TEST_F(PastReadsTest, ARoutineThatMayWriteDecidesOnThePresent) {
  Travel("CREATE SEQUENCE s;" +
         Routine("f", "IF (TABLE v) = 'new' THEN INSERT INTO log VALUES ('f'); END IF") +
         Routine("nested", "PERFORM f()") + Routine("dynamic", "EXECUTE 'SELECT 1'") +
         Routine("locks", "PERFORM FROM v FOR SHARE") + Routine("draws", "PERFORM nextval('s')") +
         Routine("notifies", "NOTIFY c") + Routine("advises", "PERFORM pg_advisory_xact_lock(1)") +
         "CREATE FUNCTION standard() RETURNS text BEGIN ATOMIC DELETE FROM t; TABLE v; END");
  for (const char* const name :
       {"f", "nested", "dynamic", "locks", "draws", "notifies", "advises", "standard"}) {
    const std::string query = absl::StrCat("SELECT ", name, "(), s FROM v");
    EXPECT_EQ(Ask(query), "new|new!") << name;
    EXPECT_EQ(AskForOneRow(query), "new|new!") << name;
  }
  EXPECT_EQ(Bob("SELECT count(*) FROM log"), "4");
}

TEST_F(PastReadsTest, EachStatementThatSeesThePresentSaysSo) {
  Travel(
      "CREATE PROCEDURE p(OUT text) LANGUAGE sql AS 'TABLE v'; CREATE FUNCTION own() RETURNS text "
      "STABLE SET isochron.read_staleness = '4s' LANGUAGE sql AS 'TABLE v'");
  EXPECT_EQ(Ask("SELECT s FROM v FOR SHARE"), "new!");
  EXPECT_EQ(Ask("INSERT INTO log TABLE v RETURNING *"), "new!");
  EXPECT_EQ(Ask("CREATE TABLE saved AS TABLE v"), "SELECT 1!");
  EXPECT_EQ(Ask("CALL p(NULL)"), "new!");
  EXPECT_EQ(Ask("DO $$ BEGIN FOR i IN 1..3 LOOP PERFORM FROM v; COMMIT; END LOOP; END $$"), "DO!");
  EXPECT_EQ(Ask("BEGIN; SELECT 1"), "1");
  EXPECT_EQ(Ask("TABLE v"), "new!");
  EXPECT_EQ(Ask("COPY v TO STDOUT"), "new!");
  EXPECT_EQ(Ask("DECLARE c CURSOR FOR TABLE v"), "DECLARE CURSOR!");
  EXPECT_THAT(Ask("EXPLAIN ANALYZE TABLE v"), testing::EndsWith("!"));
  EXPECT_EQ(Ask("COMMIT"), "COMMIT");
  EXPECT_EQ(Ask("BEGIN READ ONLY; CALL p(NULL)"), "old");
  Ada("COMMIT; RESET ALL");
  EXPECT_EQ(Ask("SELECT own()"), "new!");
  EXPECT_EQ(Ask(set_ + "; TABLE v"), "new!");
  Ada("RESET ALL; SET isochron.max_staleness = '10s'");
  EXPECT_EQ(Ask("SELECT s FROM v FOR SHARE"), "new");
}

TEST_F(PastReadsTest, TheNoticeFailsNoReplay) {
  Travel("");
  Begin();
  EXPECT_EQ(Ask("TABLE v"), "new!");
  EXPECT_EQ(Ask("TABLE v; TABLE v"), "new!");
  CommitAfterReplay();
}

}  // namespace
}  // namespace sql
