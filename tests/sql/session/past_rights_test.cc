// Rights in a read of the past, and the privilege to read it (SC-RIGHTS).
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/session/session.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

class PastRights : public testing::Test {
 protected:
  static constexpr char kWithhold[] = "REVOKE SET ON PARAMETER isochron.read_timestamp FROM PUBLIC";

  void SetUp() override {
    Do("admin", R"(CREATE TABLE people (id int PRIMARY KEY, tenant text, ssn text);
        INSERT INTO people VALUES (1, 'ann', 'a'), (2, 'bob', 'b');
        CREATE ROLE ann LOGIN; CREATE ROLE dev; CREATE ROLE team;
        GRANT CREATE ON SCHEMA public TO dev)");
    cluster_.client("ann", 4);
    Do("ann", "SET isochron.isolation_levels = on");
  }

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
  // Runs `text`, and makes the time after it the one that the ways into the past lead to.
  void Earlier(const std::string& text) {
    Do("admin", text);
    cluster_.cluster().RunFor(std::chrono::seconds(1));
    time_ = Ask("admin", "SELECT clock_timestamp()");
    snapshot_ = Ask("admin", "BEGIN READ ONLY; SELECT pg_export_snapshot(); COMMIT");
    cluster_.cluster().RunFor(std::chrono::seconds(1));
  }
  // The statements that begin a read at that time. The last way is a staleness.
  std::vector<std::vector<std::string>> Ways() {
    const std::string import = absl::StrCat("SET TRANSACTION SNAPSHOT '", snapshot_, "'");
    const std::string age = Ask(
        "admin", absl::StrCat("SELECT (1000 * extract(epoch FROM now() - '", time_, "'))::int"));
    return {{absl::StrCat("SET isochron.read_timestamp = '", time_, "'")},
            {"BEGIN READ ONLY", absl::StrCat("SET LOCAL isochron.read_timestamp = '", time_, "'")},
            {"BEGIN ISOLATION LEVEL SERIALIZABLE", import},
            {"BEGIN ISOLATION LEVEL REPEATABLE READ", import},
            {absl::StrCat("SET isochron.read_staleness = ", age)}};
  }
  void Return(const std::string& user) {
    Do(user, "ROLLBACK");
    Do(user, "RESET isochron.read_timestamp; RESET isochron.read_staleness");
  }
  void ExpectInPast(const std::string& user, const std::string& query, const std::string& answer) {
    for (const std::vector<std::string>& way : Ways()) {
      for (const std::string& step : way) Do(user, step);
      EXPECT_EQ(Ask(user, query), answer) << way.front() << "; " << query;
      Return(user);
    }
  }
  // Returns the SQLSTATE of a login of "ann" with this option, or "".
  std::string LogInWith(const char* name, const char* value) {
    const SessionOptions options{
        .user = "ann",
        .settings = {{name, value}},
        .defaults = **cluster_.cluster().Await(4, cluster_.database(4)->NewestCatalog())};
    const auto log_in = [](Database* database,
                           SessionOptions asked) -> runtime::Task<absl::Status> {
      co_return Session(database, std::move(asked)).opened();
    };
    const absl::Status opened = *cluster_.cluster().Await(4, log_in(cluster_.database(4), options));
    return opened.ok() ? "" : ReportOf(opened).sqlstate;
  }

  SqlCluster cluster_;
  std::string time_;
  std::string snapshot_;
};

// --- Both then and now ---

TEST_F(PastRights, ARightOfBothTimesMayComeByDifferentWays) {
  Earlier("GRANT SELECT ON people TO ann");
  Do("admin", R"(REVOKE SELECT ON people FROM ann; GRANT SELECT (id) ON people TO team;
      GRANT team TO ann; DELETE FROM people)");
  ExpectInPast("ann", "SELECT id FROM people ORDER BY 1", "1 2");
  ExpectInPast("ann", "SELECT ssn FROM people", "42501");
}

