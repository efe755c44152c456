"""Crosses shapes of views with uses of them, and counts the rows that each statement reads.

A statement must give PostgreSQL's result, and read at most ten times as many rows. Where PostgreSQL
reads a whole table for a few rows, the node must still read only a few.
"""

import contextlib
import re
import sys
import unittest

import databases
from crossings import SKIPPED

# Each customer has five orders and two old ones. `part` has the same rows as `o`.
TABLES = """
CREATE TABLE c (id int PRIMARY KEY, name text, boss int, UNIQUE (name));
CREATE TABLE o (id int PRIMARY KEY, c int, other int, at int, total int, note text);
CREATE TABLE old (LIKE o INCLUDING ALL);
CREATE TABLE part (LIKE o INCLUDING ALL) PARTITION BY HASH (id);
CREATE TABLE part0 PARTITION OF part FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE part1 PARTITION OF part FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE pick (id int PRIMARY KEY, c int);
CREATE INDEX ON o (c, at); CREATE INDEX ON o (other); CREATE INDEX ON o (at);
CREATE INDEX ON old (c); CREATE INDEX ON old (other); CREATE INDEX ON old (at);
CREATE INDEX ON part (c); CREATE INDEX ON part (other); CREATE INDEX ON part (at);
CREATE INDEX ON c (boss);
INSERT INTO c SELECT n, 'c' || n, n / 3 + 1 FROM generate_series(1, 1000) n;
INSERT INTO o SELECT n, n % 1000 + 1, n * 7 % 1000 + 1, 2 * n, n % 97,
  CASE WHEN n % 2 = 0 THEN 'N' || n END FROM generate_series(1, 5000) n;
INSERT INTO old SELECT -id, c, other, at - 1, total, note FROM o WHERE id <= 2000;
INSERT INTO part SELECT * FROM o WHERE id <= 3000;
INSERT INTO pick VALUES (1, 17), (2, 500), (3, NULL), (4, 2000);
ANALYZE;
"""

_ALL = "id, c, at, total"
_SUMS = "(SELECT c, sum(total) AS total FROM o GROUP BY c)"
_BOTH = f"SELECT {_ALL} FROM o UNION ALL SELECT {_ALL} FROM old"

# Each view has the columns id, c, at and total. These can give their rows in the order of `at`.
ORDERED = {
    "doubled": "SELECT id, c, at, total * 2 AS total FROM o",
    "labelled": "SELECT id, c::bigint, at::bigint, coalesce(length(note), 0) AS total FROM o",
    "nested": "SELECT id, c, at, coalesce(total + 1, 0) AS total FROM labelled WHERE total < 9",
    "joined": "SELECT o.id, o.c, at, total / d.boss AS total FROM o JOIN c d ON d.id = o.other",
    "left_joined": "SELECT o.id, o.c, at, d.boss AS total FROM o LEFT JOIN c d ON d.id = o.other",
    "unused": f"SELECT o.id, o.c, at, o.total FROM o LEFT JOIN {_SUMS} s ON s.c = o.other "
    "LEFT JOIN c d ON d.id = s.c",
    "counted": "SELECT id, c, at, (SELECT count(*) FROM c WHERE boss = other) AS total FROM o",
    "guarded WITH (security_barrier)": f"SELECT {_ALL} FROM o WHERE total <> 3",
    "partitioned": "SELECT id, c, at, coalesce(total, 0) AS total FROM part",
    "appended": _BOTH,
    "appended_views": "TABLE joined UNION ALL TABLE partitioned UNION ALL SELECT 0, 17, 0, 0",
    "appended_join": "SELECT a.id, a.c, at, d.boss AS total FROM appended a "
    "JOIN c d ON d.id = a.c",
}
UNORDERED = {
    "united": _BOTH.replace("UNION ALL", "UNION"),
    "subtracted": _BOTH.replace("UNION ALL", "EXCEPT"),
    "grouped": "SELECT min(id) AS id, c, max(at) AS at, sum(total) AS total FROM o GROUP BY c",
    "grouped_union": "SELECT min(id) AS id, c, max(at) AS at, count(*) AS total FROM appended "
    "GROUP BY c HAVING count(*) > 1",
    "with_sums": f"SELECT d.id, d.id AS c, boss AS at, total FROM c d LEFT JOIN {_SUMS} s "
    "ON s.c = d.id",
    "different": "SELECT DISTINCT c AS id, c, at % 2 AS at, total FROM o",
    "latest": f"SELECT DISTINCT ON (c) {_ALL} FROM o ORDER BY c, at DESC",
    "numbered": "SELECT id, c, at, row_number() OVER (PARTITION BY c ORDER BY at) AS total FROM o",
    "first_two": "SELECT * FROM numbered WHERE total <= 2",
    "running": "SELECT id, c, at, sum(total) OVER (PARTITION BY c ORDER BY at) AS total "
    "FROM appended",
    "sorted": f"SELECT {_ALL} FROM o ORDER BY total",
    "not_old": f"SELECT {_ALL} FROM o WHERE NOT EXISTS (SELECT FROM old WHERE old.id = -o.id)",
}

