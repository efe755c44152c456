"""Smoke test of `isochron bench paxos`: it reports every figure and leaves nothing behind.

Usage: paxos_test.py ISOCHRON

The values are not checked, because that needs an idle machine.
"""

import json
import os
import subprocess
import sys
import tempfile
import unittest

ISOCHRON = sys.argv.pop(1)

# A part of each figure's name, in output order. etcd's figure appears only if etcd is installed.
FIGURES = [
    "commit, one client",
    "idle groups on three nodes, CPU",
    "idle groups on three nodes, memory",
    "an idle replica, memory",
    "memory, the last tenth",
    "proposals of 200 bytes",
    "hand-over",
    "fail-over",
    "restart",
    "snapshot",
    "proposals while a snapshot is sent",
]


class Smoke(unittest.TestCase):
    def test_every_figure_is_measured_and_nothing_stays(self):
        with tempfile.TemporaryDirectory() as folder:
            done = subprocess.run(
                [
                    ISOCHRON, "bench", "paxos", "--seconds", "0.2", "--groups", "50",
                    "--megabytes", "64", "--proposals", "2000", "--data", folder, "--json",
                ],
                capture_output=True,
                text=True,
                timeout=540,
                stdin=subprocess.DEVNULL,
            )
            self.assertIn(done.returncode, (0, 1), done.stderr)
            lines = [
                line for line in json.loads(done.stdout) if "etcd" not in line.get("reference", "")
            ]
            self.assertEqual(len(lines), len(FIGURES), done.stdout)
            for line, figure in zip(lines, FIGURES):
                self.assertIn(figure, line["figure"])
                self.assertGreater(line["value"], 0, line)
            self.assertEqual(os.listdir(folder), [])


if __name__ == "__main__":
    unittest.main()
