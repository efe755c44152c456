"""Nodes that share a machine, each with as much of a processor as if it had one of its own."""

import os

CGROUPS = "/sys/fs/cgroup"
PERIOD = 10_000  # Microseconds.


def _write(folder, name, value):
    with open(os.path.join(folder, name), "w", encoding="ascii") as out:
        out.write(str(value))


class OwnProcessors:
    """No node takes more than `part` of a core. OSError: the system lets nobody say so here."""

    def __init__(self, nodes, part):
        divided = os.path.join(CGROUPS, "cpu")  # Version 1 of cgroups has a folder for each kind of limit.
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

    def end(self):
        """The nodes have ended."""
        for group in self._groups:
            os.rmdir(group)
