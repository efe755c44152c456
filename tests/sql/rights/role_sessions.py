"""The sessions through which a role reaches a server: SQL connections and the console."""

import contextlib
import http.client
import io
import json
import tempfile
from typing import Any, Iterator, NamedTuple

import psycopg2

from node_process import LIMIT, Node, until

DATABASE = "isochron"
SUPERUSER = "isochron"


class Answer(NamedTuple):
    state: str = ""  # The SQLSTATE of an error.
    message: str = ""
    tag: str = ""
    rows: tuple[tuple[Any, ...], ...] = ()
    rest: str = ""  # The other fields of an error, the notices, and the data of COPY TO.


def quoted(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


class RoleSession:
    def ask(self, text: str) -> Answer:
        raise NotImplementedError

    def must(self, text: str) -> tuple[tuple[Any, ...], ...]:
        """Runs statements that must succeed, and returns the rows of the last."""
        answer = self.ask(text)
        assert not answer.state, f"{answer.state} {answer.message}, in: {text[:300]}"
        return answer.rows

    def value(self, text: str) -> Any:
        return self.must(text)[0][0]


class SqlSession(RoleSession):
    def __init__(self, port: int, user: str = SUPERUSER, **options: Any) -> None:
        options.setdefault("dbname", DATABASE)
        self.connection = psycopg2.connect(
            host="127.0.0.1", port=port, user=user, sslmode="disable", **options)
        self.connection.autocommit = True
        self._cursor = self.connection.cursor()
        # Values stay text, so that no conversion can fail or hide a part of one.
        as_text = psycopg2.extensions.new_type(  # type: ignore[no-untyped-call]
            tuple(psycopg2.extensions.string_types), "TEXT", lambda text, _: text)
        psycopg2.extensions.register_type(as_text, self._cursor)  # type: ignore[no-untyped-call]
        self._notices: list[str] = []
        self.connection.notices = Notices(self._notices)

    def ask(self, text: str) -> Answer:
        self._notices.clear()
        copied = io.StringIO()
        try:
            if text.startswith("COPY"):
                self._cursor.copy_expert(text, copied)
            else:
                self._cursor.execute(text)
        except psycopg2.Error as error:
            rest = [str(error), *self._notices, copied.getvalue()]
            return Answer(error.pgcode or "08006", error.diag.message_primary or str(error),
                          rest="".join(rest))
        rows = tuple(self._cursor) if self._cursor.description is not None else ()
        return Answer(tag=self._cursor.statusmessage or "", rows=rows,
                      rest="".join([*self._notices, copied.getvalue()]))


class Notices:
    """Receives all notices. If psycopg2 is given a list, it keeps only the last 50."""

    def __init__(self, notices: list[str]) -> None:
        self.append = notices.append


class ConsoleSession(RoleSession):
    """The SQL box of one tab."""

    def __init__(self, port: int, user: str = SUPERUSER) -> None:
        self._http = http.client.HTTPConnection("127.0.0.1", port, timeout=LIMIT)
        self._in_transaction = False
        self._token = ""
        self._token = json.loads(self.post("login", user=user))["token"]

    def get(self, path: str) -> str:
        self._http.request("GET", path)
        return self._http.getresponse().read().decode()

    def post(self, action: str, **fields: str) -> str:
        headers = {"Content-Type": "application/json", "X-Isochron-Token": self._token}
        self._http.request("POST", f"/console/{action}", json.dumps(fields).encode(), headers)
        return self._http.getresponse().read().decode()

    def ask(self, text: str) -> Answer:
        body = self.post("sql", text=text, in_transaction=json.dumps(self._in_transaction))
        reply = json.loads(body)
        assert "results" in reply, body
        self._in_transaction = reply["in_transaction"]
        if "error" in reply:
            return Answer(reply["error"]["sqlstate"], reply["error"]["message"], rest=body)
        last = reply["results"][-1]
        return Answer(tag=last["tag"], rows=tuple(map(tuple, last["rows"])), rest=body)


@contextlib.contextmanager
def two_regions(executable: str, *flags: str) -> Iterator[tuple[Node, Node]]:
    """Yields a node that has all rows, and a node of another region that forwards to it."""
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as running:
        near, far = (Node(executable, folder, number, clock="fixed:100us") for number in (1, 2))
        running.callback(near.end)
        running.callback(far.end)
        flags = ("--shards", "1", "--replicas", "1", "--sql-loops", "1", *flags)
        near.start("--region", "near", *flags)
        far.start("--region", "far", "--join", near.address, *flags)
        until("the second node", far.answers)
        yield near, far


def await_forwarding(session: RoleSession, statement: str) -> None:
    """Waits until the session's node forwards the statement, which this runs."""
    until(f"the forwarding of {statement}",
          lambda: "Forwarded: from" in str(session.must(f"EXPLAIN ANALYZE {statement}")))
