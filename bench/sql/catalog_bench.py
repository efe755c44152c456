"""Measures schema changes and catalog queries in a small and in a large catalog.

usage: catalog_bench.py [TABLES]

It connects as PGHOST, PGPORT and PGUSER say, and works in a new schema, which it drops at the end.
The part `catalog` of sql_bench.py runs it on a node of its own.
"""

import statistics
import subprocess
import sys
import time
from typing import Callable

import psycopg2

BATCH = 100


def median_ms(runs: int, action: Callable[[int], object]) -> float:
    """Returns the median time of `action`, which gets the number of its run."""
    times = []
    for run in range(runs):
        began = time.monotonic()
        action(run)
        times.append(time.monotonic() - began)
    return 1000 * statistics.median(times)


def client(*command: str) -> None:
    subprocess.run(command, stdout=subprocess.DEVNULL, check=True)


def creation(batch: int) -> str:
    columns = "id serial PRIMARY KEY, name text UNIQUE, amount numeric, made timestamptz"
    return "".join(f"CREATE TABLE t{batch * BATCH + n} ({columns});" for n in range(BATCH))


def report_catalog(tables: int) -> list[dict[str, str | float]]:
    figures: list[dict[str, str | float]] = []

    def report(name: str, runs: int, action: Callable[[int], object]) -> None:
        took = median_ms(runs, action)
        print(f"  {name:32}{took:9.1f} ms", flush=True)
        figures.append({"work": name, "tables": (batch + 1) * BATCH, "ms": took})

    connection = psycopg2.connect("")
    connection.autocommit = True
    run = connection.cursor().execute
    run("CREATE SCHEMA catalog_bench; SET search_path = catalog_bench")
    last = tables // BATCH - 1
    for batch in range(last + 1):
        if batch not in (0, last):
            run(creation(batch))
            continue
        print(f"{(batch + 1) * BATCH} tables")
        report(f"{BATCH} CREATE TABLE in one text", 1, lambda _: run(creation(batch)))
        report("CREATE TABLE", 9, lambda n: run(f"CREATE TABLE extra{n} (id int PRIMARY KEY)"))
        report("ADD COLUMN", 9, lambda n: run(f"ALTER TABLE extra{n} ADD note text"))
        report("DROP TABLE", 9, lambda n: run(f"DROP TABLE extra{n}"))
        report("SELECT by key", 99, lambda n: run(f"SELECT * FROM t{n} WHERE id = 1"))
        report("psql's \\d of one table", 3, lambda _: client("psql", "-Xc\\d catalog_bench.t1"))
        report("pg_dump --schema-only", 1, lambda _: client("pg_dump", "-s", "-ncatalog_bench"))
    report("DROP SCHEMA", 1, lambda _: run("DROP SCHEMA catalog_bench CASCADE"))
    return figures


if __name__ == "__main__":
    report_catalog(int(sys.argv[1]) if len(sys.argv) > 1 else 2000)
