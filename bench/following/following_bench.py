"""Measures how fast a subscription on one node applies a backlog of PostgreSQL's transactions.

In each round pgbench runs TPC-B at PostgreSQL while the subscription is disabled. The node then
applies that backlog, and the time ends when its last row is visible.
"""

import argparse
import contextlib
import os
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path
from typing import Callable, NamedTuple, Sequence

import psycopg2

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name) for name in (".", "sql")]
from reporting import Report  # noqa: E402
from servers import Isochron, PostgreSql, Server, pgbench  # noqa: E402

CLIENTS = 8
CHANGES_PER_TRANSACTION = 4
WAIT_SECONDS_MAX = 600
Cursor = psycopg2.extensions.cursor


class Cost(NamedTuple):
    seconds: float
    cpu_seconds: float


class Publisher(PostgreSql):
    def _start(
        self, name: str, port: int, *settings: str, prefix: Sequence[str] = ()
    ) -> subprocess.Popen[bytes]:
        return super()._start(name, port, "-c", "wal_level=logical", *settings, prefix=prefix)


def cpu_seconds(server: Server) -> float:
    """Includes the server's processes that have ended."""
    ticks = 0
    for pid in server.processes():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            fields = Path(f"/proc/{pid}/stat").read_text("ascii").rpartition(")")[2].split()
            ticks += sum(map(int, fields[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def cost_of(server: Server, work: Callable[[], object]) -> Cost:
    cpu_before, began = cpu_seconds(server), time.monotonic()
    work()
    seconds = time.monotonic() - began
    time.sleep(1)  # What the work has left to the background counts too.
    return Cost(seconds, cpu_seconds(server) - cpu_before)


def catch_up(cursor: Cursor, position: str) -> None:
    cursor.execute("ALTER SUBSCRIPTION bank ENABLE")
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while time.monotonic() < deadline:
        cursor.execute("SELECT state = 'following' AND applied_lsn >= %s "
                       "FROM isochron.subscriptions", [position])
        if cursor.fetchall() == [(True,)]:
            return
        time.sleep(0.05)
    raise TimeoutError("the subscription does not catch up")


def run_round(source: Publisher, node: Isochron, cursor: Cursor,
              transactions: int) -> tuple[Cost, Cost]:
    """Returns what the transactions cost the source and the node."""
    cursor.execute("ALTER SUBSCRIPTION bank DISABLE")
    theirs = cost_of(source, lambda: pgbench(
        source, "-n", "-Mprepared", f"-c{CLIENTS}", f"-t{transactions // CLIENTS}"))
    position = source.psql("SELECT pg_current_wal_lsn()")
    ours = cost_of(node, lambda: catch_up(cursor, position))
    total = "SELECT sum(abalance * (aid % 1000)::bigint) FROM pgbench_accounts"
    cursor.execute(total)
    if str(cursor.fetchall()[0][0]) != source.psql(total):
        raise AssertionError("the balances differ")
    return theirs, ours


def changes_ahead(node: Isochron) -> float:
    with urllib.request.urlopen(f"http://127.0.0.1:{node.nodes[0].ports[2]}/metrics") as page:
        lines = page.read().decode().splitlines()
    return sum(float(line.split()[-1]) for line in lines
               if line.startswith("isochron_subscription_changes_ahead_total"))


def record(report: Report, rounds: list[tuple[Cost, Cost]], transactions: int) -> None:
    theirs, ours = ([1e6 * cost.cpu_seconds / transactions for cost in side]
                    for side in zip(*rounds, strict=True))
    report.record("CPU time of a transaction", statistics.median(ours), "µs",
                  at_most=round(statistics.median(theirs)),
                  against=("PostgreSQL", statistics.median(theirs)))
    ratios = [own / other for own, other in zip(ours, theirs, strict=True)]
    worst = ratios.index(max(ratios))
    report.record("the same in the worst round", ours[worst], "µs",
                  against=("PostgreSQL", theirs[worst]))
    their_rate, our_rate = (statistics.median(transactions / cost.seconds for cost in side)
                            for side in zip(*rounds, strict=True))
    report.record("transactions a second", our_rate, "", against=("PostgreSQL", their_rate))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("isochron", help="the executable")
    parser.add_argument("--scale", type=int, default=10, help="pgbench's scale")
    parser.add_argument("--transactions", type=int, default=40_000, help="in each round")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--json", help="also write the figures to this file")
    flags = parser.parse_args()
    if not PostgreSql.binaries():
        parser.error("it needs root and Debian's package postgresql")
    if flags.transactions < 1 or flags.transactions % CLIENTS or flags.rounds < 1:
        parser.error(f"give at least one round, and a multiple of {CLIENTS} transactions")
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        source = Publisher(folder, serializable=False)
        stack.callback(source.end)
        node = Isochron(flags.isochron, folder, 1)
        stack.callback(node.end)
        pgbench(source, "-i", f"-s{flags.scale}")
        pgbench(node, "-i", "-Idtp")
        source.psql("CREATE PUBLICATION bank FOR ALL TABLES")
        connection = psycopg2.connect(host="127.0.0.1", port=node.port, user=node.user)
        stack.callback(connection.close)
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute(f"CREATE SUBSCRIPTION bank CONNECTION 'host=127.0.0.1 port={source.port} "
                       "user=postgres dbname=postgres' PUBLICATION bank WITH (enabled = false)")
        catch_up(cursor, source.psql("SELECT pg_current_wal_lsn()"))
        cursor.execute("ANALYZE")
        rounds = [run_round(source, node, cursor, flags.transactions) for _ in range(flags.rounds)]
        ahead = changes_ahead(node) / (CHANGES_PER_TRANSACTION * flags.transactions * flags.rounds)
    report = Report()
    record(report, rounds, flags.transactions)
    report.record("changes that did not wait for an earlier batch", 100 * ahead, "%")
    return report.finish(flags.json)


if __name__ == "__main__":
    sys.exit(main())
