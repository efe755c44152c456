"""Nodes with several shard loops: moves, merges, restarts, recovery, and data of 0.1.0."""

import json
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

from node_process import LIMIT, Node, start_cluster, until

ISOCHRON = sys.argv.pop(1)
TWO = ("--shard-loops", "2")


def run(*arguments):
    subprocess.run([ISOCHRON, *arguments], check=True, timeout=LIMIT, stdout=subprocess.DEVNULL)


def newest_shard(node):
    return node.sql("SELECT max(shard) FROM isochron.shards")[0]


def loops_of(node, shard):
    return node.sql(f"SELECT loop FROM isochron.shard_loops WHERE {shard} = ANY (shards)")


class Base(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def node(self, number, folder=""):
        node = Node(ISOCHRON, f"{self.folder}/{folder}", number)
        self.addCleanup(node.end)
        return node


class ByHand(Base):
    def test_a_lone_node_keeps_its_rows_on_any_loop(self):
        node = self.node(1)
        node.start(*TWO)
        node.sql("CREATE TABLE t (id int PRIMARY KEY)")
        node.sql("INSERT INTO t SELECT generate_series(1, 2000)")
        node.sql("SELECT isochron.split_at('t', 1000)")
        shard = newest_shard(node)
        node.sql("INSERT INTO t VALUES (0), (2001)")
        for arguments, error in ((f"{shard}, 2", "the last one is 1"), ("1, 1", "stays on loop 0"),
                                 (f"{shard}, 'x'", "must be an integer"), ("99, 1", "no shard")):
            with self.assertRaisesRegex(RuntimeError, error):
                node.sql(f"SELECT isochron.change_loop({arguments})")
        node.sql(f"SELECT isochron.change_loop({shard}, 1)")
        node.sql("INSERT INTO t VALUES (-1), (2002)")
        node.end()

        run("repair", "--data", node.data)
        recovered = self.node(2)
        run("recover", "--from", node.data, "--to", recovered.data, "--accept-data-loss")
        recovered.start()
        self.assertEqual(["2002"], recovered.sql(
            "SELECT count(*) FROM t WHERE id BETWEEN 0 AND 2001"))

        node.start("--shard-loops", "1")
        self.assertEqual(["2004"], node.sql("SELECT count(*) FROM t"))
        self.assertEqual(["1"], loops_of(node, shard))
        node.sql("SELECT isochron.merge_at('t', 1000)")
        self.assertEqual(["2004"], node.sql("SELECT count(*) FROM t"))
        self.assertEqual(0, node.stop())

    def test_no_money_is_lost_while_shards_change_loops(self):
        nodes = [self.node(number) for number in (1, 2, 3)]
        start_cluster(nodes, *TWO)
        first = nodes[0]
        before = newest_shard(first)
        addresses = ",".join(node.sql_address for node in nodes)
        command = [ISOCHRON, "bank", "--at", addresses, "--clients", "3", "--duration", "8s"]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as bank:
            until("the bank's shards", lambda: newest_shard(first) != before)
            shard = newest_shard(first)
            until("transfers", lambda: first.sql(
                f"SELECT min(applied) > 10 FROM isochron.groups WHERE shard = {shard}") == ["t"])
            first.sql(f"SELECT isochron.change_loop({shard}, 1)")
            until("all replicas on loop 1", lambda: loops_of(first, shard) == ["1"] * 3)
            nodes[1].end()
            nodes[1].start(*TWO)
            self.assertEqual(0, bank.wait(LIMIT))
        self.assertEqual([0, 0, 0], [node.stop() for node in nodes])


class OldData(Base):
    def test_data_of_the_first_release_spreads_under_load(self):
        name = "1-killed"
        with tarfile.open(Path(__file__).parents[1] / "releases/0.1.0.tar.xz") as archive:
            archive.extractall(self.folder, [one for one in archive if one.name.startswith(name)])
        node = self.node(1, name)
        node.start(*TWO)
        run("finalize", node.sql_address)
        script = Path(self.folder, "script")
        script.write_text("\\set id random(1, 300)\nSELECT * FROM spread WHERE id = :id;\n")
        load = ["pgbench", "-n", "-M", "prepared", "-c", "4", "-T", str(LIMIT), "-f", script,
                "-h", node.host, "-p", str(node.sql_port), "-U", "isochron", "isochron"]
        with subprocess.Popen(load, stdout=subprocess.DEVNULL) as clients:
            until("a shard on loop 1", every=1, condition=lambda: node.sql(
                "SELECT 1 FROM isochron.shard_loops WHERE loop = 1 AND leaders > 0"))
            self.assertIsNone(clients.poll())
            clients.terminate()
        for query, rows in json.loads(Path(self.folder, name, "answers.json").read_text()).items():
            self.assertEqual(rows, node.sql(query), query)


if __name__ == "__main__":
    unittest.main()
