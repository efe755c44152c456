"""The core's program runs the protocol's scenarios and the playground, and nothing of SQL.

Usage: core_test.py ISOCHRON CORE_PROGRAM [CLASS ...]. In the preset `core`, the two are the same.
"""

import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request

from node_process import LIMIT

WHOLE, CORE = sys.argv.pop(1), sys.argv.pop(1)
ROOT = pathlib.Path(__file__).resolve().parents[3]


class Commands(unittest.TestCase):
    def output(self, *command, status=0):
        done = subprocess.run(command, capture_output=True, encoding="utf-8", timeout=LIMIT)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stderr if status == 2 else done.stdout

    def scenarios(self, program):
        section = self.output(program, "sim", "--list").split("\n\n")[0]
        return [line.split()[0] for line in section.splitlines()]


class ProgramTest(Commands):
    def test_it_has_nothing_of_sql(self):
        symbols = self.output("llvm-nm-19", "--no-sort", CORE)
        self.assertTrue("_ZN3txn" in symbols)
        self.assertEqual(re.findall(r"_ZNK?3sql\S*", symbols)[:3], [])

    def test_the_commands_of_its_tour_work(self):
        page = (ROOT / "docs/internals/core.md").read_text()
        lines = re.findall(r"^isochron (sim [^#\n]*)", page, re.MULTILINE)
        self.assertGreater(len(lines), 3)
        for line in lines:
            with self.subTest(line):
                self.output(CORE, *line.split())

    def test_a_rule_whose_play_needs_sql_is_shown_in_a_scenario(self):
        self.assertRegex(self.output(CORE, "sim", "--show", "TX-COMMIT-WAIT"),
                         r"^bank, seed \d+, without TX-COMMIT-WAIT")

    def test_what_needs_sql_gets_one_sentence(self):
        listed = self.output(CORE, "sim", "--list")
        for flag, name in (("--scenario", "sql-bank"), ("--show", "SC-VERSIONED"),
                           ("--without", "NET-RELAY"), ("--show", "TX-REPLAY/locks"),
                           ("--show", "BK-CHAIN")):
            with self.subTest(name):
                self.assertNotIn(name, listed)
                self.assertRegex(self.output(CORE, "sim", flag, name, status=2),
                                 rf"\Aisochron: {name} needs nodes with SQL.*\n\Z")
        self.assertIn("outside the simulator",
                      self.output(CORE, "sim", "--show", "SH-FOUND", status=2))

    def test_it_explores_and_checks(self):
        self.assertIn("ok: all", self.output(CORE, "sim", "--explore", "learner"))
        self.output(CORE, "check", ROOT / "tests/workload/histories/list-g0.edn", status=1)

    def test_it_serves_the_playground(self):
        command = [CORE, "playground", "--port", "0"]
        server = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.addCleanup(server.send_signal, signal.SIGINT)
        address = re.search(r"http://127.0.0.1:\d+", server.stdout.readline())[0]
        with urllib.request.urlopen(f"{address}/run?chapter=one-slot", timeout=LIMIT) as reply:
            self.assertIn(b"Nothing is chosen yet", reply.read())


class BesideWholeTest(Commands):
    def test_it_has_every_scenario_without_sql(self):
        wanted = [name for name in self.scenarios(WHOLE) if not name.startswith("sql-")]
        self.assertEqual(self.scenarios(CORE), wanted)

    def test_a_seed_gives_the_same_run(self):
        flags = ("sim", "--scenario", "truetime,paxos,gossip,bank,election", "--seeds", "1")
        self.assertEqual(self.output(CORE, *flags), self.output(WHOLE, *flags))

    def test_the_preset_needs_neither_sql_nor_its_libraries(self):
        build = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.output("cmake", "-S", ROOT, "--preset", "core", "-B", build)
        commands = self.output("ninja", "-C", build, "-t", "commands", "all")
        self.assertTrue("libshardmaster.a" in commands)
        self.assertEqual(re.findall(r"\bsql/\S*|-l(?:sql|server)\S*", commands)[:3], [])
        cache = (build / "CMakeCache.txt").read_text()
        self.assertEqual(re.findall(r"pg_query|libpq|libicu|libxml2|stemmer|mpfr", cache), [])


if __name__ == "__main__":
    unittest.main()
