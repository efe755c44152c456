"""Backs up to a small S3 server that throttles, locks, refuses and lists as real stores do.

Usage: stores_test.py ISOCHRON [TEST...]
"""

import base64
import hashlib
import os
import re
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote, urlsplit

from backup_test import Case
from node_process import free_port, until


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def log_message(self, *_):
        pass

    def setup(self):
        super().setup()
        self.server.connections += 1

    def reply(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def refusal(self, key, body):
        store = self.server
        if "/north-2/s3/" not in self.headers["Authorization"]:
            return 400, "AuthorizationHeaderMalformed", "<Region>north-2</Region>"
        if self.headers["x-amz-security-token"] != store.token:
            return 400, "ExpiredToken", "<Message>The token is too old.</Message>"
        md5 = base64.b64encode(hashlib.md5(body).digest()).decode()
        if self.command == "PUT" and self.headers["Content-MD5"] != md5:
            return 400, "InvalidRequest", ""  # The bucket has Object Lock.
        if self.command == "DELETE" and not store.deletes:
            return 403, "AccessDenied", ""
        if store.throttles and key.endswith(".data"):
            return 503, "SlowDown", ""
        if self.command == "GET" and key and key not in store.files:
            return 404, "NoSuchKey", ""
        return None

    def details(self, _key):
        """Returns what a listing says about a file besides its name."""
        return ""

    def listing(self, query):
        """Has the first version of ListObjects, no delimiter, and three keys on a page."""
        keys = sorted(key for key in list(self.server.files)
                      if key.startswith(query["prefix"]) and key > query.get("marker", ""))
        entries = "".join(f"<Contents><Key>{key}</Key>{self.details(key)}</Contents>"
                          for key in keys[:3])
        more = f"<IsTruncated>{str(len(keys) > 3).lower()}</IsTruncated>"
        return f"<ListBucketResult>{more}{entries}</ListBucketResult>".encode()

    def handle_request(self):
        store = self.server
        store.requests += 1
        url = urlsplit(self.path)
        store.hosts.add(self.headers["Host"].partition(":")[0])
        path = url.path if self.headers["Host"].startswith("bucket.") else url.path[7:]
        key = unquote(path[1:])
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        if refused := self.refusal(key, body):
            status, code, rest = refused
            self.reply(status, f"<Error><Code>{code}</Code>{rest}</Error>".encode())
        elif self.command == "PUT":
            store.files[key] = body
            self.reply(200)
        elif self.command == "DELETE":
            store.files.pop(key, None)
            self.reply(204)
        else:
            query = dict(parse_qsl(url.query, keep_blank_values=True))
            self.reply(200, store.files[key] if key else self.listing(query))

    do_GET = do_PUT = do_DELETE = handle_request


class Stores(Case):
    def setUp(self):
        super().setUp()
        port = free_port()
        self.store = ThreadingHTTPServer(("127.0.0.1", port), Handler)
        vars(self.store).update(files={}, token=None, deletes=True, throttles=False, hosts=set(),
                                connections=0, requests=0)
        threading.Thread(target=self.store.serve_forever, daemon=True).start()
        self.addCleanup(self.store.server_close)
        self.addCleanup(self.store.shutdown)
        self.keys = self.folder / "credentials"
        os.environ["AWS_SHARED_CREDENTIALS_FILE"] = str(self.keys)
        self.new_cluster()
        self.sql("CREATE TABLE t AS SELECT 1 AS n")
        self.place = f"s3://bucket/x?endpoint=http://localhost:{port}"
        self.variables |= {"AWS_ACCESS_KEY_ID": "tester", "AWS_SECRET_ACCESS_KEY": "pencil",
                           "AWS_DEFAULT_REGION": "north-2"}

    def job(self, number):
        return self.sql(f"SELECT state, error FROM isochron.jobs WHERE id = {number}")

    def check_restore(self, expected):
        self.restore("--table", "t", "--into-schema", "old")
        self.assertEqual(expected, self.sql("SELECT sum(n) FROM old.t"))

    def test_a_locked_bucket_with_a_temporary_key_that_may_not_delete(self):
        self.place += "&style=virtual"
        self.store.token, self.store.deletes = "of today", False
        self.variables |= {"AWS_REGION": "south-1", "AWS_SESSION_TOKEN": "of yesterday"}
        self.assertIn("the bucket is in the region north-2", self.backup(status=1))
        del self.variables["AWS_REGION"]
        self.assertIn("ExpiredToken: The token is too old", self.backup(status=1))
        self.variables["AWS_SESSION_TOKEN"] = "of today"
        for _ in range(3):
            self.sql("INSERT INTO t VALUES (1)")
            self.backup("--incremental")
        self.check_restore("4")
        self.assertIn("once the session token expires", self.backup("--every", "1h"))
        self.assertEqual({"bucket.localhost"}, self.store.hosts)
        self.assertLess(self.store.connections * 10, self.store.requests)

    def test_a_job_waits_for_its_store_and_for_a_new_key(self):
        def write_key(token):
            self.keys.write_text("[other]\naws_session_token = foreign\n[default]\n"
                                 "aws_access_key_id = tester\naws_secret_access_key=pencil\n"
                                 f"aws_session_token = {token}\n")

        del self.variables["AWS_ACCESS_KEY_ID"], self.variables["AWS_SECRET_ACCESS_KEY"]
        write_key("first")
        self.store.token = "first"
        earlier = self.place.replace("/x?", "/earlier?") + "&region=north-2"
        self.sql(f"SELECT isochron.backup('{earlier}')")
        self.store.throttles = True
        jobs = [self.backup("--detached"),
                self.sql(f"SELECT isochron.restore('{earlier}', tables => '{{t}}', "
                         "into_schema => 'waited', detached => true)")]
        until("the jobs' wait", lambda: all(
            re.match(r"running\|.*503 SlowDown", self.job(number)) for number in jobs), 0.5)
        seen = self.store.requests
        self.store.token, self.store.throttles = "second", False
        until("a request with the old key", lambda: self.store.requests > seen)
        write_key("second")
        self.sql(*(f"SELECT isochron.await_job({number})" for number in jobs))
        self.assertEqual("1", self.sql("TABLE waited.t"))
        # Each of the two places has one folder, so the backup that waited did not begin again.
        self.assertEqual(2, len({key.split("/")[1] for key in self.store.files if "-full" in key}))
        self.check_restore("1")


if __name__ == "__main__":
    unittest.main()
