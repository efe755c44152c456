// Roles and comments under concurrency, as legacy rows at level 1, and in their takeover
// (SC-COMMENT, SC-TAKEOVER). The statements themselves are in roles.slt and comments.slt.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/legacy_rows.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"
#include "tests/walk_seeds.h"

namespace sql {
namespace {

constexpr char kListComments[] = "SELECT description FROM pg_description ORDER BY 1";
constexpr char kListRoles[] =
    "SELECT rolname, rolcanlogin, shobj_description(oid, 'pg_authid') FROM pg_roles "
    "WHERE oid <> 10 ORDER BY 1";
constexpr char kOwnerOfT[] = "SELECT tableowner FROM pg_tables WHERE tablename = 't'";

class RoleCluster : public testing::Test {
 protected:
  void StartAt(runtime::Level level) {
    SetLevel(level);
    for (const auto& [name, node] : {std::pair("a", 1), {"b", 2}, {"c", 4}}) {
      cluster_.client(name, node);
      Ask(name, "SET isochron.replay = off");  // An abort must show.
    }
    Ask("a", "CREATE TABLE t (id int PRIMARY KEY, x int, y int); CREATE INDEX i ON t (x)");
  }

  void SetLevel(runtime::Level level) {
    for (int node = 1; node <= txn::TransactionCluster::kNodes; ++node) {
      cluster_.cluster().world(node).level().Set(level);
    }
  }

  // Returns the rows, or the SQLSTATE of an error.
  std::string Ask(const std::string& name, const std::string& text) {
    Client& client = cluster_.Run(name, text);
    if (!client.status().ok()) return ReportOf(client.status()).sqlstate;
    return absl::StrJoin(client.TakeRows(), " ");
  }
  void Do(const std::string& name, const std::string& text) {
    EXPECT_EQ(Ask(name, text), "") << text;
  }

  std::shared_ptr<const Catalog> Newest() {
    return **cluster_.cluster().Await(4, cluster_.database(4)->NewestCatalog());
  }
  std::optional<Role> LogIn(const std::string& name) {
    return **cluster_.cluster().Await(4, cluster_.database(4)->FindRole(name));
  }

  // Writes rows as a node of release 0.1.0 does, without a new version. Returns all earlier rows.
  LegacyRows ExchangeRows(LegacyRows rows = {}) {
    return **cluster_.cluster().Await(3, PutRows(cluster_.cluster().gateway(3), std::move(rows)));
  }
  static storage::Key RoleRow(const std::string& name) {
    return SystemPrefix(SystemRows::kRoles) + name;
  }
  storage::Key CommentRowOfT(const std::string& rest) {
    return SystemKey(SystemRows::kComments, Newest()->FindTable("", "t")->id.value()) + rest;
  }

  SqlCluster cluster_;

