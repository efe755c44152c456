"""The trials of the functions, operators and casts that both servers have.

PostgreSQL's catalogs give the signatures, and Isochron's give the names that it knows. So a new
function is tried without a change here, and a missing overload is a difference.
"""

import functools
import math
import random
import re
from typing import Iterator, NamedTuple, Sequence

from comparison import Servers
from edge_values import KINDS, WORDS
from trial_outcomes import COMPARED_AS, is_avoided
from trials import Check, Trial

CALLS_MAX = 200  # A signature with more combinations of values gets a fixed sample of them.
SET_ROWS_MAX = 40

_NAMES = "SELECT proname FROM pg_proc UNION SELECT oprname FROM pg_operator"
_TYPE = "(SELECT typname::text FROM pg_type WHERE oid = {})"
_SIGNATURES = f"""
SELECT proname, CASE WHEN proretset THEN 's' ELSE coalesce(nullif(aggkind, 'n'), prokind) END,
       ARRAY(SELECT {_TYPE.format("t")} FROM unnest(proargtypes) t), pronargdefaults,
       {_TYPE.format("provariadic")}
FROM pg_proc LEFT JOIN pg_aggregate ON aggfnoid = oid
WHERE provolatile <> 'v' AND pg_function_is_visible(oid)
  AND prorettype::regtype::text NOT IN ('trigger', 'internal', 'void')
  AND (prorettype <> 'record'::regtype OR proargmodes IS NOT NULL)
UNION ALL
SELECT oprname, 'x', array_remove(ARRAY[{_TYPE.format("oprleft")}, {_TYPE.format("oprright")}],
       NULL), 0, NULL
FROM pg_operator
UNION ALL
SELECT {_TYPE.format("casttarget")}, 'c', ARRAY[{_TYPE.format("castsource")}], 0, NULL FROM pg_cast
"""

# The results of these describe the server, its catalog, the session or the moment.
ABOUT_THE_SERVER = re.compile(
    r"pg_(?!size_|lsn|typeof|collation_for).*|has_\w+_privilege|(current|session)_\w+|txid_\w+|"
    r"\w+_description|inet_(client|server)_\w+|to_reg\w+|\w+_to_xml\w*|version|now|format_type|"
    r"(statement|transaction)_timestamp|getpgusername|row_security_active|mxid_age|oidvectortypes"
)

# Each call of a polymorphic function takes its types from one of these rows.
_POLYMORPHIC = ["element", "array", "range", "multirange"]
_FAMILIES = [
    ["int8", "_int8", "int8range", "int8multirange"],
    ["numeric", "_numeric", "numrange", "nummultirange"],
    ["text", "_text", "", ""],
    ["date", "", "daterange", "datemultirange"],
]
_ANY = ["int4", "text", "bool", "float8", "numeric", "timestamptz", "bpchar", "inet", "jsonb",
        "_text", "couple", "interval", "bytea"]
_COLLATED = ["bytes", "german"]
_MODIFIED = {
    "numeric": ["numeric(3, 1)", "numeric(2, -1)"], "bpchar": ["char(1)", "char(3)"],
    "varchar": ["varchar(1)"], "bit": ["bit(2)", "bit(33)"], "varbit": ["varbit(2)"],
    "time": ["time(0)"], "timetz": ["timetz(0)"], "timestamp": ["timestamp(0)"],
    "timestamptz": ["timestamptz(0)"], "interval": ["interval(0)", "interval year", "interval day"],
}


class Signature(NamedTuple):
    name: str
    # f function, s set, a aggregate, o or h ordered set, w window, x operator, c cast
    form: str
    types: tuple[str, ...]

    def call(self, arguments: Sequence[str]) -> str:
        if self.form == "c":
            return f"CAST({arguments[0]} AS {self.name})"
        if self.form == "x":
            return " ".join([*(f"({one})" for one in arguments[:-1]), self.name,
                             f"({arguments[-1]})"])
        return f'"{self.name}"({", ".join(arguments)})'

    def compared(self, arguments: Sequence[str]) -> str:
        for names, form in COMPARED_AS.items():
            if re.fullmatch(names, self.name):
                return form.format(call=self.call(arguments), last=arguments[-1])
        return self.call(arguments)


