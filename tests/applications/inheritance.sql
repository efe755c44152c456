-- Tables that inherit, for dump_test.py.
CREATE TABLE kin (
    id serial PRIMARY KEY,
    n int DEFAULT 1 CHECK (n > 0),
    twice int GENERATED ALWAYS AS (n * 2) STORED,
    CONSTRAINT small CHECK (n < 10) NO INHERIT
);
CREATE TABLE kin_named (name text NOT NULL DEFAULT 'none');
CREATE TABLE kin_both (n int DEFAULT 20, own date) INHERITS (kin, kin_named);
CREATE TABLE kin_below (PRIMARY KEY (id)) INHERITS (kin_both);
ALTER TABLE kin_below ALTER name SET DEFAULT 'below', ALTER n SET NOT NULL;
INSERT INTO kin DEFAULT VALUES;
INSERT INTO kin_both (own) VALUES ('2020-01-01');
INSERT INTO kin_below DEFAULT VALUES;
ALTER TABLE kin ADD CONSTRAINT late CHECK (n < 15) NOT VALID;
CREATE VIEW kin_homes AS SELECT tableoid::regclass::text AS home, id FROM kin;
CREATE VIEW kin_alone AS SELECT id FROM ONLY kin;
