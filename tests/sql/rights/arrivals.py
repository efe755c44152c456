"""The ways in which a statement of the matrix arrives, and the moments at which it runs.

A statement that runs in a trigger cannot be rolled back by the test. So the trigger ends with the
error DONE, whose message is the number of rows.
"""

import hashlib
import re
from typing import Callable, NamedTuple

from granted_objects import PLAIN, TEMPORARY, Right
from guarded_statements import OTHER, READ, Statement, has_count, is_query
from role_sessions import quoted

DONE = "ZZ000"

NOW, DEFERRED = "now", "deferred"
# Reads of the past: of a time before the right was taken, and of one before it was given back.
REVOKED_SINCE, GRANTED_SINCE = "revoked since", "granted since"
MOMENTS = [NOW, DEFERRED, REVOKED_SINCE, GRANTED_SINCE]

CARRIERS = f"""
CREATE SCHEMA ways; GRANT USAGE ON SCHEMA ways TO PUBLIC;
CREATE TABLE ways.guard (id int PRIMARY KEY, n int); INSERT INTO ways.guard VALUES (1, 0), (2, 0);
CREATE TABLE ways.now (id int PRIMARY KEY, statement text); INSERT INTO ways.now VALUES (1);
CREATE TABLE ways.later (id int PRIMARY KEY, statement text); INSERT INTO ways.later VALUES (1);
GRANT ALL ON ALL TABLES IN SCHEMA ways TO PUBLIC;
CREATE FUNCTION ways.run(statement text) RETURNS bigint LANGUAGE plpgsql AS $$
  DECLARE n bigint; BEGIN EXECUTE statement; GET DIAGNOSTICS n = ROW_COUNT; RETURN n; END $$;
CREATE FUNCTION ways.as_worker(statement text) RETURNS bigint LANGUAGE plpgsql SECURITY DEFINER
  AS 'BEGIN RETURN ways.run(statement); END';
ALTER FUNCTION ways.as_worker OWNER TO worker;
CREATE FUNCTION ways.fire() RETURNS trigger LANGUAGE plpgsql AS $$
  DECLARE n bigint = ways.run(NEW.statement);
  BEGIN
    IF NEW.statement LIKE 'UPDATE ways.later%' THEN RETURN NEW; END IF;
    RAISE SQLSTATE '{DONE}' USING MESSAGE = n;
  END $$;
CREATE TRIGGER fire BEFORE UPDATE ON ways.now FOR EACH ROW EXECUTE FUNCTION ways.fire();
CREATE CONSTRAINT TRIGGER fire AFTER UPDATE ON ways.later INITIALLY DEFERRED
  FOR EACH ROW EXECUTE FUNCTION ways.fire()"""

# PostgreSQL runs the statement of a job in the caller's session.
JUDGES_CARRIERS = """
CREATE SCHEMA isochron; GRANT USAGE ON SCHEMA isochron TO PUBLIC;
CREATE FUNCTION isochron.bulk_dml(text) RETURNS bigint RETURN ways.run($1)"""


class Delivery(NamedTuple):
    text: str  # What the client sends.
    returns_count: bool = False  # The number of rows is the result, and not the end of the tag.
    routine: str = ""  # The definition of the routine that it calls.
    prepare: str = ""  # What the session runs before its first use.


def _name(statement: str) -> str:
    return "n" + hashlib.sha256(statement.encode()).hexdigest()[:12]


def _expression(statement: str) -> str | None:
    """Returns the value of a query without FROM. Routines have short paths for those."""
    is_value = statement.startswith("SELECT") and " FROM " not in statement
    return statement.removeprefix("SELECT") if is_value else None


def _routine(statement: str, language: str, body: str, result: str = "bigint") -> Delivery:
    name = f"ways.{language}_{_name(statement)}()"
    definition = f"CREATE FUNCTION {name} RETURNS {result} LANGUAGE {language} AS {quoted(body)}"
    return Delivery(f"SELECT {name}", result == "bigint", definition)


