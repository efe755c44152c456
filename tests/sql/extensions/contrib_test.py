"""Compares the modules of contrib with PostgreSQL's: on seeded random inputs, and through pg_dump.

Usage: contrib_test.py ISOCHRON [TEST...]. Exits with 77 if PostgreSQL 15 is not installed.
"""

import random
import re
import sys
import unittest

import psycopg2
from databases import HAS_POSTGRESQL, isochron, postgresql
from node_process import until

ISOCHRON = sys.argv.pop(1)
ROUNDS = 60
LABELS = ["a", "a", "b", "b", "ab", "A", "a_b", "b_ab", "0"]

# Each {slot} is drawn by the method of Inputs with its name.
QUERIES = """
SELECT {lquery}, {ltxtquery}, {query_int}
SELECT {noise}::ltree
SELECT {noise}::lquery
SELECT subpath({path}, {number}, {number})
SELECT subpath({path}, {number})
SELECT subltree({path}, {number}, {number})
SELECT index({path} || {path}, {path}, {number}), lca({paths}), lca({path}, {path})
SELECT {paths} ?@> {path}, {paths} ?<@ {path}, {paths} ?~ {lquery}, {paths} ?@ {ltxtquery}
SELECT id FROM t WHERE p {comparison} {path} ORDER BY p, id
SELECT id FROM t WHERE p <@ {paths} OR {path} <@ p ORDER BY id
SELECT id FROM t WHERE p ~ {lquery} ORDER BY id
SELECT id FROM t WHERE p @ {ltxtquery} ORDER BY id
SELECT id FROM t WHERE ps ? ARRAY[{lquery}, {lquery}] ORDER BY id
SELECT id FROM t WHERE ps @> {path} AND {path} @> ps ORDER BY id
SELECT id FROM t WHERE a @@ {query_int} ORDER BY id
SELECT id FROM t WHERE a <@ {integers} ORDER BY id
SELECT {integers} | {integers}, {integers} & {integers}, {integers} - {integers}, uniq({integers})
SELECT subarray({integers}, {number}, {number}), {integers} - {number}, {integers} # {number}
SELECT metaphone({word}, 20), metaphone({word}, 20), metaphone({word}, 20), metaphone({word}, 2)
SELECT dmetaphone({word}), dmetaphone_alt({word})
""".strip().splitlines()

SCHEMA = """
CREATE EXTENSION ltree; CREATE EXTENSION intarray; CREATE EXTENSION tablefunc; CREATE EXTENSION lo;
CREATE EXTENSION bloom; CREATE EXTENSION tsm_system_rows;
CREATE TABLE t (p ltree PRIMARY KEY DEFAULT '0' CHECK (p ~ '!x.*'), ps ltree[], q ltxtquery,
  a int[] CHECK (a @@ '1|2' AND a && '{1}'), n int, body lo);
CREATE INDEX ON t USING gist (p gist_ltree_ops (siglen = 16), ps, a);
CREATE INDEX ON t USING gin (a gin__int_ops);
CREATE INDEX ON t USING bloom (n);
CREATE TRIGGER tidy BEFORE DELETE ON t FOR EACH ROW EXECUTE FUNCTION lo_manage(body);
CREATE VIEW v AS SELECT p || 'x'::text AS longer, nlevel(p), ps @> 'a' AS above, #a AS size
  FROM t TABLESAMPLE system_rows (5) WHERE p > 'a';
CREATE VIEW w AS SELECT * FROM crosstab('SELECT 1, 2, 3') c (a int, b int);
INSERT INTO t VALUES ('a.b', '{a,b.c}', 'a|b|!c*', '{1}', 1);"""


