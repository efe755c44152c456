"""Tests on a real node that statements larger than memory use temporary files, and free them.

Usage: spill_test.py ISOCHRON [TEST...]
"""

import contextlib
import io
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import psycopg2
from node_process import Node, until

ISOCHRON = sys.argv.pop(1)
# About 40 MB, which is more than the node's total.
ROWS = "(SELECT i, lpad(i::text, 400) t FROM generate_series(1, 100000) i)"
SORT = f"SELECT i FROM {ROWS} r ORDER BY t DESC OFFSET 99999"


class Spilling(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.temporary = Path(self.folder, "temporary")
        self.temporary.mkdir()

    def start(self, *prefix):
        self.node = Node(ISOCHRON, self.folder, 1, prefix=prefix)
        self.addCleanup(self.node.end)
        self.node.start("--sql-memory", "32", "--temporary", str(self.temporary))
        until("the node answers", self.node.answers)
        connection = psycopg2.connect(host=self.node.host, port=self.node.sql_port, user="isochron")
        self.addCleanup(connection.close)
        connection.autocommit = True
        self.cursor = connection.cursor()

    def value(self, query):
        self.cursor.execute(query)
        return self.cursor.fetchone()[0]

    def open_files(self):
        count = 0
        for descriptor in Path(f"/proc/{self.node.process.pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                count += os.readlink(descriptor).startswith(str(self.temporary))
        return count

    def test_work_exceeds_the_memory_of_the_node(self):
        (self.temporary / "isochron-scratch-abcdef").touch()
        self.start()
        self.assertEqual(1, self.value(SORT))
        for query in (f"SELECT count(DISTINCT t) FROM {ROWS} r",
                      f"SELECT count(*) FROM (SELECT FROM {ROWS} r GROUP BY t) g",
                      f"SELECT count(*) FROM {ROWS} a JOIN {ROWS} b USING (t)",
                      f"SELECT max(n) FROM (SELECT rank() OVER (ORDER BY t) n FROM {ROWS} r) w"):
            self.assertEqual(100000, self.value(query), query)
        self.assertRaises(psycopg2.errors.OutOfMemory, self.value,
                          f"SELECT array_agg(t) FROM {ROWS} r")
        self.cursor.execute(f"DECLARE c CURSOR WITH HOLD FOR {ROWS}")
        self.assertEqual(1, self.open_files())
        self.assertEqual(99999, self.value("MOVE 99998 c; FETCH c"))
        self.cursor.execute("CLOSE c")
        self.assertEqual(0, self.open_files())
        self.assertEqual([], list(self.temporary.iterdir()))

    def test_a_full_disk_ends_only_the_statement(self):
        small_disk = ["unshare", "--map-root-user", "--mount", "sh", "-c",
                      'mount -t tmpfs -o size=8m none "$0" && exec "$@"', str(self.temporary)]
        if subprocess.run([*small_disk, "true"], check=False).returncode != 0:
            self.skipTest("this system does not allow namespaces")
        self.start(*small_disk)
        self.assertRaises(psycopg2.errors.DiskFull, self.value, SORT)
        self.assertEqual(1, self.value(
            "SELECT i FROM generate_series(1, 100000) i ORDER BY -i OFFSET 99999"))

    def test_a_large_copy_is_atomic_and_shows_its_progress(self):
        self.start()
        self.cursor.execute("CREATE TABLE t (id int PRIMARY KEY, v text)")
        data = "".join(f"{i}\t{i:400}\n" for i in range(20000))
        self.assertRaises(psycopg2.errors.UniqueViolation, self.cursor.copy_from,
                          io.StringIO(data + "0\tagain\n"), "t")
        self.assertEqual(0, self.value("SELECT count(*) FROM t"))
        with subprocess.Popen([ISOCHRON, "sql", self.node.sql_address, "-c", "COPY t FROM STDIN"],
                              stdin=subprocess.PIPE, text=True) as shell:
            shell.stdin.write(data)
            until("progress", lambda: self.value(
                "SELECT count(*) FROM pg_stat_progress_copy "
                "WHERE relid = 't'::regclass AND bytes_processed > 7e6"))
        self.assertEqual(20000, self.value("SELECT count(*) FROM t"))


if __name__ == "__main__":
    unittest.main()
