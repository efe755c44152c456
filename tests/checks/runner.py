"""Runner: starts the commands of the deep checks, and ends them all when it is stopped."""

import os
import select
import signal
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

    def __init__(self, niceness: int = 0) -> None:
        self.stopped = False
        self._niceness = niceness
        self._keepers: set[int] = set()
        self._lock = threading.RLock()  # A signal handler may call stop() at any moment.
        self._thread = threading.local()

    def stop(self) -> None:
        with self._lock:
            self.stopped = True
            for keeper in self._keepers:
                os.kill(keeper, signal.SIGTERM)

    def cpu_seconds(self) -> float:
        """Returns the CPU time of all commands that the calling thread has run."""
        return float(getattr(self._thread, "cpu_seconds", 0))

    def run(self, command: Sequence[str | Path], cwd: Path, *,
            environment: Mapping[str, str] | None = None, timeout: float | None = None,
            shown: bool = False) -> Done:
        """Adds `environment` to this process's. A command that is `shown` prints for itself."""
        with tempfile.TemporaryFile() as output:
            with self._lock:
                if self.stopped:
                    raise Stopped
                keeper = subprocess.Popen(
                    [sys.executable, "-BES", KEEPER, str(os.getpid()), str(self._niceness),
                     *command], cwd=cwd,
                    env={**os.environ, **(environment or {})}, start_new_session=True,
                    stdin=subprocess.DEVNULL, stdout=None if shown else output,
                    stderr=None if shown else output)
                self._keepers.add(keeper.pid)
            status = self._wait_for(keeper, timeout)
            # An interrupted command may exit with any status, even with 0.
            if self.stopped:
                raise Stopped
            output.seek(0)
            return Done(status, output.read().decode(errors="replace"))

    def _wait_for(self, keeper: subprocess.Popen[bytes], timeout: float | None) -> int:
        with open(os.pidfd_open(keeper.pid), "rb", buffering=0) as process:
            ended = not self.stopped and select.select([process], [], [], timeout)[0]
        if not ended:
            os.kill(keeper.pid, signal.SIGTERM)
        with self._lock:
            self._keepers.remove(keeper.pid)
        _, status, usage = os.wait4(keeper.pid, 0)
        keeper.returncode = os.waitstatus_to_exitcode(status)
        self._thread.cpu_seconds = self.cpu_seconds() + usage.ru_utime + usage.ru_stime
        return keeper.returncode if ended else TIMED_OUT
