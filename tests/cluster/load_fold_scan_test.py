"""A node loads rows, folds them into row files, changes and scans them, and ends in order.

Usage: load_fold_scan_test.py ISOCHRON

It is small enough for the address sanitizer, whose reports and leaks change the node's exit status.
"""

import re
import sys
import tempfile
import unittest
import urllib.request
from collections import Counter
from decimal import Decimal

from layout import expect_row_files
from node_process import Node, until

ISOCHRON = sys.argv.pop(1)
ROWS = 1200
COLUMNS = """(id int PRIMARY KEY, n int, price numeric(9, 2), huge numeric, ratio float8, note text,
              day date, tags int[], doc jsonb)"""
SOURCE = """SELECT id, id % 7, id / 100.0, 10::numeric ^ 40 + id, id / 4.0,
                   CASE WHEN id % 5 > 0 THEN repeat('word ' || id % 11, id % 40) END,
                   date '2020-01-01' + id % 300, ARRAY[id, -id], jsonb_build_object('k', id % 3)
            FROM generate_series({}) id"""


def note_of(number):
    return f"word {number % 11}" * (number % 40) if number % 5 else None


class LoadFoldScan(unittest.TestCase):
    def setUp(self):
        self.node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
        self.addCleanup(self.node.end)
        self.sql = self.node.sql

    def start(self):
        self.node.start("--tiny-files")
        until("the node answers", self.node.answers)

    def has_folded(self):
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://{self.node.host}:{self.node.ports[2]}/metrics") as metrics:
            return re.search(rb"(?m)^isochron_paxos_rows_folded_total\S* [1-9]", metrics.read())

    def expect(self, table, n_of):
        """`n_of` has the column n of each row, by its id."""
        ids = sorted(n_of)
        notes = [note for note in map(note_of, ids) if note is not None]
        groups = sorted(Counter(n_of.values()).items())
        for query, rows in {
            "SELECT count(*), sum(price), sum(huge)::numeric(60), (sum(ratio) * 4)::int FROM {}":
                [(len(ids), f"{Decimal(sum(ids)) / 100:.2f}", len(ids) * 10**40 + sum(ids),
                  sum(ids))],
            "SELECT n, count(*) FROM {} GROUP BY 1 ORDER BY 1": groups,
            "SELECT count(note), sum(length(note)), count(DISTINCT note) FROM {}":
                [(len(notes), sum(map(len, notes)), len(set(notes)))],
            "SELECT id FROM {} WHERE note LIKE '%d 10w%' AND day < '2020-02-01' ORDER BY id DESC":
                [(i,) for i in ids[::-1] if "d 10w" in (note_of(i) or "") and i % 300 < 31],
            "SELECT id, tags[2], doc ->> 'k' FROM {} ORDER BY ratio DESC LIMIT 3":
                [(i, -i, i % 3) for i in ids[:-4:-1]],
            "SELECT count(*) FROM {0} a JOIN {0} b ON b.id = a.n":
                [(sum(n in n_of for n in n_of.values()),)],
            "SELECT id, n FROM {} WHERE id IN (9, 10, 13, 1199) ORDER BY 1":
                [(i, n_of[i]) for i in (9, 10, 13, 1199) if i in n_of],
        }.items():
            self.assertEqual(["|".join(map(str, row)) for row in rows],
                             self.sql(query.format(table)), query)

    def test_rows_in_files_are_read_rightly(self):
        self.start()
        self.sql(f"CREATE TABLE loaded {COLUMNS}; CREATE TABLE folded {COLUMNS}")
        self.sql(f"INSERT INTO loaded {SOURCE.format(f'1, {ROWS}')}")
        # The rows of the other table interleave, so its files overlap until they are folded.
        for first in range(1, 7):
            self.sql(f"INSERT INTO folded {SOURCE.format(f'{first}, {ROWS}, 6')}")
        until("rows are folded", self.has_folded)
        n_of = {number: number % 7 for number in range(1, ROWS + 1)}
        changed = {number: n + 100 * (number % 13 == 0) for number, n in n_of.items()
                   if number % 10}
        for table in ("loaded", "folded"):
            expect_row_files(self.sql, table, "n < 0")
            self.expect(table, n_of)
            self.sql(f"UPDATE {table} SET n = n + 100 WHERE id % 13 = 0")
            self.sql(f"DELETE FROM {table} WHERE id % 10 = 0")
            self.expect(table, changed)
        self.assertEqual(0, self.node.stop())
        self.start()
        for table in ("loaded", "folded"):
            self.expect(table, changed)
        self.assertEqual(0, self.node.stop())


if __name__ == "__main__":
    unittest.main()
