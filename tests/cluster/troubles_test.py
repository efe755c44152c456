"""Operator mistakes and machine faults produce a one-sentence error and lose no data.

Usage: troubles_test.py ISOCHRON
"""

import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

from node_process import LIMIT, Node, free_port, start_cluster, until

ISOCHRON = sys.argv.pop(1)


def refusal(arguments):
    """Runs a node that must refuse to start, and returns its one-line error message."""
    done = subprocess.run(arguments, capture_output=True, text=True, timeout=LIMIT, check=False)
    assert (done.returncode, done.stdout, done.stderr.count("\n")) == (2, "", 1), (
        done.returncode,
        done.stdout,
        done.stderr,
    )
    return done.stderr


class OneNode(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.node = Node(ISOCHRON, self.folder.name, 1)

    def tearDown(self):
        self.node.end()
        self.folder.cleanup()

    def change(self, name, text):
        with open(os.path.join(self.node.data, name), "w") as file:
            file.write(text)

    def test_a_port_that_is_taken(self):
        for taken in range(3):
            with self.subTest(port=taken), socket.socket() as other:
                node = Node(ISOCHRON, self.folder.name, 10 + taken)
                other.bind(("127.0.0.1", node.ports[taken]))
                other.listen()
                self.assertIn(
                    (
                        f"cannot listen on 127.0.0.1:{node.ports[taken]}: another process uses that"
                        " port"
                    ),
                    refusal(node.command()),
                )
                # The failed start leaves nothing that blocks the next one.
                other.close()
                node.start()
                node.stop()

    def test_a_cluster_that_does_not_answer(self):
        nobody = f"127.0.0.1:{free_port()}"
        self.assertIn(
            f"no cluster to join answers at {nobody}", refusal(self.node.command("--join", nobody))
        )

    def test_a_setting_that_there_is_not(self):
        config = os.path.join(self.folder.name, "isochron.toml")
        for text, says in [
            ("datta = 'x'", "'datta'"),
            ("[node]\ndata = 'x'", "[node]"),
            ("shards = 'many'", "'shards'"),
        ]:
            with self.subTest(text):
                with open(config, "w") as file:
                    file.write(text)
                said = refusal([ISOCHRON, "start", "--config", config])
                self.assertIn(config, said)
                self.assertIn(says, said)

    def test_a_directory_of_a_later_version(self):
        self.node.start()
        self.node.stop()
        path = os.path.join(self.node.data, "identity")
        with open(path) as file:
            identity = file.read()
        self.change("identity", identity.replace("format: 2", "format: 9"))
        self.assertIn("was written by a later version of isochron", refusal(self.node.command()))
        self.change("identity", identity)
        self.node.start()

    def test_files_that_cannot_be_read(self):
        self.node.start()
        self.node.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
        self.node.stop()
        for name in ["identity", "founded"]:
            with self.subTest(name):
                path = os.path.join(self.node.data, name)
                os.rename(path, path + ".kept")
                # Use a directory, because permissions cannot stop root from reading.
                os.mkdir(path)
                self.assertIn(path, refusal(self.node.command()))
                os.rmdir(path)
                os.rename(path + ".kept", path)
        self.node.start()
        self.assertEqual(["1"], self.node.sql("TABLE t"))

    def test_a_directory_that_is_none(self):
        with open(self.node.data, "w"):
            pass
        self.assertIn(self.node.data, refusal(self.node.command()))


@unittest.skipUnless(
    os.geteuid() == 0 and shutil.which("mount"), "only root can mount a small file system"
)
class FullDisk(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.addCleanup(self.folder.cleanup)
        subprocess.run(
            ["mount", "-t", "tmpfs", "-o", "size=160m", "isochron-test", self.folder.name],
            check=True,
        )
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.folder.name], check=True)
        self.node = Node(ISOCHRON, self.folder.name, 1)
        self.others = []

    def tearDown(self):
        for node in [self.node, *self.others]:
            node.end()

    def fill(self):
        with open(os.path.join(self.folder.name, "ballast"), "wb", buffering=0) as ballast:
            try:
                while True:
                    ballast.write(b"x" * (1 << 20))
            except OSError:
                return

    def write_until_refused(self):
        """Inserts rows until one fails. Returns the acknowledged ids and the error."""
        written = []
        deadline = time.monotonic() + LIMIT
        while time.monotonic() < deadline:
            self.fill()  # Fill the space that the node has freed by deleting files.
            try:
                self.node.sql(f"INSERT INTO t VALUES ({len(written)}, repeat('x', 1000000))")
                written.append(str(len(written)))
            except RuntimeError as error:
                return written, str(error)
        raise AssertionError("the disk never was full")

    def test_writes_are_refused_until_there_is_room(self):
        self.node.start("--shards", "1")
        self.node.sql("CREATE TABLE t (id int PRIMARY KEY, v text)")
        written, said = self.write_until_refused()
        self.assertRegex(said, "disk.* is full")
        os.remove(os.path.join(self.folder.name, "ballast"))
        until("writes again", lambda: self.accepts("INSERT INTO t VALUES (-1, '')"))
        self.node.stop(signal.SIGKILL)
        self.node.start()
        # The last row may exist too: the node reported that its outcome was unknown.
        rows = self.node.sql("SELECT id FROM t ORDER BY id")
        self.assertEqual(["-1", *written], [row for row in rows if row != str(len(written))])

    def test_the_others_go_on(self):
        with tempfile.TemporaryDirectory() as roomy:
            self.others = [Node(ISOCHRON, roomy, number) for number in (2, 3)]
            start_cluster([self.node, *self.others])
            self.others[0].sql("CREATE TABLE t (id int PRIMARY KEY)")
            self.fill()
            for i in range(10):
                until(
                    "it is written",
                    lambda i=i: self.accepts(
                        f"INSERT INTO t VALUES ({i}) ON CONFLICT DO NOTHING", self.others[0]
                    ),
                )
            os.remove(os.path.join(self.folder.name, "ballast"))
            until("all nodes answer", self.node.answers)
            self.assertEqual(["10"], self.node.sql("SELECT count(*) FROM t"))
            self.others[0].end()
            self.others[1].end()

    def accepts(self, statement, node=None):
        try:
            (node or self.node).sql(statement)
            return True
        except RuntimeError:
            return False


if __name__ == "__main__":
    unittest.main()
