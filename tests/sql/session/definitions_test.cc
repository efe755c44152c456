// The forms in which definitions are recorded, at both levels. What they mean is tested in
// bound_names.slt and bound_constants.slt.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/logic_story.h"
#include "tests/sql/session/sql_cluster.h"
#include "tests/told_file.h"

namespace sql {
namespace {

class RecordedDefinitions : public testing::Test {
 protected:
  void SetLevel(runtime::Level level) {
    for (int node = 1; node <= txn::TransactionCluster::kNodes; ++node)
      cluster_.cluster().world(node).level().Set(level);
  }
  // Returns the rows, or the SQLSTATE of an error.
  std::string Ask(const std::string& text, int node = 1) {
    const std::string name = absl::StrCat("at ", node);
    cluster_.client(name, node);
    Client& client = cluster_.Run(name, text);
    if (!client.status().ok()) return ReportOf(client.status()).sqlstate;
    return absl::StrJoin(client.TakeRows(), " ");
  }
  std::shared_ptr<const Catalog> Newest() {
    return cluster_.cluster().Await(2, cluster_.database(2)->NewestCatalog()).value().value();
  }
  // Returns the object as its record has it.
  Table RecordOf(const std::string& name) {
    return DecodeTable(EncodeObject(*Newest()->FindTable("public", name))).value();
  }
  static std::string OneLine(const std::string& text) {
    return absl::StrJoin(absl::StrSplit(text, absl::ByAnyChar(" \n"), absl::SkipEmpty()), " ");
  }
  // Takes over the view v with this text, and prints it again.
  std::string TakenOver(const std::string& text) {
    const std::shared_ptr<const Catalog> catalog = Newest();
    const auto view = std::make_shared<Table>(*catalog->FindTable("public", "v"));
    view->view->query = {.text = text};
    CatalogChanges loaded = {{view->id, view}};
    EXPECT_EQ(TakeOverTexts(catalog->objects(), &loaded), absl::OkStatus());
    const Definition& query = loaded[view->id]->As<Table>()->view->query;
    EXPECT_EQ(query.text, text);
    if (!query.resolved()) return "unresolved";
    return OneLine(PortableText(*catalog, view.get(), OpenTree(*catalog, query).value()));
  }

