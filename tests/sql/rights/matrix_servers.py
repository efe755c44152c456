"""Runs the cases of the matrix: on PostgreSQL, which judges them, and on Isochron."""

import re
from typing import Iterable

import extended_protocol
from arrivals import (
    BOUND, CARRIERS, DEFERRED, DEFINER, DONE, GRANTED_SINCE, JUDGES_CARRIERS, REPLAY, REVOKED_SINCE,
    Case, Delivery, delivery_of,
)
from granted_objects import (
    FIRST_ROWS, LAST_OBJECTS, PLACING, SHARED_OBJECTS, STORED_KINDS, TEMPORARY, THE_PAST,
    objects_of, of_kind,
)
from guarded_statements import WRITE, has_count, needs_block
from node_process import LIMIT, Node
from outcomes import SUCCESS
from role_sessions import (
    SUPERUSER, Answer, ConsoleSession, RoleSession, SqlSession, await_forwarding,
)

REFUSED = "42501"
_BUMP = "UPDATE ways.guard SET n = n + 1 WHERE id = 1"
_AS_WORKER = "SET LOCAL SESSION AUTHORIZATION worker"
_AS_SUPERUSER = "SET LOCAL SESSION AUTHORIZATION DEFAULT"


class Server:
    """A server with the objects of the matrix."""

    def __init__(self) -> None:
        self.admin = self._connect("sql", SUPERUSER)
        self.admin.must(self._own_dialect(";".join(
            [SHARED_OBJECTS, *map(objects_of, STORED_KINDS), LAST_OBJECTS, CARRIERS])))
        self._sessions: dict[tuple[str, str], RoleSession] = {}
        self._prepared: set[tuple[RoleSession, str]] = set()
        # A superuser makes the temporary tables, so the worker does not own them.
        self._temporary = {channel: self._connect(channel, SUPERUSER)
                           for channel in ("sql", "console", "replication")}
        for session in self._temporary.values():
            session.must(self._own_dialect(objects_of(TEMPORARY)))

    def _connect(self, channel: str, user: str) -> RoleSession:
        raise NotImplementedError

    def _own_dialect(self, text: str) -> str:
        return text

    def _delivery(self, case: Case) -> Delivery:
        return delivery_of(of_kind(case.statement.text, case.kind), case)

    def define_routines(self, cases: Iterable[Case]) -> None:
        routines = sorted({self._delivery(case).routine for case in cases} - {""})
        self.admin.must(";".join(["SET check_function_bodies = off", *routines]))

    def change_rights(self, statements: str) -> None:
        """Runs the statements. Those that name a kind of table run once for each kind."""
        parts = statements.split("; ")
        by_kind = "; ".join(part for part in parts if "{k}" in part)
        shared = [part for part in parts if "{k}" not in part]
        if by_kind:
            for session in self._temporary.values():
                session.must(of_kind(by_kind, TEMPORARY))
            shared += [of_kind(by_kind, kind) for kind in STORED_KINDS]
        if statements:
            self.admin.must(self._own_dialect("; ".join(shared)))

    def verdict(self, case: Case, commits: bool = False) -> tuple[str, str]:
        """Runs the case. Returns "ok" with the number of rows or a SQLSTATE, and the message."""
        delivery = self._delivery(case)
        session = self._session_for(case)
        disguised = case.kind == TEMPORARY and not case.arrival.superuser
        if disguised:
            session.must("SET SESSION AUTHORIZATION worker")
        answer = self._prepare(session, delivery)
        if not answer.state:
            answer = self._transact(session, case, delivery.text, commits)
        if disguised:
            session.must("RESET SESSION AUTHORIZATION")
        if answer.state not in ("", DONE):
            return answer.state, answer.message
        count = answer.message if answer.state else (
            answer.rows[0][0] if delivery.returns_count else answer.tag.rpartition(" ")[2])
        return f"ok {count}" if has_count(case.statement.text) else "ok", ""

    def _session_for(self, case: Case) -> RoleSession:
        if case.kind == TEMPORARY:
            return self._temporary[case.arrival.channel]
        key = case.arrival.channel, SUPERUSER if case.arrival.superuser else "worker"
        if key not in self._sessions:
            self._sessions[key] = self._connect(*key)
        return self._sessions[key]

    def _prepare(self, session: RoleSession, delivery: Delivery) -> Answer:
        if not delivery.prepare or (session, delivery.prepare) in self._prepared:
            return Answer()
        answer = session.ask(delivery.prepare)
        if not answer.state:
            self._prepared.add((session, delivery.prepare))
        return answer

    def _opening(self, case: Case, commits: bool) -> str:
        """Returns the statements that begin the case's block, if it has one."""
        return "BEGIN READ ONLY" if case.moment in (REVOKED_SINCE, GRANTED_SINCE) else "BEGIN"

    def _transact(self, session: RoleSession, case: Case, text: str, commits: bool) -> Answer:
        opening = self._opening(case, commits)
        answer = session.ask(opening) if opening else Answer()
        if not answer.state:
            answer = self._send(session, case, text)
        if not opening:
            return answer
        ended = session.ask("COMMIT" if commits or case.moment == DEFERRED else "ROLLBACK")
        return ended if ended.state else answer

    def _send(self, session: RoleSession, case: Case, text: str) -> Answer:
        if case.arrival is REPLAY:
            session.must(_AS_WORKER)
        if case.arrival is not BOUND:
            return session.ask(text)
        assert isinstance(session, SqlSession)
        outcome = extended_protocol.execute(session.connection, text, [])
        state, words = outcome[0], outcome[1]
        return Answer(tag=words) if state == SUCCESS else Answer(state, words)


