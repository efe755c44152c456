"""Statements that change rows or definitions.

The marks say what SQL leaves open, and how a statement can be sent:

    several    it meets several rows, so any of their errors may come first
    unordered  it meets them in an open order
    undone     only its result is determined, not the rows that it changes, so it is rolled back
    returns    it returns rows
    nested     it has a WITH query that writes
    utility    it can only be sent as text

{fresh} is a power of two times 2,000 that belongs to the statement. No id has it as a summand yet,
so adding it never collides. Texts get a prefix in the same way. So no update has a conflict that
depends on the order of its rows.
"""

from grammar import Entries, Entry, Tables

_INTO = "INSERT INTO {target} AS x (id, k, v, s)"
_OPEN = "several unordered"

NEW_ROWS: Entries = [
    Entry("VALUES ({fresh}, {kind}, {new_v}, {new_s})", 2),
    Entry("VALUES ({id}, {kind}, {new_v}, {new_s})", needs="keyed"),
    Entry("VALUES ({fresh} + generate_series(0, 2), {kind}, {new_v}, NULL)", marks="several"),
    Entry(
        "VALUES ({fresh} + 2, {kind}, {new_v}, 'c{n}'), ({fresh}, {kind}, {new_v}, {new_s}), "
        "({fresh} + 1, {kind}, {new_v}, NULL)",
        2, marks="several",
    ),
    Entry(
        "SELECT {fresh} + x.id, x.id % 5, {series_v}, 'n{n}-' || x.id "
        "FROM generate_series(1, {4 | 9}) x (id)",
        2, marks="several",
    ),
    Entry(
        "SELECT {fresh} + x.id, 1, l.v, NULL FROM generate_series(1, 3) x (id), "
        "LATERAL (SELECT {series_v} + x.id AS v) l",
        marks="several",
    ),
    Entry(
        "SELECT {fresh} + g, g % 5, g % 7, 'n{n}-' || g FROM generate_series(1, 1100) g",
        0.5, needs="large", marks="several",
    ),
    Entry(
        "SELECT {fresh} + x.id, x.k, {value}, 'p{n}' || x.s FROM {target} x WHERE {condition} "
        "ORDER BY x.id LIMIT 20",
        marks="several",
    ),
]

CONFLICTING_ROWS: Entries = [
    Entry("VALUES ({id}, {kind}, {number}, {new_s})", 2),
    Entry(
        "VALUES ({id}, {kind}, {number}, 'c{n}'), ({fresh}, {kind}, {number}, {new_s}), "
        "({id}, {kind}, {number}, NULL)",
        2, marks="several",
    ),
    Entry(
        "SELECT x.id * 2, x.id % 5, {series_v}, 'n{n}-' || x.id FROM generate_series(4, 8) x (id)",
        marks="several",
    ),
]

ASSIGNMENTS: Entries = [
    Entry("v = x.v + 1", 2),
    Entry("v = {value}", 3),
    Entry("k = {{kind} | (x.k + 1) % 5}{ | , v = DEFAULT}", 2),
    Entry("s = {'p{n}' || x.s | {text} | NULL}", 1.5),
    Entry("id = x.id + {fresh}{ | , v = x.k}", 2),
    "(k, v) = (SELECT y.k, y.v FROM u y WHERE y.id = x.k)",
    Entry("v = {call} % 5", unless="large", marks="calls"),
    Entry("v = rows_before() % 9", 0.5, unless="large"),
]

_MATCHED = "WHEN MATCHED {AND x.v > y.v | AND x.k = {number} | AND y.k IS NULL} THEN"
_MERGE_ACTIONS = (
    f"{{ | {_MATCHED} {{DELETE | DO NOTHING | UPDATE SET k = y.k}}}} "
    "WHEN MATCHED THEN {UPDATE SET v = x.v + y.v | UPDATE SET k = y.k | DELETE"
    " | UPDATE SET id = x.id + {fresh}} "
)
_MERGE_INSERT = "WHEN NOT MATCHED THEN INSERT (id, k, v, s) VALUES (y.id, y.k, y.v, NULL)"

