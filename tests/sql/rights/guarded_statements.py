"""The statements of the matrix. granted_objects.py has the objects that they name."""

import re
from typing import NamedTuple

from granted_objects import TEMPORARY, VIEWED

READ, WRITE, OTHER = "read", "write", "other"


class Statement(NamedTuple):
    text: str
    sort: str  # READ may run in the past. READ and WRITE may be forwarded.
    unless: tuple[str, ...] = ()  # The kinds of table and the arrivals that cannot run it.
    stand_in: str = ""  # What PostgreSQL runs in its place. It needs the same rights.
    places: bool = False  # It also needs the privilege for placing.
    never: bool = False  # The worker may not run it even with all its rights.


def is_query(text: str) -> bool:
    return re.match(r"SELECT|WITH", text) is not None


def has_count(text: str) -> bool:
    """Whether the statement is planned, and its tag has a number of rows."""
    return re.match(r"SELECT|WITH|INSERT|UPDATE|DELETE|MERGE", text) is not None


def needs_block(text: str) -> bool:
    return re.match(r"LOCK|DECLARE|SET LOCAL", text) is not None


def _each(sort: str, lines: str, *unless: str) -> list[Statement]:
    """Makes a statement of each line. An indented line continues the one before."""
    return [Statement(text, sort, unless) for text in re.sub(r"\n +", " ", lines).split("\n")[1:]]


_READS = _each(READ, """
SELECT * FROM {k}.t
SELECT count(*) FROM {k}.c
SELECT id FROM {k}.c WHERE a > 0
SELECT (SELECT max(a) FROM {k}.t)
WITH w AS (SELECT a FROM {k}.c) SELECT 1 FROM w
SELECT * FROM {k}.v
SELECT * FROM {k}.i
SELECT s.f(1)
SELECT * FROM ROWS FROM (s.f(1), json_to_record('{}') AS (m s.mood))
WITH RECURSIVE r (n) AS (SELECT 1 UNION SELECT id FROM {k}.t, r) CYCLE n SET c USING p TABLE r
SELECT inlined()
SELECT OPERATOR(s.##) 1
SELECT {k}.g()
SELECT s.last(a) FROM {k}.t
SELECT md5(a::text) FROM {k}.t
SELECT 'ok'::s.mood
SELECT * FROM json_to_record('{}') x (m s.mood)
SELECT 's.q'::regclass
SELECT 's.mood'::regtype
SELECT 's.f'::regproc
SELECT 'a' COLLATE s.bytes
EXPLAIN SELECT * FROM {k}.t
CALL s.idle(s.f(1))
DO 'BEGIN PERFORM FROM {k}.t; END'""") + _each(READ, """
SELECT id FROM {k}.t WHERE xmin <> 0
SELECT id FROM {k}.c TABLESAMPLE system (100)
SELECT * FROM {k}.t TABLESAMPLE bernoulli (100) REPEATABLE (s.f(1))""", VIEWED) + [
    Statement("SELECT * FROM {k}.c", READ, never=True),
    *(Statement(f"SELECT id FROM {table} ORDER BY ARRAY[coalesce(a, 0)]::vector(1) <-> '[1]'"
                " LIMIT 2", READ, stand_in=f"SELECT id FROM {table} ORDER BY a LIMIT 2")
      for table in ("{k}.t", "{k}.c")),
    Statement("SELECT s.as_heir()", READ, ("definer",)),
    Statement("SELECT count(*) FROM isochron.jobs", READ,
              stand_in="SELECT count(*) FROM pg_shmem_allocations"),
]

