"""What the throughput benchmark needs of a cluster, whether it is real or simulated."""

from dataclasses import dataclass
from typing import Protocol

from work import Script

EPSILON = 0.001  # Seconds.
ZONES = 3

# The kinds of work that have a cost, and the counters of a real node that count them.
COUNTERS = {
    "request": "isochron_sql_request_seconds_count",
    "shard request": "isochron_shard_requests_total",
    "call made": "isochron_calls_total",
    "call served": "isochron_calls_served_total",
    "message sent": "isochron_messages_sent_total",
    "message received": "isochron_messages_received_total",
    "entry proposed": "isochron_paxos_proposals_total",
    "entry applied": "isochron_paxos_applied_total",
    "row applied": "isochron_shard_applied_rows_total",
    "log sync": "isochron_log_batches_total",
}
OUTCOMES = {"commit": "isochron_sql_commits_total", "lead lost": "isochron_paxos_leads_lost_total"}

# A node's totals: one for each of COUNTERS and OUTCOMES, and the CPU seconds "cpu" of all its
# threads, of its "session loops" and of its "shard loops".
Totals = dict[str, float]


@dataclass(frozen=True)
class Shape:
    nodes: int
    loops: int  # The shard loops of a node.
    sql_loops: int
    cores: float  # The quota of a node.
    seed: int
    sync: float = 0.001  # The mean seconds in which a simulated disk syncs.


class Nodes(Protocol):
    """A running cluster. Its methods raise RuntimeError if a node or a client fails."""

    def sql(self, text: str) -> list[list[str]]:
        """Runs a statement on node 1."""

    def limit(self) -> None:
        """Gives each node its quota."""

    def load(self, node: int, clients: int, script: Script) -> None:
        """Starts clients that run the script without a pause."""

    def load_warehouses(self, warehouses: int, shards: int) -> None:
        """Creates and fills the tables of TPC-C. They are plain if `shards` is 0."""

    def enter_orders(self, node: int, clients: int, homes: tuple[int, int]) -> None:
        """Starts clients of TPC-C, whose home warehouses are in a range with both its ends."""

    def check_warehouses(self) -> None:
        """Checks the consistency conditions of TPC-C."""

    def now(self) -> float:
        """Returns the seconds on the cluster's clock."""

    def wait(self, seconds: float) -> None:
        ...

    def read(self) -> list[Totals]:
        ...

    def stop(self) -> None:
        """Ends all clients."""
