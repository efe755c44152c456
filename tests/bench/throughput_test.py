"""Checks the throughput benchmark: its fit, its flags, and short runs.

Usage: throughput_test.py ISOCHRON [TEST ...]

The simulator's figures follow from the seed. Of real nodes, only counts are checked.
"""

import json
import os
import random
import subprocess
import sys
import tempfile
import unittest

BUILD = os.path.dirname(os.path.dirname(os.path.abspath(sys.argv.pop(1))))
FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../bench/throughput")
sys.path.insert(0, FOLDER)
import work_costs  # noqa: E402

SMALL = "--branches 12 --clients 8 --seconds 2 --window 1"


def bench(flags):
    return subprocess.run(
        [sys.executable, "-B", os.path.join(FOLDER, "throughput_bench.py"), BUILD, *flags.split()],
        capture_output=True, text=True, timeout=240, check=False,
    )


def endings(flags):
    """Returns the figures at the end of each run."""
    with tempfile.NamedTemporaryFile("r") as file:
        done = bench(f"{SMALL} {flags} --json {file.name}")
        assert done.returncode == 0, done.stderr
        return [run["ending"] for run in json.load(file)]


def cores_used(ending):
    return ending["a second"] * ending["CPU µs"] / 1e6


class Fit(unittest.TestCase):
    def test_it_finds_the_costs_that_made_the_samples(self):
        draw = random.Random(1)
        costs = {kind: {"on_loop": draw.randint(0, 99), "beside": draw.randint(0, 99)}
                 for kind in work_costs.KINDS}
        costs["message received"] = costs["message sent"]
        costs["call served"]["beside"] = costs["call made"]["beside"]
        samples = [{kind: draw.uniform(0, 1000) for kind in costs} for _ in range(40)]
        for sample in samples:
            times = {kind: sample[kind] * costs[kind]["on_loop"] / 1e6 for kind in costs}
            sample["session loops"] = sum(times[kind] for kind in work_costs.SESSION_KINDS)
            sample["shard loops"] = sum(times.values()) - sample["session loops"]
            sample["cpu"] = work_costs.predict(costs, sample)
        self.assertEqual(work_costs.fit(samples), costs)

    def test_no_cost_is_negative(self):
        # Without the bound, the weights would be 2 and -1.
        first, second = work_costs.least_squares([[1, 0], [1, 1]], [2, 1])
        self.assertAlmostEqual(first, 1.5)
        self.assertEqual(second, 0)

    def test_each_kind_has_its_fitted_cost(self):
        self.assertEqual(tuple(work_costs.read_costs()), work_costs.KINDS)


class Simulated(unittest.TestCase):
    def test_nodes_use_their_quota_and_more_nodes_do_more_work(self):
        three, six = endings("--layout by-hand --nodes 3 6")
        for nodes, ending in (3, three), (6, six):
            self.assertEqual((ending["shards"], ending["leaders"]), (nodes, nodes))
            self.assertAlmostEqual(ending["entries"], 1, delta=0.2)
            self.assertAlmostEqual(cores_used(ending) / (nodes * 0.125), 0.92, delta=0.09)
        self.assertGreater(six["a second"], 1.5 * three["a second"])

    def test_a_split_cuts_transfers_and_a_seed_repeats_its_run(self):
        whole, same, cut, _ = endings("--work transfers --nodes 3 --slower 4 --seed 1 1")
        self.assertEqual(whole, same)
        self.assertEqual((whole["shards"], cut["shards"]), (1, 3))
        self.assertGreater(cut["entries"], 1.5 * whole["entries"])

    def test_the_master_splits_plain_tables_between_their_tenants(self):
        flags = "--layout plain --nodes 4 --branches 40 --slower 2 --seconds 30 --window 2"
        [ending] = endings(flags)
        self.assertEqual((ending["shards"], ending["leaders"]), (4, 4))
        self.assertLess(ending["entries"], 1.1)
        self.assertLess(ending["busiest %"], 30)

    def test_the_master_spreads_plain_tables_over_the_loops_of_one_node(self):
        flags = ("--layout plain --nodes 1 --cores 16 --slower 30 --sync 30 --branches 240"
                 " --clients 160")
        [one] = endings(f"{flags} --loops 1 --sql-loops 1 --seconds 12 --window 4")
        [eight] = endings(f"{flags} --loops 8 --sql-loops 8 --seconds 45 --window 9")
        self.assertEqual(eight["shards"], 8)
        self.assertGreater(eight["a second"] * eight["shard µs"] / 1e6, 3, "busy shard loops")
        self.assertLess(eight["entries"], 1.1)
        self.assertGreater(eight["a second"], 6 * one["a second"])

    def test_ten_times_the_clients_leave_the_rate_and_the_leaders(self):
        for work in "tenants", "transfers":
            few, crowd = endings(f"--work {work} --layout by-hand --nodes 3 --clients 16 160"
                                 " --branches 48 --seconds 3")
            self.assertGreater(cores_used(few) / (3 * 0.125), 0.9, "the few fill the nodes")
            self.assertGreater(crowd["a second"], 0.8 * few["a second"], work)
            self.assertEqual((crowd["leaders"], crowd["lost"]), (3, 0), work)

    def test_bad_flags_are_refused(self):
        for flags, complaint in [
            ("--fit", "--fit needs --on real"),
            ("--nodes 0", "0 is not at least 1"),
            ("--seconds 7", "a multiple of --window"),
            ("--nodes 1 --layout plain --branches 1 --cores 0.0001", "all its quota"),
        ]:
            done = bench(flags)
            self.assertEqual(done.returncode, 2, flags)
            self.assertIn(complaint, done.stderr)


@unittest.skipUnless(os.geteuid() == 0, "quotas need root")
class Real(unittest.TestCase):
    def test_each_node_leads_its_part_within_its_quota(self):
        [ending] = endings("--on real --layout by-hand --nodes 3 --seconds 6 --window 6")
        self.assertEqual((ending["shards"], ending["leaders"]), (3, 3))
        self.assertAlmostEqual(ending["entries"], 1, delta=0.2)
        self.assertLess(cores_used(ending), 1.1 * 3 * 0.125)


if __name__ == "__main__":
    unittest.main()
