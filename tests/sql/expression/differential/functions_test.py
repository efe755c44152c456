#!/usr/bin/env python3
"""Evaluates generated expressions here and in PostgreSQL, and compares values and SQLSTATEs.

usage: functions_test.py STATEMENT_SHELL SEED EXPRESSIONS_PER_FAMILY

Starts its own PostgreSQL on a socket in a temporary folder. Exits with 77 if none is installed.
"""

import pathlib
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "plan" / "differential"))

from differential_test import SKIPPED, server
from made_expressions import FAMILIES, ExpressionMaker

DIFFERENCES_SHOWN = 12


def output_of(command, lines):
    """Decoding is strict, so invalid UTF-8 fails the test."""
    script = "".join(line + "\n" for line in lines)
    done = subprocess.run(command, input=script, capture_output=True, encoding="utf-8", check=True)
    return done.stdout


def our_answers(shell, expressions):
    answers = output_of([shell], [f"select {e}" for e in expressions]).split("====\n")[:-1]
    return [a[: len("ERROR 00000")] if a.startswith("ERROR ") else a for a in answers]


def postgresql_answers(psql, expressions):
    lines = ["set timezone = 'UTC';", "set datestyle = 'ISO, MDY';", r"\encoding UTF8"]
    lines += [f"select {e};\n\\echo :SQLSTATE====" for e in expressions]
    answers = output_of([*psql, "-XqAt", "-P", "null=~"], lines).split("====\n")[:-1]
    return [a[:-5] if a.endswith("00000") else f"ERROR {a[-5:]}" for a in answers]


def compare(shell, psql, family, seed, count):
    """Returns whether all answers agree."""
    maker = ExpressionMaker(seed)
    expressions = sorted({family(maker) for _ in range(count)}, key=lambda e: (len(e), e))
    ours, theirs = our_answers(shell, expressions), postgresql_answers(psql, expressions)
    different = [row for row in zip(expressions, ours, theirs, strict=True) if row[1] != row[2]]
    for expression, mine, right in different[:DIFFERENCES_SHOWN]:
        print(f"  {expression}: {mine[:80]!r}, but PostgreSQL has {right[:80]!r}")
    values = sum(not answer.startswith("ERROR") for answer in theirs)
    print(f"{family.__name__}: {len(theirs)} compared, {values} values, {len(different)} differ")
    return not different and values > len(theirs) / 10


def main(shell, seed, count):
    with server() as folder:
        if not folder:
            print("no PostgreSQL server is installed: nothing to compare with")
            return SKIPPED
        psql = ["psql", "-h", folder, "-U", "postgres"]
        output_of([*psql, "-X"], ["create database unicode template template0 lc_ctype 'C.UTF-8';"])
        agreed = [compare(shell, [*psql, "-d", "unicode"], f, seed, count) for f in FAMILIES]
    return 0 if all(agreed) else 1


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    sys.exit(main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3])))
