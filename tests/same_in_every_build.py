#!/usr/bin/env python3
"""Checks that a seed gives the same simulation in two builds, by comparing their event hashes.

usage: same_in_every_build.py ISOCHRON ISOCHRON PART/PARTS [SCENARIO,...:SEEDS ...]

The parts together run every scenario that the program lists: with the given seeds, or with seed 1.
"""

import json
import subprocess
import sys


def scenarios(isochron: str) -> list[str]:
    listed = subprocess.run(
        [isochron, "sim", "--list"], check=True, capture_output=True, text=True
    ).stdout
    return [line.split()[0] for line in listed.split("\n\n")[0].splitlines()]


def outcome(isochron: str, name: str, seeds: str) -> tuple[str, int, int] | None:
    """Returns None if the run fails. A sanitizer's report goes to the standard error."""
    done = subprocess.run(
        [isochron, "sim", "--json", "--scenario", name, "--seeds", seeds],
        stdout=subprocess.PIPE,
        text=True,
    )
    if not done.stdout or done.returncode != 0:
        print(done.stdout, end="")
        return None
    result = json.loads(done.stdout)
    return result["hash"], result["events"], result["seeds"]


def main(first: str, second: str, share: str, *slices: str) -> int:
    seeds = dict.fromkeys(scenarios(first), "1")
    for names, chosen in (one.split(":") for one in slices):
        seeds.update(dict.fromkeys(names.split(","), chosen))
    part, parts = map(int, share.split("/"))
    same = True
    for name in list(seeds)[part - 1 :: parts]:
        a, b = outcome(first, name, seeds[name]), outcome(second, name, seeds[name])
        equal = a is not None and a == b
        print(f"{name}: {'same' if equal else 'DIFFERENT'}: {a} and {b}", flush=True)
        same = same and equal
    return 0 if same else 1


if __name__ == "__main__":
    if len(sys.argv) < 4:
        print(__doc__.strip(), file=sys.stderr)
        sys.exit(2)
    sys.exit(main(*sys.argv[1:]))
