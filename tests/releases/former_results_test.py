"""A database of an earlier release keeps the former results of its functions until it is switched.

Usage: former_results_test.py ISOCHRON [TEST...]
"""

import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

from node_process import LIMIT, Node

HERE = Path(__file__).resolve().parent
ISOCHRON = str(Path(sys.argv.pop(1)).resolve())
BUILT_IN = ("isochron", "postgres")
RESULTS = """SELECT current_setting('isochron.former_results'), hashtext('a'), 1::int2 << 16,
  lower('É' COLLATE "C"), 'É' COLLATE "C" ~ '\\w', inet '10.0.0.1' || ''"""
FORMER = "on|1670540751|1|é|t|10.0.0.1"
CORRECTED = "off|1075015857|0|É|f|10.0.0.1/32"
HASHED = """CREATE TABLE hashed (name text, hash int GENERATED ALWAYS AS (hashtext(name)) STORED);
  CREATE INDEX by_hash ON hashed (hashtext(name)); INSERT INTO hashed VALUES ('a')"""
FOUND = "SELECT hash FROM hashed WHERE hashtext(name) = hashtext('a')"


class FormerResults(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, folder):
        self.node = Node(ISOCHRON, self.folder / folder, 1, clock="fixed:100us")
        self.addCleanup(self.node.end)
        self.node.start()

    def start_new(self):
        (self.folder / "new").mkdir()
        self.start("new")

    def call(self, *command, status=0):
        done = subprocess.run(command, cwd=self.folder, text=True, capture_output=True,
                              timeout=LIMIT, check=False)
        self.assertEqual(status, done.returncode, done.stderr + done.stdout)
        return (done.stderr if status else done.stdout).strip()

    def client(self, program, *arguments, status=0):
        return self.call(program, "-h", self.node.host, "-p", str(self.node.sql_port),
                         "-U", "isochron", *arguments, status=status)

    def sql(self, *texts, on="isochron", status=0):
        commands = [f"--command={text}" for text in texts]
        return self.client("psql", "-XAtq", "-vON_ERROR_STOP=1", *commands, on, status=status)

    def restore(self, *flags, status=0):
        return self.call(ISOCHRON, "restore", "--from", self.folder / "backups", *flags,
                         self.node.sql_address, status=status)

    def test_an_old_database_keeps_them_through_a_finalize_a_restore_and_a_dump(self):
        with tarfile.open(HERE / "0.2.0.tar.xz") as archive:
            archive.extractall(self.folder, [m for m in archive if m.name.startswith("1-stopped")])
        self.start("1-stopped")
        self.sql("CREATE DATABASE old")
        self.sql(HASHED, "CREATE TABLE plain AS SELECT 1 AS one", on="old")
        self.call(ISOCHRON, "finalize", self.node.sql_address)
        self.sql("CREATE DATABASE young", "ALTER DATABASE old RESET ALL")
        results = [self.sql(RESULTS, on=name) for name in (*BUILT_IN, "old", "young")]
        self.assertEqual([FORMER, FORMER, FORMER, CORRECTED], results)
        self.client("pg_dump", "--create", "--file=old.sql", "old")
        self.call(ISOCHRON, "backup", "--to", self.folder / "backups", "--database", "old",
                  self.node.sql_address)
        self.node.end()

        self.start_new()
        self.assertEqual([CORRECTED] * 2, [self.sql(RESULTS, on=name) for name in BUILT_IN])
        self.client("psql", "-Xq", "-vON_ERROR_STOP=1", "--file=old.sql", "isochron")
        self.sql("CREATE DATABASE empty", "CREATE TABLE used ()")
        self.restore("--database", "old", "--into-database", "created")
        self.restore("--database", "old", "--table", "hashed", "--into-database", "empty")
        for name in ("old", "created", "empty"):
            self.assertEqual(f"{FORMER}\n1670540751", self.sql(RESULTS, FOUND, on=name))
        into_used = ("--database", "old", "--into-database", "isochron", "--table")
        self.assertIn('index "by_hash" of "hashed"', self.restore(*into_used, "hashed", status=1))
        self.assertIn("other results", self.restore(*into_used, "plain"))
        self.node.stop()
        self.node.start()
        self.assertEqual([CORRECTED] * 2, [self.sql(RESULTS, on=name) for name in BUILT_IN])

    def test_a_switch_waits_until_no_stored_value_depends_on_them(self):
        self.start_new()
        switch = "ALTER DATABASE isochron SET isochron.former_results = "
        self.sql(switch + "on", HASHED, "CREATE TABLE d (hash int DEFAULT hashtext('a'))")
        self.assertEqual(FORMER, self.sql(RESULTS))
        self.assertEqual("MXL|SN", self.sql("CREATE EXTENSION fuzzystrmatch",
                                            "SELECT metaphone('Mitchel', 9), metaphone('cyan', 9)"))
        self.assertIn("Use ALTER DATABASE", self.sql("SET isochron.former_results = off", status=1))
        refusal = self.sql(switch + "off", status=1)
        self.assertIn('column "hash" of "hashed", index "by_hash" of "hashed".', refusal)
        before = self.sql("SELECT now()")
        # A kept plan has the folded call.
        add = "EXECUTE add"
        self.assertEqual("1670540751\n1075015857",
                         self.sql("PREPARE add AS INSERT INTO d DEFAULT VALUES RETURNING hash", add,
                                  "DROP TABLE hashed", switch + "off", add))
        self.assertEqual(CORRECTED, self.sql(RESULTS))
        recover = f"SELECT isochron.recover_table('hashed', '{before}')"
        self.assertIn("may depend on them", self.sql(recover, status=1))

    def test_a_function_of_a_user_counts_only_if_it_may_reach_a_corrected_one(self):
        self.start_new()
        switch = "ALTER DATABASE isochron SET isochron.former_results = "
        self.sql(switch + "on", """
            CREATE FUNCTION "Inner Hash"(t text) RETURNS int IMMUTABLE RETURN hashtext(t);
            CREATE OPERATOR @@@ (function = "Inner Hash", rightarg = text);
            CREATE VIEW seed AS SELECT hashtext('a') AS n;
            CREATE TABLE hosts (address inet); CREATE TABLE labels (label text COLLATE "C")""")
        bodies = {
            "plain_case": "lower(trim(t)) || 'x' ~ '^[a-z]+$'",
            "plain_json": "t::jsonb ->> 'a' IS NULL",
            "through_function": '"Inner Hash"(t) > 0',
            "through_operator": "@@@ t > 0",
            "through_view": "(SELECT n FROM seed) > 0",
            "through_address": "(SELECT address || t FROM hosts) > ''",
            "through_column": "(SELECT upper(label) FROM labels) > t",
            "through_collation": "t COLLATE \"C\" ILIKE 'a'",
            "through_shift": "t::int2 << 16 > 0",
        }
        for name, body in bodies.items():
            self.sql(f"CREATE FUNCTION {name}_ok(t text) RETURNS bool IMMUTABLE LANGUAGE plpgsql"
                     f" AS $$BEGIN RETURN {body}; END$$",
                     f"CREATE TABLE {name} (t text CHECK ({name}_ok(t)))")
        counted = [name for name in bodies if name.startswith("through")]
        refusal = self.sql(switch + "off", status=1)
        self.assertEqual(counted, [name for name in bodies if f'of "{name}"' in refusal])
        self.sql(f"DROP TABLE {', '.join(counted)}", switch + "off")

    def test_a_new_database_with_the_locale_c_has_the_letters_of_ascii(self):
        self.start_new()
        self.sql("CREATE DATABASE c LOCALE 'C' TEMPLATE template0")
        self.assertEqual("C|Éa|éa|f", self.sql("""SELECT current_setting('lc_ctype'), lower('ÉA'),
            lower('ÉA' COLLATE "C.utf8"), 'É' ILIKE 'é'""", on="c"))


if __name__ == "__main__":
    unittest.main()
