"""The tables and queries of rows_read_test.py: each relation in each use, and some single ones."""

SCHEMA = """
CREATE TABLE c (id int PRIMARY KEY, email text, region int);
CREATE TABLE o (id int PRIMARY KEY, c int, other int, at int, total int, status text);
CREATE TABLE old (LIKE o, PRIMARY KEY (id));
CREATE TABLE pages (id int PRIMARY KEY, words tsvector, tags int[], doc jsonb);
INSERT INTO c SELECT i, 'User' || i || '@example.org', i % 50 FROM generate_series(1, 2000) i;
INSERT INTO o SELECT i, i % 2000 + 1, i * 7 % 2000 + 1, i / 2, i * 31 % 1000,
  CASE WHEN i % 1000 = 0 THEN 'new' ELSE 'done' END FROM generate_series(1, 8000) i;
INSERT INTO old SELECT -id, c, other, -at, total, status FROM o WHERE id <= 4000;
INSERT INTO pages SELECT i, to_tsvector('simple', 'page w' || i % 1000), ARRAY[i % 1000, -1],
  jsonb_build_object('c', i % 1000) FROM generate_series(1, 4000) i;
CREATE INDEX ON c (email text_pattern_ops); CREATE INDEX ON c (lower(email));
CREATE INDEX ON o (c); CREATE INDEX ON o (other); CREATE INDEX ON o (at);
CREATE INDEX ON o (status);
CREATE INDEX ON old (c); CREATE INDEX ON old (other); CREATE INDEX ON old (at);
CREATE INDEX ON pages USING gin (words); CREATE INDEX ON pages USING gin (tags);
CREATE INDEX ON pages USING gin (doc);
CREATE VIEW doubled AS SELECT id, c, at, total * 2 AS total FROM o;
CREATE VIEW all_orders AS SELECT * FROM o UNION ALL SELECT * FROM old;
CREATE FUNCTION since(int) RETURNS SETOF o STABLE LANGUAGE sql AS 'SELECT * FROM o WHERE at >= $1';
CREATE FUNCTION five() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN 5; END';
CREATE FUNCTION twice(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * $1; END';
CREATE FUNCTION orders_of(int) RETURNS bigint LANGUAGE plpgsql AS
  'BEGIN RETURN (SELECT count(*) FROM o WHERE $1 IS NULL OR c = $1); END';
PREPARE optional (int) AS SELECT id FROM o WHERE $1 IS NULL OR c = $1;
PREPARE prefixed (text) AS SELECT id FROM c WHERE email LIKE $1;
PREPARE chosen (bool, int) AS SELECT id FROM o WHERE CASE WHEN $1 THEN c = $2 ELSE other = $2 END;
PREPARE newest (int) AS SELECT at FROM all_orders ORDER BY at DESC LIMIT $1
"""

# Each has the columns id, c, at and total.
RELATIONS = [
    "doubled",
    "all_orders",
    "since(0)",
    "(SELECT id, c, at, coalesce(total, 0) + 1 AS total FROM doubled)",
    "(SELECT id, c, at, total + 1 AS total FROM all_orders)",
    "(SELECT * FROM doubled UNION ALL SELECT id, c, at, 0 FROM old)",
    "(SELECT id, c, at, total FROM o UNION SELECT id, c, at, total FROM old)",
    "(SELECT o.id, o.c, at, total + region AS total FROM o JOIN c ON c.id = other)",
    "(SELECT o.id, o.c, at, region AS total FROM o LEFT JOIN c ON c.id = other)",
    "(SELECT o.* FROM o LEFT JOIN (SELECT c, count(*) FROM old GROUP BY c) n ON n.c = o.other)",
    "(SELECT * FROM o WHERE EXISTS (SELECT FROM c WHERE c.id = other AND region < 40))",
    "(SELECT min(id) AS id, c, max(at) AS at, sum(total) AS total FROM o GROUP BY c)",
    "(SELECT DISTINCT ON (c) id, c, at, total FROM o ORDER BY c, id DESC)",
    "(SELECT id, c, at, row_number() OVER (PARTITION BY c ORDER BY id) AS total FROM o)",
    "(WITH w AS (SELECT id, c, at, -total AS total FROM all_orders) SELECT * FROM w)",
]

