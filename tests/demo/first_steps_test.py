"""Types the README and Ten minutes as a reader does. regions_test.py goes on from there."""

import contextlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from node_process import LIMIT
from reader import ROOT, Reader

ISOCHRON = os.path.abspath(sys.argv.pop(1))


class ReaderTest(unittest.TestCase):
    def test_the_readme_and_ten_minutes(self):
        reader = self.enterContext(contextlib.closing(Reader(ISOCHRON)))
        reader.take_first_steps()
        for command in ("\\shards", "\\truetime", "\\timeline"):
            self.assertLessEqual(max(map(len, reader.type(command).splitlines())), 80, command)
        self.assertIn("no node is dead", reader.type("\\demo restart"))
        self.assertIn("does not exist", reader.type("\\demo kill leader of nothing"))
        names = [pathlib.Path(f"/proc/{pid}/comm").read_text()
                 for pid in re.findall(r"process (\d+)", reader.type("\\demo ls"))]
        self.assertEqual(["isochron\n"] * 3, names)
        second = subprocess.run([ISOCHRON, "demo", "--regions", "us,eu"], cwd=reader.folder.name,
                                capture_output=True, text=True, timeout=LIMIT, check=False)
        self.assertRegex(second.stderr, r"\Aisochron: a demo is running .* --data\n\Z")


class DemoTest(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def run_demo(self, script, *flags):
        # psql's variables are not about the demo's own cluster.
        done = subprocess.run(
            [ISOCHRON, "demo", "--port-offset", "19000", "--run", "-", *flags], input=script,
            cwd=self.folder, capture_output=True, text=True, timeout=2 * LIMIT, check=False,
            env={**os.environ, "PGUSER": "nobody", "PGDATABASE": "nothing"})
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done

    def test_the_tour_reads_the_past(self):
        shown = self.run_demo((ROOT / "scripts/tour.sql").read_text()).stdout
        self.assertEqual(["100.00", "75.00"], re.findall(r"Ada +\| +(\S+) \| 300", shown))

    def test_a_demo_keeps_its_regions_and_its_shell_survives_the_leader(self):
        first = self.run_demo("", "--regions", "a,b,c", "--round-trips", "a:b=1ms,a:c=1ms,b:c=1ms")
        self.assertEqual("", first.stderr)
        again = self.run_demo("""
            CREATE TABLE t (id int PRIMARY KEY) PARTITION BY HASH (id);
            CREATE TABLE part PARTITION OF t FOR VALUES WITH (MODULUS 1, REMAINDER 0);
            -- The master moves the leaders of a new cluster, but not one that a user has chosen.
            SELECT node, sql_address, isochron.transfer_leader(shard, node) FROM isochron.shards
              JOIN isochron.nodes ON node = leader % 3 + 1 WHERE tables ~ 'part' \\gset
            \\c :sql_address
            \\echo the leader is :node
            \\demo kill leader of t
            INSERT INTO t VALUES (1);""", "--nodes", "5")
        self.assertRegex(again.stdout, r"(?s)region c .*round trips of a:b=1ms")
        self.assertRegex(again.stderr, "WARNING: --nodes has no effect .* --data")
        self.assertRegex(again.stdout, r"(?s)the leader is (\d).*a new session.*node \1 is dead")
        self.assertIn("INSERT 0 1", again.stdout)


if __name__ == "__main__":
    unittest.main()
