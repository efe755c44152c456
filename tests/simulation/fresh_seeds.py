"""Runs a few scenarios with a seed that follows from the commit, so each commit tries a new one.

usage: fresh_seeds.py ISOCHRON SCENARIOS

The seed follows from the commit's files. So a rebase that changes none of them keeps it.
"""

import random
import subprocess
import sys
from pathlib import Path

from campaign import Simulator

ROOT = Path(__file__).resolve().parents[2]
TOO_SLOW = {"huge"}


def seed_of_commit() -> int:
    tree = subprocess.check_output(["git", "-C", ROOT, "rev-parse", "HEAD^{tree}"], text=True)
    return 1_000_000 + int(tree[:7], 16)  # Campaigns take the seeds below.


def main(binary: str, count: str) -> int:
    simulator = Simulator(binary)
    seed = seed_of_commit()
    scenarios = [name for name in simulator.scenarios() if name not in TOO_SLOW]
    passed = True
    for scenario in random.Random(seed).sample(scenarios, int(count)):
        failure = simulator.run(scenario, range(seed, seed + 1)).failures.get(seed)
        print(f"isochron sim --scenario {scenario} --seeds {seed}: {failure or 'passed'}")
        passed = passed and failure is None
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
