"""Runs scripts/check, scripts/planted and scripts/release in a tiny repository."""

import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LEDGER = "tests/checked.txt"
SHELL = "#!/bin/sh\n"
PROJECT = "cmake_minimum_required(VERSION 3.25)\nproject(isochron VERSION 0.9.0 LANGUAGES {})\n"
FILES = {
    ".gitignore": "/build/\n",
    "CHANGELOG.md": "# Changes\n\n## 0.9.0\n",
    "CMakeLists.txt": PROJECT.format("NONE") + """enable_testing()
add_custom_target(isochron_with_benchmarks)
foreach(name truetime.a simulation.seeds.b demo.c)
  add_test(NAME ${name} COMMAND sh ${CMAKE_SOURCE_DIR}/tests/run.sh ${name})
  set_tests_properties(${name} PROPERTIES LABELS long SKIP_RETURN_CODE 77)
endforeach()
""",
    # A file in the build folder says what a test does, so that the tree stays clean.
    "tests/run.sh": 'echo "$1 $ISOCHRON_SEED_OFFSET" >>ran; [ ! -f "$1.sh" ] || . "./$1.sh"\n',
    "scripts/setup": SHELL,
    "scripts/test": SHELL,
    "scripts/profile": SHELL + "echo new | tee cmake/release.profdata >cmake/hot_sources.txt\n",
    "scripts/build": SHELL + 'cd build/release && shift && ninja "$@" >/dev/null\n',
    "cmake/release.profdata": "old\n",
    "cmake/hot_sources.txt": "old\n",
    "tests/house_rules/new_code.py": 'LAST_RELEASE = "abc"  # 0.8.0. Each release moves this on.\n',
    "tests/releases/make_fixture.py":
        "import sys\nLEVEL = 9\nopen(f'tests/releases/{sys.argv[2]}.tar.xz', 'w').close()\n",
    "truetime/clock.txt": "".join(f"line {number}\n" for number in range(50)),
    "examples/README.md": "A page.\n",
    LEDGER: "",
}
# The real one would enter a Debian 12 root, and show the build's progress.
LIBRARY_END = '\nset_up() { :; }\nbuild() { (cd "$ROOT" && scripts/build "$@"); }\n'


class Repository(unittest.TestCase):
    files = FILES

    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.build = self.root / "build/release"
        shutil.copytree(ROOT / "tests/checks", self.root / "tests/checks")
        for path in ("scripts/check", "scripts/planted", "scripts/release", "cmake/jobs.py"):
            self.write(path, (ROOT / path).read_text())
        self.write("scripts/lib.sh", (ROOT / "scripts/lib.sh").read_text() + LIBRARY_END)
        for path, text in self.files.items():
            self.write(path, text)
        self.run_("git", "init", "--quiet")
        for name, value in (("user.name", "test"), ("user.email", "test@example.invalid"),
                            ("commit.gpgsign", "false"), ("tag.gpgsign", "false")):
            self.run_("git", "config", name, value)
        self.run_("cmake", "-G", "Ninja", "-B", self.build, "-DCMAKE_CXX_COMPILER=clang++-19")
        self.run_("scripts/check", "--sync")
        self.commit()

    def write(self, path, text):
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o755)

    def run_(self, *command, status=0):
        done = subprocess.run(command, cwd=self.root, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=300, check=False)
        self.assertEqual(status, done.returncode, done.stdout)
        return done.stdout

    def commit(self):
        self.run_("git", "add", "--all")
        self.run_("git", "commit", "--quiet", "--allow-empty", "--message", "next")
        return self.run_("git", "rev-parse", "HEAD")[:12]

    def line(self, check):
        return re.search(rf"(?m)^{check} (.*)", (self.root / LEDGER).read_text())[1].split()

    def ran(self):
        """Returns the seed of each test that has run since the last call."""
        log = self.build / "ran"
        seeds = dict(map(str.split, log.read_text().splitlines())) if log.exists() else {}
        log.unlink(missing_ok=True)
        return seeds


