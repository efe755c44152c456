"""Tests that a role without rights can neither hold up others nor learn their secrets.

Usage: tenants_test.py ISOCHRON [CLASS...]
"""

import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import sys
import tempfile
import unittest

import psycopg2

from node_process import LIMIT, Node, start_cluster, until

ISOCHRON = sys.argv.pop(1)


def ask(session, text):
    """Returns the rows, or the SQLSTATE of an error."""
    with session.cursor() as cursor:
        try:
            cursor.execute(text)
        except psycopg2.Error as error:
            return error.pgcode
        return cursor.fetchall() if cursor.description else []


def fetch(node, path, token="", **fields):
    """Returns the status and the body. With fields, it is an action of the console."""
    browser = http.client.HTTPConnection(node.host, node.ports[2], timeout=LIMIT)
    with contextlib.closing(browser):
        browser.request("POST" if fields else "GET", path, json.dumps(fields) if fields else None,
                        {"Content-Type": "application/json", "X-Isochron-Token": token})
        response = browser.getresponse()
        return response.status, response.read().decode()


class OneNode(unittest.TestCase):
    def start(self, *flags, roles=True):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.node = Node(ISOCHRON, str(self.folder), 1)
        self.addCleanup(self.node.end)
        self.node.start("--shards", "1", "--replicas", "1", *flags)
        self.admin = self.connect("isochron")
        if roles:
            self.do(self.admin, """CREATE ROLE ana LOGIN; CREATE ROLE bob LOGIN;
                                   GRANT CREATE ON SCHEMA public TO PUBLIC""")

    def connect(self, user, dbname="isochron", **more):
        session = psycopg2.connect(host=self.node.host, port=self.node.sql_port, user=user,
                                   dbname=dbname, **more)
        self.addCleanup(session.close)
        session.autocommit = True
        return session

    def refusal(self, user, dbname="isochron", **more):
        """Returns why the login fails, or nothing if it succeeds. The session stays open."""
        try:
            self.connect(user, dbname, **more)
        except psycopg2.OperationalError as error:
            return str(error).split("FATAL:")[1].strip().splitlines()[0]
        return ""

    def do(self, session, text):
        with session.cursor() as cursor:
            cursor.execute(text)
            return cursor.fetchall() if cursor.description else []

    def test_a_database_limits_the_connections_of_all_but_superusers(self):
        self.start("--database-names", "alias")
        self.do(self.admin, "CREATE DATABASE shop CONNECTION LIMIT 3")
        limit = "SELECT datconnlimit FROM pg_database WHERE datname = 'shop'"
        self.assertEqual([(3,)], ask(self.admin, limit))
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            burst = sorted(pool.map(lambda user: self.refusal(user, "shop"), ["ana", "bob"] * 6))
        self.assertEqual([""] * 3 + ['too many connections for database "shop"'] * 9, burst)
        self.assertEqual("", self.refusal("isochron", "shop"))
        ana = self.connect("ana")
        self.assertEqual("42501", ask(ana, "ALTER DATABASE shop CONNECTION LIMIT 9"))
        for options, state in (("CONNECTION LIMIT -2", "22023"), ("CONNECTION LIMIT x", "42601"),
                               ("OWNER = ana", "42601"), ("IS_TEMPLATE true", "0A000")):
            self.assertEqual(state, ask(self.admin, f"ALTER DATABASE shop {options}"), options)
        self.do(self.admin, "ALTER DATABASE shop WITH CONNECTION LIMIT = DEFAULT")
        self.assertEqual([(-1,)], ask(self.admin, limit))
        self.assertEqual("", self.refusal("ana", "shop"))
        # The sessions of the administrator and of ana count, and so do those of an alias.
        self.do(self.admin, "ALTER DATABASE isochron CONNECTION LIMIT 3")
        self.assertEqual("", self.refusal("bob", "alias"))
        self.assertEqual('too many connections for database "isochron"', self.refusal("bob"))

    def test_a_limit_of_a_database_turns_the_rights_on(self):
        self.start(roles=False)
        with self.connect("zed").cursor() as cursor:
            cursor.execute("CREATE DATABASE shop CONNECTION LIMIT 0")
            self.assertIn("enforces privileges", cursor.connection.notices[-1])
            cursor.execute("ALTER DATABASE shop CONNECTION LIMIT 1")
            self.assertEqual("ALTER DATABASE", cursor.statusmessage)
        stored = "SELECT datdba::regrole, datconnlimit FROM pg_database WHERE datname = 'shop'"
        self.assertEqual([("zed", 1)], ask(self.admin, stored))

    def test_the_reserved_connections_and_replication_need_rights(self):
        self.start("--max-connections", "2")
        self.assertEqual("must be superuser or replication role to start walsender",
                         self.refusal("ana", replication="database"))
        self.do(self.admin, "ALTER ROLE ana REPLICATION")
        self.assertEqual("", self.refusal("ana", replication="database"))
        full = "sorry, too many clients already"
        self.assertEqual(full, self.refusal("ana", application_name="psql"))
        self.assertEqual(["", "", "", full], [self.refusal("isochron") for _ in range(4)])
        self.assertEqual("", self.refusal("isochron", application_name="psql"))

    def test_placing_and_splitting_can_be_withheld(self):
        self.start("--region", "here")
        self.do(self.admin, """SELECT isochron.create_placement('p', 'here', survive => 'nothing');
            GRANT EXECUTE ON FUNCTION isochron.split_at, isochron.create_placement TO ana""")
        self.do(self.admin, "CREATE DATABASE own OWNER ana")
        ana = self.connect("ana")
        self.do(ana, """CREATE TABLE t (id int PRIMARY KEY, v int) WITH (placement = 'p');
                        CREATE TABLE u (id int PRIMARY KEY, v int);
                        CREATE INDEX tv ON t (v) WITH (placement = 'p');
                        CREATE TABLE parent (id int PRIMARY KEY) PARTITION BY LIST (id);
                        ALTER DATABASE own SET isochron.placement = 'p'""")
        self.do(self.admin, "REVOKE SET ON PARAMETER isochron.placement FROM PUBLIC")
        ways = [
            "CREATE TABLE a (id int PRIMARY KEY) WITH (split_at = '(1)')",
            "CREATE TEMP TABLE b (id int PRIMARY KEY) WITH (replicas = 1)",
            "CREATE TABLE c WITH (zones = 'zone1') AS SELECT 1",
            "CREATE MATERIALIZED VIEW d WITH (placement = 'p') AS SELECT 1",
            "CREATE TABLE e PARTITION OF parent DEFAULT WITH (placement = 'p')",
            "CREATE TABLE f (id int UNIQUE WITH (placement = 'p'))",
            "CREATE INDEX ON u (v) WITH (placement = 'p')",
            "ALTER TABLE u SET (max_shard_size = '1GB')",
            "ALTER TABLE u SET (leader_zone = 'zone1')",
            "ALTER TABLE u SET (local_reads = on)",
            "ALTER TABLE parent SET (placement = 'p')",
            "ALTER TABLE t SET (placement = '')",
            "ALTER TABLE t RESET (placement)",
            "ALTER INDEX tv RESET (placement)",
            "ALTER DATABASE own RESET ALL",
            "ALTER DATABASE own SET isochron.placement = 'p'",
            "SELECT isochron.split_at('u', 5)",
            "SELECT isochron.create_placement('q', 'here', survive => 'nothing')",
        ]
        for way in ways:
            self.assertEqual("42501", ask(ana, way), way)
        # These choose no place. A copy does not take that of its source.
        self.do(ana, """CREATE TABLE copy (LIKE t INCLUDING ALL) WITH (fillfactor = 50);
                        CREATE TABLE part PARTITION OF parent FOR VALUES IN (1);
                        ALTER TABLE t ADD w serial; TRUNCATE t""")
        self.assertEqual([], ask(ana, """SELECT reloptions FROM pg_class
            WHERE relname LIKE 'copy%' AND reloptions::text LIKE '%placement%'"""))
        self.do(self.admin, "GRANT SET ON PARAMETER isochron.placement TO ana")
        for way in ways:
            self.do(ana, way)

    def test_a_job_knows_the_session_user_and_leaves_room_for_others(self):
        self.start()
        self.do(self.admin, """CREATE TABLE t (id int PRIMARY KEY, who text);
            INSERT INTO t VALUES (1); GRANT ALL ON t TO ana; GRANT ana TO bob;
            GRANT EXECUTE ON FUNCTION isochron.start_job, isochron.await_job,
                isochron.start_bulk_dml TO ana""")
        bob = self.connect("bob")
        self.do(bob, "SET ROLE ana")
        both = "session_user || '' as '' || current_user"
        self.do(bob, f"SELECT isochron.bulk_dml('UPDATE t SET who = {both}')")
        [(job,)] = self.do(bob, f"SELECT isochron.start_job('CREATE TABLE u AS SELECT {both} a')")
        self.do(bob, f"SELECT isochron.await_job({job})")
        self.assertEqual([("bob as ana",)] * 2, ask(bob, "SELECT who FROM t UNION ALL TABLE u"))
        self.assertEqual("55P02", ask(bob, "SET isochron.job_login = 'isochron'"))
        for _ in range(17):
            self.do(bob, "SELECT isochron.start_bulk_dml('UPDATE u SET a = pg_sleep(999)')")
        self.do(self.admin, f"SET statement_timeout = '{LIMIT}s'")
        self.assertEqual([(1,)], ask(self.admin, "SELECT isochron.bulk_dml('DELETE FROM t')"))

    def test_console_logins_lock_out_nobody_and_end_with_their_role(self):
        self.start()

        def log_in(user):
            status, body = fetch(self.node, "/console/login", user=user)
            return json.loads(body)["token"] if status == 200 else None

        token = log_in("bob")
        self.assertEqual(200, fetch(self.node, "/console/sql", token, text="BEGIN")[0])
        self.assertEqual(999, sum(log_in("ana") is not None for _ in range(1001)))
        self.assertIsNotNone(log_in("isochron"))
        of_bob = "SELECT state FROM isochron.sessions WHERE user_name = 'bob'"
        self.assertEqual([("idle in transaction",)], ask(self.admin, of_bob))
        self.do(self.admin, "DROP ROLE bob")
        until("the session of the silent page ends", lambda: ask(self.admin, of_bob) == [])

    def test_no_secret_is_shown(self):
        self.start()
        for text in (
            "GRANT pg_monitor TO ana",
            "SET backup.passphrase = SECRET1",
            'SET backup.secret_access_key TO "SECRET2"',
            "ALTER DATABASE isochron SET backup.passphrase = 'SECRET3'",
            "ALTER ROLE bob SET backup.secret_access_key = SECRET4",
            "SELECT isochron.await_job(isochron.start_job("
            "$$ALTER ROLE ana SET backup.secret_access_key = 'SECRET5'$$))",
            "CREATE FUNCTION f() RETURNS int SET backup.passphrase = 'SECRET6' RETURN 1",
            "CREATE TABLE vault AS SELECT 'SECRET7' AS password",
            """CREATE FUNCTION rotate() RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS $$BEGIN
                 EXECUTE format('ALTER ROLE bob PASSWORD %L wrong', (TABLE vault)); END$$""",
            "PREPARE p AS SELECT set_config('backup.passphrase', 'SECRET8', false) FROM vault",
        ):
            self.do(self.admin, text)
        ana = self.connect("ana")
        shown = [self.do(self.admin, text) for text in (
            "SHOW backup.passphrase", "SELECT current_setting('backup.secret_access_key')",
            "EXECUTE p", "TABLE pg_prepared_statements", "TABLE pg_settings",
            "SET backup.passphrase = 'SECRET9'; SELECT current_query()")]
        self.assertEqual([[("<hidden>",)]] * 3, shown[:3])
        shown += [self.do(ana, text) for text in (
            "SHOW backup.passphrase", "TABLE pg_db_role_setting", "TABLE pg_roles", "TABLE pg_user",
            "SELECT proconfig, pg_get_functiondef(oid) FROM pg_proc WHERE proname = 'f'",
            "TABLE pg_stat_statements", "TABLE pg_stat_activity", "TABLE isochron.jobs")]
        with ana.cursor() as cursor, self.assertRaises(psycopg2.Error) as failure:
            cursor.execute("SELECT rotate()")
        shown += [failure.exception.pgerror, pathlib.Path(self.node.log).read_text()]
        for each in shown:
            self.assertNotRegex(str(each), "(?i)SECRET[0-9]")
        # A dump has the stored secrets, and nothing takes the placeholder for one.
        self.assertIn("SECRET3", str(ask(self.admin, "TABLE pg_db_role_setting")))
        self.assertEqual("22023", ask(ana, "ALTER ROLE ana SET backup.passphrase FROM CURRENT"))
        self.do(self.admin, f"SELECT isochron.backup('{self.folder}/backup')")
        self.do(self.admin, "SET backup.passphrase = 'other'")
        verify = f"SELECT isochron.verify_backup('{self.folder}/backup')"
        self.assertIsInstance(ask(self.admin, verify), str)
        self.do(self.admin, "SET backup.passphrase = 'SECRET9'")
        self.do(self.admin, verify)
        for path in self.folder.rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                self.assertEqual(0, path.stat().st_mode & 0o077, path)


