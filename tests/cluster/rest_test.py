"""With --rest-when-idle, an idle node changes no file, and loses nothing if it is killed then.

Usage: rest_test.py ISOCHRON
"""

import signal
import sys
import tempfile
import time
import unittest
from pathlib import Path

from node_process import Node, until

ISOCHRON = sys.argv.pop(1)


def times_of_change(node):
    return {path: path.stat().st_mtime_ns for path in Path(node.data).rglob("*")}


def changes_no_file(node):
    """Watches the node for longer than the pause between two renewals of any lease."""
    try:
        before = times_of_change(node)
        for _ in range(8):
            time.sleep(0.5)
            if times_of_change(node) != before:
                return False
    except FileNotFoundError:
        return False
    return True


class Rest(unittest.TestCase):
    def test_an_idle_node_writes_nothing(self):
        node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
        self.addCleanup(node.end)
        flags = ["--shards", "1", "--region", "eu", "--rest-when-idle"]
        node.start(*flags)
        node.sql("CREATE TABLE t (id serial, n int); INSERT INTO t (n) VALUES (1)")
        until("rest", lambda: changes_no_file(node))
        self.assertEqual(-signal.SIGKILL, node.stop(signal.SIGKILL), "the node had ended by itself")
        node.start(*flags)
        node.sql("INSERT INTO t (n) VALUES (2)")
        self.assertEqual(["1|1", "2|2"], node.sql("SELECT * FROM t ORDER BY id"))


if __name__ == "__main__":
    unittest.main()
