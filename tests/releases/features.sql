-- What make_fixture.py stores since release 0.2.0, in the database app. features.slt uses all of
-- it. Each paragraph is a transaction.
CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE EXTENSION pg_trgm;
CREATE EXTENSION unaccent; CREATE EXTENSION btree_gist; CREATE EXTENSION btree_gin;
CREATE EXTENSION pgcrypto

-- Types and sequences.
CREATE TYPE state AS ENUM ('open', 'paid');
CREATE DOMAIN code AS text NOT NULL DEFAULT 'aa' CHECK (VALUE ~ '^(.)\1$');
CREATE TYPE line AS (code code, states state[]);
CREATE SEQUENCE wheel AS smallint MINVALUE 1 MAXVALUE 3 START 3 CYCLE;
CREATE TABLE typed (
  id int GENERATED ALWAYS AS IDENTITY (START 50) PRIMARY KEY, line line, code code,
  mail citext UNIQUE, tags hstore, who regrole, path jsonpath, query tsquery, secret text,
  slot int UNIQUE NULLS NOT DISTINCT,
  changed timestamptz DEFAULT isochron.pending_commit_timestamp());
CREATE INDEX typed_tags ON typed USING gin (tags);
CREATE INDEX typed_code ON typed USING hash (code);
CREATE INDEX typed_id ON typed USING brin (id);
CREATE TABLE bookings (room int, during int4range, EXCLUDE USING gist (room WITH =, during WITH &&));
CREATE INDEX ON bookings USING spgist (during)

INSERT INTO typed (line, mail, tags, who, path, query, secret) VALUES (
  ('bb', '{paid}'), 'Ada@Example.org', 'size=>9, tone=>NULL', 'isochron', '$.a[*] ? (@ > 1)',
  'cat & !dog', crypt('pencil', gen_salt('md5')));
INSERT INTO bookings VALUES (1, '[10,20)'), (2, '[10,20)');
SELECT nextval('wheel')

-- Routines.
CREATE FUNCTION twice(n int DEFAULT 21) RETURNS int IMMUTABLE STRICT RETURN n * 2;
CREATE FUNCTION total(VARIADIC ns int[]) RETURNS bigint LANGUAGE sql
  AS 'SELECT sum(n) FROM unnest(ns) n';
CREATE FUNCTION shares(n int) RETURNS TABLE (part int, share int) LANGUAGE plpgsql AS $$ BEGIN
  FOR i IN 0..2 LOOP
    part := i;
    BEGIN share := n / i; EXCEPTION WHEN division_by_zero THEN share := -1; END;
    RETURN NEXT;
  END LOOP; END $$;
CREATE FUNCTION times(numeric, numeric) RETURNS numeric IMMUTABLE STRICT RETURN $1 * $2;
CREATE AGGREGATE product(numeric) (sfunc = times, stype = numeric, initcond = '1');
CREATE TABLE notes (id serial PRIMARY KEY, note text);
CREATE PROCEDURE jot(what text, INOUT result text DEFAULT NULL) BEGIN ATOMIC
  DELETE FROM notes WHERE note = 'draft';
  UPDATE notes SET note = note || '.';
  INSERT INTO notes (note) VALUES (what) ON CONFLICT (id) DO UPDATE SET note = excluded.note
    RETURNING upper(note);
END;
INSERT INTO notes (note) VALUES ('draft'), ('first');
COMMENT ON FUNCTION twice IS 'doubles'

-- Triggers.
CREATE TABLE stock (id int PRIMARY KEY, n int CHECK (twice(n) < 100));
CREATE INDEX stock_twice ON stock (twice(n));
INSERT INTO stock VALUES (1, 10), (2, 20);
CREATE TABLE audit (n serial PRIMARY KEY, what text);
CREATE FUNCTION cap() RETURNS trigger LANGUAGE plpgsql
  AS $$ BEGIN NEW.n := TG_ARGV[0]; RETURN NEW; END $$;
