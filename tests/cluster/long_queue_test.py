"""Looks at a queue of 1,000 waiters for one row in every way, and counts the work that this takes.

Usage: long_queue_test.py ISOCHRON [TEST...]
"""

import collections
import json
import re
import resource
import sys
import tempfile
import unittest
import urllib.request

import psycopg2
from node_process import LIMIT, Node, until
from psycopg2.extensions import POLL_OK

ISOCHRON = sys.argv.pop(1)
WAITERS = 1000


def settle(connections):
    """Waits until the asynchronous connections have done what they have begun."""
    until("the connections", lambda: all([one.poll() == POLL_OK for one in connections]), 0.01)


class LongQueue(unittest.TestCase):
    def setUp(self):
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        self.node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
        self.addCleanup(self.node.end)
        self.node.start("--max-connections", str(WAITERS + 10))
        until("the node answers", self.node.answers)
        self.admin, self.holder = self.connect().cursor(), self.connect().cursor()
        self.admin.execute("CREATE TABLE t (id int PRIMARY KEY, n int)")
        self.admin.execute("INSERT INTO t VALUES (1, 0)")
        self.holder.execute("BEGIN; SELECT n FROM t")
        self.holder_pid = self.holder.connection.get_backend_pid()

    def connect(self, waits=False):
        connection = psycopg2.connect(
            f"postgresql://isochron@{self.node.sql_address}?sslmode=disable", async_=waits
        )
        self.addCleanup(connection.close)
        if not waits:
            connection.autocommit = True
        return connection

    def ask(self, query):
        self.admin.execute(query)
        return self.admin.fetchall()

    def fetch(self, path, fields=None, token=""):
        request = urllib.request.Request(
            f"http://{self.node.host}:{self.node.ports[2]}/{path}",
            None if fields is None else json.dumps(fields).encode(),
            {"Content-Type": "application/json", "X-Isochron-Token": token},
        )
        with urllib.request.urlopen(request, timeout=LIMIT) as reply:
            return reply.read().decode()

    def metric(self, name):
        return float(re.search(rf"(?m)^isochron_{name} (.*)", self.fetch("metrics"))[1])

    def queue_up(self, count):
        """Returns the cursors of sessions that have begun to update the row."""
        waiters = []
        while len(waiters) < count:
            some = [self.connect(waits=True) for _ in range(min(50, count - len(waiters)))]
            settle(some)
            waiters += [connection.cursor() for connection in some]
        for cursor in waiters:
            cursor.execute("UPDATE t SET n = n + 1 WHERE id = 1")
        return waiters

    def drain(self, waiters):
        self.holder.execute("COMMIT")
        settle([cursor.connection for cursor in waiters])
        self.assertEqual([(len(waiters),)], self.ask("SELECT n FROM t"))

    def count_blockers(self):
        """Returns how many blockers each waiter has. The holder must be one of them."""
        blocked = [pids for pids, in self.ask("SELECT pg_blocking_pids(pid) FROM pg_stat_activity")]
        self.assertTrue(all(self.holder_pid in pids for pids in blocked if pids))
        return sorted(len(pids) for pids in blocked if pids)

    def test_a_short_queue_is_shown_whole(self):
        waiters = self.queue_up(32)
        counts = "SELECT count(*) FROM isochron.lock_waits GROUP BY waiter ORDER BY 1"
        until("all waits", lambda: self.ask(counts) == [(n,) for n in range(1, 33)])
        self.assertEqual(list(range(1, 33)), self.count_blockers())
        self.drain(waiters)

    def test_a_holder_of_many_rows_hides_no_other_holder(self):
        self.holder.execute("COMMIT")
        self.admin.execute("INSERT INTO t SELECT g, 0 FROM generate_series(2, 1000) g")
        other = self.connect().cursor()
        lock = "BEGIN; SELECT FROM t WHERE id = ANY(%s) FOR UPDATE"
        self.holder.execute(lock, (list(range(2, 600, 2)),))
        other.execute(lock, ([900],))
        waiter = self.connect(waits=True)
        settle([waiter])
        cursor = waiter.cursor()
        cursor.execute("SELECT FROM t FOR SHARE")
        blockers = f"SELECT unnest(pg_blocking_pids({waiter.get_backend_pid()})) ORDER BY 1"
        until("the wait", lambda: self.ask(blockers))
        self.assertEqual(
            [(self.holder_pid,), (other.connection.get_backend_pid(),)], self.ask(blockers)
        )
        self.assertEqual([(2,)], self.ask("SELECT count(*) FROM isochron.lock_waits"))

    def test_a_walk_in_steps_finds_all_shards(self):
        cuts = ", ".join(f"({key})" for key in range(1, 100))
        self.holder.execute("COMMIT")
        for number in range(4):
            self.admin.execute(f"CREATE TABLE s{number} (id int PRIMARY KEY)"
                               f" WITH (split_at = '{cuts}')")
        led = "SELECT count(leader) >= 400 AND count(leader) = count(*) FROM isochron.shards"
        until("the leaders", lambda: self.ask(led) == [(True,)])
        self.assertGreaterEqual(len(json.loads(self.fetch("status"))["shards"]), 400)

    def test_a_long_queue_costs_a_few_rows_for_each_waiter_and_no_leadership(self):
        leaderships = "SELECT shard, role, ballot FROM isochron.groups ORDER BY 1"
        before = self.ask(leaderships)
        self.assertEqual({"leader"}, {role for _, role, _ in before})
        waiters = self.queue_up(WAITERS)
        connections = [cursor.connection for cursor in waiters]
        built = 0

        def assert_rows_for_each_waiter(most):
            nonlocal built
            earlier, built = built, self.metric("view_rows_total")
            self.assertLessEqual(built - earlier, most * WAITERS + 100)

        def notices():
            return [text for one in connections if one.poll() != POLL_OK for text in one.notices]

        until("the gauge", lambda: self.metric("lock_waiters") == WAITERS, 0.3)
        self.assertGreater(self.metric("longest_lock_wait_seconds"), 0)
        until("a notice", notices, 0.3)
        self.assertIn("waiting for an idle transaction", notices()[0])
        self.assertIn(f"in session {self.holder_pid} ", notices()[0])
        assert_rows_for_each_waiter(5)

        # Each waiter but the first shows the holder and the head of the queue.
        holders = self.ask("SELECT holder FROM isochron.lock_waits")
        self.assertEqual([WAITERS - 1, WAITERS], sorted(collections.Counter(holders).values()))
        self.assertEqual([1] + [2] * (WAITERS - 1), self.count_blockers())
        assert_rows_for_each_waiter(10)

        token = json.loads(self.fetch("console/login", {}))["token"]
        names = {"names": "lock_waits,locks,transactions,sessions,shards"}
        views = json.loads(self.fetch("console/views", names, token))
        self.assertEqual(2 * WAITERS - 1, len(views["lock_waits"]))
        waiting = {row["transaction"] for row in views["locks"] if not row["granted"]}
        self.assertEqual(WAITERS, len(waiting))
        states = collections.Counter(row["state"] for row in views["transactions"])
        self.assertEqual(WAITERS, states["waits for a lock"])
        assert_rows_for_each_waiter(10)

        self.drain(waiters)
        self.assertEqual(before, self.ask(leaderships)[: len(before)])
        with open(self.node.log, encoding="utf-8") as log:
            self.assertNotIn("paxos.lead_lost", log.read())


if __name__ == "__main__":
    unittest.main()
