"""Measures a vector index on one node beside pgvector's HNSW: its build, recall and CPU time.

The vectors have no clusters. They come from one normal distribution, in which the variance of the
nth dimension is 1/n. The queries are drawn in the same way, and are not in the table.
Isochron searches with its default settings, and pgvector with the lowest hnsw.ef_search that finds
95 % of the nearest ten.
Isochron is measured again with an index that was created before the rows, and has grown with them.
The three take turns in each round, so that a machine whose speed varies treats them alike.
"""

import argparse
import bisect
import contextlib
import io
import itertools
import os
import random
import statistics
import struct
import sys
import tempfile
import time
from pathlib import Path
from typing import Callable, Iterator, NamedTuple

import psycopg2

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name) for name in (".", "sql")]
from reporting import Report  # noqa: E402
from servers import Isochron, PostgreSql, Server  # noqa: E402

RECALL = 0.95
DEFAULT_EFFORT, HIGHEST_EFFORT = 40, 1000  # Values of hnsw.ef_search.
FOLDED_AFTER_SECONDS = 130  # A row must be cold, and the store looks only now and then.
ROWS_PER_TRANSACTION = 1000
ROUNDS = 9
Cursor = psycopg2.extensions.cursor


class Figures(NamedTuple):
    build_seconds: float
    default_recall: float
    effort: int
    query_milliseconds: list[float]  # One for each round.


def draw_vectors(dimensions: int) -> Iterator[list[float]]:
    draw = random.Random(1)
    spreads = [rank ** -0.5 for rank in range(1, dimensions + 1)]
    offset = [draw.gauss(0, 1.5 / dimensions ** 0.5) for _ in range(dimensions)]
    # Drawing each number would take longer than the benchmark, so a vector has a run of these.
    noise = [draw.gauss(0, 1) for _ in range(1_000_000 + dimensions)]
    for start in draw.sample(range(1_000_000), 1_000_000):
        parts = zip(offset, spreads, noise[start:start + dimensions], strict=True)
        yield [mean + spread * drawn for mean, spread, drawn in parts]


def as_binary_copy(vectors: Iterator[list[float]], dimensions: int) -> bytes:
    row = struct.Struct(f">hiiihh{dimensions}f")
    rows = (row.pack(2, 4, number, 4 + 4 * dimensions, dimensions, 0, *vector)
            for number, vector in enumerate(vectors))
    return b"PGCOPY\n\xff\r\n\0" + bytes(8) + b"".join(rows) + b"\xff\xff"


def cpu_seconds(server: Server) -> float:
    files = [file for pid in server.processes()
             for file in Path(f"/proc/{pid}/task").glob("*/schedstat")]
    return sum(int(file.read_text("ascii").split()[0]) for file in files) / 1e9


def search(cursor: Cursor, queries: list[str], table: str = "items") -> list[set[int]]:
    found = []
    for query in queries:
        cursor.execute(f"SELECT id FROM {table} ORDER BY embedding <=> %s LIMIT 10", [query])
        found.append({row[0] for row in cursor})
    return found


@contextlib.contextmanager
def loaded(server: Server, rows: bytes, dimensions: int) -> Iterator[Cursor]:
    """Fills the table, and stops the server afterwards."""
    with contextlib.ExitStack() as stack:
        stack.callback(server.end)
        connection = psycopg2.connect(host="127.0.0.1", port=server.port, user=server.user)
        stack.callback(connection.close)
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute("CREATE EXTENSION vector; SET maintenance_work_mem = '1GB'")
        cursor.execute(f"CREATE TABLE items (id int PRIMARY KEY, embedding vector({dimensions}))")
        cursor.copy_expert("COPY items FROM STDIN (FORMAT binary)", io.BytesIO(rows))
        cursor.execute("ANALYZE items")
        yield cursor


def build(cursor: Cursor) -> None:
    cursor.execute("CREATE INDEX ON items USING hnsw (embedding vector_cosine_ops)")


def grow(server: Server, cursor: Cursor, rows: int) -> None:
    """Copies the rows to a new table that has the index, and waits until the server is idle."""
    cursor.execute("ALTER TABLE items RENAME TO source")
    cursor.execute("CREATE TABLE items (LIKE source, PRIMARY KEY (id))")
    build(cursor)
    for first in range(0, rows, ROWS_PER_TRANSACTION):
        cursor.execute("INSERT INTO items SELECT * FROM source WHERE id >= %s AND id < %s",
                       [first, first + ROWS_PER_TRANSACTION])
    cursor.execute("ANALYZE items")
    for _ in range(1800):
        before = cpu_seconds(server)
        time.sleep(2)
        if 0 <= cpu_seconds(server) - before < 0.1:
            return
    raise TimeoutError("the rebalancing has not ended within an hour")


