"""Times the 22 queries of TPC-H, and checks that all servers give the same results."""

from pathlib import Path
from typing import Sequence

from duck_db import DuckDb
from large_tables import compare, print_heading, timed
from servers import Server
from tpch_data import SCHEMA, Generator

QUERIES = Path(__file__).with_name("tpch_queries.sql").read_text("utf-8").split("\n\n")[1:]


def report_tpch(servers: Sequence[Server], scale: float) -> list[dict[str, str | float]]:
    tables = Generator(scale, seed=1).tables()
    for server in servers:
        timed(server, SCHEMA)
        for table, rows in tables.items():
            timed(server, f"COPY {table} FROM STDIN", rows)
        timed(server, "ANALYZE")
    with DuckDb.loaded(SCHEMA, tables) as duck_db:
        print_heading(f"seconds for one run of TPC-H's queries at scale {scale}", servers)
        return [compare(servers, f"Q{number}", query, duck_db=duck_db)
                for number, query in enumerate(QUERIES, 1)]
