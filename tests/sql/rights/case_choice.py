"""Chooses the cases of the matrix: the whole product, or a seeded share with all its pairs."""

import itertools
import random
from typing import Iterator

from arrivals import ARRIVALS, MOMENTS, NOW, TEXT, Arrival, Case, can_meet
from granted_objects import KINDS, NOTHING, PLAIN, RIGHTS, Right
from guarded_statements import STATEMENTS, Statement

Pair = tuple[object, ...]
Setting = tuple[Arrival, str, str]
# The rights whose loss changes the result of each statement.
Needs = dict[Statement, list[Right]]


def settings_of(statement: Statement) -> list[Setting]:
    return [setting for setting in itertools.product(ARRIVALS, KINDS, MOMENTS)
            if can_meet(statement, *setting)]


def whole_product() -> Iterator[Case]:
    for statement in STATEMENTS:
        for right, setting in itertools.product(RIGHTS, settings_of(statement)):
            yield Case(statement, right, *setting)


def _pairs(*values: object) -> set[Pair]:
    return set(itertools.combinations(values, 2))


class _Share:
    def __init__(self, seed: int) -> None:
        self._draw = random.Random(seed)
        self._covered: set[Pair] = set()
        self.cases: dict[Case, None] = {}  # An ordered set.

    def _add(self, case: Case) -> None:
        self.cases[case] = None
        self._covered |= _pairs(*case)

    def spread(self, statement: Statement, needed: list[Right]) -> None:
        """Lets the statement meet each arrival, kind and moment, mostly without a needed right."""
        settings = settings_of(statement)
        self._draw.shuffle(settings)
        for arrival in ARRIVALS:
            if fitting := [setting for setting in settings if setting[0] is arrival]:
                best = max(fitting, key=lambda one: len(_pairs(statement, *one) - self._covered))
                rights = needed if needed and self._draw.random() < 0.7 else [NOTHING]
                self._add(Case(statement, self._draw.choice(rights), *best))
        # Text is quick, so it crosses each needed right with each kind and each moment.
        for right, (arrival, kind, moment) in itertools.product([NOTHING, *needed], settings):
            if arrival is TEXT and (kind == PLAIN or moment == NOW):
                self._add(Case(statement, right, arrival, kind, moment))
        for right in RIGHTS:
            if (statement, right) not in self._covered:
                self._add(Case(statement, right, TEXT, PLAIN, NOW))

    def complete(self, statement: Statement) -> None:
        """Adds the cases of this statement that have a missing pair."""
        for right, setting in itertools.product(RIGHTS, settings_of(statement)):
            if _pairs(right, *setting) - self._covered:
                self._add(Case(statement, right, *setting))


def share(seed: int, needs: Needs) -> list[Case]:
    """Returns cases in which each value of a dimension meets each value of every other."""
    chosen = _Share(seed)
    for statement in STATEMENTS:
        chosen.spread(statement, needs[statement])
    chosen.complete(STATEMENTS[0])  # It can run in every setting.
    return list(chosen.cases)
