"""Finds out in which layers a server spends its CPU time, with `perf record`.

A sample counts for the innermost function that belongs to a layer, also if it was inlined. So a
copy or an allocation counts for a layer that called it. Libraries without frame pointers hide some
of their callers.
"""

import re
import subprocess
import tempfile
from collections import Counter
from pathlib import Path
from typing import Callable, Iterable

from hot_sources import output_of, sources_at, symbol_addresses

KERNEL = "kernel"
OTHER = "other"
# The first layer with a matching prefix has a source or a shared library.
LAYERS = {
    "wire protocol": ("sql/engine/wire/",),
    "parser and planner": ("sql/engine/syntax/", "sql/engine/plan/"),
    "executor": ("sql/engine/exec/", "sql/engine/expression/", "sql/engine/rows/",
                 "sql/engine/types/", "sql/extensions/"),
    "session": ("sql/",),
    "gateway": ("txn/gateway/", "txn/calls/", "cluster/"),
    "locks and row cache": (
        "txn/kernel/lock", "txn/kernel/row", "txn/leader/leader_locks", "txn/leader/lock",
        "txn/leader/participant.", "txn/leader/participant_at", "txn/leader/participant_keys",
        "txn/leader/replica_reads", "txn/shard/shard_machine_cache",
    ),
    "commit protocol": ("txn/",),
    "Paxos and its log": ("paxos/", "storage/log/"),
    "store": ("storage/", "libleveldb"),
    "loops, tasks and clocks": ("runtime/", "truetime/"),
    KERNEL: ("[kernel",),
    OTHER: (),
}
FRAME = re.compile(r"^\s+\w+ (\S+?)(?:\+0x(\w+))? \((.*)\)$", re.MULTILINE)
# `perf script` prints a sample as a line with its process, and a line for each frame.
EVENT = re.compile(
    r"PERF_RECORD_FORK\((?P<child>\d+):\d+\):\((?P<parent>\d+):"
    r"|^ *(?P<process>\d+) *\n(?P<stack>(?:\t.*\n)+)", re.MULTILINE,
)
Frame = tuple[str, str, str]  # The symbol, the offset from it, and the file of the code.


def layer_of(places: Iterable[str]) -> str:
    """The places are sources or shared libraries, and the innermost is first."""
    found = (name for place in places for name, some in LAYERS.items() if place.startswith(some))
    return next(found, OTHER)


def record(processes: list[int], work: Callable[[], object]) -> list[list[Frame]]:
    """Returns the call stacks of these processes and of the children that they start."""
    with tempfile.TemporaryDirectory() as folder:
        file = f"{folder}/samples"
        # With a list of processes, perf would fail if one of them had just ended.
        with subprocess.Popen([
            "perf", "record", "--quiet", "-g", "--event", "cpu-clock", "--freq", "1000",
            "--all-cpus", "--output", file, "--", "sh", "-c", "echo; cat",
        ], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as perf:
            # The shell prints a line once perf records, and ends when its input is closed.
            assert perf.stdout is not None
            perf.stdout.readline()
            work()
        text = output_of(
            "perf", "script", "--input", file, "--no-demangle", "--no-inline",
            "--show-task-events", "--fields", "pid,ip,sym,symoff,dso",
        )
    return stacks_of(processes, text)


def stacks_of(processes: list[int], script: str) -> list[list[Frame]]:
    watched = set(map(str, processes))
    stacks = []
    for event in EVENT.finditer(script):
        if event["parent"] in watched:
            watched.add(event["child"])
        elif event["process"] in watched:
            stacks.append(FRAME.findall(event["stack"]))
    return stacks


def places_of(frames: set[Frame], executable: str) -> dict[Frame, list[str]]:
    """Returns the sources of each frame of the executable, and else the name of its library."""
    starts = symbol_addresses(executable)
    own = [one for one in frames if one[0] in starts and Path(one[2]).name == Path(executable).name]
    addresses = [starts[symbol] + int(offset, 16) for symbol, offset, _ in own]
    libraries = {one: [Path(one[2]).name] for one in frames}
    return libraries | dict(zip(own, sources_at(executable, addresses)))


def shares(executable: str, processes: list[int], work: Callable[[], object]) -> dict[str, float]:
    """Returns each layer's share of the time. Another program has only KERNEL and OTHER."""
    stacks = record(processes, work)
    places = places_of({frame for stack in stacks for frame in stack}, executable)
    counts = Counter(layer_of(one for frame in stack for one in places[frame]) for stack in stacks)
    return {layer: counts[layer] / len(stacks) for layer in LAYERS}
