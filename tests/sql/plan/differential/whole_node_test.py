"""Random schemas, rows and statements on a real node, judged in two ways.

usage: whole_node_test.py ISOCHRON postgresql|partition FIRST_SEED-LAST_SEED STATEMENTS

postgresql  Rows, column types and SQLSTATEs equal PostgreSQL's. Exits with 77 if none is installed.
partition   The rows of a query are those where a predicate holds, fails, and is null. The same rows
            satisfy it in the select list and in six runs of a prepared statement.
"""

import contextlib
import sys
import tempfile
from collections import Counter

import psycopg2
from differential_test import SKIPPED, server
from node_process import Node, until
from random_database import RandomDatabase


def connect(**address):
    connection = psycopg2.connect(**address)
    connection.autocommit = True
    cursor = connection.cursor()
    cursor.execute("SET TIME ZONE 'UTC'")
    return cursor


def answer(cursor, statement):
    try:
        cursor.execute(statement)
    except psycopg2.DatabaseError as error:
        return f"error {error.pgcode}", []
    rows = cursor.fetchall()
    return (
        [column.type_code for column in cursor.description],
        rows if statement.startswith("SELECT") else sorted(rows, key=lambda row: row[0]),
    )


def compare(database, ours, theirs):
    """Yields each difference. Queries run in snapshots, and over a transaction's own writes."""
    writes = database.chance(0.3)
    statements = [database.change()] if writes else []
    for cursor in (ours, theirs) if writes else ():
        cursor.execute("BEGIN")
    for statement in [*statements, database.query()]:
        mine, right = answer(ours, statement), answer(theirs, statement)
        if mine != right:
            yield f"{statement}\n  ours:       {mine!s:.300}\n  PostgreSQL: {right!s:.300}"
    for cursor in (ours, theirs) if writes else ():
        cursor.execute("ROLLBACK")


def partition(database, ours):
    source, scope = database.joined()
    predicate = database.predicate(scope, 2)
    parts = []
    for condition in ("true", predicate, f"NOT {predicate}", f"{predicate} IS NULL"):
        ours.execute(f"SELECT * FROM {source} WHERE {condition}")
        parts.append(Counter(ours.fetchall()))
    if parts[0] != parts[1] + parts[2] + parts[3]:
        yield f"SELECT * FROM {source} WHERE {predicate}\n  rows: {[p.total() for p in parts]}"
    # In the select list, the predicate can choose no index and no join.
    ours.execute(f"SELECT ({predicate}) IS TRUE FROM {source}")
    if sum(holds for holds, in ours.fetchall()) != parts[1].total():
        yield f"SELECT * FROM {source} WHERE {predicate}\n  differs from the unoptimised form"
    ours.execute(f"PREPARE p AS SELECT * FROM {source} WHERE $1 AND {predicate}")
    for run in range(6):
        ours.execute("EXECUTE p (%s)", [run % 2 == 1])
        if Counter(ours.fetchall()) != (parts[1] if run % 2 else Counter()):
            yield f"SELECT * FROM {source} WHERE {predicate}\n  differs in prepared run {run}"
    ours.execute("DEALLOCATE p")


def main(isochron, judge, seeds, count):
    first, last = map(int, seeds.split("-"))
    mistakes = 0
    with contextlib.ExitStack() as stack:
        theirs = None
        if judge == "postgresql":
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
        for seed in range(first, last + 1):
            database = RandomDatabase(seed)
            for statement, suffix in database.schema():
                ours.execute(statement + suffix)
                if theirs:
                    theirs.execute(statement)
            if seed % 2:
                ours.execute("ANALYZE")
            for _ in range(int(count)):
                for wrong in (
                    compare(database, ours, theirs) if theirs else partition(database, ours)
                ):
                    print(f"seed {seed}: {wrong}")
                    mistakes += 1
    print(f"seeds {seeds}, {count} statements each: {mistakes} wrong answers")
    return 1 if mistakes else 0


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