CHANGES: Entries = [
    Entry(_INTO + " {new_rows}", 4, marks="inserts"),
    Entry("UPDATE {target} x SET {assignment} WHERE {chosen}", 5),
    Entry("DELETE FROM {target} x WHERE {chosen}{ |  AND x.id % 3 = 0}", 2),
    Entry(
        _INTO + " {conflicting_rows} ON CONFLICT {conflict}", 5,
        needs="keyed", unless="instead", marks="upsert",
    ),
    Entry(
        "UPDATE {target} x SET v = {y.v | x.v + y.id} FROM u y WHERE y.id = x.{k | v | id}"
        "{ |  AND {link}}",
        marks=_OPEN,
    ),
    Entry(
        "DELETE FROM {target} x USING {other} y WHERE {link} AND {plain}",
        0.7, unless="instead triggered", marks=_OPEN,
    ),
    Entry(
        "UPDATE {target} x SET v = y.v FROM {target} y WHERE y.id = x.id + 1 AND {plain}",
        0.7, marks=_OPEN,
    ),
    Entry(
        "{UPDATE t x SET {assignment} | DELETE FROM t x} WHERE ctid IN "
        "(SELECT ctid FROM t x WHERE {plain} ORDER BY id LIMIT 2)",
        0.5, unless="partitioned inherited rights", marks=_OPEN,
    ),
    Entry(
        "{UPDATE t x SET {assignment} | DELETE FROM t x} WHERE {plain} AND "
        "x.xmin = (SELECT y.xmin FROM t y WHERE y.id = x.id)",
        0.5, unless="rights", marks=_OPEN,
    ),
    Entry("UPDATE {leaf} x SET {assignment} WHERE {chosen}", needs="partitioned"),
    Entry("UPDATE { | ONLY} {leaf} x SET {assignment} WHERE {chosen}", needs="inherited"),
]

WRITES: Entries = [
    Entry("{change}", 7),
    Entry("{change} RETURNING {returned}", 7, marks="returns"),
    Entry(
        "MERGE INTO t x USING (VALUES ({{id} | {fresh}}, {kind}::int, {number})) y (id, k, v) "
        f"ON x.id = y.id {_MERGE_ACTIONS}{_MERGE_INSERT}",
        needs="keyed", unless="captured", marks="merge",
    ),
    Entry(
        "MERGE INTO t x USING {u | (SELECT id * 3 AS id, k, v FROM u)} y ON x.id = y.id "
        + _MERGE_ACTIONS + _MERGE_INSERT,
        needs="keyed", unless="sequential captured", marks=f"merge {_OPEN}",
    ),
    Entry(
        f"MERGE INTO t x USING u y ON x.k = y.id AND {{plain}} {_MERGE_ACTIONS}",
        0.7, marks=f"merge {_OPEN}",
    ),
    Entry(
        "WITH c AS ({change} RETURNING x.id, x.k, x.v) {after_change}",
        3, marks="nested several",
    ),
    Entry(
        "WITH c AS (DELETE FROM {target} x WHERE {condition} RETURNING x.*) "
        + _INTO + " SELECT id + {fresh}, k, v, s FROM c ORDER BY id",
        0.5, unless="large", marks=f"nested {_OPEN}",
    ),
    Entry(
        "WITH c AS (UPDATE {target} x SET {assignment} WHERE x.id % 2 = 0 AND {plain}) "
        "DELETE FROM {target} x WHERE x.id % 2 = 1 AND {condition}",
        0.5, unless="unique", marks=f"nested {_OPEN}",
    ),
    Entry(
        "DELETE FROM {target} x WHERE rows_now() > {id}",
        0.7, unless="picky large", marks=f"undone calls {_OPEN}",
    ),
    Entry(
        "UPDATE {target} x SET v = next_v() WHERE x.id < {id} RETURNING x.v",
        0.7, unless="picky large", marks=f"undone calls returns {_OPEN}",
    ),
    Entry(
        "INSERT INTO t (id, k, v) VALUES ({fresh} + run('{inner_command}', {0 | 1}), {kind}, 5)",
        0.5, marks="inner_command", probe="SELECT id FROM t WHERE v = 5",
    ),
    Entry(
        "{DELETE FROM kinds | UPDATE kinds SET id = id + {fresh}} WHERE id = {number}",
        2, needs="kinds", marks=_OPEN,
    ),
    Entry(
        "{INSERT INTO child VALUES ({fresh}, {id}) | UPDATE child SET t_id = {id} WHERE id = 11}",
        needs="child",
    ),
]

