"""Runs Ninja in the current directory, and says how far it is and how long it will take.

usage: progress.py PRESET [TARGET ...]

Ninja counts steps, but one step takes a second and another a minute. So each step is weighed by the
size of its sources, and the speed is measured as the build goes on.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

from jobs import count_compilers
from stale_objects import remove_stale_objects

ROOT = Path(__file__).resolve().parent.parent
STEP = "step: "  # Marks Ninja's own lines, as opposed to the compiler's.

# Seconds on one core of 2.5 GHz. Only the first estimates depend on their absolute size.
HEADER_SECONDS = 4.0
SECONDS_PER_KILOBYTE = 0.125
UNOPTIMISED_SHARE = 0.6
OTHER_STEP_SECONDS = 0.3


def planned_steps(targets: list[str]) -> list[str]:
    """The descriptions of the steps that Ninja will run."""
    # A dry run of build.ninja itself would end at the step that checks whether CMake must run.
    Path("dry_run.ninja").write_text("include build.ninja\n")
    dry_run = subprocess.run(["ninja", "-f", "dry_run.ninja", "-n", *targets], check=False,
                             capture_output=True, text=True)
    return [line.removeprefix(STEP) for line in dry_run.stdout.splitlines()
            if line.startswith(STEP)]


def compile_seconds(source: Path, command: str) -> float:
    gathered = re.findall(r'#include "(.*\.cc)"', source.read_text()) if source.exists() else []
    sources = [ROOT / name for name in gathered] or [source]
    kilobytes: float = sum(path.stat().st_size for path in sources if path.exists()) / 1000
    optimised = re.findall(r" -O(\w)", " -O0" + command)[-1] != "0"
    seconds = HEADER_SECONDS + kilobytes * SECONDS_PER_KILOBYTE
    return seconds if optimised else seconds * UNOPTIMISED_SHARE


def weigh(steps: list[str]) -> dict[str, float]:
    """The expected seconds of each step."""
    weights = dict.fromkeys(steps, OTHER_STEP_SECONDS)
    for entry in json.loads(Path("compile_commands.json").read_text()):
        step = "Building CXX object " + entry["command"].split(" -o ")[-1].split()[0]
        if step in weights:
            weights[step] = compile_seconds(Path(entry["file"]), entry["command"])
    return weights


class Progress:
    def __init__(self, weights: dict[str, float], jobs: int) -> None:
        self.cores = min(jobs, len(os.sched_getaffinity(0)))
        self.left = dict(weights)
        self.total = max(sum(weights.values()), 1.0)
        self.started = time.monotonic()

    def finish(self, step: str) -> None:
        self.left.pop(step, None)

    def describe(self) -> str:
        left = sum(self.left.values())
        done = self.total - left
        # Until much is done, the expected speed outweighs the measured one.
        expected = self.total / 5
        elapsed = time.monotonic() - self.started
        seconds = left * (elapsed + expected / self.cores) / (done + expected)
        rest = f"about {round(seconds / 60)} min" if seconds >= 60 else "under a minute"
        return f"{100 * done / self.total:.0f} %, {rest} left"


def main(preset: str, targets: list[str]) -> int:
    os.environ["NINJA_STATUS"] = STEP
    jobs = count_compilers()
    remove_stale_objects()
    # Let CMake run first if it must, because it may change the steps.
    prepared = subprocess.run(["ninja", "build.ninja"], check=False, capture_output=True, text=True)
    if prepared.returncode != 0:
        print(prepared.stdout + prepared.stderr, end="")
        return prepared.returncode
    steps = planned_steps(targets)
    if jobs < min(len(steps), len(os.sched_getaffinity(0))) and not os.environ.get("ISOCHRON_JOBS"):
        print(f"The free memory allows {jobs} of the cores to compile. ISOCHRON_JOBS changes that.",
              flush=True)
    progress = Progress(weigh(steps), jobs)
    # On a terminal, each step's line replaces the one before.
    terminal = sys.stdout.isatty()
    erase = "\r\x1b[K" if terminal else ""
    with subprocess.Popen(["ninja", "-j", str(jobs), *targets], stdout=subprocess.PIPE, text=True,
                          errors="replace") as ninja:
        for line in ninja.stdout or []:
            step = line.removeprefix(STEP).rstrip("\n")
            if step in ("ninja: no work to do.", "Re-checking globbed directories..."):
                continue
            if not line.startswith(STEP):
                print(erase + line, end="", flush=True)
                continue
            progress.finish(step)
            status = f"[{preset}: {progress.describe()}] {step}"
            if terminal:
                print(erase + status[:shutil.get_terminal_size().columns - 1], end="", flush=True)
            else:
                print(status, flush=True)
    print(erase, end="")
    return ninja.returncode


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1], sys.argv[2:]))
    except KeyboardInterrupt:
        sys.exit(130)
