"""Flipped bits on all three nodes of a cluster, handled as docs/operate/recovery.md says.

Usage: mend_test.py ISOCHRON [unittest's arguments]
"""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from disks_test import (DIGESTS, ISOCHRON, ROWS, digests, flip_bit, get, load, load_row_files, psql,
                        readyz, repair, store_files, wait_for_log_cut, wide_rows)
from node_process import LIMIT, start_cluster, until
from node_process import NodeWithoutFolding as Node

COUNT = "SELECT count(pad) FROM wide"


def metric(node, name):
    return float(re.search(rf"(?m)^{re.escape(name)} (\S+)", get(node, "metrics")[1])[1])


def check(node):
    return psql(node, "SELECT problem FROM isochron.check('{wide}')")


class LoadedCluster(unittest.TestCase):
    """Each test gets three stopped nodes, whose logs cannot restore the table `wide`."""

    LOAD = load_row_files

    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.nodes = [Node(ISOCHRON, cls.folder, number) for number in (1, 2, 3)]
        for node in cls.nodes:
            cls.addClassCleanup(node.end)
        start_cluster(cls.nodes, "--shards", "1")
        first = cls.nodes[0]
        first.sql("CREATE TABLE wide (id int PRIMARY KEY, pad text)")
        cls.LOAD(first, wide_rows())
        for node in cls.nodes:
            wait_for_log_cut(node)
        for node in cls.nodes:
            node.stop()
            # This also finishes a flush that the stop cut off, so every table file is in use.
            assert repair(node) == (0, "Nothing has to be given up. Start the node.\n")
            shutil.copytree(node.data, f"{node.data}.loaded")

    def setUp(self):
        for node in self.nodes:
            self.addCleanup(node.end)
            shutil.rmtree(node.data)
            shutil.copytree(f"{node.data}.loaded", node.data)

    def start(self, nodes=None):
        for node in nodes or self.nodes:
            node.launch()
        for node in self.nodes:
            until("ready", lambda node=node: psql(node, "SELECT 1 FROM wide WHERE id = -1") == "")

    def recover(self, *flags):
        sources = [word for node in self.nodes for word in ("--from", node.data)]
        done = subprocess.run([ISOCHRON, "recover", *sources, *flags], capture_output=True,
                              text=True, timeout=LIMIT, check=False)
        return done.stdout + done.stderr

    def recovered_rows(self):
        node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 4)
        self.addCleanup(node.end)
        self.recover("--to", node.data, "--accept-data-loss")
        node.start()
        return node.sql(DIGESTS)

    def expect_whole_replicas(self):
        """The check also has each node find its damage."""
        self.assertEqual(digests(wide_rows()), self.nodes[0].sql(DIGESTS))
        until("a clean check", lambda: check(self.nodes[0]) == "")
        for node in self.nodes:
            self.assertGreater(metric(node, "isochron_store_mended_bytes_total"), 0)
            self.assertLess(metric(node, "isochron_store_mended_bytes_total"), 1e6)
            self.assertEqual(0, metric(node, "isochron_paxos_snapshots_installed_total"))