UTILITIES: Entries = [
    Entry(
        "COPY t (id, k, v, s) FROM STDIN (FORMAT csv){ |  WHERE v > 1}\n"
        "{fresh},1,3,c{n}\n{fresh_next},{2 | 9 | },{1 | 7 | 20},{Ab1 | d{n} | }\n\\.",
        4, marks="several",
    ),
    Entry(
        "DECLARE c{n} CURSOR FOR {rows}; {change}; FETCH ALL c{n}; CLOSE c{n}",
        4, needs="block",
    ),
    Entry(
        "DECLARE c{n} CURSOR FOR SELECT * FROM t x WHERE x.id < 20 ORDER BY x.id "
        "FOR {UPDATE | SHARE}; FETCH c{n}; {change}; FETCH ALL c{n}; CLOSE c{n}",
        1.5, needs="block",
    ),
    Entry(
        "DECLARE c{n} CURSOR FOR SELECT id FROM t WHERE id = {id} FOR UPDATE; FETCH c{n}; "
        "{UPDATE t x SET {assignment} | DELETE FROM t} WHERE CURRENT OF c{n}; CLOSE c{n}",
        2, needs="block", unless="partitioned",
    ),
    Entry("SET session_replication_role = {replica | origin}", 0.4, unless="deferred"),
    Entry("SET CONSTRAINTS ALL {IMMEDIATE | DEFERRED}", 2, needs="deferred block", marks=_OPEN),
]

DEFINITIONS: Entries = [
    Entry("{trait}", 5, marks="several"),
    Entry(
        "CREATE OR REPLACE FUNCTION fold(s text) RETURNS text IMMUTABLE LANGUAGE plpgsql "
        "AS $$ BEGIN RETURN {lower(s) | reverse(s)}; END $$; {reindex} {TABLE t | INDEX folded}",
        8, needs="folded", marks="stale",
    ),
    Entry("ALTER TABLE t RENAME v TO w; ALTER TABLE t RENAME w TO v", 0.5),
    Entry("ALTER TABLE t ADD c{n} int GENERATED ALWAYS AS (k + id % 3) STORED", 0.7),
    Entry("{ANALYZE t | {reindex} TABLE t}", 0.7),
    Entry("TRUNCATE {leaf} CASCADE", 0.3),
    Entry(
        "ALTER TABLE t ADD c{n} {int DEFAULT 3 | text | int NOT NULL DEFAULT twice(2)}",
        unless="bytewise",
    ),
    # In PostgreSQL, a trigger that has run in this session keeps the old types.
    Entry(
        "ALTER TABLE t ALTER {v TYPE bigint | k TYPE bigint USING 4 - k | s TYPE varchar(150)}",
        unless="triggered", marks="several",
    ),
    Entry("ALTER TABLE t ALTER {k | v} SET NOT NULL", 0.3, gives="picky"),
    Entry("ALTER TABLE t {DISABLE | ENABLE} TRIGGER USER", 0.5),
    Entry(
        "ALTER TABLE t DETACH PARTITION t1; UPDATE t1 SET v = v - 1; "
        "ALTER TABLE t ATTACH PARTITION t1 FOR VALUES FROM (MINVALUE) TO (7)",
        needs="ranged", unless="child", marks=_OPEN,
    ),
]

