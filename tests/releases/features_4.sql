-- What make_fixture.py stores since release 0.4.0, in the database app. features_4.slt uses all of
-- it. Each paragraph is a transaction.
CREATE EXTENSION fuzzystrmatch

-- Results that 0.4.0 has corrected.
CREATE TABLE corrected (name text PRIMARY KEY,
                        sound text GENERATED ALWAYS AS (metaphone(name, 10)) STORED);
CREATE INDEX ON corrected (hashtext(name));
INSERT INTO corrected VALUES ('a'), ('Mitchell');
INSERT INTO corrected SELECT 'b' || generate_series(1, 200)

-- Keys with buckets, and a deferrable primary key.
CREATE TABLE rising (id int PRIMARY KEY WITH (buckets = 3), label text);
CREATE UNIQUE INDEX ON rising (label) WITH (buckets = 2);
CREATE TABLE seats (id int PRIMARY KEY DEFERRABLE INITIALLY DEFERRED, guest text)

INSERT INTO rising SELECT n, 'label ' || n FROM generate_series(1, 40) n;
INSERT INTO seats VALUES (1, 'Ann'), (2, 'Bob')

-- A table that never gets local reads, and stored values of the newer settings.
CREATE TABLE never_local (id int PRIMARY KEY) WITH (local_reads = off);
CREATE FUNCTION newer_settings() RETURNS text LANGUAGE sql
  SET isochron.disabled_shortcuts = 'read_ahead' SET isochron.yield_reads_after = '2s'
  AS $$ SELECT current_setting('isochron.disabled_shortcuts') || ' ' ||
               current_setting('isochron.yield_reads_after') $$

-- Definitions that use newer functions, operators and views.
CREATE TABLE stamped (id uuid PRIMARY KEY DEFAULT uuidv7(), n int8,
                      sent bytea GENERATED ALWAYS AS (int8send(n)) STORED);
INSERT INTO stamped (n) VALUES (1);
CREATE VIEW newer_calls AS
  SELECT any_value(n) AS n, interval '1 hour' + timetz '10:00+02' AS later,
    EXISTS (SELECT FROM pg_timezone_abbrevs WHERE abbrev = 'UTC') AS has_utc
  FROM stamped WHERE n = 1

REVOKE SET ON PARAMETER isochron.track_transactions FROM PUBLIC
