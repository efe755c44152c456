"""Tests that `isochron import` gets one result from the many ways to save a table.

Usage: import_test.py ISOCHRON [TEST...]
"""

import csv
import datetime
import io
import itertools
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from node_process import LIMIT, Node, until

ISOCHRON = sys.argv.pop(1)
HEADER = ["id", "full_name", "zip", "born", "balance"]
ROWS = [(1, "Müller, Jörg", "01067", datetime.date(1980, 2, 1), 1234.5),
        (2, 'Ann "A;B" \\N', "10115", datetime.date(1999, 12, 31), -0.25),
        (3, None, "80331", datetime.date(2001, 3, 4), 1000000)]
EXPECTED = ["1|Müller, Jörg|01067|1980-02-01|1234.50", '2|Ann "A;B" \\N|10115|1999-12-31|-0.25',
            "3|null|80331|2001-03-04|1000000.00"]
TABLES = (f"t{number}" for number in itertools.count())


def saved(header=HEADER, dates="%Y-%m-%d", marks=("", "."), before=(), after=(), **dialect):
    marked = str.maketrans({",": marks[0], ".": marks[1]})
    rows = [(*row[:3], row[3].strftime(dates), f"{row[4]:,.2f}".translate(marked)) for row in ROWS]
    out = io.StringIO()
    csv.writer(out, **{"lineterminator": "\n", **dialect}).writerows(
        [*before, header, *rows, *after])
    return out.getvalue()


def forms():
    for encoding in ("utf-8", "utf-8-sig", "utf-16", "utf-16-be", "cp1252"):
        yield saved().encode(encoding)
    for separator, end in (";", "\r\n"), ("\t", "\r"), ("|", "\r\r\n"), (",", ",,\n"):
        yield saved(delimiter=separator, lineterminator=end)
    for dates in ("%d.%m.%Y", "%-m/%-d/%Y", "%d-%b-%Y", "%B %-d, %Y", "%Y/%m/%d 00:00"):
        yield saved(dates=dates)
    for marks in (",", "."), (".", ","), ("\u00a0", ","), ("'", "."):
        yield saved(marks=marks, delimiter=";")
    yield saved(quoting=csv.QUOTE_ALL).rstrip()
    yield saved(header=[" ID", "Full\nName ", "ZIP", "Born", "Balance"])
    yield saved(before=[["Customers", "", "", "", ""], ["As of", "2024-01-01"], []],
                after=[[""] * 5, []])
    yield "sep=;\n" + saved(delimiter=";").replace("\n", "\n\n")
    objects = [json.dumps(dict(zip(HEADER, row[:4])), default=str)[:-1]
               + f', "balance": {row[4]:.2f}}}' for row in ROWS]
    yield "\r\n".join(objects)
    yield "// exported today\n" + "\n# next\n".join(objects)
    yield "```json\n[" + ",".join(objects) + "]\n```\n"
    yield f"```csv\n{saved()}```\n"
    yield "[" + ",\n".join(objects) + "]"


