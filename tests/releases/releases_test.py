"""This build can read all the data of every release. make_fixture.py recorded the archives.

Usage: releases_test.py ISOCHRON [TEST...]
"""

import json
import os
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from node_process import Node, until

ISOCHRON = sys.argv.pop(1)
ARCHIVES = sorted(Path(__file__).parent.glob("*.tar.xz"))
BEFORE_OBJECTS = ("0e8add7.tar.xz", "83c5f3a.tar.xz")  # These releases cannot run objects.sql.


class Releases(unittest.TestCase):
    def start(self, nodes, *flags):
        # The ports differ from the recorded ones, so the other nodes need the first node's address.
        nodes[0].launch(*flags)
        for node in nodes[1:]:
            node.launch("--join", nodes[0].address, *flags)
        for node in nodes:
            until("the node answers", node.answers)

    def check_writes(self, node):
        for statement, error in (("INSERT INTO parent VALUES (99, 'name 7')", "duplicate key"),
                                 ("INSERT INTO parent VALUES (99, 'x')", "check constraint"),
                                 ("INSERT INTO parent VALUES (99, NULL)", "not-null"),
                                 ("TABLE dropped", "does not exist")):
            with self.assertRaisesRegex(RuntimeError, error):
                node.sql(statement)
        node.sql("INSERT INTO counted (note) VALUES ('c'); INSERT INTO altered (id) VALUES (3)")
        node.sql("ALTER TABLE spread ADD COLUMN fresh int DEFAULT 1")

    def check_objects(self, node):
        key = "mood, doc, during, host, bits, clock, grid"
        for insert, error in (("items (price) VALUES (0)", "domain"),
                              ("items (name, price) VALUES ('KETTLE', 3)", "items_lower_idx"),
                              (f"items ({key}) SELECT {key} FROM shop.items", "items_mood_doc"),
                              ("orders (item) VALUES (1)", "foreign key"),
                              ("orders (place) VALUES (1)", "orders_place_key")):
            with self.assertRaisesRegex(RuntimeError, error):
                node.sql(f"INSERT INTO shop.{insert}")
        self.assertEqual(["t|2.00"], node.sql(
            "INSERT INTO shop.items DEFAULT VALUES RETURNING id > 110, twice"))
        self.assertEqual(["110"], node.sql(
            "DELETE FROM shop.items WHERE id = 100; SELECT item FROM shop.orders"))

    def check_definitions(self, node):
        """The definitions were recorded as text, and follow renames all the same."""
        sold = node.sql("SELECT * FROM shop.sold")
        node.sql("ALTER TABLE shop.orders ADD name text;"
                 "ALTER TABLE shop.items RENAME name TO label;"
                 "ALTER TABLE shop.items RENAME price TO cost; ALTER SCHEMA shop RENAME TO store;"
                 "ALTER SEQUENCE store.numbers RENAME TO ids")
        self.assertEqual(sold, node.sql("SELECT * FROM store.sold"))
        self.assertEqual(["t|6.00"], node.sql(
            "INSERT INTO store.items (cost) VALUES (3) RETURNING id > 110, twice"))
        defaults = ["((cost)::numeric * (2)::numeric)", "nextval('store.ids'::regclass)"]
        self.assertEqual(defaults, node.sql(
            "SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef "
            "WHERE adrelid = 'store.items'::regclass ORDER BY 1"))
        node.sql("REFRESH MATERIALIZED VIEW store.totals")
        for statement, error in (("INSERT INTO store.items (cost) VALUES (0)", "domain"),
                                 ("ALTER TABLE store.items DROP label", "depend"),
                                 ("DROP SEQUENCE store.ids", "depend")):
            with self.assertRaisesRegex(RuntimeError, error):
                node.sql(statement)

    def check(self, size, ending):
        self.assertTrue(ARCHIVES)
        for path in ARCHIVES:
            scratch = self.enterContext(tempfile.TemporaryDirectory())
            name = f"{size}-{ending}"
            with tarfile.open(path) as archive:
                archive.extractall(scratch, [one for one in archive if one.name.startswith(name)])
            nodes = [Node(ISOCHRON, f"{scratch}/{name}", n) for n in range(1, size + 1)]
            for node in nodes:
                self.addCleanup(node.end)
            self.start(nodes)
            for query, rows in json.loads(Path(scratch, name, "answers.json").read_text()).items():
                self.assertEqual(rows, nodes[-1].sql(query), f"{path.name}: {query}")
            self.check_writes(nodes[0])
            if path.name not in BEFORE_OBJECTS:
                self.check_objects(nodes[0])
                self.check_definitions(nodes[0])
            # The data opens again after this build has written to it, and the password works.
            nodes[0].stop()
            nodes[0].start("--allow", "local password")
            with mock.patch.dict(os.environ, PGPASSWORD="pencil", PGDATABASE="isochron"):
                self.assertEqual(["3|5|273"], nodes[0].sql(
                    "SELECT count(*), (SELECT added FROM altered WHERE id = 3), "
                    "(SELECT sum(fresh) FROM spread) FROM counted", user="r_login"))
            self.doCleanups()

    def test_lone_node_stopped(self):
        self.check(1, "stopped")

    def test_lone_node_killed(self):
        self.check(1, "killed")

    def test_cluster_stopped(self):
        self.check(3, "stopped")

    def test_cluster_killed(self):
        self.check(3, "killed")


if __name__ == "__main__":
    unittest.main()
