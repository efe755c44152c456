"""Measures how a leader transfer, a split, a merge and a replica move affect a shard's writers."""

import os
import random
import statistics
import subprocess
import time
import urllib.request

from bank import Bank
from layout import expect_shards
from node_process import Node, start_cluster, until
from reporting import Record, Say

TRANSFERS_OF_LEAD = 20
SPLITS = 7
ROWS = 256 * 1024  # Each row holds one kilobyte.


def leads(isochron: str, folder: str, record: Record, say: Say) -> None:
    """Moves shard leadership from node to node while the bank workload runs."""
    nodes = [Node(isochron, folder, number) for number in (1, 2, 3)]
    bank = None
    changes: list[float] = []
    try:
        start_cluster(nodes)
        bank = Bank(nodes, folder, accounts=1000, clients=8, shards=6)
        until("accounts", bank.has_begun)
        expect_shards(nodes[0].sql, 6, "bank_accounts")
        time.sleep(3)
        quiet = time.time()
        time.sleep(5)
        end = time.time()
        shards = [
            line.split("|")
            for line in nodes[0].sql(
                "SELECT shard, leader FROM isochron.shards WHERE tables LIKE '%bank_accounts%'"
            )
        ]
        tried = 0
        while len(changes) < TRANSFERS_OF_LEAD:
            shard = shards[tried % len(shards)]
            tried += 1
            shard[1] = str(int(shard[1]) % 3 + 1)
            try:
                nodes[0].sql(f"SELECT isochron.transfer_leader({shard[0]}, {shard[1]})")
            except RuntimeError as refused:
                # The shard master has already moved the leadership to that node.
                assert "already" in str(refused), refused
                continue
            changes.append(time.time())
            time.sleep(1)
        _, transfers = bank.stop()
    finally:
        if bank is not None:
            bank.end()
        for node in nodes:
            node.end()

    def longest(begin: float, length: float) -> float:
        return max(latency for when, latency in transfers if begin <= when < begin + length)

    calm = statistics.median(longest(quiet + second, 1) for second in range(int(end - quiet)))
    found = [longest(when - 0.3, 1.3) for when in changes]
    say(
        f"the longest transfer of a second is {calm:.0f} ms without a change, and with one"
        f" {', '.join(f'{one:.0f}' for one in sorted(found))}"
    )
    record(
        f"the longest transfer during a hand-over, median of {TRANSFERS_OF_LEAD}",
        statistics.median(found),
        "ms",
        at_most=round(calm + 50),
        against=("that of a quiet second", calm),
    )


class Writers:
    """pgbench clients that update one random row per transaction."""

    def __init__(self, node: Node, folder: str, clients: int) -> None:
        script = os.path.join(folder, "update.sql")
        with open(script, "w", encoding="ascii") as out:
            out.write(
                f"\\set id random(1, {ROWS})\nUPDATE filled SET count = count + 1 WHERE id = :id;\n"
            )
        self._log = os.path.join(folder, "writers")
        self._process = subprocess.Popen(
            [
                "pgbench", "-n", "-M", "prepared", "--max-tries", "100", "-c", str(clients),
                "-T", "3600", "-f", script, "-l", "--log-prefix", self._log, "-h", node.host,
                "-p", str(node.sql_port), "-U", "isochron", "isochron",
            ],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )

    def stop(self) -> list[tuple[float, float]]:
        """Returns (end time in s, latency in ms) for each write."""
        # pgbench buffers its log, so the last writes are missing. No figure depends on them.
        self._process.terminate()
        self._process.wait()
        with open(f"{self._log}.{self._process.pid}", encoding="ascii") as lines:
            rows = [line.split() for line in lines]
        return [
            (int(row[4]) + int(row[5]) / 1e6, int(row[2]) / 1000) for row in rows if len(row) >= 6
        ]

    def end(self) -> None:
        self._process.kill()
        self._process.wait()


def fill(node: Node) -> None:
    """Fills one shard with 256 MB of incompressible data.

    The leader zone keeps the shard master from splitting the shard to balance leaders.
    """
    node.sql(
        "CREATE TABLE filled (id integer PRIMARY KEY, count integer, text text) "
        "WITH (max_shard_size = '4GB', min_shard_size = '1MB', leader_zone = 'zone1')"
    )
    dice = random.Random(1)
    copy = subprocess.Popen(
        [
            "psql", "-q", "-h", node.host, "-p", str(node.sql_port), "-U", "isochron",
            "-c", "COPY filled FROM STDIN",
        ],
        stdin=subprocess.PIPE,
        text=True,
    )
    assert copy.stdin is not None
    for row in range(1, ROWS + 1):
        copy.stdin.write(f"{row}\t0\t{dice.randbytes(500).hex()}\n")
    copy.stdin.close()
    assert copy.wait() == 0


