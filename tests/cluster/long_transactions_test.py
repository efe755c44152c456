"""Large transactions, and open ones during planned changes, on three real nodes.

Usage: long_transactions_test.py ISOCHRON [TEST...]
"""

import hashlib
import signal
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from layout import expect_leaders, expect_shards
from node_process import Node, start_cluster, until

ISOCHRON = sys.argv.pop(1)


class LongTransactions(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.nodes = [Node(ISOCHRON, folder, number) for number in (1, 2, 3)]
        for node in self.nodes:
            self.addCleanup(node.end)
        start_cluster(self.nodes)
        first = self.nodes[0]
        self.sql = first.sql
        self.sql("CREATE TABLE t (id int PRIMARY KEY, v text)")
        self.session = self.enterContext(
            subprocess.Popen(
                ["psql", "-XqAt", "-h", first.host, "-p", str(first.sql_port), "-U", "isochron"],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            )
        )

    def expect(self, text, *lines):
        """Runs `text` in the open session, and compares its rows and errors with `lines`."""
        print(f"{text};\n\\echo done", file=self.session.stdin, flush=True)
        output = []
        while (line := self.session.stdout.readline()) not in ("done\n", ""):
            output.append(line.rstrip())
        self.assertEqual(list(lines), output, text)

    def lead_from(self, node):
        """Makes `node` the leader of the table's shards."""
        elsewhere = f"FROM isochron.shards WHERE shard <> 1 AND leader IS DISTINCT FROM {node}"
        until("leaders", lambda: not self.sql(f"SELECT 1 {elsewhere} AND leader IS NULL"))
        for shard in self.sql(f"SELECT shard {elsewhere}"):
            try:
                self.sql(f"SELECT isochron.transfer_leader({shard}, {node})")
            except RuntimeError as error:
                # The shard master may have made the same move since the query.
                self.assertIn(f"node {node} leads shard {shard} already", str(error))
        expect_leaders(self.sql, {node}, "t")

    def split_at(self, key):
        self.sql(f"SELECT isochron.split_at('t', '{key}')")
        expect_shards(self.sql, 2, "t")

    def test_locks_survive_hand_overs_a_split_and_a_shutdown(self):
        self.sql("INSERT INTO t VALUES (1, 'old'), (200, 'old')")
        self.expect("BEGIN; UPDATE t SET v = 'new'")
        for change in (
            lambda: self.lead_from(2),
            lambda: self.split_at(100),
            lambda: self.lead_from(3),
            self.nodes[2].stop,
        ):
            change()
            with self.assertRaisesRegex(RuntimeError, "lock timeout"):
                self.sql("SET lock_timeout = 300; UPDATE t SET v = 'rival' WHERE id = 200")
        self.expect("COMMIT; SELECT v FROM t", "new", "new")

    def test_commits_that_overlap_hand_overs_succeed(self):
        self.sql("INSERT INTO t VALUES (1, ''), (2, 'x'), (200, ''), (201, 'x')")
        self.split_at(100)
        append = "UPDATE t SET v = v || (SELECT v FROM t WHERE id = {0} + 1) WHERE id = {0}"
        commits = 0
        with ThreadPoolExecutor(1) as pool:
            for node in 2, 3, 1:
                moved = pool.submit(self.lead_from, node)
                while not moved.done():
                    self.expect(f"BEGIN; {append.format(1)}; {append.format(200)}; COMMIT")
                    commits += 1
                moved.result()
        self.expect("SELECT length(v) FROM t WHERE id IN (1, 200)", str(commits), str(commits))

    def test_a_lock_wait_keeps_its_age_when_the_request_is_repeated(self):
        self.sql("INSERT INTO t VALUES (1, 'old')")
        self.expect("BEGIN; UPDATE t SET v = 'first'")
        with ThreadPoolExecutor(1) as pool:
            waiter = pool.submit(self.sql, "UPDATE t SET v = 'second'")
            try:
                old = "SELECT 1 FROM isochron.lock_waits WHERE since > interval '3 s'"
                until("a wait of three seconds", lambda: self.sql(old), 0.5)
            finally:
                self.expect("ROLLBACK")
            waiter.result()

    def test_a_large_transaction_outlives_its_leader(self):
        self.split_at(5000)
        self.lead_from(3)
        self.expect("BEGIN")
        self.expect("INSERT INTO t SELECT i, repeat('x', 500) FROM generate_series(1, 10000) i")
        self.expect("INSERT INTO t VALUES (0, repeat('1234567', 1000000))")
        self.expect("SAVEPOINT s; DELETE FROM t WHERE id > 9; SELECT count(*) FROM t", "10")
        self.expect("ROLLBACK TO s")
        self.assertEqual(["0"], self.sql("SELECT count(*) FROM t"))
        expect_leaders(self.sql, {3}, "t")
        self.nodes[2].stop(signal.SIGKILL)
        self.expect("COMMIT")
        self.nodes[2].start()
        digest = hashlib.md5(b"1234567" * 1000000).hexdigest()
        for node in self.nodes:
            until("the node answers", node.answers)
            self.assertEqual(["10001|12000000"], node.sql("SELECT count(*), sum(length(v)) FROM t"))
            self.assertEqual([digest], node.sql("SELECT md5(v) FROM t WHERE id = 0"))


if __name__ == "__main__":
    unittest.main()
