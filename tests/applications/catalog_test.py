"""Compares the functions, relations, columns and settings with those of PostgreSQL 15.

Each gap needs a reason in catalog_gaps.txt, and a name there must not exist.

Usage: catalog_test.py ISOCHRON [TEST...]. Exits with 77 if PostgreSQL 15 is not installed.
"""

import fnmatch
import sys
import unittest
from pathlib import Path

from databases import HAS_POSTGRESQL, isochron, postgresql

ISOCHRON = sys.argv.pop(1)
SCHEMAS = "('pg_catalog'::regnamespace, 'information_schema'::regnamespace)"
FUNCTIONS = f"SELECT proname FROM pg_proc p WHERE pronamespace IN {SCHEMAS}"
# PostgreSQL lists the C code of its operators, types, casts, aggregates and indexes as functions.
CALLED_BY_NAME = """
    AND NOT '{internal,cstring,cstring[]}'::regtype[]::oid[] && (proargtypes::oid[] || prorettype)
    AND prorettype::regtype::text !~ '_handler$' AND p.oid NOT IN (
        SELECT oprcode FROM pg_operator UNION SELECT amproc FROM pg_amproc
        UNION SELECT castfunc FROM pg_cast UNION SELECT typsend FROM pg_type
        UNION SELECT unnest(ARRAY[rngcanonical, rngsubdiff]) FROM pg_range
        UNION SELECT unnest(ARRAY[aggtransfn, aggfinalfn, aggcombinefn, aggmtransfn, aggminvtransfn,
                                  aggmfinalfn]) FROM pg_aggregate)"""
COLUMNS = f"""SELECT relname, attname, attnum, (SELECT typname FROM pg_type WHERE oid = atttypid)
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
    WHERE relnamespace IN {SCHEMAS} AND relkind IN ('r', 'v') AND attnum > 0"""


def excused(kind):
    """Returns the patterns that have a reason."""
    patterns, section, reason = [], None, None
    for line in Path(__file__).with_name("catalog_gaps.txt").read_text().splitlines():
        if line.startswith("["):
            section, reason = line.strip("[]"), None
        elif line.startswith(" "):
            assert reason, f"no reason for {line}"
            patterns += line.split() if section == kind else []
        else:
            reason = line
    return patterns


class Catalog(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.theirs = cls.enterClassContext(postgresql())
        [cls.ours] = cls.enterClassContext(isochron(ISOCHRON, 1))
        cls.their_columns, cls.our_columns = (
            {(table, name): (number, kind)
             for table, name, number, kind in (line.split("|") for line in server.lines(COLUMNS))}
            for server in (cls.theirs, cls.ours))

    def expect_reasons(self, kind, gaps, present=()):
        patterns = excused(kind)
        explained = {gap for pattern in patterns for gap in fnmatch.filter(gaps, pattern)}
        self.assertEqual("", " ".join(sorted(gaps - explained)), f"these {kind} lack a reason")
        self.assertEqual([], sorted(set(present).intersection(patterns)), f"these {kind} exist")

    def test_functions(self):
        theirs = set(self.theirs.lines(FUNCTIONS + CALLED_BY_NAME))
        self.assertGreater(len(theirs), 800)
        ours = set(self.ours.lines(FUNCTIONS))
        self.expect_reasons("functions", theirs - ours, ours)

    def test_relations(self):
        theirs, ours = ({table for table, _ in columns}
                        for columns in (self.their_columns, self.our_columns))
        self.assertGreater(len(theirs), 200)
        self.expect_reasons("relations", theirs - ours, ours)

    def test_columns_have_the_same_names_and_places(self):
        tables = {table for table, _ in self.our_columns}
        self.assertEqual([], [column for column, (number, _) in self.their_columns.items()
                              if column[0] in tables
                              and self.our_columns.get(column, [None])[0] != number])

    def test_types_of_columns(self):
        pairs = {(kind, self.our_columns[column][1])
                 for column, (_, kind) in self.their_columns.items() if column in self.our_columns}
        self.expect_reasons("types", {f"{one}:{other}" for one, other in pairs if one != other})

    def test_settings(self):
        theirs, ours = (set(server.lines("SELECT name FROM pg_settings"))
                        for server in (self.theirs, self.ours))
        self.assertGreater(len(theirs), 300)
        self.expect_reasons("settings", theirs - ours, ours)

    def test_each_table_of_the_catalog_has_xmin(self):
        ours = {table for table, _ in self.our_columns}
        tables = self.theirs.lines("""SELECT relname FROM pg_class
            WHERE relnamespace = 'pg_catalog'::regnamespace AND relkind = 'r'""")
        for table in sorted(ours.intersection(tables)):
            self.assertEqual(["0"], self.ours.lines(
                f"SELECT count(*) - count(xmin) FROM pg_catalog.{table}"), table)

    def test_a_constant_reaches_a_view_through_joins(self):
        self.ours.psql("CREATE TABLE one (a int, b int); CREATE TABLE other (c int)")
        plan = self.ours.psql("""EXPLAIN SELECT s.data_type FROM pg_attribute f
            JOIN pg_class c ON c.oid = f.attrelid LEFT JOIN pg_namespace n ON n.oid = c.relnamespace
            LEFT JOIN information_schema.columns s
                ON s.column_name = f.attname AND s.table_name = c.relname
            WHERE n.nspname = s.table_schema AND c.relname = 'one'""")
        self.assertIn("Lookup: table_name IN ('one'::name)", plan)


if __name__ == "__main__":
    if not HAS_POSTGRESQL:
        sys.exit(77)
    unittest.main()
