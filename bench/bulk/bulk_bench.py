"""Measures what work on large tables costs a cluster of three nodes.

beside   the share of its rate that TPC-B keeps beside reports and beside restores
tenfold  time and peak memory of a load, an index build and queries, at --rows and at ten times that
"""

import argparse
import contextlib
import itertools
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, wait
from typing import Callable, Iterator

for _folder in (".", "sql", "standbys", "backup"):
    sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", _folder))
from backup_drill import ask, resident_megabytes  # noqa: E402
from large_tables import SETUP, WORK, big_rows, timed  # noqa: E402
from reporting import Line, Report  # noqa: E402
from servers import Isochron, pgbench  # noqa: E402

REPORT = "; ".join(WORK[name] for name in ("arithmetic", "1,000 groups", "join, large"))
STEPS = ("COPY", "ANALYZE", "1,000 groups", "a group per row", "sort", "join, large",
         "CREATE INDEX")
# A cache grows with the data until it is full. A small one does not hide the memory of the work.
SMALL_CACHES = ("--cache", "16", "--write-buffer", "8")


@contextlib.contextmanager
def cluster(isochron: str, *flags: str) -> Iterator[tuple[Isochron, str]]:
    """Yields three new nodes with the empty table `big`, and their folder."""
    with tempfile.TemporaryDirectory() as folder:
        server = Isochron(isochron, folder, 3, *flags)
        try:
            timed(server, SETUP)
            yield server, folder
        finally:
            server.end()


def repeat(work: Callable[[], object], seconds: float) -> float:
    """Runs `work` once, and again until `seconds` have passed. Returns the mean time of a run."""
    began, runs = time.monotonic(), 0
    while runs == 0 or time.monotonic() - began < seconds:
        work()
        runs += 1
    return (time.monotonic() - began) / runs


def tpcb_beside(server: Isochron, work: Callable[[], object], seconds: int) -> tuple[float, float]:
    """Returns TPC-B's rate during whole runs of `work`, and the mean time of such a run."""
    command = ["pgbench", "-h", "127.0.0.1", "-p", str(server.port), "-U", server.user, "-n",
               "-c", "16", "--max-tries", "100", "-P", "1", "-T", "86400", server.user]
    with (subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                           text=True) as clients, ThreadPoolExecutor(1) as pool):
        assert clients.stderr is not None
        rates = map(rate_in, clients.stderr)
        try:
            next(rates)  # The clients connect in the first second.
            running = pool.submit(repeat, work, seconds + 0.1)
            rate = statistics.mean(itertools.takewhile(lambda _: not running.done(), rates))
        finally:
            clients.terminate()
        return rate, running.result()


def rate_in(progress: str) -> float:
    found = re.match(r"progress: .* s, ([\d.]+) tps", progress)
    if not found:
        raise RuntimeError(f"pgbench failed: {progress}")
    return float(found[1])


def measure_beside(options: argparse.Namespace, report: Report) -> None:
    with cluster(options.isochron) as (server, folder):
        timed(server, WORK["COPY"], big_rows(options.rows))
        place, copies = f"'{folder}/backup', database => 'isochron'", itertools.count()
        ask(server, f"SELECT isochron.backup({place}, hurry => true)")
        pgbench(server, "-i", "-q", "-I", "dtpg", "-s", str(options.scale))
        ask(server, "ANALYZE")
        works: dict[str, Callable[[], object]] = {
            "a report": lambda: ask(server, REPORT),
            "a restore": lambda: ask(
                server, f"SELECT isochron.restore({place}, into_database => 'c{next(copies)}')"),
        }

        def alone() -> float:
            return tpcb_beside(server, lambda: time.sleep(0.1), options.seconds)[0]

        idle = {name: repeat(work, 0) for name, work in works.items()}
        alone()  # The caches fill, and the leaders move to the clients.
        before = alone()
        for name, work in works.items():
            rounds = []
            for _ in range(options.rounds):
                rate, took = tpcb_beside(server, work, options.seconds)
                after = alone()
                report.say(f"TPC-B: {before:.0f}, beside {name} {rate:.0f}, then {after:.0f}")
                rounds.append((rate, (before + after) / 2, took))
                before = after
            rate, usual, took = (statistics.fmean(column) for column in zip(*rounds))
            report.record(f"TPC-B beside {name}", rate, "1/s", at_least=round(0.8 * usual),
                          against=("alone", usual))
            report.record(f"{name} beside TPC-B", took, "s", against=("alone", idle[name]))


def measure_steps(isochron: str, rows: int) -> Iterator[Line]:
    with cluster(isochron, *SMALL_CACHES) as (server, _), ThreadPoolExecutor(1) as pool:
        for name in STEPS:
            data = big_rows(rows) if name == "COPY" else ""
            running = pool.submit(timed, server, WORK[name], data)
            peak = 0
            while peak == 0 or not running.done():
                wait([running], timeout=0.02)
                peak = max(peak, *map(resident_megabytes, server.processes()))
            seconds = running.result()[0]
            print(f"{name:16}{rows:12,} rows{seconds:10.3f} s{peak:8} MB", flush=True)
            yield {"statement": name, "rows": rows, "seconds": seconds, "peak_megabytes": peak}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("isochron")
    parser.add_argument("--only", choices=["beside", "tenfold"])
    parser.add_argument("--rows", type=int, default=300_000)
    parser.add_argument("--scale", type=int, default=4, help="of TPC-B")
    parser.add_argument("--seconds", type=int, default=3, help="the least time of a run of TPC-B")
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--json", help="write the figures to this file")
    options = parser.parse_args()
    if min(options.rows, options.scale, options.seconds, options.rounds) < 1:
        parser.error("--rows, --scale, --seconds and --rounds must be at least 1")
    report = Report()
    if options.only != "tenfold":
        if not shutil.which("pgbench"):
            parser.error("pgbench is not installed (Debian: postgresql-contrib)")
        measure_beside(options, report)
    if options.only != "beside":
        for rows in (options.rows, 10 * options.rows):
            report.lines += measure_steps(options.isochron, rows)
    return report.finish(options.json)


if __name__ == "__main__":
    sys.exit(main())
