"""Records the data directories of a release, for releases_test.py.

Usage: PYTHONPATH=tests/cluster make_fixture.py ISOCHRON NAME

ISOCHRON is the released executable and NAME its number. Writes NAME.tar.xz beside this script: a
lone node and a cluster of three, each stopped in order and killed, and that release's answers.
"""

import json
import signal
import sys
import tarfile
import tempfile
from pathlib import Path

from node_process import ARCHIVE_PORTS, Node, free_port, start_cluster, until

HERE = Path(__file__).parent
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
]


def record(isochron: str, folder: Path, size: int, how: signal.Signals) -> None:
    folder.mkdir()
    nodes = [
        Node(isochron, str(folder), number, ports=[free_port(ARCHIVE_PORTS) for _ in range(3)])
        for number in range(1, size + 1)
    ]
    try:
        if size > 1:
            start_cluster(nodes)
        else:
            nodes[0].start("--replicas", "1")
        until("the node answers", nodes[0].answers)
        for script in ("contents.sql", "objects.sql"):
            for statement in (HERE / script).read_text().split(";\n"):
                nodes[0].sql(statement)
        # A restart moves the rows into LevelDB's tables. Later writes are only in the logs.
        nodes[0].stop()
        nodes[0].start()
        until("the node answers", nodes[0].answers)
        nodes[0].sql("UPDATE spread SET v = v || ' again' WHERE id % 7 = 0")
        answers = {query: nodes[0].sql(query) for query in QUERIES}
        (folder / "answers.json").write_text(json.dumps(answers, indent=1))
        for node in nodes:
            node.stop(how)
            Path(node.log).unlink()
    finally:
        for node in nodes:
            node.end()


def main(isochron: str, name: str) -> None:
    with (tempfile.TemporaryDirectory() as scratch,
          tarfile.open(HERE / f"{name}.tar.xz", "w:xz") as archive):
        for size in (1, 3):
            for ending, how in (("stopped", signal.SIGTERM), ("killed", signal.SIGKILL)):
                folder = Path(scratch, f"{size}-{ending}")
                record(isochron, folder, size, how)
                archive.add(folder, folder.name)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(sys.argv[1], sys.argv[2])
