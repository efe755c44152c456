"""Compares two builds of Isochron on small transactions, in one run.

Each build has three nodes on this machine, and its clients use the first. Both builds run each
workload at the same time, so a machine whose speed varies slows them alike. A figure is the median
of the rounds' ratios of the second build to the first. It needs Debian's packages postgresql and
sysbench.
"""

import argparse
import contextlib
import statistics
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name)
                for name in (".", "sql", "../tests/cluster")]
from costs import measured  # noqa: E402
from layout import lead_from  # noqa: E402
from reporting import Report  # noqa: E402
from servers import Isochron  # noqa: E402
from workloads import LOADS, WORKLOADS, Client, Sizes, Workload  # noqa: E402

SIZES = Sizes(scale=4, rows=20_000, warehouses=1, items=1000)
WARM_UP_SECONDS = 15  # A load leaves work in the background.


class Build:
    def __init__(self, isochron: str, load: str, stack: contextlib.ExitStack) -> None:
        self._server = Isochron(isochron, stack.enter_context(tempfile.TemporaryDirectory()), 3)
        stack.callback(self._server.end)
        self._client = Client(isochron, self._server.port, self._server.user, SIZES)
        LOADS[load](self._client)
        self._tables = self._server.psql(
            "SELECT tablename FROM pg_tables WHERE schemaname = 'public'")

    def sample(self, workload: Workload, seconds: int) -> tuple[float, float]:
        """Returns the rate, and the CPU time of all nodes for one transaction."""
        lead_from(self._server.psql, self._server.nodes[0].number, *self._tables)
        sample, costs = measured(
            self._server, lambda: workload.run(self._client, workload.clients, seconds))
        return sample.rate, costs.cpu_seconds / sample.transactions


def compare(name: str, arguments: argparse.Namespace, report: Report) -> None:
    workload = WORKLOADS[name]
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(2) as pool:
        builds = [Build(one, workload.load, stack) for one in (arguments.first, arguments.second)]

        def sample_both(seconds: int) -> list[tuple[float, float]]:
            running = [pool.submit(build.sample, workload, seconds) for build in builds]
            return [one.result() for one in running]

        sample_both(WARM_UP_SECONDS)
        rounds = [sample_both(arguments.seconds) for _ in range(arguments.rounds)]
    for index, figure in enumerate(("rate", "CPU time of a transaction")):
        ratios = [second[index] / first[index] for first, second in rounds]
        report.record(f"{name}: {figure}, {min(ratios):.2f} to {max(ratios):.2f}",
                      statistics.median(ratios), "x")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("first", help="the program of one build")
    parser.add_argument("second", help="the program of the other")
    parser.add_argument("--only", nargs="+", choices=list(WORKLOADS),
                        default=["read", "write", "transfer", "read-write", "tpcb"])
    parser.add_argument("--rounds", type=int, default=8)
    parser.add_argument("--seconds", type=int, default=4, help="of each sample")
    parser.add_argument("--json", help="write the figures to this file")
    arguments = parser.parse_args()
    if min(arguments.rounds, arguments.seconds) < 1:
        parser.error("--rounds and --seconds must be at least 1")
    report = Report()
    for name in arguments.only:
        compare(name, arguments, report)
    return report.finish(arguments.json)


if __name__ == "__main__":
    sys.exit(main())
