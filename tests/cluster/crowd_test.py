"""Tests that no crowd of sessions gets a node killed that has 512 MB, which the kernel enforces.

Work may fail only with 53200, or with 53000 from a queue. Meanwhile an operator must
get in. Afterwards each acknowledged commit is there, and the node takes large work again.

Usage: crowd_test.py ISOCHRON [TEST...]
"""

import asyncio
import collections
import functools
import itertools
import resource
import struct
import sys
import tempfile
import time
import unittest
from pathlib import Path

from crowd_kit import Client, Refused, memory_limit, message, resident_bytes
from node_process import LIMIT as WAIT_MAX, Node, start_cluster, until

ISOCHRON = sys.argv.pop(1)
LIMIT = 512 << 20
PEAK_MAX = LIMIT * 0.95
CROWD = 990  # The operator needs some of the 1,000 connections.
ROWS = 200_000  # The table t has about 58 MB.
BLOCK_ROWS = 8000  # About 2.4 MB.
# A row of 288 bytes that cannot be compressed much.
TEXT = " || ".join(f"md5((i + {n}000000)::text)" for n in range(9))
BIG = "x" * (2 << 20)


class Crowd(unittest.IsolatedAsyncioTestCase):
    GATEWAYS = 0  # Nodes without a limit. If there are any, they have all the sessions.

    def setUp(self):
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
        try:
            prefix = self.enterContext(memory_limit(LIMIT))
        except OSError as refused:
            self.skipTest(f"this system gives the test no control group: {refused}")
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.node = Node(ISOCHRON, folder, 1, prefix=prefix)
        gateways = [Node(ISOCHRON, folder, 2 + i) for i in range(self.GATEWAYS)]
        for node in [self.node, *gateways]:
            self.addCleanup(node.end)
        if gateways:
            start_cluster([self.node, *gateways])
        else:
            self.node.start()
        self.node.prefix = []  # The clients are outside the limit.
        self.ports = itertools.cycle(node.sql_port for node in gateways or [self.node])
        until("the node answers", self.node.answers)
        self.assertIn("sql_memory_mb=128", Path(self.node.log).read_text("utf-8"))
        options = "WITH (leader_zone = 'zone1')" if gateways else ""
        self.node.sql(f"CREATE TABLE t (id int PRIMARY KEY, v text) {options};"
                      f"CREATE TABLE w (who int, id int, v text, PRIMARY KEY (who, id)) {options}")
        self.node.sql(f"INSERT INTO t SELECT i, {TEXT} FROM generate_series(1, {ROWS}) i")
        self.clients, self.peak = [], 0
        self.committed = {}  # The rows of w, by `who`.

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.meter = asyncio.create_task(self.measure())

    async def asyncTearDown(self):
        self.assertIsNone(self.node.process.poll(), "the node was killed")
        self.leave()
        client = await self.connect()
        deadline = time.monotonic() + WAIT_MAX
        while await client.ask("SELECT count(*) FROM pg_stat_activity") != "1":
            self.assertLess(time.monotonic(), deadline, "the sessions have not ended")
            await asyncio.sleep(0.2)
        found = await client.ask("SELECT string_agg(who || ':' || n, ' ' ORDER BY who)"
                                 " FROM (SELECT who, count(*) n FROM w GROUP BY who) counts")
        self.assertEqual(" ".join(f"{who}:{n}" for who, n in sorted(self.committed.items())), found)
        await client.ask("CREATE TABLE afterwards AS SELECT * FROM t WHERE id <= 50000")
        self.leave()
        self.meter.cancel()
        print(f"peak: {self.peak >> 20} MB", flush=True)
        self.assertLess(self.peak, PEAK_MAX)

    async def measure(self):
        while self.node.process.poll() is None:
            self.peak = max(self.peak, resident_bytes(self.node.process.pid))
            await asyncio.sleep(0.005)

    async def connect(self, patience="30s"):
        client = await Client.connect(next(self.ports), {"isochron.queue_timeout": patience})
        self.clients.append(client)
        return client

    def leave(self):
        while self.clients:
            self.clients.pop().close()

    async def operate(self):
        """An operator connects, looks at the sessions, and signals one."""
        client = await self.connect()
        await client.ask("SET application_name = 'operator'")
        await client.ask("SELECT count(*) FROM pg_stat_activity")
        await client.ask("SELECT pg_cancel_backend(0)")
        self.clients.remove(client)
        client.close()

    async def each(self, clients, work):
        """Runs `work` in all sessions at once. Returns those in which it has succeeded."""
        outcomes = collections.Counter()

        async def attempt(who):
            try:
                await work(clients[who], who)
            except Refused as error:
                outcomes[str(error)] += 1
                return error.state
            return None

        running = asyncio.gather(*map(attempt, clients))
        while not running.done():
            await asyncio.wait([running], timeout=2)
            await self.operate()
        states = dict(zip(clients, running.result()))
        passed = {who: clients[who] for who in clients if states[who] is None}
        print(f"{self.id()}: {len(passed)} of {len(clients)} passed, {dict(outcomes)}", flush=True)
        self.assertLessEqual(set(states.values()), {None, "53000", "53200"})
        self.assertTrue(passed)
        return passed

    async def crowd(self, work, sessions=CROWD, patience="5s"):
        return await self.each({who: await self.connect(patience) for who in range(sessions)}, work)

    async def all_pass(self, work, sessions):
        passed = await self.crowd(work, sessions, patience="5min")
        self.assertEqual(sessions, len(passed))
        return passed

    # --- The kinds of work ---

    async def open_block(self, client, who):
        await client.ask("BEGIN")
        await client.ask(f"INSERT INTO w SELECT {who}, i, repeat(md5(i::text), 9)"
                         f" FROM generate_series(1, {BLOCK_ROWS}) i")

    async def commit(self, client, who):
        await client.ask("COMMIT")
        self.committed[who] = BLOCK_ROWS

    async def copy_table(self, client, who):
        await client.ask(f"CREATE TABLE t{who} AS TABLE t")

    async def copy_part(self, client, who):
        await client.ask(f"CREATE TABLE t{who} AS SELECT * FROM t WHERE id <= 30000")

    async def open_cursor(self, client, _):
        await client.ask("BEGIN READ ONLY; DECLARE c CURSOR FOR TABLE t")
        await client.ask("MOVE 28000 c")

    async def hold_cursor(self, client, _):
        await client.ask("DECLARE c CURSOR WITH HOLD FOR SELECT * FROM t WHERE id <= 8000")

    async def sort_in_block(self, client, _):
        await client.ask("BEGIN READ ONLY; SELECT 1")  # The next query does not queue for a core.
        await client.ask("SELECT cardinality(array_agg(v ORDER BY v)) FROM t WHERE id <= 20000")

    async def keep_value(self, client, who):
        await client.ask(f"DO $$ DECLARE v text = repeat('x', {1 + who % 5 * 15_000_000});"
                         " BEGIN PERFORM pg_sleep(2); END $$")

    async def send_text(self, client, _):
        await client.ask(f"SELECT length('{BIG}'), pg_sleep(0.2)")

    async def send_values(self, client, who):
        rows = ", ".join(f"({who}, {i}, '')" for i in range(3000))
        await client.ask(f"INSERT INTO w VALUES {rows}")
        self.committed[who] = 3000

    async def copy_in(self, client, who):
        await client.send(message(b"Q", b"COPY w FROM STDIN\0"))
        for first in range(0, BLOCK_ROWS, 200):
            row = f"{who}\t%d\t{'x' * 288}\n".encode()
            await client.send(message(b"d", b"".join(row % i for i in range(first, first + 200))))
        await client.send(message(b"c"))
        await client.answer()
        self.committed[who] = BLOCK_ROWS

    async def never_read(self, client, _):
        await client.send(message(b"Q", b"TABLE t\0"))
        await asyncio.sleep(10)

    async def lock_rows(self, client, who):
        await client.ask("BEGIN")
        await client.ask("SELECT count(*) FROM (SELECT FROM t WHERE id = ANY (ARRAY("
                         f"SELECT generate_series({who % 20}, {ROWS}, 40))) FOR SHARE) locked")

    async def prepare(self, client, who):
        for number in range(40):
            text = f"s{number}\0SELECT {who}, {number} IN ({', '.join(map(str, range(1000)))})\0"
            await client.send(message(b"P", text.encode() + struct.pack("!H", 0)) + message(b"S"))
            await client.answer()


