"""Runs seeded scripts on a node and on PostgreSQL, and prints each difference as a small script."""

import argparse
import contextlib
import multiprocessing
import signal
import sys
import time
from collections import Counter
from typing import Iterator

import cases
import databases
from comparison import PREAMBLE, Servers, compare, for_isochron, report, shrink

SKIPPED = 77


def lies_in_files(seed: int) -> bool:
    """Whether the seed runs on a node that keeps even small tables in row files."""
    return seed % 3 == 0


def _prepared(database: databases.Database, preamble: str) -> databases.Database:
    with database.cursor() as cursor:
        cursor.execute(preamble)
    return database


@contextlib.contextmanager
def start_node(binary: str, together: bool, *flags: str) -> Iterator[databases.Database]:
    # Tables in different shards put more of the protocol to the test.
    with databases.isochron(binary, 1, *flags, *([] if together else ["--spread-tables"])) as nodes:
        yield _prepared(nodes[0], for_isochron(PREAMBLE))


@contextlib.contextmanager
def start_servers(binary: str, together: bool = False) -> Iterator[Servers]:
    with start_node(binary, together) as ours, databases.postgresql() as theirs:
        yield Servers(ours, _prepared(theirs, PREAMBLE))


def run_seeds(flags: argparse.Namespace, seeds: range, deadline: float) -> None:
    """Goes on past differences, and then exits with status 1."""
    tally: Counter[str] = Counter()
    without = frozenset(flags.without.split(","))
    with (
        start_servers(flags.binary, flags.together) as usual,
        start_node(flags.binary, flags.together, "--tiny-files") as with_files,
    ):
        for seed in seeds:
            servers = usual._replace(ours=with_files) if lies_in_files(seed) else usual
            case = cases.draw(seed, without)
            if found := compare(servers, cases.script(case)[1], tally):
                tally["differences"] += 1
                try:
                    found = shrink(servers, case, found)
                finally:  # If the node has crashed, the whole script is all there is.
                    note = "-- The node has --tiny-files.\n" if lies_in_files(seed) else ""
                    print(report(seed, found) + note, flush=True)
            tally["seeds"] += 1
            if time.monotonic() > deadline:
                break
    print(
        f"{tally['seeds']} seeds from {seeds[0]} to {seed}: {tally['statements']} statements, "
        f"{tally['errors']} expected errors, {tally['explained']} explained differences, "
        f"{tally['differences']} other differences"
    )
    sys.exit(1 if tally["differences"] else 0)


def seed_range(text: str) -> range:
    first, _, last = text.partition("-")
    if seeds := range(int(first), int(last or first) + 1):
        return seeds
    raise ValueError(text)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("seeds", type=seed_range, help="one seed, or FIRST-LAST")
    parser.add_argument("--minutes", type=float, default=float("inf"), help="begin no later seed")
    parser.add_argument("--jobs", type=int, default=1, help="the number of pairs of servers")
    parser.add_argument("--without", default="", help="draw no entry with these marks or facts")
    parser.add_argument("--together", action="store_true", help="put all tables into one shard")
    flags = parser.parse_args()
    if not databases.HAS_POSTGRESQL:
        print("PostgreSQL 15 is not installed, so there is nothing to compare with.")
        return SKIPPED
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    deadline = time.monotonic() + flags.minutes * 60
    shares = [flags.seeds[job :: flags.jobs] for job in range(min(flags.jobs, len(flags.seeds)))]
    jobs = [
        multiprocessing.Process(target=run_seeds, args=(flags, seeds, deadline)) for seeds in shares
    ]
    try:
        for job in jobs:
            job.start()
        for job in jobs:
            job.join()
    finally:
        for running in multiprocessing.active_children():
            running.terminate()
            running.join()
    return 1 if any(job.exitcode for job in jobs) else 0


if __name__ == "__main__":
    sys.exit(main())
