"""Expressions, conditions and queries.

A query calls its row x, and a second row y. Each source has the columns id, k, v and s. An integer
between two @ becomes a parameter if the statement is sent with parameters.

Only the entries of GUARDED can fail, and only those of CALLS have effects. A limit or a window
orders by all columns, so rows that tie are equal.
"""

from grammar import Entries, Entry, Tables

_X = "x.id, x.k, x.v, x.s"
_Y = "y.id, y.k, y.v, y.s"

VALUES: Entries = [
    Entry("x.v", 3),
    Entry("x.k", 2),
    "{number}",
    "x.v + x.k",
    "coalesce(x.v, {number})",
    "nullif(x.k, {number})",
    "x.id % 4",
    "length(x.s)",
    Entry("(x.k::int::money * 3 / 2)::numeric::bigint", 0.2),
    Entry("cardinality(xpath('/a/*', xmlelement(NAME a, xmlforest(x.k, x.s))))", 0.2),
    Entry("(point(x.k, x.v) * point(0, 1))[{0 | 1}]::bigint", 0.2),
    Entry("(2 * {sind | cosd}(30 * x.k))::int", 0.2),
    Entry("length((parse_ident('a' || unistr(x.s), false))[1])", 0.2),
    "CASE WHEN {plain} THEN x.v ELSE {number} END",
    "twice(x.k)",
    Entry("v_of(x.k)", 0.5, unless="large"),
    "(SELECT {max(y.v) | count(*) | sum(y.k + x.k)::bigint} FROM {other} y WHERE {link})",
    Entry("(SELECT y.v FROM u y WHERE y.id = x.k)", 0.5),
    Entry("(SELECT y.v FROM {other} y WHERE {link} ORDER BY 1 {direction} LIMIT 1)", 0.5),
    Entry("cardinality(ARRAY(SELECT y.id FROM {other} y WHERE {link}))", 0.3),
    Entry("({condition})::int", 0.7),
]

PLAIN: Entries = [
    "x.id = {id}",
    "x.id {< | <= | >} {id}",
    "x.id IN ({id}, {id}, {id})",
    "x.id BETWEEN {id} AND {id} + 4",
    Entry("x.{k | v} {comparison} {number}", 4),
    "x.{k | v | s} IS { | NOT }NULL",
    "x.k { | NOT }IN ({number}, {number}{ | , NULL})",
    "x.v = ANY (ARRAY[{number}, {number}])",
    "(x.k, x.v) {comparison} ({number}, {number})",
    "x.v + x.k {comparison} {number}",
    Entry("x.{id | k}::parity {= 1::bigint | IN (x.v::bigint) | = ALL (ARRAY[x.v::bigint])}", 0.4),
    Entry("x.v::bigint::sized = 'high'", 0.2),
    "x.{id | k | v} {comparison} {2.5 | 3.0 | 2::float8 | 3000000000 | NULL::int}",
    "x.s {comparison} {text}",
    Entry("point(x.k, x.v) <@ circle(point({number}, 2), 2.5)", 0.3),
    Entry("box(point(0, 0), point(x.k, x.v)) { | NOT }IN (SELECT box '1,1,3,4')", 0.2,
          unless="before_call"),
    "{x.s COLLATE blind | x.s::citext | x.s COLLATE \"C\"} {comparison} {text}",
    "x.s {LIKE 'Ab%' | LIKE '%b c%' | ILIKE 'ab1%'}",
    Entry("lower(x.s) {= | >} 'ab1'", 0.5),
    Entry("ARRAY[x.k, x.v::int] {&& | @>} ARRAY[{number}]", 0.5),
    Entry("int4range(x.k::int, x.k::int + 2) @> {number}", 0.3),
    Entry("wordmultirange(wordrange('a', 'Ab5'), wordrange('b', NULL)) @> x.s::text", 0.2),
    Entry("(SELECT range_agg(int8range(y.k, y.k + 1)) FROM u y) @> x.k::bigint", 0.2),
    Entry("to_tsvector('simple', x.s) @@ '{b | ab1 | !b}'", 0.3, unless="before_call"),
    Entry("({{number} = 0 | {optional} IS NULL} OR x.{id | k | v} = {number})", 0.7),
    Entry("x.k = coalesce({optional}, x.k)", 0.3),
    Entry("CASE WHEN {optional} > 2 THEN x.k = {number} ELSE x.id < {id} END", 0.3),
    Entry("x.s {LIKE | ~} concat({'Ab' | '^Ab'}, {optional}, {'%' | '?'})", 0.3),
    Entry("(x.k = {same({optional}) | (SELECT {number})} OR x.id = same({id}))", 0.5,
          unless="before_call"),
    Entry("{number} IN (x.id, x.k, x.v)", 0.3),
]

