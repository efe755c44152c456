"""Measures the rate of transactions on nodes with a quota of CPU time, simulated or real.

  tenants    TPC-B, in which the clients of each node use their own share of the branches
  transfers  transfers between any two accounts, so that every split cuts some of them
  serial     orders and their lines, with serial keys and foreign keys, which no split helps
  tpcc       TPC-C, in which the clients of each node have their own share of the warehouses
  plain      ordinary tables, which the shard master alone divides
  by-hand    the tables are interleaved in `branch`, and each loop of each node leads a part of it

Each run prints a line for each window of time. Entries, calls, messages, syncs and CPU time are
those of all nodes for one transaction. "session" and "shard" are the parts of the CPU time that
these loops take. "busiest" is one node's share of the CPU time, and "lost" counts the times that a
leader has stopped leading.
"""

import argparse
import dataclasses
import itertools
import json
import math
import os
import statistics
import sys
from pathlib import Path
from typing import Callable, ContextManager, Iterable

ROOT = Path(__file__).resolve().parents[2]
sys.path[1:1] = [str(ROOT / "bench/shards"), str(ROOT / "tests/cluster")]
import work_costs  # noqa: E402
from nodes import ZONES, Nodes, Shape  # noqa: E402
from real_nodes import real_nodes  # noqa: E402
from runs import Plan, Run, Window, figures, measure  # noqa: E402
from simulated_nodes import simulated_nodes  # noqa: E402
from work import LAYOUTS, WORKS  # noqa: E402

PLACES = ("simulated", "real")
BRANCHES, CLIENTS = 30, 32  # For each shard loop of each node.
WAREHOUSES, TERMINALS = 2, 8  # The same for TPC-C.
# The figures that are printed, and their decimals.
DECIMALS = {"a second": 0, "entries": 2, "calls": 2, "messages": 2, "syncs": 2, "CPU µs": 0,
            "session µs": 0, "shard µs": 0, "busiest %": 0, "shards": 0, "leaders": 0, "lost": 0}


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text} is not at least 1")
    return int(text)


def parse_flags() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="Every combination of the lists is one run.",
    )
    add: Callable[..., object] = parser.add_argument
    add("build", type=Path, help="the build directory")
    add("--on", nargs="+", choices=PLACES, default=PLACES[:1],
        help="default: simulated. Real nodes need root and pgbench")
    add("--work", nargs="+", choices=WORKS, default=WORKS[:1], help="default: tenants")
    add("--layout", nargs="+", choices=LAYOUTS, default=LAYOUTS, help="default: both")
    add("--nodes", nargs="+", type=positive, default=[6], help="default: 6")
    add("--loops", nargs="+", type=positive, default=[1], help="shard loops of a node; default: 1")
    add("--sql-loops", nargs="+", type=positive, default=[None],
        help="session loops of a node; default: one for each core")
    add("--seed", nargs="+", type=positive, default=[1], help="default: 1")
    add("--cores", type=float, default=0.125, help="the quota of a node; default: %(default)s")
    add("--clients", nargs="+", type=positive, default=[None],
        help=f"on each node; default: {CLIENTS} for each loop, or {TERMINALS} for tpcc")
    add("--branches", type=positive,
        help=f"default: {BRANCHES} for each loop of each node, or {WAREHOUSES} warehouses")
    add("--seconds", type=positive, default=90, help="default: %(default)s")
    add("--window", type=positive, default=5, help="the seconds of a line; default: %(default)s")
    add("--slower", type=positive, default=1,
        help="multiplies the simulated costs, so that fewer transactions fill whole cores")
    add("--sync", type=positive, default=1,
        help="the milliseconds of a simulated disk's sync; default: %(default)s")
    add("--operations", action="store_true", help="list what the shard master has done")
    add("--fit", action="store_true", help="fit the costs to the real runs, and rewrite costs.json")
    add("--json", type=Path, help="write all windows of all runs to this file")
    flags = parser.parse_args()
    if not 0 < flags.cores < math.inf:
        parser.error("--cores must be above 0")
    if flags.seconds % flags.window:
        parser.error("--seconds must be a multiple of --window")
    if flags.branches and flags.branches < max(flags.nodes) * max(flags.loops):
        parser.error("--branches must give each loop of each node a branch")
    if flags.fit and list(flags.on) != ["real"]:
        parser.error("--fit needs --on real")
    if "real" in flags.on and (2 in flags.nodes or flags.slower > 1):
        parser.error(f"real runs need one node or at least {ZONES}, and cannot be --slower")
    return flags


