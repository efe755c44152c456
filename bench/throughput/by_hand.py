"""Places the parts of a split table as an operator would: each is led where its clients are."""

from typing import Callable

from nodes import ZONES, Nodes, Shape
from work import SHARDS

PATIENCE = 120  # Seconds.
LOOK_EVERY = 0.5


def _until(nodes: Nodes, what: str, attempt: Callable[[], bool]) -> None:
    """A request may fail while the shard master changes the same shard, so it is tried again."""
    deadline, why = nodes.now() + PATIENCE, ""
    while nodes.now() < deadline:
        try:
            if attempt():
                return
        except RuntimeError as error:
            why = f": {error}"
        nodes.wait(LOOK_EVERY)
    raise RuntimeError(f"{what} did not come in {PATIENCE} s{why}")


def _lead_from(nodes: Nodes, shard: int, node: int) -> bool:
    """Takes the next step, or returns True if the node leads the shard."""
    rows = nodes.sql(f"SELECT leader, unnest(nodes) FROM isochron.shards WHERE shard = {shard}")
    if rows[0][0] == str(node):
        return True
    members = [int(member) for _, member in rows]
    if node not in members:
        leaving = min(members, key=lambda member: member % ZONES != node % ZONES)
        nodes.sql(f"SELECT isochron.move_replica({shard}, {leaving}, {node})")
    nodes.sql(f"SELECT isochron.transfer_leader({shard}, {node})")
    return False


def _run_on(nodes: Nodes, shard: int, loop: int) -> bool:
    nodes.sql(f"SELECT isochron.change_loop({shard}, {loop})")
    return True


def place(nodes: Nodes, shape: Shape) -> None:
    parts = shape.nodes * shape.loops
    # `split_at` numbers its shards in the order of their keys.
    query = f"SELECT shard FROM {SHARDS} ORDER BY shard"
    _until(nodes, f"{parts} shards", lambda: len(nodes.sql(query)) == parts)
    for part, [text] in enumerate(nodes.sql(query)):
        shard, (index, loop) = int(text), divmod(part, shape.loops)
        if shape.loops > 1:
            _until(nodes, f"the loop of shard {shard}", lambda: _run_on(nodes, shard, loop))
        _until(nodes, f"the leader of shard {shard}", lambda: _lead_from(nodes, shard, index + 1))
