"""Real clusters follow each other. The suite Manual runs the commands of docs/operate/standby.md.

Usage: standby_test.py ISOCHRON [TEST...]
"""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import unittest
import urllib.request
from pathlib import Path

import psycopg2

from layout import expect_shards
from node_process import LIMIT, Node, start_cluster, until

ISOCHRON = os.path.abspath(sys.argv.pop(1))
HERE = Path(__file__).resolve().parent
PAGE = (HERE.parents[2] / "docs/operate/standby.md").read_text(encoding="utf-8")


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.numbers = 0

    def cluster(self, count=1, *flags):
        nodes = [Node(ISOCHRON, self.folder, self.numbers + n + 1, clock="fixed:100us")
                 for n in range(count)]
        self.numbers += count
        for node in nodes:
            self.addCleanup(node.end)
        if count == 1:
            nodes[0].start(*flags)
        else:
            start_cluster(nodes, *flags)
        return nodes

    def call(self, *command, status=0, **variables):
        env = {**os.environ, "PATH": f"{os.path.dirname(ISOCHRON)}:{os.environ['PATH']}",
               "PGUSER": "isochron", **variables}
        done = subprocess.run(command, env=env, text=True, capture_output=True, timeout=LIMIT,
                              check=False)
        self.assertEqual(status, done.returncode, done.stderr + done.stdout)
        return (done.stderr if status else done.stdout).strip()

    def connect(self, *nodes, **options):
        connection = psycopg2.connect(place(*nodes), **options)
        connection.autocommit = True
        self.addCleanup(connection.close)
        return connection.cursor()

    def standby(self, action, node, *flags, status=0):
        return self.call(ISOCHRON, "standby", action, *flags, node.sql_address, status=status)

    def catch_up(self, first, second):
        position = ask(first, "SELECT pg_current_wal_lsn()")
        until("the standby",
              lambda: ask(second, f"SELECT pg_last_wal_replay_lsn() >= '{position}'"))

    def dump(self, node):
        # A sequence's stored counter may be ahead of the last value that was drawn.
        lines = self.call("pg_dumpall", "--dbname", place(node)).splitlines()
        return [line for line in lines if not re.search("restrict|setval", line)]

    def refuses(self, cursor, code, text):
        with self.assertRaises(psycopg2.Error, msg=text) as caught:
            cursor.execute(text)
        self.assertEqual(code, caught.exception.pgcode, f"{text}: {caught.exception}")
        cursor.execute("ROLLBACK")


def place(*nodes):
    hosts = ",".join(node.host for node in nodes)
    ports = ",".join(str(node.sql_port) for node in nodes)
    return f"host={hosts} port={ports} user=isochron"


def ask(cursor, text):
    """Returns the first value of the last result, if there is one."""
    cursor.execute(text)
    row = cursor.fetchone() if cursor.description else None
    return row[0] if row else None


