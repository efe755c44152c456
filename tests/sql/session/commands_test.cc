// Tests what the logic files cannot: ALTER TYPE in the middle of a command, and very wide results.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

class AlteredTypeTest : public testing::Test {
 protected:
  AlteredTypeTest() {
    Other(
        "CREATE TYPE s AS ENUM ('a', 'b'); CREATE TYPE c AS (x int, s s);"
        "CREATE TABLE t (s s, l c[]); INSERT INTO t VALUES ('b', NULL)");
  }

  Client& client() { return *cluster_.client("ada"); }
  Session& session() { return client().session(); }
  template <typename T>
  T Await(runtime::Task<T> task) {
    return cluster_.cluster().Await(1, std::move(task)).value();
  }
  std::vector<std::string> Other(const std::string& text) {
    Client& other = cluster_.Run("other", text);
    EXPECT_TRUE(other.status().ok()) << other.status();
    return other.TakeRows();
  }
  // Binds the statement "p" to the unnamed portal, as the protocol does with a text parameter.
  void BindText(const std::string& text) {
    ASSERT_TRUE(Await(session().Revalidate("p")).ok());
    const Type type = (*session().DescribeStatement("p"))->parameters.at(0);
    const absl::StatusOr<Datum> value = FromText(type, text, session().format());
    ASSERT_TRUE(value.ok()) << value.status();
    ASSERT_TRUE(session().Bind("", "p", {*value}).ok());
  }
  absl::Status Execute() { return Await(session().Execute("", 0, &client(), true)).status(); }

  SqlCluster cluster_;
};

TEST_F(AlteredTypeTest, ABoundLabelFollowsItsRename) {
  ASSERT_TRUE(Await(session().Prepare("p", "SELECT s, $1::s FROM t WHERE s = $1", {})).ok());
  BindText("b");
  Other("ALTER TYPE s RENAME VALUE 'b' TO 'z'; ALTER TYPE s RENAME VALUE 'a' TO 'b'");
  ASSERT_TRUE(Execute().ok());
  EXPECT_THAT(client().TakeRows(), testing::ElementsAre("z|z"));
}

TEST_F(AlteredTypeTest, ABoundRecordFollowsItsAttributes) {
  ASSERT_TRUE(Await(session().Prepare("p", "SELECT ($1::c).s, $1", {})).ok());
  BindText("(1,a)");
  Other("ALTER TYPE c DROP ATTRIBUTE x, ADD ATTRIBUTE y text");
  ASSERT_TRUE(Execute().ok());
  EXPECT_THAT(client().TakeRows(), testing::ElementsAre("a|(a,)"));

  BindText("(a,text)");
  Other("DROP TABLE t; ALTER TYPE c ALTER ATTRIBUTE y TYPE int");
  EXPECT_TRUE(HasState(Execute(), sqlstate::kDatatypeMismatch));
}

TEST_F(AlteredTypeTest, CopyGoesOnWhenItsTypesChange) {
  client().PauseCopy(true);
  cluster_.Begin("ada", "COPY t FROM STDIN", "a\t{\"(1,b)\"}\n");
  cluster_.cluster().RunFor(std::chrono::seconds(1));
  Other("ALTER TYPE s RENAME VALUE 'a' TO 'z'; ALTER TYPE c DROP ATTRIBUTE x, ADD ATTRIBUTE y int");
  client().PauseCopy(false);
  ASSERT_TRUE(cluster_.Await("ada"));
  ASSERT_TRUE(client().status().ok()) << client().status();
  EXPECT_THAT(Other("SELECT * FROM t WHERE s = 'z'"), testing::ElementsAre("z|{\"(b,)\"}"));
}

TEST(WideResult, IsRefusedIfTheProtocolCannotCountItsColumns) {
  SqlCluster cluster;
  std::string columns = "c0 int";
  for (int i = 1; i < 1600; ++i) absl::StrAppend(&columns, ", c", i, " int");
  const auto state = [&cluster](const std::string& text) {
    const absl::Status status = cluster.Run("ada", text).status();
    return status.ok() ? "ok" : ReportOf(status).sqlstate;
  };
  EXPECT_EQ(state("CREATE TABLE t (" + columns + ", last int)"), "54011");
  EXPECT_EQ(state("CREATE TABLE t (" + columns + ")"), "ok");
  EXPECT_EQ(state("SELECT *, * FROM t"), "ok");
  std::string stars = "*";
  for (int i = 1; i < 41; ++i) stars += ", *";
  EXPECT_EQ(state("SELECT " + stars + " FROM t"), "54011");
}

}  // namespace
}  // namespace sql
