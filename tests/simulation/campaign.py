"""The driver of scripts/campaign: spreads rounds of seeds over processes of `isochron sim`."""

import argparse
import dataclasses
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from multiprocessing.pool import ThreadPool

ROUND_SEEDS = 20
HANG_SECONDS = 1800  # A process that takes longer over one round counts as hung.


@dataclasses.dataclass
class Tally:
    """The results of some seeds of one scenario."""

    failures: dict[int, str] = dataclasses.field(default_factory=dict)
    reached: set[str] = dataclasses.field(default_factory=set)
    missed: set[str] = dataclasses.field(default_factory=set)  # By at least one round.

    def add(self, other: "Tally") -> None:
        self.failures |= other.failures
        self.reached |= other.reached
        self.missed |= other.missed


class Simulator:
    """Runs `isochron sim`. Any number of threads may use it."""

    def __init__(self, binary: str) -> None:
        self.binary = binary
        self.running: set[subprocess.Popen[str]] = set()
        self.stopped = False

    def scenarios(self) -> list[str]:
        listing = subprocess.check_output([self.binary, "sim", "--list"], text=True)
        return [line.split()[0] for line in listing.split("\n\n")[0].splitlines()]

    def stop(self) -> None:
        self.stopped = True
        for process in list(self.running):
            process.kill()

    def run(self, scenario: str, seeds: range) -> Tally:
        tally = Tally()
        while seeds and not self.stopped:
            output, last_words = self._call(scenario, seeds)
            if output:
                result = json.loads(output)
                failures = {}
                if "failed_seed" in result:
                    failures[result["failed_seed"]] = result["violation"]
                tally.add(Tally(failures, set(result["probes"]), set(result["missed_probes"])))
                seeds = seeds[result["seeds"] :]
            elif len(seeds) == 1:
                tally.failures[seeds[0]] = last_words
                break
            else:
                tally.add(self._find_crash(scenario, seeds, last_words))
                break
        return tally

    def _find_crash(self, scenario: str, seeds: range, last_words: str) -> Tally:
        """Runs each seed alone, because a process that crashes does not name its seed."""
        tally = Tally()
        for seed in seeds:
            tally.add(self.run(scenario, range(seed, seed + 1)))
        if not tally.failures:
            tally.failures[seeds[0]] = f"only with the seeds through {seeds[-1]}: {last_words}"
        return tally

    def _call(self, scenario: str, seeds: range) -> tuple[str, str]:
        """Returns the JSON output, which is empty after a crash, and how the process ended."""
        flags = ["--json", "--scenario", scenario, "--seeds", f"{seeds[0]}-{seeds[-1]}"]
        pipe = subprocess.PIPE
        with subprocess.Popen(
            [self.binary, "sim", *flags], stdout=pipe, stderr=pipe, text=True, errors="replace"
        ) as process:
            self.running.add(process)
            try:
                output, errors = process.communicate(timeout=HANG_SECONDS)
            except subprocess.TimeoutExpired:
                process.kill()
                return "", "it never ended"
            finally:
                self.running.remove(process)
        ending = f"exit status {process.returncode}: {errors.strip()}"
        return output if process.returncode in (0, 1) else "", ending


def campaign(
    simulator: Simulator, scenarios: list[str], seeds: range, jobs: int, limit_minutes: float
) -> bool:
    """Prints failures and progress, and returns whether all passed.

    After the limit, no scenario begins another round. Probes are then required only of the
    scenarios that have run.
    """
    rounds = [seeds[i : i + ROUND_SEEDS] for i in range(0, len(seeds), ROUND_SEEDS)]
    work = [(scenario, part) for part in rounds for scenario in scenarios]
    totals = {scenario: Tally() for scenario in scenarios}
    begin = time.monotonic()
    failures = 0

    def run_in_time(one: tuple[str, range]) -> Tally | None:
        return simulator.run(*one) if time.monotonic() - begin < limit_minutes * 60 else None

    with ThreadPool(jobs) as pool:
        for (scenario, part), tally in zip(work, pool.imap(run_in_time, work), strict=True):
            if tally is None:
                print(f"the time is up before seed {part[0]} of {scenario}: {failures} failed")
                break
            totals[scenario].add(tally)
            failures += len(tally.failures)
            for seed, why in tally.failures.items():
                print(f"FAILED isochron sim --scenario {scenario} --seeds {seed}\n  {why}")
            if scenario == scenarios[-1]:
                minutes = (time.monotonic() - begin) / 60
                print(f"seeds {seeds[0]}-{part[-1]} done: {failures} failed, {minutes:.1f} min")
            sys.stdout.flush()
    for scenario, total in totals.items():
        for probe in sorted(total.missed - total.reached):
            print(f"FAILED {scenario}: no seed reached the required probe {probe}")
            failures += 1
    return failures == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("first", type=int)
    parser.add_argument("last", type=int)
    parser.add_argument("--scenario")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--minutes", type=float, default=float("inf"))
    flags = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory() as directory:
        # A build during the campaign must not change what it tests.
        simulator = Simulator(shutil.copy(flags.binary, directory))
        known = simulator.scenarios()
        scenarios = list(dict.fromkeys(flags.scenario.split(","))) if flags.scenario else known
        if unknown := [name for name in scenarios if name not in known]:
            print(f"campaign: there is no scenario '{unknown[0]}'.", file=sys.stderr)
            return 2
        try:
            seeds = range(flags.first, flags.last + 1)
            return 0 if campaign(simulator, scenarios, seeds, flags.jobs, flags.minutes) else 1
        except KeyboardInterrupt:
            print("interrupted")
            return 1
        finally:
            simulator.stop()


if __name__ == "__main__":
    sys.exit(main())
