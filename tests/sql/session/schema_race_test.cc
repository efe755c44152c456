// One session parses, describes, binds, executes and copies while another changes the table between
// any two of these steps. A model of the table predicts every result and every error.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/random.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

struct ModelColumn {
  int id = 0;  // Ids are never reused.
  std::string name;
  std::string type;
};
using ModelColumns = std::vector<ModelColumn>;

class SchemaRace {
 public:
  explicit SchemaRace(uint64_t seed) : cluster_(seed), random_(seed) {
    cluster_.client("other", 2);
    Recreate();
  }

  // SELECT or UPDATE with a parameter of a random column's type. Returns the SQLSTATE or "ok".
  std::string RunPrepared() {
    updates_ = columns_.size() > 1 && random_.Chance(0.5);
    subject_ = columns_[Pick(updates_ ? 1 : 0)];
    described_ = Shape();
    star_ = random_.Chance(0.5);
    const std::string list = star_ ? "*" : "1";
    const std::string text =
        updates_ ? absl::StrCat("UPDATE t SET ", subject_.name, " = $1 RETURNING ", list)
                 : absl::StrCat("SELECT ", list, " FROM t WHERE ", subject_.name, " <> $1");
    SCOPED_TRACE(text);
    Session& session = client().session();
    EXPECT_EQ(Await(session.Prepare("", text, {})), absl::OkStatus());
    MaybeAlter(0.4);
    std::string outcome = Judge(Await(session.Revalidate("")), Expected());
    if (outcome != "ok") return outcome;
    EXPECT_EQ(TypeName((*session.DescribeStatement(""))->parameters.at(0)), subject_.type);
    MaybeAlter(0.3);
    const int64_t value = ++counter_;
    const Datum parameter = subject_.type == "text" ? Datum(absl::StrCat(value)) : Datum(value);
    EXPECT_EQ(session.Bind("", "", {parameter}), absl::OkStatus());
    MaybeAlter(0.3);
    outcome = Judge(Execute(), Expected());
    EXPECT_EQ(Await(session.Sync()), absl::OkStatus());
    EXPECT_THAT(client().TakeRows(),
                testing::UnorderedElementsAreArray(outcome == "ok" ? Apply(value)
                                                                   : std::vector<std::string>()));
    return outcome;
  }

  std::string RunCopy() {
    ModelColumns sent = columns_;
    const bool listed = random_.Chance(0.5);
    if (listed) {
      sent.resize(Pick(0) + 1);
      std::ranges::reverse(sent);
    }
    ModelRow row;
    std::vector<std::string> names;
    for (const ModelColumn& column : sent) {
      row[column.id] = ++counter_;
      names.push_back(column.name);
    }
    const int key = columns_[0].id;
    client().PauseCopy(true);
    cluster_.Begin("ada",
                   absl::StrCat("COPY t ", listed ? "(" + absl::StrJoin(names, ",") + ")" : "",
                                " FROM STDIN (DELIMITER '|')"),
                   Line(row, sent));
    MaybeAlter(0.6);
    client().PauseCopy(false);
    EXPECT_TRUE(cluster_.Await("ada"));
    std::string expected = "ok";
    for (const ModelColumn& column : sent) {
      if (std::ranges::count(columns_, column.id, &ModelColumn::id) == 0) expected = "42703";
    }
    if (columns_[0].id != key) expected = "42P01";
    if (expected == "ok") rows_.push_back(row);
    return Judge(client().status(), expected);
  }

  void CheckTable() {
    std::vector<std::string> lines;
    for (const ModelRow& row : rows_) lines.push_back(Line(row, columns_));
    EXPECT_THAT(Other("SELECT * FROM t"), testing::UnorderedElementsAreArray(lines));
  }

 private:
  using ModelRow = std::map<int, int64_t>;  // By column id; a missing value is null.

