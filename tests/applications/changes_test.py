"""Reads change streams with `isochron changes`, pg_recvlogical, psycopg2 and PostgreSQL."""

import contextlib
import json
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.request
from pathlib import Path

import psycopg2
import psycopg2.extras

from databases import HAS_POSTGRESQL, POSTGRESQL, Database, isochron, postgresql
from layout import expect_shards, keep_apart
from node_process import Node, start_cluster, until

ISOCHRON = sys.argv.pop(1)


def ask(database, text):
    with database.cursor() as cursor:
        cursor.execute(text)
        return cursor.fetchall() if cursor.description else None


def subscribe(target, sources, options=""):
    hosts = ",".join("127.0.0.1" for _ in sources)
    ports = ",".join(str(source.port) for source in sources)
    target.psql(f"""
        ALTER SYSTEM SET wal_retrieve_retry_interval = '100ms'; SELECT pg_reload_conf();
        CREATE SUBSCRIPTION s CONNECTION 'host={hosts} port={ports} user=postgres dbname=postgres'
        PUBLICATION p {options}""")


def await_copy(target):
    until("the first copy",
          lambda: not ask(target, "SELECT 1 FROM pg_subscription_rel WHERE srsubstate <> 'r'"))


def catch_up(source, target):
    [(end,)] = ask(source, "SELECT pg_current_wal_lsn()")
    until("the subscriber", lambda: ask(
        target, f"SELECT 1 FROM pg_stat_subscription WHERE latest_end_lsn >= '{end}'"))


class OneNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        [cls.server] = cls.enterClassContext(isochron(ISOCHRON, 1))

    def setUp(self):
        self.db = self.server.create(self._testMethodName)
        ask(self.db, "CREATE TABLE t (id int PRIMARY KEY, v text);"
                     "CREATE PUBLICATION p FOR TABLE t")

    def changes(self, *flags):
        lines = self.db.run(ISOCHRON, "changes", f"127.0.0.1:{self.db.port}", "-d", self.db.name,
                            *flags)
        return [json.loads(line) for line in lines.splitlines()]

    def replication(self):
        connection = psycopg2.connect(
            host="127.0.0.1", port=self.db.port, user="postgres", dbname=self.db.name,
            connection_factory=psycopg2.extras.LogicalReplicationConnection)
        self.addCleanup(connection.close)
        return connection.cursor()

    def test_json_lines_resume_at_a_slot_or_a_time(self):
        follow = ["--slot", "lines", "--publication", "p", "--until", "now"]
        self.assertEqual(self.changes(*follow), [])
        self.db.psql("INSERT INTO t VALUES (1, 'a'); UPDATE t SET v = E'b\\n'; DELETE FROM t")
        lines = self.changes(*follow)
        a, b = {"id": 1, "v": "a"}, {"id": 1, "v": "b\n"}
        self.assertEqual([(x["action"], x.get("old"), x.get("new")) for x in lines[1::3]],
                         [("insert", None, a), ("update", a, b), ("delete", b, None)])
        self.assertEqual(self.changes(*follow), [])
        self.assertEqual(
            self.changes("--from", lines[0]["transaction"], "--until", lines[5]["lsn"]), lines[3:6])

    def test_messages_without_a_transaction_end_a_run(self):
        follow = ["--slot", "messages", "--until", "now"]
        self.changes(*follow)
        ask(self.db, "SELECT pg_logical_emit_message(false, 'p', 'one')")
        ask(self.db, "SELECT pg_logical_emit_message(false, 'p', 'two')")
        one, two = self.changes(*follow)
        self.assertEqual((one["content"], two["content"]), ("one", "two"))
        self.assertEqual(self.changes(*follow), [])
        self.assertEqual(self.changes("--from", one["lsn"], "--until", two["lsn"]), [two])

    def test_a_restored_table_returns_to_its_publication(self):
        place = self.enterContext(tempfile.TemporaryDirectory())
        scope = ["--database", self.db.name, "--table", "t", f"127.0.0.1:{self.db.port}"]
        ask(self.db, "INSERT INTO t VALUES (1, 'a')")
        self.db.run(ISOCHRON, "backup", "--to", place, *scope)
        ask(self.db, "DROP TABLE t")
        [(start,)] = ask(self.db, "SELECT pg_current_wal_lsn()")
        self.db.run(ISOCHRON, "restore", "--from", place, *scope)
        lines = self.changes("--publication", "p", "--from", start, "--until", "now")
        self.assertEqual([x["action"] for x in lines], ["begin", "truncate", "insert", "commit"])

    def test_a_recovered_table_returns_to_its_publications(self):
        ask(self.db, """INSERT INTO t VALUES (1, 'a'), (2, 'b'); CREATE SCHEMA copies;
                        CREATE PUBLICATION part FOR TABLE t (id) WHERE (id > 1)""")
        ask(self.db, "DROP TABLE t; DROP PUBLICATION p")
        [(start,)] = ask(self.db, "SELECT pg_current_wal_lsn()")
        ask(self.db, "SELECT isochron.recover_table('t', into_schema => 'copies')")
        ask(self.db, "SELECT isochron.recover_table('t')")
        lines = self.changes("--publication", "part", "--from", start, "--until", "now")
        self.assertEqual([(x["action"], x.get("new")) for x in lines[1:-1]],
                         [("truncate", None), ("insert", {"id": 2})])

    def test_events_of_a_transaction_that_is_staged(self):
        [(start,)] = ask(self.db, "SELECT pg_current_wal_lsn()")
        ask(self.db, """INSERT INTO t SELECT n, repeat('x', 5000) FROM generate_series(1, 1000) n;
                        DELETE FROM t WHERE id <= 500; TRUNCATE t;
                        SELECT pg_logical_emit_message(true, 'p', repeat('y', 4000000))""")
        _, truncate, *rows, message, _ = self.changes("--from", start, "--until", "now")
        self.assertEqual((truncate["action"], message["content"]), ("truncate", "y" * 4000000))
        expected = [{"id": n, "v": "x" * 5000} for n in range(1, 1001)]
        self.assertEqual([x["new"] for x in rows[::2]], expected)
        self.assertEqual([x["old"] for x in rows[1::2]], expected)

    def test_large_transaction_and_large_last_row(self):
        [(start,)] = ask(self.db, "SELECT pg_current_wal_lsn()")
        self.changes("--until", "now")  # From here on, the shard remembers its written keys.
        self.db.psql("INSERT INTO t SELECT n, repeat('x', 1000) FROM generate_series(1, 6000) n;"
                     "INSERT INTO t VALUES (0, repeat('y', 9000000))")
        lines = self.changes("--from", start, "--until", "now")
        self.assertEqual([x["new"]["id"] for x in lines[1:-4]], list(range(1, 6001)))
        self.assertEqual(len(lines[-2]["new"]["v"]), 9000000)

    def test_pg_recvlogical(self):
        command = [f"{POSTGRESQL}/pg_recvlogical", "-d", self.db.name, "-S", "received", "-n"]
        self.db.run(*command, "--create-slot")
        for key in (1, 2):
            ask(self.db, f"INSERT INTO t VALUES ({key}, 'it''s')")
            [(end,)] = ask(self.db, "SELECT pg_current_wal_lsn()")
            self.assertEqual(
                self.db.run(*command, "--start", "-f-", "-E", end, "-o", "include-xids=0"),
                f"BEGIN\ntable public.t: INSERT: id[integer]:{key} v[text]:'it''s'\nCOMMIT\n")
        self.db.run(*command, "--drop-slot")

    def test_pg_recvlogical_reads_an_outbox(self):
        command = [f"{POSTGRESQL}/pg_recvlogical", "-d", self.db.name, "-S", "outbox", "-n"]
        self.db.run(*command, "--create-slot")
        ask(self.db, """INSERT INTO t VALUES (1, 'paid'); DELETE FROM t;
                        SELECT pg_logical_emit_message(true, 'a', 'with'),
                               pg_logical_emit_message(false, 'a', 'alone')""")
        [(end,)] = ask(self.db, "SELECT pg_current_wal_lsn()")
        start = [*command, "--start", "-f-", "-E", end, "-o", "include-xids=0"]
        self.assertEqual(self.db.run(*start).splitlines(), [
            "message: transactional: 0 prefix: a, sz: 5 content:alone",
            "BEGIN",
            "table public.t: INSERT: id[integer]:1 v[text]:'paid'",
            "table public.t: DELETE: id[integer]:1",
            "message: transactional: 1 prefix: a, sz: 4 content:with",
            "COMMIT"])
        self.assertEqual(self.db.run(*start), "")
        self.db.run(*command, "--drop-slot")

    def test_snapshot_and_positions_as_debezium_uses_them(self):
        ask(self.db, "INSERT INTO t VALUES (1)")
        first = self.replication()
        first.execute("SET statement_timeout = 90000; ALTER PUBLICATION p SET TABLE public.t")
        first.execute('CREATE_REPLICATION_SLOT "dbz"  LOGICAL pgoutput ')
        snapshot = first.fetchone()[2]
        ask(self.db, "INSERT INTO t VALUES (2), (3)")
        self.assertEqual(ask(self.db, "BEGIN ISOLATION LEVEL REPEATABLE READ; "
                             f"SET TRANSACTION SNAPSHOT '{snapshot}'; LOCK t IN ACCESS SHARE MODE;"
                             "SELECT id, pg_current_xact_id() > '0' FROM t"), [(1, True)])

        def read(cursor, start):
            options = {"proto_version": "1", "publication_names": "p", "messages": "true"}
            cursor.start_replication("dbz", start_lsn=start, options=options)
            messages = []

            def take(message):
                messages.append((message.data_start, message.payload))
                if message.payload.startswith(b"C"):
                    raise psycopg2.extras.StopReplication

            with contextlib.suppress(psycopg2.extras.StopReplication):
                cursor.consume_stream(take)
            return messages

        messages = read(first, 0)
        self.assertEqual(bytes(payload[0] for _, payload in messages), b"BRIIC")
        self.assertEqual(len({lsn for lsn, _ in messages}), 5)
        with self.assertRaisesRegex(psycopg2.errors.ObjectInUse, 'slot "dbz" is active'):
            read(self.replication(), 0)
        until("a sender", lambda: ask(self.db, "SELECT state FROM pg_stat_replication"))
        first.connection.close()
        until("a free slot", lambda: not ask(self.db, "SELECT 1 FROM pg_stat_replication"))
        self.assertEqual(read(self.replication(), messages[2][0]), messages)

    def test_bad_commands_and_temporary_slots(self):
        cursor = self.replication()
        cursor.execute("CREATE_REPLICATION_SLOT brief TEMPORARY LOGICAL pgoutput")
        for command, state in {
            "CREATE_REPLICATION_SLOT brief LOGICAL json": "42710",
            "CREATE_REPLICATION_SLOT x PHYSICAL": "0A000",
            "CREATE_REPLICATION_SLOT x LOGICAL json (SNAPSHOT 'use')": "25001",
            "CREATE_REPLICATION_SLOT \"x LOGICAL json": "42601",
            "DROP_REPLICATION_SLOT": "42601",
            "START_REPLICATION SLOT nosuch LOGICAL 0/0": "42704",
            "START_REPLICATION SLOT brief LOGICAL 0/0 (proto_version '9')": "0A000",
            "START_REPLICATION SLOT brief LOGICAL 0/0 (proto_version '1')": "22023",
            "START_REPLICATION LOGICAL FFFFFFFF/0": "22023",
        }.items():
            with self.subTest(command), self.assertRaises(psycopg2.Error) as caught:
                cursor.execute(command)
            self.assertEqual(caught.exception.pgcode, state, command)
        cursor.connection.close()
        until("the end of the slot",
              lambda: not ask(self.db, "SELECT 1 FROM pg_replication_slots WHERE temporary"))


