"""Damaged files and full disks, handled as docs/operate/recovery.md says.

Usage: disks_test.py ISOCHRON
"""

import contextlib
import glob
import hashlib
import os
import random
import re
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from node_process import LIMIT, start_cluster, until
from node_process import NodeWithoutFolding as Node

ISOCHRON = sys.argv.pop(1)
# The rows take 24 MB and a shard's log keeps 16 MB, so the log cannot restore the table.
ROWS = 2400
SHARDS_OF_JOINED = "SELECT unnest(shards) FROM isochron.tables WHERE name IN ('small', 'wide')"
DIGESTS = "SELECT id, md5(pad) FROM wide WHERE id >= 0 ORDER BY id"
RANGES = "SELECT shard, tables FROM isochron.ranges WHERE tables <> ''"


def readyz(node):
    return get(node, "readyz")


def get(node, path):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with direct.open(f"http://{node.host}:{node.ports[2]}/{path}", timeout=LIMIT) as page:
            return page.status, page.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def psql(node, statement, rows=None):
    """Runs a statement and returns its result, or its error with the SQLSTATE."""
    command = ["psql", "-XqAt", "-h", node.host, "-p", str(node.sql_port), "-U", "isochron"]
    command += ["-v", "VERBOSITY=verbose", "-c", statement]
    done = subprocess.run(
        command, input=rows, capture_output=True, text=True, timeout=LIMIT, check=False
    )
    return (done.stdout + done.stderr).strip()


def repair(node, *flags):
    command = [ISOCHRON, "repair", "--data", node.data, *flags]
    done = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT, check=False)
    return done.returncode, done.stdout + done.stderr


def create_tables(node):
    """Returns the rows for the table `wide`."""
    node.sql("CREATE TABLE wide (id int PRIMARY KEY, pad text)")
    node.sql("CREATE TABLE small (id int PRIMARY KEY)")
    node.sql("INSERT INTO small VALUES (1)")
    return wide_rows()


def wide_rows():
    draw = random.Random(1)
    return [f"{i}\t{draw.randbytes(5000).hex()}\n" for i in range(ROWS)]


def digests(rows):
    """Returns what DIGESTS shows for these rows."""
    return [f"{key}|{hashlib.md5(pad.encode()).hexdigest()}" for key, pad in map(str.split, rows)]


def wait_for_log_cut(node):
    """Waits until the log has dropped some rows. Its first cut may end before the first row."""

    def log_bytes():
        return float(re.search(r"(?m)^isochron_log_live_bytes (\S+)", get(node, "metrics")[1])[1])

    until("a log without the first rows", lambda: log_bytes() < 20e6)


def load(node, rows, table="wide"):
    # These transactions are too small to write row files.
    for first in range(0, ROWS, 150):
        said = psql(node, f"COPY {table} FROM STDIN", "".join(rows[first : first + 150]))
        assert said == "", said
    wait_for_log_cut(node)


def load_row_files(node, rows):
    said = psql(node, "COPY wide FROM STDIN", "".join(rows))
    assert said == "", said
    # The files are compressed, so more writes must push them out of the log.
    node.sql("CREATE TABLE ballast (id int PRIMARY KEY, pad text)")
    load(node, rows, "ballast")


def store_files(node, pattern):
    return sorted(glob.glob(f"{node.data}/store/{pattern}"), key=os.path.getsize)


