"""xmin and snapshots of transaction ids, with concurrent clients on three real nodes.

Usage: transaction_ids_test.py ISOCHRON [TEST...]
"""

import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import psycopg2
from layout import expect_row_files
from node_process import Node, start_cluster, until

ISOCHRON = sys.argv.pop(1)
LEVELS = ["serializable", "read committed", "read committed"]


class ThreeNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.nodes = [Node(ISOCHRON, folder, number) for number in (1, 2, 3)]
        for node in cls.nodes:
            cls.addClassCleanup(node.end)
        start_cluster(cls.nodes, "--keep-versions", "1", "--tiny-files")

    def session(self, number=0):
        """Returns a function that runs a text on a node, at the level for that node."""
        node = self.nodes[number]
        connection = psycopg2.connect(host=node.host, port=node.sql_port, user="isochron")
        connection.autocommit = True
        cursor = self.enterContext(closing(connection)).cursor()

        def run(text, *values):
            cursor.execute(text, values or None)
            return cursor.fetchall() if cursor.description else None

        run("SET isochron.isolation_levels = on")
        run("SET default_transaction_isolation = %s", LEVELS[number])
        return run


class Quick(ThreeNodes):
    def test_optimistic_writers_lose_nothing(self):
        self.session()("CREATE TABLE counter AS SELECT 0 AS n")

        def add_ten(run):
            added = 0
            while added < 10:
                (seen,) = run("SELECT n + 1, xmin FROM counter")
                added += len(run("UPDATE counter SET n = %s WHERE xmin = %s RETURNING xmin", *seen))

        with ThreadPoolExecutor(3) as pool:
            list(pool.map(add_ten, map(self.session, range(3))))
        self.assertEqual([(30,)], self.session()("TABLE counter"))

    def test_snapshots_show_exactly_the_committed_ids(self):
        read = self.session()
        read("CREATE TABLE outbox (id xid8 DEFAULT pg_current_xact_id())")

        def write(run):
            for end in ["COMMIT", "COMMIT", "ROLLBACK"] * 5:
                run("BEGIN; INSERT INTO outbox DEFAULT VALUES; SELECT pg_sleep(random() / 50)")
                run(end)

        ids = "ARRAY(SELECT id::text FROM outbox WHERE {} ORDER BY 1)"
        seen = []
        with ThreadPoolExecutor(3) as pool:
            writers = [pool.submit(write, self.session(number)) for number in range(3)]
            while not all(writer.done() for writer in writers):
                seen += read("SELECT pg_current_snapshot(), " + ids.format("true"))
        for writer in writers:
            writer.result()
        visible = "SELECT " + ids.format("pg_visible_in_snapshot(id, %s)")
        for snapshot, rows in seen:
            self.assertEqual([(rows,)], read(visible, snapshot))
        ended = "SELECT count(*) FROM outbox WHERE id < pg_snapshot_xmin(pg_current_snapshot())"
        until("the end of all ids", lambda: read(ended) == [(30,)])


class Slow(ThreeNodes):
    def test_xmin_outlasts_the_horizon(self):
        run = self.session()
        run("CREATE TABLE kept (id int PRIMARY KEY, s text, n int DEFAULT 0)")
        run("CREATE INDEX ON kept (s)")
        insert = "INSERT INTO kept SELECT g, md5(g::text) FROM generate_series(%s, %s) g"
        returned = run(insert + " RETURNING id, xmin", 1, 60)
        run(insert, 61, 90)
        run(insert, 91, 92)
        query = "SELECT id, xmin FROM kept WHERE id <= 92 ORDER BY id"
        before = run(query)
        self.assertEqual(returned, before[:60])
        written = run("SELECT now()::text")[0][0]
        past = self.session()
        past("SET isochron.read_timestamp = %s", written)

        def is_collected():
            # The horizon stops soon after a shard's last write, which may be before `written`.
            run(insert, 101, 120)
            run("DELETE FROM kept WHERE id > 100")
            try:
                return not past("SELECT count(*) FROM kept")
            except psycopg2.Error as error:
                return error.pgcode == "72000"

        until("the horizon", is_collected, every=0.3)
        # The table must be long for this check, which can skip only the earlier rows.
        run("INSERT INTO kept SELECT g, NULL, 2 * mod(g, 2) FROM generate_series(1001, 2000) g")
        expect_row_files(self.nodes[0].sql, "kept", "n = 1")
        self.assertEqual([], run("SELECT problem FROM isochron.check('{kept}')"))
        for number in range(3):
            self.assertEqual(before, self.session(number)(query))


if __name__ == "__main__":
    unittest.main()
