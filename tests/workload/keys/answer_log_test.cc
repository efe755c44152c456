// Tests that the AnswerLog accepts true answers, and names the rule that a false one breaks.
#include "workload/keys/answers/answer_log.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "txn/kernel/lock.h"

namespace workload {
namespace {

// From 10 on, a is "1" and b is "1". From 20 on, a is "2", b is absent, and c is "2".
class AnswerLogTest : public ::testing::Test {
 protected:
  using Time = runtime::Timestamp;

  AnswerLogTest() {
    Commit(Begin(), 10, {{"a", "1"}, {"b", "1"}});
    Commit(Begin(), 20, {{"a", "2"}, {"b", std::nullopt}, {"c", "2"}});
  }

  AnswerLog::AttemptId Begin() { return log_.Begin(/*process=*/1, Time(15)); }
  Answer Says(const std::string& key, std::optional<std::string> value) {
    return log_.OfKeys({key}, {std::move(value)}, {}).front();
  }
  void Show(AnswerLog::AttemptId attempt, Answer answer, int64_t now = 30) {
    log_.Answered(attempt, std::move(answer));
    log_.Confirmed(attempt, Time(now));
  }
  void Commit(AnswerLog::AttemptId attempt, int64_t at, Writes writes = {}) {
    const txn::TransactionId id{Time(1), runtime::NodeId(1), ++commits_};
    log_.Commits(attempt, id, std::move(writes));
    log_.Committed(id, Time(at));
  }
  // Returns the verdict up to its first colon.
  std::string BrokenRule() const {
    const std::string message(log_.Judge().message());
    return message.substr(0, message.find(':'));
  }

  AnswerLog log_;
  uint64_t commits_ = 0;
};

TEST_F(AnswerLogTest, AcceptsReadsOfOneState) {
  const auto old = Begin();
  Show(old, Says("a", "1"));
  Show(old, Says("c", std::nullopt));
  const auto writer = Begin();
  const txn::ScanPage page{.rows = {{"c", "2"}, {"a", "2"}}, .rest = {}};
  Show(writer, log_.OfPage({.range = {}, .backward = true}, page, {}));
  Commit(writer, 40, {{"a", "3"}, {"b", "3"}});
  log_.AnsweredAt(Says("b", "1"), Time(19));
  log_.FoundVersions({"b", "c"}, Time(10), Time(20), {{"b", Time(20), std::nullopt, "1"}});
  log_.FoundChange("b", Time(19), /*deletion=*/true);
  log_.Refused(absl::AbortedError("wounded"));
  EXPECT_EQ(log_.Judge(), absl::OkStatus());
}

TEST_F(AnswerLogTest, AnAbsentRowIsHalfOfATransactionEvenWithoutACommit) {
  const auto reader = Begin();
  Show(reader, Says("a", "1"));
  Show(reader, Says("b", std::nullopt));
  EXPECT_EQ(BrokenRule(), "TX-TRUE-READS");
}

TEST_F(AnswerLogTest, NoAnswerComesFromTheFuture) {
  Show(Begin(), Says("a", "2"), /*now=*/19);
  EXPECT_EQ(BrokenRule(), "TX-TRUE-READS");
}

TEST_F(AnswerLogTest, ReadsMustHoldThroughTheSnapshot) {
  const auto reader = Begin();
  Show(reader, Says("a", "1"));
  log_.HoldsThrough(reader, Time(19));
  EXPECT_EQ(BrokenRule(), "");
  log_.HoldsThrough(reader, Time(20));
  EXPECT_EQ(BrokenRule(), "TX-TRUE-READS");
}

TEST_F(AnswerLogTest, AnUnconfirmedAnswerCountsOnlyWithACommit) {
  const auto reader = Begin();
  log_.Answered(reader, Says("a", "never committed"));
  EXPECT_EQ(BrokenRule(), "");
  Commit(reader, 30);
  EXPECT_EQ(BrokenRule(), "TX-READ-SET");
}

TEST_F(AnswerLogTest, AGapMustStayEmptyUntilTheCommit) {
  const auto reader = Begin();
  Show(reader, log_.OfPage({.range = {"bb", "d"}}, {}, {}), /*now=*/16);
  Commit(reader, 20);
  EXPECT_EQ(BrokenRule(), "TX-READ-SET");
}

TEST_F(AnswerLogTest, APageSaysNothingOfItsRest) {
  const txn::ScanPage page{.rows = {{"a", "2"}}, .rest = txn::KeyRange{"c", ""}};
  log_.AnsweredAt(log_.OfPage({}, page, {}), Time(20));
  EXPECT_EQ(BrokenRule(), "");
  log_.AnsweredAt(log_.OfPage({}, {.rows = page.rows, .rest = {}}, {}), Time(20));
  EXPECT_EQ(BrokenRule(), "TX-EXTERNAL");
}

TEST_F(AnswerLogTest, ExistenceOutlastsAnUpdateButNoDeletion) {
  for (const auto& [key, rule] : {std::pair("a", ""), std::pair("b", "TX-READ-SET")}) {
    const auto reader = Begin();
    Show(reader, log_.OfKeys({key}, {std::string()}, {}, /*only_existence=*/true).front());
    Commit(reader, 30);
    EXPECT_EQ(BrokenRule(), rule);
  }
}

TEST_F(AnswerLogTest, AnAttemptThatAbortsSeesAllBeforeItsBeginning) {
  Show(log_.Begin(/*process=*/1, Time(25)), Says("a", "1"));
  EXPECT_EQ(BrokenRule(), "TX-EXTERNAL");
}

TEST_F(AnswerLogTest, NoAnswerIsNewerThanTheGatewaySays) {
  const auto reader = Begin();
  log_.Answered(reader, Says("b", std::nullopt));
  log_.Confirmed(reader, Time(30), /*newest=*/Time(19));
  EXPECT_EQ(BrokenRule(), "TX-READ-SET");
}

TEST_F(AnswerLogTest, AWriteThatIsUndoneStillConflicts) {
  const auto reader = Begin();
  Show(reader, Says("b", std::nullopt));
  Commit(Begin(), 40, {{"b", "3"}});
  Commit(Begin(), 50, {{"b", std::nullopt}});
  Commit(reader, 60);
  EXPECT_EQ(BrokenRule(), "TX-READ-SET");
}

TEST_F(AnswerLogTest, AReadOfOneColumnSaysNothingOfTheOther) {
  Commit(Begin(), 21, {{"d", "1/1"}});
  for (const auto& [column, rule] : {std::pair(0, ""), std::pair(1, "TX-EXTERNAL")}) {
    Answer answer = Says("d", "1/2");
    answer.columns = MaskOf(column);
    log_.AnsweredAt(answer, Time(22));
    EXPECT_EQ(BrokenRule(), rule);
  }
}

// A leader of all keys, which either has every lock or none.
class FakeLeader final : public DueLocks::Leader {
 public:
  FakeLeader(bool holds, int64_t writes_above) : holds_(holds) {
    serves = true;
    floor = runtime::Timestamp(writes_above);
  }
  bool Holds(const txn::TransactionId&, const txn::Lock&) const override { return holds_; }
  bool Commits(const txn::TransactionId&) const override { return false; }
  runtime::Timestamp PromisedTo(const txn::TransactionId&) const override { return promised; }

