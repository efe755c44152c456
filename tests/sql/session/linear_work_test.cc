// Routines, schema changes and queries of the catalog: four times the input costs about four times
// the work. The work of all nodes is counted as allocated bytes, because every copy allocates.
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/types/error.h"
#include "tests/sql/exec/work_meter.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

class LinearWork : public testing::Test {
 protected:
  // Runs the text with `size` in place of each @.
  CountedWork Run(const std::string& text, int size = 0) {
    const WorkMeter meter;
    const std::string sized = absl::StrReplaceAll(text, {{"@", absl::StrCat(size)}});
    EXPECT_EQ(cluster_.Run("a", sized).status(), absl::OkStatus()) << sized;
    return meter.work();
  }

  // Repeats the statement with # from 1 to @.
  static std::string ForEach(const std::string& statement) {
    return absl::StrCat("DO $$ BEGIN FOR i IN 1..@ LOOP EXECUTE replace($s$", statement,
                        "$s$, '#', i::text); END LOOP; END $$");
  }

  void ExpectLinear(const std::string& text, int size) {
    const uint64_t small = Run(text, size).allocated_bytes;
    EXPECT_LT(Run(text, 4 * size).allocated_bytes, 5 * small) << text;
  }

  SqlCluster cluster_;
};

TEST_F(LinearWork, ArraysInLoops) {
  Run("CREATE TYPE pair AS (x int, y int);"
      "CREATE DOMAIN words AS varchar(20)[] CHECK (cardinality(VALUE) < 9999);"
      "CREATE FUNCTION f(i int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN i; END'");
  const std::vector<std::pair<const char*, const char*>> loops = {
      {"varchar(20)[]", "a[i] := 'x' || i"},
      {"int[]", "a[i - 1] := i"},
      {"int[]", "a[2 * i] := i"},
      {"int[]", "a[i::bigint] := i"},
      {"int[]", "a[i] := f(a[i - 1])"},
      {"int[] := array_fill(0, ARRAY[2, @])", "a[2][i] := i"},
      {"pair[]", "a[i].y := i"},
      {"int[]", "a := array_append(a, f(i))"},
      {"int[]", "a := a || f(cardinality(a))"},
      {"int[]", "a := a || (SELECT max(g) FROM generate_series(1, 2) g)"},
      {"int[] := '[0:0]={1}'", "a := a || ARRAY[i, i]"},
      {"varchar(20)[]", "a := a || ('x' || i)"},
      {"int[]", "a[2 * i:2 * i + 1] := ARRAY[i, i]"},
      {"int[] := array_fill(0, ARRAY[2, @])", "a[1:2][i:i] := ARRAY[i, i]"},
      {"words", "a[i] := 'x' || i"},
      {"words", "a[i:i] := ARRAY['x' || i]"},
      {"words", "a := a || ('x' || i)::varchar"},
  };
  for (const auto& [type, assignment] : loops) {
    ExpectLinear(absl::StrCat("DO $$ DECLARE a ", type, "; BEGIN FOR i IN 1..@ LOOP ", assignment,
                              "; END LOOP; END $$"),
                 200);
  }
}

TEST_F(LinearWork, AggregatesOfUsers) {
  Run("CREATE FUNCTION add(s int, n int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN s + n; END';"
      "CREATE AGGREGATE total(int) (sfunc = add, stype = int, initcond = 0);"
      "CREATE AGGREGATE list(int) (sfunc = array_append, stype = int[], initcond = '{}')");
  ExpectLinear("SELECT total(g) OVER (ORDER BY g) FROM generate_series(1, @) g", 50);
  ExpectLinear("SELECT cardinality(list(g)) FROM generate_series(1, @) g", 300);
}

TEST_F(LinearWork, ChangesOfManyPartitions) {
  const std::vector<std::string> statements = {
      "ALTER TABLE p@ ADD c int DEFAULT 1",
      "CREATE INDEX ON p@ (c)",
      "ALTER TABLE p@ ALTER c TYPE bigint",
      "ALTER TABLE p@ ADD CHECK (c > 0)",
      "ALTER TABLE p@ DROP c",
      "CREATE TABLE q@ (id int, n int, PRIMARY KEY (id, n)) WITH (interleave_in = 'p@')",
      "TRUNCATE p@ CASCADE",
      "GRANT SELECT ON ALL TABLES IN SCHEMA s@ TO reader",
      "DROP TABLE p@, q@",
  };
  Run("CREATE ROLE reader; GRANT USAGE ON SCHEMA public TO reader");
  std::vector<uint64_t> small;
  for (const int size : {20, 80}) {
    Run("CREATE SCHEMA s@; SET search_path = s@;"
        "CREATE TABLE p@ (id int PRIMARY KEY) PARTITION BY LIST (id)",
        size);
    Run(ForEach("CREATE TABLE p@_# PARTITION OF p@ FOR VALUES IN (#)"), size);
    for (size_t i = 0; i < statements.size(); ++i) {
      // The removal of what the last statement has replaced must not count for this one.
      cluster_.cluster().RunFor(std::chrono::seconds(2));
      const CountedWork work = Run(statements[i], size);
      EXPECT_GE(work.checks, size) << statements[i];
      if (small.size() == i) {
        small.push_back(work.allocated_bytes);
      } else {
        EXPECT_LT(work.allocated_bytes, 5 * small[i]) << statements[i];
      }
    }
  }
}

TEST_F(LinearWork, DefaultsOfManyTables) {
  const std::string query =
      "SELECT a.oid, pg_get_expr(adbin, adrelid) FROM unnest(ARRAY("
      "SELECT oid FROM pg_class WHERE relname LIKE 't@\\_%')) s(t) JOIN pg_attrdef a ON t = "
      "adrelid";
  const std::string create = ForEach("CREATE TABLE t@_# (a int DEFAULT 1, b int DEFAULT 2)");
  Run(create, 10);
  const uint64_t small = Run(query, 10).allocated_bytes;
  Run(create, 40);
  EXPECT_LT(Run(query, 40).allocated_bytes, 4 * small);
}

TEST_F(LinearWork, NestedStarsEndAtALimit) {
  std::string row = "g";
  for (int i = 0; i < 40; ++i) row = absl::StrCat("(ROW(", row, ", 1)).*");
  EXPECT_TRUE(
      HasState(cluster_.Run("a", "SELECT " + row + " FROM generate_series(1, 2) g").status(),
               sqlstate::kStatementTooComplex));
}

TEST_F(LinearWork, TypesThatDoubleEndAtALimit) {
  std::string query = "WITH r0 AS (SELECT NULL::int x)";
  for (int i = 0; i < 40; ++i)
    absl::StrAppend(&query, ", r", i + 1, " AS (SELECT ROW(x, x) x FROM r", i, ")");
  EXPECT_TRUE(HasState(cluster_.Run("a", query + " SELECT FROM r40 ORDER BY x").status(),
                       sqlstate::kLimitExceeded));
  // Each type has 100 fields of the one before.
  const auto create = [](int level) {
    const std::string field = level == 1 ? "int" : absl::StrCat("t", level - 1);
    std::string text = absl::StrCat("CREATE TYPE t", level, " AS (f0 ", field);
    for (int i = 1; i < 100; ++i) absl::StrAppend(&text, ", f", i, " ", field);
    return text + ")";
  };
  Run(create(1));
  Run(create(2));
  EXPECT_TRUE(HasState(cluster_.Run("a", create(3)).status(), sqlstate::kLimitExceeded));
}

}  // namespace
}  // namespace sql
