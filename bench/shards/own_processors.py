"""Gives each node on a shared machine a CPU quota, to imitate separate machines."""

import os

from node_process import Node

CGROUPS = "/sys/fs/cgroup"
PERIOD = 10_000  # Microseconds.


def _write(folder: str, name: str, value: str | int) -> None:
    with open(os.path.join(folder, name), "w", encoding="ascii") as out:
        out.write(str(value))


class OwnProcessors:
    """Limits each node to `part` of a core. Raises OSError if cgroups cannot be changed."""

    def __init__(self, nodes: list[Node], part: float) -> None:
        divided = os.path.join(CGROUPS, "cpu")  # cgroups v1 has a directory for each controller.
        parent = divided if os.path.isdir(divided) else CGROUPS
        if parent == CGROUPS:
            _write(parent, "cgroup.subtree_control", "+cpu")
        self._groups = []
        for node in nodes:
            group = os.path.join(parent, f"isochron-bench-{node.process.pid}")
            os.mkdir(group)
            self._groups.append(group)
            if parent == divided:
                _write(group, "cpu.cfs_period_us", PERIOD)
                _write(group, "cpu.cfs_quota_us", int(part * PERIOD))
            else:
                _write(group, "cpu.max", f"{int(part * PERIOD)} {PERIOD}")
            _write(group, "cgroup.procs", node.process.pid)

    def end(self) -> None:
        """Removes the cgroups. Call this after the nodes have exited."""
        for group in self._groups:
            os.rmdir(group)