  SqlCluster cluster_;
};

class DefinitionsAtLevel1 : public RecordedDefinitions,
                            public testing::WithParamInterface<const char*> {};

// Every definition then passes through its text, whenever a node loads it.
TEST_P(DefinitionsAtLevel1, MeanWhatTheyDoAtLevel2) {
  SetLevel(runtime::Level::k1);
  LogicStory story(&cluster_);
  tests::TellAgain(absl::StrCat(ISOCHRON_LOGIC_FOLDER, "/", GetParam(), ".slt"),
                   [&](std::istream& file) { return story.Retell(file); });
  EXPECT_GT(story.statements(), 20);
}

INSTANTIATE_TEST_SUITE_P(Files, DefinitionsAtLevel1,
                         testing::Values("bound_names", "bound_constants", "view_definitions"),
                         [](const auto& test) { return std::string(test.param); });

TEST_F(RecordedDefinitions, AreTextBelowLevel2AndBecomeTreesWhenTheirTablesChange) {
  SetLevel(runtime::Level::k1);
  ASSERT_EQ(Ask("CREATE TABLE t (a int CHECK (a > '0')); INSERT INTO t VALUES (1);"
                "CREATE TABLE other (n int DEFAULT 5); CREATE VIEW v AS SELECT a FROM t"),
            "");
  ASSERT_EQ(Ask("ALTER TABLE t RENAME a TO b", 2), "");
  EXPECT_EQ(RecordOf("t").checks[0].condition.text, "b > 0");
  const Definition query = RecordOf("v").view->query;
  EXPECT_FALSE(query.resolved());
  EXPECT_NE(query.text.find("t.b AS a"), std::string::npos) << query.text;
  EXPECT_TRUE(query.Reads(RecordOf("t").id, ColumnId(1)));

  SetLevel(runtime::Level::k2);
  ASSERT_EQ(Ask("ALTER TABLE t RENAME TO u", 3), "");
  EXPECT_EQ(RecordOf("v").view->query.text, "");
  EXPECT_EQ(RecordOf("u").checks[0].condition.text, "");
  EXPECT_EQ(RecordOf("other").columns[0].default_value.text, "5");
  for (int node = 1; node <= 3; ++node) {
    EXPECT_EQ(Ask("SELECT a FROM v", node), "1");
    EXPECT_EQ(Ask("INSERT INTO u VALUES (0)", node), "23514");
    EXPECT_EQ(Ask("ALTER TABLE u DROP b", node), "2BP01");
  }
}

TEST_F(RecordedDefinitions, StayUntouchedByARenameAtLevel2) {
  ASSERT_EQ(Ask("CREATE TABLE t (a int); CREATE VIEW v AS SELECT a FROM t"), "");
  const std::string before = EncodeObject(RecordOf("v"));
  ASSERT_EQ(Ask("ALTER TABLE t RENAME a TO b; ALTER TABLE t RENAME TO u"), "");
  EXPECT_EQ(EncodeObject(RecordOf("v")), before);
}

TEST_F(RecordedDefinitions, OfEarlierReleasesKeepTheirMeaning) {
  ASSERT_EQ(Ask("CREATE SCHEMA a; CREATE TABLE t (c int); CREATE TABLE a.t (c int);"
                "CREATE SEQUENCE s; CREATE VIEW v AS SELECT 1 AS x"),
            "");
  EXPECT_EQ(TakenOver("SELECT t.c AS x FROM a.t, public.t"),
            "SELECT t.c AS x FROM a.t, public.t t_1");
  EXPECT_EQ(TakenOver("SELECT date '02/03/2024' AS x"), "SELECT '2024-02-03'::date AS x");
  EXPECT_EQ(TakenOver("SELECT timestamptz 'today' AS x"),
            "SELECT 'today'::text::timestamp with time zone AS x");
  EXPECT_EQ(TakenOver("SELECT timestamptz '02/03/2024' AS x"),
            "SELECT '2024-02-03 00:00:00'::text::timestamp with time zone AS x");
  EXPECT_EQ(TakenOver("SELECT nextval('public.s'::regclass) AS x"),
            "SELECT nextval('public.s'::regclass) AS x");
  EXPECT_EQ(TakenOver("SELECT missing AS x FROM public.t"), "unresolved");
}

TEST_F(RecordedDefinitions, NeedLevel2ForWhatEarlierNodesLack) {
  const char* const newer[] = {
      "VIEW v AS SELECT pg_blocking_pids(1)",
      "VIEW v AS SELECT * FROM aclexplode(NULL)",
      "VIEW v AS SELECT (now(), interval '1 day') OVERLAPS (now(), now())",
      "VIEW v AS SELECT 1 FROM pg_stat_database",
      "VIEW v AS SELECT EXISTS (SELECT FROM pg_shadow)",
      "VIEW v AS SELECT 'pg_shadow'::regclass",
      "VIEW v AS SELECT '1 2'::oidvector::text",
      "VIEW v AS SELECT sum(1) OVER (ROWS CURRENT ROW EXCLUDE CURRENT ROW)",
      "TABLE v (a text DEFAULT '1 2'::int2vector::text)",
      "TABLE v (a text CHECK (normalize(a) = a))",
      "DOMAIN v AS int8 DEFAULT pg_size_bytes('1 kB')"};
  SetLevel(runtime::Level::k1);
  for (const char* const object : newer)
    EXPECT_EQ(Ask(absl::StrCat("CREATE ", object)), "55000") << object;
  EXPECT_EQ(Ask("CREATE VIEW old AS SELECT indkey, (now(), now()) OVERLAPS (now(), now()) "
                "FROM pg_index; CREATE TABLE computed AS SELECT pg_size_bytes('1 kB')"),
            "");
  SetLevel(runtime::Level::k2);
  for (const char* const object : newer) {
    EXPECT_EQ(Ask(absl::StrCat("BEGIN; CREATE ", object, "; ROLLBACK")), "") << object;
  }
}

}  // namespace
}  // namespace sql
