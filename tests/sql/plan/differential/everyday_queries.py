"""The tables and queries of rows_read_test.py: each view in each use, and some single queries."""

from typing import Iterable, Sequence

# Each customer has five orders and two old ones. `part` has some of the rows of `o`.
# `days` has them all, and only its partitions have indexes.
TABLES = """
CREATE TABLE c (id int PRIMARY KEY, name text UNIQUE, boss int, email text, region int);
CREATE TABLE o (id int PRIMARY KEY, c int, other int, at int, total int, note text, status text);
CREATE TABLE old (LIKE o INCLUDING ALL);
CREATE TABLE part (LIKE o INCLUDING ALL) PARTITION BY HASH (id);
CREATE TABLE part0 PARTITION OF part FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE part1 PARTITION OF part FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE pick (id int PRIMARY KEY, c int);
CREATE TABLE pages (id int PRIMARY KEY, words tsvector, tags int[], doc jsonb);
INSERT INTO c SELECT n, 'c' || n, n / 3 + 1, 'User' || n || '@example.org', n % 50
  FROM generate_series(1, 1000) n;
INSERT INTO o SELECT n, n % 1000 + 1, n * 7 % 1000 + 1, 2 * n, n % 97,
  CASE WHEN n % 2 = 0 THEN 'N' || n END, CASE WHEN n % 1000 = 0 THEN 'new' ELSE 'done' END
  FROM generate_series(1, 5000) n;
INSERT INTO old SELECT -id, c, other, at - 1, total, note, status FROM o WHERE id <= 2000;
INSERT INTO part SELECT * FROM o WHERE id <= 3000;
INSERT INTO pick VALUES (1, 17), (2, 500), (3, NULL), (4, 2000);
INSERT INTO pages SELECT n, to_tsvector('simple', 'page w' || n % 1000), ARRAY[n % 1000, -1],
  jsonb_build_object('c', n % 1000) FROM generate_series(1, 4000) n;
CREATE INDEX ON c (boss); CREATE INDEX ON c (email text_pattern_ops);
CREATE INDEX ON c (lower(email));
CREATE INDEX ON o (c, at); CREATE INDEX ON o (other); CREATE INDEX ON o (at);
CREATE INDEX ON o (status);
CREATE INDEX ON old (c); CREATE INDEX ON old (other); CREATE INDEX ON old (at);
CREATE INDEX ON part (c); CREATE INDEX ON part (other); CREATE INDEX ON part (at);
CREATE INDEX ON part ((-at));
CREATE INDEX ON pages USING gin (words); CREATE INDEX ON pages USING gin (tags);
CREATE INDEX ON pages USING gin (doc);
CREATE TABLE days (LIKE o, day date, due date, s text COLLATE "en-x-icu") PARTITION BY RANGE (day);
CREATE TABLE days0 PARTITION OF days FOR VALUES FROM (MINVALUE) TO ('2000-01-20');
CREATE TABLE days1 PARTITION OF days FOR VALUES FROM ('2000-01-20') TO (MAXVALUE);
INSERT INTO days SELECT *, date '2000-01-01' + id, date '2000-01-01' + id, note FROM o;
CREATE INDEX ON days0 (id); CREATE INDEX ON days0 (c); CREATE INDEX ON days0 (at);
CREATE INDEX ON days1 (id); CREATE INDEX ON days1 (c); CREATE INDEX ON days1 (at);
CREATE INDEX ON days1 (due);
CREATE TABLE tokens (id int PRIMARY KEY, expires timestamp(3));
INSERT INTO tokens SELECT id, timestamp '2000-01-01' + id * interval '1 minute' FROM o;
CREATE INDEX ON tokens (expires);
CREATE TABLE visits (id int, at timestamp) PARTITION BY RANGE (at);
CREATE TABLE visits0 PARTITION OF visits FOR VALUES FROM (MINVALUE) TO ('2000-01-01 00:30');
CREATE TABLE visits1 PARTITION OF visits FOR VALUES FROM ('2000-01-01 00:30') TO (MAXVALUE);
INSERT INTO visits TABLE tokens;
CREATE TABLE lines (LIKE o, PRIMARY KEY (status, c, id));
INSERT INTO lines TABLE o; CREATE INDEX ON lines (c);
CREATE TABLE elder (LIKE o);
CREATE TABLE heir (PRIMARY KEY (c, id)) INHERITS (elder);
INSERT INTO heir TABLE o;
CREATE EXTENSION pg_trgm; CREATE EXTENSION cube;
CREATE TABLE places (id int PRIMARY KEY, at point, area circle, space cube, word text);
INSERT INTO places SELECT id, p, circle(p, 0.1), cube(ARRAY[p[0], p[1]]), left(md5(id::text), 8)
  FROM o, point(id % 71 + id / 7000.0, id / 71 + id % 13 / 50.0) p;
INSERT INTO places VALUES (0);
CREATE INDEX ON places USING gist (at); CREATE INDEX ON places USING gist (area);
CREATE INDEX ON places USING gist (space); CREATE INDEX ON places USING gist (word gist_trgm_ops);
CREATE INDEX ON places ((id > 4990));
CREATE VIEW addresses WITH (security_barrier) AS SELECT id, email FROM c WHERE region <> 3;
CREATE FUNCTION noted() RETURNS TABLE (id int, s text) STABLE LANGUAGE sql AS
  'SELECT id, s FROM days';
CREATE FUNCTION since(int) RETURNS SETOF o STABLE LANGUAGE sql AS 'SELECT * FROM o WHERE at >= $1';
CREATE FUNCTION five() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN 5; END';
CREATE FUNCTION twice(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * $1; END';
CREATE FUNCTION orders_of(int) RETURNS bigint LANGUAGE plpgsql AS
  'BEGIN RETURN (SELECT count(*) FROM o WHERE $1 IS NULL OR c = $1); END';
PREPARE optional (int) AS SELECT id FROM o WHERE $1 IS NULL OR c = $1;
PREPARE same (int) AS SELECT id FROM o WHERE other IS NOT DISTINCT FROM $1;
PREPARE below (int[]) AS SELECT id FROM o WHERE at < ANY ($1);
PREPARE prefixed (text) AS SELECT id FROM c WHERE email LIKE $1;
PREPARE chosen (bool, int) AS SELECT id FROM o WHERE CASE WHEN $1 THEN c = $2 ELSE other = $2 END
"""

