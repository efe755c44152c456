"""Compares window functions that stop early with PostgreSQL's, on seeded queries.

usage: first_windows_test.py ISOCHRON QUERIES

A small LIMIT makes the scan start with small pages, so partitions, peer groups and frames cross the
ends of batches. A filter makes the window go on beyond that LIMIT. Exits with 77 if PostgreSQL is
not installed.
"""

import random
import sys

from differential_test import SKIPPED
from rows_read_test import both_servers

SCHEMA = [
    "CREATE TABLE t (id int PRIMARY KEY, p int, k int, n int, x float8, pad text)",
    # The first sums of `x` are exact in any order, and later ones are not.
    "INSERT INTO t SELECT i, nullif(sqrt(i)::int / 8, 2), nullif(i * i % 211, 4), i * 7 % 11 - 4,"
    " CASE WHEN i < 40 THEN i ELSE i / 7.0 END, repeat('x', 100) FROM generate_series(1, 1500) i",
    "CREATE INDEX ON t (k)",
    "CREATE INDEX ON t (p, k)",
    "ANALYZE",
]
# The results of the first list do not depend on the order of peers.
FOR_PEERS = ["rank()", "dense_rank()", "sum(n)", "min(id)", "count(*) FILTER (WHERE n > 0)",
             "last_value(k)", "cume_dist()"]
FOR_ROWS = ["row_number()", "lead(id)", "lag(id)", "lead(id, 9 * n, 0)", "lag(id, nullif(n, 1))",
            "nth_value(id, 3)", "first_value(n)", "sum(x)", "ntile(3)", "sum(n)"]


def draw_frame(draw, units):
    def bounds():
        offset = draw.choice([0, 1, 2, 7, 30])
        return ["UNBOUNDED PRECEDING", f"{offset} PRECEDING", "CURRENT ROW", f"{offset} FOLLOWING"]

    start = draw.randrange(4)
    end = draw.choice(bounds()[max(start, 1):] * 3 + ["UNBOUNDED FOLLOWING"])
    excluded = draw.choice(["NO OTHERS"] * 3 + ["CURRENT ROW", "GROUP", "TIES"])
    return f"{draw.choice(units)} BETWEEN {bounds()[start]} AND {end} EXCLUDE {excluded}"


def draw_query(draw):
    key = draw.choice(["id", "k"])
    functions = FOR_PEERS + (FOR_ROWS if key == "id" else [])
    units = ["RANGE", "GROUPS"] + (["ROWS"] if key == "id" else [])
    calls = ", ".join(f"{draw.choice(functions)} OVER (w {draw_frame(draw, units)})"
                      for _ in range(draw.randint(1, 3)))
    order = key + draw.choice(["", " DESC", " NULLS FIRST"])
    partition, outer = draw.choice([("", ""), ("", ""), ("PARTITION BY p", "p, "),
                                    ("PARTITION BY p", "p DESC, ")])
    rank = draw.choice(["rank", "dense_rank"] + (["row_number"] if key == "id" else []))
    read = draw.choice(["", "", "WHERE p = 3"])
    rows = (f"SELECT * FROM (SELECT id, p, k, pad, {rank}() OVER w AS r, {calls} FROM t"
            f" {read} WINDOW w AS ({partition} ORDER BY {order})) q")
    count = draw.choice([1, 2, 5, 20])
    if draw.random() < 0.2:
        return f"{rows} WHERE r <= {count}"
    kept = draw.choice(["", "WHERE id % 7 = 0", "WHERE id % 97 = 0"])
    ties = "ONLY" if key == "id" else "WITH TIES"
    return f"{rows} {kept} ORDER BY {outer}{order} FETCH FIRST {count} ROWS {ties}"


def result_of(cursor, query):
    cursor.execute(query)
    return sorted(cursor.fetchall())


def main(isochron, queries):
    with both_servers(isochron, SCHEMA) as cursors:
        if not cursors:
            return SKIPPED
        for seed in range(int(queries)):
            draw = random.Random(seed)
            # Only Isochron spills, because PostgreSQL would take seconds for some frames.
            cursors[0].execute(f"SET work_mem = '{draw.choice(['64kB', '4MB'])}'")
            query = draw_query(draw)
            result, right = (result_of(cursor, query) for cursor in cursors)
            assert result == right, f"seed {seed}: {query}\n{result}\n{right}"
    return 0


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
