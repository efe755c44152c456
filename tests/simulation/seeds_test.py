"""The seeds of a scenario pass, and the first of them give the same events in a second process.

Usage: seeds_test.py ISOCHRON SCENARIO FIRST_SEED-LAST_SEED SEEDS_TO_REPEAT

The second process has other memory addresses. tests/same_in_every_build.py compares two builds.

ISOCHRON_SEED_OFFSET is added to the seeds. New seeds may miss a required probe by chance, and then
the given ones must reach it.
"""

import os
import re
import subprocess
import sys


def hashes(isochron, scenario, first, last, offset):
    """Returns the hash of all events for each seed, and whether a required probe was missed."""
    first, last = first + offset, last + offset
    done = subprocess.run(
        [isochron, "sim", "--scenario", scenario, "--seeds", f"{first}-{last}", "--probes",
         "--verbose"],
        stdout=subprocess.PIPE, text=True, errors="replace", stdin=subprocess.DEVNULL, check=False)
    print(done.stdout, flush=True)
    missed = done.returncode == 1 and "no seed reached the required probe" in done.stdout
    if done.returncode != 0 and not (missed and offset):
        sys.exit(f"isochron sim --scenario {scenario} --seeds {first}-{last} "
                 f"ended with {done.returncode}")
    found = re.findall(r"^\S+ +seed \d+ +ok .* hash (\w+)$", done.stdout, re.MULTILINE)
    assert len(found) == last - first + 1, f"{len(found)} seeds have a hash"
    return found, missed


def main():
    isochron, scenario, seeds, repeated = sys.argv[1:5]
    first, last = map(int, seeds.split("-"))
    count = int(repeated)
    offset = int(os.environ.get("ISOCHRON_SEED_OFFSET", 0))
    once, missed = hashes(isochron, scenario, first, last, offset)
    if missed:
        hashes(isochron, scenario, first, last, 0)
    if once[:count] != hashes(isochron, scenario, first, first + count - 1, offset)[0]:
        sys.exit("the same seeds gave different events: something but the seed decides")


if __name__ == "__main__":
    main()
