// Rights where PostgreSQL's answers cannot be copied: how a cluster comes to enforce them, logins,
// snapshots and concurrent changes (SC-RIGHTS).
#include "sql/engine/catalog/rights/rights.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/session/session.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

class RightsCluster : public testing::Test {
 protected:
  // Returns the rows, or the SQLSTATE of an error. A session has the name of its user.
  std::string Ask(const std::string& user, const std::string& text) {
    Client& client = cluster_.Run(user, text);
    if (!client.status().ok()) return ReportOf(client.status()).sqlstate;
    return absl::StrJoin(client.TakeRows(), " ");
  }
  void Do(const std::string& user, const std::string& text) {
    const Client& client = cluster_.Run(user, text);
    EXPECT_TRUE(client.status().ok()) << text << ": " << client.status();
  }
  std::string Notices(const std::string& user) {
    std::string all;
    for (const ErrorReport& notice : cluster_.client(user)->session().TakeNotices())
      all += notice.message;
    return all;
  }
  void SetLevel(runtime::Level level) {
    for (int node = 1; node <= txn::TransactionCluster::kNodes; ++node) {
      cluster_.cluster().world(node).level().Set(level);
    }
  }
  std::shared_ptr<const Catalog> Newest() {
    return **cluster_.cluster().Await(4, cluster_.database(4)->NewestCatalog());
  }
  std::string LogIn(const std::string& user) {
    SessionOptions options{.user = user, .defaults = Newest()};
    const absl::Status admitted =
        *cluster_.cluster().Await(4, cluster_.database(4)->Admit(&options));
    return admitted.ok() ? "" : ReportOf(admitted).sqlstate;
  }
  // Gives "ann" a session on another node, and SELECT on a table with one row.
  void LetAnnRead() {
    Do("admin",
       "CREATE TABLE t AS SELECT 1 AS id; CREATE ROLE ann LOGIN; GRANT SELECT ON t TO ann");
    cluster_.client("ann", 4);
    EXPECT_EQ(Ask("ann", "TABLE t"), "1");
  }

  SqlCluster cluster_;
};

TEST_F(RightsCluster, TheRightToStartTrackingIdsCanBeWithheldFromLevel4) {
  const std::string revoke = "REVOKE SET ON PARAMETER isochron.track_transactions FROM PUBLIC";
  const std::string snapshot = "SELECT pg_current_snapshot() IS NOT NULL";
  Do("admin", "CREATE ROLE eve LOGIN; CREATE TABLE t (x xid8); GRANT SELECT ON t TO eve");
  SetLevel(runtime::Level::k3);
  EXPECT_EQ(Ask("admin", revoke), "55000");
  SetLevel(runtime::Level::k4);
  Do("admin", revoke);
  EXPECT_EQ(Ask("eve", snapshot), "55000");
  EXPECT_EQ(Ask("admin", "SELECT count(*) FROM pg_db_role_setting"), "0");
  Do("admin", "GRANT SET ON PARAMETER isochron.track_transactions TO eve");
  EXPECT_EQ(Ask("eve", snapshot), "t");
}

