"""The driver of scripts/release. README.md says what it demands and does."""

import os
import re
import subprocess
import sys

from check_session import RELEASE, lock_checkout
from ledger import LEDGER, PROFILE, ROOT, History, Refused, git, leave, read_ledger
from long_tests import disagreements
from staleness import print_standings, standings

RECORDER = "tests/releases/make_fixture.py"
NEW_CODE = "tests/house_rules/new_code.py"
LAST_RELEASE = r'(?m)^LAST_RELEASE = ("\w+"  # [\d.]+)\. '


def find(pattern: str, path: str) -> str:
    found = re.search(pattern, (ROOT / path).read_text())
    return found[1] if found else ""


class Release:
    def __init__(self) -> None:
        self.history = History()
        self.version = find(r"project\(isochron VERSION (\d+\.\d+\.\d+)", "CMakeLists.txt")
        self.tag = f"v{self.version}"
        self.archive = f"tests/releases/{self.version}.tar.xz"

    def obstacles(self) -> list[str]:
        """Prints the lines of the ledger that are in the way, too."""
        found = []
        if git("tag", "--list", self.tag) or git("ls-tree", "HEAD", self.archive):
            found.append(f"{self.version} is released already. Raise it in CMakeLists.txt.")
        # An attempt that was stopped may have left the archive and the profile.
        if edited := self.history.uncommitted() - {self.archive, *PROFILE}:
            found.append(f"These files are not committed: {', '.join(sorted(edited))}.")
        if find(r"(?m)^## (\S+)", "CHANGELOG.md") != self.version:
            found.append(f"CHANGELOG.md does not begin with {self.version}.")
        level = self.version.split(".")[1]
        if find(r"(?m)^LEVEL = (\d+)", RECORDER) != level:
            found.append(f"{RECORDER} does not record level {level}; see its README.md.")
        if not find(LAST_RELEASE, NEW_CODE):
            found.append(f"{NEW_CODE} does not name the last release.")
        if due := [one for one in standings(read_ledger(), self.history) if one.due]:
            print_standings(due)
            found.append(f"The {len(due)} lines above do not name this code. Run scripts/check.")
        return found

    def step(self, *command: str) -> None:
        print(f"release: {' '.join(command)}", flush=True)
        environment = {**os.environ, "PYTHONPATH": str(ROOT / "tests/cluster")}
        if subprocess.run(command, cwd=ROOT, env=environment, check=False).returncode != 0:
            raise Refused("that step failed, so nothing is committed or tagged.")

    def make(self) -> None:
        lock_checkout()
        self.step("scripts/build", "release")
        if wrong := disagreements(set(read_ledger()), RELEASE):
            raise Refused(f"in {LEDGER}, {wrong[0]}; run scripts/check --sync.")
        # Only Debian's Python finds Debian's psycopg2.
        self.step("/usr/bin/python3", "-B", RECORDER, "build/release/cli/isochron", self.version)
        self.step("scripts/profile")
        self.step("scripts/test", "--", "--tests-regex", r"^(releases|bench\.hot_sources)$")
        if History().head != self.history.head or self.obstacles():
            raise Refused("the tree has changed meanwhile, so nothing is committed or tagged.")
        checked, new_code = self.history.head[:8], ROOT / NEW_CODE
        new_code.write_text(re.sub(LAST_RELEASE, f'LAST_RELEASE = "{checked}"  # {self.version}. ',
                                   new_code.read_text()))
        try:
            git("add", "--", self.archive, NEW_CODE, *PROFILE)
            git("commit", "-m", f"release: record {self.version}", "-m",
                f"Every deep check has passed on the code of {checked}. This commit adds the\n"
                "release's data and profile.")
        except Refused:
            git("checkout", "HEAD", "--", NEW_CODE)
            raise
        git("tag", "--annotate", "-m", f"Isochron {self.version}", self.tag)
        print(f"{self.tag} is tagged. Nothing was pushed.")


def main(dry_run: bool) -> None:
    release = Release()
    if obstacles := release.obstacles():
        print(*obstacles, sep="\n", flush=True)
        raise Refused(f"{release.version} is not ready.")
    if dry_run:
        print(f"{release.version} is ready.")
    else:
        release.make()


if __name__ == "__main__":
    try:
        main("--dry-run" in sys.argv)
    except Refused as refusal:
        leave("release", refusal)
    except KeyboardInterrupt:
        sys.exit(130)