_WRITES = _each(WRITE, """
SELECT id FROM {k}.t FOR UPDATE
SELECT 1 FROM {k}.t, {k}.c FOR SHARE OF c
SELECT * FROM (SELECT id FROM {k}.t) x FOR KEY SHARE
SELECT * FROM {k}.v FOR UPDATE
INSERT INTO {k}.t VALUES (2)
INSERT INTO {k}.t VALUES (2) RETURNING id
INSERT INTO {k}.t VALUES (1) ON CONFLICT DO NOTHING
INSERT INTO {k}.t VALUES (1) ON CONFLICT (id) DO NOTHING
INSERT INTO {k}.t VALUES (1) ON CONFLICT (id) DO UPDATE SET a = 5
INSERT INTO {k}.c VALUES (1, 1)
INSERT INTO {k}.c VALUES (unnest(ARRAY[1, 2]), 1)
INSERT INTO {k}.c (id) SELECT id + 1 FROM {k}.t
INSERT INTO {k}.c VALUES (11, 1) ON CONFLICT (id) DO UPDATE SET a = excluded.a
UPDATE {k}.t SET a = 2
UPDATE {k}.t SET a = b
UPDATE {k}.c SET a = 1 WHERE id = 11
UPDATE {k}.c SET b = t.b FROM {k}.t
DELETE FROM {k}.t
DELETE FROM {k}.t WHERE id = 1
WITH gone AS (DELETE FROM {k}.t RETURNING 1) SELECT * FROM gone
INSERT INTO {k}.v VALUES (2)
UPDATE {k}.v SET a = 2
UPDATE {k}.v SET a = 2 WHERE id = 1
DELETE FROM {k}.i
CALL {k}.p()
SELECT nextval('s.q')""") + _each(WRITE, """
MERGE INTO {k}.t USING (VALUES (1), (2)) y (k) ON id = k WHEN MATCHED THEN UPDATE SET a = 2
  WHEN NOT MATCHED AND k = 2 THEN INSERT VALUES (k)""", VIEWED)

_COMMANDS = _each(OTHER, """
EXPLAIN DELETE FROM {k}.t
LOCK {k}.t IN ACCESS SHARE MODE
LOCK {k}.t IN ROW EXCLUSIVE MODE
LOCK {k}.t
LOCK {k}.v
SELECT setval('s.q', 5)
SELECT last_value FROM s.q
SELECT pg_sequence_last_value('s.q')
SELECT pg_stat_get_tuples_inserted('{k}.t'::regclass)
SELECT pg_describe_object(1259, '{k}.t'::regclass, 1)
SET LOCAL session_replication_role = replica
REFRESH MATERIALIZED VIEW s.m
ANALYZE {k}.o""") + _each(OTHER, """
DECLARE k CURSOR FOR SELECT * FROM {k}.t""", "plpgsql") + _each(OTHER, """
SET LOCAL ROLE heir""", "definer") + _each(OTHER, """
TRUNCATE {k}.t
REINDEX INDEX {k}.oi""", VIEWED, "partitioned") + [
    Statement("SELECT count(*) FROM isochron.table_history('plain.t')", OTHER,
              stand_in="SELECT count(*) FROM pg_ls_dir('.')", never=True),
]

_COPIES = [
    Statement(text, sort, ("bound", "sql", "plpgsql", "definer", "trigger", "job", "console",
                           "deferred", *unless))
    for text, sort, *unless in [
        ("COPY (SELECT a FROM {k}.t) TO STDOUT", READ),
        ("COPY {k}.c (id, a) TO STDOUT", READ, VIEWED, "partitioned"),
        ("COPY {k}.c (id, a) FROM STDIN", OTHER, VIEWED),
    ]
]