  Client& client() { return *cluster_.client("ada"); }
  template <typename T>
  T Await(runtime::Task<T> task) {
    return cluster_.cluster().Await(1, std::move(task)).value();
  }
  std::vector<std::string> Other(const std::string& text) {
    Client& other = cluster_.Run("other", text);
    EXPECT_EQ(other.status(), absl::OkStatus()) << text;
    return other.TakeRows();
  }
  size_t Pick(int64_t first) {
    return static_cast<size_t>(random_.Uniform(first, std::ssize(columns_) - 1));
  }
  ModelColumns::iterator Find(const std::string& name) {
    return std::ranges::find(columns_, name, &ModelColumn::name);
  }

  static std::string Line(const ModelRow& row, const ModelColumns& columns) {
    return absl::StrJoin(columns, "|", [&](std::string* out, const ModelColumn& column) {
      *out += row.contains(column.id) ? absl::StrCat(row.at(column.id)) : "NULL";
    });
  }
  std::string Shape() const {
    return absl::StrJoin(columns_, ", ", [](std::string* out, const ModelColumn& column) {
      absl::StrAppend(out, column.name, " ", column.type);
    });
  }
  // Names are used again as soon as they are free.
  ModelColumn NewColumn() {
    std::string name = "a";
    while (Find(name) != columns_.end()) ++name[0];
    return {++counter_, name, random_.Chance(0.5) ? "text" : "integer"};
  }

  void Recreate() {
    columns_.clear();
    rows_.clear();
    for (int i = 0; i < 3; ++i) columns_.push_back(NewColumn());
    Other("DROP TABLE IF EXISTS t; CREATE TABLE t (" + Shape() + ", PRIMARY KEY (a))");
  }

  void MaybeAlter(double probability) {
    if (!random_.Chance(probability)) return;
    enum Change : uint8_t { kAdd, kDrop, kReplace, kRename, kRecreate };
    const auto change =
        columns_.size() == 1 ? kAdd : static_cast<Change>(random_.Uniform(kAdd, kRecreate));
    if (change == kRecreate) Recreate();
    if (change == kRename) {
      const std::string name = NewColumn().name;
      Other("ALTER TABLE t RENAME " + std::exchange(columns_[Pick(1)].name, name) + " TO " + name);
    }
    if (change == kDrop || change == kReplace) {
      const std::string name = columns_[Pick(1)].name;
      Other("ALTER TABLE t DROP " + name);
      columns_.erase(Find(name));
    }
    if (change == kAdd || change == kReplace) {
      columns_.push_back(NewColumn());
      Other("ALTER TABLE t ADD " + columns_.back().name + " " + columns_.back().type);
    }
  }

  // The SQLSTATE that the prepared statement has to fail with now, or "ok".
  std::string Expected() {
    const auto now = Find(subject_.name);
    if (now == columns_.end()) return "42703";
    if (now->type != subject_.type && !updates_) return "42883";
    // An integer can be assigned to a text column, but not the reverse.
    if (now->type != subject_.type && now->type == "integer") return "42804";
    if (star_ && Shape() != described_) return "0A000";
    return "ok";
  }
  static std::string Judge(const absl::Status& status, const std::string& expected) {
    std::string outcome = status.ok() ? "ok" : ReportOf(status).sqlstate;
    EXPECT_EQ(outcome, expected) << status;
    return outcome;
  }

  // Executes the portal in a random mode: at once or in parts, alone or in an implicit block.
  absl::Status Execute() {
    const auto rows_max = static_cast<uint64_t>(random_.Uniform(0, 1));
    const bool last = random_.Chance(0.5);
    absl::StatusOr<bool> more = true;
    while (more.ok() && *more)
      more = Await(client().session().Execute("", rows_max, &client(), last));
    return more.status();
  }
  // Runs the prepared statement on the model. No row has `value` yet.
  std::vector<std::string> Apply(int64_t value) {
    const int id = Find(subject_.name)->id;
    std::vector<std::string> lines;
    for (ModelRow& row : rows_) {
      if (updates_) row[id] = value;
      if (row.contains(id)) lines.push_back(star_ ? Line(row, columns_) : "1");
    }
    return lines;
  }

