"""Compares three nodes with PostgreSQL and two synchronous standbys, on the standard benchmarks.

Usage: standbys_bench.py ISOCHRON [--only NAME,...] [--seconds N] [--rounds N] [--json FILE] ...

In both systems a commit is durable on two of three servers. PostgreSQL runs at its default level,
READ COMMITTED. Isochron runs at that level and at its own default, SERIALIZABLE. They take turns,
and all servers and clients share this machine, so only the ratios are meaningful. The CPU time of
the leading node, against the primary's, says what separate machines would do. The clients use one
node, except in the lines "all-nodes" and "deferred", which are at SERIALIZABLE too. In the latter
they defer locks. In the line "proxies", two HAProxy processes take the place of the other nodes.
With --own-cores, the leading node and the primary run on half of the cores, and the other servers
and the clients on the rest.
The benchmark needs root and Debian's packages postgresql and sysbench. For --budget it also needs
linux-perf, and for "proxies" haproxy.
"""

import argparse
import contextlib
import json
import os
import shutil
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name)
                for name in ("sql", "profile", "../tests/cluster")]
import layers  # noqa: E402
from costs import measured  # noqa: E402
from layout import expect_shards, lead_from, leaders_of  # noqa: E402
from proxy import Proxy  # noqa: E402
from servers import Isochron, PostgreSql, Server  # noqa: E402
from workloads import LOADS, WORKLOADS, Client, Sample, Sizes, Workload  # noqa: E402

LEVELS = {
    "serializable": "",
    "read-committed": (
        r"-c isochron.isolation_levels=on -c default_transaction_isolation=read\ committed"
    ),
    "proxies": "",
    "all-nodes": "",
    "deferred": "-c isochron.defer_locks=on",
}
# The loads that are timed, each with its key in LOADS.
TIMED_LOADS = {f"{load}-load": load for load in ("sysbench", "pgbench", "tpcc")}
# Key, heading and format. The figures from "CPU ms" on are for one transaction.
COLUMNS = [
    ("ratio", "ratio", ".2f"), ("seconds", "seconds", ".1f"), ("rate", "a second", ".0f"),
    ("cpu_ms", "CPU ms", ".3f"), ("first_cpu_ms", "leader ms", ".3f"),
    ("first_cpu_ratio", "its ratio", ".2f"), ("messages", "messages", ".1f"),
    ("switches", "switches", ".1f"), ("retries", "retries", ".2f"),
]
TABLES = "SELECT relid::regclass FROM isochron.tables WHERE database = current_database()"
Figures = dict[str, float]


@dataclass(frozen=True)
class Contender:
    name: str
    server: Server
    client: Client
    other_ports: tuple[int, ...] = ()  # These nodes have an equal share of the clients.

    def run(self, workload: Workload, clients: int, seconds: int) -> Sample:
        ports = (self.client.port, *self.other_ports)[:clients]

        def run_share(place: int) -> Sample:
            share = len(range(place, clients, len(ports)))
            return workload.run(replace(self.client, port=ports[place]), share, seconds)

        with ThreadPoolExecutor(len(ports)) as pool:
            samples = list(pool.map(run_share, range(len(ports))))
        return Sample(
            sum(one.transactions for one in samples), sum(one.rate for one in samples),
            sum(one.retries for one in samples),
        )


