"""No statement ends a real node or takes its memory.

Usage: hard_statements_test.py ISOCHRON [TEST...]
"""

import re
import socket
import struct
import sys
import tempfile
import time
import unittest
from pathlib import Path

from node_process import LIMIT, Node, until

ISOCHRON = sys.argv.pop(1)


class HardStatements(unittest.TestCase):
    def setUp(self):
        self.node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
        self.addCleanup(self.node.end)
        self.node.start()
        until("the node answers", self.node.answers)

    def peak_megabytes(self):
        status = Path(f"/proc/{self.node.process.pid}/status").read_text()
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) // 1024

    def test_mistakes_end_only_their_statement(self):
        for statement, error in (
            ("SELECT $1", "there is no parameter"),
            ("SELECT 1 IN (SELECT ARRAY[1, 2])", "operator does not exist"),
            ("SELECT ARRAY(VALUES (ARRAY[1, 2]), (ARRAY[3]))", "different dimensionality"),
            ("SELECT * FROM generate_series(0::numeric, 'inf', 10)", "infinity"),
        ):
            with self.assertRaisesRegex(RuntimeError, error):
                self.node.sql(statement)
        self.assertTrue(self.node.answers())

    def test_a_timeout_during_commit_wait_does_not_fail_the_committed_statement(self):
        node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1,
                    clock="fixed:700ms")
        self.addCleanup(node.end)
        node.start()
        node.sql("CREATE TABLE t (id int PRIMARY KEY); CREATE ROLE hasty SUPERUSER LOGIN;"
                 "ALTER ROLE hasty SET statement_timeout = '1100ms'")
        # The first statement after a schema change may wait for it, before any commit.
        node.sql("INSERT INTO t VALUES (0)")
        returned = node.sql("INSERT INTO t SELECT generate_series(1, 400) "
                            "RETURNING repeat('x', 2000)", "hasty")
        self.assertEqual(400, returned.count("x" * 2000))

    def test_a_timeout_ends_one_long_call(self):
        # Each call would end with another error if it ran to its end.
        for call in (
            "regexp_count(repeat('a', 20000000), 'a|a*b')",
            "repeat('a', 20000000) LIKE '%' || repeat('_', 50000) || 'b'",
            "('[' || repeat('1,', 10000000))::jsonb",
        ):
            with self.assertRaisesRegex(RuntimeError, "statement timeout"):
                self.node.sql(f"SET statement_timeout = 100; SELECT {call}")

    def test_huge_values_are_refused(self):
        for value in (
            "repeat('x', 1000000000)",
            "lpad('x', 1000000000)",
            "replace(repeat('x', 30000), 'x', repeat('y', 30000))",
        ):
            with self.assertRaisesRegex(RuntimeError, "ERROR"):
                self.node.sql(f"SELECT length({value})")
        self.assertEqual(["100000000"], self.node.sql("SELECT length(repeat('x', 100000000))"))
        self.assertLess(self.peak_megabytes(), 700)

    def test_a_client_that_never_reads_takes_little_memory(self):
        self.node.sql("CREATE TABLE wide (t text); INSERT INTO wide VALUES (repeat('x', 100000))")
        before = self.peak_megabytes()
        startup = struct.pack("!I", 3 << 16) + b"user\0isochron\0\0"
        query = b"SELECT t FROM wide, generate_series(1, 10000)\0"
        with socket.create_connection((self.node.host, self.node.sql_port), LIMIT) as client:
            client.sendall(struct.pack("!I", len(startup) + 4) + startup)
            client.sendall(b"Q" + struct.pack("!I", len(query) + 4) + query)
            until("the first row", lambda: b"xxxx" in client.recv(4096))
            time.sleep(2)
            self.assertTrue(self.node.answers())
            self.assertLess(self.peak_megabytes() - before, 100)


