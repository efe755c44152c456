"""Backs up and restores real nodes. The suite Manual runs the commands of docs/backup.md.

Usage: backup_test.py ISOCHRON [TEST...]
"""

import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from node_process import LIMIT, Node, free_port, start_cluster, until

ISOCHRON = os.path.abspath(sys.argv.pop(1))
HERE = Path(__file__).resolve().parent
PAGE = (HERE.parents[2] / "docs/backup.md").read_text(encoding="utf-8")
# Neither the nodes nor the commands may reach a store of the person who runs the tests.
for variable in [name for name in os.environ if name.startswith("AWS_")]:
    del os.environ[variable]
os.environ["PATH"] = f"{HERE.parents[2]}/build/rclone/bin:{os.environ['PATH']}"  # By scripts/setup.


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.place = self.folder / "backups"
        self.variables = {"PATH": f"{os.path.dirname(ISOCHRON)}:{os.environ['PATH']}"}
        self.nodes = []

    def new_cluster(self, count=1, *flags):
        """Destroys the cluster, and starts an empty one."""
        for node in self.nodes:
            node.end()
            shutil.rmtree(node.data)
        self.nodes = [Node(ISOCHRON, self.folder, n + 1, clock="fixed:100us") for n in range(count)]
        for node in self.nodes:
            self.addCleanup(node.end)
        self.node = self.nodes[0]
        if count == 1:
            self.node.start(*flags)
        else:
            start_cluster(self.nodes, *flags)

    def call(self, *command, status=0):
        env = {**os.environ, **self.variables, "PLACE": str(self.place), "PGUSER": "isochron",
               "NODE": self.node.sql_address, "PGHOST": self.node.host,
               "PGPORT": str(self.node.sql_port)}
        done = subprocess.run(command, env=env, cwd=self.folder, text=True, capture_output=True,
                              timeout=LIMIT, check=False)
        self.assertEqual(status, done.returncode, done.stderr + done.stdout)
        return (done.stderr if status else done.stdout).strip()

    def sql(self, *texts, on="isochron", status=0):
        commands = [f"--command={text}" for text in texts]
        return self.call("psql", "-XAtq", "-vON_ERROR_STOP=1", *commands, on, status=status)

    def backup(self, *flags, status=0):
        return self.call(ISOCHRON, "backup", "--to", self.place, *flags, self.node.sql_address,
                         status=status)

    def restore(self, *flags, status=0):
        return self.call(ISOCHRON, "restore", "--from", self.place, *flags, self.node.sql_address,
                         status=status)

    def commit(self, text, on="isochron"):
        return self.sql(text, "SHOW isochron.commit_timestamp", on=on)


class Manual(Case):
    def follow(self, heading):
        section = PAGE.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
        script = "".join(re.findall(r"(?s)```sh\n(.*?)```", section))
        self.assertIn("isochron", script)
        return self.call("sh", "-euc", script)

    def test_three_lost_disks_return_to_the_second_before_a_delete(self):
        self.new_cluster(3)
        self.sql("CREATE DATABASE shop", "CREATE ROLE ada LOGIN PASSWORD 'pencil'")
        insert = "INSERT INTO orders (n) SELECT generate_series(1, 500)"
        self.sql("CREATE TABLE orders (id serial PRIMARY KEY, n int) WITH (split_at = '(300)')",
                 insert, on="shop")
        self.follow("Back up")
        until("a backup", lambda: self.sql("SELECT kind FROM isochron.backups") == "full")
        self.sql(insert, "UPDATE orders SET n = -n WHERE n % 3 = 0", on="shop")
        state = ["TABLE orders ORDER BY id", "SELECT rolname, rolpassword FROM pg_authid"]
        expected = self.sql(*state, on="shop")
        time.sleep(1)
        mistake = self.commit("DELETE FROM orders", on="shop")
        self.variables |= {"TRANSACTION": mistake, "MOMENT": mistake[:19] + "+00"}
        self.assertIn("-incremental", self.follow("Save the latest changes"))

        self.new_cluster(3)
        self.follow("Restore a lost cluster")
        self.assertEqual(expected, self.sql(*state, on="shop"))
        self.follow("Restore beside existing data")
        self.assertEqual("", self.sql("TABLE orders", on="shop_copy"))
        self.assertEqual(expected, self.sql("SET search_path = rescued", *state, on="shop"))
        self.sql(insert, on="shop")  # The sequence does not repeat a key.


