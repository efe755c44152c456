"""The table `t`, what acts on it, and the objects that entries may name.

Every shape has the columns id, k, v and s. No two rows have the same id. The facts are:

    keyed        id has a unique index
    partitioned  t has the leaves t1 and t2, and perhaps others
    inherited    t has the descendants t1 and t2, which have more columns
    large        t has more rows than a batch; `small` is a dozen
    unique       s has a unique index or an exclusion constraint
    rival        s has a unique index that is deferrable, or has another collation
    listed       s has a unique index with a predicate from LISTED
    picky        a write may skip or refuse some rows, so it matters which rows it meets
    sequential   the order in which rows are inserted shows in the table
    deferred     checks or triggers may be pending until the commit
    postponed    a foreign key or a unique constraint may be among those
    dropping     a trigger may skip a row that has left its partition
    skipping     a trigger may skip an update or a delete of t
    late_key     t has a deferred foreign key
    captured     t is partitioned, and a trigger sees the new rows of its updates as a table
"""

from grammar import Entries, Entry, Tables

# These stand for replacing the session's schema with its dump, from the same server or the other.
RELOAD = "\\! pg_dump --clean | psql -q"
RELOAD_FROM_POSTGRESQL = "\\! pg_dump --clean $POSTGRESQL_URL | psql -q"

_COLUMNS = "k int, v {v_type}, s {s_type}"
_KEYED = f"t (id int PRIMARY KEY, {_COLUMNS})"
_LEAVES = "SELECT tableoid::regclass::text, id FROM t"

SHAPES = [
    Entry(f"CREATE TABLE {_KEYED}", 4, gives="keyed"),
    Entry(f"CREATE TABLE t (id int, {_COLUMNS})", 1.5),
    Entry(f"CREATE TABLE t (id int NOT NULL UNIQUE, {_COLUMNS})", gives="keyed"),
    Entry(f"CREATE TEMP TABLE {_KEYED}", gives="keyed temporary"),
    Entry(
        f"CREATE TABLE {_KEYED} /*isochron WITH (split_at = '(5), (50)')*/", 0.3,
        gives="keyed split",
    ),
    Entry(
        "CREATE TABLE owner (id int PRIMARY KEY); INSERT INTO owner VALUES (1), (2), (7); "
        f"CREATE TABLE {_KEYED} /*isochron WITH (interleave_in = 'owner')*/",
        gives="keyed", probe="TABLE owner",
    ),
    Entry(
        f"CREATE TABLE {_KEYED}; CREATE TABLE member (id int REFERENCES t ON DELETE CASCADE "
        "ON UPDATE CASCADE, m int, w int DEFAULT 1, PRIMARY KEY (id, m)) "
        "/*isochron WITH (interleave_in = 't')*/",
        0.7, gives="keyed members", probe="TABLE member",
    ),
    Entry(
        f"CREATE TABLE {_KEYED} PARTITION BY HASH (id); "
        "CREATE TABLE t1 PARTITION OF t FOR VALUES WITH (MODULUS 2, REMAINDER 0); "
        "CREATE TABLE t2 PARTITION OF t FOR VALUES WITH (MODULUS 2, REMAINDER 1)",
        1.5, gives="keyed partitioned", probe=_LEAVES,
    ),
    Entry(
        "CREATE TABLE t (id int PRIMARY KEY, k int, v {v_type#1}, s {s_type#1}) "
        "PARTITION BY RANGE (id); "
        "CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (MINVALUE) TO (7); "
        "CREATE TABLE rest PARTITION OF t DEFAULT PARTITION BY HASH (id); "
        "CREATE TABLE t3 PARTITION OF rest FOR VALUES WITH (MODULUS 2, REMAINDER 0); "
        "CREATE TABLE t2 (s {s_type#1}, gone int, v {v_type#1}, id int NOT NULL, k int); "
        "ALTER TABLE t2 DROP gone; "
        "ALTER TABLE rest ATTACH PARTITION t2 FOR VALUES WITH (MODULUS 2, REMAINDER 1)",
        2, gives="keyed partitioned ranged", probe=_LEAVES,
    ),
    Entry(
        f"CREATE TABLE t (id int, {_COLUMNS}) PARTITION BY LIST (k); "
        "CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1, 3, NULL); "
        "CREATE TABLE t2 PARTITION OF t DEFAULT",
        gives="partitioned", probe=_LEAVES,
    ),
    Entry(
        "CREATE TABLE t (id int { | PRIMARY KEY}, k int, v {v_type#1}, s {s_type#1}); "
        "CREATE TABLE t1 (own text DEFAULT 'own') INHERITS (t); CREATE INDEX ON t1 (k); "
        "CREATE TABLE t2 (s {s_type#1}, own text DEFAULT 'two', v {v_type#1}, id int PRIMARY KEY, "
        "k int); ALTER TABLE t2 INHERIT t1",
        2, gives="inherited", probe="SELECT tableoid::regclass::text, id, own FROM t1",
    ),
]

