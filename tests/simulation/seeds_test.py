"""The seeds of a scenario pass, and the first of them give the same events in a second process.

Usage: seeds_test.py ISOCHRON SCENARIO FIRST_SEED-LAST_SEED SEEDS_TO_REPEAT

The second process has other memory addresses. tests/same_in_every_build.py compares two builds.
"""

import re
import subprocess
import sys


def hashes(isochron, scenario, first, last):
    """Returns the hash of all events for each seed. Exits if a seed fails."""
    done = subprocess.run(
        [isochron, "sim", "--scenario", scenario, "--seeds", f"{first}-{last}", "--probes",
         "--verbose"],
        stdout=subprocess.PIPE, text=True, errors="replace", stdin=subprocess.DEVNULL, check=False)
    print(done.stdout, flush=True)
    if done.returncode != 0:
        sys.exit(f"{isochron} ended with {done.returncode}")
    found = re.findall(r"^\S+ +seed \d+ +ok .* hash (\w+)$", done.stdout, re.MULTILINE)
    assert len(found) == last - first + 1, f"{len(found)} seeds have a hash"
    return found


def main():
    isochron, scenario, seeds, repeated = sys.argv[1:5]
    first, last = map(int, seeds.split("-"))
    count = int(repeated)
    once = hashes(isochron, scenario, first, last)
    if once[:count] != hashes(isochron, scenario, first, first + count - 1):
        sys.exit("the same seeds gave different events: something but the seed decides")


if __name__ == "__main__":
    main()