CREATE FUNCTION count_rows() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  INSERT INTO audit (what) SELECT TG_OP || ' ' || count(*) FROM changed; RETURN NULL; END $$;
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'refused'; END $$;
CREATE FUNCTION store() RETURNS trigger LANGUAGE plpgsql
  AS $$ BEGIN INSERT INTO stock VALUES (NEW.id, NEW.pairs * 2); RETURN NEW; END $$;
CREATE TRIGGER cap BEFORE INSERT OR UPDATE OF n ON stock FOR EACH ROW WHEN (NEW.n > 40)
  EXECUTE FUNCTION cap(40);
CREATE TRIGGER count_rows AFTER UPDATE ON stock REFERENCING NEW TABLE AS changed
  EXECUTE FUNCTION count_rows();
CREATE CONSTRAINT TRIGGER keep AFTER DELETE ON stock INITIALLY DEFERRED FOR EACH ROW
  EXECUTE FUNCTION refuse();
CREATE TRIGGER asleep BEFORE INSERT ON stock EXECUTE FUNCTION refuse();
ALTER TABLE stock DISABLE TRIGGER asleep;
CREATE VIEW pairs AS SELECT id, n / 2 AS pairs FROM stock;
CREATE TRIGGER store INSTEAD OF INSERT ON pairs FOR EACH ROW EXECUTE FUNCTION store()

-- Partitions and interleaving.
CREATE TABLE customers (region text, id int, name text, PRIMARY KEY (region, id))
  PARTITION BY LIST (region);
CREATE TABLE customers_eu PARTITION OF customers FOR VALUES IN ('de', 'fr');
CREATE TABLE customers_rest PARTITION OF customers DEFAULT PARTITION BY HASH (id);
CREATE TABLE customers_0 PARTITION OF customers_rest FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE customers_1 PARTITION OF customers_rest FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE INDEX ON customers (name);
CREATE TABLE orders (region text, customer int, id int, item text, PRIMARY KEY (region, customer, id),
                     FOREIGN KEY (region, customer) REFERENCES customers ON DELETE CASCADE)
  WITH (interleave_in = 'customers');
CREATE UNIQUE INDEX ON orders (region, customer, item) WITH (interleave_in = 'customers');
CREATE TABLE days (day date PRIMARY KEY, n int) PARTITION BY RANGE (day);
CREATE TABLE days_early PARTITION OF days FOR VALUES FROM (MINVALUE) TO ('2024-01-01');
CREATE TABLE days_2024 (n int, day date PRIMARY KEY);
ALTER TABLE days ATTACH PARTITION days_2024 FOR VALUES FROM ('2024-01-01') TO ('2025-01-01');
CREATE TRIGGER cap BEFORE INSERT ON days FOR EACH ROW WHEN (NEW.n > 9) EXECUTE FUNCTION cap(9);
CREATE TABLE visits (at timestamp REFERENCES days ON DELETE SET NULL)

INSERT INTO customers SELECT 'us', n, 'name ' || n FROM generate_series(1, 20) n;
INSERT INTO customers VALUES ('de', 21, 'ada');
INSERT INTO orders VALUES ('de', 21, 1, 'tea'), ('us', 1, 1, 'milk');
INSERT INTO days VALUES ('2023-05-05', 1), ('2024-05-05', 2);
INSERT INTO visits VALUES ('2024-05-05')

ANALYZE customers

-- Collations and text search.
CREATE COLLATION any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE TABLE words (word text COLLATE "de-x-icu" PRIMARY KEY, tag text COLLATE any_case UNIQUE);
INSERT INTO words VALUES ('Zebra', 'One'), ('Äpfel', 'Two'), ('birne', 'Three');
CREATE TEXT SEARCH DICTIONARY stems (TEMPLATE = snowball, language = french, stopwords = french);
CREATE TEXT SEARCH CONFIGURATION plain_french (COPY = french);
ALTER TEXT SEARCH CONFIGURATION plain_french ALTER MAPPING FOR asciiword, word WITH unaccent, stems;
CREATE TABLE texts (id int PRIMARY KEY, body text,
                    terms tsvector GENERATED ALWAYS AS (to_tsvector('plain_french', body)) STORED);
