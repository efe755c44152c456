-- Partitioned tables with all that pg_dump writes in a form of its own for them.
CREATE TABLE events (
    id serial, day date NOT NULL, kind text DEFAULT 'view' CHECK (kind <> ''),
    PRIMARY KEY (id, day)
) PARTITION BY RANGE (day);
CREATE INDEX ON events (lower(kind)) WHERE id > 0;
CREATE TABLE events_old (kind text CONSTRAINT events_kind_check CHECK (kind <> ''),
                         day date NOT NULL, id int NOT NULL);
ALTER TABLE events ATTACH PARTITION events_old FOR VALUES FROM (MINVALUE) TO ('2024-01-01');
CREATE TABLE events_new PARTITION OF events (kind DEFAULT 'click')
    FOR VALUES FROM ('2024-01-01') TO ('2025-01-01') PARTITION BY HASH (id, day);
CREATE TABLE events_new_0 PARTITION OF events_new FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE events_new_1 PARTITION OF events_new FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE events_rest PARTITION OF events DEFAULT;

CREATE TABLE notes (event int, day date, body text, FOREIGN KEY (event, day) REFERENCES events)
    PARTITION BY LIST (left(body, 1));
CREATE TABLE notes_a PARTITION OF notes FOR VALUES IN ('a', '''', NULL);
CREATE TABLE notes_rest PARTITION OF notes DEFAULT;
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER keep BEFORE UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION keep();
ALTER TABLE notes_a DISABLE TRIGGER keep;

INSERT INTO events (day) SELECT date '2023-11-01' + 30 * n FROM generate_series(0, 16) n;
INSERT INTO notes SELECT id, day, (ARRAY['a', 'b', NULL])[id % 3 + 1] FROM events;