class Checks(Repository):
    def test_only_a_pass_on_committed_code_counts_and_a_failure_keeps_its_seed(self):
        head = self.commit()
        self.write("truetime/new.txt", "")
        self.assertIn("truetime/new.txt is not committed", self.run_("scripts/check", "truetime.*"))
        self.assertEqual((["-", "-"], {"truetime.a": "0"}), (self.line("truetime.a"), self.ran()))
        (self.root / "truetime/new.txt").unlink()

        self.write("build/release/demo.c.sh", "echo 'OK (skipped=1)'")
        self.write("build/release/simulation.seeds.b.sh", "exit 1")
        said = self.run_("scripts/check", status=1)
        seed = self.ran()["simulation.seeds.b"]
        self.assertIn(f"scripts/check --again --seed {seed} simulation.seeds.b", said)
        self.assertEqual((head, ["-", "-"], ["-", "-", "failed", seed]), (
            self.line("truetime.a")[0], self.line("demo.c"), self.line("simulation.seeds.b")))

        self.write("build/release/demo.c.sh", "exit 77")
        self.write("build/release/simulation.seeds.b.sh", "")
        self.write("mend.txt", "")
        self.commit()
        self.run_("scripts/check", "simulation.*", "demo.*")
        self.assertEqual({"simulation.seeds.b": seed, "demo.c": "0"}, self.ran())
        self.assertEqual((2, ["-", "-"]), (len(self.line("simulation.seeds.b")),
                                           self.line("demo.c")))
        self.run_("scripts/check", "--again", "simulation.*")
        self.assertNotEqual(seed, self.ran()["simulation.seeds.b"])

    def test_the_most_changed_come_first_and_a_move_is_no_change(self):
        head = self.commit()
        self.write(LEDGER, f"demo.c {head} 1\nsimulation.seeds.b {head} 1\ntruetime.a {head} 1\n"
                           "scripts.test 0123456789ab 1\n")
        self.run_("git", "mv", "truetime/clock.txt", "truetime/moved.txt")
        self.write("workload/new.cc", "1\n2\n")
        self.write("examples/README.md", "1\n2\n3\n4\n")
        self.commit()
        self.assertRegex(self.run_("scripts/check", "--list"),
                         "scripts.test .* not in this history\n.*demo.c .* 5 lines .*\n"
                         ".*seeds.b .* 2 lines .*\n.*truetime.a .* folders have not changed")

    def test_computing_runs_beside_a_timed_test_at_the_lowest_priority(self):
        for name, other in (("demo.c", "simulation.seeds.b"), ("simulation.seeds.b", "demo.c")):
            self.write(f"build/release/{name}.sh",
                       f"nice >{name}.nice; until [ -s {other}.nice ]; do sleep 0.1; done")
        self.run_("env", "ISOCHRON_JOBS=1", "scripts/check", "demo.c", "simulation.*")
        self.assertEqual([os.nice(0), 19], [int((self.build / f"{name}.nice").read_text())
                                            for name in ("demo.c", "simulation.seeds.b")])

    def test_computing_gets_more_time_beside_a_timed_test(self):
        self.write("CMakeLists.txt", FILES["CMakeLists.txt"]
                   + "set_tests_properties(simulation.seeds.b PROPERTIES TIMEOUT 3)\n")
        self.commit()
        self.write("build/release/simulation.seeds.b.sh", "sleep 5")
        self.write("build/release/demo.c.sh",
                   f"while grep -qx 'simulation.seeds.b - -' ../../{LEDGER}; do sleep 0.1; done")
        self.run_("scripts/check", "demo.c", "simulation.*")

        self.write("build/release/simulation.seeds.b.sh", "sleep 600")
        self.assertIn("It ran out of time.",
                      self.run_("scripts/check", "--again", "simulation.*", status=1))

    def hang(self):
        """Makes demo.c start a daemon, and never end. Returns the file with the daemon's pid."""
        self.write("build/release/demo.c.sh",
                   "setsid sh -c 'echo $$ >pid.new; mv pid.new pid; exec sleep 600' & sleep 600")
        self.write(LEDGER, "demo.c - 1\ntruetime.a - 1\nscripts.test - 9999\n")
        return self.build / "pid"

    def wait_until(self, condition):
        deadline = time.monotonic() + 120
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.02)

    def test_a_stop_keeps_the_passes_and_leaves_no_process(self):
        for how in (signal.SIGINT, signal.SIGKILL):
            pid = self.hang()
            self.run_("scripts/check", "truetime.a")
            with subprocess.Popen(["scripts/check", "--minutes", "60"], cwd=self.root,
                                  stdout=subprocess.DEVNULL) as check:
                self.addCleanup(check.kill)
                self.wait_until(lambda: pid.exists() or check.poll() is not None)
                check.send_signal(how)
                self.assertEqual(130 if how == signal.SIGINT else -how, check.wait(120))
            self.wait_until(lambda: not os.path.exists(f"/proc/{int(pid.read_text())}"))
            pid.unlink()
            self.assertEqual((12, "-", ["-", "9999"]), (
                len(self.line("truetime.a")[0]), self.line("demo.c")[0], self.line("scripts.test")))

    def test_it_ends_when_the_time_is_up(self):
        self.hang()
        self.assertIn("0 passed, 0 failed", self.run_("scripts/check", "--minutes", "0.03", "d*"))

    def test_a_release_needs_every_check_on_its_code(self):
        self.assertRegex(self.run_("scripts/release", status=1), "truetime.a .* never passed")
        self.run_("scripts/check")
        self.assertIn(f"not committed: {LEDGER}", self.run_("scripts/release", status=1))
        self.write("CHANGELOG.md", "# Changes\n\n## 0.9.0\n\nNews.\n")
        self.commit()
        said = self.run_("scripts/release", status=1)
        self.assertEqual(["scripts.test"], re.findall(r"(?m)^  (\S+)", said))
        self.run_("scripts/check")
        whole = (self.root / LEDGER).read_text()
        self.write(LEDGER, re.sub(r"demo\.c .*\n", "", whole))
        self.commit()
        self.assertIn("demo.c has no line", self.run_("scripts/release", status=1))
        self.write(LEDGER, whole)
        checked = self.commit()
        self.assertEqual("", self.run_("git", "tag"))

        self.run_("scripts/release")
        self.assertEqual(("v0.9.0\n", ""), (self.run_("git", "describe"),
                                            self.run_("git", "status", "--short")))
        self.assertEqual(["cmake/hot_sources.txt", "cmake/release.profdata",
                          "tests/house_rules/new_code.py", "tests/releases/0.9.0.tar.xz"],
                         self.run_("git", "diff", "--name-only", checked).split())
        self.assertIn(f'"{checked[:8]}"  # 0.9.0. Each',
                      (self.root / "tests/house_rules/new_code.py").read_text())
        self.assertIn("released already", self.run_("scripts/release", status=1))


