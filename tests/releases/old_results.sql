-- Stores results for which release 0.3.0 differs from PostgreSQL. old_results.slt reads them.
CREATE EXTENSION fuzzystrmatch

CREATE TABLE surnames (name text PRIMARY KEY, hash int, sound text, small text,
                       bucket int GENERATED ALWAYS AS (hashtext(name) % 16) STORED);
CREATE INDEX surnames_hash ON surnames (hashtext(name));
CREATE INDEX surnames_sound ON surnames (metaphone(name, 10));
CREATE INDEX surnames_small ON surnames (lower(name COLLATE "C"));
INSERT INTO surnames
  SELECT name, hashtext(name), metaphone(name, 10), lower(name COLLATE "C")
  FROM (VALUES ('a'), ('Mitchell'), ('ÉMILE') UNION SELECT 'b' || generate_series(1, 200)) n (name)
