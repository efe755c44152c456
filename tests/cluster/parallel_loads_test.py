"""Tests on a real node that loads and builds which use several cores keep their order and errors.

Usage: parallel_loads_test.py ISOCHRON [TEST...]
"""

import io
import socket
import struct
import sys
import tempfile
import unittest

import psycopg2
from node_process import LIMIT, Node, until

ISOCHRON = sys.argv.pop(1)
ROWS = 60_000


def lines(changed=None, separator="\t"):
    """Returns the data of a COPY. `changed` has other texts for some line numbers."""
    changed = changed or {}
    return "".join(
        changed.get(n, separator.join((str(n), str(n * 7919 % ROWS), f"text {n}"))) + "\n"
        for n in range(1, ROWS + 1))


class ParallelLoads(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        node = Node(ISOCHRON, cls.enterClassContext(tempfile.TemporaryDirectory()), 1)
        cls.addClassCleanup(node.end)
        node.start()
        until("the node answers", node.answers)
        connection = psycopg2.connect(host=node.host, port=node.sql_port, user="isochron")
        cls.addClassCleanup(connection.close)
        connection.autocommit = True
        cls.cursor = connection.cursor()
        cls.cursor.execute("SET isochron.isolation_levels = on")
        cls.address = node.host, node.sql_port

    def setUp(self):
        self.table = self.id().rpartition(".")[2]
        self.run_sql("CREATE TABLE @ (id int PRIMARY KEY, a int, t text)")

    def run_sql(self, text):
        self.cursor.execute(text.replace("@", self.table))
        return self.cursor.fetchall() if self.cursor.description else None

    def copy(self, data, options=""):
        self.cursor.copy_expert(f"COPY {self.table} (id, a, t) FROM STDIN {options}", data)

    def refusal(self, changed):
        with self.assertRaises(psycopg2.Error) as caught:
            self.copy(io.StringIO(lines(changed)))
        return caught.exception.pgcode, caught.exception.diag.message_detail

    def test_rows_keep_their_order_in_every_format(self):
        self.run_sql("ALTER TABLE @ ADD arrival int GENERATED ALWAYS AS IDENTITY")
        check = ("SELECT count(*), bool_and(a = id * 7919 % 60000 AND t = 'text ' || id) FROM "
                 "(SELECT *, rank() OVER (ORDER BY arrival) FROM @) r WHERE rank = id")
        self.copy(io.StringIO("id,a,t\n" + lines(separator=",")), "(FORMAT csv, HEADER MATCH)")
        self.assertEqual([(ROWS, True)], self.run_sql(check))
        binary = io.BytesIO()
        query = f"SELECT id, a, t FROM {self.table} ORDER BY id"
        self.cursor.copy_expert(f"COPY ({query}) TO STDOUT (FORMAT binary)", binary)
        self.run_sql("TRUNCATE @")
        binary.seek(0)
        self.copy(binary, "(FORMAT binary)")
        self.assertEqual([(ROWS, True)], self.run_sql(check))

    def test_the_first_bad_line_is_reported(self):
        bad_value, bad_break = "1\tx\ty", "1\t1\ty\r"
        self.assertEqual(("22P02", "COPY, line 23000, column a"),
                         self.refusal({23_000: bad_value, 23_001: bad_break, 25_000: bad_value}))
        self.assertEqual(("22P04", "COPY, line 23000"),
                         self.refusal({23_000: bad_break, 23_001: bad_value}))
        self.assertEqual(("22P04", f"COPY, line {ROWS}"), self.refusal({ROWS: "1"}))
        self.assertEqual([(0,)], self.run_sql("SELECT count(*) FROM @"))

    def test_a_bad_line_is_reported_while_the_client_pauses(self):
        client = self.enterContext(socket.create_connection(self.address, LIMIT))
        replies = self.enterContext(client.makefile("rb"))

        def send(kind, text):
            client.sendall(kind + struct.pack("!i", len(text) + 4) + text.encode())

        def receive(wanted):
            while True:
                kind, size = struct.unpack("!ci", replies.read(5))
                body = replies.read(size - 4)
                if kind == wanted:
                    return body

        send(b"", "\0\3\0\0user\0isochron\0\0")
        receive(b"Z")
        send(b"Q", f"COPY {self.table} FROM STDIN\0")
        send(b"d", lines({ROWS: "1\tx\ty"}))
        self.assertIn(f"line {ROWS}, column a".encode(), receive(b"E"))
        send(b"c", "")
        send(b"Q", f"SELECT 'rows: ' || count(*) FROM {self.table}\0")
        self.assertIn(b"rows: 0", receive(b"D"))

    def test_a_load_in_order_finds_duplicates(self):
        # The rows of a step are divided among the cores at multiples of 1024.
        for line in (5121, 9217, 50_000):
            self.assertEqual(("23505", f"Key (id)=({line - 1}) already exists."),
                             self.refusal({line: f"{line - 1}\t0\tx"}))
        self.run_sql("CREATE UNIQUE INDEX ON @ (a); INSERT INTO @ VALUES (45000, 80000)")
        for values, key in (("n, -n", "id.=.45000"), ("50000 + n, 2 * n", "a.=.80000"),
                            ("n % 40960, NULL", "id.=.0")):
            with self.assertRaisesRegex(psycopg2.errors.UniqueViolation, key):
                self.run_sql(f"INSERT INTO @ SELECT {values} FROM generate_series(0, 50000) n")

    def test_a_transaction_reads_changes_and_undoes_its_load(self):
        self.run_sql("CREATE INDEX ON @ (a)")
        load = "INSERT INTO @ SELECT n, n / 2 FROM generate_series({}, {}) n;".format
        totals = ("SELECT count(*), count(t), (SELECT count(a) FROM @ WHERE a BETWEEN 0 AND 99999) "
                  "FROM @")
        for level in ("SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"):
            self.run_sql(f"BEGIN ISOLATION LEVEL {level};" + load(1, ROWS) +
                         "UPDATE @ SET t = 'x', a = -1 WHERE id IN (7, 30000, 59999);"
                         "DELETE FROM @ WHERE id BETWEEN 40001 AND 42000;" + load(40_001, 41_000) +
                         "SAVEPOINT s;" + load(70_001, 90_000) + "ROLLBACK TO s;" +
                         load(70_001, 71_000))
            self.assertEqual([(ROWS, 3, ROWS - 3)], self.run_sql(totals))
            self.run_sql("COMMIT")
            self.assertEqual([(ROWS, 3, ROWS - 3)], self.run_sql(totals))
            self.run_sql("TRUNCATE @")

    def test_a_build_learns_of_a_load_beside_it(self):
        self.copy(io.StringIO(lines()))
        builder = psycopg2.connect(self.cursor.connection.dsn)
        self.addCleanup(builder.close)
        builder.cursor().execute(f"CREATE INDEX ON {self.table} (a)")
        self.run_sql("INSERT INTO @ SELECT n, -1 FROM generate_series(70001, 71000) n")
        builder.commit()
        self.assertEqual([(1000,)], self.run_sql("SELECT count(*) FROM @ WHERE a = -1"))

    def test_names_of_objects_are_resolved(self):
        self.run_sql("ALTER TABLE @ DROP t, ADD t regclass")
        self.copy(io.StringIO("".join(f"{n}\t0\t{self.table}\n" for n in range(20_000))))
        self.assertEqual([(20_000,)],
                         self.run_sql("SELECT count(*) FROM @ WHERE t = '@'::regclass"))

    def test_builds_find_every_row_and_the_first_error(self):
        self.copy(io.StringIO(lines()))
        self.run_sql("CREATE UNIQUE INDEX ON @ (a); CREATE INDEX ON @ (upper(t)) WHERE a % 2 = 0")
        self.assertEqual([(n,) for n in range(ROWS)], self.run_sql("SELECT a FROM @ ORDER BY a"))
        self.assertEqual([(ROWS // 2,)], self.run_sql(
            "SELECT count(*) FROM @ WHERE upper(t) >= 'TEXT' AND a % 2 = 0"))
        with self.assertRaisesRegex(psycopg2.errors.UniqueViolation, r"=\(0\) is duplicated"):
            self.run_sql(f"CREATE UNIQUE INDEX ON @ ((a % {ROWS - 1}))")
        with self.assertRaisesRegex(psycopg2.errors.InvalidTextRepresentation, '"text 23999"'):
            self.run_sql("ALTER TABLE @ ALTER a TYPE int USING "
                         "CASE WHEN id < 23999 THEN a ELSE t::int END")


if __name__ == "__main__":
    unittest.main()
