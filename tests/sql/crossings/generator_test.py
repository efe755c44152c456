"""Tests that the generator draws every entry, and finds and shrinks a planted difference."""

import contextlib
import sys
import unittest
from collections import Counter
from unittest import mock

import cases
import databases
import table_entries
import trial_outcomes
from comparison import Session, compare, for_isochron, report, shrink
from crossings import SKIPPED, all_trials, start_servers
from grammar import Pick
from outcomes import Outcome, Pair, agree, explanation
from trials import Bench, Check, Trial


def all_picks(picks):
    for pick in picks.values():
        yield pick.table, pick.entry
        yield from all_picks(pick.slots)


def case_with(table, entry, shape=0, columns=0):
    """Returns a case whose only trait is one entry of a table."""
    kind = [one.text for one in cases.TABLES["trait"]].index(f"{{{table}}}")
    trait = cases.Action(0, {"trait": Pick("trait", kind, {"1": Pick(table, entry, {})})})
    picks = {"shape": Pick("shape", shape, {}), "columns": Pick("columns", columns, {})}
    return cases.Case(picks, [trait], [])


def first(entries, text):
    return next(number for number, entry in enumerate(entries) if text in repr(entry))


class OutcomesTest(unittest.TestCase):
    def agree(self, marks, ours, theirs):
        return agree(Pair("", frozenset(marks.split()), ours, theirs))

    def test_only_the_order_of_rows_is_open(self):
        rows = Outcome(rows=("a", "b"))
        self.assertTrue(self.agree("", Outcome(rows=("b", "a")), rows))
        self.assertFalse(self.agree("sorted", Outcome(rows=("b", "a")), rows))
        self.assertFalse(self.agree("several guarded", Outcome(rows=("a", "b", "b")), rows))
        self.assertFalse(self.agree("several", Outcome(tag="DELETE 1"), Outcome(tag="DELETE 2")))

    def test_only_the_first_of_several_errors_is_open(self):
        self.assertTrue(self.agree("several", Outcome("23505"), Outcome("23514")))
        self.assertFalse(self.agree("", Outcome("23505"), Outcome("23514")))
        self.assertFalse(self.agree("several", Outcome("XX000"), Outcome("23514")))
        self.assertFalse(self.agree("several", Outcome(), Outcome("42501")))
        self.assertFalse(self.agree("guarded", Outcome("22012"), Outcome()))

    def test_no_other_success_is_explained(self):
        marks = frozenset(["conflict_condition", "rights", "inner_command", "partitioned"])
        self.assertIsNone(explanation(Pair("", marks, Outcome(), Outcome("42501"))))
        self.assertIsNone(explanation(Pair("", marks, Outcome(), Outcome("42883", "no function"))))

    def test_only_the_operators_of_mixed_arrays_are_explained(self):
        def explained(operator):
            theirs = Outcome("42883", f"operator does not exist: {operator}")
            return explanation(Pair("", frozenset(), Outcome(), theirs)) is not None

        self.assertTrue(explained("bigint[] && integer[]"))
        self.assertFalse(explained("bigint[] && text[]"))
        self.assertFalse(explained("numeric & integer"))

    def test_a_trial_explains_no_value_and_no_internal_error(self):
        def explained(ours, theirs):
            pair = Pair("SELECT \"avg\"('infinity')", frozenset(), ours, theirs)
            return trial_outcomes.explanation(pair) is not None

        self.assertTrue(explained(Outcome("22003"), Outcome("22P02")))
        self.assertFalse(explained(Outcome(rows=("1",)), Outcome(rows=("2",))))
        self.assertFalse(explained(Outcome("XX000"), Outcome("22P02")))
        self.assertFalse(explained(Outcome("0A000"), Outcome()))
        self.assertFalse(explained(Outcome("42883", "function avg(date) does not"), Outcome()))
        self.assertFalse(explained(Outcome(), Outcome("22012", "division by zero")))


class GeneratorTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.servers = cls.enterClassContext(start_servers(BINARY))
        cls.bench = cls.enterClassContext(contextlib.closing(Bench(cls.servers, "trials")))
        cls.trials = {trial.name: trial for trial in all_trials(cls.bench)}

    def test_the_catalogs_give_each_form_of_call(self):
        for name in [
            "metaphone(text, int4)", "lower(bytes)", "(int2) << (int4)", "CAST(inet AS text)",
            "sum(float4)", "unnest(_text)", "lag(text, int4)", "percentile_cont(float8, interval)",
        ]:
            self.assertIn(f"call {name}", self.trials)

    def test_no_construct_fails_for_texts(self):
        for name in ["pair text varchar", "dump varchar", "move text"]:
            tally = Counter()
            self.assertEqual([], self.bench.run(self.trials[name], tally))
            self.assertEqual((0, 0), (tally["errors"], tally["explained"]), name)

    def test_an_error_for_one_value_hides_no_other_value(self):
        parts = ["SELECT 1 / 0", "SELECT 1 /*isochron + 1*/"]
        trial = Trial("planted", lambda: [Check(" UNION ALL ".join(parts), parts)])
        found = self.bench.run(trial, Counter())
        self.assertEqual(parts[1:], [one.pair.statement for one in found])

    def test_every_entry_is_drawn(self):
        missing = {(name, n) for name, table in cases.TABLES.items() for n in range(len(table))}
        for seed in range(1, 2000):
            case = cases.draw(seed, frozenset())
            actions = [action for group in case.groups for action in group.actions]
            for part in [case, *case.traits, *case.groups, *actions]:
                missing -= set(all_picks(part.picks))
            if not missing:
                break
        self.assertEqual([], [cases.TABLES[name][n] for name, n in sorted(missing)])

    def test_the_probe_of_each_index_reads_it(self):
        for number, index in enumerate(table_entries.INDEXES):
            shape = first(table_entries.SHAPES, index.needs.replace("generated", ""))
            columns = first(table_entries.COLUMNS, "generated" * (index.needs == "generated"))
            _, steps = cases.script(case_with("index", number, shape, columns))
            session = Session(self.servers.ours, "probes")
            with self.subTest(index.text), contextlib.closing(session):
                for statement in (one for step in steps for one in step.statements):
                    session.cursor.execute(for_isochron(statement))
                plan = session.run(f"EXPLAIN {for_isochron(index.probe)}").rows
                self.assertRegex(" ".join(plan), r"_idx|folded")

    def test_a_planted_difference_is_found_and_shrunk(self):
        planted = table_entries.OBJECTS["raise_v"].replace("+ 1", "+ 1 /*isochron + 1*/")
        case = case_with("trigger", first(table_entries.TRIGGERS, "raise_v"))
        actions = [cases.Action(n, {"statement": Pick("statement", n % 2, {})}) for n in range(6)]
        case = case._replace(groups=[cases.Group({}, actions)])
        self.assertIsNone(compare(self.servers, cases.script(case)[1], Counter()))
        with mock.patch.dict(table_entries.OBJECTS, raise_v=planted):
            case, steps = cases.script(case)
            found = shrink(self.servers, case, compare(self.servers, steps, Counter()))
        self.assertEqual(
            ["CREATE TABLE", "INSERT INTO", "CREATE FUNCTION", "CREATE TRIGGER", "INSERT INTO"],
            [" ".join(statement.split()[:2]) for statement in found.earlier],
        )
        self.assertRegex(report(7, found), r"(?s)seed 7.*TABLE t;\n-- Isochron: .*, 3, .*, 2, ")


if __name__ == "__main__":
    BINARY = sys.argv.pop(1)
    if not databases.HAS_POSTGRESQL:
        sys.exit(SKIPPED)
    unittest.main()
