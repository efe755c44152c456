"""Runs HAProxy in front of one server, to measure the cost of one more network hop."""

import socket
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "cluster"))
from node_process import free_port, until  # noqa: E402

SETTINGS = """global
  nbthread 1
  maxconn 256
listen sql
  mode tcp
  timeout connect 10s
  timeout client 10m
  timeout server 10m
  bind 127.0.0.1:{port}
  server first 127.0.0.1:{server_port}
"""


class Proxy:
    def __init__(self, folder: str, server_port: int) -> None:
        self.port: int = free_port()
        settings = Path(folder) / f"haproxy-{self.port}.cfg"
        settings.write_text(SETTINGS.format(port=self.port, server_port=server_port), "ascii")
        self._process = subprocess.Popen(["haproxy", "-db", "-f", settings])

    def wait_until_ready(self) -> None:
        def listens() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.port)) == 0

        until("HAProxy listens", listens)

    def end(self) -> None:
        self._process.kill()
        self._process.wait()
