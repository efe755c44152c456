// Tests the weaker isolation levels: what they cost, when they are offered, and transfers by
// sessions of all levels in random interleavings. tests/sql/logic has the single anomalies.
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <deque>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "runtime/base/random.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"
#include "tests/walk_seeds.h"

namespace sql {
namespace {

class MixedTransfers {
 public:
  // With `moves_rows`, half of the transfers also give accounts new primary keys (TX-MOVED).
  explicit MixedTransfers(uint64_t seed, bool moves_rows = false)
      : cluster_(seed), random_(seed), moves_rows_(moves_rows) {}
  // A walk that has failed leaves statements that wait for the other sessions' locks.
  ~MixedTransfers() {
    for (int turn = 0; turn < kSessions * kSessions; ++turn) {
      const std::string name = NameOf(turn % kSessions);
      if (!cluster_.client(name)->running()) cluster_.Run(name, "ROLLBACK");
      cluster_.cluster().RunFor(std::chrono::milliseconds(50));
    }
  }
  MixedTransfers(const MixedTransfers&) = delete;
  MixedTransfers& operator=(const MixedTransfers&) = delete;

  // Invariants: every statement sees the whole sum, through the table and through an index, and
  // each committed transfer counts once.
  std::string Walk() {
    cluster_.Run("owner",
                 "CREATE TABLE a (id int PRIMARY KEY, name text UNIQUE, n int, moves int);"
                 "CREATE INDEX ON a (n);"
                 "INSERT INTO a SELECT i, i::text, 100, 0 FROM generate_series(1, 4) i");
    for (int i = 0; i < kSessions; ++i) {
      cluster_.client(NameOf(i), 1 + i);
      cluster_.Run(NameOf(i), "SET isochron.isolation_levels = on");
    }
    for (int turn = 0; turn < 200 || !AllEnded(); ++turn) {
      if (turn > 5000) return "a transfer hangs";
      std::string wrong = Advance(static_cast<int>(random_.Next() % kSessions), turn < 200);
      if (!wrong.empty()) return wrong;
    }
    if (committed_ < 5) return "too few transfers committed";
    const std::string moves = RowsOf(&cluster_.Run("owner", "SELECT sum(moves) FROM a"));
    if (moves != absl::StrCat(2 * committed_)) return "an update was lost: moves are " + moves;
    return Compare(Sums(0), &cluster_.Run("owner", Sums(0).text));
  }

 private:
  static constexpr int kSessions = 4;
  struct Statement {
    std::string text;
    std::string expected = {};  // Not checked if empty.
  };

  static std::string NameOf(int session) { return absl::StrCat("s", session); }
  static std::string RowsOf(Client* client) { return absl::StrJoin(client->TakeRows(), ";"); }
  static Statement Sums(int missing) {
    return {"SELECT (SELECT sum(n + 0 * moves) FROM a), count(*), sum(n) FROM a WHERE n > -9999",
            absl::StrCat(400 - missing, "|4|", 400 - missing)};
  }
  static std::string Compare(const Statement& statement, Client* client) {
    const std::string rows = RowsOf(client);
    if (statement.expected.empty() || rows == statement.expected) return "";
    return absl::StrCat("an update was lost or a read is wrong: ", statement.text, " gave ", rows);
  }

  Statement Add(int amount) {
    static constexpr const char* kWays[] = {
        "WHERE id = $0", "WHERE name = '$0'", "WHERE n > -9999 AND id + 0 = $0",
        "FROM (VALUES ($0)) v (k) WHERE id = k",
        "WHERE id IN (SELECT id FROM a WHERE name = '$0' FOR UPDATE)"};
    static constexpr const char* kWaysByName[] = {"WHERE name = '$0'",
                                                  "WHERE n > -9999 AND name || '' = '$0'",
                                                  "FROM (VALUES ('$0')) v (k) WHERE name = k"};
    const char* const way = moves_rows_ ? kWaysByName[random_.Next() % std::size(kWaysByName)]
                                        : kWays[random_.Next() % std::size(kWays)];
    const std::string rows = absl::Substitute(absl::string_view(way), 1 + random_.Next() % 4);
    return {absl::StrCat("UPDATE a SET n = n + ", amount, ", moves = moves + 1 ", rows,
                         " RETURNING 'one'"),
            "one"};
  }

  // Either swaps all keys in pairs, or moves one row to a free key.
  Statement Move() {
    if (random_.Next() % 2 == 0) {
      return {"UPDATE a SET id = sign(id) * (5 - abs(id)) RETURNING 1", "1;1;1;1"};
    }
    return {absl::StrCat("UPDATE a SET id = -id WHERE name = '", 1 + random_.Next() % 4,
                         "' RETURNING 1"),
            "1"};
  }

