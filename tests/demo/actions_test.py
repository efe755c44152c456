"""Calls the console's actions over HTTP: its guards, its logins and its SQL session."""

import concurrent.futures
import contextlib
import http.client
import json
import sys
import tempfile
import unittest

from node_process import LIMIT, Node, until

ISOCHRON = sys.argv.pop(1)
PROXY = {"X-Forwarded-For": "192.0.2.1"}


class ActionsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node(ISOCHRON, cls.enterClassContext(tempfile.TemporaryDirectory()), 1)
        cls.addClassCleanup(cls.node.end)
        cls.node.start("--shards", "1")
        cls.node.sql("CREATE TABLE t (id int PRIMARY KEY)")

    def setUp(self):
        self.token = ""
        self.token = self.post("login")[1]["token"]

    def request(self, method, path, body=None, headers=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.node.ports[2], timeout=LIMIT)
        with contextlib.closing(connection):
            usual = {"Content-Type": "application/json", "X-Isochron-Token": self.token}
            connection.request(method, path, body, usual | (headers or {}))
            response = connection.getresponse()
            return response.status, response.read()

    def post(self, action, headers=None, **fields):
        status, body = self.request("POST", f"/console/{action}", json.dumps(fields), headers)
        return status, json.loads(body)

    def test_an_ended_session_loses_its_transaction_and_is_told_so(self):
        self.post("sql", text="BEGIN; INSERT INTO t VALUES (77)")
        end = (
            "SELECT isochron.terminate_session(node, session) FROM isochron.sessions"
            " WHERE query LIKE 'BEGIN%(77)'"
        )
        self.assertEqual(self.post("query", text=end)[1]["results"][0]["rows"], [["t"]])
        reply = self.post("sql", text="INSERT INTO t VALUES (78)", in_transaction="true")[1]
        self.assertEqual((reply["error"]["sqlstate"], reply["in_transaction"]), ("57P01", False))
        self.assertEqual(self.node.sql("SELECT id FROM t WHERE id IN (77, 78) FOR UPDATE"), [])

    def test_a_request_from_another_page_changes_nothing(self):
        for headers, status in (
            ({"X-Isochron-Token": ""}, 401),
            ({"X-Isochron-Token": self.token[::-1]}, 401),
            ({"Origin": "http://other.example"}, 403),
            ({"Origin": "null"}, 403),
            ({"Content-Type": "text/plain"}, 403),
            ({"Host": "other.example", "Origin": "http://other.example"}, 403),
            ({"Host": "127.0.0.1.other.example"}, 403),
            (PROXY, 401),
        ):
            with self.subTest(headers):
                self.assertEqual(self.post("sql", headers, text="DROP TABLE t")[0], status)
                self.assertEqual(self.post("views", headers, names="nodes")[0], status)
        self.assertEqual(self.post("login", {"Host": "other.example"})[0], 403)
        self.assertEqual(self.request("GET", "/console/sql")[0], 405)
        self.assertEqual(self.node.sql("SELECT count(*) FROM t"), ["0"])

    def test_a_proxied_user_needs_the_password_of_a_role_that_may_log_in(self):
        self.node.sql("CREATE ROLE ada LOGIN PASSWORD 'right'; CREATE ROLE off PASSWORD 'right'")
        for user, password in (("ada", ""), ("ada", "wrong"), ("off", "right"), ("no", "right")):
            self.assertEqual(self.post("login", PROXY, user=user, password=password)[0], 401)
        self.token = self.post("login", PROXY, user="ada", password="right")[1]["token"]
        _, reply = self.post("sql", PROXY, text="SELECT current_user")
        self.assertEqual(reply["results"][0]["rows"], [["ada"]])
        self.post("logout")
        self.assertEqual(self.post("node")[0], 401)

    def test_each_action_follows_the_rights_of_the_role_and_ends_with_it(self):
        self.node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
        self.addCleanup(self.node.end)
        self.node.start("--shards", "1", "--experiments", "--enforce-rights")
        self.node.sql("CREATE ROLE ada LOGIN PASSWORD 'right'")
        self.assertEqual(self.post("login", user="nobody")[0], 401)
        self.token = self.post("login", PROXY, user="ada", password="right")[1]["token"]

        def shown():
            names = "nodes,shards,sessions,slow_statements,locks,lock_waits,transactions"
            views = self.post("views", PROXY, names=names)[1]
            return {name for name, rows in views.items() if rows is not None}

        self.assertTrue(self.post("node", PROXY)[1]["enforces_rights"])
        until("only the nodes are shown", lambda: shown() == {"nodes"})
        self.assertEqual(self.post("experiment", PROXY, name="cut_off", node="1")[0], 403)
        _, reply = self.post("sql", PROXY, text="SELECT isochron.drain(1)")
        self.assertEqual(reply["error"]["sqlstate"], "42501")
        self.node.sql("GRANT pg_monitor TO ada")
        until("a monitor sees all views", lambda: len(shown()) == 7)
        self.node.sql("DROP ROLE ada; CREATE ROLE ada LOGIN SUPERUSER PASSWORD 'right'")
        until("the login ends", lambda: self.post("node", PROXY)[0] == 401)
        self.assertEqual(self.post("sql", PROXY, text="SELECT 1")[0], 401)

    def test_malformed_requests_are_refused(self):
        for body in ("", "[]", '{"text": 1}', '{"text": "\\u0000"}', "[" * 50_000 + "]" * 50_000):
            self.assertEqual(self.request("POST", "/console/sql", body)[0], 400, body[:20])
        too_long = {"Content-Length": "1000000"}
        self.assertEqual(self.request("POST", "/console/sql", None, too_long)[0], 400)
        self.assertEqual(self.post("views", names="nodes,nosuch")[0], 400)

    def test_experiments_need_their_flag(self):
        self.assertEqual(self.post("experiment", name="kill", node="1")[0], 403)
        for function in ("set_epsilon", "set_offset", "cut_off"):
            with self.assertRaisesRegex(RuntimeError, "without --experiments"):
                self.node.sql(f"SELECT isochron.{function}(1, '5ms')")

    def test_a_statement_of_a_lost_transaction_does_not_run(self):
        _, reply = self.post("sql", text="BEGIN; INSERT INTO t VALUES (1)")
        self.assertTrue(reply["in_transaction"])
        self.post("reset")
        status, _ = self.post("sql", text="INSERT INTO t VALUES (2)", in_transaction="true")
        self.assertEqual((status, self.node.sql("SELECT count(*) FROM t")), (409, ["0"]))

    def test_the_session_changes_its_database_only_between_transactions(self):
        def run(database, text, **fields):
            _, reply = self.post("sql", database=database, text=text, **fields)
            return reply["error"]["sqlstate"] if "error" in reply else reply["results"][-1]["rows"]

        self.assertEqual(run("shop", "SELECT 1"), "3D000")
        self.node.sql("CREATE DATABASE shop")
        for name in ("postgres", "isochron", "shop"):
            self.assertEqual(run(name, "SELECT current_database()"), [[name]])
        self.assertEqual(run("shop", "SELECT * FROM t"), "42P01")
        run("shop", "BEGIN")
        self.assertEqual(run("isochron", "SELECT 1", in_transaction="true"), "25001")
        self.assertEqual(run("shop", "SELECT 1", in_transaction="true"), [["1"]])

    def test_no_console_leaves_only_monitoring(self):
        self.node = Node(ISOCHRON, self.enterContext(tempfile.TemporaryDirectory()), 1)
        self.addCleanup(self.node.end)
        self.node.start("--shards", "1", "--no-console")
        self.assertEqual(self.request("GET", "/")[0], 404)
        self.assertIn(self.request("POST", "/console/login", "{}")[0], (404, 405))
        self.assertEqual(self.request("GET", "/metrics")[0], 200)

    def test_a_long_result_is_counted_in_full(self):
        (result,) = self.post("sql", text="SELECT generate_series(1, 2500)")[1]["results"]
        self.assertEqual((len(result["rows"]), result["count"]), (1000, 2500))

    def start_sleeping(self):
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        running = pool.submit(self.post, "sql", text="SELECT pg_sleep(600)")
        asleep = "SELECT 1 FROM isochron.sessions WHERE state = 'active' AND query LIKE '%(600)'"
        until("the statement", lambda: self.node.sql(asleep))
        return running

    def test_a_statement_can_be_cancelled(self):
        running = self.start_sleeping()
        self.assertEqual(self.post("sql", text="SELECT 1")[0], 400)
        self.post("cancel")
        self.assertEqual(running.result()[1]["error"]["sqlstate"], "57014")

    def test_the_node_stops_during_a_statement_and_forgets_its_tokens(self):
        self.start_sleeping()
        self.assertEqual(self.node.stop(), 0)
        self.node.start()
        self.assertEqual(self.post("node")[0], 401)

    def test_slow_statements_are_listed_without_passwords(self):
        self.node.sql("SELECT pg_sleep(0.15); CREATE ROLE slow PASSWORD 'hidden'")
        self.assertIn(
            "SELECT pg_sleep(0.15); CREATE ROLE slow PASSWORD ...",
            self.node.sql("SELECT query FROM isochron.slow_statements WHERE duration >= '150ms'"),
        )


if __name__ == "__main__":
    unittest.main()
