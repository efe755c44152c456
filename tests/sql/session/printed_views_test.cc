// The printed text of a view must define the same view again: pg_dump restores from it, and below
// level 2 the catalog stores it.
#include <gtest/gtest.h>

#include <istream>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/logic_story.h"
#include "tests/sql/session/sql_cluster.h"
#include "tests/told_file.h"

namespace sql {
namespace {

class PrintedViewTest : public testing::Test {
 protected:
  // Runs the file that defines a view for each construct, checks its results, and returns its text.
  std::string Define() {
    LogicStory story(cluster_.get());
    std::string text;
    tests::TellAgain(std::string(ISOCHRON_LOGIC_FOLDER) + "/printed_definitions.slt",
                     [&](std::istream& file) { return text = story.Retell(file); });
    return text;
  }

  void StayAtLevel1() {
    for (int node = 1; node <= txn::TransactionCluster::kNodes; ++node)
      cluster_->cluster().world(node).level().Set(runtime::Level::k1);
  }

  std::vector<std::string> Rows(const std::string& text) {
    Client& client = cluster_->Run("reader", text);
    EXPECT_TRUE(client.status().ok()) << text << "\n" << client.status();
    return client.TakeRows();
  }

  std::vector<std::string> ContentsOf(const std::string& view) {
    return Rows(
        absl::Substitute("SELECT to_jsonb(whole)::text FROM \"$0\" whole ORDER BY 1", view));
  }

  std::map<std::string, std::vector<std::string>> ContentsOfViews() {
    std::map<std::string, std::vector<std::string>> contents;
    for (const std::string& view :
         Rows("SELECT viewname FROM pg_views WHERE schemaname = 'public'"))
      contents[view] = ContentsOf(view);
    return contents;
  }

  std::unique_ptr<SqlCluster> cluster_ = std::make_unique<SqlCluster>();
};

TEST_F(PrintedViewTest, TheTextDefinesTheSameView) {
  Define();
  const std::map<std::string, std::vector<std::string>> views = ContentsOfViews();
  ASSERT_GT(views.size(), 20U);
  for (const auto& [view, contents] : views) {
    for (const char* const pretty : {"false", "true"}) {
      const std::string text =
          Rows(absl::Substitute("SELECT pg_get_viewdef('\"$0\"', $1)", view, pretty)).at(0);
      Rows(absl::StrCat("CREATE VIEW again AS ", text));
      EXPECT_EQ(ContentsOf("again"), contents) << text;
      Rows("DROP VIEW again");
    }
  }
}

TEST_F(PrintedViewTest, TheTextOfLevel1GivesTheSameViews) {
  std::istringstream file(Define());
  std::map<std::string, std::vector<std::string>> expected = ContentsOfViews();
  ASSERT_EQ(expected.erase("windows"), 1U);  // Its frame has EXCLUDE, which needs level 2.

  cluster_.reset();
  cluster_ = std::make_unique<SqlCluster>();
  StayAtLevel1();
  // Only rows are compared, because text moves some casts, as a dump and a restore do.
  LogicStory(cluster_.get()).Retell(file);
  EXPECT_EQ(ContentsOfViews(), expected);
}

TEST_F(PrintedViewTest, WhatLevel1WouldGetWrongWaitsForLevel2) {
  StayAtLevel1();
  Rows("CREATE TABLE days (day date PRIMARY KEY)");
  for (const char* const statement :
       {"CREATE TABLE t (at timestamp REFERENCES days)",
        "CREATE TABLE t (b bytea CHECK (bit_count(b) > 0))", "CREATE TABLE t (owner regrole)",
        "CREATE VIEW v AS SELECT 10::regrole::text",
        "CREATE VIEW v AS SELECT day FROM days GROUP BY ROLLUP (day)",
        "CREATE VIEW v AS SELECT grouping(day) FROM days GROUP BY day",
        "CREATE VIEW v AS SELECT rank(NULL) WITHIN GROUP (ORDER BY day) FROM days",
        "CREATE VIEW v AS TABLE days ORDER BY day FETCH FIRST ROW WITH TIES"}) {
    EXPECT_TRUE(HasState(cluster_->Run("reader", statement).status(), "55000")) << statement;
  }
}

TEST_F(PrintedViewTest, ExtensionsIndexMethodsAndCollationsWaitForLevel2) {
  StayAtLevel1();
  Rows("CREATE TABLE t (n int, s text COLLATE \"C\", r int4range); CREATE EXTENSION pgcrypto");
  Rows("CREATE INDEX ON t (s COLLATE \"POSIX\"); SELECT s COLLATE \"de-x-icu\" FROM t ORDER BY 1");
  for (const char* const statement :
       {"CREATE EXTENSION citext", "CREATE INDEX ON t USING hash (n)",
        "CREATE INDEX ON t USING gist (r)", "ALTER TABLE t ADD EXCLUDE (n WITH =)",
        "ALTER TABLE t ADD UNIQUE NULLS NOT DISTINCT (n)", "CREATE COLLATION c FROM \"C\"",
        "ALTER TABLE t ADD de text COLLATE \"de-x-icu\"",
        "CREATE INDEX ON t (s COLLATE \"de-x-icu\")",
        "CREATE DOMAIN d AS text COLLATE \"de-x-icu\"",
        "ALTER TABLE t ADD CHECK (s COLLATE \"de-x-icu\" > 'a')",
        "CREATE VIEW v AS SELECT n FROM t ORDER BY s COLLATE \"de-x-icu\""}) {
    EXPECT_TRUE(HasState(cluster_->Run("reader", statement).status(), "55000")) << statement;
  }
}

}  // namespace
}  // namespace sql
