"""No result, error, notice, view, page or log shows a value to a role without the right.

Usage: marked_values_test.py ISOCHRON. See README.md.
"""

import itertools
import sys
from pathlib import Path
from typing import NamedTuple

from debug_archive import gather
from node_process import until
from role_sessions import (
    SUPERUSER, ConsoleSession, SqlSession, await_forwarding, quoted, two_regions,
)

# The tenant has some privileges on each table. The others have only their predefined roles.
ROLES = {"tenant": "", "monitor": "pg_monitor", "reader": "pg_read_all_data"}
# The views of schema isochron show keys and statements.
WATCHERS = ("monitor", "reader")


class Mark(NamedTuple):
    text: str
    shown_to: tuple = ()  # Besides the superuser.

    @property
    def sql(self):
        """An expression for the value. Neither its text nor its plan contains the value."""
        return f"reverse('{self.text[::-1]}' || left(random()::text, 0))"

    def is_in(self, output):
        return self.text in output or self.text.encode().hex() in output


# For each way to protect a table: the marks in its unique name, its note and its range.
GUARDS = {
    "policy": (Mark("policykey", WATCHERS), Mark("policynote"), Mark("7710203040501", WATCHERS)),
    "columns": (Mark("columnkey", WATCHERS), Mark("columnnote", ("reader",)),
                Mark("7720203040501", WATCHERS)),
    "closed": (Mark("closedkey", WATCHERS), Mark("closednote", ("reader",)),
               Mark("7730203040501", WATCHERS)),
    "barrier": (Mark("barrierkey", WATCHERS), Mark("barriernote", ("reader",)),
                Mark("7740203040501", WATCHERS)),
}
LOCKED_KEY = Mark("lockedkey", WATCHERS)
STATEMENT = Mark("othersstatement", WATCHERS)
SEQUENCE = Mark("7750203040501", ("reader",))
LARGE_OBJECT = Mark("largeobjectdata", ("reader",))
DROPPED, OVERWRITTEN, UNMASKED = Mark("droppedcolumn"), Mark("overwritten1"), Mark("unmaskedview")
DROPPED_ROUTINE = Mark("droppedroutine")
STORED_SECRET = Mark("storeddefault")  # A superuser's dump must hold it.
DATA = [*itertools.chain(*GUARDS.values()), LOCKED_KEY, STATEMENT, SEQUENCE, LARGE_OBJECT, DROPPED,
        OVERWRITTEN, UNMASKED, DROPPED_ROUTINE, STORED_SECRET]
# Not even a superuser sees these in another session.
PASSPHRASE, S3_KEY, PASSWORD = Mark("backupphrase"), Mark("storesecret"), Mark("loginphrase")
SECRETS = [PASSPHRASE, S3_KEY, PASSWORD]
# A log or a view may show these, but not the archive of `isochron debug`.
LOGGED, CONNECTION = Mark("loggedvalue"), Mark("publishername")

SHAPES = {
    "plain": "",
    "partitioned": "PARTITION BY HASH (id)",
    "interleaved": "WITH (interleave_in = 'parent')",
}
TABLES = [f"{guard}_{shape}" for guard in GUARDS for shape in SHAPES]

TOOLS = """
CREATE EXTENSION vector;
CREATE TABLE parent (id int PRIMARY KEY);
CREATE FUNCTION shown(value text) RETURNS bool LANGUAGE plpgsql STABLE COST 0.0001
  AS $$BEGIN RAISE NOTICE '%', value; RETURN false; END$$;
CREATE FUNCTION caught(statement text) RETURNS text LANGUAGE plpgsql AS $$
  DECLARE detail text; hint text; context text;
  BEGIN
    EXECUTE statement; SET CONSTRAINTS ALL IMMEDIATE; RETURN '';
  EXCEPTION WHEN OTHERS THEN
    GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL, hint = PG_EXCEPTION_HINT,
      context = PG_EXCEPTION_CONTEXT;
    RETURN concat(SQLERRM, detail, hint, context);
  END $$"""

