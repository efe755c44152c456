"""Runs a case on Isochron and on PostgreSQL, and shrinks a case on which they differ."""

import contextlib
import io
import itertools
import re
import subprocess
from collections import Counter
from typing import NamedTuple

import psycopg2

import cases
import extended_protocol
from cases import Case, Purpose, Step
from databases import POSTGRESQL, Database
from grammar import Unfit
from outcomes import SUCCESS, Outcome, Pair, agree, explanation
from table_entries import RELOAD, RELOAD_FROM_POSTGRESQL

PREAMBLE = """CREATE EXTENSION pg_trgm;
CREATE EXTENSION citext;
CREATE EXTENSION ltree;
CREATE EXTENSION bloom;
CREATE EXTENSION tablefunc;
CREATE EXTENSION tsm_system_rows;
/*isochron CREATE EXTENSION vector;*/
CREATE ROLE app;
ALTER DEFAULT PRIVILEGES GRANT ALL ON SCHEMAS TO app;
ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO app;
ALTER DEFAULT PRIVILEGES GRANT ALL ON SEQUENCES TO app;"""

# PostgreSQL gives these for an entry that is misspelled, and so tests nothing.
MISSPELLED = ("42601", "42702", "42803", "42883", "42P18")
SHRINKING_RUNS = 150
ROWS_SHOWN = 6

_ONLY_OURS = re.compile(r"/\*isochron (.*?)\*/")
_schemas = itertools.count()


class Servers(NamedTuple):
    ours: Database
    theirs: Database


class Difference(NamedTuple):
    earlier: list[str]  # These statements led to it.
    step: Step
    pair: Pair


class Session:
    """A connection that works in a schema of its own, and drops it when it closes."""

    def __init__(self, database: Database, schema: str) -> None:
        self.database = database
        self.schema = schema
        self.connection = psycopg2.connect(
            host="127.0.0.1", port=database.port, user="postgres", dbname=database.name,
            options=f"-c search_path={schema},public -c statement_timeout=120s -c jit=off",
        )
        self.connection.autocommit = True
        self.cursor = self.connection.cursor()
        self.cursor.execute(f"CREATE SCHEMA {schema}")

    def close(self) -> None:
        self.run("ROLLBACK")
        self.run(f"RESET ROLE; DISCARD TEMP; DROP SCHEMA {self.schema} CASCADE")
        self.connection.close()

    def has_failed(self) -> bool:
        status = self.connection.get_transaction_status()
        return bool(status == psycopg2.extensions.TRANSACTION_STATUS_INERROR)

    def run(self, statement: str) -> Outcome:
        text, _, arguments = statement.partition(" \\bind ")
        if arguments:
            return extended_protocol.execute(self.connection, text, arguments.split())
        try:
            if statement.startswith("COPY"):
                return self._copy(statement)
            self.cursor.execute(statement)
            rows = self.cursor.fetchall() if self.cursor.description else []
            return Outcome(SUCCESS, str(self.cursor.statusmessage), tuple(map(repr, rows)))
        except psycopg2.Error as error:
            return Outcome(error.pgcode or "08006", str(error).partition("\n")[0])

    def dump(self) -> str:
        """Returns a script that replaces the schema with what pg_dump writes of it."""
        # With --schema, the dump would lack the casts.
        script = self.database.run(f"{POSTGRESQL}/pg_dump", "--exclude-schema", "public")
        return f"DROP SCHEMA {self.schema} CASCADE;\n{script}"

    def load(self, script: str) -> Outcome:
        done = subprocess.run(
            ["psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-v", "VERBOSITY=verbose"], input=script,
            env=self.database.environment(), capture_output=True, text=True, check=False,
        )
        error = re.search(r"ERROR:  (\w{5}): (.*)", done.stderr)
        assert error or done.returncode == 0, done.stderr
        return Outcome(error[1], error[2]) if error else Outcome()

    def _copy(self, statement: str) -> Outcome:
        command, _, data = statement.partition("\n")
        file = io.StringIO(data.removesuffix("\\."))
        self.cursor.copy_expert(command, file)
        rows = () if data else tuple(file.getvalue().splitlines())
        return Outcome(SUCCESS, f"COPY {self.cursor.rowcount}", rows)


