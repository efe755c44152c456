"""Compares three nodes with PostgreSQL and two synchronous standbys, by alternating pgbench runs.

Usage: standbys_bench.py ISOCHRON [--only NAME,...] [--scale N] [--seconds N] [--rounds N]
                         [--json FILE]

Both give the same guarantee: serializable transactions that are durable on two of three servers.
All servers and clients share this machine, so only the ratios are meaningful. The benchmark needs
root and Debian's package postgresql.
"""

import argparse
import json
import os
import re
import shutil
import statistics
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "sql"))
from servers import Isochron, PostgreSql, Server, pgbench  # noqa: E402

ACCOUNTS = 10_000
CLIENTS = 32
ONE = f"\\set a random(1, {ACCOUNTS})\n"
WRITE = f"{ONE}UPDATE accounts SET balance = balance + 1 WHERE id = :a;\n"
TRANSFER = f"""{ONE}\\set b 1 + (:a - 1 + random(1, {ACCOUNTS} - 1)) % {ACCOUNTS}
BEGIN;
UPDATE accounts SET balance = balance - 1 WHERE id = :a;
UPDATE accounts SET balance = balance + 1 WHERE id = :b;
COMMIT;
"""
READ = f"{ONE}SELECT balance FROM accounts WHERE id = :a;\n"
# Name: (description, pgbench script, clients, minimum ratio to PostgreSQL).
RATES = {
    "write": ("changes of one row, a second", WRITE, CLIENTS, 0.6),
    "transfer": ("transfers between accounts in three shards, a second", TRANSFER, CLIENTS, 0.5),
    "read": ("reads of one row, a second", READ, CLIENTS, 0.4),
    "tpcb": ("pgbench's TPC-B, a second", None, CLIENTS, 0.5),
}
LATENCY = "latency"
LATENCY_MAX = 1.2


def run(
    server: Server, port: int, script: str | None, clients: int, seconds: int
) -> tuple[float, float]:
    """Returns (transactions per second, average latency in ms)."""
    with tempfile.NamedTemporaryFile("w", suffix=".sql") as file:
        file.write(script or "")
        file.flush()
        work = ["-f", file.name] if script else ["-b", "tpcb-like"]
        said = pgbench(
            server, "-n", "-M", "prepared", "--max-tries", "0", "-c", str(clients),
            "-T", str(seconds), *work, port=port,
        )
    rate = re.search(r"tps = ([\d.]+)", said)
    latency = re.search(r"latency average = ([\d.]+)", said)
    assert rate and latency, said
    return float(rate[1]), float(latency[1])


def compare(
    ours: Isochron, theirs: PostgreSql, script: str | None, clients: int, flags: argparse.Namespace
) -> list[list[float]]:
    """Returns both servers' medians. Isochron's clients use the next node in each round."""
    samples: list[list[tuple[float, float]]] = [[], []]
    for number in range(flags.rounds):
        node = ours.nodes[number % len(ours.nodes)]
        samples[0].append(run(ours, node.sql_port, script, clients, flags.seconds))
        samples[1].append(run(theirs, theirs.port, script, clients, flags.seconds))
    return [[statistics.median(column) for column in zip(*some)] for some in samples]


def fill(server: Server, names: list[str], scale: int, options: str) -> None:
    server.psql(f"CREATE TABLE accounts (id integer PRIMARY KEY, balance bigint) {options}")
    server.psql(f"INSERT INTO accounts SELECT id, 1000 FROM generate_series(1, {ACCOUNTS}) AS id")
    if "tpcb" in names:
        pgbench(server, "-i", "-q", "-s", str(scale))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    names = [*RATES, LATENCY]
    parser.add_argument("isochron")
    parser.add_argument("--only", default=",".join(names), help="%(default)s")
    parser.add_argument(
        "--scale", type=int, default=50, help="TPC-B's scale; loading takes minutes (%(default)s)"
    )
    parser.add_argument("--seconds", type=int, default=5, help="seconds per sample (%(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="%(default)s")
    parser.add_argument("--json", help="write the figures to this file")
    flags = parser.parse_args()
    asked = flags.only.split(",")
    for name in asked:
        if name not in names:
            parser.error(f"there is no figure '{name}'; there are: {', '.join(names)}")
    if not PostgreSql.binaries() or not shutil.which("pgbench"):
        parser.error(
            "PostgreSQL cannot be run here: it takes root, and Debian's packages postgresql and"
            " postgresql-contrib"
        )
    servers: list[Server] = []
    figures = []
    with tempfile.TemporaryDirectory() as folder:
        try:
            ours = Isochron(os.path.abspath(flags.isochron), folder, 3)
            servers.append(ours)
            theirs = PostgreSql(folder, standbys=2)
            servers.append(theirs)
            fill(
                ours,
                asked,
                flags.scale,
                f"WITH (split_at = '({ACCOUNTS // 3}), ({2 * ACCOUNTS // 3})')",
            )
            fill(theirs, asked, flags.scale, "WITH (fillfactor = 50)")
            # Without statistics PostgreSQL locks whole pages, so neighbouring rows conflict.
            for last in ("VACUUM ANALYZE", "CHECKPOINT"):
                theirs.psql(last)
            if "tpcb" in asked:
                time.sleep(60)  # Wait for rebalancing to finish.
            for name in asked:
                figures.append(measure(name, ours, theirs, flags))
        finally:
            for server in reversed(servers):
                server.end()
    if flags.json:
        with open(flags.json, "w", encoding="utf-8") as out:
            json.dump(figures, out, indent=2)
    return 0 if all(figure["met"] for figure in figures) else 1


def measure(
    name: str, ours: Isochron, theirs: PostgreSql, flags: argparse.Namespace
) -> dict[str, str | float]:
    if name == LATENCY:
        what, bound = "a change of one row by one client, ms", LATENCY_MAX
        (_, here), (_, there) = compare(ours, theirs, WRITE, 1, flags)
        met = here / there <= bound
    else:
        what, script, clients, bound = RATES[name]
        (here, _), (there, _) = compare(ours, theirs, script, clients, flags)
        met = here / there >= bound
    sign = "at most" if name == LATENCY else "at least"
    print(
        (
            f"{what:55} {here:9.2f}   PostgreSQL {there:9.2f}   {here / there:5.2f}x  "
            f" {sign} {bound}x{'' if met else '   MISSED'}"
        ),
        flush=True,
    )
    return {
        "figure": what,
        "isochron": here,
        "postgresql": there,
        "ratio": here / there,
        "bound": bound,
        "met": met,
    }


if __name__ == "__main__":
    sys.exit(main())
