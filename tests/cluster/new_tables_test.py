"""A database's tables start in one shard, so that a transaction logs one entry.

Usage: new_tables_test.py ISOCHRON
"""

import re
import sys
import tempfile
import unittest
import urllib.request

import psycopg2
from node_process import Node

ISOCHRON = sys.argv.pop(1)
TABLES = ("accounts", "tellers", "branches", "history")
CATALOG_SHARD = 1


class NewTables(unittest.TestCase):
    def start(self, *flags):
        self.node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
        self.addCleanup(self.node.end)
        self.node.start("--replicas", "1", *flags)

    def create_tables(self, database="isochron"):
        """Returns a cursor in the database, and the shards of the new tables."""
        connection = psycopg2.connect(
            host=self.node.host, port=self.node.sql_port, user="isochron", dbname=database
        )
        self.addCleanup(connection.close)
        connection.autocommit = True
        cursor = connection.cursor()
        for table in TABLES:
            cursor.execute(f"CREATE TABLE {table} (id int PRIMARY KEY, n int)")
            cursor.execute(f"INSERT INTO {table} VALUES (1, 0)")
        cursor.execute("SELECT unnest(shards) FROM isochron.tables WHERE database = %s", [database])
        return cursor, {shard for (shard,) in cursor.fetchall()}

    def entries(self):
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://{self.node.host}:{self.node.ports[2]}/metrics") as page:
            text = page.read().decode()
        return sum(map(float, re.findall(r"^isochron_paxos_proposals_total\S* (\S+)", text, re.M)))

    def test_a_transaction_over_four_tables_logs_one_entry(self):
        self.start()
        cursor, shards = self.create_tables()
        self.assertEqual(1, len(shards))
        self.assertNotIn(CATALOG_SHARD, shards)
        before = self.entries()
        for _ in range(300):
            cursor.execute("BEGIN")
            for table in TABLES:
                cursor.execute(f"UPDATE {table} SET n = n + 1 WHERE id = 1")
            cursor.execute("COMMIT")
        # The node also writes a few rows of its own.
        self.assertIn(self.entries() - before, range(300, 400))

    def test_another_database_goes_to_another_shard(self):
        self.start()
        cursor, first = self.create_tables()
        cursor.execute("CREATE DATABASE second")
        _, second = self.create_tables("second")
        self.assertEqual(3, len(first | second | {CATALOG_SHARD}))

    def test_tables_can_be_spread(self):
        self.start("--spread-tables")
        self.assertEqual(len(TABLES), len(self.create_tables()[1]))


if __name__ == "__main__":
    unittest.main()