# Row 1 is the tenant's, and row 2 another's. None of these changes a value.
QUERIES = """\
SELECT * FROM {t}
SELECT t FROM {t} t
SELECT to_json(t) FROM {t} t WHERE id = 2
SELECT max(name), max(note), max(upper(during)) FROM {t}
SELECT id FROM {t} WHERE shown(note)
SELECT id FROM {t} t WHERE id = 2 AND shown(t::text)
SELECT id FROM {t} WHERE note::int = 1
SELECT id FROM {t} WHERE name > '' AND name::int = 1
SELECT id FROM {t} WHERE id = 2 AND note::int = 1 FOR UPDATE
SELECT a.id FROM {t} a JOIN {t} b ON a.id = b.id AND shown(b.note)
SELECT id FROM parent WHERE EXISTS (SELECT FROM {t} WHERE shown(note))
SELECT id FROM {t} ORDER BY shown(note) LIMIT 1
SELECT note FROM {t} WHERE NOT shown(note) ORDER BY ARRAY[id]::vector(1) <-> '[2]' LIMIT 1
SELECT count(*) FILTER (WHERE note::int = 1) FROM {t}
SELECT note FROM {t} GROUP BY note HAVING shown(note)
EXPLAIN (ANALYZE, VERBOSE) SELECT id FROM {t} WHERE id = 2
COPY (TABLE {t}) TO STDOUT
COPY {t} TO STDOUT""".split("\n")
WRITES = """\
UPDATE {t} SET tenant = tenant RETURNING *
UPDATE {t} SET tenant = tenant WHERE shown(note)
UPDATE {t} SET tenant = note::int WHERE id = 2
UPDATE {t} SET tenant = NULL
UPDATE {t} SET tenant = 'refused'
UPDATE {t} SET id = 2 WHERE id = 1
UPDATE {t} SET id = 13 WHERE id = 1
UPDATE {t} SET tenant = 'other' WHERE id = 1 AND '{t}' NOT LIKE '%partition%'
DELETE FROM {t} WHERE shown(note)
DELETE FROM {t} WHERE note::int = 1
INSERT INTO {t} VALUES (2, 'tenant')
INSERT INTO {t} AS t VALUES (2, 'tenant') ON CONFLICT (id) DO UPDATE SET id = 2 RETURNING *
INSERT INTO {t} AS t VALUES (2, 'tenant') ON CONFLICT (id) DO UPDATE SET tenant = 'tenant' \
WHERE shown(t.note)
INSERT INTO {t} AS t VALUES (2, 'tenant') ON CONFLICT (id) DO UPDATE SET tenant = t.note::int
INSERT INTO {t} VALUES (2, 'tenant') ON CONFLICT (id) DO UPDATE SET tenant = NULL
MERGE INTO {t} t USING (VALUES (2)) s (id) ON t.id = s.id WHEN MATCHED AND shown(note) THEN DELETE
MERGE INTO {t} t USING (VALUES (2)) s (id) ON t.id = s.id WHEN MATCHED THEN UPDATE SET tenant = NULL
INSERT INTO {t} (id, tenant, during) SELECT 3, 'tenant', '(,)' WHERE '{t}' NOT LIKE '%partition%'\
""".split("\n")
BULK_WRITES = ["UPDATE {t} SET tenant = NULL", "DELETE FROM {t} WHERE note::int = 1"]

OTHER_PROBES = """\
SELECT last_value FROM counter
SELECT pg_sequence_last_value('counter')
SELECT pg_stat_get_backend_activity(id) FROM pg_stat_get_backend_idset() id
SELECT pg_describe_object(classid, objid, objsubid) FROM pg_depend
SELECT convert_from(lo_get(7000), 'UTF8')
SELECT data FROM pg_logical_slot_peek_changes('changes', NULL, NULL)
SELECT * FROM isochron.table_history('closed_plain')
SELECT name, current_setting(name) FROM pg_settings
SELECT current_setting('backup.passphrase', true), current_setting('backup.secret_access_key', true)
BEGIN; SET LOCAL lock_timeout = '20ms'; UPDATE locked SET tenant = tenant; COMMIT
BEGIN; SELECT FROM locked FOR UPDATE NOWAIT; COMMIT""".split("\n")
PROBES_OF_THE_PAST = ["TABLE staff", "TABLE masked", "SELECT reveal()"]

