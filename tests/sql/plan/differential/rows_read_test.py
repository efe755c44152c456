"""Checks that everyday queries read at most ten times the rows that PostgreSQL reads for them.

usage: rows_read_test.py ISOCHRON [PATTERN]

Both servers count the rows of tables and the entries of indexes that their scans return, also
within functions. Their results must be equal too. Most queries need only a few rows, and must read
no more even where PostgreSQL does. Exits with 77 if PostgreSQL is not installed.
PATTERN is a regular expression that selects some of the queries.
"""

import contextlib
import math
import re
import sys
import tempfile

from differential_test import SKIPPED, server
from everyday_queries import LARGE, MISJUDGED, SCHEMA, SMALL
from node_process import Node, until
from whole_node_test import connect

FACTOR = 10
# The most rows that each query may read. A misjudged one may read its tables three times.
BOUNDS = (dict.fromkeys(SMALL, 300) | dict.fromkeys(MISJUDGED, 3 * 7000)
          | dict.fromkeys(LARGE, math.inf))
OUR_COUNT = ("SELECT (SELECT sum(seq_tup_read) FROM pg_stat_user_tables)"
             " + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes)")
# These counts are those of the open transaction.
THEIR_COUNT = ("SELECT sum(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class"
               " WHERE relnamespace = 'public'::regnamespace")


def measure(cursor, query, count):
    """Returns the query's result, and the number of rows that it has read. Undoes its writes."""
    cursor.execute(f"BEGIN; {count}")
    before = cursor.fetchone()[0]
    cursor.execute(query)
    result = sorted(cursor.fetchall(), key=repr) if cursor.description else cursor.statusmessage
    cursor.execute(count)
    rows = cursor.fetchone()[0] - before
    cursor.execute("ROLLBACK")
    return result, rows


def plan_of(query, cursor):
    cursor.execute(f"BEGIN; EXPLAIN ANALYZE {query}")
    lines = [line for line, in cursor.fetchall()]
    cursor.execute("ROLLBACK")
    return "\n    ".join(lines)


def mistakes_of(query, ours, theirs):
    right, their_rows = measure(theirs, query, THEIR_COUNT)
    result, our_rows = measure(ours, query, OUR_COUNT)
    if result != right:
        yield f"gives {result!s:.200}, and PostgreSQL {right!s:.200}"
    if not 0 < our_rows <= min(FACTOR * their_rows, BOUNDS[query]):
        yield f"reads {our_rows} rows, and PostgreSQL {their_rows}:\n    {plan_of(query, ours)}"
    if query in MISJUDGED and "lookups: Hash of" not in (plan := plan_of(query, ours)):
        yield f"has no hash join that takes over:\n    {plan}"


@contextlib.contextmanager
def both_servers(isochron, schema):
    """Yields a cursor of a new node and one of PostgreSQL, or None if that is not installed."""
    with contextlib.ExitStack() as stack:
        if not (folder := stack.enter_context(server())):
            print("no PostgreSQL server is installed: nothing to compare with")
            yield None
            return
        theirs = connect(host=folder, user="postgres", options="-c jit=off")
        stack.callback(theirs.connection.close)
        node = Node(isochron, stack.enter_context(tempfile.TemporaryDirectory()), 1)
        stack.callback(node.end)
        node.start()
        until("the node answers", node.answers)
        ours = connect(host=node.host, port=node.sql_port, user="isochron")
        for cursor in (ours, theirs):
            for statement in schema:
                cursor.execute(statement)
        yield ours, theirs


def main(isochron, pattern=""):
    queries = [query for query in BOUNDS if re.search(pattern, query)]
    with both_servers(isochron, [*SCHEMA, "VACUUM ANALYZE"]) as cursors:
        if not cursors:
            return SKIPPED
        mistakes = [f"{query}\n  {mistake}"
                    for query in queries for mistake in mistakes_of(query, *cursors)]
    print(*mistakes, f"{len(queries)} queries: {len(mistakes)} mistakes", sep="\n")
    return 1 if mistakes else 0


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
