"""Long statements on a real node end when told to, and hold up no other session.

Usage: long_statements_test.py ISOCHRON [TEST...]

The limits allow for a loaded machine. Each measured delay is printed.
"""

import os
import random
import signal
import socket
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import psycopg2
from node_process import LIMIT, Node, until

ISOCHRON = sys.argv.pop(1)

# In seconds. Every statement below would run for much longer.
SOON = 3
# psycopg2 hides a fatal error behind this text, also with PostgreSQL.
CLOSED = "server closed the connection"
SERIES = "generate_series(1, 100000000000) g"
ENDLESS = f"SELECT count(*) FROM {SERIES}"
# A periodic text needs few automaton states, and would be searched in milliseconds.
NOISE = f"{random.Random(1).getrandbits(100000):b}"
KINDS = {
    "series": ENDLESS,
    "cross join": "SELECT count(*) FROM t a, t b, t c, t d",
    "join without matches": "SELECT count(*) FROM t a, t b, t c WHERE a.i + b.i + c.i < 0",
    "subquery": f"SELECT count(*) FROM {SERIES} WHERE EXISTS (SELECT FROM t WHERE i % 7 < -g)",
    "recursion": "WITH RECURSIVE r AS (SELECT 1 UNION ALL SELECT * FROM r) SELECT count(*) FROM r",
    "sort": f"SELECT g FROM {SERIES} ORDER BY -g",
    "window": f"SELECT sum(g) OVER () FROM {SERIES}",
    # The step limit of a match grows with the text, and must not be reached before the timeout.
    "regex": f"SELECT repeat('{NOISE}', 500) ~ ('(0|1)*1' || repeat('(0|1)', 900) || '2')",
    "like": "SELECT repeat('a', 50000000) LIKE '%' || repeat('a_', 50000) || 'b%'",
    "numeric": f"SELECT max((1e60000 - g) * (1e60000 - 1)) FROM {SERIES}",
    "filter at the shard": "SELECT count(*) FROM t WHERE md5(repeat(i::text, 3000000)) = ''",
    "index": "CREATE INDEX ON t (md5(repeat(i::text, 3000000)))",
    "planning": "SELECT " + ", ".join(["md5(repeat('x', 9000000))"] * 1000),
    "insert": f"INSERT INTO t SELECT -g FROM {SERIES} WHERE g % 1000 = 0",
}


def run(connection, text, *parameters):
    with connection.cursor() as cursor:
        cursor.execute(text, parameters or None)
        return cursor.fetchall() if cursor.description else None