TEST_F(RightsCluster, EveryRoleMayDoEverythingUntilThePrivilegeStatement) {
  Do("maker", "CREATE TABLE t (id int)");
  Do("admin", "CREATE ROLE app LOGIN");
  EXPECT_NE(Notices("admin").find("may do everything"), std::string::npos);
  // Release 0.1.0 accepted all of these.
  Do("admin",
     R"(ALTER ROLE app CREATEDB INHERIT NOREPLICATION CONNECTION LIMIT -1 VALID UNTIL 'infinity';
      CREATE SCHEMA s AUTHORIZATION app; ALTER TABLE t OWNER TO admin; SET ROLE admin; RESET ROLE;
      SET row_security = off; CREATE ROLE boss SUPERUSER CREATEROLE BYPASSRLS)");
  Do("admin", "BEGIN; GRANT SELECT ON t TO app; ROLLBACK");
  EXPECT_FALSE(Newest()->enforces_rights());
  Do("maker", "CREATE TABLE u (id int)");
  Do("app", "INSERT INTO t VALUES (1); CREATE ROLE other; DROP ROLE other");
  EXPECT_EQ(Ask("app", "SELECT bool_and(rolsuper) FROM pg_roles"), "t");
  EXPECT_EQ(LogIn("stranger"), "");

  Do("admin", "GRANT SELECT ON t TO app");
  EXPECT_EQ(Ask("app", "TABLE t"), "1");
  EXPECT_EQ(Ask("app", "INSERT INTO t VALUES (2)"), "42501");
  // The trusted users that have turned it on or own something keep their power.
  EXPECT_EQ(Ask("app", "SELECT rolname FROM pg_roles WHERE rolsuper ORDER BY 1"),
            "admin boss isochron maker");
  EXPECT_EQ(Ask("app", "SELECT 10::regrole"), "isochron");
  EXPECT_EQ(Ask("admin", "ALTER ROLE isochron NOSUPERUSER"), "2BP01");
  EXPECT_EQ(LogIn("stranger"), "28000");
}

TEST_F(RightsCluster, TheBootstrapRoleHasReplication) {
  const std::string replicating = "SELECT rolname FROM pg_roles WHERE rolreplication";
  Do("admin", "CREATE ROLE isochron LOGIN; ALTER ROLE isochron SUPERUSER REPLICATION");
  EXPECT_FALSE(Newest()->enforces_rights());
  EXPECT_EQ(Ask("admin", replicating), "isochron");
  Do("admin", "CREATE ROLE app NOSUPERUSER");
  EXPECT_EQ(Ask("admin", replicating), "isochron");
  Do("admin", "ALTER ROLE isochron NOREPLICATION; ALTER ROLE app REPLICATION");
  EXPECT_EQ(Ask("admin", replicating), "app");
}

TEST_F(RightsCluster, RolesOfLevel1StaySuperusers) {
  SetLevel(runtime::Level::k1);
  Do("admin", "CREATE TABLE t (id int); CREATE ROLE old LOGIN");
  for (const char* const text : {"GRANT SELECT ON t TO old", "ALTER ROLE old NOSUPERUSER",
                                 "ALTER TABLE t ENABLE ROW LEVEL SECURITY",
                                 "CREATE VIEW v WITH (security_invoker) AS TABLE t"}) {
    EXPECT_FALSE(cluster_.Run("admin", text).status().ok()) << text;
  }
  SetLevel(runtime::Level::k2);
  Do("admin", "REVOKE ALL ON t FROM old");
  Do("old", "INSERT INTO t VALUES (1); ALTER ROLE old NOSUPERUSER");
  EXPECT_EQ(Ask("old", "TABLE t"), "42501");
  EXPECT_EQ(Ask("old", "SELECT tableowner FROM pg_tables WHERE tablename = 't'"), "admin");
}

TEST_F(RightsCluster, ALoginNeedsItsAttributesAndConnect) {
  Do("admin", R"(CREATE ROLE ann LOGIN CONNECTION LIMIT 1; CREATE ROLE team;
      CREATE ROLE late LOGIN PASSWORD 'x' VALID UNTIL '1999-01-01')");
  EXPECT_EQ(LogIn("team"), "28000");
  EXPECT_EQ((**cluster_.cluster().Await(4, cluster_.database(4)->FindRole("late")))->verifier, "");
  EXPECT_EQ(LogIn("ann"), "");
  cluster_.client("ann", 4);
  EXPECT_EQ(LogIn("ann"), "53300");
  Do("admin", "REVOKE CONNECT ON DATABASE isochron FROM PUBLIC");
  EXPECT_EQ(LogIn("late"), "42501");
  EXPECT_EQ(LogIn("admin"), "");
}

