"""Measures how splits, moves and failures affect clients, on clusters of node processes.

Usage: shards_bench.py ISOCHRON [--only NAME,...] [--short] [--json FILE]

  growth  `isochron bank` with a million accounts in six shards, while nodes join, are drained
          and fail permanently
  leads   the latency of bank transfers during a leader transfer
  hot     the throughput of a hot range before and after the shard master splits it
  idle    the CPU time and memory of ten thousand idle shards
  splits  writes to a 256 MB shard while it is split and merged, and while a replica moves
"""

import argparse
import os
import sys
import tempfile
from typing import Callable

sys.path[:0] = [
    os.path.dirname(os.path.abspath(__file__)),
    os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."),
    os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "cluster"),
]
import changes  # noqa: E402
import growth  # noqa: E402
import hot  # noqa: E402
import idle  # noqa: E402
from reporting import Record, Report, Say  # noqa: E402

FIGURES: dict[str, Callable[[str, str, Record, Say], None]] = {
    "growth": growth.measure,
    "leads": changes.leads,
    "hot": hot.hot,
    "idle": idle.idle,
    "splits": changes.splits_and_moves,
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("isochron")
    parser.add_argument("--only", default=",".join(FIGURES), help="%(default)s")
    parser.add_argument("--short", action="store_true", help="use small sizes, as a smoke test")
    parser.add_argument("--json", help="write the figures to this file")
    flags = parser.parse_args()
    names = flags.only.split(",")
    for name in names:
        if name not in FIGURES:
            parser.error(f"there is no figure '{name}'; there are: {', '.join(FIGURES)}")
    if flags.short:
        changes.TRANSFERS_OF_LEAD, changes.SPLITS, changes.ROWS = 2, 1, 10_000
        idle.SHARDS, idle.SETTLE = 300, 5
        growth.ACCOUNTS, growth.CLIENTS, growth.QUIET, growth.REST = 10_000, 2, 2, 2
        hot.ROWS, hot.SECONDS, hot.CLUSTERS = 1000, 2, 1
    report = Report()
    for name in names:
        with tempfile.TemporaryDirectory(prefix="isochron-shards-") as folder:
            FIGURES[name](os.path.abspath(flags.isochron), folder, report.record, report.say)
    return report.finish(flags.json)


if __name__ == "__main__":
    sys.exit(main())
