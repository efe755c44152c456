"""The objects of the matrix, the kinds of table, and the rights that the role "worker" can lose.

Each kind of table has a schema with the same objects. `{k}` stands for that schema.
"""

import re
from typing import NamedTuple

PLAIN, VIEWED, TEMPORARY = "plain", "viewed", "pg_temp"
STORED_KINDS = [PLAIN, "partitioned", "interleaved", VIEWED]
KINDS = [*STORED_KINDS, TEMPORARY]
_SCHEMAS = ", ".join(["s", *STORED_KINDS])

# The worker has privileges on the table t and on some columns of c. It owns o through "keeper".
_COLUMNS = {
    "t": "id int PRIMARY KEY, a int, b int",
    "c": "id int PRIMARY KEY, a int, b int DEFAULT nextval('s.q')",
    "o": "id int PRIMARY KEY, a int",
}

SHARED_OBJECTS = f"""
CREATE EXTENSION vector;
CREATE ROLE worker LOGIN CREATEROLE REPLICATION;
CREATE ROLE keeper; CREATE ROLE extra; CREATE ROLE heir; CREATE ROLE leaver; CREATE ROLE viewer;
GRANT keeper, heir, leaver, pg_read_all_stats TO worker;
CREATE SCHEMA s; {"".join(f"CREATE SCHEMA {kind};" for kind in STORED_KINDS)}
CREATE SCHEMA own AUTHORIZATION keeper; CREATE SCHEMA left_over AUTHORIZATION leaver;
GRANT ALL ON SCHEMA {_SCHEMAS} TO worker, heir;
GRANT CREATE ON DATABASE isochron TO worker;
GRANT SET ON PARAMETER session_replication_role TO worker;
CREATE TABLE interleaved.parent (id int PRIMARY KEY);
CREATE TABLE s.left_over (id int); ALTER TABLE s.left_over OWNER TO leaver;
CREATE FUNCTION s.left_over() RETURNS int RETURN 1; ALTER FUNCTION s.left_over OWNER TO leaver;
CREATE TYPE s.mood AS ENUM ('ok'); CREATE COLLATION s.bytes FROM "C";
CREATE SEQUENCE s.q; GRANT ALL ON s.q TO worker;
CREATE SEQUENCE s.used; GRANT SELECT ON s.used TO worker WITH GRANT OPTION;
CREATE FUNCTION s.f(int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
CREATE FUNCTION public.inlined() RETURNS int LANGUAGE sql AS 'SELECT s.f(1)';
CREATE FUNCTION s.step(int, int) RETURNS int LANGUAGE sql AS 'SELECT $2';
CREATE AGGREGATE s.last(int) (SFUNC = s.step, STYPE = int);
CREATE OPERATOR s.## (FUNCTION = s.f, RIGHTARG = int);
ALTER OPERATOR s.## (NONE, int) OWNER TO keeper;
CREATE TYPE s.oe AS ENUM ('1'); ALTER TYPE s.oe OWNER TO keeper;
CREATE CAST (int AS s.oe) WITH INOUT;
CREATE FUNCTION s.tg() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE FUNCTION s.as_heir() RETURNS int LANGUAGE plpgsql SET role = heir AS 'BEGIN RETURN 1; END';
CREATE PROCEDURE s.idle(int) LANGUAGE plpgsql AS 'BEGIN END';
CREATE VIEW s.ov AS SELECT 1 AS one; ALTER VIEW s.ov OWNER TO keeper;
CREATE DOMAIN s.od AS int; ALTER DOMAIN s.od OWNER TO keeper;
CREATE SEQUENCE s.oq; ALTER SEQUENCE s.oq OWNER TO keeper;
CREATE FUNCTION s.of() RETURNS int RETURN 1; ALTER FUNCTION s.of() OWNER TO keeper"""

