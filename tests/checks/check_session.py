"""CheckSession: builds what some deep checks need, runs them in parallel, and records them.

Each result goes into the ledger at once, so a session that is stopped loses only the checks that
were running. One session at a time may work in a checkout.
"""

import fcntl
import math
import os
import shutil
import signal
import sys
import time
from collections.abc import Callable
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from bug_hunt import BugHunt, Verdict
from build_graph import BuildGraph
from check_kinds import WHOLE_RUN, kind_of, load_of
from ledger import LEDGER, ROOT, History, Line, Refused, read_ledger, write_ledger
from long_tests import SKIPPED_CASES, LongTests
from patched_build import PatchedBuild
from planted_bugs import all_bugs, bug_of_check
from runner import TIMED_OUT, Runner, Stopped
from schedule import Job, Load, Schedule
from staleness import Standing, concerns

sys.path.append(str(ROOT / "cmake"))
from jobs import count_compilers  # noqa: E402

FOLDER = ROOT / "build/checks"
RELEASE = ROOT / "build/release"
PASSED, FAILED, SKIPPED, STOPPED = "passed", "FAILED", "skipped", "stopped"


@dataclass(frozen=True)
class Result:
    check: str
    state: str
    seconds: float
    seed: int
    output: str = ""
    verdict: Verdict | None = None  # Only a planted bug has one.


Work = Callable[[], Result | None]  # A build has no result, nor has a check that no longer fits.


def lock_checkout() -> int:
    """The lock lasts until the process ends."""
    FOLDER.mkdir(parents=True, exist_ok=True)
    lock = os.open(FOLDER / "lock", os.O_CREAT | os.O_RDWR)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        raise Refused("deep checks are running in this checkout already.") from None
    return lock


def job_of(check: str, tests: LongTests) -> Job:
    """The job that builds a preset has the preset's name."""
    properties = [test.properties for test in tests.of_check.get(check, [])]
    return Job(check, load_of(check), serial=any(one.get("RUN_SERIAL") for one in properties),
               resources=frozenset(name for one in properties
                                   for name in one.get("RESOURCE_LOCK", [])),
               after=next(iter(kind_of(check).other_build), None))


def place_of(job: Job) -> tuple[str, bool, tuple[str, ...]]:
    """The other builds are dear, so they come late. Bugs in neighbouring files share pieces."""
    bug = bug_of_check(job.name)
    return job.after or "", job.serial, bug.files if bug else ()


