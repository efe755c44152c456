"""Every access path returns the rows that a full scan and the model return."""

import operator
from typing import Callable, NamedTuple

from model_table import (
    BATCH, COLUMNS, ID, KEY_TYPES, KEYS, NOTE, A, B, C, V, SortKey, Table, draw_limit, draw_order,
    names, order_text, phases, project, sort_rows,
)
from property_walk import main

# The rows, and those with one and the same key.
SHAPES = [(2 * BATCH + 1, BATCH + 1), (BATCH, 0), (BATCH + 500, 0), (200, 0), (5 * BATCH + 9, 0)]
OPERATORS = {
    "=": operator.eq, "<>": operator.ne, "<": operator.lt, "<=": operator.le, ">": operator.gt,
    ">=": operator.ge,
}


class Condition(NamedTuple):
    """No condition is negated, so the model can treat unknown as false."""

    text: str
    holds: Callable


def combine(word, terms):
    quantifier = all if word == "AND" else any
    return Condition(
        "(" + f" {word} ".join(term.text for term in terms) + ")" if terms else "true",
        lambda row: quantifier(term.holds(row) for term in terms),
    )


def compare(table, column, symbol, value):
    test = OPERATORS[symbol]
    return Condition(
        f"{COLUMNS[column]} {symbol} {table.types[column].literal(value)}",
        lambda row: value is not None and row[column] is not None and test(row[column], value),
    )


def draw_equality(walk, table, column, value):
    name = COLUMNS[column]
    if value is None and walk.chance(0.8):
        return Condition(f"{name} IS NULL", lambda row: row[column] is None)
    if walk.chance(0.6):
        return compare(table, column, "=", value)
    values = [value, *(row[column] for row in walk.choices(table.rows, k=walk.choice([1, 3, 12])))]
    listed = ", ".join(map(table.types[column].literal, values))
    wanted = set(values) - {None}
    text = walk.choice([f"{name} IN ({listed})", f"{name} = ANY (ARRAY[{listed}])"])
    return Condition(text, lambda row: row[column] in wanted)


def draw_span(walk, table, columns):
    """Draws equalities for a prefix of an index's columns, and bounds for the next column."""
    sample = walk.choice(table.rows)
    prefix = walk.randint(0, len(columns))
    terms = [draw_equality(walk, table, column, sample[column]) for column in columns[:prefix]]
    for column in columns[prefix : prefix + 1]:
        for symbols in (["<", "<="], [">", ">="]):
            if walk.chance(0.6):
                bound = walk.choice([sample, walk.choice(table.rows)])[column]
                terms.append(compare(table, column, walk.choice(symbols), bound))
    return combine("AND", terms)


def draw_filter(walk, table):
    column, number = walk.choice([*KEYS, V]), walk.randrange(100)
    return walk.choice([
        compare(table, column, walk.choice(list(OPERATORS)), walk.choice(table.rows)[column]),
        # Only some of these imply the predicate of the partial index.
        compare(table, V, walk.choice(["<", "<="]), walk.randint(49, 51)),
        Condition(f"id % 100 = {number}", lambda row: row[ID] % 100 == number),
        Condition(
            f"ARRAY[v, id % 100] && ARRAY[{number}, 7]",
            lambda row: not {row[V], row[ID] % 100}.isdisjoint({number, 7}),
        ),
    ])


def check_query(walk, table, index):
    spans = [
        draw_span(walk, table, [key.column for key in index])
        for _ in range(walk.choice([1, 1, 1, 2]))
    ]
    condition = combine("OR", spans)
    if walk.chance(0.5):
        condition = combine("AND", [condition, draw_filter(walk, table)])
    rows = list(filter(condition.holds, table.rows))
    columns = walk.choice([[ID], [ID, index[0].column], [V, ID], [NOTE, C, B, A]])
    rest = ""
    if walk.chance(0.6):
        order = [*index[walk.choice([0, 0, 1]) :], SortKey(ID)]
        if walk.chance(0.5):
            order = [key.reversed() for key in order]
        if walk.chance(0.2):  # The index must not be taken for this order.
            order[0] = order[0]._replace(nulls_first=not order[0].nulls_first)
        limit, kept = draw_limit(walk) if walk.chance(0.5) else ("", slice(None))
        rows, rest = sort_rows(rows, order)[kept], f"ORDER BY {order_text(order)} {limit}"
    expected = project(rows, columns)
    for what, source in (("an access path", "t"), ("a full scan", "(SELECT * FROM t OFFSET 0) t")):
        query = f"SELECT {names(columns)} FROM {source} WHERE {condition.text} {rest}"
        walk.expect(what, query, expected, ordered=bool(rest))


def check_ends(walk, table, index):
    """An index serves its own order and the reverse, but neither with the nulls moved."""
    forward = [*index, SortKey(ID)]
    for served in (forward, [key.reversed() for key in forward]):
        for order in (served, [key._replace(nulls_first=not key.nulls_first) for key in served]):
            query = f"SELECT id FROM t ORDER BY {order_text(order)} LIMIT 5"
            expected = project(sort_rows(table.rows, order)[:5], [ID])
            walk.expect("an access path", query, expected, ordered=True)


def test(walk):
    table = Table(walk, "t", walk.sample(KEY_TYPES, 3), walk.sample([2, 6, 300], 3), nulls=0.1)
    plain, covering, unique, partial = (
        draw_order(walk, columns) for columns in ([A, B, C], [B, A], [C, ID], [C, B])
    )
    size, hot = walk.in_turn(SHAPES)
    table.create(size, hot, [
        f"CREATE INDEX plain ON t ({order_text(plain)})",
        f"CREATE INDEX covering ON t ({order_text(covering)}) INCLUDE (c, v, note)",
        f"CREATE UNIQUE INDEX one_each ON t ({order_text(unique)})",
        f"CREATE INDEX partial ON t ({order_text(partial)}) INCLUDE (v) WHERE v < 50",
        "CREATE INDEX computed ON t ((id % 100) DESC)",
        "CREATE INDEX inverted ON t USING gin ((ARRAY[v, id % 100]))",
    ])
    for _ in phases(walk, table):
        for index in (plain, covering, unique):
            check_ends(walk, table, index)
        for index in 7 * [plain, covering, unique, partial, [SortKey(ID)]]:
            check_query(walk, table, index)


if __name__ == "__main__":
    main(test, seeds=len(SHAPES), must_reach=[
        "Seq Scan", "using t_pkey", "using plain", "using covering", "using one_each",
        "using partial", "using computed", "Backward", "Filter at Shards", "Limit: ", " or: ",
        "inverted",
    ])
