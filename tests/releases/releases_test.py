"""This build can read all the data of every release. make_fixture.py recorded the archives.

Usage: releases_test.py ISOCHRON [TEST...]
"""

import contextlib
import json
import os
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import features
import features_4
from features import PASSPHRASE, PLACES, RegionalNode, connect
from layout import expect_row_files, shards_of
from node_process import Node, until

ISOCHRON = str(Path(sys.argv.pop(1)).resolve())
ARCHIVES = sorted(Path(__file__).resolve().parent.glob("*.tar.xz"))
BEFORE_OBJECTS = ("0e8add7.tar.xz", "83c5f3a.tar.xz")  # These releases cannot run objects.sql.
BEFORE_FEATURES = (*BEFORE_OBJECTS, "84835c8.tar.xz", "0.1.0.tar.xz")  # Nor these features.sql.
LEVEL = "SELECT level FROM isochron.cluster_level"


def level_of(path):
    return 1 if path.name in BEFORE_FEATURES else int(path.name.split(".")[1])


def moment(name):
    return json.loads(Path("moments.json").read_text())[name]


def finalizes(node):
    try:
        return node.sql("SELECT isochron.finalize()")
    except RuntimeError:
        return False  # A node is still starting.


class Releases(unittest.TestCase):
    def start(self, nodes, *flags):
        # The ports differ from the recorded ones, so the other nodes need the first node's address.
        nodes[0].launch(*flags)
        for node in nodes[1:]:
            node.launch("--join", nodes[0].address, *flags)
        for node in nodes:
            until("the node answers", node.answers)

    def unpack(self, path, size, ending):
        """Returns the archive's nodes, and makes their folder the working directory."""
        scratch = self.enterContext(tempfile.TemporaryDirectory())
        name = f"{size}-{ending}"
        with tarfile.open(path) as archive:
            archive.extractall(scratch, [one for one in archive if one.name.startswith(name)])
        self.enterContext(contextlib.chdir(Path(scratch, name)))
        kind = Node if path.name in BEFORE_FEATURES else RegionalNode
        nodes = [kind(ISOCHRON, f"{scratch}/{name}", n) for n in range(1, size + 1)]
        for node in nodes:
            self.addCleanup(node.end)
        return nodes

    def check_answers(self, node, path, applies=lambda query: True):
        for query, rows in json.loads(Path("answers.json").read_text()).items():
            if applies(query):
                self.assertEqual(rows, node.sql(query), f"{path.name}: {query}")

    def check_writes(self, node):
        for statement, error in (("INSERT INTO parent VALUES (99, 'name 7')", "duplicate key"),
                                 ("INSERT INTO parent VALUES (99, 'x')", "check constraint"),
                                 ("INSERT INTO parent VALUES (99, NULL)", "not-null"),
                                 ("TABLE dropped", "does not exist")):
            with self.assertRaisesRegex(RuntimeError, error):
                node.sql(statement)
        node.sql("INSERT INTO counted (note) VALUES ('c'); INSERT INTO altered (id) VALUES (3)")
        node.sql("ALTER TABLE spread ADD COLUMN fresh int DEFAULT 1")

    def check_objects(self, node):
        key = "mood, doc, during, host, bits, clock, grid"
        for insert, error in (("items (price) VALUES (0)", "domain"),
                              ("items (name, price) VALUES ('KETTLE', 3)", "items_lower_idx"),
                              (f"items ({key}) SELECT {key} FROM shop.items", "items_mood_doc"),
                              ("orders (item) VALUES (1)", "foreign key"),
                              ("orders (place) VALUES (1)", "orders_place_key")):
            with self.assertRaisesRegex(RuntimeError, error):
                node.sql(f"INSERT INTO shop.{insert}")
        self.assertEqual(["t|2.00"], node.sql(
            "INSERT INTO shop.items DEFAULT VALUES RETURNING id > 110, twice"))
        self.assertEqual(["110"], node.sql(
            "DELETE FROM shop.items WHERE id = 100; SELECT item FROM shop.orders"))

    def check_definitions(self, node):
        """The definitions were recorded as text, and follow renames all the same."""
        sold = node.sql("SELECT * FROM shop.sold")
        node.sql("ALTER TABLE shop.orders ADD name text;"
                 "ALTER TABLE shop.items RENAME name TO label;"
                 "ALTER TABLE shop.items RENAME price TO cost; ALTER SCHEMA shop RENAME TO store;"
                 "ALTER SEQUENCE store.numbers RENAME TO ids")
        self.assertEqual(sold, node.sql("SELECT * FROM store.sold"))
        self.assertEqual(["t|6.00"], node.sql(
            "INSERT INTO store.items (cost) VALUES (3) RETURNING id > 110, twice"))
        defaults = ["((cost)::numeric * (2)::numeric)", "nextval('store.ids'::regclass)"]
        self.assertEqual(defaults, node.sql(
            "SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef "
            "WHERE adrelid = 'store.items'::regclass ORDER BY 1"))
        node.sql("REFRESH MATERIALIZED VIEW store.totals")
        for statement, error in (("INSERT INTO store.items (cost) VALUES (0)", "domain"),
                                 ("ALTER TABLE store.items DROP label", "depend"),
                                 ("DROP SEQUENCE store.ids", "depend")):
            with self.assertRaisesRegex(RuntimeError, error):
                node.sql(statement)

    def check_slot(self, app):
        """The slot sends the changes that were unread, and then the new one."""
        self.assertEqual(["table public.fed: INSERT: id[integer]:2 v[text]:'full'",
                          "table public.fed: UPDATE: old-key: id[integer]:2 v[text]:'full' "
                          "new-tuple: id[integer]:2 v[text]:'between'",
                          "table public.fed: DELETE: id[integer]:1 v[text]:'read'",
                          "table public.fed: INSERT: id[integer]:3 v[text]:'new'"], app.ask("""
            SELECT data FROM pg_logical_slot_get_changes('unread', NULL, NULL,
              'publication_names', 'some_rows') WHERE data LIKE 'table%'"""))

    def check_holds(self, app):
        self.assertEqual([f"{PLACES}/chain", f"{PLACES}/scheduled", "slot unread"], app.ask(
            "SELECT name FROM isochron.history_holds "
            "WHERE name ~ '^(/|slot unread)' AND state = 'holding' ORDER BY 1"))
        app.ask(f"SET isochron.read_timestamp = '{moment('held')}'")
        self.assertEqual(["1|read|NULL", "2|full|NULL"], app.ask(
            "SELECT id, v, hidden FROM fed WHERE id < 100 ORDER BY id"))
        app.ask("RESET isochron.read_timestamp")

    def check_jobs(self, node):
        """The paused jobs go on, and the bulk DML changes no row twice."""
        jobs = node.sql("SELECT id FROM isochron.jobs WHERE state = 'paused'")
        self.assertEqual(4, len(jobs))
        self.assertEqual(["0|1"], node.sql("SELECT min(n), max(n) FROM jobs.work"))
        for verb in ("resume", "await"):
            for job in jobs:
                node.sql(f"SELECT isochron.{verb}_job({job})")
        self.assertEqual(["1|1|273"], node.sql(
            "SELECT min(n), max(n), (SELECT count(*) FROM rescued.spread) FROM jobs.work"))
        self.assertRaisesRegex(RuntimeError, "duplicate key", node.sql,
                               "INSERT INTO jobs.unbuilt VALUES (1), (1)")
        node.sql(f"SELECT isochron.verify_backup('{PLACES}/paused')")

    def check_schedules(self, app):
        until("the row has expired", lambda: app.ask("SELECT id FROM tickets") == ["1"])
        until("the schedule has taken a backup", lambda: app.ask(
            "SELECT 1 FROM isochron.backups "
            f"WHERE place LIKE '%scheduled' AND as_of > '{moment('scheduled')}'"))
        app.ask(PASSPHRASE)
        app.ask(f"SELECT isochron.verify_backup('{PLACES}/scheduled')")

    def check_placements(self, nodes):
        for table in ("near", "safe", "everywhere"):
            nodes[0].sql(f"INSERT INTO {table} VALUES (2)")
            self.assertEqual(["3"], nodes[-1].sql(f"SELECT sum(id) FROM {table}"))
        until("the placements are met", lambda: nodes[0].sql(
            "SELECT name FROM isochron.named_placements WHERE met ORDER BY 1") == ["near", "safe"])
        self.assertEqual(["t|t" if len(nodes) > 1 else "f|f"], nodes[0].sql(
            "SELECT bool_or(tables::text ~ 'safe' AND witnesses = '{3}'), "
            "bool_or(tables::text ~ 'near' AND read_only = '{2}') FROM isochron.shards"))

    def check_locale(self, node):
        with connect(node, "swedish") as session:
            self.assertEqual(["t|t"], session.ask("SELECT 'z' < 'ä', 'a' < 'B'"))

    def check_layout(self, nodes):
        """The archive has row files and a shard of several ranges, and both take writes."""
        ask = nodes[0].sql
        for node in nodes:
            self.assertTrue(list(Path(node.data).rglob("*.rows")))
        # These rows stay in LevelDB. They make the table long enough for a scan by blocks.
        ask("INSERT INTO stored.folded SELECT generate_series(10001, 11000), 0")
        for table in ("stored.adopted", "stored.folded"):
            expect_row_files(ask, table, "n < 0")
            self.assertEqual(["9", "1|1"], ask(
                f"INSERT INTO {table} VALUES (100, 8);"
                f"DELETE FROM {table} WHERE id = 99 RETURNING n;"
                f"SELECT count(*), count(*) FILTER (WHERE id = 100) FROM {table} WHERE n > 7"))
            self.assertRaisesRegex(RuntimeError, "duplicate key", ask,
                                   f"INSERT INTO {table} VALUES (101)")
        [shard] = shards_of(ask, "stored.near_end", "stored.far_end")
        self.assertNotIn(shard, shards_of(ask, "stored.between"))
        self.assertGreater(len(ask(f"SELECT 1 FROM isochron.ranges WHERE shard = {shard}")), 1)
        ask("UPDATE stored.near_end SET n = -1; UPDATE stored.far_end SET n = -1")
        self.assertEqual(["-1|0|-1"], nodes[-1].sql(
            "SELECT * FROM stored.near_end, stored.between, stored.far_end"))

    def check_subscription(self, node):
        """It goes on from its position. A repeated change would break the primary key."""
        self.assertEqual(["t"], node.sql("SELECT subenabled FROM pg_subscription"))
        with connect(node, "second") as publisher:
            publisher.ask("INSERT INTO sent VALUES (3)")
        node.sql(f"ALTER SUBSCRIPTION follower CONNECTION '{features.publisher(node)}'")
        until("the new row", lambda: node.sql("TABLE sent ORDER BY id") == ["1", "2", "3"])

    def check_history_file(self, nodes):
        """Reads of the past find the versions in the history file, also after a further update."""
        for node in nodes:
            self.assertTrue(features_4.has_history_file(node, moment("updated")))
        nodes[0].sql("UPDATE stored.updated SET n = 3")
        rows = ("SELECT count(*), sum(n), (SELECT n FROM stored.updated WHERE id = 150) "
                "FROM stored.updated")
        with connect(nodes[-1], "isochron") as session:
            self.assertEqual(["300|900|3"], session.ask(rows))
            for name, expected in (("inserted", "300|300|1"), ("updated", "300|600|2")):
                session.ask(f"SET isochron.read_timestamp = '{moment(name)}'")
                self.assertEqual([expected], session.ask(rows))

    def check_deleted_ranges(self, node):
        """The rows of a truncated and of a dropped table can still be recovered."""
        node.sql("INSERT INTO stored.truncated VALUES (1), (1000)")
        for table in ("truncated", "dropped"):
            node.sql(f"SELECT isochron.recover_table('stored.{table}', "
                     f"before => '{moment(table)}')")
            self.assertEqual(["400|80200"], node.sql(
                f"SELECT count(*), sum(id) FROM stored.{table}"))

    def check_system_rows(self, node):
        """The cause of a split, an audit record and the finding of a check are still there."""
        self.assertEqual(["by hand"], node.sql(features_4.ORIGIN))
        node.sql("DELETE FROM stored.audited")
        self.assertEqual(["DELETE", "INSERT"], node.sql(features_4.AUDITED))
        until("the finding", lambda: features_4.count_problems(node) > 0)
        node.sql("REINDEX TABLE stored.stale")
        self.assertEqual([], node.sql("SELECT * FROM isochron.check('{stored.stale}')"))
        until("the end of the finding", lambda: features_4.count_problems(node) == 0)

    def check_features(self, nodes, level):
        if level >= 4:
            self.check_history_file(nodes)
            self.check_deleted_ranges(nodes[0])
            self.check_system_rows(nodes[0])
        if level >= 3:
            self.check_layout(nodes)
            self.check_subscription(nodes[0])
            features.check(nodes[0], "isochron", "old_results")
        with connect(nodes[-1]) as app:
            app.ask("INSERT INTO fed VALUES (3, 'new')")
            app.ask("INSERT INTO tickets VALUES (2, '2001-01-01')")
            self.check_holds(app)
            self.check_slot(app)
            self.check_jobs(nodes[0])
            self.check_placements(nodes)
            self.check_locale(nodes[0])
            features.use(nodes[0], level)
            self.check_schedules(app)

    def check(self, size, ending):
        self.assertTrue(ARCHIVES)
        for path in ARCHIVES:
            nodes = self.unpack(path, size, ending)
            self.start(nodes)
            self.check_answers(nodes[-1], path)
            if path.name not in BEFORE_FEATURES:
                if ending == "killed":  # The other ending is checked at the archive's own level.
                    until("the finalize", lambda: finalizes(nodes[0]))
                self.check_features(nodes, level_of(path))
                if ending == "stopped":  # A lone node would finalize if it lacked a feature.
                    self.assertEqual([str(level_of(path))], nodes[0].sql(LEVEL))
            self.check_writes(nodes[0])
            if path.name not in BEFORE_OBJECTS:
                self.check_objects(nodes[0])
                self.check_definitions(nodes[0])
            # The data opens again after this build has written to it, and the password works.
            nodes[0].stop()
            nodes[0].start("--allow", "local password")
            with mock.patch.dict(os.environ, PGPASSWORD="pencil", PGDATABASE="isochron"):
                self.assertEqual(["3|5|273"], nodes[0].sql(
                    "SELECT count(*), (SELECT added FROM altered WHERE id = 3), "
                    "(SELECT sum(fresh) FROM spread) FROM counted", user="r_login"))
            self.doCleanups()

    def test_lone_node_stopped(self):
        self.check(1, "stopped")

    def test_lone_node_killed(self):
        self.check(1, "killed")

    def test_cluster_stopped(self):
        self.check(3, "stopped")

    def test_cluster_killed(self):
        self.check(3, "killed")

    def test_a_cluster_keeps_its_own_time(self):
        paths = [one for one in ARCHIVES if level_of(one) >= 4]
        if not paths:
            self.skipTest("no archive has level 4")
        for path in paths:
            nodes = self.unpack(path, 3, "own-time")
            for node in nodes:
                node.clock = features_4.OWN_TIME
            self.start(nodes)
            until("three time masters", lambda: nodes[0].sql(features_4.MASTERS) == ["3"])
            self.assertEqual(["t"], nodes[-1].sql(
                "UPDATE moments SET moment = now() WHERE moment < now() RETURNING true"))
            self.doCleanups()

    def test_backups(self):
        """A new cluster restores the backups of three nodes."""
        for path in (one for one in ARCHIVES if one.name not in BEFORE_FEATURES):
            self.unpack(path, 3, "stopped")
            node = Node(ISOCHRON, ".", 4)
            self.addCleanup(node.end)
            node.start()
            node.sql(f"SELECT isochron.restore('{PLACES}/chain')")
            # A backup has no replicas, zones and shard sizes.
            self.check_answers(node, path, lambda query: "FROM isochron." not in query)
            self.check_writes(node)
            self.check_objects(node)
            self.check_definitions(node)
            self.check_locale(node)
            features.use(node, level_of(path))
            if level_of(path) >= 3:
                features.check(node, "isochron", "old_results")
                self.assertEqual(["follower|f|2"], node.sql(
                    "SELECT subname, subenabled, (SELECT count(*) FROM sent) FROM pg_subscription"))

            rows = "SELECT id, v FROM fed WHERE id < 100 ORDER BY id"
            with connect(node) as app:
                self.assertEqual(["2|between"], app.ask(rows))
                app.ask(f"SELECT isochron.restore('{PLACES}/chain', database => 'app', "
                        f"into_database => 'earlier', before => '{moment('last')}')")
                sealed = f"SELECT isochron.restore('{PLACES}/sealed', into_database => 'opened')"
                self.assertIn("passphrase", app.run(sealed).message)
                app.ask(PASSPHRASE)
                app.ask(sealed)
            with connect(node, "earlier") as earlier:
                self.assertEqual(["1|read", "2|between"], earlier.ask(rows))
            features.use(node, level_of(path), "opened")
            self.doCleanups()

    def test_an_increment_continues_an_old_backup(self):
        for path in (one for one in ARCHIVES if one.name not in BEFORE_FEATURES):
            [node] = self.unpack(path, 1, "killed")
            self.start([node])
            with connect(node) as app:
                words = (f"SELECT isochron.backup('{PLACES}/words', tables => '{{words}}', "
                         "incremental => true)")
                app.ask(words)
                app.ask("ALTER TABLE words RENAME TO terms")
                if level_of(path) < 3:
                    self.assertIn("needs level 3", app.run(words).message)
                app.ask("SELECT isochron.finalize()")
                for _ in range(2):
                    self.assertIn("-incremental of tables terms", app.ask(words)[0])
                app.ask("INSERT INTO fed VALUES (3, 'new')")
                app.ask(f"SELECT isochron.backup('{PLACES}/chain', incremental => true)")
                self.assertEqual(["full", "incremental", "incremental"], app.ask(
                    "SELECT kind FROM isochron.backups WHERE place LIKE '%chain' ORDER BY as_of"))
                app.ask(f"SELECT isochron.restore('{PLACES}/chain', database => 'app', "
                        "into_database => 'copy')")
            with connect(node, "copy") as copy:
                self.assertEqual(["between", "new", "filtered"], copy.ask(
                    "SELECT v FROM fed ORDER BY id"))
            self.doCleanups()


if __name__ == "__main__":
    unittest.main()