def for_isochron(text: str) -> str:
    return _ONLY_OURS.sub(r"\1", text)


def run_on_both(ours: Session, theirs: Session, statement: str, marks: frozenset[str]) -> Pair:
    if statement in (RELOAD, RELOAD_FROM_POSTGRESQL):
        script = theirs.dump()
        mine = ours.load(ours.dump() if statement == RELOAD else script)
        loaded = theirs.load(script)
        assert loaded.state == SUCCESS, f"PostgreSQL cannot load its own dump: {loaded.tag}"
        return Pair(statement, marks, mine, loaded)
    mine = ours.run(for_isochron(statement))
    if not _ONLY_OURS.fullmatch(statement):
        return Pair(statement, marks, mine, theirs.run(statement))
    return Pair(statement, marks, mine, Outcome(SUCCESS, mine.tag))


def compare(servers: Servers, steps: list[Step], tally: Counter[str]) -> Difference | None:
    """Returns the first difference. One that the manual explains ends the script without one."""
    schema = f"crossing{next(_schemas)}"
    earlier: list[str] = []
    with (
        contextlib.closing(Session(servers.ours, schema)) as ours,
        contextlib.closing(Session(servers.theirs, schema)) as theirs,
    ):
        for step in steps:
            if step.purpose == Purpose.RECOVER and not theirs.has_failed():
                continue
            for statement in step.statements:
                pair = run_on_both(ours, theirs, statement, step.marks)
                tally["statements"] += 1
                if not agree(pair) and explanation(pair):
                    tally["explained"] += 1
                    return None
                if not agree(pair) or pair.theirs.state in MISSPELLED:
                    return Difference(earlier, step, pair)
                if step.purpose != Purpose.OBSERVE:
                    earlier.append(statement)
                if pair.states != (SUCCESS, SUCCESS):
                    tally["errors"] += 1
                    break
    return None


def _length(steps: list[Step]) -> int:
    return sum(len(statement) for step in steps for statement in step.statements)


def shrink(servers: Servers, case: Case, found: Difference) -> Difference:
    """Returns a difference with the same SQLSTATEs, from the smallest case that it finds."""
    case, steps = cases.script(cases.until(case, found.step))
    tried: set[str] = set()
    position = 0  # After a success, the search goes on here, and comes back to the earlier ones.
    while True:
        candidates = list(enumerate(cases.smaller(case)))
        for position, candidate in candidates[position:] + candidates[:position]:
            try:
                candidate, fewer = cases.script(candidate)
            except Unfit:
                continue
            text = repr([step.statements for step in fewer])
            if _length(fewer) >= _length(steps) or text in tried:
                continue
            if len(tried) == SHRINKING_RUNS:
                return found
            tried.add(text)
            again = compare(servers, fewer, Counter())
            if again and again.pair.states == found.pair.states:
                case, steps, found = candidate, fewer, again
                break
        else:
            return found


def describe(outcome: Outcome, other: Outcome) -> str:
    if outcome.state != SUCCESS:
        return f"{outcome.state} {outcome.tag}"
    if own := list((Counter(outcome.rows) - Counter(other.rows)).elements()):
        return f"{outcome.tag}, with {len(own)} rows of its own: {' '.join(own[:ROWS_SHOWN])}"
    if Counter(outcome.rows) != Counter(other.rows) or outcome.rows == other.rows:
        return outcome.tag
    first = next(n for n, row in enumerate(outcome.rows) if row != other.rows[n])
    return f"{outcome.tag}, from row {first + 1}: {' '.join(outcome.rows[first:][:ROWS_SHOWN])}"


def report(seed: int, found: Difference) -> str:
    """Returns a script for psql, which ends with the statement that differs."""
    pair = found.pair
    statements = [*found.earlier, pair.statement]
    lines = [one.replace("\n", ";\n", 1) if "\n" in one else f"{one};" for one in statements]
    if re.search(r"\b(app|gin_trgm_ops|vector|citext)\b", "\n".join(lines)):
        lines.insert(0, PREAMBLE)
    return "\n".join([
        f"-- FAILED seed {seed}",
        *lines,
        f"-- Isochron:   {describe(pair.ours, pair.theirs)}",
        f"-- PostgreSQL: {describe(pair.theirs, pair.ours)}",
        "",
    ])
