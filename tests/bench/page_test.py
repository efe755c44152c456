"""`scripts/bench page` rewrites the sections that gave figures, and leaves the others alone.

A shell script stands in for the executable, and prints canned figures.
"""

import contextlib
import io
import json
import re
import subprocess
import sys
import tempfile
import unittest
from dataclasses import replace
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "bench" / "page"))
import page  # noqa: E402
from sections import SECTIONS, Peer, Section  # noqa: E402

PAGE = """Before.
<!-- scripts/bench page first -->
old first
<!-- end of first -->
Between.
<!-- scripts/bench page second -->
old second
<!-- end of second -->
After.
"""
README = "| figure | result |\n| a commit | 9 ms |\n| another | 7 |\n"
FIGURES = json.dumps([
    {"figure": "commit", "unit": "us", "value": 1234.5, "reference": "a sync",
     "reference_value": 617.0, "ratio": 2.0008, "met": False},
    {"figure": "idle", "unit": "MB", "value": 1.2345},
])
TABLE = """| figure | result | reference | ratio |
|---|---|---|---|
| commit | 1,234 µs | a sync: 617 µs | 2.00x |
| idle | 1.23 MB | | |
"""
FIRST = Section("paxos", "--seconds 1", headlines={"a commit": lambda lines: lines[0]["unit"]})


class Rewriting(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch("os.sync"))
        self.page, self.readme = self.root / page.PAGE, self.root / "README.md"
        self.page.parent.mkdir(parents=True)
        self.page.write_text(PAGE, "utf-8")
        self.readme.write_text(README, "utf-8")

    def write(self, benchmark, first=FIRST):
        """Runs both sections. `benchmark` is the shell code of the first, and the second works."""
        isochron = self.root / "tuned/bench/isochron"
        isochron.parent.mkdir(parents=True, exist_ok=True)
        isochron.write_text(
            f"#!/bin/sh\ncase $2 in\npaxos) {benchmark};;\ntransactions) echo '{FIGURES}';;\n"
            "*) echo isochron 1.2.3;;\nesac\n", "utf-8")
        isochron.chmod(0o755)
        sections, errors = {"first": first, "second": Section("transactions")}, io.StringIO()
        with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(errors):
            return page.write_sections(self.root, sections, self.root / "tuned"), errors.getvalue()

    def check_failure(self, why, *arguments):
        self.assertEqual(self.write(*arguments),
                         (1, f"bench: the section first is unchanged: {why}.\n"))
        text = self.page.read_text("utf-8")
        self.assertEqual(text.partition("Between")[0], PAGE.partition("Between")[0])
        self.assertIn(f"{TABLE}\n<!-- end of second -->\nAfter.\n", text)
        self.assertEqual(self.readme.read_text("utf-8"), README)

    def test_a_benchmark_that_misses_a_target_gives_its_figures(self):
        for _ in range(2):
            self.assertEqual(self.write(f"echo '{FIGURES}'; exit 1"),
                             (0, "bench: a figure of 'paxos --seconds 1' misses its bound.\n"))
            self.assertRegex(
                self.page.read_text("utf-8"),
                r"\ABefore.\n<!-- scripts/bench page first -->\n\n"
                r"Release 1.2.3, preset `tuned`, on \d+ cores of [^|]+:\n\n"
                rf"    isochron bench paxos --seconds 1\n\n{re.escape(TABLE)}\n"
                r"<!-- end of first -->\nBetween.\n",
            )
            self.assertEqual(self.readme.read_text("utf-8"), README.replace("9 ms", "us"))

    def test_a_benchmark_without_figures_leaves_its_section(self):
        self.check_failure("its benchmark failed with status 1", "exit 1")
        self.check_failure("its benchmark failed with status 2", f"echo '{FIGURES}'; exit 2")
        self.check_failure("there are no figures", "echo []")
        self.check_failure("it lacks the figure 'value'", """echo '[{"figure": "a"}]'""")
        self.check_failure("a figure is nan", f"echo '{FIGURES.replace('1.2345', 'NaN')}'")

    def test_a_missing_peer_leaves_its_section(self):
        needy = replace(FIRST, peers=(Peer("etcd", lambda: None),))
        self.check_failure("it needs etcd", f"echo '{FIGURES}'", needy)

    def test_a_benchmark_that_hangs_is_ended(self):
        with mock.patch.object(page, "MINUTES_MAX", 0), self.assertRaisesRegex(page.Failure, "end"):
            page.run(["sleep", "1000"], None, str(self.root))

    def test_lost_money_is_no_figure(self):
        lost = {"figure": "money that was lost, or transfers that failed", "value": 1, "unit": ""}
        self.check_failure("money was lost, or a transfer failed", f"echo '{json.dumps([lost])}'",
                           replace(FIRST, table=SECTIONS["growth"].table))

    def test_large_clusters_have_a_column_for_each_size(self):
        lines = [{"figure": f"{nodes}x100: {name}", "value": nodes * factor, "unit": unit}
                 for nodes in (10, 30)
                 for name, factor, unit in (("partners", 0.5, "nodes"), ("heap", 2, "MB"))]
        self.assertEqual(SECTIONS["large-clusters"].table(lines).splitlines(), [
            "| figure | 10 nodes | 30 nodes |", "|---|---|---|", "| partners | 5 | 15 |",
            "| heap | 20 MB | 60 MB |"])


class Manual(unittest.TestCase):
    def test_the_page_has_the_markers_of_all_sections_and_no_others(self):
        text = (ROOT / page.PAGE).read_text("utf-8")
        pairs = re.findall(r"<!-- scripts/bench page (\S+) -->\n[^<]*<!-- end of \1 -->\n", text)
        self.assertCountEqual(pairs, SECTIONS)
        self.assertEqual(text.count("<!--"), 2 * len(SECTIONS))

    def test_a_section_writes_each_figure_of_the_readme(self):
        figures = (ROOT / "README.md").read_text("utf-8").partition("|---|---|\n")[2]
        labels = re.findall(r"(?m)^\| (.+) \| .+ \|$", figures.partition("\n\n")[0])
        self.assertCountEqual(labels, [row for one in SECTIONS.values() for row in one.headlines])

    def test_bad_input_gets_one_sentence(self):
        for arguments in (["page", "nothing"], ["page", "--", "--seconds"], ["--from", "nowhere"]):
            done = subprocess.run(
                [ROOT / "scripts/bench", *arguments], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertRegex(done.stderr, r"\Abench: [^\n]+\.\n\Z")


if __name__ == "__main__":
    unittest.main()
