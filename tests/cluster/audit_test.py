"""The audit trail and the statement log of a real node (docs/operate/audit.md).

Usage: audit_test.py ISOCHRON
"""

import contextlib
import io
import json
import signal
import stat
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import psycopg2
from node_process import LIMIT, Node, until

ISOCHRON = sys.argv.pop(1)
# The events that do not wait for their records, apart from logins.
NOTES = "('refused', 'identity', 'call', 'stream', 'signal')"


class OnNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.node = Node(ISOCHRON, str(cls.folder), 1)
        cls.addClassCleanup(cls.node.end)
        cls.node.start("--shards", "2", "--replicas", "1")
        cls.node.sql("CREATE ROLE ada LOGIN PASSWORD 'pencil'; CREATE ROLE bob LOGIN;"
                     "GRANT CREATE ON SCHEMA public TO ada")

    def setUp(self):
        self.admin = self.connect()
        self.since = self.rows("SELECT clock_timestamp()")[0][0]

    def connect(self, user="isochron", **more):
        connection = psycopg2.connect(host="127.0.0.1", port=self.node.sql_port, user=user,
                                      dbname="isochron", **more)
        self.addCleanup(connection.close)
        connection.autocommit = True
        return connection.cursor()

    def rows(self, text, *values):
        self.admin.execute(text, values or None)
        return self.admin.fetchall()

    def trail(self, columns, where=f"event NOT LIKE 'login%%' AND event NOT IN {NOTES}"):
        return self.rows(f"SELECT {columns} FROM isochron.audit_between(%s) WHERE {where}",
                         self.since)

    def notes(self, columns):
        """Returns the notes so far, once a last one has arrived."""
        self.admin.execute("SELECT pg_stat_reset()")
        until("the notes", lambda: self.trail("1", "command = 'pg_stat_reset()'"))
        return self.trail(columns, f"event IN {NOTES} AND command <> 'pg_stat_reset()'")

    def lines(self):
        texts = [path.read_text() for path in sorted(Path(self.node.data).glob("audit/*.jsonl"))]
        return [json.loads(line) for line in "".join(texts).split("\n")[:-1]]

    def refused(self, cursor, text):
        with self.assertRaises(psycopg2.Error, msg=text) as caught:
            cursor.execute(text)
        return caught.exception.pgcode


