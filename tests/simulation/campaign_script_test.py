"""Tests scripts/campaign against a fake simulator whose seeds fail in known ways."""

import pathlib
import re
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "scripts" / "campaign"

FAKE = """#!/usr/bin/env python3
import json, sys
if "--list" in sys.argv:
    print("good a\\nbad b\\nblind c\\n\\nrules:")
    sys.exit()
scenario = sys.argv[-3]
first, last = map(int, sys.argv[-1].split("-"))
rare = scenario != "blind" and first == 1
result = {"probes": {"rare": 1} if rare else {}, "missed_probes": [] if rare else ["rare"]}
for seed in range(first, last + 1):
    if scenario == "bad" and seed == 22:
        sys.exit("CHECK failed")
    if scenario == "bad" and seed in (3, 4, 23):
        result |= {"failed_seed": seed, "violation": "wrong"}
        break
print(json.dumps(result | {"seeds": seed - first + 1}))
"""


def campaign(*flags, seeds=("1-24",)):
    with tempfile.TemporaryDirectory() as directory:
        fake = pathlib.Path(directory) / "isochron"
        fake.write_text(FAKE)
        fake.chmod(0o755)
        command = [SCRIPT, *seeds, "--binary", fake, *flags]
        return subprocess.run(command, capture_output=True, text=True)


class CampaignScriptTest(unittest.TestCase):
    def test_goes_on_past_violations_and_crashes(self):
        done = campaign()
        self.assertEqual(1, done.returncode)
        self.assertEqual(["3", "4", "22", "23"], re.findall(r"bad --seeds (\d+)", done.stdout))
        self.assertRegex(done.stdout, r"(?s)1-20 done: 2 failed.*CHECK failed.*1-24 done: 4 failed")

    def test_a_required_probe_must_be_reached_in_some_round(self):
        self.assertEqual(0, campaign("--scenario", "good").returncode)
        self.assertEqual(1, campaign("--scenario", "blind").returncode)

    def test_minutes_end_a_campaign_without_a_range(self):
        done = campaign("--scenario", "bad", "--minutes", "0.01", seeds=())
        self.assertRegex(done.stdout, r"the time is up before seed \d+ of bad: 0 failed")

    def test_bad_flags_are_refused(self):
        self.assertEqual(2, campaign(seeds=()).returncode)
        self.assertEqual(2, campaign("--minutes", "0").returncode)
        self.assertEqual(2, campaign("--crossings", "--scenario", "good").returncode)

    def test_an_unknown_scenario_is_refused(self):
        self.assertEqual(2, campaign("--scenario", "nothing").returncode)


if __name__ == "__main__":
    unittest.main()