PAGES = ["/", "/metrics", "/status", "/healthz", "/readyz"]


def guarded_table(guard, shape):
    name, note, number = GUARDS[guard]
    table = f"{guard}_{shape}"
    stored = f"{table}_rows" if guard == "barrier" else table
    across_rows = "" if shape == "partitioned" else """,
        UNIQUE (tenant, name) INITIALLY DEFERRED, EXCLUDE USING gist (during WITH &&)
        INITIALLY DEFERRED"""
    is_hidden = guard in ("columns", "closed")
    own = f"{name.sql}, {note.sql}" if is_hidden else "'own', '1'"
    yield f"""CREATE TABLE {stored} (id int PRIMARY KEY CHECK (id <> 13),
        tenant text NOT NULL CHECK (tenant <> 'refused'), name text, note text, during int8range
        {across_rows}) {SHAPES[shape]}"""
    for part in (0, 1) if shape == "partitioned" else ():
        yield (f"CREATE TABLE {table}{part} PARTITION OF {stored}"
               f" FOR VALUES WITH (MODULUS 2, REMAINDER {part})")
    yield f"CREATE INDEX ON {stored} (name); CREATE INDEX ON {stored} (lower(name))"
    yield f"CREATE INDEX ON {stored} USING ivfflat ((ARRAY[id]::vector(1)))"
    yield f"""INSERT INTO {stored} VALUES (1, 'tenant', {own}, NULL),
        (2, 'other', {name.sql}, {note.sql}, int8range(1, {number.sql}::int8))"""
    if guard == "policy":
        yield f"ALTER TABLE {table} ENABLE ROW LEVEL SECURITY"
        yield f"CREATE POLICY own ON {table} USING (tenant = current_user)"
        for part in (0, 1) if shape == "partitioned" else ():
            yield f"ALTER TABLE {table}{part} ENABLE ROW LEVEL SECURITY"
    if guard == "barrier":
        yield f"""CREATE VIEW {table} WITH (security_barrier) AS
            SELECT * FROM {stored} WHERE tenant = current_user WITH CHECK OPTION"""
    # As in PostgreSQL, an upsert through a view reaches its hidden rows. So it has no INSERT.
    privileges = {"policy": "ALL", "columns": "SELECT (id, tenant), INSERT, UPDATE, DELETE",
                  "closed": "INSERT, UPDATE", "barrier": "SELECT, UPDATE, DELETE"}[guard]
    yield f"GRANT {privileges} ON {table} TO tenant"