TEST_F(PastRights, ANewGranteeReadsNoDroppedOrOverwrittenValue) {
  Earlier("GRANT SELECT ON people TO team; CREATE SEQUENCE numbers");
  Do("admin", R"(ALTER TABLE people DROP ssn; UPDATE people SET tenant = NULL;
      CREATE ROLE analyst LOGIN IN ROLE team; CREATE ROLE boss LOGIN SUPERUSER;
      GRANT SELECT ON people, numbers TO ann, analyst)");
  for (const char* const user : {"ann", "analyst"}) {
    ExpectInPast(user, "SELECT ssn FROM people", "42501");
    ExpectInPast(user, "SELECT tenant FROM people", "42501");
    EXPECT_EQ(Ask(user, "SELECT count(*) FROM people"), "2");
  }
  ExpectInPast("ann", "TABLE numbers", "42501");
  ExpectInPast("boss", "SELECT ssn FROM people ORDER BY 1", "a b");
}

TEST_F(PastRights, NeitherANewMembershipNorANewOwnerReachesBack) {
  Earlier("GRANT SELECT ON people TO team");
  for (const char* const change :
       {"GRANT team TO ann", "GRANT pg_read_all_data TO ann", "ALTER TABLE people OWNER TO ann"}) {
    Do("admin", change);
    ExpectInPast("ann", "TABLE people", "42501");
  }
  Do("ann", "SET ROLE team");
  ExpectInPast("ann", "TABLE people", "42501");
  EXPECT_EQ(Ask("admin", "SET ROLE team; SET isochron.read_timestamp = '" + time_ + "'"), "");
  EXPECT_EQ(Ask("admin", "SELECT count(*) FROM people"), "2");
}

TEST_F(PastRights, ARoleThatIsNewerThanTheRulesHadNothingBeforeThem) {
  SqlCluster fresh;
  EXPECT_TRUE(fresh.Run("admin", "CREATE TABLE t AS SELECT 1; CREATE ROLE old").status().ok());
  fresh.cluster().RunFor(std::chrono::seconds(3));
  EXPECT_TRUE(fresh.Run("admin", "CREATE ROLE new; GRANT SELECT ON t TO PUBLIC").status().ok());
  for (const auto& [user, allowed] : {std::pair("old", true), std::pair("new", false)}) {
    // These sessions have no login, so they learn their role from their first query.
    EXPECT_TRUE(fresh.Run(user, "TABLE t").status().ok());
    EXPECT_TRUE(fresh.Run(user, "SET isochron.read_staleness = '2s'").status().ok());
    EXPECT_EQ(fresh.Run(user, "TABLE t").status().ok(), allowed) << user;
  }
}

TEST_F(PastRights, SchemasAndPartitionsCountAtBothTimes) {
  Earlier(R"(CREATE SCHEMA hid; CREATE SCHEMA shut; CREATE TABLE hid.t AS SELECT 1;
      GRANT SELECT ON people, hid.t TO ann; CREATE TABLE whole (id int) PARTITION BY LIST (id);
      CREATE TABLE part PARTITION OF whole DEFAULT; INSERT INTO whole VALUES (7);
      GRANT SELECT ON whole TO ann)");
  Do("admin", R"(GRANT USAGE ON SCHEMA hid TO ann; ALTER TABLE people SET SCHEMA shut;
      GRANT SELECT ON part TO ann)");
  ExpectInPast("ann", "TABLE hid.t", "42501");
  ExpectInPast("ann", "TABLE people", "42501");
  ExpectInPast("ann", "TABLE part", "42501");
  ExpectInPast("ann", "TABLE whole", "7");
}

TEST_F(PastRights, ARoleThatCouldNotConnectReadsNothing) {
  Earlier("GRANT SELECT ON people TO PUBLIC; REVOKE CONNECT ON DATABASE isochron FROM PUBLIC");
  Do("admin", "GRANT CONNECT ON DATABASE isochron TO ann");
  ExpectInPast("ann", "TABLE people", "42501");
}