class Some(Crowd):
    """All these sessions must succeed."""

    async def test_open_blocks(self):
        for who, client in (await self.all_pass(self.open_block, 150)).items():
            await self.commit(client, who)

    async def test_copies_of_a_table(self):
        await self.all_pass(self.copy_table, 16)
        self.assertEqual([str(ROWS)], self.node.sql("SELECT count(*) FROM t15"))

    async def test_cursors(self):
        for client in (await self.all_pass(self.open_cursor, 200)).values():
            self.assertEqual("28001", await client.ask("FETCH c"))

    async def test_long_strings_in_each_spelling(self):
        client, long = await self.connect(), "x y " * 1_625_000
        for text in (f"$${long}$$", f"$a${long}$a$", f"-- it's\n'{long}'", f"/* ' */ '{long}'",
                     f"E'\\'{long[1:]}'"):
            self.assertEqual(str(len(long)), await client.ask(f"SELECT length({text})"))

    async def test_long_statements_that_wait_do_not_hold_up_the_holder_of_their_lock(self):
        holder, long = await self.connect(), "x" * 600_000
        await holder.ask("SET idle_in_transaction_session_timeout = '20s';"
                         "BEGIN; UPDATE t SET v = '' WHERE id = 1")
        update = f"UPDATE t SET v = md5(v || '{long}') WHERE id = 1"
        waiting = [asyncio.create_task(client.ask(update))
                   for client in [await self.connect() for _ in range(18)]]
        await asyncio.sleep(2)
        await holder.ask(f"INSERT INTO t VALUES (0, '{long}'); COMMIT")
        await asyncio.gather(*waiting)

    async def test_one_large_value(self):
        client = await self.connect()
        self.assertEqual("100000000", await client.ask("SELECT length(repeat('x', 100000000))"))
        await client.ask(f"INSERT INTO t VALUES (0, '{BIG * 5}')")
        with self.assertRaisesRegex(Refused, "53200"):
            await client.ask("SELECT length(repeat('x', 260000000) || '') FROM t WHERE id = 1")


