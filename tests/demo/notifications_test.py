"""A transaction may send more notifications than its buffer of writes holds.

Usage: notifications_test.py ISOCHRON [TEST...]
"""

import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from node_process import Node, until

ISOCHRON = sys.argv.pop(1)
ROWS = 2500


class Notifications(unittest.TestCase):
    def test_those_of_a_large_transaction_arrive_once_and_in_order(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        node = Node(ISOCHRON, folder, 1)
        self.addCleanup(node.end)
        node.start()
        node.sql("CREATE TABLE t (n int PRIMARY KEY, s text)")
        output = Path(folder, "heard")
        listener = self.enterContext(subprocess.Popen(
            ["psql", "-XAt", "-h", node.host, "-p", str(node.sql_port), "-U", "isochron"],
            stdin=subprocess.PIPE, stdout=self.enterContext(output.open("w")), text=True))

        def heard_after(command):
            # psql prints notifications only after a command.
            print(command, file=listener.stdin, flush=True)
            return output.read_text(encoding="utf-8")

        until("the listener", lambda: "LISTEN" in heard_after("LISTEN c;"))
        node.sql("SET lock_timeout = '1min'; INSERT INTO t SELECT n, rpad(n::text, 7000) "
                 f"FROM generate_series(1, {ROWS}) n RETURNING pg_notify('c', s)")
        node.sql("NOTIFY c, 'last'")
        until("the last message", lambda: 'payload "last"' in heard_after("SELECT 1;"))
        self.assertEqual([*map(str, range(1, ROWS + 1)), "last"],
                         re.findall(r'payload "(\w+)', heard_after("")))


if __name__ == "__main__":
    unittest.main()
