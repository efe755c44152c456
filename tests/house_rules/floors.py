"""The layering rules: includes point downwards, form no cycle, and use only permitted libraries."""

import re
from typing import Dict, Iterator, List, Optional, Sequence

from source import Source, Violation

# Pairs of floors that must not include each other, whatever their order.
STRANGERS = [("runtime/real", "runtime/simulated"), ("server", "workload/keys"),
             ("server", "workload/sql"), ("workload/keys", "workload/sql")]

# The subfolders (rooms) of each floor, lowest first.
ROOMS = {
    "runtime": ["base", "tasks", "levels", "metrics", "world"],
    "runtime/real": ["threads", "process", "files", "tls", "sockets", "network", "objects",
                     "logins"],
    "storage": ["log", "files", "store", "repair"],
    "storage/store": ["guards", "extents", "scans", "upkeep", "snapshots"],
    "txn/gateway": ["writes", "snapshots", "read_write", "shortcuts"],
    "txn": ["kernel", "shard", "calls", "leader", "gateway"],
    "cluster": ["directory", "loops", "levels", "time", "founding", "recovery"],
    "sql/engine/types": ["text", "numbers", "time", "json", "containers"],
    "sql/engine/syntax": ["trees", "scanning", "conversion"],
    "sql/engine/catalog": ["objects", "layout", "rights", "builtins", "records", "leases"],
    "sql/engine/define": ["placements", "routines", "rights", "tables"],
    "sql/engine/expression": ["batches", "patterns", "vectors", "terms", "casts", "functions",
                              "json", "resolver"],
    "sql/engine/plan": ["trees", "conditions", "estimates", "bind", "optimize", "explain", "write"],
    "sql/engine/exec": ["spill", "scan", "join", "group", "write"],
    "sql/engine/frame": ["results", "settings", "shared", "transaction"],
    "sql/engine/commands": ["copy", "cursors", "plpgsql", "interpreter"],
    "sql/extensions": ["geometry", "cube", "spatial", "ltree", "intarray", "hstore", "citext",
                       "search", "trigrams", "fuzzystrmatch", "vectors", "xml", "pgcrypto", "uuid",
                       "tablefunc", "triggers", "small"],
    "workload/keys": ["linearizability", "answers", "transactions"],
    "workload/sql": ["transactions", "administration", "script", "tpcc"],
    "simulation/protocol": ["frame", "paxos", "story", "transactions", "scenarios", "steered"],
    "simulation/nodes": ["servers", "story", "scenarios", "steered", "serial", "backup",
                         "overload", "application", "loaded"],
}

# The floors of the preset `core`. They include only each other.
CORE = {"runtime", "runtime/real", "runtime/simulated", "truetime", "storage", "paxos", "txn",
        "cluster", "shardmaster", "server/http", "workload/checker", "workload/keys",
        "simulation/explorer", "simulation/playground", "simulation/protocol", "cli/common",
        "cli/simulator"}

COMMAND_LINE = {"cli/common", "cli/simulator", "cli", "cli/paper", "cli/scale", "cli/reference",
                "cli/application"}

# Each key may be included only by the listed floors, and by tests.
KNOWN_ONLY_TO = {
    "runtime/real": {"server", *COMMAND_LINE},
    "runtime/simulated": {"simulation/protocol", "simulation/nodes", "cli/simulator", "cli/paper",
                          "cli/scale"},
}

# The parts of sql/, and the other parts that each may include.
SQL_PARTS: Dict[str, List[str]] = {
    "sql/engine": [],
    "sql/services": ["sql/engine"],
    "sql/extensions": ["sql/engine"],
    "sql/assembly": ["sql/engine", "sql/services"],
}

