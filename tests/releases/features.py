"""Creates the objects of this folder's .sql files in a cluster, and uses them by its .slt files."""

import contextlib
import sys
from pathlib import Path

from node_process import Node

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "sql/logic"))

from sessions import Session
from story import blocks

# Jobs and schedules store the paths of their backups. This one is in the nodes' working directory,
# so it stays valid wherever an archive is unpacked.
PLACES = "/proc/self/cwd/backups"
PASSPHRASE = "SET backup.passphrase = 'sesame'"
# Each name is a pair of a .sql and a .slt file, with the first level that can run them.
SINCE = {"features": 2, "features_3": 3, "old_results": 3, "features_4": 4}


class RegionalNode(Node):
    """A node in a region of its own, with two shard loops.

    It keeps 30 years of history, because the slots and holds of an archive would otherwise expire.
    """

    def command(self, *flags: str) -> list[str]:
        return super().command("--region", f"region{self.number}", "--shard-loops", "2",
                               "--keep-versions", str(30 * 365 * 86400), *flags)


def connect(node: Node, database: str = "app",
            user: str = "isochron") -> contextlib.closing[Session]:
    return contextlib.closing(Session(node.sql_port, user, database))


def publisher(node: Node) -> str:
    """Returns the connection string of the subscription in an archive."""
    return f"host={node.host} port={node.sql_port} dbname=second"


def store(node: Node, database: str, name: str) -> None:
    """Runs the file NAME.sql."""
    with connect(node, database) as session:
        for paragraph in (HERE / f"{name}.sql").read_text().split("\n\n"):
            session.ask(paragraph)


def check(node: Node, database: str, name: str) -> None:
    """Runs the file NAME.slt, and raises AssertionError at the first wrong result.

    It changes rows, so it works only once.
    """
    with contextlib.ExitStack() as stack:
        session = stack.enter_context(connect(node, database))
        for block in blocks(HERE / f"{name}.slt"):
            if block.verb == "session":
                session = stack.enter_context(connect(node, database, block.argument))
                continue
            result = session.run(block.text)
            expected = (block.argument.removeprefix("error ").removeprefix("ok"), block.data)
            assert (result.error, result.rows) == expected, f"{name}.slt:{block.line}: {result}"


def names_at(level: int) -> list[str]:
    """Returns the files of the database app. From level 4, it has the corrected results."""
    return [name for name, since in SINCE.items()
            if since <= level and (name != "old_results" or level < 4)]


def create(node: Node, level: int) -> None:
    """Makes the database app with all kinds of objects that `level` has."""
    node.sql("CREATE DATABASE app")
    node.sql("ALTER DATABASE app SET app.colour = 'green'")
    for name in names_at(level):
        store(node, "app", name)


def use(node: Node, level: int, database: str = "app") -> None:
    """Uses all that create() has made at `level`."""
    for name in names_at(level):
        check(node, database, name)
