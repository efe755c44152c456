"""Backs up and restores real nodes. The suite Manual runs the commands of docs/operate/backup.md.

Usage: backup_test.py ISOCHRON [TEST...]
"""

import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from node_process import LIMIT, Node, free_port, start_cluster, until

ISOCHRON = os.path.abspath(sys.argv.pop(1))
HERE = Path(__file__).resolve().parent
PAGE = (HERE.parents[2] / "docs/operate/backup.md").read_text(encoding="utf-8")
# Neither the nodes nor the commands may reach a store of the person who runs the tests.
for variable in [name for name in os.environ if name.startswith("AWS_")]:
    del os.environ[variable]
os.environ["PATH"] = f"{HERE.parents[2]}/build/rclone/bin:{os.environ['PATH']}"  # By scripts/setup.


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.place = self.folder / "backups"
        self.variables = {"PATH": f"{os.path.dirname(ISOCHRON)}:{os.environ['PATH']}"}
        self.nodes = []

    def new_cluster(self, count=1, *flags):
        """Destroys the cluster, and starts an empty one."""
        for node in self.nodes:
            node.end()
            shutil.rmtree(node.data)
        self.nodes = [Node(ISOCHRON, self.folder, n + 1, clock="fixed:100us") for n in range(count)]
        for node in self.nodes:
            self.addCleanup(node.end)
        self.node = self.nodes[0]
        if count == 1:
            self.node.start(*flags)
        else:
            start_cluster(self.nodes, *flags)

    def call(self, *command, status=0):
        env = {**os.environ, **self.variables, "PLACE": str(self.place), "PGUSER": "isochron",
               "NODE": self.node.sql_address, "PGHOST": self.node.host,
               "PGPORT": str(self.node.sql_port)}
        done = subprocess.run(command, env=env, cwd=self.folder, text=True, capture_output=True,
                              timeout=LIMIT, check=False)
        self.assertEqual(status, done.returncode, done.stderr + done.stdout)
        return (done.stderr if status else done.stdout).strip()

    def sql(self, *texts, on="isochron", status=0):
        commands = [f"--command={text}" for text in texts]
        return self.call("psql", "-XAtq", "-vON_ERROR_STOP=1", *commands, on, status=status)

    def backup(self, *flags, status=0):
        return self.call(ISOCHRON, "backup", "--to", self.place, *flags, self.node.sql_address,
                         status=status)

    def restore(self, *flags, status=0):
        return self.call(ISOCHRON, "restore", "--from", self.place, *flags, self.node.sql_address,
                         status=status)

    def commit(self, text, on="isochron"):
        return self.sql(text, "SHOW isochron.commit_timestamp", on=on)


class Manual(Case):
    def follow(self, heading):
        section = PAGE.partition(f"## {heading}\n")[2].partition("\n##")[0]  # Of any depth.
        script = "".join(re.findall(r"(?s)```sh\n(.*?)```", section))
        self.assertIn("isochron", script)
        return self.call("sh", "-euc", script)

    def test_three_lost_disks_return_to_the_second_before_a_delete(self):
        self.new_cluster(3)
        self.sql("CREATE DATABASE shop", "CREATE ROLE ada LOGIN PASSWORD 'pencil'")
        insert = "INSERT INTO orders (n) SELECT generate_series(1, 500)"
        self.sql("CREATE TABLE orders (id serial PRIMARY KEY, n int) WITH (split_at = '(300)')",
                 insert, on="shop")
        self.follow("Back up")
        until("a backup", lambda: self.sql("SELECT kind FROM isochron.backups") == "full")
        self.sql(insert, "UPDATE orders SET n = -n WHERE n % 3 = 0", on="shop")
        state = ["TABLE orders ORDER BY id", "SELECT rolname, rolpassword FROM pg_authid"]
        expected = self.sql(*state, on="shop")
        time.sleep(1)
        mistake = self.commit("DELETE FROM orders", on="shop")
        self.variables |= {"TRANSACTION": mistake, "MOMENT": mistake[:19] + "+00"}
        self.assertIn("-incremental", self.follow("Save the latest changes"))
        self.assertRegex(self.follow("List a place"), r"\nrestorable: .* through .*$")

        self.new_cluster(3)
        self.follow("Restore a lost cluster")
        self.assertEqual(expected, self.sql(*state, on="shop"))
        self.follow("Restore beside existing data")
        self.assertEqual("", self.sql("TABLE orders", on="shop_copy"))
        self.assertEqual(expected, self.sql("SET search_path = rescued", *state, on="shop"))
        self.sql(insert, on="shop")  # The sequence does not repeat a key.


