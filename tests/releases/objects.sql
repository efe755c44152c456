-- What make_fixture.py stores since release 84835c8: schema objects, their types and large values.
CREATE SCHEMA shop;
CREATE TYPE shop.mood AS ENUM ('sad', 'glad');
ALTER TYPE shop.mood ADD VALUE 'calm' BEFORE 'glad';
CREATE DOMAIN shop.price AS numeric(8,2) DEFAULT 1 CHECK (VALUE > 0);
CREATE TYPE shop.pair AS (n int, label text);
CREATE SEQUENCE shop.numbers START 100 INCREMENT 10;
CREATE TABLE shop.items (
  id int PRIMARY KEY DEFAULT nextval('shop.numbers'), mood shop.mood, price shop.price,
  twice numeric GENERATED ALWAYS AS (price * 2) STORED, pair shop.pair, raw json, doc jsonb,
  during int4range, host inet, net cidr, mac macaddr, bits varbit, clock timetz, grid int[],
  name varchar(10));
INSERT INTO shop.items VALUES (
  DEFAULT, 'calm', 2.5, DEFAULT, (1, 'one'), '{"b": 1,  "a": 2}', '{"a": [1, {"b": null}]}',
  '[1,5)', '10.0.0.1', '2001:db8::/32', '08:00:2b:01:02:03', B'101', '12:00+02',
  '[0:1][1:2]={{1,2},{3,4}}', 'Kettle');
INSERT INTO shop.items (mood, doc, during, name) VALUES ('glad', '[]', 'empty', 'Cup');
CREATE INDEX ON shop.items USING gin (doc);
CREATE INDEX ON shop.items USING gin (grid);
CREATE UNIQUE INDEX ON shop.items (mood DESC, doc, during, host, bits, clock, grid);
CREATE UNIQUE INDEX ON shop.items (lower(name)) WHERE price > 2;
COMMENT ON TABLE shop.items IS 'for sale';
CREATE TABLE shop.orders (
  id serial PRIMARY KEY, item int REFERENCES shop.items ON DELETE CASCADE,
  place int UNIQUE DEFERRABLE, amount int);
INSERT INTO shop.orders (item, place, amount) VALUES (100, 1, 5), (110, 2, 7);
ALTER TABLE shop.orders ALTER amount TYPE text USING amount || ' pieces';
CREATE VIEW shop.sold AS SELECT name, amount FROM shop.orders JOIN shop.items i ON item = i.id;
CREATE MATERIALIZED VIEW shop.totals AS SELECT count(*), sum(price) FROM shop.items;
CREATE TABLE shop.large (id int PRIMARY KEY, body text) WITH (replicas = 1);
INSERT INTO shop.large VALUES (1, repeat('in pieces ', 350000));
SELECT lo_from_bytea(4242, repeat('large object ', 1000)::bytea);
CREATE DATABASE second
