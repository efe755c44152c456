"""The types that trials use, each with the values at which code tends to go wrong.

Neighbouring types share values that are equal in one and differ in the other, such as 0.1 or 'a '.
"""

import re
from typing import NamedTuple


class Kind(NamedTuple):
    """A type, perhaps with a collation."""

    type: str
    values: list[str]  # Each converts to all types that this one converts to without a cast.
    extremes: list[str]  # Some conversions fail for these, so only calls take them.
    collation: str = ""

    @property
    def declaration(self) -> str:
        return f"{self.type} COLLATE {self.collation}" if self.collation else self.type

    def typed(self, value: str | None) -> str:
        return f"{quoted(value)}::{self.declaration}"

    def bare(self, value: str) -> str:
        """Returns the value without a type, unless PostgreSQL would take it for any record."""
        return self.typed(value) if self.type == "couple" else quoted(value)

    def literal(self, value: str) -> str:
        """Returns the value as a program would write it, with no collation."""
        is_number = self.type in ("int4", "numeric") and re.fullmatch(r"-?[\d.]+", value)
        return value if is_number else f"{quoted(value)}::{self.type}"


def quoted(value: str | None) -> str:
    return "NULL" if value is None else "'" + value.replace("'", "''") + "'"


def _kind(name: str, values: str, extremes: str = "", collation: str = "") -> Kind:
    return Kind(name, values.split(" | "), extremes.split(" | ") if extremes else [], collation)


_FLOATS = "0 | -0 | 1 | -1 | 0.1 | 2.5 | 16777216 | 9007199254740992 | Infinity | -Infinity | NaN"
_TEXTS = "a |  | A | a  | ab | B | ä | z | É | é | 1"
_MORE_TEXTS = "  | Mitchell | it's a Test, and_1 more | %b_ | \\ | ß | ǆ😀 | -1.5 | a,b,,c"
_DAYS = "2000-01-01 | 1999-12-31 | 2024-02-29 | 2024-03-10 | infinity | -infinity | 0001-01-01 BC"
_MOMENTS = f"{_DAYS} | 2000-01-01 00:00:00.000001 | 2024-03-10 02:30 | 2024-11-03 01:30"
_LAST_MOMENTS = "294276-12-30 23:59:59.999999 | 4713-01-01 12:00 BC | 1969-12-31 23:59:59.5"
_DOCUMENTS = (
    'null | 1 | 1.0 | "a" | true | [] | {} | [1, "a", null, [2]] | {"a": 1, "b": {"a": [1, null]}}'
)
_MORE_DOCUMENTS = '{"b": 1, "a": null, "b": 2} | "\\u00e9\\n" | -1e30 | [{"a": 1}, {"a": "x"}]'
_NUMBER_RANGES = "empty | (,) | [1,2) | [1,2] | (1,3) | [2,) | (,1] | [-5,100)"
_DAY_RANGES = (
    "empty | (,) | [2000-01-01,2000-01-02) | (2000-01-01,2000-01-03] | [2000-01-02,infinity] | "
    "[-infinity,2000-01-01)"
)
_NUMBER_SETS = "{} | {(,)} | {[1,2)} | {[1,2],[3,4)} | {(,1],[5,)} | {[-5,0),[2,3),[50,100)}"
_DAY_SETS = "{} | {(,)} | {[2000-01-01,2000-01-02),[2000-01-03,infinity]} | {(,2000-01-01]}"
_NUMBER_ARRAYS = "{} | {1} | {1,2} | {2,1,2} | {1,NULL} | {{1,2},{3,4}} | [0:1]={1,2}"
_TEXT_ARRAYS = '{} | {a} | {A} | {a,b} | {b,a} | {a,NULL} | {{a,1},{b,2}} | {0} | {""} | [0:0]={a}'