CONDITIONS: Entries = [
    Entry("{plain}", 6),
    Entry("({condition} {AND | OR} {condition})", 2.5),
    Entry("(NOT {condition})", 0.5),
    Entry("({condition}) IS {NOT TRUE | FALSE | NULL}", 0.5),
    "{value} {comparison} {value}",
    Entry("{ |  | NOT }EXISTS (SELECT FROM {other} y WHERE {link})", 4),
    Entry("{value} { | NOT }IN (SELECT y.{k | v | id} FROM {other} y{ |  WHERE {link}})", 1.5),
    Entry("(x.k, x.v) { | NOT }IN (SELECT y.k, y.v FROM {other} y)", 0.5),
    Entry("({plain} OR (x.k, x.{v | id}) { | NOT }IN (SELECT y.k, y.v FROM {other} y))", 0.5),
    Entry("x.v {< | = | >=} {ANY | ALL} (SELECT y.v FROM {other} y{ |  WHERE {link}})", 0.7),
    Entry("{ | NOT }EXISTS (SELECT FROM {target} y WHERE y.id = x.v AND {link})", 0.7),
    Entry("(x.id = {id} AND { | NOT }EXISTS (SELECT FROM ({view}) y WHERE {key_link}))", 0.7),
]

# These conditions read both rows.
LINKS: Entries = [
    Entry("x.{k | v | id} = y.{k | v | id}", 4),
    Entry("{of_both} = y.{k | v | id}", 2),
    "x.{k | v | id} = {of_both}",
    "x.{k | v} {comparison} y.{k | v}",
    "{x.s = y.s | upper(x.s) COLLATE blind = y.s | x.v::numeric = y.k}",
    Entry("{ | NOT }EXISTS (SELECT FROM u z WHERE z.k = y.k AND z.{id | v} {comparison} x.v)", 0.7),
    "left(x.s, length(y.s)) = y.s",
    Entry("x.{id | k}::parity = y.{id | v}::bigint", 0.4, unless="large"),
    Entry("{y.k IN (x.id, x.k) | (x.id = y.id OR x.{k | v} = y.id)}", 0.7),
    Entry("{ARRAY[x.k, x.v::int] {&& | @>} ARRAY[y.k::int] | x.s LIKE concat(y.s, '%')}", 0.5),
    Entry("({link} {AND | AND | OR} {link})", 1.5),
    "({link} AND {{plain} | y.v {comparison} {number} | y.k IS NULL})",
]

# The second row comes from a few rows, so that any link is cheap.
OTHERS: Entries = [
    Entry("u", 7),
    Entry("{target}", 2, needs="small"),
    f"(SELECT {_X} FROM {{target}} x WHERE x.id < 9)",
    "(SELECT x.id, x.k, {coalesce(x.v, 1) | 1 | x.v + 1} AS v, x.s FROM u x WHERE {plain})",
    "(SELECT min(id) AS id, k, count(*) AS v, max(s) AS s FROM {u | {target}} GROUP BY k)",
    "(TABLE u UNION { | ALL} SELECT id + 1, k, v, s FROM u)",
    Entry("of_kind({number})", 0.5),
    Entry("(SELECT y.* FROM u z, of_kind(z.{id | k | v}) y)", 0.3),
]

# A join can look rows up in these by id or k.
VIEWS: Entries = [
    "SELECT x.id, x.k, {coalesce(x.v, 1) | 1 | x.v + 1 | twice(x.k)} AS v, x.s FROM {inner} x",
    f"SELECT {_X} FROM {{inner}} x WHERE {{plain}}",
    "SELECT x.id, x.k, {z.v | coalesce(z.v, 0)} AS v, x.s FROM {inner} x "
    "{JOIN | LEFT JOIN} {u | {target}} z ON z.id = x.{k | v}",
    f"SELECT {_X} FROM {{inner}} x LEFT JOIN {{inner}} z ON z.{{id | k}} = x.{{k | v}}",
    f"SELECT {_X} FROM {{inner}} x {{UNION | UNION ALL | UNION ALL | EXCEPT}} "
    f"SELECT {_X} FROM {{u | {{inner}}}} x",
    "SELECT x.id, min(x.k) AS k, {aggregate} AS v, max(x.s) AS s FROM {inner} x GROUP BY x.id",
    "SELECT min(x.id) AS id, x.k, {aggregate} AS v, max(x.s) AS s FROM {inner} x GROUP BY x.k",
    f"SELECT DISTINCT ON (x.id) {_X} FROM {{inner}} x ORDER BY {_X}",
    "SELECT x.id, x.k, {rank() | count(*)} OVER (PARTITION BY x.{id | k} ORDER BY x.v) AS v, x.s "
    "FROM {inner} x",
    f"SELECT {_X} FROM {{inner}} x WHERE {{ | NOT }}EXISTS (SELECT FROM u z WHERE z.id = x.k)",
]