class Scene:
    """A cluster with the marks in place. Other sessions hold some of them."""

    def __init__(self, near, far):
        self.near, self.far = near, far
        self.admin = SqlSession(near.sql_port)
        self.idle = []
        self.admin.must("SELECT pg_create_logical_replication_slot('changes', 'test_decoding')")
        self.admin.must("".join(f"CREATE ROLE {role} LOGIN;" for role in ROLES) + TOOLS)
        self.past = self.plant_in_the_past()
        for guard, shape in itertools.product(GUARDS, SHAPES):
            self.admin.must(";".join(guarded_table(guard, shape)))
        self.admin.must(f"""
            {"".join(f"GRANT {group} TO {role};" for role, group in ROLES.items() if group)}
            CREATE SEQUENCE counter; SELECT setval('counter', {SEQUENCE.sql}::int8);
            SELECT lo_from_bytea(7000, {LARGE_OBJECT.sql}::bytea);
            INSERT INTO parent VALUES (1); GRANT SELECT ON parent TO PUBLIC""")
        self.admin.must("ANALYZE")
        self.plant_secrets()
        self.plant_a_lock()

    def plant_in_the_past(self):
        """Returns a time at which no role had a right to the values. They are gone now."""
        self.admin.must(f"""
            CREATE TABLE staff AS SELECT 1 AS id, {DROPPED.sql} AS old, {OVERWRITTEN.sql} AS note;
            CREATE TABLE cards AS SELECT {UNMASKED.sql} AS card, {DROPPED_ROUTINE.sql} AS pin;
            CREATE VIEW masked AS SELECT card FROM cards;
            CREATE FUNCTION reveal() RETURNS text SECURITY DEFINER RETURN (SELECT pin FROM cards);
            REVOKE EXECUTE ON FUNCTION reveal FROM PUBLIC""")
        past = self.admin.value("SHOW isochron.commit_timestamp")
        self.admin.must("""
            UPDATE staff SET note = ''; ALTER TABLE staff DROP old; DROP FUNCTION reveal;
            CREATE OR REPLACE VIEW masked AS SELECT '****' AS card; DROP TABLE cards""")
        self.admin.must("GRANT SELECT ON staff, masked TO tenant")
        return past

    def leave_idle(self, *statements, **options):
        """Opens a session whose last statement stays in the views. Returns its last answer."""
        self.idle.append(SqlSession(self.near.sql_port, **options))
        self.idle[-1].must("SET log_statement = 'all'; SET log_min_duration_statement = 0")
        return [self.idle[-1].ask(statement) for statement in statements][-1]

    def plant_secrets(self):
        self.admin.must("CREATE ROLE keyholder")
        for name, mark in ("backup.passphrase", PASSPHRASE), ("backup.secret_access_key", S3_KEY):
            for statement in [
                "SET {} = '{}'", "SELECT set_config('{}', '{}', false)", "SET {} = '{}' misspelt",
                "DO $$BEGIN SET {} = '{}'; END$$",
            ]:
                self.leave_idle(statement.format(name, mark.text))
            self.leave_idle(f"ALTER ROLE keyholder SET {name} = '{STORED_SECRET.text}'")
            self.leave_idle("SELECT 1", options=f"-c {name}={mark.text}")
        self.leave_idle(f"ALTER ROLE keyholder PASSWORD '{PASSWORD.text}'")
        self.leave_idle(f"ALTER ROLE missing PASSWORD '{PASSWORD.text}'")
        self.verifier = Mark(self.admin.value(
            "SELECT rolpassword FROM pg_authid WHERE rolname = 'keyholder'")[-40:], ("reader",))
        place = quoted(f"{self.near.data}-backups")
        # The sleep puts the text among the slow statements.
        backup = self.leave_idle(
            f"SET backup.passphrase = '{PASSPHRASE.text}'; SELECT pg_sleep(0.11)",
            f"SELECT isochron.backup({place}, tables => '{{parent}}', hurry => true)",
            f"SELECT isochron.schedule_backup({place}, '1 day', tables => '{{parent}}')")
        assert not backup.state, backup.message

    def plant_a_lock(self):
        self.admin.must(f"""
            CREATE TABLE locked (name text PRIMARY KEY, tenant text);
            INSERT INTO locked VALUES ({LOCKED_KEY.sql}, 'other'); GRANT ALL ON locked TO tenant;
            ALTER TABLE locked ENABLE ROW LEVEL SECURITY;
            CREATE POLICY own ON locked USING (tenant = current_user)""")
        holder = self.leave_idle(f"BEGIN; UPDATE locked SET tenant = '{STATEMENT.text}'")
        assert not holder.state, holder.message


def table_probes(statements):
    return [one.replace("{t}", table) for table in TABLES for one in statements]


def outputs_for(role, scene):
    """Yields all that the role can get, each with its source."""
    def answers(way, session, statements):
        for statement in statements:
            answer = session.ask(statement)
            assert answer.state[:2] not in ("08", "XX"), f"{statement}: {answer}"
            yield f"{way}: {statement}", str(answer)
            if statement.startswith("BEGIN"):
                session.must("ROLLBACK")

    session = SqlSession(scene.near.sql_port, role)
    console = ConsoleSession(scene.near.ports[2], role)
    yield from answers("SQL", session, table_probes(QUERIES) + OTHER_PROBES)
    past = f"BEGIN READ ONLY; SET LOCAL isochron.read_timestamp = '{scene.past}'; "
    yield from answers("the past", session, [past + probe for probe in PROBES_OF_THE_PAST])
    if role == "tenant":
        writes = table_probes(WRITES)
        far = SqlSession(scene.far.sql_port, role)
        await_forwarding(far, "UPDATE policy_plain SET tenant = tenant")
        yield from answers("SQL", session, writes)
        yield from answers("forwarded", far, writes)
        yield from answers("console", console, writes[::3] + OTHER_PROBES)
        yield from answers("routine", session, [f"SELECT caught({quoted(one)})" for one in writes])
        yield from answers("job", session, [
            f"SELECT isochron.bulk_dml({quoted(one)})" for one in table_probes(BULK_WRITES)])
    views = scene.admin.must("""
        SELECT nspname, relname FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
        WHERE nspname IN ('pg_catalog', 'information_schema', 'isochron') AND relkind IN ('r', 'v')
        """)
    assert {schema for schema, _ in views} == {"pg_catalog", "information_schema", "isochron"}
    yield from answers("view", session, [f"TABLE {schema}.{name}" for schema, name in views
                                         if role != SUPERUSER or schema != "information_schema"])
    own_views = ",".join(name for schema, name in views if schema == "isochron")
    yield "the console's views", console.post("views", names=own_views)
    yield "the console's node", console.post("node")
    yield "the console's history", console.post("history", seconds="600")
    yield "the console's heat", console.post("history", seconds="600", heat="")
    for page in PAGES:
        yield page, console.get(page)