class Trail(OnNode):
    def test_a_child_is_audited_through_its_parent(self):
        self.admin.execute("CREATE TABLE elder (n int);"
                           "CREATE TABLE heir () INHERITS (elder) WITH (audit = 'all')")
        for text in ("TABLE ONLY elder", "TABLE elder", "DELETE FROM elder"):
            self.admin.execute(text)
        self.assertEqual([("read", ["public.heir"]), ("write", ["public.heir"])],
                         self.trail("event, objects", "event IN ('read', 'write')"))

    def test_the_descendants_of_a_chosen_table_are_audited_also_after_they_leave(self):
        ada = self.connect("ada")
        ada.execute("CREATE TABLE wages (n int); CREATE TABLE early () INHERITS (wages)")
        self.admin.execute("ALTER TABLE wages SET (audit = 'all')")
        ada.execute("CREATE TABLE late () INHERITS (early); CREATE TABLE adopted (n int);"
                    "ALTER TABLE adopted INHERIT wages")
        for text in ["TABLE ONLY early", "INSERT INTO late VALUES (1)", "UPDATE adopted SET n = 2",
                     "ALTER TABLE late NO INHERIT early", "TABLE late"]:
            ada.execute(text)
        self.assertEqual([("read", ["public.early"]), ("write", ["public.late"]),
                          ("write", ["public.adopted"]), ("read", ["public.late"])],
                         self.trail("event, objects", "event IN ('read', 'write')"))

    def test_every_refusal_is_recorded_also_if_a_handler_catches_it(self):
        self.admin.execute("CREATE TABLE salaries (n int)")
        bob = self.connect("bob")
        texts = ["TABLE salaries", "DROP TABLE salaries", "SET ROLE ada", "TABLE pg_authid",
                 "SELECT isochron.drop_schedule('x')", "SELECT pg_drop_replication_slot('x')",
                 "SELECT 1; TABLE salaries", "DO $$ BEGIN DELETE FROM salaries; END $$"]
        for text in texts:
            self.assertEqual("42501", self.refused(bob, text))
        self.assertEqual("42P01", self.refused(bob, "TABLE missing"))
        texts.append("DO $$ BEGIN TRUNCATE salaries; EXCEPTION WHEN OTHERS THEN END $$")
        bob.execute(texts[-1])
        self.assertEqual([("refused", "bob", text) for text in texts],
                         self.notes("event, user_name, statement"))
        self.assertEqual(("permission denied for table salaries",),
                         self.trail("detail", "event = 'refused'")[0])

    def test_privileged_calls_and_streams(self):
        self.admin.execute("CREATE TABLE cut (id int PRIMARY KEY)")
        victim = self.connect("bob").connection.get_backend_pid()
        for text in ["isochron.split_at('cut', 5)", f"pg_terminate_backend({victim})",
                     "pg_create_logical_replication_slot('s', 'test_decoding')",
                     "pg_logical_slot_peek_changes('s', NULL, 1)", "isochron.queryid('SELECT 1')",
                     "pg_advisory_xact_lock(1)"]:
            self.admin.execute(f"SELECT {text}")
        state = self.refused(self.admin, "SELECT isochron.drop_schedule('nightly')")
        replication = self.connect(replication="database")
        for text in ["IDENTIFY_SYSTEM", "DROP_REPLICATION_SLOT s"]:
            replication.execute(text)
        self.assertEqual(
            [("call", "split_at()", "'cut', '5'"),
             ("signal", "pg_terminate_backend()", f"'{victim}'"),
             ("stream", "pg_create_logical_replication_slot()", "'s', 'test_decoding'"),
             ("stream", "pg_logical_slot_peek_changes()", "'s', NULL, '1'"),
             ("call", "drop_schedule()", f"failed with {state}: 'nightly'"),
             ("stream", "DROP_REPLICATION_SLOT", None)],
            self.notes("event, command, detail"))

    def test_each_way_to_another_identity(self):
        client = self.connect(options="-c role=bob")
        for text in ["SET ROLE ada", "SET ROLE NONE", "SELECT set_config('role', 'bob', true)",
                     "SET SESSION AUTHORIZATION ada", "RESET SESSION AUTHORIZATION"]:
            client.execute(text)
        self.admin.execute("DISCARD ALL")
        self.admin.execute("CREATE FUNCTION as_ada() RETURNS int RETURN 1;"
                           "ALTER FUNCTION as_ada SET role = ada")
        self.admin.execute("SELECT as_ada()")
        self.assertEqual(
            [*(("SET ROLE", [role]) for role in ["bob", "ada", "isochron", "bob"]),
             ("SET SESSION AUTHORIZATION", ["ada"]), ("SET SESSION AUTHORIZATION", ["isochron"]),
             ("SET ROLE", ["ada"])], self.notes("command, objects"))

    def test_a_read_of_the_verifiers(self):
        reads = ["SELECT rolpassword FROM pg_authid", "TABLE pg_shadow",
                 "SELECT 1 FROM pg_authid WHERE rolpassword LIKE 'S%'",
                 "SELECT a::text FROM pg_authid a"]
        for text in ["SELECT rolname FROM pg_authid", "TABLE pg_roles", *reads]:
            self.admin.execute(text)
        self.assertEqual([(text,) for text in reads], self.trail("statement", "event = 'read'"))

    def test_a_cast_is_named_by_its_types(self):
        self.admin.execute("CREATE TYPE mood AS ENUM ('1'); CREATE CAST (mood AS int) WITH INOUT")
        self.admin.execute("DROP TYPE mood CASCADE")
        name = "cast (public.mood AS integer)"
        self.assertEqual([(["public.mood"],), ([name],), ([name, "public.mood"],)],
                         self.trail("objects"))

    def test_a_change_names_its_users_and_its_commit(self):
        client = self.connect(application_name="migrate")
        client.execute("SET ROLE ada")
        client.execute("CREATE TABLE named (id int)")
        client.execute("SHOW isochron.commit_timestamp")
        self.assertEqual(
            [("schema", "isochron", "ada", "isochron", "127.0.0.1", "migrate", "CREATE TABLE",
              ["public.named"], "CREATE TABLE named (id int)", client.fetchone()[0])],
            self.trail("event, user_name, role_name, database, split_part(client_address, ':', 1),"
                       "application_name, command, objects, statement, commit_timestamp"))

    def test_only_committed_changes_are_recorded_however_they_arrive(self):
        for text in [
            "BEGIN; CREATE TABLE undone (); ROLLBACK",
            "BEGIN; CREATE TABLE a (); SAVEPOINT s; CREATE TABLE undone (); ROLLBACK TO s; COMMIT",
            "DO $$ BEGIN CREATE TABLE b (); BEGIN DROP TABLE a; RAISE 'no';"
            " EXCEPTION WHEN OTHERS THEN EXECUTE 'CREATE ROLE c'; END; END $$",
            "CREATE TEMP TABLE passing (); CREATE TABLE IF NOT EXISTS a ()",
            "GRANT SELECT ON a TO c",
        ]:
            self.admin.execute(text)
        self.assertEqual("22012", self.refused(self.admin, "DROP TABLE a; SELECT 1 / 0"))
        self.assertEqual([("schema", ["public.a"]), ("schema", ["public.b"]), ("role", ["c"]),
                          ("rights", ["public.a"])], self.trail("event, objects"))

    def test_the_writes_of_chosen_tables(self):
        self.admin.execute("""
            CREATE TABLE parent (id int PRIMARY KEY);
            CREATE TABLE child (id int REFERENCES parent ON DELETE CASCADE) WITH (audit = writes);
            CREATE FUNCTION add_child() RETURNS trigger LANGUAGE plpgsql AS
              $$ BEGIN INSERT INTO child VALUES (NEW.id); RETURN NULL; END $$;
            CREATE TRIGGER adds AFTER INSERT ON parent FOR EACH ROW EXECUTE FUNCTION add_child()""")
        for text in ["INSERT INTO parent VALUES (1), (2), (3)", "TABLE child",
                     "BEGIN; DELETE FROM child; ROLLBACK", "UPDATE child SET id = 2 WHERE id = 1",
                     "DELETE FROM parent WHERE id = 3"]:
            self.admin.execute(text)
        self.admin.copy_expert("COPY child FROM STDIN", io.StringIO("1\n"))
        self.assertEqual(
            [("INSERT", "INSERT INTO child VALUES (NEW.id)"),
             ("UPDATE", "UPDATE child SET id = 2 WHERE id = 1"),
             ("FOREIGN KEY", "DELETE FROM parent WHERE id = 3"),
             ("INSERT", "COPY child FROM STDIN")],
            self.trail("command, statement", "event IN ('read', 'write')"))

    def test_a_read_is_recorded_whatever_happens_to_its_transaction(self):
        self.admin.execute("CREATE TABLE pay (id int PRIMARY KEY); CREATE VIEW slip AS TABLE pay;"
                           "CREATE TABLE bonus (id int REFERENCES pay); INSERT INTO pay VALUES (1)")
        before = self.rows("SHOW isochron.commit_timestamp")[0][0]
        self.admin.execute("ALTER TABLE pay SET (audit = 'all')")
        client = self.connect()
        client.execute("BEGIN READ ONLY; TABLE slip; ROLLBACK")
        client.execute("BEGIN; DELETE FROM pay RETURNING id; ROLLBACK")
        client.execute("INSERT INTO bonus VALUES (1)")
        client.copy_expert("COPY pay TO STDOUT", io.StringIO())
        client.execute("SET isochron.read_timestamp = %s", [before])
        client.execute("SELECT count(*) FROM pay")
        self.assertEqual(
            [("read", text, None) for text in ["TABLE slip", "DELETE FROM pay RETURNING id",
                                               "COPY pay TO STDOUT", "SELECT count(*) FROM pay"]],
            self.trail("event, statement, commit_timestamp", "event IN ('read', 'write')"))

    def test_a_replay_records_each_statement_once(self):
        self.admin.execute("CREATE TABLE again (id int) WITH (audit = 'all'); CREATE TABLE fuse ()")
        client = self.connect(application_name="replayed")
        for text in ["BEGIN", "TABLE fuse", "TABLE again", "INSERT INTO again VALUES (1)"]:
            client.execute(text)
        self.admin.execute("ALTER TABLE again ALTER id SET DEFAULT 0")
        client.execute("INSERT INTO again VALUES (2); COMMIT")
        self.assertEqual([(1,)], self.rows(
            "SELECT replays FROM isochron.sessions WHERE application_name = 'replayed'"))
        self.assertEqual(
            [("TABLE again",), *((f"INSERT INTO again VALUES ({n})",) for n in (1, 2))],
            self.trail("statement", "event IN ('read', 'write')"))

    def test_jobs_record_their_changes(self):
        self.admin.execute("CREATE TABLE old (id int PRIMARY KEY, at date) WITH (audit = writes);"
                           "INSERT INTO old VALUES (1, '2000-01-01')")
        self.admin.execute("SELECT isochron.bulk_dml('UPDATE old SET at = at - 1')")
        self.admin.execute("SELECT isochron.start_job($$ALTER TABLE old SET"
                           " (expire_column = 'at', expire_every = '1 s')$$)")
        until("the expiry", lambda: not self.rows("TABLE old"))
        self.admin.execute("DROP TABLE old")
        self.assertEqual(
            {("write", "UPDATE"), ("schema", "ALTER TABLE"), ("write", "DELETE")},
            set(self.trail("event, command", "application_name ~ '^job' AND statement <> ''")))

    def test_an_owner_cannot_switch_it_off(self):
        ada = self.connect("ada")
        ada.execute("CREATE TABLE whole (id int) PARTITION BY LIST (id);"
                    "CREATE TABLE one PARTITION OF whole FOR VALUES IN (1);"
                    "CREATE TABLE other (id int) PARTITION BY LIST (id)")
        self.admin.execute("ALTER TABLE whole SET (audit = writes)")
        for text in ["ALTER TABLE whole RESET (audit)", "ALTER TABLE whole SET (audit = 'none')",
                     "ALTER TABLE one RESET (audit)", "ALTER TABLE other SET (audit = writes)"]:
            self.assertEqual("42501", self.refused(ada, text))
        self.assertEqual("22023", self.refused(self.admin, "ALTER TABLE whole SET (audit = on)"))
        ada.execute("CREATE TABLE two PARTITION OF whole FOR VALUES IN (2);"
                    "ALTER TABLE whole DETACH PARTITION one")
        self.assertEqual("42809",
                         self.refused(ada, "ALTER TABLE other ATTACH PARTITION one DEFAULT"))
        ada.execute("INSERT INTO one VALUES (1); INSERT INTO two VALUES (2); DELETE FROM whole")
        self.assertEqual([(["public.one"],), (["public.two"],), (["public.whole"],)],
                         self.trail("objects", "event = 'write'"))
        self.assertEqual([(["audit=writes"],)],
                         self.rows("SELECT reloptions FROM pg_class WHERE relname = 'one'"))

    def test_only_a_grantee_reads_it_and_nobody_changes_it(self):
        self.admin.execute("GRANT pg_monitor TO bob")
        bob = self.connect("bob")
        for text in ["TABLE isochron.audit_trail", "SELECT isochron.audit_between(now())"]:
            self.assertEqual("42501", self.refused(bob, text))
        self.admin.execute("GRANT SELECT ON isochron.audit_trail TO bob")
        bob.execute("SELECT line::json->>'statement' FROM isochron.audit_trail")
        self.assertIn(("GRANT pg_monitor TO bob",), bob.fetchall())
        for text in ["DELETE FROM", "TRUNCATE", "DROP VIEW"]:
            self.refused(self.admin, f"{text} isochron.audit_trail")

    def test_logins_and_their_failures(self):
        self.connect("ada", application_name="shop")
        self.connect(replication="database")
        with self.assertRaises(psycopg2.OperationalError):
            self.connect("nobody")
        for user in ["bob", "nobody"]:
            login = urllib.request.Request(
                f"http://127.0.0.1:{self.node.ports[2]}/console/login",
                json.dumps({"user": user}).encode(), {"Content-Type": "application/json"})
            with contextlib.suppress(urllib.error.HTTPError):
                urllib.request.build_opener(urllib.request.ProxyHandler({})).open(login).close()
        expected = {("login", "SQL", "ada"), ("login", "REPLICATION", "isochron"),
                    ("login_failed", "SQL", "nobody"), ("login", "CONSOLE", "bob"),
                    ("login_failed", "CONSOLE", "nobody")}
        columns = "event, command, user_name"
        until("the logins", lambda: expected <= set(self.trail(columns, "client_address <> ''")))
        self.assertLessEqual(expected, {(line["event"], line["command"], line["user_name"])
                                        for line in self.lines()})

    def test_backups_and_restores_and_no_secret(self):
        self.admin.execute("CREATE TABLE saved (id int); ALTER ROLE ada PASSWORD 'pencil'")
        self.admin.execute("SELECT set_config('backup.passphrase', 'sesame', false)")
        place = str(self.folder / "backups")
        self.admin.execute("SELECT isochron.backup(%s, tables => '{saved}')", [place])
        self.admin.execute("DROP TABLE saved")
        self.admin.execute("SELECT isochron.recover_table('saved')")
        self.admin.execute("DROP TABLE saved")
        self.admin.execute("SELECT isochron.restore(%s, tables => '{saved}')", [place])
        self.admin.execute("ALTER ROLE ada SET backup.passphrase = 'sesame'")
        self.assertEqual(
            [("backup", "backup()", False), ("backup", "FINISH", True),
             ("restore", "recover_table()", True), ("restore", "restore()", False),
             ("restore", "FINISH", True)],
            self.trail("event, command, commit_timestamp IS NOT NULL",
                       "event IN ('backup', 'restore') AND user_name = 'isochron'"))
        everything = str(self.rows("TABLE isochron.audit_trail"))
        self.assertIn("ALTER ROLE ada PASSWORD ...", everything)
        self.assertNotRegex(everything, "pencil|sesame")

    def test_neither_a_secret_nor_a_comment_hides_the_rest_of_a_statement(self):
        texts = {
            "CREATE ROLE eve PASSWORD E'pen\\'cil' SUPERUSER":
                "CREATE ROLE eve PASSWORD ... SUPERUSER",
            "ALTER ROLE eve /* password 'pencil' */ CREATEDB": "ALTER ROLE eve CREATEDB",
            f"ALTER ROLE eve /* {'x' * 20_000} */ LOGIN": "ALTER ROLE eve LOGIN",
            "ALTER ROLE eve /* why */ NOLOGIN": "ALTER ROLE eve /* why */ NOLOGIN",
            'ALTER ROLE eve SET backup."passphrase" TO sesame':
                'ALTER ROLE eve SET backup."passphrase" TO ...',
            "CREATE PROCEDURE renew() AS $$ ALTER ROLE eve PASSWORD 'pencil' $$ LANGUAGE sql":
                "CREATE PROCEDURE renew() AS $$ ALTER ROLE eve PASSWORD ... LANGUAGE sql",
        }
        for text in texts:
            self.admin.execute(text)
        self.assertEqual([(text,) for text in texts.values()], self.trail("statement"))

    def test_a_node_that_is_killed_after_a_commit_loses_no_record(self):
        self.admin.execute("CREATE TABLE last_words (id int) WITH (audit = writes)")
        self.admin.execute("INSERT INTO last_words VALUES (1)")
        self.node.stop(signal.SIGKILL)
        self.node.start()
        self.admin = self.connect()
        records = self.trail("line", "objects = '{public.last_words}'")
        self.assertEqual(["schema", "write"], [json.loads(line)["event"] for line, in records])
        until("their lines", lambda: all(json.loads(line) in self.lines() for line, in records))
        self.assertEqual(0o700, stat.S_IMODE(Path(self.node.data, "audit").stat().st_mode))


