"""A node with an empty directory never serves a second cluster beside its own (SH-FOUND).

Usage: second_cluster_test.py ISOCHRON

With ISOCHRON_OTHERS, the nodes that keep their data run that program instead.
"""

import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

from node_process import LIMIT, Node, start_cluster, until

ISOCHRON = sys.argv.pop(1)
OTHERS = os.environ.get("ISOCHRON_OTHERS", ISOCHRON)
SECRET = ("--join-secret", "0123456789abcdef" * 2)


def readiness(node):
    try:
        url = f"http://{node.host}:{node.ports[2]}/readyz"
        with urllib.request.urlopen(url, timeout=LIMIT) as page:
            return page.read().decode()
    except urllib.error.HTTPError as error:
        return error.read().decode()
    except OSError:
        return ""


class SecondCluster(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def node(self, number, program=ISOCHRON):
        node = Node(program, self.folder, number)
        self.addCleanup(node.end)
        return node

    def cluster_without_its_first_disk(self, *flags):
        nodes = [self.node(number, OTHERS) for number in (1, 2, 3)]
        start_cluster(nodes, "--shards", "1", *flags)
        nodes[0].sql("CREATE TABLE real (id int PRIMARY KEY)")
        nodes[0].end()
        shutil.rmtree(nodes[0].data)
        nodes[0].isochron = ISOCHRON
        return nodes

    def pair_without_its_first_disk(self):
        """Returns two stopped nodes."""
        first, second = self.node(1), self.node(2)
        first.start("--shards", "1")
        second.start("--join", first.address)
        second.end()
        first.end()
        shutil.rmtree(first.data)
        return first, second

    def assert_stands_aside(self, node):
        until("the refusal", lambda: "calls it as a member" in readiness(node))
        self.assertRaisesRegex(RuntimeError, "takes no clients.*--join", node.sql, "SELECT 1")
        self.assertIn("server.second_cluster", pathlib.Path(node.log).read_text())

    def init(self, node, *flags):
        command = node.command(*flags)
        command[command.index("start")] = "init"
        return subprocess.run(command, capture_output=True, text=True, timeout=LIMIT, check=False)

    def test_an_emptied_first_node_stands_aside_until_it_is_told_to_join(self):
        first, second, third = self.cluster_without_its_first_disk()
        first.start()
        self.assert_stands_aside(first)
        first.end()
        for node in (second, third):
            node.process.send_signal(signal.SIGSTOP)
        first.start()
        self.assert_stands_aside(first)
        self.assertEqual(0, first.stop())
        for node in (second, third):
            node.process.send_signal(signal.SIGCONT)
        first.start("--join", second.address)
        self.assertEqual(["0"], first.sql("SELECT count(*) FROM real"))
        self.assertTrue(os.path.exists(f"{first.data}/second-cluster-1/identity"))

    def test_the_join_secret_was_lost_with_the_disk(self):
        first, second, _ = self.cluster_without_its_first_disk(*SECRET)
        first.start()
        self.assert_stands_aside(first)
        first.end()
        first.start("--join", second.address, *SECRET)
        self.assertEqual(["0"], first.sql("SELECT count(*) FROM real"))

    def test_the_node_has_generated_a_new_join_secret(self):
        first, second, _ = self.cluster_without_its_first_disk(*SECRET)
        # Only a node that listens beyond loopback generates one, so this one gets the same files.
        first.start("--join-secret", "x" * 32)
        self.assertEqual(["1"], first.sql("SELECT 1"))
        first.end()
        pathlib.Path(first.data, "probation").write_text("generated\n\n")
        first.start()
        self.assert_stands_aside(first)
        first.end()
        first.start("--join", second.address, *SECRET)
        self.assertEqual(["0"], first.sql("SELECT count(*) FROM real"))

    def test_a_member_that_starts_later_ends_the_second_cluster(self):
        first, second = self.pair_without_its_first_disk()
        first.start()
        first.sql("CREATE TABLE stray (id int PRIMARY KEY)")
        second.launch("--join", first.address)
        self.assert_stands_aside(first)
        first.stop()
        self.assertEqual(0, self.init(first).returncode)
        first.start()
        self.assertEqual(["0"], first.sql("SELECT count(*) FROM stray"))

    def test_a_stale_node_cannot_stop_a_cluster_that_has_grown(self):
        first, stale = self.pair_without_its_first_disk()
        first.start("--shards", "1")
        self.node(3).start("--join", first.address)
        until("the end of probation", lambda: not os.path.exists(f"{first.data}/probation"))
        stale.launch()
        until("its calls", lambda: pathlib.Path(first.log).read_text().count("another cluster") > 3)
        self.assertEqual(["1"], first.sql("SELECT 1"))

    def test_nodes_with_the_same_list_wait_for_init(self):
        first, second = self.node(1), self.node(2)
        flags = ["--shards", "1", "--join", first.address, second.address]
        for node in (first, second):
            node.launch(*flags)
        log = pathlib.Path(first.log)
        until("the wait", lambda: log.exists() and "waiting_to_join" in log.read_text())
        self.assertEqual(0, self.init(first, *flags).returncode)
        until("the cluster", second.answers)
        self.assertEqual(["2"], second.sql("SELECT count(*) FROM isochron.nodes"))
        first.end()
        self.assertIn("of a cluster already", self.init(first, *flags).stderr)
        shutil.rmtree(first.data)
        self.assertIn(f"a node runs at {second.address}", self.init(first, *flags).stderr)


if __name__ == "__main__":
    unittest.main()
