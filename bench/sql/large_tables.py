"""Times statements over a large table, and checks that all servers give the same results."""

import subprocess
import time
from typing import Sequence

from servers import PostgreSql, Server

SETUP = (
    "CREATE TABLE big (id int PRIMARY KEY, a int, b int, t text); "
    "CREATE TABLE small (id int PRIMARY KEY, n int); "
    "INSERT INTO small SELECT i, i % 80 FROM generate_series(0, 999) i"
)
# The statements run in this order.
WORK = {
    "COPY": "COPY big FROM STDIN",
    "ANALYZE": "ANALYZE",
    "count": "SELECT count(*) FROM big",
    "sum": "SELECT sum(a) FROM big",
    "LIKE": "SELECT count(*) FROM big WHERE t LIKE '%77%'",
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
    servers: Sequence[Server], name: str, statement: str, data: str = ""
) -> dict[str, str | float]:
    """Runs the statement on each server, and prints and returns the seconds."""
    seconds, results = {}, set()
    for server in servers:
        seconds[server.name], result = timed(server, statement, data)
        results.add(result)
        if "SELECT" not in statement:
            # The server's background work must not slow the next measurement.
            time.sleep(min(seconds[server.name], 10))
    assert len(results) == 1, f"the servers disagree about {statement}"
    times = list(seconds.values())
    ratio = f"{times[0] / times[1]:9.1f}x" if len(times) > 1 else ""
    print(f"{name:16}" + "".join(f"{value:14.3f}" for value in times) + ratio, flush=True)
    return {"statement": name, **seconds}


def report_large(servers: Sequence[Server], rows: int) -> list[dict[str, str | float]]:
    print_heading(f"seconds for one run over {rows:,} rows", servers)
    data = "".join(f"{i}\t{i * 7919 % rows}\t{i % 1000}\trow {i}\n" for i in range(rows))
    for server in servers:
        timed(server, SETUP)
    return [
        compare(servers, name, statement, data if name == "COPY" else "")
        for name, statement in WORK.items()
    ]