class Inheritance(Case):
    def test_a_parent_brings_its_children_and_a_child_comes_alone(self):
        self.new_cluster()
        self.sql("CREATE TABLE p (n int CHECK (n > 0))", "CREATE TABLE c (own int) INHERITS (p)",
                 "INSERT INTO c VALUES (1, 2)")
        self.backup("--table", "p")
        self.restore("--table", "p", "--into-schema", "whole")
        self.assertEqual("whole.c|1", self.sql("SELECT tableoid::regclass, n FROM whole.p"))
        self.assertIn("no longer inherits", self.restore("--table", "c", "--into-schema", "alone"))
        self.assertEqual("2\n1", self.sql("ALTER TABLE alone.c DROP n", "TABLE alone.c", "TABLE p"))


class Objects(Case):
    def dump(self, database):
        # The order of objects depends on their OIDs. A restored sequence
        # skips the values that nodes had reserved.
        lines = self.call("pg_dump", database).splitlines()
        return [line for line in lines if not re.search("restrict|setval", line)]

    def check(self, database, dump):
        self.assertCountEqual(dump, self.dump(database))
        answers = {
            "SELECT part, nextval('parts_part_seq') > 1 FROM parts WHERE name = 'bolt'": "1|t",
            "SELECT n FROM parts WHERE id = 2 AND name > 'a' ORDER BY name": "7",
            "SELECT id FROM desks WHERE (region, shop, t) = ('eu', 1, 'lines'::regclass)": "4",
            "UPDATE shops SET region = 'us'; SELECT id FROM desks_us": "4",
            "TABLE summary": "glad|b@x|orders_pkey",
            "SELECT n, later FROM lines WHERE tags @> '{5}'": "7|sad",
            "SELECT id FROM orders WHERE to_tsvector('words', name) @@ 'b'": "2",
            "SELECT t FROM pointers WHERE c = 'words'::regconfig": "lines",
            "INSERT INTO orders (name) VALUES ('c') RETURNING name, id > 2, ticket > 2": "C|t|t",
            "SELECT expire_after, next_run > now() FROM isochron.expiring_tables": "1 mon 2 days|t",
            "SET ROLE ada; SELECT name, length(lo_get(4711)) FROM orders": "B|5",
        }
        self.assertEqual(list(answers.values()), self.sql(*answers, on=database).splitlines())
        self.assertEqual("", self.sql("SELECT * FROM isochron.check(cluster => true)"))

    def test_every_kind_of_object_gets_new_ids(self):
        self.new_cluster()
        self.sql("CREATE ROLE ada", f"\\i {HERE}/objects.sql")
        dump = self.dump("isochron")
        self.backup()
        self.assertIn("already exists", self.restore(status=1))
        self.restore("--database", "isochron", "--into-database", "copy")
        self.check("copy", dump)

        self.sql("ALTER TYPE mood ADD VALUE 'calm'")
        self.restore("--table", "orders", "--table", "glad", "--into-schema", "old")
        self.assertEqual("2", self.sql(
            "INSERT INTO old.glad VALUES ('calm')",
            "SELECT count(*) FROM old.orders JOIN orders USING (id, m)", "DROP SCHEMA old CASCADE"))
        self.sql("DROP TABLE app.notes CASCADE")
        self.assertIn("notes_about_fkey", self.restore("--table", "app.notes"))
        self.assertEqual("1|1", self.sql("TABLE app.notes"))
        for function in ["backup", "restore", "verify_backup"]:
            call = f"SET ROLE ada; SELECT isochron.{function}('{self.place}')"
            self.assertIn("permission denied", self.sql(call, status=1))

        self.new_cluster()
        self.sql("CREATE ROLE ben", "CREATE DATABASE takes_an_id")
        self.assertIn("MANIFEST\" belongs to another cluster", self.backup(status=1))
        self.restore()
        self.check("isochron", dump)

    def test_a_table_brings_all_parts_of_its_range_type(self):
        self.new_cluster()
        self.sql("CREATE TYPE span AS RANGE (subtype = int)",
                 "CREATE TABLE t AS SELECT span(1, 5) AS s")
        self.backup()
        query = "SELECT range_agg(s) - span_multirange(span(2, 3)) FROM t"
        for loss in ("DROP TABLE t", "DROP TABLE t; DROP TYPE span"):
            self.sql(loss)
            self.restore("--table", "t")
            self.assertEqual("{[1,2),[3,5)}", self.sql(query))
        self.sql("DROP TABLE t; DROP TYPE span", "SELECT isochron.recover_table('t')")
        self.assertEqual("{[1,2),[3,5)}", self.sql(query))
        self.sql("DROP TABLE t; DROP TYPE span", "CREATE TYPE span AS RANGE (subtype = text)")
        self.assertIn("span", self.restore("--table", "t", status=1))


