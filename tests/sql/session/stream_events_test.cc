// Tests what logic/stream_events.slt cannot show: replays, levels, warnings and costs (CS-EVENT).
#include "sql/engine/exec/stream_events.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/levels/release.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/types/format.h"
#include "tests/sql/exec/work_meter.h"
#include "tests/sql/session/replay_fixture.h"

namespace sql {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

class StreamEvents : public ReplayTest {
 protected:
  StreamEvents() {
    EXPECT_EQ(Bob("CREATE PUBLICATION p FOR TABLE t"), "CREATE PUBLICATION");
    EXPECT_EQ(Bob("SELECT slot_name FROM pg_create_logical_replication_slot('s', 'json')"), "s");
  }

  // Consumes the stream, and selects from its lines, which are the documents `line`.
  std::string Sent(const std::string& items = "line->>'action'") {
    return Bob(absl::StrCat("SELECT ", items,
                            " FROM (SELECT data::json AS line FROM pg_logical_slot_get_changes("
                            "'s', NULL, NULL, 'publication_names', 'p')) lines"));
  }
  // Runs the text, which must succeed, and returns the messages of its warnings.
  std::vector<std::string> WarningsOf(const std::string& text) {
    EXPECT_EQ(cluster_.Run("ada", text).status(), absl::OkStatus()) << text;
    std::vector<std::string> messages;
    for (const ErrorReport& notice : session().TakeNotices()) messages.push_back(notice.message);
    return messages;
  }
  void SetLevel(runtime::Level level) {
    for (int node = 1; node <= txn::TransactionCluster::kNodes; ++node)
      cluster_.cluster().world(node).level().Set(level);
  }
  // Returns the versions among the marks of the table's passing rows.
  std::vector<storage::KeyVersion> MarksOf(const std::string& table, runtime::Timestamp after) {
    const auto catalog = Call(cluster_.database(kNode)->NewestCatalog()).value();
    const auto reads = cluster_.cluster().gateway(kNode)->BeginReadOnly(txn::ReadBound::Strong());
    const storage::KeyRange marks = EventsOf(catalog->FindTable("public", table)->id);
    return Call(reads->ScanVersions({.ranges = {marks}, .after = after})).value().versions;
  }
};

TEST_F(StreamEvents, ComeOnceAfterAReplay) {
  Begin();
  EXPECT_EQ(Ada("INSERT INTO t VALUES (4, 40); DELETE FROM t WHERE id = 4"), "DELETE 1");
  EXPECT_THAT(Ada("SELECT pg_logical_emit_message(true, 'a', 'with')"), HasSubstr("/"));
  EXPECT_THAT(Ada("SELECT pg_logical_emit_message(false, 'a', 'alone')"), HasSubstr("/"));
  CommitAfterReplay();
  EXPECT_EQ(Sent("coalesce(line->>'content', line->>'action')"),
            "alone begin insert delete with commit");
}

TEST_F(StreamEvents, PassAtTheWeakerLevels) {
  for (const std::string level : {"READ COMMITTED", "REPEATABLE READ"}) {
    EXPECT_EQ(Ada("SET isochron.isolation_levels = on"), "SET");
    EXPECT_EQ(Ada("BEGIN ISOLATION LEVEL " + level +
                  "; INSERT INTO t VALUES (4, 40); DELETE FROM t WHERE id = 4; COMMIT"),
              "COMMIT");
    EXPECT_EQ(Sent(), "begin insert delete commit") << level;
  }
}

TEST_F(StreamEvents, OutlastARewriteAtEachLevelAndInAReplay) {
  EXPECT_EQ(Ada("SET isochron.isolation_levels = on"), "SET");
  for (const std::string level : {"SERIALIZABLE", "READ COMMITTED", "REPEATABLE READ"}) {
    Begin("BEGIN ISOLATION LEVEL " + level);
    // The new row moves to the former key 3.
    EXPECT_EQ(Ada("INSERT INTO t VALUES (0, 0); ALTER TABLE t ALTER id TYPE int USING 3 - id;"
                  "DELETE FROM t WHERE id IN (2, 3)"),
              "DELETE 2");
    if (level == "SERIALIZABLE") {
      CommitAfterReplay();
    } else {
      EXPECT_EQ(Ada("COMMIT"), "COMMIT");
    }
    EXPECT_EQ(Sent("count(*) FILTER (WHERE line->'new'->>'n' = '0')"), "1") << level;
    EXPECT_EQ(Ada("DELETE FROM t; INSERT INTO t VALUES (1, 10), (2, 20), (3, 30)"), "INSERT 0 3");
  }
}

TEST_F(StreamEvents, LeaveOnlyDeletionsAndOnlyForPublishedTables) {
  const runtime::Timestamp before = cluster_.cluster().program(kNode)->truetime().Now().earliest;
  EXPECT_EQ(Ada("INSERT INTO t VALUES (4, 40); DELETE FROM t WHERE id IN (3, 4);"
                "INSERT INTO fuse VALUES (1); DELETE FROM fuse"),
            "DELETE 1");
  EXPECT_THAT(MarksOf("fuse", before), IsEmpty());
  const std::vector<storage::KeyVersion> marks = MarksOf("t", before);
  ASSERT_EQ(marks.size(), 1U);
  EXPECT_FALSE(marks[0].value.has_value());
}

TEST_F(StreamEvents, AreOmittedWithAWarningBelowLevel3) {
  SetLevel(runtime::Level::k2);
  EXPECT_THAT(WarningsOf("INSERT INTO t VALUES (4, 40), (5, 50); DELETE FROM t WHERE id > 3"),
              ElementsAre(StartsWith("change streams omit the rows of \"t\"")));
  EXPECT_THAT(Ada("SELECT pg_logical_emit_message(true, 'a', 'b')"), StartsWith("55000"));
  EXPECT_EQ(Sent("count(*)"), "0");
  EXPECT_THAT(WarningsOf("UPDATE t SET n = 0; DELETE FROM t WHERE id = 1;"
                         "INSERT INTO fuse VALUES (1); DELETE FROM fuse"),
              IsEmpty());
}

TEST_F(StreamEvents, AChangeOfPublicationsBetweenInsertsCommitsWithAWarning) {
  const auto warning = ElementsAre(StartsWith("change streams may omit or repeat the rows of"));
  EXPECT_THAT(WarningsOf("INSERT INTO t VALUES (4, 40); DELETE FROM t WHERE id = 4;"
                         "ALTER PUBLICATION p SET TABLE t WHERE (id > 0)"),
              warning);
  EXPECT_EQ(Sent("line->>'action'"), "begin insert delete commit");
  EXPECT_THAT(WarningsOf("INSERT INTO t VALUES (5, 50);"
                         "ALTER PUBLICATION p SET TABLE t WHERE (id > 1);"
                         "INSERT INTO t VALUES (6, 60); DELETE FROM t WHERE id = 5"),
              warning);
  EXPECT_EQ(Sent("line->>'action'"), "begin insert commit");
  EXPECT_THAT(WarningsOf("CREATE PUBLICATION q FOR TABLE t; INSERT INTO t VALUES (7, 70), (8, 80);"
                         "ALTER PUBLICATION p DROP TABLE t; DELETE FROM t WHERE id = 7;"
                         "ALTER PUBLICATION q DROP TABLE t"),
              warning);
  EXPECT_EQ(Sent("line->>'action'"), "begin insert insert commit");
}

// These definitions are stored as release 0.2.0 stores them.
TEST_F(StreamEvents, DefinitionsBelowLevel3KeepTheFormerTypes) {
  SetLevel(runtime::Level::k2);
  EXPECT_THAT(WarningsOf("CREATE VIEW slots AS SELECT *, pg_current_wal_lsn() AS now,"
                         "  pg_current_xact_id() AS id FROM pg_replication_slots"
                         "  WHERE restart_lsn <> 'no position';"
                         "CREATE TABLE log (id bigint DEFAULT pg_current_xact_id())"),
              IsEmpty());
  for (const char* text : {"CREATE TABLE x (lsn pg_lsn)", "CREATE VIEW x AS SELECT '1'::xid8::text",
                           "CREATE VIEW x AS SELECT pg_current_wal_lsn() - pg_current_wal_lsn()",
                           "CREATE FUNCTION x(pg_lsn) RETURNS int LANGUAGE sql AS 'SELECT 1'"}) {
    EXPECT_THAT(Ada(text), StartsWith("55000")) << text;
  }
  SetLevel(runtime::Level::k3);
  EXPECT_EQ(Ada("SELECT pg_typeof(now), pg_typeof(id), length(restart_lsn) = length(now), id > 0 "
                "FROM slots"),
            "text|bigint|t|t");
  EXPECT_EQ(Ada("INSERT INTO log DEFAULT VALUES RETURNING id = txid_current()"), "t");
}

TEST_F(StreamEvents, PublishingAnIdentityWithoutEqualityWarnsOnce) {
  const auto warns_of = [](const char* table) {
    return ElementsAre(absl::StrCat(
        "a PostgreSQL subscriber cannot apply updates and deletes of table \"", table, "\""));
  };
  EXPECT_THAT(WarningsOf("CREATE TABLE docs (a int, j json); ALTER TABLE t ADD j json[];"
                         "CREATE PUBLICATION inserts FOR ALL TABLES WITH (publish = 'insert')"),
              IsEmpty());
  EXPECT_THAT(WarningsOf("ALTER PUBLICATION p ADD TABLE docs"), warns_of("docs"));
  EXPECT_THAT(WarningsOf("ALTER TABLE docs ADD b int"), IsEmpty());
  EXPECT_THAT(WarningsOf("ALTER TABLE t DROP CONSTRAINT t_pkey"), warns_of("t"));
  EXPECT_THAT(WarningsOf("CREATE PUBLICATION everything FOR ALL TABLES"), IsEmpty());
  EXPECT_THAT(WarningsOf("CREATE TABLE later (j json)"), warns_of("later"));
}

TEST_F(StreamEvents, ATemporaryTableCostsNoWorkForThePublishedTables) {
  std::string tables;
  for (int i = 0; i < 200; ++i) absl::StrAppend(&tables, "CREATE TABLE other", i, " (n int);");
  EXPECT_EQ(Ada(tables + "ALTER PUBLICATION p SET TABLES IN SCHEMA public"), "ALTER PUBLICATION");
  int made = 0;
  const auto cost_after = [&](int temporary_tables) {
    for (int i = 0; i < temporary_tables; ++i)
      EXPECT_EQ(Ada(absl::StrCat("CREATE TEMP TABLE own", ++made, " ()")), "CREATE TABLE");
    const WorkMeter meter;
    EXPECT_EQ(Sent("count(*)"), "0");
    return meter.work().allocated_bytes;
  };
  cost_after(0);
  // Each call lists the published tables once. One that lags also reads the whole catalog once.
  const uint64_t idle = cost_after(0);
  const uint64_t lagging = cost_after(10);
  EXPECT_LT(cost_after(20), lagging + 3 * idle);
}

TEST(UnsignedTypes, HaveEightBytesInBinary) {
  const std::string bytes("\x80\0\0\x01\0\0\0\x02", 8);
  for (const Type& type : {kPgLsnType, Type{TypeId::kXid8}}) {
    const Datum value = FromBinary(type, bytes).value();
    EXPECT_EQ(ToText(type, value, {}), type == kPgLsnType ? "80000001/2" : "9223372041149743106");
    EXPECT_EQ(ToBinary(type, value), bytes);
    EXPECT_FALSE(FromBinary(type, "1234").ok());
  }
}

}  // namespace
}  // namespace sql
