"""Disk errors that pass, on real processes. A preloaded library makes their system calls fail.

Usage: passing_faults_test.py ISOCHRON LIBRARY [unittest's arguments]
"""

import contextlib
import errno
import glob
import os
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

from node_process import LIMIT, start_cluster, until
from node_process import NodeWithoutFolding as Node

ISOCHRON = sys.argv.pop(1)
LIBRARY = os.path.abspath(sys.argv.pop(1))
# The rows take 24 MB and a shard's log keeps 16 MB, so the log cannot restore the table.
ROWS = 2400
COUNT = "SELECT count(pad) FROM wide"


def get(node, path):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with direct.open(f"http://{node.host}:{node.ports[2]}/{path}", timeout=LIMIT) as page:
            return page.read().decode()
    except urllib.error.HTTPError as error:
        return error.read().decode()
    except urllib.error.URLError:
        return "not listening"


def psql(node, statement, rows=None, timeout="30s"):
    """Runs a statement and returns its result, or its error with the SQLSTATE."""
    command = ["psql", "-XqAt", "-h", node.host, "-p", str(node.sql_port), "-U", "isochron"]
    command += ["-v", "VERBOSITY=verbose", "-c", f"SET statement_timeout = '{timeout}'"]
    done = subprocess.run(
        [*command, "-c", statement],
        input=rows, capture_output=True, text=True, timeout=LIMIT, check=False,
    )
    return (done.stdout + done.stderr).strip()


def load(nodes, table, per_commit, files):
    nodes[0].sql(f"CREATE TABLE {table} (id int PRIMARY KEY, pad text)")
    draw = random.Random(1)
    for first in range(0, ROWS, per_commit):
        rows = "".join(f"{first + i}\t{draw.randbytes(5000).hex()}\n" for i in range(per_commit))
        said = psql(nodes[0], f"COPY {table} FROM STDIN", rows)
        assert said == "", said

    def log_bytes(node):
        return float(re.search(r"(?m)^isochron_log_live_bytes (\S+)", get(node, "metrics"))[1])

    until("logs without the first rows", lambda: all(log_bytes(node) < 20e6 for node in nodes))

    def has_flushed(node):
        store = pathlib.Path(node.data, "store")
        return any(store.glob(f"*/{files}")) and len(list(store.glob("*/*.log"))) == 1

    # The faults strike table files, and a node that stops abandons the flush that writes the first.
    until("a table file on each node", lambda: all(map(has_flushed, nodes)))


def generations(node):
    return sorted(os.path.basename(path) for path in glob.glob(f"{node.data}/store/0*"))


def set_aside(node):
    """Leaves the directory as release 0.1.0 did after a read error."""
    with open(f"{node.data}/store/000001.damaged", "w", encoding="ascii"):
        os.mkdir(f"{node.data}/store/000002")


class LoadedNodes(unittest.TestCase):
    """Each test gets stopped nodes with a fresh copy of the table."""

    COUNT_OF_NODES = 0
    # Tables, and the rows of each commit. Only large commits write row files.
    LOADS = [("wide", 150)]
    FILES = "*.ldb"

    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.fault_file = f"{folder}/fault"
        cls.prefix = ["env", f"LD_PRELOAD={LIBRARY}", f"ISOCHRON_DISK_FAULT={cls.fault_file}"]
        cls.nodes = [
            Node(ISOCHRON, folder, number + 1, prefix=cls.prefix)
            for number in range(cls.COUNT_OF_NODES)
        ]
        for node in cls.nodes:
            cls.addClassCleanup(node.end)
        if len(cls.nodes) == 1:
            cls.nodes[0].start("--shards", "1")
        else:
            start_cluster(cls.nodes, "--shards", "1")
        for table, per_commit in cls.LOADS:
            load(cls.nodes, table, per_commit, cls.FILES)
        for node in cls.nodes:
            node.stop()
            shutil.copytree(node.data, f"{node.data}.loaded")

    def setUp(self):
        for node in self.nodes:
            self.addCleanup(node.end)
            shutil.rmtree(node.data)
            shutil.copytree(f"{node.data}.loaded", node.data)

    @contextlib.contextmanager
    def fault(self, calls, pattern, error=errno.EIO, offset=-1):
        with open(f"{self.fault_file}.next", "w", encoding="utf-8") as file:
            file.write(f"{calls} {error} {pattern} {offset}")
        os.rename(f"{self.fault_file}.next", self.fault_file)
        try:
            yield
        finally:
            os.remove(self.fault_file)

    def start(self):
        for node in self.nodes:
            node.start()

    def run_command(self, *arguments):
        done = subprocess.run(
            [*self.prefix, ISOCHRON, *arguments],
            capture_output=True, text=True, timeout=LIMIT, check=False,
        )
        return done.returncode, done.stdout + done.stderr

    def read_until_readyz(self, text, nodes=None):
        """Reads the table until /readyz of each node has `text`."""
        for node in nodes or self.nodes:

            def says(node=node):
                psql(node, COUNT, timeout="300ms")
                return text in get(node, "readyz")

            until(f"'{text}' in /readyz of node {node.number}", says)

    def expect_all_rows(self, generation):
        for node in self.nodes:
            until("all rows", lambda node=node: psql(node, COUNT) == str(ROWS))
            until("ready", lambda node=node: get(node, "readyz").strip() == "ok")
            until("one generation", lambda node=node: generations(node) == [generation])
        self.nodes[0].sql("INSERT INTO wide VALUES (-1, NULL)")