# Columns have these types, and each construct meets each pair of them.
COLUMNS = {
    "bool": _kind("bool", "t | f"),
    "int2": _kind("int2", "0 | 1 | -1 | 2 | 16 | 32767 | -32768", "3 | 7 | -10"),
    "int4": _kind(
        "int4", "0 | 1 | -1 | 2 | 32768 | 16777217 | 2147483647 | -2147483648",
        "3 | 10 | 16 | 33 | 64 | -3",
    ),
    "int8": _kind(
        "int8", "0 | 1 | 2 | 16777217 | 2147483648",
        "-1 | 10 | 64 | -3 | 9007199254740993 | 9223372036854775807 | -9223372036854775808",
    ),
    "float4": _kind("float4", _FLOATS, "3.4e38 | 1e-45 | -0.5"),
    "float8": _kind("float8", f"{_FLOATS} | 16777217", "1.7e308 | 5e-324 | -0.5 | 90"),
    "numeric": _kind(
        "numeric", "0 | 1 | 1.00 | -1 | 0.1 | 2.5 | 16777217 | 9007199254740993 | Infinity | NaN",
        "-Infinity | -0.5 | 1e-20 | 99999999999999999999.995 | 10",
    ),
    "money": _kind(
        "money", "0 | 1 | -1 | 0.1 | 2.5", "92233720368547758.07 | -92233720368547758.08"
    ),
    "oid": _kind("oid", "0 | 1 | 2147483648 | 4294967295"),
    "text": _kind("text", _TEXTS, _MORE_TEXTS),
    "varchar": _kind("varchar", _TEXTS),
    "bpchar": _kind("bpchar", _TEXTS, "  "),
    "padded": _kind("char(3)", _TEXTS),
    "name": _kind("name", _TEXTS),
    "citext": _kind("citext", _TEXTS, "Ab aB | %B_ | ß"),
    "bytes": _kind("text", _TEXTS, _MORE_TEXTS, '"C"'),
    "german": _kind("text", _TEXTS, _MORE_TEXTS, '"de-x-icu"'),
    "swedish": _kind("varchar", _TEXTS, "", '"sv-x-icu"'),
    "blind": _kind("text", _TEXTS, "", "blind"),
    "bytea": _kind("bytea", "\\x |  a | a | \\x00 | \\x6100 | \\xff", "\\xc3a9 | \\x0102ff0001"),
    "bit": _kind('"bit"', "0 | 1 | 10 | 01 | 100000001", " | " + "1" * 33),
    "varbit": _kind("varbit", " | 0 | 1 | 10 | 100000001"),
    "date": _kind("date", _DAYS, "5874897-12-31 | 4713-01-01 BC | 2021-01-03"),
    "time": _kind("time", "00:00 | 24:00 | 12:00 | 23:59:59.999999 | 01:02:03.5"),
    "timetz": _kind("timetz", "00:00+00 | 24:00-15:59 | 12:00+00 | 13:00+01 | 01:02:03.5+05:30"),
    "timestamp": _kind("timestamp", _MOMENTS, _LAST_MOMENTS),
    "timestamptz": _kind("timestamptz", f"{_MOMENTS} | 2024-11-03 01:30-04", _LAST_MOMENTS),
    "interval": _kind(
        "interval", "0 | 1 day | 24:00 | 12:00 | 1 mon | 30 days | -1 day +00:00:00.000001",
        "1 year 2 mons -3 days 04:05:06.7 | -13 mons | 178000000 years | 00:15",
    ),
    "uuid": _kind(
        "uuid", "00000000-0000-0000-0000-000000000000 | ffffffff-ffff-ffff-ffff-ffffffffffff | "
        "6ba7b810-9dad-11d1-80b4-00c04fd430c8",
    ),
    "inet": _kind(
        "inet", "10.0.0.1 | 10.0.0.1/8 | 10.0.0.0/8 | 0.0.0.0/0 | 255.255.255.255 | ::1 | "
        "::ffff:10.0.0.1/120",
    ),
    "cidr": _kind("cidr", "10.0.0.1 | 10.0.0.0/8 | 10.0.0.0/9 | 0.0.0.0/0 | ::1 | 2001:db8::/32"),
    "macaddr": _kind("macaddr", "00:00:00:00:00:00 | 08:00:2b:01:02:03 | ff:ff:ff:ff:ff:ff"),
    "macaddr8": _kind(
        "macaddr8", "00:00:00:ff:fe:00:00:00 | 08:00:2b:01:02:03", "ff:ff:ff:ff:ff:ff:ff:ff"
    ),
    "jsonb": _kind("jsonb", _DOCUMENTS, _MORE_DOCUMENTS),
    "_int8": _kind("int8[]", _NUMBER_ARRAYS),
    "_numeric": _kind("numeric[]", f"{_NUMBER_ARRAYS} | {{1.0,NaN}}"),
    "_text": _kind("text[]", _TEXT_ARRAYS),
    "int4range": _kind("int4range", _NUMBER_RANGES, "[-2147483648,2147483647)"),
    "numrange": _kind("numrange", f"{_NUMBER_RANGES} | [1.0,2.00) | [1,1]"),
    "mood": _kind("mood", "sad | ok | a"),
    "amount": _kind("amount", "0 | 1 | 0.1 | 2.5 | NaN"),
    "couple": _kind("couple", '(1,a) | (1,) | (,) | (2,"") | (1,B)'),
}