class Objects(Case):
    def dump(self, database):
        # The order of objects depends on their OIDs. A restored sequence
        # skips the values that nodes had reserved.
        lines = self.call("pg_dump", database).splitlines()
        return [line for line in lines if not re.search("restrict|setval", line)]

    def check(self, database, dump):
        self.assertCountEqual(dump, self.dump(database))
        answers = {
            "SELECT part, nextval('parts_part_seq') > 1 FROM parts WHERE name = 'bolt'": "1|t",
            "SELECT n FROM parts WHERE id = 2 AND name > 'a' ORDER BY name": "7",
            "SELECT id FROM desks WHERE (region, shop, t) = ('eu', 1, 'lines'::regclass)": "4",
            "UPDATE shops SET region = 'us'; SELECT id FROM desks_us": "4",
            "TABLE summary": "glad|b@x|orders_pkey",
            "SELECT n, later FROM lines WHERE tags @> '{5}'": "7|sad",
            "SELECT id FROM orders WHERE to_tsvector('words', name) @@ 'b'": "2",
            "SELECT t FROM pointers WHERE c = 'words'::regconfig": "lines",
            "INSERT INTO orders (name) VALUES ('c') RETURNING name, id > 2, ticket > 2": "C|t|t",
            "SELECT expire_after, next_run > now() FROM isochron.expiring_tables": "1 mon 2 days|t",
            "SET ROLE ada; SELECT name, length(lo_get(4711)) FROM orders": "B|5",
        }
        self.assertEqual(list(answers.values()), self.sql(*answers, on=database).splitlines())

    def test_every_kind_of_object_gets_new_ids(self):
        self.new_cluster()
        self.sql("CREATE ROLE ada", f"\\i {HERE}/objects.sql")
        dump = self.dump("isochron")
        self.backup()
        self.assertIn("already exists", self.restore(status=1))
        self.restore("--database", "isochron", "--into-database", "copy")
        self.check("copy", dump)

        self.sql("ALTER TYPE mood ADD VALUE 'calm'")
        self.restore("--table", "orders", "--table", "glad", "--into-schema", "old")
        self.assertEqual("2", self.sql(
            "INSERT INTO old.glad VALUES ('calm')",
            "SELECT count(*) FROM old.orders JOIN orders USING (id, m)", "DROP SCHEMA old CASCADE"))
        self.sql("DROP TABLE app.notes CASCADE")
        self.assertIn("notes_about_fkey", self.restore("--table", "app.notes"))
        self.assertEqual("1|1", self.sql("TABLE app.notes"))
        for function in ["backup", "restore", "verify_backup"]:
            call = f"SET ROLE ada; SELECT isochron.{function}('{self.place}')"
            self.assertIn("permission denied", self.sql(call, status=1))

        self.new_cluster()
        self.sql("CREATE ROLE ben", "CREATE DATABASE takes_an_id")
        self.assertIn("MANIFEST\" belongs to another cluster", self.backup(status=1))
        self.restore()
        self.check("isochron", dump)


class Places(Case):
    def setUp(self):
        super().setUp()
        self.new_cluster()
        self.sql("CREATE TABLE t AS SELECT 'confidential' AS word")

    def test_a_bad_file_is_refused_by_name(self):
        self.assertIn("has no backup", self.restore(status=1))
        self.backup("--table", "t")
        self.sql("INSERT INTO t VALUES ('more')")
        dropped = self.commit("DROP TABLE t")
        self.backup("--table", "t", "--incremental")
        files = {file: file.read_bytes() for file in self.place.glob("*/*")}
        self.assertEqual(6, len(files))
        for file, good in files.items():
            foreign = next(other for other in files.values() if other != good)
            for bad in [good[:20] + bytes([good[20] ^ 1]) + good[21:], foreign, None]:
                file.unlink()
                if bad:
                    file.write_bytes(bad)
                self.assertIn(str(file), self.restore("--verify", status=1))
            if "incremental" in file.parent.name:
                self.assertIn(str(file), self.restore("--before", dropped, status=1))
            file.write_bytes(good)
        self.assertIn("does not exist in the backup", self.restore("--as-of", dropped, status=1))
        self.assertIn("starts at", self.restore("--as-of", "2001-01-01", status=1))
        self.assertIn("ends at", self.restore("--as-of", "2201-01-01", status=1))
        self.assertIn("another scope", self.backup(status=1))
        self.restore("--before", dropped)
        self.assertEqual("confidential\nmore", self.sql("TABLE t ORDER BY 1"))

    def test_encryption(self):
        for name in ["right", "wrong"]:
            (self.folder / name).write_text(name)
        self.backup("--passphrase-file", "right")
        self.assertFalse([f for f in self.place.glob("*/*") if b"confid" in f.read_bytes()])
        self.sql("DROP TABLE t")
        self.assertIn("no passphrase", self.restore(status=1))
        self.assertIn("cannot be decrypted", self.restore("--passphrase-file", "wrong", status=1))
        self.sql("SET backup.passphrase = 'right'",
                 "SELECT isochron.restore(place, as_of => as_of) FROM isochron.backups")
        self.assertEqual("confidential", self.sql("TABLE t"))

    def test_a_schedule_expires_old_chains_and_leaves_no_gap(self):
        first = self.backup().split()[2]
        changed = self.commit("UPDATE t SET word = 'later'")
        time.sleep(1)
        self.backup("--every", "1h", "--full-every", "1s")
        kinds = "SELECT string_agg(kind, ' ') FROM isochron.backups"
        until("a second chain", lambda: self.sql(kinds) == "full full")
        time.sleep(1)
        self.backup("--every", "1h", "--keep", "1s")
        until("the expiry", lambda: self.sql(kinds) == "full incremental")
        self.assertFalse((self.place / first).exists())
        self.restore("--table", "t", "--into-schema", "old", "--before", changed)
        self.assertEqual("confidential", self.sql("TABLE old.t"))


