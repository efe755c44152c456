"""Schedule: decides which deep checks and builds run at the same time. It starts nothing itself.

Tests of real nodes read the clock, and mostly wait. So the work that only computes runs beside them
at the lowest priority, and keeps the cores busy.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum, auto


class Load(Enum):
    TIMED = auto()  # It reads the real clock, so it must get a core when it needs one.
    COMPUTING = auto()  # Its result does not depend on its speed.
    WHOLE_MACHINE = auto()  # It reads the clock, and keeps all cores busy for long.


@dataclass(frozen=True)
class Job:
    name: str
    load: Load
    serial: bool = False  # No other job with the same load runs beside it.
    resources: frozenset[str] = frozenset()  # No two jobs hold one of these at the same time.
    after: str | None = None  # The job that must end first.


class Schedule:
    def __init__(self, jobs: Iterable[Job], cores: int) -> None:
        """Earlier jobs start first. Those that need the whole machine come last."""
        self.waiting = list(jobs)
        self.running: list[Job] = []
        self.cores = cores

    def start_next(self) -> Job | None:
        """Returns a job that may start now, and counts it as running."""
        unfinished = {job.name for job in self.waiting + self.running}
        for load in Load:
            # A job never overtakes one with the same load, or a serial one would wait for all.
            job = next((job for job in self.waiting
                        if job.load is load and job.after not in unfinished), None)
            if job and self._has_room_for(job):
                self.waiting.remove(job)
                self.running.append(job)
                return job
        return None

    def finish(self, job: Job) -> None:
        self.running.remove(job)

    def _has_room_for(self, job: Job) -> bool:
        def conflicts(other: Job) -> bool:
            return (Load.WHOLE_MACHINE in (job.load, other.load)
                    or bool(job.resources & other.resources)
                    or (job.load is other.load and (job.serial or other.serial)))

        places = self.cores
        if job.load is Load.TIMED and any(other.load is Load.COMPUTING
                                          for other in self.waiting + self.running):
            places = max(1, self.cores // 2)  # More could starve the others.
        return (sum(other.load is job.load for other in self.running) < places
                and not any(map(conflicts, self.running)))
