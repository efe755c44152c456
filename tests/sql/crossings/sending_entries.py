"""The ways to send a statement.

{sql} is the statement with its constants. {bound} has $1, $2 and so on in their place, which have
the {types} and the {arguments}. As in psql 16, \\bind asks for the extended protocol.
"""

from grammar import Entries, Entry, Tables

_FUNCTION = "CREATE FUNCTION f{n}({types}) RETURNS "
_PLPGSQL = (
    _FUNCTION + "SETOF text {security} LANGUAGE plpgsql AS $$ DECLARE r record; c int; BEGIN "
)
_CALL = "; SELECT * FROM f{n}({arguments})"
_EACH_ROW = " LOOP RETURN NEXT r::text; END LOOP; END $$" + _CALL
_COUNT = "; GET DIAGNOSTICS c = ROW_COUNT; RETURN NEXT c; "
_DYNAMIC = "EXECUTE $q${bound}$q$ USING {arguments}"
_PREPARE = "PREPARE p{n} ({types}) AS {bound}; EXECUTE p{n} ({arguments})"

WAYS: Entries = [
    Entry("{sql}", 9),
    Entry("{bound} \\bind {words}", 3, unless="utility"),
    Entry(_PREPARE, 2, unless="utility"),
    Entry(_PREPARE + "; EXECUTE p{n} ({other_arguments})", needs="query", unless="guarded"),
    Entry(_PLPGSQL + "FOR r IN {{bound} | " + _DYNAMIC + "}" + _EACH_ROW, 2, needs="returns",
          unless="calls"),
    Entry(
        _PLPGSQL + "{{bound} | " + _DYNAMIC + "}" + _COUNT
        + "{ | EXCEPTION WHEN integrity_constraint_violation THEN RETURN NEXT 'caught'; }END $$"
        + _CALL,
        2, unless="returns utility several",
    ),
    Entry(_PLPGSQL + "{bound}" + _COUNT + "END $$" + _CALL, 2, unless="returns utility"),
    Entry(_FUNCTION + "void LANGUAGE sql AS $$ {bound} $$" + _CALL, unless="returns utility"),
    Entry(
        _FUNCTION + "SETOF text LANGUAGE sql AS $$ WITH q AS ({bound}) SELECT q::text FROM q $$"
        + _CALL,
        needs="returns", unless="nested sorted",
    ),
    Entry(
        "CREATE PROCEDURE f{n}({types}) LANGUAGE plpgsql AS $$ BEGIN {bound}; "
        "{COMMIT | ROLLBACK}; END $$; CALL f{n}({arguments})",
        0.7, unless="returns utility block undone", marks="several",
    ),
    Entry(
        "DECLARE c{n} { | SCROLL} CURSOR FOR {sql}; FETCH ALL c{n}; CLOSE c{n}",
        needs="query block", unless="locks calls",
    ),
    Entry("CREATE VIEW v{n} AS {sql}; TABLE v{n}; DROP VIEW v{n}", needs="query",
          unless="sorted"),
    Entry(
        "CREATE {TABLE | MATERIALIZED VIEW} m{n} AS {sql}; TABLE m{n}",
        0.5, needs="query", unless="sorted temporary locks",
    ),
    Entry(
        _FUNCTION + "SETOF text BEGIN ATOMIC SELECT q::text FROM ({bound}) q;END" + _CALL,
        0.5, needs="query", unless="sorted temporary",
    ),
    Entry("COPY ({sql}) TO STDOUT", 0.5, needs="query"),
    Entry("COPY ({sql}) TO STDOUT", needs="returns", unless="query"),
]

TABLES: Tables = {
    "way": WAYS,
    "security": ["", "SECURITY DEFINER"],
    "role": [Entry("", 6), Entry("SET ROLE app", 0.5), Entry("SET ROLE app", 14, needs="rights")],
    "ending": [Entry("", 3), Entry("COMMIT", 2), "ROLLBACK"],
}
