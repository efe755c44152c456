"""Tests that a node whose processors are saturated lets only few of a crowd wait for locks.

Usage: lock_crowd_test.py ISOCHRON [TEST...]
"""

import asyncio
import random
import re
import sys
import tempfile
import unittest
import urllib.request

from crowd_kit import Client, processor_limit
from node_process import LIMIT, Node, until

ISOCHRON = sys.argv.pop(1)
CROWD = 400
BRANCHES, TELLERS = 20, 5


class LockCrowd(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        try:
            prefix = self.enterContext(processor_limit(0.125))
        except OSError as refused:
            self.skipTest(f"this system gives the test no control group: {refused}")
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.node = Node(ISOCHRON, folder, 1, prefix=prefix)
        self.addCleanup(self.node.end)
        self.node.start()
        self.node.prefix = []  # The clients are outside the limit.
        until("the node answers", self.node.answers)
        self.node.sql("CREATE TABLE t (b int, id int, n int, PRIMARY KEY (b, id))")
        self.node.sql(f"INSERT INTO t SELECT b, id, 0 FROM generate_series(0, {BRANCHES}) b,"
                      f" generate_series(0, {TELLERS}) id")
        self.commits = 0

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.clients = [await self.connect() for _ in range(CROWD)]

    async def connect(self):
        client = await Client.connect(self.node.sql_port, {"isochron.queue_timeout": "0"})
        self.addCleanup(client.close)
        return client

    def metric(self, name):
        url = f"http://{self.node.host}:{self.node.ports[2]}/metrics"
        with urllib.request.urlopen(url, timeout=LIMIT) as page:
            return float(re.search(rf"(?m)^isochron_{name} (.*)", page.read().decode())[1])

    async def transfer(self, client, until_commits):
        while self.commits < until_commits:
            branch = random.randint(1, BRANCHES)
            await client.ask("BEGIN")
            for row in (random.randint(1, TELLERS), 0):
                await client.ask(f"UPDATE t SET n = n + 1 WHERE b = {branch} AND id = {row}")
            await client.ask("COMMIT")
            self.commits += 1

    async def test_most_transactions_meet_no_queue_at_their_first_row(self):
        outer, inner = await self.connect(), await self.connect()
        await outer.ask("BEGIN; UPDATE t SET n = 1 WHERE b = 0 AND id = 1")
        crowd = asyncio.gather(*(self.transfer(client, 2000) for client in self.clients))
        while self.commits < CROWD:
            await asyncio.wait([crowd], timeout=0.1)
        # An open transaction may need another connection of its application.
        await inner.ask("UPDATE t SET n = 1 WHERE b = 0 AND id = 2")
        await outer.ask("COMMIT")
        await crowd
        waits = self.metric("lock_wait_seconds_count") / self.commits
        print(f"{waits:.2f} waits for each transaction", flush=True)
        self.assertLess(waits, 1.2)

    async def test_a_blocked_crowd_keeps_nobody_out(self):
        holder, other = await self.connect(), await self.connect()
        update = "UPDATE t SET n = n + 1 WHERE b = 0 AND id = 0"
        await holder.ask(f"BEGIN; {update}")
        crowd = asyncio.gather(*(client.ask(update) for client in self.clients))
        waiting = "SELECT count(*) FROM pg_stat_activity WHERE state = 'active'"
        while await other.ask(f"{waiting} AND wait_event IS NULL") != str(CROWD + 1):
            await asyncio.sleep(0.5)
        await asyncio.sleep(3)
        queued = self.metric("admission_wait_seconds_count")
        for _ in range(1000):
            await other.ask("SELECT n FROM t WHERE b = 1 AND id = 1")
        self.assertEqual(queued, self.metric("admission_wait_seconds_count"))
        await holder.ask("COMMIT")
        await crowd


if __name__ == "__main__":
    unittest.main()
