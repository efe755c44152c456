"""Two data centres and a witness, as processes: the full replica that survives has lagged."""

import subprocess
import sys
import tempfile
import unittest

from node_process import LIMIT, Node, is_replicated, until

ISOCHRON = sys.argv.pop(1)
REGIONS = {1: "us", 2: "eu", 3: "asia"}
SUM = "SELECT count(*), sum(v) FROM t"


def start(node, *flags):
    node.start("--region", REGIONS[node.number], *flags)


class Witness(unittest.TestCase):
    def setUp(self):
        """Leaves both data centres stopped. Only the witness has the newest commits."""
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.us, self.eu, self.asia = us, eu, asia = [Node(ISOCHRON, folder, n) for n in REGIONS]
        for node in (us, eu, asia):
            self.addCleanup(node.end)
        start(us)
        start(eu, "--join", us.address)
        start(asia, "--join", us.address)
        until("three regions", lambda: us.sql("SELECT count(region) FROM isochron.nodes") == ["3"])
        us.sql("SELECT isochron.create_placement('pair', 'us, eu', witnesses => 'asia')")
        us.sql("CREATE TABLE t (id int PRIMARY KEY, v int)"
               " WITH (placement = 'pair', split_at = '(50)')")
        shards = "SELECT witnesses, read_only FROM isochron.shards WHERE tables = 't'"
        until("the witnesses", lambda: us.sql(shards) == ["{3}|{}"] * 2, every=0.5)
        until("the placement", lambda: us.sql("SELECT met FROM isochron.named_placements") == ["t"])
        until("the voters of the first shard", lambda: is_replicated(us))
        us.sql("INSERT INTO t SELECT n, 1 FROM generate_series(1, 100) n")
        self.assertEqual(["100|100"], eu.sql(SUM))
        eu.stop()
        us.sql("UPDATE t SET v = 2")
        self.assertEqual(["100|200"], asia.sql(SUM))
        us.end()

    def test_the_other_data_centre_takes_over(self):
        start(self.eu)
        self.assertEqual(["100|200"], self.eu.sql(SUM))
        self.asia.sql("UPDATE t SET v = v + 1")
        self.assertEqual(["100|300"], self.eu.sql(SUM))

    def recover(self, *flags):
        command = [ISOCHRON, "recover", *flags]
        return subprocess.run(
            command, capture_output=True, text=True, timeout=LIMIT, check=True
        ).stdout

    def test_recovery_reads_the_log_of_the_witness(self):
        self.asia.stop()
        self.assertIn("LOST, no replica left: t: ", self.recover("--from", self.asia.data))
        survivors = ["--from", self.eu.data, "--from", self.asia.data]
        self.eu.data += "-new"
        said = self.recover(*survivors, "--to", self.eu.data, "--accept-data-loss")
        self.assertIn(": t\n  2 of 3 replicas left", said)
        start(self.eu)
        self.assertEqual(["100|200"], self.eu.sql(SUM))


if __name__ == "__main__":
    unittest.main()