class ThreeNodes(unittest.TestCase):
    def test_a_badly_placed_table_leaves_the_other_nodes_ready(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        a, b, c = nodes = [Node(ISOCHRON, folder, number) for number in (1, 2, 3)]
        for node in nodes:
            self.addCleanup(node.end)
        start_cluster(nodes, "--shards", "1")
        a.sql("CREATE TABLE t (id int PRIMARY KEY)"
              " WITH (split_at = '(1)', replicas = 1, zones = 'zone3')")
        alone = "SELECT count(*) FROM isochron.shards WHERE nodes = '{3}'"
        until("the table is on one node", lambda: a.sql(alone) == ["2"])
        c.end()
        b.end()
        until("the first node misses both", lambda: "answer: 2, 3" in fetch(a, "/readyz")[1])
        self.assertEqual(503, fetch(a, "/readyz")[0])
        b.start()
        for node in (a, b):
            until("ready", lambda node=node: fetch(node, "/readyz") == (200, "ok\n"))


class TwoNodes(unittest.TestCase):
    def test_a_temporary_table_does_not_count_for_readiness(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        a, b = nodes = [Node(ISOCHRON, folder, number) for number in (1, 2)]
        for node in nodes:
            self.addCleanup(node.end)
        secret = ["--join-secret", "s" * 32]
        a.start("--shards", "1", "--replicas", "1", *secret)
        b.start("--join", a.address, *secret)
        session = psycopg2.connect(host=a.host, port=a.sql_port, user="isochron")
        self.addCleanup(session.close)
        session.autocommit = True
        for table in ("TABLE lasting", "TEMP TABLE brief"):
            self.assertEqual([], ask(session, f"""CREATE {table} (id int PRIMARY KEY)
                                                  WITH (split_at = '(1)', zones = 'zone2')"""))
        places = "SELECT nodes::text FROM isochron.shards ORDER BY shard"
        until("the tables are there", lambda: ask(session, places) == [("{1}",)] + [("{2}",)] * 4)
        b.end()
        until("not ready", lambda: fetch(a, "/readyz")[0] == 503)
        self.assertIn("no majority for 2 of 5 shards", fetch(a, "/readyz")[1])


if __name__ == "__main__":
    unittest.main()
