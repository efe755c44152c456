"""A schema, its rows and typed statements over it, all drawn from one seed."""

import random
from typing import NamedTuple

# The types of each kind, and the literals that fit all of them. Few values make many matches.
TYPES = {
    "whole": ["smallint", "int", "bigint"],
    "decimal": ["numeric(8,2)"],
    "text": ["text", "varchar(8)"],
    "time": ["date", "timestamp", "timestamptz"],
    "flag": ["boolean"],
}
VALUES = {
    "whole": ["-3", "0", "1", "2", "3", "4", "7", "11"],
    "decimal": ["-1.5", "0", "1", "1.005", "2.5", "3", "7.25"],
    "text": ["", "a", "ab", "a b", "b", "B", "é", "a%", "10"],
    "time": ["2024-02-28", "2024-02-29", "2024-02-29 12:30", "2024-03-01", "1999-12-31 23:00"],
    "flag": ["true", "false"],
}
# Each {kind} is replaced by an expression of that kind.
FORMS = {
    "whole": ["({whole} + {whole})", "({whole} - {whole})", "({whole} % 3)", "abs({whole})",
              "({whole}::bigint * 1000000000 / 999999999)", "length({text})", "{decimal}::int",
              "strpos({text}, {text})", "{flag}::int", "extract(day FROM {time})::int"],
    "decimal": ["({decimal} + {whole})", "round({decimal} * {decimal}, 2)",
                "round({decimal} / 3, 2)", "{whole}::numeric(8,2)"],
    "text": ["({text} || {text})", "{whole}::text", "substr({text}, {whole}::int, 2)",
             "replace({text}, 'a', {text})", "{text}::varchar(1)", "to_char({time}, 'YY-MM IW')",
             "regexp_replace({text}, 'a|ab', '-')"],
    "time": ["({time} + interval '1 month')", "date_trunc('month', {time})"],
    "flag": ["({flag} AND {flag})", "({flag} OR {flag})", "(NOT {flag})", "({text} LIKE {text})",
             "({whole} < {decimal})", "({whole} = {decimal})", "({text} LIKE 'a%')"],
}
AGGREGATES = {
    "whole": ["count({text})", "count(DISTINCT {time})", "min({whole})", "max({whole})"],
    "decimal": ["sum({decimal})", "round(avg({whole}), 2)"],
    "text": ["min({text})", "max({text})"],
    "time": ["min({time})", "max({time})"],
    "flag": ["bool_and({flag})", "bool_or({flag})"],
}


class Column(NamedTuple):
    name: str
    kind: str


Scope = list[Column]


