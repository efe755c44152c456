"""Records the data directories of a release, for releases_test.py.

Usage: PYTHONPATH=tests/cluster make_fixture.py ISOCHRON NAME

ISOCHRON is the released executable and NAME its number. Writes NAME.tar.xz beside this script: a
lone node and a cluster of three, each stopped in order and killed, with their backups and that
release's answers. A further cluster keeps its own time.
"""

import contextlib
import json
import signal
import sys
import tarfile
import tempfile
from pathlib import Path

import features
import features_4
from features import HERE, PASSPHRASE, PLACES, RegionalNode, connect
from layout import expect_row_files, expect_shards, shards_of
from node_process import ARCHIVE_PORTS, Node, free_port, start_cluster, until

LEVEL = 4  # The recorded release has this level.
TABLES = "every_type keyless parent child spread altered counted Mixed".split()
QUERIES = [f'SELECT * FROM "{table}" ORDER BY 1, 2' for table in TABLES] + [
    "SELECT id, v FROM spread WHERE k = 3 ORDER BY 1",
    "SELECT id FROM parent WHERE name = 'name 7'",
    "SELECT rolname, rolcanlogin, rolpassword FROM pg_authid WHERE rolname LIKE 'r\\_%' ORDER BY 1",
    "SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1",
    "SELECT table_name, column_name, data_type, is_nullable FROM information_schema.columns "
    "WHERE table_schema = 'public' ORDER BY 1, ordinal_position",
    "SELECT count(*) FROM isochron.shards WHERE tables::text LIKE '%spread%'",
    "SELECT DISTINCT tables, replicas, leader_zone, bytes_max FROM isochron.placements "
    "WHERE tables = 'spread'",
    *(f"SELECT * FROM shop.{name} ORDER BY 1" for name in ("items", "orders", "sold", "totals")),
    """SELECT id FROM shop.items WHERE doc @> '{"a": [1]}'""",
    "SELECT id FROM shop.items WHERE grid @> '{3}'",
    "SELECT id FROM shop.items WHERE lower(name) = 'kettle' AND price > 2",
    "SELECT md5(body), md5(lo_get(4242)) FROM shop.large",
    "SELECT enum_range(NULL::shop.mood), obj_description('shop.items'::regclass)",
    "SELECT datname FROM pg_database ORDER BY 1",
    "SELECT n, count(*), sum(id), sum(length(note)) FROM stored.adopted GROUP BY 1 ORDER BY 1",
    "SELECT n, count(*), sum(id) FROM stored.folded GROUP BY 1 ORDER BY 1",
    "SELECT id, n FROM stored.adopted WHERE id IN (99, 100, 101, 29999) ORDER BY 1",
    "SELECT * FROM stored.near_end, stored.between, stored.far_end",
    "SELECT n, count(*), sum(id) FROM stored.updated GROUP BY 1",
    "SELECT count(*), to_regclass('stored.dropped') FROM stored.truncated",
]


def restart(nodes: list[Node], *flags: str) -> None:
    for node in nodes:
        node.stop()
        node.start(*flags)
        until("the node answers", node.answers)


def stop(nodes: list[Node], how: signal.Signals) -> None:
    """Stops the nodes, and removes the files that an archive does not need."""
    for node in nodes:
        node.stop(how)
        Path(node.log).unlink()
        Path(node.data, "work.spare").unlink()  # It has only zeros, and a node makes it again.


def record_placements(node: Node, size: int) -> None:
    """In a cluster, one table gets a witness and another a read-only replica."""
    witness, second = ("'region3'", "'region1, region2'") if size > 1 else ("NULL", "'region1'")
    node.sql(f"""
        SELECT isochron.create_placement('near', regions => {second}, survive => 'nothing');
        SELECT isochron.create_placement('safe', regions => {second}, witnesses => {witness},
                                         survive => {"'region'" if size > 1 else "'nothing'"});
        CREATE TABLE near (id int PRIMARY KEY) WITH (placement = 'near');
        CREATE TABLE safe (id int PRIMARY KEY) WITH (placement = 'safe');
        CREATE TABLE everywhere (id int PRIMARY KEY) WITH (local_reads = on);
        INSERT INTO near VALUES (1); INSERT INTO safe VALUES (1); INSERT INTO everywhere VALUES (1)
        """)
    until("the placements are met",
          lambda: node.sql("SELECT bool_and(met) FROM isochron.named_placements") == ["t"])


