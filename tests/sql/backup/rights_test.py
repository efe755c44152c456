"""A restore and a recovered table give nobody more than they had then and have now.

Usage: rights_test.py ISOCHRON [TEST...]
"""

import unittest

from backup_test import Case


class RightsCase(Case):
    def as_role(self, role, text, on="isochron"):
        return self.sql(f"SET ROLE {role}", text, on=on)

    def refuse(self, role, text, on="isochron"):
        self.assertIn("permission denied", self.sql(f"SET ROLE {role}", text, on=on, status=1))

    def acl(self, table, on="isochron"):
        return self.sql(f"SELECT relacl FROM pg_class WHERE oid = '{table}'::regclass", on=on)

    def owner(self, table):
        return self.sql(f"SELECT relowner::regrole FROM pg_class WHERE oid = '{table}'::regclass")

    def assert_names(self, result, *notes):
        for note in notes:
            self.assertIn(note, result)


class Returns:
    """The cases that a restore and a recovery share. mark() chooses the time to return to."""

    def test_privileges_and_policies(self):
        self.sql("""
            CREATE ROLE ada NOSUPERUSER; CREATE ROLE ben; CREATE ROLE cem; CREATE ROLE late;
            CREATE SCHEMA old; GRANT USAGE ON SCHEMA old TO PUBLIC;
            CREATE TABLE t (n int, ssn text); GRANT SELECT, INSERT ON t TO ada WITH GRANT OPTION;
            GRANT SELECT ON t TO ben; GRANT SELECT (n, ssn) ON t TO cem;
            CREATE TABLE opened (who text); CREATE TABLE mended (who text);
            CREATE TABLE fenced (who text); CREATE TABLE unfit (who text);
            INSERT INTO opened VALUES ('ada'), ('ben'); INSERT INTO mended TABLE opened;
            INSERT INTO fenced TABLE opened; INSERT INTO unfit TABLE opened;
            GRANT SELECT ON opened, mended, fenced, unfit TO PUBLIC;
            ALTER TABLE mended ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON mended USING (true);
            ALTER TABLE fenced ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON fenced USING (true);
            CREATE ROLE temps ROLE cem; CREATE POLICY few ON fenced AS RESTRICTIVE TO temps
              USING (false); INSERT INTO fenced VALUES ('cem');
            CREATE SCHEMA hidden; GRANT USAGE ON SCHEMA hidden TO ada;
            CREATE TABLE hidden.h AS SELECT 1 AS n; GRANT SELECT ON hidden.h TO PUBLIC, ada""")
        self.mark()
        self.sql("""
            REVOKE INSERT ON t FROM ada; REVOKE GRANT OPTION FOR SELECT ON t FROM ada;
            REVOKE SELECT ON t FROM ben; REVOKE SELECT (ssn) ON t FROM cem;
            GRANT SELECT ON t TO late; GRANT ada TO late; ALTER TABLE t SET (audit = 'all');
            ALTER TABLE opened ENABLE ROW LEVEL SECURITY;
            CREATE POLICY own ON opened USING (who = current_user);
            ALTER POLICY p ON mended USING (who = current_user); REVOKE temps FROM cem;
            CREATE POLICY own ON fenced AS RESTRICTIVE USING (who = current_user);
            ALTER TABLE unfit ADD shown bool, ENABLE ROW LEVEL SECURITY;
            CREATE POLICY p ON unfit USING (true);
            CREATE POLICY shown ON unfit AS RESTRICTIVE USING (shown)""")
        tables = ["t", "opened", "mended", "fenced", "unfit"]
        copied = self.bring_back(*tables, "hidden.h", into="old")
        self.sql("DROP TABLE " + ", ".join(tables))
        for schema, result in (("old", copied), ("public", self.bring_back(*tables))):
            self.assertEqual("{isochron=arwdDxt/isochron,ada=r/isochron}", self.acl(f"{schema}.t"))
            self.assertEqual("", self.as_role("cem", f"SELECT n FROM {schema}.t"))
            self.refuse("cem", f"SELECT ssn FROM {schema}.t")
            for table, rows in zip(tables[1:], ["ben", "", "ben", ""]):
                self.assertEqual(rows, self.as_role("ben", f"TABLE {schema}.{table}"), table)
            self.assertEqual("", self.as_role("cem", f"TABLE {schema}.fenced"))
            self.assert_names(
                result, f'left out SELECT on table "{schema}.t" for role "ben"',
                "the grant option of SELECT", 'left out SELECT on column "ssn"', "has the auditing",
                'role "late" is a member of role "ada"', "row level security that was enabled",
                f'left out policy "p" on table "{schema}.mended"', 'the newer policy "shown"')
        self.refuse("ben", "TABLE old.h")
        self.assertEqual("1", self.as_role("ada", "TABLE old.h"))
        self.assertIn('"old.h" for PUBLIC, because its new schema', copied)

        # A table that has taken the name limits a copy too.
        self.sql("REVOKE SELECT ON t FROM ada", "CREATE SCHEMA again")
        self.bring_back("t", into="again")
        self.assertEqual("{isochron=arwdDxt/isochron}", self.acl("again.t"))

    def test_owners_and_roles(self):
        self.sql("""
            CREATE ROLE gone NOSUPERUSER; CREATE ROLE left_over; CREATE ROLE heir;
            CREATE ROLE risen; CREATE ROLE renamed; CREATE ROLE reader;
            CREATE FUNCTION who() RETURNS text SECURITY DEFINER RETURN current_user::text;
            CREATE FUNCTION who2() RETURNS text SECURITY DEFINER RETURN current_user::text;
            CREATE FUNCTION shut() RETURNS int SECURITY DEFINER RETURN 1;
            CREATE FUNCTION positive(n int) RETURNS bool IMMUTABLE RETURN n > 0;
            ALTER FUNCTION who OWNER TO gone; ALTER FUNCTION who2 OWNER TO risen;
            CREATE TABLE t (a text DEFAULT who(), b text DEFAULT who2(),
                            n int DEFAULT shut() CHECK (positive(n)));
            INSERT INTO t DEFAULT VALUES;
            GRANT SELECT ON t TO renamed, reader; ALTER TABLE t OWNER TO left_over""")
        self.mark()
        self.sql("ALTER TABLE t OWNER TO heir; REVOKE EXECUTE ON FUNCTION shut FROM PUBLIC",
                 "CREATE OR REPLACE FUNCTION positive(n int) RETURNS bool IMMUTABLE RETURN n >= 1",
                 "DROP TABLE t; DROP FUNCTION who, who2, shut, positive",
                 "DROP ROLE gone, reader; ALTER ROLE risen SUPERUSER",
                 "ALTER ROLE renamed RENAME TO other",
                 "CREATE ROLE gone SUPERUSER; CREATE ROLE reader; CREATE ROLE renamed")
        self.assert_names(self.bring_back("t"), 'role "left_over" no longer owns it',
                          'role "gone" is missing and another has its name', 'role "reader"',
                          'role "renamed" is now "other"', 'role "risen" would lend it',
                          'function "public.positive" has changed since')
        self.assertEqual("former_gone|former_risen", self.sql("SELECT who(), who2()"))
        self.assertEqual("former_left_over", self.owner("t"))
        self.assertEqual("1", self.as_role("other", "SELECT n FROM t"))
        for role in ["left_over", "heir", "reader", "renamed"]:
            self.refuse(role, "TABLE t")
        self.refuse("other", "SELECT shut()")
        self.assertEqual("f", self.sql("SELECT bool_or(rolsuper OR rolcanlogin) FROM pg_roles "
                                       "WHERE rolname LIKE 'former%'"))
        self.sql("DROP TABLE t; DROP FUNCTION who, who2, shut, positive")
        self.bring_back("t")
        self.assertEqual("former_left_over", self.owner("t"))