class Import(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.node = Node(ISOCHRON, str(cls.folder), 1)
        cls.addClassCleanup(cls.node.end)
        cls.node.start()
        until("the node answers", cls.node.answers)

    def load(self, contents, *flags, columns=None, status=0):
        self.table = next(TABLES)
        if columns:
            self.node.sql(f"CREATE TABLE {self.table} ({columns})")
        path = self.folder / f"{self.table}.csv"
        path.write_bytes(contents.encode() if isinstance(contents, str) else contents)
        done = subprocess.run([ISOCHRON, "import", path, "--at", self.node.sql_address, *flags],
                              capture_output=True, text=True, timeout=LIMIT, check=False)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        self.warnings = [line for line in done.stderr.splitlines() if line.startswith("WARNING")]
        return done.stderr if status else done.stdout

    def rows(self, columns="*"):
        return self.node.sql(f"SELECT {columns} FROM {self.table} ORDER BY 1")

    def test_every_form_gives_the_clean_result(self):
        for form in forms():
            with self.subTest(form):
                self.load(form)
                self.assertEqual(EXPECTED, self.rows(
                    "id + 0, coalesce(full_name, 'null'), zip, born + 0, balance + 0"))

    def test_ambiguous_values_need_a_flag_or_evidence_in_their_column(self):
        for value, flags, result, certain in (
                ("01/02/2024", ["--dates", "mdy"], "2024-01-02", "12/31/2024"),
                ("1.234", ["--decimal", "comma"], "1234", "0,5")):
            error = self.load(f"a;b\n\n{value};x\n", status=1)
            self.assertIn(f'line 3, column a: "{value}"', error)
            self.assertIn(flags[0], error)
            self.load(f"a;b\n{value};x\n", *flags)
            self.assertEqual([result], self.rows("a"))
            self.assertIn(flags[0], self.load(f"a;b\n{value};{certain}\n", status=1))
            self.load(f"b;a\nx;{value}\ny;{certain}\n")
            self.assertEqual(f"x|{result}", self.rows("b, a")[0])

    def test_a_flag_that_json_does_not_need_gets_a_warning(self):
        flags = ["--keep-spaces", "--no-header", "--short-rows"]
        self.load('[{"a": 1}]', *flags)
        self.assertEqual([f"WARNING: {flag} has no effect on JSON objects" for flag in flags],
                         self.warnings)
        self.load("[[1, 2], [3]]", *flags)
        self.assertEqual(["WARNING: --keep-spaces has no effect on JSON arrays"], self.warnings)

    def test_every_change_is_reported(self):
        shown = self.load("Report\na,b,c\n x,1,1\ny,n/a,2\nz,2,many\nTotal,3,\n",
                          "--skip-lines", "6")
        for note in ("Line 1 is skipped", "--skip-lines: 6", "lose the spaces",
                     'line 4, column b: "n/a"', 'line 5, column c: "many"'):
            self.assertIn(note, shown)

    def test_an_existing_table_is_filled_by_name(self):
        self.load("Zip Code,n\n1.50,007\n", columns='n int, d int DEFAULT 4, "Zip Code" text')
        self.assertEqual(["7|4|1.50"], self.rows())

    def test_a_value_that_does_not_fit_names_its_line(self):
        for kind, value in (("numeric(5,1)", "1.25"), ("int", "1.5"), ("smallint", "99999"),
                            ("date", "2024-01-01 10:00"), ("timestamp", "2024-01-01T10:00Z"),
                            ("date", "1/2/24"), ("varchar(2)", "abc"),
                            ("real", "7654321.98"), ("time", "10:00:00-03")):
            error = self.load(f'a,b\n"x\ny",\n\nz,{value}\n', columns=f"a text, b {kind}", status=1)
            self.assertIn("line 5, column b: ", error)
            self.assertEqual([], self.rows())

    def test_a_domain_rounds_nothing(self):
        self.node.sql("CREATE DOMAIN cents AS numeric(8,2)")
        self.node.sql("CREATE DOMAIN price AS cents")
        self.node.sql("CREATE TYPE mood AS ENUM ('calm')")
        columns = "a price, b cents[], c mood"
        for row, column in ("1.505,{1},calm", "a"), ("1,{1.505},calm", "b"), ("1,{1},sad", "c"):
            error = self.load(f"a,b,c\n{row}\n", columns=columns, status=1)
            self.assertIn(f"line 2, column {column}: ", error)
        self.load("a,b,c\n$1.50,{2},calm\n", columns=columns)
        self.assertEqual(["1.50|{2.00}|calm"], self.rows())

    def test_a_report_keeps_its_codes_and_loses_its_totals(self):
        report = ('user,ip,phone,isbn,paid\n'
                  'kim,10.200.130.140,612 345 678,="0012","$1,000.50"\n'
                  'lee,10.200.130.141,698 765 432,="0345",($0.25)\n'
                  'Total paid,,,,"$1,000.25"\nSource: our books\n')
        self.assertIn("line 4 may be data or a total", self.load(report, status=1))
        self.assertIn("line 5 may be data or a footnote",
                      self.load(report, "--skip-lines", "4", status=1))
        shown = self.load(report, "--skip-lines", "4-5")
        self.assertEqual(["kim|10.200.130.140|612 345 678|0012|1000.50",
                          "lee|10.200.130.141|698 765 432|0345|-0.25"], self.rows())
        for note in ('line 3, column paid: "($0.25)" becomes "-0.25"', "without the sign $",
                     "Skipped by --skip-lines: 4 to 5", 'double quotes: "user".'):
            self.assertIn(note, shown)

    def test_flags_overrule_what_is_detected(self):
        self.load('a,b\nx,007\nnot\ndata\n"y,1\nTotal,8\n', "--number", "b", "--quotes", "none",
                  "--skip-lines", "3-4", "--keep-totals")
        self.assertEqual(['1|"y', "7|x", "8|Total"], self.rows("b, a"))
        self.load('{"a": [{"n": 1}], "b": [{"n": 2}]}', "--rows", "b")
        self.assertEqual(["2"], self.rows())
        self.assertIn("--skip-lines takes", self.load("a\n1\n", "--skip-lines", "3-2", status=2))

    def test_a_failed_import_leaves_no_table(self):
        for contents, cause in (("", "no table"), ("a,b\n", "no rows"), ("1,2\n3,4\n", "no-header"),
                                ('a,b\n1,2\n3,"x\n', "line 3 opens a quote"),
                                ("a,b\n1,2\n3\n4,5\n", "line 3 has 1 of 2"),
                                (b"PK\x03\x04", "save the sheet as CSV"),
                                (b"a\n\xc3\xbc\n\xfc\n", "line 3 is not valid UTF-8"),
                                ('{"a": 1}\n{"a": \n', "line 2"), ("a\n1\n1\n", "duplicate key")):
            self.assertIn(cause, self.load(contents, "--primary-key", "a", status=1))
            self.assertEqual([""], self.node.sql(f"SELECT to_regclass('{self.table}')"))

    def test_json_keeps_digits_documents_and_strings(self):
        self.load('{"n": 0.12345678901234567890123, "s": "12"}\n{"d": {"k": ["}"]}, "s": ""}\n')
        self.assertEqual(["0.12345678901234567890123|2|", "|0|}"],
                         self.rows("n, length(s), d -> 'k' ->> 0"))


if __name__ == "__main__":
    unittest.main()