# Only calls take these types. The keys are the names in pg_type.
KINDS = COLUMNS | {
    "char": _kind('"char"', "a |  | A | 1"),
    "json": _kind("json", _DOCUMENTS, _MORE_DOCUMENTS),
    "jsonpath": _kind(
        "jsonpath", "$ | $.a | strict $.a | $[*] | $.** | $[last] | $.a == 1 | $.b.a[0] + $a | "
        '$[*] ? (@ > 0) | $.size() | $.type() | $.keyvalue().key | -$.abs() | $ like_regex "^a"',
    ),
    "xml": _kind("xml", '<a/> |  | text | <a b="1">x<c>é</c>&amp;</a> | <a/><b/> | <!--c--><a/>'),
    "pg_lsn": _kind("pg_lsn", "0/0 | 0/1 | 1/0 | FFFFFFFF/FFFFFFFF"),
    "xid8": _kind("xid8", "0 | 3 | 12 | 4294967296 | 18446744073709551615"),
    "xid": _kind("xid", "0 | 3 | 4294967295"),
    "tid": _kind("tid", "(0,0) | (0,1) | (1,0) | (4294967295,65535)"),
    "_int4": _kind("int4[]", _NUMBER_ARRAYS, "{-1,0,5,5,3}"),
    "_float4": _kind("float4[]", "{0.1,0.2,0.4,1} | {1,1,1,1} | {} | {0,0,0,NULL}"),
    "_float8": _kind("float8[]", "{} | {0} | {1,2} | {0.5,0.25} | {1,NULL} | {3,2,1}"),
    "_char": _kind('"char"[]', "{} | {a} | {A,b} | {x}"),
    "_oid": _kind("oid[]", "{} | {1,2}"),
    "int8range": _kind("int8range", _NUMBER_RANGES),
    "daterange": _kind("daterange", _DAY_RANGES),
    "tsrange": _kind("tsrange", _DAY_RANGES),
    "tstzrange": _kind("tstzrange", _DAY_RANGES),
    "int4multirange": _kind("int4multirange", _NUMBER_SETS),
    "int8multirange": _kind("int8multirange", _NUMBER_SETS),
    "nummultirange": _kind("nummultirange", _NUMBER_SETS),
    "datemultirange": _kind("datemultirange", _DAY_SETS),
    "tsmultirange": _kind("tsmultirange", _DAY_SETS),
    "tstzmultirange": _kind("tstzmultirange", _DAY_SETS),
    "regconfig": _kind("regconfig", "simple | english | german"),
    "regdictionary": _kind("regdictionary", "simple | english_stem | unaccent"),
    "tsvector": _kind("tsvector", " | a | a:1 b:2 | a:1A,3 ab:2B b:16383 | 'it''s':4 test:5C"),
    "tsquery": _kind("tsquery", "a | !a | a & b | a|!b | a <-> b | a:* <2> a | a:AB | test | "),
    "point": _kind("point", "(0,0) | (1,1) | (-1,2.5) | (1,0) | (1.0000001,1) | (3,4)"),
    "lseg": _kind("lseg", "0,0,1,1 | 0,0,0,0 | 0,1,1,0 | -1,0,3,0 | 1,-1,1,4 | 2,2,3,3"),
    "line": _kind("line", "{1,-1,0} | {0,1,0} | {1,0,-1} | {2,-2,3} | {1,1,-1}"),
    "box": _kind("box", "0,0,1,1 | 0,0,0,0 | -1,-1,3,4 | 1,1,2,2 | 1,0,2,0 | 5,5,6,7"),
    "path": _kind("path", "[(0,0),(1,1)] | ((0,0),(2,0),(0,2)) | [(1,1)] | [(3,0),(3,4),(-1,4)]"),
    "polygon": _kind(
        "polygon", "0,0,2,0,0,2 | 1,1 | -1,-1,4,-1,4,4,-1,4 | 2,0,3,0,3,1 | 0,2,0,0,2,0"
    ),
    "circle": _kind("circle", "0,0,1 | 0,0,0 | 2,0,1 | 1,1,5 | -4,3,0.5"),
    "cube": _kind("cube", "(0) | (1,2) | (0,0),(1,1) | (3,2),(1,4) | (-1,0,1),(2,2,2)"),
    "hstore": _kind("hstore", ' | a=>1 | a=>NULL | a=>1, b=>t, ab=>"x y" | ""=>"", é=>1.50'),
    "ltree": _kind("ltree", " | a | a.b | a.b.c | A.b | ab | b.a_b.a"),
    "lquery": _kind("lquery", "* | a | a.* | *.b.*{0,1} | a@.b | !a.* | a*|b | *.b%.*"),
    "ltxtquery": _kind("ltxtquery", "a | a & !b | a@ & b* | b%"),
    "_ltree": _kind("ltree[]", "{} | {a} | {a.b,a.b.c} | {b,a.b}"),
    "_lquery": _kind("lquery[]", "{} | {a.*} | {b,*.c}"),
    "query_int": _kind("query_int", "1 | !1 | 1&2 | 3|(2&!1)"),
}

