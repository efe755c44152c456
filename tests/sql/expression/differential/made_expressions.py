"""Seeded generators of expressions, one for each family of functions."""

import random
import zoneinfo
from typing import Callable, TypeVar

T = TypeVar("T")

ZONES = sorted(zoneinfo.available_timezones() - {"localtime"})
ABBREVIATIONS = "MSK MSK MSD CET MET EET WET VET MESZ BRT ART CLT NPT EST SGT LHDT VOLT Z NOSUCH"
ZONE_RULES = """EST5EDT,M3.2.0,M11.1.0 CET-1CEST,M3.5.0,M10.5.0/3 AAA3BBB <+03>-3 UTC+30 +02:30
    AAA-10BBB-10:30,M10.1.0,M4.1.0/3 AAA2BBB,J86/1,300 AAA2BBB,M13.1.0,M1.1.0"""
YEARS = "YYYY YYYY YYYY YYYY IYYY"
# The template patterns of to_timestamp(), each with sample inputs.
READ_FIELDS = {
    YEARS: "2020 1999 0044 20201 -44",
    "YY Y YYY IY CC": "20 5 99 00 520",
    "Y,YYY": "2,020 1,999",
    "MM DD HH HH24 HH12 MI SS WW IW TZM FMMM": "01 02 10 12 3 00 28 45",
    "DDth": "2nd 11th",
    "W Q": "1 2 4 7",
    "DDD IDDD": "100 001 365 60",
    "MS US FF1 FF2 FF5": "3456 25 999 123456",
    "Mon MONTH TMMonth": "Feb march MAY",
    "D ID Dy Day": "1 4 7 Mon sunday",
    "RM": "iv XII viii",
    "AM p.m. BC": "pm AM p.m. bc",
    "TZH": "-03 +05 -00 11 16",
    "SSSS J": "2459000 3600 86399",
}
INTERVAL_FIELDS = """YYYY YYY YY Y Y,YYY MM DD DDD HH HH24 MI SS MS US FF1 FF4 SSSS CC Q W WW RM rm
    AM p.m. Mon D FX"""
CALENDAR_FIELDS = "IYYY IY I IW ID IDDD J MONTH Day dy BC a.d. TZ tz TZH TZM OF"


def quoted(text: str) -> str:
    return "E'" + text.replace("\\", "\\\\").replace("\n", "\\n") + "'"