class RandomDatabase:
    def __init__(self, seed: int) -> None:
        self.dice = random.Random(seed)
        self.aliases = 0
        self.tables = {
            f"s{seed}_{number}": [Column("id", "whole")] +
            [Column(f"c{i}", self.kind()) for i in range(self.dice.randint(3, 7))]
            for number in range(3)}

    def pick(self, *choices: str) -> str:
        return self.dice.choice(choices)

    def chance(self, share: float) -> bool:
        return self.dice.random() < share

    def kind(self) -> str:
        return self.pick("whole", *TYPES)

    def value(self, kind: str, nulls: float = 0.15) -> str:
        return "NULL" if self.chance(nulls) else f"'{self.pick(*VALUES[kind])}'"

    def schema(self) -> list[tuple[str, str]]:
        """Statements that create and fill the tables, each with a suffix for Isochron only."""
        statements = []
        for table, columns in self.tables.items():
            key = self.pick("", "id", "id", "c0, id", "id, c1")
            parts = [f"{name} {self.pick(*TYPES[kind])}" for name, kind in columns]
            parts += [f"PRIMARY KEY ({key})"] if key else []
            statements.append((f"CREATE TABLE {table} ({', '.join(parts)})",
                               " WITH (split_at = '(3), (9)')" if key == "id" else ""))
            rows = [", ".join([str(number)] + [self.value(kind, 0 if name in key else 0.2)
                                               for name, kind in columns[1:]])
                    for number in range(self.dice.randint(1, 16))]
            statements.append((f"INSERT INTO {table} VALUES ({'), ('.join(rows)})", ""))
            for _ in range(self.dice.randint(0, 2)):
                keys = [name + self.pick("", " DESC") for name, _ in self.dice.sample(columns, 2)]
                statements.append((f"CREATE INDEX ON {table} ({', '.join(keys)})", ""))
        return statements

    def fill(self, form: str, scope: Scope, depth: int) -> str:
        first, *rest = form.split("{")
        for part in rest:
            kind, after = part.split("}")
            first += self.expression(kind, scope, depth) + after
        return first

    def expression(self, kind: str, scope: Scope, depth: int) -> str:
        names = [column.name for column in scope if column.kind == kind]
        if depth <= 0 or self.chance(0.35):
            if names and self.chance(0.8):
                return self.pick(*names)
            return f"{self.value(kind, 0.05)}::{self.pick(*TYPES[kind])}"
        if depth >= 2 and self.chance(0.15):
            return self.subquery(kind, scope)
        if kind == "flag" and self.chance(0.5):
            return self.predicate(scope, depth - 1)
        general = ["coalesce(@, @)", "nullif(@, @)", "greatest(@, @)",
                   "(CASE WHEN {flag} THEN @ ELSE @ END)", f"@::{self.pick(*TYPES[kind])}"]
        form = self.pick(*FORMS[kind], *general).replace("@", "{" + kind + "}")
        return self.fill(form, scope, depth - 1)

    def predicate(self, scope: Scope, depth: int) -> str:
        name, kind = self.dice.choice(scope)
        test = self.pick("= @", "= @", "< @", "<= @", "> @", ">= @", "<> @", "IN (@, @)",
                         "NOT IN (@, @)", "BETWEEN @ AND @", "IS NULL", "IS DISTINCT FROM @")
        if kind == "whole" and self.chance(0.2):
            kind = "decimal"
        # A comparison with constants can use an index.
        reach, depth = ([], 0) if self.chance(0.5) else (scope, depth)
        text = f"({name} {self.fill(test.replace('@', '{' + kind + '}'), reach, depth)})"
        if self.chance(0.3):
            return f"({text} {self.pick('AND', 'OR')} {self.expression('flag', scope, depth)})"
        return text

    def subquery(self, kind: str, outer: Scope) -> str:
        source, inner = self.source()
        rest = f"FROM {source} WHERE {self.predicate(inner + outer, 1)}"
        if kind == "flag":
            name, compared = self.dice.choice(inner)
            test = self.pick("IN", "NOT IN", "< ANY", ">= ALL")
            return f"({self.expression(compared, outer, 0)} {test} (SELECT {name} {rest}))"
        return f"(SELECT {self.fill(self.pick(*AGGREGATES[kind]), inner, 0)} {rest})"

    def source(self) -> tuple[str, Scope]:
        self.aliases += 1
        alias, text = f"t{self.aliases}", self.pick(*self.tables)
        columns = self.tables[text]
        if self.chance(0.25):
            items = [f"{self.expression(kind, columns, 1)} AS {name}" for name, kind in columns]
            text = f"(SELECT {self.pick('', 'DISTINCT ')}{', '.join(items)} FROM {text})"
        return f"{text} {alias}", [Column(f"{alias}.{name}", kind) for name, kind in columns]

    def joined(self) -> tuple[str, Scope]:
        text, scope = self.source()
        for _ in range(self.dice.choice([0, 0, 1, 1, 2])):
            more, columns = self.source()
            pairs = [f"{a.name} = {b.name}" for a in scope for b in columns if a.kind == b.kind]
            scope = scope + columns
            on = self.pick(*pairs) + " AND " + self.pick("true", self.pick(*pairs),
                                                         self.predicate(scope, 0))
            text += f" {self.pick('INNER', 'LEFT', 'RIGHT')} JOIN {more} ON {on}"
        return text, scope

    def query(self) -> str:
        """A query of three columns whose rows have one possible order."""
        source, scope = self.joined()
        items = [self.expression(self.kind(), scope, 2) for _ in range(3)]
        rest = f" WHERE {self.predicate(scope, 2)}" if self.chance(0.7) else ""
        aggregate = self.fill(self.pick(*AGGREGATES[self.kind()]), scope, 1)
        if self.chance(0.25):
            items[1:] = [aggregate, "count(*)"]
            rest += " GROUP BY 1"
        elif self.chance(0.2) and not aggregate.startswith(("round", "count(DISTINCT")):
            part, order = self.dice.sample(scope, 2)
            items[2] = f"{aggregate} OVER (PARTITION BY {part.name} ORDER BY {order.name})"
        keys = [f"{n}{self.pick('', ' DESC', ' NULLS FIRST')}" for n in (1, 2, 3)]
        return (f"SELECT {self.pick('', '', 'DISTINCT ')}{', '.join(items)} FROM {source}{rest} "
                f"ORDER BY {', '.join(keys)}{self.pick('', '', ' LIMIT 4', ' LIMIT 3 OFFSET 2')}")

    def change(self) -> str:
        table = self.pick(*self.tables)
        scope = [Column(f"{table}.{name}", kind) for name, kind in self.tables[table]]
        name, kind = self.dice.choice(self.tables[table][3:])
        verb = self.pick(f"DELETE FROM {table}",
                         f"UPDATE {table} SET {name} = {self.expression(kind, scope, 0)}")
        return (f"{verb} WHERE {self.predicate(scope, 2)} "
                f"RETURNING id, {name}, {self.expression(self.kind(), scope, 2)}")
