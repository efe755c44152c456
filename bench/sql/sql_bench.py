"""Compares the CPU time per statement with PostgreSQL's, in alternating runs on one machine.

Usage: sql_bench.py ISOCHRON [--only NAME,...] [--clients N] [--rounds N] [--rows N] [--scale N]
                    [--tables N] [--json FILE]

pgbench sends prepared statements. The figure is the CPU time of the server's processes per
transaction, as the kernel reports it, so other load on the machine affects it less than it would
affect throughput. PostgreSQL is a single server that syncs each commit. It is left out unless its
Debian package (postgresql) is installed and the benchmark runs as root.

The part `large` instead measures the elapsed time of statements over a table of --rows rows, and
the part `tpch` that of the 22 queries of TPC-H at --scale. For these two, PostgreSQL has two
standbys, and DuckDB's time stands beside each query if `duckdb` is installed. The part `catalog`
times schema changes and catalog queries on one node with --tables tables. It runs only if it is
named.
"""

import argparse
import json
import os
import shutil
import statistics
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from large_tables import report_large  # noqa: E402
from servers import Isochron, PostgreSql, Server, pgbench  # noqa: E402
from tpch import report_tpch  # noqa: E402

ROWS = 100_000  # pgbench's accounts at scale 1.
SCALE = 4
PARTS = ["large", "tpch"]
# Name: (a pgbench script or pgbench's arguments, transactions per round).
STATEMENTS: dict[str, tuple[str | list[str], int]] = {
    "select": (["-S"], 40_000),
    "update": (
        (
            f"\\set id random(1, {SCALE * ROWS})\nUPDATE pgbench_accounts SET abalance = abalance +"
            " 1 WHERE aid = :id;\n"
        ),
        8_000,
    ),
    "insert": (
        (
            "\\set id random(1, 1000000000000)\nINSERT INTO notes VALUES (:id, 'a note') ON"
            " CONFLICT DO NOTHING;\n"
        ),
        8_000,
    ),
    "tpcb": (["-b", "tpcb-like"], 4_000),
}


def processor_seconds(pids: list[int]) -> float:
    """Returns the CPU time of these processes, including their children that have exited."""
    ticks = 0
    for pid in pids:
        try:
            with open(f"/proc/{pid}/stat", encoding="ascii") as stat:
                ticks += sum(int(field) for field in stat.read().rpartition(")")[2].split()[11:15])
        except FileNotFoundError:
            pass  # The worker has just exited, so its time is included in its parent's.
    return ticks / os.sysconf("SC_CLK_TCK")


def measure(server: Server, work: str | list[str], transactions: int, clients: int) -> float:
    """Returns the CPU time per transaction, in microseconds."""
    with tempfile.NamedTemporaryFile("w", suffix=".sql") as script:
        if isinstance(work, str):
            script.write(work)
            script.flush()
            work = ["-f", script.name]
        before = processor_seconds(server.processes())
        pgbench(
            server, "-n", "-M", "prepared", "--max-tries", "100", "-c", str(clients),
            "-t", str(transactions // clients), *work,
        )
        return (processor_seconds(server.processes()) - before) * 1e6 / transactions


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("isochron")
    parser.add_argument("--only", default=",".join([*STATEMENTS, *PARTS]), help="%(default)s")
    parser.add_argument("--clients", type=int, default=16)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--scale", type=float, default=0.1)
    parser.add_argument("--tables", type=int, default=2000)
    parser.add_argument("--json", help="write the figures to this file")
    flags = parser.parse_args()
    names = [name for name in flags.only.split(",") if name not in [*PARTS, "catalog"]]
    for name in names:
        if name not in STATEMENTS:
            known = parser.get_default("only")
            parser.error(f"there is no statement '{name}'; there are: {known},catalog")
    if not shutil.which("pgbench"):
        parser.error("pgbench is not installed (Debian: postgresql-contrib)")
    with tempfile.TemporaryDirectory() as folder:
        servers: list[Server] = []
        try:
            for count in (1, 3):
                os.mkdir(os.path.join(folder, str(count)))
                servers.append(
                    Isochron(
                        os.path.abspath(flags.isochron), os.path.join(folder, str(count)), count
                    )
                )
            if PostgreSql.binaries():
                servers.append(PostgreSql(folder))
            figures = report(servers, names, flags) if names else []
            if PostgreSql.binaries() and set(PARTS) & set(flags.only.split(",")):
                servers.pop().end()
                os.mkdir(replicated := os.path.join(folder, "replicated"))
                servers.append(PostgreSql(replicated, standbys=2, serializable=False))
            if "large" in flags.only.split(","):
                figures += report_large(servers[1:], flags.rows)
            if "tpch" in flags.only.split(","):
                figures += report_tpch(servers[1:], flags.scale)
            if "catalog" in flags.only.split(","):
                from catalog_bench import report_catalog  # Only this part needs psycopg2.

                os.environ.update(PGHOST="127.0.0.1", PGPORT=str(servers[0].port),
                                  PGUSER=Isochron.user, PGDATABASE=Isochron.user)
                figures += report_catalog(flags.tables)
        finally:
            for server in reversed(servers):
                server.end()
    if flags.json:
        with open(flags.json, "w", encoding="utf-8") as out:
            json.dump(figures, out, indent=2)


def report(
    servers: list[Server], names: list[str], flags: argparse.Namespace
) -> list[dict[str, str | float]]:
    for server in servers:
        pgbench(server, "-i", "-q", "-s", str(SCALE))
        server.psql("CREATE TABLE notes (id bigint PRIMARY KEY, text text)")
    print(
        "microseconds of processor for a transaction, all processes of a server together; medians"
    )
    print(f"{'':8}" + "".join(f"{server.name:>14}" for server in servers))
    figures: list[dict[str, str | float]] = []
    for name in names:
        work, transactions = STATEMENTS[name]
        samples = [
            [measure(server, work, transactions, flags.clients) for server in servers]
            for _ in range(flags.rounds)
        ]
        medians = [statistics.median(column) for column in zip(*samples)]
        print(f"{name:8}" + "".join(f"{value:14.1f}" for value in medians), flush=True)
        figures.append(
            {"statement": name, **{server.name: value for server, value in zip(servers, medians)}}
        )
    return figures


if __name__ == "__main__":
    main()
