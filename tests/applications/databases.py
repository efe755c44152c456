"""Temporary servers, and client programs that find their database through PGHOST and PGPORT."""

import contextlib
import os
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Callable, Iterator, NamedTuple

import psycopg2

from node_process import Node, free_port, start_cluster, until

POSTGRESQL = os.environ.get("ISOCHRON_POSTGRESQL", "/usr/lib/postgresql/15/bin")
HAS_POSTGRESQL = os.path.exists(f"{POSTGRESQL}/postgres")
HERE = os.path.dirname(os.path.abspath(__file__))


class Database(NamedTuple):
    port: int
    name: str = "postgres"

    def environment(self) -> dict[str, str]:
        inherited = {key: value for key, value in os.environ.items() if not key.startswith("PG")}
        return {
            **inherited, "PGHOST": "127.0.0.1", "PGPORT": str(self.port), "PGUSER": "postgres",
            "PGDATABASE": self.name, "PGTZ": "UTC", "LC_ALL": "C.UTF-8",
        }

    def run(self, *command: str, text: str = "") -> str:
        """Runs a client with `text` as its input, and returns its output. It must succeed."""
        done = subprocess.run(
            command, input=text, env=self.environment(), capture_output=True, text=True,
            timeout=300, check=False,
        )
        assert done.returncode == 0, f"{' '.join(command)} failed:\n{done.stderr}"
        return done.stdout

    def psql(self, script: str) -> str:
        return self.run("psql", "-XqA", "-v", "ON_ERROR_STOP=1", "-f", "-", text=script)

    def lines(self, text: str) -> list[str]:
        """Returns one line for each row."""
        return self.run("psql", "-XqAt", "-c", text).splitlines()

    @contextlib.contextmanager
    def cursor(self) -> Iterator[psycopg2.extensions.cursor]:
        """Opens a connection in autocommit mode."""
        address = f"postgresql://postgres@127.0.0.1:{self.port}/{self.name}"
        with contextlib.closing(psycopg2.connect(address)) as connection:
            connection.autocommit = True
            yield connection.cursor()

    def create(self, name: str) -> "Database":
        """Returns a new, empty database on the same server."""
        self.psql(f"DROP DATABASE IF EXISTS {name}; CREATE DATABASE {name}")
        return Database(self.port, name)


def install_node_libraries(folder: str | Path) -> None:
    """Copies the Node.js applications to `folder`, and installs their libraries with npm."""
    shutil.copytree(os.path.join(HERE, "node"), folder, dirs_exist_ok=True)
    install = ["npm", "ci", "--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund"]
    subprocess.run(install, cwd=folder, check=True)


def wait_for_stable_leaders(node: Node) -> None:
    """Waits until a new cluster has spread its leaders.

    A commit that overlaps a hand-over can fail with 40001, which migration tools do not retry.
    """
    def stable() -> bool:
        query = "SELECT leader FROM isochron.shards ORDER BY shard"
        before = node.sql(query)
        time.sleep(4)
        return len(set(before)) > 1 and node.sql(query) == before

    until("stable leaders", stable)


@contextlib.contextmanager
def isochron(executable: str, count: int, *flags: str) -> Iterator[list[Database]]:
    """Starts one node or a cluster, and yields one entry for each node."""
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as running:
        nodes = [Node(executable, folder, n + 1, clock="fixed:100us") for n in range(count)]
        for node in nodes:
            running.callback(node.end)
        if count == 1:
            nodes[0].start(*flags)
        else:
            start_cluster(nodes, *flags)
            wait_for_stable_leaders(nodes[0])
        yield [Database(node.sql_port) for node in nodes]


@contextlib.contextmanager
def postgresql(*flags: str) -> Iterator[Database]:
    user = "postgres" if os.geteuid() == 0 else None  # PostgreSQL refuses to run as root.
    with tempfile.TemporaryDirectory() as folder:
        if user:
            shutil.chown(folder, user)
        subprocess.run(
            [f"{POSTGRESQL}/initdb", "-N", "-Upostgres", "-Atrust", "--locale=C.UTF-8", "data"],
            user=user, cwd=folder, stdout=subprocess.DEVNULL, check=True,
        )
        with serving(folder, free_port(), *flags) as server:
            yield server


@contextlib.contextmanager
def serving(folder: str, port: int, *flags: str) -> Iterator[Database]:
    """Runs PostgreSQL on the folder's `data`, as its owner."""
    user = "postgres" if os.geteuid() == 0 else None
    address = ["-h", "127.0.0.1", "-p", str(port)]
    command = [f"{POSTGRESQL}/postgres", "-D", "data", "-F", "-k", "", *address, *flags]
    with subprocess.Popen(command, user=user, cwd=folder, stderr=subprocess.DEVNULL) as server:
        try:
            until("PostgreSQL", lambda: subprocess.call(["pg_isready", "-q", *address]) == 0)
            yield Database(port)
        finally:
            server.send_signal(signal.SIGINT)


@contextlib.contextmanager
def standby(primary: Database, port: int) -> Iterator[tuple[Database, Callable[[], None]]]:
    """Yields a standby of PostgreSQL, and a function that stops the primary and promotes it.

    The standby gets copies of the logical slots, as it does under Patroni.
    """
    user = "postgres" if os.geteuid() == 0 else None
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as running:
        if user:
            shutil.chown(folder, user)
        subprocess.run([f"{POSTGRESQL}/pg_basebackup", "-NR", "-cfast", "-Ddata"], user=user,
                       cwd=folder, env=primary.environment(), check=True)
        flags = ["--wal_level=logical", "--wal_keep_size=1GB"]
        running.enter_context(serving(folder, port, *flags))

        def promote() -> None:
            [data] = primary.lines("SHOW data_directory")
            subprocess.run([f"{POSTGRESQL}/pg_ctl", "stop", "-s", "-D", data], user=user,
                           cwd=folder, check=True)
            running.close()
            subprocess.run(["cp", "-a", f"{data}/pg_replslot", f"{folder}/data"], check=True)
            running.enter_context(serving(folder, port, *flags)).psql("SELECT pg_promote()")

        yield Database(port, primary.name), promote
