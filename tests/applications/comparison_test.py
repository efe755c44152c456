"""Seeded comparisons with PostgreSQL: inverted indexes, large objects and scrollable cursors.

Usage: comparison_test.py ISOCHRON [TEST...]. Exits with 77 if PostgreSQL 15 is not installed.
"""

import json
import random
import sys
import tempfile
import unittest
from pathlib import Path

import psycopg2

from databases import HAS_POSTGRESQL, Database, isochron, postgresql

ISOCHRON = sys.argv.pop(1)


def outcome(cursor, text):
    try:
        cursor.execute(text)
    except psycopg2.Error as error:
        return error.pgcode
    return cursor.statusmessage, cursor.description and cursor.fetchall()


class Comparison(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.servers = [cls.enterClassContext(postgresql())]
        cls.servers += cls.enterClassContext(isochron(ISOCHRON, 1))

    def setUp(self):
        self.random = random.Random(1)
        self.theirs, self.ours = (self.enterContext(server.cursor()) for server in self.servers)

    def same(self, text, fails=False):
        expected = outcome(self.theirs, text)
        self.assertEqual(fails, isinstance(expected, str), (text, expected))
        self.assertEqual(expected, outcome(self.ours, text), text)

    def document(self, depth):
        kind, size = self.random.randrange(4), self.random.randrange(3)
        if depth == 0 or kind == 0:
            return self.random.choice([1, 1.0, 2, "1", "a", "b", True, None])
        if kind == 1:
            return [self.document(depth - 1) for _ in range(size)]
        return {key: self.document(depth - 1) for key in self.random.sample("abc", size)}

    def value(self, kind):
        if self.random.random() < 0.05:
            return f"NULL::{kind}"
        if kind == "jsonb":
            return f"'{json.dumps(self.document(2))}'::jsonb"
        words = self.random.choices([*"aabbcd", "NULL"], k=self.random.randrange(4))
        return f"'{{{','.join(words)}}}'::text[]"

    def condition(self):
        document, words = self.value("jsonb"), self.value("text[]")
        return self.random.choice([
            f"body @> {document}", f"{document} <@ body", f"body -> 'a' @> {document} AND id > 9",
            f"body ? ({words})[1]", f"body ?| {words}", f"body ?& {words}",
            *(f"tags {operator} {words}" for operator in ("@>", "<@", "&&", "=")),
        ])

    def test_inverted_indexes_follow_writes(self):
        rows = (f"({n}, {self.value('jsonb')}, {self.value('text[]')})" for n in range(1500))
        self.same("CREATE TABLE t (id int PRIMARY KEY, body jsonb, tags text[])")
        self.same("CREATE INDEX part ON t USING gin ((body -> 'a') jsonb_path_ops) WHERE id > 9")
        self.same(f"INSERT INTO t VALUES {','.join(rows)}")
        self.same("CREATE INDEX whole ON t USING gin (body, tags)")
        for index, condition in (
            ("whole", "body ? 'a'"), ("whole", "tags && '{a}' LIMIT 1"),
            ("part", "body -> 'a' @> '1' AND id > 9"),
        ):
            plan = outcome(self.ours, f"EXPLAIN SELECT * FROM t WHERE {condition}")
            self.assertIn(f"Index Scan using {index}", str(plan))
        for step in range(30):
            body, tags = self.value("jsonb"), self.value("text[]")
            some = f"WHERE {self.condition()} AND id % 30 = {step}"
            self.same(self.random.choice([
                f"UPDATE t SET body = {body} {some}", f"UPDATE t SET tags = tags || {tags} {some}",
                f"UPDATE t SET id = id + 3000 {some}", f"DELETE FROM t {some}",
                f"INSERT INTO t VALUES ({step}) ON CONFLICT (id) DO UPDATE SET body = {body}",
            ]))
            if step == 20:
                self.same("ALTER TABLE t ALTER id TYPE bigint USING id + 1")
            for _ in range(8):
                self.same(f"SELECT count(*), sum(id) FROM t WHERE {self.condition()}")
        self.same("SELECT count(*) FROM (SELECT FROM t WHERE tags && '{a,b}' LIMIT 300) few")
        self.same("SELECT count(*) FROM t JOIN t u ON u.tags @> t.tags WHERE t.id < 9")
        self.same("SELECT (SELECT count(*) FROM t u WHERE u.body @> t.body) FROM t "
                  "WHERE id < 30 ORDER BY id")
        self.same("DELETE FROM t; SELECT")
        self.assertEqual([(0,)], outcome(self.ours, "SELECT pg_indexes_size('t')")[1])

    def test_invalid_inverted_indexes(self):
        self.same("CREATE TABLE u (id int, body jsonb); CREATE INDEX ON u USING gin (body)")
        for rest in ("(id)", "(body DESC)", "(body array_ops)", "(body int4_ops)",
                     "(body) INCLUDE (id)", "(body) WITH (fillfactor = 50)"):
            self.same(f"CREATE INDEX ON u USING gin {rest}", fails=True)
        self.same("CREATE UNIQUE INDEX ON u USING gin (body)", fails=True)
        self.same("ALTER TABLE u ALTER body TYPE text", fails=True)

    def test_large_object_functions(self):
        self.same("SELECT lo_create(7)")
        self.same("BEGIN; SELECT lo_open(7, x'60000'::int)")
        for step in range(200):
            offset, length = (self.random.choice([0, 1, 5000, 8191, 8192, 20000]) for _ in "ol")
            data = f"left(repeat('{step}.', {length}), {length})::bytea"
            self.same("SELECT " + self.random.choice([
                f"lowrite(0, {data})", f"md5(loread(0, {length}))", f"lo_put(7, {offset}, {data})",
                f"lo_lseek(0, {offset}, {step % 3})", f"lo_truncate(0, {offset})",
                f"md5(lo_get(7, {offset}, {length}))",
            ]))
            self.same("SELECT md5(lo_get(7)), lo_tell64(0)")
        self.same("SAVEPOINT s")
        for call in (
            "lo_create(7)", "lo_get(8)", "lo_open(7, 0)", "lo_lseek(0, -1, 0)", "lo_lseek(0, 0, 3)",
            "lowrite(lo_open(7, x'40000'::int), 'x')", "lo_close(1)", "lo_get(7, 0, -1)",
            "lo_truncate(0, -1)", "lo_lseek64(0, 9223372036854775807, 2)",
            "lo_lseek64(0, 3000000000, 0), lo_tell(0)", "lo_unlink(7), lo_tell64(0)",
        ):
            self.same(f"SELECT {call}", fails=True)
            self.same("ROLLBACK TO s")
        self.same("CREATE TABLE files (id int PRIMARY KEY, data oid); COMMIT")
        self.same("INSERT INTO files SELECT n, lo_from_bytea(0, 'x') FROM generate_series(1, 9) n")
        self.same("SELECT md5(lo_get(data)), md5(lo_get(7)) FROM files WHERE id = 1")
        self.ours.execute("SET isochron.online_build_rows = 0")
        self.same("ALTER TABLE files ALTER data TYPE text USING lo_get(data)")
        self.same("SELECT * FROM files ORDER BY id")
        self.same("SELECT sum(lo_unlink(oid)) FROM pg_largeobject_metadata")
        self.same("SELECT lo_get(7)", fails=True)

    def test_scrollable_cursors(self):
        self.same("SET work_mem = 64")
        for rows in (0, 5, 2500):
            self.same(f"BEGIN; DECLARE c SCROLL CURSOR WITH HOLD FOR SELECT * "
                      f"FROM generate_series(1, {rows})")
            for step in range(150):
                count = self.random.choice([0, 1, 2, 5, 6, 1500]) * self.random.choice([1, -1])
                direction = self.random.choice([
                    "NEXT", "PRIOR", "FIRST", "LAST", "ALL", "BACKWARD ALL", f"ABSOLUTE {count}",
                    f"RELATIVE {count}", f"FORWARD {count}", f"BACKWARD {count}",
                ])
                self.same(f"{self.random.choice(['FETCH', 'MOVE'])} {direction} FROM c")
                if step == 75:
                    self.same("COMMIT")
            self.same("CLOSE c")

    def test_forward_cursors(self):
        self.same("BEGIN; DECLARE c NO SCROLL CURSOR FOR SELECT generate_series(1, 9)")
        for direction in ("FIRST", "RELATIVE 2", "2", "ABSOLUTE 7", "RELATIVE 5", "NEXT"):
            self.same(f"FETCH {direction} FROM c")
        self.same("FETCH PRIOR FROM c", fails=True)

    def test_deferrable_transactions(self):
        for text in ("BEGIN DEFERRABLE", "COMMIT", "BEGIN; SET TRANSACTION DEFERRABLE", "ROLLBACK"):
            self.same(text)
            self.same("SHOW transaction_deferrable")

    def test_default_collation_of_a_database(self):
        script = Path(__file__).with_name("locale.sql").read_text()
        icu = "TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en-US'"
        self.same(f"CREATE DATABASE english {icu}")
        theirs, ours = (Database(server.port, "english") for server in self.servers)
        expected = theirs.psql(script)
        self.assertEqual(expected, ours.psql(script))

        # A locale of the C library stands for ICU's.
        self.ours.execute("CREATE DATABASE libc LC_COLLATE 'en_US.UTF-8' LC_CTYPE 'en_US.UTF-8'")
        libc = Database(ours.port, "libc")
        self.assertEqual(expected.replace("i|en-US", "c|"), libc.psql(script))
        self.assertIn("en_US.UTF-8", libc.psql("SHOW lc_collate"))
        self.same("CREATE DATABASE nowhere TEMPLATE template0 LOCALE 'xx_YY'", fails=True)

    def test_parameters_of_create_table_as(self):
        script = self.enterContext(tempfile.NamedTemporaryFile(buffering=0))
        script.write(b"CREATE TABLE made AS SELECT :n + 1 AS sum, :n AS plain WHERE 5 > :n;\n")
        for server in self.servers:
            server.run("pgbench", "-n", "-t1", "-Mextended", "-Dn=4", "-f", script.name)
        self.same("SELECT * FROM made")


if __name__ == "__main__":
    if not HAS_POSTGRESQL:
        sys.exit(77)
    unittest.main()