CREATE INDEX texts_terms ON texts USING gin (terms);
CREATE INDEX texts_english ON texts USING gist (to_tsvector('english', body));
CREATE INDEX texts_trigrams ON texts USING gin (body gin_trgm_ops);
INSERT INTO texts VALUES (1, 'les hôtels de la mer'), (2, 'running cats');
INSERT INTO texts SELECT n, 'x' FROM generate_series(10, 300) n

-- Views, with many kinds of nodes in their trees.
CREATE VIEW small AS SELECT * FROM stock WHERE n < 15 WITH CHECK OPTION;
CREATE VIEW report AS
  WITH RECURSIVE r (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM r WHERE n < 4)
  SELECT n % 2 AS odd, GROUPING(n % 2) AS rolled, product(n) FILTER (WHERE n <> 3),
         percentile_disc(0.5) WITHIN GROUP (ORDER BY n DESC) AS middle,
         sum(count(*)) OVER (ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING
                             EXCLUDE CURRENT ROW) AS others,
         string_agg(CASE WHEN n IN (SELECT id FROM stock WHERE id < 3) THEN 'in' ELSE
                    coalesce(nullif((ARRAY['a', 'b', 'c'])[n], 'x'), 'z') END
                    COLLATE "de-x-icu", '' ORDER BY n) AS letters
  FROM r LEFT JOIN LATERAL shares(n) s ON s.part = 1 AND s.share BETWEEN 1 AND 9
  WHERE NOT EXISTS (SELECT FROM words WHERE word LIKE 'q%' EXCEPT SELECT)
  GROUP BY ROLLUP (n % 2) ORDER BY 2 FETCH FIRST 3 ROWS WITH TIES;
CREATE MATERIALIZED VIEW sums AS SELECT 1 AS id, sum(n) FROM stock;
CREATE UNIQUE INDEX ON sums (id);
CREATE MATERIALIZED VIEW unfilled AS TABLE words WITH NO DATA

-- Roles, privileges, policies and stored settings.
CREATE ROLE staff NOSUPERUSER;
CREATE ROLE clerk LOGIN IN ROLE staff CONNECTION LIMIT 50 VALID UNTIL '2200-01-01';
ALTER ROLE clerk SET app.tenant = 'north';
CREATE TABLE files (id int PRIMARY KEY, tenant text, secret text);
INSERT INTO files VALUES (1, 'north', 'a'), (2, 'south', 'b'), (-3, 'north', 'c');
GRANT SELECT (id, tenant), INSERT ON files TO staff;
ALTER TABLE files ENABLE ROW LEVEL SECURITY;
CREATE POLICY tenant ON files TO staff USING (tenant = current_setting('app.tenant'));
CREATE POLICY positive ON files AS RESTRICTIVE FOR SELECT USING (id > 0);
COMMENT ON POLICY tenant ON files IS 'by tenant';
CREATE VIEW by_owner WITH (security_barrier) AS SELECT id FROM files;
CREATE VIEW by_caller WITH (security_invoker) AS SELECT id FROM files;
GRANT SELECT ON by_owner, by_caller TO clerk WITH GRANT OPTION;
CREATE FUNCTION secret(int) RETURNS text LANGUAGE sql SECURITY DEFINER SET search_path = public
  AS 'SELECT secret FROM files WHERE id = $1';
REVOKE EXECUTE ON FUNCTION total FROM PUBLIC;
CREATE SCHEMA desk AUTHORIZATION clerk;
ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO staff;
SELECT lo_from_bytea(7001, 'shared'), lo_from_bytea(7002, 'private');
GRANT SELECT ON LARGE OBJECT 7001 TO clerk

-- Expiry and publications.
CREATE TABLE tickets (id int PRIMARY KEY, until timestamptz)
  WITH (expire_column = 'until', expire_after = '1 day', expire_every = '1 second');
INSERT INTO tickets VALUES (1, '2200-01-01');
CREATE TABLE fed (id int PRIMARY KEY, v text, hidden text);
ALTER TABLE fed REPLICA IDENTITY FULL;
CREATE PUBLICATION some_rows FOR TABLE fed (id, v) WHERE (id < 100);
CREATE PUBLICATION all_inserts FOR ALL TABLES WITH (publish = 'insert', publish_via_partition_root)