class Oids(Case):
    """Restores what was computed from values that name objects."""

    SCHEMA = """
        CREATE EXTENSION btree_gin; CREATE EXTENSION btree_gist; CREATE EXTENSION vector;
        CREATE TABLE gone (); DROP TABLE gone; CREATE TABLE o (); CREATE TABLE p ();
        CREATE TYPE pair AS (r regclass, n int); CREATE DOMAIN names AS regclass[];
        CREATE DOMAIN known AS regclass CHECK (VALUE IN ('o', 'p'));
        CREATE FUNCTION of_o() RETURNS oid IMMUTABLE RETURN 'o'::regclass::oid;
        CREATE TABLE t (id int PRIMARY KEY, r known, a regclass[], pairs pair[], d names,
                        number oid GENERATED ALWAYS AS (r::oid) STORED UNIQUE,
                        own oid GENERATED ALWAYS AS (of_o()) STORED, CHECK (number = r::oid));
        CREATE INDEX ON t USING gin (a); CREATE INDEX ON t USING gin (pairs);
        CREATE INDEX ON t USING gin (d); CREATE INDEX ON t USING gin (r);
        CREATE INDEX ON t USING hash (a); CREATE INDEX ON t USING gist (r);
        CREATE INDEX ON t USING brin (r); CREATE INDEX ON t (pairs) INCLUDE (own);
        CREATE INDEX ON t ((r::oid::int8)); CREATE INDEX ON t ((id::oid::regclass));
        CREATE INDEX ON t (id) WHERE r::oid::int8 % 2 = 0;
        CREATE FUNCTION number_of(r regclass) RETURNS oid IMMUTABLE LANGUAGE plpgsql
          AS 'BEGIN RETURN (SELECT r::oid WHERE of_o() > 0); END';
        CREATE INDEX ON t (number_of(r));
        CREATE ROLE ada; ALTER TABLE t OWNER TO ada; GRANT SELECT ON o TO ada;
        INSERT INTO t VALUES (1, 'o', '{o}', '{"(o,1)"}', '{o}'), (2, 'p', '{p}', '{}', NULL);
        CREATE TABLE audit (r regclass, id int, j jsonb, e vector(2), PRIMARY KEY (r, id));
        INSERT INTO audit SELECT r, n, jsonb_build_object('n', n), ARRAY[n, 1]
          FROM unnest('{o,p,t}'::regclass[]) r, generate_series(1, 400) n;
        CREATE INDEX ON audit USING gin (j); CREATE INDEX ON audit USING hnsw (e vector_l2_ops);
        CREATE TABLE notes (r regclass, id int, n int, tags int[], PRIMARY KEY (r, id, n))
          WITH (interleave_in = 'audit');
        CREATE INDEX ON notes USING gin (tags); INSERT INTO notes VALUES ('o', 1, 1, '{7}');
        CREATE TABLE listed (r regclass) PARTITION BY LIST (r);
        CREATE TABLE listed_o PARTITION OF listed FOR VALUES IN ('o', NULL);
        CREATE TABLE listed_rest PARTITION OF listed DEFAULT;
        CREATE TABLE ranged (r regclass) PARTITION BY RANGE (r);
        CREATE TABLE ranged_o PARTITION OF ranged FOR VALUES FROM (MINVALUE) TO ('p');
        CREATE TABLE ranged_rest PARTITION OF ranged FOR VALUES FROM ('p') TO (MAXVALUE);
        CREATE TABLE hashed (r regclass, n int) PARTITION BY HASH ((r::oid::int8));
        CREATE INDEX ON hashed (n);
        CREATE TABLE even PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 0);
        CREATE TABLE odd (n int, r regclass PRIMARY KEY);
        ALTER TABLE hashed ATTACH PARTITION odd FOR VALUES WITH (MODULUS 2, REMAINDER 1);
        INSERT INTO listed VALUES ('o'), ('p'); INSERT INTO ranged VALUES ('o'), ('p');
        INSERT INTO hashed SELECT oid, 1 FROM pg_class WHERE oid >= 16384 AND relkind = 'r'"""
    PROBES = ["SELECT id FROM t WHERE a @> '{o}' AND number = 'o'::regclass AND own = number",
              "SELECT count(*) FROM audit WHERE j @> '{\"n\": 5}'",
              "SELECT id FROM audit ORDER BY e <-> '[9,1]' LIMIT 1",
              "SELECT r FROM notes WHERE tags @> '{7}'",
              "SELECT tableoid::regclass FROM listed WHERE r = 'o'::regclass",
              "SELECT tableoid::regclass FROM ranged WHERE r = 'p'::regclass",
              "SELECT count(*) FROM hashed",
              "SELECT count(*) FROM hashed WHERE r::oid::int8 = 'o'::regclass::oid::int8",
              "SELECT * FROM isochron.check()"]

    def test_indexes_columns_and_partitions_follow_the_new_oids(self):
        self.new_cluster()
        self.sql(self.SCHEMA)
        expected = ["1", "3", "9", "o", "listed_o", "ranged_rest", "11", "1"]
        self.assertEqual(expected, self.sql(*self.PROBES).splitlines())
        self.backup()
        said = self.restore("--database", "isochron", "--into-database", "r")
        self.assertNotIn("break", said)
        self.assertEqual(expected, self.sql(*self.PROBES, on="r").splitlines())
        self.assertIn("keep its old OID in listed.r", self.restore(
            "--table", "listed", "--database", "isochron", "--into-database", "alone"))
        self.new_cluster()
        self.restore()
        self.assertEqual(expected, self.sql(*self.PROBES).splitlines())

    def test_an_index_that_cannot_be_rebuilt_waits_for_reindex(self):
        self.new_cluster()
        self.sql("""
            CREATE FUNCTION f(r regclass) RETURNS oid IMMUTABLE LANGUAGE plpgsql
              AS 'BEGIN RETURN r; END';
            CREATE TABLE t (r regclass); CREATE INDEX ON t (f(r)); INSERT INTO t VALUES ('t');
            CREATE ROLE ada; ALTER TABLE t OWNER TO ada; REVOKE ALL ON FUNCTION f FROM PUBLIC""")
        self.backup()
        said = self.restore("--database", "isochron", "--into-database", "r")
        self.assertIn("until REINDEX, because a rebuild has failed: t", said)
        search, insert = "SELECT r FROM t WHERE f(r) = 't'::regclass", "INSERT INTO t VALUES ('t')"
        self.assertEqual("t", self.sql(search, on="r"))
        refusal = self.sql(insert, on="r", status=1)
        self.assertRegex(refusal, r"(?s)could not be rebuilt by a restore.*OIDs.*REINDEX")
        self.assertEqual("t\nt", self.sql("GRANT ALL ON FUNCTION f TO ada", "REINDEX TABLE t",
                                          insert, search, "SELECT isochron.check()", on="r"))