SOURCES: Entries = [
    Entry("{target}", 12),
    Entry("{leaf}", needs="partitioned"),
    Entry("{ | ONLY} {leaf}", needs="inherited"),
    Entry("({rows})", 8),
    Entry("from_id({optional})", 0.7, unless="collated"),
    Entry("(SELECT * FROM from_id({optional}) OFFSET 0)", 0.7, needs="collated"),
]

# These queries have the columns of a source.
ROWS: Entries = [
    Entry(f"SELECT {_X} FROM {{source}} x WHERE {{condition}}", 4),
    Entry("SELECT x.id, x.k, {value} AS v, x.s FROM {source} x", 2),
    Entry(
        "SELECT {x.id | coalesce(x.id, y.id)} AS id, {x | y}.k, {x.v | y.v | coalesce(y.v, 0)} "
        "AS v, x.s FROM {joined}",
        4,
    ),
    "SELECT min(x.id) AS id, x.k, {aggregate} AS v, max(x.s) AS s FROM {source} x "
    "GROUP BY {x.k | x.k, x.v | CUBE (x.k, x.v) | ROLLUP (x.k) | GROUPING SETS ((x.k), (x.v), ())}"
    "{ |  HAVING count(*) > {number} |  HAVING x.k {comparison} {number}}",
    "SELECT x.id, x.k, {window} AS v, x.s FROM {source} x",
    f"SELECT DISTINCT ON (x.k) {_X} FROM {{source}} x ORDER BY x.k, x.v {{direction}}, {_X}",
    "SELECT DISTINCT x.k AS id, x.k, x.v, left(x.s, 1) AS s FROM {source} x",
    f"SELECT {_X} FROM {{source}} x ORDER BY {{order}} LIMIT {{id}}{{ |  OFFSET {{number}}}}",
    Entry(
        f"SELECT {_X} FROM {{source}} x ORDER BY x.{{k | v}} {{direction}} "
        "FETCH FIRST ({id}) ROWS WITH TIES",
        0.5,
    ),
    Entry(
        "SELECT x.id, k, y.v, x.s FROM {source} x {FULL | LEFT | RIGHT} JOIN {other} y USING (k)",
        0.7,
    ),
    Entry(
        f"(SELECT {_X} FROM {{source}} x) {{UNION | INTERSECT | EXCEPT}} {{ | ALL}} ({{rows}})", 1.5
    ),
    f"WITH c AS {{ | MATERIALIZED | NOT MATERIALIZED}} ({{rows}}) SELECT {_X} FROM c x "
    "WHERE {{plain} | x.v IN (SELECT y.k FROM c y)}",
    Entry(
        f"WITH RECURSIVE r AS (SELECT {_X} FROM {{target}} x WHERE {{plain}} UNION "
        f"SELECT {_Y} FROM r x JOIN {{target}} y ON y.id = x.v) TABLE r",
        0.4,
    ),
    Entry(
        f"WITH RECURSIVE r AS (SELECT {_X} FROM {{target}} x WHERE {{plain}} UNION ALL "
        f"SELECT {_Y} FROM r x JOIN {{target}} y ON y.id = x.v) "
        "SEARCH {DEPTH | BREADTH} FIRST BY id SET o CYCLE {id | k, v} SET looped USING p "
        "SELECT id, k, cardinality(p) AS v, s FROM r WHERE {true | looped | NOT looped}",
        0.4, needs="keyed", unless="large",
    ),
    Entry(
        "SELECT x.id, f.k, f.v, x.s FROM {source} x, "
        "ROWS FROM (generate_series(1, x.k % 3), {unnest(ARRAY[x.v, 1]) | abs(x.v)}) f (k, v)",
        0.4,
    ),
    Entry(f"SELECT {_X} FROM t x TABLESAMPLE system_rows ({{99999 | 0}}) WHERE {{condition}}", 0.3),
    Entry(
        "SELECT a AS id, k, a - k AS v, a::text AS s "
        "FROM crosstab('SELECT k, 0, id FROM t ORDER BY 1, 3') c (k int, a int)",
        0.3,
    ),
    Entry(f"SELECT {_X} FROM t x TABLESAMPLE bernoulli ({{100 | 0}}) WHERE {{condition}}", 0.4),
    Entry("SELECT x.id, x.k, generate_series(1, x.k % 3) AS v, x.s FROM {source} x", 0.4),
    f"SELECT {_X} FROM ({{view}}) x ORDER BY {{order}} LIMIT {{id}}",
    f"SELECT {_X} FROM (SELECT {_X}, {{row_number | rank}}() OVER ({{ | PARTITION BY x.k}} "
    "ORDER BY {order}) AS n FROM {source} x) x WHERE n {<= | < | =} {id}{ |  AND k = {number}}",
]

