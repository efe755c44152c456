// Counts the runs that build their cursors. tests/sql/logic/kept_cursors.slt checks the results.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

class KeptCursors : public testing::Test {
 protected:
  void SetUp() override {
    Run(R"(CREATE TABLE p (id int PRIMARY KEY, name text);
        CREATE TABLE c (id serial PRIMARY KEY, p int REFERENCES p, n int); CREATE INDEX ON c (n);
        INSERT INTO p VALUES (1, 'one'), (2, 'two'); INSERT INTO c (p, n) VALUES (1, 1), (2, 0))");
  }

  void Run(const std::string& text, const std::string& user = "ada") {
    ASSERT_EQ(cluster_.Run(user, text).status(), absl::OkStatus()) << text;
  }
  const StatementCache::Counts& counts() {
    return cluster_.database(1)->core().statements().counts();
  }
  // Returns how often the text's runs build cursors.
  uint64_t BuildsOf(const std::string& text, const std::string& user = "ada") {
    const uint64_t before = counts().executions;
    Run(text, user);
    return counts().executions - before;
  }
  // Runs a text until the cache has its plan.
  void Repeat(const std::string& text) {
    for (int i = 0; i < 3; ++i) Run(text);
  }

  SqlCluster cluster_;
};

TEST_F(KeptCursors, ServeTheCommonStatementsOfAllSessions) {
  for (const char* const text : {
           "SELECT 1",
           "SELECT name FROM p WHERE id = 1",
           "SELECT name FROM p WHERE id = 1 FOR UPDATE",
           "SELECT DISTINCT name FROM p WHERE id BETWEEN 1 AND 100 ORDER BY name LIMIT 1",
           "SELECT count(DISTINCT name) FROM c JOIN p ON p.id = c.p WHERE c.id = 1",
           "INSERT INTO c (p, n) VALUES (1, 5) RETURNING id",
           "INSERT INTO p VALUES (1, 'x') ON CONFLICT (id) DO UPDATE SET name = excluded.name",
           "UPDATE c SET n = n + 1 WHERE id = 1",
           "DELETE FROM c WHERE n = 5",
       }) {
    Repeat(text);
    EXPECT_EQ(BuildsOf(text), 0u) << text;
    EXPECT_EQ(BuildsOf(text, "bob"), 0u) << text;
  }
}

TEST_F(KeptCursors, AreDroppedAfterAnErrorOrASchemaChange) {
  const std::string divide = "SELECT 6 / n FROM c WHERE id = 1";
  Repeat(divide);
  Run("UPDATE c SET n = 0");
  EXPECT_FALSE(cluster_.Run("ada", divide).status().ok());
  Run("UPDATE c SET n = 2");
  EXPECT_EQ(BuildsOf(divide), 1u);
  EXPECT_EQ(BuildsOf(divide), 0u);
  Run("ALTER TABLE c ADD COLUMN more int");
  EXPECT_EQ(BuildsOf(divide), 1u);
}

TEST_F(KeptCursors, AreLimitedForEachPlan) {
  Run(R"(CREATE FUNCTION down(i int) RETURNS int LANGUAGE plpgsql AS $$ DECLARE r int; BEGIN
      SELECT CASE WHEN i > 1 THEN down(i - 1) END INTO r FROM p WHERE id = 1; RETURN r; END $$)");
  const auto down = [](size_t depth) { return absl::StrCat("SELECT down(", depth, ")"); };
  Repeat(down(IdleExecutions::kMax + 3));
  Repeat(down(IdleExecutions::kMax));
  EXPECT_EQ(BuildsOf(down(IdleExecutions::kMax)), 0u);
  EXPECT_EQ(BuildsOf(down(IdleExecutions::kMax + 3)), 3u);
}

TEST_F(KeptCursors, DoNotStopALaterRunFromSummingAtTheShards) {
  // The oldest release lacks asinh(), so the shards sum only if the parameter folds the call away.
  Run("PREPARE total (bool) AS SELECT count(*) FROM p WHERE $1 OR asinh(id) > 1");
  Repeat("EXECUTE total(true)");
  Repeat("EXECUTE total(false)");
  // A run that sums at the shards builds its cursors, because their program has its parameters.
  EXPECT_EQ(BuildsOf("EXECUTE total(true)"), 1u);
}

TEST_F(KeptCursors, ServeExecuteAndItsArguments) {
  Run("PREPARE get (int) AS SELECT name FROM p WHERE id = $1");
  Repeat("EXECUTE get(1 + 1)");
  EXPECT_EQ(BuildsOf("EXECUTE get(1 + 1)"), 0u);
  // Only the arguments of a new text are planned.
  EXPECT_EQ(BuildsOf("EXECUTE get(1)"), 1u);
}

}  // namespace
}  // namespace sql
