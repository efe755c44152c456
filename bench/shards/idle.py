"""Measures the cost of thousands of idle shards, and their failover time when a node dies."""

import os
import signal
import time

from node_process import Node, start_cluster, until
from reporting import Record, Say

SHARDS = 10_000
SETTLE = 90  # Seconds allowed for balancing the leaders.
TICK = os.sysconf("SC_CLK_TCK")


def processor_seconds(node: Node) -> float:
    with open(f"/proc/{node.process.pid}/stat", encoding="ascii") as stat:
        user, system = stat.read().rpartition(")")[2].split()[11:13]
    return (int(user) + int(system)) / TICK


def megabytes(node: Node) -> float:
    with open(f"/proc/{node.process.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) / 1024 for line in status if line.startswith("VmRSS"))


def idle(isochron: str, folder: str, record: Record, say: Say) -> None:
    """Measures a table that has SHARDS shards and a single row."""
    nodes = [Node(isochron, folder, number) for number in (1, 2, 3)]

    def counted() -> bool:
        try:
            return nodes[0].sql("SELECT count(*) FROM idle") == ["1"]
        except RuntimeError:  # Some shards have no leader.
            return False

    try:
        start_cluster(nodes)
        begin = time.time()
        cuts = ", ".join(f"({cut})" for cut in range(1, SHARDS))
        nodes[0].sql(
            f"CREATE TABLE idle (id integer PRIMARY KEY) WITH (split_at = '{cuts}'); INSERT INTO"
            f" idle VALUES ({SHARDS // 2})"
        )
        until("all shards", counted)
        record(f"time to create {SHARDS} shards", time.time() - begin, "s")
        time.sleep(SETTLE)
        before, begin = sum(map(processor_seconds, nodes)), time.time()
        time.sleep(20)
        spent = (sum(map(processor_seconds, nodes)) - before) / (time.time() - begin)
        record(f"{SHARDS} idle shards on three nodes: CPU", 100 * spent, "% of a core", at_most=15)
        record(
            f"{SHARDS} idle shards on three nodes: memory",
            sum(map(megabytes, nodes)),
            "MB",
            at_most=1500,
        )
        nodes[2].stop(signal.SIGKILL)
        begin = time.time()
        until("all shards without the third node", counted)
        record("time until all answer after a node is killed", time.time() - begin, "s")
    finally:
        for node in nodes:
            node.end()
