"""The comparison with PostgreSQL runs every workload, and reports all its figures.

Usage: standbys_test.py ISOCHRON
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ISOCHRON = os.path.abspath(sys.argv.pop(1))
BENCH = Path(__file__).parents[2] / "bench" / "standbys" / "standbys_bench.py"
SMALL = "--seconds=1 --rounds=1 --warm-up=0 --rest=0 --clients=2 --scale=1 --rows=1000 --items=300"


@unittest.skipUnless(
    os.geteuid() == 0 and shutil.which("sysbench") and shutil.which("pg_ctlcluster"),
    "needs root, sysbench and PostgreSQL",
)
class Standbys(unittest.TestCase):
    def test_all_figures_are_reported(self):
        with tempfile.NamedTemporaryFile() as out:
            subprocess.run(
                [sys.executable, "-B", BENCH, ISOCHRON, *SMALL.split(), "--json", out.name],
                check=True,
            )
            lines = json.load(out)
        self.assertEqual(len(lines), 11 * 4 + 3 * 2)
        for line in lines:
            wanted = ["ratio", "cpu_ms"]
            if not line["work"].endswith("-load"):
                wanted += ["rate", "switches", "first_cpu_ratio"]
                wanted += ["messages"] * (line["server"] != "PostgreSQL")
            self.assertTrue(all(line[key] > 0 for key in wanted), line)


if __name__ == "__main__":
    unittest.main()