# The types and the collation above that are not built in.
DEFINITIONS = """CREATE TYPE mood AS ENUM ('sad', 'ok', 'a');
CREATE DOMAIN amount AS numeric CHECK (VALUE >= 0);
CREATE TYPE couple AS (a bigint, b text);
CREATE COLLATION blind (provider = icu, locale = 'en@colStrength=secondary', deterministic = false);
"""

_ZONES = "UTC | Europe/Berlin | EST | +05:30 | Australia/Lord_Howe"
_FIELDS = (
    "microseconds | milliseconds | second | minute | hour | day | week | month | quarter | year | "
    "decade | century | millennium | dow | isodow | doy | isoyear | epoch | julian | timezone | "
    "timezone_hour"
)
_PATTERNS = "a |  | (a)|(b) | ^.*?, | \\w+ | [[:upper:]] | x* | (?i)É | \\mt | (.)\\1"
_DAY_FORMATS = (
    "YYYY-MM-DD HH24:MI:SS.US | FMDay, FMDDth Mon Y,YYY BC | HH12 am SSSS MS | CC Q WW W DDD D RM"
    ' | IYYY-IW-ID J | TZ OF TZH:TZM | "a" YY FF3'
)
_NUMBER_FORMATS = "999D99 | FM0999.909 | S9G999 | 99MI | 9PR | RN | 9.99EEEE | 99V9 | 9th | L9SG"
_ENCODINGS = "UTF8 | LATIN1 | WIN1252"
_PROSE = "The quick foxes' tests, a b | a -b or \"c test\" | x@y.org http://a.b/c 1.5e3 é-b <i> | "

# A text argument that means something takes these values. Each key matches `name/position`.
WORDS = {
    key: words.split(" | ")
    for key, words in {
        r"(date_part|date_trunc|extract)/1": _FIELDS,
        r"timezone/1|date_trunc/3|make_timestamptz/7": _ZONES,
        r"to_char/2": f"{_DAY_FORMATS} | {_NUMBER_FORMATS}",
        r"to_number/1": "1 | -12.5 | 1,234 | 12- | <1> |  | +0.05",
        r"to_number/2": "999D99 | S9G999 | 99MI | 9PR | FM0999.909",
        r"to_(date|timestamp)/1": "2024-02-29 | 2023-02-29 | 24-3-10 02:30 | 0001-01-01 | 5 | ",
        r"to_(date|timestamp)/2": "YYYY-MM-DD | YY-MM-DD HH24:MI | YYYY-DDD | IYYY-IW-ID | J | ",
        r"(regexp_\w+|substring|textregex\w+|texticregex\w+|!?~\*?)/2": _PATTERNS,
        r"regexp_replace/3": "x |  | <\\1\\&> | \\\\",
        r"regexp_\w+/[3-7]": " | g | i | gi | n | x",
        r"(en|de)code/2": "hex | base64 | escape",
        r"decode/1": " | 00ff | YQ== | a\\000\\\\ | Y Q = = | é",
        r"convert(_to|_from)?/[23]|length/2": _ENCODINGS,
        r"(digest/2|hmac/3)": "md5 | sha1 | sha224 | SHA512",
        r"(en|de)crypt/3|(en|de)crypt_iv/4": "aes | aes-ecb/pad:none | 3des",
        r"crypt/2": "ab | $1$salt | $2a$04$abcdefghijklmnopqrstuu",
        r"crosstab\d/1": "VALUES ('a', 'b', 'c'), ('a', 'd', NULL), (NULL, 'e', 'f') | SELECT 1",
        r"format/1": "%s | %I %L | %2$s %1$5s | %-*s. | %% | %",
        r"(is_)?normalized?/2": "NFC | NFD | NFKC | NFKD",
        r"(xpath|xpath_exists|xmlexists)/1": "/a | //text() | count(//*) | /a/@b | string(/) | 1=1",
        r"xml_is_well_formed\w*/1": "<a/> |  | a | <a> | <a/><b/> | <a>&b;</a>",
        r"pg_size_bytes/1": "1 | 1.5 kB | -2MB | 1e3 bytes | 9000 PB | kB",
        r"parse_ident/1": 'a.B | "a.B".c | a b | É | a. | f(1)',
        r"unistr/1": "\\0061 | \\+01F600 | \\ud83d\\ude00 | \\\\ | \\x",
        r"\w*to_ts(vector|query)/[12]|ts_headline/[12]": _PROSE,
        r"ts_headline/[34]": " | MaxWords=3, MinWords=1 | MaxFragments=1 | HighlightAll=true",
        r"jsonb_set_lax/5": "use_json_null | delete_key | return_target | raise_exception",
        r"\w+range/3": "[) | [] | (] | () | x",
        r"(d?metaphone\w*|soundex|difference)/1": (
            "Mitchell | Thompson | knight | Xavier | science | laugh | Schmidt | edge | which | "
            "dumb | nation | Zhao | É | "
        ),
    }.items()
}
