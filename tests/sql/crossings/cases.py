"""Draws a case from a seed, turns it into a script, and proposes smaller cases."""

import enum
import random
import re
from typing import Iterator, NamedTuple, Sequence, TypeVar

import query_entries
import sending_entries
import table_entries
import write_entries
from grammar import Context, Pick, Unfit, simpler

TABLES = {
    **table_entries.TABLES, **query_entries.TABLES, **write_entries.TABLES, **sending_entries.TABLES
}
# The tables of entries that make `t`, in the order of the script. Traits follow its rows.
BEFORE_TRAITS = ("settings", "shape", "columns", "size", "front")
STATEMENTS = 18  # With more, {fresh} would overflow an integer.
SEQUENCES = {"log": "log_n_seq", "ticks": "ticks"}

_PARAMETER = re.compile(r"@(\d+)@")
T = TypeVar("T")


class Purpose(enum.Enum):
    ACT = enum.auto()
    OBSERVE = enum.auto()  # The step changes nothing.
    RECOVER = enum.auto()  # The step runs only in a block that has failed.


class Step(NamedTuple):
    """Statements that run until one fails. `marks` includes the facts about the table."""

    statements: Sequence[str]
    marks: frozenset[str] = frozenset()
    purpose: Purpose = Purpose.ACT
    after: int = -1  # The number of the last statement of the case that has begun.


# A part of a case has a pick for each of some tables of entries. A missing pick is the simplest.
Picks = dict[str, Pick]


class Action(NamedTuple):
    number: int
    picks: Picks


class Group(NamedTuple):
    """Statements that share a block, or that each commit by themselves."""

    picks: Picks
    actions: Sequence[Action]


class Case(NamedTuple):
    picks: Picks
    traits: Sequence[Action]
    groups: Sequence[Group]


def _statements(text: str) -> list[str]:
    """Splits a text at the semicolons outside of $$."""
    found = [""]
    for position, part in enumerate(text.split("$$")):
        first, *others = [f"$${part}$$"] if position % 2 else part.split("; ")
        found[-1] += first
        found += others
    return [re.sub(" +", " ", one).strip() for one in found if one.strip()]


def _forms(statement: str) -> dict[str, str]:
    """Returns the values that the ways of sending use."""
    arguments = _PARAMETER.findall(statement) or ["0"]
    numbers = iter(range(1, len(arguments) + 1))
    return {
        "sql": _PARAMETER.sub(r"\1", statement),
        "bound": _PARAMETER.sub(lambda _: f"${next(numbers)}", statement),
        "types": ", ".join(["int"] * len(arguments)),
        "arguments": ", ".join(arguments),
        "words": " ".join(arguments),
        "other_arguments": ", ".join(str(int(one) + 1) for one in arguments),
    }


class _Writer:
    """Writes the script of a case, and completes the case with the picks that it lacks."""

    def __init__(self, context: Context) -> None:
        self.context = context
        self.steps: list[Step] = []
        self.objects: set[str] = set()
        self.last = -1
        self.block_start: int | None = None  # The position of the open block's BEGIN.

    def write(self, case: Case) -> Case:
        picks = dict(case.picks)
        for table in BEFORE_TRAITS:
            self._add(self._expand(table, picks))
        traits = [self._trait(trait) for trait in case.traits]
        self._add(self._expand("reload", picks))
        self._add(self._expand("statistics", picks))
        return Case(picks, traits, [self._group(group) for group in case.groups])

    def _expand(self, table: str, picks: Picks) -> str:
        picks[table], text = self.context.expand(table, picks.get(table))
        return text

    def _add(self, text: str, purpose: Purpose = Purpose.ACT, marks: str = "") -> None:
        self._create_objects(text)
        if statements := _statements(text):
            known = self.context.facts | self.context.marks
            own = known if purpose == Purpose.ACT else frozenset()
            self.steps.append(Step(statements, own | set(marks.split()), purpose, self.last))

    def _create_objects(self, text: str) -> None:
        """Creates what `text` names, before the open block, whose rollback would remove it."""
        for name in re.findall(r"\w+", text):
            if name in table_entries.OBJECTS and name not in self.objects:
                self.objects.add(name)
                temp = "TEMP " if "temporary" in self.context.facts else ""
                definition = table_entries.OBJECTS[name].replace("{temp}", temp)
                self._create_objects(definition)
                step = Step(_statements(definition), after=self.last)
                if self.block_start is None:
                    self.steps.append(step)
                else:
                    self.steps.insert(self.block_start, step)
                    self.block_start += 1

    def _begin(self, action: Action) -> Picks:
        fresh = 2000 << action.number
        self.context.values = {
            "n": str(action.number), "fresh": str(fresh), "fresh_next": str(fresh + 1)
        }
        self.context.marks = frozenset([] if self.block_start is None else ["block"])
        return dict(action.picks)

    def _trait(self, trait: Action) -> Action:
        picks = self._begin(trait)
        self._add(self._expand("trait", picks))
        return Action(trait.number, picks)

    def _group(self, group: Group) -> Group:
        picks = dict(group.picks)
        self.context.marks = frozenset()
        if ending := self._expand("ending", picks):
            self.block_start = len(self.steps)
            self._add("BEGIN")
        actions = [self._action(action) for action in group.actions]
        if ending:
            self.block_start = None
            self.context.marks = frozenset(["several", "unordered"])
            self._add(ending)
            self._observe()
            self._tidy()
        return Group(picks, actions)

    def _action(self, action: Action) -> Action:
        picks = self._begin(action)
        self.last = action.number
        self.context.values |= _forms(self._expand("statement", picks))
        text = self._expand("way", picks)
        marks = self.context.marks
        role = "" if "utility" in marks and "COPY" not in text else self._expand("role", picks)
        self._create_objects(text)
        in_block = "block" in marks
        self._add("SAVEPOINT s" if in_block else "BEGIN" if "undone" in marks else "")
        self._add(role)
        self._add(text)
        if "undone" in marks:
            self._add("ROLLBACK TO s" if in_block else "ROLLBACK")
        elif in_block:
            self._add("ROLLBACK TO s", Purpose.RECOVER)
        self._add("RESET ROLE" if role else "")
        if "writes" in marks:
            self._observe()
            self._tidy()
        return Action(action.number, picks)

    def _observe(self) -> None:
        if "log" in self.objects and "unordered" in self.context.marks:
            self._add("SELECT what FROM log", Purpose.OBSERVE)
        elif "log" in self.objects:
            self._add("SELECT what, seen FROM log ORDER BY n", Purpose.OBSERVE, "sorted")
        self._add("TABLE t", Purpose.OBSERVE)
        for probe in self.context.probes:
            self._add(probe, Purpose.OBSERVE, "probe")

    def _tidy(self) -> None:
        """Empties the log, and sets the sequences: a failed statement leaves them at any value."""
        names = [SEQUENCES[name] for name in SEQUENCES if name in self.objects]
        names += ["t_n_seq"] if "serial" in self.context.facts else []
        calls = ", ".join(f"setval('{name}', 1)" for name in names)
        self._add("DELETE FROM log" if "log" in self.objects else "")
        self._add(f"SELECT {calls}" if calls else "")


