"""The buckets of a key get shards and leaders of their own, and outlive a backup and a dump.

Usage: buckets_test.py ISOCHRON
"""

import subprocess
import sys
import tempfile
import time
import unittest

from layout import expect_shards, leaders_of, shards_of
from node_process import LIMIT, Node, start_cluster, until

ISOCHRON = sys.argv.pop(1)
# A restore encodes rows with a regclass anew, and the GIN index has whole keys in its entries.
CREATE = """
    CREATE TABLE events (id serial PRIMARY KEY WITH (buckets = 6), at int, tags int[], t regclass);
    CREATE UNIQUE INDEX ON events (at) WITH (buckets = 3);
    CREATE INDEX ON events USING gin (tags)"""
INSERT = """INSERT INTO events (at, tags, t)
    SELECT k, ARRAY[k], 'events' FROM generate_series(1, 600) k"""
ANSWERS = {
    "SELECT id FROM events ORDER BY id DESC LIMIT 3": ["600", "599", "598"],
    "SELECT id FROM events WHERE at > 10 ORDER BY at LIMIT 2": ["11", "12"],
    "SELECT id FROM events WHERE tags @> '{77}'": ["77"],
    "SELECT count(*) FROM events WHERE id BETWEEN 101 AND 400": ["300"],
    "SELECT * FROM isochron.check()": [],
}


class Buckets(unittest.TestCase):
    def start(self, count):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        nodes = [Node(ISOCHRON, self.folder, n + 1) for n in range(count)]
        for node in nodes:
            self.addCleanup(node.end)
        self.node = nodes[0]
        if count == 1:
            self.node.start("--replicas", "1")
        else:
            start_cluster(nodes)
        self.node.sql(CREATE)
        self.node.sql(INSERT)

    def call(self, *command, given=None):
        return subprocess.run(command, input=given, capture_output=True, text=True, timeout=LIMIT,
                              check=True).stdout

    def client(self, program, database, *flags, given=None):
        address = ["-h", self.node.host, "-p", str(self.node.sql_port), "-U", "isochron"]
        return self.call(program, *address, *flags, database, given=given)

    def expect_answers(self, database):
        for query, rows in ANSWERS.items():
            self.assertEqual(rows, self.client("psql", database, "-XAtqc", query).splitlines())

    def test_buckets_get_shards_and_leaders(self):
        self.start(3)
        ask = self.node.sql
        # The last bucket of the key shares its shard with the first of the index.
        expect_shards(ask, 8, "events")
        self.assertIn("events (bucket 1)|events (bucket 2)",
                      ask("SELECT start_key, end_key FROM isochron.shards"))
        self.expect_answers("isochron")
        time.sleep(45)  # The leaders of idle shards are spread after a minute.
        until("three leaders", lambda: leaders_of(ask, "events") == {1, 2, 3}, every=2)
        self.assertEqual(8, len(shards_of(ask, "events")))
        self.expect_answers("isochron")
        with self.assertRaisesRegex(RuntimeError, "a primary key with buckets"):
            ask("SELECT isochron.split_at('events', '5')")

    def test_a_restore_a_dump_and_a_recovery_keep_the_buckets(self):
        self.start(1)
        place = f"{self.folder}/backups"
        self.call(ISOCHRON, "backup", "--to", place, self.node.sql_address)
        self.call(ISOCHRON, "restore", "--from", place, "--database", "isochron",
                  "--into-database", "restored", self.node.sql_address)
        self.node.sql("CREATE DATABASE loaded")
        dump = self.client("pg_dump", "isochron")
        self.client("psql", "loaded", "-Xq", "-vON_ERROR_STOP=1", given=dump)
        self.node.sql("DROP TABLE events")
        self.node.sql("SELECT isochron.recover_table('events')")
        options = "SELECT reloptions FROM pg_class WHERE relname ~ '^events_(at|pkey)' ORDER BY 1"
        for database in ("restored", "loaded", "isochron"):
            self.expect_answers(database)
            self.assertEqual("{buckets=3}\n{buckets=6}\n",
                             self.client("psql", database, "-XAtqc", options))

    def test_a_load_checks_and_fills_each_bucket(self):
        self.start(1)
        ask = self.node.sql
        ask("""CREATE TABLE loaded (id int PRIMARY KEY WITH (buckets = 5), code int, day int);
               CREATE UNIQUE INDEX ON loaded (code) WITH (buckets = 12);
               CREATE INDEX ON loaded (day) WITH (buckets = 2)""")
        load = "INSERT INTO loaded SELECT k, 3 * k, k / 1000 FROM generate_series(1, 80000) k"
        # The load meets one such row: before it locks ranges, or later in some bucket.
        for key, row in [("pkey", f"{k}, -1") for k in (700, 30001, 30002, 79999)] + [
            ("code_idx", f"-1, {3 * k}") for k in (25000, 60001, 60002)
        ]:
            ask(f"INSERT INTO loaded VALUES ({row}, 0)")
            with self.assertRaisesRegex(RuntimeError, f"duplicate key.*loaded_{key}"):
                ask(load)
            ask("DELETE FROM loaded")
        with self.assertRaisesRegex(RuntimeError, "duplicate key"):
            ask(f"{load} UNION ALL SELECT k, -k, 0 FROM generate_series(79000, 81000) k")
        ask("INSERT INTO loaded VALUES (0, 150001, 0)")
        ask(load)
        for rows in ("id > 0", "code % 3 = 0 AND code > 0", "day >= 0 AND id <> 0"):
            self.assertEqual(["80000"], ask(f"SELECT count(*) FROM loaded WHERE {rows}"))
        self.assertEqual([], ask("SELECT * FROM isochron.check()"))

    def test_a_dropped_child_does_not_return_into_buckets(self):
        self.start(1)
        for text in (
            "CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1)",
            "CREATE TABLE child (id int PRIMARY KEY) WITH (interleave_in = 'parent')",
            "INSERT INTO child VALUES (1)",
            "DROP TABLE child",
            "ALTER INDEX parent_pkey SET (buckets = 2)",
        ):
            self.node.sql(text)
        with self.assertRaisesRegex(RuntimeError, 'the primary key of "parent" has buckets'):
            self.node.sql("SELECT isochron.recover_table('child')")
        self.assertEqual(["1"], self.node.sql("TABLE parent"))


if __name__ == "__main__":
    unittest.main()
