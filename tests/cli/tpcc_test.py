"""A small run of `isochron tpcc` keeps the tables consistent, and the checks find spoilt ones.

Usage: tpcc_test.py ISOCHRON
"""

import json
import os
import subprocess
import sys
import tempfile
import unittest

from layout import keep_apart
from node_process import LIMIT, Node

ISOCHRON = os.path.abspath(sys.argv.pop(1))
SIZE = ["--warehouses=2", "--items=200", "--customers=10"]


def add(table, column, where):
    """Returns a statement that spoils a number, and one that mends it."""
    return [f"UPDATE tpcc.{table} SET {column} = {column} {sign} 1 WHERE {where}" for sign in "+-"]


CUSTOMER = "(c_w_id, c_d_id, c_id) = (2, 3, 4)"
ORDER = "(o_w_id, o_d_id, o_id) = (2, 3, 9)"
LINE = "(ol_w_id, ol_d_id, ol_o_id, ol_number) = (2, 3, 9, 1)"
# Each fault of a new database, its repair, and the conditions that it breaks.
FAULTS = [
    (*add("warehouse", "w_ytd", "w_id = 2"), [1, 8]),
    (*add("district", "d_ytd", "(d_w_id, d_id) = (2, 3)"), [1, 9]),
    (*add("district", "d_next_o_id", "(d_w_id, d_id) = (2, 3)"), [2]),
    (
        "DELETE FROM tpcc.new_order WHERE (no_w_id, no_d_id, no_o_id) = (2, 3, 9)",
        "INSERT INTO tpcc.new_order VALUES (2, 3, 9)",
        [3, 5, 11],
    ),
    (*add("orders", "o_ol_cnt", ORDER), [4, 6, 7]),
    (
        f"UPDATE tpcc.order_line SET ol_delivery_d = now() WHERE {LINE}",
        f"UPDATE tpcc.order_line SET ol_delivery_d = NULL WHERE {LINE}",
        [7, 10, 12],
    ),
    (*add("history", "h_amount", "(h_c_w_id, h_c_d_id, h_c_id) = (2, 3, 4)"), [8, 9, 10]),
    (*add("customer", "c_ytd_payment", CUSTOMER), [12]),
    (*add("stock", "s_ytd", "(s_w_id, s_i_id) = (2, 7)"), [13]),
]


class Tpcc(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.node = Node(ISOCHRON, folder, 1, clock="fixed:50us")
        cls.addClassCleanup(cls.node.end)
        cls.node.start("--replicas", "1")

    def command(self, *arguments):
        return subprocess.run(
            [ISOCHRON, "tpcc", "--at", self.node.sql_address, *arguments],
            capture_output=True, text=True, timeout=5 * LIMIT, check=False,
        )

    def result(self, *arguments, status=0):
        done = self.command("--json", *arguments)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return json.loads(done.stdout)

    def test_every_transaction_keeps_the_conditions_at_each_level(self):
        self.result("load", *SIZE)
        keep_apart(self.node.sql, "tpcc.district", "tpcc.stock", "tpcc.order_line")
        for level in ("serializable", "repeatable-read", "read-committed"):
            missing = {"new_order", "payment", "order_status", "delivery", "stock_level"}
            while missing:
                kinds = self.result("run", "--isolation", level, "--duration=500ms")["kinds"]
                missing -= {kind for kind in kinds if kinds[kind]["count"] > 0}
        self.assertIn("All consistency conditions hold", self.command("check").stdout)

    def test_texts_keep_the_conditions(self):
        result = self.result("load", "run", "check", *SIZE, "--texts", "--duration=500ms")
        self.assertGreater(result["transactions"], 0)

    def test_each_condition_finds_its_fault(self):
        self.assertEqual(self.result("load", "check", *SIZE)["violated"], [])
        self.assertEqual({n for *_, broken in FAULTS for n in broken}, set(range(1, 14)))
        for spoil, mend, broken in FAULTS:
            self.node.sql(spoil)
            self.assertEqual(self.result("check", status=1)["violated"], broken, spoil)
            self.node.sql(mend)

        self.node.sql(FAULTS[1][0])
        self.assertIn("district 3 of warehouse 2 is off by 1.00", self.command("check").stdout)

        # The payments succeed, but their history is lost.
        self.node.sql(
            "CREATE FUNCTION forget() RETURNS trigger LANGUAGE plpgsql AS"
            " 'BEGIN DELETE FROM tpcc.history WHERE h_data = NEW.h_data; RETURN NULL; END';"
            "CREATE TRIGGER forget AFTER INSERT ON tpcc.history FOR EACH ROW"
            " EXECUTE FUNCTION forget()"
        )
        while True:
            result = json.loads(self.command("run", "--json", "--duration=200ms").stdout)
            if result["kinds"]["payment"]["count"] > 0:
                break
        self.assertIn("payment were acknowledged", result["evidence"][0])

    def test_bad_input_gets_one_sentence(self):
        self.node.sql("DROP SCHEMA IF EXISTS tpcc CASCADE")
        for arguments, said in [
            (["run"], "run the step load first"),
            (["lod"], "lod"),
            (["--warehouses=0"], "--warehouses is from 1"),
            (["--isolation=snapshot"], "snapshot"),
            (["--duration=soon"], "soon"),
        ]:
            done = self.command(*arguments)
            self.assertEqual((done.returncode, done.stderr.count("\n")), (2, 1), done.stderr)
            self.assertIn(said, done.stderr)


if __name__ == "__main__":
    unittest.main()
