-- A database with each kind of thing that `isochron migrate` must bring along.
CREATE ROLE ada LOGIN; CREATE ROLE staff; CREATE ROLE lazy NOINHERIT;
GRANT staff TO ada WITH ADMIN OPTION; GRANT staff TO lazy;
CREATE EXTENSION citext;
CREATE TYPE mood AS ENUM ('low', 'it''s high');
CREATE TYPE pair AS (a int, b text);
CREATE DOMAIN positive AS int DEFAULT 1 NOT NULL CHECK (VALUE > 0);

CREATE TABLE customers (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name citext NOT NULL UNIQUE, visits positive,
  loud text GENERATED ALWAYS AS (upper(name)) STORED, moods mood[], p pair, large text, j json,
  span int4range, pause interval, bytes bytea, f real, at timestamptz, padded char(5));
INSERT INTO customers (name, moods, p, large, j, span, pause, bytes, f, at, padded)
  SELECT 'name' || n, '{low,NULL}', (n, 'x y')::pair,
         (SELECT string_agg(md5(i::text), '') FROM generate_series(1, 400) i), '{"a" : 1.50}',
         '[1,5)', '1 mon -2 days', '\x00ff', 'NaN', now(), 'ab'
  FROM generate_series(1, 5) n;

CREATE TABLE orders (
  id serial, customer bigint REFERENCES customers ON DELETE CASCADE, day date,
  amount numeric CONSTRAINT priced NOT NULL, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
CREATE TABLE old_orders PARTITION OF orders FOR VALUES FROM (MINVALUE) TO ('2021-01-01');
CREATE TABLE new_orders PARTITION OF orders DEFAULT;
CREATE TABLE log (amount numeric, twice numeric GENERATED ALWAYS AS (2 * amount) STORED);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN INSERT INTO log VALUES (NEW.amount); RETURN NULL; END $$;
CREATE TRIGGER note AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION note();
INSERT INTO orders (customer, day, amount) VALUES (1, '2020-05-05', 1.0), (2, '2022-01-01', 1.00);

CREATE SCHEMA "Odd ""one"";";
CREATE TABLE "Odd ""one"";"."t.'x\" ("select" int PRIMARY KEY, gone int, "ü GRANT" text);
ALTER TABLE "Odd ""one"";"."t.'x\" DROP gone;
INSERT INTO "Odd ""one"";"."t.'x\" VALUES (1, E'\\.\n');
CREATE TABLE no_columns (); INSERT INTO no_columns DEFAULT VALUES;
CREATE TABLE generated_key (
  a int, b int, half int GENERATED ALWAYS AS (b / 2) STORED, v int, PRIMARY KEY (a, half));
INSERT INTO generated_key (a, b) VALUES (1, 2), (1, 4);

CREATE TABLE secrets (owner text PRIMARY KEY, v int); INSERT INTO secrets VALUES ('ada'), ('other');
ALTER TABLE secrets OWNER TO staff, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY own ON secrets USING (owner = current_user);
GRANT ALL ON orders TO staff; REVOKE TRUNCATE ON orders FROM staff;

CREATE DOMAIN small AS int;
CREATE TABLE lax (n int, s small); INSERT INTO lax VALUES (-1, 100);
ALTER TABLE lax ADD CONSTRAINT from_now_on CHECK (n > 0) NOT VALID;
ALTER DOMAIN small ADD CONSTRAINT below_ten CHECK (VALUE < 10) NOT VALID;
COMMENT ON CONSTRAINT from_now_on ON lax IS 'Old rows break it.';

CREATE SEQUENCE down INCREMENT -2; SELECT nextval('down');
CREATE UNLOGGED TABLE cache (id serial PRIMARY KEY); INSERT INTO cache DEFAULT VALUES;
ALTER TABLE cache ADD CHECK (id <> 1) NOT VALID;
-- The older of the two materialized views reads the newer one.
CREATE VIEW counted AS SELECT 0::bigint AS n;
CREATE MATERIALIZED VIEW report AS TABLE counted;
CREATE MATERIALIZED VIEW cached AS SELECT count(*) AS n FROM cache;
CREATE OR REPLACE VIEW counted AS TABLE cached;
SELECT lo_from_bytea(4711, 'abc'); GRANT ALL ON LARGE OBJECT 4711 TO ada;
COMMENT ON LARGE OBJECT 4711 IS 'A picture.';