def record_ranges(node: Node) -> None:
    """Leaves a shard with two ranges. A table with settings of its own lies between them."""
    node.sql("""
        CREATE TABLE stored.near_end AS SELECT 0 AS n;
        CREATE TABLE stored.between WITH (max_shard_size = '1GB') AS SELECT 0 AS n;
        CREATE TABLE stored.far_end AS SELECT 0 AS n""")
    ends = ("stored.near_end", "stored.far_end")
    with connect(node, "isochron") as session:
        expect_shards(session.ask, 2, *ends)

        def joined() -> bool:
            session.ask(";".join(f"UPDATE {table} SET n = n + 1" for table in ends))
            return len(shards_of(session.ask, *ends)) == 1

        until("the join", joined)


def record_row_files(nodes: list[Node]) -> None:
    """Leaves files that a large commit has made, and files that folding has made."""
    node = nodes[0]
    node.sql("""
        CREATE TABLE stored.adopted (id int PRIMARY KEY, n int, note text);
        CREATE TABLE stored.folded (id int PRIMARY KEY, n int)""")
    node.sql("INSERT INTO stored.adopted "
             "SELECT id, id % 5, repeat('x', 150) FROM generate_series(1, 30000) id")
    expect_row_files(node.sql, "stored.adopted", "n < 0")
    for n in range(3):
        node.sql(f"INSERT INTO stored.folded SELECT generate_series({n}, 1499, 3), {n}")
    restart(nodes, "--tiny-files")  # With this flag, even small tables are folded at once.
    expect_row_files(node.sql, "stored.folded", "n < 0")


def record_subscription(node: Node) -> None:
    """The database isochron follows the table `sent` of the database second."""
    table = "CREATE TABLE sent (id int PRIMARY KEY)"
    node.sql(table)
    with connect(node, "second") as publisher:
        publisher.ask(f"{table}; INSERT INTO sent VALUES (1)")
        publisher.ask("CREATE PUBLICATION sent FOR ALL TABLES")
        node.sql(f"CREATE SUBSCRIPTION follower CONNECTION '{features.publisher(node)}' "
                 "PUBLICATION sent")
        until("the copy", lambda: node.sql("TABLE sent") == ["1"])
        publisher.ask("INSERT INTO sent VALUES (2)")
        until("the change", lambda: node.sql("SELECT count(*) FROM sent") == ["2"])


def record_history(node: Node) -> dict[str, str]:
    """Leaves a slot with unread changes, and backups. Returns some timestamps by name."""
    node.sql("ALTER DATABASE isochron SET isochron.history_hold_limit = '20d'")
    with connect(node) as app:
        def write(text: str) -> str:
            app.ask(text)
            return app.ask("SHOW isochron.commit_timestamp")[0]

        app.ask("SELECT pg_create_logical_replication_slot('unread', 'test_decoding')")
        write("INSERT INTO fed VALUES (1, 'read')")
        app.ask("SELECT pg_logical_slot_get_changes('unread', NULL, NULL)")
        moments = {"held": write("INSERT INTO fed VALUES (2, 'full'), (100, 'filtered')")}
        app.ask(f"SELECT isochron.backup('{PLACES}/chain', incremental => true)")
        write("UPDATE fed SET v = 'between' WHERE id = 2")
        moments["last"] = write("ALTER TABLE fed RENAME hidden TO h; DELETE FROM fed WHERE id = 1")
        app.ask(f"SELECT isochron.backup('{PLACES}/chain', incremental => true)")
        app.ask(PASSPHRASE)
        app.ask(f"SELECT isochron.backup('{PLACES}/sealed', database => 'app')")
        app.ask(f"SELECT isochron.schedule_backup('{PLACES}/scheduled', '1 minute', "
                "tables => '{words}')")
        scheduled = "SELECT as_of FROM isochron.backups WHERE place LIKE '%scheduled'"
        until("the schedule's first backup", lambda: app.ask(scheduled))
        moments["scheduled"] = app.ask(scheduled)[0]
    return moments


def record_jobs(node: Node) -> None:
    """Leaves a paused job of each kind that outlives its node. The bulk DML is half done."""
    node.sql("CREATE SCHEMA rescued; CREATE SCHEMA jobs; CREATE TABLE jobs.unbuilt (n int);"
             "CREATE TABLE jobs.work (id int PRIMARY KEY, n int);"
             "INSERT INTO jobs.work SELECT generate_series(1, 100), 0")
    with connect(node, "isochron") as holder, connect(node, "isochron") as session:
        holder.ask("BEGIN; UPDATE jobs.work SET n = 0 WHERE id = 55; LOCK jobs.unbuilt")
        [job] = session.ask("SELECT isochron.start_bulk_dml('UPDATE jobs.work SET n = n + 1', 10)")
        until("half of the work", lambda: session.ask(
            f"SELECT 1 FROM isochron.jobs WHERE id = {job} AND done >= 40"))
        for start in (job, "isochron.start_job('CREATE UNIQUE INDEX ON jobs.unbuilt (n)')",
                      f"isochron.backup('{PLACES}/paused', detached => true)",
                      f"isochron.restore('{PLACES}/chain', database => 'isochron', "
                      "tables => '{spread}', into_schema => 'rescued', detached => true)"):
            session.ask(f"SELECT isochron.pause_job(({start})::bigint)")
        until("four jobs are paused", lambda: session.ask(
            "SELECT count(*) FROM isochron.jobs WHERE state = 'paused'") == ["4"])
        holder.ask("ROLLBACK")