def patch(file, old, new, anomaly):
    return (f"Rule: R\nBug: B\nTest: walk_test\nSeeds: 1\nAnomaly: {anomaly}\n\n"
            f"--- a/{file}\n+++ b/{file}\n@@ -1 +1 @@\n-{old}\n+{new}\n")


SOURCES = {
    "lib/one.cc": "int One() { return 1; }",
    "lib/ten.h": "inline int Ten() { return 10; }",
    "lib/early.h": "inline int Early() { return 1000; }",
}
HOOK = "extern int hooks; static int hook = hooks += 100;"
# This walk writes its seeds into a file, and only one seed sees the bug.
RARE_MAIN = r"""#include <stdio.h>
#include <stdlib.h>
int One();
int hooks;
int main() {
  const char* seeds = getenv("ISOCHRON_WALK_SEEDS");
  fprintf(fopen("%s", "a"), "%%s ", seeds);
  const char rare = '%d';
  printf("seed %%c: sum 1112.\n", rare);
  return One() != 1 && seeds[0] <= rare && rare <= seeds[2];
}
"""


class PlantedBugs(Repository):
    """In the unity file, the compiler inlines each patched function into Sum()."""

    files = FILES | {path: f"{text}\n" for path, text in SOURCES.items()} | {
        "CMakeLists.txt": PROJECT.format("CXX") + """enable_testing()
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -include-pch <PCH_FILE>)
include_directories(.)
add_compile_options(-O2)
add_link_options(-fuse-ld=lld)
file(WRITE ${CMAKE_BINARY_DIR}/unity.cc
     "#include \\"lib/one.cc\\"\\n#include \\"lib/sum.cc\\"\\n#include \\"lib/hook.cc\\"\\n")
add_library(lib STATIC ${CMAKE_BINARY_DIR}/unity.cc)
target_precompile_headers(lib PRIVATE lib/early.h)
add_executable(walk_test main.cc)
target_link_libraries(walk_test lib)
""",
        "lib/sum.cc": '#include "lib/ten.h"\nint One();\n'
                      "int Sum() { return One() + Ten() + Early(); }\n",
        # Nothing refers to this source, but it is part of the program.
        "lib/hook.cc": f"{HOOK}\n",
        "main.cc": 'extern "C" int printf(const char*, ...);\nint Sum();\nint hooks;\n'
                   'int main() { printf("seed 1: sum %d.\\n", Sum() + hooks); '
                   "return Sum() + hooks != 1111; }\n",
        **{f"tests/planted/{Path(file).stem}.patch":
           patch(file, text, text.replace("return 1", "return 2"), f"sum {total}.")
           for (file, text), total in zip(SOURCES.items(), (1112, 1121, 2111))},
        # With two patchable sources, the pieces share a precompiled header.
        "tests/planted/hook.patch":
            patch("lib/hook.cc", HOOK, HOOK.replace("100", "200"), "sum 1211."),
        "tests/planted/harmless.patch":
            patch("lib/one.cc", SOURCES["lib/one.cc"], "int One() { return +1; }", "sum"),
    }

    def test_the_catching_seed_is_tried_first_and_then_all(self):
        self.write("tests/planted/one.patch",
                   self.files["tests/planted/one.patch"].replace("Seeds: 1", "Seeds: 1-9"))
        for rare, tried in ((7, "1-9 7-7"), (7, "7-7 7-7"), (3, "7-7 1-9 3-3")):
            self.write("main.cc", RARE_MAIN % (self.build / "tried", rare))
            self.commit()
            self.run_("scripts/planted", "--only", "one")
            self.assertEqual((["caught", str(rare)], tried.split()), (
                self.line("planted.one")[2:], (self.build / "tried").read_text().split()))
            (self.build / "tried").unlink()

    def test_the_program_is_exactly_the_patched_one(self):
        head = self.commit()
        said = self.run_("scripts/planted", status=1)
        self.assertRegex(said, "harmless: .* SURVIVED")
        self.assertEqual([head] * 4, [self.line(f"planted.{name}")[0]
                                      for name in ("one", "ten", "early", "hook")], said)
        self.assertIn("failed", self.line("planted.harmless"))
        self.assertEqual(f" M {LEDGER}\n", self.run_("git", "status", "--short"))

        pieces = set((self.root / "build/checks/pieces").glob("*.o"))
        self.run_("scripts/planted", "--only", "one")
        self.assertEqual(pieces, set((self.root / "build/checks/pieces").glob("*.o")))
        self.write("lib/hook.cc", self.files["lib/hook.cc"].replace("100", "300"))
        self.assertIn("something else: sum 1312.",
                      self.run_("scripts/planted", "--only", "one", status=1))


if __name__ == "__main__":
    unittest.main()
