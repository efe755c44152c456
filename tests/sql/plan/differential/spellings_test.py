"""Checks that equal spellings of a condition find the same rows with the same work.

usage: spellings_test.py ISOCHRON CONDITIONS

Each drawn condition runs in several spellings, on a table with indexes and on a partitioned one.
All must give PostgreSQL's rows and read equally many, at most ten times what PostgreSQL reads.
ISOCHRON_SEED_OFFSET changes the conditions. Exits with 77 if PostgreSQL is not installed.
"""

import os
import random
import sys

from differential_test import SKIPPED
from rows_read_test import FACTOR, OUR_COUNT, THEIR_COUNT, both_servers, measure, plan_of

FEW_ROWS = 300  # A plan may read this many, however few PostgreSQL reads.
SCHEMA = """
CREATE TABLE t (id int PRIMARY KEY, k int, done bool, state text, name text, day date,
  at timestamp, ip inet, doc jsonb, span int4range, j int);
INSERT INTO t SELECT n, nullif(n % 1000, 999),
  CASE WHEN n % 200 > 0 THEN n % 200 > 1 END,
  CASE n % 300 WHEN 0 THEN 'new' WHEN 1 THEN 'retry' WHEN 2 THEN NULL ELSE 'done' END,
  'n' || nullif(n % 1500, 3), date '2000-01-01' + nullif(n % 1000, 4),
  timestamp '2000-01-01' + nullif(n, 5) * interval '1 hour', inet '10.0.0.0' + 16 * nullif(n, 6),
  jsonb_build_object('a', n % 500, 'b', jsonb_build_array(jsonb_build_object('c', n % 700))),
  int4range(n, n + 3), nullif(n % 400, 8)
  FROM generate_series(1, 3000) n;
CREATE INDEX ON t (k); CREATE INDEX ON t (done); CREATE INDEX ON t (name text_pattern_ops);
CREATE INDEX ON t (day); CREATE INDEX ON t (at); CREATE INDEX ON t (ip);
CREATE INDEX ON t USING gin (doc); CREATE INDEX ON t USING gist (span);
CREATE INDEX ON t (id) WHERE state <> 'done'; CREATE INDEX ON t (abs(j));
CREATE TABLE p (LIKE t) PARTITION BY RANGE (k);
CREATE TABLE p0 PARTITION OF p FOR VALUES FROM (MINVALUE) TO (10);
CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (10) TO (990) PARTITION BY LIST (done);
CREATE TABLE p1f PARTITION OF p1 FOR VALUES IN (false);
CREATE TABLE p1t PARTITION OF p1 DEFAULT;
CREATE TABLE p2 PARTITION OF p DEFAULT;
INSERT INTO p TABLE t;
VACUUM ANALYZE
""".split(";\n")

