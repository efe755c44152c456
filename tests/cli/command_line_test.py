"""A wrong command line prints one sentence, exits with status 2 and leaves no files behind.

Usage: command_line_test.py ISOCHRON
"""

import json
import os
import subprocess
import sys
import tempfile
import unittest

ISOCHRON = sys.argv.pop(1)
HISTORIES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "workload", "histories")
GOOD = os.path.join(HISTORIES, "list-good-concurrent.edn")
MISSING = os.path.join(HISTORIES, "timestamps-missing.edn")


def run(*arguments, cwd=None):
    """Runs isochron and returns the finished process, with its output as text."""
    return subprocess.run(
        [ISOCHRON, *arguments], capture_output=True, text=True, timeout=60, cwd=cwd,
        stdin=subprocess.DEVNULL,
    )


class WrongInput(unittest.TestCase):
    """Each row holds the arguments and the text expected in the error message."""

    ROWS = [
        (["help", "bnak"], "did you mean bank?"),
        (["bank", "--nosuch"], "see isochron bank --help"),
        (["standby", "status", "--nosuch"], "see isochron standby status --help"),
        (["shards", "127.0.0.1:1", "--at", "127.0.0.1:2"], "either --at or the address"),
        (["tpcc", "", "--at", "127.0.0.1:1"], "load"),
        (["nosuch"], "nosuch"),
        (["--nosuch"], "--nosuch"),
        (["truetime", "--nosuch"], "--nosuch"),
        (["truetime", "surplus"], "surplus"),
        (["truetime", "--source", "gps"], "no time source 'gps': it is chrony, cluster or fixed"),
        (["truetime", "--source"], "--source"),
        (
            ["truetime", "--source", "fixed", "--epsilon", "abc", "--once"],
            "'abc' is not a duration",
        ),
        (["truetime", "--source", "fixed", "--epsilon=-1ms", "--once"], "'-1ms' is negative"),
        (["truetime", "--source", "fixed", "--epsilon", "-1ms", "--once"], "-1ms"),
        (["truetime", "--source", "fixed", "--epsilon", "10", "--once"], "'10' has no unit"),
        (
            ["truetime", "--once", "--chrony", "/nonexistent/chronyd.sock"],
            "/nonexistent/chronyd.sock",
        ),
        (["truetime", "--once", "--json", "--chrony", "127.0.0.1:1"], "127.0.0.1:1"),
        (["truetime", "--once", "--chrony", "nowhere"], "nowhere"),
        (["truetime", "--once", "--chrony", "127.0.0.1:99999"], "127.0.0.1:99999"),
        (["truetime", "--once", "--chrony", "/dev/null"], "/dev/null"),
        (["truetime", "wait", "--epsilon", "abc"], "'abc' is not a duration"),
        (["truetime", "wait", "--epsilon=-1ms"], "'-1ms' is negative"),
        (["truetime", "wait", "--epsilon", "10"], "'10' has no unit"),
        (["truetime", "wait", "--epsilon", "1ms,,2ms"], "'' is not a duration"),
        (["truetime", "wait", "--commits", "0"], "--commits is from 1 to 100000"),
        (["truetime", "wait", "--commits", "many"], "many"),
        (["demo", "--nodes", "0"], "1 to 9 nodes, not 0"),
        (["demo", "--shards", "0"], "1 to 127 shards, not 0"),
        (["demo", "--zones", "0"], "zones, not 0"),
        (["demo", "--epsilon", "1"], "'1' has no unit"),
        (["demo", "--data", "/proc/nosuch"], "cannot make the directory /proc/nosuch"),
        (["start", "--time", "sundial"], "there is no time source 'sundial'"),
        (["start", "--time", "fixed:1"], "'1' has no unit"),
        (["start", "--time", "fixed:1ms", "--listen", "nowhere"], '"nowhere" is not an address'),
        (["start", "--time", "fixed:1ms", "--listen", "0.0.0.0:0"], "--advertise HOST:PORT"),
        (
            [
                "start", "--time", "fixed:1ms", "--listen", "127.0.0.1:0", "--sql", "",
                "--http", "", "--shards", "0",
            ],
            "not 0",
        ),
        (
            [
                "start", "--time", "fixed:1ms", "--listen", "127.0.0.1:0", "--sql", "",
                "--http", "", "--replicas", "99",
            ],
            "not 99",
        ),
        (
            [
                "start", "--time", "fixed:1ms", "--listen", "127.0.0.1:0", "--sql", "",
                "--http", "", "--copy-rate=-1",
            ],
            "not at -1",
        ),
        (
            [
                "start", "--time", "fixed:1ms", "--listen", "127.0.0.1:0", "--sql", "",
                "--http", "", "--erase-after", "5",
            ],
            "at least 60 seconds",
        ),
        (
            [
                "start", "--time", "chrony:/nonexistent/chronyd.sock", "--listen", "127.0.0.1:0",
                "--sql", "", "--http", "",
            ],
            "no chronyd answers",
        ),
        (["start", "--config", "/nonexistent/isochron.toml"], "/nonexistent/isochron.toml"),
        (["scale", "--nodes", "6,3"], "rising numbers from 3 to 24"),
        (["scale", "--nodes", "2"], "rising numbers from 3 to 24"),
        (["scale", "--step", "7s"], "a multiple of 5s"),
        (["scale", "--tenants", "0"], "--tenants is from 1 to 500"),
        (["scale", "--across", "nan"], "--across is from 0 to 100"),
        (["scale", "--cores", "0"], "--cores is from 0.03 to 1"),
        (["bench"], "name a benchmark"),
        (["bench", "nosuch"], "nosuch"),
        (["bench", "paxos", "surplus"], "surplus"),
        (
            ["bench", "paxos", "--only", "nosuch"],
            "there is no figure 'nosuch': the figures are commit",
        ),
        (["bench", "paxos", "--only", "idle,"], "empty name"),
        (["bench", "paxos", "--seconds", "0"], "--seconds is from 0.1 to 600"),
        (["bench", "paxos", "--groups", "0"], "--groups is from 1 to 20000"),
        (["bench", "paxos", "--groups", "many"], "many"),
        (["bench", "paxos", "--outstanding", "0"], "--outstanding is from 1 to 4096"),
        (["bench", "paxos", "--value-bytes", "0"], "--value-bytes is from 1 to 32768"),
        (["bench", "paxos", "--megabytes", "1"], "--megabytes is from 64 to 16384"),
        (["bench", "paxos", "--proposals", "1"], "--proposals is from 1000 to 100000000"),
        (["bench", "paxos", "--data", "/nonexistent"], "no folder can be made in '/nonexistent'"),
        (["sim"], "sim needs --scenario"),
        (["sim", "--scenario", "nosuch"], "there is no scenario 'nosuch'"),
        (["sim", "--scenario", "bnak"], "did you mean bank?"),
        (["sim", "--show", "tx-commit-wait"], "did you mean TX-COMMIT-WAIT?"),
        (["sim", "--show", "adopt"], "did you mean PX-ADOPT?"),
        (["sim", "--scenario", "paxos", "--without", "PX-LAESE"], "did you mean PX-LEASE?"),
        (["sim", "--scenario", "truetime,"], "empty name"),
        (["sim", "--scenario", "truetime", "--seeds", "9-1"], "'9-1' is an empty range of seeds"),
        (["sim", "--scenario", "truetime", "--seeds", "x"], "'x' is not a range of seeds"),
        (
            ["sim", "--scenario", "truetime", "--without", "TT-NOSUCH"],
            "no switch for a rule 'TT-NOSUCH'",
        ),
        (
            ["sim", "--scenario", "truetime", "--seeds", "1-2", "--trace", "t"],
            "one scenario and one seed",
        ),
        (
            ["sim", "--scenario", "truetime", "--seeds", "1", "--trace", "/nonexistent/t"],
            "'/nonexistent/t' cannot be written",
        ),
        (["check"], "check needs the FILE of a history"),
        (["check", "a", "b"], "b"),
        (["check", "/nonexistent/h.edn"], "the history '/nonexistent/h.edn' cannot be read"),
        (["check", "/"], "the history '/' cannot be read"),
        (["check", "/dev/null"], "the history '/dev/null' is empty"),
        (["check", "-"], "-: the history has no transaction"),
        (
            ["check", GOOD, "--model", "perfect"],
            "there is no model 'perfect': it is one of strict-serializable",
        ),
        (["check", GOOD, "--format", "xml"], "there is no format 'xml'"),
        (["check", GOOD, "--format", "json"], "line 1, column 1: not JSON"),
        (["check", GOOD, "--registers", "fast"], "registers cannot be 'fast'"),
        (["check", GOOD, "--examples", "0"], "--examples is from 1 to 1000"),
        (["check", GOOD, "--examples", "x"], "x"),
        (
            ["check", GOOD, "--timestamps", "--model", "read-committed"],
            "which read-committed does not promise",
        ),
        (
            ["check", GOOD, "--timestamps", "--registers", "sequential"],
            "--registers is for histories without",
        ),
        (["check", MISSING, "--timestamps"], "T0 of process 0 (w x 1) has no commit-timestamp"),
    ]

    def test_gets_one_sentence_and_status_2(self):
        with tempfile.TemporaryDirectory() as folder:
            for arguments, sentence in self.ROWS:
                with self.subTest(arguments=arguments):
                    done = run(*arguments, cwd=folder)
                    self.assertEqual(done.returncode, 2, done)
                    self.assertEqual(done.stdout, "")
                    self.assertEqual(done.stderr.count("\n"), 1, done.stderr)
                    self.assertTrue(done.stderr.startswith("isochron: "), done.stderr)
                    self.assertIn(sentence, done.stderr)
                    self.assertEqual(os.listdir(folder), [])


