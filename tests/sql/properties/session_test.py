"""A session's state follows PostgreSQL's rules through commits, rollbacks, savepoints and errors.

The state is compared with a model after most statements. So a mistake shows even if it takes
effect only in a later transaction.
"""

import copy
from dataclasses import dataclass, field

import psycopg2
from property_walk import Violation, main

SETTINGS = {
    "application_name": ["one", "two", "three"],
    "TimeZone": ["UTC", "Asia/Tokyo", "America/Lima"],
    "lock_timeout": ["0", "1min", "2min"],
    "app.tenant": ["x", "y", "z"],
}
# The server reports each change of these to the client.
REPORTED = ("application_name", "TimeZone")
# The meanings of libpq's transaction statuses.
BLOCKS = {0: "none", 2: "open", 3: "failed"}


@dataclass
class Undoable:
    """The state that a rollback restores."""

    settings: dict
    rows: set = field(default_factory=set)
    has_table: bool = False
    # The rest also ends with a commit.
    local_settings: dict = field(default_factory=dict)
    locks: set = field(default_factory=set)
    read_only: bool = False
    deferred: bool = False
    has_orphan: bool = False  # A row violates the deferred foreign key.


class Session:
    """Each action runs a statement and applies it to the model."""

    def __init__(self, walk):
        self.walk = walk
        walk.run("CREATE TABLE t (id int PRIMARY KEY, parent int REFERENCES t DEFERRABLE)")
        walk.run("SET app.tenant = ''")
        self.defaults = {name: walk.run(f"SHOW {name}")[0][0] for name in SETTINGS}
        self.state = Undoable(dict(self.defaults))
        self.marks = []  # (name, state, time) for BEGIN, whose name is None, and each savepoint.
        self.failed = False
        self.locks = set()
        self.prepared = False
        self.cursor = None  # (time of DECLARE, WITH HOLD)
        self.fetched = 0
        self.result = []  # The rows of the last statement that worked.

    def now(self):
        return len(self.walk.history)

    def attempt(self, statement, error=None, recovers=False):
        """Runs a statement that must end with the SQLSTATE `error`. Returns whether it worked."""
        expected, found = "25P02" if self.failed and not recovers else error, None
        try:
            self.result = self.walk.run(statement)
        except psycopg2.DatabaseError as failure:
            found = failure.pgcode
        self.compare("the SQLSTATE", found, expected)
        self.walk.reached.add(f"{statement.split()[0]} {found or 'ok'}")
        self.failed = bool(found and self.marks)
        return not found

    def write(self, statement, error=None):
        return self.attempt(statement, "25006" if self.state.read_only else error)

    def compare(self, what, found, expected):
        if found != expected:
            raise Violation(f"wrong session state: {what} is {found}, and should be {expected}")

    # --- Transactions ---

    def mark(self, name):
        self.marks.append((name, copy.deepcopy(self.state), self.now()))

    def restore(self, mark):
        _, state, time = mark
        self.state = copy.deepcopy(state)
        if self.cursor and self.cursor[0] > time:
            self.cursor = None

    def end_transaction(self):
        self.state = Undoable(self.state.settings, self.state.rows, self.state.has_table)
        self.marks, self.failed = [], False
        if self.cursor and not self.cursor[1]:
            self.cursor = None

    def begin(self):
        read_only = self.walk.chance(0.15)
        self.attempt("BEGIN READ ONLY" if read_only else "BEGIN")
        self.mark(None)
        self.state.read_only = read_only

    def end(self):
        command = self.walk.choice(["COMMIT", "COMMIT", "ROLLBACK"])
        commits = command == "COMMIT" and not self.failed
        error = "23503" if commits and self.state.has_orphan else None
        if not self.attempt(command, error, recovers=True) or not commits:
            self.restore(self.marks[0])
        self.end_transaction()

    def savepoint(self):
        name = self.walk.choice("pq")
        if self.attempt(f"SAVEPOINT {name}"):
            self.mark(name)

    def leave_savepoint(self):
        if len(self.marks) == 1:
            return
        name = self.walk.choice(self.marks[1:])[0]
        place = max(i for i, mark in enumerate(self.marks) if mark[0] == name)
        if self.walk.chance(0.7):
            self.attempt(f"ROLLBACK TO {name}", recovers=True)
            self.restore(self.marks[place])
            del self.marks[place + 1 :]
        elif self.attempt(f"RELEASE {name}"):
            self.state.read_only = self.marks[place][1].read_only
            del self.marks[place:]

    def set_mode(self):
        if self.walk.chance(0.2):
            self.state.read_only |= self.attempt("SET TRANSACTION READ ONLY")
        elif self.walk.chance(0.8):
            self.state.deferred |= self.attempt("SET CONSTRAINTS ALL DEFERRED")
        else:
            error = "23503" if self.state.has_orphan else None
            if self.attempt("SET CONSTRAINTS ALL IMMEDIATE", error):
                self.state.deferred = False

    # --- Statements that may run in or outside a block ---

    def set(self):
        name, local = self.walk.choice(list(SETTINGS)), self.walk.chance(0.4)
        value, scope = self.walk.choice(SETTINGS[name]), "LOCAL" if local else "SESSION"
        statement, value = self.walk.choice([
            (f"SET {scope} {name} = '{value}'", value),
            (f"SELECT set_config('{name}', '{value}', {local})", value),
            (f"SET {scope} {name} TO DEFAULT", self.defaults[name]),
        ])
        if self.walk.chance(0.1):
            self.attempt(f"{statement}; SELECT 1 / 0", "22012")
        elif self.attempt(statement):
            self.state.local_settings[name] = value
            if not local:
                self.state.settings[name] = value

    def change_row(self):
        key, state = self.walk.randrange(6), self.state
        if not state.has_orphan and self.walk.chance(0.6 if state.deferred else 0.1):
            error = None if state.deferred else "23503"
            state.has_orphan = self.write("INSERT INTO t VALUES (-1, -2)", error)
        elif key in state.rows and self.walk.chance(0.2):
            self.write(f"INSERT INTO t VALUES (100), ({key})", "23505")
        elif key in state.rows:
            if self.write(f"DELETE FROM t WHERE id = {key}"):
                state.rows.remove(key)
        elif self.write(f"INSERT INTO t VALUES ({key})"):
            state.rows.add(key)

    def change_schema(self):
        create = f"CREATE {self.walk.choice(['TEMPORARY', ''])} TABLE extra ()"
        self.state.has_table ^= self.write("DROP TABLE extra" if self.state.has_table else create)

    def lock(self):
        key = 10 * self.walk.number + self.walk.randrange(3)
        if self.walk.chance(0.5):
            if self.attempt(f"SELECT pg_advisory_xact_lock({key})"):
                self.state.locks.add(key)
        elif self.attempt(f"SELECT pg_advisory_{'unlock' if key in self.locks else 'lock'}({key})"):
            self.locks ^= {key}

    def prepare(self):
        if self.walk.chance(0.5):
            prepare = "PREPARE ids AS SELECT id FROM t WHERE id >= 0"
            self.prepared ^= self.attempt("DEALLOCATE ids" if self.prepared else prepare)
        elif self.attempt("EXECUTE ids", None if self.prepared else "26000"):
            self.compare("the prepared result", {key for (key,) in self.result}, self.state.rows)

    def use_cursor(self):
        if not self.cursor and self.walk.chance(0.7):
            hold = not self.marks or self.walk.chance(0.5)
            query = "SELECT generate_series(1, 1000)"
            if self.attempt(f"DECLARE c CURSOR {'WITH' if hold else 'WITHOUT'} HOLD FOR {query}"):
                self.cursor, self.fetched = (self.now(), hold), 0
        elif self.cursor and self.walk.chance(0.3):
            if self.attempt("CLOSE c"):
                self.cursor = None
        elif self.attempt("FETCH c", None if self.cursor else "34000"):
            self.fetched += 1
            self.compare("the cursor's row", self.result, [(self.fetched,)])

    # --- The walk ---

    def step(self):
        actions = [self.set, self.set, self.set, self.change_row, self.change_row]
        actions += [self.change_schema, self.lock, self.prepare, self.use_cursor, self.use_cursor]
        if self.failed:
            actions = [self.walk.choice(actions), self.end, *2 * [self.leave_savepoint]]
        elif self.marks:
            actions += 2 * [self.end, self.savepoint, self.leave_savepoint, self.set_mode]
        else:
            actions += 8 * [self.begin]
        self.walk.choice(actions)()
        if not self.marks:
            self.end_transaction()

    def check(self):
        info, state = self.walk.cursor.connection.info, self.state
        block = "failed" if self.failed else "open" if self.marks else "none"
        self.compare("the block", BLOCKS[info.transaction_status], block)
        if self.failed:
            return
        settings = state.settings | state.local_settings
        for name in REPORTED:
            self.compare(f"the reported {name}", info.parameter_status(name), settings[name])
        # The query starts the transaction, and some transactions should remain without a read.
        if self.walk.chance(0.4):
            return
        expected = {f"current_setting('{name}')": value for name, value in settings.items()} | {
            "current_setting('transaction_read_only')::boolean": state.read_only,
            "ARRAY(SELECT id FROM t ORDER BY id)": [-1] * state.has_orphan + sorted(state.rows),
            "to_regclass('extra') IS NOT NULL": state.has_table,
            "ARRAY(SELECT DISTINCT objid::int8 FROM pg_locks WHERE locktype = 'advisory'"
            " AND pid = pg_backend_pid() ORDER BY 1)": sorted(self.locks | state.locks),
        }
        self.walk.cursor.execute(f"SELECT {', '.join(expected)}")
        for (what, value), found in zip(expected.items(), self.walk.cursor.fetchone()):
            self.compare(what, found, value)


def test(walk):
    session = Session(walk)
    for _ in range(500):
        session.step()
        session.check()


if __name__ == "__main__":
    main(test, seeds=6, must_reach=[
        "COMMIT 23503", "INSERT 23505", "INSERT 25006", "RELEASE ok", "SET 25P02", "SET 22012",
        "FETCH ok", "FETCH 34000", "EXECUTE ok", "EXECUTE 26000",
    ])
