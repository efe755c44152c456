#!/usr/bin/env python3
"""Checks that a seed gives the same simulation in two builds, by comparing their event hashes.

usage: same_in_every_build.py ISOCHRON ISOCHRON PART/PARTS [SCENARIO,...:COUNT ...]

The parts together run every scenario that the program lists: with the given number of seeds, or
with that of `others`, or with one. The seeds begin after ISOCHRON_SEED_OFFSET, or at 1.
"""

import json
import os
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
        capture_output=True,
        text=True,
        errors="replace",
    )
    result = json.loads(done.stdout or "{}")
    # New seeds may miss a required probe by chance. tests/simulation/seeds_test.py checks those.
    only_missed = done.returncode == 1 and result.get("missed_probes") and not done.stderr
    print(done.stderr, end="", file=sys.stderr)
    if not result or (done.returncode != 0 and not only_missed):
        print(done.stdout, end="")
        return None
    return result["hash"], result["events"], result["seeds"]


def main(first: str, second: str, share: str, *slices: str) -> int:
    counts = {name: int(count) for names, count in (one.split(":") for one in slices)
              for name in names.split(",")}
    others, offset = counts.pop("others", 1), int(os.environ.get("ISOCHRON_SEED_OFFSET", 0))
    seeds = {name: f"{offset + 1}-{offset + count}"
             for name, count in (dict.fromkeys(scenarios(first), others) | counts).items()}
    part, parts = map(int, share.split("/"))
    same = True
    for name in list(seeds)[part - 1 :: parts]:
        a, b = outcome(first, name, seeds[name]), outcome(second, name, seeds[name])
        equal = a is not None and a == b
        print(f"isochron sim --scenario {name} --seeds {seeds[name]}: "
              f"{'same' if equal else 'DIFFERENT'}: {a} and {b}", flush=True)
        same = same and equal
    return 0 if same else 1


if __name__ == "__main__":
    if len(sys.argv) < 4:
        print(__doc__.strip(), file=sys.stderr)
        sys.exit(2)
    sys.exit(main(*sys.argv[1:]))
