"""Runs the plays of `isochron sim`, and `--show` for every rule."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree

ISOCHRON = sys.argv.pop(1)
ROOT = pathlib.Path(__file__).parents[2]
MOMENTS = (ROOT / "simulation/protocol/story/moments.txt").read_text()

# For each play: its rule, and what a client sees without and with the rule.
PLAYS = {
    "drifting-clock": ("TT-BOUND", "is outside the interval.", "Every guarantee held."),
    "vague-reading": ("TT-INTERSECT", "a far narrower interval.", "Every guarantee held."),
    "step-back": ("TT-MONOTONE", "has the lower timestamp.", "Every guarantee held."),
    "lying-clock": ("TT-CONTRADICTION", "stays in use.", "no timestamp"),
    "late-accept": ("PX-PROMISE", "Alice got ok", "Refuse  (ballot 1.1: too low; promised 2.2)"),
    "minority": ("PX-QUORUM", "Alice got ok", "Alice got an error"),
    "inherited-value": ("PX-ADOPT", "Node 2 has a no-op there.", "Node 2 has x=1 there."),
    "beyond-the-lease": ("PX-WITHIN-LEASE", "changes the snapshot", "It refuses"),
    "fast-clock": ("PX-CEILING", "changes the snapshot", "Every guarantee held."),
    "backward-log": ("PX-MONOTONE", "has the lower timestamp", "Every guarantee held."),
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

    def listed(self, section):
        """Returns the first two words of each line in a section of --list."""
        lines = self.sim("--list").split("\n\n")[section].splitlines()[1:]
        return dict(line.split()[:2] for line in lines)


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

    def test_every_rule_of_the_protocol_is_shown(self):
        protocol = "".join(page.read_text() for page in ROOT.glob("docs/internals/protocol*.md"))
        rules = re.findall(r"^[-|] \*\*(\S+)\*\*", protocol, re.MULTILINE)
        outside = re.findall(r"^(\S+) none$", MOMENTS, re.MULTILINE)
        self.assertCountEqual(rules, [*self.listed(1), *self.listed(3), *outside])
        self.assertIn("TX-EXISTS: An existence lock", self.sim("--show", "TX-EXISTS"))

    def test_every_play_passes_with_all_rules(self):
        self.sim("--scenario", ",".join(self.listed(2)), "--seeds", "1")

    def test_the_diagram_has_the_timestamps_that_cause_a_stale_read(self):
        story = self.sim("--show", "TX-COMMIT-WAIT")
        commit, earliest, read = (
            float(re.search(before + r"([\d.]+)", story)[1])
            for before in ("commit row 1 .*timestamp ", r"ok  \(clock \[", "Read .*; at ")
        )
        self.assertLess(earliest, commit)
        self.assertLess(read, commit)

    def test_the_diagram_has_leases_logs_and_late_arrivals(self):
        story = self.sim("--show", "PX-PROMISE")
        self.assertRegex(story, r"(?s)node 1 still counts its own.*Accept  \(arrives; sent at")
        self.assertRegex(story, r"node 1 +x=1 \(1.1\)\n +node 2 +no-op \(2.2\)\n")

    def test_a_slow_message_has_the_steepest_arrow(self):
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "story.svg")
        self.sim("--show", "PX-PROMISE", "--svg", path)
        arrows = re.findall(r"'arrow' d='M\d+ (\d+)L\d+ (\d+)'", path.read_text())
        drops = sorted(int(end) - int(start) for start, end in arrows)
        self.assertGreater(drops[-1], 3 * drops[-2])
        self.assertGreater(drops[-2], 0)

    def test_a_failure_has_raw_events_only_on_request(self):
        flags = ("--without", "TT-BOUND")
        self.assertRegex(self.sim(*flags, status=1), r"\d\. TT-CONTAINS")
        self.assertNotIn("VIOLATION", self.sim(*flags, status=1))
        self.assertIn("VIOLATION", self.sim(*flags, "--verbose", status=1))

    def test_mistakes_are_refused(self):
        self.sim("--show", "NO-SUCH-RULE", status=2)
        self.sim("--show", "TX-LOCKS", "--json", status=2)
        self.sim("--show", "TX-LOCKS", "--svg", "/nonexistent/story.svg", status=2)
        self.sim("--show", "PX-ADOPT", "--html", "/nonexistent/story.html", status=2)
        self.sim("--scenario", "paxos", "--at", "soon", status=2)
        self.sim("--scenario", "election", "--at", "1s", status=2)
        self.sim("--without", "TX-EXISTS", status=2)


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

    def test_every_rule_without_a_switch_is_seen_at_work(self):
        cues = dict(re.findall(r"^([A-Z]\S+) \S+ (.+)", MOMENTS, re.MULTILINE))
        for rule in self.listed(3):
            with self.subTest(rule):
                story = self.sim("--show", rule, "--seeds", "1-40")
                self.assertIn(f"the moment of {cues[rule]}" if rule in cues else "held.", story)

    def test_an_anomaly_in_a_history_is_told_by_its_clients(self):
        for scenario in ("append", "sql-append"):
            with self.subTest(scenario):
                story = self.sim("--show", "TX-SAFE-TIME", "--scenario", scenario)
                self.assertRegex(story, r"1\. Alice begins at [\d.]+ s and (reads|appends)")
                self.assertRegex(story, r"Alice +Bob .*cluster")
                self.assertNotIn("events", story)


if __name__ == "__main__":
    unittest.main()