def record(isochron: str, folder: Path, size: int, how: signal.Signals) -> None:
    nodes: list[Node] = [
        RegionalNode(isochron, str(folder), number,
                     ports=[free_port(ARCHIVE_PORTS) for _ in range(3)])
        for number in range(1, size + 1)
    ]
    try:
        if size > 1:
            start_cluster(nodes)
        else:
            nodes[0].start("--replicas", "1")
        until("the node answers", nodes[0].answers)
        # This database is like an upgraded one. The database app has the corrected results.
        nodes[0].sql("ALTER DATABASE isochron SET isochron.former_results = on")
        for script in ("contents.sql", "objects.sql"):
            for statement in (HERE / script).read_text().split(";\n"):
                nodes[0].sql(statement)
        features.create(nodes[0], LEVEL)
        features.store(nodes[0], "isochron", "old_results")
        nodes[0].sql("ALTER ROLE r_login SUPERUSER")  # Rights are enforced from here on.
        nodes[0].sql("CREATE DATABASE swedish LOCALE_PROVIDER icu ICU_LOCALE 'sv' "
                     "TEMPLATE template0")
        record_placements(nodes[0], size)
        nodes[0].sql("CREATE SCHEMA stored")
        # These two split shards, which would undo the join of record_ranges().
        features_4.record_origin(nodes[0])
        moments = features_4.record_versions(nodes[0])
        record_ranges(nodes[0])
        moments |= features_4.record_deleted_range(nodes, "truncated", "TRUNCATE")
        record_row_files(nodes)
        until("the history files", lambda: all(
            features_4.has_history_file(node, moments["updated"]) for node in nodes))
        # A restart moves the rows into LevelDB's tables. Later writes are only in the logs.
        restart(nodes)
        nodes[0].sql("UPDATE spread SET v = v || ' again' WHERE id % 7 = 0")
        for table in ("stored.adopted", "stored.folded"):
            nodes[0].sql(f"UPDATE {table} SET n = 9 WHERE id = 99;"
                         f"DELETE FROM {table} WHERE id = 100")
        moments |= features_4.record_deleted_range(nodes, "dropped", "DROP")
        features_4.record_finding(nodes[0])
        record_subscription(nodes[0])
        moments |= record_history(nodes[0])
        (folder / "moments.json").write_text(json.dumps(moments, indent=1))
        record_jobs(nodes[0])
        features_4.record_audit(nodes[0])
        answers = {query: nodes[0].sql(query) for query in QUERIES}
        (folder / "answers.json").write_text(json.dumps(answers, indent=1))
        assert len(shards_of(nodes[0].sql, "stored.near_end", "stored.far_end")) == 1
        stop(nodes, how)
        assert all(features_4.has_history_file(node, moments["updated"]) for node in nodes)
    finally:
        for node in nodes:
            node.end()


def record_own_time(isochron: str, folder: Path) -> None:
    """Leaves three time masters. The other clusters could change to them only with chronyd."""
    nodes: list[Node] = [
        RegionalNode(isochron, str(folder), number, clock=features_4.OWN_TIME,
                     ports=[free_port(ARCHIVE_PORTS) for _ in range(3)])
        for number in (1, 2, 3)
    ]
    try:
        start_cluster(nodes)
        until("three time masters", lambda: nodes[0].sql(features_4.MASTERS) == ["3"])
        nodes[0].sql("CREATE TABLE moments AS SELECT now() AS moment")
        stop(nodes, signal.SIGKILL)
        assert all(Path(node.data, "time").exists() for node in nodes)
    finally:
        for node in nodes:
            node.end()


def main(isochron: str, name: str) -> None:
    with (tempfile.TemporaryDirectory() as scratch,
          tarfile.open(HERE / f"{name}.tar.xz", "w:xz") as archive):
        for size in (1, 3):
            for ending, how in (("stopped", signal.SIGTERM), ("killed", signal.SIGKILL)):
                folder = Path(scratch, f"{size}-{ending}")
                folder.mkdir()
                with contextlib.chdir(folder):
                    record(isochron, folder, size, how)
                archive.add(folder, folder.name)
        folder = Path(scratch, "3-own-time")
        folder.mkdir()
        with contextlib.chdir(folder):
            record_own_time(isochron, folder)
        archive.add(folder, folder.name)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(str(Path(sys.argv[1]).resolve()), sys.argv[2])