_ALL = "id, c, at, total"
_SUMS = "(SELECT c, sum(total) AS total FROM o GROUP BY c)"
_BOTH = f"SELECT {_ALL} FROM o UNION ALL SELECT {_ALL} FROM old"

# Each view has the columns id, c, at and total. These can give their rows in the order of `at`.
ORDERED = {
    "doubled": "SELECT id, c, at, total * 2 AS total FROM o",
    "labelled": "SELECT id, c::bigint, at::bigint, coalesce(length(note), 0) AS total FROM o",
    "nested": "SELECT id, c, at, coalesce(total + 1, 0) AS total FROM labelled WHERE total < 9",
    "joined": "SELECT o.id, o.c, at, total / d.boss AS total FROM o JOIN c d ON d.id = o.other",
    "left_joined": "SELECT o.id, o.c, at, d.boss AS total FROM o LEFT JOIN c d ON d.id = o.other",
    "unused": f"SELECT o.id, o.c, at, o.total FROM o LEFT JOIN {_SUMS} s ON s.c = o.other "
    "LEFT JOIN c d ON d.id = s.c",
    "counted": "SELECT id, c, at, (SELECT count(*) FROM c WHERE boss = other) AS total FROM o",
    "guarded WITH (security_barrier)": f"SELECT {_ALL} FROM o WHERE total <> 3",
    "partitioned": "SELECT id, c, at, coalesce(total, 0) AS total FROM part",
    "by_day": f"SELECT {_ALL} FROM days",
    "appended": _BOTH,
    "appended_views": "TABLE joined UNION ALL TABLE partitioned UNION ALL SELECT 0, 17, 0, 0",
    "appended_join": "SELECT a.id, a.c, at, d.boss AS total FROM appended a "
    "JOIN c d ON d.id = a.c",
    "called": "SELECT * FROM since(0)",
    "appended_plus": "SELECT id, c, at, total + 1 AS total FROM appended",
    "appended_zero": "TABLE doubled UNION ALL SELECT id, c, at, 0 FROM old",
    "nested_plus": "SELECT id, c, at, coalesce(total, 0) + 1 AS total FROM doubled",
    "in_region": "SELECT * FROM o WHERE EXISTS (SELECT FROM c WHERE c.id = other AND region < 40)",
    "named": "WITH w AS (SELECT id, c, at, -total AS total FROM appended) SELECT * FROM w",
}
UNORDERED = {
    "united": _BOTH.replace("UNION ALL", "UNION"),
    "subtracted": _BOTH.replace("UNION ALL", "EXCEPT"),
    "grouped": "SELECT min(id) AS id, c, max(at) AS at, sum(total) AS total FROM o GROUP BY c",
    "grouped_union": "SELECT min(id) AS id, c, max(at) AS at, count(*) AS total FROM appended "
    "GROUP BY c HAVING count(*) > 1",
    "with_sums": f"SELECT d.id, d.id AS c, boss AS at, total FROM c d LEFT JOIN {_SUMS} s "
    "ON s.c = d.id",
    "different": "SELECT DISTINCT c AS id, c, at % 2 AS at, total FROM o",
    "latest": f"SELECT DISTINCT ON (c) {_ALL} FROM o ORDER BY c, at DESC",
    "numbered": "SELECT id, c, at, row_number() OVER (PARTITION BY c ORDER BY at) AS total FROM o",
    "first_two": "SELECT * FROM numbered WHERE total <= 2",
    "running": "SELECT id, c, at, sum(total) OVER (PARTITION BY c ORDER BY at) AS total "
    "FROM appended",
    "sorted": f"SELECT {_ALL} FROM o ORDER BY total",
    "not_old": f"SELECT {_ALL} FROM o WHERE NOT EXISTS (SELECT FROM old WHERE old.id = -o.id)",
}