COLUMNS: Entries = [
    Entry("", 4),
    Entry("ALTER TABLE t ADD g bigint GENERATED ALWAYS AS (v * 2 + k) STORED", gives="generated"),
    Entry(
        "ALTER TABLE t ADD n {serial | int GENERATED ALWAYS AS IDENTITY}",
        unless="partitioned inherited", gives="serial sequential",
    ),
    Entry("ALTER TABLE t ADD n serial", gives="serial sequential"),
    Entry("ALTER TABLE t ADD gone int DEFAULT 1; ALTER TABLE t DROP gone, ALTER v SET DEFAULT 4"),
]

_FILL = (
    "INSERT INTO t (id, k, v, s) SELECT g, nullif(g % 6, 5), nullif(g * 7 % 11 - 2, 6), "
    "(ARRAY['', 'Ab', 'b c', '', NULL])[g % 5 + 1] || g FROM generate_series(1, {rows}) g"
)

_SPREAD = "; ".join(_FILL.replace("INTO t", f"INTO {table}") + f" WHERE g % 3 = {remainder}"
                    for remainder, table in enumerate(["t", "t1", "t2"]))

SIZES: Entries = [
    Entry(_FILL.replace("{rows}", "12"), 5, gives="small"),
    Entry(_FILL.replace("{rows}", "150"), 3),
    Entry(_FILL.replace("{rows}", "1300"), gives="large"),
    Entry(_SPREAD.replace("{rows}", "12"), 50, needs="inherited", gives="small"),
    Entry(_SPREAD.replace("{rows}", "150"), 30, needs="inherited"),
]

# Statements name the view `front` if there is one.
FRONTS: Entries = [
    Entry("", 7),
    Entry(
        "CREATE VIEW front { | WITH (security_barrier) | WITH (security_invoker)} AS TABLE t",
        gives="front",
    ),
    Entry(
        "CREATE VIEW front { | WITH (security_barrier) | WITH (security_invoker)} AS "
        "SELECT s, v, id, k, v + k AS total FROM t WHERE k IS DISTINCT FROM 2 "
        "{ | WITH CHECK OPTION}",
        1.5, gives="front filtered picky",
    ),
    Entry(
        "CREATE VIEW back AS SELECT * FROM t WHERE v IS DISTINCT FROM 3 { | WITH CHECK OPTION}; "
        "CREATE VIEW front AS SELECT id, k, v, s FROM back WHERE k IS DISTINCT FROM 2 "
        "{ | WITH LOCAL CHECK OPTION | WITH CASCADED CHECK OPTION}; "
        "ALTER VIEW {front | back} ALTER v SET DEFAULT 2",
        0.7, gives="front filtered picky",
    ),
    Entry(
        "CREATE VIEW front AS SELECT id, k, v, s FROM t; CREATE TRIGGER instead INSTEAD OF "
        "INSERT OR UPDATE OR DELETE ON front FOR EACH ROW EXECUTE FUNCTION pass_on()",
        0.7, unless="large", gives="front instead",
    ),
]