class Comparison:
    def __init__(
        self, ours: Isochron, theirs: PostgreSql, proxies: list[Proxy], flags: argparse.Namespace
    ) -> None:
        sizes = Sizes(flags.scale, flags.rows, flags.warehouses, flags.items)
        client = Client(flags.isochron, ours.port, ours.user, sizes)
        self._flags = flags
        self._node = ours.nodes[0]
        self._tables: list[str] = []  # Those of the last load.
        self._theirs = Contender(
            theirs.name, theirs, Client(flags.isochron, theirs.port, theirs.user, sizes)
        )
        self._ours = Contender("Isochron", ours, client)
        ports = tuple(node.sql_port for node in ours.nodes[1:])
        others = {"all-nodes": ports, "deferred": ports, "proxies": tuple(p.port for p in proxies)}
        self._levels = [
            Contender(level, ours, replace(client, options=LEVELS[level]), others.get(level, ()))
            for level in flags.levels
        ]
        self.lines: list[dict[str, str | float]] = []

    def run(self) -> None:
        print(f"{'':30}", *(f"{heading:>10}" for _, heading, _ in COLUMNS))
        for load in LOADS:
            names = [
                name for name in self._flags.only if name in WORKLOADS
                and WORKLOADS[name].load == load
            ]
            if not names and f"{load}-load" not in self._flags.only:
                continue
            self._load(load)
            for name in names:
                self._compare(name)
            if load == "tpcc" and names:
                self._ours.client.tpcc("check")
                print("Isochron's tables meet the consistency conditions of TPC-C.")

    def _load(self, load: str) -> None:
        figures = {}
        earlier = self._node.sql(TABLES)
        for one in (self._theirs, self._ours):
            _, costs = measured(one.server, lambda: LOADS[load](one.client))
            figures[one.name] = {"seconds": costs.seconds, "cpu_ms": 1000 * costs.cpu_seconds}
            if one is self._theirs:
                one.server.psql("VACUUM ANALYZE")
                one.server.psql("CHECKPOINT")
        self._tables = [name for name in self._node.sql(TABLES) if name not in earlier]
        assert self._tables, f"the load {load} made no table"
        if load == "accounts":  # Most transfers must commit in two phases.
            expect_shards(self._node.sql, 3, "accounts")
        if f"{load}-load" in TIMED_LOADS:
            self._report(f"{load}-load", figures, "seconds")
        time.sleep(self._flags.rest)

    def _compare(self, name: str) -> None:
        contenders = [self._theirs, *self._levels]
        if self._flags.warm_up:
            # The followers have caches of their own to fill.
            for one in contenders[:2] + contenders[2:][-1:]:
                self._sample(name, one, self._flags.warm_up)
        rounds = [
            [self._sample(name, one, self._flags.seconds) for one in contenders]
            for _ in range(self._flags.rounds)
        ]
        figures = {
            one.name: {key: statistics.median(some[key] for some in samples) for key in samples[0]}
            for one, samples in zip(contenders, zip(*rounds))
        }
        if self._flags.budget:
            for one in contenders[:2]:
                figures[one.name] |= self._budget(name, one, figures[one.name]["first_cpu_ms"])
        self._report(name, figures, "rate")

    def _budget(self, name: str, one: Contender, leader_ms: float) -> Figures:
        """Divides the leader's time by layer. Recording slows it, so that takes another sample."""
        shares = layers.shares(
            self._flags.isochron, one.server.first_processes(),
            lambda: self._sample(name, one, self._flags.seconds),
        )
        return {layer: 1000 * leader_ms * share for layer, share in shares.items()}

    def _sample(self, name: str, one: Contender, seconds: int) -> Figures:
        workload = WORKLOADS[name]
        clients = self._flags.clients or workload.clients
        # The first node's CPU time counts as the leader's, but idle leaders are spread over nodes.
        if one is not self._theirs:
            lead_from(self._node.sql, self._node.number, *self._tables)
        sample, costs = measured(one.server, lambda: one.run(workload, clients, seconds))
        if one is not self._theirs:
            self._check_leaders(name, one)
        totals = {
            "cpu_ms": 1000 * costs.cpu_seconds, "first_cpu_ms": 1000 * costs.first_cpu_seconds,
            "messages": costs.messages, "switches": costs.switches, "retries": sample.retries,
        }
        count = max(sample.transactions, 1)
        each = {key: total / count for key, total in totals.items() if total is not None}
        cores = len(os.sched_getaffinity(one.server.first_processes()[0]))
        return {"rate": sample.rate, "first_cores": cores, **each}

    def _check_leaders(self, name: str, one: Contender) -> None:
        """Says so if a leader has left the first node during a sample, as a busy node's may."""
        leaders = leaders_of(self._node.sql, *self._tables)
        if leaders != {self._node.number}:
            print(f"{name}, {one.name}: a sample ended with leaders on the nodes {sorted(leaders)},"
                  " so the leader's CPU time is too low.", flush=True)

    def _report(self, name: str, figures: dict[str, Figures], compared: str) -> None:
        theirs = figures[self._theirs.name]
        for contender, some in figures.items():
            some["ratio"] = some[compared] / theirs[compared]
            if "first_cpu_ms" in some:
                some["first_cpu_ratio"] = some["first_cpu_ms"] / theirs["first_cpu_ms"]
            cells = (format(some[key], form) if key in some else "" for key, _, form in COLUMNS)
            print(f"{name:15}{contender:15}", *(f"{cell:>10}" for cell in cells), flush=True)
            if budget := [f"{key} {some[key]:.0f}" for key in layers.LAYERS if some.get(key)]:
                print(f"{'':15}the leader's µs:", "; ".join(budget), flush=True)
            self.lines.append({"work": name, "server": contender, **some})


