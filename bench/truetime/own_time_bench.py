"""Measures epsilon under --time cluster, against the round trip between the nodes.

Three nodes run in network namespaces, so it needs root. Their system clocks are seconds apart and
drift. One client commits all the time. Each node adds the given delay to its messages.
"""

import argparse
import contextlib
import os
import statistics
import subprocess
import sys
import tempfile
import time
from itertools import combinations

for _folder in (".", "../tests/cluster"):
    sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", _folder))
import network  # noqa: E402
from node_process import Node, start_cluster, until  # noqa: E402
from reporting import Report  # noqa: E402

# The seconds and the ppm by which each node's clocks are off.
SKEWS = {"a": "0 150", "b": "3.5 -150", "c": "-2.5 40"}
ADDED_MS = (0, 2, 20)
MARGIN_MS = 0.1
MILLISECONDS = "SELECT 1000 * extract(epoch FROM {}) FROM isochron.{}"


class NodeInRegion(Node):
    """Its region has the name of its zone."""

    def command(self, *flags: str) -> list[str]:
        return super().command("--region", self.zone, *flags)


def start(arguments: argparse.Namespace, stack: contextlib.ExitStack, added: int) -> list[Node]:
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    net = stack.enter_context(network.Network(list(SKEWS)))
    nodes: list[Node] = []
    for number, (name, skew) in enumerate(SKEWS.items(), 1):
        prefix = [*net.inside(name), "env", f"LD_PRELOAD={arguments.skewed_clocks}",
                  f"ISOCHRON_CLOCK_SKEW={skew}"]
        nodes.append(NodeInRegion(arguments.isochron, folder, number, net.address(name),
                                  [6433, 5433, 8433], prefix, name,
                                  f"cluster:{folder}/no-chronyd.sock"))
        stack.callback(nodes[-1].end)
    delays = ",".join(f"{one}:{other}={added}ms" for one, other in combinations(SKEWS, 2))
    start_cluster(nodes, "--allow", "all trust",
                  *(["--experiments", "--round-trips", delays] if added else []))
    until("three masters", lambda: nodes[0].sql(
        "SELECT count(*) FROM isochron.cluster_time WHERE masters = '{1,2,3}'"
        " AND next_masters IS NULL") == ["3"], 0.5)
    return nodes


def repeat(node: Node, text: str, pause: float) -> "subprocess.Popen[str]":
    """Starts a client that runs `text` until it is killed."""
    client = subprocess.Popen(
        [*node.prefix, "psql", "-XqAt", "-h", node.host, "-p", str(node.sql_port), "-U",
         "isochron"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    assert client.stdin
    client.stdin.write(f"{text} \\watch {pause}\n")
    client.stdin.flush()
    return client


def measure(nodes: list[Node], seconds: float) -> tuple[list[float], list[float]]:
    """Returns samples of epsilon and of the round trip at all nodes, in milliseconds."""
    nodes[0].sql("CREATE TABLE t (n int)")
    writer = repeat(nodes[0], "INSERT INTO t VALUES (1)", 0.01)
    time.sleep(10)  # The masters' clocks converge.
    readers = [repeat(nodes[0], MILLISECONDS.format("epsilon", "truetime"), 0.073),
               repeat(nodes[0], MILLISECONDS.format("measured", "round_trips")
                      + " WHERE region <> to_region", 1)]
    time.sleep(seconds)
    for client in (writer, *readers):
        assert client.poll() is None, "a client has ended"
        client.kill()
    writer.communicate()
    epsilons, trips = ([float(word) for word in one.communicate()[0].split()] for one in readers)
    return epsilons, trips


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("isochron")
    parser.add_argument("skewed_clocks",
                        help="the library of tests/cluster/skewed_clocks.cc")
    parser.add_argument("--seconds", type=float, default=30, help="for each delay")
    parser.add_argument("--json", help="write the figures to this file")
    arguments = parser.parse_args()
    if reason := network.why_not():
        raise SystemExit(reason)
    report = Report()
    for added in ADDED_MS:
        with contextlib.ExitStack() as stack:
            epsilons, trips = measure(start(arguments, stack, added), arguments.seconds)
        trip = statistics.median(trips)
        percentiles = statistics.quantiles(epsilons, n=100, method="inclusive")
        report.record(f"median epsilon, {added} ms added", percentiles[49], "ms",
                      at_most=round(trip + MARGIN_MS, 3), against=("round trip", trip))
        report.say(f"99th percentile: {percentiles[98]:.2f} ms; largest of {len(epsilons)}"
                   f" samples: {max(epsilons):.2f} ms")
    return report.finish(arguments.json)


if __name__ == "__main__":
    sys.exit(main())
