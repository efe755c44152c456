"""Lets Isochron subscribe to PostgreSQL and to itself."""

import os
import random
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

import psycopg2

from databases import HAS_POSTGRESQL, Database, postgresql
from node_process import Node, free_port, until

ISOCHRON = sys.argv.pop(1)

SCHEMA = """
    CREATE EXTENSION citext;
    CREATE TYPE mood AS ENUM ('low', 'high');
    CREATE DOMAIN positive AS int CHECK (VALUE > 0);
    CREATE TABLE typed (id positive PRIMARY KEY, m mood, n numeric(8, 2), a text[], at timestamptz,
                        large text, twice int GENERATED ALWAYS AS (2 * id) STORED,
                        number int GENERATED ALWAYS AS IDENTITY);
    CREATE TABLE named (name citext PRIMARY KEY, id int REFERENCES typed ON UPDATE CASCADE);
    CREATE TABLE keyless (id int, v text);
    CREATE TABLE filtered (id int PRIMARY KEY, v int, secret text DEFAULT 'local');
    CREATE TABLE parted (id int, v int) PARTITION BY RANGE (id);
    CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (3);
    CREATE TABLE high PARTITION OF parted DEFAULT;
    CREATE TABLE bulk (id int PRIMARY KEY, v text);"""
PUBLISH = """
    ALTER TABLE keyless REPLICA IDENTITY FULL; ALTER TABLE parted REPLICA IDENTITY FULL;
    ALTER TABLE low REPLICA IDENTITY FULL; ALTER TABLE high REPLICA IDENTITY FULL;
    CREATE PUBLICATION p FOR TABLE typed, named, keyless, filtered (id, v) WHERE (id > 2), parted,
      bulk WITH (publish_via_partition_root);"""
ROWS = r"""
    INSERT INTO typed SELECT n, 'low', n / 3.0, '{{a,NULL}}', now(), E'\t\n\\' ||
      (SELECT string_agg(md5(i::text), '') FROM generate_series(1, 300) i) FROM {0} n;
    INSERT INTO named SELECT 'Name' || n, n FROM {0} n;
    INSERT INTO keyless SELECT n / 2 FROM {0} n;
    INSERT INTO filtered SELECT n, n, 'hidden' FROM {0} n;
    INSERT INTO parted SELECT n, n FROM {0} n;
    INSERT INTO bulk SELECT n * 1000 + i, repeat('x', 2000)
      FROM {0} n, generate_series(1, 150) i;"""
CHANGES = """
    UPDATE typed SET m = 'high' WHERE id < 3; UPDATE typed SET id = id + 100 WHERE id > 6;
    UPDATE typed SET number = DEFAULT WHERE id = 4;
    UPDATE named SET id = 1 WHERE id = 2; DELETE FROM named WHERE id = 3;
    UPDATE keyless SET v = 'new' WHERE id = 1; DELETE FROM keyless WHERE id = 2;
    UPDATE filtered SET v = -v; UPDATE filtered SET id = -id WHERE id = 3;
    UPDATE parted SET id = 20 WHERE id = 1; UPDATE parted SET v = 0 WHERE id = 5;
    BEGIN; TRUNCATE bulk; INSERT INTO bulk VALUES (1, 'after'); COMMIT;"""


def ask(database, text):
    with database.cursor() as cursor:
        cursor.execute(text)
        return cursor.fetchall() if cursor.description else None


def make_certificate(folder):
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
         "-nodes", "-subj", "/CN=localhost", "-keyout", "key", "-out", "certificate"],
        cwd=folder, check=True, capture_output=True)
    if os.geteuid() == 0:
        for path in (folder, folder / "key"):
            shutil.chown(path, "postgres")


