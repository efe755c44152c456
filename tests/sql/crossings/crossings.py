"""Runs seeded scripts and trials on a node and on PostgreSQL, and prints each difference."""

import argparse
import contextlib
import multiprocessing
import re
import signal
import sys
import time
import zlib
from collections import Counter
from typing import Iterator

import cases
import databases
from call_trials import call_trials
from comparison import PREAMBLE, Servers, compare, for_isochron, report, shrink
from trials import Bench, Trial, report_trial
from type_trials import dump_trials, pair_trials

SKIPPED = 77
TRIALS_PER_SEED = 4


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


def all_trials(bench: Bench) -> list[Trial]:
    """Returns the trials in an order that mixes their kinds."""
    listed = [*call_trials(bench.servers), *pair_trials(), *dump_trials()]
    return sorted(listed, key=lambda trial: zlib.crc32(trial.name.encode()))


def _run_script(servers: Servers, seed: int, without: str, tally: Counter[str]) -> None:
    case = cases.draw(seed, frozenset(without.split(",")))
    if found := compare(servers, cases.script(case)[1], tally):
        tally["differences"] += 1
        try:
            found = shrink(servers, case, found)
        finally:  # If the node has crashed, the whole script is all there is.
            print(report(seed, found) + _note(seed), flush=True)


def _note(seed: int) -> str:
    return "-- The node has --tiny-files.\n" if lies_in_files(seed) else ""


def run_seeds(flags: argparse.Namespace, seeds: range, deadline: float) -> None:
    """Goes on past differences, and then exits with status 1."""
    tally: Counter[str] = Counter()
    with contextlib.ExitStack() as running:
        usual = running.enter_context(start_servers(flags.binary, flags.together))
        node = running.enter_context(start_node(flags.binary, flags.together, "--tiny-files"))
        servers = [usual, usual._replace(ours=node)]
        benches = [
            running.enter_context(contextlib.closing(Bench(pair, f"trials{number}")))
            for number, pair in enumerate(servers)
        ]
        trials = [one for one in all_trials(benches[0]) if re.search(flags.sweep or "", one.name)]
        if flags.sweep is not None:
            seeds = seeds[: len(range(seeds[0] - flags.seeds[0], len(trials), seeds.step))]
        share = TRIALS_PER_SEED if flags.sweep is None else 1
        for seed in seeds:
            if flags.sweep is None:
                _run_script(servers[lies_in_files(seed)], seed, flags.without, tally)
            bench = benches[lies_in_files(seed)]
            for position in range(seed * share, (seed + 1) * share):
                for found in bench.run(trials[position % len(trials)], tally):
                    tally["differences"] += 1
                    print(report_trial(seed, found) + _note(seed), flush=True)
            tally["seeds"] += 1
            if time.monotonic() > deadline:
                break
    last = (tally["seeds"] - 1) * seeds.step
    print(
        f"{tally['seeds']} seeds from {seeds.start} to {seeds.start + last}, "
        f"with {tally['trials']} of {len(trials)} trials: "
        f"{tally['statements']} statements, {tally['errors']} expected errors, "
        f"{tally['explained']} explained differences, {tally['differences']} other differences"
    )
    sys.exit(1 if tally["differences"] or not trials else 0)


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
    parser.add_argument("--sweep", metavar="PATTERN", help="run no scripts, and once each trial "
                        "whose name has this regular expression, with one seed for each")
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