@unittest.skipUnless(HAS_POSTGRESQL, "PostgreSQL is not installed")
class Subscription(unittest.TestCase):
    SCHEMA = """
        CREATE TYPE mood AS ENUM ('low', 'high');
        CREATE TABLE typed (id int PRIMARY KEY, u int UNIQUE, m mood, n numeric(8, 2), a text[],
                            j jsonb, at timestamptz, twice int GENERATED ALWAYS AS (2 * u) STORED);
        CREATE TABLE keyless (id int, v text);
        CREATE TABLE filtered (id int PRIMARY KEY, v int, secret text);
        CREATE TABLE parted (id int PRIMARY KEY) PARTITION BY RANGE (id);
        CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (10);
        CREATE TABLE high PARTITION OF parted DEFAULT;"""
    ROWS = """
        INSERT INTO typed SELECT n, n, 'low', n / 3.0, '{{a,NULL}}', '[1]', now() FROM {0} n;
        INSERT INTO keyless SELECT n / 2 FROM {0} n;
        INSERT INTO filtered SELECT n, n, 'x' FROM {0} n;
        INSERT INTO parted SELECT * FROM {0};"""

    def test_copy_and_changes(self):
        [source] = self.enterContext(isochron(ISOCHRON, 1, "--replicas", "1"))
        target = self.enterContext(postgresql())

        def compare():
            catch_up(source, target)
            for table in ("typed", "keyless", "parted"):
                query = f"SELECT * FROM {table} x ORDER BY x::text"
                self.assertEqual(target.psql(query), source.psql(query))
            self.assertEqual(ask(target, "SELECT * FROM filtered ORDER BY 1"),
                             ask(source, "SELECT id, v, NULL FROM filtered WHERE v > 2 ORDER BY 1"))

        target.psql(self.SCHEMA)
        source.psql(self.SCHEMA + self.ROWS.format("generate_series(1, 4)") + """
            CREATE PUBLICATION p FOR TABLE typed, keyless, filtered (id, v) WHERE (v > 2), parted
            WITH (publish_via_partition_root)""")
        # The stream must put transactions together from several shards.
        keep_apart(source.lines, "typed", "keyless", "low", "high")
        subscribe(target, [source], "WITH (binary)")
        await_copy(target)
        compare()
        source.psql(self.ROWS.format("generate_series(5, 12)") + """
            BEGIN; UPDATE typed SET u = -u; UPDATE typed SET u = 13 + u; COMMIT;
            UPDATE typed SET id = -id, m = 'high' WHERE id > 9;
            UPDATE keyless SET v = 'new' WHERE id = 1; DELETE FROM keyless WHERE id = 2;
            UPDATE filtered SET v = 6 - v; UPDATE parted SET id = 20 WHERE id = 1;
            ALTER TABLE typed ALTER n TYPE numeric(8, 2) USING n * 2""")
        compare()
        # Passing rows borrow a key and a unique value.
        source.psql("""BEGIN; DELETE FROM typed WHERE id = 1; UPDATE typed SET u = 0 WHERE id = 2;
                       INSERT INTO typed VALUES (1, 11); INSERT INTO keyless VALUES (7);
                       DELETE FROM typed WHERE id = 1; DELETE FROM keyless WHERE id = 7;
                       UPDATE typed SET u = 11 WHERE id = 2; INSERT INTO typed VALUES (1);
                       COMMIT""")
        compare()
        source.psql("DROP TABLE typed; SELECT isochron.recover_table('typed'); DELETE FROM typed "
                    "WHERE id = 3")
        compare()
        target.psql("ALTER TABLE keyless ADD k int")
        source.psql("""ALTER TABLE keyless ADD k serial;
                       BEGIN; TRUNCATE parted; INSERT INTO parted VALUES (3); COMMIT""")
        compare()
        target.psql("DROP SUBSCRIPTION s")
        self.assertEqual(ask(source, "SELECT * FROM pg_replication_slots"), [])

    def test_updates_under_constraints_without_keys(self):
        [source] = self.enterContext(isochron(ISOCHRON, 1, "--replicas", "1"))
        target = self.enterContext(postgresql())
        for side in source, target:
            side.psql("""
                CREATE EXTENSION btree_gist;
                CREATE FUNCTION same(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS
                  'BEGIN RETURN n; END';
                CREATE TABLE t (id int PRIMARY KEY, room int, span int4range, code int,
                                EXCLUDE USING gist (room WITH =, span WITH &&));
                CREATE UNIQUE INDEX ON t (same(code))""")
        source.psql("""
            INSERT INTO t SELECT n, n / 1200, int4range(10 * n, 10 * n + 5), n
            FROM generate_series(1, 1203) n; CREATE PUBLICATION p FOR TABLE t""")
        subscribe(target, [source], "")
        await_copy(target)
        shift = ("UPDATE t SET span = int4range(lower(span) + {0}, upper(span) + {0}) "
                 "WHERE room = {1}")
        for change, splits in [
                (shift.format(1, 1), 0), (shift.format(-10, 1), 0), (shift.format(10, 1), 3),
                (shift.format(10, 0), 1198), ("UPDATE t SET code = 3 - code WHERE id < 3", 1),
                ("""UPDATE t SET room = 7 WHERE id = 1;
                    INSERT INTO t SELECT 0, 0, span FROM t WHERE id = 1; DELETE FROM t WHERE id = 0;
                    UPDATE t SET room = 0, code = 0 WHERE id = 1""", 2)]:
            ask(source, "SELECT pg_create_logical_replication_slot('seen', 'json')")
            ask(source, change)
            self.assertEqual([(splits,)], ask(source, """
                SELECT count(*) FROM pg_logical_slot_get_changes('seen', NULL, NULL)
                WHERE data::json ->> 'action' = 'delete'"""), change)
            ask(source, "SELECT pg_drop_replication_slot('seen')")
            catch_up(source, target)
            self.assertEqual(target.psql("TABLE t ORDER BY 1"), source.psql("TABLE t ORDER BY 1"))

    def test_swaps_of_deferrable_keys_reach_a_subscriber_with_a_plain_primary_key(self):
        [source] = self.enterContext(isochron(ISOCHRON, 1, "--replicas", "1"))
        target = self.enterContext(postgresql())
        table = "CREATE TABLE t (id int PRIMARY KEY {0}, code int UNIQUE DEFERRABLE, name text)"
        source.psql(table.format("DEFERRABLE") + """;
            ALTER TABLE t REPLICA IDENTITY FULL; CREATE PUBLICATION p FOR TABLE t;
            INSERT INTO t VALUES (1, 1, 'a'), (2, 2, 'b'), (3, NULL, 'c'), (4, NULL, 'd')""")
        target.psql(table.format(""))
        subscribe(target, [source], "")
        await_copy(target)
        for change in "id = 5 - id", "code = 3 - code", "id = id + 1, code = code + 1":
            ask(source, "UPDATE t SET " + change)
            catch_up(source, target)
            self.assertEqual(target.psql("TABLE t ORDER BY 1"), source.psql("TABLE t ORDER BY 1"))

    def test_a_shift_under_a_deferrable_constraint_keeps_the_own_columns_of_a_subscriber(self):
        [source] = self.enterContext(isochron(ISOCHRON, 1, "--replicas", "1"))
        target = self.enterContext(postgresql())
        table = "CREATE TABLE t (id int PRIMARY KEY, place int UNIQUE DEFERRABLE);"
        source.psql(table + "CREATE PUBLICATION p FOR TABLE t; INSERT INTO t VALUES (1, 1), (2, 2)")
        target.psql(table + "ALTER TABLE t ADD note text")
        subscribe(target, [source], "")
        await_copy(target)
        target.psql("UPDATE t SET note = 'mine'")
        ask(source, "UPDATE t SET place = place + 1")
        catch_up(source, target)
        self.assertEqual(["1|2|mine", "2|3|mine"], target.lines("TABLE t ORDER BY 1"))

    # Each entry has a row that passes, and a change of its table that refuses the row afterwards.
    CHANGES = [
        ("2, 'x'", "ALTER TABLE {0} ALTER v TYPE int USING v::int, ALTER v SET NOT NULL"),
        ("2, NULL", "ALTER TABLE {0} ALTER v SET NOT NULL"),
        ("2, '2'", "ALTER TABLE {0} ADD n serial"),
        ("2, ''", "ALTER TABLE {0} ADD CHECK (v <> '')"),
        ("2, '1'", "CREATE UNIQUE INDEX ON {0} (lower(v))"),
        ("1.2, '2'", "ALTER TABLE {0} ALTER id TYPE int"),
        ("2, 'x'", "ALTER TABLE {0} ADD n int GENERATED ALWAYS AS (v::int) STORED"),
        ("2, ''", "ALTER TABLE {0} ALTER v TYPE filled"),
        ("2, '2'", "CREATE TABLE {0}_all (LIKE {0}) PARTITION BY LIST (id);"
                   "ALTER TABLE {0}_all ATTACH PARTITION {0} FOR VALUES IN (1, 3)"),
        ("2, '2'", "ALTER TABLE {0} DROP CONSTRAINT {0}_pkey"),
    ]

    def test_events_and_tables_that_change(self):
        [source] = self.enterContext(isochron(ISOCHRON, 1))
        target = self.enterContext(postgresql())
        tables = [f"t{i}" for i in range(len(self.CHANGES))]
        schema = "CREATE DOMAIN filled AS text CHECK (VALUE <> '');" + "".join(
            f"CREATE TABLE {table} (id numeric PRIMARY KEY, v text);"
            f"INSERT INTO {table} VALUES (1, '1');" for table in [*tables, "outbox"])
        ask(target, schema)
        ask(source, schema + f"""CREATE PUBLICATION p FOR TABLE {", ".join(tables)};
            CREATE PUBLICATION events FOR TABLE outbox WITH (publish = 'insert')""")
        subscribe(target, [source], ", events WITH (copy_data = false)")
        for table, (row, change) in zip(tables, self.CHANGES):
            ask(target, change.format(table))
            ask(source, f"""INSERT INTO {table} VALUES ({row}); DELETE FROM {table} WHERE id <> 1;
                            {change.format(table)}; INSERT INTO {table} VALUES (3, '3')""")
        # The subscriber has the old row, and must not get it again.
        ask(source, """ALTER TABLE outbox ALTER v TYPE text USING v || '';
                       INSERT INTO outbox VALUES (2, 'paid'); DELETE FROM outbox;
                       SELECT pg_logical_emit_message(true, 'a', 'with'),
                              pg_logical_emit_message(false, 'a', 'alone')""")
        catch_up(source, target)
        for table in tables:
            query = f"SELECT id, v FROM {table} ORDER BY id"
            self.assertEqual(ask(target, query), ask(source, query), table)
        self.assertEqual(ask(target, "SELECT v FROM outbox ORDER BY id"), [("1",), ("paid",)])

        target.psql("DROP SUBSCRIPTION s")
        ask(source, "DROP PUBLICATION p; CREATE PUBLICATION p FOR ALL TABLES")
        subscribe(target, [source], "WITH (copy_data = false)")
        source.psql("""DROP TABLE t1; SELECT isochron.recover_table('t1');
                       INSERT INTO t1 VALUES (4, '4')""")
        catch_up(source, target)
        self.assertEqual(ask(target, "SELECT v FROM t1 ORDER BY id"), [("1",), ("3",), ("4",)])