LOOKUPS = [
    "SELECT * FROM @ v WHERE c = 17",
    "SELECT v.* FROM c JOIN @ v ON v.c = c.id WHERE c.name = 'c17'",
    "SELECT p.id, v FROM pick p LEFT JOIN @ v ON v.c = p.c",
    "SELECT p.id, v.total FROM @ v RIGHT JOIN pick p ON v.c = p.c + 1 AND v.at > p.id",
    "SELECT id FROM pick p WHERE EXISTS (SELECT FROM @ v WHERE v.c = p.c)",
    "SELECT id FROM pick p WHERE NOT EXISTS (SELECT FROM @ v WHERE v.c = p.c AND total / 2 > p.id)",
    "SELECT id FROM pick WHERE c IN (SELECT c FROM @)",
    "SELECT * FROM @ v WHERE c IN (SELECT c FROM pick)",
    "SELECT v.id, d.name FROM @ v LEFT JOIN c d ON d.id = v.at WHERE v.c IN (SELECT c FROM pick)",
    "SELECT p.id, l.* FROM pick p LEFT JOIN LATERAL (SELECT * FROM @ v WHERE v.at > p.id) l "
    "ON l.c = p.c",
    "SELECT p.id, v.id, d.name FROM pick p LEFT JOIN (@ v JOIN c d ON d.id = v.c) ON v.c = p.c",
    "WITH w AS (TABLE @) SELECT w.total, d.name FROM pick JOIN w USING (c) JOIN c d ON d.id = w.c",
    "UPDATE c SET boss = 0 FROM @ v, pick p WHERE v.c = c.id AND c.id = p.c RETURNING c.id",
    "DELETE FROM pick p WHERE NOT EXISTS (SELECT FROM @ v WHERE v.c = p.c) RETURNING id",
]
ENDS = [
    "SELECT at FROM @ ORDER BY at DESC LIMIT 5",
    "SELECT v.at, d.name FROM @ v JOIN c d ON d.id = v.c WHERE at > 9 ORDER BY at LIMIT 5",
    "SELECT v.at, d.name FROM @ v LEFT JOIN c d ON d.id = v.c WHERE at > 9 ORDER BY at LIMIT 5",
    "SELECT max(at) FROM @",
    "SELECT min(at), max(at) FROM @",
]
_KINDS = "(SELECT 'new' AS kind, * FROM o UNION ALL SELECT 'old', * FROM old WHERE c = 3) k"
OTHERS = [
    "SELECT o.id, c.name FROM o LEFT JOIN c ON c.id = o.c WHERE o.other IN (SELECT c FROM pick)",
    "SELECT o.id FROM o LEFT JOIN c ON c.id = o.c + 1000 WHERE c.id IS NULL "
    "AND o.other IN (SELECT c FROM pick)",
    "DELETE FROM o WHERE other IN (SELECT c FROM pick) "
    "AND NOT EXISTS (SELECT FROM old WHERE old.id = -o.id) RETURNING id",
    "SELECT p.id, o.id FROM pick p JOIN (c LEFT JOIN o ON o.c = c.id) ON o.other = p.c",
    f"SELECT id FROM {_KINDS} WHERE kind = 'old'",
    f"SELECT id FROM {_KINDS} WHERE kind = CASE WHEN now() > '2000-01-01' THEN 'old' END",
    "SELECT id FROM (SELECT id, row_number() OVER (ORDER BY at DESC) n FROM o) q WHERE n <= 3",
    "SELECT id FROM (SELECT id, rank() OVER (ORDER BY other) n FROM o) q WHERE n < 3",
    "SELECT id, sum(total) OVER (ORDER BY at) FROM o ORDER BY at LIMIT 3",
    "SELECT DISTINCT other FROM o ORDER BY other LIMIT 3",
    "SELECT at FROM o UNION SELECT at FROM old ORDER BY 1 LIMIT 3",
    f"SELECT p.id FROM pick p LEFT JOIN {_SUMS} s ON s.c > 0 AND s.c = p.c / (p.id - 9)",
    "SELECT p.id FROM pick p LEFT JOIN (SELECT DISTINCT total FROM o) d ON d.total = p.c",
    "SELECT p.id FROM pick p LEFT JOIN (SELECT total, count(*) FROM o GROUP BY 1) g ON total = c",
    "SELECT id FROM guarded WHERE 100 / (total - 3) < 9 ORDER BY at LIMIT 3",
]
# Each level of this query looks a row up in the one below.
_LEVEL = ", s{1} AS (SELECT o.id, s.c FROM o LEFT JOIN s{0} s ON s.id = o.other)"
OTHERS.append(
    "WITH s0 AS (TABLE o)" + "".join(_LEVEL.format(n, n + 1) for n in range(12))
    + " SELECT s.c FROM pick p LEFT JOIN s12 s ON s.id = p.c"
)

