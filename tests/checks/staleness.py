"""Which deep checks are due, and in which order they should run."""

from collections.abc import Iterable
from dataclasses import dataclass

from check_kinds import kind_of
from ledger import History, Line, is_code, is_record, lies_in


def concerns(check: str, paths: Iterable[str]) -> list[str]:
    """Returns the paths whose change makes a pass of the check out of date."""
    pages = kind_of(check).pages
    return [path for path in paths
            if is_code(path) or (not is_record(path) and lies_in(path, pages))]


@dataclass(frozen=True)
class Standing:
    check: str
    line: Line
    known: bool  # Whether it has passed on a commit of this history.
    outdated: bool
    changed_lines: int  # In its folders.

    @property
    def failed(self) -> bool:
        return self.line.failed_seed is not None

    @property
    def due(self) -> bool:
        return self.failed or self.outdated

    @property
    def seconds(self) -> int:
        return self.line.seconds or kind_of(self.check).seconds

    def __str__(self) -> str:
        commit = self.line.commit
        if self.failed:
            return "failed"
        if not self.known:
            return f"passed on {commit}, which is not in this history" if commit else "never passed"
        if not self.outdated:
            return f"passed on this code, at {commit}"
        if not self.changed_lines:
            return f"passed at {commit}; its folders have not changed, but other code has"
        return f"passed at {commit}; {self.changed_lines:,} lines of its folders have changed"


def standings(lines: dict[str, Line], history: History,
              uncommitted: set[str] | None = None) -> list[Standing]:
    """The stalest come first."""
    weights: dict[tuple[str, tuple[str, ...], tuple[str, ...]], int] = {}

    def standing(check: str, line: Line) -> Standing:
        differing = history.differing(line.commit)
        if line.commit is None or differing is None:
            return Standing(check, line, known=False, outdated=True, changed_lines=0)
        if not concerns(check, differing | (uncommitted or set())):
            return Standing(check, line, known=True, outdated=False, changed_lines=0)
        kind = kind_of(check)
        key = line.commit, kind.folders, kind.pages
        if key not in weights:
            changed, folders = history.changed_lines(line.commit), kind.folders + kind.pages
            weights[key] = sum(changed[path] for path in concerns(check, changed)
                               if lies_in(path, folders))
        return Standing(check, line, known=True, outdated=True, changed_lines=weights[key])

    return sorted((standing(*entry) for entry in lines.items()),
                  key=lambda one: (not one.failed, one.known, not one.due, -one.changed_lines,
                                   one.check))


def print_standings(listed: list[Standing]) -> None:
    for one in listed:
        print(f"  {one.check:<52} {one.line.seconds or '?':>5} s  {one}")
