"""A partitioned table agrees with a plain table that gets the same statements."""

import itertools

import property_walk
from property_walk import Violation, Walk

COLUMNS = ["id int NOT NULL", "a int", "b int", "c text"]
KEYS = ["a", "b", "(a + b)"]


def bounds(walk: Walk, strategy: str, keys: int) -> list[str]:
    """Returns bounds that take all keys between them."""
    if strategy == "HASH":
        pairs = [(2, 0), (4, 1), (4, 3)]
        return [f"FOR VALUES WITH (MODULUS {m}, REMAINDER {r})" for m, r in pairs]
    if strategy == "LIST":
        values = walk.sample(["NULL", *map(str, range(12))], 9)
        return [*(f"FOR VALUES IN ({', '.join(values[i::3])})" for i in range(3)), "DEFAULT"]
    rests = [", MINVALUE", ", 3", ", 6", ", MAXVALUE"] if keys == 2 else [""]
    all_cuts = [f"{first}{rest}" for first in range(10) for rest in rests]
    cuts = [all_cuts[i] for i in sorted(walk.sample(range(len(all_cuts)), 4))]
    cuts = [", ".join(["MINVALUE"] * keys), *cuts, ", ".join(["MAXVALUE"] * keys)]
    ranges = walk.sample(list(itertools.pairwise(cuts)), 4)
    return [*(f"FOR VALUES FROM ({low}) TO ({high})" for low, high in ranges), "DEFAULT"]


def create(walk: Walk, name: str, depth: int) -> None:
    """Creates a table with its columns in a random order, and attaches its partitions."""
    table = f"CREATE TABLE {name} ({', '.join(walk.sample(COLUMNS, len(COLUMNS)))})"
    if depth > 1 or (depth == 1 and walk.chance(0.7)):
        walk.run(table)
        if walk.chance(0.3):
            walk.run(f"ALTER TABLE {name} ADD PRIMARY KEY (id)")
        if walk.chance(0.3):
            walk.run(f"CREATE INDEX ON {name} ({walk.choice(['a', 'b DESC', 'b, a'])})")
        return
    strategies = ["RANGE", "LIST", "HASH", "RANGE"]
    strategy = walk.choice(strategies) if depth else walk.in_turn(strategies)
    keys = walk.sample(KEYS, 1 if strategy == "LIST" else walk.choice([1, 1, 2]))
    walk.run(f"{table} PARTITION BY {strategy} ({', '.join(keys)})")
    for number, bound in enumerate(bounds(walk, strategy, len(keys))):
        create(walk, f"{name}_{number}", depth + 1)
        walk.run(f"ALTER TABLE {name} ATTACH PARTITION {name}_{number} {bound}")


def value(walk: Walk) -> str:
    number = walk.randint(-1, 11)
    return walk.choice([*[str(number)] * 8, "NULL::int", f"(SELECT {number})", f"{number}::int8"])


def condition(walk: Walk, depth: int = 0) -> str:
    if depth < 2 and walk.chance(0.5):
        terms = [condition(walk, depth + 1) for _ in range(2)]
        return f"{walk.choice(['', '', 'NOT '])}({walk.choice([' AND ', ' OR ']).join(terms)})"
    key, comparison = walk.choice(KEYS), walk.choice(["=", "=", "<>", "<", "<=", ">", ">="])
    values = ", ".join(value(walk) for _ in range(walk.randint(1, 3)))
    return walk.choice(
        [
            *[f"{key} {comparison} {value(walk)}"] * 3,
            f"{value(walk)} {comparison} {key}",
            f"{key} {walk.choice(['', 'NOT '])}IN ({values})",
            f"{key} IS {walk.choice(['', 'NOT '])}NULL",
            f"{key} {comparison} {walk.choice(['ANY', 'ALL'])} (ARRAY[{values}]::int[])",
        ]
    )


def query(walk: Walk) -> tuple[str, bool]:
    """Returns a query on {t}, and whether its order is defined."""
    where, key = condition(walk), walk.choice("ab")
    order = f"{key} {walk.choice(['', 'DESC', 'NULLS FIRST'])}, id"
    join = f"FROM (VALUES (1), (5), (5), (NULL), (40)) v(x) {walk.choice(['', 'LEFT'])} JOIN {{t}}"
    series = "generate_series(0, 24) x"
    return walk.choice(
        [
            *[(f"SELECT id, a, b, c FROM {{t}} WHERE {where}", False)] * 3,
            (f"SELECT id FROM {{t}} WHERE {where} ORDER BY {order}", True),
            (f"SELECT id FROM {{t}} WHERE {where} ORDER BY {order} LIMIT 7 OFFSET 2", True),
            (f"SELECT id FROM {{t}} ORDER BY {order} LIMIT 40 FOR UPDATE SKIP LOCKED", True),
            (f"SELECT {walk.choice(['min', 'max'])}({key}) FROM {{t}} WHERE {where}", True),
            (f"SELECT {key}, count(*) FROM {{t}} GROUP BY 1 ORDER BY 1", True),
            (f"SELECT x, id {join} ON {key} = x AND {where}", False),
            (f"SELECT (SELECT sum(id) FROM {{t}} WHERE {key} = x) FROM {series}", True),
        ]
    )


def change(walk: Walk) -> str:
    where = condition(walk)
    return walk.choice(
        [
            f"UPDATE {{t}} SET a = (a + 3) % 11, b = a WHERE {where}",
            f"UPDATE {{t}} SET c = c || x FROM (VALUES (1), (1)) v(x) WHERE {where}",
            f"DELETE FROM {{t}} WHERE id % 7 = 0 AND {where}",
        ]
    )


def test(walk: Walk) -> None:
    create(walk, "parts", 0)
    walk.run(f"CREATE INDEX ON parts ({walk.choice(['a', 'b', 'a, b', 'b, id'])})")
    walk.run(f"CREATE TABLE plain ({', '.join(COLUMNS)})")
    values = ["NULL", *map(str, range(11))]
    rows = [f"({i}, {walk.choice(values)}, {walk.choice(values)}, 'c')" for i in range(200)]
    for table in ("parts", "plain"):
        walk.run(f"INSERT INTO {table} (id, a, b, c) VALUES {', '.join(rows)}")
    walk.run("SET isochron.isolation_levels = on")
    for _ in range(8):
        walk.run(f"BEGIN ISOLATION LEVEL {walk.choice(['SERIALIZABLE', 'READ COMMITTED'])}")
        text = change(walk) + " RETURNING id, a, b, c"
        if set(walk.run(text.format(t="parts"))) != set(walk.run(text.format(t="plain"))):
            raise Violation("a change returns other rows from the partitioned table")
        for _ in range(10):
            text, ordered = query(walk)
            expected = walk.run(text.format(t="plain"))
            walk.expect("a partitioned table", text.format(t="parts"), expected, ordered)
        walk.run("COMMIT")


if __name__ == "__main__":
    property_walk.main(test, seeds=4, must_reach=["Merge Append", "Lookup", "Partitions: 1 of"])
