"""The driver of scripts/check, which validates the flags."""

import argparse
import shlex
import signal
import sys
from fnmatch import fnmatchcase

from check_kinds import kind_of
from check_session import (FAILED, FOLDER, PASSED, RELEASE, SKIPPED, CheckSession, Result,
                           lock_checkout)
from ledger import LEDGER, ROOT, History, Line, Refused, leave, read_ledger, write_ledger
from long_tests import LongTests
from staleness import Standing, print_standings, standings

SHOWN_LINES = {FAILED: 30, SKIPPED: 3}


def report(result: Result) -> None:
    print(f"{result.state:<8}{result.seconds:>6.0f} s  {result.check}")
    if result.state in SHOWN_LINES:
        log = FOLDER / "logs" / f"{result.check.replace('/', '-')}.log"
        log.parent.mkdir(exist_ok=True)
        log.write_text(result.output)
        for line in result.output.strip().splitlines()[-SHOWN_LINES[result.state]:]:
            print(f"    {line}")
        if result.state == FAILED:
            seed = f" --seed {result.seed}" if kind_of(result.check).seeded else ""
            print(f"  The whole output is in {log.relative_to(ROOT)}. To repeat it:\n"
                  f"  scripts/check --again{seed} {shlex.quote(result.check)}")
    sys.stdout.flush()


def sync() -> None:
    lock_checkout()
    lines = read_ledger()
    checks = LongTests(RELEASE).checks(lines)
    write_ledger({check: lines.get(check, Line()) for check in checks})
    print(f"{LEDGER} has gained {len(checks - lines.keys())} lines, "
          f"and lost {len(lines.keys() - checks)}.")


def select(patterns: list[str]) -> list[Standing]:
    lines = read_ledger()
    for pattern in patterns:
        if not any(fnmatchcase(check, pattern) for check in lines):
            leave("check", f"no deep check matches '{pattern}'; --list names them.", 2)
    history = History()
    return standings({check: line for check, line in lines.items()
                      if any(fnmatchcase(check, pattern) for pattern in patterns or ["*"])},
                     history, history.uncommitted())


def summary(listed: list[Standing]) -> str:
    due = [one for one in listed if one.due]
    if not due:
        return f"All {len(listed)} deep checks have passed on this code."
    minutes = max(1, round(sum(one.seconds for one in due) / 60))
    return f"{len(due)} of {len(listed)} deep checks are due: about {minutes} min, one at a time."


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("patterns", nargs="*")
    parser.add_argument("--minutes", type=float)
    parser.add_argument("--seed", type=int)
    for flag in ("--again", "--list", "--stalest", "--sync"):
        parser.add_argument(flag, action="store_true")
    flags = parser.parse_intermixed_args()
    if flags.sync:
        sync()
        return 0
    listed = select(flags.patterns)
    if flags.list or flags.stalest:
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # The reader may be `head`.
        print(summary(listed))
        print_standings(listed if flags.list else [one for one in listed if one.due][:5])
        return 0
    session = CheckSession(report, flags.minutes, flags.seed)
    session.run([one for one in listed if one.due or flags.again])
    print(f"{session.count(PASSED)} passed, {session.count(FAILED)} failed and "
          f"{session.count(SKIPPED)} were skipped. {summary(select(flags.patterns))}")
    return 130 if session.interrupted else 1 if session.count(FAILED) else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Refused as refusal:
        leave("check", refusal)
    except KeyboardInterrupt:
        sys.exit(130)