class RightInput(unittest.TestCase):
    def test_help_and_version_are_no_errors(self):
        for arguments in (
            ["--help"], ["truetime", "--help"], ["sim", "--help"], ["check", "--help"],
            ["--version"],
        ):
            with self.subTest(arguments=arguments):
                done = run(*arguments)
                self.assertEqual((done.returncode, done.stderr), (0, ""))
                self.assertIn("sochron" if "--version" in arguments else "--help", done.stdout)

    def test_help_and_version_are_commands_too(self):
        alone = run()
        self.assertEqual((2, ""), (alone.returncode, alone.stdout))
        self.assertEqual(run("help").stdout, alone.stderr)
        self.assertRegex(alone.stderr, r"First steps:\n +demo ")
        self.assertEqual(run("--version").stdout, run("version").stdout)
        for command in (["demo"], ["backup"], ["standby", "start"]):
            shown = run(*command, "--help").stdout
            self.assertIn(f"Usage: isochron {' '.join(command)}", shown)
            self.assertEqual(shown, run("help", *command).stdout)
            self.assertEqual(shown, run(*command, "-h").stdout)

    def test_a_flag_without_effect_gets_a_warning(self):
        done = run("truetime", "--source", "fixed", "--chrony-conf", "c", "--once")
        self.assertEqual((0, "WARNING: --chrony-conf has no effect with --source fixed\n"),
                         (done.returncode, done.stderr))

    def test_each_command_warns_of_the_flags_that_it_leaves_unused(self):
        seed = ["sim", "--scenario", "truetime", "--seeds", "1"]
        sql = ["sql", "127.0.0.1:1", "-c", "select 1"]
        # The benchmarks stop at the folder, and the node at its secret.
        bench = ["--data", "/dev/null/folder", "--seconds", "1", "--only"]
        for arguments, warnings in [
            (["sim", "--list", "--json", "--seeds", "2"], ["--json", "--seeds"]),
            (["sim", "--list"], []),
            ([*seed, "--trace", "-", "--twice"], ["--twice"]),
            ([*seed, "--story", "--probes"], ["--probes"]),
            ([*seed, "--twice", "--probes"], []),
            ([*sql, "--json", "-x"], ["-x"]),
            ([*sql, "--csv", "-At"], ["-A"]),
            ([*sql, "-F;"], ["-F"]),
            ([*sql, "-F;", "-A"], []),
            ([*sql, "-F;", "-c", "\\a"], []),
            (["playground", "--chapter", "one-slot", "--seed", "7"], ["--seed"]),
            (["playground", "--chapter", "one-slot", "--seed", "7", "--actions", "dice"], []),
            ([*sql, "-W", "-w"], ["-w"]),
            ([*sql, "-w"], []),
            (["start", *bench[:2], "--time", "fixed:1ms", "--join", "127.0.0.1:1", "--shards", "2",
              "--join-secret-file", "/dev/null/secret"], ["--shards"]),
            (["bench", "paxos", *bench, "commit,restart", "--megabytes", "64"], ["--seconds"]),
            (["bench", "transactions", *bench, "latency"], ["--seconds"]),
            (["bench", "transactions", *bench, "latency,hot-key"], []),
            (["recover", "--from", "/dev/null/folder", "--accept-data-loss"],
             ["--accept-data-loss"]),
        ]:
            with self.subTest(arguments=arguments):
                lines = run(*arguments).stderr.splitlines()
                self.assertEqual(warnings, [one.split()[1] for one in lines if "no effect" in one])

    def test_a_part_of_an_address_that_a_flag_replaces_gets_a_warning(self):
        for address, warnings in [
            ("localhost:2", ["the host localhost has no effect with -h",
                             "the port 2 has no effect with -p"]),
            (":2", ["the port 2 has no effect with -p"]),
            ("127.0.0.1:1", []),
            ("postgresql://localhost:2", []),
        ]:
            with self.subTest(address=address):
                done = run("sql", "--at", address, "-h", "127.0.0.1", "-p", "1", "-c", "select 1")
                self.assertEqual([f"WARNING: {one}" for one in warnings],
                                 [one for one in done.stderr.splitlines() if "no effect" in one])
        done = run("sql", "--at", "[::1]:1", "-h", "::1", "-c", "select 1")
        self.assertNotIn("no effect", done.stderr)

    def test_verbose_lines_stay_out_of_json(self):
        done = run("sim", "--scenario", "truetime", "--seeds", "1", "--json", "--verbose")
        self.assertTrue(json.loads(done.stdout)["ok"])
        self.assertIn("seed 1", done.stderr)

    def test_once_tells_programs_the_interval(self):
        done = run("truetime", "--source", "fixed", "--epsilon", "2ms", "--once", "--json")
        self.assertEqual(done.returncode, 0, done)
        picture = json.loads(done.stdout)
        self.assertEqual(picture["latest"] - picture["earliest"], 4_000_000)
        self.assertEqual(picture["epsilon"], 2_000_000)
        self.assertEqual(picture["state"], "synchronised")
        self.assertEqual(picture["source"], "fixed")
        self.assertIsInstance(picture["since"], int)
        self.assertIsInstance(picture["warnings"], list)

    def test_wait_never_returns_before_two_epsilon(self):
        done = run("truetime", "wait", "--epsilon", "0,1ms", "--commits", "5", "--json")
        self.assertEqual(done.returncode, 0, done)
        rows = json.loads(done.stdout)
        self.assertEqual([row["epsilon"] for row in rows], [0, 1_000_000])
        for row in rows:
            self.assertGreaterEqual(row["median"], 2 * row["epsilon"])

    def test_a_seed_gives_the_same_hash_with_and_without_a_trace(self):
        with tempfile.TemporaryDirectory() as folder:
            for scenario in ("truetime", "truetime-liar", "runtime"):
                with self.subTest(scenario=scenario):
                    plain = run("sim", "--scenario", scenario, "--seeds", "3", "--verbose")
                    traced = run(
                        "sim", "--scenario", scenario, "--seeds", "3",
                        "--trace", os.path.join(folder, "trace.txt"),
                    )
                    self.assertEqual((plain.returncode, traced.returncode), (0, 0), (plain, traced))
                    found = plain.stdout.split("hash ")[1].split()[0]
                    self.assertIn(f"hash {found}", traced.stderr)
                    with open(os.path.join(folder, "trace.txt"), encoding="utf-8") as trace:
                        self.assertGreater(len(trace.readlines()), 100)

    def test_a_violation_gives_status_1_and_a_command_that_replays_it(self):
        done = run("sim", "--scenario", "truetime", "--seeds", "1-50", "--without", "TT-BOUND")
        self.assertEqual(done.returncode, 1, done)
        self.assertIn("TT-CONTAINS", done.stdout)
        self.assertIn("FAILED", done.stdout)
        replay = done.stdout.split("replay: isochron ")[1].split("\n")[0].split()
        with tempfile.TemporaryDirectory() as folder:
            again = run(*replay, cwd=folder)
            self.assertEqual(again.returncode, 1)
            self.assertIn("TT-CONTAINS", again.stderr)

    def test_check_says_whether_a_history_is_valid(self):
        skew = os.path.join(HISTORIES, "list-g2-item.edn")
        stamped = os.path.join(HISTORIES, "timestamps-good-unknown.edn")
        for arguments, status in (
            ([GOOD], 0),
            ([skew], 1),
            ([skew, "--model", "snapshot-isolation"], 0),
            ([stamped, "--timestamps"], 0),
        ):
            with self.subTest(arguments=arguments):
                done = run("check", *arguments)
                self.assertEqual((done.returncode, done.stderr), (status, ""), done)
                told = run("check", *arguments, "--json")
                self.assertEqual(told.returncode, status)
                self.assertEqual(json.loads(told.stdout)["valid"], status == 0)

    def test_check_shows_the_cycle(self):
        done = run("check", os.path.join(HISTORIES, "list-g-single-realtime.edn"))
        self.assertIn("G-single-realtime\n", done.stdout)
        self.assertIn(
            "T0 -realtime-> T1: T0 ended (event 1) before T1 began (event 2)", done.stdout
        )


if __name__ == "__main__":
    unittest.main()
