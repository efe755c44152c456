#!/usr/bin/env python3
"""Runs the same statements in PostgreSQL and in our planner and executor, and compares results.

usage: differential_test.py STATEMENT_SHELL FIRST_SEED-LAST_SEED STATEMENTS

Starts its own PostgreSQL on a socket in a temporary folder. Exits with 77 if none is installed.
"""

from __future__ import annotations

import contextlib
import glob
import os
import shutil
import subprocess
import sys
import tempfile
from typing import Iterator, List

from made_queries import TABLES, QueryMaker

SKIPPED = 77
MISTAKES_SHOWN = 5


class Asked:
    """A process that answers each input line, and ends its answer with a line starting ====."""

    def __init__(self, command: List[str]):
        self.process = subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
        )

    def send(self, text: str) -> List[str]:
        self.process.stdin.write(text + "\n")
        self.process.stdin.flush()
        lines: List[str] = []
        while not (lines and lines[-1].startswith("====")):
            line = self.process.stdout.readline()
            if not line:
                raise SystemExit(f"it ended while it was asked: {text}")
            lines.append(line.rstrip("\n"))
        return lines

    def close(self) -> None:
        self.process.stdin.close()
        self.process.wait()


class Ours(Asked):
    def ask(self, statement: str) -> List[str]:
        rows = self.send(statement)[:-1]
        return [" ".join(rows[0].split()[:2])] if rows and rows[0].startswith("ERROR ") else rows


class PostgreSql(Asked):
    def __init__(self, folder: str):
        super().__init__(
            ["psql", "-XqAt", "-P", "null=~", "-h", folder, "-U", "postgres", "postgres"]
        )

    def ask(self, statement: str) -> List[str]:
        *rows, end = self.send(f"{statement};\n\\echo ==== :SQLSTATE")
        state = end.split()[1]
        return rows if state == "00000" else [f"ERROR {state}"]


@contextlib.contextmanager
def server() -> Iterator[str]:
    """Starts PostgreSQL and yields its socket directory, or "" if it is not installed."""
    programs = sorted(glob.glob("/usr/lib/postgresql/*/bin/postgres"))
    if not programs or not shutil.which("psql"):
        yield ""
        return
    postgres = programs[-1]
    # PostgreSQL refuses to run as root.
    user = "postgres" if os.geteuid() == 0 else None
    with tempfile.TemporaryDirectory() as folder:
        if user:
            shutil.chown(folder, user)
        data = os.path.join(folder, "data")
        initdb = [
            os.path.join(os.path.dirname(postgres), "initdb"), "-D", data, "-U", "postgres",
            "-A", "trust", "--locale=C", "-E", "UTF8",
        ]
        subprocess.run(initdb, check=True, user=user, cwd=folder, stdout=subprocess.DEVNULL)
        settings = ["-c", "listen_addresses=", "-c", "fsync=off", "-k", folder]
        running = subprocess.Popen(
            [postgres, "-D", data, *settings], user=user, cwd=folder, stderr=subprocess.DEVNULL
        )
        try:
            for _ in range(300):
                if (
                    subprocess.run(
                        ["pg_isready", "-q", "-t", "1", "-h", folder], check=False
                    ).returncode
                    == 0
                ):
                    break
            yield folder
        finally:
            running.terminate()
            running.wait()


def is_sorted(query: str) -> bool:
    """Whether the last ORDER BY is that of the whole query."""
    order = query.rfind(" order by ")
    return order >= 0 and ")" not in query[order:]


def compare(shell: str, folder: str, seed: int, count: int) -> int:
    """Returns the number of statements whose results differ."""
    ours, theirs = Ours([shell]), PostgreSql(folder)
    made = QueryMaker(seed)
    for name in "abc":
        theirs.ask(f"drop table if exists {name}")
    for create in TABLES:
        theirs.ask(create)
    statements = [
        made.row(name, number) for name in "abc" for number in range(made.random.randint(0, 40))
    ]
    mistakes = 0
    for number in range(len(statements) + count):
        if number < len(statements):
            statement, changed = statements[number], ""
        elif made.chance(0.08):
            statement, changed = made.change()
        else:
            statement, changed = made.any_query(), ""
        asked = [(statement, is_sorted(statement))] + (
            [(f"select * from {changed}", False)] if changed else []
        )
        for question, in_order in asked:
            mine, right = ours.ask(question), theirs.ask(question)
            if mine == right or (not in_order and sorted(mine) == sorted(right)):
                continue
            print(
                f"seed {seed}, after: {statement}\n{question}\n  ours:       {mine[:5]}\n "
                f" PostgreSQL: {right[:5]}"
            )
            mistakes += 1
        if mistakes >= MISTAKES_SHOWN:
            break
    ours.close()
    theirs.close()
    return mistakes


def main(shell: str, seeds: str, count: str) -> int:
    first, last = (int(seed) for seed in seeds.split("-"))
    with server() as folder:
        if not folder:
            print("no PostgreSQL server is installed: nothing to compare with")
            return SKIPPED
        mistakes = sum(compare(shell, folder, seed, int(count)) for seed in range(first, last + 1))
    print(f"{last - first + 1} seeds of {count} statements: {mistakes} different answers")
    return 1 if mistakes else 0


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