class Judge(Server):
    """PostgreSQL. An ordinary session stands in for the arrivals that it lacks."""

    def __init__(self, port: int) -> None:
        self._port = port
        first = SqlSession(port, "postgres", dbname="postgres")
        first.must(f"CREATE ROLE {SUPERUSER} LOGIN SUPERUSER")
        first.must(f"CREATE DATABASE isochron OWNER {SUPERUSER} STRATEGY file_copy")
        super().__init__()
        self.admin.must(JUDGES_CARRIERS)
        self._verdicts: dict[Case, tuple[str, str]] = {}

    def verdict(self, case: Case, commits: bool = False) -> tuple[str, str]:
        # The privilege for the past is asked of the session's user, and not of a routine's owner.
        if case.right is THE_PAST and case.moment == REVOKED_SINCE and not case.arrival.superuser:
            return REFUSED, ""
        # A deferred trigger runs as the role that commits, which is not the routine's owner.
        by_superuser = case.arrival is DEFINER and case.moment == DEFERRED
        if case.right is PLACING and case.statement.places and not by_superuser:
            return REFUSED, ""
        if case not in self._verdicts:
            self._verdicts[case] = super().verdict(case)
        return self._verdicts[case]

    def _connect(self, channel: str, user: str) -> RoleSession:
        options = {"replication": "database"} if channel == "replication" else {}
        return SqlSession(self._port, user, **options)

    def _own_dialect(self, text: str) -> str:
        if "ON PARAMETER isochron." in text:
            return "SELECT"
        text = re.sub(r"CREATE EXTENSION vector;|USING ivfflat|::vector\(1\)", "", text)
        return re.sub(r" WITH \(interleave_in = '.*?'\)", "", text)

    def _delivery(self, case: Case) -> Delivery:
        return delivery_of(of_kind(case.statement.stand_in or case.statement.text, case.kind), case)


