"""Runs `isochron paper` in its small form. It checks only bounds that no machine can beat."""

import json
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

from node_process import LIMIT, until

ISOCHRON = sys.argv.pop(1)
COMMIT_WAIT_MS = 8


class PaperTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.page = self.folder / "paper.html"

    def start(self, *flags):
        process = self.enterContext(subprocess.Popen(
            [ISOCHRON, "paper", *flags], cwd=self.folder, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(process.terminate)
        return process

    def measure(self, name, ran_on="real processes"):
        """Checks the page, and returns the values of its plots."""
        process = self.start("--quick", "--json", "--only", name)
        output, errors = process.communicate(timeout=5 * LIMIT)
        self.assertEqual(process.returncode, 0, errors)
        self.assertEqual(list(self.folder.iterdir()), [self.page])
        html = self.page.read_text("utf-8")
        self.assertIn(ran_on, html)
        self.assertNotRegex(html, r"src=|<link|<script|href='[^#]|\bnan\b|\binf\b")
        plots = json.loads(output)[name]["plots"]
        self.findings = json.loads(output)[name]["findings"]
        for finding in self.findings:
            self.assertEqual(finding["same"], finding["mark"] == "same")
            self.assertIn(f">{finding['mark']}</span><td>", html)
            if finding["mark"] != "illustration":
                self.assertGreater(finding["figures"]["here"]["deviation"], 0, finding)
        drawn = [ElementTree.fromstring(svg) for svg in re.findall(r"<svg.*?</svg>", html, re.S)]
        self.assertCountEqual([svg[0].text for svg in drawn], plots)
        return {title: {line: dict(points) for line, points in plot.items()}
                for title, plot in plots.items()}


class QuickTest(PaperTest):
    def test_table4(self):
        means = self.measure("table4")["Two-phase commit: mean latency"]
        self.assertEqual(means["Spanner"], {"1": 17.0, "2": 24.5, "5": 31.5, "10": 30.0})
        self.assertGreaterEqual(min(means["Isochron"].values()), COMMIT_WAIT_MS)

    def test_figure6(self):
        plots = self.measure("figure6", "simulated time")
        sawtooth = plots["Epsilon of one machine, between polls"]["Isochron"].values()
        self.assertAlmostEqual(min(sawtooth), 1, delta=0.5)
        self.assertAlmostEqual(max(sawtooth), 7, delta=0.3)
        self.assertEqual([finding["mark"] for finding in self.findings], 3 * ["illustration"])

    def test_a_failed_experiment_names_its_step(self):
        too_long_for_a_subfolder = 2040 * "./"
        process = self.start("--json", "--only", "table4", "--data", too_long_for_a_subfolder)
        output, _ = process.communicate(timeout=LIMIT)
        self.assertEqual(process.returncode, 1)
        failure = json.loads(output)["table4"]["failure"]
        self.assertRegex(failure, "^starting a cluster of 3: cannot make a folder .* too long$")
        self.assertIn(failure, self.page.read_text("utf-8"))

    def test_bad_flags_are_refused_before_anything_runs(self):
        for flags in ("--only table5", "--html no/paper.html", "--data no", "--plots no"):
            process = self.start(*flags.split())
            output, errors = process.communicate(timeout=LIMIT)
            self.assertEqual((process.returncode, output, errors.count("\n")), (2, "", 1), flags)
            self.assertEqual(list(self.folder.iterdir()), [])

    def test_an_interrupt_removes_the_data_and_keeps_the_old_page(self):
        old = "<title>The Spanner paper, repeated with Isochron</title>"  # Any other is refused.
        self.page.write_text(old)
        process = self.start("--quick")
        until("a node", lambda: list(self.folder.glob("*/node1/isochron.log")))
        process.send_signal(signal.SIGTERM)
        process.communicate(timeout=LIMIT)  # A node that lived on would keep the pipe open.
        self.assertEqual(process.returncode, 1)
        self.assertEqual(list(self.folder.iterdir()), [self.page])
        self.assertEqual(self.page.read_text(), old)


class LongTest(PaperTest):
    def test_table3(self):
        plots = self.measure("table3")
        for replicas in "135":
            self.assertGreaterEqual(plots["Write: latency"]["Isochron"][replicas], COMMIT_WAIT_MS)
            self.assertGreater(plots["Snapshot read: throughput"]["Isochron"][replicas], 0)
        self.assertIn("Read-only transactions scale: 5 replicas serve 2.3 times as many as 1.",
                      [finding["paper"] for finding in self.findings])

    def test_figure5(self):
        rates = self.measure("figure5")["A zone dies: reads a second"]
        self.assertCountEqual(rates, ["non-leader", "leader-soft", "leader-hard"])
        self.assertEqual(min(rates["leader-hard"].values()), 0)

    def test_table6(self):
        means = self.measure("table6")["Across a continent: mean latency"]["Isochron"]
        self.assertGreaterEqual(means["single-site commit"], 50)
        self.assertGreaterEqual(means["multi-site commit"], 50)


if __name__ == "__main__":
    unittest.main()
