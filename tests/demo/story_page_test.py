"""Steps through the pages of `isochron sim --html` in headless Chromium."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from browser_test import DRIVER, FLAGS, ISOCHRON, Service, webdriver
from node_process import until

# Steps to the end of the story, and returns the words of each step.
WALK = """
const words = [];
for (let left = position.max - position.value; left > 0; --left) {
  next.click();
  words.push(step.textContent);
}
return words;
"""


class StoryPageTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        options = webdriver.ChromeOptions()
        for flag in FLAGS.split() + (["--no-sandbox"] if os.geteuid() == 0 else []):
            options.add_argument(flag)
        cls.page = webdriver.Chrome(service=Service(DRIVER), options=options)
        cls.addClassCleanup(cls.page.quit)

    def tearDown(self):
        self.assertEqual(self.page.get_log("browser"), [])

    def open(self, *flags):
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "story.html")
        subprocess.run([ISOCHRON, "sim", "--html", path, *flags], check=True, capture_output=True)
        self.assertNotRegex(path.read_text("utf-8"), r"https?:|src=")
        self.page.get(path.as_uri())

    def find(self, selector):
        return self.page.find_elements("css selector", selector)

    def text(self, selector):
        return self.find(selector)[0].get_attribute("textContent")

    def press(self, *keys):
        webdriver.ActionChains(self.page).send_keys(*keys).perform()

    def test_an_election_is_stepped_message_by_message(self):
        self.open()
        story = (
            "node 1 sends Prepare to node 2, node 3", "It promises ballot 1.1", "wins ballot 1.1",
            "It accepts x=1 in slot 2", "node 1: crashes", "node 2: wins ballot 2.2", "The end",
        )
        self.assertRegex(" ".join(self.page.execute_script(WALK)), ".*".join(story))
        self.assertIn("leader", self.text("[data-node='2']"))
        self.assertEqual(len(self.find(".entry.solid")), 12)
        self.press(webdriver.Keys.HOME)
        self.assertEqual(self.find(".entry"), [])

    def test_each_story_has_its_question_and_leads_to_the_next(self):
        self.open()
        asked = [option.get_attribute("textContent") for option in self.find("#story option")]
        self.assertIn("Can Bob see half of a transfer? (without TX-SAFE-TIME)", asked)
        self.assertIn("Can Bob miss a write that Alice has told him of? (with all rules)", asked)
        self.find("#skip")[0].click()
        self.assertEqual(self.text("#title"), "duel, seed 1, with all rules")
        listed = subprocess.run([ISOCHRON, "sim", "--list"], capture_output=True, text=True).stdout
        plays = [line.split()[0] for line in listed.split("\n\n")[2].splitlines()[1:]]
        self.assertCountEqual(re.findall(r"\n  '([\w-]+)': '.+\?',", self.page.page_source), plays)

    def test_it_plays_pauses_and_steps_back(self):
        self.open("--scenario", "duel")
        self.press(" ")
        until("two steps", lambda: int(self.text("#count").split()[0]) >= 2, every=0.1)
        self.press(" ")
        self.assertEqual(self.text("#play"), "Play")
        paused = int(self.text("#count").split()[0])
        self.press(webdriver.Keys.LEFT)
        self.assertEqual(int(self.text("#count").split()[0]), paused - 1)

    def test_a_rule_is_shown_off_and_on(self):
        self.open("--show", "PX-ADOPT")
        self.press(webdriver.Keys.END)
        self.assertIn("PX-ONE-VALUE", self.text("#sentence.bad"))
        self.assertEqual(len(self.find(".clash")), 3)
        self.press(webdriver.Keys.RIGHT, webdriver.Keys.END)
        self.assertEqual(self.text("#sentence"), "Every guarantee held.")
        self.assertEqual(self.find(".clash"), [])

    def test_transactions_and_clocks_play_too(self):
        for rule, words in (("TX-2PC", "sends Resolve"), ("TT-BOUND", "loses its time server")):
            self.open("--show", rule)
            self.assertIn(words, " ".join(self.page.execute_script(WALK)))

    def test_a_long_run_is_filmed_around_a_moment(self):
        self.open("--scenario", "paxos", "--at", "3s")
        self.assertLess(float(self.text("#time").split()[2]), 3)
        self.press(webdriver.Keys.END)
        self.assertGreater(float(self.text("#time").split()[2]), 3)


if __name__ == "__main__":
    unittest.main()