class Inputs(random.Random):
    def fill(self, template):
        return re.sub(r"\{(\w+)\}", lambda slot: getattr(self, slot[1])(), template)

    def some(self, choices, most):
        return self.choices(choices, k=self.randint(0, most))

    def number(self):
        return str(self.randint(-4, 5))

    def comparison(self):
        return self.choice(["<", "=", ">=", "<@", "@>"])

    def path(self):
        return f"'{'.'.join(self.some(LABELS, 4))}'::ltree"

    def paths(self):
        return self.fill(f"ARRAY[{', '.join(self.some(['{path}'], 3))}]::ltree[]")

    def integers(self):
        return self.fill(f"ARRAY[{', '.join(self.some(['{number}'], 6))}]::int[]")

    def label(self):
        return self.choice(LABELS) + "".join(self.some(["", "", "*", "@", "%"], 2))

    def lquery(self):
        forms = ["*", "*", "{label}", "{label}", "{label}", "{label}|{label}", "!{label}"]
        counts = [""] * 9 + ["{0}", "{2}", "{1,}", "{,1}", "{1,2}"]
        levels = [self.fill(form) + self.choice(counts) for form in self.some(forms, 4) or ["a"]]
        return f"'{'.'.join(levels)}'::lquery"

    def formula(self, word, depth=3):
        if depth == 0 or self.random() < 0.2:
            return word()
        form = self.choice(["!{}", "{} & {}", "{}|{}", "({} | {})", "({}&{})"])
        return form.format(self.formula(word, depth - 1), self.formula(word, depth - 1))

    def ltxtquery(self):
        return f"'{self.formula(self.label)}'::ltxtquery"

    def query_int(self):
        return f"'{self.formula(self.number)}'::query_int"

    def noise(self):
        return f"'{''.join(self.some('aaa1..*@!|{},', 6))}'"

    def word(self):
        return f"'{''.join(self.some('abcdefghijklmnopqrstuvwxyz -' + 'CGHSTIE' * 3, 12))}'"


def outcome(cursor, query):
    try:
        cursor.execute(query)
    except psycopg2.Error as error:
        return error.pgcode
    return cursor.fetchall()


def dump(database):
    return re.sub(r"(?m)^(--|\\(un)?restrict|COMMENT).*\n|^\n", "", database.run("pg_dump", "-O"))


class Contrib(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.ours = cls.enterClassContext(isochron(ISOCHRON, 1))[0]
        cls.theirs = cls.enterClassContext(postgresql())

    def test_random_inputs(self):
        inputs = Inputs(1)
        rows = inputs.fill(", ".join(["({path}, {paths}, {integers})"] * 150))
        ours = self.enterContext(self.ours.create("drawn").cursor())
        theirs = self.enterContext(self.theirs.create("drawn").cursor())
        for cursor in (ours, theirs):
            cursor.execute(f"""
                CREATE EXTENSION ltree; CREATE EXTENSION intarray; CREATE EXTENSION fuzzystrmatch;
                CREATE TABLE t (p ltree, ps ltree[], a int[], id int GENERATED ALWAYS AS IDENTITY);
                INSERT INTO t VALUES {rows}""")
        ours.execute("CREATE INDEX paths ON t USING gist (p, ps, a)")
        self.assertIn("paths", str(outcome(ours, "EXPLAIN SELECT id FROM t WHERE p ~ 'a.*'")))
        for template in QUERIES:
            with self.subTest(template):
                for query in map(inputs.fill, [template] * ROUNDS):
                    self.assertEqual(outcome(theirs, query), outcome(ours, query), query)

    def test_dump_restores_into_postgresql_and_back(self):
        original, here = self.theirs.create("original"), self.ours.create("here")
        original.psql(SCHEMA)
        here.psql(dump(original))
        there = self.theirs.create("there")
        there.psql(dump(here))
        self.assertEqual(dump(original), dump(there))
        self.assertEqual(original.psql("TABLE v; TABLE w"), here.psql("TABLE v; TABLE w"))

    def test_tcn_notifies_of_committed_changes(self):
        with self.ours.create("heard").cursor() as cursor:
            cursor.execute('''
                CREATE EXTENSION tcn; CREATE TABLE t (a int, "b""" text, PRIMARY KEY ("b""", a));
                CREATE TRIGGER tell AFTER INSERT OR UPDATE OR DELETE ON t
                  FOR EACH ROW EXECUTE FUNCTION triggered_change_notification(); LISTEN tcn''')
            for change in ["INSERT INTO t VALUES (1, 'it''s')", "BEGIN; DELETE FROM t; ROLLBACK",
                           "UPDATE t SET a = 2", "DELETE FROM t"]:
                cursor.execute(change)
            heard = cursor.connection.notifies
            until("three arrive", lambda: outcome(cursor, "SELECT 1") and len(heard) >= 3)
        self.assertEqual([each.payload for each in heard],
                         [f'"t",{kind},"b"""=\'it\'\'s\',"a"=\'{a}\''
                          for kind, a in ("I1", "U1", "D2")])


if __name__ == "__main__":
    if not HAS_POSTGRESQL:
        sys.exit(77)
    unittest.main()