class LooseOids(Case):
    """Restores OIDs that cannot follow their objects."""

    def test_the_oid_of_a_dropped_table_names_no_restored_one(self):
        self.new_cluster()
        self.sql("CREATE TABLE gone ()", "CREATE TABLE o ()",
                 "CREATE TABLE audit (r regclass, id int, what text, PRIMARY KEY (r, id))",
                 "INSERT INTO audit VALUES ('gone', 1, 'of gone'), ('o', 1, 'of o')")
        gone = self.sql("SELECT 'gone'::regclass::oid", "DROP TABLE gone")
        self.backup()
        self.new_cluster()
        self.restore()
        self.assertEqual(["o", "of gone|f", "of o|t"], self.sql(
            f"SELECT {gone}::regclass", "SELECT what, r IN (SELECT oid FROM pg_class) FROM audit "
            "ORDER BY 1").splitlines())

    def test_what_the_new_oids_break_is_named_and_no_row_is_lost(self):
        self.new_cluster()
        self.sql("""
            CREATE TABLE keys (r regclass PRIMARY KEY); INSERT INTO keys VALUES ('keys');
            CREATE TABLE t (r regclass, o oid REFERENCES keys, CONSTRAINT same CHECK (r = o));
            CREATE TABLE child () INHERITS (t); INSERT INTO child VALUES ('keys', 'keys'::regclass);
            CREATE TABLE sound (r regclass REFERENCES keys CHECK (r = 'keys'::regclass));
            CREATE TABLE g (r regclass, k oid GENERATED ALWAYS AS (r::oid) STORED PRIMARY KEY);
            INSERT INTO t VALUES (NULL, 'keys'::regclass); INSERT INTO sound VALUES ('keys');
            INSERT INTO g VALUES ('keys')""")
        self.backup()
        said = self.restore("--database", "isochron", "--into-database", "r")
        self.assertIn("NOT VALID: t_o_fkey of t, same of child;", said)
        self.assertIn("now break these: column k of g", said)
        self.assertEqual(["child|same", "t|same", "t|t_o_fkey", "2", "keys"], self.sql(
            "SELECT conrelid::regclass::text, conname FROM pg_constraint WHERE NOT convalidated "
            "ORDER BY 1, 2", "SELECT count(*) FROM t", "SELECT r FROM g", on="r").splitlines())


