"""Compares the catalogs with PostgreSQL's, and moves a database between the two with pg_dump.

Usage: dump_test.py ISOCHRON [TEST...]. Exits with 77 if PostgreSQL 15 is not installed.
"""

import re
import sys
import tempfile
import unittest
from pathlib import Path

from databases import HAS_POSTGRESQL, HERE, isochron, postgresql

ISOCHRON = sys.argv.pop(1)


def dump(database):
    """Returns the dump without its comment lines and the random key of \\restrict."""
    return re.sub(r"(?m)^(--|\\(un)?restrict).*\n|^\n", "", database.run("pg_dump", "--no-owner"))


class Dump(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.ours = cls.enterClassContext(isochron(ISOCHRON, 1))[0].create("shop")
        cls.theirs = cls.enterClassContext(postgresql()).create("shop")
        for database in (cls.ours, cls.theirs):
            database.psql(Path(HERE, "shop.sql").read_text(encoding="utf-8"))

    def test_catalogs_describe_the_same(self):
        script = Path(HERE, "descriptions.sql").read_text(encoding="utf-8")
        self.assertEqual(self.theirs.psql(script), self.ours.psql(script))

    def test_dump_restores_into_postgresql_and_back(self):
        there = self.theirs.create("there")
        there.psql(self.ours.run("pg_dump"))
        self.assertEqual(dump(self.theirs), dump(there))

        back = self.ours.create("back")
        back.psql(there.run("pg_dump"))
        again = self.theirs.create("again")
        again.psql(back.run("pg_dump"))
        self.assertEqual(dump(self.theirs), dump(again))

        order = 'INSERT INTO "Sales".orders (customer) VALUES (1) RETURNING id, ticket'
        self.assertIn("102|40", back.psql(order))

    def test_archive_restores_in_one_transaction(self):
        copy = self.ours.create("restored")
        with tempfile.NamedTemporaryFile() as archive:
            self.ours.run("pg_dump", "--format=custom", "--file", archive.name)
            for flags in ([], ["--clean"]):
                copy.run("pg_restore", "-1", *flags, "--dbname", copy.name, archive.name)
        there = self.theirs.create("restored")
        there.psql(copy.run("pg_dump"))
        self.assertEqual(dump(self.theirs), dump(there))

    def test_stored_defaults_restore(self):
        script = """
            ALTER DATABASE tuned SET search_path = "Sales", public, '$user';
            ALTER DATABASE tuned SET TIME ZONE 'Asia/Tokyo';
            ALTER DATABASE tuned SET app.motto = 'it''s a=b';
            ALTER ROLE clerk IN DATABASE tuned SET datestyle = iso, dmy;
            ALTER ROLE clerk SET statement_timeout = 5000;
        """
        for server in (self.ours, self.theirs):
            server.create("tuned").psql("CREATE ROLE clerk;" + script)
        expected = self.theirs.psql("\\drds")
        self.assertIn("(3 rows)", expected)
        self.assertEqual(expected, self.ours.psql("\\drds"))
        for source, target in ((self.ours, self.theirs), (self.theirs, self.ours)):
            target.psql("DROP DATABASE tuned")
            target.psql(source.run("pg_dump", "--create", "--no-owner", "tuned"))
            self.assertEqual(expected, target.psql("\\drds"))

    def test_triggers_restore(self):
        source, there = self.ours.create("fired"), self.theirs.create("fired")
        source.psql("""
            CREATE TABLE t (id int PRIMARY KEY, "N" int);
            CREATE VIEW v AS SELECT DISTINCT id FROM t;
            CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN NEW."N" := TG_NARGS; RETURN NEW; END';
            CREATE TRIGGER a BEFORE INSERT OR UPDATE OF "N" ON t FOR EACH ROW WHEN (NEW.id > 0)
                EXECUTE FUNCTION f('it''s', 2);
            CREATE TRIGGER b AFTER DELETE ON t REFERENCING OLD TABLE gone EXECUTE FUNCTION f();
            CREATE CONSTRAINT TRIGGER c AFTER UPDATE ON t INITIALLY DEFERRED FOR EACH ROW
                EXECUTE FUNCTION f();
            CREATE TRIGGER d INSTEAD OF INSERT ON v FOR EACH ROW EXECUTE FUNCTION f();
            INSERT INTO t VALUES (1);
            ALTER TABLE t DISABLE TRIGGER b, ENABLE ALWAYS TRIGGER c;
            COMMENT ON TRIGGER a ON t IS 'counts';
        """)
        there.psql(dump(source))
        back = self.ours.create("fired_back")
        back.psql(dump(there))
        self.assertIn("COMMENT ON TRIGGER a", dump(back))
        script = "\\d t\n\\d v\nINSERT INTO t VALUES (2); SELECT * FROM t ORDER BY id"
        self.assertEqual(there.psql(script), back.psql(script))

    def test_large_objects_restore(self):
        source, there = self.ours.create("files"), self.theirs.create("files")
        source.psql("SELECT lo_from_bytea(20000, repeat('abc', 9000)::bytea), lo_create(20001)")
        there.psql(dump(source))
        back = self.ours.create("files_back")
        back.psql(dump(there))
        query = "SELECT oid, md5(lo_get(oid)) FROM pg_largeobject_metadata ORDER BY 1"
        self.assertIn("(2 rows)", there.psql(query))
        self.assertEqual(source.psql(query), back.psql(query))


if __name__ == "__main__":
    if not HAS_POSTGRESQL:
        sys.exit(77)
    unittest.main()