class ThreeNodes(LoadedNodes):
    COUNT_OF_NODES = 3

    def test_read_errors_on_all_nodes_pass(self):
        self.start()
        with self.fault("read", self.FILES):
            self.read_until_readyz("Input/output error")
        self.expect_all_rows("000001")

    def test_nodes_that_all_lack_state_say_so_and_fall_back(self):
        for node in self.nodes:
            set_aside(node)
        with self.fault("read", f"*/000001/{self.FILES}"):
            status, said = self.run_command("repair", "--data", self.nodes[0].data)
            self.assertEqual(0, status, said)
            self.assertIn("need one from another node", said)
            status, said = self.run_command("recover", "--from", self.nodes[0].data)
            self.assertIn(f"set aside: {self.nodes[0].data}/store/000001", said)
            for node in self.nodes:
                node.launch()
            for node in self.nodes:
                until("not ready", lambda node=node: "no leader" in get(node, "readyz"))
        self.expect_all_rows("000002")

    def test_repair_and_recover_take_back_what_was_set_aside(self):
        first, second, _ = self.nodes
        for node in self.nodes:
            set_aside(node)
        status, said = self.run_command("repair", "--data", first.data)
        self.assertEqual(0, status, said)
        self.assertIn(f"reads well in {first.data}/store/000001, and was taken back", said)
        status, said = self.run_command("recover", "--from", second.data)
        self.assertEqual(0, status, said)
        self.assertIn("was taken back", said)
        self.assertNotIn("LOST", said)
        self.start()
        self.expect_all_rows("000002")


