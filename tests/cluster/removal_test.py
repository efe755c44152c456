"""What DROP and its kin cost on real nodes, and what still works afterwards (TX-DROP).

Usage: removal_test.py ISOCHRON [TEST...]
"""

import contextlib
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path

from layout import expect_shards
from node_process import LIMIT, Node, NodeWithoutFolding, until

ISOCHRON = sys.argv.pop(1)
SHORT_HISTORY = "ALTER DATABASE isochron SET isochron.history_retention = '1s'"


def fill(table, first, last):
    return f"INSERT INTO {table} SELECT g, g, md5(g::text) FROM generate_series({first}, {last}) g"


def bytes_written(node):
    """Counts all that the process has written, to files and to sockets."""
    return int(re.search(r"wchar: (\d+)", Path(f"/proc/{node.process.pid}/io").read_text())[1])


def bytes_in_row_files(node):
    total = 0
    for path in Path(node.data).rglob("*.rows"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size
    return total


def counter(node, name):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(f"http://{node.host}:{node.ports[2]}/metrics") as metrics:
        found = re.findall(rf"(?m)^{name}\S* (\S+)", metrics.read().decode())
    return sum(map(float, found))


def versions_applied(node):
    return counter(node, "isochron_shard_applied_rows_total")


def await_quiet(node):
    """Returns when the node has written next to nothing for three seconds."""

    def is_quiet():
        before = bytes_written(node)
        time.sleep(3)
        return bytes_written(node) - before < 30_000

    until("a quiet node", is_quiet)


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, number=1, kind=Node):
        node = kind(ISOCHRON, self.folder, number)
        self.addCleanup(node.end)
        node.start("--shards", "1")
        return node

    def call(self, *arguments):
        done = subprocess.run([ISOCHRON, *map(str, arguments)], capture_output=True, text=True,
                              timeout=LIMIT, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout + done.stderr


class Cost(Case):
    def test_a_drop_writes_under_a_hundredth_of_the_load_and_frees_its_files(self):
        node = self.start()
        node.sql("CREATE TABLE t (id int PRIMARY KEY, a int, s text); CREATE INDEX ON t (a)")
        before = bytes_written(node)
        node.sql(fill("t", 1, 500_000))
        load = bytes_written(node) - before
        # Some of the load's work is left to the background, and is no cost of the DROP.
        await_quiet(node)
        node.stop()
        node.start()
        await_quiet(node)
        stored = bytes_in_row_files(node)
        self.assertGreater(stored, 5_000_000)

        before = bytes_written(node)
        node.sql("DROP TABLE t")
        await_quiet(node)
        drop = bytes_written(node) - before
        print(f"the load wrote {load} bytes, and the DROP {drop}")
        self.assertLess(drop, load / 100)
        self.assertEqual(stored, bytes_in_row_files(node))

        # The deletion outlasts a crash, and is erased although nobody writes any more.
        node.sql(SHORT_HISTORY)
        node.stop(signal.SIGKILL)
        node.start()
        until("the space", lambda: bytes_in_row_files(node) == 0, every=0.5)

    def test_every_kind_of_removal_deletes_ranges(self):
        node = self.start()
        for create, removal in [
            ("", "TRUNCATE t"),
            ("WITH (split_at = '(7000), (14000)')", "DROP TABLE t"),
            ("; CREATE INDEX i ON t (s)", "DROP INDEX i"),
            ("PARTITION BY RANGE (id); CREATE TABLE p PARTITION OF t DEFAULT", "DROP TABLE p"),
        ]:
            with self.subTest(removal):
                node.sql("DROP TABLE IF EXISTS t")
                node.sql(f"CREATE TABLE t (id int PRIMARY KEY, a int, s text) {create}")
                loaded = versions_applied(node) + (40_000 if "INDEX" in create else 20_000)
                node.sql(fill("t", 1, 20_000))
                # A commit returns before the replicas have applied its rows.
                until("the load's rows", lambda loaded=loaded: versions_applied(node) >= loaded)
                if "split_at" in create:
                    expect_shards(node.sql, 3, "t")
                before = versions_applied(node)
                node.sql(removal)
                await_quiet(node)
                self.assertLess(versions_applied(node) - before, 200)
        node.sql("CREATE TABLE kept (id int PRIMARY KEY, a int, s text)")
        node.sql(fill("kept", 1, 20_000))
        node.sql("ALTER TABLE kept ALTER a TYPE text; DROP TABLE t")
        node.sql(SHORT_HISTORY)
        until("the space", lambda: bytes_in_row_files(node) < 1_000_000, every=0.5)
        self.assertEqual(["20000|20000"], node.sql("SELECT count(*), max(a::int) FROM kept"))
        self.assertEqual([], node.sql("SELECT * FROM isochron.check(cluster => true)"))


class Readers(Case):
    STATE = "SELECT count(*), sum(a), sum(hashtext(s)) FROM {}"

    def load(self, node):
        node.sql("CREATE TABLE t (id int PRIMARY KEY, a int, s text); CREATE INDEX i ON t (a)")
        node.sql(fill("t", 1, 20_000))
        node.sql("UPDATE t SET a = -a WHERE id % 100 = 0")

    def test_the_past_backups_and_streams_stay_right(self):
        node = self.start()
        self.load(node)
        old = node.sql(self.STATE.format("t"))
        place = self.folder / "backups"
        self.call("backup", "--to", place, node.sql_address)
        node.sql("SELECT pg_create_logical_replication_slot('s', 'test_decoding')")
        (past,) = node.sql("SELECT now()")
        mistake = node.sql("BEGIN; TRUNCATE t; COMMIT; SHOW isochron.commit_timestamp")[-1]
        node.sql(fill("t", 1, 2))
        new = node.sql(self.STATE.format("t"))
        await_quiet(node)

        read_past = f"BEGIN READ ONLY; SET LOCAL isochron.read_timestamp = '{past}'; "
        self.assertEqual(old, node.sql(read_past + self.STATE.format("t")))
        self.assertEqual(["100"], node.sql(read_past + "SELECT id FROM t WHERE a = -100"))
        # A sort would spill in both reads. A write in the background may fall into one of them.
        written = []
        for read in ("peek", "get"):
            before = bytes_written(node)
            changes = node.sql("SET work_mem = '64kB'; "
                               f"SELECT data FROM pg_logical_slot_{read}_changes('s', NULL, NULL)")
            written.append(bytes_written(node) - before)
        self.assertLess(min(written), 200_000, "it has sorted the deleted rows")
        self.assertEqual(["TRUNCATE", "INSERT", "INSERT"],
                         re.findall(r"table public\.t: (\w+)", "\n".join(changes)))
        self.assertEqual([], node.sql("SELECT * FROM isochron.check(cluster => true)"))

        # A restore compares the rows with the checksum that the increment has continued.
        said = self.call("backup", "--to", place, "--incremental", node.sql_address)
        self.assertIn("-incremental", said)
        for schema, flags, state in [("new", [], new), ("old", ["--before", mistake], old)]:
            self.call("restore", "--from", place, "--table", "t", "--into-schema", schema, *flags,
                      node.sql_address)
            self.assertEqual(state, node.sql(self.STATE.format(f"{schema}.t")))
        self.call("backup", "--to", self.folder / "full", node.sql_address)
        self.call("restore", "--from", self.folder / "full", "--table", "t", "--into-schema",
                  "whole", node.sql_address)
        self.assertEqual(new, node.sql(self.STATE.format("whole.t")))

        node.sql(f"SELECT isochron.recover_table('t', before => '{mistake}')")
        self.assertEqual(old, node.sql(self.STATE.format("t")))
        node.sql("DROP TABLE t")
        await_quiet(node)
        node.sql("SELECT isochron.recover_table('t')")
        self.assertEqual(old, node.sql(self.STATE.format("t")))

    def test_a_recovery_copies_no_deleted_row(self):
        node = self.start()
        self.load(node)
        node.sql("TRUNCATE t")
        node.sql(fill("t", 1, 2))
        state = node.sql(self.STATE.format("t"))
        await_quiet(node)
        # The deletions are in the log now, but the store need not have been synced.
        node.stop(signal.SIGKILL)
        new = Node(ISOCHRON, self.folder, 2)
        self.addCleanup(new.end)
        self.call("recover", "--from", node.data, "--to", new.data, "--accept-data-loss")
        stored = sum(path.stat().st_size for path in Path(new.data, "store").rglob("*.l*"))
        self.assertLess(stored, 200_000)
        new.start()
        self.assertEqual(state, new.sql(self.STATE.format("t")))

    def test_a_standby_deletes_the_same_ranges(self):
        first, standby = self.start(1), self.start(2, NodeWithoutFolding)
        self.load(first)
        first.sql("CREATE TABLE kept (id int PRIMARY KEY, a int, s text)")
        first.sql(fill("kept", 1, 100))
        source = f"host={first.host} port={first.sql_port} user=isochron"
        self.call("standby", "start", "--from", source, standby.sql_address)

        def catch_up():
            (position,) = first.sql("SELECT pg_current_wal_lsn()")
            has_it = f"SELECT pg_last_wal_replay_lsn() >= '{position}'"
            until("the standby", lambda: standby.sql(has_it) == ["t"], every=0.5)

        catch_up()
        before = versions_applied(standby)
        first.sql("TRUNCATE t")
        first.sql(fill("t", 1, 2))
        first.sql(SHORT_HISTORY)
        # The first copy has put the rows and the index entries into LevelDB.
        until("the standby's space",
              lambda: counter(standby, "isochron_paxos_versions_collected_total") >= 40_000)
        self.assertLess(versions_applied(standby) - before, 2000)
        catch_up()
        self.call("standby", "promote", standby.sql_address)
        for table in ("t", "kept"):
            state = self.STATE.format(table)
            self.assertEqual(first.sql(state), standby.sql(state))
        self.assertEqual([], standby.sql("SELECT * FROM isochron.check(cluster => true)"))


if __name__ == "__main__":
    unittest.main()
