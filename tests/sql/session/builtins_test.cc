// Tests the records of functions and system views.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "sql/assembly/session_builtins.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/plan/system_view.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

class BuiltinsTest : public testing::Test {
 protected:
  std::string Query(const std::string& text) {
    Client& client = cluster_.Run("ada", text);
    EXPECT_EQ(client.status(), absl::OkStatus()) << text;
    return absl::StrJoin(client.TakeRows(), "\n");
  }

  // Creates one object of every kind that the views list.
  void CreateSchema(const std::string& name) {
    Query(absl::Substitute(R"(
        CREATE SCHEMA $0;
        CREATE TYPE $0.mood AS ENUM ('calm');
        CREATE TYPE $0.pair AS (a int, b text);
        CREATE DOMAIN $0.age AS int CHECK (VALUE > 0);
        CREATE SEQUENCE $0.numbers;
        CREATE TABLE $0.parent (id int PRIMARY KEY, name text DEFAULT 'x' UNIQUE, m $0.mood);
        CREATE TABLE $0.child (id int REFERENCES $0.parent, n $0.age CHECK (n < 200));
        CREATE INDEX ON $0.child (n);
        CREATE TABLE $0.whole (id int) PARTITION BY LIST (id);
        CREATE TABLE $0.part PARTITION OF $0.whole DEFAULT;
        CREATE POLICY all_rows ON $0.child USING (true);
        CREATE FUNCTION $0.keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
        CREATE TRIGGER keep BEFORE INSERT ON $0.child FOR EACH ROW EXECUTE FUNCTION $0.keep();
        CREATE VIEW $0.names AS SELECT name FROM $0.parent;
        CREATE MATERIALIZED VIEW $0.kept AS SELECT 1 AS one)",
                           name));
  }

  // Returns the lines of EXPLAIN ANALYZE that show how many rows the views computed.
  std::vector<std::string> RowsComputed(const std::string& query) {
    std::vector<std::string> counts;
    for (const std::string& line : cluster_.Run("ada", "EXPLAIN ANALYZE " + query).TakeRows()) {
      if (line.find("System View Scan") == line.npos) continue;
      const auto figure = [&line](const std::string& label) {
        return std::stoi(line.substr(line.rfind(label) + label.size()));
      };
      counts.push_back(absl::StrCat("rows=", figure("rows=") * figure("loops=")));
    }
    return counts;
  }

  SqlCluster cluster_;
};

TEST(BuiltinRecords, OverloadsAgreeOnTheirKind) {
  const FunctionLibrary& library = *SessionBuiltins().functions;
  for (const Function* const function : library.numbered()) {
    const FunctionLibrary::List named = library.Named(function->schema, function->name);
    const Function& first = *(named.empty() ? library.OfExtensions(function->name) : named).front();
    EXPECT_EQ(library.Find(function->oid), function);
    EXPECT_EQ(function->is_aggregate(), first.is_aggregate()) << function->name;
    EXPECT_EQ(function->is_window(), first.is_window()) << function->name;
    EXPECT_EQ(function->returns_set, first.returns_set) << function->name;
    EXPECT_TRUE(!function->Has(kWritesRows) || function->Has(kInTransaction)) << function->name;
  }
}

TEST(BuiltinRecords, ViewsAreInTheCatalog) {
  const Catalog catalog(1, ObjectSet().WithBuiltins(&SessionBuiltins()));
  const Table* const classes = catalog.FindTable("", "pg_class");
  ASSERT_NE(classes, nullptr);
  EXPECT_EQ(classes->id, TableId(1259));
  EXPECT_EQ(catalog.FindTable(TableId(1259)), classes);
  EXPECT_EQ(classes->columns[*classes->FindColumn("relname")].type, Type{TypeId::kName});
  EXPECT_NE(catalog.FindTable("information_schema", "columns"), nullptr);
  EXPECT_EQ(catalog.FindTable("", "columns"), nullptr);
  for (const auto& view : catalog.system_views()) {
    EXPECT_LT(view->id.value(), kFirstTableId);
    EXPECT_EQ(catalog.FindTable(view->schema, view->name), view.get());
  }
}

// system_catalog_test.cc reads the others.
TEST_F(BuiltinsTest, EveryViewThatWaitsCanBeRead) {
  CreateSchema("one");
  for (const auto& [id, view] : SessionBuiltins().view_records) {
    if (std::holds_alternative<SystemView::WaitingFill>(view->rows))
      Query(absl::StrCat("SELECT * FROM ", view->schema, ".", view->name));
  }
}