class Manual(Case):
    def follow(self, heading, first, standby):
        section = PAGE.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
        script = "".join(re.findall(r"(?s)```sh\n(.*?)```", section))
        self.assertIn("isochron", script)
        return self.call("sh", "-euc", script, FIRST=place(*first), STANDBY=standby.sql_address)

    def test_a_standby_takes_over_the_bank(self):
        first, (standby,) = self.cluster(3), self.cluster()
        bank = subprocess.Popen(
            [ISOCHRON, "bank", "--at", ",".join(node.sql_address for node in first),
             "--accounts", "40", "--shards", "2", "--clients", "2", "--auditors", "0",
             "--duration", "10m"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(bank.wait)
        self.addCleanup(bank.kill)
        source, reader = self.connect(first[0]), self.connect(standby)
        until("the bank", lambda: ask(source, "SELECT to_regclass('bank_transfers')")
              and ask(source, "SELECT count(*) FROM bank_transfers"))

        def transfers():
            reader.execute("""
                SELECT sum(balance), (SELECT count(*) FROM bank_transfers), bool_and(balance =
                  1000 + (SELECT coalesce(sum(amount), 0) FROM bank_transfers WHERE to_account = id)
                  - (SELECT coalesce(sum(amount), 0) FROM bank_transfers WHERE from_account = id))
                FROM bank_accounts""")
            total, count, matches = reader.fetchone()
            self.assertEqual((40_000, True), (total, matches))
            return count

        self.follow("Start a standby", first, standby)
        copied = transfers()
        until("more transfers", lambda: transfers() > copied + 20)
        self.assertRegex(self.follow("Watch the lag", first, standby), "^following: .* s behind$")
        for attributes, node in [("primary", first[0]), ("standby", standby)]:
            found = self.connect(standby, first[0], target_session_attrs=attributes)
            self.assertEqual(node.sql_port, found.connection.info.port)

        seen = transfers()
        for node in first:
            node.process.send_signal(signal.SIGKILL)
        bank.kill()
        self.assertRegex(self.follow("Promote it", first, standby), "as of 2.*out of reach")
        self.assertLessEqual(seen, transfers())
        self.assertFalse(ask(reader, "SELECT pg_is_in_recovery()"))
        self.assertEqual("off", reader.connection.get_parameter_status("in_hot_standby"))
        reader.execute("UPDATE bank_accounts SET balance = balance + 1")
        self.assertEqual(40_040, ask(reader, "SELECT sum(balance) FROM bank_accounts"))


class Objects(Case):
    def load(self, node, database):
        self.call("psql", "-Xq", "-vON_ERROR_STOP=1", f"{place(node)} dbname={database}",
                  f"--file={HERE.parent}/backup/objects.sql")

    def test_everything_follows_and_nothing_is_lost(self):
        (first,), (standby,) = self.cluster(), self.cluster()
        source, reader = self.connect(first), self.connect(standby)
        self.refuses(reader, "55000", "SELECT pg_promote()")
        self.refuses(reader, "22023", f"SELECT isochron.start_standby('{place(standby)}')")
        source.execute("CREATE ROLE ada LOGIN PASSWORD 'pencil'")
        self.load(first, "isochron")
        self.refuses(source, "55000", f"SELECT isochron.start_standby('{place(standby)}')")
        reader.execute("CREATE ROLE local")
        said = self.standby("start", standby, "--from", place(first) + " password=hush")
        reader = self.connect(standby)
        self.catch_up(source, reader)

        source.execute("CREATE DATABASE later")
        self.load(first, "later")
        source.execute("""
            DROP MATERIALIZED VIEW kept; TRUNCATE app.notes; ALTER TABLE app.notes RENAME TO memos;
            ALTER TABLE visits ALTER id TYPE text; REVOKE SELECT ON orders FROM ada;
            ALTER DATABASE isochron SET work_mem = '9MB'; SELECT lo_put(4711, 5, 'r');
            CREATE TABLE empty (id int PRIMARY KEY) WITH (split_at = '(5)')""")
        before = ask(source, "SELECT now()")
        source.execute("CREATE TEMP TABLE scratch AS SELECT 1")
        self.catch_up(source, reader)
        self.assertEqual(self.dump(first), self.dump(standby))
        self.assertLess(before, ask(reader, "SELECT pg_last_xact_replay_timestamp()"))
        self.check_refusals(reader, standby)
        for view in ["isochron.standby", "isochron.jobs", "pg_stat_wal_receiver",
                     "isochron.audit_trail", "pg_stat_statements"]:
            said += ask(reader, f"SELECT coalesce(string_agg(v::text, ''), '') FROM {view} v")
        self.assertNotIn("hush", said + Path(standby.log).read_text(encoding="utf-8"))
        self.assertEqual("streaming", ask(reader, "SELECT status FROM pg_stat_wal_receiver"))
        self.assertEqual(0, ask(reader, "SELECT count(*) FROM isochron.schedules"))

        last = ask(source, "INSERT INTO orders (name) VALUES ('c') RETURNING id")
        self.assertTrue(ask(reader, "SELECT pg_promote()"))
        self.assertEqual("C", ask(reader, f"SELECT name FROM orders WHERE id = {last}"))
        self.assertLess(last, ask(reader, "INSERT INTO orders (name) VALUES ('d') RETURNING id"))
        reader.execute("INSERT INTO empty VALUES (1), (9); CREATE TABLE new (id serial); "
                       "CREATE TABLE apart (id int PRIMARY KEY) WITH (split_at = '(5)')")
        self.assertEqual(2, ask(reader, "SELECT count(*) FROM isochron.schedules"))
        self.assertEqual(0, ask(reader, "SELECT count(*) FROM isochron.check(cluster => true)"))
        self.assertEqual(0, ask(source, "SELECT count(*) FROM pg_replication_slots"))
        self.assertRegex(self.standby("status", standby), "^promoted at")
        self.assertIn("promoted", self.standby("start", standby, "--from", place(first), status=1))

    def test_split_at_holds_on_the_standby(self):
        (first,), (standby,) = self.cluster(), self.cluster()
        ask(self.connect(first), "CREATE TABLE cut (id int PRIMARY KEY) WITH (split_at = '(5)')")
        self.standby("start", standby, "--from", place(first))
        reader = self.connect(standby)
        shards = "SELECT count(*) FROM isochron.shards WHERE tables = 'cut'"
        until("the split", lambda: ask(reader, shards) == 2, every=0.5)

    def test_counters_in_the_shards_of_a_table_follow(self):
        (first,), (standby,) = self.cluster(), self.cluster()
        source, creator = self.connect(first), self.connect(first)
        table = "(id serial PRIMARY KEY) WITH (split_at = '(5)')"
        source.execute(f"CREATE TABLE old {table}; INSERT INTO old DEFAULT VALUES")
        expect_shards(first.sql, 2, "old")
        source.execute("ALTER SEQUENCE old_id_seq OWNED BY NONE; DROP TABLE old")
        self.standby("start", standby, "--from", place(first))
        reader = self.connect(standby)
        creator.execute(f"BEGIN; CREATE TABLE new {table}; INSERT INTO new DEFAULT VALUES")
        self.catch_up(source, reader)
        creator.execute("COMMIT")
        self.standby("promote", standby)
        for sequence in ["old_id_seq", "new_id_seq"]:
            self.assertLess(1, ask(reader, f"SELECT nextval('{sequence}')"), sequence)

    def check_refusals(self, reader, standby):
        for text in ["DELETE FROM visits", "SELECT nextval('tickets')", "SELECT lo_create(0)",
                     "SELECT setval('tickets', 1)", "CREATE TEMP TABLE t ()", "CREATE ROLE ben",
                     "SELECT * FROM orders FOR UPDATE", "LISTEN news", "NOTIFY news",
                     "BEGIN; LOCK orders", "REINDEX TABLE orders", "CALL note(NULL)",
                     "SET default_transaction_read_only = off; TRUNCATE visits",
                     "SELECT isochron.start_job('DROP TABLE visits')"]:
            self.refuses(reader, "25006", text)
        self.refuses(reader, "0A000", "BEGIN READ WRITE")
        self.refuses(reader, "0A000", "SELECT pg_create_logical_replication_slot('s', 'standby')")
        ada = self.connect(standby, user="ada")
        self.assertEqual("9MB", ask(ada, "SHOW work_mem"))
        for text in ["TABLE orders", "SELECT pg_promote()", "SELECT isochron.promote_standby()"]:
            self.refuses(ada, "42501", text)


class Team(Case):
    """What a team does to both clusters while one follows the other."""

    def pair(self):
        (self.first,), (self.second,) = (self.cluster(1, "--region", name) for name in ["eu", "us"])
        return self.connect(self.first), self.connect(self.second)

    def start(self):
        self.standby("start", self.second, "--from", place(self.first))

    def test_blocks_from_before_the_start_cannot_write(self):
        source, reader = self.pair()
        source.execute("CREATE TABLE t AS SELECT 1 AS id; CREATE SEQUENCE s; "
                       "SELECT lo_from_bytea(7, 'x')")
        reader.execute("SELECT pg_create_logical_replication_slot('own', 'json')")
        self.assertIn("has replication slots",
                      self.standby("start", self.second, "--from", place(self.first), status=1))
        reader.execute("SELECT pg_drop_replication_slot('own')")
        writes = ["DELETE FROM t", "DROP TABLE t", "SELECT nextval('s')", "SELECT lo_create(0)",
                  "SELECT lo_put(7, 0, 'y')", "SELECT lo_unlink(7)"]
        blocks = [self.connect(self.second) for _ in writes]
        for block in [*blocks, reader]:
            block.execute("BEGIN")
        self.start()
        self.catch_up(source, self.connect(self.second))
        reader.execute("TABLE t; COMMIT")
        for block, text in zip(blocks, writes):
            self.refuses(block, "25006", f"{text}; COMMIT")

        # The first copy has created the table before its row.
        created = ask(reader, "SELECT min(transaction) FROM isochron.table_history('t')")
        reader.execute("SELECT pg_promote()")
        reader.execute("CREATE SCHEMA past")
        self.refuses(reader, "57P03",
                     f"SELECT isochron.recover_table('t', '{created}', into_schema => 'past')")

    def test_placements_splits_and_tables_that_come_back(self):
        source, reader = self.pair()
        placement = "SELECT isochron.create_placement('{}', '{}', survive => 'nothing')"
        for cursor, name, region in [(source, "home", "eu"), (source, "extra", "eu"),
                                     (reader, "home", "us")]:
            cursor.execute(placement.format(name, region))
        source.execute("""
            CREATE TABLE near (id serial PRIMARY KEY) WITH (placement = 'home');
            CREATE TABLE far (id int GENERATED ALWAYS AS IDENTITY) WITH (placement = 'extra');
            CREATE TABLE cut (id int PRIMARY KEY); INSERT INTO cut SELECT generate_series(1, 9);
            INSERT INTO near DEFAULT VALUES; INSERT INTO far DEFAULT VALUES""")
        source.execute("SELECT isochron.split_at('cut', 3)")
        source.execute(f"SELECT isochron.backup('{self.folder}/backups')")
        self.start()
        self.catch_up(source, reader)
        source.execute("SELECT isochron.split_at('cut', 6)")
        reader.execute("SELECT isochron.split_at('cut', 5)")
        for text in ["UPDATE cut SET id = id + 10 WHERE id % 2 = 0", "DROP TABLE near, far",
                     "SELECT isochron.recover_table('near')",
                     f"SELECT isochron.restore('{self.folder}/backups', tables => '{{far}}')",
                     "TRUNCATE near", "INSERT INTO near DEFAULT VALUES"]:
            source.execute(text)
        self.catch_up(source, reader)
        self.assertEqual(self.dump(self.first), self.dump(self.second))
        view = "SELECT {} FROM isochron.named_placements WHERE name = '{}'"
        self.assertIn("us", ask(reader, view.format("voters::text", "home")))
        until("the placement", lambda: ask(reader, view.format("met", "home")))
        self.assertIn("replicated objects name it", ask(reader, view.format("unmet", "extra")))
        self.refuses(reader, "25006", placement.format("extra", "us"))

        self.standby("promote", self.second)
        reader.execute(placement.format("extra", "us"))
        for table in ["near", "far"]:
            last = ask(reader, f"SELECT max(id) FROM {table}")
            self.assertLess(last, ask(reader, f"INSERT INTO {table} DEFAULT VALUES RETURNING id"))

    def test_builds_under_way_at_the_start_and_at_the_promotion(self):
        source, reader = self.pair()
        source.execute("CREATE TABLE t AS SELECT generate_series(1, 50) AS id; "
                       "CREATE TABLE u AS TABLE t")
        builder = self.connect(self.first, options="-c isochron.online_build_rows=1")
        builder.execute("BEGIN; CREATE UNIQUE INDEX finished ON t (id)")
        self.start()
        source.execute("INSERT INTO t VALUES (51)")
        self.catch_up(source, reader)
        builder.execute("COMMIT")
        builder.execute("BEGIN; CREATE INDEX unfinished ON t (id)")
        source.execute("INSERT INTO t VALUES (52)")
        builder.execute("ALTER TABLE u ALTER id TYPE text")
        self.standby("promote", self.second)
        builder.execute("COMMIT")
        self.assertIsNone(ask(reader, "SELECT to_regclass('unfinished')"))
        self.refuses(reader, "23505", "INSERT INTO t VALUES (52)")
        reader.execute("UPDATE u SET id = id + 1; ALTER TABLE u ALTER id TYPE bigint; "
                       "CREATE INDEX unfinished ON t (id)")
        self.assertEqual(0, ask(reader, "SELECT count(*) FROM isochron.check(cluster => true)"))


class Background(Case):
    def test_background_work_rests_until_the_promotion(self):
        (publisher,), (first,), (second,) = self.cluster(), self.cluster(), self.cluster()
        origin, source, reader = self.connect(publisher), self.connect(first), self.connect(second)
        for cursor in [origin, source]:
            cursor.execute("CREATE TABLE fed (id int PRIMARY KEY)")
        origin.execute("INSERT INTO fed VALUES (1); CREATE PUBLICATION p FOR TABLE fed")
        source.execute(f"CREATE SUBSCRIPTION s CONNECTION '{place(publisher)}' PUBLICATION p")
        source.execute("""
            CREATE TABLE brief (at timestamptz) WITH (expire_column = 'at', expire_every = '1s');
            CREATE ROLE ada LOGIN PASSWORD 'pencil'; GRANT SELECT ON fed TO ada""")
        source.execute("SELECT pg_create_logical_replication_slot('own', 'json')")
        source.execute(f"SELECT isochron.schedule_backup('{self.folder}/backups', '1 hour')")
        self.standby("start", second, "--from", place(first))
        source.execute("ALTER ROLE ada PASSWORD 'pen'; INSERT INTO brief VALUES (now())")
        origin.execute("INSERT INTO fed VALUES (2)")
        until("the expiry", lambda: ask(source, "SELECT count(*) FROM brief") == 0)
        until("the subscription", lambda: ask(source, "SELECT count(*) FROM fed") == 2)
        self.catch_up(source, reader)
        for query in ["SELECT rolpassword FROM pg_authid WHERE rolname = 'ada'",
                      "SELECT count(*) FROM brief", "SELECT count(*) FROM fed"]:
            self.assertEqual(ask(source, query), ask(reader, query))
        for view in ["isochron.schedules", "pg_replication_slots",
                     "isochron.jobs WHERE kind <> 'standby'"]:
            self.assertEqual(0, ask(reader, f"SELECT count(*) FROM {view}"), view)
        for text in ["DROP SUBSCRIPTION s", "ALTER SUBSCRIPTION s REFRESH PUBLICATION"]:
            self.refuses(reader, "25006", text)

        self.assertIn("subscriptions are disabled", self.standby("promote", second))
        # The first cluster takes one more row, which the promoted one must not miss silently.
        origin.execute("INSERT INTO fed VALUES (3)")
        position = ask(origin, "SELECT pg_current_wal_lsn()")
        until("the slot", lambda: ask(
            origin, f"SELECT confirmed_flush_lsn > '{position}' FROM pg_replication_slots"))
        source.execute("ALTER SUBSCRIPTION s DISABLE")
        until("a free slot", lambda: not ask(origin, "SELECT active FROM pg_replication_slots"))
        origin.execute("INSERT INTO fed VALUES (4)")
        reader.execute("ALTER SUBSCRIPTION s ENABLE")
        remedy = r"SELECT substring(error, 'ALTER SUBSCRIPTION.*\)') FROM isochron.subscriptions"
        until("the error", lambda: ask(reader, remedy))
        reader.execute(ask(reader, remedy))
        until("the subscription",
              lambda: ask(reader, "SELECT array_agg(id ORDER BY id) FROM fed") == [1, 2, 4])
        reader.execute("INSERT INTO brief VALUES (now())")
        until("the expiry", lambda: ask(reader, "SELECT count(*) FROM brief") == 0)
        self.refuses(self.connect(second, user="ada"), "42501", "DELETE FROM fed")


class Levels(Case):
    def test_the_data_of_an_earlier_release_is_followed_once_it_is_finalized(self):
        with tarfile.open(HERE.parents[1] / "releases/0.2.0.tar.xz") as archive:
            archive.extractall(self.folder, [one for one in archive if "3-stopped" in one.name])
        # The archive's schedule writes into the working directory.
        self.enterContext(contextlib.chdir(self.folder / "3-stopped"))
        old = [Node(ISOCHRON, self.folder / "3-stopped", number) for number in [1, 2, 3]]
        for node in old:
            self.addCleanup(node.end)
            node.launch("--region", f"region{node.number}", "--shard-loops", "2",
                        *(["--join", old[0].address] if node.number > 1 else []))
        for node in old:
            until("the node", node.answers)
        (new,) = self.cluster()
        self.assertRegex(self.standby("start", old[0], "--from", place(new), status=1),
                         "^isochron: a standby cluster needs level 3")
        self.assertRegex(self.standby("start", new, "--from", place(*old), status=1),
                         "^isochron: the first cluster is at level 2, but a standby needs level 3")
        self.assertEqual("not a standby", self.standby("status", new))

        until("the finalize", lambda: subprocess.run(
            [ISOCHRON, "finalize", old[0].sql_address], capture_output=True, timeout=LIMIT,
            check=False).returncode == 0)
        self.standby("start", new, "--from", place(*old))
        reader = self.connect(new)
        self.catch_up(self.connect(old[0]), reader)
        self.standby("promote", new)
        self.assertEqual(self.dump(old[0]), self.dump(new))
        self.assertEqual(0, ask(reader, "SELECT count(*) FROM isochron.check(cluster => true)"))


class Troubles(Case):
    def start(self, *flags):
        (self.first,), (self.second,) = self.cluster(1, *flags), self.cluster()
        self.source = self.connect(self.first)
        self.source.execute("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
        self.standby("start", self.second, "--from", place(self.first))
        self.reader = self.connect(self.second)
        self.catch_up(self.source, self.reader)
        self.job = ask(self.reader, "SELECT job FROM isochron.standby")

    def lag(self):
        url = f"http://{self.second.host}:{self.second.ports[2]}/metrics"
        with urllib.request.urlopen(url, timeout=LIMIT) as page:
            return float(re.search(r"(?m)^isochron_standby_lag_seconds\S* (\S+)",
                                   page.read().decode())[1])

    def test_a_slot_that_has_moved_stops_the_standby(self):
        self.start()
        self.reader.execute(f"SELECT isochron.pause_job({self.job})")
        until("a free slot",
              lambda: not ask(self.source, "SELECT active FROM pg_replication_slots"))
        self.source.execute("INSERT INTO t VALUES (2)")
        self.source.execute("SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) "
                            "FROM pg_replication_slots")
        self.source.execute("INSERT INTO t VALUES (3)")
        self.reader.execute(f"SELECT isochron.resume_job({self.job})")
        until("the error", lambda: "moved past" in self.standby("status", self.second))
        until("the metric", lambda: self.lag() > 3)
        self.assertIn("moved past", self.standby("promote", self.second, status=1))
        self.assertIn("drop its slot", self.standby("promote", self.second, "--force"))
        self.assertEqual([1], ask(self.reader, "SELECT array_agg(id) FROM t"))
        until("no lag", lambda: self.lag() == 0)

    def test_a_standby_does_not_follow_a_recovered_cluster_that_lacks_its_rows(self):
        self.start()
        self.first.stop()
        survivor = shutil.copytree(self.first.data, self.folder / "survivor")
        self.first.start()
        source = self.connect(self.first)
        source.execute("INSERT INTO t VALUES (2)")
        self.catch_up(source, self.reader)
        self.first.end()
        shutil.rmtree(self.first.data)
        self.call(ISOCHRON, "recover", "--from", survivor, "--to", self.first.data,
                  "--accept-data-loss")
        self.first.start()
        self.first.sql("INSERT INTO t VALUES (3)")
        rows = "SELECT array_agg(id ORDER BY id) FROM t"
        until("the error", lambda: ask(self.reader, rows) != [1, 2]
              or "has lost its history" in self.standby("status", self.second))
        self.assertEqual([1, 2], ask(self.reader, rows))

    def test_a_slot_outlasts_the_retention_but_not_the_hold_limit(self):
        self.start("--keep-versions", "1")
        self.second.stop()
        for _ in range(12):
            self.source.execute("UPDATE t SET id = 2")
            self.source.execute("SELECT pg_sleep(1)")
        self.second.start()
        self.catch_up(self.source, self.connect(self.second))

        self.second.stop()
        self.source.execute("ALTER DATABASE isochron SET isochron.history_hold_limit = '1s'")
        status = "UPDATE t SET id = 3; SELECT wal_status FROM pg_replication_slots"
        until("a lost slot", lambda: ask(self.source, status) == "lost", every=1)
        self.second.start()
        until("the error", lambda: "has lost its history" in self.standby("status", self.second))
        self.standby("promote", self.second, "--force")
        self.assertEqual(["2"], self.second.sql("TABLE t"))

    def test_a_start_replaces_the_lost_slot_of_an_earlier_try(self):
        (first,), (second,) = self.cluster(1, "--keep-versions", "1"), self.cluster()
        source = self.connect(first)
        slot = "standby_" + ask(self.connect(second, replication="database"), "IDENTIFY_SYSTEM")
        source.execute("CREATE TABLE t AS SELECT 1 AS id")
        source.execute(f"SELECT pg_create_logical_replication_slot('{slot}', 'standby')")
        source.execute(f"SELECT isochron.release_hold('slot {slot}')")
        status = "UPDATE t SET id = 2; SELECT wal_status FROM pg_replication_slots"
        until("a lost slot", lambda: ask(source, status) == "lost", every=1)
        self.standby("start", second, "--from", place(first))
        self.assertEqual("reserved", ask(source, status))
        source.execute("INSERT INTO t VALUES (3)")
        self.catch_up(source, self.connect(second))
        self.assertEqual(["2", "3"], second.sql("SELECT id FROM t ORDER BY id"))

    def test_the_first_cluster_returns_after_the_promotion(self):
        self.start()
        self.first.end()
        self.assertIn("out of reach", self.standby("promote", self.second))
        self.first.start()
        self.first.sql("INSERT INTO t VALUES (2)")
        self.reader.execute("INSERT INTO t VALUES (3)")
        self.assertIn("only a new cluster",
                      self.standby("start", self.first, "--from", place(self.second), status=1))
        self.first.sql("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
        (back,) = self.cluster()
        self.standby("start", back, "--from", place(self.second))
        self.catch_up(self.reader, self.connect(back))
        self.standby("promote", back)
        self.assertEqual(["1", "3"], back.sql("SELECT id FROM t ORDER BY id"))

    def test_both_clusters_restart_and_the_job_is_replaced(self):
        self.start()
        self.reader.execute(f"SELECT isochron.cancel_job({self.job})")
        self.source.execute("INSERT INTO t VALUES (2)")
        self.assertIn("job has ended", self.standby("status", self.second))
        (other,) = self.cluster()
        self.assertIn("another cluster",
                      self.standby("start", self.second, "--from", place(other), status=1))
        self.standby("start", self.second, "--from", place(self.first))
        for node in [self.first, self.second]:
            node.end()
            node.start()
        source, reader = self.connect(self.first), self.connect(self.second)
        self.refuses(reader, "25006", "DELETE FROM t")
        source.execute("INSERT INTO t VALUES (3)")
        self.catch_up(source, reader)
        self.assertEqual([1, 2, 3], ask(reader, "SELECT array_agg(id ORDER BY id) FROM t"))

    def test_a_backup_of_a_standby_restores_as_an_ordinary_cluster(self):
        self.start()
        self.reader.execute(f"SELECT isochron.backup('{self.folder}/backups')")
        restored = self.connect(*self.cluster())
        restored.execute(f"SELECT isochron.restore('{self.folder}/backups')")
        self.assertEqual(2, ask(restored, "INSERT INTO t SELECT id + 1 FROM t RETURNING id"))

    def test_only_a_superuser_feeds_a_standby(self):
        (first,), (second,) = self.cluster(), self.cluster()
        first.sql("CREATE ROLE ada LOGIN REPLICATION NOSUPERUSER")
        said = self.standby("start", second, "--from", place(first) + " user=ada", status=1)
        self.assertIn("superuser", said)
        self.assertEqual("not a standby", self.standby("status", second))
        (strict,) = self.cluster(1, "--enforce-rights")
        said = self.standby("start", strict, "--from", place(second), status=1)
        self.assertIn("enforces rights", said)


class Large(Case):
    def test_a_large_transaction_and_an_unfinished_build(self):
        (first,), (second,) = self.cluster(), self.cluster()
        source, builder = self.connect(first), self.connect(first)
        source.execute("CREATE TABLE t (id int PRIMARY KEY, filler text)")
        source.execute("INSERT INTO t SELECT n, repeat(md5(n::text), 30) "
                       "FROM generate_series(1, 20000) n")
        self.standby("start", second, "--from", place(first))
        reader = self.connect(second)
        self.catch_up(source, reader)
        source.execute("UPDATE t SET filler = 'x' || filler")

        def changed():
            count = ask(reader, "SELECT count(*) FROM t WHERE filler LIKE 'x%'")
            self.assertIn(count, [0, 20000])
            return count

        until("the update", changed)
        builder.execute("BEGIN; CREATE INDEX unfinished ON t (md5(filler))")
        self.assertIn("all its commits", self.standby("promote", second))
        self.assertIsNone(ask(reader, "SELECT to_regclass('unfinished')"))
        reader.execute("DELETE FROM t WHERE id = 1; CREATE INDEX again ON t (md5(filler))")
        self.assertEqual(0, ask(reader, "SELECT count(*) FROM isochron.check(cluster => true)"))


if __name__ == "__main__":
    unittest.main()
