"""Runner: starts the commands of the deep checks, and ends them all when it is stopped."""

import os
import subprocess
import sys
import tempfile
import threading
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

KEEPER = Path(__file__).with_name("keeper.py")
TIMED_OUT = 124


class Stopped(Exception):
    """The runner was stopped, so the work has no result."""


class Done(NamedTuple):
    status: int
    output: str  # The standard output and the standard error, as they came.


class Runner:
    """Any number of threads may use it."""

    def __init__(self) -> None:
        self.stopped = False
        self._keepers: set[subprocess.Popen[bytes]] = set()
        self._lock = threading.RLock()  # A signal handler may call stop() at any moment.

    def stop(self) -> None:
        with self._lock:
            self.stopped = True
            for keeper in self._keepers:
                keeper.terminate()

    def run(self, command: Sequence[str | Path], cwd: Path, *,
            environment: Mapping[str, str] | None = None, timeout: float | None = None,
            shown: bool = False) -> Done:
        """Adds `environment` to this process's. A command that is `shown` prints for itself."""
        with tempfile.TemporaryFile() as output:
            with self._lock:
                if self.stopped:
                    raise Stopped
                keeper = subprocess.Popen(
                    [sys.executable, "-BES", KEEPER, str(os.getpid()), *command], cwd=cwd,
                    env={**os.environ, **(environment or {})}, start_new_session=True,
                    stdin=subprocess.DEVNULL, stdout=None if shown else output,
                    stderr=None if shown else output)
                self._keepers.add(keeper)
            try:
                if self.stopped:
                    keeper.terminate()
                status = keeper.wait(timeout)
            except subprocess.TimeoutExpired:
                keeper.terminate()
                keeper.wait()
                status = TIMED_OUT
            finally:
                with self._lock:
                    self._keepers.remove(keeper)
            # An interrupted command may exit with any status, even with 0.
            if self.stopped:
                raise Stopped
            output.seek(0)
            return Done(status, output.read().decode(errors="replace"))
