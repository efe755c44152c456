"""Runner: starts the commands of the deep checks, and ends them all when it is stopped."""

import math
import os
import select
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

KEEPER = Path(__file__).with_name("keeper.py")
TIMED_OUT = 124
LOWEST_PRIORITY = 19
STARVED_WEIGHT = 0.1  # What a second counts while a command gives way to others.


class Stopped(Exception):
    """The runner was stopped, so the work has no result."""


class Done(NamedTuple):
    status: int
    output: str  # The standard output and the standard error, as they came.


class Runner:
    """Any number of threads may use it."""

    def __init__(self, gives_way_to: "Runner | None" = None) -> None:
        """A runner that gives way to another starts its commands at the lowest priority.

        They may hardly get a core while the other runs a command, so that time counts less
        towards their limits.
        """
        self.stopped = False
        self._gives_way_to = gives_way_to
        self._niceness = LOWEST_PRIORITY if gives_way_to else 0
        self._keepers: set[int] = set()
        self._lock = threading.RLock()  # A signal handler may call stop() at any moment.
        self._thread = threading.local()

    def stop(self) -> None:
        with self._lock:
            self.stopped = True
            for keeper in self._keepers:
                os.kill(keeper, signal.SIGTERM)

    def is_busy(self) -> bool:
        with self._lock:
            return bool(self._keepers)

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

    def _ends_in_time(self, keeper: subprocess.Popen[bytes], timeout: float | None) -> bool:
        left = math.inf if timeout is None else timeout
        with open(os.pidfd_open(keeper.pid), "rb", buffering=0) as process:
            while left > 0 and not self.stopped:
                started = time.monotonic()
                if select.select([process], [], [], min(left, 1))[0]:
                    return True
                starved = self._gives_way_to and self._gives_way_to.is_busy()
                left -= (time.monotonic() - started) * (STARVED_WEIGHT if starved else 1)
        return False

    def _wait_for(self, keeper: subprocess.Popen[bytes], timeout: float | None) -> int:
        ended = self._ends_in_time(keeper, timeout)
        if not ended:
            os.kill(keeper.pid, signal.SIGTERM)
        with self._lock:
            self._keepers.remove(keeper.pid)
        _, status, usage = os.wait4(keeper.pid, 0)
        keeper.returncode = os.waitstatus_to_exitcode(status)
        self._thread.cpu_seconds = self.cpu_seconds() + usage.ru_utime + usage.ru_stime
        return keeper.returncode if ended else TIMED_OUT