class Recovery(Returns, RightsCase):
    def setUp(self):
        super().setUp()
        self.new_cluster()

    def mark(self):
        self.before = self.commit("CREATE TABLE mark ()")

    def bring_back(self, *tables, into=""):
        """Returns the warnings."""
        call = (f"SELECT isochron.recover_table('{', '.join(tables)}', before => '{self.before}', "
                f"into_schema => '{into}')")
        return self.call("sh", "-c", 'psql -XAtq -vON_ERROR_STOP=1 -c "$0" 2>&1', call)

    def test_a_table_that_still_exists(self):
        self.sql("CREATE ROLE ada NOSUPERUSER", "CREATE TABLE t AS SELECT 1 AS n, 2 AS ssn",
                 "CREATE TABLE u AS SELECT 1 AS n", "CREATE ROLE team; GRANT SELECT ON u TO team")
        self.mark()
        self.sql("ALTER TABLE t DROP ssn; DELETE FROM u", "GRANT SELECT ON t, u TO ada",
                 "CREATE ROLE late IN ROLE team")
        self.assertIn('rows of "u" are new to role "ada", role "late"', self.bring_back("u"))
        recover = f"SELECT isochron.recover_table('t', before => '{self.before}')"
        self.assertIn('column "ssn" would be new to role "ada"', self.sql(recover, status=1))
        self.sql("REVOKE SELECT ON t FROM ada; GRANT SELECT (n) ON t TO ada", recover)
        self.refuse("ada", "SELECT ssn FROM t")

        self.sql("GRANT EXECUTE ON FUNCTION isochron.recover_table, isochron.backup, "
                 "isochron.schedule_backup, isochron.restore, isochron.verify_backup TO ada")
        place = f"'{self.place}'"
        for call in ["recover_table('t', now())", f"backup({place})", f"restore({place})",
                     f"schedule_backup({place}, '1h')", f"verify_backup({place})"]:
            self.assertIn("must be superuser",
                          self.sql("SET ROLE ada", f"SELECT isochron.{call}", status=1))


