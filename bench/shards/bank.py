"""`isochron bank` as the load of a benchmark: when each transfer was done, and how long it took."""

import json
import os
import signal
import subprocess


class Bank:
    """Transfers money on these nodes until it is told to stop."""

    def __init__(self, nodes, folder, accounts, clients, shards, auditors=0):
        self._latencies = os.path.join(folder, "latencies.csv")
        self._process = subprocess.Popen(
            [nodes[0].isochron, "bank", "--at", ",".join(node.sql_address for node in nodes), "--accounts", str(accounts), "--clients", str(clients),
             "--auditors", str(auditors), "--shards", str(shards), "--duration", "1h", "--latencies", self._latencies, "--json"],
            stdout=subprocess.PIPE, text=True)
        self._node, self._accounts = nodes[-1], accounts

    def has_begun(self):
        try:
            return self._node.sql("SELECT count(*) FROM bank_accounts") == [str(self._accounts)]
        except RuntimeError:
            return False  # There is no such table yet.

    def stop(self):
        """What it found, and (when it ended, latency in ms) of each transfer."""
        self._process.send_signal(signal.SIGINT)
        result = json.loads(self._process.communicate(timeout=300)[0])
        with open(self._latencies, encoding="ascii") as lines:
            next(lines)
            transfers = [(int(when) / 1000, int(latency) / 1000) for when, latency in (line.split(",") for line in lines)]
        return result, transfers

    def end(self):
        self._process.kill()
        self._process.wait()
