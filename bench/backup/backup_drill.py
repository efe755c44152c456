"""A drill of a given size: load, back up, take an increment, restore, and compare.

The rows have 4 kB, of which half is random. They arrive in key order, in transactions that are too
small to be staged, because that load costs the nodes least.
"""

import os
import re
import socket
import struct
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path
from typing import Callable

from costs import cpu_seconds
from reporting import Line
from servers import Isochron

ROW_BYTES = 4096
ROWS_PER_COMMIT = 500
CHANGED_ROWS = 1000
DIGEST = "SELECT count(*), sum(hashtextextended(md5(payload), id)) FROM wide"


def ask(server: Isochron, text: str, database: str = "isochron") -> str:
    """Runs a statement without a time limit."""
    login = ["-h", "127.0.0.1", "-p", str(server.port), "-U", server.user, "-d", database]
    return subprocess.check_output(["psql", "-XAtq", *login, "-c", text], text=True).strip()


def message(kind: bytes, body: bytes) -> bytes:
    return kind + struct.pack("!i", 4 + len(body)) + body


def load(server: Isochron, rows: int) -> None:
    """Speaks the wire protocol itself, because psql takes one binary COPY for each start."""
    with socket.create_connection(("127.0.0.1", server.port)) as line, line.makefile("rb") as reply:

        def exchange(request: bytes, last: bytes) -> None:
            line.sendall(request)
            kind = b""
            while kind != last:
                kind, length = struct.unpack("!ci", reply.read(5))
                body = reply.read(length - 4)
                if kind == b"E":
                    raise RuntimeError(body.replace(b"\0", b" ").decode())

        exchange(message(b"", b"\0\3\0\0user\0" + server.user.encode() + b"\0\0"), b"Z")
        for first in range(0, rows, ROWS_PER_COMMIT):
            parts = [b"PGCOPY\n\xff\r\n\0" + bytes(8)]
            for number in range(first, min(first + ROWS_PER_COMMIT, rows)):
                parts.append(struct.pack("!hiqi", 2, 8, number, ROW_BYTES))
                parts.append(os.urandom(ROW_BYTES // 2).ljust(ROW_BYTES))
            exchange(message(b"Q", b"COPY wide FROM STDIN (FORMAT binary)\0"), b"G")
            exchange(message(b"d", b"".join(parts) + b"\xff\xff") + message(b"c", b""), b"Z")


def resident_megabytes(process: int) -> int:
    """Leaves out mapped files, which the system can drop at any time."""
    status = Path(f"/proc/{process}/status").read_text()
    return int(re.findall(r"RssAnon:\s*(\d+)", status)[0]) // 1024


def run_phase(server: Isochron, name: str, megabytes: float, work: Callable[[], object]) -> Line:
    began, cpu_before, peak = time.monotonic(), cpu_seconds(server.processes()), 0
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(work)
        while not running.done():
            peak = max(peak, *map(resident_megabytes, server.processes()))
            wait([running], timeout=0.1)
    running.result()
    took, cpu = time.monotonic() - began, cpu_seconds(server.processes()) - cpu_before
    print(f"{name:12}{megabytes:10.0f}{took:10.1f}{megabytes / took:8.1f}{cpu:10.1f}{peak:12}",
          flush=True)
    return {"step": name, "megabytes": megabytes, "seconds": took, "peak_megabytes": peak}


def drill(server: Isochron, folder: str, gigabytes: float) -> list[Line]:
    rows = int(gigabytes * 1e9 / ROW_BYTES)
    step = max(rows // CHANGED_ROWS, 1)
    size, changed = (count * ROW_BYTES / 1e6 for count in (rows, rows / step))
    place = f"'{folder}/drill', database => 'isochron'"
    back_up = f"SELECT isochron.backup({place}, incremental => true, hurry => true)"
    digests: list[str] = []
    ask(server, "CREATE TABLE wide (id bigint PRIMARY KEY, payload bytea)")
    print(f"{server.name}, {rows:,} rows of {ROW_BYTES} bytes")
    print(f"{'':12}{'MB':>10}{'seconds':>10}{'MB/s':>8}{'CPU, s':>10}{'peak, MB':>12}")
    steps = [run_phase(server, "load", size, lambda: load(server, rows)),
             run_phase(server, "back up", size, lambda: ask(server, back_up))]
    keys = ", ".join(map(str, range(0, rows, step)))
    ask(server, f"UPDATE wide SET payload = payload || 'x' WHERE id IN ({keys})")
    ask(server, "DELETE FROM wide WHERE id = 1")
    steps.append(run_phase(server, "increment", changed, lambda: ask(server, back_up)))
    restore = f"SELECT isochron.restore({place}, into_database => 'copy')"
    steps.append(run_phase(server, "restore", size, lambda: ask(server, restore)))
    steps.append(run_phase(
        server, "compare", 2 * size,
        lambda: digests.extend(ask(server, DIGEST, name) for name in ("isochron", "copy"))))
    if digests[0] != digests[1] or not digests[0].startswith(f"{rows - 1}|"):
        raise SystemExit(f"the copy differs: {digests}")
    files = sum(path.stat().st_size for path in Path(folder, "drill").rglob("*.data"))
    print(f"the copy equals the original; the backups have {files / 1e6:.0f} MB")
    return steps
