"""Extensions that are scripts, on a real node. files.txt has the extensions.

Usage: extensions_test.py ISOCHRON
"""

import contextlib
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import databases
from node_process import Node
from sessions import Session
from story import SKIPS, blocks

HERE = Path(__file__).resolve().parent
ISOCHRON = sys.argv.pop(1)
STATE = """
SELECT extname, extversion, extconfig::regclass[], extcondition,
  (SELECT count(*) FROM pg_depend WHERE refobjid = e.oid AND deptype = 'e')
  FROM pg_extension e WHERE extname IN ('shelf', 'desk') ORDER BY 1;
SELECT * FROM books ORDER BY id;
SELECT last_value >= 2 FROM books_id_seq;
SELECT relacl FROM pg_class WHERE relname = 'loans';
SELECT objoid::regclass, objsubid, initprivs FROM pg_init_privs WHERE privtype = 'e' ORDER BY 2"""


class ExtensionsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.root = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.root.chmod(0o755)
        # Debian's PostgreSQL looks for this path below its setting extension_destdir.
        cls.folder = cls.root / "usr/share/postgresql/15/extension"
        cls.folder.mkdir(parents=True)
        parts = re.split(r"(?m)^== (.+)\n", (HERE / "files.txt").read_text())
        for name, text in zip(parts[1::2], parts[2::2]):
            (cls.folder / name).write_text(text)
        cls.node = Node(ISOCHRON, str(cls.root), 1, clock="fixed:100us")
        cls.addClassCleanup(cls.node.end)
        cls.node.start("--extensions", str(cls.folder), "--enforce-rights")
        cls.node.sql("CREATE ROLE postgres LOGIN SUPERUSER")
        cls.ours = databases.Database(cls.node.sql_port)
        cls.servers = {"Isochron": cls.ours}
        if databases.HAS_POSTGRESQL and "Debian" in cls.ours.run(
                f"{databases.POSTGRESQL}/postgres", "--version"):
            cls.servers["PostgreSQL"] = cls.enterClassContext(
                databases.postgresql(f"--extension_destdir={cls.root}"))

    def connect(self, database):
        session = Session(database.port, "postgres", database.name)
        return self.enterContext(contextlib.closing(session))

    def used_database(self, name):
        database = self.ours.create(name)
        database.psql("""CREATE EXTENSION desk CASCADE; INSERT INTO books (name) VALUES ('mine');
                         REVOKE SELECT ON "Front Desk".loans FROM PUBLIC""")
        return database

    def test_the_story(self):
        for name, server in self.servers.items():
            session = self.connect(server.create("story"))
            for block in blocks(HERE / "scripts.slt"):
                if block.mark == SKIPS and server != self.ours:
                    continue
                with self.subTest(server=name, line=block.line):
                    result = session.run(block.text)
                    state = block.argument.split()[1] if block.argument.startswith("error") else ""
                    self.assertEqual((result.error, result.rows), (state, block.data), result)

    def test_a_dump_has_only_what_users_have_changed(self):
        source = self.used_database("dumped")
        dump = source.run("pg_dump")
        self.assertEqual(set(re.findall(r"(?m)^CREATE (\w+)", dump)), {"EXTENSION", "SCHEMA"})
        for server in self.servers.values():
            target = server.create("loaded")
            target.psql(dump)
            self.assertEqual(target.psql(STATE), source.psql(STATE))

    def test_a_restore_and_a_restart_need_no_files(self):
        before = self.used_database("saved").psql(STATE)
        self.node.stop()
        self.node.start()
        self.addCleanup(self.node.start, "--extensions", str(self.folder))
        self.addCleanup(self.node.stop)
        place = str(self.root / "backups")
        restore = ["restore", "--from", place, "--database", "saved", "--into-database"]
        for command in (["backup", "--to", place], [*restore, "whole"],
                        [*restore, "part", "--table", "books"]):
            subprocess.run([ISOCHRON, *command, self.node.sql_address], check=True,
                           stdout=subprocess.DEVNULL)
        for name in ("whole", "saved"):
            database = databases.Database(self.ours.port, name)
            self.assertEqual(database.psql(STATE), before)
            session = self.connect(database)
            self.assertEqual(session.run("DROP EXTENSION shelf").error, "2BP01")
            session.ask("DROP EXTENSION desk, shelf")
            self.assertEqual(session.run("TABLE books").error, "42P01")
        # A table that comes back alone belongs to no extension.
        session.ask("SELECT isochron.recover_table('books')")
        session.ask("DROP TABLE books")
        databases.Database(self.ours.port, "part").psql("DROP TABLE books")

    def test_a_script_turns_rights_on_in_a_new_cluster(self):
        node = Node(ISOCHRON, str(self.root), 3, clock="fixed:100us")
        self.addCleanup(node.end)
        node.start("--extensions", str(self.folder))
        done = subprocess.run(["psql", "-X", f"postgresql://ada@{node.sql_address}/isochron", "-c",
                               "CREATE EXTENSION desk CASCADE"],
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("WARNING:  this cluster enforces privileges from now on", done.stderr)
        self.assertEqual(node.sql("SHOW is_superuser", user="ada"), ["on"])

    def test_a_script_locks_no_role_out(self):
        node = Node(ISOCHRON, str(self.root), 2, clock="fixed:100us")
        self.addCleanup(node.end)
        node.start("--extensions", str(self.folder))
        node.sql("CREATE ROLE app LOGIN; CREATE TABLE orders (); CREATE EXTENSION shelf")
        with self.assertRaisesRegex(RuntimeError, 'extension "desk" sets privileges'):
            node.sql("CREATE EXTENSION desk CASCADE")
        with contextlib.closing(Session(node.sql_port, "app", "isochron")) as app:
            self.assertEqual(app.ask("SELECT count(*) FROM orders"), ["0"])
        node.sql("GRANT SELECT ON orders TO app; CREATE EXTENSION desk CASCADE")

    def test_two_sessions_install_it_once(self):
        database = self.ours.create("raced")
        sessions = [self.connect(database) for _ in range(2)]
        for session in sessions:
            session.start("CREATE EXTENSION IF NOT EXISTS shelf")
        self.assertEqual([session.last.result().message for session in sessions], ["", ""])
        self.assertEqual(sessions[0].ask("SELECT name FROM books"), ["manual"])

    def test_a_dropped_object_does_not_become_a_member(self):
        database = self.ours.create("crossed")
        adding, dropping = self.connect(database), self.connect(database)
        adding.ask("CREATE EXTENSION humble; CREATE FUNCTION f() RETURNS int RETURN 1")
        adding.ask("BEGIN; ALTER EXTENSION humble ADD FUNCTION f")
        dropping.ask("DROP FUNCTION f")
        self.assertEqual(adding.run("COMMIT").error, "40001")
        dropping.ask("DROP EXTENSION humble")

    def test_a_script_is_quiet_and_its_error_names_the_line(self):
        with self.ours.create("told").cursor() as cursor:
            cursor.execute("CREATE EXTENSION shelf")
            self.assertEqual(cursor.connection.notices, [])
            with self.assertRaisesRegex(Exception, 'script "faulty--divides.sql", line 2'):
                cursor.execute("CREATE EXTENSION faulty VERSION divides")

    def test_bad_control_files(self):
        file = self.folder / "bad.control"
        self.addCleanup(file.unlink)
        for server in self.servers.values():
            session = self.connect(server)
            for text, state in [("comment = 'open", "42601"), ("comment = 'a\\", "42601"),
                                ("comment", "42601"), ("comment = a b", "42601"),
                                ("colour = red", "42601"), ("trusted = maybe", "22023"),
                                ("requires = 'a b'", "22023"),
                                ("relocatable = on\nschema = s", "42601"),
                                ("default_version = 1\ndirectory = absent", "58P01")]:
                file.write_text(text)
                self.assertEqual(session.run("CREATE EXTENSION bad").error, state, text)


if __name__ == "__main__":
    unittest.main()
