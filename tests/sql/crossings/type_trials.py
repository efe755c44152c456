"""The trials of constructs on each pair of types, and of definitions that pass through a dump.

The tables `a` and `b` have an id and a column v with an index. The slots of a construct are:

    {a}, {b}          a literal with that table's type; the construct runs for each of its values
    {a2}, {b2}        the next value of that type
    {bare}, {bare2}   the values of `a` in quotes, with no type
"""

import functools
import re
from typing import Iterator

from edge_values import COLUMNS, Kind, quoted
from table_entries import RELOAD, RELOAD_FROM_POSTGRESQL
from trials import Check, Trial

# These are computed for each row of `a` with each row of `b`.
EXPRESSIONS = [
    "a.v = b.v, a.v <> b.v, a.v < b.v, a.v >= b.v",
    "a.v IS DISTINCT FROM b.v",
    "a.v IN (b.v)",
    "a.v IN (a.v, b.v), a.v NOT IN (b.v, a.v)",
    "a.v IN (b.v, NULL)",
    "a.v IN ({b})",
    "a.v IN ({b}, {b2}), a.v NOT IN ({b}, {b2})",
    "a.v IN ({a}, {b})",
    "a.v IN ({bare}, b.v)",
    "a.v IN ({bare}, {bare2}, b.v)",
    "{bare} IN (a.v, b.v)",
    "a.v BETWEEN b.v AND a.v, a.v NOT BETWEEN SYMMETRIC a.v AND b.v",
    "a.v BETWEEN {bare} AND b.v",
    "{bare} BETWEEN a.v AND b.v",
    "CASE a.v WHEN b.v THEN 1 WHEN a.v THEN 2 END",
    "CASE a.v WHEN {bare} THEN 1 WHEN b.v THEN 2 END",
    "CASE {bare} WHEN a.v THEN 1 WHEN b.v THEN 2 END",
    "CASE WHEN a.id < b.id THEN a.v ELSE b.v END, pg_typeof(CASE WHEN true THEN a.v ELSE b.v END)",
    "nullif(a.v, b.v), pg_typeof(nullif(a.v, b.v))",
    "coalesce(a.v, b.v), pg_typeof(coalesce(a.v, b.v))",
    "coalesce(a.v, b.v) = {bare}",
    "greatest(a.v, b.v), least(a.v, b.v)",
    "pg_typeof(least(a.v, b.v))",
    "ARRAY[a.v, b.v]",
    "a.v = ANY (ARRAY[b.v]), a.v < ALL (ARRAY[b.v, b.v])",
    "a.v = ANY (ARRAY[a.v, b.v])",
    "(a.v, a.id) = (b.v, a.id), (a.v, a.id) < (b.v, b.id)",
    "(a.v, 1) IN ((b.v, 1), (a.v, 2))",
    "({bare}, 1) IN ((a.v, 1), (b.v, 1))",
    "(a.v, 1) IS NOT DISTINCT FROM (b.v, 1)",
    "a.v || b.v",
]

# These are conditions on `a` alone, which its index may serve.
SEARCHES = [
    "v = {b}",
    "v < {b}",
    "v >= {b}",
    "v IN ({b}, {b2})",
    "v = ANY (ARRAY[{b}, {b2}])",
    "v BETWEEN {a} AND {b}",
]

# Equal values may be spelled differently, so a query that merges them returns only ids and counts.
_BOTH = "(SELECT id, v FROM {A} UNION ALL SELECT -id, v FROM {B}) u"
QUERIES = [
    "SELECT a.id, b.id FROM {A} a JOIN {B} b ON a.v = b.v",
    "SELECT a.id, b.id FROM {A} a JOIN {B} b ON a.v > b.v",
    "SELECT a.id, b.id, v FROM {A} a FULL JOIN {B} b USING (v)",
    "SELECT b.id, ARRAY(SELECT id FROM {A} a WHERE a.v = b.v ORDER BY id) FROM {B} b",
    "SELECT b.id, (SELECT count(*) FROM {A} a WHERE a.v <= b.v) FROM {B} b",
    "SELECT id FROM {A} WHERE v IN (SELECT v FROM {B})",
    "SELECT id FROM {A} WHERE v NOT IN (SELECT v FROM {B} WHERE id BETWEEN 2 AND 5)",
    "SELECT id, v > ALL (SELECT v FROM {B} WHERE id IN (2, 3)) FROM {A}",
    f"SELECT id, v, pg_typeof(v) FROM {_BOTH}",
    f"SELECT id, rank() OVER (ORDER BY v) FROM {_BOTH}",
    f"SELECT min(id), count(*) FROM {_BOTH} GROUP BY v",
    "SELECT count(*) FROM (SELECT v FROM {A} UNION SELECT v FROM {B}) u",
    "SELECT count(*) FROM (SELECT v FROM {A} INTERSECT SELECT v FROM {B}) u",
    "SELECT count(*) FROM (SELECT v FROM {A} EXCEPT ALL SELECT v FROM {B}) u",
]

