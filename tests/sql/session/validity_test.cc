// A statement is checked once, and again when anything changes on which the check depends.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

// Sends what a driver sends. Without `text`, the statement has been prepared.
runtime::Task<absl::Status> BindAndExecute(Client* client, std::string name, std::string text,
                                           Row parameters) {
  Session& session = client->session();
  if (!text.empty()) CO_RETURN_IF_ERROR(co_await session.Prepare(name, std::move(text), {}));
  CO_RETURN_IF_ERROR(co_await session.Revalidate(name));
  CO_RETURN_IF_ERROR(session.Bind("", name, std::move(parameters)));
  CO_RETURN_IF_ERROR((co_await session.Execute("", 0, client, /*last=*/true)).status());
  co_return co_await session.Sync();
}

class Stamps : public testing::Test {
 protected:
  void SetUp() override {
    Run("isochron", R"(CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'one');
        CREATE SCHEMA other; CREATE TABLE other.t AS SELECT 1 AS id, 'other' AS v;
        CREATE ROLE ada LOGIN; CREATE ROLE bob; GRANT bob TO ada; ALTER ROLE ada NOINHERIT;
        GRANT USAGE ON SCHEMA other TO ada; GRANT ALL ON t, other.t TO ada)");
    ASSERT_EQ(Execute("get", "SELECT * FROM t WHERE id = $1"), "1|one");
    Settle();
  }

  void Run(const std::string& user, const std::string& text) {
    ASSERT_EQ(cluster_.Run(user, text).status(), absl::OkStatus()) << text;
  }
  // Returns the rows, or the SQLSTATE.
  std::string Execute(const std::string& name, const std::string& text = "",
                      Row parameters = {Datum(int64_t{1})}) {
    Client* const client = cluster_.client("ada");
    client->results().clear();
    const absl::Status status =
        *cluster_.cluster().Await(1, BindAndExecute(client, name, text, std::move(parameters)));
    return status.ok() ? absl::StrJoin(client->TakeRows(), " ") : ReportOf(status).sqlstate;
  }
  // Runs the statement until it has the session's stamp.
  void Settle() {
    for (int i = 0; i < 50; ++i) Execute("get");  // Only a busy node gets a lease.
    const uint64_t before = Work();
    Execute("get");
    EXPECT_EQ(Work(), before);
  }
  uint64_t Work() {
    const StatementCache::Counts& counts = cluster_.database(1)->core().statements().counts();
    return counts.parses + counts.checks;
  }

  SqlCluster cluster_;
};

TEST_F(Stamps, SaveAllChecksOfAPreparedStatement) {
  const uint64_t before = Work();
  EXPECT_EQ(Execute("get"), "1|one");
  for (const char* const begin : {"BEGIN", "BEGIN READ ONLY"}) {
    Run("ada", begin);
    EXPECT_EQ(Execute("get"), "1|one");
    EXPECT_EQ(Execute("get"), "1|one");
    Run("ada", "END");
  }
  EXPECT_EQ(Work(), before + 4);  // The four texts were parsed.
}

TEST_F(Stamps, SaveThoseOfAnUnnamedStatement) {
  const auto run_both = [this](int n) {
    EXPECT_EQ(Execute("", "SELECT v FROM t WHERE id = $1"), "one");
    EXPECT_EQ(Execute("", absl::StrCat("SELECT id + ", n, " FROM t"), {}), absl::StrCat(n + 1));
  };
  for (const int n : {1, 2, 3}) run_both(n);
  const uint64_t before = Work();
  run_both(4);
  EXPECT_EQ(Work(), before);
}

TEST_F(Stamps, ChangeWithRightsAndTheRole) {
  Run("ada", "SET ROLE bob");
  EXPECT_EQ(Execute("get"), "42501");
  EXPECT_EQ(Execute("get"), "42501");
  Run("ada", "RESET ROLE");
  Settle();
  Run("isochron", "REVOKE SELECT ON t FROM ada");
  EXPECT_EQ(Execute("get"), "42501");
}

TEST_F(Stamps, ChangeWithSettings) {
  Run("isochron", "ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON t USING (true)");
  Settle();
  Run("ada", "SET row_security = off");
  EXPECT_EQ(Execute("get"), "42501");
  Run("ada", "SET search_path = other");
  EXPECT_EQ(Execute("get"), "1|other");
}

TEST_F(Stamps, ChangeWithTheCatalogAndTheStatistics) {
  Run("isochron", "ANALYZE t");
  const uint64_t before = Work();
  Execute("get");
  EXPECT_GT(Work(), before);
  Settle();
  Run("ada", "CREATE TEMP TABLE t AS SELECT 1 AS id, 'temporary' AS v");
  EXPECT_EQ(Execute("get"), "1|temporary");
  Settle();
  Run("ada", "BEGIN; ALTER TABLE t ADD n int");
  Session& session = cluster_.client("ada")->session();
  EXPECT_EQ(ReportOf(*cluster_.cluster().Await(1, session.Revalidate("get"))).sqlstate, "0A000");
  Run("ada", "ROLLBACK");
}

}  // namespace
}  // namespace sql