@unittest.skipUnless(HAS_POSTGRESQL and shutil.which("openssl"), "needs PostgreSQL and openssl")
class Subscribing(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        make_certificate(cls.folder)
        (cls.folder / "hba").write_text("hostssl all scram all scram-sha-256\n"
                                        "hostnossl all older all md5\n"
                                        "host all postgres all trust\n")
        cls.postgresql = cls.enterClassContext(postgresql(
            "--wal_level=logical", f"--hba_file={cls.folder}/hba", "--ssl=on",
            f"--ssl_cert_file={cls.folder}/certificate", f"--ssl_key_file={cls.folder}/key"))
        cls.node = Node(ISOCHRON, str(cls.folder), 1, clock="fixed:100us")
        cls.addClassCleanup(cls.node.end)
        cls.node.start()
        cls.isochron = Database(cls.node.sql_port)

    def pair(self, server, both, source_only):
        self.name = self._testMethodName[5:30]
        self.source = server.create("from_" + self.name)
        self.target = self.isochron.create(self.name)
        self.source.psql(both + ";" + source_only)
        self.target.psql(both)

    def simple_pair(self):
        self.pair(self.postgresql, "CREATE TABLE t (id int PRIMARY KEY, v int)",
                  "CREATE PUBLICATION p FOR ALL TABLES")

    def subscribe(self, options="", login="user=postgres"):
        ask(self.target, f"""CREATE SUBSCRIPTION {self.name} CONNECTION 'host=127.0.0.1,localhost
            port={free_port()},{self.source.port} dbname={self.source.name} {login}'
            PUBLICATION p {options}""")

    def alter(self, action):
        ask(self.target, f"ALTER SUBSCRIPTION {self.name} {action}")

    def shown(self, columns):
        return ask(self.target,
                   f"SELECT {columns} FROM isochron.subscriptions WHERE name = '{self.name}'")[0]

    def metric(self, name):
        prefix = f'isochron_subscription_{name}{{subscription="{self.name}"}} '
        with urllib.request.urlopen(f"http://127.0.0.1:{self.node.ports[2]}/metrics") as page:
            lines = page.read().decode().splitlines()
        return next(float(line.removeprefix(prefix)) for line in lines if line.startswith(prefix))

    def catch_up(self):
        [(end,)] = ask(self.source, "SELECT pg_current_wal_lsn()")
        until("the subscriber",
              lambda: self.shown(f"state = 'following' AND applied_lsn >= '{end}'")[0])

    def drop(self):
        ask(self.target, f"DROP SUBSCRIPTION {self.name}")
        self.assertEqual(ask(self.source, "SELECT 1 FROM pg_replication_slots "
                                          f"WHERE slot_name = '{self.name}'"), [])

    def copy_and_follow(self, server, options=""):
        def compare():
            self.catch_up()
            for table in ("typed", "named", "keyless", "low", "high", "bulk"):
                query = f"SELECT md5(x::text) FROM {table} x ORDER BY 1"
                self.assertEqual(ask(self.target, query), ask(self.source, query), table)
            self.assertEqual(
                ask(self.target, "SELECT * FROM filtered ORDER BY 1"),
                ask(self.source, "SELECT id, v, 'local' FROM filtered WHERE id > 2 ORDER BY 1"))

        self.pair(server, SCHEMA, PUBLISH + ROWS.format("generate_series(1, 4)"))
        self.subscribe(options)
        compare()
        self.source.psql(ROWS.format("generate_series(5, 8)"))
        compare()
        self.source.psql(CHANGES)
        compare()
        self.assertEqual(ask(self.target, "SELECT DISTINCT srsubstate FROM pg_subscription_rel"),
                         [("r",)])
        self.drop()

    def test_rows_from_postgresql(self):
        self.copy_and_follow(self.postgresql)

    def test_binary_rows_from_isochron(self):
        self.copy_and_follow(self.isochron, "WITH (binary)")

    def test_postgresql_gets_text_for_a_type_without_a_binary_form(self):
        ours, theirs = self.isochron.create("queries"), self.postgresql.create("queries")
        for side in ours, theirs:
            side.psql("CREATE EXTENSION intarray;"
                      "CREATE TABLE t (n int, q query_int, a query_int[])")
        ask(ours, "CREATE PUBLICATION p FOR TABLE t")
        ask(theirs, f"""
            CREATE SUBSCRIPTION queries CONNECTION 'host=127.0.0.1 port={ours.port} dbname=queries'
            PUBLICATION p WITH (binary, copy_data = false)""")
        ask(ours, "INSERT INTO t VALUES (1, '1&2', '{3|4}')")
        until("the row", lambda: ask(theirs, "SELECT n FROM t"))
        self.assertEqual(theirs.psql("TABLE t"), ours.psql("TABLE t"))
        ask(theirs, "DROP SUBSCRIPTION queries")

    def test_failover_is_set_on_the_slot(self):
        self.simple_pair()
        if int(ask(self.source, "SHOW server_version_num")[0][0]) < 170000:
            with self.assertRaisesRegex(psycopg2.errors.FeatureNotSupported, "PostgreSQL 17"):
                self.subscribe("WITH (failover)")
            self.subscribe("WITH (failover = false)")
        else:
            shown = f"SELECT failover FROM pg_replication_slots WHERE slot_name = '{self.name}'"
            self.subscribe("WITH (failover)")
            self.assertEqual(ask(self.source, shown), [(True,)])
            self.alter("DISABLE")
            self.alter("SET (failover = false)")
            self.assertEqual(ask(self.source, shown), [(False,)])
            self.alter("ENABLE")
        with self.assertRaisesRegex(psycopg2.Error, "that is disabled"):
            self.alter("SET (failover)")
        self.drop()

    def test_triggers_refresh_and_until(self):
        self.simple_pair()
        self.target.psql("""
            CREATE TABLE fired (name text); CREATE TABLE later (j json);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
              INSERT INTO public.fired VALUES (TG_NAME); RETURN NULL; END $$;
            CREATE TRIGGER never AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION note();
            CREATE TRIGGER each AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION note();
            CREATE TRIGGER whole AFTER INSERT ON t EXECUTE FUNCTION note();
            ALTER TABLE t ENABLE REPLICA TRIGGER each, ENABLE ALWAYS TRIGGER whole;
            INSERT INTO later VALUES ('"own"')""")
        ask(self.source, "INSERT INTO t VALUES (1)")
        self.subscribe()
        self.catch_up()
        self.source.psql("""
            INSERT INTO t VALUES (2); CREATE TABLE later (j json);
            ALTER TABLE later REPLICA IDENTITY FULL; INSERT INTO later VALUES ('1'), ('1')""")
        self.catch_up()
        self.assertEqual(ask(self.target, "SELECT * FROM fired ORDER BY 1"),
                         [("each",), ("each",), ("whole",)])
        self.alter("REFRESH PUBLICATION")
        self.catch_up()
        self.alter("SET (until_lsn = '0/1')")
        ask(self.source, "DELETE FROM later WHERE ctid = '(0,1)'")
        [(middle,)] = ask(self.source, "SELECT pg_current_wal_lsn()")
        ask(self.source, "INSERT INTO t VALUES (3)")
        self.alter(f"SET (until_lsn = '{middle}')")
        until("the wait", lambda: ask(self.source, "SELECT 1 FROM pg_replication_slots "
                                                   f"WHERE confirmed_flush_lsn = '{middle}'"))
        self.assertEqual(ask(self.target, "SELECT j::text FROM later UNION ALL "
                                          "SELECT max(id)::text FROM t ORDER BY 1"),
                         [('"own"',), ("1",), ("2",)])
        self.alter("SET (until_lsn = NONE)")
        self.catch_up()
        self.assertEqual(ask(self.target, "SELECT max(id) FROM t"), [(3,)])
        self.drop()

    def test_conflicts(self):
        def conflict(key):
            until("a conflict", lambda: f"Key (id)=({key})" in (self.shown("error")[0] or ""))
            lsn, error = self.shown("conflict_lsn, error")
            self.assertIn(f"SKIP (lsn = '{lsn}')", error)
            return lsn

        self.simple_pair()
        ask(self.target, "INSERT INTO t VALUES (2, 0), (4, 0)")
        self.subscribe("WITH (copy_data = false, enabled = false)")
        self.source.psql("""INSERT INTO t VALUES (1, 1); INSERT INTO t VALUES (2, 1);
                            INSERT INTO t VALUES (3, 1), (4, 1); INSERT INTO t VALUES (5, 1)""")
        self.alter("ENABLE")
        conflict(2)
        self.assertEqual(self.shown("state"), ("failing",))
        with urllib.request.urlopen(f"http://127.0.0.1:{self.node.ports[2]}/metrics") as page:
            self.assertRegex(page.read(), rb'_errors_total{subscription="conflicts"} [1-9]')
        ask(self.target, "DELETE FROM t WHERE id = 2")
        lsn = conflict(4)
        self.alter("SET (disable_on_error)")
        until("the end of the job", lambda: self.shown("state") == ("disabled",))
        self.alter(f"SKIP (lsn = '{lsn}')")
        self.alter("ENABLE")
        self.catch_up()
        self.assertEqual(ask(self.target, "SELECT * FROM t ORDER BY 1"),
                         [(1, 1), (2, 1), (4, 0), (5, 1)])
        self.assertEqual(self.shown("error, conflict_lsn"), (None, None))
        with self.assertRaises(psycopg2.errors.DependentObjectsStillExist):
            ask(self.target, f"SELECT isochron.cancel_job({self.shown('job')[0]})")
        self.drop()

    def test_deferrable_keys_and_truncated_partitions(self):
        self.pair(self.postgresql, """
            CREATE TABLE t (id int PRIMARY KEY, place int UNIQUE DEFERRABLE);
            CREATE TABLE parts (id int REFERENCES t) PARTITION BY LIST (id);
            CREATE TABLE part PARTITION OF parts DEFAULT""", "CREATE PUBLICATION p FOR ALL TABLES")
        self.subscribe("WITH (copy_data = false, enabled = false)")
        shift = "INSERT INTO t VALUES (1, 1), (2, 2); UPDATE t SET place = place + 1;"
        self.source.psql(f"{shift} INSERT INTO parts VALUES (1); TRUNCATE t CASCADE; {shift}")
        self.alter("ENABLE")
        self.catch_up()
        self.assertEqual(ask(self.target, "SELECT * FROM t ORDER BY 1"), [(1, 2), (2, 3)])
        self.assertEqual(ask(self.target, "TABLE parts"), [])
        self.drop()

    def test_a_backlog_is_applied_by_its_net_effect(self):
        self.pair(self.postgresql, """
            CREATE TABLE t (id int PRIMARY KEY, place int UNIQUE, n int, large text);
            CREATE TABLE pairs (a text, b numeric, n int, PRIMARY KEY (b, a));
            CREATE TABLE log (n int)""", """
            ALTER TABLE t ALTER large SET STORAGE EXTERNAL; ALTER TABLE pairs REPLICA IDENTITY FULL;
            ALTER TABLE log REPLICA IDENTITY FULL; CREATE PUBLICATION p FOR ALL TABLES""")
        self.subscribe("WITH (copy_data = false, enabled = false)")
        usual = ["INSERT INTO t VALUES ({a}, {a} + 100, 0, repeat('x', 3000)) "
                 "ON CONFLICT DO NOTHING",
                 "UPDATE t SET n = n + 1 WHERE id % 7 = {b} % 7", "DELETE FROM t WHERE id = {a}",
                 "UPDATE t SET large = repeat('{b}', 3000) WHERE id = {a}",
                 "INSERT INTO pairs VALUES ('{a}', {b} % 2, 0) "
                 "ON CONFLICT (b, a) DO UPDATE SET n = pairs.n + 1",
                 "UPDATE pairs SET b = b * 1.0 WHERE a = '{a}'",
                 "DELETE FROM pairs WHERE a = '{a}'",
                 "INSERT INTO log VALUES ({a})", "UPDATE log SET n = {b} WHERE n = {a}"]
        # No single statement can write the net effect of this on the unique column.
        moves = ("UPDATE t SET place = {b} WHERE id = {a} AND {b} NOT IN (SELECT place FROM t)",)
        draw = random.Random(1)
        for changes in usual, [*usual, *moves * 5]:
            self.source.psql(";".join(
                draw.choice(changes).format(a=draw.randrange(30), b=draw.randrange(30))
                for _ in range(1500)))
            self.alter("ENABLE")
            self.catch_up()
            self.alter("DISABLE")
            for table in "t", "pairs", "log":
                query = f"SELECT md5(x::text) FROM {table} x ORDER BY 1"
                self.assertEqual(ask(self.target, query), ask(self.source, query), table)

        # Each update of a missing row counts.
        self.source.psql("INSERT INTO t VALUES (99)")
        self.alter("ENABLE")
        self.catch_up()
        ask(self.target, "DELETE FROM t WHERE id = 99")
        ask(self.source, "UPDATE t SET n = 1 WHERE id = 99; UPDATE t SET n = 2 WHERE id = 99")
        self.catch_up()
        self.assertEqual(self.metric("missing_rows_total"), 2)
        self.drop()

    def backlog(self, count, statements):
        """Commits `statements` for each n from 1 to `count`."""
        self.source.psql(f"""SET synchronous_commit = off; DO $$ BEGIN FOR n IN 1..{count} LOOP
            {statements}; COMMIT; END LOOP; END $$; SET synchronous_commit = on;
            UPDATE total SET moves = moves""")

    def bank_pair(self):
        self.pair(self.postgresql, """
            CREATE TABLE accounts (id int PRIMARY KEY, balance int, seat int UNIQUE);
            CREATE TABLE total (id int PRIMARY KEY, moves int); CREATE TABLE moves (n int)""", """
            INSERT INTO accounts SELECT generate_series(0, 39999), 0;
            INSERT INTO total VALUES (1, 0); CREATE PUBLICATION p FOR ALL TABLES""")
        self.subscribe()
        self.catch_up()
        ask(self.target, "ANALYZE")
        self.alter("DISABLE")

    def assert_same(self, *tables):
        for table in tables:
            query = f"SELECT md5(string_agg(x::text, '' ORDER BY x)) FROM {table} x"
            self.assertEqual(ask(self.target, query), ask(self.source, query), table)

    def test_side_by_side_shows_only_states_of_the_publisher(self):
        self.bank_pair()
        # Some of the accounts come again in the next batch.
        self.backlog(10000, """UPDATE accounts SET balance = balance + 1
            WHERE id = CASE WHEN n % 10 = 0 THEN n % 700 ELSE n * 7 % 40000 END;
            UPDATE total SET moves = moves + 1; INSERT INTO moves VALUES (n)""")
        self.alter("ENABLE")

        def is_whole():
            [state] = ask(self.target, """SELECT (SELECT sum(balance) FROM accounts), count(*),
                coalesce(max(n), 0), (SELECT moves FROM total) FROM moves""")
            self.assertEqual(len(set(state)), 1, state)
            return state[0] == 10000

        until("the backlog", is_whole)
        self.assert_same("accounts", "total", "moves")
        self.assertEqual(ask(self.target, "TABLE moves"), [(n,) for n in range(1, 10001)])
        self.assertGreater(self.metric("changes_ahead_total"), 0)
        self.drop()

    def test_unseen_conflicts_between_batches(self):
        self.bank_pair()
        # A unique value passes from row to row, so batches with different rows conflict.
        self.backlog(6000, """UPDATE accounts SET seat = NULL WHERE id = n - 900;
            UPDATE accounts SET seat = n % 900 WHERE id = n; INSERT INTO moves VALUES (n)""")
        self.alter("ENABLE")
        self.catch_up()
        self.assert_same("accounts", "moves")

        # A conflict stops the backlog at its transaction, and no later batch commits.
        self.alter("DISABLE")
        ask(self.target, "ALTER TABLE moves ADD CONSTRAINT other CHECK (n <> -4100)")
        self.backlog(9000, "INSERT INTO moves VALUES (-n)")
        self.alter("ENABLE")
        until("the conflict", lambda: self.shown("conflict_lsn")[0])
        self.assertEqual(ask(self.target, "SELECT count(*), min(n) FROM moves WHERE n < 0"),
                         [(4099, -4099)])
        ask(self.target, "ALTER TABLE moves DROP CONSTRAINT other")
        self.catch_up()

        # A local column numbers the rows in the publisher's order.
        self.alter("DISABLE")
        ask(self.target, "ALTER TABLE moves ADD arrival serial")
        self.backlog(6000, "INSERT INTO moves VALUES (10000 + n)")
        self.alter("ENABLE")
        self.catch_up()
        self.assertEqual(ask(self.target, "SELECT n FROM moves WHERE n > 10000 ORDER BY arrival"),
                         [(n,) for n in range(10001, 16001)])
        self.drop()

    def test_generated_columns_in_a_key(self):
        self.pair(self.postgresql, """CREATE TABLE t (
            a int, b int, twice int GENERATED ALWAYS AS (2 * b) STORED, PRIMARY KEY (a, twice))""",
                  "CREATE PUBLICATION p FOR ALL TABLES; INSERT INTO t VALUES (1, 1)")
        sends_them = int(ask(self.source, "SHOW server_version_num")[0][0]) >= 180000
        if sends_them:
            ask(self.source, "ALTER PUBLICATION p SET (publish_generated_columns = stored)")
        self.subscribe()
        self.catch_up()
        self.source.psql("INSERT INTO t VALUES (1, 2); DELETE FROM t WHERE b = 2")
        if sends_them:
            self.catch_up()
            self.assertEqual(ask(self.target, "TABLE t"), [(1, 1, 2)])
        else:
            until("the error", lambda: "generated columns" in (self.shown("error")[0] or ""))
            self.assertEqual(ask(self.target, "SELECT b FROM t ORDER BY 1"), [(1,), (2,)])
        self.drop()

    def test_a_slot_that_has_moved_on(self):
        self.simple_pair()
        self.subscribe()
        self.catch_up()
        self.alter("DISABLE")
        slot = f"FROM pg_replication_slots WHERE slot_name = '{self.name}' AND NOT active"
        until("the end of the stream", lambda: ask(self.source, f"SELECT 1 {slot}"))
        ask(self.source, "INSERT INTO t VALUES (1)")
        ask(self.source, "SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) "
                         + slot)
        ask(self.source, "INSERT INTO t VALUES (2)")
        self.alter("ENABLE")
        until("the error", lambda: "past the applied position" in (self.shown("error")[0] or ""))
        self.assertEqual(ask(self.target, "SELECT id FROM t"), [])
        ask(self.target, "ALTER" + self.shown("error")[0].partition("ALTER")[2].rstrip("."))
        self.catch_up()
        self.assertEqual(ask(self.target, "SELECT id FROM t"), [(2,)])
        self.drop()

    def test_logins_and_secrets(self):
        self.simple_pair()
        self.source.psql("""CREATE ROLE scram SUPERUSER LOGIN PASSWORD 'sesame';
            SET password_encryption = md5; CREATE ROLE older SUPERUSER LOGIN PASSWORD 'sesame'""")
        trusting = f"sslrootcert={self.folder}/certificate"
        for login, complaint in {
            "user=scram": "no password supplied",
            "user=scram password=wrong": "password authentication failed",
            "user=scram password=sesame sslmode=disable": "no pg_hba.conf entry",
            "user=scram password=sesame sslrootcert=system": "certificate verify failed",
            f"user=postgres host=127.0.0.1,127.0.0.1 sslmode=verify-full {trusting}": "mismatch",
            "user=older password=sesame channel_binding=require": "channel binding is required",
        }.items():
            with self.subTest(login), self.assertRaisesRegex(psycopg2.OperationalError, complaint):
                self.subscribe(login=login)
        for login in ("user=older password=sesame",
                      f"user=postgres host=127.0.0.1,127.0.0.1 sslmode=verify-ca {trusting}"):
            self.subscribe("WITH (enabled = false)", login)
            self.drop()
        self.subscribe(login="user=scram password=sesame channel_binding=require "
                             f"sslmode=verify-full {trusting}")
        self.catch_up()
        dump = self.target.run("pg_dump")
        self.assertRegex(dump, "CREATE SUBSCRIPTION .*password=<hidden>.* PUBLICATION p WITH")
        seen = self.target.psql("TABLE pg_stat_activity; TABLE isochron.jobs;"
                                "TABLE isochron.audit_trail; TABLE isochron.statements")
        self.assertNotIn("sesame", dump + seen + Path(self.node.log).read_text())
        self.drop()

    def test_a_restored_subscription_is_disabled(self):
        self.simple_pair()
        self.subscribe()
        address, place = self.node.sql_address, f"{self.folder}/backups"
        self.target.run(ISOCHRON, "backup", address, "--database", self.name, "--to", place)
        self.target.run(ISOCHRON, "restore", address, "--from", place, "--database", self.name,
                        "--into-database", "restored")
        restored = Database(self.node.sql_port, "restored")
        self.assertEqual(ask(restored, "SELECT subenabled, subslotname FROM pg_subscription s JOIN "
                                       "pg_database d ON d.oid = subdbid AND datname = 'restored'"),
                         [(False, None)])
        ask(restored, f"DROP SUBSCRIPTION {self.name}")
        self.catch_up()
        self.drop()


if __name__ == "__main__":
    unittest.main()