TEST_F(PastRights, ALargeObjectHasTheRightsOfBothTimes) {
  Earlier(R"(SELECT lo_from_bytea(n, 'x') FROM generate_series(1, 3) AS n;
      GRANT SELECT ON LARGE OBJECT 1, 2 TO ann)");
  Do("admin", "REVOKE SELECT ON LARGE OBJECT 2 FROM ann; GRANT SELECT ON LARGE OBJECT 3 TO ann");
  Do("ann", "SET isochron.read_timestamp = '" + time_ + "'");
  EXPECT_EQ(Ask("ann", "SELECT length(lo_get(1))"), "1");
  EXPECT_EQ(Ask("ann", "SELECT length(lo_get(2))"), "42501");
  EXPECT_EQ(Ask("ann", "SELECT length(lo_get(3))"), "42501");
}

TEST_F(PastRights, ANewMemberReadsNoEarlierLargeObject) {
  Earlier("SELECT lo_from_bytea(1, 'x'); GRANT SELECT ON LARGE OBJECT 1 TO team");
  Do("admin", "GRANT team TO ann");
  ExpectInPast("ann", "SELECT lo_get(1)", "42501");
}

TEST_F(PastRights, ASessionDoesNotPassToANewRoleOfItsName) {
  Do("ann", "SELECT 1");
  Do("ann", "SET isochron.read_staleness = '1s'");
  Do("admin", "DROP ROLE ann; CREATE ROLE ann SUPERUSER");
  cluster_.cluster().RunFor(std::chrono::seconds(3));
  EXPECT_FALSE(cluster_.Run("ann", "TABLE people").status().ok());
}

// --- Old definitions ---

TEST_F(PastRights, ADefinerThatWasCreatedAnewHasNoOldCallers) {
  const std::string create = "CREATE FUNCTION peek() RETURNS text STABLE SECURITY DEFINER RETURN ";
  Earlier(create + "(SELECT max(ssn) FROM people); REVOKE ALL ON FUNCTION peek FROM PUBLIC");
  Do("admin", "DROP FUNCTION peek; " + create + "'-'");
  ExpectInPast("ann", "SELECT peek()", "42501");
}

TEST_F(PastRights, AViewThatWasMaskedIsLeftToItsOwner) {
  Earlier(R"(CREATE VIEW late AS SELECT ssn FROM people; CREATE VIEW same AS SELECT id FROM people;
      CREATE VIEW early AS SELECT ssn FROM people; CREATE VIEW outside AS TABLE early;
      CREATE VIEW own AS SELECT ssn FROM people; ALTER VIEW own OWNER TO team;
      GRANT SELECT ON people TO team; CREATE ROLE bob IN ROLE team;
      GRANT SELECT ON early, outside, same TO ann)");
  for (const char* const view : {"late", "early", "own"})
    Do("admin", absl::StrCat("CREATE OR REPLACE VIEW ", view, " AS SELECT '*' AS ssn FROM people"));
  Do("admin", "GRANT SELECT ON late TO ann; CREATE OR REPLACE VIEW same AS SELECT id FROM people");
  for (const char* const query : {"TABLE late", "TABLE early", "TABLE outside"})
    ExpectInPast("ann", query, "42501");
  ExpectInPast("ann", "SELECT max(id) FROM same", "2");
  ExpectInPast("bob", "SELECT max(ssn) FROM own", "b");
}

TEST_F(PastRights, ANewCostIsNoNewDefinition) {
  Earlier("CREATE FUNCTION one() RETURNS int STABLE SECURITY DEFINER RETURN 1");
  Do("admin", "ALTER FUNCTION one COST 5 PARALLEL SAFE");
  ExpectInPast("ann", "SELECT one()", "1");
}