class Shared(Case):
    """Restores tables beside objects that they use, and that have changed since the backup."""

    def setUp(self):
        super().setUp()
        self.new_cluster()

    def define(self, body):
        self.sql(f"CREATE OR REPLACE FUNCTION f(n int) RETURNS int IMMUTABLE RETURN {body}")

    def restore_tables(self, *names, status=0):
        return self.restore(*(f"--table={name}" for name in names), status=status)

    def test_indexes_and_generated_columns_are_rebuilt(self):
        self.define("2 * n")
        self.sql("""
            CREATE FUNCTION via(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql
              AS 'BEGIN RETURN (SELECT f(n)); END';
            CREATE TEXT SEARCH CONFIGURATION words (COPY = english);
            CREATE TABLE t (n int PRIMARY KEY); CREATE UNIQUE INDEX ON t (f(n));
            CREATE TABLE child (n int PRIMARY KEY) WITH (interleave_in = 't');
            CREATE INDEX ON child (n) WITH (interleave_in = 't') WHERE via(n) > 4;
            CREATE TABLE g (n int, m int GENERATED ALWAYS AS (via(n)) STORED UNIQUE);
            CREATE TABLE s (body text); CREATE INDEX ON s USING gin (to_tsvector('words', body));
            CREATE TABLE c (config regconfig DEFAULT 'words', body text);
            CREATE INDEX ON c USING gin (to_tsvector(config, body));
            INSERT INTO t SELECT generate_series(1, 1200); INSERT INTO child VALUES (2), (3);
            INSERT INTO g VALUES (2), (3); INSERT INTO s VALUES ('cats');
            INSERT INTO c (body) VALUES ('cats')""")
        tables = ["t", "child", "g", "s", "c"]
        self.backup()
        self.sql("DROP TABLE " + ", ".join(tables))
        self.assertNotIn("rebuilt", self.restore_tables(*tables))
        self.sql("DROP TABLE " + ", ".join(tables),
                 "ALTER TEXT SEARCH CONFIGURATION words ALTER MAPPING FOR asciiword WITH simple")
        self.define("3 * n")
        self.assertCountEqual(tables, self.restore_tables(*tables).split(": ")[-1].split(", "))
        self.assertEqual(["2|6", "2|6", "cats"], self.sql(
            "SELECT n, f(n) FROM t WHERE f(n) = 6", "SELECT n, m FROM g WHERE m = 6",
            "SELECT body FROM s WHERE to_tsvector('words', body) @@ 'cats'").splitlines())
        self.assertEqual("", self.sql("SELECT * FROM isochron.check()"))

    def test_a_change_during_the_rebuild_starts_it_again(self):
        self.define("n")
        self.sql("CREATE TABLE t AS SELECT 2 AS n", "CREATE UNIQUE INDEX ON t (f(n))")
        self.backup()
        self.sql("DROP TABLE t", "CREATE SEQUENCE gate", """
            CREATE OR REPLACE FUNCTION f(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN
              WHILE NOT (SELECT is_called FROM gate) LOOP PERFORM pg_sleep(0.05); END LOOP;
              RETURN 2 * n; END'""")
        job = self.restore("--table", "t", "--detached")
        state = f"SELECT phase, runs FROM isochron.jobs WHERE id = {job}"
        until("the rebuild", lambda: self.sql(state) == "rebuilding|1")
        self.define("3 * n")
        self.sql("SELECT setval('gate', 1)", f"SELECT isochron.await_job({job})")
        self.assertEqual("rebuilding|2", self.sql(state))
        self.assertEqual("2", self.sql("SELECT n FROM t WHERE f(n) = 6", "SELECT isochron.check()"))

    def test_rows_that_no_longer_fit_are_refused(self):
        self.define("n")
        generated = "n int, m int GENERATED ALWAYS AS (f(n)) STORED"
        cases = {
            "checked": ("(n int CHECK (f(n) < 5))", "violates the check constraint"),
            "twice": ("(n int); CREATE UNIQUE INDEX ON twice (f(n))", "could not create unique"),
            "excluded": ("(n int, EXCLUDE (f(n) WITH =))", "could not create exclusion"),
            "keyed": (f"({generated} PRIMARY KEY)", "primary key of a row would change"),
            "linked": (f"({generated} REFERENCES linked (n), UNIQUE (n))", "references a row"),
            "parts": ("(n int) PARTITION BY LIST (f(n)); "
                      "CREATE TABLE part PARTITION OF parts FOR VALUES IN (1, 2)", "outside"),
            "spread": ("(n int) PARTITION BY LIST (n); "
                       "CREATE TABLE one PARTITION OF spread FOR VALUES IN (1); "
                       "CREATE TABLE two PARTITION OF spread DEFAULT; "
                       "CREATE UNIQUE INDEX ON spread (f(n)) WITH (across_partitions)",
                       "could not create unique"),
            "typed": ("(n small)", "constraint of its domain"),
            "nested": ("(n int, ns small[] DEFAULT '{2}')", "constraint of its domain"),
        }
        self.sql("CREATE DOMAIN small AS int", *(
            f"CREATE TABLE {name} {columns}; INSERT INTO {name} VALUES (1), (2)"
            for name, (columns, _) in cases.items()))
        # A constraint that depends on no changed object is not tested again.
        self.sql("CREATE TABLE fits (n small CHECK (f(n) > 0), at timestamptz CHECK (at >= now()))",
                 "INSERT INTO fits VALUES (1, now())")
        self.backup()
        self.sql(f"DROP TABLE fits, {', '.join(cases)}", "ALTER DOMAIN small ADD CHECK (VALUE < 2)")
        self.define("7")
        for name, (_, reason) in cases.items():
            self.assertRegex(self.restore_tables(name, status=1),
                             f'present definition of "(f|small)": .*{reason}')
        self.assertEqual("", self.sql("SELECT relname FROM pg_class WHERE oid >= 16384"))
        self.assertIn("validated", self.restore_tables("fits"))
        self.restore("--table", "checked", "--into-database", "old")
        self.assertEqual("1\n2", self.sql("SELECT f(n) FROM checked ORDER BY 1", on="old"))

    def test_a_shared_sequence_repeats_no_value(self):
        self.sql("CREATE SEQUENCE up; CREATE SEQUENCE down INCREMENT -1; CREATE SEQUENCE ahead",
                 "CREATE SEQUENCE narrow",
                 "CREATE TABLE t (id int PRIMARY KEY DEFAULT nextval('up'), "
                 "d int UNIQUE DEFAULT nextval('down'), a int DEFAULT nextval('ahead'), "
                 "n int DEFAULT nextval('narrow'))",
                 "INSERT INTO t SELECT FROM generate_series(1, 5)")
        self.backup()
        before = self.commit("DELETE FROM t WHERE id = 5")
        self.sql("ALTER SEQUENCE up RESTART")
        recovery = self.call("sh", "-c", f"""psql -XAtq isochron 2>&1 \
            -c "SELECT isochron.recover_table('t', before => '{before}')" """)
        self.assertIn('sequence "up" has restarted', recovery)
        self.sql("DROP TABLE t; DROP SEQUENCE up, down, narrow; SELECT setval('ahead', 1000)",
                 "CREATE SEQUENCE up; CREATE SEQUENCE down INCREMENT -1",
                 "CREATE SEQUENCE narrow MAXVALUE 2")
        self.assertIn('"public.up" may repeat', self.restore("--table=t", "--into-schema=copy"))
        self.assertEqual("f", self.sql("SELECT is_called FROM up"))
        said = self.restore_tables("t")
        self.assertEqual([("up", "has"), ("down", "has"), ("narrow", "may")],
                         re.findall(r'sequence "public.(\w+)" (\w+)', said))
        self.assertEqual("t|t|1001", self.sql(
            "INSERT INTO t DEFAULT VALUES RETURNING id > 5, d < -5, a"))

    def test_the_casts_and_operators_of_a_type_are_named(self):
        self.sql("CREATE TYPE mood AS ENUM ('low'); CREATE TABLE t (m mood)",
                 "CREATE CAST (varchar AS mood) WITH INOUT AS IMPLICIT",
                 "CREATE FUNCTION is_low(mood) RETURNS bool RETURN true",
                 "CREATE OPERATOR @! (FUNCTION = is_low, RIGHTARG = mood)")
        self.backup()
        self.sql("DROP TABLE t; DROP TYPE mood CASCADE")
        self.assertIn("types: cast (character varying AS mood), operator @! (mood)",
                      self.restore_tables("t"))

    def test_a_policy_reads_the_existing_table(self):
        self.sql("""
            CREATE ROLE ada; CREATE TABLE members (id serial, org int PRIMARY KEY);
            CREATE TABLE docs (org int REFERENCES members);
            INSERT INTO members (org) VALUES (1), (2); INSERT INTO docs VALUES (1), (2);
            GRANT SELECT ON docs, members TO ada; ALTER TABLE docs ENABLE ROW LEVEL SECURITY;
            CREATE POLICY p ON docs USING (org IN (SELECT org FROM members))""")
        self.backup()
        self.sql("DROP TABLE docs", "DELETE FROM members WHERE org = 1")
        self.assertIn("docs_org_fkey", self.restore_tables("docs"))
        self.assertEqual("2", self.sql("SET ROLE ada", "TABLE docs"))
        self.assertIn("depend", self.sql("DROP TABLE members", status=1))
        self.sql("DROP TABLE docs", "ALTER TABLE members RENAME TO people")
        self.restore_tables("docs")
        self.assertEqual("2", self.sql("SET ROLE ada", "TABLE docs"))
        self.sql("ALTER TABLE people RENAME TO members")
        self.restore("--table", "docs", "--into-schema", "old")
        self.assertEqual("2", self.sql("SELECT count(*) FROM old.members"))
        self.sql("DROP TABLE docs, members", "CREATE TABLE members (org int, id int)")
        self.assertIn("another definition", self.restore_tables("docs", status=1))
        self.sql("DROP TABLE members")
        self.restore_tables("docs")
        self.assertEqual("1\n2", self.sql("SET ROLE ada", "TABLE docs ORDER BY 1"))


