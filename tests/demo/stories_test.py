"""Runs the plays of `isochron sim`, and `--show` for every rule."""

import os
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree

ISOCHRON = sys.argv.pop(1)

# For each play: its rule, and what a client sees without and with the rule.
PLAYS = {
    "phone-call": ("TX-COMMIT-WAIT", "and sees 200.", "and sees 250."),
    "half-transfer": ("TX-SAFE-TIME", "he sees 170.", "he sees 200."),
    "deadlock": ("TX-LOCKS", "Bob gets no answer.", "Bob gets error 40001."),
    "lost-update": ("TX-EPOCH", "returns ok, and the balance is 150.", "returns error 40001"),
    "two-leaders": ("PX-LEASE", "and gets 100.", "Every guarantee held."),
    "stalled-disk": ("PX-STALL", "He gets no answer.", "He gets 200."),
    "hasty-successor": ("PX-ABDICATE", "before that timestamp.", "after that timestamp."),
    "broken-link": ("NET-RELAY", "and gets no answer.", "and gets ok."),
    "two-owners": ("SH-SPLIT", "and gets the lock.", "and gets error 55P03."),
    "old-schema": ("SC-VERSIONED", "and finds 0.", "and finds 1."),
}


class Simulator(unittest.TestCase):
    def sim(self, *flags, status=0):
        done = subprocess.run([ISOCHRON, "sim", *flags], capture_output=True, encoding="utf-8")
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout


class PlaysTest(Simulator):
    def test_the_rule_decides_the_outcome_and_the_seed_does_not(self):
        for play, (rule, anomaly, right) in PLAYS.items():
            for seed in "12":
                with self.subTest(play=play, seed=seed):
                    self.assertIn(anomaly, self.sim("--show", rule, "--seeds", seed))
                    self.assertIn(right, self.sim("--scenario", play, "--seeds", seed, "--story"))

    def test_wound_wait_aborts_without_a_cycle(self):
        self.assertIn("commit returns error 40001", self.sim("--scenario", "wound", "--story"))

    def test_a_repeated_payment_is_made_once(self):
        self.assertIn("payment 7 exists", self.sim("--scenario", "lost-reply", "--story"))

    def test_the_picture_has_the_sentences_and_the_messages(self):
        path = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "story.svg")
        self.sim("--show", "TX-COMMIT-WAIT", "--svg", path)
        texts = set(xml.etree.ElementTree.parse(path).getroot().itertext())
        self.assertLessEqual({"She phones Bob and tells him.", "node 2", "Read", "200"}, texts)

    def test_a_failure_has_raw_events_only_on_request(self):
        flags = ("--without", "TT-BOUND")
        self.assertRegex(self.sim(*flags, status=1), r"\d\. TT-CONTAINS")
        self.assertNotIn("VIOLATION", self.sim(*flags, status=1))
        self.assertIn("VIOLATION", self.sim(*flags, "--verbose", status=1))

    def test_mistakes_are_refused(self):
        self.sim("--show", "NO-SUCH-RULE", status=2)
        self.sim("--show", "TX-LOCKS", "--json", status=2)
        self.sim("--show", "TX-LOCKS", "--svg", "/nonexistent/story.svg", status=2)


class RulesTest(Simulator):
    def test_every_rule_has_a_story(self):
        rules = [line.split()[0] for line in self.sim("--list").split("\n\n")[1].splitlines()[1:]]
        self.assertIn("TX-COMMIT-WAIT", rules)
        for rule in rules:
            with self.subTest(rule):
                # A seed of these scenarios takes at most a few tenths of a second.
                quick = "|".join([*PLAYS, "truetime", "truetime-liar", "paxos", "paxos-liar"])
                story = self.sim("--show", rule, "--seeds", "1-150")
                self.assertRegex(story, rf"^({quick}), seed \d+, without {rule}")

    def test_an_anomaly_in_a_history_is_told_by_its_clients(self):
        for scenario in ("append", "sql-append"):
            with self.subTest(scenario):
                story = self.sim("--show", "TX-SAFE-TIME", "--scenario", scenario)
                self.assertRegex(story, r"1\. Alice begins at [\d.]+ s and (reads|appends)")
                self.assertRegex(story, r"Alice +Bob .*cluster")
                self.assertNotIn("events", story)


if __name__ == "__main__":
    unittest.main()
