// Tests INSERT, UPDATE and DELETE: their writes, their errors and the number of store calls.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sql/engine/rows/row_codec.h"
#include "tests/sql/exec/statement_runner.h"

namespace sql {
namespace {

using Counts = MemoryRows::Counts;

class Changes : public ::testing::Test {
 protected:
  Changes() : runner_({MakePeople()}) {
    runner_.Run(
        "insert into people values (1, 'a@x', 'ada', 36), (2, 'b@x', 'bob', 40), "
        "(3, null, 'cyd', 40)");
    runner_.store().TakeCounts();
  }

  static Table MakePeople() {
    Table table = MakeTable(1, "people",
                            {MakeColumn("id", kIntegerType), MakeColumn("email", kTextType),
                             MakeColumn("name", kTextType, true), MakeColumn("age", kIntegerType)},
                            {0});
    table.indexes.push_back(MakeIndex(2, "people_email_key", true, {1}));
    table.indexes.push_back(MakeIndex(3, "people_age", false, {3}));
    table.checks.push_back({.name = "people_age_check", .condition = {"age >= 0"}});
    return table;
  }

  void Expect(const std::vector<std::pair<const char*, const char*>>& cases) {
    for (const auto& [statement, result] : cases) {
      EXPECT_EQ(runner_.Run(statement), result) << statement;
      ExpectIndexesAgree();
    }
  }

  // Each index has an entry for each row, and no others.
  void ExpectIndexesAgree() {
    const Table& table = *runner_.tables()->FindTable("", "people");
    const absl::StatusOr<std::vector<Row>> rows =
        runner_.Rows(runner_.PlanOf("select * from people"), {});
    ASSERT_TRUE(rows.ok()) << rows.status();
    std::map<txn::Key, std::string> expected;
    for (const Index& index : table.indexes) {
      const IndexCodec codec(*runner_.tables(), table, index);
      for (const Row& row : *rows) {
        StoredRow stored = codec.Encode(row);
        expected[std::move(stored.key)] = std::move(stored.value);
      }
    }
    EXPECT_EQ(runner_.store().all(), expected);
  }

