"""Measures the throughput of a hot, skewed key range before and after a load-based split."""

import os
import statistics
import subprocess
import time

from growth import at_rest
from layout import expect_shards, shards_of
from node_process import Node, start_cluster
from own_processors import OwnProcessors
from reporting import Record, Say

ROWS = 100_000
CLIENTS = 32  # Clients per node.
SECONDS = 10  # The length of each measurement.
PROCESSOR = 0.3  # The fraction of a core that each node may use.
CLUSTERS = 3  # Each sample uses a new cluster.


class Load:
    """Reads and updates rows through all nodes. Keys follow Zipf's law: row n has weight 1/n."""

    # Each statement's share of the load, in percent.
    KINDS = {
        "SELECT count FROM hot WHERE id = :id": 95,
        "UPDATE hot SET count = count + 1 WHERE id = :id": 5,
    }

    def __init__(self, nodes: list[Node], folder: str) -> None:
        scripts = []
        for kind, (statement, share) in enumerate(self.KINDS.items()):
            script = os.path.join(folder, f"hot{kind}.sql")
            with open(script, "w", encoding="ascii") as out:
                out.write(f"\\set id random_zipfian(1, {ROWS}, 1.001)\n{statement};\n")
            scripts += ["-f", f"{script}@{share}"]
        self._progress = [os.path.join(folder, f"progress{node.number}") for node in nodes]
        self._processes = []
        for node, progress in zip(nodes, self._progress):
            with open(progress, "w", encoding="ascii") as out:
                self._processes.append(
                    subprocess.Popen(
                        [
                            "pgbench", "-n", "-M", "prepared", "--max-tries", "100",
                            "-c", str(CLIENTS), "-T", "3600", "-P", "1", *scripts, "-h", node.host,
                            "-p", str(node.sql_port), "-U", "isochron", "isochron",
                        ],
                        stdout=subprocess.DEVNULL,
                        stderr=out,
                    )
                )

    def rate(self) -> float:
        """Returns the statements per second over the next SECONDS seconds."""
        time.sleep(SECONDS + 1)
        total = 0.0
        for progress in self._progress:
            with open(progress, encoding="ascii") as lines:
                rates = [float(line.split()[3]) for line in lines if line.startswith("progress:")]
            total += sum(rates[-SECONDS:]) / SECONDS
        return total

    def end(self) -> None:
        for process in self._processes:
            process.kill()
            process.wait()


def cut(isochron: str, folder: str, say: Say) -> float:
    """Returns the throughput after the split divided by the throughput before it."""
    nodes = [Node(isochron, folder, number) for number in (1, 2, 3)]
    load = processors = None
    try:
        start_cluster(nodes)
        nodes[0].sql("CREATE TABLE hot (id integer PRIMARY KEY, count integer)")
        for part in range(10):
            nodes[0].sql(
                f"INSERT INTO hot SELECT id, 0 FROM generate_series({part * ROWS // 10 + 1},"
                f" {(part + 1) * ROWS // 10}) AS id"
            )
        try:
            processors = OwnProcessors(nodes, PROCESSOR)
        except OSError as refused:
            say(f"all nodes share the machine's processors, and so may gain nothing: {refused}")
        assert len(shards_of(nodes[0].sql, "hot")) == 1, "the table was split before the load"
        load = Load(nodes, folder)
        whole = load.rate()
        expect_shards(nodes[0].sql, 2, "hot")
        at_rest(nodes[0])
        count, leaders = (
            nodes[0]
            .sql(
                "SELECT count(*), string_agg(DISTINCT leader::text, ', ') FROM isochron.shards"
                " WHERE tables LIKE '%hot%'"
            )[0]
            .split("|")
        )
        parted = load.rate()
        say(
            f"{whole:.0f} statements a second in one shard, {parted:.0f} in {count}, led by the"
            f" nodes {leaders}"
        )
        for line in nodes[0].sql(
            "SELECT DISTINCT kind || ': ' || reason FROM isochron.operations WHERE kind = 'split'"
        ):
            say(line)
        return parted / whole
    finally:
        if load is not None:
            load.end()
        try:
            for node in nodes:
                node.end()
        finally:
            if processors is not None:
                processors.end()


def hot(isochron: str, folder: str, record: Record, say: Say) -> None:
    ratios = []
    for cluster in range(CLUSTERS):
        own = os.path.join(folder, str(cluster))
        os.mkdir(own)
        ratios.append(cut(isochron, own, say))
    record(
        "statements of a second for a hot range after it was cut, against before, median",
        statistics.median(ratios),
        "x",
        at_least=1,
    )
