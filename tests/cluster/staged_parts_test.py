"""`isochron recover` and `isochron repair` on a node that crashed during a large commit.

Usage: staged_parts_test.py ISOCHRON
"""

import concurrent.futures
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

from layout import expect_shards
from node_process import LIMIT, Node

ISOCHRON = sys.argv.pop(1)
# The short rows are staged as row files. The long ones are too large for that, and make 20 MB of
# records in LevelDB. Row 7 is stored in several pieces.
VALUE = "repeat(md5(id::text), CASE WHEN id = 7 THEN 30000 WHEN id % 30 = 0 THEN 9000 ELSE 30 END)"
ROWS = 2000
ALL_BUFFERS = 1000


class StagedParts(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        # The crashes aim at the staging, the installation, and the time after the reply.
        cls.images = [cls.crash(buffers) for buffers in (1, 6, ALL_BUFFERS)]

    @classmethod
    def crash(cls, buffers):
        """Kills a node after that many write buffers or the commit. Returns its directory."""
        node = Node(ISOCHRON, cls.folder, buffers)
        cls.addClassCleanup(node.end)
        node.start("--shards", "1", "--write-buffer", "4")
        node.sql("CREATE TABLE t (id int PRIMARY KEY, v text)")
        node.sql("SELECT isochron.split_at('t', '100')")
        expect_shards(node.sql, 2, "t")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            insert = f"INSERT INTO t SELECT id, {VALUE} FROM generate_series(1, {ROWS}) id"
            commit = pool.submit(node.sql, insert)
            # LevelDB starts a new log whenever parts or rows have filled its write buffer.
            logs = set()
            while not commit.done() and len(logs) <= buffers:
                logs.update(pathlib.Path(node.data).glob("store/*/*.log"))
                time.sleep(0.005)
            assert commit.done() == (buffers == ALL_BUFFERS), f"the crash missed buffer {buffers}"
            if commit.done():
                commit.result()
            node.end()
        return node.data

    def run_tool(self, *arguments):
        command = [ISOCHRON, *arguments, "--accept-data-loss"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT, check=False)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def check_images(self, restore):
        """Each image has all rows or none, and the one after the acknowledgement has all."""
        whole = []
        for image in self.images:
            node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
            self.addCleanup(node.end)
            restore(image, node.data)
            node.start()
            (counts,) = node.sql(f"SELECT count(*), count(*) FILTER (WHERE v = {VALUE}) FROM t")
            self.assertIn(counts, ("0|0", f"{ROWS}|{ROWS}"), image)
            whole.append(counts != "0|0")
            node.sql("INSERT INTO t VALUES (0, '')")
            self.doCleanups()
        self.assertEqual((False, True), (whole[0], whole[-1]))

    def test_recover(self):
        def recover(image, data):
            self.run_tool("recover", "--from", shutil.copytree(image, f"{data}.old"), "--to", data)

        self.check_images(recover)

    def test_repair(self):
        def repair(image, data):
            shutil.copytree(image, data)
            for name in ("MANIFEST", "TWIN"):
                for file in pathlib.Path(data).glob(f"store/*/{name}-0*"):
                    file.unlink()
            self.run_tool("repair", "--data", data)

        self.check_images(repair)


if __name__ == "__main__":
    unittest.main()
