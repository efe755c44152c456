"""Every join algorithm returns the model's rows, for every kind of join, on the same tables."""

from collections import defaultdict

from model_table import (
    BATCH, COLUMNS, ID, KEY_TYPES, KEYS, V, Table, draw_order, names, order_text, phases, project,
)
from property_walk import main

# The rows of the left and right table, and how many of them have one and the same key.
SHAPES = [
    ((40, 2), (2 * BATCH + 1, BATCH + 200)),
    ((2 * BATCH, BATCH + 200), (40, 2)),
    ((BATCH + 1, 3), (BATCH + 300, 3)),
    ((30, 1), (0, 0)),
    ((150, 0), (150, 0)),
    ((50, 1), (10 * BATCH, 5)),
    ((6 * BATCH, 5), (50, 1)),
]
# The most pairs of rows that a quadratic algorithm is given.
PAIRS_MAX = 200_000


def forms(keys, condition, quadratic):
    """Yields (left, right, condition) in equivalent forms that lead to different algorithms."""
    seems_tiny = "(SELECT * FROM l WHERE v - v = 0 AND id - id = 0 OFFSET 0) l"
    seems_huge = f"(SELECT l.* FROM l, generate_series(1, 1) ORDER BY {names(keys)} OFFSET 0) l"
    yield "l", "r", condition
    yield "(SELECT * FROM l OFFSET 0) l", "(SELECT * FROM r OFFSET 0) r", condition  # Hash.
    yield seems_tiny, "r", condition  # Lookup.
    yield seems_huge, "r", condition  # Merge.
    yield "l", "unindexed r", condition  # Hash, with filters for the scans.
    if quadratic:
        yield "l", "r", f"CASE WHEN {condition} THEN true END"  # Nested loop.


def matching_ids(left, right, keys, residual):
    by_key = defaultdict(list)
    for row, key in zip(right, project(right, keys)):
        if None not in key:
            by_key[key].append(row)
    return [
        (row[ID], other[ID])
        for row, key in zip(left, project(left, keys))
        for other in by_key[key]
        if not residual or row[V] <= other[V]
    ]


def check_joins(walk, left, right, keys):
    residual = walk.chance(0.4)
    terms = [f"l.{COLUMNS[key]} = r.{COLUMNS[key]}" for key in walk.sample(keys, len(keys))]
    condition = " AND ".join(terms + ["l.v <= r.v"] * residual)
    pairs = matching_ids(left.rows, right.rows, keys, residual)
    matched = {one for one, _ in pairs}
    left_only = [(one, None) for one in {row[ID] for row in left.rows} - matched]
    right_only = [(None, one) for one in {row[ID] for row in right.rows} - {r for _, r in pairs}]
    join = "SELECT l.id, r.id FROM {0} %s JOIN {1} ON {2}"
    exists = "SELECT l.id, NULL FROM {0} WHERE %s (SELECT FROM {1} WHERE {2})"
    queries = {
        join % "INNER": pairs,
        join % "LEFT": pairs + left_only,
        exists % "EXISTS": [(one, None) for one in matched],
        exists % "NOT EXISTS": left_only,
    }
    quadratic = len(left.rows) * len(right.rows) <= PAIRS_MAX
    for form in forms(keys, condition, quadratic):
        kind, rest = walk.choice([("RIGHT", right_only), ("FULL", left_only + right_only)])
        for query, expected in [*queries.items(), (join % kind, pairs + rest)]:
            walk.expect("a join", query.format(*form), expected)
    if not quadratic:
        return
    lateral = f"LATERAL (SELECT id FROM r WHERE {condition} OFFSET 0) r"
    walk.expect("a join", (join % "LEFT").format("l", lateral, "true"), pairs + left_only)
    check_not_in(walk, left, right, keys)


def check_three_tables(walk, left, right, keys):
    """The upper join passes a filter on its keys down through the lower one."""
    condition = " AND ".join(f"l.{COLUMNS[key]} = r.{COLUMNS[key]}" for key in keys)
    pairs = matching_ids(left.rows, right.rows, keys, residual=False)
    left_only = [(one, None) for one in {row[ID] for row in left.rows} - {one for one, _ in pairs}]
    for kind, rows in (("INNER", pairs), ("LEFT", pairs + left_only)):
        side = walk.randrange(2)
        lower = f"SELECT l.id AS id0, r.id AS id1 FROM l {kind} JOIN unindexed r ON {condition}"
        query = f"SELECT * FROM ({lower}) j WHERE id{side} IN (SELECT generate_series(3, 11000, 3))"
        walk.expect("a join", query, [row for row in rows if row[side] and row[side] % 3 == 0])


def check_not_in(walk, left, right, keys):
    """NOT IN holds only if the key differs from every right key in a column without nulls."""
    bound = walk.choice([1, 10, 30])
    others = set(project([row for row in right.rows if row[V] < bound], keys))
    expected = [
        (row[ID],)
        for row, key in zip(left.rows, project(left.rows, keys))
        if all(any(None not in (x, y) and x != y for x, y in zip(key, other)) for other in others)
    ]
    test = f"({names(keys)}) NOT IN (SELECT {names(keys)} FROM r WHERE v < {bound})"
    for condition in (test, f"coalesce({test}, false)"):
        walk.expect("a join", f"SELECT id FROM l WHERE {condition}", expected)


def test(walk):
    shape = walk.in_turn(SHAPES)
    keys, spread = walk.in_turn([(KEYS[:1], 200), (KEYS[:2], 8), (KEYS, 3)])
    types = walk.choices(KEY_TYPES, k=3)
    tables = [Table(walk, name, types, [spread] * 3, nulls=0.1) for name in "lr"]
    for table, (size, hot) in zip(tables, shape):
        # A merge join needs the first kind of index.
        index = walk.in_turn(
            [f"({names(KEYS)}) INCLUDE (v)", f"({order_text(draw_order(walk, keys))})"]
        )
        table.create(size, hot, [f"CREATE INDEX ON {table.name} {index}"])
    for _ in phases(walk, *tables):
        walk.run("DROP TABLE IF EXISTS unindexed; CREATE TABLE unindexed AS TABLE r")
        check_joins(walk, *tables, keys)
        check_three_tables(walk, *tables, keys)
    check_joins(walk, *tables, [ID])


if __name__ == "__main__":
    main(test, seeds=8, must_reach=[
        *(
            f"{algorithm}{kind} Join"
            for algorithm in ("Hash", "Lookup", "Nested Loop")
            for kind in ("", " Left", " Semi", " Anti")
        ),
        "Merge Join", "Merge Left Join", "Hash Full Join", "Nested Loop Full Join",
        "Lateral Left Join",
    ])
