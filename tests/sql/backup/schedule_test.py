"""A backup that is reported can be restored, whatever happens to its place and its tables.

Usage: schedule_test.py ISOCHRON [TEST...]
"""

import hashlib
import os
import shutil
import threading
import time
import unittest
from http.server import ThreadingHTTPServer
from pathlib import Path

from backup_test import ISOCHRON, Case
from node_process import Node, free_port, start_cluster, until
from stores_test import Handler

TABLES = ["--table=a", "--table=b"]


class ScheduleCase(Case):
    def setUp(self):
        super().setUp()
        self.copies = 0
        self.result = ""
        self.new_cluster()
        self.sql("CREATE TABLE a AS SELECT 1 AS n", "CREATE TABLE b AS SELECT 2 AS n")

    def next_job(self):
        """Returns the state and the last words of the next job of a schedule."""
        last = self.sql("SELECT coalesce(max(id), 0) FROM isochron.jobs")
        query = (f"SELECT state || ': ' || coalesce(result, error) FROM isochron.jobs WHERE id > "
                 f"{last} AND schedule IS NOT NULL AND finished IS NOT NULL ORDER BY id LIMIT 1")

        def has_ended():
            # Any call that steers a job makes the node look at its schedules at once.
            self.sql("SELECT isochron.resume_job(0)", status=1)
            return self.sql(query)

        until("the schedule's next job", has_ended)
        return self.sql(query)

    def schedule(self, *flags):
        """Creates a schedule that runs only once. Returns the last words of that job."""
        last = self.sql("SELECT coalesce(max(id), 0) FROM isochron.jobs")
        self.backup("--every=1h", *flags)
        query = ("SELECT state || ': ' || coalesce(result, error) FROM isochron.jobs "
                 f"WHERE id > {last} AND finished IS NOT NULL")
        until("the schedule's job", lambda: self.sql(query))
        return self.sql(query)

    def restored(self, *flags):
        """Restores the tables into a new schema, and returns the sum of each."""
        self.copies += 1
        schema = f"copy{self.copies}"
        self.result = self.restore("--into-schema", schema, *flags)
        names = self.sql(f"SELECT tablename FROM pg_tables WHERE schemaname = '{schema}'").split()
        sums = self.sql(*(f"SELECT coalesce(sum(n), 0) FROM ONLY {schema}.{one}" for one in names))
        return dict(zip(names, map(int, sums.split())))

    def folders(self):
        return sorted(file.parent for file in self.place.glob("*/MANIFEST"))

    def listed(self, *flags, status=0):
        return self.call(ISOCHRON, "restore", "--from", self.place, "--list", *flags, status=status)


def flipped(content):
    return content[:20] + bytes([content[20] ^ 1]) + content[21:]


def flip(file):
    file.write_bytes(flipped(file.read_bytes()))


def largest_file(folder):
    return max(folder.glob("*.data"), key=lambda file: file.stat().st_size)


