"""Lost disks and damaged small files, handled step by step as docs/operate/recovery.md says."""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

from layout import expect_shards
from node_process import LIMIT, Node, is_replicated, start_cluster, until

ISOCHRON = sys.argv.pop(1)
TABLE = "CREATE TABLE t (id int PRIMARY KEY, v text UNIQUE) WITH (split_at = '(1500)')"
ROWS = "INSERT INTO t SELECT n, 'v' || n FROM generate_series(1, 3000) n"


def fetch(node, path):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        page = direct.open(f"http://{node.host}:{node.ports[2]}{path}", timeout=LIMIT)
    except urllib.error.HTTPError as error:
        page = error
    with page:
        return page.status, page.read().decode()


def readiness(node):
    return fetch(node, "/readyz")


def log_cuts(node):
    counts = re.findall(r"(?m)^isochron_paxos_log_cuts_total\S* (\S+)", fetch(node, "/metrics")[1])
    return sum(map(float, counts))


def lose_disk(node):
    node.end()
    shutil.rmtree(node.data)


def wait_for_members(node, members):
    def placed():
        shards = node.sql("SELECT nodes FROM isochron.shards")
        if any(sorted(one.strip("{}").split(",")) != members for one in shards):
            return False
        return is_replicated(node)

    until(f"all shards on nodes {members}", placed, every=0.5)