  SqlCluster cluster_;
  runtime::Random random_;
  int counter_ = 0;
  ModelColumns columns_;  // The first column is the key.
  std::vector<ModelRow> rows_;

  // The model of the prepared statement.
  bool updates_ = false;
  bool star_ = false;
  ModelColumn subject_;
  std::string described_;
};

TEST(SchemaRaceTest, ResultsAndErrorsMatchTheModel) {
  std::set<std::string> prepared;
  std::set<std::string> copied;
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    SchemaRace race(seed);
    for (int round = 0; round < 30 && !HasFailure(); ++round) {
      SCOPED_TRACE(absl::StrCat("seed ", seed, ", round ", round));
      copied.insert(race.RunCopy());
      race.CheckTable();
      prepared.insert(race.RunPrepared());
      race.CheckTable();
    }
  }
  EXPECT_THAT(prepared, testing::ElementsAre("0A000", "42703", "42804", "42883", "ok"));
  EXPECT_THAT(copied, testing::ElementsAre("42703", "42P01", "ok"));
}

// SC-VERSIONED: an error reaches the client only if the definitions behind it are still in force.
class LateErrorTest : public testing::Test {
 protected:
  LateErrorTest() {
    Must("CREATE TABLE t (k int PRIMARY KEY, v int); CREATE TABLE u (v int NOT NULL)");
    Must("INSERT INTO t VALUES (1, 1)");
  }

  void Must(const std::string& text) {
    EXPECT_EQ(cluster_.Run("other", text).status(), absl::OkStatus()) << text;
  }
  void Begin(const std::string& text) {
    cluster_.Begin("late", text);
    cluster_.cluster().RunFor(std::chrono::seconds(1));
  }
  // Waits for the statement, which must still be running. Returns its SQLSTATE or "ok".
  std::string End() {
    EXPECT_TRUE(late_.running());
    EXPECT_TRUE(cluster_.Await("late"));
    return late_.status().ok() ? "ok" : ReportOf(late_.status()).sqlstate;
  }

  SqlCluster cluster_;
  const Client& late_ = *cluster_.client("late", 4);
};

// The statement reads after the old rows have been removed. At no time did the table lack the row.
TEST_F(LateErrorTest, RowsThatATruncateHasReplacedCauseNoError) {
  const std::string from = " FROM t WHERE k = (SELECT 1 + length(pg_sleep(30)::text))";
  const std::string routine = "DO $$ DECLARE x int; BEGIN SELECT v INTO ";
  for (const std::string& text : {
           "INSERT INTO u SELECT max(v)" + from,
           absl::StrCat(routine, "STRICT x", from, "; END $$"),
           absl::StrCat(routine, "x", from, "; ASSERT FOUND; END $$"),
           absl::StrCat(routine, "x", from, "; CASE x WHEN 1 THEN NULL; END CASE; END $$"),
           absl::StrCat(routine, "x", from,
                        "; IF NOT FOUND THEN RAISE insufficient_privilege; END IF; END $$"),
       }) {
    Begin(text);
    Must("TRUNCATE t; INSERT INTO t VALUES (1, 1)");
    EXPECT_EQ(End(), "ok") << text;
  }
}

TEST_F(LateErrorTest, ANodeThatCannotReadTheDefinitionsSaysSo) {
  using runtime::NodeId;
  Begin(
      "BEGIN; INSERT INTO u VALUES (1); INSERT INTO u SELECT nullif(length(pg_sleep(30)::text), "
      "0)");
  cluster_.cluster().universe().Partition({{NodeId(1), NodeId(2), NodeId(3)}, {NodeId(4)}});
  Must("ALTER TABLE u ALTER v DROP NOT NULL");
  EXPECT_EQ(End(), "57P03");
}

}  // namespace
}  // namespace sql
