// Tests what xmin.slt and id_snapshots.slt cannot show: replays, faults, levels and binary forms.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <iterator>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/random.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/types/format.h"
#include "tests/sql/session/replay_fixture.h"
#include "tests/walk_seeds.h"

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
  // The database is then as below level 4.
  EXPECT_EQ(Ada("ALTER DATABASE isochron SET isochron.former_results = on"), "ALTER DATABASE");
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

// Clients on all nodes fill and read an outbox, while nodes are cut off and the database changes.
// Returns each snapshot that they took, with the ids of the others that its query saw.
std::set<std::string> WalkOutbox(uint64_t seed, SqlCluster* sql) {
  constexpr const char* kRead =
      "SELECT pg_current_snapshot(), ARRAY(SELECT id FROM outbox "
      "WHERE id IS DISTINCT FROM pg_current_xact_id_if_assigned() ORDER BY 1)";
  constexpr const char* kWrite = "BEGIN; INSERT INTO outbox DEFAULT VALUES";
  constexpr const char* kSteps[] = {
      kRead,    kRead,    kRead,    kWrite,     kWrite,
      "COMMIT", "COMMIT", "COMMIT", "ROLLBACK", "BEGIN READ ONLY; SELECT FROM outbox LIMIT 0"};
  runtime::Random random(seed);
  std::set<std::string> seen;
  // These blocks have their ids before the first snapshot starts the tracking.
  for (int number = 0; number < 3; ++number) {
    sql->client(absl::StrCat("client", number), 1 + number);
    sql->Run(absl::StrCat("client", number), kWrite);
  }
  for (uint32_t step = 1; step <= 240; ++step) {
    if (step % 80 == 40) {
      std::vector<std::vector<runtime::NodeId>> sides(2);
      for (uint32_t node = 1; node <= 4; ++node)
        sides[node == 1 + (step / 80) ? 1 : 0].emplace_back(node);
      sql->cluster().universe().Partition(sides);
    } else if (step % 80 == 50) {
      sql->cluster().RunFor(std::chrono::seconds(12));
      sql->cluster().universe().Heal();
      sql->cluster().RunFor(std::chrono::seconds(3));
    } else if (step % 20 == 0) {
      sql->Run("owner",
               "ALTER DATABASE isochron RESET ALL; ALTER DATABASE isochron SET work_mem = 4096");
    }
    const auto number = static_cast<int>(random.Uniform(0, 5));
    const std::string name = absl::StrCat("client", number);
    Client* const client = sql->client(name, 1 + (number % 4));
    if (client->running()) continue;
    for (std::string& row : client->TakeRows()) seen.insert(std::move(row));
    sql->Begin(name, client->status().ok() ? kSteps[random.Uniform(0, std::ssize(kSteps) - 1)]
                                           : "ROLLBACK");
  }
  // A statement may wait for a block that ends only in a later round.
  for (int turn = 0; turn < 6 * 6; ++turn) {
    const std::string name = absl::StrCat("client", turn % 6);
    if (sql->client(name)->running()) sql->cluster().RunFor(std::chrono::seconds(2));
    if (!sql->client(name)->running()) sql->Begin(name, "COMMIT");
  }
  return seen;
}

// TX-ID-LEDGER: of all rows that ever commit, a snapshot names exactly those that its query saw.
TEST(IdWalks, SnapshotsNameTheVisibleRows) {
  tests::WalkSeeds(3, [](uint64_t seed) -> std::string {
    SqlCluster sql(seed);
    sql.Run("owner", "CREATE TABLE outbox (id xid8 DEFAULT pg_current_xact_id())");
    const std::set<std::string> seen = WalkOutbox(seed, &sql);
    EXPECT_GT(seen.size(), 10u);
    EXPECT_GT(sql.Run("owner", "TABLE outbox").TakeRows().size(), 5u);
    for (const std::string& row : seen) {
      const std::pair<std::string, std::string> parts = absl::StrSplit(row, '|');
      const std::string named =
          absl::StrCat("SELECT ARRAY(SELECT id FROM outbox WHERE pg_visible_in_snapshot(id, '",
                       parts.first, "') ORDER BY 1)");
      if (sql.Run("owner", named).TakeRows() != std::vector{parts.second})
        return "a snapshot names other rows than its query saw: " + row;
    }
    return "";
  });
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
