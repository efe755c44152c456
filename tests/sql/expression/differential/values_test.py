"""Compares the structured types on a real node with PostgreSQL: results, storage and wire formats.

usage: values_test.py ISOCHRON SEED QUERIES_PER_FAMILY

Exits with 77 if PostgreSQL is not installed.
"""

import contextlib
import io
import pathlib
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "plan" / "differential"))

import psycopg2
from differential_test import SKIPPED, server
from made_values import FAMILIES, SCHEMA, ValueMaker
from node_process import Node, until
from whole_node_test import connect

FIRST_USER_OID = 16384
STORED = {
    "jsonb": "<jsonb>",
    "int[]": "<array>",
    "numrange": "<numrange>",
    "inet": "<inet>",
    "varbit": "<bits>",
    "timetz": "<timetz>",
    "mood": "<mood>",
    "pair": "<pair>",
}


def answer(cursor, statement):
    try:
        cursor.execute(statement)
    except psycopg2.Error as error:
        return f"error {error.pgcode}"
    if not cursor.description:
        return cursor.statusmessage
    return [min(c.type_code, FIRST_USER_OID) for c in cursor.description], cursor.fetchall()


def binary_copy(cursor):
    output = io.BytesIO()
    cursor.copy_expert("COPY (SELECT * FROM t ORDER BY id) TO STDOUT (FORMAT binary)", output)
    return output.getvalue()


class Comparison:
    def __init__(self, ours, theirs, seed):
        self.ours, self.theirs = ours, theirs
        self.maker = ValueMaker(seed)
        self.differences = 0

    def expect(self, what, mine, right):
        if mine != right:
            self.differences += 1
            print(f"{what:.400}\n  ours:       {mine!s:.200}\n  PostgreSQL: {right!s:.200}")

    def run(self, template, count=1):
        """Runs `count` expansions on both servers. A fair share of them must succeed."""
        statements = sorted({self.maker.expand(template) for _ in range(count)})
        errors = 0
        for statement in statements:
            right = answer(self.theirs, statement)
            self.expect(statement, answer(self.ours, statement), right)
            errors += str(right).startswith("error")
        assert errors < 0.8 * len(statements), template

    def storage(self, name, value):
        self.run(f"CREATE TABLE t (id int PRIMARY KEY, v {name})")
        if name != "pair":
            self.run("CREATE INDEX ON t (v DESC)")
        self.run("INSERT INTO t VALUES " + ", ".join(f"({i}, {value})" for i in range(60)))
        self.run(f"SELECT * FROM t WHERE v <compare> {value} ORDER BY v DESC, id", 20)
        self.run("SELECT min(id), count(*) FROM t GROUP BY v ORDER BY 1")
        right = binary_copy(self.theirs)
        self.expect(f"binary output of {name}", binary_copy(self.ours), right)
        self.ours.execute("DELETE FROM t")
        self.ours.copy_expert("COPY t FROM STDIN (FORMAT binary)", io.BytesIO(right))
        self.run("SELECT * FROM t ORDER BY id")
        self.run("DROP TABLE t")

    def assignments(self, count):
        self.run("CREATE TABLE u (a int[], j jsonb, p pair); INSERT INTO u DEFAULT VALUES")
        reset = "UPDATE u SET a = <array>, j = nullif(<jsonb>, '{}'), p = <pair>"
        self.run(f"{reset}; UPDATE u SET <assignment> RETURNING *", count)

    def growing_enum(self):
        self.run("CREATE TABLE e (v colour PRIMARY KEY, w colour[])")
        labels = ["red", "ok"]
        for number in range(20):
            place = f"{self.maker.word('BEFORE AFTER')} '{self.maker.one(*labels)}'"
            labels.append(f"c{number}")
            self.run(f"ALTER TYPE colour ADD VALUE 'c{number}' {place}")
            self.run(f"INSERT INTO e VALUES ('c{number}', '{{c0,c{number}}}')")
        self.run("ALTER TYPE colour RENAME VALUE 'c0' TO 'renamed'")
        self.run("SELECT * FROM e WHERE v <compare> 'c1<i>' ORDER BY v", 10)

    def everything(self, count):
        # Values are compared as the text that the servers send.
        psycopg2.extensions.string_types.clear()
        self.run(SCHEMA)
        statement = "PREPARE clash AS SELECT ROW($1), $1::int; EXECUTE clash(1)"
        self.expect(statement, answer(self.ours, statement), answer(self.theirs, statement))
        for family in FAMILIES:
            self.run(f"SELECT <{family}>", count)
        for style in ("iso_8601", "sql_standard", "postgres_verbose"):
            self.run(f"SET IntervalStyle = {style}")
            self.run("SELECT <interval_queries>", count // 4)
        for name, value in STORED.items():
            self.storage(name, value)
        self.assignments(count // 4)
        self.growing_enum()


def main(isochron, seed, count):
    with contextlib.ExitStack() as stack:
        if not (folder := stack.enter_context(server())):
            print("no PostgreSQL server is installed: nothing to compare with")
            return SKIPPED
        theirs = connect(host=folder, user="postgres")
        stack.callback(theirs.connection.close)
        node = Node(isochron, stack.enter_context(tempfile.TemporaryDirectory()), 1)
        stack.callback(node.end)
        node.start()
        until("the node answers", node.answers)
        ours = connect(host=node.host, port=node.sql_port, user="isochron")
        comparison = Comparison(ours, theirs, int(seed))
        comparison.everything(int(count))
    print(f"seed {seed}: {comparison.differences} differences")
    return 1 if comparison.differences else 0


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
