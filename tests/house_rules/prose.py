"""The part of plain English that a pattern can check, in comments and docs, and the line length."""

import re
from typing import Iterator

from source import Violation

COLUMNS = 100

_SENTENCE = r"(?:^|[.:;] )\s*"
_HABITS = [
    (
        re.compile(r"\b[Ww]hoever\b|" + _SENTENCE + r"Who\b(?!.*\?)|\b(?:for|to|by) who\b"),
        "name the party: the caller, a prepared participant.",
    ),
    (
        re.compile(
            _SENTENCE + r"So (?:many|much|long|often)\b|\bso-many-th\b|"
            r"\b(?:after|for|at most|at least) so (?:many|much|long)\b(?!.* that\b)"
        ),
        "name the quantity: the number of rows, the timeout.",
    ),
    (
        re.compile(r"\b[Ww]hat (?:came|comes|became|becomes) of\b"),
        "say the result, or the outcome.",
    ),
    (re.compile(r"\bMended:|\bseen last\b"), "describe the present; history is in git."),
]
# A comment that only completes the name beside it: `attributes;  // That its rows have.`
_FRAGMENT = re.compile(r"\s*(?:Of|That) ")


def _comment_marker(path: str) -> str | None:
    """The start of a comment in this file. Empty for Markdown, None for a file of data."""
    if path.endswith((".h", ".cc", ".proto")):
        return "// "
    if path.endswith((".py", ".sh", ".cmake", "CMakeLists.txt")) or re.fullmatch(
        r"scripts/\w+", path
    ):
        return "# "
    return "" if path.endswith(".md") else None


def check_prose(path: str, text: str) -> Iterator[Violation]:
    marker = _comment_marker(path)
    if marker is None:
        return
    continued = False
    for number, line in enumerate(text.splitlines(), 1):
        # clang-format wraps C++ code, and a row of a Markdown table cannot be wrapped.
        exempt = (marker == "// " and marker not in line) or (
            not marker and line.lstrip()[:1] == "|"
        )
        if len(line) > COLUMNS and not exempt:
            yield Violation(path, number, "line-length", f"is longer than {COLUMNS} columns.")
        code, _, words = line.partition(marker) if marker else ("", "", line)
        for habit, advice in _HABITS:
            if match := habit.search(words):
                yield Violation(path, number, "prose", f"'{match[0].strip('.:; ')}': {advice}")
        if marker and (code.strip() or not continued) and _FRAGMENT.match(words):
            yield Violation(path, number, "prose", "a comment needs a subject of its own.")
        continued = bool(words) and not code.strip()