class CheckSession:
    def __init__(self, report: Callable[[Result], None], minutes: float | None = None,
                 seed: int | None = None) -> None:
        lock_checkout()
        shutil.rmtree(FOLDER / "scratch", ignore_errors=True)
        (FOLDER / "scratch").mkdir()
        self.report, self.given_seed = report, seed
        self.cores = count_compilers()  # A planted bug runs the compiler.
        self.deadline = time.monotonic() + minutes * 60 if minutes else math.inf
        self.history = History()
        self.seed = self.history.seed()
        self.uncommitted = self.history.uncommitted()  # It only grows.
        self.results: list[Result] = []
        self.unrecorded = 0
        self.interrupted = False
        self.runner = Runner()
        self.background = Runner(gives_way_to=self.runner)  # It runs the jobs that only compute.
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGALRM):
            signal.signal(number, self._on_signal)
        signal.setitimer(signal.ITIMER_REAL, minutes * 60 if minutes else 0)

    def _on_signal(self, number: int, _frame: object) -> None:
        self.interrupted |= number != signal.SIGALRM
        self._stop()

    def _stop(self) -> None:
        self.runner.stop()
        self.background.stop()

    def run(self, wanted: list[Standing]) -> None:
        """Runs as many as fit into the time, and prefers the first."""
        waiting = list(wanted)
        try:
            while chosen := self._choose(waiting):
                waiting = [one for one in waiting if one not in chosen]
                self._run_jobs(self._prepare(chosen))
        except Stopped:
            pass
        finally:
            self._stop()
        if self.unrecorded:
            print(f"{LEDGER} lacks {self.unrecorded} of these results, because "
                  f"{min(concerns(WHOLE_RUN, self.uncommitted))} is not committed.")

    def _fits(self, one: Standing) -> bool:
        at_once = self.cores if kind_of(one.check).uses_all_cores else 1
        return time.monotonic() + one.seconds / at_once <= self.deadline

    def _choose(self, waiting: list[Standing]) -> list[Standing]:
        chosen = []
        left = (self.deadline - time.monotonic()) * self.cores
        for one in waiting:
            cost = one.seconds * (self.cores if load_of(one.check) is Load.WHOLE_MACHINE else 1)
            if self._fits(one) and cost <= left:
                chosen.append(one)
                left -= cost
        return chosen

    def build(self, preset: str, *targets: str) -> None:
        command = [str(ROOT / "scripts/build"), preset, *targets]
        if targets and self.background.run(command, ROOT, shown=True).status != 0:
            raise Refused(f"the preset {preset} does not build.")

    def _build_for(self, checks: list[str], hunt: BugHunt) -> None:
        graph, tests = hunt.graph, LongTests(RELEASE)
        targets = {target for check in checks for target in kind_of(check).targets}
        for check in checks:
            if bug := bug_of_check(check):
                targets.add(hunt.program_of(check, bug))
                continue
            named = {os.path.relpath(word, RELEASE) for test in tests.of_check[check]
                     for word in test.command if word.startswith("/")}
            targets |= {one for one in named if "LINKER" in graph.targets.get(one, "")}
            if (program := check.partition(".")[0]).endswith("_test"):
                targets.add(program)
        self.build("release", *sorted(targets))

    def _prepare(self, chosen: list[Standing]) -> dict[Job, Work]:
        """Builds the preset `release`. Returns the checks and the other builds, in their order."""
        self.build("release", "build.ninja")
        build = PatchedBuild(BuildGraph(RELEASE), all_bugs().values(), FOLDER / "pieces",
                             self.background)
        hunt = BugHunt(build, FOLDER / "scratch")
        self._build_for([one.check for one in chosen], hunt)
        tests = LongTests(RELEASE)
        checks = {job_of(one.check, tests): one for one in chosen}
        work: dict[Job, Work] = {}
        for job in sorted(checks, key=place_of):
            if job.after:
                users = [one for other, one in checks.items() if other.after == job.after]
                work.setdefault(Job(job.after, Load.COMPUTING, serial=True),
                                partial(self._build_other, job.after, users))
            work[job] = partial(self._run_check, checks[job], tests, hunt)
        return work

    def _build_other(self, preset: str, users: list[Standing]) -> None:
        self.build(preset, *sorted({target for one in filter(self._fits, users)
                                    for target in kind_of(one.check).other_build[1:]}))

    def _run_jobs(self, work: dict[Job, Work]) -> None:
        schedule = Schedule(work, self.cores)
        running: dict[Future[Result | None], Job] = {}
        with ThreadPoolExecutor(2 * self.cores) as pool:
            try:
                while running or (schedule.waiting and not self.runner.stopped):
                    while not self.runner.stopped and (job := schedule.start_next()):
                        running[pool.submit(work[job])] = job
                    # Signal handlers run only when this thread wakes.
                    for done in wait(running, 0.5, FIRST_COMPLETED).done:
                        schedule.finish(running.pop(done))
                        with suppress(Stopped):
                            if result := done.result():
                                self._record(result)
            except BaseException:
                self._stop()
                raise

    def _run_check(self, one: Standing, tests: LongTests, hunt: BugHunt) -> Result | None:
        if not self._fits(one):
            return None
        # A failure keeps its seed, so that other seeds cannot hide it.
        seed = next(seed for seed in (self.given_seed, one.line.failed_seed, self.seed)
                    if seed is not None)
        if bug := bug_of_check(one.check):
            verdict = hunt.judge(one.check, bug, one.line.catching_seed)
            return Result(one.check, PASSED if verdict.caught else FAILED, verdict.seconds, seed,
                          verdict.remark, verdict)
        computes = load_of(one.check) is Load.COMPUTING
        runner = self.background if computes else self.runner
        clock = runner.cpu_seconds if computes else time.monotonic
        started = clock()
        try:
            state, output = self._run_tests(one.check, tests, seed, runner)
        except Stopped:
            state, output = STOPPED, ""
        return Result(one.check, state, clock() - started, seed, output)

    @staticmethod
    def _run_tests(check: str, tests: LongTests, seed: int, runner: Runner) -> tuple[str, str]:
        kind = kind_of(check)
        if not tests.of_check.get(check):
            if not kind.everywhere:
                return SKIPPED, "This machine cannot run it."
            return FAILED, "There is no such test. scripts/check --sync updates the ledger."
        output = ""
        for test in tests.of_check[check]:
            if not test.command:
                return FAILED, f"The program of {test.name} is missing."
            offset = {"ISOCHRON_SEED_OFFSET": str(seed if kind.seeded else 0)}
            done = runner.run(test.command, Path(test.properties["WORKING_DIRECTORY"]),
                              environment=test.environment() | offset,
                              timeout=test.properties.get("TIMEOUT"))
            output += done.output + "\nIt ran out of time.\n" * (done.status == TIMED_OUT)
            if done.status == test.properties.get("SKIP_RETURN_CODE"):
                return SKIPPED, output
            if done.status != 0:
                return FAILED, output
        return SKIPPED if SKIPPED_CASES.search(output) and not kind.skips_cases else PASSED, output

    def _record(self, result: Result) -> None:
        self.results.append(result)
        self.uncommitted |= self.history.uncommitted()
        lines = read_ledger()
        old, seconds = lines.get(result.check, Line()), math.ceil(result.seconds)
        new = old
        if result.state == PASSED:
            # Other seeds do not show that a failure is mended.
            unmended = kind_of(result.check).seeded and old.failed_seed not in (None, result.seed)
            caught = result.verdict.seed if result.verdict else None
            new = old if unmended else Line(self.history.head[:12], seconds, catching_seed=caught)
        elif result.state == FAILED:
            new = replace(old, failed_seed=result.seed)
        elif result.state == STOPPED and seconds > (old.seconds or kind_of(result.check).seconds):
            new = replace(old, seconds=seconds)  # It takes at least this long.
        if concerns(result.check, self.uncommitted):
            self.unrecorded += result.state in (PASSED, FAILED)
        elif new != old:
            write_ledger(lines | {result.check: new})
        self.report(result)

    def count(self, state: str) -> int:
        return sum(result.state == state for result in self.results)