# These follow the objects of the kinds.
LAST_OBJECTS = """
GRANT TRIGGER ON partitioned.t0, partitioned.t10 TO worker;
CREATE TABLE s.elder (id int, a int); CREATE TABLE s.younger (b int) INHERITS (s.elder);
INSERT INTO s.younger VALUES (1, 1, 1); ALTER TABLE s.elder OWNER TO keeper;
CREATE MATERIALIZED VIEW s.m AS SELECT a FROM plain.t; ALTER TABLE s.m OWNER TO keeper"""

_OBJECTS_OF_A_KIND = """
CREATE VIEW {k}.v AS SELECT id, a FROM {k}.t; ALTER VIEW {k}.v OWNER TO extra;
CREATE VIEW {k}.i WITH (security_invoker) AS SELECT id, a FROM {k}.t;
CREATE FUNCTION {k}.g() RETURNS int LANGUAGE sql AS 'SELECT max(a) FROM {k}.t';
CREATE PROCEDURE {k}.p() LANGUAGE sql AS 'UPDATE {k}.t SET a = 2';
CREATE INDEX oi ON {k}.o{rows} (a); CREATE POLICY op ON {k}.o{rows} USING (true);
CREATE INDEX ON {k}.t{rows} USING ivfflat ((ARRAY[coalesce(a, 0)]::vector(1)));
CREATE INDEX ON {k}.c{rows} USING ivfflat ((ARRAY[coalesce(a, 0)]::vector(1)));
ALTER TABLE {k}.o OWNER TO keeper;
GRANT ALL ON {k}.t, {k}.v, {k}.i TO worker;
GRANT ALL ON {k}.t TO extra; GRANT SELECT ON {k}.t TO keeper;
GRANT SELECT (id, a), INSERT (id, a), UPDATE (a, b), REFERENCES (id) ON {k}.c TO worker;
CREATE POLICY adding ON {k}.t{rows} FOR INSERT WITH CHECK (id <> 2);
CREATE POLICY seeing ON {k}.t{rows} FOR SELECT USING (b IS DISTINCT FROM 0);
CREATE POLICY changing ON {k}.t{rows} FOR UPDATE USING (b IS DISTINCT FROM 0);
"""

FIRST_ROWS = """DELETE FROM {k}.t{rows}; DELETE FROM {k}.c{rows};
INSERT INTO {k}.t{rows} VALUES (1, 1, 0), (11, 1, 1); INSERT INTO {k}.c{rows} VALUES (11, 1, 1)"""


def of_kind(text: str, kind: str) -> str:
    """Fills in the schema. `{rows}` turns the name of a view into that of its table."""
    return text.replace("{k}", kind).replace("{rows}", "_rows" if kind == VIEWED else "")


def _table(kind: str, name: str) -> str:
    table = f"{kind}.{name}"
    definition = f"CREATE TABLE {table}{{rows}} ({_COLUMNS[name]})"
    if kind == "interleaved":
        return f"{definition} WITH (interleave_in = 'parent');"
    if kind == "partitioned":
        owner = "keeper" if name == "o" else "isochron"
        return f"{definition} PARTITION BY RANGE (id);" + "".join(
            f"CREATE TABLE {table}{start} PARTITION OF {table} FOR VALUES FROM ({start}) TO "
            f"({start + 10}); ALTER TABLE {table}{start} OWNER TO {owner};" for start in (0, 10))
    if kind == VIEWED:
        return (f"{definition}; CREATE VIEW {table} AS TABLE {table}_rows;"
                f"ALTER VIEW {table} OWNER TO viewer; GRANT ALL ON {table}_rows TO viewer;")
    return f"{definition};"


def objects_of(kind: str) -> str:
    tables = "".join(_table(kind, name) for name in _COLUMNS)
    return of_kind(tables + _OBJECTS_OF_A_KIND + FIRST_ROWS, kind)


class Right(NamedTuple):
    name: str
    take: str
    give: str


def _revoked(name: str, *privileges: str) -> Right:
    take = "; ".join(f"REVOKE {one}" for one in privileges)
    return Right(name, take, re.sub(r"\bFROM\b", "TO", take.replace("REVOKE", "GRANT")))


def _attribute(name: str) -> Right:
    return Right(name.lower(), f"ALTER ROLE worker NO{name}", f"ALTER ROLE worker {name}")


