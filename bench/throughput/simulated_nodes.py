"""A cluster in the simulator, which runs in the program simulated_cluster."""

import contextlib
import json
import subprocess
from typing import Any, Iterator

from work_costs import BACKGROUND, Costs
from nodes import COUNTERS, EPSILON, OUTCOMES, Shape, Totals
from own_processors import PERIOD
from work import CUSTOMERS, ITEMS, Script

# Simulated clients do not pass the wire protocol, which counts the requests of real ones.
SIMULATED_COUNTERS = COUNTERS | {"request": "isochron_simulated_requests_total"}


class SimulatedNodes:
    def __init__(self, process: subprocess.Popen[str], shape: Shape, costs: Costs) -> None:
        self._process = process
        self._shape = shape
        self._costs = costs
        self._ask(
            "start", nodes=shape.nodes, shard_loops=shape.loops, session_loops=shape.sql_loops,
            epsilon=EPSILON, sync=shape.sync, seed=shape.seed,
        )

    def _ask(self, action: str, **arguments: object) -> Any:
        assert self._process.stdin is not None and self._process.stdout is not None
        print(json.dumps({"do": action, **arguments}), file=self._process.stdin, flush=True)
        line = self._process.stdout.readline()
        if not line:
            raise RuntimeError(f"the simulator has ended with status {self._process.wait()}")
        answer = json.loads(line)
        if "error" in answer:
            raise RuntimeError(answer["error"])
        return answer["result"]

    def sql(self, text: str) -> list[list[str]]:
        rows: list[list[str]] = self._ask("sql", text=text)
        return rows

    def limit(self) -> None:
        background = sum(self._costs[BACKGROUND].values()) / 1e6
        if background >= self._shape.cores:
            raise RuntimeError(f"an idle node needs {background:.3f} cores, and so all its quota")
        costs = [
            dict({part: time / 1e6 for part, time in self._costs[kind].items()}, counter=counter)
            for kind, counter in SIMULATED_COUNTERS.items()
        ]
        self._ask(
            "limit", cores=self._shape.cores, period=PERIOD / 1e6, background=background,
            costs=costs,
        )

    def load(self, node: int, clients: int, script: Script) -> None:
        self._ask(
            "load", node=node, clients=clients, draws=script.draws, statements=script.statements
        )

    def load_warehouses(self, warehouses: int, shards: int) -> None:
        self._ask(
            "tpcc", step="load", warehouses=warehouses, items=ITEMS, customers=CUSTOMERS,
            shards=shards,
        )

    def enter_orders(self, node: int, clients: int, homes: tuple[int, int]) -> None:
        self._ask("tpcc", step="run", node=node, clients=clients, homes=homes)

    def check_warehouses(self) -> None:
        self._ask("tpcc", step="check")

    def now(self) -> float:
        return float(self._ask("read", counters=[])["now"])

    def wait(self, seconds: float) -> None:
        self._ask("wait", seconds=seconds)

    def read(self) -> list[Totals]:
        counters = SIMULATED_COUNTERS | OUTCOMES
        first = self._shape.loops
        return [
            dict(zip(counters, node["counters"]), cpu=node["cpu"])
            | {"shard loops": sum(node["loops"][:first]),
               "session loops": sum(node["loops"][first:])}
            for node in self._ask("read", counters=list(counters.values()))["nodes"]
        ]

    def stop(self) -> None:
        self._ask("stop")


@contextlib.contextmanager
def simulated_nodes(program: str, shape: Shape, costs: Costs) -> Iterator[SimulatedNodes]:
    pipe = subprocess.PIPE
    with subprocess.Popen([program], stdin=pipe, stdout=pipe, text=True) as process:
        try:
            yield SimulatedNodes(process, shape, costs)
        finally:
            process.kill()
