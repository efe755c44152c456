"""Measures that an increment and a change stream cost what has changed, not what is stored."""

import contextlib
import os
import statistics
import subprocess
import time

from backup_drill import ask
from costs import cpu_seconds
from layout import expect_leaders, expect_shards
from node_process import Node, until
from servers import Isochron

RUNS = 20
ROUND_TRIP_MS = 80
FAR_SHARDS = 100


def is_calm(server: Isochron) -> bool:
    before = cpu_seconds(server.processes())
    time.sleep(2)
    return cpu_seconds(server.processes()) - before < 0.1 * len(server.nodes)


def measure_increments(server: Isochron, folder: str, rows: int) -> None:
    """Takes empty increments of a database with `rows`, and of one with a tenth of them.

    They take turns, because each backup also looks at the records of those before it.
    """

    def back_up(size: int) -> None:
        ask(server, f"SELECT isochron.backup('{folder}/of{size}', database => 'of{size}',"
                    " incremental => true)")

    sizes = (rows // 10, rows)
    for size in sizes:
        ask(server, f"CREATE DATABASE of{size}")
        for text in ("CREATE TABLE t (id int PRIMARY KEY, filler text)",
                     f"INSERT INTO t SELECT generate_series(1, {size}), repeat('x', 400)",
                     "ANALYZE t"):
            ask(server, text, f"of{size}")
        back_up(size)
    until("the end of the work on the new rows", lambda: is_calm(server))
    took, cpu = dict.fromkeys(sizes, 0.0), dict.fromkeys(sizes, 0.0)
    for size in sizes * RUNS:
        began, cpu_before = time.monotonic(), cpu_seconds(server.processes())
        back_up(size)
        took[size] += time.monotonic() - began
        cpu[size] += cpu_seconds(server.processes()) - cpu_before
    print(f"{'an empty increment':20}{'ms':>8}{'CPU, ms':>10}")
    for size in sizes:
        name = f"of {size:,} rows"
        print(f"{name:20}{1000 * took[size] / RUNS:8.0f}{1000 * cpu[size] / RUNS:10.0f}")


def lag_of_stream(isochron: str, node: Node) -> float:
    """Returns the median time in milliseconds from a commit's end to its line in the stream."""
    client = ["psql", "-XAt", "-h", node.host, "-p", str(node.sql_port), "-U", "isochron"]
    since = node.sql("SELECT pg_current_wal_lsn()")[0]
    changes = [isochron, "changes", node.sql_address, "--from", since]
    lags = []
    with (subprocess.Popen(changes, stdout=subprocess.PIPE, text=True) as stream,
          subprocess.Popen(client, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                           bufsize=1) as writer):
        assert stream.stdout and writer.stdin and writer.stdout
        for run in range(RUNS):
            time.sleep(0.013 * run)  # Commits fall on all parts of the sender's cycle.
            writer.stdin.write(f"INSERT INTO near VALUES ('commit {run}');\n")
            writer.stdout.readline()
            committed = time.monotonic()
            if not any(f"commit {run}" in line for line in stream.stdout):
                raise SystemExit("the stream has ended")
            lags.append(1000 * (time.monotonic() - committed))
        stream.terminate()
    return statistics.median(lags)


def measure_stream(isochron: str, folder: str) -> None:
    """Commits go to a table in the sender's region. An idle table lies in another region."""
    os.mkdir(f"{folder}/stream")
    here, there = (Node(isochron, f"{folder}/stream", number) for number in (1, 2))
    flags = ["--experiments", "--round-trips", f"near:far={ROUND_TRIP_MS}ms"]
    with contextlib.ExitStack() as nodes:
        nodes.callback(here.end)
        nodes.callback(there.end)
        here.start(*flags, "--region", "near", "--replicas", "1")
        there.start(*flags, "--region", "far", "--join", here.address)
        until("both regions", lambda: here.sql("SELECT count(region) FROM isochron.nodes") == ["2"])
        for region in ("near", "far"):
            here.sql(f"SELECT isochron.create_placement('{region}', voters => '{region}',"
                     " survive => 'nothing')")
        here.sql("ALTER DATABASE isochron SET isochron.placement = 'near'")
        here.sql("CREATE TABLE near (note text)")
        here.sql("CREATE TABLE far (id int PRIMARY KEY) WITH (placement = 'far')")
        until("the placements",
              lambda: here.sql("SELECT bool_and(met) FROM isochron.named_placements") == ["t"])
        one = lag_of_stream(isochron, here)
        for key in range(1, FAR_SHARDS):
            here.sql(f"SELECT isochron.split_at('far', {key})")
        expect_shards(here.sql, FAR_SHARDS, "far")
        expect_leaders(here.sql, {there.number}, "far")
        many = lag_of_stream(isochron, here)
    print(f"a stream's lag over 1 far shard: {one:.0f} ms; over {FAR_SHARDS}: {many:.0f} ms, which"
          f" is {(many - one) / ROUND_TRIP_MS:+.1f} round trips of {ROUND_TRIP_MS} ms")
