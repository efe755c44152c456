"""Runs `isochron debug`, and reads its archive."""

import subprocess
import tarfile
import tempfile
from pathlib import Path
from typing import NamedTuple

from node_process import LIMIT, Node


class Gathered(NamedTuple):
    status: int
    output: str
    members: dict[str, str]  # By their names within the archive's folder.


def gather(node: Node, *flags: str) -> Gathered:
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(
            [node.isochron, "debug", node.sql_address, *flags], cwd=folder, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=3 * LIMIT, check=False)
        members = {}
        for path in Path(folder).iterdir():
            assert path.stat().st_mode & 0o777 == 0o600, f"others can read {path}"
            with tarfile.open(path, "r:gz") as archive:
                for member in archive:
                    content = archive.extractfile(member)
                    assert content is not None, f"{member.name} is no file"
                    members[member.name.split("/", 1)[1]] = content.read().decode()
    return Gathered(done.returncode, done.stdout, members)
