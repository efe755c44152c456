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

    def test_a_dump_quotes_all_names(self):
        quoted = self.ours.run("pg_dump", "--quote-all-identifiers")
        self.assertRegex(quoted, r'CREATE INDEX "\w+" ON "public"."\w+"')
        there = self.theirs.create("quoted")
        there.psql(quoted)
        self.assertEqual(dump(self.theirs), dump(there))
        self.assertIn('ROLE "', self.ours.run("pg_dumpall", "-r", "--quote-all-identifiers"))

    def test_ranges_have_the_same_binary_form(self):
        with tempfile.NamedTemporaryFile() as ours, tempfile.NamedTemporaryFile() as theirs:
            columns = "SELECT staffed, serves, closed FROM counters"
            for database, file in ((self.ours, ours), (self.theirs, theirs)):
                database.psql(f"\\copy ({columns}) TO '{file.name}' (FORMAT binary)")
            self.assertEqual(theirs.read(), ours.read())
            script = (f"CREATE TEMP TABLE copied AS {columns} LIMIT 0;\n"
                      f"\\copy copied FROM '{theirs.name}' (FORMAT binary)\nTABLE copied")
            self.assertEqual(self.theirs.psql(script), self.ours.psql(script))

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

    def test_geometry_restores(self):
        source, there = self.ours.create("shapes"), self.theirs.create("shapes")
        source.psql("""
            CREATE EXTENSION earthdistance CASCADE;
            CREATE TABLE t (p point DEFAULT '1,2', s lseg, l line, b box[], w path, g polygon,
                c circle, k cube UNIQUE, e earth, EXCLUDE USING gist (c WITH &&));
            CREATE INDEX ON t USING gist (ll_to_earth(p[0], p[1]));
            CREATE INDEX ON t USING spgist (p kd_point_ops);
            CREATE VIEW v AS SELECT @@ c AS middle, p <@> '3,4' > 1 AS far, g::box, lseg('0,0,1,1'),
                cube('1,2') <-> k AS gap, cube(1, 2), (b[1])[0] FROM t WHERE e <> k;
            INSERT INTO t VALUES (DEFAULT, '1,2,3,4', '{1,2,3}', '{1,2,3,4;0,0,1,1}', '[1,2,3,4]',
                '0,0,1,1,2,0', '1,2,3', '(3,1),(2,4)', ll_to_earth(0, 0));
        """)
        # PostgreSQL's ll_to_earth() looks for its type on the search path, which a dump empties.
        there.psql(dump(source).replace("'search_path', ''", "'search_path', 'public'"))
        back = self.ours.create("shapes_back")
        back.psql(dump(there))
        with tempfile.NamedTemporaryFile() as file:
            for origin, target in ((there, back), (back, there)):
                origin.psql(f"\\copy t TO {file.name} (FORMAT binary)")
                target.psql(f"DELETE FROM t;\n\\copy t FROM {file.name} (FORMAT binary)")
        for copy in (there, back):
            script = "\\d t\nTABLE t; TABLE v"
            self.assertEqual(source.psql(script), copy.psql(script))

    def test_moving_aggregate_restores(self):
        source, there = self.ours.create("moving"), self.theirs.create("moving")
        source.psql("""
            CREATE FUNCTION negated(int, int) RETURNS int RETURN -$1;
            CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int, msfunc = int4pl, mstype = int,
                minvfunc = int4mi, minitcond = 100, mfinalfunc = negated, mfinalfunc_extra);
        """)
        there.psql(dump(source))
        back = self.ours.create("moving_back")
        back.psql(dump(there))
        query = "SELECT total(n) OVER (ORDER BY n ROWS 1 PRECEDING) FROM generate_series(1, 3) n"
        for database in (source, there, back):
            self.assertIn("-101\n-103\n-105", database.psql(query))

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

    def test_operators_and_casts_restore(self):
        source, original = self.ours.create("ops"), self.theirs.create("ops")
        for database in (source, original):
            database.psql(Path(HERE, "operators.sql").read_text(encoding="utf-8"))
        there, back = self.theirs.create("ops_there"), self.ours.create("ops_back")
        there.psql(source.run("pg_dump"))
        back.psql(there.run("pg_dump"))
        self.assertEqual(dump(original), dump(there))
        script = r"""
            \do
            \do+ "Ops".*
            \dC+ mood
            \d felt
            \d+ shown
            TABLE shown;
        """
        for database in (source, back):
            self.assertEqual(original.psql(script), database.psql(script))

    def test_rights_restore(self):
        roles = "CREATE ROLE keeper; CREATE ROLE reader NOINHERIT IN ROLE keeper"
        script = """
            CREATE SCHEMA s AUTHORIZATION keeper; GRANT USAGE ON SCHEMA s TO reader;
            REVOKE USAGE ON SCHEMA public FROM PUBLIC; COMMENT ON SCHEMA public IS 'closed';
            SET ROLE keeper;
            CREATE TABLE s.t (id serial, who text); CREATE TABLE s.u (id int);
            CREATE VIEW s.v WITH (security_barrier, security_invoker = true) AS TABLE s.t;
            CREATE FUNCTION s.f() RETURNS int RETURN 1; CREATE DOMAIN s.d AS int;
            GRANT SELECT, UPDATE (who) ON s.t TO reader WITH GRANT OPTION;
            GRANT USAGE ON s.t_id_seq TO PUBLIC; REVOKE ALL ON FUNCTION s.f FROM PUBLIC;
            REVOKE ALL ON DOMAIN s.d FROM PUBLIC; REVOKE DELETE ON s.u FROM keeper;
            ALTER DEFAULT PRIVILEGES IN SCHEMA s GRANT SELECT ON TABLES TO reader;
            ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
            ALTER TABLE s.t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
            CREATE POLICY p ON s.t TO reader USING (EXISTS (SELECT FROM s.u WHERE u.id = t.id));
            CREATE POLICY q ON s.t AS RESTRICTIVE FOR INSERT WITH CHECK (who = current_user);
            COMMENT ON POLICY q ON s.t IS 'own rows';
            SET ROLE reader; GRANT SELECT ON s.t TO PUBLIC;
        """
        # The first GRANT changes a cluster for good, so this test has its own.
        ours = self.enterContext(isochron(ISOCHRON, 1))[0].create("guarded")
        theirs = self.theirs.create("guarded")
        for database in (ours, theirs):
            database.psql(roles + ";" + script)
        there, back = theirs.create("guarded_there"), ours.create("guarded_back")
        there.psql(ours.run("pg_dump"))
        back.psql(there.run("pg_dump"))
        shown = "\\dp s.*\n\\ddp\n\\dn+ s\n\\du reader\n\\d s.t\n\\d+ s.v"
        for database in (ours, there, back):
            self.assertEqual(theirs.psql(shown), database.psql(shown))
        self.assertEqual(dump(theirs), dump(there))

    def test_partitions_restore(self):
        source, original = self.ours.create("parted"), self.theirs.create("parted")
        for database in (source, original):
            database.psql(Path(HERE, "partitions.sql").read_text(encoding="utf-8"))
        there, back = self.theirs.create("parted_there"), self.ours.create("parted_back")
        there.psql(source.run("pg_dump"))
        back.psql(there.run("pg_dump"))
        script = r"""
            \d+ events*
            \d notes*
            SELECT tableoid::regclass, * FROM events ORDER BY id;
            SELECT tableoid::regclass, * FROM notes ORDER BY event;
            SELECT * FROM pg_partition_tree('events_pkey') ORDER BY relid::text;
        """

        def shown(database):
            return re.sub(r"'\d+'::oid", "oid", database.psql(script))

        for database in (source, there, back):
            self.assertEqual(shown(original), shown(database))

    def test_inheritance_restores(self):
        source, original = self.ours.create("kin"), self.theirs.create("kin")
        for database in (source, original):
            database.psql(Path(HERE, "inheritance.sql").read_text(encoding="utf-8"))
        there, back = self.theirs.create("kin_there"), self.ours.create("kin_back")
        there.psql(source.run("pg_dump"))
        back.psql(there.run("pg_dump"))
        script = r"""
            \d+ kin*
            SELECT * FROM kin_homes JOIN kin USING (id) ORDER BY id;
            SELECT * FROM kin_both ORDER BY id;
            TABLE kin_alone;
        """
        for database in (source, there, back):
            self.assertEqual(original.psql(script), database.psql(script))

    def test_keys_across_partitions_restore(self):
        source, back = self.ours.create("across"), self.ours.create("across_back")
        source.psql("""
            CREATE TABLE p (k int, a int, b text, UNIQUE (a) WITH (across_partitions) DEFERRABLE)
                PARTITION BY LIST (k);
            CREATE UNIQUE INDEX ON p (lower(b)) WITH (across_partitions) WHERE a > 0;
            CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
            CREATE TABLE rest PARTITION OF p DEFAULT PARTITION BY LIST (k);
            CREATE TABLE p2 PARTITION OF rest DEFAULT;
            INSERT INTO p VALUES (1, 1, 'a'), (2, 2, 'b');
        """)
        back.psql(dump(source))
        self.assertEqual(dump(source), dump(back))
        self.assertIn("INSERT 0 0", back.psql(
            "\\set QUIET off\nINSERT INTO p VALUES (2, 3, 'A') ON CONFLICT (lower(b)) WHERE a > 0 "
            "DO NOTHING"))

    def test_vectors_restore(self):
        source, back = self.ours.create("embedded"), self.ours.create("embedded_back")
        source.psql("""
            CREATE SCHEMA x; CREATE EXTENSION vector SCHEMA x; SET search_path = public, x;
            CREATE TABLE t (id int, v vector(2) DEFAULT '[1,2]', s sparsevec(9), h halfvec(1)[])
                PARTITION BY LIST (id);
            CREATE TABLE rest PARTITION OF t DEFAULT;
            CREATE INDEX ON t USING hnsw (v vector_ip_ops) WITH (m = 8) WHERE id > 0;
            CREATE INDEX ON t USING ivfflat ((v::halfvec(2)) halfvec_l2_ops) WITH (lists = 5);
            CREATE VIEW near AS SELECT *, l2_normalize(v) FROM t ORDER BY v <#> '[1,1]' LIMIT 1;
            INSERT INTO t VALUES (1, '[0.1,3e-9]', '{4:1}/9', '{[0.1]}');
        """)
        script = dump(source)
        self.assertIn("USING hnsw (v x.vector_ip_ops) WITH (m='8') WHERE", script)
        if "vector" in self.theirs.psql("SELECT name FROM pg_available_extensions").split():
            there = self.theirs.create("embedded")
            there.psql(script)
            script = dump(there)
        back.psql(script)
        self.assertEqual(dump(source), dump(back))
        self.assertIn("1|[0.1,3e-09]|{4:1}/9|{[0.099975586]}", back.psql("TABLE near"))

    def test_commit_timestamps_and_expiry_restore(self):
        source, back = self.ours.create("aging"), self.ours.create("aging_back")
        source.psql("""
            CREATE TABLE t (v text, "At" timestamptz DEFAULT isochron.pending_commit_timestamp())
                WITH (expire_column = 'At', expire_after = '1 day 2h', expire_every = '2 days');
            INSERT INTO t VALUES ('staged'), (repeat('in pieces ', 500000));
        """)
        stamps = 'SELECT count(DISTINCT "At"), bool_and("At" < now()) FROM t'
        self.assertIn("1|t", source.psql(stamps))
        back.psql(dump(source))
        self.assertEqual(dump(source), dump(back))
        rule = "SELECT expire_column, expire_after, expire_every FROM isochron.expiring_tables"
        self.assertIn("At|1 day 02:00:00|48:00:00", back.psql(rule))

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