  runtime::Timestamp promised = runtime::Timestamp::Min();

 private:
  const bool holds_;
};

TEST_F(AnswerLogTest, ACommitNeedsItsLockOrAFloorAlthoughNobodyWrites) {
  const auto commit_after = [this](int64_t floor, bool locks_again) {
    const txn::TransactionId id{Time(1), runtime::NodeId(1), commits_ + 1};
    const auto reader = Begin();
    log_.dues().Add(reader, id, {txn::PointRange("a")}, DueLocks::From::kRead, Time(30));
    log_.dues().Show(FakeLeader(/*holds=*/false, floor), Time(31));
    log_.dues().Show(FakeLeader(locks_again, 100), Time(32));
    Commit(reader, 40);
    return BrokenRule();
  };
  EXPECT_EQ(commit_after(40, /*locks_again=*/false), "");
  EXPECT_EQ(commit_after(39, /*locks_again=*/true), "");
  EXPECT_EQ(commit_after(39, /*locks_again=*/false), "TX-READ-SET");
}

TEST_F(AnswerLogTest, AConfirmedLockNeedsAFloorOrAPromiseAlthoughItIsHeld) {
  const auto reader = Begin();
  log_.dues().Add(reader, {}, {txn::PointRange("a")}, DueLocks::From::kRead, Time(30));
  const auto confirm = [&](int64_t floor, int64_t promised) {
    FakeLeader leader(/*holds=*/true, floor);
    leader.promised = Time(promised);
    log_.dues().DemandFloor(reader, Time(40), leader);
    return BrokenRule();
  };
  EXPECT_EQ(confirm(40, 0), "");
  EXPECT_EQ(confirm(30, 40), "");
  EXPECT_EQ(confirm(39, 39), "TX-TRUE-READS");
}

TEST_F(AnswerLogTest, NoLeaderMayWriteBelowASnapshot) {
  log_.AnsweredAt(Says("a", "2"), Time(40));
  log_.dues().Show(FakeLeader(/*holds=*/false, 40), Time(30));
  EXPECT_EQ(BrokenRule(), "");
  log_.dues().Show(FakeLeader(/*holds=*/false, 39), Time(31));
  EXPECT_EQ(BrokenRule(), "TX-SAFE-TIME");
}

TEST_F(AnswerLogTest, AReaderSeesItsOwnWrites) {
  Show(Begin(), log_.OfPage({.range = {"a", "b"}}, {}, {{"a", std::nullopt}}));
  EXPECT_EQ(BrokenRule(), "");
  Show(Begin(), log_.OfKeys({"a"}, {std::string("2")}, {{"a", "own"}}).front());
  EXPECT_EQ(BrokenRule(), "own writes");
}

TEST_F(AnswerLogTest, AListOfVersionsIsComplete) {
  log_.FoundVersions({"b", ""}, Time(10), Time(20), {{"c", Time(20), "2"}});
  EXPECT_EQ(BrokenRule(), "TX-CHANGES");
}

TEST_F(AnswerLogTest, AChangeThatIsReportedHasHappened) {
  log_.FoundChange("a", Time(10), /*deletion=*/true);
  EXPECT_EQ(BrokenRule(), "TX-FIRST-WRITER");
}

TEST_F(AnswerLogTest, AFailedAttemptDoesNotCommit) {
  const auto writer = Begin();
  log_.Failed(writer);
  Commit(writer, 30, {{"a", "3"}});
  EXPECT_EQ(BrokenRule(), "TX-ONCE");
}

TEST_F(AnswerLogTest, NoFaultExplainsAnInternalError) {
  log_.Refused(absl::InternalError("it is not locked"));
  EXPECT_EQ(BrokenRule(), "a client gets an unexpected refusal");
}

}  // namespace
}  // namespace workload