def list_runs(flags: argparse.Namespace) -> Iterable[Run]:
    # All runs get the load of the most loops, so that their rates can be compared.
    most = max(flags.loops)
    for work, layout, nodes, loops, sql_loops, clients, seed, where in itertools.product(
        flags.work, flags.layout, flags.nodes, flags.loops, flags.sql_loops, flags.clients,
        flags.seed, flags.on,
    ):
        tenants, users = (WAREHOUSES, TERMINALS) if work == "tpcc" else (BRANCHES, CLIENTS)
        plan = Plan(
            work, layout,
            Shape(nodes, loops, sql_loops or math.ceil(flags.cores), flags.cores, seed,
                  flags.sync / 1000),
            flags.branches or tenants * nodes * most, clients or users * most,
            flags.seconds, flags.window,
        )
        yield Run(plan, where)


def start(flags: argparse.Namespace, run: Run) -> ContextManager[Nodes]:
    real = run.where == "real"
    program = flags.build / ("cli/isochron" if real else "bench/throughput/simulated_cluster")
    if not os.access(program, os.X_OK):
        raise RuntimeError(f"{program} is not built")
    if real:
        return real_nodes(str(program.resolve()), run.plan.shape)
    return simulated_nodes(str(program), run.plan.shape, work_costs.read_costs(flags.slower))


def line(label: str, cells: Iterable[str], width: int = 7) -> None:
    print(f"{label:<{width}}" + "".join(f"{cell:>11}" for cell in cells), flush=True)


def cells_of(values: dict[str, float]) -> list[str]:
    return [f"{values[name]:.{decimals}f}" for name, decimals in DECIMALS.items()]


def show(window: Window) -> None:
    line(f"{window.end:4.0f} s", cells_of(figures([window])))


def summarize(runs: list[Run]) -> None:
    """Prints a line for each run, and the error of each simulated run that has a real twin."""
    labels = [
        f"{run.plan.work} {run.plan.layout} {run.plan.shape.nodes}x{run.plan.shape.loops}"
        f"+{run.plan.shape.sql_loops}x{run.plan.clients}"
        f" seed {run.plan.shape.seed} {run.where}" for run in runs
    ]
    width = max(map(len, labels))
    print("\nThe last third of each run, with NODESxLOOPS+SQL_LOOPSxCLIENTS")
    line("", DECIMALS, width)
    for label, run in zip(labels, runs):
        line(label, cells_of(run.ending()), width)
        twins = {other.where: other.ending() for other in runs if other.plan == run.plan}
        if run.where == list(twins)[-1] and len(twins) == len(PLACES):
            simulated, real = (twins[place] for place in PLACES)
            line("  error of the simulator", (
                f"{simulated[name] / real[name] - 1:+.0%}" if real[name] else ""
                for name in DECIMALS
            ), width)


def refit(runs: list[Run]) -> None:
    loaded = [node for run in runs for window in run.windows for node in window.nodes]
    fitted = work_costs.fit(loaded + [node for run in runs for node in run.rest])
    work_costs.write_costs(fitted)
    errors = sorted(abs(work_costs.predict(fitted, node) / node["cpu"] - 1) for node in loaded)
    print(f"\nThe costs in µs are in {work_costs.FILE}:\n{work_costs.FILE.read_text('ascii')}")
    print(
        f"For {len(errors)} windows of a node, their error is {statistics.median(errors):.0%} in"
        f" the median, and at most {errors[-1]:.0%}."
    )


def main() -> int:
    flags = parse_flags()
    runs: list[Run] = []
    for run in list_runs(flags):
        print(f"\n{run.where}: {run.plan}")
        line("", DECIMALS)
        try:
            with start(flags, run) as nodes:
                measure(nodes, run, show)
        except RuntimeError as error:
            print(f"throughput: {error}", file=sys.stderr)
            return 2
        if flags.operations:
            print("\n".join(run.operations))
        runs.append(run)
        if flags.json:
            written = [dataclasses.asdict(one) | {"ending": one.ending()} for one in runs]
            flags.json.write_text(json.dumps(written), "ascii")
    summarize(runs)
    if flags.fit:
        refit(runs)
    return 0


if __name__ == "__main__":
    sys.exit(main())
