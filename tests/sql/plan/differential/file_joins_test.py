"""Checks when joins and subqueries scan a table that lies in row files, and when they look it up.

usage: file_joins_test.py ISOCHRON

Only a statement that takes no locks may scan it for its speed. All results must be PostgreSQL's.
Exits with 77 if PostgreSQL is not installed.
"""

import re
import sys

from differential_test import SKIPPED
from rows_read_test import OUR_COUNT, THEIR_COUNT, both_servers, measure, plan_of
from whole_node_test import connect

ITEMS = 120_000
SCHEMA = [
    "CREATE TABLE parts (part int PRIMARY KEY, alike bigint, code text)",
    "CREATE TABLE offers (part int, seller int, PRIMARY KEY (part, seller))",
    "CREATE TABLE items (id int PRIMARY KEY, part int, seller int, code text, n int, note text)",
    "INSERT INTO parts SELECT k, nullif(k * 7 % 21000, 14), 'c' || k"
    " FROM generate_series(0, 19999) k",
    "INSERT INTO offers SELECT k / 2, k % 500 FROM generate_series(0, 39999) k",
    "INSERT INTO items SELECT k, k / 6, k / 3 % 500, 'c' || k % 20000, k % 97, md5(k::text)"
    f" FROM generate_series(0, {ITEMS - 1}) k",
    "CREATE INDEX ON items (part, seller)",
    "CREATE INDEX ON items (code)",
    "ANALYZE",
]
JOIN = "SELECT count(*), sum(n) FROM parts p {} JOIN items ON id = alike * 5 WHERE p.part < {}"
SUBQUERY = "SELECT part, (SELECT sum(n) FROM items i WHERE {}) FROM parts p WHERE part < {}"
# Each query has the fewest and the most rows that it may read.
FEW = (1, ITEMS // 10)
ONE_SCAN = (ITEMS // 2, ITEMS + 25_000)
READS = {
    JOIN.format("", 200): FEW,
    JOIN.format("", 3000): ONE_SCAN,
    JOIN.format("LEFT", 3000): ONE_SCAN,
    "SELECT * FROM parts p JOIN items ON id = alike * 5 ORDER BY p.part LIMIT 2000": FEW,
    "SELECT * FROM parts p LEFT JOIN items ON id = alike * 5 ORDER BY p.part LIMIT 2000": FEW,
    # No left row needs the right side, which would divide by zero.
    "SELECT p.part, c FROM parts p LEFT JOIN (SELECT part, 1 / (count(*) - 6) c FROM items"
    " GROUP BY 1 OFFSET 0) g USING (part) WHERE p.part < 5000 AND code = 'none'": FEW,
    # No run wants the row on which the filter fails.
    SUBQUERY.format("i.code = p.code AND repeat(note, (id = 900)::int * 2000000000) = ''", 600):
        FEW,
    SUBQUERY.format("i.code = p.code AND n + 1 > 50", 600): ONE_SCAN,
    SUBQUERY.format("i.code = p.code", 100): FEW,
    SUBQUERY.format("i.code = p.code", 600): ONE_SCAN,
    SUBQUERY.format("i.code = p.code", 9000) + " ORDER BY part LIMIT 5": FEW,
    SUBQUERY.format("i.part = alike AND n > p.part % 90", 4000): ONE_SCAN,
    # These runs are announced in two parts. The second has keys beyond the first one's bounds.
    SUBQUERY.format("i.part = p.part", 20000): ONE_SCAN,
    SUBQUERY.format("i.part = p.part", 16500): ONE_SCAN,
}
DEAD_COLUMN = ("SELECT count(n) FROM parts p LEFT JOIN items i"
               " ON i.part = p.part AND note NOT LIKE '%abc%'")
COMPOSITE_KEY = ("SELECT n FROM parts p JOIN items i ON i.part = p.part"
                 " JOIN offers o ON o.part = i.part AND o.seller = i.seller WHERE alike < 1000")
# Each of these needs a few per cent of the items at most, and none needs item 1001.
SOME_PARTS = "FROM parts p WHERE p.part < 3000"
REPORTS = [
    JOIN.format("", 3000),
    JOIN.format("LEFT", 3000),
    f"SELECT sum(n) FROM items WHERE id IN (SELECT alike * 5 {SOME_PARTS})",
    f"SELECT count(*) {SOME_PARTS} AND EXISTS (SELECT FROM items WHERE id = alike * 5 AND n > 9)",
    f"SELECT count(*) {SOME_PARTS} AND NOT EXISTS (SELECT FROM items WHERE id = alike * 5)",
    SUBQUERY.format("i.code = p.code", 600),
]
LOOKUPS_MAX = ITEMS // 5  # A scan reads more rows, even if it skips blocks.
LOCKING = [
    "UPDATE items SET n = 0 FROM parts p WHERE id = alike * 5 AND p.part < 3000",
    "UPDATE parts p SET code = n FROM items WHERE id = alike * 5 AND p.part < 3000",
    "DELETE FROM parts p USING items WHERE id = alike * 5 AND p.part < 3000",
    f"INSERT INTO offers SELECT -1, sum FROM ({REPORTS[0]}) s",
    f"WITH gone AS (DELETE FROM offers WHERE part = 1) {REPORTS[0]}",
    "SELECT n FROM parts p JOIN items ON id = alike * 5 WHERE p.part < 3000 FOR UPDATE OF p",
]
POPULATING = [
    f"CREATE TABLE copied AS {REPORTS[0]}",
    f"CREATE TEMPORARY TABLE copied AS {REPORTS[2]}",
    f"CREATE MATERIALIZED VIEW copied AS {REPORTS[1]}",
    "SELECT n INTO copied FROM parts p JOIN items ON id = alike * 5 WHERE p.part < 3000",
    "REFRESH MATERIALIZED VIEW kept",
]


def check_locks(ours):
    rival = connect(dsn=ours.connection.dsn)
    rival.execute("SET lock_timeout = '2s'")

    def rows_read(statement, begin=None):
        """Runs the statement alone, or in a block while the rival changes another item."""
        rival.execute(OUR_COUNT)
        before = rival.fetchone()[0]
        if begin:
            ours.execute(begin)
        ours.execute(statement)
        rival.execute(OUR_COUNT)
        rows = rival.fetchone()[0] - before
        if begin:
            rival.execute("UPDATE items SET n = n WHERE id = 1001")
            ours.execute("ROLLBACK")
        return rows

    ours.execute(f"PREPARE report AS {JOIN.format('', '$1')}")
    ours.execute("CREATE FUNCTION report() RETURNS bigint STABLE LANGUAGE plpgsql AS"
                 f" 'BEGIN RETURN (SELECT sum FROM ({REPORTS[0]}) s); END'")
    weaker = "BEGIN ISOLATION LEVEL REPEATABLE READ"
    ours.execute("SET isochron.isolation_levels = on")
    for report in [*REPORTS, "EXECUTE report(3000)", "SELECT report()"]:
        # The runs take turns, so that each finds the cached plan of the other kind.
        for free in (None, "BEGIN READ ONLY", weaker, None):
            assert (rows := rows_read(report, free)) > LOOKUPS_MAX, f"{free}; {report}: {rows}"
            assert (rows := rows_read(report, "BEGIN")) <= LOOKUPS_MAX, f"{report}: {rows}"
    for statement in LOCKING:
        for begin in ("BEGIN", weaker):
            rows = rows_read(statement, begin)
            assert rows <= LOOKUPS_MAX, f"{begin}; {statement}: {rows}"
    ours.execute(f"CREATE MATERIALIZED VIEW kept AS {REPORTS[0]} WITH NO DATA")
    for statement in POPULATING:
        assert (rows := rows_read(statement, "BEGIN")) <= LOOKUPS_MAX, f"{statement}: {rows}"
    ours.execute("DROP MATERIALIZED VIEW kept")
    ours.execute(f"EXPLAIN {REPORTS[0]}")
    assert "Seq Scan on items" in (plan := str(ours.fetchall())), plan
    rival.connection.close()


def check(ours, theirs):
    def run(query):
        result, rows = measure(ours, query, OUR_COUNT)
        assert result == measure(theirs, query, THEIR_COUNT)[0], query
        return rows

    ours.execute("SET default_transaction_read_only = on")
    for query, (least, most) in READS.items():
        assert least <= (rows := run(query)) <= most, f"{query}: {rows}\n{plan_of(query, ours)}"
    plan = plan_of(SUBQUERY.format("i.code = p.code", 600), ours)
    assert sum(map(int, re.findall(r"Rows Read: (\d+)", plan))) >= ITEMS, plan
    run(DEAD_COLUMN)
    assert "Hash of Project" in (plan := plan_of(DEAD_COLUMN, ours)), plan
    run(COMPOSITE_KEY)
    plan = plan_of(COMPOSITE_KEY, ours)
    estimated, actual = map(int, re.findall(r"rows=(\d+)", plan)[:2])
    assert actual / 3 < estimated < actual * 3, plan
    ours.execute("SET default_transaction_read_only = off")
    for statement in REPORTS + LOCKING:
        run(statement)
    check_locks(ours)
    # The shards cannot filter a range that the transaction has written. Only at a weaker level does
    # such a transaction read without locks.
    ours.execute("SET default_transaction_isolation = 'repeatable read'")
    run("UPDATE items SET n = -n WHERE id % 50 = 0; " + SUBQUERY.format("i.part = alike", 4000))
    ours.execute("RESET default_transaction_isolation")
    # The sample is complete although the table has far fewer rows than the node expects.
    ours.execute("BEGIN; DELETE FROM items WHERE id >= 97; ANALYZE items")
    ours.execute("SELECT array_length(histogram_bounds::text::int[], 1) FROM pg_stats"
                 " WHERE tablename = 'items' AND attname = 'n'")
    assert (found := ours.fetchall()) == [(97,)], found


def main(isochron):
    with both_servers(isochron, SCHEMA) as cursors:
        if not cursors:
            return SKIPPED
        check(*cursors)
    return 0


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    sys.exit(main(sys.argv[1]))
