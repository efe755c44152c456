"""Clients that never retry lose no transaction.

Usage: no_retries_test.py ISOCHRON|postgresql [TEST...]
"""

import signal
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from databases import Database, isochron, postgresql
from layout import expect_leaders, expect_shards
from node_process import Node, start_cluster, until

SERVER = sys.argv.pop(1)


def one_server():
    return postgresql() if SERVER == "postgresql" else isochron(SERVER, 1)


class ReadCommitted(unittest.TestCase):
    """What ORMs do, after one ALTER DATABASE."""

    @classmethod
    def setUpClass(cls):
        started = cls.enterClassContext(one_server())
        cls.database = (started if SERVER == "postgresql" else started[0]).create("app")
        cls.database.psql("""
            ALTER DATABASE app SET default_transaction_isolation = 'read committed';
            ALTER DATABASE app SET lock_timeout = '60s';
        """)

    def setUp(self):
        self.first, self.second = (self.enterContext(self.database.cursor()) for _ in range(2))
        self.first.execute("""
            DROP TABLE IF EXISTS t;
            CREATE TABLE t (id int PRIMARY KEY, name text, n int DEFAULT 0);
            INSERT INTO t (id) VALUES (1), (2)
        """)

    def value(self, query):
        self.first.execute(query)
        return self.first.fetchone()[0]

    def run_four_users(self, *statements):
        """Each user runs ten blocks, with a request for each statement."""
        def user(number):
            with self.database.cursor() as session:
                for turn in range(10):
                    for statement in ("BEGIN", *statements, "COMMIT"):
                        session.execute(statement.format(id=100 + 10 * number + turn))

        with ThreadPoolExecutor(4) as pool:
            list(pool.map(user, range(4)))

    def test_the_level_is_in_force(self):
        self.assertEqual("read committed", self.value("SHOW transaction_isolation"))

    def test_an_older_reader_does_not_abort_a_younger_writer(self):
        self.first.execute("BEGIN; SELECT * FROM t WHERE id = 1")
        self.second.execute("BEGIN; UPDATE t SET n = n + 1 WHERE id = 2")
        self.assertEqual(0, self.value("SELECT n FROM t WHERE id = 2"))
        self.second.execute("COMMIT")
        self.assertEqual(1, self.value("SELECT n FROM t WHERE id = 2"))
        self.first.execute("COMMIT")

    def test_an_older_writer_waits_for_a_younger_one(self):
        self.first.execute("BEGIN; UPDATE t SET n = 1 WHERE id = 1")
        self.second.execute("BEGIN; UPDATE t SET n = n + 1 WHERE id = 2")
        with ThreadPoolExecutor(1) as pool:
            update = pool.submit(self.value, "UPDATE t SET n = n + 1 WHERE id = 2 RETURNING n")
            self.second.execute("SELECT pg_sleep(0.2); COMMIT")
            self.assertEqual(2, update.result())
        self.first.execute("COMMIT")

    def test_read_a_row_and_then_update_it(self):
        self.run_four_users("SELECT * FROM t WHERE id = 1", "UPDATE t SET n = n + 1 WHERE id = 1")
        self.assertEqual(40, self.value("SELECT n FROM t WHERE id = 1"))

    def test_look_without_an_index_and_then_insert(self):
        self.run_four_users(
            "SELECT 1 FROM t WHERE name = 'n{id}'", "INSERT INTO t VALUES ({id}, 'n{id}')"
        )
        self.assertEqual(40, self.value("SELECT count(name) FROM t"))

    def test_an_idle_reader_stops_no_writer(self):
        self.first.execute("BEGIN; SELECT * FROM t")
        self.second.execute("UPDATE t SET n = 5")
        self.assertEqual(10, self.value("SELECT sum(n) FROM t"))
        self.first.execute("COMMIT")


class Pgbench(unittest.TestCase):
    """TPC-B at scale 1 and the default level: eight clients update one branch."""

    CLIENTS, EACH = 8, 150
    TABLES = [f"pgbench_{name}" for name in ("accounts", "branches", "tellers", "history")]

    def run_pgbench(self, database, meanwhile=lambda: None):
        # A block that has read a balance which then changed cannot be repeated. With a fixed seed,
        # it is not left to chance whether two clients choose the same account.
        command = ["pgbench", "-n", f"-c{self.CLIENTS}", f"-t{self.EACH}", "--random-seed=1"]
        with subprocess.Popen(
            command, env=database.environment(), text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        ) as pgbench:
            try:
                meanwhile()
                output = pgbench.communicate(timeout=400)[0]
            finally:
                pgbench.kill()
        total = self.CLIENTS * self.EACH
        self.assertEqual(0, pgbench.returncode, output)
        self.assertIn(f"actually processed: {total}/{total}\n", output)
        with database.cursor() as session:
            session.execute("""
                SELECT count(*), sum(delta), (SELECT sum(abalance) FROM pgbench_accounts),
                       (SELECT sum(tbalance) FROM pgbench_tellers),
                       (SELECT sum(bbalance) FROM pgbench_branches)
                FROM pgbench_history
            """)
            count, *sums = session.fetchone()
        self.assertEqual((total, [sums[0]] * 4), (count, sums))

    def test_one_node(self):
        started = self.enterContext(one_server())
        database = started if SERVER == "postgresql" else started[0]
        database.run("pgbench", "-i", "-q", "-s1")
        self.run_pgbench(database)

    @unittest.skipIf(SERVER == "postgresql", "PostgreSQL has one node")
    def test_three_nodes_while_the_leader_is_killed(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        nodes = [Node(SERVER, folder, number, clock="fixed:100us") for number in (1, 2, 3)]
        for node in nodes:
            self.addCleanup(node.end)
        start_cluster(nodes)
        victim, survivor = nodes[0], nodes[2]
        database = Database(survivor.sql_port, "isochron")
        database.run("pgbench", "-i", "-q", "-s1")
        for table in self.TABLES:
            survivor.sql(f"ALTER TABLE {table} SET (leader_zone = '{victim.zone}')")
        expect_shards(survivor.sql, len(self.TABLES), *self.TABLES)
        expect_leaders(survivor.sql, {victim.number}, *self.TABLES)

        def committed():
            return int(survivor.sql("SELECT count(*) FROM pgbench_history")[0])

        def kill():
            until("the first transactions", lambda: committed() >= 50)
            victim.stop(signal.SIGKILL)
            self.assertLess(committed(), self.CLIENTS * self.EACH, "pgbench had already finished")

        self.run_pgbench(database, kill)


if __name__ == "__main__":
    unittest.main()
