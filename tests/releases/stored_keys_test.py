"""Keys that release 0.2.0 has stored in a database with a locale stay right.

That release compared names, documents and records by other rules than a query does now.

Usage: stored_keys_test.py ISOCHRON [TEST...]
"""

import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

from features import HERE, connect
from node_process import Node, until

ISOCHRON = str(Path(sys.argv.pop(1)).resolve())
# The rows that PostgreSQL finds.
CONDITIONS = {
    """j > '{"k": "b"}'""": ["2", "4"],
    """(j > '{"k": "b"}') = false""": ["1", "3"],
    "n::text > 'b'": ["1", "4"],
    "n::text < 'b'": ["2", "3"],
    "n::text = 'Z'": ["2"],
    "p > ('b', 0)::pair": ["2", "4"],
    "citext_gt(c, 'b')": ["2", "4"],
    "width_bucket(s, '{b}'::text[]) = 1": ["2", "4"],
}
TABLES = ("indexed", "by_document", "by_name")
LEVEL = "SELECT level FROM isochron.cluster_level"


class StoredKeys(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        with tarfile.open(HERE / "stored_keys/0.2.0.tar.xz") as archive:
            archive.extractall(self.folder)
        node = Node(ISOCHRON, self.folder, 1)
        self.addCleanup(node.end)
        node.start()
        until("the node answers", node.answers)
        self.ask = self.enterContext(connect(node)).ask

    def check_rows(self):
        for table in TABLES:
            for condition, ids in CONDITIONS.items():
                query = f"SELECT id FROM {table} WHERE {condition} ORDER BY id"
                self.assertEqual(ids, self.ask(query), query)
        self.assertEqual([], self.ask("SELECT * FROM isochron.check()"))

    def test_old_entries_are_found_changed_and_rebuilt(self):
        self.ask("SELECT isochron.finalize()")
        self.check_rows()
        # Both indexes have an entry for this row.
        for target in ("""(s) WHERE j > '{"k": "b"}'""", "((n::text))"):
            self.assertEqual(["1"], self.ask(
                "INSERT INTO indexed SELECT 9, j, n, s FROM plain WHERE id = 1 "
                f"ON CONFLICT {target} DO UPDATE SET c = indexed.c RETURNING id"))
        for table in TABLES:
            self.ask(f"DELETE FROM {table} WHERE id = 1; UPDATE {table} SET id = -id;"
                     f"UPDATE {table} SET id = -id; INSERT INTO {table} TABLE plain ORDER BY id "
                     "LIMIT 1")
        self.check_rows()
        self.ask("REINDEX DATABASE app")
        self.check_rows()

    def test_a_restore_needs_level_3_only_to_change_stored_values(self):
        define = "CREATE OR REPLACE FUNCTION f(n int) RETURNS int IMMUTABLE RETURN {}".format
        self.ask(f"""{define('n')}; CREATE TABLE t (n int, m int GENERATED ALWAYS AS (f(n))
            STORED); CREATE INDEX ON t (f(n)); INSERT INTO t VALUES (1), (2)""")
        self.ask(f"SELECT isochron.backup('{self.folder}/backups', tables => '{{t}}')")
        # A lone node finalizes when it needs a higher level.
        [newest] = self.ask("SELECT newest_level FROM isochron.cluster_level")
        for body, level, row in (("n + 0", "2", "2|2"), ("2 * n", newest, "1|2")):
            self.ask(f"DROP TABLE t; {define(body)}")
            self.ask(f"SELECT isochron.restore('{self.folder}/backups')")
            self.assertEqual([level], self.ask(LEVEL))
            self.assertEqual([row], self.ask("SELECT n, m FROM t WHERE f(n) = 2"))


if __name__ == "__main__":
    unittest.main()