 private:
  static runtime::Task<absl::StatusOr<LegacyRows>> PutRows(txn::Gateway* gateway, LegacyRows rows) {
    const std::unique_ptr<txn::Transaction> transaction = gateway->Begin();
    CO_ASSIGN_OR_RETURN(LegacyRows before, co_await LockLegacyRows(transaction.get()));
    CO_RETURN_IF_ERROR(WriteLegacyRows(transaction.get(), {}, rows));
    CO_RETURN_IF_ERROR((co_await transaction->Commit()).status());
    co_return before;
  }
};

class RolesAtEachLevel : public RoleCluster, public testing::WithParamInterface<runtime::Level> {
 protected:
  void SetUp() override { StartAt(GetParam()); }
};
INSTANTIATE_TEST_SUITE_P(Levels, RolesAtEachLevel,
                         testing::Values(runtime::Level::k1, runtime::Level::k2));

TEST_P(RolesAtEachLevel, ACommentAbortsNobodyAndIsNotLost) {
  Do("a", "COMMENT ON INDEX i IS 'stale'");
  Do("a", "BEGIN; COMMENT ON COLUMN t.x IS 'x'; COMMENT ON INDEX i IS NULL");
  Do("b", "BEGIN; INSERT INTO t VALUES (1)");
  Do("c", "COMMENT ON COLUMN t.y IS 'y'");
  Do("a", "COMMIT");
  Do("b", "COMMIT");
  Do("a", "BEGIN; ALTER TABLE t RENAME x TO z");
  Do("c", "COMMENT ON TABLE t IS 't'");
  Do("a", "COMMIT");
  EXPECT_EQ(Ask("b", kListComments), "t x y");
}

TEST_P(RolesAtEachLevel, ASavepointUndoesOnlyOwnChanges) {
  Do("a", "BEGIN; CREATE ROLE ada; COMMENT ON COLUMN t.x IS 'x'; SAVEPOINT s");
  Do("a", "CREATE ROLE ben; ALTER ROLE ada LOGIN; COMMENT ON COLUMN t.x IS 'undone'");
  Do("b", "COMMENT ON COLUMN t.y IS 'y'");
  EXPECT_EQ(Ask("a", kListRoles), "ada|t|NULL ben|f|NULL");
  EXPECT_EQ(Ask("b", kListRoles), "");
  Do("a", "ROLLBACK TO s; COMMENT ON ROLE ada IS 'a'; COMMIT");
  EXPECT_EQ(Ask("c", kListRoles), "ada|f|a");
  EXPECT_EQ(Ask("c", kListComments), "x y");
}

TEST_P(RolesAtEachLevel, AChangeWaitsOnlyForChangesOfTheSameRole) {
  const auto state_after_waiting = [this](const std::string& first, const std::string& second) {
    Do("a", "BEGIN; " + first);
    // The session is new, because at level 1 the age of an earlier attempt would let it wound `a`.
    const std::string& waiter = second;
    cluster_.client(waiter, 2);
    cluster_.Begin(waiter, second);
    cluster_.cluster().RunFor(std::chrono::milliseconds(500));
    Do("a", "COMMIT");
    EXPECT_TRUE(cluster_.Await(waiter));
    const absl::Status& status = cluster_.client(waiter)->status();
    return status.ok() ? std::string() : std::string(ReportOf(status).sqlstate);
  };
  EXPECT_EQ(state_after_waiting("CREATE ROLE ada LOGIN; CREATE ROLE ben", "CREATE ROLE ada"),
            "42710");
  EXPECT_EQ(state_after_waiting("DROP ROLE ben", "ALTER ROLE ben LOGIN"), "42704");
  Do("a", "BEGIN; CREATE ROLE cy");
  Do("b", "CREATE ROLE di");
  Do("a", "COMMIT");
  EXPECT_EQ(Ask("c", kListRoles), "ada|t|NULL cy|f|NULL di|f|NULL");
}

TEST_P(RolesAtEachLevel, AnOwnerKeepsItsObjectsUnderANewName) {
  Do("a", "CREATE ROLE ada; COMMENT ON ROLE ada IS 'a'; ALTER TABLE t OWNER TO ada");
  Do("b", "ALTER ROLE ada RENAME TO ben; CREATE ROLE ada");
  EXPECT_EQ(Ask("c", kOwnerOfT), "ben");
  EXPECT_EQ(Ask("c", kListRoles), "ada|f|NULL ben|f|a");
  Do("b", "DROP ROLE ben; CREATE ROLE cy");
  EXPECT_EQ(Ask("c", kOwnerOfT), Ask("c", "SELECT current_user"));
}

TEST_P(RolesAtEachLevel, AReadOfThePastShowsThePresentOnes) {
  Do("a", "CREATE ROLE ada PASSWORD 'former'; COMMENT ON TABLE t IS 'former'");
  cluster_.cluster().RunFor(std::chrono::seconds(3));
  Do("a", "ALTER ROLE ada PASSWORD NULL; COMMENT ON TABLE t IS 'present'");
  EXPECT_EQ(LogIn("ada")->verifier, "");
  Do("c", "SET isochron.read_staleness = '1s'");
  EXPECT_EQ(Ask("c", "SELECT rolpassword FROM pg_authid WHERE rolname = 'ada'"), "NULL");
  EXPECT_EQ(Ask("c", "SELECT obj_description('t'::regclass)"), "present");
}

// The record of a role with OID 16384 that can log in.
constexpr char kLoginRecord[] = "\x08\x80\x80\x01\x10\x01";

TEST_F(RoleCluster, AtLevel1BothReleasesSeeEachOthersRows) {
  StartAt(runtime::Level::k1);
  EXPECT_EQ(Ask("a", kListComments), "");
  ExchangeRows({{RoleRow("old"), kLoginRecord}, {CommentRowOfT("ii"), "theirs"}});
  EXPECT_EQ(Ask("a", kListComments), "theirs");
  EXPECT_TRUE(LogIn("old")->can_login);
  Do("a", "ALTER ROLE old RENAME TO new; ALTER INDEX i RENAME TO j; ALTER TABLE t OWNER TO new");
  Do("b", "COMMENT ON COLUMN t.x IS 'ours'");
  EXPECT_EQ(ExchangeRows(), (LegacyRows{{RoleRow("new"), kLoginRecord},
                                        {CommentRowOfT("a2"), "ours"},
                                        {CommentRowOfT("ij"), "theirs"}}));
  EXPECT_EQ(Newest()->FindTable("", "t")->owner.name, "new");
  EXPECT_EQ(Newest()->objects().Listed().size(), 1U);
  Do("a", "DROP TABLE t; DROP ROLE new");
  EXPECT_EQ(ExchangeRows(), LegacyRows());
}

TEST_F(RoleCluster, TheTakeoverKeepsEverythingAndAbortsNobody) {
  StartAt(runtime::Level::k1);
  ExchangeRows({{RoleRow("old"), kLoginRecord}});
  Do("a", R"(ALTER TABLE t OWNER TO old; COMMENT ON ROLE old IS 'role'; COMMENT ON TABLE t IS 't';
             COMMENT ON SCHEMA public IS 'schema'; COMMENT ON DATABASE isochron IS 'database';
             COMMENT ON COLUMN pg_class.relname IS 'system'; COMMENT ON CONSTRAINT t_pkey ON t IS 'key')");
  Do("b", "BEGIN; INSERT INTO t VALUES (1); COMMENT ON COLUMN t.x IS 'x'; ALTER ROLE old NOLOGIN");
  SetLevel(runtime::Level::k2);
  Do("a", "CREATE TABLE u ()");
  Do("b", "COMMIT");

  EXPECT_EQ(ExchangeRows(), LegacyRows());
  EXPECT_EQ(Newest()->FindTable("", "t")->owner.id, IdOfRole(16384));
  EXPECT_EQ(Ask("c", kListComments), "key schema system t x");
  EXPECT_EQ(Ask("c", "SELECT description FROM pg_shdescription ORDER BY 1"), "database role");
  EXPECT_EQ(Ask("c", kListRoles), "old|f|role");
  EXPECT_EQ(Ask("c", kOwnerOfT), "old");
  const uint64_t revision = Newest()->FindTable("", "t")->revision;
  Do("a", "ALTER ROLE old RENAME TO new");
  EXPECT_EQ(Newest()->FindTable("", "t")->revision, revision);
  Do("a", "DROP ROLE new; CREATE ROLE stranger");
  EXPECT_EQ(Ask("c", kOwnerOfT), Ask("c", "SELECT current_user"));
}

TEST_F(RoleCluster, AnIdleClusterTakesOverByItself) {
  StartAt(runtime::Level::k1);
  ExchangeRows({{RoleRow("old"), kLoginRecord}});
  SetLevel(runtime::Level::k2);
  cluster_.cluster().RunFor(std::chrono::seconds(35));
  EXPECT_NE(Newest()->FindRole("old"), nullptr);
  EXPECT_EQ(ExchangeRows(), LegacyRows());
}

TEST_F(RoleCluster, ANodeThatHasNotHeardOfTheLevelFollowsTheTakeover) {
  StartAt(runtime::Level::k1);
  Do("b", "BEGIN; CREATE ROLE late; COMMENT ON TABLE t IS 'late'");
  cluster_.cluster().world(1).level().Set(runtime::Level::k2);
  Do("a", "CREATE TABLE u ()");
  Do("b", "COMMIT");
  EXPECT_EQ(ExchangeRows(), LegacyRows());
  EXPECT_EQ(Ask("c", kListRoles), "late|f|NULL");
  EXPECT_EQ(Ask("c", kListComments), "late");
}

runtime::Task<void> RunInWalk(Client* client, std::string text) {
  co_await client->Run(std::move(text));
}

// All nodes create roles, comment on one table and alter it at once, while they learn of level 2 at
// different times. Every role and comment whose commit was acknowledged must remain.
std::string WalkThroughFinalize(uint64_t seed) {
  constexpr int kNodes = txn::TransactionCluster::kNodes;
  constexpr int kRounds = 5;
  SqlCluster sql(seed);
  runtime::Random random(seed);
  std::string columns;
  for (int node = 1; node <= kNodes; ++node) {
    sql.cluster().world(node).level().Set(runtime::Level::k1);
    sql.client(absl::StrCat(node), node);
    for (int round = 0; round < kRounds; ++round)
      absl::StrAppend(&columns, ", n", node, round, " int");
  }
  sql.Run("1", absl::StrCat("CREATE TABLE t (id int", columns, ")"));

  std::set<std::string> acknowledged;
  for (int round = 0; round < kRounds; ++round) {
    std::string names[kNodes + 1];
    for (int node = 1; node <= kNodes; ++node) {
      if (random.Chance(0.2)) sql.cluster().world(node).level().Set(runtime::Level::k2);
      const std::string name = absl::StrCat("n", node, round);
      const std::string texts[] = {absl::StrCat("CREATE ROLE ", name),
                                   absl::StrCat("COMMENT ON COLUMN t.", name, " IS '", name, "'"),
                                   absl::StrCat("ALTER TABLE t ADD more_", name, " int")};
      const int64_t chosen = random.Uniform(0, 2);
      if (chosen < 2) names[node] = name;
      // SqlCluster::Begin() would give the statement the time to finish.
      sql.cluster().Begin(node, RunInWalk(sql.client(absl::StrCat(node)), texts[chosen]));
      sql.cluster().RunFor(std::chrono::microseconds(random.Uniform(1, 2000)));
    }
    for (int node = 1; node <= kNodes; ++node) {
      const std::string client = absl::StrCat(node);
      if (!sql.Await(client)) return "a change did not end";
      if (!sql.client(client)->status().ok()) return sql.client(client)->status().ToString();
      if (!names[node].empty()) acknowledged.insert(names[node]);
    }
  }
  const char* const query =
      "SELECT description FROM pg_description UNION SELECT rolname FROM pg_roles";
  for (const std::string& found : sql.Run("4", query).TakeRows()) acknowledged.erase(found);
  return acknowledged.empty() ? "" : "a role or a comment was lost: " + *acknowledged.begin();
}

TEST(TakeoverWalk, LosesNothing) { tests::WalkSeeds(6, WalkThroughFinalize); }

}  // namespace
}  // namespace sql
