"""Data moves between clusters whose own times differ. Only voters become time masters.

Usage: two_times_test.py ISOCHRON SKEWED_CLOCKS [SUITE...]

SKEWED_CLOCKS is the library of skewed_clocks.cc.
"""

import os
import subprocess
import sys
import tempfile
import unittest

from node_process import LIMIT, Node, until

ISOCHRON = sys.argv.pop(1)
SKEWED_CLOCKS = os.path.abspath(sys.argv.pop(1))
WARNING = "behind the data"


def run(*arguments):
    return subprocess.check_output([ISOCHRON, *arguments], text=True, timeout=LIMIT)


class OwnTime(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def launch(self, number, seconds_ahead, *flags):
        skew = ["env", f"LD_PRELOAD={SKEWED_CLOCKS}", f"ISOCHRON_CLOCK_SKEW={seconds_ahead} 0"]
        node = Node(ISOCHRON, self.folder, number, prefix=skew,
                    clock=f"cluster:{self.folder}/no-chronyd.sock")
        self.addCleanup(node.end)
        node.launch(*flags)
        return node


class TakeOver(OwnTime):
    def setUp(self):
        super().setUp()
        self.first, self.near, self.far = nodes = [
            self.launch(number, seconds, "--shards", "1")
            for number, seconds in [(1, 0), (2, -12), (3, -3600)]]
        until("all nodes answer", lambda: all(node.answers() for node in nodes), 0.5)
        self.first.sql(
            "CREATE TABLE t (n int, at timestamptz DEFAULT isochron.pending_commit_timestamp())")

    def check(self, take_over):
        self.assertNotIn(WARNING, take_over(self.near))
        self.near.sql("INSERT INTO t VALUES (2)")
        for order in "at", "ctid":
            self.assertEqual(["1", "2"], self.near.sql(f"SELECT n FROM t ORDER BY {order}"))
        self.assertIn(WARNING, take_over(self.far))
        self.assertEqual(["1"], self.far.sql("SELECT n FROM t"))

    def test_a_restore_waits_for_the_time_of_its_backup(self):
        self.first.sql("INSERT INTO t VALUES (1)")
        place = f"{self.folder}/backups"
        run("backup", "--to", place, self.first.sql_address)
        self.check(lambda node: run("restore", "--from", place, node.sql_address))

    def test_a_promotion_waits_for_the_time_of_the_first_cluster(self):
        source = f"host={self.first.host} port={self.first.sql_port} user=isochron"
        for node in self.near, self.far:
            run("standby", "start", "--from", source, node.sql_address)
            until("the copy", lambda node=node: node.sql(
                "SELECT state FROM isochron.standby") == ["following"], 0.3)
        self.first.sql("INSERT INTO t VALUES (1)")
        self.check(lambda node: run("standby", "promote", node.sql_address))


class Masters(OwnTime):
    def test_a_node_with_only_read_only_replicas_is_no_master(self):
        first = self.launch(1, 0, "--region", "r1", "--shards", "1")
        until("the first node", first.answers, 0.5)
        for number in 2, 3:
            self.launch(number, number, "--region", f"r{number}", "--join", first.address)

        def has(masters):
            return first.sql(
                "SELECT count(*) FROM isochron.cluster_time JOIN isochron.nodes USING (node)"
                f" WHERE replicas > 0 AND cardinality(masters) = {masters}"
                " AND next_masters IS NULL") == ["3"]

        until("three masters", lambda: has(3), 0.5)
        # The first shard keeps a read-only replica in each region without a voter.
        first.sql("SELECT isochron.set_replicas(1)")
        until("one master beside two read-only replicas", lambda: has(1), 0.5)


if __name__ == "__main__":
    unittest.main()