TEST_F(RightsCluster, ASnapshotHasTheRightsOfThePresent) {
  LetAnnRead();
  for (const char* const snapshot :
       {"BEGIN READ ONLY", "SET isochron.read_staleness = '1s'",
        "SET isochron.isolation_levels = on; BEGIN ISOLATION LEVEL REPEATABLE READ"}) {
    for (const auto& [change, undo, answer] :
         {std::tuple("REVOKE SELECT ON t FROM ann", "GRANT SELECT ON t TO ann", "42501"),
          std::tuple("ALTER TABLE t ENABLE ROW LEVEL SECURITY",
                     "ALTER TABLE t DISABLE ROW LEVEL SECURITY", "")}) {
      cluster_.cluster().RunFor(std::chrono::seconds(3));  // The past needs the right too.
      for (const absl::string_view step : absl::StrSplit(snapshot, "; "))
        Do("ann", std::string(step));
      EXPECT_EQ(Ask("ann", "TABLE t"), "1") << snapshot;
      Do("admin", change);
      EXPECT_EQ(Ask("ann", "TABLE t"), answer) << snapshot << change;
      Do("ann", "ROLLBACK");
      Do("ann", "RESET ALL");
      Do("admin", undo);
    }
  }
}

TEST_F(RightsCluster, ASessionEndsWithItsRoleAndASetRoleWithItsMembership) {
  LetAnnRead();
  Do("admin", "CREATE ROLE team ROLE ann; GRANT SELECT ON t TO team");
  EXPECT_EQ(Ask("ann", "SET ROLE team; TABLE t"), "1");
  Do("admin", "REVOKE team FROM ann");
  EXPECT_EQ(Ask("ann", "TABLE t"), "42501");
  EXPECT_EQ(Ask("ann", "RESET ROLE; TABLE t"), "1");
  Do("admin", "DROP OWNED BY ann; DROP ROLE ann; CREATE ROLE ann SUPERUSER");
  EXPECT_FALSE(cluster_.Run("ann", "TABLE t").status().ok());
}

TEST_F(RightsCluster, ConcurrentChangesLoseNoRevoke) {
  LetAnnRead();
  cluster_.client("isochron", 2);
  Do("isochron", "SET isochron.replay = off");
  Do("isochron", "BEGIN; ALTER TABLE t ADD x int");
  Do("admin", "REVOKE SELECT ON t FROM ann");
  Do("isochron", "COMMIT");
  EXPECT_EQ(Ask("ann", "TABLE t"), "42501");

  Do("isochron", "BEGIN; GRANT INSERT ON t TO ann");
  Do("admin", "GRANT UPDATE ON t TO ann");
  EXPECT_EQ(Ask("isochron", "COMMIT"), "40001");
  Do("admin", "CREATE ROLE bob");
  Do("isochron", "BEGIN; DROP ROLE bob");
  Do("admin", "GRANT SELECT ON t TO bob");
  EXPECT_EQ(Ask("isochron", "COMMIT"), "40001");

  // A GRANT does not abort the writers of its table.
  Do("isochron", "BEGIN; INSERT INTO t VALUES (2)");
  Do("admin", "GRANT DELETE ON t TO ann");
  Do("isochron", "COMMIT");
}

TEST_F(RightsCluster, OthersStatementsAndValuesStayHidden) {
  LetAnnRead();
  cluster_.client("isochron", 4);
  const std::string pid = Ask("isochron", "SELECT pg_backend_pid()");
  const std::string query = "SELECT query FROM pg_stat_activity WHERE pid = " + pid;
  EXPECT_EQ(Ask("ann", query), "<insufficient privilege>");
  EXPECT_EQ(Ask("ann", "SELECT count(*) FROM isochron.sessions"), "42501");
  EXPECT_EQ(Ask("ann", "SELECT passwd FROM pg_shadow"), "42501");
  Do("admin", "GRANT pg_monitor, pg_signal_backend TO ann");
  EXPECT_EQ(Ask("ann", query), "SELECT pg_backend_pid()");
  EXPECT_EQ(Ask("ann", "SELECT count(*) FROM isochron.sessions"), "2");
  EXPECT_EQ(Ask("ann", absl::StrCat("SELECT pg_cancel_backend(", pid, ")")), "42501");

  Do("admin", R"(CREATE TABLE pay (name text NOT NULL, amount int); INSERT INTO pay VALUES ('x', 9);
      GRANT UPDATE (name) ON pay TO ann)");
  const ErrorReport violation =
      ReportOf(cluster_.Run("ann", "UPDATE pay SET name = NULL").status());
  EXPECT_EQ(violation.sqlstate, "23502");
  EXPECT_EQ(violation.detail, "");
}