TEST_F(BuiltinsTest, ALookupFindsEveryRowWithItsKey) {
  CreateSchema("one");
  CreateSchema("two");
  Query("CREATE TEMP TABLE parent (id int PRIMARY KEY DEFAULT 1)");
  Query("CREATE EXTENSION vector");
  Query("CREATE TABLE items (v vector(2)); CREATE INDEX ON items USING hnsw (v vector_l2_ops)");
  Query("ANALYZE");
  for (const auto& record : SessionBuiltins().view_records) {
    const SystemView* const view = record.second;
    for (const ViewLookup& lookup : view->lookups) {
      if (lookup.find == nullptr) continue;
      const auto fill_in = [&](absl::string_view text) {
        return absl::Substitute(text, absl::StrCat(view->schema, ".", view->name), lookup.column);
      };
      const std::string by_key = fill_in(
          "SELECT count(*) || ' ' || count(*) FILTER (WHERE found <> listed) FROM ("
          "SELECT listed, (SELECT count(*) FROM $0 WHERE $1 = key) AS found "
          "FROM (SELECT $1 AS key, count(*) AS listed FROM $0 GROUP BY 1 "
          "ORDER BY 1 DESC LIMIT 199) k) s");
      EXPECT_THAT(Query("EXPLAIN " + by_key), testing::HasSubstr(fill_in("Lookup: $1 IN")));
      // There are keys, though too few for the subquery to start hashing, and none loses a row.
      EXPECT_THAT(Query(by_key), testing::MatchesRegex("([1-9][0-9]?|1[0-9][0-9]) 0")) << by_key;
    }
  }
}

TEST_F(BuiltinsTest, ALookupDoesNotGrowWithTheCatalog) {
  CreateSchema("one");
  const std::string queries[] = {
      "SELECT * FROM pg_class WHERE oid = 'one.parent'::regclass",
      "SELECT * FROM pg_class WHERE oid IN (0, 'one.parent'::regclass)",
      "SELECT * FROM pg_class WHERE relname = 'parent'",
      "SELECT * FROM pg_attribute WHERE attrelid = 'one.parent'::regclass",
      "SELECT * FROM pg_type WHERE oid IN (23, 'one.mood[]'::regtype)",
      "SELECT * FROM pg_index WHERE indrelid = 'one.parent'::regclass",
      "SELECT * FROM pg_constraint WHERE conrelid = 'one.child'::regclass",
      "SELECT adbin FROM pg_attrdef WHERE adrelid = 'one.parent'::regclass",
      "SELECT * FROM information_schema.columns WHERE table_name = 'parent'",
      ("SELECT attname, typname FROM pg_attribute JOIN pg_class c ON attrelid = c.oid "
       "LEFT JOIN pg_type t ON t.oid = atttypid WHERE relname = 'parent'"),
  };
  std::vector<std::vector<std::string>> before;
  for (const std::string& query : queries) before.push_back(RowsComputed(query));
  Query("CREATE TABLE more (id int PRIMARY KEY DEFAULT 1 CHECK (id > 0))");
  for (size_t i = 0; i < before.size(); ++i) {
    EXPECT_FALSE(before[i].empty()) << queries[i];
    EXPECT_EQ(RowsComputed(queries[i]), before[i]) << queries[i];
  }
  EXPECT_NE(RowsComputed("SELECT * FROM pg_class"), before[0]);
}

TEST_F(BuiltinsTest, ManyLookupsGiveWayToOneHashTable) {
  const std::string query =
      "SELECT count((SELECT typname FROM pg_type WHERE oid = 23 + g % 2 * 2)) "
      "FROM generate_series(1, 1000) g";
  EXPECT_EQ(Query(query), "1000");
  EXPECT_THAT(RowsComputed(query),
              testing::ElementsAre("rows=200", "rows=" + Query("SELECT count(*) FROM pg_type")));
}

TEST_F(BuiltinsTest, AGuardKeepsAKeyFromFailing) {
  EXPECT_EQ(Query("SELECT count(*) FROM pg_class WHERE to_regclass('gone') IS NOT NULL "
                  "AND oid = 'gone'::text::regclass"),
            "0");
}

// PostgreSQL finds these ambiguous, but programs for Isochron rely on them.
TEST_F(BuiltinsTest, ASeriesIsOfIntegersByDefault) {
  EXPECT_EQ(Query("SELECT pg_typeof(g) FROM generate_series('1', '1') g"), "integer");
  EXPECT_EQ(Query("SELECT pg_typeof(g) FROM generate_series(1::int2, 1::int2) g"), "integer");
}

}  // namespace
}  // namespace sql