class Places(Case):
    def setUp(self):
        super().setUp()
        self.new_cluster()
        self.sql("CREATE TABLE t AS SELECT 'confidential' AS word")

    def test_a_bad_file_is_refused_by_name(self):
        self.assertIn("has no backup", self.restore(status=1))
        self.backup("--table", "t")
        self.sql("INSERT INTO t VALUES ('more')")
        dropped = self.commit("DROP TABLE t")
        self.backup("--table", "t", "--incremental")
        files = {file: file.read_bytes() for file in self.place.glob("*/*")}
        self.assertEqual(6, len(files))
        for file, good in files.items():
            foreign = next(other for other in files.values() if other != good)
            for bad in [good[:20] + bytes([good[20] ^ 1]) + good[21:], foreign, None]:
                file.unlink()
                if bad:
                    file.write_bytes(bad)
                self.assertIn(str(file), self.restore("--verify", status=1))
            if "incremental" in file.parent.name:
                self.assertIn(str(file), self.restore("--before", dropped, status=1))
            file.write_bytes(good)
        self.assertIn("does not exist in the backup", self.restore("--as-of", dropped, status=1))
        self.assertIn("starts at", self.restore("--as-of", "2001-01-01", status=1))
        self.assertIn("ends at", self.restore("--as-of", "2201-01-01", status=1))
        self.assertIn("another scope", self.backup(status=1))
        self.restore("--before", dropped)
        self.assertEqual("confidential\nmore", self.sql("TABLE t ORDER BY 1"))

    def test_encryption(self):
        for name in ["right", "wrong"]:
            (self.folder / name).write_text(name)
        self.backup("--passphrase-file", "right")
        self.assertFalse([f for f in self.place.glob("*/*") if b"confid" in f.read_bytes()])
        self.sql("DROP TABLE t")
        self.assertIn("no passphrase", self.restore(status=1))
        self.assertIn("cannot be decrypted", self.restore("--passphrase-file", "wrong", status=1))
        self.sql("SET backup.passphrase = 'right'",
                 "SELECT isochron.restore(place, as_of => as_of) FROM isochron.backups")
        self.assertEqual("confidential", self.sql("TABLE t"))

    def test_a_schedule_expires_old_chains_and_leaves_no_gap(self):
        first = self.backup().split()[2]
        changed = self.commit("UPDATE t SET word = 'later'")
        time.sleep(1)
        self.backup("--every", "1h", "--full-every", "1s")
        kinds = "SELECT string_agg(kind, ' ') FROM isochron.backups"
        until("a second chain", lambda: self.sql(kinds) == "full full")
        time.sleep(1)
        self.backup("--every", "1h", "--keep", "1s")
        until("the expiry", lambda: self.sql(kinds) == "full incremental")
        self.assertFalse((self.place / first).exists())
        self.restore("--table", "t", "--into-schema", "old", "--before", changed)
        self.assertEqual("confidential", self.sql("TABLE old.t"))