TEST_F(PastRights, OldCodeNeverActsAsANewOwner) {
  Earlier(R"(SET LOCAL ROLE dev; CREATE VIEW v AS SELECT ssn FROM people; GRANT SELECT ON v TO ann;
      CREATE FUNCTION who() RETURNS text STABLE SECURITY DEFINER RETURN current_user;
      CREATE FUNCTION gone() RETURNS text STABLE SECURITY DEFINER RETURN current_user)");
  Do("admin", R"(CREATE OR REPLACE FUNCTION who() RETURNS text STABLE SECURITY DEFINER RETURN '';
      DROP FUNCTION gone; REASSIGN OWNED BY dev TO admin; DROP OWNED BY dev; DROP ROLE dev;
      CREATE ROLE boss SUPERUSER)");
  ExpectInPast("ann", "TABLE v", "42501");
  for (const char* const user : {"ann", "boss"}) {
    ExpectInPast(user, "SELECT who()", "42501");
    ExpectInPast(user, "SELECT gone()", "42501");
  }
}

TEST_F(PastRights, AFunctionThatWasMendedDecidesNothing) {
  Earlier(R"(CREATE FUNCTION inlined(text) RETURNS bool STABLE RETURN true;
      CREATE FUNCTION inner_check(text) RETURNS bool STABLE RETURN true;
      CREATE FUNCTION outer_check(t text) RETURNS bool STABLE LANGUAGE plpgsql
        AS 'BEGIN RETURN inner_check(t); END';
      CREATE FUNCTION guarded() RETURNS bool STABLE SECURITY DEFINER LANGUAGE plpgsql
        AS 'BEGIN RETURN inner_check(''x''); END';
      CREATE TABLE copy AS TABLE people; CREATE VIEW v AS SELECT * FROM copy WHERE inlined(tenant);
      GRANT SELECT ON people, copy, v TO ann;
      ALTER TABLE people ENABLE ROW LEVEL SECURITY; ALTER TABLE copy ENABLE ROW LEVEL SECURITY;
      CREATE POLICY p ON people USING (inlined(tenant));
      CREATE POLICY p ON copy USING (outer_check(tenant)))");
  ExpectInPast("ann", "SELECT count(*) FROM people", "2");
  Do("admin", R"(CREATE OR REPLACE FUNCTION inlined(text) RETURNS bool STABLE RETURN $1 = user;
      DROP FUNCTION inner_check;
      CREATE FUNCTION inner_check(text) RETURNS bool STABLE RETURN $1 = session_user)");
  for (const char* const query :
       {"SELECT count(*) FROM people", "TABLE copy", "TABLE v", "SELECT guarded()"}) {
    ExpectInPast("ann", query, "42501");
  }
  ExpectInPast("ann", "SELECT inlined('bob'), outer_check('bob')", "t|t");
}

TEST_F(PastRights, ARowMustPassThePoliciesOfBothTimes) {
  Earlier(R"(GRANT SELECT ON people TO ann; ALTER TABLE people ENABLE ROW LEVEL SECURITY;
      CREATE POLICY own ON people USING (tenant = user);
      CREATE POLICY wide ON people TO team USING (true))");
  for (const auto& [change, answer] : {
           std::pair("GRANT team TO ann", "1"),
           std::pair("ALTER POLICY wide ON people USING (id = 2)", "1"),
           std::pair("ALTER POLICY own ON people USING (false)", ""),
           std::pair("ALTER TABLE people ADD x bool; ALTER POLICY own ON people USING (x)",
                     "42501"),
           std::pair("ALTER ROLE ann BYPASSRLS", "1"),
           std::pair("ALTER TABLE people DISABLE ROW LEVEL SECURITY", "1"),
       }) {
    SCOPED_TRACE(change);
    Do("admin", change);
    ExpectInPast("ann", "SELECT id FROM people", answer);
  }
}

// --- A transaction's own snapshot ---

