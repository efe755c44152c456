"""Vector indexes whose entries have moved meet other features on a real node (SC-VECTORS), and
indexes measure their recall.

Usage: vectors_test.py ISOCHRON [TEST...]
"""

import random
import sys
import tempfile
import unittest

from node_process import Node, until

ISOCHRON = sys.argv.pop(1)
ROWS = 1200
DRAWN = "ARRAY[random(), random(), random()]"


class MovedEntries(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.node = Node(ISOCHRON, self.folder, 1)
        self.addCleanup(self.node.end)
        self.node.start()
        self.sql = self.node.sql
        self.sql("CREATE EXTENSION vector; CREATE EXTENSION pgstattuple")

    def await_moves(self, index):
        """A moved entry has an address, which counts as another tuple."""
        moved = f"SELECT tuple_count > 1.8 * {ROWS} FROM pgstattuple('{index}')"
        until(f"moves in {index}", lambda: self.sql(moved) == ["t"], every=0.3)

    def expect_right(self, rows="t", distance="v <-> '[0.5,0.5,0.5]'"):
        query = f"SELECT id FROM {rows} ORDER BY ({distance})"
        self.assertEqual(self.sql(f"{query} + 0, id LIMIT 9"), self.sql(f"{query}, id LIMIT 9"))
        self.assertEqual([], self.sql("SELECT * FROM isochron.check()"))

    def test_restore_flashback_restart_and_rebuilds(self):
        self.sql(f"""CREATE TABLE t (id int PRIMARY KEY, v vector(3));
            CREATE INDEX near ON t USING hnsw (v vector_l2_ops);
            INSERT INTO t SELECT i, {DRAWN} FROM generate_series(1, {ROWS}) i;
            INSERT INTO t VALUES (0, NULL), (-1, '[1e18,0,0]')""")
        self.await_moves("near")
        place = f"'{self.folder}/backup'"
        self.sql(f"SELECT isochron.backup({place}, hurry => true)")
        self.sql(f"SELECT isochron.restore({place}, tables => '{{t}}', into_schema => 'copy')")
        self.sql("DELETE FROM copy.t WHERE id % 3 = 0")
        self.expect_right("copy.t")
        self.sql("TRUNCATE copy.t")
        [mistake] = self.sql(f"""BEGIN; UPDATE t SET v = {DRAWN}; COMMIT;
            SHOW isochron.commit_timestamp""")
        self.await_moves("near")
        self.sql(f"SELECT isochron.recover_table('t', before => '{mistake}')")
        self.node.stop()
        self.node.start()
        self.expect_right()
        for change in ("UPDATE t SET id = id + 1", "ALTER TABLE t ALTER id TYPE numeric",
                       "REINDEX TABLE t"):
            self.await_moves("near")
            self.sql(change)
            self.expect_right()

    def test_partitions_cascades_expressions_and_bits(self):
        self.sql(f"""CREATE TABLE owners (id int PRIMARY KEY);
            INSERT INTO owners SELECT generate_series(0, 9);
            CREATE TABLE t (id int PRIMARY KEY, v vector(3), b bit(20),
                            owner int REFERENCES owners ON DELETE CASCADE) PARTITION BY RANGE (id);
            CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (5000);
            CREATE TABLE high PARTITION OF t DEFAULT;
            CREATE INDEX ON t USING hnsw (b bit_hamming_ops);
            CREATE INDEX halves ON low USING ivfflat ((v::halfvec(3)) halfvec_ip_ops)
                WHERE owner IS NOT NULL;
            INSERT INTO t SELECT i, {DRAWN}, (i * 7919)::bit(20), i % 10
                FROM generate_series(1, {ROWS}) i""")
        self.await_moves("low_b_idx")
        self.await_moves("halves")
        self.sql("""DELETE FROM owners WHERE id = 1;
            UPDATE t SET id = id + 5000 WHERE owner = 2;
            UPDATE t SET owner = NULL WHERE owner = 3;
            INSERT INTO t SELECT * FROM t WHERE owner = 4
                ON CONFLICT (id) DO UPDATE SET b = ~t.b, v = NULL""")
        self.expect_right("t", "b <~> 12345::bit(20)")
        self.expect_right("low WHERE owner IS NOT NULL", "v::halfvec(3) <#> '[1,2,3]'")


class Recall(unittest.TestCase):
    """The vectors are spread evenly over 24 dimensions, so 16 leaves find about 0.8 of the rows."""

    ROWS, DIMENSIONS = 8000, 24

    def setUp(self):
        node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
        self.addCleanup(node.end)
        node.start()
        self.sql = node.sql
        self.sql(f"""CREATE EXTENSION vector;
            CREATE TABLE t (id int PRIMARY KEY, shop int, v vector({self.DIMENSIONS}))""")

    def load(self):
        self.sql(f"""SELECT setseed(0.5); INSERT INTO t
            SELECT i, i % 100,
                   ARRAY(SELECT random() FROM generate_series(i, i + {self.DIMENSIONS - 1}))
            FROM generate_series(1, {self.ROWS}) i; ANALYZE t""")

    def recall(self, condition="true"):
        draw = random.Random(1)
        targets = [[round(draw.random(), 4) for _ in range(self.DIMENSIONS)] for _ in range(100)]
        nearest = f"SELECT id FROM t WHERE {condition} ORDER BY (v <-> target::vector)"
        self.assertIn("Nearest By", "".join(self.sql(
            f"EXPLAIN {nearest} LIMIT 10".replace("target", f"'{targets[0]}'"))))
        [found] = self.sql(f"""SELECT count(*)
            FROM unnest(ARRAY{[str(target) for target in targets]}) target,
                 LATERAL (({nearest} LIMIT 10) INTERSECT ({nearest} + 0 LIMIT 10)) both_ways""")
        return int(found) / 1000

    def expect_measured(self):
        [line] = self.sql("SELECT leaves, leaves_for_10, recall FROM isochron.vector_indexes")
        leaves, to_read, shown = map(float, line.split("|"))
        self.assertTrue(20 < to_read < 0.75 * leaves, line)
        self.assertGreaterEqual(shown, 0.96)
        self.assertGreaterEqual(self.recall(), 0.945)
        self.assertGreaterEqual(self.recall("shop < 30"), 0.945)

    def test_a_build_measures(self):
        self.load()
        self.sql("CREATE INDEX ON t USING hnsw (v vector_l2_ops)")
        self.expect_measured()
        plan = self.sql(f"""EXPLAIN SELECT id FROM t WHERE shop = 7
                            ORDER BY v <-> '{[0] * self.DIMENSIONS}' LIMIT 10""")
        self.assertNotIn("Nearest By", "".join(plan))
        self.sql("DELETE FROM t WHERE shop >= 25; ANALYZE t")
        self.assertGreaterEqual(self.recall(), 0.945)

    def test_a_filter_widens_the_search_of_each_partition(self):
        self.ROWS *= 4
        self.sql("ALTER TABLE t RENAME TO one; CREATE TABLE t (LIKE one) PARTITION BY HASH (id)")
        for part in range(3):
            self.sql(f"CREATE TABLE t{part} PARTITION OF t "
                     f"FOR VALUES WITH (MODULUS 3, REMAINDER {part})")
        self.load()
        self.sql("CREATE INDEX ON t USING hnsw (v vector_l2_ops)")
        self.assertGreaterEqual(self.recall("shop < 6"), 0.95)

    def test_an_index_that_began_empty_measures_as_it_grows(self):
        self.sql("CREATE INDEX near ON t USING hnsw (v vector_l2_ops)")
        self.load()
        at_rest = f"""SELECT tuple_count > 2 * {self.ROWS} - 128 AND NOT outdated
                      FROM pgstattuple('near'), isochron.vector_indexes"""
        self.sql("CREATE EXTENSION pgstattuple")
        until("the index is measured", lambda: self.sql(at_rest) == ["t"], every=0.3)
        self.expect_measured()
        self.assertEqual([], self.sql("SELECT * FROM isochron.check()"))

    def test_the_view_shows_a_role_its_own_indexes(self):
        self.sql("""CREATE INDEX ON t USING hnsw (v vector_l2_ops); CREATE ROLE ann LOGIN;
            CREATE TABLE own (v vector(2)); CREATE INDEX ON own USING ivfflat (v);
            ALTER TABLE own OWNER TO ann; GRANT SELECT ON t TO ann""")
        self.assertEqual(["own|1|1|1||f"], self.sql("""SELECT table_name, leaves, leaves_for_10,
            recall, measured_rows, outdated FROM isochron.vector_indexes""", "ann"))


if __name__ == "__main__":
    unittest.main()