class LostDisks(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.nodes = [Node(ISOCHRON, folder, number) for number in (1, 2, 3)]
        for node in self.nodes:
            self.addCleanup(node.end)

    def output(self, status, *command):
        done = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT, check=False)
        self.assertEqual(status, done.returncode, done.stderr)
        return done.stdout + done.stderr

    def recover(self, status, *flags):
        return self.output(status, ISOCHRON, "recover", *flags)

    def fill_cluster(self):
        start_cluster(self.nodes, "--shards", "2")
        self.nodes[0].sql(TABLE)
        self.nodes[0].sql(ROWS)
        expect_shards(self.nodes[0].sql, 2, "t")
        wait_for_members(self.nodes[0], ["1", "2", "3"])

    def test_a_replaced_disk_heals_the_cluster(self):
        a, b, c = self.nodes
        self.fill_cluster()
        lose_disk(b)
        b.start("--join", a.address)
        wait_for_members(a, ["1", "3", "4"])
        self.assertEqual(["f|0"], a.sql("SELECT live, replicas FROM isochron.nodes WHERE node = 2"))
        a.sql("SELECT isochron.remove_node(2)")
        c.end()
        b.sql("INSERT INTO t VALUES (0, 'new')")
        self.assertEqual(["3001"], a.sql("SELECT count(*) FROM t"))
        until("ready with two of three nodes", lambda: readiness(a)[0] == 200)

    def test_a_lost_majority_is_recovered(self):
        a, b, c = self.nodes
        self.fill_cluster()
        c.sql("CREATE ROLE ada LOGIN")
        c.sql("DELETE FROM t WHERE id % 3 = 0")
        rows = c.sql("SELECT * FROM t ORDER BY id")
        lose_disk(a)
        c.sql("SELECT count(*) FROM t")
        c.sql("UPDATE t SET v = v WHERE id IN (1, 2999)")  # Node 3 now has all earlier writes.
        c.sql("CREATE ROLE bob")
        lose_disk(b)
        until("not ready", lambda: "nodes that do not answer: 1, 2" in readiness(c)[1])
        self.assertEqual(503, readiness(c)[0])
        self.assertIn("another process uses", self.recover(2, "--from", c.data))
        c.stop()

        old, c.data = c.data, c.data + "-new"
        self.assertRegex(
            self.recover(0, "--from", old), r": t\n  1 of 3 replicas left; commits after"
        )
        self.assertIn("--accept-data-loss", self.recover(2, "--from", old, "--to", c.data))
        flags = ["--from", old, "--to", c.data, "--accept-data-loss"]
        self.recover(0, *flags)
        self.assertIn("already holds data", self.recover(2, *flags))
        start_cluster([c, a, b])
        self.assertEqual(rows, a.sql("SELECT * FROM t ORDER BY id"))
        self.assertEqual(["7"], b.sql("SELECT id FROM t WHERE v = 'v7'"))
        self.assertEqual(["1"], b.sql("SELECT count(*) FROM pg_authid WHERE rolname = 'ada'"))
        a.sql("CREATE TABLE u (id int PRIMARY KEY) WITH (split_at = '(5)')")
        expect_shards(a.sql, 2, "u")
        a.sql("INSERT INTO u SELECT id FROM t WHERE id < 9")
        self.assertEqual(["6"], b.sql("SELECT count(*) FROM u"))

    def test_the_report_warns_if_a_log_no_longer_reaches_back(self):
        a = self.nodes[0]
        warning = "partial transactions may go unnoticed"
        a.start("--shards", "2")
        a.sql("CREATE TABLE t (id int PRIMARY KEY, v text) WITH (split_at = '(1)')")
        a.sql("INSERT INTO t SELECT generate_series(0, 1000)")
        expect_shards(a.sql, 2, "t")
        a.stop()
        self.assertNotIn(warning, self.recover(0, "--from", a.data))

        def fill_one_log():
            a.sql("UPDATE t SET v = repeat(md5(random()::text), 64) WHERE id > 0")
            # The first truncation may remove only the entries from before the restart.
            return log_cuts(a) > 1

        a.start()
        a.sql("SELECT count(*) FROM t")  # The idle shard's last entry is that of its election.
        until("a log to be truncated", fill_one_log)
        a.stop()
        self.assertIn(warning, self.recover(0, "--from", a.data))

    def test_survivors_are_combined_and_lost_rows_are_named(self):
        a, b, _ = self.nodes
        a.start("--shards", "1", "--replicas", "1")
        b.start("--join", a.address, "--replicas", "1")
        a.sql(TABLE)
        a.sql(ROWS)
        a.end()
        b.end()
        self.assertIn("LOST, no replica left: t: ", self.recover(0, "--from", a.data))
        self.assertIn("system shard", self.recover(2, "--from", b.data))
        old, a.data = a.data, a.data + "-new"
        said = self.recover(
            0, "--from", old, "--from", b.data, "--to", a.data, "--accept-data-loss"
        )
        self.assertNotIn("LOST", said)
        self.assertIn("different clusters", self.recover(2, "--from", old, "--from", a.data))
        a.start()
        self.assertEqual(["3000"], a.sql("SELECT count(*) FROM t"))

    def test_large_objects_are_recovered_or_named(self):
        a = self.nodes[0]
        a.start("--shards", "1")
        a.sql("CREATE ROLE shop LOGIN SUPERUSER")
        a.sql("CREATE DATABASE shop")
        names = ("isochron", "shop")  # psql connects to the database that has the role's name.
        for name in names:
            a.sql("SELECT lo_from_bytea(7, current_database()::text::bytea)", name)
        a.stop()
        old, a.data = a.data, a.data + "-new"
        self.recover(0, "--from", old, "--to", a.data, "--accept-data-loss")
        a.start()
        for name in names:
            self.assertEqual([name], a.sql("SELECT encode(lo_get(7), 'escape')", name))

        # An object of this size gets into row files.
        a.sql("SELECT lo_from_bytea(8, string_agg(sha512(n::text::bytea), '')) "
              "FROM generate_series(1, 200000) n", "shop")
        a.stop()
        files = pathlib.Path(a.data).rglob("*.rows")
        largest = max(files, key=lambda file: file.stat().st_size)
        content = bytearray(largest.read_bytes())
        content[len(content) // 2] ^= 1
        largest.write_bytes(content)
        named = "any large objects of database shop"
        self.assertIn(f"LOST, no replica left: {named}", self.recover(0, "--from", a.data))
        self.assertIn(named, self.output(1, ISOCHRON, "repair", "--data", a.data))

    def test_a_shard_with_only_large_objects_is_listed(self):
        a, b, _ = self.nodes
        a.start("--shards", "1", "--replicas", "1", "--region", "eu")
        b.start("--join", a.address, "--replicas", "1", "--region", "us")
        a.sql("CREATE ROLE shop LOGIN SUPERUSER")
        a.sql("CREATE DATABASE shop")
        a.sql("SELECT isochron.create_placement('us', regions => 'us', survive => 'nothing')")
        a.sql("ALTER DATABASE shop SET isochron.placement = 'us'")
        a.sql("SELECT lo_from_bytea(7, 'text')", "shop")
        until("a shard on the second node",
              lambda: "{2}" in a.sql("SELECT nodes FROM isochron.shards"))
        a.stop()
        b.stop()
        self.assertRegex(self.recover(0, "--from", a.data, "--from", b.data),
                         r": any large objects of database shop\n  1 of 1 replicas left")

    def test_a_partial_transaction_is_left_out_unless_it_is_asked_for(self):
        a, b, _ = self.nodes
        a.start("--shards", "1", "--replicas", "1")
        b.start("--join", a.address, "--replicas", "1")
        a.sql("CREATE TABLE t (id int PRIMARY KEY, v text) WITH (split_at = '(2), (3)')")
        self.assertEqual(2, len(set(a.sql("SELECT nodes FROM isochron.shards WHERE shard > 1"))))
        a.sql("INSERT INTO t VALUES (1, 'old'), (2, 'old'), (3, 'old')")
        # The copy stands for a replica that lags behind.
        b.stop()
        lagging = shutil.copytree(b.data, b.data + "-lagging")
        b.start("--replicas", "1")
        a.sql("UPDATE t SET v = 'new'")
        self.assertEqual(["new"] * 3, a.sql("SELECT v FROM t FOR UPDATE"))
        a.stop()
        b.end()
        survivors = ["--from", a.data, "--from", lagging, "--accept-data-loss"]
        for flags, warning, values in [
            ([], "ALL commits after", ["old"]),
            (["--keep-partial"], "Tables may disagree", ["new", "old"]),
        ]:
            a.data += "-new"
            said = self.recover(0, *survivors, "--to", a.data, *flags)
            self.assertIn("survive only in part: 1", said)
            self.assertIn(warning, said)
            a.start()
            self.assertEqual(values, a.sql("SELECT DISTINCT v FROM t ORDER BY v"))
            a.stop()

    def test_small_files_have_checksums(self):
        node = self.nodes[0]
        node.start()
        node.sql(TABLE)
        node.stop()
        identity, founded, cache = (
            pathlib.Path(node.data, name) for name in ("identity", "founded", "directory")
        )
        sound = {file: file.read_bytes() for file in (identity, founded, cache)}
        for file, damaged in [
            (identity, sound[identity].replace(b"node: 1", b"node: 3")),
            (identity, re.sub(rb"level: \d+", b"level: 1", sound[identity])),
            (founded, sound[founded][:-1] + b"\0"),
            (founded, b""),
        ]:
            file.write_bytes(damaged)
            self.assertIn(f"{file} is damaged", self.output(2, *node.command()))
            file.write_bytes(sound[file])

        # Files in the format without checksums are accepted, and rewritten with checksums.
        unchecked = sound[identity].replace(b"format: 2", b"format: 1").split(b"checksum")[0]
        identity.write_bytes(unchecked)
        for file in (founded, cache):
            file.write_bytes(sound[file][5:])
        node.start()
        self.assertRegex(identity.read_bytes().removeprefix(unchecked), rb"^checksum: \d+\n$")
        node.sql("SELECT isochron.finalize()")
        node.stop()
        self.assertEqual(sound[identity], identity.read_bytes())
        self.assertEqual(sound[founded], founded.read_bytes())
        self.assertNotIn("server.directory_ignored", pathlib.Path(node.log).read_text())

        cache.write_bytes(sound[cache].replace(b"zone1", b"zone3"))
        node.start()
        node.sql(ROWS)
        node.stop()
        self.assertIn("server.directory_ignored", pathlib.Path(node.log).read_text())


if __name__ == "__main__":
    unittest.main()