class Writers(Crowd):
    async def test_open_blocks(self):
        await self.each(await self.crowd(self.open_block, patience="15s"), self.commit)

    async def test_new_tables(self):
        await self.crowd(self.copy_part)

    async def test_loads(self):
        await self.crowd(self.copy_in)

    async def test_long_lists(self):
        await self.crowd(self.send_values)


class Readers(Crowd):
    async def test_cursors(self):
        await self.crowd(self.open_cursor, patience="15s")

    async def test_held_cursors(self):
        await self.crowd(self.hold_cursor)

    async def test_sorts(self):
        await self.crowd(self.sort_in_block)

    async def test_clients_that_do_not_read(self):
        await self.crowd(self.never_read)

    async def test_locks(self):
        await self.crowd(self.lock_rows)


class Others(Crowd):
    async def test_large_values(self):
        await self.crowd(self.keep_value)

    async def test_long_texts(self):
        await self.crowd(self.send_text)

    async def test_prepared_statements(self):
        clients = [await self.connect("1s") for _ in range(CROWD)]
        errors = await asyncio.gather(*map(self.prepare, clients, range(CROWD)),
                                      return_exceptions=True)
        self.assertLessEqual({getattr(error, "state", error) for error in errors}, {None, "53200"})
        # Idle sessions now hold nearly all memory, so large work cannot get any by waiting.
        with self.assertRaisesRegex(Refused, "53200: the node has no memory left"):
            await self.keep_value(clients[0], 4)
        await self.operate()

    async def test_a_mix(self):
        kinds = [self.open_block, self.copy_part, self.open_cursor, self.hold_cursor,
                 self.sort_in_block, self.keep_value, self.send_text, self.send_values,
                 self.copy_in, self.never_read, self.lock_rows]
        await self.crowd(lambda client, who: kinds[who % len(kinds)](client, who))


class Leader(Crowd):
    """The node leads the tables, and the sessions are on two nodes that have memory to spare."""

    GATEWAYS = 2

    def setUp(self):
        super().setUp()
        until("the node leads a shard for each table", lambda: len(self.led()) == 2, every=0.5)
        self.shards = self.led()

    def tearDown(self):
        log = Path(self.node.log).read_text("utf-8")
        for shard in self.shards:
            self.assertFalse(f"paxos.lead_lost group={shard} " in log, f"it lost shard {shard}")

    def led(self):
        return self.node.sql(
            "SELECT shard FROM isochron.shards WHERE leader = 1 AND shard IN (SELECT unnest(shards)"
            " FROM isochron.tables WHERE relid = ANY ('{t,w}'::regclass[]))")

    async def open_wide_block(self, client, who, rows):
        await client.ask(f"BEGIN; INSERT INTO w SELECT {who}, i, repeat(md5(i::text), 3000)"
                         f" FROM generate_series(1, {rows}) i")

    async def commit_at_once(self, sessions, rows):
        async def commit(client, who):
            await client.ask("COMMIT")
            self.committed[who] = rows

        opened = await self.all_pass(functools.partial(self.open_wide_block, rows=rows), sessions)
        self.assertGreater(len(await self.each(opened, commit)), sessions / 10)

    async def test_commits(self):
        await self.commit_at_once(400, rows=24)  # Each is one request of 2.3 MB.

    async def test_locks(self):
        async def lock_rows(client, who):
            await client.ask("BEGIN")
            await client.ask("SELECT FROM w WHERE who = -1 AND id = ANY (ARRAY("
                             f"SELECT generate_series({who}, 5000000, 1000))) FOR SHARE")
            await client.ask("SELECT FROM t WHERE id = ANY (ARRAY("
                             f"SELECT generate_series(-{who}, -5000000, -1000))) FOR SHARE")

        # They come in turns, so that the leader's processors keep up.
        turns = asyncio.Semaphore(4)

        async def in_turn(client, who):
            async with turns:
                await lock_rows(client, who)

        await self.crowd(in_turn, 200)

    async def test_scans(self):
        async def scan(client, _):
            await client.ask("BEGIN; DECLARE c CURSOR FOR TABLE t")
            await client.ask("MOVE 8000 c")

        self.assertGreater(len(await self.crowd(scan)), CROWD / 2)

    async def test_wide_rows(self):
        async def read(client, _):
            await client.ask("BEGIN; SELECT 1")
            await client.ask("SELECT length(v) FROM t WHERE id IN (1, 2) FOR SHARE")

        self.node.sql("UPDATE t SET v = repeat(md5(id::text), 100000) WHERE id <= 2")
        self.assertGreater(len(await self.crowd(read, 400)), 200)


if __name__ == "__main__":
    unittest.main()
