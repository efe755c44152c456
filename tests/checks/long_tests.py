"""The tests with the label `long`, as CTest lists them, and the deep checks that they make."""

import json
import os
import re
import subprocess
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from check_kinds import WHOLE_RUN, check_of_test, kind_of
from ledger import ROOT, Refused
from planted_bugs import all_bugs

UNBUILT = "_NOT_BUILT"  # CTest lists this in place of the tests of a program that it cannot ask.
SKIPPED_CASES = re.compile(r"(?m)^OK \(.*skipped=|^\[  SKIPPED \]|\*\*\*Skipped")


@dataclass(frozen=True)
class Test:
    name: str
    command: list[str]  # Empty while its program is not built.
    properties: dict[str, Any]

    def environment(self) -> dict[str, str]:
        variables = dict(one.split("=", 1) for one in self.properties.get("ENVIRONMENT", []))
        for change in self.properties.get("ENVIRONMENT_MODIFICATION", []):
            name, operation, value = re.split("[=:]", change, maxsplit=2)
            if operation != "path_list_append":
                raise Refused(f"{self.name} changes its environment by {operation}, which "
                              "tests/checks/long_tests.py cannot do.")
            old = variables.get(name, os.environ.get(name))
            variables[name] = f"{old}:{value}" if old else value
        return variables


class LongTests:
    def __init__(self, build: Path) -> None:
        listed = subprocess.run(["ctest", "--show-only=json-v1"], cwd=build, capture_output=True,
                                text=True, check=False, start_new_session=True)
        if listed.returncode != 0:
            raise Refused(f"ctest cannot list the tests of {build}.")
        self.unbuilt: set[str] = set()
        self.of_check: dict[str, list[Test]] = defaultdict(list)
        self.of_check[WHOLE_RUN].append(Test(WHOLE_RUN, [str(ROOT / "scripts/test")],
                                             {"RUN_SERIAL": True, "WORKING_DIRECTORY": ROOT}))
        for entry in json.loads(listed.stdout)["tests"]:
            name = entry["name"]
            properties = {one["name"]: one["value"] for one in entry.get("properties", [])}
            if name.endswith(UNBUILT):
                self.unbuilt.add(name.removesuffix(UNBUILT))
            elif "long" in properties.get("LABELS", []):
                test = Test(name, entry.get("command", []), properties)
                self.of_check[check_of_test(name)].append(test)

    def checks(self, known: Iterable[str]) -> set[str]:
        """Returns all deep checks. Of the `known` ones, it keeps those that it cannot see."""
        unseen = {check for check in known if check.partition(".")[0] in self.unbuilt
                  or not kind_of(check).everywhere}
        planted = {check for bug in all_bugs().values() for check in bug.checks()}
        return {check for check, tests in self.of_check.items() if tests} | unseen | planted


def disagreements(known: set[str], build: Path) -> list[str]:
    """Compares the names in the ledger with the deep checks that exist."""
    checks = LongTests(build).checks(known)
    return ([f"{check} has no line" for check in sorted(checks - known)]
            + [f"{check} no longer exists" for check in sorted(known - checks)])
