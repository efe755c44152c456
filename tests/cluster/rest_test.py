"""An idle node changes no file, serves at once when it is asked, and loses nothing if it is killed.

Usage: rest_test.py ISOCHRON [SUITE...]
"""

import signal
import sys
import tempfile
import time
import unittest
from pathlib import Path

from node_process import Node, start_cluster, until

ISOCHRON = sys.argv.pop(1)


def times_of_change(nodes):
    return {path: path.stat().st_mtime_ns for node in nodes for path in Path(node.data).rglob("*")}


def change_no_file(nodes):
    """Watches the nodes for longer than the pause between two renewals of any lease."""
    try:
        before = times_of_change(nodes)
        for _ in range(8):
            time.sleep(0.5)
            if times_of_change(nodes) != before:
                return False
    except FileNotFoundError:
        return False
    return True


STALE_COUNT = "SET isochron.max_staleness = '2s'; COMMIT; SELECT count(*) FROM t"


class Rest(unittest.TestCase):
    def nodes(self, count):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        nodes = [Node(ISOCHRON, folder, number + 1) for number in range(count)]
        for node in nodes:
            self.addCleanup(node.end)
        return nodes

    def kill(self, node):
        self.assertEqual(-signal.SIGKILL, node.stop(signal.SIGKILL), "the node had ended by itself")


class OneNode(Rest):
    def test_an_idle_node_writes_nothing_unless_it_must_not_rest(self):
        node, restless = self.nodes(2)
        flags = ["--shards", "1", "--region", "eu"]
        node.start(*flags)
        restless.start(*flags, "--no-rest-when-idle")
        node.sql("CREATE TABLE t (id serial, n int); INSERT INTO t (n) VALUES (1)")
        until("rest", lambda: change_no_file([node]))
        self.assertFalse(change_no_file([restless]))
        self.kill(node)
        node.start(*flags, "--rest-when-idle")
        node.sql("INSERT INTO t (n) VALUES (2)")
        self.assertEqual(["1|1", "2|2"], node.sql("SELECT * FROM t ORDER BY id"))


class ThreeNodes(Rest):
    def test_readers_wake_an_idle_cluster_and_it_rests_again(self):
        nodes = self.nodes(3)
        start_cluster(nodes, "--shards", "2")
        nodes[0].sql("CREATE TABLE t (n int); INSERT INTO t VALUES (1)")
        until("rest", lambda: change_no_file(nodes))
        for node in reversed(nodes):
            self.assertEqual(["1"], node.sql(STALE_COUNT))
            self.assertEqual(["1"], node.sql("BEGIN READ ONLY; SELECT count(*) FROM t; COMMIT"))
        until("another rest", lambda: change_no_file(nodes))
        self.kill(nodes[0])
        nodes[1].sql("INSERT INTO t VALUES (2)")
        self.assertEqual(["1", "2"], nodes[2].sql("SELECT n FROM t ORDER BY n"))


if __name__ == "__main__":
    unittest.main()