def flip_bit(path, offset=None):
    with open(path, "r+b") as file:
        file.seek(os.path.getsize(path) // 2 if offset is None else offset)
        byte = file.read(1)[0]
        file.seek(-1, os.SEEK_CUR)
        file.write(bytes([byte ^ 1]))


class LoadedNode(unittest.TestCase):
    """Each test gets a stopped node, and the largest of its files with rows."""

    LOAD = load
    FILES = "000001/*.ldb"

    @classmethod
    def setUpClass(cls):
        cls.sound = Node(ISOCHRON, cls.enterClassContext(tempfile.TemporaryDirectory()), 1)
        cls.addClassCleanup(cls.sound.end)
        cls.sound.start("--shards", "2")
        rows = create_tables(cls.sound)
        cls.sound.stop()
        cls.empty_store = shutil.copytree(f"{cls.sound.data}/store", f"{cls.sound.data}.store")
        cls.sound.start()
        cls.LOAD(cls.sound, rows)
        cls.sound.stop()
        # This also finishes a flush that the stop cut off, so every table file is in use.
        assert repair(cls.sound) == (0, "Nothing has to be given up. Start the node.\n")

    def setUp(self):
        self.node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
        self.addCleanup(self.node.end)
        shutil.copytree(self.sound.data, self.node.data)
        self.file = store_files(self.node, self.FILES)[-1]

    def expect_refusal(self):
        until("the refusal", lambda: "XX001" in psql(self.node, "SELECT count(pad) FROM wide"))
        said = psql(self.node, "SELECT count(pad) FROM wide")
        self.assertIn(self.file, said)
        until("the gauge", lambda: 'isochron_store_state{state="damaged"} 1' in
              get(self.node, "metrics")[1])
        status, why = readyz(self.node)
        self.assertEqual(503, status)
        self.assertIn(self.file, why)
        return said

    def repair_and_start(self):
        self.assertIn("another process uses", repair(self.node)[1])
        self.assertEqual(0, self.node.stop())
        status, plan = repair(self.node)
        self.assertEqual(1, status, plan)
        self.assertIn("wide", plan)
        self.assertEqual((1, plan), repair(self.node))
        self.assertEqual(0, repair(self.node, "--accept-data-loss")[0])
        self.node.start()
        until("ready", lambda: readyz(self.node)[0] == 200)
        self.node.sql("INSERT INTO wide VALUES (-1, '')")
        self.assertTrue(os.path.exists(self.file))
        return plan


class NodeAlone(LoadedNode):
    def test_a_flipped_bit_costs_only_the_rows_that_are_named(self):
        flip_bit(self.file)
        self.node.start()
        said = self.expect_refusal()
        first, last = map(int, re.search(r"wide from \((\d+)\) to .*?\((\d+)\)", said).groups())
        self.assertLess(last - first, 4)
        self.assertEqual(
            str(first), psql(self.node, f"SELECT count(*) FROM wide WHERE id < {first}")
        )
        self.node.sql("INSERT INTO small VALUES (2)")
        self.assertIn(f"wide from ({first})", self.repair_and_start())
        left = set(map(int, self.node.sql("SELECT id FROM wide")))
        self.assertEqual({first + 1}, set(range(ROWS)) - left)
        self.assertEqual(["1", "2"], self.node.sql("SELECT id FROM small ORDER BY id"))

    def test_a_table_cut_short_under_the_node(self):
        self.node.start()
        os.truncate(self.file, os.path.getsize(self.file) // 2)
        self.assertIn("cannot read wide from", self.expect_refusal())
        self.assertEqual("100", psql(self.node, "SELECT count(*) FROM wide WHERE id < 100"))

    def test_a_shard_whose_state_is_in_doubt_is_refused_until_the_repair(self):
        # Without a list of the tables, a missing one would go unnoticed.
        os.remove(store_files(self.node, "000001/TWIN-0*")[-1])
        self.file = store_files(self.node, "000001/MANIFEST-0*")[-1]
        os.truncate(self.file, 0)
        self.node.start()
        self.assertIn("cannot read shard", self.expect_refusal())
        self.assertIn("its state is rebuilt", self.repair_and_start())
        self.assertEqual(str(ROWS + 1), psql(self.node, "SELECT count(pad) FROM wide"))

    def test_a_table_that_is_lost_with_the_manifest_is_named(self):
        os.remove(self.file)
        os.remove(store_files(self.node, "000001/MANIFEST-0*")[-1])
        self.node.start()
        self.expect_refusal()

    def test_a_repair_bridges_a_gap_between_the_store_and_the_log(self):
        shutil.rmtree(f"{self.node.data}/store")
        self.file = shutil.copytree(self.empty_store, f"{self.node.data}/store")
        self.node.start()
        self.expect_refusal()
        self.assertRegex(self.repair_and_start(), r"without the writes of [1-9]\d* log entries")
        left = list(map(int, self.node.sql("SELECT id FROM wide WHERE id >= 0 ORDER BY id")))
        self.assertEqual(list(range(left[0], ROWS)), left)
        self.assertIn(left[0], range(150, ROWS // 2, 150))

    def test_damage_that_touches_no_row_costs_none(self):
        # Imitate a compaction in progress, whose output is not in use yet.
        shutil.copy(self.file, f"{self.node.data}/store/000001/000999.ldb")
        os.truncate(self.file, os.path.getsize(self.file) - 100)  # Remove the footer and index.
        flip_bit(store_files(self.node, "000001/MANIFEST-0*")[-1])
        os.remove(f"{self.node.data}/store/000001/CURRENT")
        self.node.start()
        self.assertEqual(str(ROWS), psql(self.node, "SELECT count(pad) FROM wide"))
        until("the damaged files are removed", lambda: not store_files(self.node, "000001*"))


class RowFiles(LoadedNode):
    LOAD = load_row_files
    # The load's first files. A fold may join its last one with rows of another table.
    FILES = "000001/00000?.rows"

    def expect_named_loss(self):
        """Repairs the node. Returns the number of lost rows, all of which the error must name."""
        said = self.expect_refusal()
        first, last = map(int, re.search(r"wide from \((\d+)\) to .*?\((\d+)\)", said).groups())
        self.assertIn("XX001", psql(self.node, f"SELECT pad FROM wide WHERE id = {last}"))
        self.assertIn("XX001", psql(self.node, f"INSERT INTO wide VALUES ({last}, '')"))
        # The shard's cache may still have the first row, and then knows of the duplicate.
        self.assertRegex(psql(self.node, f"INSERT INTO wide VALUES ({first}, '')"), "XX001|23505")
        others = f"SELECT count(pad) FROM wide WHERE id < {first}"
        self.assertEqual(str(first), psql(self.node, others))
        self.assertIn(f"wide from ({first})", self.repair_and_start())
        loaded, left = digests(wide_rows()), self.node.sql(DIGESTS)
        # LevelDB has a copy of a file's first and last row.
        ends = {loaded[first], loaded[last]}
        self.assertEqual(loaded[:first] + loaded[last + 1 :], [r for r in left if r not in ends])
        return ROWS - len(left)

    def test_a_flipped_bit_costs_only_its_block(self):
        flip_bit(self.file)
        self.node.start()
        self.assertLess(self.expect_named_loss() * 5000, os.path.getsize(self.file))

    def test_a_file_cut_short_under_the_node(self):
        self.node.start()
        os.truncate(self.file, os.path.getsize(self.file) // 2)
        self.assertLess(self.expect_named_loss(), ROWS / 4)

    def test_another_intact_file_in_its_place(self):
        shutil.copy(store_files(self.node, self.FILES)[-2], self.file)
        self.node.start()
        self.assertLess(self.expect_named_loss(), ROWS / 4)

    def test_a_shard_that_cannot_be_copied_says_so(self):
        flip_bit(self.file)
        self.node.start()
        self.expect_refusal()
        for number in (2, 3):
            other = Node(ISOCHRON, os.path.dirname(self.node.data), number)
            self.addCleanup(other.end)
            other.start("--join", self.node.address)
        warning = rf"paxos.snapshot_refused .*{self.file}.*cannot be copied until"
        until("the warning", lambda: re.search(warning, Path(self.node.log).read_text("utf-8")))

    def test_a_missing_file_is_named(self):
        os.remove(self.file)
        self.node.start()
        self.expect_refusal()

    def test_a_stray_file_and_a_damaged_manifest_cost_no_row(self):
        shutil.copy(self.file, f"{self.node.data}/store/000001/000999.rows")
        flip_bit(store_files(self.node, "000001/MANIFEST-0*")[-1])
        self.node.start()
        self.assertEqual(digests(wide_rows()), self.node.sql(DIGESTS))
        until("the damaged files are removed", lambda: not store_files(self.node, "000001*"))

    def test_a_recovery_gives_up_only_the_rows_that_it_names(self):
        flip_bit(self.file)
        recovered = Node(ISOCHRON, os.path.dirname(self.node.data), 2)
        self.addCleanup(recovered.end)
        command = [ISOCHRON, "recover", "--from", self.node.data, "--to", recovered.data,
                   "--accept-data-loss"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT, check=False)
        lost = re.search(r"LOST.*wide from \((\d+)\) to .*?\((\d+)\)", done.stdout)
        first, last = map(int, lost.groups())
        self.assertLess((last - first) * 5000, os.path.getsize(self.file))
        recovered.start()
        loaded = digests(wide_rows())
        self.assertEqual(loaded[:first] + loaded[last + 1 :], recovered.sql(DIGESTS))


class JoinedShard(unittest.TestCase):
    """One shard has the tables `small` and `wide`. Another has `between_them`, in its gap."""

    @classmethod
    def setUpClass(cls):
        node = cls.sound = Node(ISOCHRON, cls.enterClassContext(tempfile.TemporaryDirectory()), 1)
        cls.addClassCleanup(node.end)
        node.start("--shards", "4", "--spread-tables")
        node.sql("CREATE TABLE small (id int PRIMARY KEY)")
        node.sql("CREATE TABLE between_them (id int PRIMARY KEY)")
        node.sql("CREATE TABLE wide (id int PRIMARY KEY, pad text)")
        node.sql("INSERT INTO small VALUES (1)")
        node.sql("INSERT INTO between_them VALUES (2)")
        node.sql("INSERT INTO wide VALUES (-1, '')")

        def use_both():
            node.sql("BEGIN; UPDATE small SET id = id; UPDATE wide SET pad = ''; COMMIT;" * 10)
            return len(set(node.sql(SHARDS_OF_JOINED))) == 1

        until("the join", use_both)
        cls.ranges = node.sql(RANGES)
        shards = [one.split("|")[0] for one in cls.ranges]
        assert shards[0] == shards[2] != shards[1], cls.ranges
        node.sql("DELETE FROM wide")
        load(node, wide_rows())
        node.stop()
        assert repair(node) == (0, "Nothing has to be given up. Start the node.\n")

    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.node = Node(ISOCHRON, self.folder, 1)
        self.addCleanup(self.node.end)
        shutil.copytree(self.sound.data, self.node.data)

    def start_and_count(self, node):
        """Writes to each table and checks the small ones. Counts the old rows in `wide`."""
        node.start()
        until("ready", lambda: readyz(node)[0] == 200)
        node.sql("INSERT INTO small VALUES (3); INSERT INTO between_them VALUES (4);"
                 "INSERT INTO wide VALUES (-1, '')")
        self.assertEqual(["1", "2", "3", "4"],
                         node.sql("TABLE small UNION ALL TABLE between_them ORDER BY id"))
        return int(node.sql("SELECT count(pad) FROM wide WHERE id >= 0")[0])

    def test_a_repair_rebuilds_the_state_with_all_ranges(self):
        os.remove(store_files(self.node, "000001/TWIN-0*")[-1])
        os.truncate(store_files(self.node, "000001/MANIFEST-0*")[-1], 0)
        plan = repair(self.node)[1]
        self.assertIn("(any large objects of database postgres, any large objects of database "
                      "isochron, all of small, all of wide): its state is rebuilt", plan)
        self.assertIn("(no keys): its state is rebuilt", plan)  # The shard that was taken.
        self.assertEqual(0, repair(self.node, "--accept-data-loss")[0])
        self.assertEqual(ROWS, self.start_and_count(self.node))
        self.assertEqual(self.ranges, self.node.sql(RANGES))

    def test_a_flipped_bit_in_the_last_range_is_named_and_costs_one_row(self):
        flip_bit(store_files(self.node, "000001/*.ldb")[-1])
        self.assertRegex(repair(self.node)[1], r"wide from \(\d+\).*: rows may be missing")
        self.assertEqual(0, repair(self.node, "--accept-data-loss")[0])
        self.assertEqual(ROWS - 1, self.start_and_count(self.node))
        self.assertEqual(self.ranges, self.node.sql(RANGES))

    def test_a_recovery_takes_all_ranges(self):
        recovered = Node(ISOCHRON, self.folder, 2)
        self.addCleanup(recovered.end)
        command = ["recover", "--from", self.node.data, "--to", recovered.data]
        subprocess.run([ISOCHRON, *command, "--accept-data-loss"], check=True, timeout=LIMIT,
                       stdout=subprocess.DEVNULL)
        self.assertEqual(ROWS, self.start_and_count(recovered))


class FailingDisk(unittest.TestCase):
    def test_a_disk_that_stops_taking_writes_under_the_leader(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        prefix = ["env", "--ignore-signal=XFSZ"]
        a, b, c = nodes = [Node(ISOCHRON, folder, number, prefix=prefix) for number in (1, 2, 3)]
        for node in nodes:
            self.addCleanup(node.end)
        start_cluster(nodes, "--shards", "1")
        a.sql("CREATE TABLE t (id int PRIMARY KEY)")
        self.assertEqual(["1"], a.sql("SELECT leader FROM isochron.shards"))
        # Linux refuses to remount a disk with open files. This limit fails all writes instead.
        limits = resource.prlimit(a.process.pid, resource.RLIMIT_FSIZE)
        resource.prlimit(a.process.pid, resource.RLIMIT_FSIZE, (0, limits[1]))
        until("a new leader", lambda: psql(b, "SELECT leader FROM isochron.shards") in ("2", "3"))
        b.sql("INSERT INTO t VALUES (1)")
        a.sql("INSERT INTO t VALUES (2)")
        until("not ready", lambda: readyz(a)[0] == 503)
        resource.prlimit(a.process.pid, resource.RLIMIT_FSIZE, limits)
        until("ready", lambda: readyz(a)[0] == 200)
        c.stop()
        a.sql("INSERT INTO t VALUES (3)")
        self.assertEqual(["1", "2", "3"], a.sql("SELECT id FROM t ORDER BY id"))


@unittest.skipUnless(os.geteuid() == 0 and shutil.which("mount"), "only root can mount")
class SmallDisks(unittest.TestCase):
    def node_on_small_disk(self, number):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run(
            ["mount", "-t", "tmpfs", "-o", "size=64m", "isochron-test", folder], check=True
        )
        self.addCleanup(subprocess.run, ["umount", "--lazy", folder], check=True)
        node = Node(ISOCHRON, folder, number)
        node.log = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "log")
        self.addCleanup(node.end)
        return node

    @staticmethod
    def fill(node):
        with open(f"{node.data}.ballast", "ab", buffering=0) as file, contextlib.suppress(OSError):
            while True:
                file.write(bytes(1 << 20))

    def test_two_full_disks_of_three(self):
        nodes = [self.node_on_small_disk(number) for number in (1, 2, 3)]
        start_cluster(nodes, "--shards", "1")
        nodes[0].sql("CREATE TABLE t (id int PRIMARY KEY, v text)")
        nodes[0].sql("INSERT INTO t VALUES (1, '')")
        # One disk fills up under its node, and the other while its node is down.
        self.fill(nodes[1])
        nodes[2].stop()
        self.fill(nodes[2])
        nodes[2].start()
        write = "UPDATE t SET v = repeat('x', 200000)"
        until("disk full", lambda: "53100: disk full" in psql(nodes[0], write))
        self.assertIn("node 2 and node 3", psql(nodes[0], write))
        # Reads outlast the leases, since the full nodes still vote.
        nodes[0].stop(signal.SIGKILL)
        nodes[1].sql("SELECT pg_sleep(3)")
        for node in nodes[1:]:
            self.assertEqual("1", psql(node, "SELECT count(*) FROM t"))
            self.assertEqual(503, readyz(node)[0])
            self.assertIn("is full", readyz(node)[1])
        for node in nodes[1:]:
            os.remove(f"{node.data}.ballast")
        until("writes resume", lambda: psql(nodes[1], write) == "")

    def test_the_records_of_the_cluster_leave_room_for_votes(self):
        node = self.node_on_small_disk(1)
        node.start("--shards", "1")
        node.sql("CREATE TABLE t AS SELECT n FROM generate_series(1, 1000) n")

        def leave_free(size):
            with open(f"{node.data}.ballast", "ab") as file:
                file.write(bytes(shutil.disk_usage(node.data).free - size))

        # On this disk, deletions stop at 4 MB of free space, and records at 2 MB.
        leave_free(1 << 20)
        until("the work reserve", lambda: shutil.disk_usage(node.data).free > 4 << 20)
        leave_free(3 << 20)
        delete = "DELETE FROM t WHERE n = (SELECT max(n) FROM t)"
        until("no room for deletions", lambda: "53100" in psql(node, delete))
        draw = random.Random(1)

        def comment():
            return psql(node, f"COMMENT ON TABLE t IS '{draw.randbytes(20000).hex()}'")

        self.assertEqual("", comment())
        until("no room for records", lambda: "53100" in comment())
        # Reads outlast the leases, since the node still votes.
        node.sql("SELECT pg_sleep(3)")
        self.assertEqual("1", psql(node, "SELECT min(n) FROM t"))
        with open(node.log, encoding="utf-8") as log:
            self.assertNotIn("paxos.reserve_spent", log.read())

    def test_deletions_go_on_when_another_program_takes_the_work_reserve(self):
        node = self.node_on_small_disk(1)
        node.start("--shards", "1")
        node.sql("CREATE TABLE t AS SELECT n FROM generate_series(1, 1000) n")
        until("the work reserve", lambda: os.path.exists(f"{node.data}/work.spare"))
        self.fill(node)
        until("its release", lambda: not os.path.exists(f"{node.data}/work.spare"))
        if list(Path(node.data).rglob("*.reserve")):
            self.fill(node)
        until("the second reserve", lambda: not list(Path(node.data).rglob("*.reserve")))
        until("room for deletions", lambda: psql(node, "DELETE FROM t") == "")
        self.assertIn("53100", psql(node, "INSERT INTO t VALUES (0)"))
        self.assertEqual("0", psql(node, "SELECT count(*) FROM t"))
        node.sql("DROP TABLE t")

    def test_a_read_only_disk_is_named(self):
        node = self.node_on_small_disk(1)
        node.start("--shards", "1")
        node.stop()
        subprocess.run(["mount", "-o", "remount,ro", os.path.dirname(node.data)], check=True)
        done = subprocess.run(
            node.command(), capture_output=True, text=True, timeout=LIMIT, check=False
        )
        self.assertIn("Read-only file system", done.stderr)
        self.assertNotIn("another process", done.stderr)


if __name__ == "__main__":
    unittest.main()
