// Scans of many pages: their order, their parallel pieces, and the rows that the shards drop.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/strings/str_replace.h"
#include "tests/sql/exec/statement_runner.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {
namespace {

// The keys are dense, then sparse, then dense again, so some guessed pages are empty or overfull.
constexpr char kLongRows[] =
    "(select case when n < 30000 then n when n < 45000 then 9 * n else 400000 + n end id, "
    "nullif(n * 7919 % 5003, 7) a, (n % 997)::text t from generate_series(1, 70000) n)";

class LongScans : public testing::Test {
 protected:
  LongScans()
      : runner_({MakeTable(1, "long",
                           {MakeColumn("id", kIntegerType), MakeColumn("a", kIntegerType),
                            MakeColumn("t", kTextType)},
                           {0})}) {
    runner_.Run(std::string("insert into long ") + kLongRows);
  }

  // Compares the query on the table with the same query on computed rows. Returns the number of
  // bytes that the shards sent.
  size_t Check(const std::string& query) {
    const auto on = [&](const char* rows) {
      return runner_.Run(absl::StrReplaceAll(query, {{"@", rows}}));
    };
    EXPECT_EQ(on("long"), on(kLongRows)) << query;
    return runner_.store().TakeProgramBytes();
  }

  StatementRunner runner_;
};

TEST_F(LongScans, ReturnEachRowOnceAndInOrder) {
  Check("select md5(string_agg(id || t, '')) from (select * from @ r order by id offset 0) s");
  EXPECT_GT(runner_.store().TakePagesAtOnce(), 1u);
  Check("select a % 3, count(*), sum(id) from @ r group by 1 order by 1");
  EXPECT_GT(runner_.store().TakePagesAtOnce(), 1u);
  Check("select id from @ r where a = 5 order by id desc");
  Check("select id from @ r where a < 9 and random() < 2 order by t, id limit 7");
  // An error counts only if the statement reaches its row.
  const std::string failing = "select id from long where 1 / (id - 20000) = 0 order by id ";
  EXPECT_EQ(runner_.Run(failing + "offset 8000 limit 1"), "8001");
  EXPECT_THAT(runner_.Run(failing), testing::StartsWith("22012"));
}

TEST_F(LongScans, LeaveUnusedRowsAtTheShards) {
  for (const char* const query : {
           "select id from @ r order by a desc limit 30",
           "select id from @ r where a > 9 order by t, id desc offset 3 limit 5",
           "select sum(id) from @ r join generate_series(1, 20) g on a = g",
           "select sum(id) from @ r join (values ('5'), ('77'), (null)) v(w) on t = w",
           "select count(*), sum(id) from generate_series(1, 20) g left join @ r on a = g",
           "select g from generate_series(1, 20) g where not exists (select from @ r where a = g)",
       }) {
    // All rows would take two megabytes.
    EXPECT_THAT(Check(query), testing::AllOf(testing::Gt(0), testing::Lt(100'000))) << query;
  }
}

TEST_F(LongScans, KeepTheRowsThatOuterJoinsAndLimitsNeed) {
  Check("select count(*), count(g) from @ r full join generate_series(1, 20) g on a = g");
  Check(
      "select count(*) from generate_series(1, 20) g where g not in (select a from @ r where id > "
      "9000)");
  Check(
      "select sum(id) from (select * from @ r order by id limit 20000) s join generate_series(1, "
      "20) g on a = g");
}

TEST(GuessedPageEnds, AscendInsideTheRange) {
  runtime::Random random(1);
  const auto draw = [&] {
    txn::Key key(random.Next() % 12, '\0');
    for (char& byte : key) byte = static_cast<char>(random.Next() % 3 - 1);
    return key;
  };
  size_t guesses = 0;
  for (int round = 0; round < 5000; ++round) {
    const txn::Key previous = draw();
    txn::KeyRange rest{draw(), draw()};
    if (previous >= rest.start) continue;
    for (const txn::Key& end : txn::GuessPageEnds(previous, rest, 7)) {
      ASSERT_TRUE(end > rest.start && rest.Contains(end));
      rest.start = end;
      ++guesses;
    }
  }
  EXPECT_GT(guesses, 100u);
}

}  // namespace
}  // namespace sql
