"""Measures how the sessions of one node share its cores (docs/operate/performance.md).

Usage: sessions_bench.py ISOCHRON [--only NAME,...] [--against OTHER_ISOCHRON]

  cores       the time that two clients need, against one client with half of the work
  neighbours  the delay of `SELECT 1` beside a statement that runs into its timeout
  cost        the CPU time of one-row statements, against another build (needs --against)
"""

import argparse
import contextlib
import os
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "sql"))
from servers import Isochron, pgbench  # noqa: E402
from sql_bench import measure  # noqa: E402

ROWS = 100_000
ROUNDS = 5
TIMEOUT = 2  # In seconds.
READ = f"\\set i random(1, {ROWS})\nSELECT x FROM jt WHERE i = :i;\n"
WRITE = f"\\set i random(1, {ROWS})\nUPDATE jt SET x = x + 1 WHERE i = :i;\n"
COMPUTE = "SELECT sum(g % 7) FROM generate_series(1, 5000000) g;\n"
COUNT = "SELECT count(*) FROM "
HEAVY = {
    "cross join": COUNT + "jt a, jt b",
    "join on <": COUNT + "jt a JOIN jt b ON a.x < b.x",
    "EXISTS": COUNT + "jt a WHERE EXISTS (SELECT 1 FROM jt b WHERE b.x > a.x + 200000)",
    "join on LIKE": COUNT + "jt a JOIN jt b ON a.t LIKE b.t || '%'",
    "series": COUNT + "generate_series(1, 10000000)",
    "long texts": "SELECT sum(length(repeat('x', 1000) || g)) FROM generate_series(1, 10000000) g",
    "two series": COUNT + "generate_series(1, 1000000) a, generate_series(1, 1000000) b",
    "sort": "SELECT * FROM jt ORDER BY t DESC, x",
}


@contextlib.contextmanager
def loaded_node(isochron: str) -> Iterator[Isochron]:
    with tempfile.TemporaryDirectory() as folder:
        server = Isochron(os.path.abspath(isochron), folder, 1)
        try:
            server.psql("CREATE TABLE jt (i int PRIMARY KEY, x int, t text)")
            for first in range(1, ROWS, 5000):  # Older builds limit the size of a transaction.
                series = f"generate_series({first}, {first + 4999}) g"
                server.psql(f"INSERT INTO jt SELECT g, g, md5(g::text) FROM {series}")
            yield server
        finally:
            server.end()


def latencies(server: Isochron, script: str, *arguments: str) -> list[float]:
    """Runs a pgbench script and returns the seconds that each transaction took, sorted."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "script").write_text(script, encoding="utf-8")
        pgbench(
            server, "-n", "-M", "prepared", "-f", f"{folder}/script", "--log",
            f"--log-prefix={folder}/log", *arguments,
        )
        logs = "".join(log.read_text(encoding="ascii") for log in Path(folder).glob("log.*"))
    return sorted(int(line.split()[2]) / 1e6 for line in logs.splitlines())


def report_cores(server: Isochron) -> None:
    def mean(script: str, count: str, clients: str) -> float:
        return statistics.mean(latencies(server, script, "-t", count, "-c", clients, "-j", clients))

    print("time of two clients against one; medians")
    for name, script, count in ("compute", COMPUTE, "2"), ("read", READ, "10000"):
        ratios = [mean(script, count, "2") / mean(script, count, "1") for _ in range(ROUNDS)]
        print(f"{name:14}{statistics.median(ratios):8.2f}x", flush=True)


def run_until_timeout(server: Isochron, text: str) -> float:
    began = time.monotonic()
    try:
        server.psql(f"SET statement_timeout = '{TIMEOUT}s'; {text}")
    except RuntimeError as error:
        if "statement timeout" not in str(error):
            raise
    return time.monotonic() - began


def report_neighbours(server: Isochron) -> None:
    print(f"seconds until the end (timeout {TIMEOUT} s); SELECT 1 in ms: 99th percentile, longest")
    with ThreadPoolExecutor(1) as pool:
        for name, text in HEAVY.items():
            ended = pool.submit(run_until_timeout, server, text)
            waits = latencies(server, "SELECT 1;\n", "-T", str(TIMEOUT), "--rate", "500")
            usual, longest = waits[len(waits) * 99 // 100] * 1e3, waits[-1] * 1e3
            print(f"{name:14}{ended.result():8.2f}{usual:8.1f}{longest:8.1f}", flush=True)


def report_cost(server: Isochron, other: Isochron) -> None:
    print("clients; microseconds of CPU for a statement; ratio to the other build; medians")
    for name, script, clients, count in (
        ("read", READ, 1, 16_000),
        ("read", READ, 16, 32_000),
        ("write", WRITE, 1, 1_600),
        ("write", WRITE, 16, 6_400),
    ):
        pairs = [
            [measure(one, script, count, clients) for one in (server, other)] for _ in range(ROUNDS)
        ]
        cost = statistics.median(own for own, _ in pairs)
        ratio = statistics.median(own / others for own, others in pairs)
        print(f"{name:14}{clients:8}{cost:8.1f}{ratio:8.2f}x", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("isochron")
    parser.add_argument("--only", default="cores,neighbours,cost", help="%(default)s")
    parser.add_argument("--against", help="another build of isochron")
    flags = parser.parse_args()
    names = flags.only.split(",")
    if not set(names) <= set(parser.get_default("only").split(",")):
        parser.error(f"the parts are: {parser.get_default('only')}")
    with loaded_node(flags.isochron) as server:
        if "cores" in names:
            report_cores(server)
        if "neighbours" in names:
            report_neighbours(server)
        if "cost" in names and not flags.against:
            print("cost is left out, because --against names no other build")
        elif "cost" in names:
            with loaded_node(flags.against) as other:
                report_cost(server, other)


if __name__ == "__main__":
    main()
