"""isochron.recover_table() and isochron.table_history() and near reads, on a real node.

Usage: flashback_test.py ISOCHRON [TEST...]
"""

import sys
import tempfile
import unittest

from layout import expect_shards
from node_process import Node

ISOCHRON = sys.argv.pop(1)


class Flashback(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node(ISOCHRON, cls.enterClassContext(tempfile.TemporaryDirectory()), 1)
        cls.addClassCleanup(cls.node.end)
        cls.node.start()

    def setUp(self):
        self.schema = self.id().split(".")[-1]
        self.sql(
            f"""CREATE SCHEMA {self.schema};
            CREATE TYPE mood AS ENUM ('low', 'high');
            CREATE TABLE t (id serial PRIMARY KEY, m mood DEFAULT 'high', v text UNIQUE);
            CREATE INDEX ON t (upper(v)) WHERE id > 0;
            INSERT INTO t (v) VALUES ('a'), ('b'), ('c')"""
        )

    def sql(self, text):
        return self.node.sql(f"SET search_path = {self.schema}; {text}")

    def commit(self, text):
        """Returns the name of the transaction."""
        return self.sql(f"BEGIN; {text}; COMMIT; SHOW isochron.commit_timestamp")[-1]

    def undo(self, mistake, tables="t", more=""):
        return self.sql(f"SELECT isochron.recover_table('{tables}', before => '{mistake}'{more})")

    def expect_original(self, table="t"):
        rows = ["1|high|a", "2|high|b", "3|high|c"]
        for way in ("ORDER BY id", "WHERE v > '' ORDER BY v", "WHERE id > 0 ORDER BY upper(v)"):
            self.assertEqual(rows, self.sql(f"SELECT * FROM {table} {way}"))
        insert = f"BEGIN; INSERT INTO {table} (v) VALUES ('d') RETURNING id > 3, m; ROLLBACK"
        self.assertEqual(["t|high"], self.sql(insert))

    def test_mistakes_are_undone(self):
        for mistake in (
            "DELETE FROM t",
            "DELETE FROM t WHERE id = 1; UPDATE t SET v = 'a' WHERE id = 2",
            "INSERT INTO t (v) VALUES ('d')",
            "TRUNCATE t RESTART IDENTITY",
            "ALTER TABLE t DROP m; UPDATE t SET v = 'x' WHERE id = 1",
            "DROP TABLE t",
            "DROP TABLE t; ALTER TYPE mood ADD VALUE 'middle' BEFORE 'high'",
            f"DROP SCHEMA {self.schema} CASCADE",
        ):
            with self.subTest(mistake):
                self.assertEqual(["3"], self.undo(self.commit(mistake)))
                self.expect_original()

    def test_a_parent_brings_its_children(self):
        self.sql("CREATE TABLE c (own int) INHERITS (t); INSERT INTO c (own) VALUES (7)")
        rows = "SELECT count(*) FROM t; SELECT own FROM c"
        for mistake in ("DELETE FROM t", "TRUNCATE t", "DROP TABLE t CASCADE"):
            self.assertEqual(["4"], self.undo(self.commit(mistake)))
            self.assertEqual(["4", "7"], self.sql(rows))
        drop = self.commit("DROP TABLE c")
        self.assertRaisesRegex(RuntimeError, "children have changed", self.undo, drop)
        self.undo(drop, "c")
        self.assertEqual(["3", "7"], self.sql(rows))

    def test_a_dropped_parent_does_not_rewind_a_table_that_left_it(self):
        self.sql("CREATE TABLE c () INHERITS (t); CREATE TABLE p (n int) PARTITION BY LIST (n); "
                 "CREATE TABLE part PARTITION OF p DEFAULT")
        drop = self.commit(
            "ALTER TABLE c NO INHERIT t; ALTER TABLE p DETACH PARTITION part; "
            "DROP TABLE t, p CASCADE")
        self.assertRaisesRegex(RuntimeError, "no longer inherits", self.undo, drop)
        self.assertRaisesRegex(RuntimeError, "has been detached", self.undo, drop, "p")

    def test_a_child_owns_a_column_that_it_regains(self):
        self.sql("CREATE TABLE c () INHERITS (t); INSERT INTO c (m) VALUES ('low')")
        self.undo(self.commit("ALTER TABLE t DROP m"), "c")
        self.sql("ALTER TABLE t ADD m mood; ALTER TABLE t DROP m")
        self.assertEqual(["low"], self.sql("SELECT m FROM c"))

    def test_a_drop_needs_no_time_and_rolls_back(self):
        self.sql("DROP TABLE t")
        recover = "SELECT isochron.recover_table('t')"
        self.assertEqual(["3", "a"], self.sql(f"BEGIN; {recover}; SELECT min(v) FROM t; ROLLBACK"))
        self.sql(recover)
        self.expect_original()
        self.assertRaisesRegex(RuntimeError, "already exists", self.sql, recover)

    def test_history_names_transactions(self):
        change = self.commit("UPDATE t SET m = 'low' WHERE id = 1; DELETE FROM t WHERE id > 1")
        self.sql("TRUNCATE t")
        self.sql("DROP TABLE t")
        history = "FROM isochron.table_history('t')"
        self.assertEqual(
            ["3|0|0|created", "0|1|2|", "0|0|0|truncated or rewritten", "0|0|0|dropped"],
            self.sql(f"SELECT inserted, updated, deleted, definition {history}"),
        )
        self.assertEqual([change], self.sql(f"SELECT transaction {history} WHERE deleted > 0"))
        self.sql(f"SELECT isochron.recover_table('t', committed) {history} WHERE inserted > 0")
        self.expect_original()

    def test_foreign_keys_hold(self):
        self.sql("CREATE TABLE c (p int REFERENCES t ON DELETE CASCADE); INSERT INTO c VALUES (1)")
        mistake = self.commit("DELETE FROM t")
        self.assertRaisesRegex(RuntimeError, "c_p_fkey", self.undo, mistake, "c")
        self.assertEqual(["4"], self.undo(mistake, "c, t"))
        mistake = self.commit("INSERT INTO t VALUES (9); INSERT INTO c VALUES (9)")
        self.assertRaisesRegex(RuntimeError, "c_p_fkey", self.undo, mistake)
        for dropped in ("c", "c, t"):
            self.undo(self.commit(f"DROP TABLE {dropped}"), dropped)
            self.assertRaisesRegex(RuntimeError, "c_p_fkey", self.sql, "INSERT INTO c VALUES (7)")

    def test_keys_across_partitions_hold(self):
        self.sql(
            """CREATE TABLE p (k int, v int, UNIQUE (v) WITH (across_partitions))
                PARTITION BY LIST (k);
            CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
            CREATE TABLE p2 PARTITION OF p DEFAULT; INSERT INTO p VALUES (1, 7)"""
        )
        move = self.commit("UPDATE p SET k = 2")
        self.assertRaisesRegex(RuntimeError, "is duplicated", self.undo, move, "p1")
        self.undo(move, "p")
        self.assertEqual(["1|7"], self.sql("TABLE p"))

    def test_a_copy_has_the_old_definition(self):
        mistake = self.commit("CREATE SCHEMA rescue; ALTER TABLE t ALTER m TYPE text")
        self.assertRaisesRegex(RuntimeError, 'type of column "m"', self.undo, mistake)
        self.undo(mistake, more=", into_schema => 'rescue'")
        self.sql("DROP TABLE t")
        self.expect_original("rescue.t")

    def test_other_layouts(self):
        columns = "CREATE TABLE x (id int, n int, a int[], PRIMARY KEY (id, n))"
        for layout in (
            "WITH (interleave_in = 't')",
            "WITH (interleave_in = 't'); CREATE INDEX ON x (id, a) WITH (interleave_in = 't')",
            "WITH (split_at = '(2)')",
            "PARTITION BY LIST (id); CREATE TABLE x1 PARTITION OF x FOR VALUES IN (1);"
            "CREATE TABLE x2 PARTITION OF x DEFAULT",
        ):
            self.sql(f"DROP TABLE IF EXISTS x; {columns} {layout}; CREATE INDEX ON x USING gin (a)")
            self.sql("INSERT INTO x SELECT id, n, ARRAY[n] FROM t, generate_series(1, 400) n")
            for mistake in ("UPDATE x SET a = '{7}' WHERE n > 390", "DROP TABLE x"):
                with self.subTest(layout=layout, mistake=mistake):
                    self.assertEqual(["1200"], self.undo(self.commit(mistake), "x"))
                    self.assertEqual(["3"], self.sql("SELECT count(*) FROM x WHERE a @> '{7}'"))
        self.expect_original()

    def test_a_table_that_is_interleaved_in_partitions(self):
        self.sql("CREATE TABLE p (r int PRIMARY KEY) PARTITION BY LIST (r);"
                 "CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);"
                 "CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2);"
                 "CREATE TABLE c (r int, id int, a int, PRIMARY KEY (r, id),"
                 "  UNIQUE (r, a) WITH (interleave_in = 'p')) WITH (interleave_in = 'p')")
        self.addCleanup(self.sql, "DROP TABLE p CASCADE")
        self.sql("INSERT INTO p VALUES (1); INSERT INTO c VALUES (1, 5, 7)")
        self.undo(self.commit("DROP TABLE c"), "c")
        self.sql("UPDATE p SET r = 2")
        self.assertEqual(["5"], self.sql("SELECT id FROM c_p2 WHERE r = 2 AND a = 7"))
        mistake = self.commit("DROP TABLE c; CREATE TABLE p3 PARTITION OF p DEFAULT")
        self.assertRaisesRegex(RuntimeError, 'partitions of "p" have', self.undo, mistake, "c")
        self.sql("CREATE SCHEMA apart")
        self.undo(mistake, "c", more=", into_schema => 'apart'")
        self.assertEqual(["5"], self.sql("SELECT id FROM apart.c WHERE r = 2 AND a = 7"))

    def test_rights_and_triggers_return(self):
        self.sql(
            f"""CREATE ROLE ann NOSUPERUSER; GRANT USAGE ON SCHEMA {self.schema} TO ann;
            GRANT SELECT ON t TO ann; ALTER TABLE t ENABLE ROW LEVEL SECURITY;
            CREATE POLICY few ON t TO ann USING (id = 2);
            CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'fired'; END$$;
            CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()"""
        )
        self.undo(self.commit("DROP TABLE t; DROP FUNCTION f"))
        self.assertEqual(["b"], self.sql("SET ROLE ann; SELECT v FROM t"))
        self.assertRaisesRegex(RuntimeError, "fired", self.sql, "INSERT INTO t DEFAULT VALUES")
        for source in ("recover_table('t')", "table_history('t')", "jobs", "cancel_job(1)"):
            query = f"SET ROLE ann; SELECT * FROM isochron.{source}"
            self.assertRaisesRegex(RuntimeError, "permission denied", self.sql, query)

    def test_the_history_of_a_table_needs_the_privilege_to_read_the_past(self):
        self.sql(
            f"""CREATE ROLE historian; GRANT USAGE ON SCHEMA {self.schema} TO historian;
            GRANT EXECUTE ON FUNCTION isochron.table_history(text) TO historian"""
        )
        query = "SET ROLE historian; SELECT sum(inserted) FROM isochron.table_history('t')"
        self.assertEqual(["3"], self.sql(query))
        withhold = "BEGIN; REVOKE SET ON PARAMETER isochron.read_timestamp FROM PUBLIC;"
        self.assertRaisesRegex(RuntimeError, "denied to read the past", self.sql, withhold + query)

    def test_domains_at_any_depth(self):
        self.sql(
            """CREATE DOMAIN d AS int; CREATE TYPE pair AS (a int, b d);
            CREATE TABLE plain (v d); INSERT INTO plain VALUES (0);
            CREATE TABLE listed (v d[]); INSERT INTO listed VALUES ('{1,0}');
            CREATE TABLE paired (v pair[]); INSERT INTO paired VALUES ('{"(1,0)",NULL}')"""
        )
        mistake = self.commit("DROP TABLE plain, listed, paired")
        self.sql("ALTER DOMAIN d ADD CONSTRAINT positive CHECK (VALUE > 0)")
        for table in ("plain", "listed", "paired"):
            with self.subTest(table), self.assertRaisesRegex(RuntimeError, "positive"):
                self.undo(mistake, table)
        self.sql(
            """ALTER DOMAIN d DROP CONSTRAINT positive;
            ALTER DOMAIN d ADD CHECK (VALUE > 0) NOT VALID"""
        )
        self.assertEqual(self.undo(mistake, "plain, listed, paired"), ["3"])

    def test_refusals(self):
        mistake = self.commit("DELETE FROM t; ALTER TABLE t ADD CHECK (id > 1)")
        for arguments, message in (
            (f"'t', before => '{mistake}'", "t_id_check"),
            ("'t'", "was dropped"),
            ("''", "invalid name"),
            ("'nothing', now()", "did not exist"),
            ("'t_id_seq', now()", "not a permanent table"),
            ("'t', now() + '1h'", "in the future"),
            ("'t', '-infinity'", "no longer kept|did not exist"),
            ("'t', before => 'x'", "not the commit timestamp"),
            (f"'t', now(), before => '{mistake}'", "not both"),
            ("'t', now(), into_schema => 'nowhere'", "does not exist"),
            ("'t', now(), into_schema => 'pg_catalog'", "system schema"),
        ):
            with self.subTest(arguments), self.assertRaisesRegex(RuntimeError, message):
                self.sql(f"SELECT isochron.recover_table({arguments})")


class NearReads(unittest.TestCase):
    def test_a_snapshot_is_not_older_than_the_rights_that_it_needs(self):
        node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
        self.addCleanup(node.end)
        node.start()
        # With this many shards a block asks no replica, and reads more than a second ago.
        points = ", ".join(f"({n})" for n in range(33))
        node.sql(f"CREATE TABLE many (id int PRIMARY KEY) WITH (split_at = '{points}')")
        expect_shards(node.sql, 34, "many")
        node.sql("""CREATE ROLE ann NOSUPERUSER; CREATE TABLE t AS SELECT 'secret' AS ssn;
            CREATE VIEW v AS TABLE t; GRANT SELECT ON v TO ann""")
        near = "SET ROLE ann; COMMIT; BEGIN READ ONLY; SET LOCAL isochron.max_staleness = '10s';"
        for change, query, answer in (
            ("CREATE OR REPLACE VIEW v AS SELECT '*' AS ssn FROM t", "TABLE v", "*"),
            ("GRANT SELECT ON t TO ann", "TABLE t", "secret"),
        ):
            node.sql(change)
            self.assertEqual([answer], node.sql(f"BEGIN; {near} {query}"))


if __name__ == "__main__":
    unittest.main()
