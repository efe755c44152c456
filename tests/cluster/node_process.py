"""Nodes as processes, for tests and experiments: `isochron start`, which can be stopped, killed and started again."""

import os
import signal
import socket
import subprocess
import time

# Only a cluster that hangs takes so long, in seconds.
LIMIT = 60


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def until(what, condition, every=0.1):
    """`every`: seconds between two looks. A look by SQL takes a fiftieth of a second of a processor."""
    deadline = time.monotonic() + LIMIT
    while not condition():
        assert time.monotonic() < deadline, f"never came: {what}"
        time.sleep(every)


class Node:
    """One node with its data in `folder`. `prefix` comes before each of its commands: where it runs."""

    def __init__(self, isochron, folder, number, host="127.0.0.1", ports=None, prefix=(), zone=None, clock="fixed:1ms"):
        self.isochron = isochron
        self.number = number
        self.data = os.path.join(folder, f"data{number}")
        self.log = f"{self.data}.log"
        self.zone = zone or f"zone{number}"
        self.clock = clock
        self.host = host
        self.ports = ports or [free_port() for _ in range(3)]
        self.prefix = list(prefix)
        self.process = None

    @property
    def address(self):
        return f"{self.host}:{self.ports[0]}"

    @property
    def sql_port(self):
        return self.ports[1]

    @property
    def sql_address(self):
        return f"{self.host}:{self.sql_port}"

    def command(self, *flags):
        arguments = [*self.prefix, self.isochron, "start", "--data", self.data, "--zone", self.zone, "--time", self.clock]
        for flag, port in zip(["--listen", "--sql", "--http"], self.ports):
            arguments += [flag, f"{self.host}:{port}"]
        return [*arguments, "--log", self.log, *flags]

    def launch(self, *flags):
        """Does not wait until it runs."""
        self.process = subprocess.Popen(self.command(*flags), stdout=subprocess.PIPE, text=True)

    def start(self, *flags):
        self.launch(*flags)
        banner = self.process.stdout.readline()
        assert "is running" in banner, banner

    def stop(self, how=signal.SIGTERM):
        """The exit status."""
        self.process.send_signal(how)
        status = self.process.wait(LIMIT)
        self.process.stdout.close()
        return status

    def end(self):
        """Whatever it is doing."""
        if self.process is not None and self.process.returncode is None:
            self.stop(signal.SIGKILL)

    def answers(self):
        try:
            return self.sql("SELECT 1") == ["1"]
        except RuntimeError:
            return False

    def sql(self, text, user="isochron"):
        """What psql prints, a line for each row."""
        done = subprocess.run(
            [*self.prefix, "psql", "-X", "-q", "-A", "-t", "-h", self.host, "-p", str(self.sql_port), "-U", user, "-v", "ON_ERROR_STOP=1", "-c", text],
            capture_output=True, text=True, timeout=LIMIT, check=False)
        if done.returncode != 0:
            raise RuntimeError(done.stderr)
        return done.stdout.split("\n")[:-1]


def start_cluster(nodes, *flags):
    """The first founds it and the others join; back when each shard has three replicas and a leader."""
    nodes[0].start(*flags)
    secret = os.path.join(nodes[0].data, "join-secret")
    if os.path.exists(secret):
        flags = (*flags, "--join-secret-file", secret)
    for node in nodes[1:]:
        node.start("--join", nodes[0].address, *flags)
    until("three replicas of each shard", lambda: nodes[-1].sql(
        "SELECT count(*) FROM isochron.shards WHERE array_length(nodes, 1) <> 3 OR leader IS NULL") == ["0"])
