"""The driver of scripts/planted, which validates the flags."""

import argparse
import signal
import sys

from check_session import FAILED, CheckSession, Result
from ledger import History, Line, Refused, leave, read_ledger
from planted_bugs import SEARCH, Bug, all_bugs, bug_of_check
from staleness import Standing, standings


def print_row(rule: str, bug: str, anomaly: str, result: str) -> None:
    print(f"{rule:<18} {bug:<84} {anomaly:<24} {result}", flush=True)


def print_bug(bug: Bug, anomaly: str, result: str) -> None:
    print_row(bug.fields["Rule"], f"{bug.name}: {bug.fields['Bug']}", anomaly, result)


def choose(flags: argparse.Namespace) -> list[Standing]:
    bugs = [all_bugs()[name] for name in flags.only.split(",")] if flags.only else list(
        all_bugs().values())
    checks = [check for bug in bugs for check in bug.checks()
              if check.endswith(SEARCH) == bool(flags.explorer)]
    if flags.explorer:
        part, parts = map(int, flags.explorer.split("/"))
        checks = checks[part - 1 :: parts]
        if not checks:
            leave("planted", f"part {flags.explorer} has no bug; take fewer parts.", 2)
    lines = read_ledger()
    return standings({check: lines.get(check, Line()) for check in checks},
                     History())[:flags.oldest]


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--explorer", nargs="?", const="1/1")
    parser.add_argument("--only")
    parser.add_argument("--oldest", type=int)
    flags = parser.parse_args()
    if flags.list:
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # The reader may be `head`.
        print_row("rule", "bug", "anomaly", "seeds")
        for bug in all_bugs().values():
            print_bug(bug, bug.fields["Anomaly"], bug.fields["Seeds"])
        return 0

    def report(result: Result) -> None:
        if len(session.results) == 1:
            print_row("rule", "bug", "anomaly", "search" if flags.explorer else "seed")
        if result.verdict and (bug := bug_of_check(result.check)):
            print_bug(bug, result.verdict.anomaly, result.verdict.remark)

    chosen = choose(flags)
    session = CheckSession(report)
    session.run(chosen)
    if session.interrupted:
        return 130
    if survivors := session.count(FAILED):
        raise Refused(f"{survivors} of {len(chosen)} planted bugs were not caught as they should "
                      "be.")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Refused as refusal:
        leave("planted", refusal)
    except KeyboardInterrupt:
        sys.exit(130)
