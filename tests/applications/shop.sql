-- A database with every kind of object, for dump_test.py. Expressions are written as PostgreSQL
-- prints them, so that both servers describe them alike.
CREATE EXTENSION "uuid-ossp";
CREATE SCHEMA "Sales";
CREATE TYPE state AS ENUM ('open', 'paid');
ALTER TYPE state ADD VALUE 'packed' BEFORE 'paid';
CREATE DOMAIN quantity AS integer NOT NULL DEFAULT 1 CHECK (VALUE > 0);
CREATE TYPE address AS (city varchar(20), floor quantity);
CREATE SEQUENCE tickets AS smallint START 50 INCREMENT -5 MINVALUE 0 MAXVALUE 50 CYCLE;

CREATE TABLE customers (
  id serial PRIMARY KEY,
  dropped text,
  email text NOT NULL,
  kind varchar(10) DEFAULT 'private',
  home address,
  token uuid DEFAULT uuid_generate_v4(),
  referrer integer REFERENCES customers ON DELETE SET NULL,
  details jsonb DEFAULT '{}'
);
ALTER TABLE customers DROP COLUMN dropped;
CREATE UNIQUE INDEX emails ON customers (lower(email));
CREATE INDEX kinds ON customers (kind varchar_pattern_ops, id DESC) INCLUDE (email);
CREATE INDEX searches ON customers USING gin (details jsonb_path_ops);

CREATE TABLE "Sales".orders (
  id bigint GENERATED ALWAYS AS IDENTITY (START 100) PRIMARY KEY,
  customer integer NOT NULL REFERENCES customers ON UPDATE CASCADE DEFERRABLE INITIALLY DEFERRED,
  state state DEFAULT 'open',
  history state[],
  items quantity,
  cents integer CHECK (cents >= 0),
  doubled integer GENERATED ALWAYS AS (cents * 2) STORED,
  ticket smallint DEFAULT nextval('tickets') UNIQUE DEFERRABLE,
  placed timestamptz(0)
);
CREATE INDEX large ON "Sales".orders (customer) WHERE cents > 100;
CREATE INDEX ON "Sales".orders USING gin (history);
CREATE TABLE log (line text, data bytea, customer integer);

INSERT INTO customers (email, home, token, referrer, details) VALUES
  ('a@example.com', ROW('Bern', 2), NULL, NULL, '{"tags": ["x", null]}'),
  ('b@example.com', NULL, 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 1, DEFAULT);
INSERT INTO "Sales".orders (customer, state, history, cents, placed) VALUES
  (1, 'paid', '{open,packed}', 250, '2024-02-29 12:00+01'), (2, DEFAULT, NULL, 5, NULL);
INSERT INTO log VALUES (E'tab\there\nand \\ ü', '\x00ff', 99);
ALTER TABLE log ADD FOREIGN KEY (customer) REFERENCES customers MATCH FULL NOT VALID;
ALTER TABLE log ADD CHECK (customer < 50) NOT VALID;

CREATE VIEW unpaid AS SELECT * FROM "Sales".orders WHERE state < 'paid' WITH CHECK OPTION;
-- This view sorts before the one that it needs.
CREATE VIEW debtors (who) AS SELECT email FROM customers c JOIN unpaid ON customer = c.id;
CREATE MATERIALIZED VIEW totals AS SELECT customer, sum(cents) FROM "Sales".orders GROUP BY 1;
CREATE UNIQUE INDEX ON totals (customer);

COMMENT ON SCHEMA public IS 'the first schema';
COMMENT ON SCHEMA "Sales" IS 'a schema';
COMMENT ON TYPE state IS 'a type';
COMMENT ON DOMAIN quantity IS 'a domain';
COMMENT ON SEQUENCE tickets IS 'a sequence';
COMMENT ON TABLE customers IS 'a table';
COMMENT ON COLUMN customers.email IS 'a column''s comment';
COMMENT ON INDEX emails IS 'an index';
COMMENT ON CONSTRAINT customers_referrer_fkey ON customers IS 'a constraint';
COMMENT ON VIEW unpaid IS 'a view';

CREATE FUNCTION seconds_between(a time, b time) RETURNS float8 IMMUTABLE
  LANGUAGE sql AS 'SELECT extract(epoch FROM a - b)::float8';
CREATE TYPE hours AS RANGE (subtype = time, subtype_diff = seconds_between);
CREATE TYPE weightrange AS RANGE (subtype = float8, subtype_diff = float8mi);
CREATE TYPE initials AS RANGE (subtype = text, collation = "C", multirange_type_name = "Sales".lists);
CREATE TYPE spot AS (aisle int, side text);
CREATE TABLE counters (
  place spot PRIMARY KEY, staffed hours DEFAULT hours('08:00', '12:00'), serves "Sales".lists,
  closed datemultirange, weighs weightrange[], EXCLUDE USING gist (staffed WITH &&));
CREATE VIEW opening AS
  SELECT range_agg(staffed) - hours_multirange('[09:00,09:30)', '[11:00,)') AS quiet,
         int4multirange(int4range(1, 2), '[5,6]') AS days FROM counters;
INSERT INTO counters VALUES ('(1,left)', DEFAULT, '{[a,f),[x,)}', '{[2030-01-01,)}', '{"[0,2.5]"}');
