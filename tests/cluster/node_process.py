"""Runs `isochron start` processes that tests and benchmarks can stop, kill and restart.

A node that has logged an internal SQL error fails its test when it is stopped or ended.
"""

import os
import signal
import socket
import subprocess
import time
from typing import Callable, Sequence

# The timeout in seconds. Only a hung cluster should reach it.
LIMIT = 60

# Below Linux's ephemeral ports, which any outgoing connection may take before a node listens.
PORTS = range(12100, 18000)
# The archives in tests/releases name these ports, and their nodes call them until they learn the
# new ones. No test may listen there: a new node that is called as a member stops (SH-FOUND).
ARCHIVE_PORTS = range(12000, 12100)

# Lists the shards that lack a voter, or whose leader does not answer in time. The column `nodes` of
# isochron.shards does not show a missing voter, because it lists learners too.
UNREPLICATED_SHARDS = (
    "SELECT shard FROM isochron.shards"
    " EXCEPT SELECT shard FROM isochron.placements WHERE unmet IS NULL"
)

# Every node process that this program has launched.
_launched: list[subprocess.Popen[str]] = []


def free_port(ports: range = PORTS) -> int:
    """Returns a port that no other test takes while this program runs."""
    for port in ports:
        with socket.socket(socket.AF_UNIX) as claim, socket.socket() as probe:
            try:
                claim.bind(f"\0isochron-test-port-{port}")
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
            claim.detach()  # The name stays taken until the program exits.
            return port
    raise OSError(f"no port is free in {ports}")


def until(what: str, condition: Callable[[], object], every: float = 0.1) -> None:
    """Polls `condition` at intervals of `every` seconds. A poll by SQL costs 20 ms of CPU time."""
    deadline = time.monotonic() + LIMIT
    while not condition():
        assert time.monotonic() < deadline, f"never came: {what}"
        time.sleep(every)


class Node:
    """A node with its data in `folder`. `prefix` precedes its commands, as in `ip netns exec`."""

    def __init__(
        self,
        isochron: str,
        folder: str,
        number: int,
        host: str = "127.0.0.1",
        ports: list[int] | None = None,
        prefix: Sequence[str] = (),
        zone: str | None = None,
        clock: str = "fixed:1ms",
    ) -> None:
        self.isochron = isochron
        self.number = number
        self.data = os.path.join(folder, f"data{number}")
        self.log = f"{self.data}.log"
        self.zone = zone or f"zone{number}"
        self.clock = clock
        self.host = host
        self.ports = ports or [free_port() for _ in range(3)]
        self.prefix = list(prefix)
        self._process: subprocess.Popen[str] | None = None
        self._reported_errors: set[str] = set()

    @property
    def process(self) -> subprocess.Popen[str]:
        assert self._process is not None, f"node {self.number} has not been launched"
        return self._process

    @property
    def address(self) -> str:
        return f"{self.host}:{self.ports[0]}"

    @property
    def sql_port(self) -> int:
        return self.ports[1]

    @property
    def sql_address(self) -> str:
        return f"{self.host}:{self.sql_port}"

    def command(self, *flags: str) -> list[str]:
        arguments = [
            *self.prefix, self.isochron, "start", "--data", self.data, "--zone", self.zone,
            "--time", self.clock,
        ]
        for flag, port in zip(["--listen", "--sql", "--http"], self.ports):
            arguments += [flag, f"{self.host}:{port}"]
        return [*arguments, "--log", self.log, *flags]

    def launch(self, *flags: str) -> None:
        """Starts the process without waiting for the node to be ready."""
        self._process = subprocess.Popen(self.command(*flags), stdout=subprocess.PIPE, text=True)
        _launched.append(self._process)

    def start(self, *flags: str) -> None:
        self.launch(*flags)
        assert self.process.stdout is not None
        banner = self.process.stdout.readline()
        assert "is running" in banner, banner

    def stop(self, how: signal.Signals = signal.SIGTERM) -> int:
        """Sends the signal, waits for the process to exit, and returns its exit status."""
        self.process.send_signal(how)
        status = self.process.wait(LIMIT)
        assert self.process.stdout is not None
        self.process.stdout.close()
        self._check_log()
        return status

    def end(self) -> None:
        """Kills the node if it is still running."""
        if self._process is not None:
            self.stop(signal.SIGKILL)

    def _check_log(self) -> None:
        """Raises AssertionError if the log has internal errors that were not yet reported."""
        if not os.path.isfile(self.log):
            return
        with open(self.log, encoding="utf-8", errors="replace") as log:
            errors = {line for line in log if "sql.internal_error" in line} - self._reported_errors
        if not errors:
            return
        self._reported_errors |= errors
        # The exception may interrupt the caller's cleanup loop, so kill the other nodes first.
        for process in _launched:
            process.kill()
            process.wait()
        lines = "".join(sorted(errors))
        raise AssertionError(f"node {self.number} logged internal errors:\n{lines}")

    def answers(self) -> bool:
        try:
            return self.sql("SELECT 1") == ["1"]
        except RuntimeError:
            return False

    def sql(self, text: str, user: str = "isochron") -> list[str]:
        """Runs `text` in psql and returns one line per row. Raises RuntimeError if it fails."""
        done = subprocess.run(
            [
                *self.prefix, "psql", "-X", "-q", "-A", "-t", "-h", self.host,
                "-p", str(self.sql_port), "-U", user, "-v", "ON_ERROR_STOP=1", "-c", text,
            ],
            capture_output=True,
            text=True,
            timeout=LIMIT,
            check=False,
        )
        if done.returncode != 0:
            raise RuntimeError(done.stderr)
        return done.stdout.split("\n")[:-1]


class NodeWithoutFolding(Node):
    """A node whose rows stay where they were written, for tests that damage certain files."""

    def command(self, *flags: str) -> list[str]:
        return super().command("--no-folding", *flags)


def is_replicated(node: Node) -> bool:
    """Whether every shard has the replicas that it should have, each with its copy and its vote."""
    return node.sql(UNREPLICATED_SHARDS) == []


def start_cluster(nodes: list[Node], *flags: str) -> None:
    """Creates a cluster on the first node and joins the others to it.

    Returns when every shard has three voters and a leader, so that any one node may fail.
    """
    nodes[0].start(*flags)
    secret = os.path.join(nodes[0].data, "join-secret")
    if os.path.exists(secret) and "--join-secret" not in flags:
        flags = (*flags, "--join-secret-file", secret)
    for node in nodes[1:]:
        node.start("--join", nodes[0].address, *flags)
    short = (
        "SELECT count(*) FROM isochron.shards WHERE array_length(nodes, 1) <> 3 OR leader IS NULL"
    )
    until(
        "three replicas of each shard",
        lambda: nodes[-1].sql(short) == ["0"] and is_replicated(nodes[-1]),
    )
