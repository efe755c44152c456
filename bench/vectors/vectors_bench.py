"""Measures a vector index on one node beside pgvector's HNSW: its build, recall and CPU time.

Each vector mixes a main topic with parts of two others and with noise, so the clusters overlap.
Topics differ in popularity. The queries are drawn in the same way, and are not in the table.
Each server searches with the lowest hnsw.ef_search that finds 95 % of the nearest ten.
Isochron is measured again with an index that was created before the rows, and has grown with them.
"""

import argparse
import bisect
import contextlib
import io
import itertools
import os
import random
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
ROWS_PER_TOPIC = 500
ROWS_PER_TRANSACTION = 1000
Cursor = psycopg2.extensions.cursor


class Figures(NamedTuple):
    build_seconds: float
    default_recall: float
    effort: int
    recall: float
    query_milliseconds: float


def draw_vectors(topic_count: int, dimensions: int) -> Iterator[list[float]]:
    draw = random.Random(1)
    topics = [[draw.gauss(0, 1) for _ in range(dimensions)] for _ in range(topic_count)]
    weights = list(itertools.accumulate(rank ** -0.5 for rank in range(1, topic_count + 1)))
    # Drawing each number would take longer than the benchmark, so the noise is a run of these.
    noise = [draw.gauss(0, 0.7) for _ in range(1_000_000 + dimensions)]
    for start in draw.sample(range(1_000_000), 1_000_000):
        second, third = draw.random(), draw.random() / 2
        mixed = draw.choices(topics, cum_weights=weights, k=3)
        parts = zip(*mixed, noise[start:start + dimensions], strict=True)
        yield [a + second * b + third * c + d for a, b, c, d in parts]


def as_binary_copy(vectors: Iterator[list[float]], dimensions: int) -> bytes:
    row = struct.Struct(f">hiiihh{dimensions}f")
    rows = (row.pack(2, 4, number, 4 + 4 * dimensions, dimensions, 0, *vector)
            for number, vector in enumerate(vectors))
    return b"PGCOPY\n\xff\r\n\0" + bytes(8) + b"".join(rows) + b"\xff\xff"


def cpu_seconds(server: Server) -> float:
    files = [file for pid in server.processes()
             for file in Path(f"/proc/{pid}/task").glob("*/schedstat")]
    return sum(int(file.read_text("ascii").split()[0]) for file in files) / 1e9


def search(cursor: Cursor, queries: list[str]) -> list[set[int]]:
    found = []
    for query in queries:
        cursor.execute("SELECT id FROM items ORDER BY embedding <=> %s LIMIT 10", [query])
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
            make_index: Callable[[Cursor], None] = build) -> Figures:
    def recall(effort: int) -> float:
        cursor.execute(f"SET hnsw.ef_search = {effort}")
        pairs = zip(search(cursor, queries), truth, strict=True)
        return sum(len(found & right) for found, right in pairs) / sum(map(len, truth))

    began = time.monotonic()
    make_index(cursor)
    build_seconds = time.monotonic() - began
    default_recall = recall(DEFAULT_EFFORT)
    enough = DEFAULT_EFFORT
    while enough < HIGHEST_EFFORT and recall(enough) < RECALL:
        enough = min(2 * enough, HIGHEST_EFFORT)
    lowest = bisect.bisect_left(range(enough), RECALL, lo=1, key=recall)
    reached = recall(lowest)
    # The best round has the least of the background work that follows a load.
    rounds = []
    for _ in range(5):
        before = cpu_seconds(server)
        search(cursor, queries)
        rounds.append(1000 * (cpu_seconds(server) - before) / len(queries))
    best = min(cost for cost in rounds if cost > 0)
    return Figures(build_seconds, default_recall, lowest, reached, best)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("isochron", help="the executable")
    parser.add_argument("--pgvector", metavar="FOLDER",
                        default=os.environ.get("PGVECTOR_BIN") or PostgreSql.binaries(),
                        help="the programs of a PostgreSQL that has pgvector, such as PREFIX/bin")
    parser.add_argument("--rows", type=int, default=100_000, help="at most 900,000")
    parser.add_argument("--dimensions", type=int, default=384)
    parser.add_argument("--queries", type=int, default=100)
    parser.add_argument("--json", help="also write the figures to this file")
    flags = parser.parse_args()
    if not flags.pgvector or not 10 <= flags.rows <= 900_000:
        parser.error("give --pgvector, and from 10 to 900,000 rows")

    class WithPgvector(PostgreSql):
        @staticmethod
        def binaries() -> str:
            return str(flags.pgvector)

    vectors = draw_vectors(max(3, flags.rows // ROWS_PER_TOPIC), flags.dimensions)
    queries = [str([round(x, 6) for x in next(vectors)]) for _ in range(flags.queries)]
    rows = as_binary_copy(itertools.islice(vectors, flags.rows), flags.dimensions)
    with tempfile.TemporaryDirectory() as folder:
        peer = WithPgvector(folder, serializable=False)
        with loaded(peer, rows, flags.dimensions) as cursor:
            truth = search(cursor, queries)  # There is no index yet, so this is exact.
            theirs = measure(peer, cursor, queries, truth)
        node = Isochron(flags.isochron, folder, 1)
        with loaded(node, rows, flags.dimensions) as cursor:
            ours = measure(node, cursor, queries, truth)
            grown = measure(node, cursor, queries, truth, lambda it: grow(node, it, flags.rows))
    report = Report()
    report.record("index build", ours.build_seconds, "s", at_most=round(theirs.build_seconds, 1),
                  against=("pgvector", theirs.build_seconds))
    report.record("recall with the default settings", 100 * ours.default_recall, "%",
                  against=("pgvector", 100 * theirs.default_recall))
    report.record("ef_search of the timed queries", ours.effort, "",
                  against=("pgvector", theirs.effort))
    report.record("recall of the timed queries", 100 * ours.recall, "%", at_least=100 * RECALL,
                  against=("pgvector", 100 * theirs.recall))
    report.record("CPU time of a query", ours.query_milliseconds, "ms",
                  at_most=round(2 * theirs.query_milliseconds, 2),
                  against=("pgvector", theirs.query_milliseconds))
    report.record("grown index: inserts and rebalancing", grown.build_seconds, "s")
    report.record("grown index: recall with the default settings", 100 * grown.default_recall, "%",
                  at_least=100 * RECALL)
    report.record("grown index: ef_search of the timed queries", grown.effort, "")
    report.record("grown index: CPU time of a query", grown.query_milliseconds, "ms",
                  at_most=round(2 * theirs.query_milliseconds, 2),
                  against=("pgvector", theirs.query_milliseconds))
    return report.finish(flags.json)


if __name__ == "__main__":
    sys.exit(main())