def _instances(function: str, types: Sequence[str]) -> Iterator[tuple[str, ...]]:
    """Yields lists of types from KINDS that fit the declared ones."""
    names = [re.sub("^any(compatible)?(nonarray)?$", "anyelement", one) if one != "any" else one
             for one in types]
    names = [one.replace("anycompatible", "any") for one in names]
    for position, other in enumerate(_ANY):
        family = _FAMILIES[position % len(_FAMILIES)]
        chosen = {f"any{role}": name for role, name in zip(_POLYMORPHIC, family)}
        chosen |= {"any": other, "anyenum": "mood", "record": "couple"}
        if not {"anyarray", "anyrange", "anymultirange"} & set(names):
            chosen["anyelement"] = other
        if "populate_record" in function:
            chosen["anyelement"] = "couple"
        if "anynonarray" in types and other.startswith("_"):
            continue
        instance = tuple(chosen.get(one, one) for one in names)
        if all(one in KINDS for one in instance):
            yield instance
            if "text" in types:
                for collated in _COLLATED:
                    first = list(types).index("text")
                    yield (*instance[:first], collated, *instance[first + 1 :])


def _signatures(servers: Servers) -> Iterator[Signature]:
    with servers.ours.cursor() as ours, servers.theirs.cursor() as theirs:
        ours.execute(_NAMES)
        known = {name for (name,) in ours.fetchall()}
        theirs.execute(_SIGNATURES)
        declared = theirs.fetchall()
    for name, form, types, defaults, variadic in declared:
        if form == "c":
            targets = [KINDS[name].type, *_MODIFIED.get(name, [])] if name in KINDS else []
            yield from (Signature(one, form, (types[0],)) for one in targets if types[0] in KINDS)
        elif name in known and not ABOUT_THE_SERVER.fullmatch(name):
            if variadic:
                types = types[:-1] + [variadic] * (1 if form in "oh" else 2)
            if form == "h":
                types *= 2
            for count in {len(types), len(types) - defaults}:
                for instance in _instances(name, types[:count]):
                    yield Signature(name, form, instance)
    for name, kind in KINDS.items():
        yield Signature("text", "c", (name,))
        yield Signature(kind.type, "c", ("text",))


def _values(signature: Signature, position: int) -> list[str]:
    kind = KINDS[signature.types[position]]
    values = kind.values + kind.extremes
    place = f"{signature.name}/{position + 1}"
    if kind.type in ("text", "citext", "name"):
        values = next((WORDS[key] for key in WORDS if re.fullmatch(key, place)), values)
    return [kind.typed(value) for value in [*values, None]]


def _combinations(signature: Signature) -> list[list[str]]:
    lists = [_values(signature, position) for position in range(len(signature.types))]
    total = math.prod(map(len, lists))
    numbers = random.Random(repr(signature)).sample(range(total), min(total, CALLS_MAX))
    rows = []
    for number in sorted(numbers):
        row = []
        for values in lists:
            number, position = divmod(number, len(values))
            row.append(values[position])
        if not is_avoided(signature.call(row)):
            rows.append(row)
    return rows


def _from(rows: Sequence[Sequence[str]]) -> str:
    listed = ", ".join(f"({', '.join([str(n), *row])})" for n, row in enumerate(rows))
    return f"FROM (VALUES {listed}) v ({', '.join(['n', *_columns(len(rows[0]))])})"


def _columns(count: int) -> list[str]:
    return [f"c{n}" for n in range(count)]


def _checks(signature: Signature) -> Iterator[Check]:
    rows = _combinations(signature)
    columns = _columns(len(signature.types))
    call = signature.call(columns)
    if not rows:
        return
    if signature.form in "fxc":
        parts = [f"SELECT {signature.compared(row)}" for row in rows]
        yield Check(f"SELECT n, {signature.compared(columns)} {_from(rows)}", parts)
    elif signature.form == "s":
        for row in rows:
            yield Check(f"SELECT {signature.call(row)} LIMIT {SET_ROWS_MAX}")
    elif signature.form in "oh":
        values = _values(signature, len(columns) - 1)
        keys = [[value] for value in values if not is_avoided(signature.call([value]))]
        for direct in dict.fromkeys(signature.call(row[:-1]) for row in rows):
            yield Check(f"SELECT {direct} WITHIN GROUP (ORDER BY c0) {_from(keys)}")
    else:
        call = call.replace("()", "(*)") if signature.form == "a" else call
        groups = [rows[n : n + 3] for n in range(0, len(rows), 2 if len(columns) < 2 else 9)]
        for group in groups:
            frame = "ORDER BY n ROWS BETWEEN 1 PRECEDING AND CURRENT ROW"
            yield Check(f"SELECT n, {call} OVER ({frame}) {_from(group)}")
            if signature.form == "a":
                yield Check(f"SELECT {call} {_from(group)}")


def call_trials(servers: Servers) -> list[Trial]:
    return [
        Trial(f"call {one.call(one.types)}".replace('"', ""), functools.partial(_checks, one))
        for one in sorted(set(_signatures(servers)))
    ]
