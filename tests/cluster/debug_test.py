"""`isochron debug` on three nodes, of which one or two do not answer.

tests/sql/rights/marked_values_test.py searches the archive for rows and secrets.
"""

import csv
import sys
import tempfile
import unittest
from pathlib import Path

from debug_archive import gather
from node_process import Node, start_cluster

ISOCHRON = str(Path(sys.argv.pop(1)).resolve())
JOIN_SECRET = "marked-join-secret-0123456789abcdef"
FLAGS = ("--shards", "1", "--sql-loops", "1", "--enforce-rights", "--join-secret", JOIN_SECRET)


def nodes_in(gathered):
    return sorted({name.split("/")[1] for name in gathered.members if name.startswith("nodes/")})


class ThreeNodes(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.nodes = [Node(ISOCHRON, self.folder, number) for number in (1, 2, 3)]
        for node in self.nodes:
            self.addCleanup(node.end)


class WithoutMajority(ThreeNodes):
    def test_a_lone_node_gives_what_needs_no_shard(self):
        lone = self.nodes[0]
        start_cluster(self.nodes, *FLAGS)
        for node in self.nodes:
            node.end()
        lone.start(*FLAGS)
        gathered = gather(lone, "--timeout", "1500ms")
        self.assertEqual((1, ["1"]), (gathered.status, nodes_in(gathered)), gathered.output)
        for missing in "node 2", "node 3", "view jobs":
            self.assertIn(f"{missing} is missing", gathered.output)
        self.assertIn("views/shards.csv", gathered.members)
        self.assertEqual(2, gathered.members["nodes/1/log.txt"].count("server.resources"))


class WithMajority(ThreeNodes):
    def test_gathers_what_is_in_reach(self):
        nodes = self.nodes
        Path(nodes[2].log).write_text(
            f"2020-01-01T00:00:00.000000Z error paxos.disk_full\n--join-secret {JOIN_SECRET}\n")
        config = Path(self.folder, "node.toml")
        config.write_text("keep-versions = 1234\n")
        start_cluster(nodes, *FLAGS, "--config", str(config))
        nodes[0].sql("CREATE ROLE plain LOGIN; CREATE ROLE watcher LOGIN IN ROLE pg_monitor;"
                     "CREATE TABLE t (id int PRIMARY KEY); ALTER ROLE plain SET lock_timeout = 77")
        nodes[0].sql("ALTER ROLE isochron SET log_statement = 'mod'")
        nodes[2].sql("INSERT INTO t VALUES (5)")
        nodes[0].sql("begin; set local lock_timeout='1s'; delete from t where id=3; commit")
        nodes[0].sql('begin; set local my.a=marked; set local my.b="a;\nselect marked;\n"; commit')
        self.check_whole_cluster(nodes[1])
        self.check_refusals(nodes[1])

        nodes[2].end()
        gathered = gather(nodes[0])
        self.assertEqual((1, ["1", "2"]), (gathered.status, nodes_in(gathered)), gathered.output)
        for text in gathered.output, gathered.members["summary.txt"]:
            self.assertIn("node 3 is missing: it does not answer", text)

    def check_whole_cluster(self, node):
        gathered = gather(node, "-U", "watcher")
        self.assertEqual((0, ["1", "2", "3"]), (gathered.status, nodes_in(gathered)),
                         gathered.output)
        members = gathered.members
        self.assertIn("Nothing is missing", members["summary.txt"])
        self.assertEqual([], [name for name, text in members.items() if JOIN_SECRET in text])
        for line in ("zone = zone3", "keep-versions = 1234", "join-secret = <hidden>",
                     "enforce-rights = true", "replicas = 3 (default)",
                     "rest-when-idle = true (default)"):
            self.assertIn(line, members["nodes/3/settings.txt"].splitlines())
        self.assertIn("isochron_build_info", members["nodes/3/metrics.txt"])
        for text in ("error paxos.disk_full", "log.opened", "INSERT INTO t VALUES (?)"):
            self.assertIn(text, members["nodes/3/log.txt"])
        zones = [row["zone"] for row in csv.DictReader(members["views/nodes.csv"].splitlines())]
        self.assertEqual(["zone1", "zone2", "zone3"], sorted(zones))
        self.assertIn("INSERT INTO t VALUES", members["views/statements.csv"])
        shapes = members["views/transaction_shapes.csv"]
        self.assertIn("begin;\nset ...;\ndelete from t where id=$1;\ncommit", shapes)
        self.assertIn("begin;\nset local my.a=?;\nset ...;\n...", shapes)
        self.assertNotIn("marked", shapes)
        self.assertIn("plain,lock_timeout,77", members["views/pg_db_role_setting.csv"])

    def check_refusals(self, node):
        log = Path(node.log).read_text()
        for flags, why in [(("-U", "plain"), "must be a superuser or have pg_monitor"),
                           (("-o", node.log), "File exists"),
                           (("-o", "nowhere/debug.tar.gz"), "cannot write"),
                           (("--timeout", "0"), "--timeout must be above 0")]:
            refused = gather(node, *flags)
            self.assertEqual((2, {}), (refused.status, refused.members), flags)
            self.assertIn(why, refused.output)
        self.assertTrue(Path(node.log).read_text().startswith(log))


if __name__ == "__main__":
    unittest.main()
