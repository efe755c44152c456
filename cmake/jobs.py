"""The number of compilers that may run at once: one for each core, as far as memory allows.

The variable ISOCHRON_JOBS overrides it. As a program, this file prints the number.
"""

import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path

# A compiler holds 0.6 GB on average, and up to 1.5 GB. The reserve is for the largest one.
BYTES_PER_COMPILER = 700 * 10**6
RESERVED_BYTES = 800 * 10**6
# For each version of cgroups: the files with limits, the file with the use, and the prefix of the
# totals in memory.stat.
CGROUP_FILES = ((("memory.max", "memory.high"), "memory.current", ""),
                (("memory.limit_in_bytes",), "memory.usage_in_bytes", "total_"))


def read(path: Path) -> str:
    try:
        return path.read_text().strip()
    except OSError:
        return ""


def free_in_cgroup(folder: Path) -> Iterator[int]:
    """The bytes below each limit of one cgroup. Cached files count as free."""
    for limits, use, prefix in CGROUP_FILES:
        cached = re.findall(rf"^{prefix}(?:in)?active_file (\d+)", read(folder / "memory.stat"),
                            re.MULTILINE)
        used = int(read(folder / use) or 0) - sum(map(int, cached))
        for name in limits:
            if (limit := read(folder / name)).isdigit():
                yield int(limit) - used


def free_bytes(system: Path) -> Iterator[int]:
    """The free memory of the machine, and of this process's cgroup and all above it."""
    for kilobytes in re.findall(r"MemAvailable: +(\d+) kB", read(system / "proc/meminfo")):
        yield int(kilobytes) * 1024
    for hierarchy, path in re.findall(r"^\d+:(memory|):/(.*)", read(system / "proc/self/cgroup"),
                                      re.MULTILINE):
        # In a container, only the topmost of these folders may exist.
        for group in (Path(path), *Path(path).parents):
            yield from free_in_cgroup(system / "sys/fs/cgroup" / hierarchy / group)


def compilers_for(cores: int, system: Path) -> int:
    allowed = [(free - RESERVED_BYTES) // BYTES_PER_COMPILER for free in free_bytes(system)]
    return max(1, min([cores, *allowed]))


def count_compilers() -> int:
    wanted = os.environ.get("ISOCHRON_JOBS", "")
    if not wanted:
        return compilers_for(len(os.sched_getaffinity(0)), Path("/"))
    if not re.fullmatch(r"[1-9][0-9]{0,3}", wanted):
        sys.exit(f"ISOCHRON_JOBS is a number of compilers, such as 4, and not '{wanted}'.")
    return int(wanted)


if __name__ == "__main__":
    print(count_compilers())
