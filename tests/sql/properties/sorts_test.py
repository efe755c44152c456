"""Sorts, groups, windows and set operations return the model's rows across batch boundaries."""

from collections import Counter, defaultdict

from model_table import (
    BATCH, ID, KEY_TYPES, KEYS, NOTE, C, V, Table, draw_limit, draw_order, names, order_text,
    phases, project, sort_rows,
)
from property_walk import main

# The rows, those with one and the same key, and the length of a row's note. Long notes fill a
# batch by its size in bytes.
SHAPES = [
    (BATCH - 1, 0, 3), (BATCH, BATCH, 3), (BATCH + 1, 0, 2500), (2 * BATCH, BATCH, 3),
    (2 * BATCH + 1, 0, 3), (3 * BATCH + 1, 2 * BATCH + 1, 3), (0, 0, 3),
]
# Neither an index nor the shards can help a query on this.
OPAQUE = "(SELECT * FROM t OFFSET 0) t"


def groups_of(rows, keys):
    groups = defaultdict(list)
    for row, key in zip(rows, project(rows, keys)):
        groups[key].append(row)
    return groups


def check_sorts(walk, rows, order):
    order = order + draw_order(walk, [ID])
    columns = walk.choice([[ID], [ID, NOTE]])
    expected = project(sort_rows(rows, order), columns)
    for source in ("t", OPAQUE):
        for limit, kept in (("", slice(None)), draw_limit(walk), draw_limit(walk)):
            query = f"SELECT {names(columns)} FROM {source} ORDER BY {order_text(order)} {limit}"
            walk.expect("a sort", query, expected[kept], ordered=True)


def check_groups(walk, rows, order):
    def values(group):
        return [row[C] for row in group if row[C] is not None]

    aggregates = walk.sample([
        ("count(*)", len),
        ("count(c)", lambda group: len(values(group))),
        ("min(c)", lambda group: min(values(group), default=None)),
        ("max(c)", lambda group: max(values(group), default=None)),
        ("sum(v)", lambda group: sum(row[V] for row in group) if group else None),
        ("count(*) FILTER (WHERE v < 30)", lambda group: sum(row[V] < 30 for row in group)),
        ("count(DISTINCT c)", lambda group: len(set(values(group)))),
        ("string_agg(v::text, ',' ORDER BY id)",
         lambda group: ",".join(str(row[V]) for row in group) or None),
    ], 3)
    calls = ", ".join(call for call, _ in aggregates)
    keys = [key.column for key in order]
    groups = groups_of(rows, keys)
    grouped = [(*key, *(model(group) for _, model in aggregates)) for key, group in groups.items()]
    total = [tuple(model(rows) for _, model in aggregates)]
    for source in ("t", OPAQUE, f"(SELECT * FROM t ORDER BY {order_text(order)} OFFSET 0) t"):
        query = f"SELECT {names(keys)}, {calls} FROM {source} GROUP BY {names(keys)}"
        walk.expect("a grouping", query, grouped)
        walk.expect("a grouping", f"SELECT {calls} FROM {source}", total)
        walk.expect("DISTINCT", f"SELECT DISTINCT {names(keys)} FROM {source}", list(groups))
    query = f"SELECT DISTINCT ON ({names(keys)}) id FROM t ORDER BY {order_text(order)}, id"
    walk.expect("DISTINCT", query, [(group[0][ID],) for group in groups.values()])


def check_windows(walk, rows, keys):
    expected = []
    for partition in groups_of(rows, keys).values():
        rank, total = 1, 0
        for (value,), peers in sorted(groups_of(partition, [V]).items(), reverse=True):
            total += value * len(peers)
            expected += [(row[ID], rank, total) for row in peers]
            rank += len(peers)
    window = f"WINDOW w AS (PARTITION BY {names(keys)} ORDER BY v DESC)"
    walk.expect("a window", f"SELECT id, rank() OVER w, sum(v) OVER w FROM t {window}", expected)


def check_sets(walk, rows, keys):
    left = Counter(project([row for row in rows if row[V] < 80], keys))
    right = Counter(project([row for row in rows if row[V] >= 40], keys))
    select = f"SELECT {names(keys)} FROM t WHERE"
    for operation, expected in walk.sample([
        ("UNION", left.keys() | right.keys()),
        ("INTERSECT", left.keys() & right.keys()),
        ("EXCEPT", left.keys() - right.keys()),
        ("INTERSECT ALL", (left & right).elements()),
        ("EXCEPT ALL", (left - right).elements()),
    ], 2):
        walk.expect(operation, f"{select} v < 80 {operation} {select} v >= 40", list(expected))


def test(walk):
    table = Table(walk, "t", walk.sample(KEY_TYPES, 3), walk.sample([1, 20, 2000], 3), nulls=0.1)
    indexed = draw_order(walk, KEYS)
    size, hot, note_length = walk.in_turn(SHAPES)
    table.create(size, hot, [f"CREATE INDEX ON t ({order_text(indexed)}) INCLUDE (v)"], note_length)
    for _ in phases(walk, table):
        for full_order in (indexed, draw_order(walk, walk.sample(KEYS, 3))):
            order = full_order[: walk.randint(1, 3)]
            keys = [key.column for key in order]
            check_sorts(walk, table.rows, order)
            check_groups(walk, table.rows, order)
            check_windows(walk, table.rows, keys)
            check_sets(walk, table.rows, keys)


if __name__ == "__main__":
    main(test, seeds=len(SHAPES), must_reach=[
        "->  Sort", "Top-N Sort", "HashAggregate", "GroupAggregate", "At Shards", "Unique",
        "WindowAgg", "Except All", "Intersect All",
    ])
