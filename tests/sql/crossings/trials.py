"""Runs trials: fixed sets of statements about one function, or about one pair of types.

A trial is the same in every run, so a sweep of all trials sees whatever a seed can see.
"""

from collections import Counter
from typing import Callable, Iterable, Iterator, NamedTuple, Sequence

from psycopg2.extensions import new_type, register_type, string_types

import edge_values
from comparison import Servers, Session, describe, run_on_both
from databases import Database
from outcomes import SUCCESS, Pair, agree
from trial_outcomes import WRONG_TYPES, explanation, is_misspelled

SETTINGS = "SET TimeZone = 'America/New_York'; SET client_min_messages = error"
EXTENSIONS = """SELECT name FROM pg_available_extensions WHERE name IN (
  'btree_gist', 'citext', 'cube', 'earthdistance', 'fuzzystrmatch', 'hstore', 'intagg', 'intarray',
  'ltree', 'pg_trgm', 'pgcrypto', 'tablefunc', 'unaccent', 'uuid-ossp') ORDER BY name"""

# Values are compared as the servers write them.
_AS_TEXT = new_type(  # type: ignore[no-untyped-call]
    tuple(string_types), "AS_TEXT", lambda value, _: value
)


class Check(NamedTuple):
    """The parts do the work of the whole one by one. They run if an error hides the others."""

    whole: str
    parts: Sequence[str] = ()


class Trial(NamedTuple):
    name: str
    checks: Callable[[], Iterable[Check]]
    tables: Sequence[str] = ()  # These statements run once for all trials that have them.


class Finding(NamedTuple):
    trial: Trial
    pair: Pair


def _with_edge_types(server: Database, name: str) -> Database:
    """Returns a new database with the extensions and the types that trials use."""
    database = server.create(name)
    with database.cursor() as cursor:
        cursor.execute(EXTENSIONS)
        for (extension,) in cursor.fetchall():
            cursor.execute(f'CREATE EXTENSION "{extension}"')
        cursor.execute(edge_values.DEFINITIONS)
    return database


class Bench:
    """A session on each server, in a new database with this name."""

    def __init__(self, servers: Servers, name: str) -> None:
        self.servers = Servers(*(_with_edge_types(server, name) for server in servers))
        self.ours, self.theirs = (Session(database, "trial") for database in self.servers)
        self.tables: set[str] = set()
        for session in self.ours, self.theirs:
            register_type(_AS_TEXT, session.cursor)  # type: ignore[no-untyped-call]
            session.cursor.execute(SETTINGS)

    def close(self) -> None:
        self.ours.connection.close()
        self.theirs.connection.close()

    def run(self, trial: Trial, tally: Counter[str]) -> list[Finding]:
        """Returns the first difference of each check that nothing explains."""
        for statement in trial.tables:
            if statement not in self.tables:
                self.tables.add(statement)
                self.ours.cursor.execute(statement)
                self.theirs.cursor.execute(statement)
        tally["trials"] += 1
        found = (next(self._differences(check, tally), None) for check in trial.checks())
        return [Finding(trial, pair) for pair in found if pair]

    def _run(self, statement: str, tally: Counter[str]) -> Pair:
        pair = run_on_both(self.ours, self.theirs, statement, frozenset())
        if pair.ours.state == "08006":
            raise ConnectionError(f"The node has ended the session at: {statement}")
        tally["statements"] += 1
        tally["errors"] += pair.ours.state == pair.theirs.state != SUCCESS
        return pair

    def _differences(self, check: Check, tally: Counter[str]) -> Iterator[Pair]:
        whole = self._run(check.whole, tally)
        if is_misspelled(whole):
            differing = [whole]
        elif _holds_for_all_values(whole) or not check.parts:
            differing = [] if agree(whole) else [whole]
        else:
            parts = [self._run(part, tally) for part in check.parts]
            differing = [part for part in parts if not agree(part)]
            # If a part fails, SQL leaves open which error the whole has.
            if not differing and all(part.theirs.state == SUCCESS for part in parts):
                differing = [] if agree(whole) else [whole]
        for pair in differing:
            if explanation(pair):
                tally["explained"] += 1
            else:
                yield pair


def _holds_for_all_values(pair: Pair) -> bool:
    """Whether the results are equal, or PostgreSQL has refused the statement for its types."""
    return agree(pair) if pair.theirs.state == SUCCESS else pair.theirs.state in WRONG_TYPES


def report_trial(seed: int, found: Finding) -> str:
    pair = found.pair
    return "\n".join([
        f"-- FAILED seed {seed}, in the trial: {found.trial.name}",
        *(f"{statement};" for statement in [*dict.fromkeys(found.trial.tables), pair.statement]),
        f"-- Isochron:   {describe(pair.ours, pair.theirs)}",
        f"-- PostgreSQL: {describe(pair.theirs, pair.ours)}",
        "",
    ])
