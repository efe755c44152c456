"""Runs `isochron bank` on three node processes while injecting faults. See scripts/chaos --help.

Usage: chaos.py ISOCHRON --harm kill|cut [--duration SECONDS] [--every SECONDS] [--clients N]
                [--seed N]

Exit status: 0 if the invariant held; 1 if it did not, or a node did not recover; 77 if this machine
cannot inject the faults.
"""

import argparse
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from typing import Iterator

import network
from node_process import Node, start_cluster, until

NAMES = ["node1", "node2", "node3"]
CLIENT = "client"
SKIPPED = 77

# The steps of one fault. Each is a message to print, if any, and the seconds to wait afterwards.
Steps = Iterator[tuple[str | None, float]]


class Kills:
    """Kills one node at a time, and restarts it after a random delay."""

    def __init__(self, nodes: list[Node], dice: random.Random) -> None:
        self._nodes, self._dice = nodes, dice

    def run(self, pause: float) -> Steps:
        node = self._dice.choice(self._nodes)
        down = self._dice.uniform(0, pause / 2)
        node.stop(signal.SIGKILL)
        yield f"node {node.number} is killed, and started again {down:.1f} s later", down
        node.launch()
        yield None, pause - down


class Cuts:
    """Cuts the link between two nodes, one way or both, or isolates a node from the other nodes and
    sometimes from the clients too.
    """

    def __init__(self, net: network.Network, dice: random.Random) -> None:
        self._net, self._dice = net, dice

    def run(self, pause: float) -> Steps:
        victim, *others = self._dice.sample(NAMES, len(NAMES))
        what, links = self._dice.choice(
            [
                (f"{victim} does not reach {others[0]}", [(victim, others[0])]),
                (
                    f"{victim} and {others[0]} are cut from each other",
                    _both_ways(victim, others[:1]),
                ),
                (f"{victim} is cut from the other nodes", _both_ways(victim, others)),
                (f"{victim} is cut from all", _both_ways(victim, [*others, CLIENT])),
            ]
        )
        for sender, receiver in links:
            self._net.cut(sender, receiver)
        yield what, pause / 2
        self._net.heal()
        yield None, pause / 2


def _both_ways(one: str, others: list[str]) -> list[tuple[str, str]]:
    return [link for other in others for link in [(one, other), (other, one)]]


def torment(harm: Kills | Cuts, bank: subprocess.Popen[bytes], pause: float, begin: float) -> None:
    """Injects faults until the bank workload exits."""
    while True:
        for what, length in harm.run(pause):
            if what is not None:
                print(f"{time.monotonic() - begin:4.0f} s  {what}", flush=True)
            try:
                bank.wait(length)
                return
            except subprocess.TimeoutExpired:
                pass


def campaign(options: argparse.Namespace, nodes: list[Node], net: network.Network | None) -> int:
    dice = random.Random(options.seed)
    harm: Kills | Cuts = Kills(nodes, dice) if net is None else Cuts(net, dice)
    addresses = ",".join(node.sql_address for node in nodes)
    command = [
        options.isochron, "bank", "--at", addresses, "--clients", str(options.clients),
        "--duration", f"{options.duration}s",
    ]
    bank = subprocess.Popen([*(net.inside(CLIENT) if net else []), *command])
    try:
        torment(harm, bank, options.every, time.monotonic())
    finally:
        bank.kill()
        bank.wait()
    if net is not None:
        net.heal()
    for node in nodes:
        assert node.process.poll() in [
            None,
            -signal.SIGKILL,
        ], f"node {node.number} has ended by itself"
        if node.process.returncode is not None:
            node.launch()
    until("all nodes answer", lambda: all(node.answers() for node in nodes))
    return bank.returncode


def run(options: argparse.Namespace, net: network.Network | None) -> int:
    folder = tempfile.mkdtemp(prefix="isochron-chaos-")
    nodes = [Node(options.isochron, folder, number) for number in (1, 2, 3)]
    if net is not None:
        nodes = [
            Node(
                options.isochron,
                folder,
                number + 1,
                net.address(name),
                [6433, 5433, 8433],
                net.inside(name),
            )
            for number, name in enumerate(NAMES)
        ]
    status = 1
    try:
        start_cluster(nodes, *(["--allow", "all trust"] if net else []))
        status = campaign(options, nodes, net)
    finally:
        for node in nodes:
            node.end()
        if status == 0:
            shutil.rmtree(folder)
        else:
            print(f"data and logs of the nodes: {folder}", file=sys.stderr)
    return status


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("isochron")
    parser.add_argument("--harm", choices=["kill", "cut"], required=True)
    parser.add_argument("--duration", type=int, default=60)
    parser.add_argument("--every", type=float, default=5)
    parser.add_argument("--clients", type=int, default=32)
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(2), "big"))
    options = parser.parse_args()
    print(f"seed {options.seed}", flush=True)
    if options.harm == "kill":
        return run(options, None)
    obstacle = network.why_not()
    if obstacle is not None:
        print(f"skipped: {obstacle}")
        return SKIPPED
    with network.Network([*NAMES, CLIENT]) as net:
        return run(options, net)


if __name__ == "__main__":
    sys.exit(main())
