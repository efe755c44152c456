"""Records what release 0.4.0 stores outside the catalog, and finds it in a node's files.

make_fixture.py calls the functions that record, and releases_test.py uses what they leave. Those
that return timestamps by name add to the archive's moments.json.
"""

import re
import struct
import urllib.request
from datetime import datetime
from pathlib import Path

from features import connect
from layout import keep_apart
from node_process import LIMIT, Node, until

# The nodes of the folder 3-own-time have this --time. No chronyd listens at the path.
OWN_TIME = "cluster:no-chronyd.sock"
MASTERS = ("SELECT count(*) FROM isochron.cluster_time "
           "WHERE masters = '{1,2,3}' AND next_masters IS NULL AND clock_offset IS NOT NULL")
AUDITED = ("SELECT command FROM isochron.audit_trail "
           "WHERE event = 'write' AND 'stored.audited' = ANY (objects) ORDER BY 1")
ORIGIN = "SELECT cause FROM isochron.shard_origins WHERE split_key LIKE '%halves (2)'"


def commit(node: Node, text: str) -> str:
    """Runs `text` in the database isochron, and returns its commit timestamp."""
    with connect(node, "isochron") as session:
        session.ask(text)
        return session.ask("SHOW isochron.commit_timestamp")[0]


def read_files(node: Node, pattern: str) -> list[bytes]:
    """Returns the contents of the matching files, except those that the node removes meanwhile."""
    contents = []
    for path in Path(node.data).rglob(pattern):
        try:
            contents.append(path.read_bytes())
        except FileNotFoundError:
            continue
    return contents


def has_history_file(node: Node, replaced: str) -> bool:
    """Tells whether a row file with pages has old versions that were replaced at that timestamp.

    docs/formats.md describes the footer and the index.
    """
    fraction = re.search(r"\.(\d+)", replaced)
    seconds = int(datetime.fromisoformat(replaced).replace(microsecond=0).timestamp())
    nanoseconds = seconds * 10**9 + int((fraction[1] if fraction else "").ljust(9, "0"))
    footer = struct.Struct("<8sIQI")
    for data in read_files(node, "*.rows"):
        if data[-footer.size:].startswith(b"isochrow"):  # Otherwise it is still being written.
            _, form, index_size, _ = footer.unpack(data[-footer.size:])
            index = data[-footer.size - index_size:]
            if form == 2 and index.startswith(struct.pack("<q", nanoseconds)):
                return True
    return False


def has_logged_deletion(node: Node, table: int) -> bool:
    """Tells whether the node's log has a DeleteRange for the first index of the table.

    That command has version 1 and kind 19. Its message ends with the range's start and end.
    """
    prefix = table.to_bytes(4, "big")
    keys = b"\x0a\x05" + prefix + b"\x01\x12\x05" + prefix + b"\x02"
    command = re.compile(rb"(?s)\x01\x13.{1,64}" + re.escape(keys))
    return any(command.search(segment) for segment in read_files(node, "*.segment"))


def count_problems(node: Node) -> int:
    """Returns the gauge of the problems that the last checks have found."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(f"http://{node.host}:{node.ports[2]}/metrics", timeout=LIMIT) as reply:
        found = re.search(r"(?m)^isochron_check_problems (\d+)", reply.read().decode())
    assert found, "the gauge is missing"
    return int(found[1])


def record_versions(node: Node) -> dict[str, str]:
    """Leaves two versions of each row. The next fold moves the older ones into a history file."""
    node.sql("CREATE TABLE stored.updated (id int PRIMARY KEY, n int)")
    keep_apart(node.sql, "stored.updated")  # So that file has no rows of another table.
    return {"inserted": commit(node, "INSERT INTO stored.updated "
                                     "SELECT generate_series(1, 300), 1"),
            "updated": commit(node, "UPDATE stored.updated SET n = 2")}


def record_deleted_range(nodes: list[Node], table: str, verb: str) -> dict[str, str]:
    """Fills a table of the schema `stored`, and then runs TRUNCATE or DROP on it."""
    nodes[0].sql(f"CREATE TABLE stored.{table} (id int PRIMARY KEY)")
    # Fewer than 256 rows would be deleted one by one.
    nodes[0].sql(f"INSERT INTO stored.{table} SELECT generate_series(1, 400)")
    [oid] = nodes[0].sql(f"SELECT 'stored.{table}'::regclass::oid")
    moment = commit(nodes[0], f"{verb} TABLE stored.{table}")
    until(f"the deleted range of {table}",
          lambda: any(has_logged_deletion(node, int(oid)) for node in nodes))
    return {table: moment}


def record_origin(node: Node) -> None:
    node.sql("CREATE TABLE stored.halves (id int PRIMARY KEY)")
    node.sql("SELECT isochron.split_at('stored.halves', '2')")
    until("the split", lambda: node.sql(ORIGIN) == ["by hand"])


def record_finding(node: Node) -> None:
    """Leaves the finding of a check. A function has changed since it filled an index."""
    function = "CREATE OR REPLACE FUNCTION stored.key_of(int) RETURNS int IMMUTABLE RETURN"
    node.sql(f"{function} $1; CREATE TABLE stored.stale (id int PRIMARY KEY);"
             "CREATE INDEX ON stored.stale (stored.key_of(id))")
    node.sql("INSERT INTO stored.stale VALUES (1)")
    node.sql(f"{function} -$1")
    assert node.sql("SELECT * FROM isochron.check('{stored.stale}')")
    until("the finding", lambda: count_problems(node) > 0)


def record_audit(node: Node) -> None:
    """Leaves the audit record of a write, which begins in a stripe."""
    node.sql("CREATE TABLE stored.audited (id int PRIMARY KEY) WITH (audit = 'writes')")
    node.sql("INSERT INTO stored.audited VALUES (1)")
    assert node.sql(AUDITED) == ["INSERT"]