class Tables(Returns, RightsCase):
    def setUp(self):
        super().setUp()
        self.new_cluster()

    def mark(self):
        self.backup()

    def bring_back(self, *tables, into=""):
        return self.restore(*(f"--table={name}" for name in tables),
                            *(["--into-schema", into] if into else []))


class Databases(RightsCase):
    def test_a_touched_cluster_takes_what_it_can(self):
        self.new_cluster()
        self.sql("""
            CREATE ROLE app LOGIN PASSWORD 'pencil' NOSUPERUSER CONNECTION LIMIT 9;
            CREATE ROLE readers ROLE app; CREATE ROLE admins; CREATE ROLE ben IN ROLE admins;
            ALTER ROLE isochron PASSWORD 'sesame'; REVOKE CONNECT ON DATABASE isochron FROM PUBLIC;
            GRANT CONNECT ON DATABASE isochron TO app; ALTER DATABASE isochron CONNECTION LIMIT 70;
            ALTER ROLE app SET search_path = shop; ALTER DATABASE isochron SET work_mem = '1MB';
            REVOKE USAGE ON LANGUAGE plpgsql FROM PUBLIC;
            REVOKE ALL ON FUNCTION md5(text) FROM PUBLIC;
            REVOKE SET ON PARAMETER isochron.read_timestamp, isochron.placement FROM PUBLIC;
            GRANT SET ON PARAMETER isochron.read_timestamp TO app;
            ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
            CREATE SCHEMA shop; GRANT USAGE ON SCHEMA shop TO readers;
            CREATE TABLE shop.t (n int) WITH (audit = 'writes');
            GRANT SELECT ON shop.t TO readers""")
        state = [
            "SELECT rolpassword FROM pg_authid WHERE rolname ~ '^(app|iso)' ORDER BY rolname",
            "SELECT rolconfig, rolconnlimit FROM pg_roles WHERE rolname = 'app'",
            "SELECT datconnlimit FROM pg_database WHERE datname = 'isochron'",
            "SELECT defaclacl FROM pg_default_acl",
            "SELECT reloptions FROM pg_class WHERE oid = 'shop.t'::regclass",
            """SELECT r, has_database_privilege(r, 'isochron', 'connect'),
                 has_language_privilege(r, 'plpgsql', 'usage'),
                 has_function_privilege(r, 'md5(text)', 'execute'),
                 has_parameter_privilege(r, 'isochron.read_timestamp', 'set'),
                 has_parameter_privilege(r, 'isochron.placement', 'set'),
                 has_schema_privilege(r, 'shop', 'usage'),
                 has_table_privilege(r, 'shop.t', 'select')
               FROM unnest('{app,ben}'::name[]) r"""]
        expected = self.sql(*state)
        self.assertIn("app|t|f|f|t|f|t|t\nben|f|f|f|f|f|f|f", expected)
        self.backup()

        self.new_cluster(1, "--enforce-rights")
        self.sql("""
            ALTER DATABASE isochron SET isochron.history_retention = '6h';
            ALTER DATABASE isochron SET work_mem = '2MB'; CREATE ROLE app LOGIN;
            CREATE ROLE admins SUPERUSER; CREATE ROLE ops LOGIN IN ROLE admins;
            GRANT CONNECT ON DATABASE isochron TO ops; CREATE SCHEMA shop; CREATE TABLE own ()""")
        self.assert_names(
            self.restore(), "left out the setting work_mem", 'role "admins" has SUPERUSER',
            'revoked CONNECT on database "isochron" for PUBLIC', 'role "ops" may use database',
            'left out the membership of role "ben"', 'role "ops" is a member of role "admins"',
            'restored the password of the existing role "isochron"')
        self.assertEqual(expected, self.sql(*state))
        self.assertEqual("2MB\n6h", self.sql("SHOW work_mem", "SHOW isochron.history_retention"))

    def test_a_database(self):
        self.new_cluster()
        self.sql("CREATE ROLE ada LOGIN NOSUPERUSER", "CREATE DATABASE shop CONNECTION LIMIT 70",
                 "CREATE DATABASE used", "GRANT CREATE ON DATABASE shop TO ada")
        self.sql("CREATE TABLE own ()", on="used")
        self.sql("""
            CREATE TABLE t (n int); GRANT SELECT ON t TO PUBLIC;
            GRANT CREATE ON SCHEMA public TO ada;
            ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO ada""", on="shop")
        self.backup("--database", "shop")
        self.sql("""
            REVOKE ALL ON DATABASE shop FROM PUBLIC, ada; REVOKE CREATE ON SCHEMA public FROM ada;
            ALTER DEFAULT PRIVILEGES REVOKE SELECT ON TABLES FROM ada;
            REVOKE USAGE ON LANGUAGE plpgsql FROM PUBLIC""", on="shop")
        self.assert_names(self.restore("--into-database", "copy"), 'language "plpgsql"',
                          'left out TEMPORARY, CONNECT on database "copy" for PUBLIC')
        self.assertEqual("f|f|f|0|70", self.sql("""
            SELECT has_database_privilege('ada', 'copy', 'connect, create'),
              has_schema_privilege('ada', 'public', 'create'),
              has_language_privilege('ada', 'plpgsql', 'usage'),
              (SELECT count(*) FROM pg_default_acl), datconnlimit
            FROM pg_database WHERE datname = 'copy'""", on="copy"))
        self.assertIn('"used" keeps its own', self.restore("--into-database", "used"))
        self.refuse("ada", "TABLE t", on="used")

    def test_a_restore_ends_with_the_rights_of_its_role(self):
        self.new_cluster()
        self.sql("""
            CREATE ROLE boss SUPERUSER NOINHERIT; CREATE SEQUENCE gate;
            CREATE FUNCTION f(n int) RETURNS int IMMUTABLE RETURN n;
            CREATE TABLE t AS SELECT 2 AS n; CREATE INDEX ON t (f(n))""")
        self.backup()
        self.sql("DROP TABLE t", """
            CREATE OR REPLACE FUNCTION f(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN
              WHILE NOT (SELECT is_called FROM gate) LOOP PERFORM pg_sleep(0.05); END LOOP;
              RETURN n; END'""")
        job = self.as_role(
            "boss", f"SELECT isochron.restore('{self.place}', tables => '{{t}}', detached => true)")
        self.sql("ALTER ROLE boss NOSUPERUSER", "SELECT setval('gate', 1)")
        self.assertIn("must be superuser", self.sql(f"SELECT isochron.await_job({job})", status=1))
        self.assertEqual("", self.sql("SELECT to_regclass('t')"))

    def test_a_missing_owner_is_no_superuser_once_rights_are_enforced(self):
        self.new_cluster()
        self.sql("CREATE ROLE ada NOSUPERUSER", "CREATE TABLE t ()", "ALTER TABLE t OWNER TO ada")
        self.backup("--table", "t")
        self.new_cluster()
        self.assertIn("does not enforce rights", self.restore())
        self.sql("CREATE ROLE ben NOSUPERUSER")
        self.assertEqual("ada", self.owner("t"))
        self.assertEqual("f", self.sql("SELECT rolsuper FROM pg_roles WHERE rolname = 'ada'"))


if __name__ == "__main__":
    unittest.main()