def serves_s3():
    return shutil.which("rclone") and b"--auth-key" in subprocess.run(
        ["rclone", "serve", "s3", "--help"], capture_output=True, check=False).stdout


class Bucket(Case):
    def test_a_chain_in_an_s3_server(self):
        if not serves_s3():
            self.skipTest("it needs rclone 1.65 or later")
        port = free_port()
        (self.folder / "store/bucket").mkdir(parents=True)
        server = self.enterContext(subprocess.Popen(
            ["rclone", "serve", "s3", "--config=", "--addr", f"127.0.0.1:{port}",
             "--auth-key", "tester,pen/cil+", self.folder / "store"], stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        self.new_cluster()
        until("the S3 server", listens)
        self.sql("CREATE TABLE t AS SELECT string_agg(md5(n::text), '') AS v "
                 "FROM generate_series(1, 70000) n")
        self.place = f"s3://bucket/our backups/x?endpoint=http://127.0.0.1:{port}"
        self.assertIn("needs AWS_ACCESS_KEY_ID", self.backup(status=1))
        self.variables |= {"AWS_ACCESS_KEY_ID": "tester", "AWS_SECRET_ACCESS_KEY": "wrong"}
        self.assertIn("403", self.backup(status=1))
        self.variables["AWS_SECRET_ACCESS_KEY"] = "pen/cil+"
        self.backup()
        self.sql("INSERT INTO t VALUES ('more')")
        self.assertIn("-incremental", self.backup("--incremental"))
        self.restore("--table", "t", "--into-schema", "old")
        self.assertEqual("2", self.sql("SELECT count(*) FROM t JOIN old.t USING (v)"))
        self.assertFalse(list(self.folder.glob("store/**/UNFINISHED")))


class Large(Case):
    def test_an_increment_without_history_becomes_a_full_backup(self):
        self.new_cluster(1, "--keep-versions", "1")
        self.sql("CREATE TABLE t AS SELECT 0 AS n")
        self.backup()
        then = self.commit("UPDATE t SET n = 1")
        passed = f"SELECT kept_from > '{then}' FROM isochron.history"
        until("the end of history", lambda: self.sql(passed) == "t", every=0.5)
        self.sql("SELECT pg_sleep(7)", "UPDATE t SET n = 2", "SELECT pg_sleep(3)")
        self.assertIn("it is a full one", self.backup("--incremental"))
        self.restore("--table", "t", "--into-schema", "old")
        self.assertEqual("2", self.sql("TABLE old.t"))

    def test_jobs_outlive_their_nodes(self):
        self.new_cluster(3)
        self.sql("CREATE TABLE t (id int PRIMARY KEY, v text)",
                 "INSERT INTO t SELECT n, repeat(md5(n::text), 100) "
                 "FROM generate_series(1, 9000) n")
        for start in [self.backup, lambda *flags: self.restore("--into-schema", "old", *flags)]:
            job = start("--table", "t", "--detached")
            time.sleep(0.2)
            if start == self.backup:
                self.assertEqual(0, self.node.stop())
            else:
                self.node.end()
            self.nodes[1].sql(f"SELECT isochron.await_job({job})")
            self.node.start()
        self.assertEqual("9000", self.sql("SELECT count(*) FROM t JOIN old.t USING (id, v)"))


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    sys.exit(1 if not result.wasSuccessful() else 77 if result.skipped else 0)