def _index(definition: str, condition: str, needs: str = "", unless: str = "") -> Entry:
    probe = f"SELECT id, k, v, s FROM t WHERE {condition}"
    return Entry(f"CREATE INDEX ON t {definition}", needs=needs, unless=unless, probe=probe)


def _vector_index(method: str, parameters: str = "", unless: str = "") -> Entry:
    """PostgreSQL lacks pgvector. It indexes an array, and sorts by the distance in plain SQL."""
    x, y = "coalesce(k % 50, 9)", "v::int % 50"
    # A later change of a column's type must not make this a bigint[], which has no cast to vector.
    array = f"(CASE WHEN v IS NOT NULL THEN ARRAY[{x}, {y}]::real[] END)"
    return Entry(
        f"CREATE INDEX ON t /*isochron USING {method}*/ (({array} /*isochron ::vector(2)*/) "
        f"/*isochron vector_l2_ops*/) /*isochron {parameters}*/",
        unless=unless,
        probe=f"SELECT id, k, v, s FROM t ORDER BY /*isochron {array}::vector(2) <-> '[1,2]',*/ "
        f"({x} - 1) ^ 2 + ({y} - 2) ^ 2, id LIMIT 7",
    )


# The planner cannot estimate these bounds, and so takes the index even for all rows.
_ANY_NUMBER = "BETWEEN (SELECT -1000) AND (SELECT 1000)"
_ANY_TEXT = "BETWEEN (SELECT '') AND (SELECT 'zz')"
_PATH = "text2ltree(abs(k % 2)::text || '.' || abs(k % 5)::text)"
_ALL_TEXTS = f"SELECT id, s FROM t WHERE s {_ANY_TEXT}"