class RowFiles(LoadedCluster):
    def flip(self, shares):
        """All nodes have adopted the same first file. Later ones may be a node's own."""
        paths = [store_files(node, "000001/000001.rows")[0] for node in self.nodes]
        for path, share in zip(paths, shares):
            flip_bit(path, int(share * os.path.getsize(path)))
        return paths

    def test_a_bit_on_each_node_costs_no_row_and_no_copy_of_a_store(self):
        paths = self.flip([0.2, 0.5, 0.8])
        self.start()
        self.expect_whole_replicas()
        for node, path in zip(self.nodes, paths):
            self.assertEqual([f"{node.data}/store/000001"], store_files(node, "0*"))
            with open(node.log, encoding="utf-8") as log:
                self.assertRegex(log.read(), rf"paxos.block_damaged .*{path}")

    def test_a_check_reads_the_disk(self):
        self.start()
        self.assertEqual("", check(self.nodes[0]))
        self.flip([0.2, 0.5, 0.8])
        # A block that is not cached may be met and mended before its replica is verified.
        self.assertRegex(check(self.nodes[0]), r"^(the replica on node \d has a damaged file\n?)*$")
        for node in self.nodes:
            until("the damage",
                  lambda node=node: metric(node, "isochron_store_damaged_files_total"))
        self.expect_whole_replicas()

    def test_a_check_names_a_file_whose_rows_are_still_served(self):
        self.start()
        self.assertEqual("", check(self.nodes[0]))
        # An open file has its index in memory.
        path = store_files(self.nodes[1], "000001/000001.rows")[0]
        flip_bit(path, os.path.getsize(path) - 1)
        said = psql(self.nodes[0], "SELECT * FROM isochron.check('{wide}')")
        self.assertRegex(said, rf"the replica on node 2 has a damaged file.*{path}")
        until("a clean check", lambda: check(self.nodes[0]) == "")

    def test_a_recovery_takes_each_row_from_a_sound_copy(self):
        self.flip([0.2, 0.5, 0.8])
        self.assertNotRegex(self.recover(), "LOST|DAMAGED")
        self.assertEqual(digests(wide_rows()), self.recovered_rows())

    def test_a_repair_gives_up_nothing_that_a_peer_may_have(self):
        path = self.flip([0.2, 0.5, 0.8])[0]
        status, said = repair(self.nodes[0], "--accept-data-loss")
        self.assertEqual(0, status, said)
        self.assertRegex(said, rf"another replica may have them:\n  wide from .*{path}")
        self.start()
        self.expect_whole_replicas()

    def test_a_repair_without_peers_gives_up_what_they_may_have(self):
        """The only sound copy is on a node that never starts again."""
        self.flip([0.5, 0.5, 0.2])
        self.assertIn("--without-peers", repair(self.nodes[0])[1])
        status, said = repair(self.nodes[0], "--without-peers")
        self.assertEqual(1, status, said)
        self.assertRegex(said, r"(?s)would give up:\n  wide from .*on ONE node only")
        self.assertEqual(0, repair(self.nodes[0], "--without-peers", "--accept-data-loss")[0])
        for node in self.nodes[:2]:
            node.launch()
        for node in self.nodes[:2]:
            until("all other rows", lambda node=node: psql(node, COUNT).isdigit())
            self.assertIn(int(psql(node, COUNT)), range(ROWS - 60, ROWS))

    def test_rows_that_no_replica_has_fail_alone_and_are_given_up_alone(self):
        self.flip([0.5, 0.5, 0.5])
        lost = re.search(r"LOST, no replica left: wide: wide from \((\d+)\) to .*?\((\d+)\)",
                         self.recover())
        first, last = map(int, lost.groups())
        self.assertLess(last - first, 60)
        loaded = digests(wide_rows())
        others = loaded[:first] + loaded[last + 1 :]
        self.assertEqual(others, self.recovered_rows())

        self.start()
        said = psql(self.nodes[0], COUNT)
        self.assertRegex(said, rf"(?s)XX001.*\.rows: cannot read wide from \({first}\)")
        for condition, count in [(f"id < {first}", first), (f"id > {last}", ROWS - last - 1)]:
            self.assertEqual(str(count), psql(self.nodes[0], f"{COUNT} WHERE {condition}"))
        self.assertEqual([200] * 3, [readyz(node)[0] for node in self.nodes])
        place = self.enterContext(tempfile.TemporaryDirectory())
        backup = subprocess.run([ISOCHRON, "backup", "--to", place, self.nodes[0].sql_address],
                                capture_output=True, text=True, timeout=LIMIT, check=False)
        self.assertEqual(1, backup.returncode)
        self.assertRegex(backup.stderr, r"(?s)\.rows: cannot read .*on which node to run")

        named, other = self.nodes[:2]
        for node in (named, other):
            until("the remedy", lambda node=node: "isochron repair, on node 1" in
                  Path(node.log).read_text("utf-8"))
            until("the list", lambda node=node: os.path.exists(f"{node.data}/store/lost-rows"))
        named.stop()
        other.stop()
        for flags in ([], ["--without-peers"]):
            status, said = repair(other, "--accept-data-loss", *flags)
            self.assertEqual(1, status, said)
            self.assertRegex(said, rf"(?s)wide from \({first}\).*repair node 1.*Nothing was given")
        self.assertIn(f"gave up:\n  wide from ({first})", repair(named, "--accept-data-loss")[1])
        self.start([named, other])
        until("a clean check", lambda: check(named) == "")
        # LevelDB has a copy of a file's first and last row.
        ends = {loaded[first], loaded[last]}
        self.assertEqual(others, [row for row in named.sql(DIGESTS) if row not in ends])


class Tables(LoadedCluster):
    LOAD = load

    def flip(self):
        for node, share in zip(self.nodes, [0.2, 0.5, 0.8]):
            path = store_files(node, "000001/*.ldb")[-1]
            flip_bit(path, int(share * os.path.getsize(path)))

    def test_a_bit_on_each_node_costs_no_row_and_no_copy_of_a_store(self):
        self.flip()
        self.start()
        self.expect_whole_replicas()
        for node in self.nodes:
            self.assertEqual([f"{node.data}/store/000001"], store_files(node, "0*"))

    def test_a_recovery_takes_each_row_from_a_sound_copy(self):
        self.flip()
        self.assertRegex(self.recover(), r"\.ldb; run isochron repair first")
        for node in self.nodes:
            self.assertEqual(0, repair(node)[0])
        self.assertEqual(digests(wide_rows()), self.recovered_rows())


if __name__ == "__main__":
    unittest.main()
