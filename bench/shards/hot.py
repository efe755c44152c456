"""A range that is used far more than others, and within it some rows more than others, is cut by the shard master."""

import os
import statistics
import subprocess
import time

from growth import at_rest
from node_process import Node, start_cluster
from own_processors import OwnProcessors

ROWS = 100_000
CLIENTS = 32  # At each node.
SECONDS = 10  # Of each measurement.
PROCESSOR = 0.3  # Of a core, for each node.
CLUSTERS = 3  # Each is made anew, and cut once.


class Load:
    """Rows are read and changed at all nodes, a few of them very often: the second half as often as the first, the third a third as often, and so on."""

    KINDS = {"SELECT count FROM hot WHERE id = :id": 95, "UPDATE hot SET count = count + 1 WHERE id = :id": 5}  # Per cent.

    def __init__(self, nodes, folder):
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
                self._processes.append(subprocess.Popen(
                    ["pgbench", "-n", "-M", "prepared", "--max-tries", "100", "-c", str(CLIENTS), "-T", "3600", "-P", "1", *scripts,
                     "-h", node.host, "-p", str(node.sql_port), "-U", "isochron", "isochron"],
                    stdout=subprocess.DEVNULL, stderr=out))

    def rate(self):
        """Statements in a second, during the next ones."""
        time.sleep(SECONDS + 1)
        total = 0
        for progress in self._progress:
            with open(progress, encoding="ascii") as lines:
                rates = [float(line.split()[3]) for line in lines if line.startswith("progress:")]
            total += sum(rates[-SECONDS:]) / SECONDS
        return total

    def end(self):
        for process in self._processes:
            process.kill()
            process.wait()


def cut(isochron, folder, say):
    """How many times the statements of a second there are after the range was cut."""
    nodes = [Node(isochron, folder, number) for number in (1, 2, 3)]
    load = processors = None
    try:
        start_cluster(nodes)
        nodes[0].sql("CREATE TABLE hot (id integer PRIMARY KEY, count integer)")
        for part in range(10):
            nodes[0].sql(f"INSERT INTO hot SELECT id, 0 FROM generate_series({part * ROWS // 10 + 1}, {(part + 1) * ROWS // 10}) AS id")
        try:
            processors = OwnProcessors(nodes, PROCESSOR)
        except OSError as refused:
            say(f"all nodes share the machine's processors, and so may gain nothing: {refused}")
        load = Load(nodes, folder)
        whole = load.rate()
        at_rest(nodes[0])
        count, leaders = nodes[0].sql("SELECT count(*), string_agg(DISTINCT leader::text, ', ') FROM isochron.shards WHERE tables LIKE '%hot%'")[0].split("|")
        parted = load.rate()
        say(f"{whole:.0f} statements a second in one shard, {parted:.0f} in {count}, led by the nodes {leaders}")
        for line in nodes[0].sql("SELECT DISTINCT kind || ': ' || reason FROM isochron.operations WHERE kind = 'split'"):
            say(line)
        return parted / whole
    finally:
        if load is not None:
            load.end()
        for node in nodes:
            node.end()
        if processors is not None:
            processors.end()


def hot(isochron, folder, record, say):
    ratios = []
    for cluster in range(CLUSTERS):
        own = os.path.join(folder, str(cluster))
        os.mkdir(own)
        ratios.append(cut(isochron, own, say))
    record("statements of a second for a hot range after it was cut, against before, median", statistics.median(ratios), "x", at_least=1)