def serves_s3():
    return shutil.which("rclone") and b"--auth-key" in subprocess.run(
        ["rclone", "serve", "s3", "--help"], capture_output=True, check=False).stdout


class Bucket(Case):
    def test_a_chain_in_an_s3_server(self):
        if not serves_s3():
            self.skipTest("it needs rclone 1.65 or later")
        port = free_port()
        (self.folder / "store/bucket").mkdir(parents=True)
        server = self.enterContext(subprocess.Popen(
            ["rclone", "serve", "s3", "--config=", "--addr", f"127.0.0.1:{port}",
             "--auth-key", "tester,pen/cil+", self.folder / "store"], stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        self.new_cluster()
        until("the S3 server", listens)
        self.sql("CREATE TABLE t AS SELECT string_agg(md5(n::text), '') AS v "
                 "FROM generate_series(1, 70000) n")
        self.place = f"s3://bucket/our backups/x?endpoint=http://127.0.0.1:{port}"
        self.assertIn("needs AWS_ACCESS_KEY_ID", self.backup(status=1))
        self.variables |= {"AWS_ACCESS_KEY_ID": "tester", "AWS_SECRET_ACCESS_KEY": "wrong"}
        self.assertIn("403", self.backup(status=1))
        self.variables["AWS_SECRET_ACCESS_KEY"] = "pen/cil+"
        self.backup()
        self.sql("INSERT INTO t VALUES ('more')")
        self.assertIn("-incremental", self.backup("--incremental"))
        self.restore("--table", "t", "--into-schema", "old")
        self.assertEqual("2", self.sql("SELECT count(*) FROM t JOIN old.t USING (v)"))
        self.assertFalse(list(self.folder.glob("store/**/UNFINISHED")))


class Large(Case):
    def test_an_increment_without_history_becomes_a_full_backup(self):
        self.new_cluster(1, "--keep-versions", "1")
        self.sql("CREATE TABLE t AS SELECT 0 AS n")
        self.backup()
        then = self.commit("UPDATE t SET n = 1")
        passed = f"SELECT kept_from > '{then}' FROM isochron.history"
        until("the end of history", lambda: self.sql(passed) == "t", every=0.5)
        self.sql("SELECT pg_sleep(7)", "UPDATE t SET n = 2", "SELECT pg_sleep(3)")
        self.assertIn("it is a full one", self.backup("--incremental"))
        self.restore("--table", "t", "--into-schema", "old")
        self.assertEqual("2", self.sql("TABLE old.t"))

    def test_jobs_outlive_their_nodes(self):
        self.new_cluster(3)
        self.sql("CREATE TABLE t (id int PRIMARY KEY, v text)",
                 "INSERT INTO t SELECT n, repeat(md5(n::text), 100) "
                 "FROM generate_series(1, 9000) n")
        for start in [self.backup, lambda *flags: self.restore("--into-schema", "old", *flags)]:
            job = start("--table", "t", "--detached")
            time.sleep(0.2)
            if start == self.backup:
                self.assertEqual(0, self.node.stop())
            else:
                self.node.end()
            self.nodes[1].sql(f"SELECT isochron.await_job({job})")
            self.node.start()
        self.assertEqual("9000", self.sql("SELECT count(*) FROM t JOIN old.t USING (id, v)"))


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    sys.exit(1 if not result.wasSuccessful() else 77 if result.skipped else 0)
