// Plans that use the values of parameters, calls and outer rows. The tests count the rows that a
// statement reads, and the calls that it makes. tests/sql/logic has the results.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

// Each of 1,000 customers has two orders, and is the `other` of two more. Two are in Iceland.
constexpr const char* kShopOfValues[] = {
    "CREATE EXTENSION pg_trgm",
    R"(CREATE TABLE c (id int PRIMARY KEY, email text COLLATE "C", country text);
       CREATE INDEX ON c (email); CREATE INDEX ON c (lower(email)); CREATE INDEX ON c (country);
       CREATE TABLE o (id int PRIMARY KEY, c int, other int, at int, total int, status text);
       CREATE INDEX ON o (c); CREATE INDEX ON o (other); CREATE INDEX ON o (at);
       CREATE INDEX ON o (total) WHERE status = 'new';
       CREATE TABLE pages (id int PRIMARY KEY, words tsvector, doc jsonb, tags int[], title text);
       CREATE INDEX ON pages USING gin (words); CREATE INDEX ON pages USING gin (doc);
       CREATE INDEX ON pages USING gin (tags); CREATE INDEX ON pages USING gin (title gin_trgm_ops))",
    R"(INSERT INTO c SELECT i, 'U' || i || '@x', CASE WHEN i % 500 = 0 THEN 'IS' ELSE 'US' END
       FROM generate_series(1, 1000) i)",
    R"(INSERT INTO o SELECT i, i, i * 7 % 1000 + 1, i / 3, i % 500,
         CASE WHEN i % 20 = 0 THEN 'new' ELSE 'done' END FROM generate_series(1, 1000) i)",
    "INSERT INTO o SELECT id + 1000, c, other, at + 400, total, status FROM o",
    R"(INSERT INTO pages SELECT i, to_tsvector('w' || i), jsonb_build_object('k', i), ARRAY[i], i
       FROM generate_series(1, 500) i)",
    R"(CREATE FUNCTION since(t int) RETURNS SETOF o STABLE LANGUAGE sql
         AS 'SELECT * FROM o WHERE at >= t';
       CREATE FUNCTION of_customer(who int) RETURNS TABLE (id int, total int) STABLE LANGUAGE sql
         AS 'SELECT id, total FROM o WHERE c = who';
       CREATE FUNCTION optional(who int) RETURNS bigint LANGUAGE plpgsql
         AS 'BEGIN RETURN (SELECT count(*) FROM o WHERE who IS NULL OR c = who); END';
       CREATE TABLE calls (n int); INSERT INTO calls VALUES (1);
       CREATE FUNCTION f(a int) RETURNS int STABLE LANGUAGE plpgsql
         AS 'BEGIN RETURN a * (SELECT n FROM calls); END')",
    "ANALYZE"};

class PlanValues : public testing::Test {
 protected:
  void SetUp() override {
    for (const char* const statement : kShopOfValues) Run(statement);
  }

  std::string Run(const std::string& text) {
    Client& ran = cluster_.Run("a", text);
    EXPECT_EQ(ran.status(), absl::OkStatus()) << text;
    return absl::StrJoin(ran.TakeRows(), " ");
  }
  // Returns the amount by which `text` raises the result of `counter`.
  int Counted(const char* counter, const std::string& text) {
    const int before = std::stoi(Run(counter));
    Run(text);
    return std::stoi(Run(counter)) - before;
  }
  void ExpectReads(const std::string& text, int rows_max) {
    const int rows = Counted(R"(SELECT (SELECT sum(seq_tup_read) FROM pg_stat_user_tables) +
                                       (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes))",
                             text);
    EXPECT_GT(rows, 0) << text;
    EXPECT_LE(rows, rows_max) << text;
  }
  // Each call of f() scans the table `calls`.
  int CallsOf(const std::string& text) {
    return Counted("SELECT seq_scan FROM pg_stat_user_tables WHERE relname = 'calls'", text);
  }
  // The plan for `broad` must not serve `narrow`.
  void ExpectPreparedReads(const std::string& statement, const char* broad, const char* narrow,
                           int rows_max) {
    SCOPED_TRACE(statement);
    Run("DEALLOCATE ALL; PREPARE p" + statement);
    Run(absl::StrCat("EXECUTE p(", broad, ")"));
    ExpectReads(absl::StrCat("EXECUTE p(", narrow, ")"), rows_max);
  }

  SqlCluster cluster_;
};

