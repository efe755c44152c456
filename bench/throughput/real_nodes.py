"""A cluster of node processes on this machine, with pgbench or `isochron tpcc` as clients."""

import contextlib
import subprocess
import tempfile
import time
import urllib.request
from pathlib import Path
from typing import Iterator

from node_process import LIMIT, Node, start_cluster
from nodes import COUNTERS, EPSILON, OUTCOMES, ZONES, Shape, Totals
from own_processors import OwnProcessors
from work import CUSTOMERS, ITEMS, Script

LOOP_THREADS = {"loop": "shard loops", "sessions": "session loops"}
GUESTS = 'isochron_loop_guest_seconds_total{{threads="{}"}}'
# The master gives no leader to a node whose machine has no idle time. Here that would depend on the
# other nodes and the clients. So a node gets an empty /proc/stat, and judges by its quota alone.
OWN_MACHINE = (
    "unshare", "--mount", "sh", "-c", 'mount --bind /dev/null /proc/stat && exec "$@"', "-"
)


def _read_totals(node: Node) -> Totals:
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(f"http://{node.host}:{node.ports[2]}/metrics", timeout=LIMIT) as page:
        values = dict(line.rpartition(" ")[::2] for line in page.read().decode().splitlines())
    # A node without replicas lacks the counters of shards.
    totals = {kind: float(values.get(name, 0)) for kind, name in (COUNTERS | OUTCOMES).items()}
    totals |= _read_cpu(node)
    # Other threads run a shard loop while it is idle. A busy loop has to do that work itself.
    sessions, others = (float(values[GUESTS.format(name)]) for name in ("sessions", "other"))
    totals["session loops"] -= sessions
    totals["shard loops"] += sessions + others
    return totals


def _read_cpu(node: Node) -> Totals:
    # This is the id that clock_getcpuclockid() gives for a process on Linux.
    totals = {"cpu": time.clock_gettime(~node.process.pid << 3 | 2)}
    totals |= dict.fromkeys(LOOP_THREADS.values(), 0.0)
    for thread in Path(f"/proc/{node.process.pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # A helper has ended.
            if loops := LOOP_THREADS.get((thread / "comm").read_text("ascii").strip()):
                totals[loops] += int((thread / "schedstat").read_text("ascii").split()[0]) / 1e9
    return totals


class RealNodes:
    def __init__(self, isochron: str, folder: str, shape: Shape) -> None:
        self._isochron = isochron
        self._folder = Path(folder)
        self._shape = shape
        self._nodes = [
            Node(isochron, folder, number, prefix=OWN_MACHINE, zone=f"zone{number % ZONES}",
                 clock=f"fixed:{EPSILON * 1000:g}ms")
            for number in range(1, shape.nodes + 1)
        ]
        self._processors: OwnProcessors | None = None
        self._clients: dict[Path, subprocess.Popen[bytes]] = {}  # By their output.

    def start(self) -> None:
        flags = ["--shard-loops", str(self._shape.loops), "--sql-loops", str(self._shape.sql_loops)]
        if len(self._nodes) == 1:
            self._nodes[0].start(*flags)
        else:
            start_cluster(self._nodes, *flags)

    def sql(self, text: str) -> list[list[str]]:
        return [line.split("|") for line in self._nodes[0].sql(text)]

    def limit(self) -> None:
        try:
            self._processors = OwnProcessors(self._nodes, self._shape.cores)
        except OSError as refused:
            raise RuntimeError(f"the nodes get no control groups: {refused}") from refused

    def load(self, node: int, clients: int, script: Script) -> None:
        file, output = self._folder / f"script{node}.sql", self._folder / f"clients{node}.log"
        draws = [f"\\set {name} random{bounds}" for name, bounds in script.draws.items()]
        file.write_text("\n".join(draws + [f"{text};" for text in script.statements]), "ascii")
        server = self._nodes[node - 1]
        with output.open("wb") as out:
            self._clients[output] = subprocess.Popen(
                [
                    "pgbench", "-n", "-f", file, "-c", str(clients), "-T", "86400",
                    "--max-tries", "0", "--random-seed", str(self._shape.seed * 1000 + node),
                    "-h", server.host, "-p", str(server.sql_port), "-U", "isochron", "isochron",
                ],
                stdout=out, stderr=out,
            )

    def _tpcc(self, node: int, *arguments: object) -> list[str]:
        server = self._nodes[node - 1]
        return [self._isochron, "tpcc", f"{server.host}:{server.sql_port}", *map(str, arguments)]

    def _run_tpcc(self, *arguments: object) -> None:
        done = subprocess.run(self._tpcc(1, *arguments), capture_output=True, text=True)
        if done.returncode != 0:
            raise RuntimeError(f"isochron tpcc has failed:\n{done.stdout}{done.stderr}")

    def load_warehouses(self, warehouses: int, shards: int) -> None:
        self._run_tpcc(
            "load", "--warehouses", warehouses, "--items", ITEMS, "--customers", CUSTOMERS,
            "--shards", shards,
        )

    def enter_orders(self, node: int, clients: int, homes: tuple[int, int]) -> None:
        command = self._tpcc(
            node, "run", "--clients", clients, "--homes", *homes, "--duration", "86400s"
        )
        output = self._folder / f"clients{node}.log"
        with output.open("wb") as out:
            self._clients[output] = subprocess.Popen(command, stdout=out, stderr=out)

    def check_warehouses(self) -> None:
        self._run_tpcc("check")

    def now(self) -> float:
        return time.monotonic()

    def wait(self, seconds: float) -> None:
        time.sleep(seconds)
        for output, process in self._clients.items():
            text = output.read_text("utf-8", "replace")
            if process.poll() is not None or "error" in text:
                raise RuntimeError(f"a client has failed:\n{text}")

    def read(self) -> list[Totals]:
        return [_read_totals(node) for node in self._nodes]

    def stop(self) -> None:
        while self._clients:
            _, process = self._clients.popitem()
            process.kill()
            process.wait()

    def end(self) -> None:
        self.stop()
        try:
            for node in self._nodes:
                node.end()
        finally:
            if self._processors is not None:
                self._processors.end()


@contextlib.contextmanager
def real_nodes(isochron: str, shape: Shape) -> Iterator[RealNodes]:
    with tempfile.TemporaryDirectory(prefix="isochron-throughput-") as folder:
        nodes = RealNodes(isochron, folder, shape)
        try:
            nodes.start()
            yield nodes
        finally:
            nodes.end()