class Scopes(ScheduleCase):
    def test_tables_stay_in_their_scope(self):
        self.sql("CREATE SCHEMA s", "CREATE TABLE p (n int) PARTITION BY LIST (n)",
                 "CREATE TABLE p3 PARTITION OF p FOR VALUES IN (3)", "INSERT INTO p VALUES (3)")
        flags = [*TABLES, "--table=p", "--incremental"]
        self.backup(*flags)
        renamed = self.commit("ALTER TABLE b RENAME TO c")
        self.sql("ALTER TABLE c SET SCHEMA s", "ALTER SCHEMA s RENAME TO s2",
                 "ALTER TABLE p DETACH PARTITION p3", "ALTER TABLE a RENAME TO old_a",
                 "CREATE TABLE a AS SELECT 4 AS n", "ALTER TABLE s2.c ALTER n TYPE bigint")
        self.backup(*flags)
        self.assertEqual({"a": 1, "b": 2, "p": 0, "p3": 3}, self.restored("--before", renamed))
        self.sql("UPDATE s2.c SET n = 20", "UPDATE old_a SET n = 10", "UPDATE p3 SET n = 30")
        expected = {"a": 4, "old_a": 10, "c": 20, "p": 0, "p3": 30}
        self.assertRegex(self.backup(*flags), "-incremental of tables a, s2.c, p, .* bytes$")
        self.assertEqual(expected, self.restored())
        self.assertEqual({"c": 20}, self.restored("--table=b"))
        self.assertIn("-full", self.backup("--table=a", "--table=s2.c", "--table=p"))
        self.assertEqual(expected, self.restored())
        self.assertIn("another scope", self.backup("--table=a", status=1))
        shutil.rmtree(self.place)
        self.assertIn("is missing", self.backup(*flags))
        self.assertEqual(expected, self.restored())

    def test_a_database_stays_in_its_scope(self):
        self.sql("CREATE DATABASE shop")
        self.sql("CREATE TABLE t AS SELECT 1 AS n", on="shop")
        flags = ["--database=shop", "--incremental"]
        self.backup(*flags)
        self.sql("ALTER DATABASE shop RENAME TO store")
        self.backup(*flags)
        self.sql("UPDATE t SET n = 2", on="store")
        self.assertIn("of database store as of", self.backup(*flags))
        self.restore("--into-database=first")
        self.assertEqual("2", self.sql("TABLE t", on="first"))
        self.sql("CREATE DATABASE shop")
        self.backup(*flags)
        self.assertIn("left out database store", self.restore("--into-database=second"))
        self.restore("--database=store", "--into-database=third")
        self.assertEqual("2", self.sql("TABLE t", on="third"))

    def test_the_last_copy_of_a_dropped_table_never_expires(self):
        self.backup(*TABLES, "--every=1s", "--full-every=1s", "--keep=1s")
        self.sql("ALTER TABLE b RENAME TO c", "UPDATE c SET n = 5")
        self.assertIn("tables a, c", self.next_job())
        self.assertIn("tables a, c", self.sql("SELECT description FROM isochron.schedules"))
        dropped = self.commit("DROP TABLE c")
        self.assertIn('table "b" no longer exists', self.next_job())
        passed = self.next_job().split()[3]
        until("an expiry", lambda: self.next_job() and not (self.place / passed).exists())
        self.assertEqual({"a": 1, "c": 5}, self.restored("--before", dropped))
        self.schedule("--table=a")
        self.assertEqual({"a": 1}, self.restored())
        self.assertNotIn("warning", self.schedule("--table=a", "--keep=1s"))
        self.assertIn("no backup", self.restore("--before", dropped, status=1))

    def test_a_restore_names_what_it_leaves_out(self):
        self.sql("""
            CREATE TABLE p (n int PRIMARY KEY) PARTITION BY LIST (n);
            CREATE TABLE part PARTITION OF p DEFAULT; CREATE VIEW v AS TABLE part;
            CREATE TABLE child (n int REFERENCES part)""")
        self.backup()
        self.restored("--table=part")
        for note in ['"public.part" is no longer a partition', 'view "public.v"',
                     'foreign key "child_n_fkey" of table "public.child"']:
            self.assertIn(note, self.result)
        self.assertEqual(self.result, self.sql("SELECT result FROM isochron.jobs WHERE id = 2"))
        self.place = self.folder / "tables"
        self.backup(*TABLES, "--incremental")
        self.sql("DROP TABLE b")
        self.backup(*TABLES, "--incremental")
        self.assertEqual({"a": 1}, self.restored())
        self.assertIn('left out table "b"', self.result)
        self.assertIn("existed last", self.restore("--table=b", status=1))


