-- What make_fixture.py stores since release 0.3.0, in the database app. features_3.slt uses all of
-- it. Each paragraph is a transaction.
CREATE EXTENSION vector; CREATE EXTENSION ltree; CREATE EXTENSION bloom;
CREATE EXTENSION earthdistance CASCADE; CREATE EXTENSION moddatetime

-- Types, and keys on them.
CREATE TYPE span AS RANGE (subtype = float8);
CREATE TYPE corner AS (x int, y text);
CREATE TABLE newer_types (
  corner corner PRIMARY KEY, lsn pg_lsn UNIQUE, wide_id xid8, id xid, place tid, cost money,
  mac macaddr8, page xml, snapshot pg_snapshot, span span, spans span_multirange,
  days datemultirange, half halfvec(2), sparse sparsevec(3), name information_schema.sql_identifier,
  word text COLLATE "en_US.utf8", changed timestamptz);
CREATE TRIGGER stamp BEFORE UPDATE ON newer_types FOR EACH ROW
  EXECUTE FUNCTION moddatetime(changed);
CREATE TABLE plots (id int PRIMARY KEY, area box, centre point, outline polygon, room cube,
                    path ltree, EXCLUDE USING gist (area WITH &&));
CREATE INDEX ON plots USING gist (room);
CREATE INDEX ON plots USING gist (path);
CREATE TABLE flags (a int, b int);
CREATE INDEX ON flags USING bloom (a, b) WITH (length = 80)

INSERT INTO newer_types VALUES (
  (1, 'a'), '16/B374D848', '18446744073709551615', '7', '(1,2)', 12.5, '08:00:2b:01:02:03:04:05',
  '<a>b</a>', '10:20:12,15', '[1.5,2)', '{[1,2), [3,4)}', '{[2024-01-01,2024-02-01)}', '[1,0.5]',
  '{2:4}/3', 'n', 'Zebra', '2001-01-01');
INSERT INTO plots VALUES (1, '(0,0),(2,2)', '(1,1)', '((0,0),(2,0),(0,2))', '(1,2,3)', 'top.left'),
                         (2, '(5,5),(6,6)', '(5,6)', NULL, '(7,8,9)', 'other.right');
INSERT INTO flags SELECT n, n % 7 FROM generate_series(1, 30) n

-- A vector index. It has several leaves from 1,000 rows on.
CREATE TABLE embedded (id int PRIMARY KEY, v vector(3));
INSERT INTO embedded SELECT n, ARRAY[n % 10, n / 10 % 10, n / 100] FROM generate_series(0, 1199) n

CREATE INDEX embedded_near ON embedded USING hnsw (v vector_l2_ops) WITH (m = 8);
CREATE FUNCTION plan_of(query text) RETURNS text LANGUAGE plpgsql AS $$
  DECLARE line text; plan text = ''; BEGIN
  FOR line IN EXECUTE 'EXPLAIN ' || query LOOP plan = plan || line; END LOOP;
  RETURN plan; END $$

-- Inheritance, and a key across partitions.
CREATE TABLE animals (id int, legs int CHECK (legs >= 0));
CREATE TABLE birds (wings int) INHERITS (animals);
INSERT INTO animals VALUES (1, 4); INSERT INTO birds VALUES (2, 2, 2);
CREATE TABLE members (region text, id int, PRIMARY KEY (region, id)) PARTITION BY LIST (region);
CREATE TABLE members_eu PARTITION OF members FOR VALUES IN ('eu');
CREATE TABLE members_us PARTITION OF members FOR VALUES IN ('us');
ALTER TABLE members ADD UNIQUE (id) WITH (across_partitions = true);
INSERT INTO members VALUES ('eu', 1)

-- An operator, a cast, a moving mode, and definitions with newer clauses.
CREATE FUNCTION apart(int, int) RETURNS int IMMUTABLE RETURN abs($1 - $2);
CREATE OPERATOR <~> (FUNCTION = apart, LEFTARG = int, RIGHTARG = int, COMMUTATOR = <~>);
CREATE FUNCTION x_of(corner) RETURNS int IMMUTABLE RETURN $1.x;
CREATE CAST (corner AS int) WITH FUNCTION x_of;
CREATE FUNCTION enter(text, int) RETURNS text STRICT RETURN $1 || '+' || $2::text;
CREATE FUNCTION leave(text, int) RETURNS text STRICT RETURN $1 || '-' || $2::text;
CREATE AGGREGATE trace(int) (stype = text, sfunc = enter, initcond = 'plain', mstype = text,
                             msfunc = enter, minvfunc = leave, minitcond = 'moving');
CREATE VIEW newer_clauses AS
  WITH RECURSIVE r (n) AS (VALUES (1) UNION ALL SELECT n % 2 + 1 FROM r) CYCLE n SET again USING way
  SELECT (SELECT count(*) FROM r) AS steps, a <~> b AS apart, tableoid::regclass AS source
  FROM ROWS FROM (abs(3), abs(10)) f (a, b), birds TABLESAMPLE bernoulli (100);
CREATE FUNCTION sessions() RETURNS SETOF pg_stat_activity LANGUAGE sql
  SET isochron.priority = 'report' AS 'SELECT * FROM pg_stat_activity'

-- An audited table, a member of an extension, and limits.
CREATE TABLE salaries (id int PRIMARY KEY) WITH (audit = 'writes');
CREATE TABLE adopted ();
ALTER EXTENSION ltree ADD TABLE adopted

ALTER DATABASE app CONNECTION LIMIT 90

REVOKE SET ON PARAMETER isochron.placement FROM PUBLIC