TEST_F(RightsCluster, ADeadlockQuotesOtherStatementsOnlyToMonitors) {
  LetAnnRead();
  Do("admin", R"(CREATE TABLE jobs (id int PRIMARY KEY, n int); GRANT ALL ON jobs TO ann;
      INSERT INTO jobs VALUES (1, 0), (2, 0))");
  Do("ann", "SET isochron.replay = off");
  const auto detail = [this] {
    Do("admin", "BEGIN; SELECT n FROM jobs WHERE id = 1 FOR UPDATE");
    cluster_.cluster().RunFor(std::chrono::milliseconds(10));  // Ann's transaction is the younger.
    Do("ann", "BEGIN; SELECT n FROM jobs WHERE id = 2 FOR UPDATE");
    cluster_.Begin("ann", "UPDATE jobs SET n = 1 WHERE id = 1");
    cluster_.Begin("admin", "UPDATE jobs SET n = n + 424242 WHERE id = 2; COMMIT");
    EXPECT_TRUE(cluster_.Await("admin"));
    EXPECT_TRUE(cluster_.Await("ann"));
    const ErrorReport report = ReportOf(cluster_.client("ann")->status());
    EXPECT_EQ(report.sqlstate, "40001");
    Do("ann", "ROLLBACK");
    Do("ann", "UPDATE jobs SET n = 0");  // This one inherits the victim's age.
    return report.detail;
  };
  EXPECT_EQ(detail().find("424242"), std::string::npos);
  Do("admin", "GRANT pg_read_all_stats TO ann");
  EXPECT_NE(detail().find("424242"), std::string::npos);
}

TEST_F(RightsCluster, NoWayOfCallingAFunctionAvoidsExecute) {
  LetAnnRead();
  Do("admin", R"(REVOKE EXECUTE ON FUNCTION pg_sleep(float8), md5(text) FROM PUBLIC;
      GRANT CREATE ON SCHEMA public TO ann;
      CREATE FUNCTION one() RETURNS int LANGUAGE sql RETURN 1;
      REVOKE EXECUTE ON FUNCTION one FROM PUBLIC)");
  Do("ann", R"(CREATE FUNCTION inlined(text) RETURNS text LANGUAGE sql AS 'SELECT md5($1)';
      CREATE PROCEDURE p(text) LANGUAGE sql AS 'SELECT 1'; CREATE TABLE own AS SELECT 1 AS id)");
  for (const char* const text : {"SELECT inlined('x')", "SELECT one()", "CALL p(pg_sleep(0)::text)",
                                 "DO $$ DECLARE x text := md5('x'); BEGIN END $$"}) {
    Do("admin", absl::StrCat("BEGIN; ", text, "; ROLLBACK"));
    EXPECT_EQ(Ask("admin", absl::StrCat("SET LOCAL ROLE ann; ", text)), "42501") << text;
  }
  // The rows of a table are filled with the rights of its owner.
  for (const char* const user : {"ann", "admin"})
    EXPECT_EQ(Ask(user, "ALTER TABLE own ADD x text DEFAULT pg_sleep(0)::text"), "42501");
}

