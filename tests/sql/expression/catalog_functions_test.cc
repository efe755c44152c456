// Tests the functions that describe the session and the catalog.
#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "sql/engine/types/time/time_zone.h"
#include "tests/sql/expression/sql_reader.h"

namespace sql {
namespace {

struct CatalogQuestion {
  const char* sql;
  const char* answer;
};

TEST(CatalogFunctions, DescribeTheCatalog) {
  constexpr CatalogQuestion kCatalogQuestions[] = {
      {"'accounts'::regclass", "accounts"},
      {"'public.accounts'::regclass::oid", "16384"},
      {"'accounts'::regclass = 16384", "t"},
      {"'pg_catalog.pg_class'::regclass::oid", "1259"},
      {"1259::regclass", "pg_class"},
      {"'nosuch'::regclass", "42P01: relation \"nosuch\" does not exist"},
      {"to_regclass('nosuch')", "NULL"},
      {"'int4'::regtype", "integer"},
      {"23::regtype", "integer"},
      {"format_type(1043, 14)", "character varying(10)"},
      {"format_type(23, null)", "integer"},
      {"format_type(null, 1)", "NULL"},
      {"format_type(99999, -1)", "???"},
      {"pg_get_indexdef('by_owner'::regclass)",
       "CREATE INDEX by_owner ON public.accounts USING btree (owner DESC) INCLUDE (balance)"},
      {"pg_get_indexdef('by_owner'::regclass, 2, true)", "balance"},
      {"pg_get_indexdef('accounts_pkey'::regclass)",
       "CREATE UNIQUE INDEX accounts_pkey ON public.accounts USING btree (id)"},
      {"pg_get_constraintdef('accounts_pkey'::regclass)", "PRIMARY KEY (id)"},
      {"pg_table_is_visible('accounts'::regclass)", "t"},
      {"pg_table_is_visible(99)", "NULL"},
      {"has_table_privilege('accounts', 'select, insert')", "t"},
      {"has_table_privilege('accounts', 'fly')", "22023: unrecognized privilege type: \"fly\""},
      {"pg_encoding_to_char(6)", "UTF8"},
      {"pg_size_pretty(10239::bigint)", "10239 bytes"},
      {"pg_size_pretty(10240::bigint)", "10 kB"},
      {"pg_size_pretty(123456789012)", "115 GB"},
      {"pg_size_pretty(-20000::bigint)", "-20 kB"},
  };
  for (const CatalogQuestion& question : kCatalogQuestions) {
    EXPECT_EQ(Answer(question.sql), question.answer) << question.sql;
  }
}

TEST(SystemFunctions, DescribeTheSession) {
  constexpr CatalogQuestion kCatalogQuestions[] = {
      {"current_user()", "ada"},
      {"current_database()", "bank"},
      {"current_schema()", "public"},
      {"current_schemas(true)", "{pg_catalog,public}"},
      {"current_schemas(false)", "{public}"},
      {"pg_backend_pid()", "42"},
      {"current_setting('server_version')", "15.0"},
      {"current_setting('nosuch')", "42704: unrecognized configuration parameter \"nosuch\""},
      {"current_setting('nosuch', true)", "NULL"},
      {"now()", "2024-02-29 12:34:56.789+00"},
      {"date 'today' + 1", "2024-03-01"},
      {"timestamp 'yesterday'", "2024-02-28 00:00:00"},
      {"age(timestamp '2023-02-28')", "1 year 1 day"},
  };
  for (const CatalogQuestion& question : kCatalogQuestions) {
    EXPECT_EQ(Answer(question.sql), question.answer) << question.sql;
  }
  EXPECT_TRUE(absl::StartsWith(Answer("version()"), "PostgreSQL 15.0 (Isochron"));
}

TEST(SystemFunctions, ShowLocalTimes) {
  const TimeZone berlin = *TimeZone::Find("Europe/Berlin");
  TestSession session;
  session.set_zone(&berlin);
  constexpr CatalogQuestion kCatalogQuestions[] = {
      {"now()", "2024-02-29 13:34:56.789+01"},
      {"now()::timestamp", "2024-02-29 13:34:56.789"},
      {"timestamptz '2024-07-01 12:00'", "2024-07-01 12:00:00+02"},
      // A day is not always 24 hours long.
      {"timestamptz '2024-03-30 12:00' + interval '1 day'", "2024-03-31 12:00:00+02"},
      {"timestamptz '2024-03-30 12:00' + interval '24 hours'", "2024-03-31 13:00:00+02"},
      {"date_trunc('day', now())", "2024-02-29 00:00:00+01"},
      {"to_char(now(), 'HH24:MI TZ OF')", "13:34 CET +01"},
      {"date '2024-07-01'::timestamptz", "2024-07-01 00:00:00+02"},
  };
  for (const CatalogQuestion& question : kCatalogQuestions) {
    EXPECT_EQ(Answer(question.sql, session), question.answer) << question.sql;
  }
}

TEST(SystemFunctions, MakeNewIdsEachTime) {
  const TestSession session;
  ParameterTypes parameters;
  Resolver resolver(&parameters);
  const ExpressionPtr call = *ReadSql("gen_random_uuid()", &resolver);
  const Evaluation in{.session = &session};
  const Uuid first = Evaluate(*call, in)->uuid();
  EXPECT_NE(first, Evaluate(*call, in)->uuid());
  EXPECT_EQ(first[6] >> 4, 4);
}

}  // namespace
}  // namespace sql