class ExpressionMaker:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)

    def one(self, *choices: T) -> T:
        return self.random.choice(choices)

    def word(self, words: str) -> str:
        return self.random.choice(words.split())

    def maybe(self, words: str, chance: float = 0.3) -> str:
        return self.word(words) if self.random.random() < chance else ""

    def some(self, make: Callable[[], str], least: int, most: int, separator: str = "") -> str:
        return separator.join(make() for _ in range(self.random.randint(least, most)))

    def words(self, words: str, least: int, most: int, separator: str = "") -> str:
        return self.some(lambda: self.word(words), least, most, separator)

    # Regular expressions.

    def piece(self, depth: int) -> str:
        if self.random.random() < 0.1:
            return self.word(r"^ $ \m \M \y \Y \A \Z")
        if depth > 0 and self.random.random() < 0.5:
            atom = self.word("( ( (?:") + self.pattern(depth - 1) + ")"
        else:
            atom = self.word(r"a a b b . . é \w \W \d \s [ab] [^a] [[:upper:]] [^\d]")
        quantifier = self.maybe("* * + ? {2} {1} {0} {1,1} {0,2} {1,3} {2,}", 0.6)
        return atom + quantifier + (quantifier and self.maybe("?"))

    def pattern(self, depth: int) -> str:
        return self.some(
            lambda: self.some(lambda: self.piece(depth), 1, 3), 1, self.one(1, 1, 2), "|"
        )

    def regex(self) -> str:
        text = quoted(self.some(lambda: self.random.choice("aaaaabbbbéÉ1 \n"), 0, 9))
        both = f"{text}, {quoted(self.pattern(self.one(1, 1, 2)))}"
        flags = self.maybe("i n p w")
        return self.one(
            f"regexp_match({both}, '{flags}'), regexp_like({both}, '{flags}')",
            rf"regexp_replace({both}, '<\&|\1|\2>', 'g{flags}')",
            f"regexp_match({both}), regexp_split_to_array({both}), regexp_count({both})",
            rf"regexp_replace({both}, '<\1>', {self.word('1 2 5')}, {self.word('0 1 2')})",
        )

    def regex_syntax(self) -> str:
        tokens = r"""a a b z ( ) [ ] [^ - { } {1 , 2} * + ? | ^ $ \( \) \{1\} \d \x61 \141 \u0062 \q
            [:alpha:] [.a.] \< (?#c) # \B"""
        pattern = self.maybe("(?b) (?e) (?x) (?q) (?z) ***= ***:") + self.words(tokens, 1, 5)
        return f"regexp_match('*ab-a{{1}}(b)]^+a$z|', {quoted(pattern)})"

    def similar(self) -> str:
        pattern = self.words('% % % _ a b #" #" (a|b) b* [ab] [^%] #% . é a+', 1, 6)
        escape = self.word("# # ß")
        tail = f"'{pattern.replace('#', escape)}' escape '{escape}'"
        text = quoted(self.words("a a b b é %", 0, 5))
        return f"substring({text} similar {tail}), {text} similar to {tail}"

    # Dates and times.

    def timestamp(self) -> str:
        year = self.word("1985 1991 2007 2011 2012 2014 2016 2024 2050")
        day = self.word("01-01 03-10 03-27 03-31 07-01 10-26 10-27 11-03 12-31")
        return f"{year}-{day} {self.word('00:00 01:30 02:00 02:30 07:00 12:00 23:04:05.678912')}"

    def zones(self) -> str:
        zone = self.one(self.word(ABBREVIATIONS), self.word(ZONE_RULES), self.one(*ZONES))
        zone = self.one(zone, zone.lower(), zone.upper())
        return self.one(
            f"timestamp '{self.timestamp()}' at time zone '{zone}'",
            f"timestamptz '{self.timestamp()}' at time zone '{zone}'",
            f"timestamptz '{self.timestamp()} {zone}'",
        )

    def moment_input(self) -> str:
        parts = [self.word("2020 99 1999 0001 0"), self.word("02 1 Feb sept 13"), self.word("3 29")]
        self.random.shuffle(parts)
        whole = "2020-02-03 2020.034 2020-366 20200203 990203 J2451187 J2451187.5 294276-12-31"
        date = self.one(self.one(*" -/.").join(parts), self.word(whole))
        time = self.maybe("10:00 4:05:06.789 24:00 23:59:60 040506 T040506 T10:11 1:2.5 25:00", 0.8)
        extras = "pm AM BC +02 -0330 +16 Z PST MSK America/New_York Etc/GMT+5 dst Monday at 7 foo"
        kind = self.word("date time timestamp timestamptz")
        if kind == "time":
            date = self.one("", "", date)
        return f"{kind} '{date} {time} {self.words(extras, 0, 2, ' ')}'"

    def interval_input(self) -> str:
        numbers = "1 2 3 -3 +4 1.5 -0.25 .7 100 2147483647 -2147483648 9223372036854775807"
        units = "us milliseconds s seconds min hours d weeks mons years decades c millenniums"
        verbose = self.some(lambda: self.word(numbers) + " " + self.maybe(units, 0.9), 0, 3, " ")
        verbose += " " + self.maybe("1:02 -1:02:03.5 1:2.5 1:60 1-2 -1-11 1-12")
        iso = "P" + self.words("1Y 1.5M -2W 3.25D 00030405 0001-02-03 2-3 7 1e2D", 0, 2)
        iso += self.one("", "T" + self.words("4H 5.5M -6S 060708 04:05:06.5 1:2 9", 0, 2))
        fields = self.maybe("year month day hour day_to_hour minute_to_second second(1)")
        text = self.one(verbose, verbose, f"@ {verbose} mons ago", iso)
        return f"interval '{text}' {fields.replace('_', ' ')}"

    def moment_reading(self) -> str:
        template, text = self.maybe("FX", 0.1), ""
        for patterns in self.random.sample(list(READ_FIELDS), self.one(1, 2, 3)) + [YEARS]:
            separator = self.one(" ", " ", " ", "-", ":", "", "  ", '"x"')
            template += self.word(patterns) + separator
            text += self.word(READ_FIELDS[patterns])
            text += self.one(*[separator.strip('"')] * 6, " ", " / ")
        return f"{self.word('to_date to_timestamp to_timestamp')}('{text}', '{template}')"

    def moment_text(self) -> str:
        fields = INTERVAL_FIELDS + r' "a\"Y" \" é'
        if self.random.random() < 0.3:
            value = f"interval '{self.word('0 14 -14 24 -5 -1300')} mons {self.word('0 3 -4')} days"
            value += f" {self.word('0:00 15:02:03.45 -1:02:03.045 100:00')}'"
        else:
            value = f"timestamp{self.maybe('tz')} '{self.timestamp()} {self.maybe('BC')}'"
            fields += " " + CALENDAR_FIELDS
        template = self.some(
            lambda: self.maybe("FM TM") + self.word(fields) + self.maybe("th TH"), 1, 3, " "
        )
        return f"to_char({value}, '{template}'), to_json({value})"

    # Numbers.

    def number(self) -> str:
        digits = "0 0 1 2 3 4 5 5 6 7 8 9 9"
        whole = self.one("0", "1", self.words(digits, 1, 2), self.words(digits, 1, 5))
        fraction = self.one("", "." + self.words(digits, 1, 4), "." + self.words(digits, 1, 22))
        special = self.maybe("nan inf -inf 0 1e30 1e-30", 0.1)
        return "'" + (special or self.maybe("-") + whole + fraction) + "'"

    def number_template(self) -> str:
        template = self.maybe("FM") + self.maybe(r'S MI PL SG L "a9" \"')
        template += self.words("9 9 9 99 0 , G", 0, 5)
        template += self.one("", self.word(". . D V") + self.words("9 9 9 0 G", 0, 5))
        return template + self.maybe("S MI PL SG PR th TH EEEE L x", 0.5)

    def number_text(self) -> str:
        value = self.number() + "::numeric" + self.maybe("::float8 ::float4 ::int4 ::int8", 0.5)
        return f"to_char({value}, '{self.maybe('RN FMrn', 0.03) or self.number_template()}')"

    def number_reading(self) -> str:
        text = self.maybe("- + < $") + self.words("1 23 0 , . 456", 1, 4) + self.maybe("- + > th")
        return f"to_number('{self.one('', ' ')}{text}', '{self.number_template()}')"

    def mathematics(self) -> str:
        kind = self.word("numeric numeric float8")
        a, b = (f"{self.number()}::{kind}" for _ in range(2))
        # PostgreSQL 15 rounds a value within 1e-16 of a bound into the next bucket; we do not.
        bounds = ", ".join(f"'{self.word('0 1 2 -5 0.1 0.3 10 inf nan')}'::{kind}" for _ in "abc")
        return self.one(
            f"power({a}, {self.one(b, self.word('2 17 -3 0.5 100 0'))})",
            f"{self.word('exp ln log sqrt')}({a})",
            f"log({a}::numeric, {b}::numeric)",
            f"round({a}::numeric, {self.word('-2 0 3')})",
            f"width_bucket({bounds}, {self.word('0 1 5 1000 2147483647')})",
            f"pg_size_pretty({a}::numeric * {self.word('1 1000 1e9 1e15')})",
        )

    def statistics(self) -> str:
        kind = self.word("numeric float8")
        rows = self.some(lambda: f"({self.number()}::{kind}, {self.number()}::{kind})", 1, 4, ", ")
        call = self.one(
            self.word("stddev stddev_pop variance var_pop") + "(x)",
            self.word("covar_pop covar_samp corr regr_slope regr_intercept regr_r2") + "(y, x)",
        )
        return f"{call} from (values {rows}) t(x, y)"

    # Texts.

    def specifier(self) -> str:
        position = self.maybe("1$ 2$ 3$ 0$") + self.maybe("- --")
        return "%" + position + self.maybe("4 * *1$ *2$ *1", 0.6) + self.word("s| s| I L é %")

    def texts(self) -> str:
        a, b, c = (quoted(self.words("a b é €", 0, most)) for most in (6, 2, 3))
        n, m = self.word("-1 0 1 2 9"), self.word("-2 0 1 5")
        char = self.word(r"a é \102 \377 \000 \18 \\")
        return self.one(
            f"format('{self.some(self.specifier, 1, 2)}', {m}, {self.one(n, 'null')}, {a})",
            f"lpad({c}, {n}, {b}), rpad({c}, {n}, {b}), repeat({b}, {n})",
            f"replace({a}, {b}, {c}), translate({a}, {c}, {b}), string_to_array({a}, {b})",
            f"overlay({a} placing {b} from {n} for {m})",
            f"""'{char}'{self.maybe('::text')}::"char"{self.maybe('::text ::int', 0.7)}""",
        )


FAMILIES = [
    ExpressionMaker.regex,
    ExpressionMaker.regex_syntax,
    ExpressionMaker.similar,
    ExpressionMaker.zones,
    ExpressionMaker.moment_input,
    ExpressionMaker.interval_input,
    ExpressionMaker.moment_reading,
    ExpressionMaker.moment_text,
    ExpressionMaker.number_text,
    ExpressionMaker.number_reading,
    ExpressionMaker.mathematics,
    ExpressionMaker.statistics,
    ExpressionMaker.texts,
]
