// Each rewrite of the planner has queries whose plans it changes, and whose results it keeps.
#include "sql/engine/plan/rewrites.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

// The tables have nulls, duplicates, and values that are equal but not the same.
constexpr const char* kRewriteTables[] = {
    "CREATE EXTENSION citext",
    R"(CREATE TABLE big (id int PRIMARY KEY, mid int, kind int, n numeric, tag text);
       CREATE INDEX ON big (mid); CREATE INDEX ON big (kind); CREATE INDEX ON big (lower(tag));
       CREATE INDEX ON big (n) WHERE kind = 1; CREATE INDEX ON big USING gin ((ARRAY[mid, id]));
       CREATE TABLE mid (id int PRIMARY KEY, few int, n numeric, f float8, name citext);
       CREATE TABLE few (id int, mask int, n numeric, f float8, name citext);
       CREATE TABLE part (id int PRIMARY KEY, v int) PARTITION BY RANGE (id);
       CREATE TABLE part1 PARTITION OF part FOR VALUES FROM (0) TO (10);
       CREATE TABLE part2 PARTITION OF part DEFAULT;
       CREATE UNIQUE INDEX ON part ((id * 7 % 23)) WITH (across_partitions) WHERE v > 0)",
    R"(INSERT INTO big SELECT i, nullif(i % 70, 7), i % 3, round(i % 500, i % 2),
         CASE WHEN i % 2 = 0 THEN 'T' ELSE 't' END || i % 401 FROM generate_series(1, 1100) i)",
    R"(INSERT INTO mid SELECT i, nullif(i % 6, 5), round(i % 5, i % 3),
         (ARRAY['0', '-0', 'NaN', '1', NULL])[1 + i % 5]::float8,
         (ARRAY['a', 'A', 'b', NULL])[1 + i % 4] FROM generate_series(1, 60) i;
       INSERT INTO few VALUES (1, 1, 1.0, 0, 'a'), (1, 2, 1.00, '-0', 'A'), (2, 3, 2, 'NaN', 'B'),
         (NULL, NULL, NULL, NULL, NULL);
       INSERT INTO part SELECT i, i % 4 FROM generate_series(1, 20) i)",
    R"(CREATE VIEW guarded WITH (security_barrier) AS SELECT * FROM mid WHERE few > 0;
       CREATE FUNCTION twice(int) RETURNS int STRICT IMMUTABLE LANGUAGE sql
         AS 'SELECT coalesce($1, 1) * 2';
       CREATE FUNCTION of_few(int) RETURNS SETOF mid STABLE LANGUAGE sql
         AS 'SELECT * FROM mid WHERE few = $1';
       CREATE FUNCTION same(a int) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN a; END';
       CREATE FUNCTION given(query text) RETURNS SETOF text LANGUAGE plpgsql
         AS 'BEGIN RETURN QUERY EXECUTE query USING 3; END')",
    "ANALYZE"};

