// Compares the results of date, time and interval expressions with those of PostgreSQL 15.
#include <gtest/gtest.h>

#include "tests/sql/expression/sql_reader.h"

namespace sql {
namespace {

struct TimeQuestion {
  const char* sql;
  const char* answer;
};

constexpr TimeQuestion kTimeQuestions[] = {
    // Arithmetic.
    {"date '2024-01-31' + 1", "2024-02-01"},
    {"date '2024-03-01' - 1", "2024-02-29"},
    {"date '2024-03-01' - date '2024-02-01'", "29"},
    {"date '2024-01-31' + interval '1 month'", "2024-02-29 00:00:00"},
    {"date '2024-01-31' - interval '1 month'", "2023-12-31 00:00:00"},
    {"date '2024-01-31' + time '10:30'", "2024-01-31 10:30:00"},
    {"timestamp '2024-01-31 10:00' + interval '1 month 2 days 3 hours'", "2024-03-02 13:00:00"},
    {"timestamp '2024-03-31 10:00' - interval '1 month'", "2024-02-29 10:00:00"},
    {"timestamp '2024-03-01' - timestamp '2024-02-28 12:00'", "1 day 12:00:00"},
    {"timestamptz '2024-03-01 00:00+00' - interval '1 day'", "2024-02-29 00:00:00+00"},
    {"timestamptz '2024-03-01 00:00+00' - timestamptz '2024-02-29 23:00+01'", "02:00:00"},
    {"time '23:30' + interval '1 hour'", "00:30:00"},
    {"time '10:00' - interval '11 hours'", "23:00:00"},
    {"time '10:00' - time '12:30'", "-02:30:00"},
    {"interval '1 day' + interval '2 hours'", "1 day 02:00:00"},
    {"interval '1 month' - interval '1 day'", "1 mon -1 days"},
    {"- interval '1 day 2 hours'", "-1 days -02:00:00"},
    {"interval '1 day' * 1.5", "1 day 12:00:00"},
    {"2 * interval '1 month'", "2 mons"},
    {"interval '1 month' / 2", "15 days"},
    {"interval '1 day' / 0", "22012: division by zero"},
    {"interval '1 hour' + date '2024-01-01'", "2024-01-01 01:00:00"},
    {"1 + date '2024-01-01'", "2024-01-02"},
    {"date '2024-01-01' + 'x'", "42725: operator is not unique: date + unknown"},
    {"date 'infinity' + 1", "infinity"},
    {"date '2024-01-01' * 2", "42883: operator does not exist: date * integer"},
    {"date '5874897-12-31' + 1", "22008: date out of range"},

    // Comparisons.
    {"date '2024-01-01' < timestamp '2024-01-01 00:00:01'", "t"},
    {"date '2024-01-01' = timestamp '2024-01-01'", "t"},
    {"timestamp '2024-01-01' = timestamptz '2024-01-01 00:00+00'", "t"},
    {"interval '1 month' = interval '30 days'", "t"},
    {"interval '24 hours' = interval '1 day'", "t"},
    {"date '2024-01-01' = '2024-01-01'", "t"},
    {"date '2024-01-01' = 1", "42883: operator does not exist: date = integer"},
    {"greatest(date '2024-01-01', date '2023-01-01')", "2024-01-01"},

    // Date and time fields.
    {"extract('year', date '2024-02-29')", "2024"},
    {"extract('epoch', timestamptz '2000-01-01 00:00+00')", "946684800.000000"},
    {"extract('dow', timestamp '2024-02-29 12:00')", "4"},
    {"extract('isodow', date '2024-03-03')", "7"},
    {"extract('doy', date '2024-03-01')", "61"},
    {"extract('week', date '2021-01-03')", "53"},
    {"extract('second', timestamp '2024-02-29 12:34:56.789')", "56.789000"},
    {"extract('milliseconds', time '12:34:56.789')", "56789.000"},
    {"extract('quarter', date '2024-05-01')", "2"},
    {"extract('hour', interval '30 hours')", "30"},
    {"extract('day', interval '40 days')", "40"},
    {"extract('month', interval '14 months')", "2"},
    {"extract('fortnight', date '2024-01-01')",
     "22023: unit \"fortnight\" not recognized for type date"},
    {"extract('hour', date '2024-01-01')", "0A000: unit \"hour\" not supported for type date"},
    {"date_part('epoch', interval '1 day 1 second')", "86401"},
    {"date_part('minute', time '12:34')", "34"},
    {"date_trunc('month', timestamp '2024-02-29 12:34:56')", "2024-02-01 00:00:00"},
    {"date_trunc('hour', timestamptz '2024-02-29 12:34:56+00')", "2024-02-29 12:00:00+00"},
    {"date_trunc('week', timestamp '2024-02-29')", "2024-02-26 00:00:00"},
    {"date_trunc('quarter', date '2024-05-31')", "2024-04-01 00:00:00+00"},
    {"date_trunc('day', timestamptz '2024-02-29 23:30+00', 'Europe/Berlin')",
     "2024-02-29 23:00:00+00"},
    {"date_trunc('day', interval '1 day 2 hours')", "1 day"},
    {"date_trunc('x', timestamp '2024-02-29')",
     "22023: unit \"x\" not recognized for type timestamp without time zone"},
    {"date_bin('15 minutes', timestamp '2024-01-01 10:07', timestamp '2024-01-01')",
     "2024-01-01 10:00:00"},
    {"date_bin('1 month', timestamp '2024-01-01 10:07', timestamp '2024-01-01')",
     "0A000: timestamps cannot be binned into intervals containing months or years"},

    // Construction from fields, and age().
    {"make_date(2024, 2, 29)", "2024-02-29"},
    {"make_date(2023, 2, 29)", "22008: date field value out of range: 2023-02-29"},
    {"make_time(8, 15, 23.5)", "08:15:23.5"},
    {"make_timestamp(2024, 1, 2, 3, 4, 5.5)", "2024-01-02 03:04:05.5"},
    {"make_timestamptz(2024, 1, 2, 3, 4, 5.5)", "2024-01-02 03:04:05.5+00"},
    {"make_interval(1, 2, 3, 4, 5, 6, 7.5)", "1 year 2 mons 25 days 05:06:07.5"},
    {"make_interval(0, 0, 0, 10)", "10 days"},
    {"to_timestamp(0)", "1970-01-01 00:00:00+00"},
    {"to_timestamp(1709210096.789)", "2024-02-29 12:34:56.789+00"},
    {"to_timestamp('NaN'::float8)", "22008: timestamp cannot be NaN"},
    {"age(timestamp '2024-03-01', timestamp '2023-12-31')", "2 mons 1 day"},
    {"age(timestamp '2001-04-10', timestamp '1957-06-13')", "43 years 9 mons 27 days"},
    {"age(timestamp '2023-12-31', timestamp '2024-03-01')", "-2 mons -1 days"},
    {"justify_hours(interval '27 hours')", "1 day 03:00:00"},
    {"justify_days(interval '35 days')", "1 mon 5 days"},
    {"justify_interval(interval '1 month -1 hour')", "29 days 23:00:00"},
    {"isfinite(date 'infinity')", "f"},
    {"isfinite(interval '1 day')", "t"},
    {"overlaps(timestamp '2024-01-01', timestamp '2024-01-05', timestamp '2024-01-03', timestamp "
     "'2024-01-09')",
     "t"},
    {"overlaps(timestamp '2024-01-01', timestamp '2024-01-03', timestamp '2024-01-03', timestamp "
     "'2024-01-09')",
     "f"},

    // Time zones.
    {"timezone('Europe/Berlin', timestamptz '2024-02-29 12:00+00')", "2024-02-29 13:00:00"},
    {"timezone('Europe/Berlin', timestamp '2024-07-01 12:00')", "2024-07-01 10:00:00+00"},
    {"timezone('Nowhere', timestamp '2024-07-01 12:00')",
     "22023: time zone \"Nowhere\" not recognized"},
    {"timezone(interval '2 hours', timestamptz '2024-02-29 12:00+00')", "2024-02-29 14:00:00"},

    // Casts.
    {"timestamp '2024-02-29 12:34:56'::date", "2024-02-29"},
    {"timestamp '2024-02-29 12:34:56'::time", "12:34:56"},
    {"timestamptz '2024-02-29 23:30-05'::date", "2024-03-01"},
    {"date '2024-02-29'::timestamp", "2024-02-29 00:00:00"},
    {"date '2024-02-29'::timestamptz", "2024-02-29 00:00:00+00"},
    {"time '12:34'::interval", "12:34:00"},
    {"interval '30 hours'::time", "06:00:00"},
    {"timestamp 'infinity'::time", "NULL"},
    {"'2024-02-30'::date", "22008: date/time field value out of range: \"2024-02-30\""},
    {"'yesterday'::date = 'today'::date - 1", "t"},
    {"date('2024-02-29 12:00')", "2024-02-29"},
    {"'12:34:56.789'::time(1)", "12:34:56.8"},
    {"timestamp '2024-02-29 12:34:56.789'::timestamp(0)", "2024-02-29 12:34:57"},
    {"1::date", "42846: cannot cast type integer to date"},
};

TEST(TimeAnswers, MatchPostgresql) {
  for (const TimeQuestion& question : kTimeQuestions) {
    EXPECT_EQ(Answer(question.sql), question.answer) << question.sql;
  }
}

}  // namespace
}  // namespace sql
