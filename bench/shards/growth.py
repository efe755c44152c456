"""Runs the bank workload, on six shards, while nodes join, drain and fail permanently."""

import signal
import time
from typing import Callable

from bank import Bank
from node_process import Node, is_replicated, start_cluster, until
from reporting import Record, Say

ACCOUNTS = 1_000_000
CLIENTS = 16
LEASE = 3  # Seconds.
QUIET = 15  # Seconds.
# Idle seconds after which rebalancing counts as finished. The shard master plans every 5 s, and
# measures a new leader's load for 10 s.
REST = 17
LOOK = 1  # Seconds between polls. Polling takes CPU time from the cluster under test.
# The shards of a dead node get new leaders once its leases expire.
FAIL_OVER = 5  # Seconds.
DRAIN = "a node is drained and removed"


def at_rest(node: Node) -> bool:
    """Waits until the shard master has planned no work for REST seconds."""
    quiet_since = time.monotonic()
    while time.monotonic() < quiet_since + REST:
        if not node.sql("SELECT isochron.plan_rebalance()")[0].startswith("nothing"):
            quiet_since = time.monotonic()
        time.sleep(LOOK)
    return True


def replicas(at: Node, node: Node) -> int:
    return int(
        (at.sql(f"SELECT replicas FROM isochron.nodes WHERE node = {node.number}") or ["0"])[0]
    )


class Story:
    def __init__(self, isochron: str, folder: str, say: Say) -> None:
        self._folder, self._say = folder, say
        self._isochron = isochron
        self.nodes = [Node(isochron, folder, number) for number in (1, 2, 3)]
        self.phases: list[tuple[str, float, float]] = []  # (name, begin, end)

    def _add(self, number: int, zone: str) -> Node:
        node = Node(self._isochron, self._folder, number, zone=zone)
        node.start("--join", self.nodes[-1].address)
        self.nodes.append(node)
        return node

    def _phase(self, name: str, work: Callable[[], object]) -> None:
        begin = time.time()
        work()
        self.phases.append((name, begin, time.time()))
        self._say(f"{name}: {time.time() - begin:.0f} s")

    def _join(self) -> None:
        fourth = self._add(4, "zone1")
        until("replicas on the fourth node", lambda: replicas(fourth, fourth) > 0, every=LOOK)
        at_rest(fourth)

    def _drain(self) -> None:
        first, other = self.nodes[0], self.nodes[3]
        other.sql("SELECT isochron.drain(1)")
        until("a drained node without replicas", lambda: replicas(other, first) == 0, every=LOOK)
        first.stop()
        time.sleep(2)
        other.sql("SELECT isochron.remove_node(1)")

    def _die(self) -> None:
        self.nodes[1].stop(signal.SIGKILL)
        time.sleep(FAIL_OVER)

    def _replace(self) -> None:
        other = self.nodes[3]
        other.sql("SELECT isochron.remove_node(2)")
        until(
            "three replicas of each shard",
            lambda: other.sql(
                "SELECT count(*) FROM isochron.shards WHERE 2 = ANY(nodes) OR array_length(nodes,"
                " 1) <> 3 OR leader IS NULL"
            )
            == ["0"]
            and is_replicated(other),
            every=LOOK,
        )

    def run(self) -> None:
        third = self.nodes[2]
        self._phase("from the start to rest", lambda: at_rest(third))
        self._phase("quiet", lambda: time.sleep(QUIET))
        self._phase("a fourth node joins", self._join)
        self._phase(DRAIN, self._drain)
        self._phase("a fifth node joins", lambda: (self._add(5, "zone2"), at_rest(third)))
        self._phase("quiet again", lambda: time.sleep(QUIET))
        self._phase("a node dies", self._die)
        self._phase("a dead node's replicas are made elsewhere", self._replace)


def p99(latencies: list[float]) -> float:
    return sorted(latencies)[int(0.99 * (len(latencies) - 1))] if latencies else 0


def measure(isochron: str, folder: str, record: Record, say: Say) -> None:
    story = Story(isochron, folder, say)
    bank = None
    try:
        start_cluster(story.nodes, "--shards", "1")
        bank = Bank(story.nodes, folder, ACCOUNTS, CLIENTS, shards=6, auditors=1)
        until("accounts", bank.has_begun)
        story.run()
        result, transfers = bank.stop()
    finally:
        if bank is not None:
            bank.end()
        for node in story.nodes:
            node.end()
    say(
        f"{result['transfers']} transfers, {result['retries']} retries,"
        f" {result['audits'] + result['stale_audits']} audits"
        + ("" if result["ok"] else f": {result['evidence']}")
    )
    record("money that was lost, or transfers that failed", 0 if result["ok"] else 1, "", at_most=0)
    quiet = None
    for name, begin, end in story.phases:
        latencies = [latency for when, latency in transfers if begin <= when < end]
        if name.startswith("quiet"):
            quiet = p99(latencies)
            say(
                f"{name}: {len(latencies) / (end - begin):.0f} transfers a second, 99 % within"
                f" {quiet:.0f} ms"
            )
        elif name == "a node dies":
            record(
                "the longest transfer while a node dies",
                max(latencies) / 1000,
                "s",
                at_most=LEASE + 0.5,
            )
        elif quiet is not None:
            record(
                f"99th percentile while {name}, against a quiet cluster",
                p99(latencies) / quiet,
                "x",
                at_most=2,
            )
        if name == DRAIN:
            record(f"time until {name}", end - begin, "s")