NOTHING = Right("nothing", "", "")
# PostgreSQL has no such privileges.
THE_PAST = _revoked("past", "SET ON PARAMETER isochron.read_timestamp FROM PUBLIC")
PLACING = _revoked("placing", "SET ON PARAMETER isochron.placement FROM PUBLIC")

RIGHTS = [
    NOTHING,
    _revoked("select", "SELECT ON {k}.t FROM worker, keeper"),
    _revoked("insert", "INSERT ON {k}.t FROM worker"),
    _revoked("update", "UPDATE ON {k}.t FROM worker"),
    _revoked("delete", "DELETE ON {k}.t FROM worker"),
    _revoked("truncate", "TRUNCATE ON {k}.t FROM worker"),
    _revoked("references", "REFERENCES ON {k}.t FROM worker",
             "REFERENCES (id) ON {k}.c FROM worker"),
    _revoked("trigger", "TRIGGER ON {k}.t FROM worker"),
    _revoked("partition-trigger", "TRIGGER ON partitioned.t10 FROM worker"),
    _revoked("writes", "UPDATE, DELETE, TRUNCATE ON {k}.t FROM worker"),
    _revoked("select-id", "SELECT (id) ON {k}.c FROM worker"),
    _revoked("select-a", "SELECT (a) ON {k}.c FROM worker"),
    _revoked("insert-a", "INSERT (a) ON {k}.c FROM worker"),
    _revoked("update-a", "UPDATE (a) ON {k}.c FROM worker"),
    _revoked("view-select", "SELECT ON {k}.v, {k}.i FROM worker"),
    _revoked("view-writes", "INSERT, UPDATE, DELETE ON {k}.v, {k}.i FROM worker"),
    _revoked("view-owner-select", "SELECT ON {k}.t FROM extra"),
    _revoked("view-owner-writes", "INSERT, UPDATE, DELETE, TRUNCATE ON {k}.t FROM extra"),
    _revoked("sequence-select", "SELECT ON s.q FROM worker"),
    _revoked("sequence-update", "UPDATE ON s.q FROM worker"),
    _revoked("sequence-draw", "USAGE, UPDATE ON s.q FROM worker"),
    _revoked("sequence-read", "USAGE, SELECT ON s.q FROM worker"),
    Right("grant-option", "REVOKE SELECT ON s.used FROM worker",
          "GRANT SELECT ON s.used TO worker WITH GRANT OPTION"),
    _revoked("schema-usage", f"USAGE ON SCHEMA {_SCHEMAS} FROM worker, heir"),
    _revoked("schema-create", f"CREATE ON SCHEMA {_SCHEMAS} FROM worker, heir"),
    _revoked("database-create", "CREATE ON DATABASE isochron FROM worker"),
    _revoked("temporary", "TEMPORARY ON DATABASE isochron FROM PUBLIC"),
    _revoked("execute", "EXECUTE ON ALL ROUTINES IN SCHEMA s FROM PUBLIC",
             "EXECUTE ON ROUTINE {k}.g, {k}.p FROM PUBLIC"),
    _revoked("built-in", "EXECUTE ON FUNCTION md5(text) FROM PUBLIC"),
    _revoked("type", "USAGE ON TYPE s.mood FROM PUBLIC"),
    _revoked("language", "USAGE ON LANGUAGE plpgsql FROM PUBLIC"),
    _revoked("parameter", "SET ON PARAMETER session_replication_role FROM worker"),
    _revoked("ownership", "keeper, leaver FROM worker"),
    _revoked("membership", "heir FROM worker"),
    _revoked("statistics", "pg_read_all_stats FROM worker"),
    _attribute("INHERIT"),
    _attribute("CREATEROLE"),
    Right("policy", "ALTER TABLE {k}.t{rows} ENABLE ROW LEVEL SECURITY",
          "ALTER TABLE {k}.t{rows} DISABLE ROW LEVEL SECURITY"),
    THE_PAST,
    PLACING,
]
