"""The ledger has a line for each long test and each planted bug, and no other.

Usage: ledger_test.py BUILD
"""

import sys
import unittest
from pathlib import Path

from check_kinds import kind_of
from ledger import ROOT, read_ledger
from long_tests import disagreements

BUILD = Path(sys.argv.pop(1))


class LedgerTest(unittest.TestCase):
    def test_it_agrees_with_the_tests_and_the_patches(self):
        self.maxDiff = None
        self.assertEqual([], disagreements(set(read_ledger()), BUILD), "run scripts/check --sync")

    def test_the_folders_of_the_checks_exist(self):
        folders = {(folder, check) for check in read_ledger()
                   for folder in kind_of(check).folders + kind_of(check).pages}
        self.assertEqual([], sorted(one for one in folders if not (ROOT / one[0]).exists()))


if __name__ == "__main__":
    unittest.main()