struct RewriteCase {
  std::string_view rewrite;
  const char* query;
};
constexpr RewriteCase kRewriteCases[] = {
    {"inline_functions", "SELECT twice(few) FROM mid"},
    {"inline_tables", "SELECT f.id, m FROM few f LEFT JOIN of_few(f.id) m ON m.id < 20"},
    {"inline_with", "WITH w AS (SELECT * FROM mid) SELECT * FROM w WHERE id = 5"},
    {"semi_joins", "SELECT id FROM mid WHERE few IN (SELECT id FROM few)"},
    {"semi_joins", "SELECT id FROM mid WHERE few NOT IN (SELECT id FROM few)"},
    {"semi_joins", "SELECT id FROM mid WHERE (few, n) NOT IN (SELECT id, n FROM few WHERE id > 0)"},
    {"semi_joins", "SELECT id FROM mid WHERE NOT EXISTS (SELECT FROM few WHERE few.f = mid.f)"},
    {"lift_exists", R"(SELECT id FROM mid m WHERE EXISTS (SELECT FROM few WHERE few.id = m.few
       AND EXISTS (SELECT FROM part WHERE part.id = m.id)))"},
    {"drop_order", "SELECT id FROM mid WHERE n IN (SELECT DISTINCT n FROM few ORDER BY n)"},
    {"drop_order", "SELECT id FROM mid WHERE EXISTS (SELECT FROM few WHERE id = mid.few LIMIT 1)"},
    {"delay_columns", "SELECT x FROM (SELECT id, few + 1 AS x FROM mid) q JOIN few USING (id)"},
    {"delay_columns", R"(SELECT x, y FROM few FULL JOIN
       (SELECT id, few + 1 AS x, coalesce(few + 1, 0) AS y FROM mid) q USING (id))"},
    {"delay_columns", R"(SELECT x FROM few LEFT JOIN
       (SELECT id, (SELECT count(*) FROM part WHERE v = few) AS x FROM mid) q USING (id)
       WHERE x > 0)"},
    {"fold_conditions", "SELECT count(*) FROM mid, few WHERE mid.id > NULL + 1 OR 1 > 2"},
    {"normal_form", "SELECT id FROM mid WHERE NOT (id >= 5 OR (few = 1) IS TRUE) = true"},
    {"cheap_terms_first", "SELECT id FROM mid WHERE few + 1 > 2 AND name = 'a'"},
    {"factor_or", R"(SELECT m.id FROM mid m, few f
       WHERE (m.few = f.id AND m.n = f.n) OR (m.few = f.id AND f.mask = 3))"},
    {"factor_or", R"(SELECT id FROM mid
       WHERE (few = 1 AND id / few > 9) OR (few = 2 AND id / few > 9 AND n + 1 > 2))"},
    {"restrict_by_or", R"(SELECT m.id FROM mid m, few f
       WHERE (m.few = 1 AND f.mask = 2) OR (m.few IS NULL AND f.mask IS NULL))"},
    {"carry_constants", "SELECT m.n FROM mid m JOIN few f USING (n) WHERE f.n = 1.000"},
    {"carry_constants", R"(SELECT c FROM few f LEFT JOIN
       (SELECT name, count(*) AS c FROM mid GROUP BY name) g USING (name) WHERE f.name = 'A')"},
    {"push_into_joins", R"(SELECT m.id, f.mask FROM mid m LEFT JOIN few f
       ON f.id = m.few AND f.mask > 1 AND m.id > 9 WHERE m.id < 30)"},
    {"push_into_joins", R"(SELECT m.id, f.mask FROM mid m RIGHT JOIN few f
       ON f.id = m.few AND m.id > 50 WHERE f.mask IS DISTINCT FROM 2)"},
    {"push_below_columns", "SELECT id FROM (SELECT id, few > 2 AS x FROM mid) q WHERE x IS NULL"},
    {"push_below_groups", R"(SELECT c FROM (SELECT n, count(*) AS c FROM mid GROUP BY n) q
       WHERE n = 1 AND scale(n) = 1)"},
    {"push_below_groups", "SELECT few, count(*) FROM mid GROUP BY ROLLUP (few) HAVING few IS NULL"},
    {"push_below_distinct", R"(SELECT id FROM
       (SELECT DISTINCT ON (name) name, id FROM mid ORDER BY name, id) q
       WHERE name < 'c' AND name::text <> 'A' AND id > 1)"},
    {"push_below_windows", R"(SELECT id, r FROM (SELECT id, few, name,
       rank() OVER (PARTITION BY few, name ORDER BY id) AS r, count(*) OVER (PARTITION BY name) FROM mid) q
       WHERE name = 'a' AND name::text = 'A' AND few > 1)"},
    {"push_below_sort", "SELECT id FROM (SELECT * FROM mid ORDER BY n) q WHERE few = 1"},
    {"push_below_barrier", "SELECT id FROM guarded WHERE id < 20 AND 4 / few > 1"},
    {"push_into_sets", R"(SELECT * FROM (SELECT few FROM mid UNION ALL SELECT id FROM few) q
       WHERE few IS NULL)"},
    {"push_into_sets", R"(SELECT count(*) FROM (SELECT n FROM mid EXCEPT SELECT n FROM few) q
       WHERE n > 0 AND n::text <> '1.0')"},
    {"push_into_sets", R"(SELECT * FROM (SELECT few FROM mid INTERSECT ALL SELECT id FROM few) q
       WHERE few + 1 < 3)"},
    {"reduce_outer_joins", R"(SELECT m.id FROM mid m LEFT JOIN few f ON f.id = m.few
       WHERE f.mask > 1 OR NOT f.n = 2)"},
    {"reduce_outer_joins", R"(SELECT m.id, f.mask FROM mid m FULL JOIN few f ON f.id = m.few
       WHERE m.n IN (1, NULL))"},
    {"delay_left_join", R"(SELECT b.id, m.id FROM big b LEFT JOIN mid m ON m.id = b.mid + 59
       JOIN few f ON f.id = b.id WHERE m.id IS NULL)"},
    {"delay_subquery", R"(SELECT id FROM mid m WHERE few IN (SELECT id FROM few)
       AND (SELECT count(*) FROM part WHERE part.id = m.id) > 0)"},
    {"drive_by_right", "SELECT id FROM mid WHERE (n, f, name) IN (SELECT n, f, name FROM few)"},
    {"drive_by_right", R"(SELECT id FROM mid m WHERE name IN (SELECT name FROM few)
       AND EXISTS (SELECT FROM few WHERE m.id & mask = few.id))"},
    {"one_time_filters", R"(SELECT (SELECT count(*) FROM mid m JOIN part p USING (id)
       WHERE f.mask > 1 AND p.v + f.mask > 3) FROM few f)"},
    {"drop_unused", R"(SELECT id FROM (SELECT id, few + 1, rank() OVER (ORDER BY n) FROM mid
       UNION ALL SELECT id, mask + 1, count(*) FROM few GROUP BY 1, 2) q)"},
    {"join_order", R"(SELECT b.id FROM big b, mid m, part p
       WHERE b.mid = m.id AND m.few = p.v AND b.id < 30)"},
    {"complete_equalities", R"(SELECT b.id FROM few f, big b, mid m
       WHERE f.id = b.mid AND b.mid = m.id)"},
    {"lookup_joins", "SELECT f.id, b.id FROM few f LEFT JOIN big b ON b.id = f.id AND b.kind = 1"},
    {"first_match", "SELECT id FROM few f WHERE EXISTS (SELECT FROM big WHERE kind = f.mask)"},
    {"merge_joins", "SELECT m.id, p.id FROM mid m LEFT JOIN mid p ON p.id = m.id AND p.few > 2"},
    {"hash_joins", "SELECT m.id, f.mask FROM mid m FULL JOIN few f ON f.f = m.f AND f.n = m.n"},
    {"hash_joins", "SELECT m.id, f.mask FROM mid m JOIN few f USING (name)"},
    {"hashed_scans", "SELECT id, (SELECT sum(mask) FROM few WHERE n = m.n AND f = m.f) FROM mid m"},
    {"index_scans", "SELECT id FROM big WHERE mid IN (1, NULL, 1) OR mid = 7"},
    {"index_scans", "SELECT id FROM big WHERE mid IS NULL"},
    {"secondary_indexes", "SELECT id FROM big WHERE mid IN (1, NULL, 1) OR mid = 7"},
    {"index_unions", "SELECT id FROM big WHERE mid = 3 OR id = 73 OR id = 4"},
    {"partial_indexes", "SELECT id FROM big WHERE kind = 1 AND n = 4.00"},
    {"expression_indexes", "SELECT id FROM big WHERE lower(tag) = 't7'"},
    {"skip_sort", "SELECT id FROM big ORDER BY mid DESC, id DESC LIMIT 20"},
    {"skip_sort", "SELECT kind, count(*) FROM big GROUP BY kind ORDER BY kind"},
    {"early_limit", R"(SELECT m.id FROM mid m LEFT JOIN few f ON f.id = m.few
       ORDER BY m.id LIMIT 3 OFFSET 1)"},
    {"extremes", "SELECT max(mid) FROM big"},
    {"extremes", "SELECT min(mid), max(mid), max(id) FROM big"},
    {"extremes", "SELECT min(mid), max(mid) FROM (SELECT mid FROM big UNION ALL SELECT 99) q"},
    {"prune_partitions", "SELECT id FROM part WHERE NOT (id < 10 OR id IN (11, 12))"},
    {"home_first", "SELECT id FROM part WHERE id * 7 % 23 = 6 AND v > 0 ORDER BY id"},
    {"home_first", "SELECT id FROM part WHERE id * 7 % 23 = 7 AND v > 1"},
    {"hashed_subqueries",
     "SELECT id, (few, n) NOT IN (SELECT id, n FROM few WHERE id > 0) FROM mid"},
    {"parameter_values", "SELECT id::text FROM big WHERE $1 IS NULL OR mid = $1"},
    {"call_once", "SELECT id FROM big WHERE mid = same(3) OR id = same(4)"},
    {"search_joins", "SELECT f.id, b.id FROM few f LEFT JOIN big b ON f.id IN (b.id, b.mid)"},
    {"search_joins", R"(SELECT id FROM few f
       WHERE EXISTS (SELECT FROM big WHERE ARRAY[mid, id] @> ARRAY[f.mask]))"},
    {"sort_ties", "SELECT id FROM big ORDER BY mid DESC, n, id LIMIT 20"},
    {"expression_indexes", "SELECT lower(tag) FROM big ORDER BY 1 DESC LIMIT 5"},
    {"at_shards", "SELECT n::int % 7, count(mid), sum(n), min(tag) FROM big GROUP BY 1"},
    {"pull_up", R"(SELECT f.id, q FROM few f LEFT JOIN
       (SELECT id, coalesce(mid, 0) AS m, 1 AS one FROM big) q ON q.id = f.mask + 6)"},
    {"pull_up", R"(SELECT x FROM few f JOIN
       (SELECT b.id, b.id + m.few AS x FROM big b JOIN mid m ON m.id = b.mid) q USING (id))"},
    {"semi_join_first", R"(SELECT b.id, m.n FROM big b LEFT JOIN mid m ON m.id = b.kind
       WHERE b.mid IN (SELECT id FROM few) AND m.few IS DISTINCT FROM 1)"},
    {"subquery_lookups", R"(SELECT f.id, c FROM few f LEFT JOIN
       (SELECT mid, count(*) AS c FROM big GROUP BY mid) g ON g.mid = f.id)"},
    {"subquery_lookups", R"(SELECT mask FROM few f WHERE NOT EXISTS (SELECT FROM
       (SELECT id FROM big UNION ALL SELECT -id FROM big b WHERE b.id < 0) u WHERE u.id = f.id - 1))"},
    {"subquery_lookups", R"(SELECT f.id, l.id FROM few f LEFT JOIN
       LATERAL (SELECT id FROM big WHERE kind < f.mask) l ON l.id = f.id)"},
    {"drop_joins", R"(SELECT f.id FROM few f LEFT JOIN mid m ON m.id = f.id
       LEFT JOIN (SELECT DISTINCT name FROM mid) d ON d.name = m.name)"},
    {"merge_unions", R"(SELECT * FROM (SELECT mid FROM big UNION ALL SELECT id FROM few) q
       ORDER BY mid DESC LIMIT 20)"},
    {"limit_windows", R"(SELECT id FROM (SELECT id, rank() OVER (ORDER BY n) AS r FROM mid) q
       WHERE r <= 13)"},
    {"limit_windows", "SELECT id, sum(few) OVER (ORDER BY id) FROM mid ORDER BY id LIMIT 7"},
};