def _in_sql(statement: str) -> Delivery:
    if value := _expression(statement):
        return _routine(statement, "sql", f"SELECT ({value})::text", "text")
    if not re.match(r"SELECT|INSERT|UPDATE|DELETE", statement):
        return _routine(statement, "sql", statement, "void")
    rows = "" if is_query(statement) or statement.endswith("RETURNING id") else " RETURNING 1"
    counting = f"WITH w AS MATERIALIZED ({statement}{rows}) SELECT count(*) FROM w"
    return _routine(statement, "sql", counting)


def _in_plpgsql(statement: str) -> Delivery:
    if value := _expression(statement):
        body = f"x := {value}; n := 1"
    elif is_query(statement) or re.search(r"^EXPLAIN|RETURNING id$", statement):
        body = f"FOR r IN {statement} LOOP n := n + 1; END LOOP"
    else:
        body = f"{statement}; GET DIAGNOSTICS n = ROW_COUNT"
    return _routine(statement, "plpgsql",
                    f"DECLARE n bigint = 0; r record; x text; BEGIN {body}; RETURN n; END")


def _prepared(statement: str) -> Delivery:
    name = _name(statement)
    return Delivery(f"EXECUTE {name}", prepare=f"PREPARE {name} AS {statement}")


def _in_trigger(statement: str, table: str = "now") -> Delivery:
    return Delivery(f"UPDATE ways.{table} SET statement = {quoted(statement)}")


def _in_job(statement: str) -> Delivery:
    """Other statements than those of bulk DML run in a trigger that the job fires."""
    if not re.match(r"UPDATE ways|DELETE|UPDATE(?!.* FROM )", statement):
        statement = _in_trigger(statement).text
    return Delivery(f"SELECT isochron.bulk_dml({quoted(statement)})", True)


class Arrival(NamedTuple):
    name: str
    deliver: Callable[[str], Delivery] = Delivery
    channel: str = "sql"  # Or "console", "replication", or "far" for the node that forwards.
    writes: bool = False  # It writes a row itself, so it cannot read the past.
    alone: bool = False  # It cannot be in a block.
    superuser: bool = False  # The session is a superuser's, and only the statement the worker's.


TEXT = Arrival("text")
BOUND = Arrival("bound")  # Parse, Bind and Execute.
DEFINER = Arrival("definer", lambda text: Delivery(f"SELECT ways.as_worker({quoted(text)})", True),
                  superuser=True)
REPLAY = Arrival("replay", writes=True, superuser=True)
ARRIVALS = [
    TEXT,
    BOUND,
    Arrival("prepared", _prepared),  # The session keeps it while rights come and go.
    Arrival("sql", _in_sql),
    Arrival("plpgsql", _in_plpgsql),
    DEFINER,
    Arrival("trigger", _in_trigger, writes=True),
    REPLAY,
    Arrival("forwarded", channel="far", writes=True, alone=True),
    # The session's node cannot see this statement, so the other node checks it.
    Arrival("forwarded trigger", _in_trigger, channel="far", writes=True, alone=True),
    Arrival("job", _in_job, writes=True, alone=True),
    Arrival("console", channel="console"),
    Arrival("replication", channel="replication"),
]


class Case(NamedTuple):
    statement: Statement
    right: Right
    arrival: Arrival
    kind: str
    moment: str

    def __str__(self) -> str:
        return (f"{self.statement.text} [without {self.right.name}, {self.arrival.name}, "
                f"{self.kind}, {self.moment}]")


def can_meet(statement: Statement, arrival: Arrival, kind: str, moment: str) -> bool:
    if {arrival.name, kind, moment} & set(statement.unless):
        return False
    if kind != PLAIN and "{k}" not in statement.text:
        return False
    if moment in (REVOKED_SINCE, GRANTED_SINCE) and (statement.sort != READ or arrival.writes):
        return False
    if arrival.alone and kind == TEMPORARY:
        return False  # Neither a job nor another node sees the session's tables.
    if arrival.channel == "far":
        return statement.sort != OTHER and not statement.text.startswith("COPY")
    return arrival.name != "prepared" or moment == DEFERRED or has_count(statement.text)


def delivery_of(text: str, case: Case) -> Delivery:
    """A deferred statement runs in a trigger, when the arriving statement's transaction commits."""
    if case.moment == DEFERRED:
        text = _in_trigger(text, "later").text
    return case.arrival.deliver(text)
