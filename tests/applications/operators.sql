-- Operators and casts of users, and definitions that apply them.
CREATE SCHEMA "Ops";
COMMENT ON SCHEMA public IS 'moods';
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE FUNCTION is_mood(mood, text) RETURNS boolean IMMUTABLE RETURN $1::text = lower($2);
CREATE FUNCTION mood_of(n int) RETURNS mood IMMUTABLE RETURN 'glad'::mood;
CREATE OPERATOR = (LEFTARG = mood, RIGHTARG = text, FUNCTION = is_mood, COMMUTATOR = =,
  NEGATOR = OPERATOR("Ops".<>), RESTRICT = eqsel, JOIN = eqjoinsel);
CREATE OPERATOR "Ops".+ (LEFTARG = bigint, RIGHTARG = bigint, FUNCTION = int8mul);
CREATE OPERATOR "Ops".< (LEFTARG = text, RIGHTARG = text, FUNCTION = texteq, NEGATOR = ^@, HASHES);
CREATE OPERATOR @! (RIGHTARG = anyarray, FUNCTION = cardinality);
COMMENT ON OPERATOR "Ops".+ (bigint, bigint) IS 'multiplies';
COMMENT ON OPERATOR "Ops".< (text, text) IS 'equals';
COMMENT ON OPERATOR @! (NONE, anyarray) IS 'counts';
CREATE CAST (varchar AS mood) WITH INOUT AS IMPLICIT;
CREATE CAST (int AS mood) WITH FUNCTION mood_of AS ASSIGNMENT;
CREATE CAST (float8 AS timestamptz) WITH FUNCTION to_timestamp(float8);
CREATE CAST (text AS bytea) WITHOUT FUNCTION;
COMMENT ON CAST (int AS mood) IS 'cheers up';
CREATE TABLE felt (n int, m mood DEFAULT 1 CHECK (m = 'GLAD'), s varchar DEFAULT 'sad');
CREATE INDEX ON felt ((n OPERATOR("Ops".+) 2)) WHERE m = ANY ('{Glad}');
INSERT INTO felt VALUES (3);
CREATE VIEW shown AS SELECT (n OPERATOR("Ops".+) 2) * 2 + 1 AS a, @! ARRAY[n] AS b, n::mood AS c,
  m IN (s, 'GLAD'::text) AS d, m IN (SELECT 'Glad'::text) AS e, is_mood(s, 'x') AS f FROM felt;
