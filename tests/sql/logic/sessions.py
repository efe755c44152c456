"""Named sessions on a PostgreSQL server, whose statements may wait for each other's locks."""

import contextlib
import io
import time
from concurrent.futures import Future, ThreadPoolExecutor, wait
from dataclasses import dataclass, field

import psycopg2
import psycopg2.extensions

from node_process import LIMIT

DATABASE = "isochron"
# The first three are Isochron's defaults. Without autovacuum, plans do not depend on time.
SERVER_FLAGS = ("--timezone=UTC", "--default_transaction_isolation=serializable",
                "--wal_level=logical", "--autovacuum=off", "--jit=off")

# LogicStory's sessions have this function too.
_RUN_SQL = """
CREATE FUNCTION pg_catalog.run_sql(statement text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE result text;
BEGIN
  IF statement ~* '^(SELECT|VALUES|WITH)|RETURNING' THEN EXECUTE statement INTO result;
  ELSE EXECUTE statement;
  END IF;
  RETURN result;
END $$"""


@dataclass
class Result:
    error: str = ""  # The SQLSTATE.
    message: str = ""
    count: int = 0
    rows: list[str] = field(default_factory=list)


class _CopyData(io.StringIO):
    """Gives COPY FROM its data, and collects the rows of COPY TO."""

    def __init__(self, data: str) -> None:
        super().__init__(data, newline="")
        self.rows: list[str] = []

    def write(self, row: str) -> int:
        self.rows.append(row.removesuffix("\n"))
        return len(row)


class Session:
    def __init__(self, port: int, user: str, database: str = DATABASE) -> None:
        self._connection = psycopg2.connect(
            host="127.0.0.1", port=port, user=user, dbname=database, sslmode="disable")
        self._connection.autocommit = True
        as_text = psycopg2.extensions.new_type(  # type: ignore[no-untyped-call]
            tuple(psycopg2.extensions.string_types), "TEXT", lambda text, _: text)
        psycopg2.extensions.register_type(  # type: ignore[no-untyped-call]
            as_text, self._connection)
        self.pid = self._connection.get_backend_pid()
        self._thread = ThreadPoolExecutor(1)
        self.last: Future[Result] = self._thread.submit(Result)

    def start(self, text: str, data: str = "") -> None:
        self.last = self._thread.submit(self.run, text, data)

    def ask(self, text: str) -> list[str]:
        """Runs a statement that must succeed and cannot wait."""
        result = self.run(text)
        assert not result.error, f"{text}: {result.message}"
        return result.rows

    def cancel(self) -> None:
        while not self.last.done():
            self._connection.cancel()
            wait([self.last], timeout=1)

    def close(self) -> None:
        self.cancel()
        self._thread.shutdown()
        self._connection.close()

    def run(self, text: str, data: str = "") -> Result:
        copied = _CopyData(data)
        with self._connection.cursor() as cursor:
            try:
                cursor.copy_expert(text, copied)  # It runs other statements too.
            except psycopg2.Error as error:
                return Result(error.pgcode or "08006", error.diag.message_primary or str(error))
            rows = copied.rows if cursor.description is None else [
                "|".join("NULL" if value is None else value for value in row) for row in cursor]
            return Result(count=cursor.rowcount, rows=rows)


class Sessions(contextlib.AbstractContextManager["Sessions"]):
    """Makes an empty database. At the end, it drops all databases and roles that were added."""

    def __init__(self, port: int) -> None:
        self._port = port
        self._open: dict[str, Session] = {}
        self._admin = Session(port, "postgres", "postgres")
        self._admin.ask(
            f"CREATE DATABASE {DATABASE} TEMPLATE template0 LC_COLLATE 'C' STRATEGY file_copy")
        with contextlib.closing(Session(port, "postgres")) as session:
            session.ask(_RUN_SQL)

    def __exit__(self, *_: object) -> None:
        for session in self._open.values():
            session.close()
        own = "WHERE oid >= 16384"
        for name in self._admin.ask(f"SELECT quote_ident(datname) FROM pg_database {own}"):
            self._admin.ask(f"DROP DATABASE {name} (FORCE)")
        for name in self._admin.ask(f"SELECT oid::regrole FROM pg_roles {own}"):
            self._admin.ask(f"DROP OWNED BY {name}; DROP ROLE {name}")
        self._admin.ask("ALTER ROLE ALL RESET ALL")
        self._admin.close()

    def __getitem__(self, name: str) -> Session:
        """Connects as the user `name`. As in Isochron, a user without a role has all rights."""
        if name not in self._open:
            if not self._admin.ask(f"SELECT 1 FROM pg_roles WHERE rolname = '{name}'"):
                self._admin.ask(f'CREATE ROLE "{name}" LOGIN SUPERUSER')
            self._open[name] = Session(self._port, name)
        return self._open[name]

    def settle(self) -> None:
        """Waits until each statement has ended, or waits for a lock of an idle session."""
        deadline = time.monotonic() + LIMIT
        while running := [one for one in self._open.values() if not one.last.done()]:
            if time.monotonic() > deadline:
                for one in running:
                    one.cancel()
            if wait([one.last for one in running], timeout=0.01).done:
                continue
            stuck = {one.pid for one in self._open.values() if one not in running}
            waits = {one.pid: self._blockers(one) for one in running}
            for _ in running:
                stuck |= {pid for pid, blockers in waits.items() if blockers & stuck}
            if stuck >= set(waits):
                return

    def _blockers(self, session: Session) -> set[int]:
        return set(map(int, self._admin.ask(f"SELECT unnest(pg_blocking_pids({session.pid}))")))