INDEXES = [
    _index("(v)", f"v {_ANY_NUMBER}"),
    _index("(k, v DESC)", f"k {_ANY_NUMBER}"),
    _index("(s DESC NULLS LAST)", f"s {_ANY_TEXT}"),
    Entry("CREATE INDEX ON t (k) INCLUDE (v)", probe=f"SELECT k, v FROM t WHERE k {_ANY_NUMBER}"),
    _index("(k) WHERE v > 2", f"k {_ANY_NUMBER} AND v > 2"),
    _index("(v) WHERE k IN (1, 2, 4)", f"v {_ANY_NUMBER} AND k IN (1, 2)"),
    _index("(k) WHERE s NOT IN ('Ab1', '3')", f"k {_ANY_NUMBER} AND s NOT IN ('Ab1', '3')"),
    _index("((v::bigint::sized)) WHERE k::parity = 1::bigint",
           "v::bigint::sized = 'high' AND k::parity = 1::bigint"),
    _index("((v + k))", f"v + k {_ANY_NUMBER}"),
    _index("(lower(s))", f"lower(s) {_ANY_TEXT}"),
    _index("(s COLLATE blind)", f"s COLLATE blind {_ANY_TEXT}"),
    _index("((s::citext))", "s::citext BETWEEN (SELECT ''::citext) AND (SELECT 'zz'::citext)"),
    _index("(s text_pattern_ops)", "s LIKE 'Ab%'", unless="collated"),
    _index(f"USING gist ({_PATH})", f"{_PATH} <@ '1' OR {_PATH} @> '0.2.x'"),
    _index(f"USING gist ((ARRAY[coalesce({_PATH}, '')]))", f"ARRAY[coalesce({_PATH}, '')] ~ '1.*'"),
    _index("USING bloom (id, k)", "k = 1"),
    _index("USING hash (k)", "k = 1"),
    _index("USING brin (v)", f"v {_ANY_NUMBER}"),
    _index("USING gin ((ARRAY[k, v::int]))", "ARRAY[k, v::int] && ARRAY[0, 1, 2, 3]"),
    _index("USING gin (s gin_trgm_ops)", "s LIKE '%b c%'"),
    _index("USING gin (to_tsvector('simple', s))", "to_tsvector('simple', s) @@ 'b'"),
    _index("USING gist (int8range(k, k + 2))", "int8range(k, k + 2) && int8range(1, 4)"),
    _index("USING gist (point(k, v))", "point(k, v) <@ box '(0,0),(3,5)'"),
    _index("USING gist (circle(point(k, v), 2))", "circle(point(k, v), 2) && circle '1,1,1'"),
    _index("USING gist (wordrange(s, s, '[]'))", "wordrange(s, s, '[]') && wordrange('a', 'b d')"),
    _index(
        "USING gist (multirange(int8range(k, k + 2)))",
        "multirange(int8range(k, k + 2)) && int8multirange('[0,1)', '[5,7)')",
    ),
    _index("((ROW(k, s)::couple))", "ROW(k, s)::couple = ROW(1, 'Ab1')::couple"),
    # These searches read all leaves, so they are exact.
    _vector_index("hnsw", unless="large"),
    _vector_index("ivfflat", "WITH (lists = 1)"),
    _index("(g)", f"g {_ANY_NUMBER}", needs="generated"),
    Entry(
        "CREATE INDEX ON member (id, w) /*isochron WITH (interleave_in = 't')*/",
        8, needs="members", unless="reloaded",  # A dump omits interleaving.
        probe="SELECT id, w FROM member WHERE id = 3 ORDER BY w",
    ),
    Entry(
        "CREATE INDEX ON t2 (v)",
        needs="partitioned", probe=f"SELECT * FROM t2 WHERE v {_ANY_NUMBER}",
    ),
    # PostgreSQL has no key across partitions. This one refuses only what the primary key does.
    Entry(
        "CREATE /*isochron UNIQUE*/ INDEX ON t ((-id)) /*isochron WITH (across_partitions)*/",
        3, needs="keyed partitioned", probe="SELECT id, k, v, s FROM t WHERE -id = -8",
    ),
    Entry(
        "CREATE INDEX folded ON t (fold(s))", 2, unless="folded", gives="folded",
        probe="SELECT id, s FROM t WHERE fold(s) IN (fold('Ab1'), fold('Ab6'), fold('b c2'))",
    ),
]

# pg_dump writes these predicates in other words.
LISTED = ["s IN ('Ab1', 'Ab6', 'b c2')", "s NOT IN ('Ab1', '3')", "s IS NOT DISTINCT FROM 'Ab1'"]

CONSTRAINTS: Entries = [
    Entry("ALTER TABLE t ADD CHECK ({v < 12 | v + k < 14}) { | NOT VALID}", gives="picky"),
    Entry(
        "{ALTER TABLE t ADD UNIQUE (s) | CREATE UNIQUE INDEX ON t (s) INCLUDE (v)}",
        2, unless="partitioned", gives="unique arbiter picky", probe=_ALL_TEXTS,
    ),
    Entry(
        "{CREATE UNIQUE INDEX ON t (lower(s)) | ALTER TABLE t ADD EXCLUDE (s WITH =)}",
        0.75, unless="partitioned", gives="unique picky", probe=_ALL_TEXTS,
    ),
    Entry(
        "CREATE UNIQUE INDEX ON t (s COLLATE blind)",
        0.25, unless="partitioned", gives="unique picky rival", probe=_ALL_TEXTS,
    ),
    Entry(
        "ALTER TABLE t ADD UNIQUE (s) DEFERRABLE { | INITIALLY DEFERRED}",
        unless="partitioned", gives="unique picky deferred postponed rival", probe=_ALL_TEXTS,
    ),
    *(
        Entry(
            f"CREATE UNIQUE INDEX ON t (s) WHERE {predicate}", 0.7, unless="partitioned listed",
            gives=f"unique picky listed listed{number}", probe=_ALL_TEXTS,
        )
        for number, predicate in enumerate(LISTED)
    ),
    Entry("CREATE UNIQUE INDEX ON t2 (s)", needs="partitioned", gives="unique picky"),
    Entry(
        "ALTER TABLE child ADD FOREIGN KEY (t_id) REFERENCES t (id) {referential_actions}",
        3, needs="keyed", unless="child dropping", gives="child picky", probe="TABLE child",
    ),
    Entry(
        "INSERT INTO child VALUES (1, 1); "
        "ALTER TABLE child ADD FOREIGN KEY (t_id) REFERENCES t (id) "
        "ON DELETE SET DEFAULT ON UPDATE {SET DEFAULT | RESTRICT} INITIALLY DEFERRED",
        0.3, needs="keyed", unless="child dropping", gives="child picky deferred postponed",
        probe="TABLE child",
    ),
    Entry(
        "ALTER TABLE t ADD FOREIGN KEY (k) REFERENCES kinds {referential_actions}",
        2, unless="kinds", gives="kinds picky", marks="key_of_t",
    ),
    Entry(
        "INSERT INTO member SELECT id, m FROM t, generate_series(1, 2) m WHERE id < 9 "
        "ON CONFLICT DO NOTHING",
        12, needs="members",
    ),
]