class Recovery(unittest.TestCase):
    def test_a_consumer_learns_that_it_may_have_lost_commits(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        node = Node(ISOCHRON, folder, 1)
        self.addCleanup(node.end)
        node.start()
        db = Database(node.sql_port)
        ask(db, "CREATE TABLE t (id int PRIMARY KEY)")
        ask(db, "SELECT pg_create_logical_replication_slot('s', 'test_decoding')")
        node.stop()
        survivor = shutil.copytree(node.data, f"{folder}/survivor")
        node.start()
        ask(db, "INSERT INTO t VALUES (1)")
        position, _, _ = ask(db, "SELECT * FROM pg_logical_slot_get_changes('s', NULL, NULL)")[-1]
        node.end()
        shutil.rmtree(node.data)
        db.run(ISOCHRON, "recover", "--from", survivor, "--to", node.data, "--accept-data-loss")
        node.start()

        connection = psycopg2.connect(
            host="127.0.0.1", port=db.port, user="postgres", dbname=db.name,
            connection_factory=psycopg2.extras.LogicalReplicationConnection)
        self.addCleanup(connection.close)
        with self.assertRaisesRegex(psycopg2.Error, "no longer kept"):
            connection.cursor().start_replication("s", start_lsn=position)
        with self.assertRaisesRegex(psycopg2.Error, "no longer kept"):
            ask(db, f"SELECT pg_replication_slot_advance('s', '{position}')")
        self.assertEqual(ask(db, "SELECT wal_status, active FROM pg_replication_slots"),
                         [("lost", False)])
        ask(db, "SELECT pg_drop_replication_slot('s')")


class Lag(unittest.TestCase):
    def test_a_slot_outlasts_the_retention_but_not_the_limit(self):
        node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
        self.addCleanup(node.end)
        node.start("--keep-versions", "2")
        identities = ["DEFAULT", "FULL", "NOTHING", "USING INDEX t3_u_key"]
        for i, identity in enumerate(identities):
            node.sql(f"CREATE TABLE t{i} (id int PRIMARY KEY, u int NOT NULL UNIQUE); "
                     f"ALTER TABLE t{i} REPLICA IDENTITY {identity}; INSERT INTO t{i} SELECT 1, 2")
        node.sql("SELECT pg_create_logical_replication_slot('s', 'test_decoding')")
        for i in range(len(identities)):
            node.sql(f"DELETE FROM t{i}")

        def lag():
            with urllib.request.urlopen(f"http://127.0.0.1:{node.ports[2]}/metrics") as page:
                return float(re.search(rb"\nisochron_stream_lag_seconds (.*)", page.read())[1])

        until("a lag beyond the retention", lambda: lag() > 10, every=1)
        peek = "SELECT split_part(data, ': ', 3) FROM pg_logical_slot_peek_changes('s', NULL, 0)"
        key, unique = "id[integer]:1", "u[integer]:2"
        self.assertEqual(node.sql(peek + " WHERE data LIKE 'table%'"),
                         [key, f"{key} {unique}", f"{key} {unique}", unique])
        node.sql("ALTER DATABASE isochron SET isochron.history_hold_limit = '2s'")
        until("a lost slot",
              lambda: node.sql("SELECT wal_status FROM pg_replication_slots") == ["lost"], every=1)
        with self.assertRaisesRegex(RuntimeError, "no longer kept"):
            node.sql(peek)


@unittest.skipUnless(HAS_POSTGRESQL, "PostgreSQL is not installed")
class Faults(unittest.TestCase):
    TABLE = "CREATE TABLE accounts (id int PRIMARY KEY, balance int)"
    # It records the subscriber's total at the end of each transaction, and slows the first copy.
    AUDIT = """;
        CREATE TABLE totals (total bigint);
        CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          INSERT INTO public.totals SELECT sum(balance) FROM public.accounts; RETURN NULL; END $$;
        CREATE CONSTRAINT TRIGGER audit AFTER UPDATE ON accounts INITIALLY DEFERRED
          FOR EACH ROW EXECUTE FUNCTION audit();
        CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          PERFORM pg_sleep(0.02); RETURN NEW; END $$;
        CREATE TRIGGER slow BEFORE INSERT ON accounts FOR EACH ROW EXECUTE FUNCTION slow();
        ALTER TABLE accounts ENABLE ALWAYS TRIGGER audit, ENABLE ALWAYS TRIGGER slow"""

    def transfer(self, sources, stop):
        draw = random.Random(1)
        while not stop.wait(0.02):
            a, b = draw.sample(range(100), 2)
            with contextlib.suppress(psycopg2.OperationalError):
                ask(draw.choice(sources),
                    f"UPDATE accounts SET balance = balance + CASE id WHEN {a} THEN 5 ELSE -5 END "
                    f"WHERE id IN ({a}, {b})")

    def test_bank_through_kills_and_splits(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        nodes = [Node(ISOCHRON, folder, number) for number in (1, 2, 3)]
        for node in nodes:
            self.addCleanup(node.end)
        start_cluster(nodes)
        sources = [Database(node.sql_port) for node in nodes]
        target = self.enterContext(postgresql())
        target.psql(self.TABLE + self.AUDIT)
        sources[0].psql(self.TABLE + """ WITH (split_at = '(50)');
            INSERT INTO accounts SELECT generate_series(0, 99), 100;
            CREATE PUBLICATION p FOR ALL TABLES""")
        [(start,)] = ask(sources[0], "SELECT pg_current_wal_lsn()")
        command = [ISOCHRON, "changes", "-d", "postgres", "--from", start,
                   *(node.sql_address for node in nodes)]
        output = Path(folder, "lines")
        with output.open("w") as lines:
            printer = self.enterContext(subprocess.Popen(command, stdout=lines))
        self.addCleanup(printer.kill)
        stop = threading.Event()
        bank = threading.Thread(target=self.transfer, args=(sources, stop))
        bank.start()
        self.addCleanup(stop.set)
        subscribe(target, sources)
        until("a copy", lambda: ask(
            target, "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
        nodes[0].stop(signal.SIGKILL)
        await_copy(target)
        nodes[0].start()
        for node in nodes:
            ask(sources[0], f"SELECT isochron.split_at('accounts', '{20 * node.number}')")
            node.stop(signal.SIGKILL)
            catch_up(sources[node.number % 3], target)
            node.start()
            catch_up(sources[node.number - 1], target)
        stop.set()
        bank.join()
        expect_shards(sources[0].lines, 5, "accounts")
        catch_up(sources[0], target)
        query = "SELECT * FROM accounts ORDER BY id"
        self.assertEqual(ask(target, query), ask(sources[0], query))
        self.assertEqual(ask(target, "SELECT DISTINCT total FROM totals"), [(10000,)])
        undisturbed = sources[0].run(*command, "--until", "now")
        until("each line once", lambda: output.read_text() == undisturbed)
        printer.send_signal(signal.SIGINT)
        self.assertEqual(printer.wait(10), 0)


if __name__ == "__main__":
    unittest.main()
