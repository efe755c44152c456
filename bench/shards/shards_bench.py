"""What splits, moves and failures cost those who use the shards, on clusters of node processes.

Usage: shards_bench.py ISOCHRON [--only NAME,...] [--short] [--json FILE]

  growth  `isochron bank` with a million accounts, which begin in one shard, while nodes join, are drained, and die for good
  leads   what transfers of money notice of a shard's lead that changes hands
  hot     whether a range that is used more than others becomes faster when the shard master cuts it
  idle    what ten thousand shards cost that nobody uses
  splits  what writers notice while a shard of 256 MB is split, becomes whole again, and a replica of it moves
"""

import argparse
import json
import os
import sys
import tempfile

sys.path[:0] = [os.path.dirname(os.path.abspath(__file__)), os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "cluster")]
import changes  # noqa: E402
import growth  # noqa: E402
import hot  # noqa: E402
import idle  # noqa: E402

FIGURES = {"growth": growth.measure, "leads": changes.leads, "hot": hot.hot, "idle": idle.idle, "splits": changes.splits_and_moves}


class Report:
    def __init__(self):
        self.lines = []

    def record(self, figure, value, unit, at_most=None, at_least=None):
        met = value <= at_most if at_most is not None else value >= at_least
        bound = f"at most {at_most:g} {unit}" if at_most is not None else f"at least {at_least:g} {unit}"
        print(f"{figure:85} {value:7.2f} {unit:5} {bound:18} {'' if met else 'MISSED'}".rstrip(), flush=True)
        self.lines.append({"figure": figure, "value": value, "unit": unit, "target": bound, "met": met})

    @staticmethod
    def say(text):
        print(f"  {text}", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("isochron")
    parser.add_argument("--only", default=",".join(FIGURES), help="%(default)s")
    parser.add_argument("--short", action="store_true", help="little of everything, to see that it works")
    parser.add_argument("--json", help="a file for the figures")
    flags = parser.parse_args()
    names = flags.only.split(",")
    for name in names:
        if name not in FIGURES:
            parser.error(f"there is no figure '{name}'; there are: {', '.join(FIGURES)}")
    if flags.short:
        changes.TRANSFERS_OF_LEAD, changes.SPLITS, changes.ROWS = 2, 1, 10_000
        idle.SHARDS, idle.SETTLE = 300, 5
        hot.ROWS, hot.SECONDS, hot.CLUSTERS = 1000, 2, 1
    report = Report()
    for name in names:
        with tempfile.TemporaryDirectory(prefix="isochron-shards-") as folder:
            FIGURES[name](os.path.abspath(flags.isochron), folder, report.record, report.say)
    if flags.json:
        with open(flags.json, "w", encoding="utf-8") as out:
            json.dump(report.lines, out, indent=2)
    return 0 if all(line["met"] for line in report.lines) else 1


if __name__ == "__main__":
    sys.exit(main())
