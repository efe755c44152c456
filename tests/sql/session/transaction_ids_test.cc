// Tests what xmin.slt and id_snapshots.slt cannot show: replays, levels and binary forms.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "runtime/cluster_level.h"
#include "sql/types/format.h"
#include "tests/sql/session/replay_fixture.h"

namespace sql {
namespace {

class IdsAsValues : public ReplayTest {
 protected:
  void SetLevel(runtime::Level level) {
    for (int node = 1; node <= txn::TransactionCluster::kNodes; ++node)
      cluster_.cluster().world(node).level().Set(level);
  }
};

TEST_F(IdsAsValues, AReplayKeepsTheXminThatTheClientHasSeen) {
  for (const std::string tracks : {"off", "on"}) {
    Bob("ALTER DATABASE isochron SET isochron.track_transactions = " + tracks);
    const std::string before = Ada("SELECT xmin FROM t WHERE id = 1");
    Begin();
    const std::string shown =
        Ada("UPDATE t SET n = 0 WHERE id = 1 AND xmin = " + before + " RETURNING xmin");
    Blow();
    EXPECT_EQ(Ada("COMMIT"), "COMMIT") << tracks;
    EXPECT_EQ(Bob("SELECT xmin FROM t WHERE id = 1"), shown);
    EXPECT_NE(shown, before);
  }
}

TEST_F(IdsAsValues, AnUntrackedIdCannotCommitAfterASnapshot) {
  Ada("BEGIN; UPDATE t SET n = 0");
  const std::string id = Ada("SELECT txid_current()");
  Bob("ALTER DATABASE isochron SET isochron.track_transactions = on");
  EXPECT_EQ(Bob("SELECT txid_visible_in_snapshot(" + id + ", txid_current_snapshot())"), "t");
  EXPECT_THAT(Ada("COMMIT"), testing::StartsWith("40001"));
}

TEST_F(IdsAsValues, NewFormsWaitForLevel3) {
  constexpr const char* kTexts[] = {
      "UPDATE t SET n = 0 RETURNING xmin",
      "ALTER DATABASE isochron SET isochron.track_transactions = on",
      "SELECT pg_current_snapshot()",
      "CREATE TABLE a (x xml)",
      "CREATE TABLE b (x information_schema.yes_or_no)",
      "CREATE TABLE c (x text COLLATE \"en_US.utf8\")",
      "CREATE FUNCTION d() RETURNS float8 RETURN sind(30)",
      "CREATE PROCEDURE e(l int[]) BEGIN ATOMIC INSERT INTO t VALUES (unnest(l), 0); END"};
  SetLevel(runtime::Level::k2);
  for (const char* const text : kTexts)
    EXPECT_THAT(Ada(text), testing::StartsWith("55000")) << text;
  EXPECT_EQ(Ada("CREATE PROCEDURE f(l int[]) BEGIN ATOMIC INSERT INTO t SELECT unnest(l); END;"
                "CREATE FUNCTION g() RETURNS bigint RETURN pg_current_xact_id();"
                "CREATE VIEW old AS SELECT *, client_addr LIKE '1%' AS one FROM pg_stat_activity"),
            "CREATE VIEW");
  SetLevel(runtime::Level::k3);
  for (const char* const text : kTexts)
    EXPECT_EQ(cluster_.Run("ada", text).status(), absl::OkStatus()) << text;
  EXPECT_EQ(Ada("SELECT pg_typeof(client_addr), one FROM old LIMIT 1"), "text|NULL");
}

TEST(SmallTypes, HaveTheBinaryFormsOfPostgresql) {
  const struct {
    TypeId id;
    const char* text;
    const char* hex;
  } kCases[] = {
      {TypeId::kXid, "4294967294", "fffffffe"},
      {TypeId::kTid, "(1,2)", "000000010002"},
      {TypeId::kMoney, "-$0.02", "fffffffffffffffe"},
      {TypeId::kMacaddr8, "01:02:03:04:05:06:07:08", "0102030405060708"},
      {TypeId::kXml, "<a/>", "3c612f3e"},
      {TypeId::kPgSnapshot, "1:3:2", "00000001000000000000000100000000000000030000000000000002"}};
  for (const auto& [id, text, hex] : kCases) {
    const std::string bytes = absl::HexStringToBytes(hex);
    EXPECT_EQ(ToBinary({id}, FromText({id}, text, {}).value()), bytes);
    EXPECT_EQ(ToText({id}, FromBinary({id}, bytes).value(), {}), text);
    EXPECT_FALSE(FromBinary({id}, bytes.substr(0, bytes.size() - 1)).ok()) << text;
  }
}

}  // namespace

}  // namespace sql