def measure(server: Server, cursor: Cursor, queries: list[str], truth: list[set[int]],
            make_index: Callable[[Cursor], None] = build, rest_seconds: float = 0) -> Figures:
    def recall(effort: int) -> float:
        cursor.execute(f"SET hnsw.ef_search = {effort}")
        pairs = zip(search(cursor, queries), truth, strict=True)
        return sum(len(found & right) for found, right in pairs) / sum(map(len, truth))

    began = time.monotonic()
    make_index(cursor)
    build_seconds = time.monotonic() - began
    time.sleep(rest_seconds)
    default_recall = recall(DEFAULT_EFFORT)
    effort = DEFAULT_EFFORT
    if isinstance(server, PostgreSql):
        while effort < HIGHEST_EFFORT and recall(effort) < RECALL:
            effort = min(2 * effort, HIGHEST_EFFORT)
        effort = bisect.bisect_left(range(effort), RECALL, lo=1, key=recall)
    cursor.execute(f"SET hnsw.ef_search = {effort}")
    return Figures(build_seconds, default_recall, effort, [])


def time_round(server: Server, cursor: Cursor, queries: list[str], table: str) -> float:
    before = cpu_seconds(server)
    search(cursor, queries, table)
    return 1000 * (cpu_seconds(server) - before) / len(queries)


def record_cost(report: Report, prefix: str, ours: Figures, theirs: Figures) -> None:
    own, peer = (statistics.median(each.query_milliseconds) for each in (ours, theirs))
    report.record(f"{prefix}CPU time of a query", own, "ms", at_most=round(2 * peer, 2),
                  against=("pgvector", peer))
    report.record(f"{prefix}the same in the slowest round", max(ours.query_milliseconds), "ms",
                  against=("pgvector", max(theirs.query_milliseconds)))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("isochron", help="the executable")
    parser.add_argument("--pgvector", metavar="FOLDER",
                        default=os.environ.get("PGVECTOR_BIN") or PostgreSql.binaries(),
                        help="the programs of a PostgreSQL that has pgvector, such as PREFIX/bin")
    parser.add_argument("--rows", type=int, default=30_000, help="at most 900,000")
    parser.add_argument("--dimensions", type=int, default=768)
    parser.add_argument("--queries", type=int, default=200)
    parser.add_argument("--json", help="also write the figures to this file")
    flags = parser.parse_args()
    if not flags.pgvector or not 10 <= flags.rows <= 900_000:
        parser.error("give --pgvector, and from 10 to 900,000 rows")

    class WithPgvector(PostgreSql):
        @staticmethod
        def binaries() -> str:
            return str(flags.pgvector)

    vectors = draw_vectors(flags.dimensions)
    queries = [str([round(x, 6) for x in next(vectors)]) for _ in range(flags.queries)]
    rows = as_binary_copy(itertools.islice(vectors, flags.rows), flags.dimensions)
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        peer = WithPgvector(folder, serializable=False)
        at_peer = stack.enter_context(loaded(peer, rows, flags.dimensions))
        truth = search(at_peer, queries)  # There is no index yet, so this is exact.
        theirs = measure(peer, at_peer, queries, truth)
        node = Isochron(flags.isochron, folder, 1)
        at_node = stack.enter_context(loaded(node, rows, flags.dimensions))
        ours = measure(node, at_node, queries, truth)
        grown = measure(node, at_node, queries, truth, lambda it: grow(node, it, flags.rows),
                        FOLDED_AFTER_SECONDS)
        for _ in range(ROUNDS):
            theirs.query_milliseconds.append(time_round(peer, at_peer, queries, "items"))
            ours.query_milliseconds.append(time_round(node, at_node, queries, "source"))
            grown.query_milliseconds.append(time_round(node, at_node, queries, "items"))
    report = Report()
    report.record("index build", ours.build_seconds, "s", at_most=round(theirs.build_seconds, 1),
                  against=("pgvector", theirs.build_seconds))
    report.record("recall with the default settings", 100 * ours.default_recall, "%",
                  at_least=100 * RECALL, against=("pgvector", 100 * theirs.default_recall))
    report.record("pgvector's ef_search for 95 %", theirs.effort, "")
    record_cost(report, "", ours, theirs)
    report.record("grown index: inserts and rebalancing", grown.build_seconds, "s")
    report.record("grown index: recall with the default settings", 100 * grown.default_recall, "%",
                  at_least=100 * RECALL)
    record_cost(report, "grown index: ", grown, theirs)
    return report.finish(flags.json)


if __name__ == "__main__":
    sys.exit(main())