class NodeAlone(LoadedNodes):
    COUNT_OF_NODES = 1

    def test_read_errors_pass(self):
        self.start()
        with self.fault("read", "*.ldb"):
            self.read_until_readyz("Input/output error")
        self.expect_all_rows("000001")

    def test_a_repair_gives_nothing_up_on_a_failing_disk(self):
        with self.fault("read", "*.ldb"):
            status, said = self.run_command(
                "repair", "--data", self.nodes[0].data, "--accept-data-loss"
            )
        self.assertNotEqual(0, status)
        self.assertIn("the disk of the store fails", said)
        self.assertEqual(["000001"], generations(self.nodes[0]))

    def test_errors_at_the_start_pass(self):
        node = self.nodes[0]
        for calls, pattern, error in [
            ("readdir", "*/log/0*", errno.EIO),
            ("readdir", "*/store/0*", errno.EIO),
            ("read", "*.segment", errno.EIO),
            ("read", "*/MANIFEST-0*", errno.ENOMEM),
            ("sync", "*/store/*", errno.EIO),
        ]:
            with self.subTest(calls=calls, pattern=pattern), self.fault(calls, pattern, error):
                node.launch()
                try:
                    until("the cause", lambda why=os.strerror(error): why in get(node, "readyz"))
                finally:
                    node.end()
        # LevelDB replaces a database whose file CURRENT seems to be missing.
        with self.fault("access,read", "*/CURRENT"):
            node.launch()
            log = pathlib.Path(node.log)
            until("the cause", lambda: b"paxos.store_unreadable" in log.read_bytes())
            node.end()
        self.start()
        self.expect_all_rows("000001")

    def test_a_demo_says_that_it_waits_for_its_disk(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        demo = [*self.prefix, ISOCHRON, "demo", "--data", f"{folder}/data",
                "--port-offset", "21000"]
        said = pathlib.Path(folder, "said")
        with self.fault("sync", "*/store/*"), said.open("wb") as errors:
            with subprocess.Popen(demo, stdout=subprocess.DEVNULL, stderr=errors) as process:
                try:
                    until("the cause", lambda: re.search(
                        rb"waiting_for_disk node=1 .*Input/output error", said.read_bytes()))
                finally:
                    process.kill()

    def test_what_was_set_aside_is_served_from_the_start(self):
        set_aside(self.nodes[0])
        self.start()
        self.assertEqual(str(ROWS), psql(self.nodes[0], COUNT))
        self.expect_all_rows("000002")


class BadSector(LoadedNodes):
    """A node waits for a quarter of a minute before it takes a read error for damage."""

    COUNT_OF_NODES = 3
    OFFSET = 1_000_000

    def test_a_bad_sector_heals_from_peers(self):
        self.start()
        until("a leader", lambda: psql(self.nodes[0], "SELECT 1 FROM wide LIMIT 1") == "1")
        leader = "SELECT leader FROM isochron.shards ORDER BY shard DESC LIMIT 1"
        node = self.nodes[int(self.nodes[0].sql(leader)[0]) - 1]
        with self.fault("read", f"{node.data}/store/000001/{self.FILES}", offset=self.OFFSET):
            self.read_until_readyz("Input/output error", [node])
            until("the other nodes serve", lambda: psql(node, COUNT) == str(ROWS))
            until("a new generation", lambda: generations(node) == ["000002"])
            until("ready", lambda: get(node, "readyz").strip() == "ok")


class RowFiles(ThreeNodes):
    # The files are compressed, so more writes must push them out of the log.
    LOADS = [("wide", ROWS), ("ballast", 150)]
    FILES = "*.rows"
    OFFSET = 100_000

    def test_read_errors_on_all_nodes_pass(self):
        self.start()
        with self.fault("read", self.FILES):

            def has_found_them():
                psql(self.nodes[0], COUNT, timeout="300ms")
                logs = "".join(pathlib.Path(node.log).read_text("utf-8") for node in self.nodes)
                return re.search(r"paxos.block_damaged .*\.rows: Input/output error", logs)

            until("the cause", has_found_them)
            # This key lies in no file. The last file of `wide` may have taken in the first rows.
            self.nodes[0].sql(f"INSERT INTO ballast VALUES ({ROWS}, NULL)")
        self.expect_all_rows("000001")

    def test_a_bad_sector_heals_from_peers(self):
        self.start()
        with self.fault("read", f"{self.nodes[0].data}/store/*/{self.FILES}", offset=self.OFFSET):
            self.mend_everything()
            self.assertIn(b"paxos.mended", pathlib.Path(self.nodes[0].log).read_bytes())
        self.expect_all_rows("000001")

    def mend_everything(self):
        self.assertEqual(str(ROWS), psql(self.nodes[0], COUNT))
        check = "SELECT problem FROM isochron.check('{wide}')"
        until("a clean check", lambda: psql(self.nodes[0], check) == "")

    def test_files_that_are_cut_short_or_missing_heal_from_peers(self):
        for node, harm in zip(self.nodes, [lambda path: os.truncate(path, 1000), os.remove]):
            harm(max(glob.glob(f"{node.data}/store/000001/*.rows"), key=os.path.getsize))
        self.start()
        self.mend_everything()
        self.assertEqual([["000001"]] * 3, [generations(node) for node in self.nodes])
        self.nodes[2].stop()
        self.assertEqual(str(ROWS), psql(self.nodes[0], COUNT))


if __name__ == "__main__":
    unittest.main()