TEST_F(RightsCluster, APolicyLeavesTheIndexesToJoins) {
  LetAnnRead();
  Do("admin", R"(CREATE TABLE big (id int PRIMARY KEY, owner text); GRANT SELECT ON big TO ann;
      INSERT INTO big SELECT generate_series(1, 2000), 'ann';
      CREATE ROLE boss SUPERUSER LOGIN;
      ALTER TABLE big ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON big USING (owner = user))");
  // In this cluster, only the node that runs ANALYZE gets its statistics.
  cluster_.client("boss", 4);
  Do("boss", "ANALYZE");
  for (const char* const query :
       {"SELECT * FROM big WHERE id = 7", "SELECT * FROM t JOIN big USING (id)"}) {
    const auto first_step = [&](const char* user) {
      return std::string(
          *absl::StrSplit(Ask(user, absl::StrCat("EXPLAIN (COSTS OFF) ", query)), "Filter")
               .begin());
    };
    EXPECT_EQ(first_step("ann").find(first_step("boss")), 0U) << first_step("ann");
  }
}

TEST_F(RightsCluster, ALoginCannotAskForARoleOfOthers) {
  LetAnnRead();
  Do("admin", "CREATE ROLE team ROLE ann");
  const auto open_with = [this](const char* name, const char* value) {
    const SessionOptions options{.user = "ann", .settings = {{name, value}}, .defaults = Newest()};
    const auto open = [](Database* database, SessionOptions asked) -> runtime::Task<absl::Status> {
      co_return Session(database, std::move(asked)).opened();
    };
    const absl::Status opened = *cluster_.cluster().Await(4, open(cluster_.database(4), options));
    return opened.ok() ? "" : ReportOf(opened).sqlstate;
  };
  EXPECT_EQ(open_with("role", "team"), "");
  EXPECT_EQ(open_with("role", "isochron"), "42501");
  EXPECT_EQ(open_with("session_authorization", "team"), "42501");
}

TEST_F(RightsCluster, NoKindOfStatementRunsAsARevokedRole) {
  LetAnnRead();
  Do("admin", R"(CREATE ROLE team ROLE ann; GRANT ALL ON t TO team;
      CREATE PROCEDURE plain() LANGUAGE plpgsql AS 'BEGIN END';
      CREATE PROCEDURE ends() LANGUAGE plpgsql AS 'BEGIN COMMIT; END')");
  Do("ann", "SET ROLE team");
  const std::vector<std::string> statements = {
      "CALL plain()", "CALL ends()", "DO 'BEGIN END'",  "DO 'BEGIN COMMIT; END'",
      "NOTIFY news",  "ANALYZE t",   "EXPLAIN TABLE t", "CREATE TEMP TABLE mine (id int)"};
  for (const std::string& text : statements) Do("ann", text);
  Do("admin", "REVOKE team FROM ann");
  for (const std::string& text : statements) EXPECT_EQ(Ask("ann", text), "42501") << text;
  EXPECT_EQ(Ask("ann", "SHOW role"), "team");
  Do("ann", "RESET ROLE");
}

TEST_F(RightsCluster, ASnapshotCallsAndSetsWithTheRightsOfThePresent) {
  LetAnnRead();
  Do("admin", R"(CREATE ROLE team; CREATE PROCEDURE p() LANGUAGE plpgsql AS 'BEGIN END';
      REVOKE ALL ON PROCEDURE p FROM PUBLIC)");
  for (const char* const text : {"CALL p()", "DO 'BEGIN CALL p(); END'", "SET ROLE team"}) {
    Do("admin", "GRANT team TO ann; GRANT EXECUTE ON PROCEDURE p TO ann");
    Do("ann", "BEGIN READ ONLY");
    Do("ann", "TABLE t");
    Do("admin", "REVOKE team FROM ann; REVOKE EXECUTE ON PROCEDURE p FROM ann");
    EXPECT_EQ(Ask("ann", text), "42501") << text;
    Do("ann", "ROLLBACK");
  }
}