# A view takes the place of the braces. These uses need only a few rows of any view.
LOOKUPS = [
    "SELECT * FROM {} v WHERE c = 17",
    "SELECT v.* FROM c JOIN {} v ON v.c = c.id WHERE c.name = 'c17'",
    "SELECT p.id, v FROM pick p LEFT JOIN {} v ON v.c = p.c",
    "SELECT p.id, v.total FROM {} v RIGHT JOIN pick p ON v.c = p.c + 1 AND v.at > p.id",
    "SELECT id FROM pick p WHERE EXISTS (SELECT FROM {} v WHERE v.c = p.c)",
    "SELECT id FROM pick p WHERE NOT EXISTS "
    "(SELECT FROM {} v WHERE v.c = p.c AND total / 2 > p.id)",
    "SELECT id FROM pick WHERE c IN (SELECT c FROM {})",
    "SELECT * FROM {} v WHERE c IN (SELECT c FROM pick)",
    "SELECT v.id, d.name FROM {} v LEFT JOIN c d ON d.id = v.at WHERE v.c IN (SELECT c FROM pick)",
    "SELECT p.id, l.* FROM pick p LEFT JOIN LATERAL (SELECT * FROM {} v WHERE v.at > p.id) l "
    "ON l.c = p.c",
    "SELECT p.id, v.id, d.name FROM pick p LEFT JOIN ({} v JOIN c d ON d.id = v.c) ON v.c = p.c",
    "WITH w AS (SELECT * FROM {}) SELECT w.total, d.name FROM pick JOIN w USING (c) "
    "JOIN c d ON d.id = w.c",
    "UPDATE c SET boss = 0 FROM {} v, pick p WHERE v.c = c.id AND c.id = p.c RETURNING c.id",
    "DELETE FROM pick p WHERE NOT EXISTS (SELECT FROM {} v WHERE v.c = p.c) RETURNING id",
    "SELECT id, total FROM {} WHERE c = five()",
    "SELECT id, total FROM {} WHERE c = (SELECT region FROM c WHERE id = 5)",
    "SELECT v.id, total FROM c LEFT JOIN {} v ON v.c = c.id WHERE c.id BETWEEN 5 AND 7",
    "SELECT v.id, total FROM c LEFT JOIN {} v ON v.c = c.id + 1 AND total > 9 WHERE c.id = 5",
    "SELECT id FROM c WHERE id < 4 AND EXISTS (SELECT FROM {} v WHERE v.c = c.id AND total > 0)",
    "SELECT id FROM c WHERE id < 4 AND NOT EXISTS (SELECT FROM {} v WHERE v.c = c.id)",
    "SELECT id FROM c WHERE id < 4 AND id IN (SELECT c FROM {})",
    "SELECT id, (SELECT sum(total) FROM {} v WHERE v.c = c.id) FROM c WHERE id < 4",
    "SELECT c.id, l.at FROM c, LATERAL (SELECT at FROM {} v WHERE v.c = c.id "
    "ORDER BY at DESC LIMIT 1) l WHERE c.id < 4",
    "SELECT id, total FROM {} WHERE c IN (SELECT id FROM c WHERE email = 'User5@example.org')",
    "UPDATE c SET region = region FROM {} v WHERE v.c = c.id AND email = 'User5@example.org'",
]
# These do so only in the ordered views.
ENDS = [
    "SELECT id, total FROM {} WHERE id IN (5, 6)",
    "SELECT at FROM {} ORDER BY at DESC LIMIT 5",
    "SELECT v.at, d.name FROM {} v JOIN c d ON d.id = v.c WHERE at > 9 ORDER BY at LIMIT 5",
    "SELECT v.at, d.name FROM {} v LEFT JOIN c d ON d.id = v.c WHERE at > 9 ORDER BY at LIMIT 5",
    "SELECT max(at) FROM {}",
    "SELECT min(at), max(at) FROM {}",
]
_KINDS = "(SELECT 'new' AS kind, * FROM o UNION ALL SELECT 'old', * FROM old WHERE c = 3) k"
OTHERS = [
    "SELECT o.id, c.name FROM o LEFT JOIN c ON c.id = o.c WHERE o.other IN (SELECT c FROM pick)",
    "SELECT o.id FROM o LEFT JOIN c ON c.id = o.c + 1000 WHERE c.id IS NULL "
    "AND o.other IN (SELECT c FROM pick)",
    "DELETE FROM o WHERE other IN (SELECT c FROM pick) "
    "AND NOT EXISTS (SELECT FROM old WHERE old.id = -o.id) RETURNING id",
    "SELECT p.id, o.id FROM pick p JOIN (c LEFT JOIN o ON o.c = c.id) ON o.other = p.c",
    f"SELECT id FROM {_KINDS} WHERE kind = 'old'",
    f"SELECT id FROM {_KINDS} WHERE kind = CASE WHEN now() > '2000-01-01' THEN 'old' END",
    "SELECT id FROM (SELECT id, row_number() OVER (ORDER BY at DESC) n FROM o) q WHERE n <= 3",
    "SELECT id FROM (SELECT id, rank() OVER (ORDER BY other) n FROM o) q WHERE n < 3",
    "SELECT id, sum(total) OVER (ORDER BY at) FROM o ORDER BY at LIMIT 3",
    "SELECT DISTINCT other FROM o ORDER BY other LIMIT 3",
    "SELECT at FROM o UNION SELECT at FROM old ORDER BY 1 LIMIT 3",
    f"SELECT p.id FROM pick p LEFT JOIN {_SUMS} s ON s.c > 0 AND s.c = p.c / (p.id - 9)",
    "SELECT p.id FROM pick p LEFT JOIN (SELECT DISTINCT total FROM o) d ON d.total = p.c",
    "SELECT p.id FROM pick p LEFT JOIN (SELECT total, count(*) FROM o GROUP BY 1) g ON total = c",
    "SELECT id FROM guarded WHERE 100 / (total - 3) < 9 ORDER BY at LIMIT 3",
    "SELECT c, count(*) FROM o GROUP BY c ORDER BY c LIMIT 3",
    "SELECT c, count(*) FROM o GROUP BY c ORDER BY c, count(*) LIMIT 3",
    "SELECT DISTINCT ON (c) c, at FROM o ORDER BY c, at LIMIT 3",
    "SELECT o.id, d.email FROM c LEFT JOIN (o JOIN c d ON d.id = o.other) ON o.c = c.id"
    " WHERE c.email = 'User5@example.org'",
    "SELECT o.id, email FROM o LEFT JOIN c ON c.id = o.c"
    " WHERE o.other IN (SELECT id FROM c WHERE email = 'User5@example.org')",
    "SELECT other, total FROM o ORDER BY other DESC, total LIMIT 10",
    "SELECT id FROM c ORDER BY lower(email) LIMIT 5",
    "SELECT id FROM part ORDER BY -at LIMIT 5",
    "SELECT c.id, o.id FROM c JOIN o ON o.c = c.id OR o.other = c.id WHERE c.id < 6",
    "SELECT c.id, o.id FROM c LEFT JOIN o ON o.c = c.id OR o.other = c.id WHERE c.id < 6",
    "SELECT id FROM c WHERE id < 6 AND EXISTS (SELECT FROM o WHERE o.c = c.id OR o.other = c.id)",
    "SELECT id FROM o WHERE c = five() OR id = twice(5)",
    "SELECT c.id, s.id FROM c, since(c.region + 9940) s WHERE c.id < 3",
    "SELECT * FROM noted() WHERE id = 6",
    "SELECT id FROM days1 WHERE due > timestamp '2013-09-01 10:00'",
    "SELECT id FROM days WHERE due BETWEEN timestamptz '2001-01-01' AND timestamptz '2001-01-05'",
    "SELECT id FROM days WHERE day < timestamptz '2000-01-10'",
    "SELECT p.id, d.id FROM pick p JOIN days d ON due = date '2001-01-01' + p.id * interval '1d'",
    "SELECT id FROM tokens WHERE expires BETWEEN to_timestamp(9467e5) AND to_timestamp(946700300)",
    "SELECT id FROM tokens WHERE expires > timestamptz '2000-01-03' ORDER BY expires LIMIT 3",
    "DELETE FROM tokens WHERE expires < now() - (now() - timestamptz '2000-01-01 00:05')",
    "SELECT p.id, t.id FROM pick p JOIN tokens t ON expires = to_timestamp(946684800 + 60 * p.id)",
    "SELECT id FROM tokens WHERE expires < now() AND expires < (SELECT max(at) FROM visits0)",
    "SELECT id FROM tokens WHERE expires > '1999-01-01' AND expires > to_timestamp(946984500)"
    " ORDER BY expires LIMIT 3",
    "SELECT t.id FROM pick p JOIN tokens t ON expires < now()"
    " AND expires <= timestamp '2000-01-01' + p.id * interval '1 minute'",
    "SELECT id FROM visits WHERE at < timestamptz '2000-01-01 00:10'",
    "SELECT id FROM tokens WHERE expires > '1999-01-01' AND expires > to_timestamp(946984500)",
    "SELECT id FROM tokens WHERE expires IN (to_timestamp(946684860), to_timestamp(946984500))",
    "SELECT id FROM visits WHERE at IN (timestamptz '2000-01-01 00:10', '2000-01-01 00:11')",
    "SELECT id FROM o WHERE at > 5 AND at > 9990 AND at < 1000000",
    "SELECT o.id FROM pick p JOIN o ON at > 0 AND at > 9990 + p.id",
    "SELECT id FROM o WHERE id = 5.0 OR at = 8::float8",
    "WITH p AS (SELECT 7 AS t) SELECT id FROM o, p WHERE t IS NULL OR c = t",
    "SELECT id FROM o JOIN (VALUES (7, NULL::int)) p (t, u) ON (u IS NULL OR id = u) AND c = t",
    "SELECT id FROM (SELECT id, at >= 9 AS late FROM o) v WHERE NOT late",
    "SELECT id FROM places WHERE NOT id <= 4990 AND at IS NOT NULL",
    "SELECT id FROM addresses WHERE starts_with(email, 'User99')",
    "EXECUTE same (5)",
    "EXECUTE below ('{5, 9}')",
    "SELECT id FROM places ORDER BY at <-> point(50, 50) LIMIT 3",
    "SELECT id FROM places WHERE id % 2 = 0 ORDER BY point(20.5, 3) <-> at LIMIT 3",
    "SELECT id FROM places ORDER BY area <-> point(50.4, 50) LIMIT 3",
    "SELECT id FROM places ORDER BY space <-> cube('{50, 50}'::float8[]) LIMIT 3",
    "SELECT id FROM places ORDER BY word <-> 'c4ca4239' LIMIT 1",
    "SELECT id FROM places ORDER BY 'c4ca423' <<-> word LIMIT 1",
    "SELECT l.id FROM pick p, LATERAL (SELECT id FROM places ORDER BY at <-> point(p.id, 9) "
    "LIMIT 1) l",
    "SELECT c, total FROM numbered ORDER BY c, at LIMIT 3",
    "SELECT c, count(*) OVER (PARTITION BY status, c) FROM o ORDER BY c DESC LIMIT 3",
    "SELECT c.*, count(o.id) FROM c LEFT JOIN o ON o.c = c.id GROUP BY c.id ORDER BY c.id LIMIT 3",
    "SELECT * FROM o FULL JOIN old USING (id) WHERE id = 5",
    "SELECT * FROM grouped FULL JOIN latest USING (c) WHERE c IN (5, 6)",
    "SELECT at FROM o WHERE other NOT IN (SELECT id FROM pick) ORDER BY at DESC LIMIT 5",
    "SELECT at, m FROM o, (SELECT max(id) AS m FROM pick) p ORDER BY at DESC LIMIT 5",
    "SELECT lead(at) OVER w, lag(c, 2) OVER w FROM o WINDOW w AS (ORDER BY at) ORDER BY at LIMIT 3",
    "SELECT sum(total) OVER (ORDER BY at ROWS BETWEEN 1 PRECEDING AND 2 FOLLOWING) FROM o "
    "ORDER BY at LIMIT 3 OFFSET 2",
    "SELECT id FROM (SELECT *, random() FROM o) v WHERE c = (SELECT region FROM c WHERE id = 5)",
    "SELECT id FROM (SELECT * FROM o FOR UPDATE) v WHERE c = (SELECT region FROM c WHERE id = 5)",
    "SELECT id FROM (SELECT * FROM o FOR SHARE) v WHERE c = ANY (ARRAY(SELECT c FROM pick))",
    "SELECT v.id FROM pick p JOIN appended v ON v.at BETWEEN p.c AND p.c + 3",
    "WITH RECURSIVE r AS (SELECT id, c FROM o WHERE id = 990 UNION "
    "SELECT v.id, v.c FROM r JOIN appended v ON v.id = r.c AND v.id > 900) TABLE r",
    "SELECT orders_of(5)",
    "EXECUTE optional (5)",
    "EXECUTE prefixed ('User99%')",
    "EXECUTE chosen (false, 5)",
    "EXECUTE newest (3)",
    "SELECT id FROM pages, websearch_to_tsquery('simple', 'w5') query WHERE words @@ query",
    "SELECT id FROM pages WHERE words @@ (SELECT to_tsquery('simple', 'w5'))",
    "SELECT p.id FROM c JOIN pages p ON tags @> ARRAY[c.id] WHERE c.id < 3",
    "SELECT p.id FROM c LEFT JOIN pages p ON doc @> jsonb_build_object('c', c.id) WHERE c.id < 3",
]
OTHERS += [
    f"SELECT other, {calls} FROM o WINDOW w AS (ORDER BY other) ORDER BY other LIMIT 5"
    for calls in (
        "sum(total) OVER (w RANGE BETWEEN 1 PRECEDING AND 2 FOLLOWING)",
        "sum(total) OVER (w GROUPS BETWEEN 1 FOLLOWING AND 2 FOLLOWING)",
        "sum(other) OVER (w ROWS BETWEEN CURRENT ROW AND five() FOLLOWING)",
        "lead(other, other + 2) OVER w, lag(other, -1) OVER w",
        "lead(other) OVER w, rank() OVER w, count(*) OVER (PARTITION BY other)",
    )
] + [
    "SELECT id FROM (SELECT id, dense_rank() OVER (ORDER BY other) n FROM o) q WHERE n <= 2",
    "SELECT id, lead(id) OVER (ORDER BY lower(email)) FROM c ORDER BY lower(email) LIMIT 5",
    "SELECT id FROM o WHERE note = 'N500' AND id IN (SELECT c FROM pick)",
    "DELETE FROM part WHERE c + 0 = 500 AND id IN "
    "(SELECT id FROM part WHERE c = 500 LIMIT 9 FOR UPDATE SKIP LOCKED) RETURNING id",
    "SELECT id FROM numbered WHERE total = 1 ORDER BY c LIMIT 3",
    "SELECT at FROM (SELECT at, total, lag(total) OVER (ORDER BY at) FROM o) q "
    "WHERE total > lag ORDER BY at LIMIT 3",
]
# In these tables, ctid is no column of an index.
OTHERS += [
    use.format(table, f"FROM {table} WHERE c = 500 ORDER BY id LIMIT")
    for table in ("part", "days", "lines", "elder")
    for use in (
        "DELETE FROM {} WHERE (tableoid, ctid) IN (SELECT tableoid, ctid {} 2) RETURNING id",
        "DELETE FROM {} WHERE c + 0 = 500 AND ctid = ANY (ARRAY(SELECT ctid {} 9)) RETURNING id",
        "UPDATE {} SET total = 0 WHERE c + 0 = 500 AND ctid = (SELECT ctid {} 1) RETURNING id",
        "SELECT id FROM {} t JOIN (SELECT ctid, c {} 2) s ON t.ctid = s.ctid AND t.c + 0 = s.c",
        "WITH b AS MATERIALIZED (SELECT tableoid, ctid {1} 9) DELETE FROM {0} t USING b "
        "WHERE t.ctid = b.ctid AND t.tableoid = b.tableoid RETURNING id",
    )
]
# Each level of this query looks a row up in the one below.
_LEVEL = ", s{1} AS (SELECT o.id, s.c FROM o LEFT JOIN s{0} s ON s.id = o.other)"
OTHERS.append(
    "WITH s0 AS (TABLE o)" + "".join(_LEVEL.format(n, n + 1) for n in range(12))
    + " SELECT s.c FROM pick p LEFT JOIN s12 s ON s.id = p.c"
)