_ROW_TRIGGER = "CREATE TRIGGER {a | z}{n} {timing} {events} ON {t | t | {leaf}} FOR EACH ROW"
_TRIGGER = "CREATE TRIGGER {a | z}{n}"
_CHANGED = "TABLE AS changed EXECUTE FUNCTION log_changed()"
_SKIP = "EXECUTE FUNCTION skip_some()"

TRIGGERS: Entries = [
    Entry(f"{_ROW_TRIGGER} EXECUTE FUNCTION log_row()", 3),
    Entry(f"{_ROW_TRIGGER} EXECUTE FUNCTION log_view()", 2, unless="large"),
    _TRIGGER + " {timing} {events} ON t EXECUTE FUNCTION log_statement()",
    _TRIGGER + " {timing} UPDATE { | OF v | OF k, s} ON t FOR EACH ROW "
    "WHEN ({OLD.v IS DISTINCT FROM NEW.v | NEW.k > 1 | OLD.id % 2 = 0}) EXECUTE FUNCTION log_row()",
    Entry(
        _TRIGGER + " AFTER {INSERT ON t REFERENCING NEW | UPDATE ON t REFERENCING OLD"
        " | DELETE ON t REFERENCING OLD} " + _CHANGED,
        1.5,
    ),
    Entry(f"{_TRIGGER} AFTER UPDATE ON t REFERENCING NEW {_CHANGED}", 0.5, unless="partitioned"),
    Entry(f"{_TRIGGER} AFTER UPDATE ON t REFERENCING NEW {_CHANGED}", 0.5, needs="partitioned",
          gives="captured"),
    Entry(
        "CREATE CONSTRAINT TRIGGER c{n} AFTER {events} ON t INITIALLY DEFERRED FOR EACH ROW "
        "EXECUTE FUNCTION log_row()",
        gives="deferred",
    ),
    Entry(
        _TRIGGER + " BEFORE {INSERT OR UPDATE | INSERT | UPDATE} ON {t | {leaf}} FOR EACH ROW "
        "EXECUTE FUNCTION raise_v()",
        1.5, gives="picky",
    ),
    Entry(
        _TRIGGER + " BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION lower_s()",
        gives="picky",
    ),
    Entry(
        _TRIGGER + " BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION next_kind()",
        0.7, gives="picky",
    ),
    Entry(_TRIGGER + " {timing} {events} ON front EXECUTE FUNCTION log_statement()", needs="front"),
    Entry(f"{_ROW_TRIGGER} EXECUTE FUNCTION refuse_some()", 0.7, gives="picky"),
    Entry(f"{_ROW_TRIGGER} {_SKIP}", 0.7, unless="partitioned late_key", gives="picky skipping"),
    Entry(f"{_ROW_TRIGGER} {_SKIP}", needs="partitioned", unless="child late_key",
          gives="picky dropping skipping"),
    Entry(
        _TRIGGER + " BEFORE {UPDATE | DELETE} ON {t | {leaf}} FOR EACH ROW " + _SKIP,
        0.7, needs="partitioned", unless="late_key", gives="picky skipping",
    ),
    Entry(
        _TRIGGER + " BEFORE UPDATE ON t FOR EACH ROW "
        "EXECUTE FUNCTION suppress_redundant_updates_trigger()",
        0.3, gives="picky bytewise",
    ),
    Entry(
        _TRIGGER + " BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION copy_serial()",
        4, needs="serial",
    ),
    Entry(f"{_ROW_TRIGGER} EXECUTE FUNCTION touch_u()", 3, unless="large", probe="TABLE u"),
    Entry(
        _TRIGGER + " AFTER {INSERT | UPDATE} ON t FOR EACH ROW WHEN (pg_trigger_depth() = 0) "
        "EXECUTE FUNCTION touch_own()",
        unless="large instead", gives="picky",
    ),
    Entry(
        _TRIGGER + " BEFORE {UPDATE | DELETE} ON t FOR EACH ROW "
        "WHEN (pg_trigger_depth() = 0 AND OLD.id = 3) EXECUTE FUNCTION touch_own()",
        0.5, gives="picky",
    ),
    Entry(
        _TRIGGER + " {timing} UPDATE OR DELETE ON child FOR EACH ROW EXECUTE FUNCTION log_row()",
        2, needs="child",
    ),
]

