// A change of the catalog drops the cached plans that use what it changes, and no others.
#include "sql/engine/frame/shared/statement_cache.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/str_join.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

class GivenSizes final : public TableSizes {
 public:
  std::optional<double> RowsOf(TableId table) override { return rows_[table]; }
  uint64_t version() override { return version_; }
  void Set(TableId table, double rows) {
    rows_[table] = rows;
    ++version_;
  }

 private:
  std::map<TableId, std::optional<double>> rows_;
  uint64_t version_ = 0;
};

class CachedPlans : public testing::Test {
 protected:
  void SetUp() override {
    Run(R"(CREATE SCHEMA front; CREATE SCHEMA aside; CREATE TYPE mood AS ENUM ('ok');
           CREATE DOMAIN small AS int; CREATE SEQUENCE counter;
           CREATE TABLE parent (id int PRIMARY KEY, n int);
           CREATE TABLE child (id small PRIMARY KEY, parent int REFERENCES parent);
           CREATE TABLE lone (id int PRIMARY KEY); CREATE VIEW seen AS SELECT id FROM lone)");
    Replanned();
  }

  std::string Run(const std::string& text) {
    Client& client = cluster_.Run("a", text);
    EXPECT_EQ(client.status(), absl::OkStatus()) << text;
    return absl::StrJoin(client.TakeRows(), " ");
  }

  std::shared_ptr<const Catalog> Newest() {
    return **cluster_.cluster().Await(1, cluster_.database(1)->NewestCatalog());
  }

  // Returns the names of the statements that get new plans.
  std::string Replanned() {
    const std::map<std::string, std::string> statements = {
        {"cast", "SELECT 'ok'::mood"},
        {"delete_parent", "DELETE FROM parent"},
        {"sequence", "SELECT last_value FROM counter"},
        {"insert_child", "INSERT INTO child VALUES (1, 1)"},
        {"read_child", "SELECT * FROM child"},
        {"read_parent", "SELECT * FROM parent WHERE n = 1"},
        {"read_view", "SELECT * FROM seen"},
        {"system", "SELECT relname FROM pg_class"}};
    const std::shared_ptr<const Catalog> newest = Newest();
    const auto catalog = newest->WithScope({.search_path = {"front", "public"}});
    std::set<std::string> names;
    for (const auto& [name, text] : statements) {
      const auto plan = (*cache_.Parse(text))->front()->Plan(catalog, {}, &sizes_);
      EXPECT_EQ(plan.status(), absl::OkStatus()) << text;
      if (std::exchange(plans_[name], plan.value_or(nullptr)) != plans_[name]) names.insert(name);
    }
    return absl::StrJoin(names, " ");
  }
  std::string ReplannedAfter(const std::string& change) {
    Run(change);
    return Replanned();
  }

  SqlCluster cluster_;
  StatementCache cache_;
  GivenSizes sizes_;
  std::map<std::string, PlannedPtr> plans_;
};

TEST_F(CachedPlans, OutliveUnrelatedChanges) {
  for (const char* change :
       {"CREATE TABLE other (id serial)", "CREATE TEMP TABLE scratch (n int)", "DROP TABLE other",
        "CREATE TABLE aside.parent ()", "CREATE ROLE ada", "COMMENT ON TABLE parent IS 'x'"}) {
    EXPECT_EQ(ReplannedAfter(change), "") << change;
  }
}

TEST_F(CachedPlans, EndWithWhatTheyUse) {
  EXPECT_EQ(ReplannedAfter("CREATE INDEX ON parent (n)"), "delete_parent insert_child read_parent");
  EXPECT_EQ(ReplannedAfter("ALTER TYPE mood ADD VALUE 'bad'"), "cast");
  EXPECT_EQ(ReplannedAfter("ALTER TABLE lone ADD n int"), "read_view");
  EXPECT_EQ(ReplannedAfter("CREATE OR REPLACE VIEW seen AS SELECT id, n FROM lone"), "read_view");
  EXPECT_EQ(ReplannedAfter("ALTER DOMAIN small ADD CHECK (VALUE < 9)"),
            "delete_parent insert_child read_child");
  EXPECT_EQ(ReplannedAfter("CREATE TABLE second (p int REFERENCES parent)"),
            "delete_parent insert_child read_parent");
  EXPECT_EQ(ReplannedAfter("DROP TABLE second"), "delete_parent insert_child");
  EXPECT_EQ(ReplannedAfter("DROP SEQUENCE counter; CREATE SEQUENCE counter"), "sequence");
}

TEST_F(CachedPlans, EndWhenANameIsShadowed) {
  EXPECT_EQ(ReplannedAfter("CREATE TABLE front.seen ()"), "read_view");
  EXPECT_EQ(ReplannedAfter("CREATE DOMAIN front.mood AS text"), "cast");
  EXPECT_EQ(ReplannedAfter("ALTER TABLE front.seen RENAME TO unseen"), "read_view");
}

TEST_F(CachedPlans, EndWhenTheirOwnTablesGrow) {
  sizes_.Set(Newest()->FindTable("", "lone")->id, 1e6);
  EXPECT_EQ(Replanned(), "read_view");
}

TEST_F(CachedPlans, FollowTheEditsOfATransaction) {
  const std::string query = "SELECT * FROM lone";
  Run("INSERT INTO lone VALUES (1)");
  EXPECT_EQ(Run(query), "1");
  Run("BEGIN; SAVEPOINT s; ALTER TABLE lone ADD a int DEFAULT 2");
  EXPECT_EQ(Run(query), "1|2");
  Run("ROLLBACK TO s; ALTER TABLE lone ADD b int DEFAULT 3");
  EXPECT_EQ(Run(query), "1|3");
  Run("ROLLBACK");
  EXPECT_EQ(Run(query), "1");
}

}  // namespace
}  // namespace sql