def parse_flags() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    lists = {"only": [*WORKLOADS, *TIMED_LOADS], "levels": [*LEVELS]}
    parser.add_argument("isochron")
    for flag, names in lists.items():
        parser.add_argument(
            f"--{flag}", default=[name for name in names if name != "proxies"],
            type=lambda text: text.split(","), help=", ".join(names),
        )
    numbers = [  # Flag, default, least value, meaning.
        ("seconds", 10, 1, "length of a sample"),
        ("rounds", 3, 1, "samples of each server and level"),
        ("warm-up", 5, 0, "seconds of each workload that are not measured"),
        ("rest", 10, 0, "seconds after each load"),
        ("clients", 0, 0, "clients of every workload, or 0 for its own number"),
        ("scale", 10, 1, "pgbench's scale"),
        ("rows", 100_000, 1, "rows in each of sysbench's two tables"),
        ("warehouses", 1, 1, "TPC-C's warehouses"),
        ("items", 100_000, 1, "TPC-C's items; its customers are in proportion"),
    ]
    for flag, default, _, meaning in numbers:
        parser.add_argument(f"--{flag}", type=int, default=default, help=f"{meaning} ({default})")
    parser.add_argument("--budget", action="store_true", help="divide the leader's time by layer")
    parser.add_argument("--own-cores", action="store_true", help="reserve cores for the leader")
    parser.add_argument("--json", help="write the figures to this file")
    flags = parser.parse_args()
    flags.isochron = os.path.abspath(flags.isochron)
    for flag, _, least, _ in numbers:
        if getattr(flags, flag.replace("-", "_")) < least:
            parser.error(f"--{flag} is at least {least}")
    for flag, names in lists.items():
        for name in set(getattr(flags, flag)) - set(names):
            parser.error(f"--{flag} has no '{name}'; there are: {', '.join(names)}")
    if not PostgreSql.binaries() or not shutil.which("pgbench"):
        parser.error("PostgreSQL cannot be run here: it takes root and Debian's package postgresql")
    loads = {TIMED_LOADS.get(name) or WORKLOADS[name].load for name in flags.only}
    if "sysbench" in loads and not shutil.which("sysbench"):
        parser.error("install Debian's package sysbench, or choose other workloads with --only")
    if flags.budget and not shutil.which("perf"):
        parser.error("--budget needs Debian's package linux-perf")
    if "proxies" in flags.levels and not shutil.which("haproxy"):
        parser.error("the level 'proxies' needs Debian's package haproxy")
    if flags.own_cores and len(os.sched_getaffinity(0)) < 2:
        parser.error("--own-cores needs at least two cores")
    return flags


def reserve_cores() -> list[str]:
    """Keeps this program and its children off half of the cores.

    Returns the prefix of a command that runs on those cores.
    """
    cores = sorted(os.sched_getaffinity(0))
    half = len(cores) // 2
    os.sched_setaffinity(0, cores[half:])
    return ["taskset", "--cpu-list", ",".join(map(str, cores[:half]))]


def main() -> None:
    flags = parse_flags()
    prefix = reserve_cores() if flags.own_cores else []
    with contextlib.ExitStack() as ends:
        folder = ends.enter_context(tempfile.TemporaryDirectory())
        ours = Isochron(flags.isochron, folder, 3, first_prefix=prefix)
        ends.callback(ours.end)
        theirs = PostgreSql(folder, standbys=2, serializable=False, first_prefix=prefix)
        ends.callback(theirs.end)
        proxies: list[Proxy] = []
        for _ in ours.nodes[1:] if "proxies" in flags.levels else ():
            proxies.append(Proxy(folder, ours.port))
            ends.callback(proxies[-1].end)
            proxies[-1].wait_until_ready()
        comparison = Comparison(ours, theirs, proxies, flags)
        comparison.run()
    if flags.json:
        with open(flags.json, "w", encoding="utf-8") as out:
            json.dump(comparison.lines, out, indent=2)


if __name__ == "__main__":
    main()
