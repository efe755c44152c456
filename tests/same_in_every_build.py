#!/usr/bin/env python3
"""Checks that a seed gives the same simulation in two builds, by comparing their event hashes.

usage: same_in_every_build.py ISOCHRON ISOCHRON SCENARIO,...:SEEDS ...

The arguments must name every scenario.
"""

import json
import subprocess
import sys


def scenarios(isochron: str) -> set[str]:
    listed = subprocess.run(
        [isochron, "sim", "--list"], check=True, capture_output=True, text=True
    ).stdout
    return {line.split()[0] for line in listed.split("\n\n")[0].splitlines()}


def hashes(isochron: str, names: str, seeds: str) -> dict[str, tuple[str, int, int]]:
    done = subprocess.run(
        [isochron, "sim", "--json", "--scenario", names, "--seeds", seeds],
        capture_output=True,
        text=True,
    )
    results = [json.loads(line) for line in done.stdout.splitlines()]
    return {
        result["scenario"]: (result["hash"], result["events"], result["seeds"])
        for result in results
    }


def main(first: str, second: str, *slices: str) -> int:
    unnamed = scenarios(first)
    same = True
    for names, seeds in (part.split(":") for part in slices):
        a, b = hashes(first, names, seeds), hashes(second, names, seeds)
        for name in names.split(","):
            equal = name in a and a.get(name) == b.get(name)
            print(f"{name}: {'same' if equal else 'DIFFERENT'}: {a.get(name)} and {b.get(name)}")
            same = same and equal
            unnamed.discard(name)
    for name in sorted(unnamed):
        print(f"{name}: not compared")
    return 0 if same and not unnamed else 1


if __name__ == "__main__":
    if len(sys.argv) < 4:
        print(__doc__.strip(), file=sys.stderr)
        sys.exit(2)
    sys.exit(main(*sys.argv[1:]))
