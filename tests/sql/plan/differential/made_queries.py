"""Generates statements from a seed, over three tables that both databases have."""

from __future__ import annotations

import random
from dataclasses import dataclass, field
from typing import List, Sequence, Tuple

TABLES = [
    "create table a (id int primary key, k int, v int, s text, f boolean)",
    "create table b (id bigint, n int, k int, s text, primary key (id, n))",
    "create table c (id int primary key, k int not null, d int unique)",
]


@dataclass
class Source:
    """A FROM item: its alias, and its columns grouped by type."""

    name: str
    integers: List[str]
    texts: List[str] = field(default_factory=list)
    booleans: List[str] = field(default_factory=list)


Sources = List[Source]


def table(name: str, alias: str) -> Source:
    return {
        "a": Source(alias, ["id", "k", "v"], ["s"], ["f"]),
        "b": Source(alias, ["id", "n", "k"], ["s"]),
        "c": Source(alias, ["id", "k", "d"]),
    }[name]


class QueryMaker:
    def __init__(self, seed: int):
        self.random = random.Random(seed)
        self.depth = 0  # The nesting depth of subqueries.
        self.aliases = 0

    # --- Helpers ---

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def pick(self, *choices: str) -> str:
        return self.random.choice(choices)

    def number(self, most: int) -> str:
        return str(self.random.randint(0, most))

    def value(self, most: int) -> str:
        return "null" if self.chance(0.15) else self.number(most)

    def text(self) -> str:
        return self.pick("'x'", "'y'", "'xy'", "'z'", "''", "null")

    def alias(self) -> str:
        self.aliases += 1
        return f"t{self.aliases}"

    # --- Values ---

    def integer_column(self, sources: Sources) -> str:
        return self.pick(
            *[f"{source.name}.{column}" for source in sources for column in source.integers]
        )

    def text_column(self, sources: Sources) -> str:
        return self.pick(
            *(
                [f"{source.name}.{column}" for source in sources for column in source.texts]
                or ["'x'"]
            )
        )

    def integer(self, sources: Sources, size: int = 2, outer: Sequence[Source] = ()) -> str:
        """Returns an integer expression. `outer` holds the FROM items of the enclosing query."""
        reach = sources + list(outer) if self.chance(0.4) else sources
        way = self.random.random()
        if size == 0 or way < 0.5:
            return self.integer_column(reach)
        if way < 0.65:
            return str(self.random.randint(-1, 9))
        if way < 0.8:
            left = self.integer(sources, size - 1, outer)
            return f"({left} {self.pick('+', '-', '*')} {self.integer(sources, size - 1, outer)})"
        if way < 0.85:
            return (
                f"coalesce({self.integer(sources, size - 1, outer)},"
                f" {self.integer(sources, 0, outer)})"
            )
        if way < 0.9:
            whens = (
                f"when {self.condition(sources, size - 1, outer)} then"
                f" {self.integer(sources, size - 1, outer)}"
            )
            return f"case {whens} else {self.integer(sources, 0, outer)} end"
        return self.scalar(sources + list(outer)) if self.depth < 2 else self.integer_column(reach)

    def scalar(self, around: Sources) -> str:
        self.depth += 1
        rows, inside = self.joined(1)
        where = f" where {self.condition(inside, 1, around)}" if self.chance(0.8) else ""
        if self.chance(0.2):
            query = f"(select {self.integer(inside, 1)} from {rows}{where} order by 1 limit 1)"
        else:
            query = (
                f"(select {self.pick('max', 'min', 'count', 'sum')}({self.integer_column(inside)})"
                f" from {rows}{where})"
            )
        self.depth -= 1
        return query

    # --- Conditions ---

    def condition(self, sources: Sources, size: int = 2, outer: Sequence[Source] = ()) -> str:
        way = self.random.random()
        if size > 0 and way < 0.27:
            terms = [self.condition(sources, size - 1, outer) for _ in range(2)]
            return f"({self.pick(' and ', ' or ').join(terms)})"
        if size > 0 and way < 0.32:
            return f"(not {self.condition(sources, size - 1, outer)})"
        if size > 0 and way < 0.42 and self.depth < 2:
            return self.membership(sources, list(outer))
        return self.comparison(sources, sources + list(outer) if self.chance(0.6) else sources)

    def membership(self, sources: Sources, outer: Sources) -> str:
        self.depth += 1
        rows, inside = self.joined(self.random.choice([1, 1, 2]))
        where = f" where {self.condition(inside, 1, sources + outer)}" if self.chance(0.8) else ""
        maybe_not = self.pick("", "not ")
        left = [self.integer(sources, 0) for _ in range(2)]
        right = [self.integer(inside, 0) for _ in range(2)]
        query = self.random.choices(
            [
                f"({maybe_not}exists (select 1 from {rows}{where}))",
                f"({left[0]} {maybe_not}in (select {self.integer(inside, 1)} from {rows}{where}))",
                (
                    f"({left[0]} {self.pick('=', '<', '>=', '<>')} {self.pick('any', 'all')}"
                    f" (select {right[0]} from {rows}{where}))"
                ),
                (
                    f"(({', '.join(left)}) {maybe_not}in (select {', '.join(right)} from"
                    f" {rows}{where}))"
                ),
            ],
            [4, 4, 1, 1],
        )[0]
        self.depth -= 1
        return query

    def comparison(self, sources: Sources, reach: Sources) -> str:
        column, other = self.integer_column(reach), self.integer_column(sources)
        values = ", ".join(self.value(9) for _ in range(self.random.randint(1, 4)))
        flags = [f"{source.name}.{name}" for source in sources for name in source.booleans] or [
            "true"
        ]
        return self.random.choices(
            [
                f"{column} = {self.pick(self.number(9), other)}",
                (
                    f"{column} {self.pick('<', '<=', '>', '>=', '<>')}"
                    f" {self.pick(self.number(9), other)}"
                ),
                f"{column} is {self.pick('', 'not ')}null",
                f"{column} {self.pick('', 'not ')}in ({values})",
                f"{column} between {self.number(5)} and {self.number(9)}",
                f"{column} = any (array[{self.pick(values, '')}]::int[])",
                (
                    f"{self.text_column(reach)} {self.pick('=', '<', '>', 'like')}"
                    f" {self.pick(chr(39) + 'x' + chr(39), chr(39) + 'x%' + chr(39))}"
                ),
                (
                    f"({column}, {other}) {self.pick('=', '<', '>=', '<>', '>')} ({self.number(6)},"
                    f" {self.number(6)})"
                ),
                f"{column} is {self.pick('', 'not ')}distinct from {other}",
                f"{self.pick('', 'not ')}{self.pick(*flags)}",
                f"{self.pick(*flags)} is {self.pick('true', 'not false', 'unknown')}",
            ],
            [30, 15, 7, 8, 6, 6, 8, 5, 5, 5, 5],
        )[0]

    # --- FROM ---

    def source(self) -> Tuple[str, Source]:
        alias = self.alias()
        if self.chance(0.75) or self.depth >= 2:
            name = self.pick("a", "a", "a", "b", "b", "c")
            return f"{name} {alias}", table(name, alias)
        way = self.random.random()
        if way < 0.1:
            return f"(values (1, 2), (3, null), (2, 5)) {alias} (x, y)", Source(alias, ["x", "y"])
        if way < 0.2:
            return f"generate_series({self.number(3)}, {self.number(6)}) {alias} (x)", Source(
                alias, ["x"]
            )
        self.depth += 1
        width = self.random.randint(1, 3)
        query = self.query(width)
        self.depth -= 1
        return f"({query}) {alias}", Source(alias, [f"c{i}" for i in range(width)])

    def lateral(self, beside: Sources) -> Tuple[str, Source]:
        self.depth += 1
        rows, inside = self.joined(1)
        where = f"from {rows} where {self.condition(inside, 1, beside)}"
        query = self.pick(
            f"select {self.integer(inside, 0)} c0 {where}",
            (
                f"select {self.integer(inside, 0)} c0 {where} order by 1 limit"
                f" {self.random.randint(1, 3)}"
            ),
            f"select {self.pick('max', 'count')}({self.integer_column(inside)}) c0 {where}",
        )
        self.depth -= 1
        alias = self.alias()
        return f"lateral ({query}) {alias}", Source(alias, ["c0"])

    def joined(self, count: int) -> Tuple[str, Sources]:
        text, first = self.source()
        sources = [first]
        for _ in range(count - 1):
            if self.chance(0.1) and self.depth < 2:
                more, source = self.lateral(sources)
                text = self.pick(f"{text} cross join {more}", f"{text} left join {more} on true")
            else:
                more, source = self.source()
                equal = f"{self.integer_column(sources)} = {self.integer_column([source])}"
                kind = self.pick(
                    "join", "join", "left join", "left join", "right join", "full join",
                    "cross join",
                )
                on = f" on {equal}"
                if kind == "cross join":
                    on = ""
                elif kind != "full join":
                    both = sources + [source]
                    on = f" on {equal}" if self.chance(0.75) else f" on {self.condition(both, 1)}"
                    on += f" and {self.condition(both, 0)}" if self.chance(0.25) else ""
                text = f"{text} {kind} {more}{on}"
            sources = sources + [source]
        return text, sources

    # --- Queries ---

    def query(self, width: int) -> str:
        """Returns a query with `width` integer columns named c0, c1 and so on."""
        rows, sources = self.joined(
            self.random.choice([1, 1, 2, 2, 3] if self.depth == 0 else [1, 1, 2])
        )
        where = f" where {self.condition(sources)}" if self.chance(0.75) else ""
        text = (
            self.grouped(rows + where, sources, width)
            if self.chance(0.25)
            else self.plain(rows + where, sources, width)
        )
        if self.chance(0.12) and self.depth < 2:
            self.depth += 1
            operation = self.pick(
                "union", "union all", "intersect", "except", "except all", "intersect all"
            )
            text = f"({text}) {operation} ({self.query(width)})"
            self.depth -= 1
        if self.chance(0.4):
            # Sort by all columns, so that only identical rows can swap places.
            keys = [
                f"{i + 1}{self.pick('', ' desc', ' nulls first', ' desc nulls last')}"
                for i in range(width)
            ]
            self.random.shuffle(keys)
            text += f" order by {', '.join(keys)}"
            text += f" limit {self.number(6)}" if self.chance(0.6) else ""
            text += f" offset {self.number(3)}" if self.chance(0.2) else ""
        return text

    @staticmethod
    def select(columns: List[str], rest: str, distinct: str = "") -> str:
        return (
            "select"
            f" {distinct}{', '.join(f'{column} c{i}' for i, column in enumerate(columns))} from"
            f" {rest}"
        )

    def grouped(self, rest: str, sources: Sources, width: int) -> str:
        groups = [self.integer_column(sources) for _ in range(self.random.randint(0, 2))]
        groups = [f"({group} + 1)" if self.chance(0.2) else group for group in groups]
        columns = groups[:width]
        while len(columns) < width:
            function = self.pick("count", "sum", "min", "max")
            call = f"{function}({self.pick('', '', 'distinct ')}{self.integer_column(sources)})"
            columns.append(
                call + (f" filter (where {self.condition(sources, 0)})" if self.chance(0.2) else "")
            )
        by = f" group by {', '.join(groups)}" if groups else ""
        having = f" having count(*) > {self.number(3)}" if self.chance(0.3) else ""
        return self.select(columns, rest + by + having)

    def plain(self, rest: str, sources: Sources, width: int) -> str:
        columns = [self.integer(sources, 2 if self.depth < 2 else 0) for _ in range(width)]
        if self.chance(0.12) and self.depth < 2:
            # Order the window by all columns, so that ties cannot change the result.
            everything = ", ".join(
                f"{source.name}.{column}" for source in sources for column in source.integers
            )
            column = self.integer_column(sources)
            call = self.pick(
                "row_number()", "rank()", f"lag({column})", f"lead({column}, 2, 7)",
                f"sum({column})", "count(*)",
            )
            part = self.pick("", f"partition by {self.integer_column(sources)} ")
            columns[-1] = (
                f"{call} over ({part}order by"
                f" {self.integer_column(sources)}{self.pick('', ' desc')}, {everything})"
            )
        return self.select(columns, rest, self.pick("", "", "", "distinct "))

    def with_queries(self) -> str:
        first = f"w1 (x) as (select {self.pick('k', 'v')} from a)"
        second = "w2 as (select x, count(*) n from w1 group by x)"
        return (
            f"with {first}, {second} select * from w1 join w2 using (x) union all (select c0, 1"
            f" from ({self.query(2)}) z)"
        )

    def any_query(self) -> str:
        self.aliases = self.depth = 0
        return self.with_queries() if self.chance(0.08) else self.query(self.random.randint(1, 4))

    # --- Changes ---

    def row(self, name: str, number: int) -> str:
        return {
            "a": (
                f"insert into a values ({number}, {self.value(6)}, {self.value(9)}, {self.text()},"
                f" {self.pick('true', 'false', 'null')})"
            ),
            "b": (
                f"insert into b values ({number // 3}, {number % 3}, {self.value(6)},"
                f" {self.text()})"
            ),
            "c": (
                f"insert into c values ({number}, {self.number(6)},"
                f" {self.pick('null', str(2 * number), str(2 * number))})"
            ),
        }[name]

    def change(self) -> Tuple[str, str]:
        """Returns an INSERT, UPDATE or DELETE, and the name of its table."""
        self.aliases = self.depth = 0
        name = self.pick("a", "b", "c")
        target = [table(name, name)]
        way = self.random.random()
        if way < 0.4:
            conflict = {
                "a": (
                    " on conflict (id) do update set v = a.v + excluded.v, k = excluded.k where"
                    " a.k > 2"
                ),
                "b": " on conflict (n, id) do update set s = excluded.s",
                "c": " on conflict (id) do update set k = excluded.k",
            }[name]
            return (
                self.row(name, self.random.randint(0, 60))
                + self.pick("", " on conflict do nothing", conflict)
                + " returning *",
                name,
            )
        where = self.condition(target)
        joined = ""
        if self.chance(0.3):
            joined, other = self.source()
            where = f"{self.integer_column(target)} = {self.integer_column([other])} and {where}"
        if way < 0.7:
            # If several joined rows match, UPDATE may use any of them, so SET avoids their columns.
            value = self.integer(target, 0 if joined else 1)
            joined = f" from {joined}" if joined else ""
            return (
                (
                    f"update {name} set k = coalesce({value}, 0){joined} where {where} returning"
                    f" {name}.*"
                ),
                name,
            )
        joined = f" using {joined}" if joined else ""
        return (
            (
                f"delete from {name}{joined} where {where} and"
                f" {self.condition(target, 0)} returning {name}.*"
            ),
            name,
        )