# Each library's include prefix, and the floors that may use it. Tests may use any library.
LIBRARY_HOMES = [
    ("leveldb/", {"storage", "runtime/real", "runtime/simulated"}),
    ("grpc/", {"runtime/real", "server"}),
    ("grpcpp/", {"runtime/real", "server"}),
    ("grpc++/", {"runtime/real", "server"}),
    ("boost/asio", {"runtime/real", "server"}),
    ("boost/beast", {"server/http"}),
    ("curl/", {"runtime/real"}),
    ("ldap.h", {"runtime/real"}),
    ("cjose/", {"runtime/real"}),
    ("libxml/", {"sql/extensions"}),
    ("toml++/", {"cli"}),
    ("prometheus/", {"runtime"}),
    ("CLI/", COMMAND_LINE),
    ("libpq-fe.h", {"cli"}),
    ("editline/", {"cli"}),
    ("xlsxwriter.h", {"cli"}),
    ("zlib.h", {"cli", "sql/extensions"}),
]
# Further floors that may include one header. World::files() returns a leveldb::Env, so code that
# reads files needs that interface.
HEADER_HOMES = {
    "leveldb/env.h": {"runtime", "truetime", "sql/services/audit", "sql/engine/commands"},
    "leveldb/status.h": {"truetime"},
}


def floors_from_cmake(text: str) -> List[str]:
    """Returns ISOCHRON_FLOORS, lowest first."""
    match = re.search(r"set\(ISOCHRON_FLOORS\s+([^)]*)\)", text)
    assert match is not None, "ISOCHRON_FLOORS is not set"
    return match.group(1).split()


def declared_floors(text: str) -> List[str]:
    """The FLOORS that an add_floor() in this CMakeLists.txt names."""
    text = re.sub(r"#.*", "", text)
    call = re.search(r"add_floor\(([^)]*)\)", text)
    if call is None:
        return []
    words, floors, inside = call.group(1).split(), [], False
    for word in words:
        if word in ("SOURCES", "PROTOS", "FLOORS", "PACKAGES"):
            inside = word == "FLOORS"
        elif inside:
            floors.append(word)
    return floors


def floor_of(path: str, floors: Sequence[str]) -> Optional[str]:
    """Returns the floor that contains a file, or None for tests and third-party libraries."""
    best = None
    for floor in floors:
        if path.startswith(floor + "/") and (best is None or len(floor) > len(best)):
            best = floor
    return best


def check_floors(source: Source, floors: Sequence[str]) -> Iterator[Violation]:
    own = floor_of(source.path, floors)
    if own is None:
        return
    for include in source.includes:
        if include.path.startswith("tests/"):
            yield Violation(
                source.path, include.line, "floors", f"{own} includes {include.path}, a test."
            )
        other = floor_of(include.path, floors)
        if other is None or other == own:
            continue
        if floors.index(other) > floors.index(own):
            yield Violation(
                source.path,
                include.line,
                "floors",
                f"{own} looks up to {other}; floors look only down.",
            )
        elif own in CORE and other not in CORE:
            yield Violation(
                source.path, include.line, "floors", f"{own} is in the core, and {other} is not."
            )
        elif (other, own) in STRANGERS or (own, other) in STRANGERS:
            yield Violation(
                source.path, include.line, "floors", f"{own} and {other} do not know each other."
            )
        elif other in KNOWN_ONLY_TO and own not in KNOWN_ONLY_TO[other]:
            known = " and ".join(sorted(KNOWN_ONLY_TO[other]))
            yield Violation(
                source.path,
                include.line,
                "floors",
                f"{own} includes {other}, which only {known} may.",
            )


def check_rooms(source: Source) -> Iterator[Violation]:
    """A room includes no room of the same folder that is above it. Rooms may have rooms."""
    for folder, names in ROOMS.items():
        yield from _check_order(source, [f"{folder}/{name}" for name in names])


def _check_order(source: Source, rooms: Sequence[str]) -> Iterator[Violation]:
    own = floor_of(source.path, rooms)
    if own is None:
        return
    for include in source.includes:
        other = floor_of(include.path, rooms)
        if other is not None and rooms.index(other) > rooms.index(own):
            yield Violation(
                source.path, include.line, "rooms", f"{own} includes {other}, which is above it."
            )