# A relation takes the place of the braces.
USES = [
    "SELECT id, total FROM {} r WHERE c = 5",
    "SELECT id, total FROM {} r WHERE id IN (5, 6)",
    "SELECT id, total FROM {} r WHERE c = five()",
    "SELECT id, total FROM {} r WHERE c = (SELECT region FROM c WHERE id = 5)",
    "SELECT r.id, total FROM c JOIN {} r ON r.c = c.id WHERE email = 'User5@example.org'",
    "SELECT r.id, total FROM c LEFT JOIN {} r ON r.c = c.id WHERE c.id BETWEEN 5 AND 7",
    "SELECT r.id, total FROM c LEFT JOIN {} r ON r.c = c.id + 1 AND total > 9 WHERE c.id = 5",
    "SELECT id FROM c WHERE id < 4 AND EXISTS (SELECT FROM {} r WHERE r.c = c.id AND total > 0)",
    "SELECT id FROM c WHERE id < 4 AND NOT EXISTS (SELECT FROM {} r WHERE r.c = c.id)",
    "SELECT id FROM c WHERE id < 4 AND id IN (SELECT c FROM {} r)",
    "SELECT id, (SELECT sum(total) FROM {} r WHERE r.c = c.id) FROM c WHERE id < 4",
    "SELECT c.id, l.at FROM c, LATERAL (SELECT at FROM {} r WHERE r.c = c.id"
    " ORDER BY at DESC LIMIT 1) l WHERE c.id < 4",
    "SELECT id, total FROM {} r WHERE c IN (SELECT id FROM c WHERE email = 'User5@example.org')",
    "SELECT at FROM {} r ORDER BY at DESC LIMIT 10",
    "SELECT max(at), min(at) FROM {} r",
    "UPDATE c SET region = region FROM {} r WHERE r.c = c.id AND email = 'User5@example.org'",
]

SINGLE = [
    "SELECT o.id, d.email FROM c LEFT JOIN (o JOIN c d ON d.id = o.other) ON o.c = c.id"
    " WHERE c.email = 'User5@example.org'",
    "SELECT o.id, email FROM o LEFT JOIN c ON c.id = o.c"
    " WHERE o.other IN (SELECT id FROM c WHERE email = 'User5@example.org')",
    "SELECT at, total FROM o ORDER BY at DESC, total LIMIT 10",
    "SELECT id FROM c ORDER BY lower(email) LIMIT 5",
    "SELECT c.id, o.id FROM c JOIN o ON o.c = c.id OR o.other = c.id WHERE c.id < 6",
    "SELECT c.id, o.id FROM c LEFT JOIN o ON o.c = c.id OR o.other = c.id WHERE c.id < 6",
    "SELECT id FROM c WHERE id < 6 AND EXISTS (SELECT FROM o WHERE o.c = c.id OR o.other = c.id)",
    "SELECT id FROM o WHERE c = five() OR id = twice(5)",
    "SELECT count(*) FROM o WHERE status = 'new' OR (c, other) IN (SELECT c, other FROM old)",
    "SELECT count(*) FROM o WHERE (c, other) NOT IN (SELECT id, region FROM c)",
    "SELECT c.id, s.id FROM c, since(c.region + 3990) s WHERE c.id < 3",
    "SELECT orders_of(5)",
    "EXECUTE optional (5)",
    "EXECUTE prefixed ('User199%')",
    "EXECUTE chosen (false, 5)",
    "EXECUTE newest (3)",
    "SELECT id FROM pages, websearch_to_tsquery('simple', 'w5') query WHERE words @@ query",
    "SELECT id FROM pages WHERE words @@ (SELECT to_tsquery('simple', 'w5'))",
    "SELECT p.id FROM c JOIN pages p ON tags @> ARRAY[c.id] WHERE c.id < 3",
    "SELECT p.id FROM c LEFT JOIN pages p ON doc @> jsonb_build_object('c', c.id) WHERE c.id < 3",
]

QUERIES = [use.format(relation) for relation in RELATIONS for use in USES] + SINGLE