_DEFINITIONS = _each(OTHER, """
CREATE TABLE s.n (m s.mood)
CREATE TABLE own.n (LIKE {k}.t)
CREATE TABLE own.n () INHERITS (s.elder)
ALTER TABLE plain.o INHERIT s.elder
UPDATE s.elder SET a = id
CREATE TABLE s.n AS SELECT * FROM {k}.t
CREATE TEMPORARY TABLE n ()
CREATE OR REPLACE VIEW s.ov AS SELECT 2 AS one
CREATE SEQUENCE s.n
CREATE TYPE s.n AS (a int)
CREATE DOMAIN own.n AS s.mood
CREATE TYPE own.n AS RANGE (subtype = int, multirange_type_name = s.n)
CREATE FUNCTION s.n() RETURNS int LANGUAGE plpgsql AS 'BEGIN END'
CREATE OR REPLACE FUNCTION s.of() RETURNS int RETURN 2
CREATE AGGREGATE own.n(int) (SFUNC = s.step, STYPE = int)
CREATE AGGREGATE own.n(int) (SFUNC=int4pl, STYPE=int, MSFUNC=s.step, MINVFUNC=s.step, MSTYPE=int)
CREATE OPERATOR own.## (FUNCTION = s.f, RIGHTARG = int)
CREATE CAST (s.oe AS s.mood) WITH INOUT
ALTER OPERATOR s.## (NONE, int) SET SCHEMA own
ALTER OPERATOR s.## (NONE, int) OWNER TO heir
DROP OPERATOR s.## (NONE, int)
DROP CAST (int AS s.oe)
CREATE SCHEMA n
CREATE SCHEMA n AUTHORIZATION heir
CREATE SCHEMA n CREATE TABLE n (LIKE {k}.t)
CREATE EXTENSION pgcrypto SCHEMA own
CREATE EXTENSION ltree SCHEMA own
CREATE ROLE newcomer
ALTER TABLE {k}.o RENAME TO n
ALTER INDEX plain.oi RENAME TO n
ALTER SEQUENCE s.oq RESTART
ALTER DOMAIN s.od SET NOT NULL
ALTER FUNCTION s.of() STABLE
ALTER SCHEMA own RENAME TO n
ALTER ROLE extra LOGIN
ALTER ROLE extra SET work_mem = '1MB'
ALTER DEFAULT PRIVILEGES FOR ROLE heir GRANT SELECT ON TABLES TO extra
COMMENT ON SCHEMA own IS 'x'
COMMENT ON ROLE extra IS 'x'
GRANT SELECT ON s.used TO extra
GRANT SELECT ON {k}.o TO extra
GRANT extra TO heir
DROP VIEW s.ov
DROP DOMAIN s.od
DROP FUNCTION s.of()
DROP SCHEMA own
REASSIGN OWNED BY leaver TO heir
DROP OWNED BY leaver""") + _each(OTHER, """
CREATE INDEX ON {k}.o (id, a)
CREATE TRIGGER n BEFORE INSERT ON {k}.t FOR EACH ROW EXECUTE FUNCTION s.tg()
CREATE POLICY n ON {k}.o USING (true)
ALTER TABLE {k}.o ADD m s.mood
ALTER TABLE {k}.o ENABLE ROW LEVEL SECURITY
ALTER POLICY op ON {k}.o USING (false)
COMMENT ON TABLE {k}.o IS 'x'
DROP TABLE {k}.o
DROP INDEX {k}.oi
DROP POLICY op ON {k}.o""", VIEWED) + _each(OTHER, """
CREATE TABLE own.n (id int REFERENCES {k}.t)
CREATE TABLE own.n (id int REFERENCES {k}.c)""", VIEWED, TEMPORARY) + _each(OTHER, """
CREATE VIEW own.n AS SELECT * FROM {k}.t
ALTER TABLE {k}.o SET SCHEMA own
ALTER TABLE {k}.o OWNER TO heir""", TEMPORARY) + _each(OTHER, """
CREATE FUNCTION own.n() RETURNS int SET role = heir RETURN 1""", "definer") + [
    Statement("CREATE EXTENSION pgstattuple SCHEMA own", OTHER, never=True),
    Statement("CREATE EXTENSION moddatetime SCHEMA own", OTHER, never=True),
    Statement("ALTER TABLE s.elder ADD n int", OTHER, never=True),
    Statement("SELECT id FROM s.younger", READ, never=True),
    Statement("ALTER TABLE {k}.t ADD n int", OTHER, (VIEWED,), never=True),
    Statement("ALTER TABLE {k}.o SET (replicas = 1)", OTHER, (VIEWED, "partitioned", "interleaved"),
              stand_in="ALTER TABLE {k}.o SET (fillfactor = 50)", places=True),
    Statement("CREATE TEMPORARY TABLE n (id int PRIMARY KEY) WITH (split_at = '(1)')", OTHER,
              stand_in="CREATE TEMPORARY TABLE n (id int PRIMARY KEY)", places=True),
]

STATEMENTS = _READS + _WRITES + _COMMANDS + _COPIES + _DEFINITIONS