def check_sql_parts(source: Source) -> Iterator[Violation]:
    """The parts of sql/ keep apart, whatever the order of the floors."""
    own = floor_of(source.path, list(SQL_PARTS))
    if own is None and source.path.startswith("sql/"):
        yield Violation(source.path, 1, "sql-parts", "the file is in none of the parts of sql/.")
    for include in source.includes:
        other = floor_of(include.path, list(SQL_PARTS))
        if other is None or other == own:
            continue
        if own is not None and other not in SQL_PARTS[own]:
            sentence = f"{own} includes {other}; see sql/README.md for what it may include."
            yield Violation(source.path, include.line, "sql-parts", sentence)
        elif other == "sql/extensions" and not source.path.startswith("tests/"):
            sentence = "only tests include an extension; others use the records that it registers."
            yield Violation(source.path, include.line, "sql-parts", sentence)


def check_kernel_includes(source: Source) -> Iterator[Violation]:
    """No kernel includes the shard master's driver: the part of shardmaster/ outside kernel/."""
    if "/kernel/" not in source.path or source.path.startswith("tests/"):
        return
    for include in source.includes:
        if re.match(r"shardmaster/(?!kernel/)", include.path):
            yield Violation(
                source.path,
                include.line,
                "rooms",
                f"a kernel includes the driver's {include.path}.",
            )


def check_level_readers(source: Source) -> Iterator[Violation]:
    """Code that applies log entries cannot ask for the cluster's present level (UP-LEVEL)."""
    if not source.path.startswith(("txn/shard/", "txn/kernel/", "paxos/kernel/")):
        return
    for include in source.includes:
        if include.path == "runtime/levels/cluster_level.h":
            yield Violation(
                source.path,
                include.line,
                "level",
                "replicas learn of a level at different times; put it into the log entry.",
            )


def check_libraries(source: Source, floors: Sequence[str]) -> Iterator[Violation]:
    own = floor_of(source.path, floors)
    if own is None:
        return
    for include in source.includes:
        for prefix, homes in LIBRARY_HOMES:
            if not include.path.startswith(prefix):
                continue
            if own not in homes | HEADER_HOMES.get(include.path, set()):
                home = ", ".join(sorted(homes))
                yield Violation(
                    source.path,
                    include.line,
                    "libraries",
                    f"{own} includes <{include.path}>, which lives in {home}.",
                )


def check_declared(
    source: Source, floors: Sequence[str], declared: Dict[str, List[str]]
) -> Iterator[Violation]:
    """An included floor must be linked, directly or transitively, through add_floor(FLOORS)."""
    own = floor_of(source.path, floors)
    if own is None:
        return
    reachable, waiting = set(), [own]
    while waiting:
        floor = waiting.pop()
        if floor not in reachable:
            reachable.add(floor)
            waiting += declared.get(floor, [])
    for include in source.includes:
        other = floor_of(include.path, floors)
        if other is not None and other not in reachable:
            yield Violation(
                source.path,
                include.line,
                "floors",
                f"{own} includes {other} but its add_floor() does not name it.",
            )


def check_circles(sources: Sequence[Source]) -> Iterator[Violation]:
    """Reports each include cycle once, at the include that closes it."""
    by_path = {source.path: source for source in sources}
    done, trail = set(), []

    def visit(path: str) -> Iterator[Violation]:
        trail.append(path)
        for include in by_path[path].includes:
            if include.path in trail:
                circle = trail[trail.index(include.path) :] + [include.path]
                yield Violation(path, include.line, "circle", f"{' -> '.join(circle)}.")
            elif include.path in by_path and include.path not in done:
                yield from visit(include.path)
        trail.pop()
        done.add(path)

    for path in sorted(by_path):
        if path not in done:
            yield from visit(path)