class RewritesTest : public testing::Test {
 protected:
  // Returns the sorted rows. A query that tests $1 runs with a parameter.
  std::vector<std::string> Run(std::string text, const std::string& client = "on") {
    if (absl::StrContains(text, "$1 IS")) text = absl::StrCat("SELECT given($q$", text, "$q$)");
    Client& ran = cluster_.Run(client, text);
    EXPECT_EQ(ran.status(), absl::OkStatus()) << text;
    std::vector<std::string> rows = ran.TakeRows();
    std::ranges::sort(rows);
    return rows;
  }
  void Disable(const std::string& names, const std::string& client) {
    Run(absl::StrCat("SET isochron.disabled_rewrites = '", names, "'"), client);
  }

  SqlCluster cluster_;
};

TEST_F(RewritesTest, EachRewriteChangesThePlanAndKeepsTheResult) {
  for (const char* const statement : kRewriteTables) Run(statement);
  std::vector<std::string> all;
  for (const auto& [rewrite, name] : RewriteNames()) {
    EXPECT_EQ(static_cast<size_t>(rewrite), all.size());
    EXPECT_GT(std::ranges::count(kRewriteCases, name, &RewriteCase::rewrite), 0) << name;
    all.emplace_back(name);
  }
  // Without these two, joins would compare all pairs of rows.
  std::erase(all, "hash_joins");
  std::erase(all, "hashed_scans");
  Disable(absl::StrJoin(all, ","), "plain");
  for (const auto& [rewrite, query] : kRewriteCases) {
    SCOPED_TRACE(absl::StrCat(std::string(rewrite), ": ", query));
    Disable(std::string(rewrite), "off");
    const std::string explain = absl::StrCat("EXPLAIN ", query);
    EXPECT_NE(Run(explain), Run(explain, "off"));
    const std::vector<std::string> rows = Run(query);
    EXPECT_EQ(rows, Run(query, "off"));
    EXPECT_EQ(rows, Run(query, "plain"));
  }
}

TEST_F(RewritesTest, SessionsWithOtherRewritesShareNoPlan) {
  Run("CREATE TABLE t (n int, d int); INSERT INTO t VALUES (1, 0)");
  Disable("Cheap_Terms_First, hash_joins", "off");
  const std::string query = "SELECT n FROM t WHERE n / d > n AND d = n";
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(ReportOf(cluster_.Run("off", query).status()).sqlstate, "22012");
    EXPECT_THAT(Run(query), testing::IsEmpty());
  }
}

TEST_F(RewritesTest, TheSettingRefusesAnUnknownName) {
  const Client& ran = cluster_.Run("on", "SET isochron.disabled_rewrites = hash_joins, magic");
  EXPECT_EQ(ReportOf(ran.status()).sqlstate, "22023");
  EXPECT_THAT(ReportOf(ran.status()).hint, testing::HasSubstr("drive_by_right"));
}

}  // namespace
}  // namespace sql
