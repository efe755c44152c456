-- One object of each kind that refers to another by its id.
CREATE EXTENSION citext;
CREATE SCHEMA app AUTHORIZATION ada;
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TYPE pair AS (m mood, p positive);
CREATE COLLATION german (provider = icu, locale = 'de');
CREATE TEXT SEARCH DICTIONARY plain (TEMPLATE = simple);
CREATE TEXT SEARCH CONFIGURATION words (COPY = english);
ALTER TEXT SEARCH CONFIGURATION words ALTER MAPPING FOR asciiword WITH plain;
CREATE SEQUENCE tickets;
CREATE FUNCTION twice(n int) RETURNS int IMMUTABLE RETURN 2 * n;
CREATE FUNCTION gladder(a mood, b mood DEFAULT 'sad') RETURNS mood RETURN greatest(a, b);
CREATE AGGREGATE gladdest(mood) (sfunc = gladder, stype = mood);
CREATE TABLE orders (
  id serial PRIMARY KEY, m mood DEFAULT 'glad', ms mood[], p pair, mail citext UNIQUE,
  name text COLLATE german, ticket bigint DEFAULT nextval('tickets'), tags int[],
  doubled int GENERATED ALWAYS AS (twice(id)) STORED
) WITH (split_at = '(2)');
CREATE TABLE lines (id int REFERENCES orders, n positive, tags int[], PRIMARY KEY (id, n))
  WITH (interleave_in = 'orders');
CREATE TABLE parts (id int, n positive, part serial, name text UNIQUE, PRIMARY KEY (id, n, part))
  WITH (interleave_in = 'lines');
CREATE INDEX ON orders USING gin (tags);
CREATE INDEX ON lines USING gin (tags);
CREATE INDEX ON orders USING gin (to_tsvector('words', name));
CREATE INDEX ON orders (twice(id)) WHERE m = 'glad';
CREATE TABLE app.notes (id int GENERATED ALWAYS AS IDENTITY, about int REFERENCES orders);
CREATE TABLE pointers (t regclass PRIMARY KEY, c regconfig UNIQUE, r regrole, ts regtype[]);
CREATE TABLE moods (m mood PRIMARY KEY) PARTITION BY LIST (m);
CREATE TABLE glad PARTITION OF moods FOR VALUES IN ('glad');
CREATE TABLE others PARTITION OF moods DEFAULT;
CREATE INDEX ON parts (id, name) WITH (interleave_in = 'orders');
CREATE TABLE shops (region text, id int, PRIMARY KEY (region, id)) PARTITION BY LIST (region);
CREATE TABLE shops_eu PARTITION OF shops FOR VALUES IN ('eu');
CREATE TABLE shops_us PARTITION OF shops FOR VALUES IN ('us');
CREATE TABLE desks (region text, shop int, id int, t regclass, PRIMARY KEY (region, shop, id),
  UNIQUE (region, shop, t) WITH (interleave_in = 'shops')) WITH (interleave_in = 'shops');
CREATE FUNCTION shout() RETURNS trigger LANGUAGE plpgsql
  AS 'BEGIN NEW.name = upper(NEW.name); RETURN NEW; END';
CREATE TRIGGER shout BEFORE INSERT ON orders FOR EACH ROW WHEN (NEW.m = 'glad')
  EXECUTE FUNCTION shout();
CREATE PROCEDURE note(o orders) BEGIN ATOMIC INSERT INTO app.notes (about) VALUES ((o).id); END;
CREATE VIEW summary AS
  SELECT gladdest((p).m), min(mail::text COLLATE german), 'orders_pkey'::regclass AS key
  FROM orders JOIN lines USING (id);
INSERT INTO orders (name, p, ms, mail, tags)
  VALUES ('a', '(sad,1)', '{sad}', 'A@x', '{1}'), ('b', '(glad,2)', NULL, 'b@x', '{1,2}');
INSERT INTO lines VALUES (2, 7, '{5}');
INSERT INTO app.notes (about) VALUES (1);
INSERT INTO pointers VALUES ('lines', 'words', 'ada', '{mood,pair[]}');
INSERT INTO parts (id, n, name) VALUES (2, 7, 'bolt');
INSERT INTO moods VALUES ('sad'), ('glad');
INSERT INTO shops VALUES ('eu', 1);
INSERT INTO desks VALUES ('eu', 1, 4, 'lines');
CREATE FUNCTION mood_gap(a mood, b mood) RETURNS float8 IMMUTABLE RETURN (a <> b)::int;
CREATE TYPE moodrange AS RANGE (subtype = mood, subtype_diff = mood_gap);
CREATE TABLE swings (p pair PRIMARY KEY, r moodrange DEFAULT moodrange('sad', 'glad'),
  rs moodmultirange, EXCLUDE USING gist (r WITH &&));
INSERT INTO swings (p, rs) VALUES ('(sad,1)', '{[glad,)}');
CREATE OPERATOR <-> (LEFTARG = mood, RIGHTARG = mood, FUNCTION = mood_gap, COMMUTATOR = <->);
CREATE FUNCTION mood_of(n int) RETURNS mood IMMUTABLE RETURN 'sad'::mood;
CREATE CAST (int AS mood) WITH FUNCTION mood_of;
ALTER TABLE orders ADD CHECK (m <-> id::mood < 2);
ALTER TABLE lines ADD later mood DEFAULT 'sad';
CREATE TABLE visits (id int, at timestamptz DEFAULT isochron.pending_commit_timestamp())
  WITH (expire_column = 'at', expire_after = '1 mon 2 days');
INSERT INTO visits VALUES (1);
CREATE MATERIALIZED VIEW kept AS SELECT id, m FROM orders;
CREATE PUBLICATION news FOR TABLE orders WHERE (id > 1);
COMMENT ON COLUMN orders.m IS 'how it went';
GRANT SELECT, UPDATE (name) ON orders TO ada;
ALTER DEFAULT PRIVILEGES FOR ROLE ada IN SCHEMA app GRANT SELECT ON TABLES TO PUBLIC;
ALTER TABLE orders ENABLE ROW LEVEL SECURITY;
CREATE POLICY second ON orders TO ada USING (id = twice(1));
SELECT lo_from_bytea(4711, 'large');
GRANT SELECT ON LARGE OBJECT 4711 TO ada;