class Chains(ScheduleCase):
    def test_a_broken_chain_leads_to_a_full_backup(self):
        harms = {
            "the base": lambda chain: shutil.rmtree(chain[0]),
            "a link": lambda chain: shutil.rmtree(chain[1]),
            "the newest": lambda chain: shutil.rmtree(chain[2]),
            "a file": lambda chain: largest_file(chain[0]).unlink(),
            "a bit of a file": lambda chain: flip(largest_file(chain[0])),
            "a bit of the newest manifest": lambda chain: flip(chain[2] / "MANIFEST"),
        }
        self.backup(*TABLES, "--incremental")
        for n, (name, harm) in enumerate(harms.items()):
            with self.subTest(name):
                self.backup(*TABLES, "--incremental")
                changed = self.commit(f"UPDATE a SET n = {n}")
                self.assertRegex(self.backup(*TABLES, "--incremental"), "-incremental .* bytes$")
                harm(self.folders()[-3:])
                self.assertRegex(self.schedule(*TABLES), "^succeeded.*-full .*chain is broken")
                self.assertEqual({"a": n, "b": 2}, self.restored("--as-of", changed))
                self.assertEqual("", self.sql(
                    "SELECT name FROM isochron.backups EXCEPT SELECT name FROM "
                    f"isochron.list_backups('{self.place}') WHERE state = 'whole'"))

    def test_the_next_backup_finds_a_changed_byte_in_a_large_base(self):
        self.sql("CREATE TABLE large (t text)", "INSERT INTO large SELECT repeat('x', 1200000)",
                 *(f"CREATE TABLE t{n} AS SELECT repeat('x', 1100000)" for n in range(4)))
        self.backup("--incremental")
        for flags in [["--incremental"], []]:
            with self.subTest(flags):
                base = self.folders()[-1]
                self.assertIn("-incremental", self.backup("--incremental"))
                file = sorted(base.glob("*.data"), key=lambda file: file.stat().st_size)[2]
                times = file.stat()
                flip(file)
                os.utime(file, ns=(times.st_atime_ns, times.st_mtime_ns))
                self.assertRegex(self.backup(*flags), f"-full .*{file.name}. is damaged")
                self.assertEqual("1", self.sql("SELECT count(*) FROM isochron.backups"))
                self.assertIn("matches", self.restore("--verify"))
        os.truncate(largest_file(self.folders()[-1]), 50)
        self.assertIn("no backup", self.listed(status=1))

    def test_a_full_backup_finds_a_write_that_the_increments_lack(self):
        # A node that starts from an older copy of its directory has another past than the chain.
        self.backup(*TABLES, "--incremental")
        self.node.stop()
        shutil.copytree(self.node.data, self.folder / "older")
        self.node.start()
        changed = self.commit("UPDATE a SET n = 5")
        self.backup(*TABLES, "--incremental")
        self.node.stop()
        shutil.rmtree(self.node.data)
        shutil.move(self.folder / "older", self.node.data)
        self.node.start()
        self.backup(*TABLES, "--incremental")
        self.assertIn("matches", self.restore("--verify"))
        self.assertIn("differs from the tables", self.backup(*TABLES))
        self.assertEqual("full\nfull", self.sql("SELECT kind FROM isochron.backups"))
        self.assertEqual(2, self.listed().count("may lack changes"))
        self.assertIn("may lack changes", self.restore("--verify", "--as-of", changed, status=1))
        self.restored("--as-of", changed)
        self.assertIn("may lack changes", self.result)
        self.assertEqual({"a": 1, "b": 2}, self.restored())
        self.sql("UPDATE a SET n = 6", "DELETE FROM b")
        self.backup(*TABLES, "--incremental")
        self.assertRegex(self.backup(*TABLES), "-full .* bytes$")

    def test_a_recovered_cluster_does_not_doubt_the_chain_of_the_lost_one(self):
        self.backup(*TABLES, "--incremental")
        self.node.stop()
        older = shutil.copytree(self.node.data, self.folder / "older")
        self.node.start()
        changed = self.commit("UPDATE a SET n = 5")
        self.backup(*TABLES, "--incremental")
        self.node.stop()
        shutil.rmtree(self.node.data)
        self.call(ISOCHRON, "recover", "--from", older, "--to", self.node.data,
                  "--accept-data-loss")
        self.node.start()
        self.assertIn("was recovered", self.backup(*TABLES, "--incremental"))
        # The next full backup starts where the lost cluster's chain ends.
        largest_file(self.folders()[-1]).unlink()
        self.assertNotIn("differs from the tables", self.backup(*TABLES, "--incremental"))
        self.assertIn("matches", self.restore("--verify", "--as-of", changed))

    def test_a_link_to_a_place_has_its_schedule_but_a_copy_does_not(self):
        self.schedule(*TABLES)
        first = self.place
        self.place = self.folder / "link"
        self.place.symlink_to(first)
        self.assertRegex(self.schedule(*TABLES), "-incremental .* bytes$")
        names = "SELECT name FROM isochron.schedules ORDER BY 1"
        self.assertEqual(str(first), self.sql(names))
        self.assertEqual(f"{first}|2", self.sql(
            "SELECT place, count(*) FROM isochron.backups GROUP BY 1"))
        self.place = shutil.copytree(first, self.folder / "copy")
        self.schedule(*TABLES)
        self.assertEqual([str(first), str(self.place)], self.sql(names).split())

    def test_a_new_place_under_the_name_of_a_moved_schedule_does_not_end_it(self):
        link, disk = self.place, self.folder / "disk"
        disk.mkdir()
        link.symlink_to(disk)
        for self.place in [link, disk, link, disk]:
            self.assertIn("succeeded", self.schedule(*TABLES))
        link.unlink()
        self.place = link
        self.assertIn("writes to another place", self.backup(*TABLES, "--every=1h", status=1))
        shutil.rmtree(disk)
        self.assertIn("succeeded", self.schedule(*TABLES))

    def test_a_backup_by_hand_leaves_no_gap(self):
        self.schedule(*TABLES)
        self.sql("UPDATE a SET n = 7")
        mistake = self.commit("DELETE FROM a")
        self.assertIn("-full", self.backup(*TABLES))
        self.assertEqual({"a": 7, "b": 2}, self.restored("--before", mistake))

    def test_expiry_keeps_the_last_good_chain(self):
        self.backup(*TABLES)
        self.backup(*TABLES)
        good, bad = self.folders()
        time.sleep(1)
        flip(next(bad.glob("*.data")))
        self.assertRegex(self.schedule(*TABLES, "--keep=1s", "--full-every=1s"),
                         "^succeeded.*old backups have not expired: .* is damaged")
        self.assertTrue((good / "MANIFEST").exists())
        self.assertIn("broken", next(row for row in self.listed().splitlines() if bad.name in row))

    def test_the_list_needs_no_cluster(self):
        self.assertIn("no backup", self.listed(status=1))
        (self.folder / "secret").write_text("pencil")
        secret = "--passphrase-file=secret"
        results = [self.backup(secret, *more) for more in [[], [], ["--incremental"]] * 2]
        times = [result.partition(" as of ")[2].partition(": ")[0] for result in results]
        shutil.rmtree(self.folders()[4])
        through_node = self.listed(secret, self.node.sql_address)
        self.node.end()
        self.assertEqual(through_node, self.listed(secret))
        self.assertEqual(
            [f"restorable: {times[0]}", f"restorable: {times[1]} through {times[3]}"],
            through_node.splitlines()[-2:])
        self.assertRegex(through_node, "-incremental +\\| broken .*MANIFEST")
        self.assertIn("no backup", self.listed(status=1))

    def test_a_backup_from_the_future_is_not_hidden(self):
        self.backup()
        shutil.copytree(self.folders()[0], self.place / "22000101-000000.000000000-full")
        self.assertIn("would take for newer", self.backup(status=1))

    def test_a_schedule_outlives_its_role_and_its_cluster(self):
        self.sql("CREATE ROLE ada SUPERUSER", "GRANT SELECT ON a TO ada", "SET ROLE ada",
                 f"SELECT isochron.schedule_backup('{self.place}', '1s', tables => '{{a, b}}')",
                 "RESET ROLE", "ALTER ROLE ada NOSUPERUSER")
        self.assertRegex(self.next_job(), '^succeeded.*"ada" .* no longer a superuser')
        self.node.stop()
        old = shutil.move(self.node.data, self.folder / "old")
        self.call(ISOCHRON, "recover", "--from", old, "--to", self.node.data, "--accept-data-loss")
        self.node.start()
        self.sql("UPDATE a SET n = 9")
        self.assertIn("succeeded", self.next_job())
        self.assertEqual("full", self.sql(
            "SELECT kind FROM isochron.backups WHERE warning LIKE '%was recovered%'"))
        self.assertEqual({"a": 9, "b": 2}, self.restored())


