-- shell_session_test.py runs this script in psql and in the shell, and compares their output.
SELECT E'it''s \'; -- x', 'a\', $q$;$$:given$q$, 1 AS "a;""b", U&'\0041;' /* ; /* ; */ */;
SELECT 'two
-- lines;'; SELECT 1 \; SELECT 2;

\set n 2
\set name 'it''s \\ "x"\t\x41\101'
\set glued a 'b c' :n
\set query 'SELECT :n + 1; SELECT'
\set self ':self'
\echo :n :'name' :"name" :glued :missing :{?n} :{?missing} "a  b" `echo :'given'` :self
\echo -n one \echo two \\ SELECT :n, :'given', :'name', ':n', 1::int, (ARRAY[1, 2, 3])[1\:2];
:query 4;
\unset n
\echo :n
SELECT 5 AS five, NULL AS name \gset
\echo :five :name :ROW_COUNT :ERROR :DBNAME :USER
SELECT 6 AS six \gset my_ \echo :my_six
SELECT 'SELECT ' || i, NULL FROM generate_series(1, 2) i \gexec
SELECT 1.5::numeric(3, 1) AS a, 'x' AS b \gdesc

SELECT
\if :{?missing}
  'no';
  \nothing
\elif on
  \if false
    'neither'
  \else
    'yes'
  \endif
\else
  'never'
\endif
;

\t off
\pset null '(null)'
\f ,
\C 'A title'
SELECT NULL AS a, 'w;' AS b UNION ALL SELECT 'x', 'y';
\C
\gx
\g (format=csv csv_fieldsep=;)
\pset footer off
\pset recordsep ' / '
\g
\pset recordsep '\n'
\a
\pset border 2
\pset linestyle unicode
\g | grep .
\pset border 1
\a
\t on

\o ~/rows
SELECT 'SELECT ''from home'';';
\o
\i ~/rows
\cd
\! cat rows
SELECT 'piped' \g | tr a-z A-Z
\setenv HABIT some
\getenv habit HABIT
\echo :habit
\conninfo

CREATE TEMPORARY TABLE habits (n int PRIMARY KEY);
\set AUTOCOMMIT off
INSERT INTO habits VALUES (1);
ROLLBACK;
\set ON_ERROR_ROLLBACK on
INSERT INTO habits VALUES (2);
INSERT INTO habits VALUES (2);
\echo :SQLSTATE :LAST_ERROR_MESSAGE
COMMIT;
\set AUTOCOMMIT on
\copy habits FROM stdin
3
\.
\copy habits TO '~/habits'
\! cat ~/habits
\c - isochron
\echo the end
