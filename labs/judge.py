#!/usr/bin/env python3
"""Compiles the lab's files, runs the tests of each part, and prints a score out of 100."""

import argparse
import concurrent.futures
import fnmatch
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import time
import tomllib
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
COMPILER = "clang++-19"
FLAGS = "-std=c++20 -O0 -fPIC -pthread -fno-exceptions -ffunction-sections -DNDEBUG -I.".split()
JOBS = int(os.environ.get("JOBS") or len(os.sched_getaffinity(0)))
PROGRAM = HERE / "build/tests"
# The limits of a whole judgement, and of one test, in seconds.
SECONDS_MAX = 115
TEST_SECONDS_MAX = 30


def digest(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else ""


def build(lab: dict[str, Any], work: Path, deadline: float) -> bool:
    """Compiles the lab's files in `work`, and links them with the given code."""
    PROGRAM.parent.mkdir(exist_ok=True)
    unit = "".join(f'#include "{work / name}"\n' for name in lab["files"])
    (HERE / "build/lab.cc").write_text(unit)
    packages = ["pkg-config", "--libs", *lab["packages"]]
    libraries = subprocess.run(packages, stdout=subprocess.PIPE, text=True).stdout.split()
    command = [COMPILER, *FLAGS, "-g", "-Wall", "-Wno-unused", "build/lab.cc", "-o", str(PROGRAM)]
    command += sorted(str(path) for path in HERE.glob("given/*.o"))
    command += ["-fuse-ld=lld", "-Wl,--gc-sections", *libraries, *lab["libraries"]]
    try:
        return not subprocess.run(command, cwd=HERE, timeout=deadline - time.monotonic()).returncode
    except subprocess.TimeoutExpired:
        return False


def tests_of(part: dict[str, Any], names: list[str]) -> list[str]:
    return [name for pattern in part["tests"] for name in fnmatch.filter(names, pattern)]


def run_test(name: str, seeds: str, deadline: float) -> str:
    """Returns why the test fails, or "". Each has its own process, because a CHECK ends that."""
    seconds = min(TEST_SECONDS_MAX, deadline - time.monotonic())
    if seconds <= 0:
        return "the judge's time was over"
    try:
        done = subprocess.run(
            [PROGRAM, f"--gtest_filter={name}"], env={"ISOCHRON_WALK_SEEDS": seeds},
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace", timeout=seconds,
        )
    except subprocess.TimeoutExpired:
        return f"it did not end within {seconds:.0f} s"
    if done.returncode == 0 and f"[       OK ] {name} " in done.stdout:
        return ""
    if gap := re.search(r"\S+ is not written yet", done.stdout):
        return gap.group()
    lines = done.stdout.partition(f"[ RUN      ] {name}\n")[2].partition("[  FAILED  ]")[0]
    return "\n".join(lines.splitlines()[:8]) or f"it ended with status {done.returncode}"


def judge(part: dict[str, Any], tests: list[str], deadline: float | None) -> dict[str, Any]:
    """Scores one part. `deadline` is None if there is no program to run."""
    seeds = part.get("seeds", "1-20")

    def run(name: str) -> str:
        return run_test(name, seeds, deadline) if deadline else "the code does not build"

    with concurrent.futures.ThreadPoolExecutor(JOBS) as pool:
        failures = {name: why for name, why in zip(tests, pool.map(run, tests)) if why}
    passed = len(tests) - len(failures)
    return {
        "name": part["name"], "score": part["points"] * passed // len(tests),
        "points": part["points"], "passed": passed, "tests": len(tests), "seeds": seeds,
        "failures": failures,
    }


def report(results: dict[int, dict[str, Any]]) -> None:
    line = "{0}. {name:<36} {score:>3} of {points:<3}  {passed} of {tests} tests pass"
    for number, part in results.items():
        print(line.format(number, **part))
    score, points = (sum(part[key] for part in results.values()) for key in ("score", "points"))
    print(f"Score: {score} of {points}")
    if failed := next((part for part in results.values() if part["failures"]), None):
        name, why = next(iter(failed["failures"].items()))
        print(f"\nThe first failure is {name}:\n{why}\nTo run it alone:")
        print(f"  ISOCHRON_WALK_SEEDS={failed['seeds']} build/tests --gtest_filter={name}")


def main() -> int:
    deadline = time.monotonic() + SECONDS_MAX
    lab = tomllib.loads((HERE / "given/lab.toml").read_text())
    given = json.loads((HERE / "given/contents.json").read_text())
    parts = dict(enumerate(lab["part"], lab.get("first_part", 1)))
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "work", nargs="?", type=Path, default=HERE, help="take the lab's files from this directory"
    )
    parser.add_argument("--part", type=int, choices=list(parts), help="judge only this part")
    parser.add_argument("--json", action="store_true", help="print all results as JSON")
    flags = parser.parse_args()
    for tool in (COMPILER, "pkg-config"):
        if not shutil.which(tool):
            parser.error(f"{tool} is not installed; README.md lists the packages")
    for name in lab["files"]:
        if not (flags.work / name).is_file():
            parser.error(f"{flags.work} has no file {name}")
    for name, expected in given["headers"].items():
        if digest(HERE / name) != expected:
            parser.error(f"{name} has changed, but the given code was compiled with it; restore it")
    built = build(lab, flags.work.resolve(), deadline)
    results = {
        number: judge(part, tests_of(part, given["tests"]), deadline if built else None)
        for number, part in parts.items() if flags.part in (None, number)
    }
    if flags.json:
        score = sum(part["score"] for part in results.values())
        print(json.dumps({"score": score, "parts": list(results.values())}))
    else:
        report(results)
    return int(any(part["failures"] for part in results.values()))


if __name__ == "__main__":
    sys.exit(main())
