"""One broken link between two leaders is not an outage (NET-RELAY), on three node processes.

Usage: broken_link_test.py ISOCHRON
"""

import sys
import tempfile
import time

import network
from layout import expect_leaders
from node_process import Node, start_cluster, until

NAMES = ["node1", "node2", "node3"]
SKIPPED = 77
ROWS = 6
PARTITIONS = [f"counter{key}" for key in range(ROWS)]


def is_relaying(node, peer):
    with open(node.log, encoding="utf-8") as log:
        events = [
            line for line in log if "network.relay" in line and f"peer={peer.number} " in line
        ]
    return bool(events) and "network.relayed" in events[-1]


def create_counters(nodes):
    """Each row has a shard. The zones keep the master from gathering the leaders on one node."""
    nodes[0].sql("CREATE TABLE counters (id int PRIMARY KEY, n int) PARTITION BY LIST (id)")
    for key, name in enumerate(PARTITIONS):
        nodes[0].sql(f"CREATE TABLE {name} PARTITION OF counters FOR VALUES IN ({key})"
                     f" WITH (leader_zone = '{nodes[key % 3].zone}')")
    nodes[0].sql(f"INSERT INTO counters SELECT id, 0 FROM generate_series(0, {ROWS - 1}) id")


def write_and_read_everywhere(nodes, count):
    """Every statement covers all shards, and none may fail. Returns the new count."""
    for node in nodes * 3:
        count += 1
        assert node.sql("UPDATE counters SET n = n + 1 RETURNING n") == [str(count)] * ROWS
        assert node.sql("SELECT n FROM counters") == [str(count)] * ROWS
    return count


def check(net, nodes):
    start_cluster(nodes, "--allow", "all trust")
    create_counters(nodes)
    expect_leaders(nodes[0].sql, {1, 2, 3}, *PARTITIONS)
    count = write_and_read_everywhere(nodes, 0)
    for cuts in [[(0, 1), (1, 0)], [(1, 2)]]:
        one, other = (nodes[end] for end in cuts[0])
        for sender, receiver in cuts:
            net.cut(NAMES[sender], NAMES[receiver])
        begin = time.monotonic()
        count = write_and_read_everywhere(nodes, count)
        print(f"{cuts} cut: all statements done in {time.monotonic() - begin:.1f} s", flush=True)
        until("both ends use a relay", lambda: is_relaying(one, other) and is_relaying(other, one))
        expect_leaders(nodes[0].sql, {1, 2, 3}, *PARTITIONS)
        net.heal()
        until("direct routes", lambda: not is_relaying(one, other) and not is_relaying(other, one))
    write_and_read_everywhere(nodes, count)
    assert [node.stop() for node in nodes] == [0, 0, 0]


def main():
    obstacle = network.why_not()
    if obstacle is not None:
        print(f"skipped: {obstacle}")
        return SKIPPED
    with network.Network(NAMES) as net, tempfile.TemporaryDirectory(prefix="isochron-") as folder:
        nodes = [
            Node(
                sys.argv[1], folder, number, net.address(name), [6433, 5433, 8433], net.inside(name)
            )
            for number, name in enumerate(NAMES, 1)
        ]
        try:
            check(net, nodes)
        finally:
            for node in nodes:
                node.end()
    return 0


if __name__ == "__main__":
    sys.exit(main())
