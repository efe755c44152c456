"""Exercises a node with typical uses of psycopg2. Usage: psycopg2_client.py PORT"""

import datetime
import decimal
import io
import sys
import threading
import time
import uuid

import psycopg2
import psycopg2.errors
import psycopg2.extensions
import psycopg2.extras


def connect():
    return psycopg2.connect(
        host="127.0.0.1", port=int(sys.argv[1]), user="isochron", dbname="isochron"
    )


def expect(wanted, found):
    assert wanted == found, f"expected {wanted!r}, got {found!r}"


def expect_error(kind, run):
    try:
        run()
    except kind as error:
        return error
    raise AssertionError(f"{kind.__name__} did not come")


def values_come_back_as_they_went(connection):
    psycopg2.extras.register_uuid()
    at = datetime.datetime(2024, 2, 29, 13, 14, 15, 678901, tzinfo=datetime.timezone.utc)
    row = (
        True, 7, 2**40, 2.5, decimal.Decimal("12345678901234567890.123"), "it's \\ \u00e4\u20ac\n",
        b"\x00\xff'", datetime.date(2024, 2, 29), at, datetime.timedelta(days=3, seconds=4),
        uuid.UUID(int=42), [1, 2, None], ["a", "b,c"], None,
    )
    with connection.cursor() as cursor:
        cursor.execute(
            "CREATE TABLE kinds (b boolean, i integer, l bigint, d double precision, n numeric,"
            " t text, y bytea, day date,\n"
            "                          at timestamptz, span interval, u uuid, li integer[],"
            " lt text[], nothing text)"
        )
        cursor.execute(f"INSERT INTO kinds VALUES ({', '.join(['%s'] * len(row))})", row)
        cursor.execute("SELECT * FROM kinds")
        found = list(cursor.fetchone())
        found[6] = bytes(found[6])
        expect(list(row), found)
        expect(["b", "i"], [column.name for column in cursor.description[:2]])
        assert cursor.description[6].type_code == psycopg2.BINARY
    connection.commit()


def many_rows_go_in_and_out(connection):
    with connection.cursor() as cursor:
        cursor.execute(
            "CREATE TABLE points (id serial PRIMARY KEY, x integer UNIQUE, note varchar(20))"
        )
        cursor.executemany("INSERT INTO points (x) VALUES (%s)", [(x,) for x in range(10)])
        given = psycopg2.extras.execute_values(
            cursor,
            "INSERT INTO points (x) VALUES %s RETURNING x",
            [(x,) for x in range(10, 500)],
            fetch=True,
        )
        expect(490, len(given))
        cursor.copy_from(
            io.StringIO("500\tfive hundred\n501\t\\N\n"), "points", columns=("x", "note")
        )
        expect(2, cursor.rowcount)
        out = io.StringIO()
        cursor.copy_expert(
            (
                "COPY (SELECT x, note FROM points WHERE x >= 499 ORDER BY x) TO STDOUT WITH (FORMAT"
                " csv, HEADER)"
            ),
            out,
        )
        expect("x,note\n499,\n500,five hundred\n501,\n", out.getvalue())
    connection.commit()
    with connection.cursor("from_the_server") as cursor:
        cursor.itersize = 100
        cursor.execute("SELECT x FROM points ORDER BY x")
        expect(list(range(502)), [x for (x,) in cursor])
    connection.commit()
    with connection.cursor("outlives", withhold=True) as cursor:
        cursor.execute("SELECT x FROM points ORDER BY x")
        connection.commit()
        expect([(0,), (1,)], cursor.fetchmany(2))


def errors_say_what_was_wrong(connection):
    with connection.cursor() as cursor:
        error = expect_error(
            psycopg2.errors.UniqueViolation,
            lambda: cursor.execute("INSERT INTO points (x) VALUES (1)"),
        )
        expect(
            ("23505", "points", "points_x_key"),
            (error.pgcode, error.diag.table_name, error.diag.constraint_name),
        )
        expect_error(psycopg2.errors.InFailedSqlTransaction, lambda: cursor.execute("SELECT 1"))
        connection.rollback()
        error = expect_error(
            psycopg2.errors.UndefinedColumn, lambda: cursor.execute("SELECT nonesuch FROM points")
        )
        expect("8", error.diag.statement_position)
        connection.rollback()
        expect_error(psycopg2.errors.DivisionByZero, lambda: cursor.execute("SELECT 1 / %s", (0,)))
    connection.rollback()


def transactions_are_the_connections(connection):
    with connection, connection.cursor() as cursor:
        cursor.execute("UPDATE points SET note = 'kept' WHERE x = 1")
    expect_error(ValueError, lambda: fail_within(connection))
    with connection, connection.cursor() as cursor:
        cursor.execute("SELECT x, note FROM points WHERE x IN %s ORDER BY x", ((1, 2),))
        expect([(1, "kept"), (2, None)], cursor.fetchall())
        cursor.execute("SAVEPOINT here")
        expect_error(
            psycopg2.errors.NotNullViolation, lambda: cursor.execute("UPDATE points SET id = NULL")
        )
        cursor.execute("ROLLBACK TO SAVEPOINT here")
        cursor.execute("SELECT count(*) FROM points")
        expect((502,), cursor.fetchone())
    connection.set_session(isolation_level="SERIALIZABLE", readonly=True)
    with connection, connection.cursor() as cursor:
        expect_error(
            psycopg2.errors.ReadOnlySqlTransaction, lambda: cursor.execute("DELETE FROM points")
        )
    connection.set_session(isolation_level="DEFAULT", readonly=False)


def fail_within(connection):
    with connection, connection.cursor() as cursor:
        cursor.execute("UPDATE points SET note = 'lost' WHERE x = 2")
        raise ValueError


def a_statement_can_be_cancelled(connection):
    for endless in (
        "SELECT pg_sleep(600)",
        "WITH RECURSIVE n AS (SELECT 1 AS i UNION ALL SELECT i FROM n) SELECT count(*) FROM n",
    ):
        canceller = threading.Timer(0.2, connection.cancel)
        canceller.start()
        with connection.cursor() as cursor:
            expect_error(psycopg2.errors.QueryCanceled, lambda: cursor.execute(endless))
        canceller.join()
        connection.rollback()


def a_silent_client_is_sent_away(connection):
    with connection.cursor() as cursor:
        cursor.execute("SET idle_in_transaction_session_timeout = '100ms'")
    time.sleep(0.5)
    expect_error(psycopg2.OperationalError, lambda: connection.cursor().execute("SELECT 1"))


def rows_are_what_the_cursor_makes_of_them(connection):
    connection.autocommit = True
    with connection.cursor(cursor_factory=psycopg2.extras.RealDictCursor) as cursor:
        cursor.execute("SELECT 1 AS one, ARRAY['a'] AS letters")
        expect({"one": 1, "letters": ["a"]}, dict(cursor.fetchone()))
    with connection.cursor(cursor_factory=psycopg2.extras.NamedTupleCursor) as cursor:
        cursor.execute("SELECT 1 AS one")
        expect(1, cursor.fetchone().one)


def main():
    connection = connect()
    expect("UTF8", connection.encoding)
    for story in (
        values_come_back_as_they_went,
        many_rows_go_in_and_out,
        errors_say_what_was_wrong,
        transactions_are_the_connections,
        a_statement_can_be_cancelled,
        rows_are_what_the_cursor_makes_of_them,
    ):
        story(connection)
        print(story.__name__.replace("_", " "))
    connection.close()
    a_silent_client_is_sent_away(connect())


main()
