"""A network whose links can be cut. Each machine is a network namespace on one bridge.

Needs root and `ip` (iproute2).

    with Network(["a", "b"]) as network:
        subprocess.run([*network.inside("a"), "ping", "-c", "1", network.address("b")])
        network.cut("a", "b")    # silently drops packets from a to b; b still reaches a
        network.heal()
"""

import os
import shutil
import subprocess

# No interface has this MAC address, so frames sent to it are lost without an error.
NOBODY = "02:00:00:00:00:00"


def why_not() -> str | None:
    """Returns the reason why this machine cannot create the network, or None if it can."""
    if os.geteuid() != 0 or shutil.which("ip") is None:
        return "network namespaces need root and iproute2"
    done = subprocess.run(
        ["ip", "netns", "exec", "isochron-no-such-namespace", "true"],
        capture_output=True,
        text=True,
        check=False,
    )
    return (
        None
        if "Cannot open network namespace" in done.stderr
        else "network namespaces are not to be had here"
    )


class Network:
    def __init__(self, machines: list[str]) -> None:
        self._machines = list(machines)
        self._prefix = f"isochron-{os.getpid()}"
        self._cuts: set[tuple[str, str]] = set()

    def __enter__(self) -> "Network":
        _ip("netns", "add", self._switch)
        try:
            self._in_switch("link", "add", "switch", "type", "bridge")
            self._in_switch("link", "set", "switch", "up")
            for machine in self._machines:
                self._plug_in(machine)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        for name in [*self._machines, "switch"]:
            subprocess.run(
                ["ip", "netns", "delete", f"{self._prefix}-{name}"],
                capture_output=True,
                check=False,
            )

    @property
    def _switch(self) -> str:
        return f"{self._prefix}-switch"

    def _in_switch(self, *arguments: str) -> None:
        _ip("-n", self._switch, *arguments)

    def _plug_in(self, machine: str) -> None:
        namespace, port = f"{self._prefix}-{machine}", f"to-{machine}"
        _ip("netns", "add", namespace)
        self._in_switch(
            "link", "add", port, "type", "veth", "peer", "name", "wire", "netns", namespace
        )
        self._in_switch("link", "set", port, "master", "switch", "up")
        _ip("-n", namespace, "address", "add", f"{self.address(machine)}/24", "dev", "wire")
        for link in ["wire", "lo"]:
            _ip("-n", namespace, "link", "set", link, "up")

    def address(self, machine: str) -> str:
        return f"10.73.0.{self._machines.index(machine) + 1}"

    def inside(self, machine: str) -> list[str]:
        """Returns the prefix that runs a command in the machine's namespace."""
        return ["ip", "netns", "exec", f"{self._prefix}-{machine}"]

    def cut(self, sender: str, receiver: str) -> None:
        """Drops the packets from `sender` to `receiver`, in that direction only."""
        self._cuts.add((sender, receiver))
        _ip(
            "-n", f"{self._prefix}-{sender}", "neighbour", "replace", self.address(receiver),
            "lladdr", NOBODY, "dev", "wire", "nud", "permanent",
        )

    def heal(self) -> None:
        for sender, receiver in self._cuts:
            _ip(
                "-n", f"{self._prefix}-{sender}", "neighbour", "delete", self.address(receiver),
                "dev", "wire",
            )
        self._cuts.clear()


def _ip(*arguments: str) -> None:
    subprocess.run(["ip", *arguments], check=True, capture_output=True, text=True)