class NodeTest(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.pool = self.enterContext(ThreadPoolExecutor(16))
        self.node = Node(ISOCHRON, self.folder, 1)
        self.addCleanup(self.node.end)

    def connect(self):
        connection = psycopg2.connect(host=self.node.host, port=self.node.sql_port, user="isochron")
        connection.autocommit = True
        return connection


class LongStatements(NodeTest):
    def setUp(self):
        super().setUp()
        self.node.start("--sql-loops", "2")
        self.admin = self.connect()
        run(self.admin, "CREATE TABLE t (i int PRIMARY KEY)")
        run(self.admin, "INSERT INTO t SELECT generate_series(1, 1000)")

    def state_of(self, pid):
        return run(self.admin, "SELECT state FROM pg_stat_activity WHERE pid = %s", pid)

    def start_endless(self):
        connection = self.connect()
        pid = connection.get_backend_pid()
        result = self.pool.submit(run, connection, ENDLESS)
        until("the statement runs", lambda: self.state_of(pid) == [("active",)], 0.01)
        return connection, pid, result

    def expect_soon(self, what, delay):
        print(f"{what}: {delay * 1000:.1f} ms")
        self.assertLess(delay, SOON, what)

    def expect_end(self, what, order, result, error):
        began = time.monotonic()
        order()
        self.assertIn(error, str(result.exception(LIMIT)))
        self.expect_soon(what, time.monotonic() - began)

    def test_statement_timeout_ends_every_kind_of_work(self):
        run(self.admin, "SET statement_timeout = 200")
        for kind, text in KINDS.items():
            began = time.monotonic()
            result = self.pool.submit(run, self.admin, text)
            self.assertIn("statement timeout", str(result.exception(LIMIT)), kind)
            self.expect_soon(f"timeout of {kind}", time.monotonic() - began - 0.2)
        self.assertEqual(["1000"], self.node.sql("SELECT count(*) FROM t"))

    def test_cancel_request(self):
        connection, _, result = self.start_endless()
        self.expect_end("cancel request", connection.cancel, result, "user request")
        self.assertEqual([(1,)], run(connection, "SELECT 1"))

    def test_signals_from_sql(self):
        for function, error in ("cancel", "user request"), ("terminate", CLOSED):
            _, pid, result = self.start_endless()
            call = f"SELECT pg_{function}_backend({pid})"
            self.expect_end(call, lambda call=call: run(self.admin, call), result, error)
        self.assertEqual([(False,)], run(self.admin, "SELECT pg_cancel_backend(999999)"))
        with self.assertRaisesRegex(RuntimeError, "FATAL: .* due to administrator command"):
            self.node.sql("SELECT pg_terminate_backend(pg_backend_pid())")

    def test_a_terminated_session_rolls_back(self):
        idle = self.connect()
        pid = idle.get_backend_pid()
        run(idle, "BEGIN; DELETE FROM t WHERE i = 1")
        self.assertEqual([(True,)], run(self.admin, f"SELECT pg_terminate_backend({pid}, 60000)"))
        self.assertEqual([], self.state_of(pid))
        self.assertEqual([(1,)], run(self.admin, "DELETE FROM t WHERE i = 1 RETURNING i"))

    def test_a_client_that_has_gone(self):
        connection, pid, _ = self.start_endless()
        with socket.socket(fileno=os.dup(connection.fileno())) as line:
            line.shutdown(socket.SHUT_RDWR)
        began = time.monotonic()
        until("the session ends", lambda: not self.state_of(pid), 0.005)
        self.expect_soon("client gone", time.monotonic() - began)

    def test_sigterm(self):
        _, _, result = self.start_endless()
        time.sleep(1)  # The node waits for shorter statements.
        self.expect_end("SIGTERM", self.node.process.terminate, result, CLOSED)
        self.assertEqual(0, self.node.process.wait(LIMIT))

    def test_other_sessions_go_on(self):
        running = [self.start_endless() for _ in range(8)]
        for text in "SELECT 1", "SELECT * FROM t WHERE i = 5", "UPDATE t SET i = i WHERE i = 5":
            delays = []
            for _ in range(100):
                time.sleep(0.002)
                began = time.monotonic()
                run(self.admin, text)
                delays.append(time.monotonic() - began)
            self.expect_soon(f"99th percentile of {text}", sorted(delays)[98])
        for connection, _, result in running:
            self.expect_end("cancel one of eight", connection.cancel, result, "user request")

    def test_statements_compute_on_threads_of_their_own(self):
        def busy_threads():
            stats = Path(f"/proc/{self.node.process.pid}/task").glob("*/stat")
            fields = [stat.read_text().split() for stat in stats]
            return sum(one[1] == "(sessions)" and int(one[13]) >= 20 for one in fields)

        running = [self.start_endless() for _ in range(3)]
        until("three threads have computed for two loops", lambda: busy_threads() >= 3)
        self.assertFalse(any(result.done() for _, _, result in running))

    def test_a_slow_filter_at_the_shard_sees_each_row_once(self):
        slow = "FROM t WHERE length(md5(repeat(lpad(i::text, 1000), 200))) = 32 AND i % 2 = 0"
        self.assertEqual([(500, 250500)], run(self.admin, f"SELECT count(*), sum(i) {slow}"))
        rows = run(self.admin, f"SELECT i {slow} ORDER BY i DESC")
        self.assertEqual([(i,) for i in range(1000, 0, -2)], rows)

    def test_parallel_sessions_get_right_results(self):
        run(self.admin, "CREATE TABLE sums (id serial, total bigint)")
        text = """INSERT INTO sums (total) SELECT sum(a.i * b.i) FROM t a, t b
                  WHERE b.i <= 10 AND random() < 2 AND 't'::regclass::text = 't'"""
        list(self.pool.map(lambda _: run(self.connect(), text), range(12)))
        self.assertEqual(
            [(12, 500500 * 55)],
            run(self.admin, "SELECT count(DISTINCT id), total FROM sums GROUP BY total"),
        )


class LargeMessages(NodeTest):
    def test_long_texts(self):
        self.node.start("--sql-memory", "200")
        client = self.connect()
        value = "x" * (9 << 20)
        self.assertTrue(run(client, "SELECT %s", value) == [(value,)])
        with self.assertRaisesRegex(psycopg2.errors.OutOfMemory, "--sql-memory"):
            run(client, "VALUES " + "(1)," * (3 << 20) + "(1)")
        with self.assertRaisesRegex(psycopg2.errors.ProgramLimitExceeded, "limit is 67108864"):
            run(client, "SELECT %s", "x" * (64 << 20))


class Systemd(NodeTest):
    def test_the_node_reports_that_it_is_ready_and_that_it_stops(self):
        path = os.path.join(self.folder, "notify")
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(path)
        manager.settimeout(LIMIT)
        with mock.patch.dict(os.environ, NOTIFY_SOCKET=path):
            self.node.launch()
        until("READY=1", lambda: b"READY=1" in manager.recv(4096).splitlines(), 0)
        self.assertTrue(self.node.answers())
        self.assertEqual(0, self.node.stop(signal.SIGTERM))
        self.assertIn(b"STOPPING=1", manager.recv(4096).splitlines())


if __name__ == "__main__":
    unittest.main()
