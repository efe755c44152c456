"""Of two open transactions whose schema changes exclude each other, exactly one commits."""

import contextlib

import psycopg2
from property_walk import Violation, main

# An object, and two changes that cannot both take effect (SC-CONFLICT). {0} is a new name.
CONFLICTS = [
    ("CREATE TABLE {0} (a int)", "DROP TABLE {0}", "CREATE VIEW {0}_v AS TABLE {0}"),
    ("CREATE TABLE {0} (a int)", "ALTER TABLE {0} DROP a", "CREATE VIEW {0}_v AS TABLE {0}"),
    ("CREATE SCHEMA {0}", "DROP SCHEMA {0}", "CREATE TABLE {0}.t ()"),
    ("CREATE TYPE {0} AS ENUM ()", "DROP TYPE {0}", "CREATE TABLE {0}_t (a {0})"),
    ("CREATE DOMAIN {0} int", "DROP DOMAIN {0}", "CREATE TYPE {0}_t AS (a {0})"),
    ("CREATE SEQUENCE {0}", "DROP SEQUENCE {0}", "CREATE VIEW {0}_v AS SELECT nextval('{0}')"),
    ("CREATE TABLE {0} (a int)", "CREATE INDEX {0}_x ON {0} (a)", "CREATE TABLE {0}_x ()"),
    ("CREATE TABLE {0} ()", "ALTER TABLE {0} RENAME TO {0}_x", "CREATE SEQUENCE {0}_x"),
]


def commits(cursor):
    try:
        cursor.execute("COMMIT")
    except psycopg2.errors.SerializationFailure:
        return False
    return True


def test(walk):
    with contextlib.closing(psycopg2.connect(walk.cursor.connection.dsn)) as connection:
        connection.autocommit = True
        sessions = [walk.cursor, connection.cursor()]
        for number, conflict in enumerate(CONFLICTS):
            setup, *changes = (text.format(f"n{walk.number}_{number}") for text in conflict)
            walk.run(setup)
            for session, change in walk.sample(list(zip(sessions, changes)), 2):
                # A replay would define the view anew, and so commit it after the DROP of a column.
                session.execute(f"BEGIN; SET LOCAL isochron.replay = off; {change}")
            count = sum(map(commits, walk.in_turn([sessions, sessions[::-1]])))
            if count != 1:
                raise Violation(f"{count} conflicting changes have committed: {changes}")


if __name__ == "__main__":
    main(test, seeds=4, must_reach=[])
