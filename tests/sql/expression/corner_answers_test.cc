// The answers of PostgreSQL 15 in corner cases of patterns, zones, templates and numbers.
#include <gtest/gtest.h>

#include "tests/sql/expression/sql_reader.h"

namespace sql {
namespace {

TEST(CornerAnswers, RegularExpressions) {
  EXPECT_EQ(Answer(R"(substring('2024-01-02 foo; bar; baz', '^\d{4}.*?;'))"), "2024-01-02 foo;");
  EXPECT_EQ(Answer(R"(regexp_match('abc01234xyz', '(?:(.*?)(\d+)(.*)){1,1}'))"), "{abc,01234,xyz}");
  EXPECT_EQ(Answer("regexp_match('abcd', '(a|ab)(c|bcd)(d*)')"), "{ab,c,d}");
  EXPECT_EQ(Answer(R"(regexp_replace('foo bar', '\m', '|', 'g'))"), "|foo |bar");
  EXPECT_EQ(Answer(R"('naïve' ~ '\yna\y')"), "f");
  EXPECT_EQ(Answer(R"(regexp_replace('né', '\Y', '|', 'g'))"), "n|é");
  EXPECT_EQ(Answer(R"(substring('hello world', '%#"w_r#"%', '#'))"), "wor");
}

TEST(CornerAnswers, TimeZones) {
  EXPECT_EQ(Answer("timezone('MSK', timestamp '2012-07-01 12:00')"), "2012-07-01 08:00:00+00");
  EXPECT_EQ(Answer("timezone('CET', timestamptz '2024-07-01 12:00+00')"), "2024-07-01 13:00:00");
  EXPECT_EQ(Answer("timestamptz '2010-01-01 12:00 VET'"), "2010-01-01 16:30:00+00");
  EXPECT_EQ(Answer("timezone('america/port-au-prince', timestamp '2024-07-01')"),
            "2024-07-01 04:00:00+00");
  EXPECT_EQ(Answer("timezone('gb-eire', timestamp '2024-07-01')"), "2024-06-30 23:00:00+00");
  EXPECT_EQ(Answer("timezone('EST5EDT,M3.2.0,M11.1.0', timestamp '2024-07-01')"),
            "2024-07-01 04:00:00+00");
  EXPECT_EQ(Answer("time '10:00 America/New_York'"),
            R"(22007: invalid input syntax for type time: "10:00 America/New_York")");
}

TEST(CornerAnswers, DatesAndIntervals) {
  EXPECT_EQ(Answer("date '2020 02 03'"), "2020-02-03");
  EXPECT_EQ(Answer("date '2020.034'"), "2020-02-03");
  EXPECT_EQ(Answer("interval 'P00030405T060708'"), "3 years 4 mons 5 days 06:07:08");
  EXPECT_EQ(Answer("interval '2 millenniums'"), "2000 years");
  EXPECT_EQ(Answer("interval '1.5 seconds 2 milliseconds'"),
            R"(22007: invalid input syntax for type interval: "1.5 seconds 2 milliseconds")");
  EXPECT_EQ(Answer("date_bin('365000 days', timestamp '4400-01-01 BC', timestamp '4000-01-01 BC')"),
            "22008: timestamp out of range");
  EXPECT_EQ(Answer("date_bin('200000000 days', timestamp '2024-02-01', timestamp '2024-01-01')"),
            "22008: interval out of range");
}

TEST(CornerAnswers, Templates) {
  EXPECT_EQ(Answer("to_timestamp('2020-05-06 10:00 -03', 'YYYY-MM-DD HH24:MI TZH')"),
            "2020-05-06 13:00:00+00");
  EXPECT_EQ(Answer("to_timestamp('10:11:12.3456', 'HH24:MI:SS.FF2')::time"), "10:11:12.35");
  EXPECT_EQ(Answer("to_date('2020 10 3', 'YYYY WW D')"), "2020-03-04");
  EXPECT_EQ(Answer("to_date('2020 06 2', 'YYYY MM W')"), "2020-06-08");
  EXPECT_EQ(Answer("to_timestamp('2020100', 'IYYYIDDD')"), "2020-04-07 00:00:00+00");
  EXPECT_EQ(Answer("to_timestamp('20201', 'YYYYMMDD')"),
            R"(22007: source string too short for "MM" formatting field)");
  EXPECT_EQ(Answer("to_char(2.3455, '9.999EEEE')"), " 2.346e+00");
  EXPECT_EQ(Answer("to_char(1e400, '9.999EEEE')"), " 1.000e+400");
  EXPECT_EQ(Answer("to_char('inf'::numeric, '9.999EEEE')"), " #.#######");
  EXPECT_EQ(Answer("to_char(2.5, 'FM0.99909')"), "2.5000");
  EXPECT_EQ(Answer("to_char(0.0, 'FM99.09')"), ".0");
  EXPECT_EQ(Answer("to_char(0, '9G999D999G999')"), "      .000,000");
  EXPECT_EQ(Answer(R"(to_char(5, '9\"x\"'))"), R"( 5"x")");
  EXPECT_EQ(Answer("format('%2$*1$s|', 5, 'x')"), "    x|");
  EXPECT_EQ(Answer("to_json(timestamptz '2020-01-01 00:00+00')"), R"("2020-01-01T00:00:00+00:00")");
  EXPECT_EQ(Answer("json_build_object(array[1], 2)"),
            "22023: key value must be scalar, not array, composite, or json");
}

TEST(CornerAnswers, LikeCountsTheBytesOfBytea) {
  EXPECT_EQ(Answer(R"('\xc3a9'::bytea like '__')"), "t");
  EXPECT_EQ(Answer(R"('\xff61'::bytea like '%a')"), "t");
}

// PostgreSQL requires a blank between a unit and the next number; Isochron does not.
TEST(CornerAnswers, ANumberMayDirectlyFollowAUnit) {
  EXPECT_EQ(Answer("interval '1hr30min'"), "01:30:00");
}

TEST(CornerAnswers, Numbers) {
  EXPECT_EQ(Answer("width_bucket(1.9999999999999999999, 0, 10, 5)"), "1");
  EXPECT_EQ(Answer("md5((2::numeric ^ 10000)::text)"), "1443981defb32769f0dcc7a3d45c6175");
  EXPECT_EQ(Answer("md5(exp(3000::numeric)::text)"), "3c16ac4ddf4fb625a88fcd379713e2d4");
  EXPECT_EQ(Answer("md5(ln(4.31::numeric(210,200))::text)"), "917fa18dc001d1c2042570c1616fad9b");
  EXPECT_EQ(Answer("0.5 ^ 17"), "0.0000076293945313");
  EXPECT_EQ(Answer("(-1.0) ^ 1000000000000001"), "-1.0000000000000000");
  EXPECT_EQ(Answer("round(5.5e131071, -131072)"), "22003: value overflows numeric format");
  EXPECT_EQ(Answer("power('-inf'::float8, 2.5)"),
            "2201F: a negative number raised to a non-integer power yields a complex result");
  EXPECT_EQ(Answer("pg_size_pretty(10.5)"), "10.5 bytes");
}

}  // namespace
}  // namespace sql
