"""Tests that the 22 queries of TPC-H give PostgreSQL's results, at a small scale.

Usage: tpch_test.py ISOCHRON
"""

import os
import sys
import unittest

import databases

sys.path.insert(0, os.path.join(databases.HERE, "..", "..", "bench", "sql"))
from tpch import QUERIES  # noqa: E402
from tpch_data import SCHEMA, Generator  # noqa: E402

ISOCHRON = sys.argv.pop(1)
# These conditions select no row of so little data, so the test widens them.
WIDER = {
    "p_container = 'MED BOX'": "p_container LIKE 'MED%'",
    "sum(l_quantity) > 300": "sum(l_quantity) > 250",
    "p_brand = 'Brand#34'": "p_brand >= 'Brand#34'",
}


@unittest.skipUnless(databases.HAS_POSTGRESQL, "PostgreSQL is not installed")
class Tpch(unittest.TestCase):
    def test_results_in_snapshots_and_under_locks(self):
        ours, = self.enterContext(databases.isochron(ISOCHRON, 1))
        theirs = self.enterContext(databases.postgresql())
        tables = Generator(scale=0.005, seed=1).tables()
        copies = "".join(f"COPY {name} FROM STDIN;\n{rows}\\.\n" for name, rows in tables.items())
        for database in (ours, theirs):
            database.psql(f"{SCHEMA}{copies}ANALYZE")
        self.assertEqual(22, len(QUERIES))
        for query in QUERIES:
            for narrow, wide in WIDER.items():
                query = query.replace(narrow, wide)
            with self.subTest(query.partition("\n")[0]):
                expected = theirs.psql(query)
                self.assertNotRegex(expected, r"\(0 rows\)|\n\n", "the data must answer each query")
                self.assertEqual(expected, ours.psql(query))
                script = f"""BEGIN; SET work_mem = '64kB';
                    DELETE FROM lineitem WHERE l_orderkey = 20001;
                    {query} ROLLBACK"""
                self.assertEqual(theirs.psql(script), ours.psql(script))


if __name__ == "__main__":
    unittest.main()