# Each is the predicate of a unique index, which an upsert names after a dump.
PREDICATES = [
    "v IN ({bare}, {bare2})",
    "v NOT IN ({bare}, {bare2})",
    "v IN ({a}, {a2})",
    "v IN ({bare})",
    "v NOT IN ({bare})",
    "v IN (w, {bare}, {bare2})",
    "v NOT IN (w, {bare}, {bare2})",
    "NOT (v IN ({bare}, {bare2})) OR w IS NULL",
    "v = ANY (ARRAY[{a}, {a2}])",
    "v IS NOT DISTINCT FROM {bare}",
    "v IS DISTINCT FROM w",
    "(v, w) IS NOT DISTINCT FROM ({a}, {a2})",
    "v BETWEEN {bare} AND {bare2}",
    "v NOT BETWEEN {bare} AND {bare2}",
    "v BETWEEN SYMMETRIC {bare} AND {bare2}",
    "(v, w) IN (({a}, {a2}), ({a2}, {a}))",
    "(v, w) NOT IN (({a}, {a2}), ({a2}, {a}))",
    "(v, w) <> ({a}, {a2})",
    "(v, w) > ({a}, {a2})",
    "(v = {bare}) IS NOT TRUE",
    "CASE v WHEN {bare} THEN true ELSE nullif(w, {bare2}) IS NULL END",
    "coalesce(v, w) IN ({bare}, {bare2})",
    "coalesce(v, w) BETWEEN {bare} AND {bare2}",
    "w IS NULL OR v NOT IN (w, {bare}, {bare2})",
    "w IS NOT NULL AND v NOT IN (w, {bare}, {bare2})",
    "v IS NOT DISTINCT FROM NULL",
]


def _table(name: str) -> str:
    kind = COLUMNS[name]
    rows = ", ".join(f"({n + 1}, {quoted(value)})" for n, value in enumerate([None, *kind.values]))
    return (
        f"CREATE TABLE public.of_{name} (id int PRIMARY KEY, v {kind.declaration}); "
        f"CREATE INDEX ON of_{name} (v); INSERT INTO of_{name} VALUES {rows}"
    )


def _filled(construct: str, a: Kind, b: Kind) -> list[str]:
    """Returns the construct once for each value that its slots can take."""
    kinds = [b] if "{b}" in construct else [a] if re.search("{(a|bare)}", construct) else []
    texts = []
    for n in range(len(kinds[0].values) if kinds else 1):
        of_a, of_b = ([kind.values[(n + d) % len(kind.values)] for d in (0, 1)] for kind in (a, b))
        texts.append(construct.format(
            a=a.literal(of_a[0]), a2=a.literal(of_a[1]), b=b.literal(of_b[0]),
            b2=b.literal(of_b[1]), bare=a.bare(of_a[0]), bare2=a.bare(of_a[1]),
        ))
    return texts


def _pair_checks(left: str, right: str) -> Iterator[Check]:
    a, b = COLUMNS[left], COLUMNS[right]
    for construct in EXPRESSIONS:
        if "pg_typeof(least" in construct and left == right == "amount":
            continue  # The manual says that LEAST of a domain has the base type.
        select = f"SELECT a.v, {{}} FROM of_{left} a"
        if "b.v" in construct:
            select = f"SELECT a.v, b.v, {{}} FROM of_{left} a, of_{right} b"
        texts = _filled(construct, a, b)
        parts = [select.format(text) for text in texts] if len(texts) > 1 else []
        yield Check(select.format(", ".join(texts)), parts)
    for construct in SEARCHES:
        parts = [
            f"SELECT {n}, id FROM of_{left} WHERE {text}"
            for n, text in enumerate(_filled(construct, a, b))
        ]
        yield Check(" UNION ALL ".join(parts), parts)
    for query in QUERIES:
        yield Check(query.format(A=f"of_{left}", B=f"of_{right}"))


def _dump_checks(name: str, reload: str) -> Iterator[Check]:
    kind = COLUMNS[name]
    if name == "timestamptz":  # The manual says that a literal without a zone matches no index.
        kind = kind._replace(values=["2000-01-01 00:00+00", "2024-11-03 01:30-04"])
    predicates = [_filled(predicate, kind, kind)[0] for predicate in PREDICATES]
    keys = [f"k{n}" for n in range(len(predicates))]
    columns = ", ".join(f"{key} int DEFAULT 1" for key in keys)
    yield Check("; ".join([
        f"CREATE TABLE dumped (v {kind.declaration}, w {kind.declaration}, {columns})",
        *(f"CREATE UNIQUE INDEX ON dumped ({k}) WHERE {p}" for k, p in zip(keys, predicates)),
    ]))
    yield Check(reload)
    first, second = map(quoted, kind.values[:2])
    yield Check(f"INSERT INTO dumped VALUES ({first}, {second})")
    for key, predicate in zip(keys, predicates):
        others = ", ".join("1" if other == key else "NULL" for other in keys)
        yield Check(
            f"INSERT INTO dumped VALUES ({first}, {second}, {others}) "
            f"ON CONFLICT ({key}) WHERE {predicate} DO NOTHING"
        )
    a, b = (kind.literal(value) for value in kind.values[:2])
    if "[" not in kind.type and name != "couple":  # PostgreSQL makes no array of these in a list.
        yield Check(f"SELECT v IN ({a}, {b}) FROM dumped GROUP BY v = ANY (ARRAY[{a}, {b}])")
        yield Check(f"SELECT v <> ALL (ARRAY[{a}, {b}]) FROM dumped GROUP BY v NOT IN ({a}, {b})")
    yield Check(
        "SELECT v IS NOT DISTINCT FROM w FROM dumped GROUP BY NOT (v IS DISTINCT FROM w)"
    )
    yield Check("DROP TABLE dumped")


def pair_trials() -> list[Trial]:
    tables = {name: _table(name) for name in COLUMNS}
    return [
        Trial(f"pair {a} {b}", functools.partial(_pair_checks, a, b), (tables[a], tables[b]))
        for a in COLUMNS
        for b in COLUMNS
    ]


def dump_trials() -> list[Trial]:
    return [
        Trial(f"{what} {name}", functools.partial(_dump_checks, name, reload))
        for name in COLUMNS
        for what, reload in [("dump", RELOAD), ("move", RELOAD_FROM_POSTGRESQL)]
    ]