# The spellings in each list have the same value, also where that is null.
TESTS = [
    ["k < 5", "5 > k", "NOT k >= 5"],
    ["k = 7", "NOT k <> 7", "k IN (7)", "k = ANY ('{7}')", "NOT k <> ALL (ARRAY[7])"],
    ["k IN (3, 995)", "k = ANY (ARRAY[3, 995])", "NOT k NOT IN (3, 995)",
     "NOT k <> ALL ('{3,995}')"],
    ["k IN (3, NULL)", "k = ANY ('{3,NULL}')"],
    ["k < ANY ('{3,5,NULL}')", "NOT k >= ALL ('{3,5,NULL}')"],
    ["k > 3 AND k > 992", "NOT (k <= 3 OR k <= 992)"],
    ["k BETWEEN 2 AND 6", "NOT k NOT BETWEEN 2 AND 6", "k >= 2 AND k <= 6"],
    ["k IS NULL", "k IS NOT DISTINCT FROM NULL", "NOT k IS NOT NULL"],
    ["k IS NOT DISTINCT FROM 8", "NOT 8 IS DISTINCT FROM k"],
    ["k < 4.5", "NOT k >= 4.5"],
    ["k IN (2.0, 3.5, 994.0)", "k = ANY (ARRAY[2.0, 3.5, 994.0])"],
    ["NOT done", "done = false", "done <> true", "false = done"],
    ["done IS FALSE", "(NOT done) IS TRUE", "NOT coalesce(done, true)"],
    ["state <> 'done'", "NOT state = 'done'", "state NOT IN ('done')"],
    ["state IN ('new', 'retry')", "state = ANY (ARRAY['new', 'retry'])"],
    ["name LIKE 'n12_'", "NOT name NOT LIKE 'n12_'"],
    ["name ~ '^(n123|n124)$'", "NOT name !~ '^(n123|n124)$'"],
    ["name ~>=~ 'n998'", "NOT name ~<~ 'n998'", "'n998' ~<=~ name"],
    ["day IN (timestamp '2000-01-07', timestamp '2002-01-01', timestamp '2001-01-01 10:00')",
     "day = ANY (ARRAY[timestamp '2000-01-07', '2002-01-01', '2001-01-01 10:00'])"],
    ["at < timestamptz '2000-01-02 00:00+00'", "NOT at >= timestamptz '2000-01-02 00:00+00'"],
    ["ip << '10.0.1.0/24'", "'10.0.1.0/24' >> ip"],
    ["doc @> '{\"a\": 7}'"],
    ["doc @? '$.b[*] ? (@.c == 77)'"],
    ["doc @@ '$.a == 7 || $.b.c == 9'"],
    ["span && int4range(50, 60)"],
    ["abs(j) BETWEEN 3 AND 4", "NOT abs(j) NOT BETWEEN 3 AND 4"],
    ["id % 2 = 0", "NOT id % 2 <> 0"],
]
WRAPPERS = ["{}", "{}", "NOT NOT ({})", "({}) = true", "false <> ({})", "NOT ({}) = false"]
# These are equal only as filters.
FILTERS = ["{}", "({}) IS TRUE", "(NOT ({})) IS FALSE", "coalesce({}, false)"]


def draw(rng, depth):
    """Returns a function that spells one condition in a new way at each call."""
    kind = rng.choice(["test", "test", "AND", "OR", "NOT"]) if depth else "test"
    if kind == "test":
        spellings = rng.choice(TESTS)
        return lambda: rng.choice(WRAPPERS).format(rng.choice(spellings))
    first, second = draw(rng, depth - 1), draw(rng, depth - 1)
    if kind == "NOT":
        return lambda: rng.choice(["NOT ({})", "({}) = false"]).format(first())
    forms = [f"({{}}) {kind} ({{}})",
             f"NOT (NOT ({{}}) {'OR' if kind == 'AND' else 'AND'} NOT ({{}}))"]
    return lambda: rng.choice(forms).format(first(), second())


def mistakes_of(queries, ours, theirs):
    right, their_rows = measure(theirs, queries[0], THEIR_COUNT)
    first_rows = None
    for query in queries:
        result, rows = measure(ours, query, OUR_COUNT)
        if result != right:
            yield f"{query}\n  gives {result}, and PostgreSQL {right}"
        elif first_rows is None and rows > max(FEW_ROWS, FACTOR * their_rows):
            yield (f"{query}\n  reads {rows} rows, and PostgreSQL {their_rows}:\n"
                   f"    {plan_of(query, ours)}")
        elif first_rows not in (None, rows):
            yield (f"{query}\n  reads {rows} rows:\n    {plan_of(query, ours)}\n"
                   f"  {queries[0]}\n  reads {first_rows}:\n    {plan_of(queries[0], ours)}")
        first_rows = rows if first_rows is None else first_rows


def main(isochron, count):
    rng = random.Random(int(os.environ.get("ISOCHRON_SEED_OFFSET", "0")))
    groups = [[*spellings, *(form.format(spellings[0]) for form in FILTERS[1:])]
              for spellings in TESTS]
    for _ in range(int(count)):
        spell = draw(rng, 2)
        groups.append([rng.choice(FILTERS).format(spell()) for _ in range(3)])
    with both_servers(isochron, SCHEMA) as cursors:
        if not cursors:
            return SKIPPED
        mistakes = [
            mistake for group in groups for table in "tp" for mistake in mistakes_of(
                [f"SELECT count(*), sum(id), max(j) FROM {table} WHERE {one}" for one in group],
                *cursors)]
    print(*mistakes, f"{len(groups)} conditions: {len(mistakes)} mistakes", sep="\n")
    return 1 if mistakes else 0


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