class LittleMemory(unittest.TestCase):
    peak_megabytes = HardStatements.peak_megabytes

    def setUp(self):
        self.node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
        self.addCleanup(self.node.end)
        self.node.start("--sql-memory", "16")
        until("the node answers", self.node.answers)

    def test_all_memory_of_a_statement_counts(self):
        keys = ", ".join(f"k + {i}" for i in range(12))
        sums = ", ".join(f"sum(k * {i})" for i in range(300))
        self.node.sql("CREATE TABLE t (k int, a int[]); CREATE INDEX ON t USING gin (a)")
        self.node.sql("CREATE VIEW v0 AS SELECT k FROM t WHERE k IN ("
                      + ", ".join(f"k * {i}" for i in range(100)) + ")")
        for level in range(5):
            self.node.sql(f"CREATE VIEW v{level + 1} AS TABLE v{level} UNION ALL TABLE v{level}")
        before = self.peak_megabytes()
        for statement in (
            f"SELECT {sums} FROM t GROUP BY CUBE ({keys})",
            " UNION ALL ".join(["TABLE v5"] * 200),
            "INSERT INTO t SELECT 1, array_agg(g) FROM generate_series(1, 200000) g",
        ):
            with self.assertRaisesRegex(RuntimeError, "--sql-memory"):
                self.node.sql(statement)
        self.assertLess(self.peak_megabytes() - before, 150)
        # The memory is free again.
        self.assertEqual(["100000"], self.node.sql(
            "SELECT cardinality(array_agg(g)) FROM generate_series(1, 100000) g"))
        self.assertEqual(["0"], self.node.sql("SELECT count(*) FROM t"))

    def test_the_copies_of_one_large_value_do_not_count(self):
        self.node.sql("CREATE TABLE t (s text); INSERT INTO t VALUES (repeat('x', 12000000))")
        self.node.sql("UPDATE t SET s = s || 'y'")
        for value, length in (
            ("repeat('x', 40000000)", 40000000),
            ("upper(repeat('x', 15000000))", 15000000),
            ("to_jsonb(s)::text FROM t", 12000003),
        ):
            query = f"SELECT length(v) FROM (SELECT {value}) AS q (v)"
            self.assertEqual([str(length)], self.node.sql(query))
        many = ", ".join(f"repeat('x', {2000000 + i})" for i in range(100))
        with self.assertRaisesRegex(RuntimeError, "--sql-memory"):
            self.node.sql(f"SELECT num_nulls({many})")

    def test_many_small_calls_and_cursors_add_up(self):
        self.node.sql("""
            CREATE TABLE t (k int PRIMARY KEY);
            CREATE FUNCTION deep(n int) RETURNS int LANGUAGE plpgsql AS $$
            DECLARE s text := repeat('x', 200000);
            BEGIN
              PERFORM FROM t WHERE k = n;
              IF n = 0 THEN RETURN 0; END IF;
              RETURN deep(n - 1) + length(s);
            END $$""")
        cursors = """
            DO $$ DECLARE c refcursor; r record; BEGIN
              FOR i IN 1..300 LOOP
                PERFORM FROM t WHERE k = i;
                c := NULL;
                OPEN c FOR SELECT repeat('x', 1000) || g FROM generate_series(1, 150) g ORDER BY 1;
                FETCH c INTO r;
              END LOOP;
            END $$"""
        prepares = """
            DO $$ BEGIN
              FOR i IN 1..60 LOOP
                PERFORM FROM t WHERE k = i;
                EXECUTE format('PREPARE p%s AS SELECT %L', i, repeat('x', 100000));
              END LOOP;
            END $$"""
        for statement in ("SELECT deep(200)", cursors, prepares):
            with self.assertRaisesRegex(RuntimeError, "--sql-memory"):
                self.node.sql(statement)
        self.assertEqual(["2000000"], self.node.sql("SELECT deep(10)"))

    def test_an_index_may_be_far_larger_than_its_rows(self):
        self.node.sql("CREATE TABLE t (k int PRIMARY KEY)")
        self.node.sql("INSERT INTO t SELECT generate_series(1, 600)")
        self.node.sql("SET isochron.online_build_rows = 1;"
                      "CREATE INDEX ON t ((md5(k::text) || repeat('x', 60000)))")
        self.assertEqual(["7"], self.node.sql(
            "SELECT k FROM t "
            "WHERE md5(k::text) || repeat('x', 60000) = md5('7') || repeat('x', 60000)"))

    def test_an_index_and_a_rewrite_may_exceed_the_memory(self):
        self.node.sql("CREATE TABLE t AS SELECT k, repeat(md5(k::text), 8) AS s "
                      "FROM generate_series(1, 100000) k")
        self.node.sql("ALTER TABLE t ADD PRIMARY KEY (k)")
        self.node.sql("CREATE UNIQUE INDEX ON t (s)")
        self.assertEqual(["7"], self.node.sql("SELECT k FROM t WHERE s = repeat(md5('7'), 8)"))

    def test_only_distinct_trigrams_take_memory(self):
        self.node.sql("CREATE EXTENSION pg_trgm; CREATE TABLE t (s text)")
        self.node.sql("CREATE INDEX ON t USING gin (s gin_trgm_ops)")
        before = self.peak_megabytes()
        self.node.sql("INSERT INTO t VALUES (repeat('some words ', 200000) || 'needle')")
        self.assertLess(self.peak_megabytes() - before, 100)
        self.assertEqual(["1"], self.node.sql("SELECT count(*) FROM t WHERE s LIKE '%needle%'"))


if __name__ == "__main__":
    unittest.main()
