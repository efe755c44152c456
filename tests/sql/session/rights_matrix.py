"""Writes PostgreSQL's answers into rights_matrix.txt.

Usage: rights_matrix.py CONNINFO, for a superuser of a PostgreSQL 15 without a database "isochron".
"""

import pathlib
import sys
import textwrap
from typing import Any, Dict, List

import psycopg2

PATH = pathlib.Path(__file__).with_suffix(".txt")


def sqlstate_of(cursor: Any, statement: str) -> str:
    """Runs the statement and undoes it. Returns an empty string if it succeeds."""
    cursor.execute("SAVEPOINT one")
    try:
        cursor.execute(statement)
        return ""
    except psycopg2.Error as error:
        return str(error.pgcode)
    finally:
        cursor.execute("ROLLBACK TO one")


def failures_in(cursor: Any, sections: Dict[str, List[str]]) -> Dict[str, List[str]]:
    """Returns "right=SQLSTATE" for each right that each statement fails without."""
    failures: Dict[str, List[str]] = {statement: [] for statement in sections["statements"]}
    cursor.execute(";".join(sections["setup"]))
    for line in sections["rights"]:
        right, revoke = line.split(": ", 1)
        cursor.execute(f"SAVEPOINT taken; {revoke}; SET LOCAL ROLE worker")
        for statement, found in failures.items():
            if sqlstate := sqlstate_of(cursor, statement):
                found.append(f"{right}={sqlstate}")
        cursor.execute("ROLLBACK TO taken")
    return failures


def main(conninfo: str) -> None:
    text = PATH.read_text()
    sections: Dict[str, List[str]] = {}
    for part in text.split("\n[")[1:]:
        name, *lines = part.splitlines()
        sections[name.rstrip("]")] = [line for line in lines if line and line[0] != " "]
    server = psycopg2.connect(conninfo)
    server.autocommit = True
    server.cursor().execute("CREATE DATABASE isochron")
    database = psycopg2.connect(conninfo, dbname="isochron")
    try:
        failures = failures_in(database.cursor(), sections)
    finally:
        database.close()
        server.cursor().execute("DROP DATABASE isochron")
    out = [text[: text.index("[statements]")] + "[statements]"]
    for statement, found in failures.items():
        wrapped = textwrap.wrap(" ".join(found), 96, break_on_hyphens=False)
        out += [statement] + ["    " + line for line in wrapped]
    PATH.write_text("\n".join(out) + "\n")


if __name__ == "__main__":
    main(sys.argv[1])
