"""Tests that scans of many pages give PostgreSQL's results, for many types and on every node.

Usage: long_scans_test.py ISOCHRON
"""

import sys
import unittest

import databases

ISOCHRON = sys.argv.pop(1)
INTERLEAVED = "WITH (interleave_in = 'parent')"
DIGEST = "SELECT md5(string_agg(w::text, '' ORDER BY k)) FROM w;"
SETUP = f"""
CREATE TYPE mood AS ENUM ('a', 'b', 'c');
CREATE TYPE pair AS (x int, y text);
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TABLE parent (id int PRIMARY KEY, n int);
CREATE TABLE child (id int, line int, n int, PRIMARY KEY (id, line)) {INTERLEAVED};
INSERT INTO parent SELECT i, i % 7 FROM generate_series(1, 2000) i;
INSERT INTO child SELECT id, line, n + 9 FROM parent, generate_series(1, 2) line;
CREATE TABLE w (k text PRIMARY KEY, m mood, p pair, d positive, n numeric, c char(5), v varchar(9),
  a int[], j jsonb, f float8, t interval, b bigint);
INSERT INTO w SELECT md5(i::text), (ARRAY['a', 'b', 'c'])[i % 3 + 1]::mood, (i % 9, 'x')::pair, i,
  (i % 100)::numeric(9, 2), i % 50, i % 50, ARRAY[i % 70],
  jsonb_build_object('a', (i % 60)::numeric(5, 1)), -(i % 40)::float8, i % 90 * interval '1 day',
  i % 500 FROM generate_series(1, 9000) i;
ALTER TABLE w ADD late mood DEFAULT 'b';
"""
# A column, and a value that equals some of its values. Most have another representation.
KEYS = {
    "m": "'b'::mood", "late": "'b'::mood", "p": "(3, 'x')::pair", "d": "8000::bigint", "n": "5.000",
    "c": "'7'::varchar", "v": "'7'::char(4)", "a": "ARRAY[3]", "j": """'{"a": 3}'::jsonb""",
    "f": "0::real", "t": "interval '1 month'", "b": "3::smallint",
}
JOINS = "".join(
    f"SELECT count(k) FROM (VALUES ({value})) s (x) {kind} JOIN w ON {column} = x;"
    for column, value in KEYS.items() for kind in ("INNER", "LEFT")
)
QUERIES = f"""{DIGEST} {JOINS}
SELECT b FROM w INTERSECT ALL VALUES (3), (3), (NULL);
SELECT k FROM w ORDER BY m DESC, p, j DESC, a, k LIMIT 3;
SELECT count(*), sum(n) FROM parent;
SELECT count(*), sum(DISTINCT n) FROM parent;
SELECT count(*), sum(DISTINCT n) FROM child;
BEGIN;
DECLARE early CURSOR FOR SELECT d FROM w ORDER BY k;
MOVE 3000 early;
UPDATE w SET d = d + 1 WHERE b = 7;
DELETE FROM w WHERE b > 400;
MOVE 4000 early;
FETCH 3 early;
SELECT sum(d) FROM w;
{DIGEST}
ROLLBACK;
"""


@unittest.skipUnless(databases.HAS_POSTGRESQL, "PostgreSQL is not installed")
class LongScans(unittest.TestCase):
    def test_results(self):
        theirs = self.enterContext(databases.postgresql())
        expected = theirs.psql(SETUP.replace(INTERLEAVED, "") + QUERIES)
        nodes = self.enterContext(databases.isochron(ISOCHRON, 3))
        nodes[0].psql(SETUP)
        for node in nodes:
            self.assertEqual(expected, node.psql(QUERIES))


if __name__ == "__main__":
    unittest.main()
