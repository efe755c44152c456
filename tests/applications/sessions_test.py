"""Features that connect the sessions of different nodes, as a driver sees them.

Usage: sessions_test.py ISOCHRON|postgresql [TEST...]
"""

import select
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

import psycopg2
from psycopg2 import errors
from psycopg2.extras import wait_select

from databases import isochron, postgresql
from node_process import until

SERVER = sys.argv.pop(1)


class Sessions(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if SERVER == "postgresql":
            cls.nodes = [cls.enterClassContext(postgresql())] * 3
        else:
            cls.nodes = cls.enterClassContext(isochron(SERVER, 3))

    def connect(self, node, database="postgres"):
        return self.enterContext(self.nodes[node]._replace(name=database).cursor())

    def received(self, listener):
        """Returns the payloads before "end", without sending a statement."""
        connection = listener.connection
        while not connection.notifies or connection.notifies[-1].payload != "end":
            self.assertTrue(select.select([connection], [], [], 30)[0], connection.notifies)
            connection.poll()
        payloads = [message.payload for message in connection.notifies[:-1]]
        connection.notifies.clear()
        return payloads

    def test_notifications_commit_with_their_transaction(self):
        sender, listener = self.connect(0), self.connect(1)
        sender.execute("NOTIFY jobs, 'early'")
        listener.execute("LISTEN jobs; LISTEN old; UNLISTEN old")
        listener.execute("BEGIN; LISTEN never; UNLISTEN jobs; ROLLBACK")
        self.connect(2, self.nodes[0].create("other").name).execute("NOTIFY jobs, 'elsewhere'")
        for text in (
            "NOTIFY old; NOTIFY never",
            "BEGIN; NOTIFY jobs, 'undone'; ROLLBACK",
            "BEGIN; NOTIFY jobs, 'a'; SAVEPOINT s; NOTIFY jobs, 'b'; NOTIFY jobs, 'undone'",
            "ROLLBACK TO s; NOTIFY jobs, 'b'; NOTIFY jobs, 'a'; COMMIT",
            "SELECT pg_notify('jobs', x) FROM unnest('{a,NULL}'::text[]) x",
            "BEGIN READ ONLY; NOTIFY jobs, 'end'; COMMIT",
        ):
            sender.execute(text)
        self.assertEqual(["a", "b", "a", ""], self.received(listener))

    def test_own_notifications_come_with_the_commit(self):
        session = self.connect(0)
        session.execute("LISTEN own; NOTIFY own")
        session.execute("DISCARD ALL")
        session.execute("NOTIFY own")
        pid = session.connection.info.backend_pid
        self.assertEqual([(pid, "own")], session.connection.notifies)

    def test_concurrent_notifications_have_one_order(self):
        listeners = [self.connect(node) for node in range(3)]
        for listener in listeners:
            listener.execute("LISTEN ordered")
        listeners[0].execute("BEGIN")

        def send(node):
            sender = self.connect(node)
            for number in range(10):
                sender.execute(f"NOTIFY ordered, '{node}{number}'")

        with ThreadPoolExecutor(3) as pool:
            list(pool.map(send, range(3)))
        listeners[0].execute("NOTIFY ordered, 'end'")
        self.assertEqual([], listeners[0].connection.notifies)
        listeners[0].execute("COMMIT")
        first, *others = map(self.received, listeners)
        self.assertEqual([first, first], others)
        self.assertEqual([f"{n:02}" for n in range(30)], sorted(first, key=lambda text: text[0]))

    def test_deadlock_of_an_advisory_lock_and_a_row_lock(self):
        older, younger = self.connect(0), self.connect(1)
        older.execute("CREATE TABLE stock AS SELECT 1 AS items")
        older.execute("BEGIN; UPDATE stock SET items = 2")
        younger.execute("SELECT pg_advisory_lock(1)")
        with ThreadPoolExecutor(1) as pool:
            update = pool.submit(younger.execute, "SELECT pg_sleep(0.3); DELETE FROM stock")
            with self.assertRaises(errors.DeadlockDetected):
                older.execute("SET lock_timeout = '60s'; SELECT pg_advisory_lock(1)")
            update.result()

    @unittest.skipIf(SERVER == "postgresql", "its readers take no row locks")
    def test_wait_behind_an_idle_reader_names_the_remedy(self):
        reader, writer = self.connect(0), self.connect(0)
        reader.execute("CREATE TABLE seen (id int PRIMARY KEY); CREATE TABLE gone (LIKE seen)")
        reader.execute("INSERT INTO seen VALUES (1), (2), (3); INSERT INTO gone VALUES (1)")
        reader.execute("BEGIN; SELECT * FROM seen")
        writer.execute("BEGIN; DELETE FROM gone")

        def hint_of(timeout, statement):
            cursor = self.connect(1)
            cursor.execute(f"SET {timeout} = '5s'")
            with self.assertRaises((errors.LockNotAvailable, errors.QueryCanceled)) as raised:
                cursor.execute(statement)
            self.assertIn("It is idle after: BEGIN", raised.exception.diag.message_detail)
            return raised.exception.diag.message_hint

        patient = psycopg2.connect(self.connect(2).connection.dsn, async_=True)
        self.addCleanup(patient.close)
        wait_select(patient)
        deletion = patient.cursor()
        deletion.execute("DELETE FROM seen WHERE id = 3")
        with ThreadPoolExecutor(3) as pool:
            *hints, behind_writer = pool.map(
                hint_of, ["lock_timeout", "statement_timeout", "lock_timeout"],
                ["DELETE FROM seen WHERE id = 1", "DELETE FROM seen WHERE id = 2",
                 "DELETE FROM gone"])
        until("a notice during the wait", lambda: patient.poll() and patient.notices)
        for text in hints + patient.notices:
            self.assertIn("BEGIN READ ONLY", text)
            self.assertIn("ALTER DATABASE postgres SET default_transaction_isolation", text)
        self.assertIsNone(behind_writer)
        reader.execute("COMMIT")
        wait_select(patient)
        self.assertEqual((1, 1), (deletion.rowcount, len(patient.notices)))

    def test_database_in_use_is_dropped_only_by_force(self):
        self.nodes[0].create("busy")
        admin, users = self.connect(0), [self.connect(1, "busy")]
        self.assertRaises(errors.ObjectInUse, admin.execute, "DROP DATABASE busy")
        users.append(self.connect(0, "busy"))
        admin.execute("DROP DATABASE busy WITH (FORCE)")
        for user in users:
            self.assertRaises(psycopg2.OperationalError, user.execute, "SELECT 1")

    def test_stored_defaults_reach_the_next_login_on_every_node(self):
        admin = self.connect(0)
        for name in ("postgres", self.nodes[0].create("tuned").name):
            for node in range(3):
                admin.execute(f"ALTER DATABASE {name} SET app.turn = {node}")
                admin.execute(f"ALTER DATABASE {name} SET timezone = 'Etc/GMT+{node}'")
                session = self.connect(node, name)
                zone = session.connection.get_parameter_status("TimeZone")
                session.execute("SHOW app.turn")
                self.assertEqual((f"Etc/GMT+{node}", str(node)), (zone, *session.fetchone()))
            admin.execute(f"ALTER DATABASE {name} RESET ALL")

    def test_raise_sends_its_severity_and_options(self):
        session = self.connect(0)
        session.execute("""DO $$ BEGIN
            RAISE WARNING USING ERRCODE = 'undefined_table', MESSAGE = 'a', DETAIL = 'b';
            RAISE DEBUG 'unheard';
            RAISE NOTICE unique_violation USING HINT = 'c';
            SET LOCAL client_min_messages = error;
            RAISE WARNING 'unheard';
            RAISE INFO 'd';
        END $$""")
        self.assertEqual(
            ["WARNING:  a\nDETAIL:  b\n", "NOTICE:  unique_violation\nHINT:  c\n", "INFO:  d\n"],
            session.connection.notices,
        )

    def test_template1_takes_logins(self):
        session = self.connect(1, "template1")
        session.execute("CREATE DATABASE from_template")
        session.execute("SELECT datistemplate FROM pg_database WHERE datname = current_database()")
        self.assertEqual([(True,)], session.fetchall())
        if SERVER != "postgresql":
            self.assertRaises(errors.FeatureNotSupported, session.execute, "CREATE TABLE t ()")

    def test_statistics_estimate_the_rows(self):
        node = self.nodes[2]
        node.psql("CREATE TABLE counted AS SELECT generate_series(1, 50)")
        query = "SELECT n_live_tup FROM pg_stat_user_tables WHERE relname = 'counted'"
        until("an estimate", lambda: "\n50\n" in node.psql(query))


if __name__ == "__main__":
    unittest.main()
