"""The demo's program starts the simulator's, and builds that if it is missing.

Usage: launcher_test.py ISOCHRON ISOCHRON_WITHOUT_SIMULATOR
"""

import os
import pathlib
import pty
import shutil
import subprocess
import sys
import tempfile
import unittest

from node_process import LIMIT, until

WHOLE, SMALL = (pathlib.Path(sys.argv.pop(1)) for _ in range(2))
ROOT = pathlib.Path(__file__).resolve().parents[2]


def run(*command, **options):
    done = subprocess.run(command, capture_output=True, encoding="utf-8", timeout=LIMIT, **options)
    return done.returncode, done.stdout, done.stderr


def write_script(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


class SameCommandsTest(unittest.TestCase):
    def test_both_programs_answer_alike(self):
        for status, line in (
            (0, "--help"), (0, "help sim"), (0, "--help sim"), (0, "playground -h"),
            (0, "help paper"), (0, "generate --help"), (0, "sim --scenario bank --seeds 1"),
            (1, "sim --scenario truetime --without TT-BOUND"), (2, "sim"), (2, "sim -- --list"),
            (2, "sim --seeds"), (2, "smi"), (2, "paper --only nothing"),
        ):
            with self.subTest(line):
                answer = run(SMALL, *line.split())
                self.assertEqual(answer, run(WHOLE, *line.split()))
                self.assertEqual(answer[0], status, answer)

    def test_the_small_program_has_no_simulator(self):
        for program, has_it in ((SMALL, False), (WHOLE, True)):
            symbols = run("llvm-nm-19", "--no-sort", "--defined-only", program)[1]
            for namespace in ("_ZN10simulation", "_ZN9simulated"):
                self.assertEqual(namespace in symbols, has_it, namespace)


class MissingProgramTest(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(dir=SMALL.parent))
        self.checkout = pathlib.Path(folder)
        self.isochron = self.checkout / "build/quick/cli/isochron"
        self.isochron.parent.mkdir(parents=True)
        os.link(SMALL, self.isochron)

    def test_it_is_built_once_and_gets_all_input(self):
        write_script(self.checkout / "made", 'echo "$@" "$(cat)"; exit 7')
        write_script(self.checkout / "scripts/build", f"""echo building "$@"; cat
            install -D {self.checkout}/made {self.checkout}/build/quick/simulation/isochron""")
        note = "isochron: sim needs a second program, which is built first.\n"
        for errors in (note + "building quick isochron\n", ""):
            self.assertEqual(run(self.isochron, "sim", "--at", "a  b", input="typed"),
                             (7, "sim --at a  b typed\n", errors))

    def test_a_failed_build_is_reported(self):
        write_script(self.checkout / "scripts/build", "exit 1")
        status, output, errors = run(self.isochron, "playground")
        self.assertEqual((status, output), (2, ""))
        self.assertTrue(errors.endswith("playground could not be built\n"), errors)

    def test_a_copy_outside_a_checkout_names_the_target(self):
        status, output, errors = run(self.isochron, "bench", "paxos")
        self.assertEqual((status, output, errors.count("\n")), (2, "", 1))
        self.assertIn("isochron_with_benchmarks", errors)


class DemoScriptTest(unittest.TestCase):
    """Runs scripts/demo with a mock of the build and a mock of the program."""

    def setUp(self):
        self.checkout = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "scripts", self.checkout / "scripts")
        write_script(self.checkout / "scripts/setup", "")
        self.build = self.checkout / "build/release"
        write_script(self.build / "cli/isochron", f"echo demo >>{self.build}/steps; read -r _ || :")
        (self.build / "build.ninja").touch()
        (self.checkout / "cmake").mkdir()
        (self.checkout / "cmake/progress.py").write_text(
            "import os, subprocess, sys\n"
            "print(sys.argv[2], os.nice(0), file=open('steps', 'a'), flush=True)\n"
            "if os.path.exists('endless') and sys.argv[2] == 'isochron':\n"
            "    subprocess.run('echo $$ >compiler; exec sleep 600', shell=True)\n")

    def steps(self):
        return (self.build / "steps").read_text().splitlines()

    def test_without_a_terminal_the_simulator_is_built_after_the_tour(self):
        self.assertEqual(run(self.checkout / "scripts/demo", input=""), (0, "", ""))
        self.assertEqual([step.split()[0] for step in self.steps()],
                         ["isochron_without_simulator", "demo", "isochron"])

    def test_at_a_terminal_it_is_built_until_the_shell_ends(self):
        (self.build / "endless").touch()
        keys, terminal = pty.openpty()
        self.addCleanup(os.close, keys)
        self.addCleanup(os.close, terminal)
        demo = self.enterContext(
            subprocess.Popen([self.checkout / "scripts/demo"], stdin=terminal, stdout=terminal))
        self.addCleanup(demo.kill)
        pid = self.build / "compiler"
        until("the build begins", lambda: pid.exists() and pid.read_text().endswith("\n"))
        until("the shell opens", lambda: "demo" in self.steps())
        self.assertIn("isochron 19", self.steps())

        command = [self.checkout / "scripts/build", "release", "isochron_core"]
        other = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.addCleanup(other.kill)
        self.assertIn("Waiting for the build", other.stdout.readline())
        self.assertNotIn("isochron_core", " ".join(self.steps()))

        # The mock compiler has inherited no lock, so only its end shows that it was signalled.
        compiler = pathlib.Path("/proc", pid.read_text().strip(), "cmdline")
        os.write(keys, b"\n")
        self.assertEqual((demo.wait(LIMIT), other.wait(LIMIT)), (0, 0))
        until("the compiler ends", lambda: not run("cat", compiler)[1])


if __name__ == "__main__":
    unittest.main()
