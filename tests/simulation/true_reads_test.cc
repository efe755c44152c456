// Tests TX-TRUE-READS on complete nodes: a transaction that has lost a lock in one shard gets no
// false row or error from another.
#include <gtest/gtest.h>

#include <string>

#include "simulation/nodes/story/stage.h"

namespace simulation {
namespace {

enum class LockLoss : uint8_t { kWound, kLostLeader };

// Node 3 leads the shard of account 1, and node 1 all others. Ada's transaction is the older one.
class TrueReadsTest : public testing::TestWithParam<LockLoss> {
 protected:
  TrueReadsTest() {
    stage_.Arrange("CREATE TABLE IF NOT EXISTS invoices (n int PRIMARY KEY)");
    stage_.Arrange("CREATE TABLE IF NOT EXISTS audit (total int CHECK (total = 200))");
    stage_.PlaceLeaders(3, 1);
    ada_ = stage_.Connect("Ada", 1);
    bob_ = stage_.Connect("Bob", 1);
    EXPECT_EQ(Ada("BEGIN; UPDATE accounts SET balance = balance + 10 WHERE id = 2"), "ok");
  }
  void TearDown() override { EXPECT_EQ(universe_.violation(), absl::OkStatus()); }

  std::string Ada(const std::string& sql) { return stage_.Run(ada_, "", sql); }
  std::string Bob(const std::string& sql) { return stage_.Run(bob_, "", sql); }

  // Ada changes account 1, which Bob has locked.
  std::string AdaOvertakesBob(const std::string& sql) {
    universe_.RunFor(std::chrono::milliseconds(100));
    if (GetParam() == LockLoss::kLostLeader) {
      universe_.node(runtime::NodeId(3)).Crash();
      stage_.AwaitSuccessorsOf(3);
    }
    return Ada(sql);
  }
  void AdaFinishesHerTransfer() {
    EXPECT_EQ(AdaOvertakesBob("UPDATE accounts SET balance = balance - 10 WHERE id = 1; COMMIT"),
              "ok");
  }

  simulated::Universe universe_{1};
  Stage stage_{&universe_, {.wound_wait = GetParam() == LockLoss::kWound}};
  Stage::Client* ada_ = nullptr;
  Stage::Client* bob_ = nullptr;
};

TEST_P(TrueReadsTest, ANumberFromACounterIsNoDuplicate) {
  const std::string draw =
      "UPDATE accounts SET balance = balance + 1 WHERE id = 1 RETURNING balance";
  EXPECT_EQ(Bob("BEGIN; " + draw), "101");
  EXPECT_EQ(AdaOvertakesBob(draw), "101");
  EXPECT_EQ(Ada("INSERT INTO invoices VALUES (101); COMMIT"), "ok");
  EXPECT_EQ(Bob("INSERT INTO invoices VALUES (101)"), "error 40001");
}

TEST_P(TrueReadsTest, OneSelectSeesNoHalfTransfer) {
  EXPECT_EQ(Bob("BEGIN"), "ok");
  stage_.Send(bob_, "", "SELECT sum(balance) FROM accounts");
  AdaFinishesHerTransfer();
  EXPECT_EQ(stage_.Await(bob_), "200");
}

TEST_P(TrueReadsTest, TwoSelectsSeeNoHalfTransfer) {
  EXPECT_EQ(Bob("BEGIN; SELECT balance FROM accounts WHERE id = 1"), "100");
  AdaFinishesHerTransfer();
  EXPECT_EQ(Bob("SELECT balance FROM accounts WHERE id = 2"), "100");
  EXPECT_EQ(Bob("COMMIT"), "ok");
}

TEST_P(TrueReadsTest, TwoSelectsOfAWriterSeeNoHalfTransfer) {
  EXPECT_EQ(Bob("BEGIN; INSERT INTO invoices VALUES (1)"), "ok");
  EXPECT_EQ(Bob("SELECT balance FROM accounts WHERE id = 1"), "100");
  AdaFinishesHerTransfer();
  EXPECT_EQ(Bob("SELECT balance FROM accounts WHERE id = 2"), "error 40001");
}

TEST_P(TrueReadsTest, ALoneStatementIsRepeatedInsteadOfFailingACheck) {
  stage_.Send(bob_, "", "INSERT INTO audit SELECT sum(balance) FROM accounts");
  AdaFinishesHerTransfer();
  EXPECT_EQ(stage_.Await(bob_), "ok");
  EXPECT_EQ(Bob("SELECT sum(total) FROM audit"), "200");
}

INSTANTIATE_TEST_SUITE_P(Simulation, TrueReadsTest,
                         testing::Values(LockLoss::kWound, LockLoss::kLostLeader),
                         [](const auto& info) {
                           return info.param == LockLoss::kWound ? "WoundWait" : "LostLeader";
                         });

}  // namespace
}  // namespace simulation
