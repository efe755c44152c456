"""Each statement needs the rights that PostgreSQL 15 asks for, however and whenever it arrives.

Usage: matrix_test.py ISOCHRON [--seed N | --whole K/N]. See README.md.
"""

import argparse
import collections
import itertools
import sys

from arrivals import ARRIVALS, GRANTED_SINCE, MOMENTS, NOW, TEXT, Case
from case_choice import settings_of, share, whole_product
from databases import HAS_POSTGRESQL, postgresql
from granted_objects import KINDS, NOTHING, PLAIN, RIGHTS
from guarded_statements import STATEMENTS
from matrix_servers import REFUSED, Candidate, Judge
from role_sessions import two_regions

SKIPPED = 77


def needed_rights(judge):
    """Asks the judge which rights change the result of each statement."""
    verdicts = {}
    for right in RIGHTS:
        judge.change_rights(right.take)
        for statement in STATEMENTS:
            verdicts[statement, right] = judge.verdict(Case(statement, right, TEXT, PLAIN, NOW))[0]
        judge.change_rights(right.give)
    return {one: [right for right in RIGHTS if verdicts[one, right] != verdicts[one, NOTHING]]
            for one in STATEMENTS}


def check_pairs(cases):
    """Demands every pair of values that can meet."""
    def pairs(rows):
        return {pair for row in rows for pair in itertools.combinations(row, 2)}

    wanted = pairs((one, *setting) for one in STATEMENTS for setting in settings_of(one))
    wanted |= set(itertools.product(RIGHTS, [*STATEMENTS, *ARRIVALS, *KINDS, *MOMENTS]))
    missing = wanted - pairs((case.right, case.statement, *case[2:]) for case in cases)
    assert not missing, f"the share lacks {len(missing)} pairs, such as {missing.pop()}"


class Comparison:
    def __init__(self, judge, candidate):
        self.judge = judge
        self.candidate = candidate
        self.counts = collections.Counter()

    def report(self, *words):
        self.counts["wrong"] += 1
        print(*words, flush=True)

    def expectation(self, case):
        verdict, message = self.judge.verdict(case)
        may_fail = case.right is not NOTHING or case.statement.never
        if not verdict.startswith("ok") and not (verdict == REFUSED and may_fail):
            self.report(f"{case}: the case is faulty, as PostgreSQL says {verdict} {message}")
        return verdict

    def compare(self, cases, expected):
        for case in cases:
            refused = expected[case] == REFUSED
            self.counts["refused" if refused else "allowed"] += 1
            verdict, message = self.candidate.verdict(case, commits=refused)
            if verdict != expected[case]:
                self.report(f"{case}: expected {expected[case]}, but got {verdict} {message}")

    def take_away(self, right, cases):
        """Runs the cases of one right. Returns whether the objects are still as they were."""
        self.judge.change_rights(right.take)
        expected = {case: self.expectation(case) for case in cases}
        self.judge.change_rights(right.give)

        self.candidate.past = self.candidate.last_commit()
        self.candidate.change_rights(right.take)
        taken_at = self.candidate.last_commit()
        while_taken = [case for case in cases if case.moment != GRANTED_SINCE]
        before = self.candidate.contents()
        self.compare([case for case in while_taken if expected[case] == REFUSED], expected)
        if self.candidate.contents() != before:
            self.report(f"Without {right.name}, a case that must be refused has left a change.")
            return False
        self.compare([case for case in while_taken if expected[case] != REFUSED], expected)
        self.candidate.change_rights(right.give)
        self.candidate.past = taken_at
        self.compare([case for case in cases if case.moment == GRANTED_SINCE], expected)
        return True

    def run(self, cases):
        self.judge.define_routines(cases)
        self.candidate.define_routines(cases)
        self.candidate.await_forwarding()
        for right in RIGHTS:
            if own := [case for case in cases if case.right is right]:
                if not self.take_away(right, own):
                    return
        self.candidate.await_forwarding()
        if self.candidate.replays() < self.candidate.aborted:
            self.report(f"Only {self.candidate.replays()} of {self.candidate.aborted} blocks were"
                        " replayed.")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("isochron")
    parser.add_argument("--seed", type=int, default=1, help="chooses the share")
    parser.add_argument("--whole", metavar="K/N", help="runs a part of the whole product")
    options = parser.parse_args()
    if not HAS_POSTGRESQL:
        return SKIPPED
    with postgresql("--autovacuum=off", "--jit=off", "--wal_level=logical") as server:
        judge = Judge(server.port)
        if options.whole:
            part, parts = map(int, options.whole.split("/"))
            cases = list(itertools.islice(whole_product(), part - 1, None, parts))
        else:
            cases = share(options.seed, needed_rights(judge))
            check_pairs(cases)
        with two_regions(options.isochron, "--wound-wait") as nodes:
            comparison = Comparison(judge, Candidate(*nodes))
            comparison.run(cases)
    counts = comparison.counts
    print(f"{counts['allowed']} cases must work, {counts['refused']} must be refused, and"
          f" {counts['wrong']} are wrong.")
    return 1 if counts["wrong"] else 0


if __name__ == "__main__":
    sys.exit(main())
