"""Lets PostgreSQL use Isochron through postgres_fdw. A second database of its own is the judge."""

import sys
import unittest

from databases import HAS_POSTGRESQL, isochron, postgresql

ISOCHRON = sys.argv.pop(1)

ROWS = 300
TABLES = {
    "keyed": ", PRIMARY KEY (id))",
    "paired": ", PRIMARY KEY (name, id))",
    "keyless": ")",
    # With several partitions, PostgreSQL's own ctid would be ambiguous.
    "parted": ", PRIMARY KEY (id)) PARTITION BY RANGE (id);"
              "CREATE TABLE part PARTITION OF parted DEFAULT",
}
# postgres_fdw sends neither random() nor a local table to the server, so these go row by row.
WRITES = """
UPDATE {t} SET n = n + 1 + floor(random()) WHERE id = 7 RETURNING *;
WITH u AS (UPDATE {t} t SET n = n + 10 FROM picked p WHERE p.id = t.id RETURNING 1)
    SELECT count(*) FROM u;
UPDATE {t} SET id = -id, name = name || floor(random()) WHERE id > 180;
UPDATE {t} t SET n = k.n + floor(random()) FROM keyed k WHERE k.id = t.id - 1 AND t.id = 8;
BEGIN; SAVEPOINT s; DELETE FROM {t} WHERE id < 9 + floor(random()) AND id > 0; ROLLBACK TO s;
DELETE FROM {t} t USING picked p WHERE p.id + 1 = t.id; COMMIT;
SELECT * FROM {t} ORDER BY id;
"""


@unittest.skipUnless(HAS_POSTGRESQL, "needs PostgreSQL")
class ForeignServer(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        [cls.node] = cls.enterClassContext(isochron(ISOCHRON, 1))
        cls.other = cls.enterClassContext(postgresql())
        cls.ours = cls.front_of(cls.node, "ours")
        cls.theirs = cls.front_of(cls.other, "theirs")

    @classmethod
    def front_of(cls, server, name):
        for table, rest in TABLES.items():
            server.psql(f"""CREATE TABLE {table} (id int, name text, n int {rest};
                INSERT INTO {table} SELECT g, md5(g::text), 0 FROM generate_series(1, {ROWS}) g;
                ANALYZE {table}""")
        front = cls.other.create(name)
        front.psql(f"""CREATE EXTENSION postgres_fdw;
            CREATE SERVER s FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1',
                port '{server.port}', dbname 'postgres', use_remote_estimate 'on');
            CREATE USER MAPPING FOR postgres SERVER s;
            IMPORT FOREIGN SCHEMA public FROM SERVER s INTO public;
            CREATE TABLE picked (id) AS VALUES (1), (1), (5); ANALYZE picked""")
        return front

    def test_writes(self):
        for table in TABLES:
            with self.subTest(table):
                script = WRITES.format(t=table)
                self.assertEqual(self.ours.psql(script), self.theirs.psql(script))

    def test_an_address_is_looked_up(self):
        for table in TABLES:
            with self.subTest(table), self.node.cursor() as cursor:
                cursor.execute("SELECT pg_stat_reset()")
                self.ours.psql(f"UPDATE {table} SET n = n + floor(random()) WHERE abs(id) < 20")
                cursor.execute("""SELECT (SELECT sum(seq_tup_read) FROM pg_stat_user_tables)
                                       + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes)""")
                self.assertLess(cursor.fetchone()[0], 2 * ROWS)

    def test_estimates(self):
        self.assertIn(" rows=1 width=4)",
                      self.ours.psql("EXPLAIN SELECT n FROM keyed WHERE id = 9"))

    def test_other_sessions_keep_their_forms(self):
        query = "SELECT ctid FROM keyed WHERE id = 9"
        with self.node.cursor() as cursor:
            for mode in ("auto", "auto", "auto", "on", "on", "on", "auto"):
                cursor.execute(f"SET isochron.postgres_fdw = {mode}")
                cursor.execute(query)
                self.assertEqual(cursor.fetchone() == (9,), mode == "auto")
                cursor.execute(f"EXPLAIN {query}")
                self.assertEqual("cost=" in cursor.fetchone()[0], mode == "on")

    def test_the_server_knows_its_address(self):
        with self.node.cursor() as cursor:
            cursor.execute("SELECT inet_server_addr(), inet_server_port()")
            self.assertEqual(cursor.fetchone(), ("127.0.0.1", self.node.port))

    def test_each_decrypts_what_the_other_encrypts(self):
        self.other.psql("CREATE EXTENSION pgcrypto")
        text = "".join(f"line {n} ä\n" for n in range(3000))
        with self.node.cursor() as ours, self.other.cursor() as theirs:
            for options in ("", "cipher-algo=aes256, compress-algo=1, unicode-mode=1",
                            "cipher-algo=3des, s2k-mode=0, s2k-digest-algo=md5",
                            "compress-algo=2, convert-crlf=1, s2k-count=1025"):
                for writer, reader in ((ours, theirs), (theirs, ours)):
                    writer.execute("SELECT pgp_sym_encrypt(%s, 'pw', %s)", (text, options))
                    reader.execute("SELECT pgp_sym_decrypt(%s, 'pw', %s)",
                                   (writer.fetchone()[0], options))
                    self.assertEqual(reader.fetchone()[0], text, options)


if __name__ == "__main__":
    unittest.main()