TEST_F(RightsCluster, ADroppedFunctionGetsNoNewCallers) {
  LetAnnRead();
  Do("admin", R"(CREATE FUNCTION definer() RETURNS int STABLE SECURITY DEFINER RETURN 1;
      CREATE FUNCTION closed() RETURNS int STABLE RETURN 2;
      CREATE FUNCTION open() RETURNS int STABLE RETURN 3;
      REVOKE ALL ON FUNCTION definer, closed FROM PUBLIC)");
  cluster_.cluster().RunFor(std::chrono::seconds(3));
  Do("admin", "DROP FUNCTION definer, closed, open");
  Do("ann", "SET isochron.read_staleness = '2s'");
  EXPECT_EQ(Ask("ann", "SELECT definer()"), "42501");
  EXPECT_EQ(Ask("ann", "SELECT closed()"), "42501");
  EXPECT_EQ(Ask("ann", "SELECT open()"), "3");
}

TEST_F(RightsCluster, ADemotedRoleKeepsOnlyTheAttributesThatWereWritten) {
  SetLevel(runtime::Level::k1);
  Do("admin", "CREATE ROLE r1; CREATE ROLE r2; CREATE ROLE r3");
  SetLevel(runtime::Level::k2);
  Do("admin", R"(ALTER ROLE r1 NOSUPERUSER; ALTER ROLE r2 NOSUPERUSER CREATEDB;
      ALTER ROLE r3 NOCREATEDB; ALTER ROLE r3 NOSUPERUSER;
      CREATE ROLE r4 SUPERUSER CREATEROLE BYPASSRLS; ALTER ROLE r4 NOSUPERUSER)");
  EXPECT_NE(Notices("admin").find("\"r2\" loses CREATEROLE, BYPASSRLS"), std::string::npos);
  EXPECT_EQ(Ask("admin", R"(SELECT concat(rolcreatedb, rolcreaterole, rolbypassrls) FROM pg_roles
      WHERE rolname LIKE 'r_' ORDER BY rolname)"),
            "fff tff fff ftt");
}

TEST_F(RightsCluster, ADeferredErrorShowsNoHiddenValue) {
  LetAnnRead();
  Do("admin", R"(CREATE TABLE stays (guest text, during int4range,
        EXCLUDE USING gist (during WITH &&) DEFERRABLE INITIALLY DEFERRED);
      INSERT INTO stays VALUES ('bob', '[1,777)'); GRANT ALL ON stays TO ann;
      ALTER TABLE stays ENABLE ROW LEVEL SECURITY;
      CREATE POLICY own ON stays USING (guest = user))");
  const auto detail = [this](const char* user, const std::string& text) {
    const ErrorReport report = ReportOf(cluster_.Run(user, text).status());
    EXPECT_EQ(report.sqlstate, "23P01") << text;
    return report.detail;
  };
  const std::string insert = "INSERT INTO stays VALUES ('ann', '(,)')";
  EXPECT_EQ(detail("ann", insert), "");
  EXPECT_EQ(detail("ann", insert + "; SET CONSTRAINTS ALL IMMEDIATE"), "");
  EXPECT_EQ(detail("admin", "SET LOCAL ROLE ann; " + insert + "; RESET ROLE"), "");
  EXPECT_NE(detail("admin", insert).find("777"), std::string::npos);
}

TEST_F(RightsCluster, TheViewsOfSessionsShowNoSecret) {
  const std::string query =
      "SELECT query FROM pg_stat_activity WHERE pid = " + Ask("keeper", "SELECT pg_backend_pid()");
  for (const auto& [text, shown] :
       {std::pair("SET backup.secret_access_key = 'x'", "SET backup.secret_access_key ..."),
        std::pair("SELECT set_config('Backup.Passphrase', 'x', false)",
                  "SELECT set_config('Backup.Passphrase ..."),
        std::pair("CREATE ROLE ann PASSWORD E'x'", "CREATE ROLE ann PASSWORD ..."),
        std::pair("SELECT 1 AS password, 2 AS passphrase",
                  "SELECT 1 AS password, 2 AS passphrase")}) {
    Do("keeper", text);
    EXPECT_EQ(Ask("admin", query), shown);
  }
}

}  // namespace
}  // namespace sql
