"""Runs the benchmark of large work on a few rows, and makes the page's tables from its figures.

Usage: bulk_test.py ISOCHRON
"""

import json
import shutil
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / "bench" / n) for n in ("page", "bulk")]
import bulk_bench  # noqa: E402
from sections import SECTIONS  # noqa: E402

ISOCHRON = sys.argv.pop(1)
SMALL = "--rows 3000 --scale 1 --seconds 1 --rounds 1"


class Bulk(unittest.TestCase):
    def first_cells(self, name):
        section = SECTIONS[name]
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "figures.json")
        flags = f"{section.arguments} {SMALL} --json".split()
        with mock.patch.object(sys, "argv", ["bulk_bench.py", ISOCHRON, *flags, str(path)]):
            bulk_bench.main()
        rows = section.table(json.loads(path.read_text())).splitlines()[2:]
        return [row.split("|")[1].strip() for row in rows]

    def test_each_statement_has_both_sizes(self):
        self.assertEqual(list(bulk_bench.STEPS), self.first_cells("tenfold"))

    @unittest.skipUnless(shutil.which("pgbench"), "needs pgbench")
    def test_both_sides_of_each_pair_are_measured(self):
        self.assertEqual(["TPC-B beside a report", "a report beside TPC-B",
                          "TPC-B beside a restore", "a restore beside TPC-B"],
                         self.first_cells("beside"))


if __name__ == "__main__":
    unittest.main()