_SECURE = "ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY p{n} ON t "

RIGHTS: Entries = [
    Entry(_SECURE + "USING ({visible})", 3, gives="rights picky"),
    Entry(_SECURE + "USING ({visible}) WITH CHECK ({visible})", gives="rights picky"),
    Entry(
        _SECURE + "USING (true); CREATE POLICY r{n} ON t AS RESTRICTIVE FOR "
        "{SELECT USING | UPDATE USING | DELETE USING | INSERT WITH CHECK} ({visible})",
        2, gives="rights picky",
    ),
    Entry(
        "ALTER TABLE t OWNER TO app, FORCE ROW LEVEL SECURITY; " + _SECURE + "USING ({visible})",
        0.7, unless="serial temporary", gives="rights picky",
    ),
    Entry(
        "ALTER TABLE u ENABLE ROW LEVEL SECURITY; CREATE POLICY p{n} ON u USING (id <> 2)",
        0.7, gives="rights",
    ),
    Entry(
        "REVOKE {UPDATE | INSERT | DELETE | SELECT} ON t FROM app; "
        "GRANT UPDATE (v), SELECT (id, k, v) ON t TO app",
        0.5, gives="rights picky",
    ),
]

TABLES: Tables = {
    "shape": SHAPES,
    "columns": COLUMNS,
    "size": SIZES,
    "front": FRONTS,
    "reload": [
        Entry("", 6),
        Entry(RELOAD, unless="temporary", gives="reloaded"),
        Entry(RELOAD, 8, needs="listed", unless="temporary", gives="reloaded"),
    ],
    "listed_rows": [Entry(text, needs=f"listed{number}") for number, text in enumerate(LISTED)],
    "statistics": ["", Entry("ANALYZE t, u", 2)],
    "settings": [
        Entry("", 5),
        "SET work_mem = '64kB'",
        "/*isochron SET isochron.online_build_rows = 5*/",
        "/*isochron SET isochron.isolation_levels = on*/; "
        "SET default_transaction_isolation = '{read committed | repeatable read}'",
    ],
    "trait": [
        Entry("{index}", 3),
        Entry("{constraint}", 2.5),
        Entry("{trigger}", 4, gives="triggered"),
        Entry("{rights}", 2.5),
    ],
    "index": INDEXES,
    "constraint": CONSTRAINTS,
    "trigger": TRIGGERS,
    "rights": RIGHTS,
    "v_type": [Entry("int", 5), "bigint", Entry("modest", gives="picky")],
    "s_type": [
        Entry("text", 4),
        "varchar(200)",
        Entry('text COLLATE {"en-x-icu" | numeral}', 2, gives="collated"),
    ],
    "leaf": [
        Entry("t", unless="partitioned"),
        Entry("{t1 | t2}", needs="partitioned"),
        Entry("{t1 | t2}", needs="inherited"),
    ],
    "timing": ["BEFORE", "AFTER"],
    "events": ["INSERT", "UPDATE", "DELETE", Entry("INSERT OR UPDATE OR DELETE", 5)],
    "referential_actions": ["ON DELETE {reaction} ON UPDATE {reaction} {deferral}"],
    "reaction": [
        Entry("CASCADE", 4),
        Entry("SET NULL", 2),
        Entry("SET DEFAULT", marks="defaulted"),
        "NO ACTION",
        "RESTRICT",
    ],
    "deferral": [
        Entry("", 2),
        Entry("INITIALLY DEFERRED", unless="defaulted key_of_t", gives="deferred postponed"),
        Entry("INITIALLY DEFERRED", needs="key_of_t", unless="defaulted skipping",
              gives="deferred postponed late_key"),
    ],
    "visible": ["k > 1", "k < 3 OR k IS NULL", "v < 4", "k IN (SELECT y.k FROM u y)"],
}