_VIEWS = ORDERED | UNORDERED
SCHEMA = [
    *TABLES.split(";\n"),
    *(f"CREATE VIEW {name} AS {query}" for name, query in _VIEWS.items()),
    "PREPARE newest (int) AS SELECT at FROM appended ORDER BY at DESC LIMIT $1",
]


def _crossed(views: Iterable[str], uses: Sequence[str]) -> list[str]:
    return [use.format(view.split()[0]) for view in views for use in uses]


# These must read few rows, even where PostgreSQL reads a whole table.
SMALL = (
    _crossed(_VIEWS, LOOKUPS) + _crossed(ORDERED, ENDS) + OTHERS
    + [use.format("since(0)") for use in LOOKUPS + ENDS]
)
# These may read as many as PostgreSQL does, even if they are among the above.
LARGE = _crossed(UNORDERED, (ENDS[0], ENDS[1], ENDS[-1])) + [
    # A call may fail, so it does not pass below EXCEPT.
    "SELECT id, total FROM subtracted WHERE c = five()",
    "SELECT count(*) FROM o WHERE status = 'new' OR (c, other) IN (SELECT c, other FROM old)",
    "SELECT count(*) FROM o WHERE (c, other) NOT IN (SELECT id, region FROM c)",
]

# The planner expects few rows of this series, so a hash join must take over from the lookups.
_MANY = "(SELECT n FROM generate_series(1, 1500) n WHERE n % 1 = 0 AND n * 0 = 0) m"
MISJUDGED = [
    f"SELECT n, total FROM {_MANY} JOIN grouped ON c = n",
    f"SELECT n, id FROM {_MANY} LEFT JOIN appended ON c = n AND total / 2 > n % 50",
    f"SELECT n FROM {_MANY} WHERE EXISTS (SELECT FROM first_two WHERE c = n)",
    f"SELECT n FROM {_MANY} WHERE NOT EXISTS (SELECT FROM appended WHERE c = n)",
]