JOINS: Entries = [
    Entry("{source} x {JOIN | LEFT JOIN | RIGHT JOIN} {other} y ON {link}", 4),
    Entry("{other} y LEFT JOIN {source} x ON {link}"),
    Entry("{source} x {JOIN | LEFT JOIN} {target} y ON y.id = x.{v | k | id}{ |  AND {link}}", 2),
    "{source} x FULL JOIN {other} y ON x.{k | v | id} = y.{k | id}{ |  AND {plain}}",
    f"{{source}} x {{JOIN | LEFT JOIN}} LATERAL (SELECT {_Y} FROM {{other}} y WHERE {{link}}"
    f"{{ |  ORDER BY {_Y} LIMIT 1}}) y ON true",
    Entry("{source} x {JOIN | LEFT JOIN} of_kind(x.{k | v}) y ON {true | {link}}", 0.5),
    "{source} x {JOIN | LEFT JOIN} ({other} y {JOIN | LEFT JOIN} u z ON z.id = y.k) ON {link}",
    Entry("{picked} x {JOIN | LEFT JOIN} ({view}) y ON {key_link}", 4),
    "({view}) y RIGHT JOIN {picked} x ON {key_link}",
]

# A guard keeps the rows on which `risk` fails away from it.
GUARDED: Entries = [
    "SELECT x.id FROM {target} x WHERE {guard} AND {risk} > 5",
    "SELECT x.id, CASE WHEN {guard} THEN {risk} END FROM {source} x",
    "SELECT x.id FROM {target} x WHERE ({guard} AND {risk#1} > 5) OR ({guard} AND {risk#1} > 5)",
    "SELECT sum({risk}) FILTER (WHERE {guard}) FROM {source} x",
    "SELECT x.id FROM ({safe_rows}) x WHERE {risk} > 5",
    "SELECT q.id, q.r FROM (SELECT x.id, {risk} AS r FROM {target} x) q "
    "{JOIN ({safe_rows}) y USING (id) | WHERE q.id IN (SELECT id FROM ({safe_rows}) y)}",
    "SELECT q.id FROM (SELECT x.id, {risk} AS r FROM {target} x{ |  ORDER BY x.id LIMIT 9}) q",
    "SELECT {risk} FROM {target} x JOIN ({safe_rows}) y USING (id)",
    "SELECT y.id, q.r FROM ({safe_rows}) y LEFT JOIN "
    "(SELECT x.id, coalesce({risk}, 0) AS r FROM {target} x) q USING (id)",
]

_PICKED = "FROM {target} x WHERE {plain}"
_SERIES = "FROM generate_series(1, {5 | 40}) x (id)"

# The number of calls follows from the query, whatever its plan.
CALLS: Entries = [
    Entry(f"SELECT {{call}} {_PICKED}", marks="unordered"),
    Entry(f"SELECT count(*) FROM (SELECT {{call}} {_PICKED}) q", 2, marks="unordered"),
    Entry(f"SELECT x.id {_PICKED} AND {{call}} > 2", marks="unordered before_call"),
    Entry("SELECT CASE WHEN {plain} THEN {call} END FROM {target} x", marks="unordered"),
    Entry("SELECT sum({call}) FILTER (WHERE {plain}) FROM {target} x", marks="unordered"),
    Entry(
        f"WITH c AS (SELECT {{call}} AS a {_PICKED}) SELECT a FROM c {{ | UNION ALL TABLE c}}",
        marks="unordered",
    ),
    Entry(
        f"SELECT a, a AS b FROM (SELECT {{call}} AS a {_PICKED}) q WHERE a > {{number}}",
        marks="unordered",
    ),
    "SELECT {call} FROM {target} x ORDER BY x.id {direction} LIMIT {id}",
    f"SELECT {{call}} a, {{call}} b {_SERIES} {{ | WHERE {{call}} % 2 = 0}} LIMIT {{id}}",
    Entry(
        "{WITH c AS ({called_rows}) SELECT * FROM c | SELECT * FROM ({called_rows}) c} "
        "LIMIT {id}",
        2,
    ),
    f"SELECT nextval('ticks'), {{call}}, currval('ticks') {_SERIES}",
    f"SELECT l.a {_SERIES}, LATERAL (SELECT {{call}} AS a) l LIMIT {{id}}",
]

