"""Which jobs the schedule lets run together."""

import unittest

from schedule import Job, Load, Schedule


def rounds(cores, *jobs):
    """Returns the names of the jobs that run together, if all take equally long."""
    schedule, names = Schedule(jobs, cores), []
    while started := list(iter(schedule.start_next, None)):
        names.append("".join(sorted(job.name for job in started)))
        for job in started:
            schedule.finish(job)
    return names


def timed(name, **more):
    return Job(name, Load.TIMED, **more)


def computing(name, **more):
    return Job(name, Load.COMPUTING, **more)


class ScheduleTest(unittest.TestCase):
    def test_timed_jobs_get_half_of_the_cores_while_others_compute(self):
        self.assertEqual(["Tab", "Uc", "VW"],
                         rounds(2, *map(computing, "abc"), *map(timed, "TUVW")))

    def test_a_serial_job_excludes_only_its_own_load_and_keeps_its_turn(self):
        self.assertEqual(["Ta", "Ub", "c"],
                         rounds(2, computing("a"), computing("b", serial=True), computing("c"),
                                timed("T", serial=True), timed("U")))

    def test_a_job_waits_for_its_build_and_lets_others_pass(self):
        self.assertEqual(["Ub", "T"],
                         rounds(4, computing("b"), timed("T", after="b"), timed("U")))

    def test_a_resource_has_one_holder(self):
        port = frozenset({"port"})
        self.assertEqual(["T", "U"], rounds(2, *(timed(name, resources=port) for name in "TU")))

    def test_the_whole_machine_comes_last(self):
        self.assertEqual(["Ta", "X", "Y"], rounds(
            8, *(Job(name, Load.WHOLE_MACHINE) for name in "XY"), timed("T"), computing("a")))


if __name__ == "__main__":
    unittest.main()