  StatementRunner runner_;
};

TEST_F(Changes, NeedOneReadCallEach) {
  runner_.Run("insert into people values (4, 'd@x', 'dan', 1)");
  EXPECT_EQ(runner_.store().TakeCounts(), (Counts{.gets = 1, .exclusive = 1, .writes = 3}));
  runner_.Run("update people set name = 'dave' where id = 4");
  EXPECT_EQ(runner_.store().TakeCounts(),
            (Counts{.gets = 1, .rows = 1, .exclusive = 1, .writes = 1}));
  runner_.Run("update people set age = 2 where id = 4");
  EXPECT_EQ(runner_.store().TakeCounts(),
            (Counts{.gets = 1, .rows = 1, .exclusive = 1, .writes = 3}));
  runner_.Run("delete from people where id = 4");
  EXPECT_EQ(runner_.store().TakeCounts(),
            (Counts{.gets = 1, .rows = 1, .exclusive = 1, .writes = 3}));
  runner_.Run(
      "insert into people select n, 'm' || n, 'many', n from generate_series(10, 500) as n");
  EXPECT_EQ(runner_.store().TakeCounts().gets, 1);
}

TEST_F(Changes, RefuseConstraintViolations) {
  Expect({
      {"insert into people values (1, 'n@x', 'new', 1)",
       "23505 duplicate key value violates unique constraint \"people_pkey\" / Key (id)=(1) "
       "already "
       "exists."},
      {"insert into people values (9, 'a@x', 'new', 1)",
       "23505 duplicate key value violates unique constraint \"people_email_key\" / Key "
       "(email)=(a@x) "
       "already exists."},
      {"insert into people values (9, 'n@x', null, 1)",
       "23502 null value in column \"name\" of relation \"people\" violates not-null constraint / "
       "Failing row contains (9, n@x, null, 1)."},
      {"insert into people values (9, 'n@x', 'new', -1)",
       "23514 new row for relation \"people\" violates check constraint \"people_age_check\" / "
       "Failing "
       "row contains (9, n@x, new, -1)."},
      {"update people set email = 'a@x' where id = 2",
       "23505 duplicate key value violates unique constraint \"people_email_key\" / Key "
       "(email)=(a@x) "
       "already exists."},
  });
}

TEST_F(Changes, ARowIsSeenByLaterOnesOfItsStatement) {
  EXPECT_THAT(runner_.Run("insert into people values (7, 'n@x', 'new', 1), (7, 'm@x', 'new', 1)"),
              ::testing::StartsWith("23505"));
}

TEST_F(Changes, UpdateAndReturn) {
  Expect({
      {"update people set age = age + 1 where age = 40 returning id, age", "2 41; 3 41; (2)"},
      {"update people set id = id + 10, email = null where id = 1 returning *",
       "11 null ada 36; (1)"},
      {"update people set age = 1 where id = 100", ""},
      {"delete from people where age > 40 returning name", "bob; cyd; (2)"},
      {"delete from people", "(1)"},
      {"insert into people (id, name) values (5, 'eve') returning id, email", "5 null; (1)"},
  });
}

TEST_F(Changes, AnUpdateMayTakeAKeyThatAnotherRowLeaves) {
  Expect({
      {"update people set id = id + 1", "(3)"},
      {"update people set id = 6 - id, email = id || '@y' returning id, name",
       "4 ada; 3 bob; 2 cyd; (3)"},
      {"update people set id = 2 where id = 3",
       "23505 duplicate key value violates unique constraint \"people_pkey\" / Key (id)=(2) "
       "already "
       "exists."},
  });
}

TEST_F(Changes, DoNotSeeTheirOwnWrites) {
  Expect({
      // This scans the index on age, where each update moves its row ahead of the scan.
      {"update people set age = age + 1 where age > 0", "(3)"},
      {"select id, age from people order by id", "1 37; 2 41; 3 41"},
      {"insert into people select id + 10, null, name, age from people", "(3)"},
      {"select count(*) from people", "6"},
  });
}

TEST_F(Changes, OnConflictDoNothing) {
  Expect({
      {"insert into people values (1, 'z@x', 'new', 1), (8, 'z@x', 'new', 1), (8, 'y@x', 'new', 1) "
       "on conflict do nothing returning id",
       "8; (1)"},
      {"insert into people values (9, 'a@x', 'new', 1) on conflict (email) do nothing", ""},
      {"insert into people values (9, 'a@x', 'new', 1) on conflict (id) do nothing",
       "23505 duplicate key value violates unique constraint \"people_email_key\" / Key "
       "(email)=(a@x) "
       "already exists."},
  });
}

TEST_F(Changes, OnConflictDoUpdate) {
  Expect({
      {"insert into people values (1, 'z@x', 'new', 9), (5, 'e@x', 'eve', 5) on conflict (id) do "
       "update "
       "set age = people.age + excluded.age returning id, name, age",
       "1 ada 45; 5 eve 5; (2)"},
      {"insert into people values (9, 'b@x', 'bea', 1) on conflict (email) do update set name = "
       "excluded.name, email = 'c@x' returning *",
       "2 c@x bea 40; (1)"},
      {"insert into people values (1, 'z@x', 'new', 9) on conflict (id) do update set age = 0 "
       "where people.age < 10",
       ""},
      {"insert into people values (20, null, 'a', 1), (20, null, 'b', 1) on conflict (id) do "
       "update "
       "set age = 0",
       "21000 ON CONFLICT DO UPDATE command cannot affect row a second time"},
      {"insert into people values (1, null, 'a', 1), (1, null, 'b', 1) on conflict (id) do update "
       "set age = 0",
       "21000 ON CONFLICT DO UPDATE command cannot affect row a second time"},
  });
}

TEST_F(Changes, CopyFromAddsDefaults) {
  std::vector<Row> rows(1);
  rows[0] = {Datum("fay"), Datum(int64_t{6})};
  EXPECT_EQ(runner_.Copy("copy people (name, id) from stdin", std::move(rows)), "(1)");
  EXPECT_EQ(runner_.Run("select * from people where id = 6"), "6 null fay null");
  ExpectIndexesAgree();
}

}  // namespace
}  // namespace sql
