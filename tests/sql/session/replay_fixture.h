// ReplayTest: the fixture for tests that abort a block, and look at its replay (TX-REPLAY).
#ifndef TESTS_SQL_SESSION_REPLAY_FIXTURE_H_
#define TESTS_SQL_SESSION_REPLAY_FIXTURE_H_

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/tasks/task.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {

// Ada runs the block under test. Her node has no replica, so others can crash.
class ReplayTest : public testing::Test {
 protected:
  static constexpr int kNode = 4;

  ReplayTest() {
    for (const char* name : {"ada", "bob", "eve"}) cluster_.client(name, kNode);
    EXPECT_EQ(Bob("CREATE TABLE t (id int PRIMARY KEY, n int); CREATE TABLE fuse (id int);"
                  "INSERT INTO t VALUES (1, 10), (2, 20), (3, 30)"),
              "INSERT 0 3");
  }

  // Returns the rows of the last statement, or its tag if it has no columns, or the error.
  std::string Outcome(const std::string& name) {
    Client& client = *cluster_.client(name);
    if (!client.status().ok()) return Described(client.status());
    const Client::Result& last = client.results().back();
    return last.columns.empty() && last.rows.empty() ? last.tag : absl::StrJoin(last.rows, " ");
  }
  static std::string Described(const absl::Status& error) {
    const ErrorReport report = ReportOf(error);
    return absl::StrCat(report.sqlstate, " ", report.message, ": ", report.detail);
  }
  std::string Run(const std::string& name, const std::string& text, const std::string& data = {}) {
    cluster_.Run(name, text, data);
    return Outcome(name);
  }
  std::string Ada(const std::string& text, const std::string& data = {}) {
    return Run("ada", text, data);
  }
  std::string Bob(const std::string& text) { return Run("bob", text); }
  std::string Await(const std::string& name) {
    return cluster_.Await(name) ? Outcome(name) : "still running";
  }
  bool Waits(const std::string& name, const std::string& text) {
    cluster_.Begin(name, text);
    return cluster_.client(name)->running();
  }

  // Opens a block that Blow() can abort.
  void Begin(const std::string& begin = "BEGIN") {
    EXPECT_EQ(Ada(begin + "; DELETE FROM fuse"), "DELETE 0");
  }
  // Makes the block's next replay release even its explicit locks.
  void ChangeSchema() { Ada("CREATE TEMP TABLE own (id int) ON COMMIT DROP"); }
  // Aborts the block at its next step, by a schema change.
  void Blow() {
    EXPECT_EQ(Run("eve", absl::StrCat("ALTER TABLE fuse ADD c", ++fuses_, " int")), "ALTER TABLE");
  }
  // Also lets `write` commit between the two attempts.
  void BlowFor(const std::string& write) {
    EXPECT_TRUE(Waits("bob", write));
    Blow();
  }
  std::string Replays() {
    return Run("eve", "SELECT replays FROM isochron.sessions WHERE user_name = 'ada'");
  }
  void CommitAfterReplay() {
    const std::string before = Replays();
    Blow();
    EXPECT_EQ(Ada("COMMIT"), "COMMIT");
    EXPECT_NE(Replays(), before);
  }
  // Expects that COMMIT fails, and says this.
  void ExpectFailure(const std::string& why) {
    const std::string outcome = Ada("COMMIT");
    EXPECT_THAT(outcome, testing::StartsWith("40001"));
    EXPECT_THAT(outcome, testing::HasSubstr("The node could not repeat the transaction: " + why));
    EXPECT_TRUE(cluster_.Await("bob"));
  }

  Session& session() { return cluster_.client("ada")->session(); }
  template <typename T>
  T Call(runtime::Task<T> task) {
    return cluster_.cluster().Await(kNode, std::move(task)).value();
  }
  void Bind(const std::string& portal, const std::string& text, Row parameters = {}) {
    EXPECT_EQ(Call(session().Prepare("", text, {})), absl::OkStatus());
    EXPECT_EQ(session().Bind(portal, "", std::move(parameters)), absl::OkStatus());
  }
  std::string Execute(const std::string& portal, uint64_t rows_max = 0) {
    Client& client = *cluster_.client("ada");
    client.results().clear();
    const absl::StatusOr<bool> more = Call(session().Execute(portal, rows_max, &client));
    return more.ok() ? absl::StrJoin(client.TakeRows(), " ") : Described(more.status());
  }

  // Ada and Bob both load a row, and then both save it. Returns whether Bob's load waited.
  bool LoadAndSave(int id) {
    const std::string load = absl::StrCat("BEGIN; SELECT n FROM t WHERE id = ", id);
    const std::string save = absl::StrCat("UPDATE t SET n = n + 1 WHERE id = ", id, "; COMMIT");
    Ada(load);
    const bool queued = Waits("bob", load);
    cluster_.Begin("ada", save);
    EXPECT_TRUE(cluster_.Await("bob"));
    const std::string both = Bob(save) + " " + Await("ada");
    EXPECT_EQ(both == "COMMIT COMMIT", queued) << both;
    Ada("ROLLBACK");
    Bob("ROLLBACK");
    return queued;
  }

  SqlCluster cluster_;
  int fuses_ = 0;
};

}  // namespace sql

#endif  // TESTS_SQL_SESSION_REPLAY_FIXTURE_H_
