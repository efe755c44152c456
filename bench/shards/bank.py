"""Runs `isochron bank` as a benchmark's load, and collects each transfer's time and latency."""

import json
import os
import subprocess
from typing import NotRequired, TypedDict

from node_process import Node


class Result(TypedDict):
    """The fields that the benchmarks read from the output of `isochron bank --json`."""

    ok: bool
    transfers: int
    retries: int
    audits: int
    stale_audits: int
    evidence: NotRequired[str]


class Bank:
    """Transfers money through the given nodes until it is stopped."""

    def __init__(
        self,
        nodes: list[Node],
        folder: str,
        accounts: int,
        clients: int,
        shards: int,
        auditors: int = 0,
    ) -> None:
        self._latencies = os.path.join(folder, "latencies.csv")
        self._process = subprocess.Popen(
            [
                nodes[0].isochron, "bank", "--at", ",".join(node.sql_address for node in nodes),
                "--accounts", str(accounts), "--clients", str(clients), "--auditors", str(auditors),
                "--shards", str(shards), "--duration", "1h", "--latencies", self._latencies,
                "--json",
            ],
            stdout=subprocess.PIPE,
            text=True,
        )
        self._node, self._accounts = nodes[-1], accounts

    def has_begun(self) -> bool:
        try:
            return self._node.sql("SELECT count(*) FROM bank_accounts") == [str(self._accounts)]
        except RuntimeError:
            return False  # There is no such table yet.

    def stop(self) -> tuple[Result, list[tuple[float, float]]]:
        """Returns the workload's result, and (end time in s, latency in ms) for each transfer."""
        self._process.terminate()  # A job in the background ignores SIGINT.
        result = json.loads(self._process.communicate(timeout=300)[0])
        with open(self._latencies, encoding="ascii") as lines:
            next(lines)
            transfers = [
                (int(when) / 1000, int(latency) / 1000)
                for when, latency in (line.split(",") for line in lines)
            ]
        return result, transfers

    def end(self) -> None:
        self._process.kill()
        self._process.wait()
