"""Runs `isochron scale` with small nodes. Its figures follow from the seed.

Usage: scale_test.py ISOCHRON
"""

import json
import signal
import subprocess
import sys
import unittest

SCALE = [sys.argv.pop(1), "scale", "--cores", "0.07", "--tenants", "120"]


def scale(flags):
    """Returns the JSON and the chart."""
    done = subprocess.run(
        [*SCALE, "--json", *flags.split()], capture_output=True, text=True, timeout=500, check=False
    )
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout), done.stderr


def splits_of(result):
    return [split for interval in result["intervals"] for split in interval["splits"]]


class ScaleTest(unittest.TestCase):
    def test_more_nodes_raise_the_rate_and_get_leaders(self):
        result, chart = scale("--nodes 3,6 --step 30s")
        self.assertEqual(sum(result["intervals"][0]["leaders"]), 1)
        three, six = result["steps"]
        self.assertGreater(six["rate"], 1.4 * three["rate"], chart)
        self.assertEqual(six["leading_nodes"], 6, chart)
        self.assertGreaterEqual(len(splits_of(result)), 5)
        for split in splits_of(result):
            self.assertEqual(split["cause"], "load")
            self.assertLess(split["share_cut"], 0.05)
        self.assertTrue(result["ok"])
        self.assertAlmostEqual(
            5 * sum(interval["rate"] for interval in result["intervals"]) / result["transfers"], 1,
            delta=0.03,
        )
        for text in "Real:", "Modelled:", "for load: node", "█", "No money was lost":
            self.assertIn(text, chart)
        self.assertLessEqual(max(map(len, chart.splitlines())), 80)

    def test_work_without_tenants_stays_whole_and_says_why(self):
        result, chart = scale("--nodes 6 --step 25s --across 100")
        self.assertEqual(splits_of(result), [], chart)
        self.assertIn("would use both halves", result["intervals"][-1]["not_split"])
        self.assertEqual(chart.count("would use both halves"), 1, chart)

    def test_a_seed_repeats_its_run(self):
        first, same, other = (scale(f"--nodes 3 --step 5s --seed {seed}")[0] for seed in (7, 7, 8))
        self.assertEqual(first, same)
        self.assertNotEqual(first["intervals"], other["intervals"])

    def test_an_interrupted_run_checks_the_books(self):
        with subprocess.Popen(
            [*SCALE, "--step", "10m"], stdout=subprocess.PIPE, text=True,
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        ) as process:
            try:
                next(line for line in process.stdout if "█" in line)
                process.send_signal(signal.SIGINT)
                self.assertIn("No money was lost", process.stdout.read())
                self.assertEqual(process.wait(), 0)
            finally:
                process.kill()


if __name__ == "__main__":
    unittest.main()
