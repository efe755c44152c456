-- What make_fixture.py stores: every type, and every kind of table, index, role and setting.
CREATE TABLE every_type (
  id int PRIMARY KEY, b boolean, s smallint, l bigint, r real, d double precision, n numeric,
  m numeric(12,2), t text, v varchar(10), c char(4), y bytea, day date, clock time, ts timestamp,
  tz timestamptz, span interval, u uuid, o oid, ints int[], texts text[]);
INSERT INTO every_type VALUES (
  1, true, -7, 9000000000, 1.5, -2.25e100, 123456789012345678901234567890.123, 1.005,
  'Müller 漢字', 'abc', 'ab', '\x00ff', '2024-02-29', '23:59:59.5', '1999-12-31 23:59:59',
  '2024-07-01 12:00+02', '1 year 2 days 3 seconds', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 42,
  '{1,NULL,3}', '{"a b",""}');
INSERT INTO every_type (id, d, n, ts) VALUES (2, 'NaN', 'NaN', 'infinity'), (3, NULL, NULL, NULL);
CREATE INDEX ON every_type (n DESC, t, tz, u);
CREATE TABLE keyless (a int, b text DEFAULT 'none');
INSERT INTO keyless (a) VALUES (1), (1), (2);
CREATE TABLE parent (id int PRIMARY KEY, name text NOT NULL UNIQUE CHECK (name ~ '^name \d+$'));
CREATE TABLE child (id int, n int, amount numeric CHECK (amount > 0), PRIMARY KEY (id, n))
  WITH (interleave_in = 'parent');
INSERT INTO parent SELECT g, 'name ' || g FROM generate_series(1, 20) g;
INSERT INTO child SELECT g % 20 + 1, g, g * 1.5 FROM generate_series(1, 60) g;
CREATE TABLE spread (id int PRIMARY KEY, k int, v text)
  WITH (split_at = '(100), (200)', max_shard_size = '32MB', leader_zone = 'zone1');
INSERT INTO spread SELECT g, g % 10, 'row ' || g FROM generate_series(1, 300) g;
CREATE INDEX ON spread (k DESC) INCLUDE (v);
SELECT isochron.split_at('spread', '250');
DELETE FROM spread WHERE id % 11 = 0;
CREATE TABLE altered (id int PRIMARY KEY, gone text, old_name int) WITH (replicas = 1);
INSERT INTO altered VALUES (1, 'x', 10);
ALTER TABLE altered DROP COLUMN gone;
ALTER TABLE altered ADD COLUMN added int NOT NULL DEFAULT 5;
ALTER TABLE altered RENAME COLUMN old_name TO new_name;
INSERT INTO altered VALUES (2, 20, 6);
CREATE TABLE counted (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY, note text);
INSERT INTO counted (note) VALUES ('a'), ('b');
CREATE TABLE "Mixed" ("Key" text PRIMARY KEY, at timestamptz DEFAULT now());
INSERT INTO "Mixed" VALUES ('truncated');
TRUNCATE "Mixed";
INSERT INTO "Mixed" VALUES ('kept');
CREATE TABLE dropped (id int PRIMARY KEY);
INSERT INTO dropped VALUES (1);
DROP TABLE dropped;
CREATE ROLE r_login LOGIN PASSWORD 'pencil';
CREATE ROLE r_group;
SELECT isochron.replace_after('20 min')