  std::deque<Statement> NewTransfer() {
    static constexpr const char* kLevels[] = {"READ COMMITTED", "READ COMMITTED", "REPEATABLE READ",
                                              "SERIALIZABLE"};
    const int amount = static_cast<int>(1 + random_.Next() % 9);
    std::deque<Statement> script;
    script.push_back({absl::StrCat("BEGIN ISOLATION LEVEL ", kLevels[random_.Next() % 4])});
    if (random_.Next() % 2 == 0) script.push_back(Sums(0));
    for (int left = 2; moves_rows_ && left > 0 && random_.Next() % 2 == 0; --left)
      script.push_back(Move());
    script.push_back(Add(-amount));
    if (random_.Next() % 2 == 0) script.push_back(Sums(amount));
    script.push_back(Add(amount));
    script.push_back({"COMMIT"});
    return script;
  }

  // Checks the session's last statement if that has ended, and starts the next one.
  std::string Advance(int session, bool may_begin) {
    Client* const client = cluster_.client(NameOf(session));
    std::deque<Statement>& script = scripts_[static_cast<size_t>(session)];
    if (client->running()) {
      cluster_.cluster().RunFor(std::chrono::milliseconds(10));
      return "";
    }
    if (!script.empty() && client->status().ok()) {
      if (std::string wrong = Compare(script.front(), client); !wrong.empty()) return wrong;
      if (script.front().text == "COMMIT") ++committed_;
      script.pop_front();
    } else if (!script.empty()) {
      const ErrorReport error = ReportOf(client->status());
      if (error.sqlstate != "40001" && error.sqlstate != "40P01") return error.message;
      script.assign(1, Statement{"ROLLBACK"});
    }
    if (script.empty() && may_begin) script = NewTransfer();
    if (!script.empty()) cluster_.Begin(NameOf(session), script.front().text);
    return "";
  }

  bool AllEnded() const {
    for (const std::deque<Statement>& script : scripts_) {
      if (!script.empty()) return false;
    }
    return true;
  }

  SqlCluster cluster_;
  runtime::Random random_;
  const bool moves_rows_;
  // For each session, the statement that it has started and those that follow.
  std::array<std::deque<Statement>, kSessions> scripts_;
  int committed_ = 0;
};

TEST(IsolationWalk, MixedTransfers) {
  tests::WalkSeeds(3, [](uint64_t seed) { return MixedTransfers(seed).Walk(); });
}

TEST(IsolationWalk, MixedTransfersAmongMovingRows) {
  tests::WalkSeeds(3,
                   [](uint64_t seed) { return MixedTransfers(seed, /*moves_rows=*/true).Walk(); });
}

TEST(IsolationTest, ABlockThatOnlyReadCommitsWithoutTheNetwork) {
  for (const char* const level : {"READ COMMITTED", "REPEATABLE READ"}) {
    SqlCluster cluster;
    cluster.client("ada", 4);
    cluster.Run("ada", "CREATE TABLE t AS SELECT 1 AS n; SET isochron.isolation_levels = on");
    cluster.Run("ada", absl::StrCat("BEGIN ISOLATION LEVEL ", level));
    ASSERT_EQ(cluster.Run("ada", "SELECT n FROM t").TakeRows(), std::vector<std::string>{"1"});
    cluster.cluster().universe().Partition(
        {{runtime::NodeId(1), runtime::NodeId(2), runtime::NodeId(3)}, {runtime::NodeId(4)}});
    EXPECT_TRUE(cluster.Run("ada", "COMMIT").status().ok()) << level;
  }
}

// Under the transaction's own index entry, the other writer's entry would show the row twice.
TEST(IsolationTest, ASnapshotDoesNotMixWithAWriteWhoseLockWasLost) {
  SqlCluster cluster;
  cluster.client("ada", 4);
  cluster.Run("grace", "CREATE TABLE t (id int PRIMARY KEY, n int); CREATE INDEX ON t (n)");
  cluster.Run("grace", "INSERT INTO t VALUES (1, 10)");
  cluster.Run("ada", "SET isochron.isolation_levels = on");
  cluster.Run("ada", "BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET n = n + 1 WHERE id = 1");
  cluster.cluster().universe().Partition(
      {{runtime::NodeId(1), runtime::NodeId(2), runtime::NodeId(3)}, {runtime::NodeId(4)}});
  ASSERT_TRUE(cluster.Run("grace", "UPDATE t SET n = 20").status().ok());
  cluster.cluster().universe().Heal();
  EXPECT_EQ(cluster.Run("ada", "SELECT n FROM t WHERE n > 0").TakeRows(),
            std::vector<std::string>{"21"});
}

TEST(IsolationTest, AClusterOfLevelOneStaysSerializable) {
  SqlCluster cluster;
  cluster.Run("early", "SET isochron.isolation_levels = on");
  cluster.cluster().world(1).level().Set(runtime::Level::k1);
  EXPECT_TRUE(HasState(cluster.Run("ada", "SET isochron.isolation_levels = on").status(), "55000"));
  EXPECT_EQ(cluster.Run("ada", "SHOW isochron.isolation_levels").TakeRows(),
            std::vector<std::string>{"off"});
  EXPECT_EQ(cluster.Run("early", "BEGIN ISOLATION LEVEL READ COMMITTED; SHOW transaction_isolation")
                .TakeRows(),
            std::vector<std::string>{"serializable"});
}

}  // namespace
}  // namespace sql
