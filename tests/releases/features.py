"""Creates the objects of features.sql in a cluster, and uses them as features.slt says."""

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


def create(node: Node) -> None:
    node.sql("CREATE DATABASE app")
    node.sql("ALTER DATABASE app SET app.colour = 'green'")
    with connect(node) as session:
        for paragraph in (HERE / "features.sql").read_text().split("\n\n"):
            session.ask(paragraph)


def use(node: Node, database: str = "app") -> None:
    """Raises AssertionError at the first wrong result. It changes rows, so it works only once."""
    with contextlib.ExitStack() as stack:
        session = stack.enter_context(connect(node, database))
        for block in blocks(HERE / "features.slt"):
            if block.verb == "session":
                session = stack.enter_context(connect(node, database, block.argument))
                continue
            result = session.run(block.text)
            expected = (block.argument.removeprefix("error ").removeprefix("ok"), block.data)
            assert (result.error, result.rows) == expected, f"features.slt:{block.line}: {result}"