TABLES: Tables = {
    "query": [
        Entry("{rows}", 6),
        Entry(f"SELECT {_X} FROM {{source}} x WHERE {{condition}} ORDER BY {{order}}", 2,
              marks="sorted"),
        Entry("SELECT {aggregate} a, {aggregate} b FROM {source} x WHERE {condition}", 2),
        "SELECT x.id, y.id AS other, {value} AS v FROM {joined} "
        "WHERE {{condition} | y.id IS NULL | {link}}",
        Entry(f"SELECT {_X} FROM t x WHERE {{condition}} FOR {{UPDATE | SHARE}}", 0.5,
              marks="locks"),
        "SELECT {min | max}(x.{id | k | v}) a{ | , max(x.id) b} FROM ({view}) x",
        Entry("{guarded}", marks="guarded divides"),
        Entry("{guarded}", marks="guarded casts"),
        Entry("{calls}", 3, unless="large", marks="calls writes several"),
    ],
    "rows": ROWS,
    "source": SOURCES,
    "other": OTHERS,
    "view": VIEWS,
    "inner": [Entry("{target}", 2), "({view})"],
    "picked": [f"(SELECT {_X} FROM {{u | {{target}}}} x WHERE x.id IN ({{id}}{{ | , {{id}}}}))"],
    "key_link": ["y.{id | id | k} = x.{id | k | v | k + 1}{ |  |  AND {link}}"],
    "joined": JOINS,
    "condition": CONDITIONS,
    "plain": PLAIN,
    "link": LINKS,
    "value": VALUES,
    "guarded": GUARDED,
    "calls": CALLS,
    "target": [Entry("t", unless="front"), Entry("front", needs="front")],
    "of_both": ["x.{k | v} {+ | - | &} y.{k | id}", "least(x.v, y.id)", "coalesce(y.v, x.k)"],
    "number": [f"@{number}@" for number in (1, 0, 2, 3, 4, 5, 7)],
    "optional": ["nullif({number}, {number})", "nullif({number}, 1)"],
    "id": [f"@{number}@" for number in (1, 2, 3, 4, 5, 6, 7, 8, 9, 11, 12)],
    "text": ["'Ab1'", "'ab1'", "'b c2'", "'3'", "'Ab10'"],
    "comparison": [Entry("=", 3), "<", ">", "<=", ">=", "<>", Entry("IS NOT DISTINCT FROM", 0.5)],
    "direction": ["", "DESC", "NULLS FIRST", "DESC NULLS LAST"],
    "order": [f"{{x.id | x.k | x.v | x.s | lower(x.s)}} {{direction}}, {_X}"],
    "aggregate": [
        Entry("count(*)", 2),
        Entry("{min | max | count}(x.{v | id | k})", 3),
        "sum(x.v)::bigint",
        "count(DISTINCT x.v)",
        "count(*) FILTER (WHERE {plain})",
        "percentile_disc(0.5) WITHIN GROUP (ORDER BY x.v)",
    ],
    "window": [
        "row_number() OVER ({ | PARTITION BY x.k} ORDER BY {order})",
        "{rank() | count(*) | max(x.v)} OVER ({ | PARTITION BY x.k} ORDER BY x.v {direction})",
        "{lag(x.v) | min(x.v)} OVER (ORDER BY {order} ROWS BETWEEN 2 PRECEDING AND 1 FOLLOWING)",
    ],
    "risk": [Entry("100 / x.v", needs="divides"), Entry("x.s::int", needs="casts")],
    "guard": [
        Entry("x.v {<> | > | <} 0", needs="divides"),
        Entry("x.s {~ '^[0-9]+$' | LIKE '1%' | LIKE '3%'}", needs="casts"),
    ],
    "safe_rows": [
        f"SELECT {_X} FROM {{target}} x WHERE x.v <> 0 AND x.s ~ '^[0-9]+$' OFFSET 0",
        f"SELECT {_X} FROM {{target}} x EXCEPT SELECT {_X} FROM {{target}} x "
        "WHERE x.v = 0 OR x.s !~ '^[0-9]+$'",
    ],
    "call": [Entry("take(x.id)", 3), "(SELECT take(x.id))", "coalesce(take(x.id), take(0))"],
    "called_rows": [
        f"SELECT {{call}} {_SERIES}",
        "SELECT {call} FROM (SELECT id FROM {target} ORDER BY id) x",
    ],
}