TABLES: Tables = {
    "statement": [
        Entry("{query}", 5, marks="query returns"),
        Entry("{write}", 6, marks="writes"),
        Entry("{utility}", 0.7, marks="writes utility"),
        # PostgreSQL changes no table that has pending triggers.
        Entry("{definition}", 0.5, unless="block", marks="writes utility"),
        Entry("{definition}", 0.7, unless="deferred", marks="writes utility"),
        Entry(
            "CREATE INDEX ON {t | {leaf}} ((v + {n}))",
            2, needs="deferred block", unless="postponed", marks="writes utility",
        ),
    ],
    "write": WRITES,
    "change": CHANGES,
    "utility": UTILITIES,
    "definition": DEFINITIONS,
    "new_rows": NEW_ROWS,
    "conflicting_rows": CONFLICTING_ROWS,
    "assignment": ASSIGNMENTS,
    "chosen": [Entry("x.id = {id}", 2), Entry("{condition}", 3, marks=_OPEN)],
    "kind": [Entry("{1 | 2 | 3 | 4 | 0}", 9), "NULL", Entry("9", 0.5)],
    "new_v": [
        Entry("{number}", 6),
        "DEFAULT",
        Entry("50", 0.3),
        "(SELECT count(*) % 9 FROM t)",
        Entry("{next_v() | rows_now() % 9 | take(3)}", 1.5, marks="calls"),
    ],
    "series_v": [
        Entry("x.id", 3),
        "rows_before() % 9",
        "nextval('ticks')",
        Entry("{next_v() | rows_now() % 9 | {call}}", 3, marks="calls"),
    ],
    "new_s": [Entry("'n{n}'", 3), "{text}", "NULL"],
    "conflict": [
        "(id) DO NOTHING",
        Entry("DO NOTHING", unless="deferred"),
        Entry("(id) DO UPDATE SET {on_conflict}", 3),
        Entry("(id) DO UPDATE SET {on_conflict} WHERE {{plain} | x.v < excluded.v}",
              marks="conflict_condition"),
        Entry("(s) DO {NOTHING | UPDATE SET {on_conflict}}", 2, needs="arbiter", unless="rival"),
        Entry("(s) WHERE {listed_rows} DO {NOTHING | UPDATE SET {on_conflict}}", 12,
              needs="listed", unless="rival arbiter"),
    ],
    "on_conflict": [
        Entry("v = x.v + excluded.v", 2),
        "k = excluded.k",
        "s = excluded.s, v = {value}",
        Entry("id = x.id + {fresh} + 1000", 0.3, unless="large several"),
    ],
    "returned": [
        Entry("x.*", 4),
        Entry("x.id, {value}", 2),
        Entry("x.id, {call}", unless="large", marks="calls"),
        Entry("x.id, rows_now()", unless="unordered large", marks="calls"),
        Entry("x.n, {currval('t_n_seq') | lastval()}", 6, needs="serial inserts",
              unless="instead", marks="currval"),
    ],
    "after_change": [
        Entry("SELECT c.*, (SELECT sum(v) FROM t) FROM c", marks="returns"),
        Entry("SELECT count(*), sum(v) FROM t", 0.5, marks="returns"),
        Entry("SELECT c.id, c.v, x.v FROM c LEFT JOIN t x USING (id)", marks="returns"),
        Entry(
            "UPDATE u SET v = v + 10 {WHERE id IN (SELECT k FROM c) | "
            "FROM (SELECT DISTINCT k FROM c) d WHERE id = d.k}",
            2, probe="TABLE u",
        ),
    ],
    # PostgreSQL cannot rebuild the indexes of a partitioned table in a block.
    "reindex": [Entry("REINDEX", unless="block"), Entry("REINDEX", unless="partitioned")],
    "inner_command": [
        Entry("{inner_definition}", unless="block"),
        Entry("{inner_definition}", unless="postponed"),
        "DELETE FROM t WHERE id = 4",
    ],
    "inner_definition": [
        "CREATE INDEX IF NOT EXISTS inner{n} ON {leaf} (v)",
        "TRUNCATE {leaf} CASCADE",
    ],
}