def draw(seed: int, without: frozenset[str]) -> Case:
    chance = random.Random(seed)
    while True:
        traits = [Action(STATEMENTS + n, {}) for n in range(chance.choice([0, 1, 2, 3, 3, 4, 5]))]
        actions = [Action(n, {}) for n in range(STATEMENTS)]
        groups = []
        while actions:
            size = chance.randint(1, 4)
            groups.append(Group({}, actions[:size]))
            del actions[:size]
        try:
            return _Writer(Context(TABLES, chance, without)).write(Case({}, traits, groups))
        except Unfit:
            continue


def script(case: Case) -> tuple[Case, list[Step]]:
    """Returns the completed case and its steps. Raises Unfit if its parts do not fit together."""
    writer = _Writer(Context(TABLES))
    return writer.write(case), writer.steps


def until(case: Case, step: Step) -> Case:
    """Returns the case without the statements that follow one of its steps."""
    groups = [
        group._replace(actions=[action for action in group.actions if action.number <= step.after])
        for group in case.groups
    ]
    return case._replace(groups=[group for group in groups if group.actions])


def _replace(items: Sequence[T], position: int, *new: T) -> list[T]:
    return [*items[:position], *new, *items[position + 1 :]]


def _simpler_picks(picks: Picks) -> Iterator[Picks]:
    for table, pick in picks.items():
        others = {name: value for name, value in picks.items() if name != table}
        for replacement in simpler(pick):
            yield others | ({table: replacement} if replacement else {})


def _simpler_actions(actions: Sequence[Action]) -> Iterator[list[Action]]:
    for position, action in enumerate(actions):
        for picks in _simpler_picks(action.picks):
            yield _replace(actions, position, action._replace(picks=picks))


def smaller(case: Case) -> Iterator[Case]:
    """Yields cases with fewer or simpler parts. They are as determined as any case that fits."""
    groups = case.groups
    for group in groups[-1:]:
        for action in group.actions[-1:]:
            yield case._replace(groups=[Group({}, [action])])
    if len(groups) > 3:
        yield case._replace(groups=groups[len(groups) // 2 :])
    for position, group in enumerate(groups):
        yield case._replace(groups=_replace(groups, position))
        for inner in range(len(group.actions)):
            fewer = group._replace(actions=_replace(group.actions, inner))
            yield case._replace(groups=_replace(groups, position, fewer))
    yield case._replace(traits=[])
    for position in range(len(case.traits)):
        yield case._replace(traits=_replace(case.traits, position))
    for picks in _simpler_picks(case.picks):
        yield case._replace(picks=picks)
    for position, group in enumerate(groups):
        yield case._replace(groups=_replace(groups, position, group._replace(picks={})))
        for actions in _simpler_actions(group.actions):
            yield case._replace(groups=_replace(groups, position, group._replace(actions=actions)))
    for traits in _simpler_actions(case.traits):
        yield case._replace(traits=traits)