def shard_of(node: Node, condition: str = "TRUE") -> list[str]:
    return node.sql(
        "SELECT shard, nodes, bytes FROM isochron.shards WHERE tables LIKE '%filled%' AND"
        f" {condition} ORDER BY bytes DESC"
    )[0].split("|")


def bytes_copied_to(node: Node) -> float:
    with urllib.request.urlopen(f"http://{node.host}:{node.ports[2]}/metrics", timeout=10) as page:
        return next(
            float(line.split()[1])
            for line in page.read().decode().splitlines()
            if line.startswith("isochron_paxos_snapshot_bytes_total")
        )


def splits_and_moves(isochron: str, folder: str, record: Record, say: Say) -> None:
    """Writes to a 256 MB shard while it is split and merged, and while a replica moves."""
    nodes = [Node(isochron, folder, number) for number in (1, 2, 3)]
    writers = None
    cuts, merges = [], []
    try:
        start_cluster(nodes)
        nodes.append(Node(isochron, folder, 4, zone="zone3"))
        nodes[3].start("--join", nodes[0].address)
        time.sleep(5)  # Let the fourth node receive its share of the replicas.
        fill(nodes[0])
        until("the size of the shard", lambda: int(shard_of(nodes[0])[2] or 0) > 800 * ROWS)
        time.sleep(10)
        writers = Writers(nodes[0], folder, clients=8)
        time.sleep(3)
        quiet = time.time()
        time.sleep(5)
        end = time.time()
        for _ in range(SPLITS):
            cuts.append(time.time())
            nodes[0].sql(f"SELECT isochron.split_at('filled', '{ROWS // 2}')")
            time.sleep(1)
            merges.append(time.time())
            nodes[0].sql(f"SELECT isochron.merge_at('filled', '{ROWS // 2}')")
            time.sleep(1)
        time.sleep(10)
        shard, members, _ = shard_of(nodes[0])
        there = [int(node) for node in members.strip("{}").split(",")]
        other = 3 if 4 in there else 4
        copied = bytes_copied_to(nodes[other - 1])
        asked = time.time()
        nodes[0].sql(f"SELECT isochron.move_replica({shard}, {7 - other}, {other})")
        until(
            "the replica on its new node",
            lambda: f"{7 - other}" not in shard_of(nodes[0], f"shard = {shard}")[1],
            every=1,
        )
        # Exclude the delay before the shard master noticed the request.
        began, moved = map(
            float,
            nodes[0]
            .sql(
                "SELECT extract(epoch FROM min(began)), extract(epoch FROM max(ended)) FROM"
                f" isochron.operations WHERE shard = {shard} AND began > to_timestamp({asked})"
            )[0]
            .split("|"),
        )
        copied = bytes_copied_to(nodes[other - 1]) - copied
        time.sleep(2)
        written = writers.stop()
    finally:
        if writers is not None:
            writers.end()
        for node in nodes:
            node.end()

    def longest(begin: float, length: float = 0.8) -> float:
        return max(
            (latency for when, latency in written if begin <= when < begin + length),
            default=1000 * length,
        )

    def rate(begin: float, until_then: float) -> float:
        return sum(begin <= when < until_then for when, _ in written) / (until_then - begin)

    calm = statistics.median(longest(quiet + second) for second in range(int(end - quiet)))
    say(
        f"{rate(quiet, end):.0f} writes a second; the longest of a second: {calm:.0f} ms without a"
        f" change; with a split {', '.join(f'{longest(when):.0f}' for when in cuts)}; with a merge"
        f" {', '.join(f'{longest(when):.0f}' for when in merges)}"
    )
    record(
        f"the longest write during a split of 256 MB, median of {SPLITS}",
        statistics.median(map(longest, cuts)),
        "ms",
        at_most=round(calm + 50),
        against=("that of a quiet second", calm),
    )
    record("its replica moves to another node", copied / 1e6 / (moved - began), "MB/s", at_least=40)
    record(
        "writes meanwhile, against before",
        rate(began, moved) / rate(asked - 8, asked),
        "x",
        at_least=0.7,
    )