FEW_ROWS = 300


def rows_scanned(step: dict) -> float:
    """Counts the rows that a step of PostgreSQL's plan and those below it have read."""
    own = step["Actual Rows"] + step.get("Rows Removed by Filter", 0)
    below = sum(rows_scanned(inner) for inner in step.get("Plans", []))
    return below + (max(1, own) * step["Actual Loops"] if "Relation Name" in step else 0)


def undone(cursor, statement: str) -> list:
    cursor.execute("BEGIN")
    try:
        cursor.execute(statement)
        return cursor.fetchall()
    finally:
        cursor.execute("ROLLBACK")


class ReadsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        running = cls.enterClassContext(contextlib.ExitStack())
        (node,) = running.enter_context(databases.isochron(BINARY, 1))
        server = running.enter_context(databases.postgresql())
        cls.ours = running.enter_context(node.cursor())
        cls.theirs = running.enter_context(server.cursor())
        views = [f"CREATE VIEW {name} AS {query}" for name, query in (ORDERED | UNORDERED).items()]
        for cursor in cls.ours, cls.theirs:
            for statement in TABLES.split(";")[:-1] + views:
                cursor.execute(statement)

    def run_both(self, statement):
        """Compares the results, and returns the node's plan and the rows that it has read."""
        self.assertCountEqual(undone(self.ours, statement), undone(self.theirs, statement))
        plan = "\n".join(line for line, in undone(self.ours, f"EXPLAIN ANALYZE {statement}"))
        return plan, sum(map(int, re.findall(r"Rows Read: (\d+)", plan)))

    def check(self, statements):
        for statement in statements:
            with self.subTest(statement):
                plan, read = self.run_both(statement)
                explain = f"EXPLAIN (ANALYZE, FORMAT JSON) {statement}"
                theirs = rows_scanned(undone(self.theirs, explain)[0][0][0]["Plan"])
                self.assertGreater(read, 0, plan)
                self.assertLessEqual(read, min(FEW_ROWS, 10 * theirs), f"\n{plan}")

    def cross(self, views, uses):
        self.check(use.replace("@", view.split()[0]) for view in views for use in uses)

    def test_conditions_and_lookups_pass_into_views(self):
        self.cross(ORDERED | UNORDERED, LOOKUPS)

    def test_orders_and_limits_pass_into_views(self):
        self.cross(ORDERED, ENDS)

    def test_other_queries(self):
        self.check(OTHERS)

    def test_a_hash_join_takes_over_from_too_many_lookups(self):
        # The planner expects few rows of this series.
        many = "(SELECT n FROM generate_series(1, 1500) n WHERE n % 1 = 0 AND n * 0 = 0) m"
        for statement in (
            f"SELECT n, total FROM {many} JOIN grouped ON c = n",
            f"SELECT n, id FROM {many} LEFT JOIN appended ON c = n AND total / 2 > n % 50",
            f"SELECT n FROM {many} WHERE EXISTS (SELECT FROM first_two WHERE c = n)",
            f"SELECT n FROM {many} WHERE NOT EXISTS (SELECT FROM appended WHERE c = n)",
        ):
            with self.subTest(statement):
                plan, read = self.run_both(statement)
                self.assertIn("lookups: Hash of", plan)
                self.assertLess(read, 3 * 7000, plan)


if __name__ == "__main__":
    if not databases.HAS_POSTGRESQL:
        sys.exit(SKIPPED)
    BINARY = sys.argv.pop(1)
    unittest.main()
