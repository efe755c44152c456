"""Expands tables of entries into SQL, and remembers each choice so that it can be simplified.

The text of an entry has slots in braces:

    {name}       an entry of the table `name`, or a value of the context
    {name#1}     the same, with one result for all slots of this text that are spelled alike
    {a | b | }   one of these texts
"""

import dataclasses
import functools
import random
from typing import Iterator, Mapping, NamedTuple, Sequence

# Below this depth every slot takes its first entry, which ends the recursion.
DEEPEST = 7


class Entry(NamedTuple):
    """One alternative. Facts and marks are words, separated by spaces."""

    text: str
    weight: float = 1
    needs: str = ""  # All of these facts or marks must hold.
    unless: str = ""  # None of these may hold.
    gives: str = ""  # These facts hold for the rest of the case.
    marks: str = ""  # These marks hold for the rest of the statement.
    probe: str = ""  # This query is compared after each later write.


# The first entry of a table that fits is its simplest.
Entries = Sequence[Entry | str]
Tables = Mapping[str, Entries]


class Pick(NamedTuple):
    """The entry that was taken from a table, and the picks for its slots."""

    table: str
    entry: int
    slots: Mapping[str, "Pick"]


class Unfit(Exception):
    """A pick breaks a condition of its entry, or no entry of a table fits."""


@functools.lru_cache(maxsize=None)
def _split(text: str) -> tuple[str, ...]:
    """Returns the plain parts of a text at even positions, and its slots at odd ones."""
    parts, depth = [""], 0
    for character in text:
        depth -= character == "}"
        if depth == 0 and character in "{}":
            parts.append("")
        else:
            parts[-1] += character
        depth += character == "{"
    return tuple(parts)


def _alternatives(slot: str) -> list[str]:
    found = [""]
    for position, part in enumerate(_split(slot)):
        first, *others = [f"{{{part}}}"] if position % 2 else part.split(" | ")
        found[-1] += first
        found += others
    return found


@dataclasses.dataclass
class Context:
    """What is known at one point of a script. Without `chance`, open choices take the simplest."""

    tables: Tables
    chance: random.Random | None = None
    without: frozenset[str] = frozenset()  # No entry that gives or marks one of these is drawn.
    facts: frozenset[str] = frozenset()
    marks: frozenset[str] = frozenset()
    probes: tuple[str, ...] = ()
    values: dict[str, str] = dataclasses.field(default_factory=dict)

    def expand(self, table: str, pick: Pick | None = None, depth: int = 0) -> tuple[Pick, str]:
        """Follows `pick` as far as it goes, and chooses the rest."""
        listed = _alternatives(table) if " | " in table else self.tables[table]
        entries = [Entry(one) if isinstance(one, str) else one for one in listed]
        number = pick.entry if pick else self._choose(entries, depth)
        entry = entries[number]
        if not self._fits(entry):
            raise Unfit(entry.text)
        self.facts |= set(entry.gives.split())
        self.marks |= set(entry.marks.split())
        if entry.probe and entry.probe not in self.probes:
            self.probes += (entry.probe,)
        slots: dict[str, Pick] = {}
        texts: dict[str, str] = {}
        parts = list(_split(entry.text))
        for position in range(1, len(parts), 2):
            slot = parts[position]
            if slot in self.values:
                parts[position] = self.values[slot]
                continue
            shared = "#" in slot and " | " not in slot
            key, name = (slot, slot.partition("#")[0]) if shared else (str(position), slot)
            if key not in slots:
                given = pick.slots.get(key) if pick else None
                slots[key], texts[key] = self.expand(name, given, depth + 1)
            parts[position] = texts[key]
        return Pick(table, number, slots), "".join(parts)

    def _fits(self, entry: Entry) -> bool:
        known = self.facts | self.marks
        return (
            known.issuperset(entry.needs.split())
            and known.isdisjoint(entry.unless.split())
            and self.without.isdisjoint(f"{entry.gives} {entry.marks}".split())
        )

    def _choose(self, entries: Sequence[Entry], depth: int) -> int:
        fitting = [number for number, entry in enumerate(entries) if self._fits(entry)]
        if not fitting:
            raise Unfit(entries[0].text)
        if self.chance is None or depth > DEEPEST:
            return fitting[0]
        return self.chance.choices(fitting, [entries[number].weight for number in fitting])[0]


def _below(pick: Pick) -> Iterator[Pick]:
    for inner in pick.slots.values():
        yield inner
        yield from _below(inner)


def simpler(pick: Pick) -> Iterator[Pick | None]:
    """Yields picks that may replace this one, the boldest first. None stands for the simplest."""
    yield None
    yield from (inner for inner in _below(pick) if inner.table == pick.table)
    for key, inner in pick.slots.items():
        others = {name: value for name, value in pick.slots.items() if name != key}
        for replacement in simpler(inner):
            yield pick._replace(slots=others | ({key: replacement} if replacement else {}))
