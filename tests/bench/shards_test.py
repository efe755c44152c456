"""Runs part of the shards benchmark with small sizes, and with invalid flags.

Usage: shards_test.py ISOCHRON

The values are not checked, because that needs an idle machine.
"""

import json
import os
import subprocess
import sys
import tempfile
import unittest

ISOCHRON = sys.argv.pop(1)
BENCH = os.path.join(
    os.path.dirname(os.path.abspath(__file__)), "../../bench/shards/shards_bench.py"
)


def bench(*arguments):
    return subprocess.run(
        [sys.executable, "-B", BENCH, ISOCHRON, *arguments], capture_output=True, text=True,
        timeout=240, check=False,
    )


class Smoke(unittest.TestCase):
    def test_leads_change_hands(self):
        with tempfile.TemporaryDirectory() as folder:
            figures = os.path.join(folder, "figures.json")
            done = bench("--only", "leads", "--short", "--json", figures)
            self.assertIn(done.returncode, (0, 1), done.stderr)
            with open(figures, encoding="utf-8") as lines:
                self.assertGreater(json.load(lines)[0]["value"], 0)

    def test_hundreds_of_shards(self):
        done = bench("--only", "idle", "--short")
        self.assertIn(done.returncode, (0, 1), done.stderr)
        self.assertIn("300 idle shards on three nodes: memory", done.stdout)

    def test_an_unknown_figure_is_refused(self):
        done = bench("--only", "nothing")
        self.assertEqual(done.returncode, 2)
        self.assertIn("there is no figure 'nothing'", done.stderr)


if __name__ == "__main__":
    unittest.main()