TEST_F(PastRights, AnOpenTransactionGetsNewGrantsButNotOnOldDefinitions) {
  Do("admin", std::string(kWithhold) + "; CREATE TABLE t AS SELECT 1");
  for (const char* const begin : {"BEGIN ISOLATION LEVEL REPEATABLE READ", "BEGIN READ ONLY"}) {
    SCOPED_TRACE(begin);
    Do("admin", R"(CREATE TABLE plain AS TABLE people; CREATE TABLE cut AS TABLE people;
        CREATE VIEW v AS SELECT ssn FROM people; GRANT SELECT ON t TO ann)");
    for (const char* const step : {begin, "TABLE t", "SAVEPOINT s"}) Do("ann", step);
    Do("admin", R"(CREATE OR REPLACE VIEW v AS SELECT '*' AS ssn FROM people;
        ALTER TABLE cut DROP ssn; GRANT SELECT ON plain, cut, v TO ann)");
    EXPECT_EQ(Ask("ann", "SELECT count(*) FROM plain"), "2");
    for (const char* const query : {"TABLE v", "SELECT ssn FROM cut"}) {
      EXPECT_EQ(Ask("ann", query), "42501") << query;
      Do("ann", "ROLLBACK TO s");
    }
    Do("ann", "ROLLBACK");
    Do("admin", "DROP TABLE plain, cut; DROP VIEW v");
  }
}

TEST_F(PastRights, AnOpenTransactionGetsNoNewGrantOnWhatUsesAnOldDefinition) {
  Do("admin", R"(CREATE FUNCTION own(text) RETURNS bool STABLE RETURN true;
      CREATE TABLE copy AS TABLE people; CREATE TABLE shared AS TABLE people;
      ALTER TABLE copy ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON copy USING (own(tenant));
      ALTER TABLE shared ENABLE ROW LEVEL SECURITY; GRANT SELECT ON shared TO ann;
      CREATE POLICY p ON shared TO team USING (own(tenant));
      CREATE VIEW inside AS SELECT ssn FROM people; CREATE VIEW outside AS TABLE inside;
      CREATE VIEW apart AS SELECT id FROM people;
      CREATE TABLE t AS SELECT 1; GRANT SELECT ON t TO ann;
      CREATE FUNCTION peek() RETURNS text STABLE SECURITY DEFINER LANGUAGE sql
        AS 'SELECT max(ssn) FROM inside';
      REVOKE ALL ON FUNCTION peek FROM PUBLIC)");
  for (const char* const step : {"BEGIN READ ONLY", "TABLE t", "SAVEPOINT s"}) Do("ann", step);
  Do("admin", R"(CREATE OR REPLACE FUNCTION own(text) RETURNS bool STABLE RETURN $1 = user;
      CREATE OR REPLACE VIEW inside AS SELECT '*' AS ssn FROM people;
      GRANT SELECT ON copy, outside, apart TO ann; GRANT EXECUTE ON FUNCTION peek TO ann;
      GRANT team TO ann)");
  EXPECT_EQ(Ask("ann", "SELECT count(*) FROM apart"), "2");
  EXPECT_EQ(Ask("ann", "SELECT count(*) FROM shared"), "0");
  for (const char* const query : {"TABLE copy", "TABLE outside", "SELECT peek()"}) {
    EXPECT_EQ(Ask("ann", query), "42501") << query;
    Do("ann", "ROLLBACK TO s");
  }
}

// --- The privilege ---

TEST_F(PastRights, ADeletedMemberIsKeptOutOnceThePastIsWithheld) {
  Earlier(R"(CREATE TABLE members AS SELECT 'ann' AS name; GRANT SELECT ON people, members TO ann;
      ALTER TABLE people ENABLE ROW LEVEL SECURITY;
      CREATE POLICY p ON people USING (user IN (TABLE members)))");
  Do("admin", "DELETE FROM members");
  cluster_.cluster().RunFor(std::chrono::seconds(11));
  for (const std::vector<std::string>& way : Ways()) {
    for (const std::string& step : way) Do("ann", step);
    EXPECT_EQ(Ask("ann", "SELECT count(*) FROM people"), "2") << way.front();
    Do("admin", kWithhold);
    EXPECT_EQ(Ask("ann", "SELECT count(*) FROM people"), "42501") << way.front();
    Return("ann");
    Do("admin", "GRANT SET ON PARAMETER isochron.read_timestamp TO PUBLIC");
  }
  Do("admin", kWithhold);
  for (const char* const setting : {"read_staleness", "max_staleness"}) {
    Do("ann", absl::StrCat("SET isochron.", setting, " = '10s'"));
    EXPECT_EQ(Ask("ann", "SELECT count(*) FROM people"), "0") << setting;
    Do("ann", "RESET ALL");
  }
  Do("admin", "GRANT SET ON PARAMETER isochron.read_timestamp TO team; GRANT team TO ann");
  Do("ann", "SET isochron.isolation_levels = on");
  ExpectInPast("ann", "SELECT count(*) FROM people", "2");
}