class StatementLog(OnNode):
    def logged(self, event, user, *texts):
        """Runs the texts, and returns the user's new lines."""
        def lines():
            return [line for line in Path(self.node.log).read_text().split("\n")
                    if f" {event} user={user} " in line]

        known = len(lines())
        client = self.connect(user)
        for text in texts:
            with contextlib.suppress(psycopg2.Error):
                client.execute(text)
        # The log is written in the background, but in order.
        mark = f"SELECT 'after {self.id()} {known}'"
        self.connect(options="-c log_statement=all").execute(mark)
        until("the log", lambda: mark[8:-1] in Path(self.node.log).read_text())
        return [line.partition(" statement=")[2].partition(" parameters=")[0].strip('"')
                for line in lines()[known:]]

    def test_each_level_has_the_statements_that_it_has_in_postgresql(self):
        ddl = ["CREATE TEMP TABLE t (id int)", "SELECT 1; DROP TABLE missing"]
        mod = ["INSERT INTO t VALUES (1)", "TRUNCATE t", "PREPARE p AS DELETE FROM t", "EXECUTE p",
               "EXPLAIN ANALYZE DELETE FROM t"]
        rest = ["SELECT 1", "EXPLAIN DELETE FROM t", "DO $$ BEGIN DROP TABLE t; END $$"]
        for level, expected in [("ddl", ddl), ("mod", ddl + mod), ("all", ddl + mod + rest)]:
            self.admin.execute(f"CREATE ROLE r_{level} LOGIN;"
                               f"ALTER ROLE r_{level} SET log_statement = '{level}'")
            self.assertEqual(expected, self.logged("sql.statement", f"r_{level}",
                                                   *ddl, *mod, *rest, "SELEC 1"))

    def test_slow_statements(self):
        self.admin.execute("ALTER ROLE bob SET log_min_duration_statement = 0")
        self.assertEqual(["SELECT 1"], self.logged("sql.duration", "bob", "SELECT 1", "SELECT 1/0"))
        self.admin.execute("ALTER ROLE bob SET log_min_duration_statement = '1h'")
        self.assertEqual([], self.logged("sql.duration", "bob", "SELECT 1"))

    def test_a_role_can_neither_hide_its_statements_nor_show_its_password(self):
        self.admin.execute("ALTER ROLE ada SET log_statement = 'ddl'")
        ada = self.connect("ada")
        for text in ["SET log_statement = 'none'", "RESET log_statement",
                     "SELECT set_config('log_min_duration_statement', '0', false)",
                     "ALTER ROLE ada RESET log_statement"]:
            self.assertEqual("42501", self.refused(ada, text))
        with self.assertRaisesRegex(psycopg2.OperationalError, "permission denied"):
            self.connect("ada", options="-c log_statement=none")
        ada.execute("ALTER ROLE ada RESET ALL")
        self.assertEqual("ALTER ROLE ada PASSWORD ...",
                         self.logged("sql.statement", "ada", "ALTER ROLE ada PASSWORD 'pen'")[-1])
        self.admin.execute("GRANT SET ON PARAMETER log_statement TO ada")
        ada.execute("SET log_statement = 'none'")

    def test_only_secrets_are_left_out(self):
        self.admin.execute("CREATE ROLE eve LOGIN; ALTER ROLE eve SET log_statement = 'all'")
        texts = {
            "SELECT /* password -- */ 1": "SELECT 1",
            "SET backup.passphrase = sesame; TABLE pay": "SET backup.passphrase = ...; TABLE pay",
            "PREPARE open(text) AS SELECT set_config($$backup.passphrase$$, $1, false)":
                "PREPARE open(text) AS SELECT set_config($$backup.passphrase ..., $1, false)",
            "SELECT 2; EXECUTE Open('sesame')": "SELECT 2; EXECUTE Open(...)",
        }
        self.assertEqual(list(texts.values()), self.logged("sql.statement", "eve", *texts))

    def test_parameters_are_logged_unless_one_is_a_secret(self):
        script = self.folder / "script"
        script.write_text("SELECT set_config(:secret, :key, false);\nSELECT length(:word);\n")
        subprocess.run(
            ["pgbench", "-n", "-t1", "-Mextended", "-f", script, "-Dsecret=backup.passphrase",
             "-Dkey=sesame", "-Dword=apple",
             f"host=127.0.0.1 port={self.node.sql_port} user=isochron options=-clog_statement=all"],
            capture_output=True, timeout=LIMIT, check=True)
        until("the parameter", lambda: "apple" in Path(self.node.log).read_text())
        self.assertNotIn("sesame", Path(self.node.log).read_text())


if __name__ == "__main__":
    unittest.main()
