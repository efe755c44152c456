"""Seeded generators of queries on JSON, arrays, records, ranges and the other structured types."""

import re

from made_expressions import ExpressionMaker

SCHEMA = """
CREATE EXTENSION "uuid-ossp"; CREATE EXTENSION pgcrypto;
CREATE TYPE mood AS ENUM ('sad', 'ok', 'very happy');
CREATE TYPE colour AS ENUM ('red', 'ok');
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE DOMAIN digit AS positive NOT NULL CHECK (VALUE < 3);
CREATE TYPE pair AS (a int, b text);
CREATE TYPE nest AS (a pair, b positive[], cc mood)
"""

# A grammar. Alternatives are separated by semicolons, and <name> refers to another rule.
RULES = {
    "n": "0;1;1;2;2;3;(-1);null::int",
    "i": "0;1;2;3;4",
    "bool": "true;false",
    "key": "a;b;cc;0;1;-1",
    "keys": "'{<key>}';'{<key>,<key>}';'{<key>,<key>,<key>}';'{}'",
    "compare": "=;<>;<;>=;IS DISTINCT FROM",
    "text": r"""'a';'';'a b';'x"y\';'(é,)';null::text""",
    # JSON.
    "scalar": r'1;2;1.0;-2.50;1e2;"a";"b";"1";"\u00e9\n\ud83d\ude00";true;false;null',
    "part": "<scalar>;<scalar>;<scalar>;<list>;<object>",
    "list": "[];[<part>];[<part>, <part>];[ <part>,<part>,<scalar> ]",
    "object": '{};{"a":<part>};{"b": <part>, "a":<part>};{"cc":<part>,"<key>" : <part>,"b":2}',
    "document": "<scalar>;<list>;<list>;<object>;<object>",
    "token": r'<part>;[;];{;};,;:; ;-;0;.;e;"\ud800";"\x";"',
    "json": "'<document>'::json",
    "jsonb": "'<document>'::jsonb",
    "j": "json;jsonb",
    "any": """<n>;<text>::text;<bool>;1.50;'NaN'::float8;<json>;<jsonb>;<array>;<row>;<mood>;
        <range>;timestamptz '2020-01-02 03:04+05';date '2020-01-02';ARRAY[<pair>]""",
    "json_queries": """'<token><token>'::<j>;'[<token><token><token>'::<j>;<json>::jsonb::json;
        '<document>'::<j> -> '<key>';'<document>'::<j> ->> <n>;'<document>'::<j> #> <keys>;
        '<document>'::<j> #>> <keys>;<j>_extract_path_text('<document>', '<key>', '<key>');
        <j>_typeof('<document>');<j>_array_length('<document>');<j>_strip_nulls('<document>');
        * FROM <j>_each('<document>');<j>_each_text('<object>');<j>_object_keys('<document>');
        value FROM <j>_array_elements('<document>') e;<j>_array_elements_text('<list>');
        * FROM <j>_to_record('<object>') AS r(a text, b jsonb, cc text[]);
        * FROM <j>_to_recordset('[<object>,<object>]') AS r(a json, b numeric(5,1));
        <j>_populate_record(<pair>, '<object>');
        * FROM <j>_populate_recordset(null::nest, '[{"a":<object>,"b":[<i>]}]');
        '["\\u000<i>"]'::<j>;
        to_<j>(<any>);<j>_build_array(<any>, <any>);<j>_build_object(<text>, <any>, <i>, 1);
        row_to_json(<row>, <bool>);array_to_json(<array>, <bool>);<j>_object(<array>::text[]);
        <j>_agg(<any>) FROM generate_series(1, <i>);
        <j>_agg(DISTINCT x ORDER BY x DESC) FROM (VALUES (<n>), (10), (<n>)) t(x);
        <j>_object_agg(x, t) FROM (VALUES (<n>), (<i>)) t(x)""",
    "jsonb_queries": """<jsonb> <compare> <jsonb>;<jsonb> @> <jsonb>;'[<part>]' <@ <jsonb>;
        <jsonb> ? '<key>';<jsonb> ?| <keys>;<jsonb> ?& <keys>;<jsonb> || <jsonb>;<jsonb> - <n>;
        <jsonb> - '<key>';<jsonb> - <keys>::text[];<jsonb> #- <keys>;jsonb_pretty(<jsonb>);
        jsonb_set(<jsonb>, <keys>, <jsonb>, <bool>);jsonb_insert(<jsonb>, <keys>, '7', <bool>);
        jsonb_set_lax(<jsonb>, <keys>, null, null_value_treatment => 'delete_key');
        (<jsonb>)['<key>'][<n>];'<part>'::jsonb::int;'<part>'::jsonb::bool;<jsonb>::float8""",
    "step": """.a;.b;.*;[*];[<i>];[0 to last];[last - 1, 0];.**;.**{1};.**{last};?(<test>);
        ?(<test>);.size();.type();.abs();.double();.floor();.keyvalue().key""",
    "operand": "@;@;@<step>;<scalar>;$x;@ * 2 + 1;-@;$<step>",
    "relation": "==;!=;<;>=",
    "test": """<operand> <relation> <operand>;@ <relation> <scalar>;exists(@<step>);!(<test>);
        <test> && @ != 1;@ > 1 || <test>;(<test>) is unknown;@ starts with "a";
        @ like_regex "^[A1]" flag "i" """,
    "mode": ";;strict ",
    "path": "'<mode>$<step>';'<mode>$<step><step>';'<mode>$<step> <relation> 1';'$<step> / <i>'",
    "moment": "2020-01-02;2020-01-02 03:04:05;2020-01-02T03:04:05+05;03:04:05;03:04:05+01:30;x",
    "path_queries": """<path>::jsonpath;jsonb_path_query(<jsonb>, <path>, '{"x":1}');
        jsonb_path_query_array(<jsonb>, <path>, '{"x":[2]}', <bool>);
        jsonb_path_exists(<jsonb>, <path>, '{"x":"a"}', <bool>);
        jsonb_path_match(<jsonb>, <path>, vars => '{"x":1}');<jsonb> @? '<mode>$.a[<i>]';
        <jsonb> @@ '<mode>$[*] > 1';jsonb_path_query_first('"<moment>"', '$.datetime()');
        jsonb_path_match_tz('"<moment>"', '$.datetime() <relation> "<moment>".datetime()')""",
    # Arrays.
    "array": """'{}'::int[];ARRAY[<n>];ARRAY[<n>,<n>];'[0:2]={1,<i>,3}'::int[];null::int[];
        ARRAY[[<n>,2],[3,<n>]];'[2:2][1:2]={{1,2}}'::int[];'{{{1},{2}},{{3},{4}}}'::int[]""",
    "subscript": "[<n>];[<n>];[<n>:<n>];[:<n>];[<n>:]",
    "array_queries": """(<array>)<subscript>;(<array>)<subscript><subscript>;<array> || <array>;
        <array> || <n>;<n> || <array>;ARRAY[<array>, <array>];<array> <compare> <array>;
        array_dims(<array>), array_ndims(<array>), array_upper(<array>, <n>);unnest(<array>);
        array_remove(<array>, <n>);array_replace(<array>, <n>, 9);array_positions(<array>, <n>);
        trim_array(<array>, <n>);array_fill(7, ARRAY[<i>,<i>], ARRAY[<n>,1]);<array> @> <array>;
        generate_subscripts(<array>, <n>, <bool>);<array>::numeric(3,1)[];<array>::text::int8[];
        array_agg(x) FROM (VALUES (<array>), (<array>)) t(x);'{{1,<i>},{<i>}}'::int[];
        ARRAY[[]]::int[], ARRAY[[<i>, '2'::text]]::int[]""",
    # Enums, records and domains.
    "label": "'sad';'ok';'very happy';null",
    "mood": "<label>::mood",
    "pair": """ROW(<n>, <text>)::pair;'(<i>,"a""b")'::pair;null::pair;ROW('1', null)::pair""",
    "row": "ROW(<n>, <text>);<pair>;ROW(<pair>, ARRAY[<text>]);ROW(<pair>, '{1}', <label>)::nest",
    "defined_queries": """<mood> <compare> <label>;<mood> = 'ok'::colour;<mood>::text::colour;
        enum_range(<mood>, <label>), enum_first(<mood>), enum_last(<mood>), enum_range(<mood>);
        <mood> IN (<label>, <label>);<mood> = ANY('{ok,sad}');ARRAY[<mood>] || <mood>;
        greatest(<mood>, <label>), coalesce(<mood>, 'ok'), <mood> || 'x';
        max(x), array_agg(x ORDER BY x) FROM unnest(ARRAY[<label>, 'ok']::text[]::mood[]) x;
        <row>;<row> IS NULL, <row> IS NOT NULL;(<pair>).b;(<pair>).*;<row>::text::pair;
        x <compare> y FROM (SELECT <pair> x, <pair> y) t;(ARRAY[<pair>, <pair>])[<n>].a;
        * FROM unnest(ARRAY[<pair>, <pair>]);CASE WHEN <bool> THEN ROW(1) ELSE ROW('a', 2) END;
        t::pair FROM (SELECT <n>, <text>) t;'(,{<i>},ok)'::nest;ROW(1, 2, 3)::pair;
        <n>::digit + 1;(<n> + 1)::positive;<array>::positive[];'{<i>,1}'::digit[];
        pg_typeof(<any>), pg_typeof(1::digit), pg_typeof(coalesce(1::digit, 2))""",
    # Ranges, addresses, bits and times.
    "bounds": "'[]';'[)';'(]';'()'",
    "range": "int4range(<n>, <i> + 3, <bounds>);int4range(1, <i> + 1);'(<i>,)'::int4range",
    "numrange": "numrange(<n>, <i> + 3, <bounds>);numrange(0, <i>, <bounds>);numrange(3, null)",
    "on_ranges": "<compare>;@>;<@;&&;<<;>>;&<;&>;-|-;+;*;-",
    "range_queries": """<range> <on_ranges> <range>;<numrange> <on_ranges> <numrange>;
        <range> @> <n>;int8range(<n>, <n>, <bounds>);range_merge(<range>, <range>);
        lower(<range>), upper_inf(<range>), lower_inc(<numrange>), isempty(<range>);
        daterange('2020-01-01', 'infinity', <bounds>);'[2020-01-01,"<moment>")'::tstzrange""",
    "address": "10.<i>.0.<i>;10.<i>.0.0/1<i>;192.168/16;::<i>;1:2::/3<i>;::ffff:1.2.3.<i>",
    "inet": "'<address>'::inet;'<address>'::inet::cidr",
    "on_inets": "<compare>;<<;<<=;>>;>>=;&&;&;|;-",
    "of_inet": "host;text;family;masklen;network;broadcast;netmask;hostmask;~",
    "bits": "B'101';B'011';X'A';<n>::bit(3);'1'::varbit",
    "on_bits": "<compare>;&;|;#;||",
    "timetz": "'0<i>:30+<i>'::timetz;'23:00:01.55-03:30'::timetz(1);time '0<i>:30'::timetz",
    "statistic": "avgx;avgy;sxx;syy;sxy;count",
    "other_queries": """'<address>'::cidr;<inet> <on_inets> <inet>;<of_inet>(<inet>);<inet> - <i>;
        set_masklen(<inet>, <n>);inet_merge(<inet>, <inet>);'0800.2B01.020<i>'::macaddr;
        <bits> <on_bits> <bits>;<bits> << <n>;<bits>::bit(4)::int;get_bit(~<bits>, <n>);
        <timetz> <compare> <timetz>;<timetz> - interval '<i> hours';date '2020-01-01' + <timetz>;
        extract(epoch FROM <timetz>), <timetz> AT TIME ZONE 'UTC+<i>', <timetz>::time;
        uuid_generate_v5(uuid_ns_x500(), <text>), uuid_generate_v3(uuid_ns_url(), <text>);
        digest(<text>, 'sha1'), hmac(<text>, 'k', 'sha256'), convert_to(<text>, 'UTF8');
        regexp_instr('aébab', '(.)b', <n>, <n>, <n>), regexp_count('abab', 'b', <n>);
        regexp_substr('aébab', '(.)b', 1, <n>, 'i', <n>);regexp_matches(<text>, '(a)|(.)', 'g');
        regr_<statistic>(y, x) FROM (VALUES (<n>, <n>), (<n>, <n>)) t(y, x)""",
    "interval_queries": """make_interval(0, <n> * 7, days => <n>, secs => <n> * 1830.5);
        make_interval(secs => <n>);make_interval(<n>);interval '-<i> 2:03:04'::text""",
    "assignment": """a<subscript> = '{7,8,9}';a[<n>] = 7;a[<n>][<n>] = 7;p.b = <text>;
        j['<key>'] = <jsonb>;j[<n>]['<key>'] = '7';j['a']['<key>'][<i>] = null""",
}
FAMILIES = [name for name in RULES if name.endswith("_queries")]


class ValueMaker(ExpressionMaker):
    def expand(self, text: str) -> str:
        def choose(rule: re.Match[str]) -> str:
            return self.expand(self.one(*re.split(r";(?:\n +)?", RULES[rule[1]])))

        return re.sub(r"<([a-z_]+)>", choose, text)
