"""Times statements over a large table, and checks that all servers give the same results."""

import subprocess
import time
from typing import Sequence

from duck_db import DuckDb
from servers import PostgreSql, Server, pgbench

SETUP = (
    "CREATE TABLE big (id int PRIMARY KEY, a int, b int, p numeric(12, 2), t text); "
    "CREATE TABLE small (id int PRIMARY KEY, n int); "
    "INSERT INTO small SELECT i, i % 80 FROM generate_series(0, 999) g(i)"
)
# The statements run in this order.
WORK = {
    "COPY": "COPY big FROM STDIN",
    "ANALYZE": "ANALYZE",
    "count": "SELECT count(*) FROM big",
    "sum": "SELECT sum(a) FROM big",
    "LIKE": "SELECT count(*) FROM big WHERE t LIKE '%77%'",
    "arithmetic": "SELECT sum(p * (1 - p * 0.01)) FROM big",
    "1,000 groups": "SELECT b, sum(a) FROM big GROUP BY b ORDER BY b",
    "a group per row": "SELECT count(*), max(n) FROM (SELECT count(*) n FROM big GROUP BY t) g",
    "top ten": "SELECT id FROM big ORDER BY a, id LIMIT 10",
    "sort": "SELECT sum(id) FROM (SELECT id FROM big ORDER BY a, id OFFSET 1) s",
    "join, small": "SELECT sum(n) FROM big JOIN small ON small.id = b",
    "join, large": "SELECT count(*), sum(y.b) FROM big x JOIN big y ON x.a = y.a",
    "subquery": "SELECT sum((SELECT max(id) FROM small WHERE n = b)) FROM big WHERE id < 5000",
    "UPDATE": "UPDATE big SET b = b + 1",
    "CREATE INDEX": "CREATE INDEX ON big (a)",
    "CREATE TABLE": "CREATE TABLE another (id int PRIMARY KEY)",
}


def big_rows(rows: int) -> str:
    """Returns the input of COPY for the table `big`."""
    return "".join(f"{i}\t{i * 7919 % rows}\t{i % 1000}\t{i % 9973}.{i % 90 + 10}\trow {i}\n"
                   for i in range(rows))


def timed(server: Server, statement: str, data: str = "") -> tuple[float, str]:
    """Returns the seconds that psql measures for the statement, and its output."""
    # servers.py turns sequential scans off, which suits only small transactions.
    options = "-cenable_seqscan=on" if isinstance(server, PostgreSql) else ""
    address = f"host=127.0.0.1 port={server.port} user={server.user} options='{options}'"
    output = subprocess.run(
        ["psql", "-XAt", "-v", "ON_ERROR_STOP=1", "-c", "\\timing", "-c", statement, address],
        input=data, stdout=subprocess.PIPE, text=True, check=True,
    ).stdout
    result, _, timing = output.rpartition("Time: ")
    return float(timing.split()[0]) / 1000, result


def print_heading(title: str, servers: Sequence[Server]) -> None:
    print(title)
    print(f"{'':16}" + "".join(f"{server.name:>14}" for server in servers))


def compare(
    servers: Sequence[Server], name: str, statement: str, data: str = "",
    duck_db: DuckDb | None = None,
) -> dict[str, str | float]:
    """Runs the statement on each server and a query also in DuckDB. Prints and returns seconds."""
    seconds, results = {}, set()
    for server in servers:
        seconds[server.name], result = timed(server, statement, data)
        results.add(result)
        if "SELECT" not in statement:
            # The server's background work must not slow the next measurement.
            time.sleep(min(seconds[server.name], 10))
    assert len(results) == 1, f"the servers disagree about {statement}"
    if duck_db and "SELECT" in statement:
        seconds[duck_db.name] = duck_db.time(statement)
    return print_line(name, seconds)


def print_line(name: str, seconds: dict[str, float]) -> dict[str, str | float]:
    times = [value for server, value in seconds.items() if server != DuckDb.name]
    ratio = f"{times[0] / times[1]:9.1f}x" if len(times) > 1 else ""
    limit = f"  (DuckDB {seconds[DuckDb.name]:.3f})" if DuckDb.name in seconds else ""
    print(f"{name:16}" + "".join(f"{value:14.3f}" for value in times) + ratio + limit, flush=True)
    return {"statement": name, **seconds}


def compare_pgbench_load(servers: Sequence[Server], rows: int) -> dict[str, str | float]:
    """Times `pgbench -i`, which adds the primary keys after the load."""
    seconds = {}
    for server in servers:
        began = time.monotonic()
        pgbench(server, "-i", "-q", "-s", str(max(1, rows // 200_000)))
        seconds[server.name] = time.monotonic() - began
        time.sleep(min(seconds[server.name], 10))
    return print_line("pgbench -i", seconds)


def report_large(servers: Sequence[Server], rows: int) -> list[dict[str, str | float]]:
    print_heading(f"seconds for one run over {rows:,} rows", servers)
    data = big_rows(rows)
    for server in servers:
        timed(server, SETUP)
    with DuckDb.loaded(SETUP, {"big": data}) as duck_db:
        lines = [
            compare(servers, name, statement, data if name == "COPY" else "", duck_db)
            for name, statement in WORK.items()
        ]
    return [*lines, compare_pgbench_load(servers, rows)]