class Mounts(Case):
    def test_a_node_without_the_mount_leaves_the_job_to_another(self):
        homes = [self.folder / name for name in ["mounted", "mounted", "bare"]]
        for home in homes:
            home.mkdir(exist_ok=True)
        nodes = [Node(ISOCHRON, self.folder, n + 1, prefix=["env", "-C", str(home)])
                 for n, home in enumerate(homes)]
        for node in nodes:
            self.addCleanup(node.end)
        start_cluster(nodes)
        place = "/proc/self/cwd/backups"
        nodes[0].sql(f"SELECT isochron.schedule_backup('{place}', '1h')")
        until("a backup", lambda: nodes[0].sql("SELECT 1 FROM isochron.backups"))
        [result] = nodes[2].sql(f"SELECT isochron.backup('{place}', incremental => true)")
        self.assertIn("-incremental", result)
        self.assertEqual([], list(homes[2].iterdir()))
        self.assertIn("does not see the backups", Path(nodes[2].log).read_text(encoding="utf-8"))


class SmallStore(Handler):
    def refusal(self, key, body):
        store = self.server
        if self.command == "PUT" and len(store.files) >= store.room:
            return 403, "QuotaExceeded", ""
        if self.command == "GET" and key.endswith(".data"):
            store.reads.append(key)
        return super().refusal(key, body)

    def details(self, key):
        content = self.server.before_rot.get(key) or self.server.files.get(key, b"")
        return f"<ETag>{hashlib.md5(content).hexdigest()}</ETag><Size>{len(content)}</Size>"

    def listing(self, query):
        if self.server.lists:
            return super().listing(query)
        return b"<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"


