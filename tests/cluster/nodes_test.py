"""Three processes form a cluster and keep serving psql when one is killed.

Usage: nodes_test.py ISOCHRON
"""

import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from node_process import LIMIT, Node, free_port, start_cluster

ISOCHRON = sys.argv.pop(1)


@unittest.skipUnless(shutil.which("psql"), "psql is not installed")
class ThreeNodes(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.nodes = [Node(ISOCHRON, self.folder.name, number) for number in (1, 2, 3)]
        start_cluster(self.nodes)

    def tearDown(self):
        for node in self.nodes:
            node.end()
        self.folder.cleanup()

    def test_a_node_that_is_killed_is_not_missed(self):
        self.nodes[0].sql(
            "CREATE TABLE t (id integer PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'before')"
        )
        for victim in self.nodes:
            victim.stop(signal.SIGKILL)
            others = [node for node in self.nodes if node is not victim]
            others[0].sql("UPDATE t SET v = v || '+' WHERE id = 1")
            victim.start()
            self.assertEqual(others[1].sql("TABLE t"), victim.sql("TABLE t"))
        self.assertEqual(["1|before+++"], self.nodes[0].sql("TABLE t"))

    def test_a_node_that_is_stopped_says_goodbye(self):
        self.assertEqual(0, self.nodes[1].stop())
        self.assertEqual(["1"], self.nodes[0].sql("SELECT 1"))

    def test_an_internal_error_fails_the_test_and_ends_all_nodes(self):
        self.nodes[0].stop()
        with open(self.nodes[0].log, "a", encoding="utf-8") as log:
            log.write("sql.internal_error planted\n")
        with self.assertRaisesRegex(AssertionError, "planted"):
            self.nodes[0].end()
        self.assertNotIn(None, [node.process.poll() for node in self.nodes])

    def test_a_shard_that_there_is_not_is_refused(self):
        for function in ("transfer_leader(99, 1)", "move_replica(99, 1, 2)"):
            with self.assertRaisesRegex(RuntimeError, "there is no shard 99; .* lists them"):
                self.nodes[0].sql(f"SELECT isochron.{function}")

    def test_data_is_of_one_node_and_one_cluster(self):
        def refusal(*flags):
            done = subprocess.run(
                [
                    ISOCHRON, "start", "--time", "fixed:1ms",
                    "--listen", f"127.0.0.1:{free_port()}", "--sql", "", "--http", "", *flags,
                ],
                capture_output=True,
                text=True,
                timeout=LIMIT,
                check=False,
            )
            self.assertEqual((2, 1), (done.returncode, done.stderr.count("\n")), done.stderr)
            return done.stderr

        self.assertIn("is running at", refusal("--data", self.nodes[1].data))
        other = Node(ISOCHRON, self.folder.name, 4)
        other.start()
        other.stop()
        self.assertIn(
            "belongs to another cluster",
            refusal("--data", other.data, "--join", self.nodes[0].address),
        )


if __name__ == "__main__":
    unittest.main()