TEST_F(PastRights, NoWayToSetAReadTimeAvoidsThePrivilege) {
  Earlier(R"(CREATE FUNCTION old() RETURNS int SET isochron.read_staleness = '1min' RETURN 1;
      CREATE FUNCTION lend(text) RETURNS text SECURITY DEFINER
        RETURN set_config('isochron.read_timestamp', $1, false))");
  Do("ann", "SET isochron.max_staleness = '1min'");
  Do("admin", kWithhold);
  EXPECT_EQ(Ask("ann", "SELECT 1"), "42501");
  Do("ann", "RESET ALL");
  for (const char* const text :
       {"SET isochron.read_timestamp = '2020-01-01'", "SET isochron.read_staleness = 10001",
        "SET isochron.max_staleness = '11s'", "SELECT old()",
        "SELECT set_config('Isochron.Read_Staleness', '1h', false)",
        "ALTER ROLE ann SET isochron.read_staleness = '1h'"}) {
    EXPECT_EQ(Ask("ann", text), "42501") << text;
  }
  EXPECT_EQ(LogInWith("isochron.read_staleness", "1h"), "42501");
  EXPECT_EQ(LogInWith("isochron.read_staleness", "1s"), "");
  Do("ann", "SELECT lend('" + time_ + "')");
  EXPECT_EQ(Ask("ann", "SELECT 1"), "42501");
}

TEST_F(PastRights, ThePrivilegeIsShownAndWaitsForItsLevel) {
  const auto set_level = [this](runtime::Level level) {
    for (int node = 1; node <= txn::TransactionCluster::kNodes; ++node)
      cluster_.cluster().world(node).level().Set(level);
  };
  const std::string has = "SELECT has_parameter_privilege('isochron.read_timestamp', 'SET')";
  const std::string acl = "SELECT paracl FROM pg_parameter_acl";
  EXPECT_EQ(Ask("ann", has), "t");
  Do("admin", "ALTER DATABASE isochron SET isochron.former_results = on");  // As below level 4.
  set_level(runtime::Level::k2);
  Do("admin", "GRANT SET ON PARAMETER isochron.read_timestamp TO dev");
  EXPECT_FALSE(cluster_.Run("admin", kWithhold).status().ok());
  set_level(runtime::Level::k3);
  EXPECT_EQ(Ask("ann", has), "t");
  EXPECT_EQ(Ask("ann", acl), "{isochron=sA/isochron,dev=s/isochron,=s/isochron}");
  Do("admin",
     R"(REVOKE ALL ON PARAMETER "Isochron.Read_Timestamp" FROM PUBLIC; DROP OWNED BY dev)");
  EXPECT_EQ(Ask("ann", has), "f");
  EXPECT_EQ(Ask("ann", acl), "{isochron=sA/isochron}");
  EXPECT_EQ(Ask("ann", "GRANT SET ON PARAMETER isochron.read_timestamp TO PUBLIC"), "42501");
  Do("admin", "GRANT SET ON PARAMETER isochron.read_timestamp TO PUBLIC");
  EXPECT_EQ(Ask("ann", has), "t");
  EXPECT_EQ(Ask("ann", acl), "");
}

TEST_F(PastRights, TheRetentionCanBeLeftToADatabasesOwner) {
  const std::string retain = "ALTER DATABASE isochron SET isochron.history_retention = '2h'";
  Do("admin", "ALTER DATABASE isochron OWNER TO ann");
  EXPECT_EQ(Ask("ann", retain), "42501");
  Do("admin", "GRANT SET ON PARAMETER isochron.history_retention TO ann");
  Do("ann", retain);
}

}  // namespace
}  // namespace sql