class Buckets(ScheduleCase):
    def new_store(self):
        port = free_port()
        store = ThreadingHTTPServer(("127.0.0.1", port), SmallStore)
        vars(store).update(files={}, token=None, deletes=True, throttles=False, hosts=set(),
                           connections=0, requests=0, room=1000, lists=True, reads=[],
                           before_rot={})
        threading.Thread(target=store.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(store.server_close)
        self.addCleanup(store.shutdown)
        self.place = f"s3://bucket/x?endpoint=http://127.0.0.1:{port}"
        self.variables |= {"AWS_ACCESS_KEY_ID": "tester", "AWS_SECRET_ACCESS_KEY": "pencil",
                           "AWS_REGION": "north-2"}
        return store

    def test_two_stores_with_one_bucket_and_path_have_two_schedules(self):
        places = []
        for _ in range(2):
            self.new_store()
            places.append(self.place)
            self.assertRegex(self.schedule(), "-full .* bytes$")
        for self.place in places:
            self.assertRegex(self.schedule(), "-incremental .* bytes$")
            self.assertRegex(self.backup("--incremental"), "-incremental .* bytes$")
        for view in ["schedules", "history_holds"]:
            self.assertEqual(["s3://bucket/x", places[1]], self.sql(
                f"SELECT name FROM isochron.{view} WHERE name LIKE 's3%' ORDER BY 1").split())
        self.assertIn(" through ", self.listed())
        # The reports that `isochron debug` gathers have the schedules' metrics, but not their URLs.
        reports = "SELECT metrics FROM isochron.node_reports"
        until("the schedules' metrics", lambda: 'schedule="' in self.sql(reports))
        self.assertNotIn("s3://", self.sql(reports))

    def test_another_endpoint_of_a_store_leads_to_its_schedule(self):
        store = self.new_store()
        self.schedule(*TABLES)
        inserted = self.commit("INSERT INTO a VALUES (4)")
        self.place = self.place.replace("127.0.0.1", "localhost")
        self.backup(*TABLES)
        self.assertEqual({"a": 1, "b": 2}, self.restored("--before", inserted))
        self.backup(*TABLES, "--incremental")
        self.assertEqual("s3://bucket/x", self.sql(
            "SELECT name FROM isochron.history_holds WHERE name LIKE 's3%'"))
        self.assertRegex(self.schedule(*TABLES), "-incremental .* bytes$")
        self.assertEqual("s3://bucket/x", self.sql("SELECT name FROM isochron.schedules"))
        # The new schedule also expires the backups that were taken through the first endpoint.
        time.sleep(1)
        self.assertRegex(self.schedule(*TABLES, "--keep=1s"), "-incremental .* bytes$")
        self.assertEqual("1", self.sql("SELECT count(*) FROM isochron.backups WHERE kind = 'full'"))
        self.new_store().files.update(store.files)
        self.assertIn("through another endpoint", self.backup(*TABLES, "--every=1h"))
        self.assertEqual("2", self.sql("SELECT count(*) FROM isochron.schedules"))

    def test_an_increment_reads_the_touched_files_and_the_others_in_turn(self):
        store = self.new_store()
        self.sql(*(f"CREATE TABLE t{n} AS SELECT repeat('x', 600000)" for n in range(4)))

        def increment():
            store.reads.clear()
            return self.backup("--incremental")

        def flip_a_table(result):
            keys = [key for key in store.files if result.split()[2] in key and ".data" in key]
            key = sorted(keys, key=lambda key: len(store.files[key]))[2]
            store.files[key] = flipped(store.files[key])
            return key

        full = increment()
        self.assertIn("-incremental", increment())
        self.assertLess(len(store.reads), 5)  # The base has seven files.
        flip_a_table(full)
        full = increment()
        self.assertRegex(full, "-full .* is damaged")
        key = flip_a_table(full)
        store.before_rot[key] = flipped(store.files[key])
        # Each increment reads at least one of the four large files.
        self.assertTrue(any("is damaged" in increment() for _ in range(4)))

    def test_expiry_warns_if_it_may_not_delete_and_makes_room_in_a_full_store(self):
        store = self.new_store()
        store.deletes = False
        first = self.backup(*TABLES).split()[2]
        self.backup(*TABLES)
        time.sleep(1)
        self.assertRegex(self.schedule(*TABLES, "--keep=1s"),
                         "^succeeded.*old backups have not expired: .*AccessDenied")
        self.assertEqual("3", self.sql("SELECT count(*) FROM isochron.backups"))
        store.deletes, store.room = True, len(store.files) + 1
        self.assertRegex(self.schedule(*TABLES, "--keep=1s"), "^failed.*QuotaExceeded")
        self.assertEqual([], [key for key in store.files if first in key])
        self.assertRegex(self.schedule(*TABLES, "--keep=1s"), "^succeeded.* bytes$")
        self.assertEqual({"a": 1, "b": 2}, self.restored())

    def test_a_backup_that_the_store_does_not_list_is_refused(self):
        self.new_store().lists = False
        self.assertIn("does not list", self.backup(status=1))
        self.assertIn("does not list", self.backup("--every=1h", status=1))


if __name__ == "__main__":
    unittest.main()
