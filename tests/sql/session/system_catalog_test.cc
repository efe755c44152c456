// Tests that the system views describe CatalogSession's tables as PostgreSQL 15 does.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/views/catalog_builtins.h"
#include "tests/sql/session/catalog_session.h"

namespace sql {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class SystemCatalogTest : public ::testing::Test {
 protected:
  std::vector<std::string> Select(const std::vector<std::string>& columns, const std::string& view,
                                  const std::string& where, const std::string& value) {
    return session_.Query(absl::StrCat("select ", absl::StrJoin(columns, ", "), " from ", view,
                                       " where ", where, " = '", value, "'"));
  }

  CatalogSession session_;
};

TEST_F(SystemCatalogTest, Relations) {
  EXPECT_THAT(Select({"relname", "relkind", "relnatts", "relchecks", "relam", "relpersistence",
                      "relreplident", "reltuples"},
                     "pg_catalog.pg_class", "relnamespace", "2200"),
              ElementsAre("t|r|3|1|2|p|d|-1", "u|r|2|0|2|p|d|-1", "t_pkey|i|1|0|403|p|n|0",
                          "t_name_key|i|1|0|403|p|n|0", "t_amount|i|3|0|403|p|n|0"));
  EXPECT_THAT(Select({"relkind"}, "pg_catalog.pg_class", "relname", "pg_class"), ElementsAre("r"));
  EXPECT_THAT(Select({"relkind"}, "pg_catalog.pg_class", "relname", "pg_tables"), ElementsAre("v"));
}

TEST_F(SystemCatalogTest, Privileges) {
  EXPECT_THAT(Select({"relacl"}, "pg_class", "relname", "u"),
              ElementsAre("{ada=arwdDxt/ada,=r/ada}"));
  EXPECT_THAT(Select({"relacl IS NULL"}, "pg_class", "relname", "t"), ElementsAre("t"));
}

TEST_F(SystemCatalogTest, Attributes) {
  const std::vector<std::string> columns = {"attname",   "attnum",      "atttypid",   "atttypmod",
                                            "attlen",    "attbyval",    "attstorage", "attnotnull",
                                            "atthasdef", "attcollation"};
  EXPECT_THAT(Select(columns, "pg_catalog.pg_attribute", "attrelid", "16389"),
              ElementsAre("id|1|20|-1|8|t|p|t|f|0", "name|2|1043|24|-1|f|x|t|t|100",
                          "amount|3|1700|655366|-1|f|m|f|f|0"));
  EXPECT_THAT(Select(columns, "pg_catalog.pg_attribute", "attrelid", "16399"),
              ElementsAre("a|1|23|-1|4|t|p|f|f|0", "b|2|25|-1|-1|f|x|f|f|100"));
  EXPECT_THAT(Select({"adnum", "adbin"}, "pg_catalog.pg_attrdef", "adrelid", "16389"),
              ElementsAre("2|'x'::character varying"));
}

TEST_F(SystemCatalogTest, Indexes) {
  EXPECT_THAT(Select({"indnatts", "indnkeyatts", "indisunique", "indisprimary", "indisvalid",
                      "indkey", "indoption", "indcollation"},
                     "pg_catalog.pg_index", "indrelid", "16389"),
              ElementsAre("1|1|t|t|t|1|0|0", "1|1|t|f|t|2|0|100", "3|2|f|f|t|3 2 1|3 0|0 100"));
  EXPECT_THAT(Select({"indkey"}, "pg_catalog.pg_index", "indrelid", "16399"), IsEmpty());
  EXPECT_THAT(
      Select({"indexdef"}, "pg_catalog.pg_indexes", "indexname", "t_amount"),
      ElementsAre(
          "CREATE INDEX t_amount ON public.t USING btree (amount DESC, name) INCLUDE (id)"));
}

TEST_F(SystemCatalogTest, Constraints) {
  EXPECT_THAT(Select({"conname", "contype", "convalidated", "conkey"}, "pg_catalog.pg_constraint",
                     "conrelid", "16389"),
              ElementsAre("t_pkey|p|t|{1}", "t_name_key|u|t|{2}", "t_amount_check|c|t|{3}"));
}

// Checks the columns of pg_type that asyncpg, JDBC and psycopg read.
TEST_F(SystemCatalogTest, Types) {
  const auto type = [this](const char* name) {
    return Select({"oid", "typlen", "typbyval", "typtype", "typcategory", "typispreferred",
                   "typelem", "typarray", "typinput", "typalign", "typstorage", "typcollation"},
                  "pg_catalog.pg_type", "typname", name);
  };
  EXPECT_THAT(type("int4"), ElementsAre("23|4|t|b|N|f|0|1007|42|i|p|0"));
  EXPECT_THAT(type("_int4"), ElementsAre("1007|-1|f|b|A|f|23|0|750|i|x|0"));
  EXPECT_THAT(type("text"), ElementsAre("25|-1|f|b|S|t|0|1009|46|i|x|100"));
  EXPECT_THAT(type("numeric"), ElementsAre("1700|-1|f|b|N|f|0|1231|1701|i|m|0"));
  EXPECT_THAT(type("timestamptz"), ElementsAre("1184|8|t|b|D|t|0|1185|1150|d|p|0"));
  EXPECT_THAT(type("uuid"), ElementsAre("2950|16|f|b|U|f|0|2951|2952|c|p|0"));
  EXPECT_THAT(type("name"), ElementsAre("19|64|f|b|S|f|18|1003|34|c|p|950"));
  EXPECT_THAT(type("char"), ElementsAre("18|1|t|b|Z|f|0|1002|1245|c|p|0"));
  EXPECT_THAT(type("int2vector"), ElementsAre("22|-1|f|b|A|f|21|1006|40|i|p|0"));
  EXPECT_THAT(type("hstore"), IsEmpty());
}

TEST_F(SystemCatalogTest, TheServer) {
  EXPECT_THAT(Select({"datname", "encoding", "datcollate"}, "pg_catalog.pg_database", "oid", "5"),
              ElementsAre("bank|6|C"));
  EXPECT_THAT(Select({"nspname"}, "pg_catalog.pg_namespace", "oid", "2200"), ElementsAre("public"));
}

TEST_F(SystemCatalogTest, InformationSchema) {
  EXPECT_THAT(Select({"column_name", "ordinal_position", "column_default", "is_nullable",
                      "data_type", "character_maximum_length", "character_octet_length",
                      "numeric_precision", "numeric_precision_radix", "numeric_scale", "udt_name"},
                     "information_schema.columns", "table_name", "t"),
              ElementsAre("id|1||NO|bigint|||64|2|0|int8",
                          "name|2|'x'::character varying|NO|character varying|20|80||||varchar",
                          "amount|3||YES|numeric|||10|10|2|numeric"));
  EXPECT_THAT(
      Select({"constraint_name", "constraint_type", "is_deferrable"},
             "information_schema.table_constraints", "table_name", "t"),
      ElementsAre("t_pkey|PRIMARY KEY|NO", "t_name_key|UNIQUE|NO", "t_amount_check|CHECK|NO"));
  EXPECT_THAT(Select({"constraint_name", "column_name", "ordinal_position"},
                     "information_schema.key_column_usage", "table_name", "t"),
              ElementsAre("t_pkey|id|1", "t_name_key|name|1"));
  EXPECT_THAT(Select({"table_type"}, "information_schema.tables", "table_name", "t"),
              ElementsAre("BASE TABLE"));
}

// Clients also query views of unsupported features, which must be empty rather than fail.
TEST_F(SystemCatalogTest, EachViewCanBeRead) {
  for (const auto& view : CatalogBuiltins().views) {
    for (const Row& row : ReadCatalogView({.view = view.get()}, session_)) {
      ASSERT_EQ(row.size(), view->columns.size()) << view->name;
      for (size_t i = 0; i < row.size(); ++i) {
        // A value that does not match its column's type would stop the process here.
        if (!row[i].is_null()) ToText(view->columns[i].type, row[i], session_.format());
      }
    }
  }
}

// Runs the queries that psql sends for \d t.
TEST_F(SystemCatalogTest, PsqlDescribesATable) {
  EXPECT_THAT(
      session_.Query("SELECT c.oid, n.nspname, c.relname FROM pg_catalog.pg_class c "
                     "LEFT JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace "
                     "WHERE c.relname OPERATOR(pg_catalog.~) '^(t)$' COLLATE pg_catalog.default "
                     "AND pg_catalog.pg_table_is_visible(c.oid) ORDER BY 2, 3"),
      ElementsAre("16389|public|t"));
  EXPECT_THAT(
      session_.Query("SELECT a.attname, pg_catalog.format_type(a.atttypid, a.atttypmod), "
                     "(SELECT pg_catalog.pg_get_expr(d.adbin, d.adrelid, true) "
                     "FROM pg_catalog.pg_attrdef d "
                     "WHERE d.adrelid = a.attrelid AND d.adnum = a.attnum AND a.atthasdef), "
                     "a.attnotnull FROM pg_catalog.pg_attribute a "
                     "WHERE a.attrelid = '16389' AND a.attnum > 0 AND NOT a.attisdropped "
                     "ORDER BY a.attnum"),
      ElementsAre("id|bigint||t", "name|character varying(20)|'x'::character varying|t",
                  "amount|numeric(10,2)||f"));
  EXPECT_THAT(
      session_.Query("SELECT c2.relname, i.indisprimary, i.indisunique, i.indisvalid, "
                     "pg_catalog.pg_get_indexdef(i.indexrelid, 0, true), "
                     "pg_catalog.pg_get_constraintdef(con.oid, true), contype "
                     "FROM pg_catalog.pg_class c, pg_catalog.pg_class c2, pg_catalog.pg_index i "
                     "LEFT JOIN pg_catalog.pg_constraint con ON (conrelid = i.indrelid "
                     "AND conindid = i.indexrelid AND contype IN ('p','u','x')) "
                     "WHERE c.oid = '16389' AND c.oid = i.indrelid AND i.indexrelid = c2.oid "
                     "ORDER BY i.indisprimary DESC, c2.relname"),
      ElementsAre("t_pkey|t|t|t|CREATE UNIQUE INDEX t_pkey ON t USING btree (id)|"
                  "PRIMARY KEY (id)|p",
                  "t_amount|f|f|t|CREATE INDEX t_amount ON t USING btree (amount DESC, name) "
                  "INCLUDE (id)||",
                  "t_name_key|f|t|t|CREATE UNIQUE INDEX t_name_key ON t USING btree (name)|"
                  "UNIQUE (name)|u"));
}

// SQLAlchemy uses a query of this form to read a primary key.
TEST_F(SystemCatalogTest, KeysComeInTheirOrder) {
  EXPECT_THAT(
      session_.Query("select a.attname from pg_attribute a join ("
                     "select unnest(ix.indkey) attnum, generate_subscripts(ix.indkey, 1) ord "
                     "from pg_index ix join pg_class i on i.oid = ix.indexrelid "
                     "where i.relname = 't_amount') k on a.attnum = k.attnum "
                     "where a.attrelid = 16389 order by k.ord"),
      ElementsAre("amount", "name", "id"));
}

// SQLAlchemy finds an index's columns by parsing the text form of its int2vector values.
TEST_F(SystemCatalogTest, VectorsAreWrittenWithBlanks) {
  EXPECT_THAT(session_.Query("select i.relname, ix.indkey::varchar, ix.indoption::varchar "
                             "from pg_index ix join pg_class i on i.oid = ix.indexrelid "
                             "join pg_attribute a on a.attrelid = ix.indrelid and "
                             "a.attnum = any(ix.indkey) where a.attname = 'amount'"),
              ElementsAre("t_amount|3 2 1|3 0"));
}

}  // namespace
}  // namespace sql