def _function(head: str, body: str) -> str:
    return f"CREATE FUNCTION {head} LANGUAGE plpgsql AS $$ BEGIN {body}; END $$"


def _trigger(name: str, body: str) -> str:
    ending = "IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW"
    return _function(f"{name}() RETURNS trigger", f"{body}; {ending}")


_EVENT = "concat_ws(' ', TG_NAME, TG_OP, TG_TABLE_NAME, OLD, NEW)"

# A script creates an object before the first statement that names it.
OBJECTS = {
    "u": "CREATE {temp}TABLE u (id int PRIMARY KEY, k int, v int, s text); INSERT INTO u VALUES "
    "(1, 1, 0, 'Ab'), (2, 2, 0, 'Ab1'), (3, 1, 3, '3'), (4, NULL, 1, NULL), (8, 3, NULL, 'b')",
    "child": "CREATE {temp}TABLE child (id int PRIMARY KEY, t_id int DEFAULT 1); "
    "INSERT INTO child SELECT id, id FROM t WHERE id IN (2, 3, 5, 8, 11)",
    "kinds": "CREATE {temp}TABLE kinds (id int PRIMARY KEY); "
    "INSERT INTO kinds SELECT generate_series(0, 5)",
    "log": "CREATE TABLE log (n serial, what text, seen text)",
    "ticks": "CREATE SEQUENCE ticks",
    "modest": "CREATE DOMAIN modest AS int CHECK (VALUE < 40)",
    "wordrange": 'CREATE TYPE wordrange AS RANGE (subtype = text, collation = "en-x-icu")',
    "couple": "CREATE TYPE couple AS (a bigint, b text)",
    "numeral": "CREATE COLLATION numeral (provider = icu, locale = 'en@colNumeric=yes')",
    "blind": "CREATE COLLATION blind "
    "(provider = icu, locale = 'en@colStrength=secondary', deterministic = false)",
    "fold": _function("fold(s text) RETURNS text IMMUTABLE", "RETURN upper(s)"),
    "twice": "CREATE FUNCTION twice(a bigint) RETURNS bigint IMMUTABLE RETURN a + a",
    "parity": "CREATE DOMAIN parity AS bigint; "
    "CREATE FUNCTION parity_eq(a parity, b bigint) RETURNS bool IMMUTABLE LANGUAGE plpgsql "
    "AS $$ BEGIN RETURN (a - coalesce(b, 0)) % 2 = 0; END $$; "
    "CREATE OPERATOR = (LEFTARG = parity, RIGHTARG = bigint, FUNCTION = parity_eq)",
    "sized": "CREATE TYPE sized AS ENUM ('low', 'high'); CREATE FUNCTION to_sized(a bigint) "
    "RETURNS sized IMMUTABLE RETURN CASE WHEN a > 2 THEN 'high'::sized ELSE 'low' END; "
    "CREATE CAST (bigint AS sized) WITH FUNCTION to_sized",
    "v_of": "CREATE FUNCTION v_of(a bigint) RETURNS bigint STABLE LANGUAGE sql "
    "AS $$ SELECT v FROM t WHERE id = a $$",
    "of_kind": "CREATE FUNCTION of_kind(a bigint) RETURNS SETOF u STABLE LANGUAGE sql "
    "AS $$ SELECT * FROM u WHERE k = a $$",
    "from_id": "CREATE FUNCTION from_id(a bigint) RETURNS TABLE (id int, k int, v bigint, s text) "
    "STABLE LANGUAGE sql AS $$ SELECT id, k, v, s FROM t WHERE a IS NULL OR id >= a $$",
    "same": _function("same(a int) RETURNS int STABLE", "RETURN a"),
    "take": _function(
        "take(a bigint) RETURNS int", "INSERT INTO log (what) VALUES ('take ' || a); RETURN a"
    ),
    "rows_now": _function("rows_now() RETURNS int", "RETURN (SELECT count(*) FROM t)"),
    "rows_before": _function("rows_before() RETURNS int STABLE", "RETURN (SELECT count(*) FROM t)"),
    "next_v": "CREATE FUNCTION next_v() RETURNS int LANGUAGE sql "
    "AS $$ SELECT max(v)::int + 1 FROM t $$",
    "run": _function("run(command text, a int) RETURNS int", "EXECUTE command; RETURN a"),
    "log_row": _trigger("log_row", f"INSERT INTO log (what) VALUES ({_EVENT})"),
    "log_view": _trigger(
        "log_view",
        f"INSERT INTO log (what, seen) SELECT {_EVENT}, concat(count(*), ' ', sum(v)) FROM t",
    ),
    "log_statement": _trigger(
        "log_statement",
        "INSERT INTO log (what, seen) SELECT TG_NAME || TG_OP, count(*) FROM t",
    ),
    "log_changed": _trigger(
        "log_changed",
        "INSERT INTO log (what) "
        "SELECT concat_ws(' ', TG_NAME, count(*), sum(id), sum(v), min(s)) FROM changed",
    ),
    "raise_v": _trigger("raise_v", "NEW.v := NEW.v + 1"),
    "lower_s": _trigger("lower_s", "NEW.s := lower(NEW.s)"),
    "next_kind": _trigger("next_kind", "NEW.k := (NEW.k + 1) % 5"),
    "skip_some": _trigger(
        "skip_some", "IF coalesce(NEW.id, OLD.id) % 3 = 0 THEN RETURN NULL; END IF"
    ),
    "refuse_some": _trigger("refuse_some", "IF NEW.v = 7 OR OLD.id = 9 THEN RAISE 'no'; END IF"),
    "copy_serial": _trigger("copy_serial", "NEW.v := currval('t_n_seq') % 7"),
    "touch_u": _trigger("touch_u", "UPDATE u SET v = v + 1 WHERE id = coalesce(NEW.k, OLD.k)"),
    "touch_own": _trigger(
        "touch_own", "UPDATE t SET v = v - 1 WHERE id = coalesce(NEW.id, OLD.id)"
    ),
    "pass_on": _trigger(
        "pass_on",
        "IF TG_OP = 'INSERT' THEN INSERT INTO t (id, k, v, s) SELECT NEW.*; "
        "ELSIF TG_OP = 'DELETE' THEN DELETE FROM t WHERE id = OLD.id; "
        "ELSE UPDATE t SET id = NEW.id, k = NEW.k, v = NEW.v, s = NEW.s WHERE id = OLD.id; END IF",
    ),
}