TEST_F(PlanValues, CallsAreInlinedOrRunOnce) {
  ExpectReads("SELECT * FROM since(10) WHERE id = 500", 1);
  ExpectReads("SELECT * FROM since(10) ORDER BY at DESC LIMIT 3", 6);
  ExpectReads("SELECT * FROM c JOIN since(0) s ON s.c = c.id WHERE c.id = 5", 5);
  ExpectReads("SELECT * FROM c, of_customer(c.id) WHERE country = 'IS'", 12);
  ExpectReads("SELECT * FROM o WHERE c = f(7) OR id = f(5)", 8);
  ExpectReads("SELECT * FROM o WHERE c = (SELECT f(7)) OR other IN (SELECT f(5))", 10);
  ExpectReads("SELECT * FROM o WHERE at < f(2)", 12);
  ExpectReads("SELECT * FROM o WHERE f(1) = 2", 1);

  EXPECT_EQ(CallsOf("SELECT * FROM o WHERE c = f(7) OR id = f(5)"), 2);
  EXPECT_EQ(CallsOf("SELECT sum(total * f(2)) FROM o WHERE total <> f(3)"), 2);
  EXPECT_EQ(CallsOf("SELECT CASE WHEN id < 0 THEN f(1) END FROM o"), 0);
  EXPECT_EQ(CallsOf("SELECT f(1) FROM o WHERE total < 0"), 0);
}

TEST_F(PlanValues, PlansFollowTheirParameters) {
  const std::string count = " AS SELECT count(*) FROM o WHERE ";
  ExpectPreparedReads("(int)" + count + "$1 IS NULL OR c = $1", "NULL", "5", 2);
  ExpectPreparedReads("(int)" + count + "c = coalesce($1, c)", "NULL", "5", 2);
  ExpectPreparedReads("(int[])" + count + "cardinality($1) = 0 OR c = ANY ($1)", "'{}'", "'{5}'",
                      2);
  ExpectPreparedReads("(bool)" + count + "CASE WHEN $1 THEN c = 5 ELSE true END", "false", "true",
                      2);
  ExpectPreparedReads("(text)" + count + "status = $1 AND total = 20", "'done'", "'new'", 8);
  ExpectPreparedReads("(text) AS SELECT * FROM c WHERE email LIKE $1", "'%5'", "'U12%'", 22);
  ExpectPreparedReads("(text) AS SELECT * FROM c WHERE country = $1", "'US'", "'IS'", 4);
  ExpectPreparedReads("(int) AS SELECT * FROM o ORDER BY at, total LIMIT $1", "2000", "2", 40);
  ExpectPreparedReads(
      "(bool) AS SELECT * FROM o ORDER BY CASE WHEN $1 THEN at ELSE total END LIMIT 2", "false",
      "true", 4);
  Run("SELECT optional(NULL)");
  ExpectReads("SELECT optional(5)", 2);
  const char* const text = "SELECT count(*) FROM o WHERE $0 = 0 OR c = $0";
  for (int round = 0; round < 3; ++round) Run(absl::Substitute(text, 0));
  ExpectReads(absl::Substitute(text, 5), 2);

  // Each kind of value has its plan by now.
  StatementCache& cache = cluster_.database(1)->core().statements();
  const uint64_t checks = cache.counts().checks;
  for (const int value : {6, 0, 7}) Run(absl::Substitute(text, value));
  EXPECT_EQ(cache.counts().checks, checks);
}

TEST_F(PlanValues, JoinsSearchIndexes) {
  ExpectReads("SELECT id FROM pages, websearch_to_tsquery('w5') query WHERE words @@ query", 2);
  ExpectReads("SELECT id FROM pages WHERE words @@ (SELECT to_tsquery('w5'))", 2);
  for (const char* const link :
       {"doc @> jsonb_build_object('k', c.id)", "tags && ARRAY[c.id]", "title LIKE '%' || c.id"}) {
    ExpectReads(absl::StrCat("SELECT * FROM c LEFT JOIN pages ON ", link, " WHERE c.id = 321"), 4);
  }
  for (const char* const form : {"JOIN o ON $0 WHERE", "LEFT JOIN o ON $0 WHERE",
                                 "WHERE EXISTS (SELECT FROM o WHERE $0) AND",
                                 "WHERE NOT EXISTS (SELECT FROM o WHERE $0) AND"}) {
    for (const char* const link : {"o.c = c.id OR o.other = c.id", "c.id IN (o.c, o.other)"})
      ExpectReads("SELECT * FROM c " + absl::Substitute(form, link) + " c.id <= 5", 45);
  }
}

TEST_F(PlanValues, SortsAndSubqueriesReadFewRows) {
  ExpectReads("SELECT * FROM o ORDER BY at DESC, total LIMIT 10", 100);
  ExpectReads("SELECT * FROM o JOIN c ON c.id = o.c ORDER BY at DESC, email LIMIT 10", 200);
  ExpectReads("SELECT * FROM c ORDER BY lower(email) LIMIT 5", 10);
  ExpectReads("SELECT min(lower(email)), max(lower(email)) FROM c", 4);
  for (const char* const test :
       {"(c, other) IN (SELECT id, id + 1 FROM c)", "(c, other) NOT IN (SELECT id, id + 1 FROM c)",
        "NOT EXISTS (SELECT FROM c WHERE length(email) = o.c)"}) {
    ExpectReads(absl::StrCat("SELECT count(*) FROM o WHERE status = 'new' OR ", test), 7000);
  }
}

}  // namespace
}  // namespace sql