class Candidate(Server):
    """Isochron. Its nodes run with --wound-wait, so that the test can abort a block."""

    def __init__(self, near: Node, far: Node) -> None:
        self._near, self._far = near, far
        super().__init__()
        self._rival = self._connect("sql", SUPERUSER)
        self.past = ""  # The time that reads of the past get.
        self.aborted = 0  # The number of blocks that had to be replayed.

    def _connect(self, channel: str, user: str) -> RoleSession:
        if channel == "console":
            return ConsoleSession(self._near.ports[2], user)
        options = {"replication": "database"} if channel == "replication" else {}
        node = self._far if channel == "far" else self._near
        session = SqlSession(node.sql_port, user, **options)
        session.must(f"SET statement_timeout = '{LIMIT}s'")
        return session

    def last_commit(self) -> str:
        """Returns a time after all changes of rights so far."""
        self.admin.must(_BUMP)
        return str(self.admin.value("SHOW isochron.commit_timestamp"))

    def await_forwarding(self) -> None:
        session = self._connect("far", "worker")
        for kind in STORED_KINDS:
            await_forwarding(session, f"UPDATE {kind}.t SET a = a")
        await_forwarding(session, _BUMP)

    def replays(self) -> int:
        return int(self.admin.value("SELECT sum(replays) FROM isochron.sessions"))

    def contents(self) -> list[object]:
        """Returns the rows, the sequence and the parts of the catalog that statements change."""
        rows = "SELECT '{k}', t::text FROM {k}.t UNION ALL SELECT '{k}', c::text FROM {k}.c"
        stored = " UNION ALL ".join(of_kind(rows, kind) for kind in STORED_KINDS)
        return [
            self.admin.must(f"{stored} UNION ALL SELECT 'q', last_value::text FROM s.q"),
            *(session.must(of_kind(rows, TEMPORARY)) for session in self._temporary.values()),
            self.admin.must(_CATALOG),
        ]

    def verdict(self, case: Case, commits: bool = False) -> tuple[str, str]:
        verdict = super().verdict(case, commits)
        if case.arrival.alone and case.statement.sort == WRITE and not commits:
            self.admin.must(of_kind(FIRST_ROWS, case.kind))
        return verdict

    def _opening(self, case: Case, commits: bool) -> str:
        if case.moment in (REVOKED_SINCE, GRANTED_SINCE):
            return f"BEGIN READ ONLY; SET LOCAL isochron.read_timestamp = '{self.past}'"
        if case.arrival is REPLAY:
            self._rival.must("BEGIN; UPDATE ways.guard SET n = n + 1 WHERE id = 2")
            return f"BEGIN; {_BUMP}; SAVEPOINT one"
        alone = case.arrival.alone or (commits and not needs_block(case.statement.text))
        return "" if alone else "BEGIN"

    def _send(self, session: RoleSession, case: Case, text: str) -> Answer:
        answer = super()._send(session, case, text)
        if case.arrival is not REPLAY:
            return answer
        # The session is a superuser's again when the older rival aborts its block.
        session.must("ROLLBACK TO one" if answer.state else _AS_SUPERUSER)
        self._rival.must(f"{_BUMP}; ROLLBACK")
        self.aborted += 1
        replayed = session.ask(f"{_BUMP}; {_AS_WORKER}")
        return replayed if replayed.state else answer


_CATALOG = """
SELECT concat_ws(' ', oid, relname, relnamespace, relowner, relacl, relnatts, relrowsecurity,
                 relhastriggers) FROM pg_class WHERE oid >= 16384
UNION ALL SELECT concat_ws(' ', nspname, nspowner) FROM pg_namespace
UNION ALL SELECT concat_ws(' ', rolname, rolcanlogin, rolconfig) FROM pg_roles
UNION ALL SELECT concat_ws(' ', roleid, member) FROM pg_auth_members
UNION ALL SELECT concat_ws(' ', polname, polqual) FROM pg_policy
UNION ALL SELECT concat_ws(' ', typname, typnotnull) FROM pg_type WHERE typtype IN ('c', 'd')
UNION ALL SELECT pg_get_functiondef('s.of'::regproc)"""
