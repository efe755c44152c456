"""Sends a statement with Parse, Bind and Execute, which psycopg2 does not, through its libpq."""

import ctypes
from typing import Any

from outcomes import SUCCESS, Outcome

_INTEGER = 23  # The OID of the type.
_SQLSTATE, _MESSAGE = ord("C"), ord("M")

_libpq = ctypes.CDLL("libpq.so.5")
_libpq.PQexecParams.restype = ctypes.c_void_p
for _function in _libpq.PQresultErrorField, _libpq.PQcmdStatus, _libpq.PQgetvalue:
    _function.restype = ctypes.c_char_p


def execute(connection: Any, statement: str, integers: list[str]) -> Outcome:
    count = len(integers)
    types = (ctypes.c_uint * count)(*[_INTEGER] * count)
    values = (ctypes.c_char_p * count)(*[one.encode() for one in integers])
    native = ctypes.c_void_p(connection.pgconn_ptr)
    result = ctypes.c_void_p(
        _libpq.PQexecParams(native, statement.encode(), count, types, values, None, None, 0)
    )
    try:
        if state := _libpq.PQresultErrorField(result, _SQLSTATE):
            return Outcome(state.decode(), _libpq.PQresultErrorField(result, _MESSAGE).decode())
        if not (tag := _libpq.PQcmdStatus(result)):
            return Outcome("08006", "the connection is lost")
        columns = range(_libpq.PQnfields(result))
        rows = (
            tuple(_value(result, row, column) for column in columns)
            for row in range(_libpq.PQntuples(result))
        )
        return Outcome(SUCCESS, tag.decode(), tuple(map(repr, rows)))
    finally:
        _libpq.PQclear(result)


def _value(result: ctypes.c_void_p, row: int, column: int) -> str | None:
    if _libpq.PQgetisnull(result, row, column):
        return None
    return str(_libpq.PQgetvalue(result, row, column).decode())
