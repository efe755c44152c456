"""Checks that everyday queries read at most ten times the rows that PostgreSQL reads for them.

usage: rows_read_test.py ISOCHRON [PATTERN]

Both servers count the rows of tables and the entries of indexes that their scans return, also
within functions. Their results must be equal too. Exits with 77 if PostgreSQL is not installed.
PATTERN is a regular expression that selects some of the queries.
"""

import contextlib
import re
import sys
import tempfile

from differential_test import SKIPPED, server
from everyday_queries import QUERIES, SCHEMA
from node_process import Node, until
from whole_node_test import connect

FACTOR = 10
OUR_COUNT = ("SELECT (SELECT sum(seq_tup_read) FROM pg_stat_user_tables)"
             " + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes)")
# These counts are those of the open transaction.
THEIR_COUNT = ("SELECT sum(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class"
               " WHERE relnamespace = 'public'::regnamespace")


def measure(cursor, query, count):
    """Returns the query's result, and the number of rows that it has read."""
    cursor.execute(count)
    before = cursor.fetchone()[0]
    cursor.execute(query)
    result = sorted(cursor.fetchall(), key=repr) if cursor.description else cursor.statusmessage
    cursor.execute(count)
    return result, cursor.fetchone()[0] - before


def mistakes_of(query, ours, theirs):
    theirs.execute("BEGIN")
    right, their_rows = measure(theirs, query, THEIR_COUNT)
    theirs.execute("COMMIT")
    result, our_rows = measure(ours, query, OUR_COUNT)
    if result != right:
        yield f"gives {result!s:.200}, and PostgreSQL {right!s:.200}"
    if our_rows > FACTOR * their_rows or (our_rows == 0 and result):
        yield f"reads {our_rows} rows, and PostgreSQL {their_rows}"


def main(isochron, pattern=""):
    queries = [query for query in QUERIES if re.search(pattern, query)]
    with contextlib.ExitStack() as stack:
        if not (folder := stack.enter_context(server())):
            print("no PostgreSQL server is installed: nothing to compare with")
            return SKIPPED
        theirs = connect(host=folder, user="postgres", options="-c jit=off")
        stack.callback(theirs.connection.close)
        node = Node(isochron, stack.enter_context(tempfile.TemporaryDirectory()), 1)
        stack.callback(node.end)
        node.start()
        until("the node answers", node.answers)
        ours = connect(host=node.host, port=node.sql_port, user="isochron")
        for cursor in (ours, theirs):
            for statement in SCHEMA.split(";\n"):
                cursor.execute(statement)
            cursor.execute("VACUUM ANALYZE")
        mistakes = [f"{query}\n  {mistake}"
                    for query in queries for mistake in mistakes_of(query, ours, theirs)]
    print(*mistakes, f"{len(queries)} queries: {len(mistakes)} mistakes", sep="\n")
    return 1 if mistakes else 0


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
