"""Shows where the rows of tables lie, for tests and benchmarks that rely on it.

New tables start in one shard, shards that commit together are joined, and leaders follow their
clients. Only large transactions write row files at once. So a test that means several shards,
another node's leader or rows in files must arrange that, and assert it with these functions.
"""

import contextlib
from typing import Callable

from node_process import until

# Runs a query, and returns one line for each row. Node.sql is such a function.
Ask = Callable[[str], list[str]]


def _shards_query(tables: tuple[str, ...]) -> str:
    ids = ", ".join(f"'{table}'::regclass" for table in tables)
    return f"SELECT DISTINCT unnest(shards) FROM isochron.tables WHERE relid IN ({ids})"


def shards_of(ask: Ask, *tables: str) -> set[int]:
    return {int(shard) for shard in ask(_shards_query(tables))}


def leaders_of(ask: Ask, *tables: str) -> set[int]:
    """Returns the nodes that lead the shards of the tables, and 0 for a shard without a leader."""
    shards = f"isochron.shards WHERE shard IN ({_shards_query(tables)})"
    return {int(node) for node in ask(f"SELECT coalesce(leader, 0) FROM {shards}")}


def expect_shards(ask: Ask, count: int, *tables: str) -> None:
    """Waits until the tables lie in at least `count` shards. A node learns of a split late."""
    until(f"{count} shards of {tables}", lambda: len(shards_of(ask, *tables)) >= count)


def keep_apart(ask: Ask, *tables: str) -> None:
    """Gives each table a shard that is never joined with another."""
    for table in tables:
        ask(f"ALTER TABLE {table} SET (max_shard_size = '1GB')")
    expect_shards(ask, len(tables), *tables)


def expect_leaders(ask: Ask, nodes: set[int], *tables: str) -> None:
    """Waits until exactly these nodes lead the shards of the tables."""
    until(f"the leaders {nodes} of {tables}", lambda: leaders_of(ask, *tables) == nodes)


def lead_from(ask: Ask, node: int, *tables: str) -> None:
    """Makes the node lead the shards of the tables. The shard master may move them again later."""
    elsewhere = f"isochron.shards WHERE shard IN ({_shards_query(tables)}) AND leader <> {node}"

    def leads() -> bool:
        # A transfer fails if the shard master has just moved the leader, or joined the shard.
        with contextlib.suppress(RuntimeError):
            ask(f"SELECT isochron.transfer_leader(shard, {node}) FROM {elsewhere}")
        return leaders_of(ask, *tables) == {node}

    until(f"node {node} as the leader of {tables}", leads)


def expect_row_files(ask: Ask, table: str, never: str) -> None:
    """Waits until the table has rows in files.

    `never` compares a column without an index to a constant, such as "n < 0", and none of those
    rows meets it. A scan then skips their blocks, but only in a table of at least 1,000 rows.
    """
    ask(f"ANALYZE {table}")
    scan = f"EXPLAIN ANALYZE SELECT count(*) FROM {table} WHERE {never}"
    until(f"row files of {table}", lambda: "Blocks Skipped" in "".join(ask(scan)), every=0.5)
