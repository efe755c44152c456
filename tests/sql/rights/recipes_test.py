"""Follows the recipes of docs/develop/rights.md, and checks what it promises for each role.

Usage: recipes_test.py ISOCHRON
"""

import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import psycopg2

from node_process import LIMIT, Node
from role_sessions import SUPERUSER, SqlSession

ISOCHRON = sys.argv.pop(1)
PAGE = Path(__file__).resolve().parents[3] / "docs/develop/rights.md"
REFUSED = "42501"
MIGRATION = """
CREATE TABLE orders (id serial PRIMARY KEY, total int); INSERT INTO orders (total) VALUES (5);
CREATE FUNCTION forget() RETURNS void LANGUAGE sql SECURITY DEFINER AS 'DELETE FROM notes'"""


def recipes():
    section = PAGE.read_text().split("\n## Recipes\n")[1].split("\n## ")[0]
    return "".join(re.findall(r"^```sql\n(.*?)^```", section, re.M | re.S))


class RecipesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.node = Node(ISOCHRON, folder, 1)
        cls.addClassCleanup(cls.node.end)
        cls.node.start("--replicas", "1", "--shards", "1")
        subprocess.run(
            ["psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-h", cls.node.host, "-p",
             str(cls.node.sql_port), "-U", SUPERUSER, "isochron"],
            input=recipes(), text=True, timeout=LIMIT, check=True)
        migrator = SqlSession(cls.node.sql_port, "migrator", dbname="shop")
        migrator.must(MIGRATION)
        past = migrator.value("SHOW isochron.commit_timestamp")
        cls.in_the_past = f"BEGIN READ ONLY; SET LOCAL isochron.read_timestamp = '{past}'; "

    def log_in(self, role, database="shop"):
        """A statement that must not wait fails after the timeout, so that the test ends."""
        session = SqlSession(self.node.sql_port, role, dbname=database)
        self.addCleanup(session.connection.close)
        session.must("SET lock_timeout = '10s'")
        return session

    def with_role(self, name, options):
        self.log_in(SUPERUSER).must(
            f"CREATE ROLE {name} LOGIN {options}; GRANT CONNECT ON DATABASE shop TO {name}")
        return self.log_in(name)

    def assert_refused(self, session, *statements):
        for statement in statements:
            self.assertEqual(session.ask(statement).state, REFUSED, statement)
            session.must("ROLLBACK")

    def assert_locked_out(self, role, database, why="permission denied"):
        with self.assertRaisesRegex(psycopg2.OperationalError, why):
            self.log_in(role, database)

    def test_the_application_uses_the_rows_and_cannot_change_the_schema(self):
        app = self.log_in("app")
        added = app.value("INSERT INTO orders (total) VALUES (1) RETURNING id")
        app.must(f"UPDATE orders SET total = 2 WHERE id = {added}")
        self.assertEqual(app.value(f"DELETE FROM orders WHERE id = {added} RETURNING total"), "2")
        app.must("BEGIN; SELECT forget(); ROLLBACK")
        self.assert_refused(
            app, "CREATE TABLE more ()", "CREATE TEMPORARY TABLE more ()", "CREATE SCHEMA more",
            "ALTER TABLE orders ADD more int", "TRUNCATE orders", "DROP TABLE orders",
            "SET ROLE migrator", self.in_the_past + "TABLE orders")
        self.assert_locked_out("app", "isochron")
        self.assert_locked_out("app", "postgres")
        self.log_in("migrator").must(
            "CREATE TABLE placed (id int PRIMARY KEY) WITH (split_at = '(1)'); DROP TABLE placed")

    def test_the_analyst_blocks_no_writer_and_no_migration(self):
        analyst, app, migrator = map(self.log_in, ["analyst", "app", "migrator"])
        total = "SELECT sum(total) FROM orders"
        for mode in "", "READ WRITE", "ISOLATION LEVEL SERIALIZABLE":
            before = analyst.value(f"BEGIN {mode}; {total}")
            app.must("UPDATE orders SET total = total + 1")
            migrator.must("ALTER TABLE orders ADD more int; ALTER TABLE orders DROP more")
            self.assertEqual(analyst.value(total), before)
            self.assertGreater(int(analyst.value(f"COMMIT; {total}")), int(before))
        self.assertEqual(analyst.value("SHOW statement_timeout"), "10min")
        self.assert_refused(
            analyst, "BEGIN READ WRITE; DELETE FROM orders", "SELECT forget()",
            self.in_the_past + "TABLE orders",
            "BEGIN READ WRITE; SELECT FROM orders FOR SHARE", "BEGIN READ WRITE; LOCK orders")

    def test_the_analysts_settings_are_only_defaults(self):
        analyst, app = self.log_in("analyst"), self.log_in("app")
        analyst.must("BEGIN ISOLATION LEVEL SERIALIZABLE READ WRITE; SELECT count(*) FROM orders")
        self.assertEqual(app.ask("SELECT FROM orders FOR UPDATE NOWAIT").state, "55P03")
        analyst.must("ROLLBACK")

    def test_tenants_share_a_table_and_neither_see_nor_block_each_other(self):
        acme, bolt = self.log_in("acme"), self.log_in("bolt")
        for tenant in acme, bolt:
            tenant.must("INSERT INTO notes (id, body) VALUES (1, current_user)")
        acme.must("BEGIN; SELECT count(*) FROM notes; UPDATE notes SET body = body || '!'")
        bolt.must("UPDATE notes SET body = body || '?'; INSERT INTO notes (id) VALUES (2)")
        self.assertEqual(acme.must("COMMIT; SELECT body FROM notes"), (("acme!",),))
        self.assert_refused(
            acme, "INSERT INTO notes VALUES ('bolt', 1)", "INSERT INTO notes VALUES ('bolt', 9)",
            "UPDATE notes SET tenant = 'bolt'", "SET ROLE bolt", "TRUNCATE notes", "TABLE orders",
            "SELECT forget()", self.in_the_past + "TABLE notes")
        self.assertEqual(acme.ask("DELETE FROM notes").tag, "DELETE 1")
        self.assertEqual(bolt.value("SELECT string_agg(body, '') FROM notes"), "bolt?")
        bolt.must("DELETE FROM notes")

    def test_a_tenant_with_a_database_stays_in_it(self):
        cog = self.log_in("cog", "cog")
        cog.must("CREATE TABLE own (id int PRIMARY KEY); INSERT INTO own VALUES (1)")
        self.assert_refused(
            cog, "CREATE TABLE more (id int PRIMARY KEY) WITH (split_at = '(1)')",
            "ALTER TABLE own SET (replicas = 1)", "SELECT isochron.split_at('own', '(1)')")
        for database in "shop", "isochron", "postgres":
            self.assert_locked_out("cog", database)
        self.assert_locked_out("acme", "cog")
        for _ in range(19):
            self.log_in("cog", "cog")
        self.assert_locked_out("cog", "cog", "too many connections")

    def test_a_role_with_login_alone(self):
        plain = self.with_role("plain", "")
        self.assertEqual(plain.value("SELECT prosrc FROM pg_proc WHERE proname = 'forget'"),
                         "DELETE FROM notes")
        self.assert_refused(
            plain, "TABLE orders", "BEGIN; LOCK orders IN ACCESS SHARE MODE",
            "TABLE isochron.sessions", f"SELECT isochron.backup('{self.node.data}-backups')")

    def test_an_owner_passes_policies_that_are_not_forced(self):
        migrator = self.log_in("migrator")
        migrator.must("BEGIN; INSERT INTO notes VALUES ('nobody', 1)")
        self.assert_refused(migrator, "ALTER TABLE notes FORCE ROW LEVEL SECURITY;"
                                      "INSERT INTO notes VALUES ('nobody', 2)")

    def test_each_attribute_gives_only_its_own_rights(self):
        founder = self.with_role("founder", "CREATEDB")
        founder.must("CREATE DATABASE founded")
        self.assert_refused(founder, "CREATE ROLE more")
        manager = self.with_role("manager", "CREATEROLE")
        manager.must("BEGIN; GRANT migrator TO manager; TABLE orders; ROLLBACK")
        self.assert_refused(manager, "GRANT isochron TO manager", "ALTER ROLE manager SUPERUSER")
        passer = self.with_role("passer", "BYPASSRLS IN ROLE tenants")
        passer.must("BEGIN; INSERT INTO notes VALUES ('nobody', 1); ROLLBACK")
        self.assert_refused(passer, "TABLE orders")
        monitor = self.with_role("monitor", "IN ROLE pg_monitor")
        monitor.must("TABLE isochron.sessions")
        self.assert_refused(monitor, "TABLE orders", "TABLE pg_authid")

    def test_replication_shows_every_change(self):
        streamer = self.with_role("streamer", "REPLICATION")
        create = "SELECT pg_create_logical_replication_slot('slot', 'test_decoding', true)"
        self.assert_refused(self.log_in("app"), create)
        streamer.must(create)
        self.log_in("app").must("INSERT INTO orders (total) VALUES (4711)")
        self.assertIn("4711", str(streamer.must(
            "SELECT data FROM pg_logical_slot_get_changes('slot', NULL, NULL)")))
        self.assert_refused(streamer, "TABLE orders")


if __name__ == "__main__":
    unittest.main()
