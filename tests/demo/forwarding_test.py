"""Forwards statements between real processes, whose sessions run on threads of their own."""

import sys
import threading
import unittest

import psycopg2
from demo_process import Demo
from node_process import until

ISOCHRON = sys.argv.pop(1)


class ForwardingTest(unittest.TestCase):
    def setUp(self):
        self.demo = Demo(ISOCHRON, "--port-offset", "15000", "--regions", "a,b,c",
                         "--round-trips", "a:b=4ms,a:c=4ms,b:c=4ms")
        self.addCleanup(self.demo.stop)
        self.cursor = self.connect(0)
        self.cursor.execute("CREATE TABLE t (id int PRIMARY KEY, n int) WITH (leader_zone = 'b')")
        self.cursor.execute("INSERT INTO t VALUES (1, 0)")
        placed = "SELECT leader FROM isochron.shards WHERE tables = 't'"
        until("the table's own shard", lambda: self.ask(placed) == [(2,)], every=0.3)
        until("forwarding", self.is_forwarded, every=0.3)

    def connect(self, index):
        connection = psycopg2.connect(f"postgresql://isochron@{self.demo.sql[index]}")
        connection.autocommit = True
        self.addCleanup(connection.close)
        return connection.cursor()

    def ask(self, text):
        self.cursor.execute(text)
        return self.cursor.fetchall()

    def is_forwarded(self):
        plan = self.ask("EXPLAIN ANALYZE UPDATE t SET n = n WHERE id = 1")
        return ("Forwarded: from node 1 (a) to node 2 (b)",) in plan

    def test_long_waits_large_results_errors_and_stale_reads(self):
        # The wait outlasts the silence after which a node gives up on the other.
        holder = self.connect(1)
        holder.execute("BEGIN; UPDATE t SET n = 1 WHERE id = 1")
        release = threading.Timer(2, holder.execute, ["COMMIT"])
        release.start()
        self.assertTrue(self.is_forwarded())
        release.join()

        # The first result travels, and the second is too large for that.
        for n, length in ((2, 900_000), (3, 1_100_000)):
            rows = self.ask(f"UPDATE t SET n = n + 1 RETURNING n, repeat('x', {length})")
            self.assertEqual([(row[0], len(row[1])) for row in rows], [(n, length)])
        with self.assertRaises(psycopg2.errors.UniqueViolation) as raised:
            self.cursor.execute("INSERT INTO t VALUES (1, 0)")
        self.assertEqual(raised.exception.diag.constraint_name, "t_pkey")
        self.assertTrue(self.is_forwarded())

        self.cursor.execute("SET isochron.max_staleness = '1min'")
        until("the last write", lambda: self.ask("SELECT n FROM t") == [(3,)])


if __name__ == "__main__":
    unittest.main()