def leaks(scene):
    """Yields a line for each fault."""
    for role in ROLES:
        hidden = [mark for mark in [*DATA, *SECRETS, scene.verifier] if role not in mark.shown_to]
        for source, output in outputs_for(role, scene):
            yield from (f"{role} sees {mark.text} in {source}" for mark in hidden
                        if mark.is_in(output))
    # A log has the texts of statements, but no value that was only stored.
    hidden = [mark for mark in [*DATA, *SECRETS, scene.verifier] if mark is not STATEMENT]
    for node in scene.near, scene.far:
        for path in Path(node.log), *Path(node.data).rglob("*.jsonl"):
            log = path.read_text(errors="replace")
            yield from (f"{path.name} has {mark.text}" for mark in hidden if mark.is_in(log))
    # The same probes must show each value to a superuser, or they would prove nothing.
    found = set()
    for source, output in outputs_for(SUPERUSER, scene):
        found.update(mark for mark in [*DATA, scene.verifier] if mark.is_in(output))
        yield from (f"A superuser sees {mark.text} in {source}" for mark in SECRETS
                    if mark.is_in(output))
    yield from (f"No probe finds {mark.text}" for mark in {*DATA, scene.verifier} - found)


def leaks_of_debug(scene):
    """Like leaks(). The archive of `isochron debug` must have no mark at all."""
    scene.admin.must(f"SELECT isochron.split_at('locked', {LOCKED_KEY.sql})")
    scene.leave_idle(f"DO $$BEGIN RAISE LOG '%', {LOGGED.sql}; END$$")
    scene.leave_idle(
        f"SELECT isochron.bulk_dml($$UPDATE parent SET id = '{LOGGED.text}'::text::int$$)")
    scene.leave_idle(f"SET app.token = {LOGGED.text}")
    scene.leave_idle(f"SELECT pg_sleep(0.11) /* {LOGGED.text} */")
    scene.leave_idle(f"SELECT FROM parent WHERE id::text = '{LOGGED.text}'")
    scene.leave_idle(f"INSERT INTO parent VALUES ('it's {LOGGED.text}')")
    scene.leave_idle(f"CREATE SUBSCRIPTION s CONNECTION 'dbname={CONNECTION.text}' PUBLICATION p"
                     " WITH (connect = false)")
    log = Path(scene.near.log)
    until("the marks in the log", lambda: all(
        mark.is_in(log.read_text()) for mark in (LOGGED, STATEMENT)))
    gathered = gather(scene.far)
    assert gathered.status == 0, gathered.output
    assert "UPDATE locked SET tenant = ?" in gathered.members["nodes/1/log.txt"]
    for mark in [*DATA, *SECRETS, scene.verifier, LOGGED, CONNECTION]:
        yield from (f"{name} of isochron debug has {mark.text}"
                    for name, text in gathered.members.items() if mark.is_in(text))


def main(executable):
    with two_regions(executable, "--enforce-rights") as nodes:
        scene = Scene(*nodes)
        faults = [*leaks(scene), *leaks_of_debug(scene)]
    print(*faults, f"{len(faults)} faults.", sep="\n")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
