"""One run of a work on a cluster, in windows of time, and the figures of those windows."""

from dataclasses import dataclass, field
from typing import Callable

import work
from by_hand import place
from work_costs import BACKGROUND
from nodes import Nodes, Shape, Totals

# A real node reads its quota again after this many seconds.
REST = 10


@dataclass(frozen=True)
class Plan:
    work: str
    layout: str
    shape: Shape
    branches: int
    clients: int  # On each node.
    seconds: int
    window: int

    def __str__(self) -> str:
        shape = self.shape
        return (
            f"{self.work}, {self.layout}: nodes {shape.nodes}, loops {shape.loops}, session loops"
            f" {shape.sql_loops}, cores {shape.cores:g}, clients {self.clients} on each node,"
            f" branches {self.branches}"
        )


@dataclass(frozen=True)
class Window:
    end: float  # The seconds since the clients began.
    nodes: list[Totals]  # What each node has added to its totals.
    shards: int  # Those of the tables, at the end.
    leaders: int  # The nodes that lead them.


@dataclass
class Run:
    plan: Plan
    where: str
    rest: list[Totals] = field(default_factory=list)  # The nodes before the clients began.
    windows: list[Window] = field(default_factory=list)
    operations: list[str] = field(default_factory=list)  # What the shard master has done.

    def ending(self) -> dict[str, float]:
        """Returns the figures of the last third of the windows."""
        return figures(self.windows[-max(1, len(self.windows) // 3):])


def figures(windows: list[Window]) -> dict[str, float]:
    """Work is counted for a transaction. The shards and leaders are those at the end."""
    nodes: list[Totals] = [
        {kind: sum(one[kind] for one in same) for kind in same[0]}
        for same in zip(*(window.nodes for window in windows))
    ]

    def each(kind: str) -> float:
        commits = sum(node["commit"] for node in nodes)
        return sum(node[kind] for node in nodes) / commits if commits else float("inf")

    return {
        "a second": sum(node["commit"] / node[BACKGROUND] for node in nodes),
        "entries": each("entry proposed"),
        "calls": each("call made"),
        "messages": each("message sent"),
        "syncs": each("log sync"),
        "CPU µs": each("cpu") * 1e6,
        "session µs": each("session loops") * 1e6,
        "shard µs": each("shard loops") * 1e6,
        "busiest %": 100 * max(node["cpu"] for node in nodes) / sum(node["cpu"] for node in nodes),
        "shards": windows[-1].shards,
        "leaders": windows[-1].leaders,
        "lost": sum(node["lead lost"] for node in nodes),
    }


class _Meter:
    def __init__(self, nodes: Nodes) -> None:
        self._nodes = nodes
        self._before = self._read()

    def _read(self) -> list[Totals]:
        now = self._nodes.now()
        return [totals | {BACKGROUND: now} for totals in self._nodes.read()]

    def take(self, at: float) -> list[Totals]:
        """Waits until `at`, and returns what the nodes have added since the last call."""
        self._nodes.wait(max(0, at - self._nodes.now()))
        before, self._before = self._before, self._read()
        return [{kind: new[kind] - old[kind] for kind in new}
                for old, new in zip(before, self._before)]


def _set_up(nodes: Nodes, plan: Plan) -> None:
    parts = plan.shape.nodes * plan.shape.loops
    if plan.work == "tpcc":
        nodes.load_warehouses(plan.branches, parts if plan.layout == "by-hand" else 0)
        return
    more = work.SERIAL_TABLES if plan.work == "serial" else []
    for statement in work.setup(plan.layout, plan.branches, parts) + more:
        nodes.sql(statement)


def _add_clients(nodes: Nodes, plan: Plan, node: int) -> None:
    count = plan.shape.nodes
    if plan.work == "tpcc":
        nodes.enter_orders(node, plan.clients, work.share(plan.branches, node - 1, count))
    else:
        nodes.load(node, plan.clients, work.script(plan.work, plan.branches, node, count))


def _check(nodes: Nodes, plan: Plan) -> None:
    if plan.work == "tpcc":
        nodes.check_warehouses()
        return
    [sums] = nodes.sql(work.SUMS)
    if len(set(sums)) != 1:
        raise RuntimeError(f"the sums of branches, tellers, accounts and history differ: {sums}")


def measure(nodes: Nodes, run: Run, show: Callable[[Window], None]) -> None:
    """Fills `run`, and shows each window at its end. Raises RuntimeError if money is lost."""
    plan, shape = run.plan, run.plan.shape
    _set_up(nodes, plan)
    if plan.layout == "by-hand":
        place(nodes, shape)
    nodes.limit()
    run.rest = _Meter(nodes).take(nodes.now() + REST)
    if plan.layout == "by-hand":
        place(nodes, shape)  # The master may have moved a leader that was idle.
    meter = _Meter(nodes)
    began, [[since]] = nodes.now(), nodes.sql("SELECT now()")
    for node in range(1, shape.nodes + 1):
        _add_clients(nodes, plan, node)
    for end in range(plan.window, plan.seconds + 1, plan.window):
        added = meter.take(began + end)
        [[shards, leaders]] = nodes.sql(work.SHARDS_AND_LEADERS)
        run.windows.append(Window(end, added, int(shards), int(leaders)))
        show(run.windows[-1])
    nodes.stop()
    run.operations = ["|".join(row) for row in nodes.sql(
        f"SELECT round(extract(epoch FROM began - '{since}')) || ' s: ' || what || ' (' || state"
        " || '): ' || reason FROM isochron.operations"
        f" WHERE began >= '{since}' ORDER BY began"
    )]
    _check(nodes, plan)
